//! Sizes on the command line.

/// Reads a number of bytes, which may end with K, M or G for powers of 1024.
pub(super) fn parse(text: &str) -> Result<usize, String> {
    let digits = text.trim_end_matches(char::is_alphabetic);
    let unit = match text[digits.len()..].to_ascii_uppercase().as_str() {
        "" | "B" => Some(1),
        "K" | "KB" | "KIB" => Some(1 << 10),
        "M" | "MB" | "MIB" => Some(1 << 20),
        "G" | "GB" | "GIB" => Some(1 << 30),
        _ => None,
    };
    let (Ok(number), Some(unit)) = (digits.parse::<usize>(), unit) else {
        return Err("expected a whole number of bytes, optionally with K, M or G, such as 100M".into());
    };
    number.checked_mul(unit).ok_or_else(|| format!("expected at most {} bytes", usize::MAX))
}

#[cfg(test)]
mod tests {
    use super::parse;

    #[test]
    fn reads_units_and_refuses_other_text() {
        for (text, bytes) in
            [("1500", 1500), ("2k", 2048), ("100M", 100 << 20), ("100MiB", 100 << 20), ("1G", 1 << 30)]
        {
            assert_eq!(parse(text), Ok(bytes));
        }
        for text in ["", "M", "1.5G", "-1", "1T", "1é", "1 M", "99999999999999G"] {
            assert!(parse(text).is_err(), "{text}");
        }
    }
}
