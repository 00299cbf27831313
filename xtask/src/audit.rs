//! `make audit`: checks the dependencies with cargo-deny and the workflow with actionlint.

use crate::{Result, build, crates::Crates, layout, run, tally::Tally};
use std::{
    fs,
    path::{Path, PathBuf},
    process::Command,
};

const SETTINGS: &str = "packaging/deny.toml";

/// Ends the lines of [`SETTINGS`] with licences that an LGPL library must not contain.
const PROGRAMS_ONLY: &str = "# programs only";

/// The version of cargo-deny that is built if none is installed.
const CARGO_DENY: &str = "cargo-deny@0.22.3";

/// Runs cargo-deny and actionlint.
pub fn audit() -> Result<()> {
    let (deny, root, mut tally) = (Deny::find()?, layout::root(), Tally::default());
    let settings = root.join(SETTINGS);
    for check in ["licenses", "sources"] {
        tally.record(check, deny.run(&root, ["check", check], &settings));
    }
    check_lgpl_boundary(&deny, &settings, &mut tally)?;

    match deny.run(&root, ["fetch", "db"], &settings) {
        Ok(()) => tally.record("advisories", deny.run(&root, ["check", "advisories"], &settings)),
        Err(reason) => tally.skip(&format!("advisories: their database is not reachable: {reason}")),
    }

    if is_installed("actionlint") {
        tally.record("actionlint", run::run(Command::new("actionlint").current_dir(&root)));
    } else {
        tally.skip("the workflow: actionlint is not in PATH");
    }
    tally.print_summary()
}

/// Checks that programs under any licence may link each LGPL library, with all crates that it contains.
fn check_lgpl_boundary(deny: &Deny, settings: &Path, tally: &mut Tally) -> Result<()> {
    let text = fs::read_to_string(settings).map_err(|error| format!("{SETTINGS}: {error}"))?;
    let lines: Vec<&str> = text.lines().filter(|line| !line.ends_with(PROGRAMS_ONLY)).collect();
    let stricter = layout::target()?.join("deny-lgpl.toml");
    fs::write(&stricter, lines.join("\n")).map_err(|error| format!("{}: {error}", stricter.display()))?;

    let (crates, names) = (Crates::read()?, build::all_libraries());
    let names: Vec<&str> = names.iter().map(String::as_str).collect();
    for (_, library) in crates.making(&names).filter(|(_, library)| library.license.starts_with("LGPL")) {
        tally.record(&format!("{} is LGPL", library.name), deny.run(&library.folder, ["check", "licenses"], &stricter));
    }
    Ok(())
}

fn is_installed(program: &str) -> bool {
    run::output(Command::new(program).arg("--version")).is_ok()
}

/// The program cargo-deny.
struct Deny(PathBuf);

impl Deny {
    /// Returns the installed program, or builds one in the target directory. Debian 12 has no package for it.
    fn find() -> Result<Deny> {
        if is_installed("cargo-deny") {
            return Ok(Deny("cargo-deny".into()));
        }
        let tools = layout::target()?.join("tools");
        run::run(run::cargo().args(["install", "--locked", "--debug", CARGO_DENY, "--root"]).arg(&tools))?;
        Ok(Deny(tools.join("bin/cargo-deny")))
    }

    /// Runs a subcommand for the crate or workspace in a directory.
    fn run(&self, folder: &Path, subcommand: [&str; 2], settings: &Path) -> Result<()> {
        let mut deny = Command::new(&self.0);
        deny.args(["--locked", "--exclude-dev", "--log-level", "error", "--config"]).arg(settings).args(subcommand);
        run::output(deny.current_dir(folder)).map(drop)
    }
}
