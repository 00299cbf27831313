//! Runs Debian's crm_resource with Debian's libcrmservice, with Systole's, and with Systole's liblrmd in addition. The output and
//! the exit status must be the same. The test is skipped, with a message, without root or if a needed package isn't installed.

use crate::common;
use std::os::unix::fs::symlink;
use std::process::Command;
use testkit::library::{assert_same_lines, folder_with_library};

const SESSION: &str = include_str!("session_tools.sh");
const TOOL: &str = "/usr/sbin/crm_resource";

#[test]
fn crm_resource_prints_the_same_with_both_libraries() {
    let Some(library) = common::library(&[TOOL]) else { return };
    let linked = Command::new("ldd").arg(TOOL).env("LD_LIBRARY_PATH", &library.0).output().expect("ldd runs");
    let linked = String::from_utf8_lossy(&linked.stdout).into_owned();
    assert!(linked.contains(&library.0.display().to_string()), "{linked}");
    let (reference, systole) = common::both(SESSION, &[], &library);
    assert!(reference.lines().count() > 800, "{reference}");
    assert_same_lines(&reference, &systole);
    let client = folder_with_library("lrmd", 28);
    symlink(client.0.join("liblrmd.so.28"), library.0.join("liblrmd.so.28")).expect("a link");
    let (_, systole) = common::both(SESSION, &[], &library);
    assert_same_lines(&reference, &systole);
}
