//! Figures, their medians over several rounds, and the tables in `target/bench`.

use crate::{Result, layout};
use core_types::{COROSYNC_VERSION, Release};
use std::{fmt::Write, fs, thread};

/// One measured figure.
#[derive(Debug, Clone, PartialEq)]
pub(super) struct Figure {
    /// The name in the table.
    pub(super) name: String,
    /// The size of messages in bytes, or the number of resources. 0 if the figure has neither.
    pub(super) size: u64,
    /// The measured value.
    pub(super) value: f64,
}

impl Figure {
    /// Returns a figure without a size.
    pub(super) fn without_size(name: &str, value: f64) -> Figure {
        Figure { name: name.to_owned(), size: 0, value }
    }

    /// Parses a line `NAME SIZE VALUE` from a program of capi-tests/bench.
    pub(super) fn parse_line(line: &str) -> Option<Figure> {
        let mut fields = line.split_whitespace();
        let (name, size, value) = (fields.next()?, fields.next()?, fields.next()?);
        Some(Figure { name: name.to_owned(), size: size.parse().ok()?, value: value.parse().ok()? })
    }
}

/// Returns a table with a row for each figure: medians, their ratio, and the spread of the reference's rounds. `sizes` is the
/// heading for sizes.
pub(super) fn format_comparison(sizes: &str, reference: &[Figure], systole: &[Figure]) -> String {
    format_comparison_with(median, sizes, reference, systole)
}

/// Returns the table of [`format_comparison`], with the value that `pick` selects from a figure's sorted values instead
/// of the median.
pub(super) fn format_comparison_with(
    pick: impl Fn(&[f64]) -> Option<f64>,
    sizes: &str,
    reference: &[Figure],
    systole: &[Figure],
) -> String {
    let mut table = format!(
        "| figure | {sizes} | reference | Systole | Systole / reference | reference, highest / lowest |\n\
         |---|--:|--:|--:|--:|--:|\n",
    );
    for (name, size) in rows(systole) {
        let (reference_values, systole_values) =
            (sorted_values(reference, name, size), sorted_values(systole, name, size));
        let (Some(a), Some(b)) = (pick(&reference_values), pick(&systole_values)) else { continue };
        // a command keeps its underscores
        let name = if name.starts_with('`') { name.to_owned() } else { name.replace('_', " ") };
        let bytes = format_size(size);
        let (noise, ratio) = (spread(&reference_values), b / a);
        // Writing to a string can't fail.
        let _ignored = writeln!(
            table,
            "| {name} | {bytes} | {} | {} | {} | {noise:.2} |",
            format_value(a),
            format_value(b),
            format_ratio(ratio)
        );
    }
    table
}

/// Returns a figure's values of all rounds, sorted.
pub(super) fn sorted_values(figures: &[Figure], name: &str, size: u64) -> Vec<f64> {
    let same = figures.iter().filter(|figure| figure.name == name && figure.size == size);
    let mut values: Vec<f64> = same.map(|figure| figure.value).collect();
    values.sort_by(f64::total_cmp);
    values
}

/// Returns the median of sorted values, or `None` if there are none.
pub(super) fn median(sorted: &[f64]) -> Option<f64> {
    sorted.get(sorted.len() / 2).copied()
}

/// Returns the ratio of the highest to the lowest of sorted values.
pub(super) fn spread(sorted: &[f64]) -> f64 {
    match (sorted.first(), sorted.last()) {
        (Some(low), Some(high)) => high / low,
        _ => 1.0,
    }
}

/// Returns names and sizes, each once, in the order of the figures.
pub(super) fn rows(figures: &[Figure]) -> Vec<(&str, u64)> {
    let mut rows = Vec::new();
    for figure in figures {
        let row = (figure.name.as_str(), figure.size);
        if !rows.contains(&row) {
            rows.push(row);
        }
    }
    rows
}

/// Formats a size for a table. The cell is empty for 0.
pub(super) fn format_size(size: u64) -> String {
    if size == 0 { String::new() } else { size.to_string() }
}

/// Formats a value with two decimals below 10, one below 1000, and none above.
pub(super) fn format_value(value: f64) -> String {
    match value {
        value if value < 10.0 => format!("{value:.2}"),
        value if value < 1000.0 => format!("{value:.1}"),
        value => format!("{value:.0}"),
    }
}

/// Formats a ratio with four decimals below 0.1, otherwise with two.
fn format_ratio(ratio: f64) -> String {
    if ratio < 0.1 { format!("{ratio:.4}") } else { format!("{ratio:.2}") }
}

/// Returns the number of processors and the reference's corosync version, for the heading of a table.
pub(super) fn describe_machine() -> String {
    let processors = thread::available_parallelism().map_or(0, usize::from);
    format!("{processors} processors, corosync {COROSYNC_VERSION}")
}

/// Returns the line above a table of pacemaker's daemons. `method` says how they were measured.
pub(super) fn pacemaker_heading(method: &str) -> String {
    heading_for(Release::OLDEST, method)
}

/// Does the same as [`pacemaker_heading`] for another release.
pub(super) fn heading_for(release: Release, method: &str) -> String {
    format!("`make bench` ({method}, {}, pacemaker {}):", describe_machine(), release.version())
}

/// Saves a part's tables as `bench/PART.md` in the target folder, and prints the file's path.
pub(super) fn save(part: &str, tables: &str) -> Result<()> {
    let folder = layout::target()?.join("bench");
    fs::create_dir_all(&folder).map_err(|error| format!("{}: {error}", folder.display()))?;
    let path = folder.join(part).with_extension("md");
    fs::write(&path, tables).map_err(|error| format!("{}: {error}", path.display()))?;
    println!("saved in {}", path.display());
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn median_and_spread_are_those_of_all_rounds() {
        let figures =
            [("a", 3.0), ("b", 9.0), ("a", 1.0), ("a", 2.0)].map(|(name, value)| Figure::without_size(name, value));
        let values = sorted_values(&figures, "a", 0);
        assert_eq!(median(&values), Some(2.0));
        assert_eq!(spread(&values), 3.0);
        assert_eq!(rows(&figures), [("a", 0), ("b", 0)]);
        assert_eq!(median(&sorted_values(&figures, "c", 0)), None);
    }
}
