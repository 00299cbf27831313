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
