//! `make bench ONLY=figures`: renews the tables of the manual's page on performance, and the README's results.
//!
//! The page decides what is measured. The line above a table has its command, and a row's first cell names its figure.

use super::{
    headlines,
    table::{Table, cells},
};
use std::{fs, process::Command};
use xtask::{Result, layout, run};

const PAGE: &str = "docs/reference/performance.md";
const README: &str = "README.md";
const CHART: &str = "docs/images/results.svg";

/// The start of the line above a table.
const CAPTION: &str = "`make bench ONLY=";

/// Returns the part and the figure in a line, if it is above a table.
fn command_in(line: &str) -> Option<(&str, &str)> {
    let (settings, _) = line.strip_prefix(CAPTION)?.split_once("` at commit ")?;
    Some(settings.split_once('/').unwrap_or((settings, "")))
}

/// Returns a line with the new values of its figure, in as many cells as it had. `None` if the rows lack that figure.
fn renew_row(line: &str, rows: &[[String; 5]]) -> Option<String> {
    let old = cells(line);
    let new = rows.iter().find(|row| old.first() == Some(&row[0].as_str()))?;
    Some(format!("| {} |", new.get(..old.len())?.join(" | ")))
}

/// Returns the page with new values in the table of a command, and with `origin` in the line above it.
fn renew_table(page: &str, command: (&str, &str), origin: &str, rows: &[[String; 5]]) -> Result<String> {
    let mut lines: Vec<String> = page.lines().map(str::to_owned).collect();
    let at = lines.iter().position(|line| command_in(line) == Some(command)).ok_or("the table is gone")?;
    lines[at] = format!("{} at commit {origin}.", lines[at].split(" at commit ").next().unwrap_or_default());
    // an empty line and the table's two first lines follow
    for line in lines.iter_mut().skip(at + 4).take_while(|line| !line.is_empty()) {
        *line = renew_row(line, rows).ok_or_else(|| format!("{PAGE}: no figure was measured for the row {line}"))?;
    }
    Ok(lines.join("\n") + "\n")
}

/// Returns the commit that is measured. Fails if other files than those with results differ from it.
fn commit() -> Result<String> {
    let git = |arguments: &[&str]| run::output(Command::new("git").current_dir(layout::root()).args(arguments));
    let [page, readme, chart] = [PAGE, README, CHART].map(|file| format!(":!{file}"));
    let changed = git(&["status", "--porcelain", "--", &page, &readme, &chart])?;
    if !changed.is_empty() {
        return Err(format!("the tables name a commit, so commit these changes first:\n{changed}"));
    }
    Ok(git(&["rev-parse", "--short=8", "HEAD"])?.trim().to_owned())
}

fn read(file: &str) -> Result<String> {
    fs::read_to_string(layout::root().join(file)).map_err(|error| format!("{file}: {error}"))
}

fn write(file: &str, text: &str) -> Result<()> {
    fs::write(layout::root().join(file), text).map_err(|error| format!("{file}: {error}"))
}

/// Renews each table that does not name the current commit yet. `measure` gets a part and a figure, and returns `None` to leave
/// a table as it is.
pub(super) fn renew(measure: impl Fn(&str, &str) -> Result<Option<Table>>) -> Result<()> {
    let (commit, page) = (commit()?, read(PAGE)?);
    for (part, figure) in page.lines().filter(|line| !line.contains(&commit)).filter_map(command_in) {
        let Some(table) = measure(part, figure)? else { continue };
        let (origin, rows) = (format!("{commit}: {}", table.method), table.rows());
        let page = renew_table(&read(PAGE)?, (part, figure), &origin, &rows)?;
        write(PAGE, &page)?;

        let headlines = headlines::read(&page)?;
        write(README, &headlines::renew_table(&read(README)?, &headlines)?)?;
        write(CHART, &headlines::draw(&headlines))?;
    }
    println!("renewed {PAGE}, {README} and {CHART} for commit {commit}");
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_rows_of_the_measured_table_change() {
        let table = |command, commit, value| {
            format!("{CAPTION}{command}` at commit {commit}.\n\n| figure | x |\n|---|--:|\n| a | {value} |\n")
        };
        let page = |commit, value| format!("{}\n{}", table("ring/start", "old", 1), table("ring", commit, value));
        let rows = |name| [["b", "7", "", "", ""], [name, "2", "3", "", ""]].map(|row| row.map(str::to_owned));
        assert_eq!(renew_table(&page("old", 1), ("ring", ""), "new", &rows("a")), Ok(page("new", 2)));
        assert!(renew_table(&page("old", 1), ("ring", ""), "new", &rows("c")).is_err());
    }

    #[test]
    fn the_readme_and_its_chart_have_the_values_of_the_manual() {
        let [page, readme, chart] = [PAGE, README, CHART].map(|file| read(file).unwrap());
        let headlines = headlines::read(&page).unwrap();
        assert_eq!(headlines::renew_table(&readme, &headlines), Ok(readme));
        assert_eq!(headlines::draw(&headlines), chart);
    }
}
