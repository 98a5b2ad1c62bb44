//! Runs the library.

use wirescope::{Given, Line, Options, Session};

/// Returns the lines of an input in any format.
pub fn lines_with(bytes: &[u8], options: &Options) -> Vec<Line> {
    let mut lines = Vec::new();
    let mut take = |given| {
        if let Given::Line(line) = given {
            lines.push(line);
        }
    };
    let mut session = Session::new(options);
    session.feed(bytes, &mut take);
    session.finish(&mut take);
    lines
}
