//! Tests successful starts and regular ends.

use crate::slow::daemon::{Conf, Daemon, PID_FILE, READY, binary, names, send, wait_until};
use crate::slow::hostile::deaf::private_memory;
use crate::slow::machine::{in_namespaces, mount, report_skipped};
use nix::sys::signal::Signal;
use std::io::{Read, Write};
use std::os::unix::net::UnixDatagram;
use std::path::Path;
use std::process::{Command, Stdio};
use std::time::Duration;
use sys_qb::Client;
use zerocopy::IntoBytes;

/// A tool of the reference, as distributions install it.
const CMAPCTL: &str = "/usr/sbin/corosync-cmapctl";

/// Returns a command that uses the installed client libraries instead of those that cargo may have built.
pub(crate) fn cmapctl() -> Command {
    let mut command = Command::new(CMAPCTL);
    command.env_remove("LD_LIBRARY_PATH");
    command
}

#[test]
fn a_termination_signal_ends_the_daemon_cleanly() {
    in_namespaces("life::a_termination_signal_ends_the_daemon_cleanly", || {
        Conf::default().write();
        for signal in [Signal::SIGTERM, Signal::SIGINT, Signal::SIGQUIT] {
            let daemon = Daemon::start_serving();
            assert!(Path::new(PID_FILE).exists(), "{signal}: no pid file while it runs");
            let outcome = daemon.stop(signal);
            outcome.assert(signal.as_str(), 0, "Node was shut down by a signal");
            outcome.assert(signal.as_str(), 0, "Corosync Cluster Engine exiting normally");
            assert_eq!(names("/dev/shm"), [""; 0], "{signal}");
            assert!(!Path::new(PID_FILE).exists(), "{signal}: a pid file is left");
        }
    });
}

#[test]
fn memory_stays_level_while_clients_come_and_go() {
    in_namespaces("life::memory_stays_level_while_clients_come_and_go", || {
        Conf::default().write();
        let daemon = Daemon::start_serving();
        let connect = |times| (0..times).for_each(|_| drop(Client::connect("cmap", 1 << 20).expect("a connection")));
        connect(200);
        let before = private_memory(daemon.pid());
        connect(2000);
        let after = private_memory(daemon.pid());
        assert!(after < before + 100, "{before} KiB became {after} KiB with clients that come and go");
        daemon.stop(Signal::SIGTERM).assert("level", 0, "exiting normally");
    });
}

#[test]
fn ring_ids_are_stored_on_a_full_disk() {
    in_namespaces("life::ring_ids_are_stored_on_a_full_disk", || {
        const FILE: &str = "/var/lib/corosync/ringid_1";
        let stored = || u64::from_ne_bytes(std::fs::read(FILE).expect("a file").try_into().expect("eight bytes"));
        Conf::default().write();

        // The file takes the last page, or the last inode.
        for limit in ["size=4k", "nr_inodes=2"] {
            mount(&["-t", "tmpfs", "-o", limit, "full", "/var/lib/corosync"]);
            std::fs::write(FILE, 100_u64.to_ne_bytes()).expect("room for one file");

            let daemon = Daemon::start_serving();
            assert_eq!(stored(), 1124, "{limit}: the reserve");
            daemon.stop(Signal::SIGTERM).assert(limit, 0, "exiting normally");
            assert_eq!(stored(), 105, "{limit}: the last ring");
        }
    });
}

#[test]
fn a_client_that_stalls_before_its_request_is_accepted() {
    in_namespaces("life::a_client_that_stalls_before_its_request_is_accepted", || {
        Conf::default().write();
        let _daemon = Daemon::start_serving();
        let mut socket = testkit::rogue::dial("cmap").expect("a socket");
        std::thread::sleep(Duration::from_secs(4));

        socket.write_all(core_qb::ConnectionRequest::new(1 << 20).as_bytes()).expect("an open connection");
        socket.read_exact(&mut [0]).expect("a reply");
        assert_eq!(names("/dev/shm").len(), 1, "the connection's directory");
    });
}

#[test]
fn a_stale_pid_file_is_replaced() {
    in_namespaces("life::a_stale_pid_file_is_replaced", || {
        Conf::default().write();
        std::fs::write(PID_FILE, "999999\n").expect("a stale pid file");
        let daemon = Daemon::start_serving();
        let pid = std::fs::read_to_string(PID_FILE).expect("a pid file");
        assert_eq!(pid.trim(), daemon.pid().to_string());
        daemon.stop(Signal::SIGTERM).assert("stale", 0, "exiting normally");
    });
}

#[test]
fn the_daemon_detaches_and_reports_that_it_is_ready() {
    in_namespaces("life::the_daemon_detaches_and_reports_that_it_is_ready", || {
        Conf { logging: "to_logfile: yes\n logfile: /run/log", ..Conf::default() }.write();
        let notify = UnixDatagram::bind("/run/notify").expect("a socket");
        notify.set_read_timeout(Some(Duration::from_secs(10))).expect("a timeout");
        let parent = Daemon::start(Command::new(binary()).env("NOTIFY_SOCKET", "/run/notify"));
        let parent_pid = parent.pid();
        parent.end().assert("the parent", 0, "");

        let mut datagram = [0; 256];
        let length = notify.recv(&mut datagram).expect("a notification");
        let ready = String::from_utf8_lossy(&datagram[..length]).into_owned();
        assert!(ready.lines().any(|line| line == "READY=1"), "{ready:?}");

        let pid: u32 = std::fs::read_to_string(PID_FILE).expect("a pid file").trim().parse().expect("a pid");
        assert_ne!(pid, parent_pid);
        let link = |name: &str| std::fs::read_link(format!("/proc/{pid}/{name}")).expect("a link of the child");
        assert_eq!(link("exe"), Path::new(binary()).canonicalize().expect("its path"));
        assert_eq!(link("cwd"), Path::new("/var/lib/corosync"));
        for fd in ["fd/0", "fd/1", "fd/2"] {
            assert_eq!(link(fd), Path::new("/dev/null"), "{fd}");
        }
        let log = || std::fs::read_to_string("/run/log").unwrap_or_default();
        wait_until(READY, || log().contains(READY));
        send(pid, Signal::SIGTERM);
        wait_until("the last line", || log().contains("Corosync Cluster Engine exiting normally"));
        wait_until("the end of the pid file", || !Path::new(PID_FILE).exists());
        assert_eq!(names("/dev/shm"), [""; 0]);
    });
}

#[test]
fn a_foreground_daemon_reports_that_it_is_ready() {
    in_namespaces("life::a_foreground_daemon_reports_that_it_is_ready", || {
        Conf::default().write();
        let notify = UnixDatagram::bind("/run/notify").expect("a socket");
        notify.set_read_timeout(Some(Duration::from_secs(10))).expect("a timeout");
        let daemon = Daemon::start(Command::new(binary()).arg("-f").env("NOTIFY_SOCKET", "/run/notify"));
        let mut datagram = [0; 256];
        let length = notify.recv(&mut datagram).expect("a notification");
        assert_eq!(&datagram[..length], b"READY=1");
        daemon.stop(Signal::SIGTERM).assert("notified", 0, "exiting normally");
    });
}

/// Reads a key with the reference's library. Returns the files that a tracking client has in /dev/shm.
fn serve_reference_client(system: &'static str) -> Vec<String> {
    Conf { system, ..Conf::default() }.write();
    let daemon = Daemon::start_serving();
    let output = cmapctl().args(["-g", "totem.cluster_name"]).output().expect("the tool runs");
    let stdout = String::from_utf8_lossy(&output.stdout);
    assert_eq!(stdout.trim(), "totem.cluster_name (str) = alone", "{}", String::from_utf8_lossy(&output.stderr));

    let mut tracking = cmapctl();
    tracking.args(["-t", "test.key"]).stdin(Stdio::piped()).stdout(Stdio::null());
    let mut tracking = tracking.spawn().expect("the tool runs");
    wait_until("a connection", || !names("/dev/shm").is_empty());
    std::thread::sleep(Duration::from_millis(200));
    let files = names("/dev/shm").iter().flat_map(|directory| names(&format!("/dev/shm/{directory}"))).collect();
    tracking.kill().expect("the tool runs until killed");
    tracking.wait().expect("its end");
    wait_until("the end of its files", || names("/dev/shm").is_empty());
    daemon.stop(Signal::SIGTERM).assert("served", 0, "exiting normally");
    files
}

#[test]
fn reference_clients_connect_over_rings_and_sockets() {
    in_namespaces("life::reference_clients_connect_over_rings_and_sockets", || {
        if !Path::new(CMAPCTL).exists() {
            return report_skipped(
                "life::reference_clients_connect_over_rings_and_sockets",
                "corosync-cmapctl is not installed",
            );
        }
        let rings = |files: &[String]| files.iter().any(|name| name.contains("request"));
        let shared = serve_reference_client("");
        assert!(rings(&shared), "{shared:?}");
        let socket = serve_reference_client("qb_ipc_type: socket");
        assert!(!socket.is_empty() && !rings(&socket), "{socket:?}");
    });
}
