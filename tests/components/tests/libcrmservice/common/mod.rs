//! Shared parts of the tests.

use std::{path::Path, process::Command};
use testkit::{
    library::{Folder, folder_with_library},
    needs::has_namespaces_and,
};

const REFERENCE: &str = "/usr/lib/x86_64-linux-gnu/libcrmservice.so.28";

/// Returns Systole's library, or `None` with a message if the tests cannot run on this host.
pub(crate) fn library(needed: &[&str]) -> Option<Folder> {
    let all = [REFERENCE, "/usr/lib/ocf/resource.d", "/etc/init.d"];
    let can_run = has_namespaces_and(&[&all, needed].concat(), "pacemaker pacemaker-cli-utils pacemaker-dev");
    can_run.then(|| folder_with_library("crmservice", 28))
}

/// Runs a script in its own namespaces, with Debian's library or the libraries of a folder. Returns its output.
fn run(script: &str, arguments: &[&str], libraries: Option<&Path>) -> String {
    let mut command = Command::new("timeout");
    command.args([
        "600",
        "unshare",
        "--mount",
        "--pid",
        "--fork",
        "--kill-child",
        "--mount-proc",
        "bash",
        "-c",
        script,
        "session",
    ]);
    command.args(arguments).env_remove("LD_LIBRARY_PATH").env("LC_ALL", "C");
    if let Some(libraries) = libraries {
        command.env("LD_LIBRARY_PATH", libraries);
    }
    let output = command.output().expect("timeout runs");
    String::from_utf8_lossy(&output.stdout).into_owned()
}

/// Returns the script's output with the reference's library and with Systole's.
pub(crate) fn both(script: &str, arguments: &[&str], library: &Folder) -> (String, String) {
    std::thread::scope(|scope| {
        let reference = scope.spawn(|| run(script, arguments, None));
        let systole = run(script, arguments, Some(&library.0));
        (reference.join().expect("no panic"), systole)
    })
}
