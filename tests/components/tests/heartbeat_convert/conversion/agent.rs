//! Tests `ocf:systole:haresource`.

use std::{fs, os::unix::fs::symlink, process::Command};
use testkit::library::Folder;

/// Runs an operation on a script with this text. Returns the exit code.
fn run(folder: &Folder, script: &str, marker: &str, operation: &str) -> i32 {
    if fs::create_dir(folder.0.join("resource.d")).is_ok() {
        symlink("/bin/sh", folder.0.join("resource.d/shell")).unwrap();
    }
    fs::write(folder.0.join("script"), script).unwrap();
    let mut agent = Command::new(concat!(env!("CARGO_MANIFEST_DIR"), "/../../src/scripts/haresource"));
    agent.arg(operation).current_dir(&folder.0).env("HA_DIR", &folder.0).env("PCMK_logfile", "/dev/null");
    agent.env("OCF_RESKEY_script", "shell").env("OCF_RESKEY_arguments", "script * $(x)");
    agent.env("OCF_RESKEY_marker", marker).output().unwrap().status.code().unwrap()
}

#[test]
fn text_of_the_status_decides() {
    let folder = Folder::new("agent");
    for (script, operation, code) in [
        ("echo is running; exit 1", "monitor", 0),
        ("echo OK", "monitor", 0),
        ("echo is NOT running", "monitor", 7),
        ("echo stopped", "monitor", 7),
        ("echo running; exit 1", "start", 0),
        ("echo stopped; exit 1", "start", 1),
        ("echo running; exit 1", "stop", 1),
        ("echo stopped; exit 1", "stop", 0),
        ("", "promote", 3),
    ] {
        assert_eq!(run(&folder, script, "", operation), code, "{operation} of {script}");
    }
}

#[test]
fn script_with_a_marker_is_only_started_and_stopped() {
    let folder = Folder::new("agent");
    let operations = ["monitor", "start", "start", "monitor", "stop", "monitor"];
    assert_eq!(operations.map(|operation| run(&folder, "echo \"$*\" >> calls", "m", operation)), [7, 0, 0, 0, 0, 7]);
    assert_eq!(fs::read_to_string(folder.0.join("calls")).unwrap(), "* $(x) start\n* $(x) stop\n");
}
