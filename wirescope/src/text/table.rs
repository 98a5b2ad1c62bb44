//! Tables for people.

use super::plain::{Plain, is_printable, shorten};

/// The maximum width of a cell. JSON contains the whole text.
const WIDEST: usize = 80;

/// A table. The first columns are text, the others numbers. Control characters are escaped.
pub(crate) struct Table {
    texts: usize,
    widths: Vec<usize>,
    /// The text of all cells, and for each its end and its width.
    text: String,
    cells: Vec<(usize, usize)>,
    has_rows: bool,
}

impl Table {
    pub(crate) fn new(texts: usize, head: &[&str]) -> Self {
        let widths = vec![0; head.len()];
        let mut table = Self { texts, widths, text: String::new(), cells: Vec::new(), has_rows: false };
        head.iter().for_each(|name| table.text(name));
        table.has_rows = false;
        table
    }

    pub(crate) const fn has_rows(&self) -> bool {
        self.has_rows
    }

    /// Adds a row. Missing cells are empty.
    pub(crate) fn row(&mut self, cells: &[String]) {
        (0..self.widths.len()).for_each(|column| self.text(cells.get(column).map_or("", String::as_str)));
    }

    /// Adds the next cell.
    pub(crate) fn text(&mut self, text: &str) {
        let start = self.text.len();
        self.text.push_str(text);
        self.end_cell(start);
    }

    /// Adds the next cell.
    #[cfg(feature = "cli")]
    pub(crate) fn cell(&mut self, text: std::fmt::Arguments<'_>) {
        let start = self.text.len();
        let _ = std::fmt::write(&mut self.text, text);
        self.end_cell(start);
    }

    fn end_cell(&mut self, start: usize) {
        let mut width = self.text.len() - start;
        if width > WIDEST || !is_printable(&self.text[start..]) {
            let shown = shorten(&Plain(self.text.split_off(start)).to_string(), WIDEST);
            width = shown.chars().count();
            self.text.push_str(&shown);
        }
        let column = self.cells.len() % self.widths.len();
        self.widths[column] = self.widths[column].max(width);
        self.cells.push((self.text.len(), width));
        self.has_rows = true;
    }

    /// Removes and returns the rows so far. Later rows have no heading, and columns of at least the same width.
    pub(crate) fn take(&mut self) -> String {
        let mut out = String::new();
        if !std::mem::take(&mut self.has_rows) {
            return out;
        }
        let mut start = 0;
        for row in self.cells.chunks(self.widths.len()) {
            for (column, (&(end, width), widest)) in row.iter().zip(&self.widths).enumerate() {
                let padding = widest - width;
                let before = if column < self.texts { 0 } else { padding };
                out.extend(std::iter::repeat_n(' ', before));
                out.push_str(&self.text[start..end]);
                out.extend(std::iter::repeat_n(' ', padding - before + 2));
                start = end;
            }
            out.truncate(out.trim_end_matches(' ').len());
            out.push('\n');
        }
        self.text.clear();
        self.cells.clear();
        out
    }
}
