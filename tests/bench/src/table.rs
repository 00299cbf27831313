//! Figures of both implementations over several rounds, and the table that compares them.

use std::fmt;
use xtask::Result;

/// Number of rounds of [`Table::in_turns`].
const ROUNDS: usize = 3;

/// One measured figure.
#[derive(Debug, Clone, PartialEq)]
pub(super) struct Figure {
    pub(super) name: String,
    /// The size of messages in bytes, or the number of resources. 0 if the figure has neither.
    pub(super) size: u64,
    pub(super) value: f64,
}

impl Figure {
    pub(super) fn without_size(name: impl Into<String>, value: f64) -> Figure {
        Figure { name: name.into(), size: 0, value }
    }

    /// Parses the lines `NAME SIZE VALUE` from a program of capi-tests/bench. A name has underscores for spaces,
    /// except between backquotes.
    pub(super) fn parse_all(output: &str) -> Vec<Figure> {
        let parse = |line: &str| {
            let mut fields = line.split_whitespace();
            let (name, size, value) = (fields.next()?, fields.next()?, fields.next()?);
            Some(Figure { name: with_spaces(name), size: size.parse().ok()?, value: value.parse().ok()? })
        };
        output.lines().filter_map(parse).collect()
    }

    /// Returns the figure with a text before its name.
    pub(super) fn prefixed(self, place: &str) -> Figure {
        Figure { name: format!("{place}: {}", self.name), ..self }
    }
}

/// Replaces the underscores that are not between backquotes.
fn with_spaces(name: &str) -> String {
    let convert = |(index, part): (usize, &str)| if index % 2 == 0 { part.replace('_', " ") } else { part.to_owned() };
    name.split('`').enumerate().map(convert).collect::<Vec<_>>().join("`")
}

/// The implementation that is measured.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Side {
    Reference,
    Systole,
}

impl Side {
    pub(super) const BOTH: [Side; 2] = [Side::Reference, Side::Systole];

    /// Returns the value that is meant for this side.
    pub(super) fn choose<T>(self, reference: T, systole: T) -> T {
        if self == Side::Reference { reference } else { systole }
    }
}

/// Selects one of a figure's values, which are sorted.
pub(super) type Pick = fn(&[f64]) -> Option<f64>;

pub(super) const MEDIAN: Pick = |sorted| sorted.get(sorted.len() / 2).copied();
pub(super) const LOWEST: Pick = |sorted| sorted.first().copied();
pub(super) const HIGHEST: Pick = |sorted| sorted.last().copied();

/// Returns values in ascending order.
pub(super) fn sorted(values: impl IntoIterator<Item = f64>) -> Vec<f64> {
    let mut values: Vec<f64> = values.into_iter().collect();
    values.sort_by(f64::total_cmp);
    values
}

/// The figures of one measurement. It is displayed as Markdown, with a row for each name and size.
pub(super) struct Table {
    /// How the figures were measured, for the line above the table.
    pub(super) method: String,
    /// What the sizes count, in the singular.
    unit: &'static str,
    pick: Pick,
    figures: Vec<(Side, Figure)>,
}

impl Table {
    pub(super) fn new(method: impl Into<String>, unit: &'static str, pick: Pick) -> Table {
        Table { method: method.into(), unit, pick, figures: Vec::new() }
    }

    /// Measures both sides in turns, so that other load on the machine affects both. The table has the medians.
    pub(super) fn in_turns(unit: &'static str, measure: impl Fn(Side) -> Result<Vec<Figure>>) -> Result<Table> {
        Table::new(format!("medians of {ROUNDS} rounds"), unit, MEDIAN).filled_in_turns(measure)
    }

    /// Does the same, but the table has the lowest values. For costs, which other load can only raise.
    pub(super) fn lowest_in_turns(unit: &'static str, measure: impl Fn(Side) -> Result<Vec<Figure>>) -> Result<Table> {
        Table::new(format!("lowest of {ROUNDS} rounds"), unit, LOWEST).filled_in_turns(measure)
    }

    fn filled_in_turns(mut self, measure: impl Fn(Side) -> Result<Vec<Figure>>) -> Result<Table> {
        for (round, side) in (1..=ROUNDS).flat_map(|round| Side::BOTH.map(|side| (round, side))) {
            println!("round {round} of {ROUNDS}: {}", side.choose("the reference", "Systole"));
            self.add(side, measure(side)?);
        }
        Ok(self)
    }

    pub(super) fn add(&mut self, side: Side, figures: impl IntoIterator<Item = Figure>) {
        self.figures.extend(figures.into_iter().map(|figure| (side, figure)));
    }

    /// Returns the first cell of a figure's row.
    fn label(&self, Figure { name, size, .. }: &Figure) -> String {
        match size {
            0 => name.clone(),
            1 => format!("{name}, 1 {}", self.unit),
            _ => format!("{name}, {} {}s", with_commas(&size.to_string()), self.unit),
        }
    }

    /// Returns the cells of each row, in the order of Systole's figures. Those that only upstream has follow.
    pub(super) fn rows(&self) -> Vec<[String; 5]> {
        let mut rows: Vec<[String; 5]> = Vec::new();
        let own = self.figures.iter().filter(|(side, _)| *side == Side::Systole);
        for (_, first) in own.chain(&self.figures) {
            let label = self.label(first);
            if rows.iter().any(|row| row[0] == label) {
                continue;
            }
            let same = self.figures.iter().filter(|(_, other)| other.name == first.name && other.size == first.size);
            let of = |side| sorted(same.clone().filter(|(own, _)| *own == side).map(|(_, figure)| figure.value));
            let values = Side::BOTH.map(of);
            let [reference, systole] = values.each_ref().map(|values| (self.pick)(values));
            let cell = |value: Option<f64>| value.map_or("-".to_owned(), format_value);
            let spread = format_ratio(HIGHEST(&values[0]).filter(|_| values[0].len() > 1), LOWEST(&values[0]));
            rows.push([label, cell(reference), cell(systole), format_ratio(systole, reference), spread]);
        }
        rows
    }
}

impl fmt::Display for Table {
    fn fmt(&self, f: &mut fmt::Formatter) -> fmt::Result {
        writeln!(f, "| measurement | upstream | Systole | ratio | spread |\n|---|--:|--:|--:|--:|")?;
        self.rows().iter().try_for_each(|row| writeln!(f, "| {} |", row.join(" | ")))
    }
}

/// Returns the cells of a table's line; none if it is no row.
pub(super) fn cells(line: &str) -> Vec<&str> {
    let inner = line.strip_prefix("| ").and_then(|line| line.strip_suffix(" |"));
    inner.map_or_else(Vec::new, |inner| inner.split(" | ").collect())
}

/// Formats a value with two decimals below 10, one below 100, and none above.
fn format_value(value: f64) -> String {
    match value {
        value if value < 10.0 && value.fract() != 0.0 => format!("{value:.2}"),
        value if value < 100.0 && value.fract() != 0.0 => format!("{value:.1}"),
        value => with_commas(&format!("{value:.0}")),
    }
}

/// Separates the thousands of a whole number.
fn with_commas(digits: &str) -> String {
    match digits.len().checked_sub(3).filter(|length| *length > 0) {
        Some(length) => format!("{},{}", with_commas(&digits[..length]), &digits[length..]),
        None => digits.to_owned(),
    }
}

/// Formats a quotient, as a fraction if it is below one half. It is empty if a value is missing or 0.
fn format_ratio(dividend: Option<f64>, divisor: Option<f64>) -> String {
    match dividend.zip(divisor).map(|(dividend, divisor)| dividend / divisor).filter(|ratio| ratio.is_normal()) {
        Some(ratio) if ratio < 0.5 => format!("1/{}", format_ratio(divisor, dividend)),
        Some(ratio) if ratio < 2.0 => format!("{ratio:.2}"),
        Some(ratio) if ratio < 10.0 => format!("{ratio:.1}"),
        Some(ratio) => with_commas(&format!("{ratio:.0}")),
        None => String::new(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_row_has_medians_their_ratio_and_the_spread_of_the_reference() {
        let mut table = Table::new("", "byte", MEDIAN);
        table.add(
            Side::Reference,
            Figure::parse_all("a_b 1000 3000\nzero 1 0\na_b 1000 1000\nnoise\na_b 1000 2000\nalone 0 5"),
        );
        table.add(Side::Systole, Figure::parse_all("a_b 1000 62.5\nzero 1 1.5\n`own_call`_alone 0 1234567"));
        let expected = [
            ["a b, 1,000 bytes", "2,000", "62.5", "1/32", "3.0"],
            ["zero, 1 byte", "0", "1.50", "", ""],
            ["`own_call` alone", "-", "1,234,567", "", ""],
            ["alone", "5", "-", "", ""],
        ];
        assert_eq!(table.rows(), expected);
    }
}
