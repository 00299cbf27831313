//! Compares the options in the help of upstream's programs with ours, and the cluster options that both describe.
//!
//! Programs run in namespaces of their own, where they cannot reach a cluster on this machine.

use core_types::Release;
use std::{
    collections::BTreeSet,
    ffi::OsString,
    fs,
    path::Path,
    process::{Command, Stdio},
};
use xtask::{Result, stage::Stage};

/// How the names of both projects' programs begin.
const PREFIXES: [&str; 8] = ["attrd_", "cib", "corosync", "crm_", "crmadmin", "iso8601", "pacemaker", "stonith_admin"];

/// How those of the quorum devices begin, which are other projects.
const FOREIGN: [&str; 3] = ["corosync-qdevice", "corosync-qdisk", "corosync-qnetd"];

/// Has no options, and would start to work.
const WITHOUT_HELP: &str = "corosync-blackbox";

/// The daemons that describe the cluster options before release 2.1.8.
const DAEMONS_WITH_OPTIONS: [&str; 3] = ["pacemaker-based", "pacemaker-controld", "pacemaker-schedulerd"];

/// Where the programs of a stack are.
enum Stack<'a> {
    Upstream(&'a Path),
    Systole(&'a Stage, Release),
}

/// Returns a line for each program, option and cluster option of the system below `root` that a staged Systole lacks.
pub(super) fn find_gaps(root: &Path, version: &str, stage: &Stage) -> Result<Vec<String>> {
    // A release that we do not know yet is compared with the newest one.
    let release = version.parse().unwrap_or(Release::KNOWN[Release::KNOWN.len() - 1]);
    let upstream = Stack::Upstream(root);
    let systole = Stack::Systole(stage, release);

    let mut gaps = Vec::new();
    for name in list_programs(root)? {
        if !stage.program(&name).exists() {
            gaps.push(format!("{name}: program"));
        } else if name != WITHOUT_HELP {
            let (expected, found) = (upstream.options(&name)?, systole.options(&name)?);
            // Our help has one page.
            for option in expected.difference(&found).filter(|option| !option.starts_with("--help-")) {
                if !systole.accepts(&name, option)? {
                    gaps.push(format!("{name}: option {option}"));
                }
            }
        }
    }

    let (expected, found) = (upstream.cluster_options()?, systole.cluster_options()?);
    gaps.extend(expected.difference(&found).map(|option| format!("cluster option {option}")));
    Ok(gaps)
}

/// Returns what a staged program prints for these arguments.
pub(crate) fn read_help(stage: &Stage, name: &str, arguments: &[&str]) -> Result<String> {
    Ok(Stack::Systole(stage, Release::KNOWN[Release::KNOWN.len() - 1]).run(name, arguments)?.1)
}

fn list_programs(root: &Path) -> Result<BTreeSet<String>> {
    let mut names = BTreeSet::new();
    for directory in ["usr/bin", "usr/sbin"].map(|directory| root.join(directory)) {
        let entries = fs::read_dir(&directory).and_then(Iterator::collect::<std::io::Result<Vec<_>>>);
        let entries = entries.map_err(|error| format!("{}: {error}", directory.display()))?;
        names.extend(entries.iter().map(|entry| entry.file_name().to_string_lossy().into_owned()));
    }

    let begins_with = |name: &str, prefixes: &[&str]| prefixes.iter().any(|prefix| name.starts_with(prefix));
    names.retain(|name| begins_with(name, &PREFIXES) && !begins_with(name, &FOREIGN));
    match ["cibadmin", "corosync-cfgtool"].into_iter().find(|name| !names.contains(*name)) {
        Some(name) => Err(format!("{} has no {name}", root.display())),
        None => Ok(names),
    }
}

impl Stack<'_> {
    /// Runs a program. Returns whether it has succeeded, and all that it has printed.
    fn run(&self, name: &str, arguments: &[&str]) -> Result<(bool, String)> {
        let mut command = Command::new("timeout");
        command.args(["--signal=KILL", "60", "unshare", "--map-root-user", "--net", "--ipc", "--pid", "--kill-child"]);
        command.env_clear().env("PATH", "/usr/sbin:/usr/bin:/usr/lib/pacemaker:/usr/libexec/pacemaker");
        match self {
            Stack::Upstream(root) => command.arg(OsString::from_iter(["--root=".as_ref(), root.as_os_str()])).arg(name),
            Stack::Systole(stage, release) => {
                command.env("SYSTOLE_PACEMAKER_RELEASE", release.version().to_string()).arg(stage.program(name))
            }
        };

        let output = command.args(arguments).stdin(Stdio::null()).output();
        let output = output.map_err(|error| format!("timeout: {error}"))?;
        Ok((output.status.success(), String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned()))
    }

    fn owner(&self) -> &'static str {
        match self {
            Stack::Upstream(_) => "upstream's",
            Stack::Systole(..) => "our",
        }
    }

    /// Returns the options in a program's help.
    fn options(&self, name: &str) -> Result<BTreeSet<String>> {
        // Corosync's programs print their usage as an error. Pacemaker's scripts have only one page of help.
        let is_corosync = name.starts_with("corosync");
        let (has_succeeded, mut help) = self.run(name, &[if is_corosync { "-h" } else { "--help-all" }])?;
        if !(has_succeeded || is_corosync) || options_in(&help).is_empty() {
            help = self.run(name, &["--help"])?.1;
        }

        let options = options_in(&help);
        // That of crm_master only points to another tool.
        if options.is_empty() && !help.contains(&format!("Usage: {name} <")) {
            return Err(format!("the help of {} {name} has no options: {}", self.owner(), help.trim()));
        }
        Ok(options)
    }

    /// Returns whether a program knows an option that its help leaves out. The invalid options behind it keep the program from
    /// doing anything: it complains about those only if it has got past the first.
    fn accepts(&self, name: &str, option: &str) -> Result<bool> {
        const INVALID: &str = "--no-such-option";
        let (_, control) = self.run(name, &["--unknown-too", INVALID, INVALID])?;
        let (has_succeeded, output) = self.run(name, &[option, INVALID, INVALID])?;
        if !control.contains("--unknown-too") {
            return Ok(false);
        }

        // getopt(1) complains about every invalid option, each in a line.
        let is_only_complaint = !control.contains(INVALID) || output.lines().count() < control.lines().count();
        Ok(has_succeeded || (output.contains(INVALID) && is_only_complaint))
    }

    fn cluster_options(&self) -> Result<BTreeSet<String>> {
        let (is_listed, mut metadata) =
            self.run("crm_attribute", &["--list-options=cluster", "--all", "--output-as=xml"])?;
        for daemon in DAEMONS_WITH_OPTIONS.iter().filter(|_| !is_listed) {
            match self.run(daemon, &["metadata"])? {
                (true, text) => metadata.push_str(&text),
                (false, text) => return Err(format!("{} {daemon} has no metadata: {}", self.owner(), text.trim())),
            }
        }

        let names = metadata.split("<parameter name=\"").skip(1).filter_map(|rest| rest.split('"').next());
        let names: BTreeSet<String> = names.map(str::to_owned).collect();
        if names.is_empty() {
            return Err(format!("{} programs describe no cluster options", self.owner()));
        }
        Ok(names)
    }
}

/// Returns the options with which lines of a help begin, and those in brackets. Descriptions also name other programs' options.
pub(crate) fn options_in(help: &str) -> BTreeSet<String> {
    let mut options = BTreeSet::new();
    for line in help.lines() {
        let words = line.split([' ', '\t', ',', '|']).filter(|word| !word.is_empty());
        let leading = words.take_while(|word| word.starts_with('-'));
        let bracketed = line.split('[').skip(1).filter(|rest| rest.starts_with('-'));

        for word in leading.chain(bracketed) {
            let end = word.find(|letter: char| !letter.is_alphanumeric() && !"-_$".contains(letter));
            let option = &word[..end.unwrap_or(word.len())];
            match option.strip_prefix("--") {
                Some(long) if long.starts_with(char::is_alphanumeric) && !long.ends_with('-') => {
                    options.insert(option.to_owned());
                }
                Some(_) => {}
                None => options.extend(option.chars().skip(1).map(|letter| format!("-{letter}"))),
            }
        }
    }
    options
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn options_are_read_from_lists_and_usage_lines_but_not_from_descriptions() {
        let help =
            "usage: tool [-ab] [-m map]\n  -Q, --query=NAME  Like other --wait\n -------\n - an item\n\t-s\tShows\n";
        assert_eq!(Vec::from_iter(options_in(help)), ["--query", "-Q", "-a", "-b", "-m", "-s"]);
    }
}
