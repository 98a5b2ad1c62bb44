//! Writes a file so that a failure leaves the old one as it was.

use super::Failure;
use crate::text::plain::Plain;
use std::fs::{self, File};
use std::io::{self, BufWriter, ErrorKind, Write};
use std::path::Path;

/// Passes a new file to `write`, and moves it to `path` if that succeeds. Devices and pipes are written directly.
pub(super) fn replace(
    path: &Path,
    write: impl FnOnce(&mut dyn Write) -> Result<(), Failure>,
) -> Result<(), Failure> {
    let cannot =
        |error: io::Error| Failure::Usage(format!("cannot write {}: {error}", Plain(path.display())));
    let write_to = |file: &File| {
        let mut out = BufWriter::new(file);
        write(&mut out).and_then(|()| Ok(out.flush()?))
    };
    // This also refuses a file that is read-only.
    let permissions = match File::options().append(true).open(path) {
        Ok(old) => match old.metadata().map_err(cannot)? {
            meta if meta.is_file() && path != Path::new("/dev/stdout") => Some(meta.permissions()),
            _ => return write_to(&old),
        },
        Err(error) if error.kind() == ErrorKind::NotFound => None,
        Err(error) => return Err(cannot(error)),
    };
    // A symbolic link stays, and its target is replaced.
    let target = fs::canonicalize(path).or_else(|_| std::path::absolute(path)).map_err(cannot)?;
    let folder = target.parent().unwrap_or(&target);
    let new = tempfile::Builder::new().make_in(folder, |path| File::create_new(path)).map_err(cannot)?;
    permissions.map_or(Ok(()), |old| new.as_file().set_permissions(old)).map_err(cannot)?;
    write_to(new.as_file())?;
    new.persist(&target).map(drop).map_err(|failed| cannot(failed.error))
}
