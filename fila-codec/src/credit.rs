//! Credit. Section 13.5 of `docs/protocols/fila.md` explains it.

/// The number of messages that a subscription may still receive. Both sides can keep one.
///
/// A subscription can have no limit: `Consume.credit` 0 means that, while a balance of 0 stops the deliveries.
///
/// ```
/// use fila_codec::CreditLedger;
/// let mut ledger = CreditLedger::new(10, true);
/// assert_eq!(ledger.take(4), 4);
/// assert_eq!(ledger.take(100), 6); // the other 94 messages wait
/// assert_eq!(ledger.take(1), 0);
/// ledger.grant(3);
/// assert_eq!(ledger.balance(), Some(3));
/// assert_eq!(CreditLedger::new(0, true).take(1_000_000), 1_000_000);
/// ```
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct CreditLedger {
    /// `None` for no limit.
    balance: Option<u32>,
}

impl CreditLedger {
    /// A subscription without a limit.
    pub const UNLIMITED: Self = Self { balance: None };

    /// Creates the ledger of a subscription from `Consume.credit`. `flow_control` is true if both sides support
    /// [`CREDIT_FLOW_CONTROL`](crate::Capabilities::CREDIT_FLOW_CONTROL); otherwise there is no limit.
    #[must_use]
    pub const fn new(credit: u32, flow_control: bool) -> Self {
        if credit == 0 || !flow_control { Self::UNLIMITED } else { Self { balance: Some(credit) } }
    }

    /// Adds the credit of a `Credit` message, up to `u32::MAX`.
    pub const fn grant(&mut self, additional: u32) {
        if let Some(balance) = self.balance {
            self.balance = Some(balance.saturating_add(additional));
        }
    }

    /// Takes credit for up to `wanted` messages, and returns how many may be delivered.
    pub fn take(&mut self, wanted: usize) -> usize {
        let Some(balance) = self.balance else { return wanted };
        let granted = u32::try_from(wanted).unwrap_or(u32::MAX).min(balance);
        self.balance = Some(balance.saturating_sub(granted));
        usize::try_from(granted).unwrap_or(wanted)
    }

    /// Returns the remaining credit, or `None` if there is no limit.
    #[must_use]
    pub const fn balance(&self) -> Option<u32> {
        self.balance
    }

    /// Returns true if no message may be delivered.
    #[must_use]
    pub const fn is_exhausted(&self) -> bool {
        matches!(self.balance, Some(0))
    }
}
