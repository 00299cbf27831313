//! Runs a session with Debian's and Systole's liblrmd, and with Debian's and Systole's executor. The program is linked with
//! Debian's library and must print the same each time. Skipped, with a message, without root or if Debian's packages are missing.

use crate::common;
use common::{REFERENCE, compile, host, run};
use std::path::{Path, PathBuf};
use testkit::{
    library::{self, Folder, assert_same_lines, folder_with_library},
    pacemaker,
};

/// Returns the output of the session on a new host.
fn session(program: &Path, executor: &Path, library: Option<&Folder>) -> Option<String> {
    let host = host("a session")?;
    let mut running = pacemaker::executor(&host, &executor.display().to_string()).expect("an executor");
    let output = run(&host, library, program, &[]);
    let _ignored = running.is_running(); // reaps the executor, which the session kills
    Some(output)
}

#[test]
fn a_session_is_the_same_with_both_libraries_and_both_executors() {
    let folder = Folder::new("lrmd-session");
    if host("a session").is_none() {
        return;
    }
    let program = compile(&folder, "session", include_str!("../session.c"));
    let (library, systole, reference) =
        (folder_with_library("lrmd", 28), library::program("pacemaker-execd"), PathBuf::from(REFERENCE));
    let output = |executor, library| session(&program, executor, library).expect("a host, as before");
    let expected = output(&reference, None);
    assert!(expected.lines().count() > 200, "{expected}");
    for (executor, library) in [(&reference, Some(&library)), (&systole, None), (&systole, Some(&library))] {
        assert_same_lines(&expected, &output(executor, library));
    }
}
