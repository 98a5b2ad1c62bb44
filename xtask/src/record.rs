//! Copies the results of the benchmarks to the rows that `docs/project/performance.md` lists, and plots their ratios.

use std::fs;

use anyhow::{Context, Result, bail};

use crate::workspace::Workspace;

/// The start of the line that names the machine.
const MACHINE: &str = "Measured on ";

/// Updates the document and its plot.
pub(crate) fn write(ws: &Workspace, table: &str) -> Result<()> {
    let cpu = fs::read_to_string("/proc/cpuinfo").unwrap_or_default();
    let cpu = cpu.lines().find_map(|line| line.strip_prefix("model name")?.split(':').nth(1));
    let compiler = ws.cmd("rustc --version").output()?;
    let cpu = cpu.unwrap_or(std::env::consts::ARCH).trim();
    let machine = format!("{cpu} with {}, at version {}.", compiler.trim(), env!("CARGO_PKG_VERSION"));
    let path = ws.root.join("docs/project/performance.md");
    let document = update(&fs::read_to_string(&path)?, table, &machine)?;
    fs::write(ws.root.join("docs/pictures/performance.svg"), plot(&document)?)?;
    Ok(fs::write(path, document)?)
}

/// Returns the cells of a table's row.
fn cells(line: &str) -> Vec<&str> {
    line.trim_matches('|').split('|').map(str::trim).collect()
}

/// Returns the description and the workload of a row that starts with `| description <!-- workload -->`.
fn names(line: &str) -> Option<(&str, &str)> {
    let (description, rest) = line.strip_prefix("| ")?.split_once(" <!-- ")?;
    Some((description, rest.split_once(" -->")?.0))
}

/// Returns the document with new figures.
fn update(document: &str, table: &str, machine: &str) -> Result<String> {
    let update = |line: &str| match names(line) {
        Some((_, workload)) => {
            let new = table.lines().map(cells).find(|new| new[0] == workload);
            let new = new.with_context(|| format!("no result for `{workload}`"))?;
            let [_, ours, baseline, rest @ ..] = &new[..] else { bail!("`{workload}` has no times") };
            let words = cells(line).get(..2).context("a row names no baseline")?.join(" | ");
            Ok(format!("| {words} | {} | {} | {} |\n", rounded(ours)?, rounded(baseline)?, rest.join(" | ")))
        }
        None if line.starts_with(MACHINE) => Ok(format!("{MACHINE}{machine}\n")),
        None => Ok(format!("{line}\n")),
    };
    document.lines().map(update).collect()
}

/// Rounds a time to two digits, because the others differ in each run.
fn rounded(time: &str) -> Result<String> {
    let time: f64 = format!("{:.1e}", time.parse::<f64>()?).parse()?;
    Ok(time.to_string())
}

/// Returns an SVG with a bar for each ratio, and a line at 1.
fn plot(document: &str) -> Result<String> {
    let (mut bars, mut y) = (String::new(), 30);
    for line in document.lines() {
        let Some((description, _)) = names(line) else { continue };
        let [_, baseline, _, _, ratio, ..] = cells(line)[..] else { bail!("`{description}` has no ratio") };
        let name = format!("{description} (baseline: {baseline})");
        let ratio = ratio.parse::<f64>()?;
        let (width, colour) = (ratio.min(5.0) * 80.0, if ratio <= 1.0 { "#2a9d8f" } else { "#6c8ebf" });
        y += 22;
        bars += &format!(
            "<g transform='translate(540 {y})'><text x='-8' text-anchor='end'>{name}</text>\
             <rect y='-12' width='{width:.0}' height='15' fill='{colour}'/><text x='410'>{ratio:.2}</text></g>\n"
        );
    }
    let height = y + 15;
    Ok(format!(
        "<svg xmlns='http://www.w3.org/2000/svg' viewBox='0 0 1000 {height}' font-family='sans-serif' font-size='12'>\n\
         <rect width='1000' height='{height}' fill='white'/>\n{bars}<path d='M620 30V{height}' stroke='black'/>\n\
         <text x='620' y='20' text-anchor='middle'>1 = the time of the baseline; shorter is faster</text></svg>\n"
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn updates_and_plots_only_the_listed_rows() {
        let table = "| codec a   | 1.04 | 2081.5 | 0.50 | 0 |\n| codec b | 3 | 1 | 3.00 | 0 |";
        let old = "Text\nMeasured on old.\n| A <!-- codec a --> | B | 9 |\n";
        let document = update(old, table, "new.").unwrap();
        assert_eq!(document, "Text\nMeasured on new.\n| A <!-- codec a --> | B | 1 | 2100 | 0.50 | 0 |\n");
        assert!(plot(&document).unwrap().contains("A (baseline: B)</text><rect y='-12' width='40'"));
        assert!(update("| A <!-- codec gone --> | B |", table, "").is_err());
    }
}
