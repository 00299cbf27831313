//! Runs Debian's tools on CIB files with Debian's libcib and with Systole's. Output, exit status and the resulting files must be
//! the same. Skipped, with a message, if the tools are not installed.

use crate::common;
use common::{Folder, systole_library};
use std::{path::Path, process::Command};
use testkit::library::assert_same_lines;
use testkit::library::skipped;

const SESSION: &str = concat!(include_str!("../session_tools.sh"), include_str!("../session.sh"));
/// Creates the same CIB in several encodings and with a document type.
const ENCODINGS: &str = include_str!("../scripts/file-encodings.sh");
/// Queries and changes each of these files.
const CHANGES: &str = include_str!("../scripts/file-changes.sh");
/// Replaces a CIB with each of these files. No character may be lost, which would leave U+FFFD.
const REPLACEMENTS: &str = include_str!("../scripts/file-replacements.sh");
const REFERENCE: &str = "/usr/lib/x86_64-linux-gnu/libcib.so.27";

/// Returns the output of a script that runs the tools.
fn session(script: &str, name: &str, libraries: Option<&Path>) -> String {
    let folder = Folder::new(name);
    let mut command = Command::new("bash");
    command.args(["-c", script, "session"]).arg(&folder.0).env_remove("LD_LIBRARY_PATH");
    for set in ["CIB_file", "CIB_shadow", "CIB_user", "CIB_port", "PCMK_schema_directory"] {
        command.env_remove(set);
    }
    if let Some(libraries) = libraries {
        command.env("LD_LIBRARY_PATH", libraries);
    }
    let output = command.output().expect("bash runs");
    String::from_utf8_lossy(&output.stdout).into_owned()
}

#[test]
fn tools_print_and_write_the_same_with_both_libraries() {
    let needed = ["/usr/sbin/cibadmin", "/usr/sbin/crm_simulate", REFERENCE];
    if let Some(missing) = needed.into_iter().find(|path| !Path::new(path).exists()) {
        return skipped(&format!("{missing} is missing: apt-get install pacemaker-cli-utils"));
    }
    let library = systole_library();
    let linked = Command::new("ldd").arg("/usr/sbin/cibadmin").env("LD_LIBRARY_PATH", &library.0).output();
    let linked = String::from_utf8_lossy(&linked.expect("ldd runs").stdout).into_owned();
    assert!(linked.contains(&library.0.display().to_string()), "{linked}");
    let (reference, systole) = (session(SESSION, "reference", None), session(SESSION, "systole", Some(&library.0)));
    assert!(reference.lines().count() > 500, "{reference}");
    assert_same_lines(&reference, &systole);
}

/// Runs a script on the files in other encodings with both libraries.
fn compare_encodings(script: &str) {
    if !Path::new("/usr/sbin/cibadmin").exists() {
        return skipped("cibadmin is missing: apt-get install pacemaker-cli-utils");
    }
    let (script, library) = (format!("{ENCODINGS}{script}"), systole_library());
    let (reference, systole) = (session(&script, "reference", None), session(&script, "systole", Some(&library.0)));
    assert!(reference.contains("== undeclared\n") && !reference.contains("Call failed"), "{reference}");
    assert_same_lines(&reference, &systole);
}

#[test]
fn files_in_other_encodings_are_read_and_changed() {
    compare_encodings(CHANGES);
}

#[test]
fn a_cib_can_be_replaced_with_files_in_other_encodings() {
    compare_encodings(REPLACEMENTS);
}
