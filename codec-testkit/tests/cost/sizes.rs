//! Makes the lists and texts of a message long, one or two at a time.

use std::collections::BTreeMap;
use std::fmt;

/// Writes the frames of a peer, and asks [`Sizes`] for each list and text in them.
pub type Writer = Box<dyn Fn(&mut Sizes) -> Vec<u8>>;

/// The lists and texts that are long, by their paths.
#[derive(Clone, Default)]
pub struct Growth {
    paths: Vec<String>,
    /// What is long inside a long list is in its last item. Otherwise it is in the first.
    is_last: bool,
}

impl fmt::Display for Growth {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}{}", self.paths.join(" and "), if self.is_last { ", last" } else { "" })
    }
}

#[derive(Default)]
pub struct Sizes {
    growth: Growth,
    items: usize,
    path: String,
    /// True in the many short items of a long list.
    is_short: bool,
    /// The number of the item in the nearest long list, which makes names and ids differ.
    pub index: usize,
    /// All paths that were asked for, and whether each is a list.
    found: BTreeMap<String, bool>,
}

impl Sizes {
    pub fn member<T>(&mut self, name: &str, write: impl FnOnce(&mut Self) -> T) -> T {
        let len = self.path.len();
        self.path += &format!(".{name}");
        let value = write(self);
        self.path.truncate(len);
        value
    }

    /// Returns a text that starts with `short`.
    pub fn text(&mut self, short: &str) -> String {
        let index = if self.index > 0 { format!("{:03}", self.index) } else { String::new() };
        let len = if self.is_long(false) { 10 * self.items } else { 0 };
        [short, &"x".repeat(len), &index].concat()
    }

    pub fn list<T>(&mut self, mut item: impl FnMut(&mut Self) -> T) -> Vec<T> {
        if !self.is_long(true) {
            return vec![self.member("item", item)];
        }
        let outer = self.index;
        let long = if self.growth.is_last { self.items - 1 } else { 0 };
        let items = (0..self.items).map(|index| {
            self.index = index;
            self.is_short = index != long;
            self.member("item", &mut item)
        });
        let items = items.collect();
        self.index = outer;
        self.is_short = false;
        items
    }

    fn is_long(&mut self, is_list: bool) -> bool {
        if self.growth.paths.is_empty() {
            self.found.insert(self.path.clone(), is_list);
        }
        !self.is_short && self.growth.paths.contains(&self.path)
    }
}

/// Returns the frames with this many items in each long list, and ten times as many bytes in a long text.
pub fn write(writer: &Writer, growth: &Growth, items: usize) -> Vec<u8> {
    writer(&mut Sizes { growth: growth.clone(), items, ..Sizes::default() })
}

/// Returns each list and text alone, and each list with each other one: many short items, and one long value.
pub fn growths(writer: &Writer) -> Vec<Growth> {
    let mut sizes = Sizes::default();
    writer(&mut sizes);
    let mut growths = Vec::new();
    for (path, &is_list) in &sizes.found {
        growths.push(Growth { paths: vec![path.clone()], is_last: false });
        for (other, &is_other_list) in &sizes.found {
            // Two lists are one pair.
            if !is_list || (is_other_list && other <= path) {
                continue;
            }
            let paths = vec![path.clone(), other.clone()];
            // A later frame cannot make an earlier one expensive, so the list of frames needs one order.
            if !path.is_empty() && other.starts_with(&format!("{path}.")) {
                growths.push(Growth { paths: paths.clone(), is_last: true });
            }
            growths.push(Growth { paths, is_last: false });
        }
    }
    growths
}
