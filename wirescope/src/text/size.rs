//! Sizes in options and filters.

use parse_size::{Config, Error};

/// Reads a number of bytes. `K`, `M`, `G` and `KiB` are powers of 1024, and `kB`, `MB` and `GB` powers of 1000, as for
/// `dd`. The result is rounded to whole bytes.
pub(crate) fn parse<T: TryFrom<u64>>(text: &str) -> Result<T, &'static str> {
    const TOO_LARGE: &str = "the size is too large";
    let units = if text.ends_with(['B', 'b']) { Config::new() } else { Config::new().with_binary() };
    match units.parse_size(text) {
        Ok(bytes) => bytes.try_into().map_err(|_| TOO_LARGE),
        Err(Error::PosOverflow) => Err(TOO_LARGE),
        Err(_) => Err("expected a number of bytes, optionally with a unit, such as 100M, 100MiB or 100MB"),
    }
}

#[cfg(test)]
mod tests {
    use super::parse;

    #[test]
    fn reads_units_and_refuses_other_text() {
        for (text, bytes) in [
            ("1500", 1500_u32),
            ("7B", 7),
            ("2k", 2048),
            ("2kB", 2000),
            ("2KB", 2000),
            ("100M", 100 << 20),
            ("100 MiB", 100 << 20),
            ("100MB", 100_000_000),
            ("1.5G", 3 << 29),
        ] {
            assert_eq!(parse(text), Ok(bytes), "{text}");
        }
        for text in ["", "M", "-1", "1,5M", "1é", "4G", "99999999999999G"] {
            assert!(parse::<u32>(text).is_err(), "{text}");
        }
    }
}
