//! Compares the log with the reference's, and tests log files that block or are reopened after log rotation.

use crate::slow::daemon::{Conf, Daemon, READY, binary, wait_until};
use crate::slow::machine::{in_namespaces, report_skipped};
use nix::sys::signal::Signal;
use std::fs;
use std::io::{self, Write};
use std::os::unix::fs::{MetadataExt, OpenOptionsExt};
use std::path::Path;
use std::process::Command;

/// A tool of the reference, as distributions install it.
const CFGTOOL: &str = "/usr/sbin/corosync-cfgtool";
/// The reference's daemon.
const REFERENCE: &str = "/usr/sbin/corosync";
const FOLDER: &str = "/run/logs";
const LOG: &str = "/run/logs/log";
const RELOADED: &str = "Config reload requested";

/// Requests to reopen the log files. Returns the tool's error output.
fn reopen() -> String {
    let output = Command::new(CFGTOOL).env_remove("LD_LIBRARY_PATH").arg("-L").output().expect("the tool runs");
    String::from_utf8_lossy(&output.stderr).trim().to_owned()
}

/// Returns the log of a start and an end. Leaves out lines about built-in features, and libknet's lines, because the
/// reference calls libknet in another order.
fn log_lines(daemon: &str) -> Vec<String> {
    let mut daemon = Daemon::start(Command::new(daemon).env_remove("LD_LIBRARY_PATH").arg("-f"));
    daemon.wait_for(READY);
    let outcome = daemon.stop(Signal::SIGTERM);
    let differs = |line: &&str| line.contains("built-in features") || line.contains("[KNET  ]");
    outcome.output.lines().filter(|line| !differs(line)).map(str::to_owned).collect()
}

#[test]
fn lines_and_their_order_match_the_reference() {
    in_namespaces("logs::lines_and_their_order_match_the_reference", || {
        Conf { logging: "timestamp: off", ..Conf::default() }.write();
        let systole = log_lines(binary());
        assert!(systole.len() > 30, "{systole:#?}");
        if !Path::new(REFERENCE).exists() {
            return report_skipped(
                "logs::lines_and_their_order_match_the_reference",
                &format!("{REFERENCE} is not installed"),
            );
        }
        let version = Command::new(REFERENCE).env_remove("LD_LIBRARY_PATH").arg("-v").output().expect("it runs");
        assert!(version.status.success(), "{version:?}");
        if !String::from_utf8_lossy(&version.stdout).contains("version '3.1.7'") {
            return report_skipped(
                "logs::lines_and_their_order_match_the_reference",
                &format!("{REFERENCE} is not version 3.1.7"),
            );
        }

        fs::remove_file("/var/lib/corosync/ringid_1").expect("removed");
        assert_eq!(systole, log_lines(REFERENCE));
    });
}

#[test]
fn log_files_are_reopened_on_request() {
    in_namespaces("logs::log_files_are_reopened_on_request", || {
        if !Path::new(CFGTOOL).exists() {
            return report_skipped("logs::log_files_are_reopened_on_request", &format!("{CFGTOOL} is not installed"));
        }
        fs::create_dir(FOLDER).expect("a folder");
        Conf { logging: "to_logfile: yes\n logfile: /run/logs/log", ..Conf::default() }.write();
        let daemon = Daemon::start_serving();
        fs::rename(LOG, "/run/logs/old").expect("moved");
        assert_eq!(reopen(), "");
        assert!(fs::read(LOG).is_ok_and(|log| log.is_empty()), "no new file");

        // the reference's daemon returns these errors in the same cases
        fs::rename(LOG, "/run/logs/old").expect("moved");
        fs::create_dir(LOG).expect("a folder in its place");
        assert_eq!(reopen(), "Could not reopen corosync logging files. Error CS_ERR_LIBRARY");
        fs::rename(FOLDER, "/run/gone").expect("moved");
        assert_eq!(reopen(), "Could not reopen corosync logging files. Error CS_ERR_NOT_EXIST");

        let outcome = daemon.stop(Signal::SIGTERM);
        outcome.assert("logs", 0, "warning [QB    ] Unable to reopen log file /run/logs/log: Is a directory (21)");
        let old = fs::read_to_string("/run/gone/old").expect("the old file");
        assert!(old.contains("Unable to reopen log file /run/logs/log: No such file or directory (2)"), "{old}");
        assert!(old.contains("exiting normally"), "the old file goes on: {old}");
    });
}

/// Returns a FIFO at this path whose buffer is full, so that the next write blocks until somebody reads.
fn full_fifo(path: &str) -> fs::File {
    assert!(Command::new("mkfifo").arg(path).status().expect("mkfifo runs").success());
    let mut fifo =
        fs::File::options().read(true).write(true).custom_flags(libc::O_NONBLOCK).open(path).expect("a FIFO");
    while fifo.write(b"\n").is_ok() {}
    fifo
}

#[test]
fn a_log_file_that_blocks_delays_neither_the_daemon_nor_other_targets() {
    in_namespaces("logs::a_log_file_that_blocks_delays_neither_the_daemon_nor_other_targets", || {
        if !Path::new(CFGTOOL).exists() {
            return report_skipped("logs::a_log_file_that_blocks", &format!("{CFGTOOL} is not installed"));
        }
        fs::create_dir(FOLDER).expect("a folder");
        Conf { logging: "to_logfile: yes\n logfile: /run/logs/log", ..Conf::default() }.write();
        let mut daemon = Daemon::start_serving();
        fs::remove_file(LOG).expect("removed");
        let mut fifo = full_fifo(LOG);
        assert_eq!(reopen(), "");

        let reload = Command::new("timeout").env_remove("LD_LIBRARY_PATH").args(["10", CFGTOOL, "-R"]).status();
        assert!(reload.expect("the tool runs").success(), "{}", daemon.output());
        daemon.wait_for(RELOADED);
        let mut text = Vec::new();
        wait_until("the lines that have waited", || {
            let _ignored = io::copy(&mut fifo, &mut text); // it ends with `WouldBlock`
            String::from_utf8_lossy(&text).contains(RELOADED)
        });

        while fifo.write(b"\n").is_ok() {}
        daemon.stop(Signal::SIGTERM).assert("an end while the file blocks", 0, "exiting normally");
    });
}

#[test]
fn a_new_log_file_has_the_mode_that_the_umask_leaves() {
    in_namespaces("logs::a_new_log_file_has_the_mode_that_the_umask_leaves", || {
        Conf { logging: "to_logfile: yes\n logfile: /run/log", ..Conf::default() }.write();
        for (umask, mode) in [("022", 0o644), ("007", 0o660)] {
            let script = format!("umask {umask}; exec \"$0\" -t");
            Daemon::start(Command::new("sh").args(["-c", &script, binary()])).end().assert(
                umask,
                0,
                "exiting normally",
            );
            assert_eq!(fs::metadata("/run/log").expect("a log").mode() & 0o777, mode);
            fs::remove_file("/run/log").expect("removed");
        }
    });
}

#[test]
fn slips_are_logged_at_the_start_and_at_a_reload() {
    in_namespaces("logs::slips_are_logged_at_the_start_and_at_a_reload", || {
        Conf { totem: "Token: 5000", ..Conf::default() }.write();
        let mut daemon = Daemon::start_serving();
        daemon.wait_for("Ignoring the unknown key totem.Token (/etc/corosync/corosync.conf:3). Did you mean token?");

        Conf { totem: "concensus: 5000", ..Conf::default() }.write();
        assert!(
            Command::new(CFGTOOL).env_remove("LD_LIBRARY_PATH").arg("-R").status().expect("the tool runs").success()
        );
        daemon.wait_for("Did you mean consensus?");
    });
}
