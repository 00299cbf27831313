//! Runs a test in its own namespaces: the test binary runs the test again as their first process.

use std::process::Command;
use testkit::{library::skipped, needs::missing_for_namespaces};

/// Set in the inner run.
const INSIDE: &str = "SYSTOLE_TEST_OWN_NAMESPACES";
/// Separate network, mounts, processes and System V IPC. All processes of the test end with it.
const UNSHARE: [&str; 7] = ["--net", "--mount", "--pid", "--fork", "--ipc", "--mount-proc", "--kill-child"];
/// Every directory that the daemon writes to or reads its configuration from.
const PRIVATE: [&str; 4] = ["/run", "/dev/shm", "/etc/corosync", "/var/lib/corosync"];

/// Runs `body` in new namespaces. `test` is the name of the calling test.
pub(crate) fn in_namespaces(test: &str, body: impl FnOnce()) {
    if std::env::var_os(INSIDE).is_some() {
        prepare();
        return body();
    }
    if let Some(reason) = missing_for_namespaces() {
        return report_skipped(test, &reason);
    }
    let binary = std::env::current_exe().expect("the path of this test");
    let mut command = Command::new("unshare");
    command.args(UNSHARE).arg(binary).args(["--exact", &format!("slow::{test}"), "--nocapture"]).env(INSIDE, "1");
    let output = command.output().expect("unshare runs");
    let (out, err) = (String::from_utf8_lossy(&output.stdout), String::from_utf8_lossy(&output.stderr));
    assert!(output.status.success() && out.contains("test result: ok. 1 passed"), "{test}:\n{out}\n{err}");
    err.lines().filter_map(|line| line.strip_prefix("skipped: ")).for_each(skipped);
    print!("{out}");
}

/// Reports that a test, or a part of it, is skipped.
pub(crate) fn report_skipped(what: &str, reason: &str) {
    skipped(&format!("{what}: {reason}"));
}

fn prepare() {
    for directory in PRIVATE {
        // The first two exist on every system. The others exist only if the reference was installed before.
        std::fs::create_dir_all(directory).expect("a mount point");
        mount(&["-t", "tmpfs", "private", directory]);
    }
    run("ip", &["link", "set", "lo", "up"]);
}

pub(crate) fn mount(arguments: &[&str]) {
    run("mount", arguments);
}

/// Runs a program and panics if it fails.
pub(crate) fn run(program: &str, arguments: &[&str]) {
    let status = Command::new(program).args(arguments).status();
    assert!(status.as_ref().is_ok_and(|status| status.success()), "{program} {arguments:?}: {status:?}");
}
