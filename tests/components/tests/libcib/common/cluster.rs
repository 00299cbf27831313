//! Starts a cluster of one virtual host with a CIB manager.

use std::{
    fs, io,
    path::{Path, PathBuf},
    process::{Command, Stdio},
};
use testkit::{host::Host, library, pacemaker};

/// A C program that calls functions of libcib.
pub(crate) const CALLS: &str = include_str!("../calls.c");
pub(crate) const MANAGER: &str = "/usr/lib/pacemaker/pacemaker-based";
pub(crate) const COROSYNC: &str = "/usr/sbin/corosync";
/// The manager's log on the host.
const LOG: &str = "/run/manager.log";

/// Returns a command that runs a script on a host.
pub(crate) fn shell(host: &Host, script: &str) -> Command {
    let mut command = host.command("bash");
    command.args(["-c", script, "bash"]);
    command
}

/// Starts a host with a CIB manager, which is the primary: Debian's, or the one in `manager`. Calls `prepare` before the daemons
/// start. Returns `None` without the rights or the packages for such a host.
pub(crate) fn cluster(prepare: fn(&Host) -> io::Result<()>, manager: Option<&Path>) -> Option<Host> {
    let host = pacemaker::host("libcib", &[MANAGER, COROSYNC], &[])?;
    prepare(&host).expect("the host is prepared");
    if let Some(manager) = manager {
        pacemaker::replace(&host, MANAGER, manager).expect("another manager");
    }
    let _ignored = pacemaker::corosync(&host, COROSYNC).expect("corosync"); // it runs until the host ends
    let log = fs::File::create(host.path(LOG)).expect("a file of the host");
    if let Err(error) = pacemaker::cib_manager(&host, MANAGER, Stdio::from(log)) {
        panic!("no CIB manager: {error}: {}", fs::read_to_string(host.path(LOG)).unwrap_or_default());
    }
    pacemaker::await_changes(&host).expect("it makes changes");
    Some(host)
}

/// Compiles a program against Debian's headers.
pub(crate) fn compile(folder: &Path, source: &str) -> PathBuf {
    library::compile(folder, source, &["libcib.so.27", "libcrmcommon.so.34"])
}
