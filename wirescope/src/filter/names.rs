//! The names that filters accept, and suggestions for misspelt ones.

use super::fields::FIELDS;
use super::{Check, Comparison, Expr, Path, Step, Value as Wanted};
use bmq_codec::{OptionType, PropertyType};

/// Returns an error if no frame and no control message has this type.
pub(crate) fn check_type(name: &str) -> Result<(), String> {
    let is_frame =
        |name: &&str| OptionType::from_name(name).is_none() && PropertyType::from_name(name).is_none();
    let types = || FIELDS["type"].names.iter().map(|name| name.text).filter(is_frame);
    if name.parse::<u8>().is_ok() || types().any(|known| known.eq_ignore_ascii_case(name)) {
        return Ok(());
    }
    Err(unknown("type", name, types()))
}

/// Returns an error if an expression contains an unknown field or type.
pub(super) fn check(expr: &Expr) -> Result<(), String> {
    match expr {
        Expr::Or(parts) | Expr::And(parts) => parts.iter().try_for_each(check),
        Expr::Not(part) => check(part),
        Expr::Test(path, Check::Compare(Comparison::Equal | Comparison::Differs, Wanted::Text(name)))
            if path.is("type") =>
        {
            check_type(name)
        }
        Expr::Test(path, _) => {
            let mut names = path.names().take(if path.is_in_payload() { 1 } else { usize::MAX });
            if path.is("fate") || path.first.starts_with("unanswer") || path.first.starts_with("unconfirm") {
                let text = "frames have no such field; use `wirescope messages --where 'fate = unconfirmed'`";
                return Err(format!("unknown field `{}`: {text}", path.first));
            }
            let wrong = names.find(|name| !FIELDS.contains_key(name));
            wrong.map_or(Ok(()), |name| Err(unknown_field(name, path)))
        }
    }
}

/// The name may be one of a payload even if a known name is similar, as MessageX's `requeue` is to `queue`.
fn unknown_field(name: &str, path: &Path) -> String {
    let names = path.names().skip_while(|known| *known != name);
    let steps = names.map(|name| Step::Name(name.into())).collect();
    let in_payload = Path { anchored: false, first: "payload".into(), steps };
    let error = unknown("field", name, FIELDS.keys().copied());
    format!("{error}\nfor a member of a JSON payload, write its path, such as `{in_payload}`")
}

fn unknown<'n>(what: &str, name: &str, known: impl Iterator<Item = &'n str>) -> String {
    let advice = nearest(name, known).map_or_else(String::new, |near| format!("; did you mean `{near}`?"));
    format!("unknown {what} `{name}`{advice}")
}

/// Returns the known name that is most similar to `name`, or `None` if all differ too much.
pub(crate) fn nearest<'n>(name: &str, known: impl Iterator<Item = &'n str>) -> Option<&'n str> {
    // The known names are ASCII, and the tables for other letters weigh 7 KB in WebAssembly.
    let name = name.to_ascii_lowercase();
    let distance = |known: &&str| strsim::damerau_levenshtein(&name, &known.to_ascii_lowercase());
    let most = name.chars().count() / 3 + 1;
    known
        // An anonymous choice of the schema has no name.
        .filter(|known| !known.is_empty())
        .map(|known| (distance(&known), known))
        .filter(|(distance, _)| *distance <= most)
        .min()
        .map(|(_, known)| known)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::filter::Filter;

    #[test]
    fn suggests_the_nearest_name() {
        let check = |text: &str| Filter::checked(text).map(drop);
        assert_eq!(check("payload exists && type = put && openQueue exists"), Ok(()));
        let with_path = |error: &str, path: &str| {
            Err(format!("{error}\nfor a member of a JSON payload, write its path, such as `{path}`"))
        };
        let misspelt = "unknown field `paylod`; did you mean `payload`?";
        assert_eq!(check("! paylod exists"), with_path(misspelt, "payload.paylod"));
        assert_eq!(check("a exists"), with_path("unknown field `a`", "payload.a"));
        assert_eq!(check("message.a.b exists"), with_path("unknown field `a`", "payload.a.b"));
        assert_eq!(check("type = pusj"), Err("unknown type `pusj`; did you mean `PUSH`?".into()));
        assert_eq!(check_type("openqueue"), Ok(()));
        assert_eq!(check_type("63"), Ok(()));
        assert_eq!(check_type("xyzxyz"), Err("unknown type `xyzxyz`".into()));
    }
}
