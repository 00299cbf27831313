//! `make everything`: runs the suites of `suites.txt` one after another, and goes on where an earlier run has ended.

use crate::{Result, layout, run};
use std::{
    ffi::OsStr,
    fs::{self, File},
    hash::{DefaultHasher, Hasher},
    path::{Path, PathBuf},
    process::{Command, Stdio},
    time::Instant,
};

const SUITES: &str = include_str!("../suites.txt");

const COMMAND_WIDTH: usize = 60;

/// Returns the command of each suite.
pub(crate) fn commands() -> impl Iterator<Item = &'static str> {
    let rows = SUITES.lines().skip_while(|line| !line.starts_with("suite ")).skip(1);
    rows.take_while(|row| !row.is_empty()).filter_map(|row| row.split("  ").next())
}

/// A suite, and the files with its output and with its row in the last table.
pub(crate) struct Suite {
    command: &'static str,
    log: PathBuf,
    /// It exists once the suite has passed.
    row: PathBuf,
}

impl Suite {
    pub(crate) fn new(command: &'static str, folder: &Path) -> Suite {
        let words = command.split(|letter: char| !letter.is_alphanumeric()).skip_while(|word| *word != "make");
        let words: Vec<&str> = words.filter(|word| !["", "make", "ONLY"].contains(word)).collect();
        let name = folder.join(words.join("-"));
        Suite { command, log: name.with_extension("log"), row: name.with_extension("passed") }
    }

    /// Runs the suite unless it has passed with these sources. Returns whether it has, and its row.
    pub(crate) fn run(&self, commit: &str, variables: &[(&str, &OsStr)]) -> std::io::Result<(bool, String)> {
        if let Ok(row) = fs::read_to_string(&self.row)
            && row.split_whitespace().any(|word| word == commit)
        {
            return Ok((true, row));
        }
        println!("{}: its output is in {}", self.command, self.log.display());
        let (log, begin) = (File::create(&self.log)?, Instant::now());
        let mut make = Command::new("sh");
        // the settings of this make must not reach that one
        make.args(["-c", self.command]).current_dir(layout::root()).env_remove("MAKEFLAGS").env_remove("ONLY");
        make.envs(variables.iter().copied());
        let has_passed = make.stdin(Stdio::null()).stdout(log.try_clone()?).stderr(log).status()?.success();
        let output = String::from_utf8_lossy(&fs::read(&self.log)?).into_owned();
        let summary = output.lines().rfind(|line| !line.is_empty() && !line.starts_with("make")).unwrap_or_default();
        let (result, minutes) = (if has_passed { "ok" } else { "FAILED" }, begin.elapsed().as_secs().div_ceil(60));
        let row = format!("{:COMMAND_WIDTH$}  {result:6}  {minutes:7}  {commit:17}  {summary}", self.command);
        println!("{row}");
        if has_passed {
            fs::write(&self.row, &row)?;
        }
        Ok((has_passed, row))
    }
}

/// Returns the commit, followed by a hash of the uncommitted changes if there are any.
pub(crate) fn identify_sources() -> Result<String> {
    let shell = |script| run::output(Command::new("sh").args(["-ec", script]).current_dir(layout::root()));
    let commit = shell("git rev-parse --short=8 HEAD")?;
    let changes = shell("git diff --binary HEAD; git ls-files -z --others --exclude-standard | xargs -0r cksum --")?;
    if changes.is_empty() {
        return Ok(commit.trim().to_owned());
    }

    let mut hasher = DefaultHasher::new();
    hasher.write(changes.as_bytes());
    Ok(format!("{}+{:08x}", commit.trim(), hasher.finish() >> 32))
}

/// Prints the results of [`Suite::run`].
pub(crate) fn print_table(results: &[(bool, String)]) {
    println!("\n{:COMMAND_WIDTH$}  result  minutes  commit             last line", "suite");
    results.iter().for_each(|(_, row)| println!("{row}"));
}

/// Runs the suites whose commands contain `only`, and prints one table. A suite that has passed runs again after all of these have.
pub(crate) fn everything(only: &str) -> Result<()> {
    let folder = layout::target()?.join("everything");
    let failed = |error: std::io::Error| format!("{}: {error}", folder.display());
    fs::create_dir_all(&folder).map_err(failed)?;
    let suites: Vec<Suite> =
        commands().filter(|command| command.contains(only)).map(|command| Suite::new(command, &folder)).collect();
    if suites.is_empty() {
        return Err(format!("no suite's command contains `{only}`; make help lists them"));
    }
    // A tarball has no commits, so nothing shows that an earlier pass still holds.
    let commit = identify_sources().unwrap_or_default();
    let results = suites.iter().map(|suite| suite.run(&commit, &[]).map_err(failed)).collect::<Result<Vec<_>>>()?;
    print_table(&results);
    if results.iter().any(|(has_passed, _)| !has_passed) {
        return Err(format!(
            "suites failed; with the same sources, the next run repeats only these, unless you remove {}",
            folder.display()
        ));
    }
    suites.iter().try_for_each(|suite| fs::remove_file(&suite.row)).map_err(failed)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_suite_is_a_target_of_the_makefile() {
        let targets = include_str!("../../../Makefile").split(".PHONY:").nth(1).expect("a list of targets");
        assert!(commands().count() > 20);
        for command in commands() {
            assert!(targets.split_whitespace().any(|target| command.split(' ').nth(1) == Some(target)), "{command}");
        }
    }

    #[test]
    fn only_a_suite_that_has_not_passed_runs_again() {
        let folder = std::env::temp_dir().join(format!("xtask-everything-{}", std::process::id()));
        fs::create_dir_all(&folder).unwrap();
        let run = |command| Suite { command, ..Suite::new("make it", &folder) }.run("commit", &[]).unwrap();
        assert!(
            matches!(run("echo 1 failed; false"), (false, row) if row.contains("FAILED") && row.ends_with("  1 failed"))
        );
        let passed = run("echo 2 passed");
        assert!(passed.0 && passed.1.ends_with("  2 passed"));
        assert_eq!(run("false"), passed);
        for other in ["newer", "commit+changes", ""] {
            assert!(
                !Suite { command: "false", ..Suite::new("make it", &folder) }.run(other, &[]).unwrap().0,
                "{other}"
            );
        }
        fs::remove_dir_all(&folder).unwrap();
    }
}
