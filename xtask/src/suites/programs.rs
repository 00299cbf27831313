//! Builds the workspace's test programs, and finds them in cargo's messages.

use super::list::Start;
use crate::{Result, layout, run};
use serde_json::Value;
use std::{
    fs::{self, File},
    path::{Path, PathBuf},
};

/// An executable that cargo built from a crate's tests.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct TestProgram {
    /// The crate's folder and the target, such as `core/pacemaker/xml/tests/parse`.
    pub(super) name: String,
    pub(super) executable: PathBuf,
    /// The crate's folder, where its tests run.
    pub(super) folder: PathBuf,
}

impl TestProgram {
    /// Returns whether a part runs this program. Only its place decides.
    pub(super) fn belongs_to(&self, start: Start) -> bool {
        match (self.name.split_once("/tests/"), start) {
            (Some(("components", _)), _) => start == Start::Components,
            (Some(("abi" | "system", name)), _) => matches!(start, Start::Test(target, _) if name == target),
            _ => start == Start::Units,
        }
    }
}

/// Builds the programs that these parts start. For unit or component tests, that is the whole workspace.
pub(super) fn build(starts: &[Start]) -> Result<Vec<TestProgram>> {
    let targets = starts.iter().flat_map(|start| match start {
        Start::Units | Start::Components => ["--lib", "--bins", "--tests"].map(str::to_owned).to_vec(),
        Start::Test(name, programs) => {
            let programs = programs.split_terminator('+').map(|program| format!("--bin={program}"));
            programs.chain([format!("--test={name}")]).collect()
        }
        Start::Run(name) => vec![format!("--bin={name}")],
        Start::Xtask | Start::Cargo => Vec::new(),
    });
    let targets: std::collections::BTreeSet<String> = targets.collect();
    if targets.is_empty() {
        return Ok(Vec::new());
    }

    // With the whole workspace and any test, dependencies always get the same features, and are built only once.
    let mut cargo = run::cargo();
    cargo.args(["build", "--workspace", "--test=manual"]).args(targets);
    cargo.args(["--message-format", "json-render-diagnostics"]);

    let path = layout::target()?.join("building.json");
    let failed = |error| format!("{}: {error}", path.display());
    run::logged_with_output("building", &mut cargo, Some(File::create(&path).map_err(failed)?))?;
    let mut programs: Vec<_> =
        fs::read_to_string(&path).map_err(failed)?.lines().filter_map(parse_test_program).collect();
    programs.sort_by(|one, other| other.name.cmp(&one.name));
    Ok(programs)
}

/// Parses one of cargo's JSON messages. `None` if it is not about a test program.
fn parse_test_program(message: &str) -> Option<TestProgram> {
    let message: Value = serde_json::from_str(message).ok()?;
    let (target, is_test) = (&message["target"], message["profile"]["test"] == true);
    let executable = message["executable"].as_str().filter(|_| is_test)?;
    let folder = Path::new(message["manifest_path"].as_str()?).parent()?.to_owned();

    let place = folder.strip_prefix(layout::root()).unwrap_or(&folder);
    let place = place.strip_prefix("src").or_else(|_| place.strip_prefix("tests")).unwrap_or(place).display();
    let kind = target["kind"][0].as_str().map(|kind| if kind == "test" { "tests" } else { kind })?;
    let name = format!("{place}/{kind}/{}", target["name"].as_str()?);
    Some(TestProgram { name, executable: executable.into(), folder })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn test_programs_are_found_in_cargos_messages() {
        let folder = layout::root().join("src/core/pacemaker/xml");
        let message = |test: bool, executable: &str| {
            format!(
                r#"{{"reason":"compiler-artifact","manifest_path":"{}/Cargo.toml","target":{{"name":"parse","kind":["test"]}},
                    "profile":{{"test":{test}}},"executable":{executable}}}"#,
                folder.display()
            )
        };
        let found = parse_test_program(&message(true, r#""/t/parse-1""#)).expect("a test program");
        assert_eq!(found.name.as_str(), "core/pacemaker/xml/tests/parse");
        assert_eq!(found.folder, folder);
        assert_eq!(parse_test_program(&message(false, r#""/t/corosync""#)), None);
        assert_eq!(parse_test_program(&message(true, "null")), None);
        assert_eq!(parse_test_program(r#"{"reason":"build-finished","success":true}"#), None);
        assert_eq!(parse_test_program("no JSON"), None);
    }
}
