//! The daemons' processes and sockets.

use core_cib_model::values::is_true;
use core_ipc::BUFFER_DEFAULT;
use core_pacemaker_daemon::launcher::{CHECK_TIMEOUT, Daemon, Liveness, ProcessExit, Signal};
use core_types::paths::{DAEMON_PROGRAMS, RUNTIME};
use std::{path::Path, time::Instant};
use sys_pacemaker_daemon::USER;
use sys_process::{Exit, Watched};
use sys_qb::Client;
use tokio::task::spawn_blocking;

/// Folder in which servers make a folder for each client, called `qb-SERVER-CLIENT-...` after their process ids.
const IPC_FOLDER: &str = "/dev/shm";

const VALGRIND: &str = "/usr/bin/valgrind";

/// Returns the valgrind command that runs a daemon, if `callgrind_enabled` or `valgrind_enabled` is true or names the
/// daemon. Otherwise the list is empty.
fn valgrind_command(daemon: &str, setting: impl Fn(&str) -> Option<String>) -> Vec<String> {
    let is_wanted = |name| setting(name).is_some_and(|text| is_true(&text) || text.contains(daemon));
    if is_wanted("callgrind_enabled") {
        vec![
            VALGRIND.to_owned(),
            "--tool=callgrind".to_owned(),
            format!("--callgrind-out-file={RUNTIME}/callgrind.out.%p"),
        ]
    } else if is_wanted("valgrind_enabled") {
        vec![VALGRIND.to_owned()]
    } else {
        Vec::new()
    }
}

/// Starts a daemon with these additional environment variables, as the cluster's user unless it needs root. Fails if
/// that user does not exist.
pub(crate) fn start(daemon: Daemon, environment: &[(String, String)]) -> std::io::Result<Watched> {
    let definition = daemon.definition();
    let user = match sys_os::user_ids(USER)? {
        _ if definition.is_root => None,
        // As upstream does, stay root if that is the cluster's user. A user namespace would refuse to set the groups.
        Some((0, _)) => None,
        Some((user, group)) => Some((USER, user, group)),
        None => return Err(std::io::Error::other(format!("there is no user {USER}"))),
    };
    let paths = DAEMON_PROGRAMS.map(|folder| format!("{folder}/{}", definition.name));
    let path = paths.iter().find(|path| Path::new(path).exists()).unwrap_or(&paths[0]);
    let valgrind = valgrind_command(definition.name, sys_pacemaker_daemon::option);
    let program: Vec<&str> = valgrind.iter().chain([path]).map(String::as_str).collect();
    Watched::start(&program, environment, user)
}

/// Returns the exit code or signal of a process that has ended; [`ProcessExit::Unknown`] if it is not known.
pub(crate) fn exit_status(process: &Watched) -> ProcessExit {
    match process.exit() {
        Some(Exit::Code(code)) => ProcessExit::Code(code),
        Some(Exit::Signal(signal)) => ProcessExit::Signal(signal, Exit::describe_signal(signal)),
        None => ProcessExit::Unknown,
    }
}

/// Removes the IPC files of a server that has ended. They use memory, and clients may not remove a folder of root.
pub(crate) fn remove_ipc_files(pid: u32) {
    let prefix = format!("qb-{pid}-");
    for entry in std::fs::read_dir(IPC_FOLDER).into_iter().flatten().flatten() {
        if entry.file_name().to_string_lossy().starts_with(&prefix) {
            let _ignored = std::fs::remove_dir_all(entry.path()); // its client may have removed it
        }
    }
}

/// Sends SIGTERM, SIGSEGV or SIGKILL to a process.
pub(crate) fn send_signal(process: &Watched, signal: Signal) {
    process.signal(match signal {
        Signal::Terminate => nix::sys::signal::Signal::SIGTERM,
        Signal::Fault => nix::sys::signal::Signal::SIGSEGV,
        Signal::Kill => nix::sys::signal::Signal::SIGKILL,
    });
}

/// Connects to a daemon's socket, which shows that it handles its clients. `pid` is the expected process. Returns the
/// result and the process that serves the socket. Waits up to [`CHECK_TIMEOUT`].
pub(crate) async fn check_liveness(daemon: Daemon, pid: Option<u32>) -> (Liveness, Option<u32>) {
    let definition = daemon.definition();
    let dial =
        move || Client::connect_until(definition.socket, BUFFER_DEFAULT as usize, Some(Instant::now() + CHECK_TIMEOUT));
    let Ok(Ok(client)) = spawn_blocking(dial).await else { return (Liveness::Silent, None) };
    let (server, user) = (client.server_pid(), client.server_user().map(|(user, _)| user));
    let cluster_user = sys_os::user_id(USER).ok().flatten();
    let may_serve = user == Some(0) || (!definition.is_root && user == cluster_user);
    let liveness = match server {
        _ if !may_serve => Liveness::Foreign,
        Some(server) if pid.is_some_and(|pid| pid != server) => Liveness::Other(server),
        _ => Liveness::Serves,
    };
    (liveness, server)
}

/// Returns the process of a daemon that has no socket yet. The host also sees the daemons of its containers, which do not count.
pub(crate) fn find_starting(daemon: Daemon) -> Option<u32> {
    let namespaces = |pid: u32| ["net", "pid"].map(|kind| std::fs::read_link(format!("/proc/{pid}/ns/{kind}")).ok());
    let found = sys_pacemaker_daemon::find_process(daemon.definition().name);
    found.filter(|pid| namespaces(*pid) == namespaces(std::process::id()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn settings_select_the_daemons_that_valgrind_runs() {
        let run = |daemon: &str| {
            valgrind_command(daemon, |name| {
                (name == "valgrind_enabled").then(|| "pacemaker-based,pacemaker-execd".to_owned())
            })
        };
        assert_eq!(run("pacemaker-execd"), [VALGRIND]);
        assert!(run("pacemaker-fenced").is_empty());
        assert_eq!(valgrind_command("pacemaker-fenced", |_| Some("yes".to_owned())).len(), 3);
    }
}
