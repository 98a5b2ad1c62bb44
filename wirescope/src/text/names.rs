//! Limits the length of names that are stored, because an input can contain any number of long ones.

/// The maximum length of a stored name in bytes. Longer names are truncated, and count as equal if they start
/// with the same bytes.
pub(crate) const MAX_NAME: usize = 256;

/// Returns `name`, truncated if it is too long.
pub(crate) fn cut(name: &str) -> &str {
    &name[..name.floor_char_boundary(MAX_NAME)]
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn truncates_names_between_characters() {
        let long = "é".repeat(200);
        assert_eq!(cut(&long).len(), 256);
        assert_eq!(cut(&format!("x{long}")).len(), 255);
        assert_eq!(cut("short"), "short");
    }
}
