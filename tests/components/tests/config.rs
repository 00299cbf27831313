//! The unit tests of `src/core/corosync/config` expect what the installed Corosync prints.

use std::{path::Path, process::Command};

fn test_folder() -> &'static Path {
    Path::new(concat!(env!("CARGO_MANIFEST_DIR"), "/../../src/core/corosync/config/tests"))
}

#[test]
fn expected_txt_matches_the_installed_reference() {
    if !testkit::needs::has_version("/usr/sbin/corosync", "-v", "3.1.7") || !testkit::needs::has_namespaces_and(&[], "")
    {
        return;
    }
    let output = Command::new(test_folder().join("reference")).output().unwrap();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    let kept = std::fs::read(test_folder().join("expected.txt")).unwrap();
    assert!(
        kept == output.stdout,
        "expected.txt is outdated: run tests/reference > tests/expected.txt and check the changes"
    );
}
