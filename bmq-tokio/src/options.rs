//! The builder of a client.

use std::pin::Pin;
use std::sync::Arc;
use std::time::Duration;
use std::{fmt, io};

use bmq_codec::session::client::{self, Settings, Timeout};
use tokio::io::{AsyncRead, AsyncWrite};

use crate::driver::Driver;
use crate::shared::Shared;
use crate::{Client, Credentials, Error, Identity, State, transport};

pub(crate) type FreshCredentials = Pin<Box<dyn Future<Output = Result<Credentials, Error>> + Send>>;

/// The options of a [`Client`]. A timeout of 0 means never.
#[derive(Clone)]
#[must_use]
pub struct Options {
    settings: Settings,
    pub(crate) credentials: Option<Arc<dyn Fn() -> FreshCredentials + Send + Sync>>,
    pub(crate) connect_timeout: Duration,
    close_timeout: Duration,
    backoff: (Duration, Duration),
    pub(crate) max_reconnects: Option<u32>,
    pub(crate) max_broadcast_bytes: usize,
}

impl Default for Options {
    fn default() -> Self {
        let program = std::env::current_exe().unwrap_or_default();
        let identity = Identity {
            process_name: program.file_name().unwrap_or_default().to_string_lossy().into(),
            pid: std::process::id().cast_signed(),
            user_agent: concat!("bmq-tokio/", env!("CARGO_PKG_VERSION")).into(),
            ..Identity::default()
        };
        Self {
            settings: Settings { identity, ..Settings::new([0; 6]) },
            credentials: None,
            connect_timeout: Duration::from_secs(10),
            close_timeout: Duration::from_secs(30),
            backoff: (Duration::from_millis(100), Duration::from_secs(10)),
            max_reconnects: None,
            max_broadcast_bytes: 32 << 20,
        }
    }
}

impl Options {
    /// Returns the default options.
    pub fn new() -> Self {
        Self::default()
    }

    /// Sets the name under which the broker logs the client. The default is that of the program.
    pub fn identity(mut self, identity: Identity) -> Self {
        self.settings.identity = identity;
        self
    }

    /// Sets the function that provides credentials: for each connection, and after 60 % of their lifetime. If it
    /// has no new ones at 80 %, the old ones are sent again.
    pub fn credentials<F>(mut self, get: impl Fn() -> F + Send + Sync + 'static) -> Self
    where
        F: Future<Output = Result<Credentials, Box<dyn std::error::Error + Send + Sync>>> + Send + 'static,
    {
        self.credentials = Some(Arc::new(move || {
            let fresh = get();
            Box::pin(async { fresh.await.map_err(|error| Error::Credentials(error.into())) })
        }));
        self
    }

    /// Compresses payloads of 1 KiB or more. Off by default. Other calls of the client wait during the compression.
    pub fn compress(mut self, compress: bool) -> Self {
        self.settings.compresses = compress;
        self
    }

    /// Limits the time to get credentials and a connection, and again the time to log in. The default is 10 seconds.
    pub fn connect_timeout(self, time: Duration) -> Self {
        Self { connect_timeout: time, ..self }
    }

    /// Limits the wait for the answer to opening or configuring a queue. The default is 5 minutes.
    pub fn request_timeout(mut self, time: Duration) -> Self {
        self.settings.timeout = time;
        self
    }

    /// Limits the time to close a queue, and each of the two waits of [`Client::close`]. The default is 30 seconds.
    pub fn close_timeout(self, time: Duration) -> Self {
        Self { close_timeout: time, ..self }
    }

    /// Sets the wait before reconnecting. It doubles from `first` to `max`, and is shortened at random by up to half.
    /// The defaults are 100 milliseconds and 10 seconds.
    pub fn backoff(self, first: Duration, max: Duration) -> Self {
        Self { backoff: (first, max), ..self }
    }

    /// Closes the client after this many failed attempts to reconnect in a row. By default, it never gives up.
    pub fn max_reconnects(self, attempts: u32) -> Self {
        Self { max_reconnects: Some(attempts), ..self }
    }

    /// Sets the size of all unacknowledged messages at which sending waits. The default is 64 MiB.
    pub fn max_unacknowledged_bytes(mut self, bytes: usize) -> Self {
        self.settings.max_unacknowledged_bytes = bytes;
        self
    }

    /// Limits the messages that wait for the consumer of each broadcast queue. The default is 32 MiB.
    pub fn max_broadcast_bytes(self, bytes: usize) -> Self {
        Self { max_broadcast_bytes: bytes, ..self }
    }

    /// Connects to `host:port` or `tcp://host:port`. This first attempt is not repeated.
    ///
    /// # Errors
    /// If the address is invalid, or the broker cannot be reached or refuses the client.
    pub async fn connect(self, address: impl ToString) -> Result<Client, Error> {
        let address = transport::parse(&address.to_string())?.to_owned();
        self.connect_with(move || transport::tcp(address.clone())).await
    }

    /// Connects through your own transport, such as TLS. `open` is called for each attempt.
    ///
    /// # Errors
    /// If the first attempt fails.
    pub async fn connect_with<F, S>(self, open: impl FnMut() -> F + Send + 'static) -> Result<Client, Error>
    where
        F: Future<Output = io::Result<S>> + Send + 'static,
        S: AsyncRead + AsyncWrite + Send + 'static,
    {
        // The broker drops a message if it knows its GUID, so no other client may have this id.
        let mut id = [0; 6];
        getrandom::fill(&mut id).map_err(io::Error::from)?;
        let settings = Settings { guid_client_id: Some(id), ..self.settings.clone() };
        let (mut input, mut output) = client::connect(settings, Duration::ZERO);
        input.connection_lost(Duration::ZERO, &mut output);
        output.set_timeout(Timeout::Connect, self.connect_timeout);
        output.set_timeout(Timeout::Close, self.close_timeout);
        output.set_timeout(Timeout::Disconnect, self.close_timeout);

        let shared = Arc::new(Shared::new(output, self));
        let client = Client::new(shared.clone());
        tokio::spawn(Driver::new(input, shared).run(open));
        match client.wait_for(|state| !matches!(state, State::Connecting)).await {
            State::Closed(Err(error)) => Err(error),
            _ => Ok(client),
        }
    }

    /// Returns the wait before an attempt. Its random part keeps the clients of a restarted broker apart.
    pub(crate) fn delay(&self, failures: u32) -> Duration {
        let (first, max) = self.backoff;
        let full = first.saturating_mul(2_u32.saturating_pow(failures)).min(max);
        full - full / 2000 * (getrandom::u32().unwrap_or(0) % 1000)
    }
}

impl fmt::Debug for Options {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Options").field("identity", &self.settings.identity).finish_non_exhaustive()
    }
}
