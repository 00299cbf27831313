//! Tests of what all daemons have in common, with the real executables. Tests that need a virtual host are skipped, with a
//! message, without root or where Debian's packages are missing.

use std::{
    os::fd::OwnedFd,
    process::{Command, Stdio},
};
use testkit::{
    daemon::Transport,
    host::Outcome,
    library,
    pacemaker::{self, Running},
    waiting::wait_until,
};

/// A C library that makes the clock fail once a file exists. Rust's standard library then panics in any thread that reads the
/// time.
const FAILING_CLOCK: &str = r#"
#include <errno.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>
int clock_gettime(clockid_t clock, struct timespec *time) {
    if (access("/run/clock-fails", F_OK) == 0) { errno = EINVAL; return -1; }
    return syscall(SYS_clock_gettime, clock, time);
}
"#;

/// Each daemon with the arguments that keep it in the foreground, and the last socket that it opens.
const DAEMONS: [(&str, &[&str], &str); 4] = [
    ("corosync", &["-f"], "votequorum"),
    ("pacemaker-based", &["-s"], "cib_shm"),
    ("pacemaker-execd", &[], "lrmd"),
    ("pacemaker-fenced", &["-s"], "stonith-ng"),
];

/// pacemakerd resets the node if a daemon exits with 101, which is Rust's status after a panic.
#[test]
fn a_panic_ends_each_daemon_by_sigabrt() {
    let Some(host) = pacemaker::host("panics", &["/etc/corosync"], &[]) else { return };
    host.write("/run/clock.c", FAILING_CLOCK).expect("a file of the host");
    let made = pacemaker::shell(&host, "cc -shared -fPIC -o /run/clock.so /run/clock.c");
    assert!(made.success(), "{made:?}");
    host.write("/etc/corosync/corosync.conf", &Transport::Knet.configuration()).expect("a file of the host");
    for (package, arguments, socket) in DAEMONS {
        let program = library::program(package).display().to_string();
        let command = [&["LD_PRELOAD=/run/clock.so", "PCMK_logfile=none", &program], arguments].concat();
        let mut daemon = Running::start(&host, "env", &command);
        daemon.await_socket(&host, socket);
        // Without a handler, SIGTERM would end a daemon that is just reporting its panic.
        let catches = format!("grep -q '^SigCgt:.*[4-7c-f]...$' /proc/$(pidof {package})/status");
        wait_until("a handler of SIGTERM", || pacemaker::shell(&host, &catches).success());
        host.write("/run/clock-fails", "").expect("a file of the host");
        // The daemon reads the time whenever it wakes up. One of its timers may have done that before the signal.
        let _ignored = pacemaker::shell(&host, &format!("kill $(pidof {package})"));
        let end = daemon.end();
        assert_eq!(end.status, "signal 6", "{package}: {end:?}");
        for part in ["panicked at", ".rs:", concat!("Systole ", env!("CARGO_PKG_VERSION"))] {
            assert!(end.stderr.contains(part), "{package}: {end:?}");
        }
        std::fs::remove_file(host.path("/run/clock-fails")).expect("removed");
    }
}

/// Upstream's daemons of Pacemaker start their blackbox for SIGTRAP, if it was off.
#[test]
fn sigtrap_and_fatal_signals_store_a_blackbox() {
    let Some(host) = pacemaker::host("signals", &["/usr/sbin/stonith_admin"], &[]) else { return };
    let program = library::program("pacemaker-fenced").display().to_string();
    for (name, number) in [("ILL", 4), ("ABRT", 6), ("BUS", 7), ("FPE", 8), ("SEGV", 11)] {
        let mut daemon = Running::start(&host, "env", &["PCMK_logfile=none", "PCMK_logfacility=none", &program, "-s"]);
        daemon.await_socket(&host, "stonith-ng");
        let pid = pacemaker::shell(&host, "pidof pacemaker-fenced").stdout.trim().to_owned();
        let exists =
            |suffix| host.path(&format!("/var/lib/pacemaker/blackbox/pacemaker-fenced-{pid}{suffix}")).exists();

        assert!(pacemaker::shell(&host, &format!("kill -TRAP {pid}")).success());
        wait_until("a blackbox", || exists(".1"));

        // The daemon answers after it has written that file. A client also makes it handle SIGBUS for the ring buffers.
        assert!(pacemaker::shell(&host, "stonith_admin --list-registered").success());
        assert!(pacemaker::shell(&host, &format!("prlimit --core=0 --pid {pid}; kill -{name} {pid}")).success());
        assert_eq!(daemon.end().status, format!("signal {number}"));
        assert!(exists(""), "{name}");
    }
}

#[test]
fn pacemakerd_survives_signals_while_it_waits_for_corosync() {
    let Some(host) = pacemaker::host("early signals", &[], &[]) else { return };
    let program = library::program("pacemakerd").display().to_string();
    let mut daemon = Running::start(&host, "env", &["PCMK_logfile=/run/log", "PCMK_logfacility=none", &program]);
    let await_line = |text: &str| {
        wait_until(text, || std::fs::read_to_string(host.path("/run/log")).is_ok_and(|log| log.contains(text)));
    };
    let catches_hangup = "grep -q '^SigCgt:.*[13579bdf]$' /proc/$(pidof pacemakerd)/status";
    wait_until("a handler of SIGHUP", || pacemaker::shell(&host, catches_hangup).success());

    let script = "pid=$(pidof pacemakerd); for signal in HUP USR1 USR2 TRAP; do kill -$signal $pid; done; grep Umask /proc/$pid/status";
    assert_eq!(pacemaker::shell(&host, script).stdout, "Umask:\t0026\n");
    await_line("Caught 'Trace/breakpoint trap' signal");
    await_line("Blackbox dump requested");
    assert!(daemon.is_running());
}

/// Returns a pipe whose reading end is closed.
fn closed_pipe() -> OwnedFd {
    let (_reader, writer) = std::io::pipe().expect("a pipe");
    writer.into()
}

#[test]
fn programs_end_quietly_if_their_output_is_closed() {
    for (package, argument, code) in [
        ("corosync", "-v", 0),
        ("corosync", "--wrong", 1),
        ("pacemaker-based", "--help", 0),
        ("pacemaker-based", "metadata", 0),
        ("pacemaker-based", "--wrong", 64),
        ("pacemaker-execd", "--version", 0),
        ("pacemaker-execd", "--help", 0),
        ("pacemaker-execd", "--wrong", 64),
    ] {
        let mut command = Command::new(library::program(package));
        let run = command.arg(argument).stdin(Stdio::null()).stdout(closed_pipe()).output();
        let outcome = Outcome::of(&run.expect("it runs"));
        assert_eq!(outcome.status, format!("exit {code}"), "{package} {argument}: {outcome:?}");
        assert!(!outcome.stderr.contains("panicked"), "{package} {argument}: {outcome:?}");
        let status = command.stdout(closed_pipe()).stderr(closed_pipe()).status().expect("it runs");
        assert_eq!(status.code(), Some(code), "{package} {argument}: {status}");
    }
}

/// The reference's daemons ask users to report bugs to its project.
#[test]
fn help_does_not_name_the_reference_project() {
    for (package, ..) in DAEMONS.into_iter().filter(|(package, ..)| package.starts_with("pacemaker")) {
        let run = Command::new(library::program(package)).arg("--help").stdin(Stdio::null()).output();
        let outcome = Outcome::of(&run.expect("it runs"));
        assert!(outcome.success() && outcome.stdout.contains("--help"), "{package}: {outcome:?}");
        assert!(!outcome.stdout.contains("clusterlabs"), "{package}: {outcome:?}");
    }
}
