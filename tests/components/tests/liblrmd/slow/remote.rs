//! Compares Systole's liblrmd with Debian's where the executor is pacemaker-remoted. A program linked with Debian's library must
//! print the same with both, in a session and as a proxy between the remote node's clients and this host's daemons. Skipped, with
//! a message, without root or if Debian's packages are missing.

use crate::common;
use common::{AUTHKEY, compile, host, run};
use std::path::Path;
use std::process::Stdio;
use testkit::{
    host::Host,
    library::{self, Folder, assert_same_lines, folder_with_library, skipped, unpacked},
    pacemaker::{self, Running, shell},
};

const REMOTED: &str = "pacemaker-remoted";
/// The name of its process, which the kernel cuts.
const PROCESS: &str = "pacemaker-remot";
const COROSYNC: &str = "/usr/sbin/corosync";
const MANAGER: &str = "/usr/lib/pacemaker/pacemaker-based";

/// Starts an executor for remote nodes and waits until it listens. `own_network` hides this host's daemons from its clients.
fn remoted(host: &Host, program: &Path, own_network: bool) -> Running {
    let prepared = shell(host, "for name in authkey another-key; do head -c 4096 /dev/urandom >/run/$name; done");
    assert!(prepared.success(), "{prepared:?}");
    let program = program.display().to_string();
    let network = ["unshare", "--net", "sh", "-c", "ip link set lo up; exec \"$0\""];
    let network = if own_network { &network[..] } else { &[] };
    let settings = ["PCMK_stderr=no", "PCMK_logfile=/run/log", AUTHKEY];
    let command = [&settings[..], network, &[&program]].concat();
    let mut running = Running::spawn(host, "env", &command, Stdio::null()).expect("nsenter runs");
    // port 3121 in hexadecimal
    let listens = format!(
        "for each in $(seq 600); do grep -q ':0C31 .* 0A ' /proc/$(pgrep -x {PROCESS})/net/tcp6 && exit; sleep 0.1; done 2>/dev/null; exit 1"
    );
    let seen = shell(host, &listens);
    assert!(seen.success() && running.is_running(), "{program} doesn't listen");
    running
}

/// Returns the output of a session, or `None` if this machine cannot run a host.
fn session(program: &Path, executor: &Path, library: Option<&Folder>) -> Option<String> {
    let host = host("a remote session")?;
    let _running = remoted(&host, executor, false);
    Some(run(&host, library, program, &["stranger"]) + &run(&host, library, program, &["remote"]))
}

#[test]
fn a_session_with_a_remote_executor_is_the_same_with_both_libraries() {
    let Ok(executor) = unpacked(REMOTED).inspect_err(|why| skipped(why)) else { return };
    let folder = Folder::new("lrmd-remote");
    let program = compile(&folder, "session", include_str!("../session.c"));
    let Some(expected) = session(&program, &executor, None) else { return };
    assert!(expected.lines().count() > 200, "{expected}");
    let library = folder_with_library("lrmd", 28);
    assert_same_lines(&expected, &session(&program, &executor, Some(&library)).expect("a host, as before"));
}

/// Commands that run on the remote node, with Debian's libraries, until they stop its executor.
const CLIENTS: &str = include_str!("../scripts/remote-clients.sh");

/// Returns the output of the proxy and of the remote node's clients.
fn proxy_session(program: &Path, executor: &Path, answer: &str, library: Option<&Folder>) -> Option<String> {
    let host = host("a remote node's clients")?;
    let _corosync = pacemaker::corosync(&host, COROSYNC).expect("corosync");
    let mut manager = pacemaker::cib_manager(&host, MANAGER, Stdio::null()).expect("a CIB manager");
    pacemaker::await_changes(&host).expect("it makes changes");
    let running = remoted(&host, executor, true);
    let network = shell(&host, &format!("echo /proc/$(pgrep -x {PROCESS})/ns/net")).stdout;
    let output = run(&host, library, program, &[network.trim(), answer, CLIENTS]);
    let end = running.end();
    assert_eq!(end.status, "exit 0", "{end:?}");
    assert!(manager.is_running());
    Some(output + &shell(&host, "cat /run/said").stdout)
}

#[test]
fn proxied_clients_get_the_same_replies_with_both_libraries() {
    let Ok(executor) = unpacked(REMOTED).inspect_err(|why| skipped(why)) else { return };
    let folder = Folder::new("lrmd-proxy");
    let program = compile(&folder, "proxy", include_str!("../proxy.c"));
    let library = folder_with_library("lrmd", 28);
    for answer in ["ack", "nack"] {
        let Some(expected) = proxy_session(&program, &executor, answer, None) else { return };
        assert!(expected.lines().count() > 60, "{expected}");
        assert_same_lines(
            &expected,
            &proxy_session(&program, &executor, answer, Some(&library)).expect("a host, as before"),
        );
    }
}

#[test]
fn systoles_executor_serves_sessions_and_proxied_clients_as_the_references_does() {
    let Ok(reference) = unpacked(REMOTED).inspect_err(|why| skipped(why)) else { return };
    let (folder, systole) = (Folder::new("lrmd-remoted"), library::program("pacemaker-execd").with_file_name(REMOTED));
    let program = compile(&folder, "session", include_str!("../session.c"));
    let Some(expected) = session(&program, &reference, None) else { return };
    assert!(expected.lines().count() > 200, "{expected}");
    assert_same_lines(&expected, &session(&program, &systole, None).expect("a host, as before"));
    let program = compile(&folder, "proxy", include_str!("../proxy.c"));
    // after an ack, the reference ends before the cluster has stopped anything
    let [expected, found] =
        [&reference, &systole].map(|executor| proxy_session(&program, executor, "nack", None).expect("a host"));
    assert!(expected.lines().count() > 60, "{expected}");
    assert_same_lines(&expected, &found);
}
