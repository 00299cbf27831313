//! Tests the flight data with libqb's own reader.

use crate::slow::daemon::{Conf, Daemon, names, wait_until};
use crate::slow::machine::{in_namespaces, report_skipped};
use nix::sys::signal::Signal;
use std::os::unix::fs::PermissionsExt;
use std::path::Path;
use std::process::Command;

/// Tools of the reference and of libqb, as distributions install them.
const CMAPCTL: &str = "/usr/sbin/corosync-cmapctl";
const READER: &str = "/usr/sbin/qb-blackbox";
const STATE_DIR: &str = "/var/lib/corosync";
const NEWEST: &str = "/var/lib/corosync/fdata";

fn set(key: &str, text: &str) {
    let mut command = Command::new(CMAPCTL);
    let status = command.env_remove("LD_LIBRARY_PATH").args(["-s", key, "str", text]).status();
    assert!(status.is_ok_and(|status| status.success()), "{key} = {text}");
}

/// Returns the newest flight data's lines as level, subsystem and text.
fn read_newest() -> Vec<[String; 3]> {
    let result = Command::new(READER).arg(NEWEST).output().expect("the tool runs");
    let output = String::from_utf8_lossy(&result.stdout).into_owned();
    let records = output.lines().skip_while(|line| !line.contains("used [")).skip(1);
    let parsed = records.map(|line| {
        let mut halves = line.splitn(2, ": ");
        let before: Vec<&str> = halves.next().unwrap_or_default().split_whitespace().collect();
        let [level, _, _, _, place] = before[..] else { panic!("{line:?} in:\n{output}") };
        let subsystem = place.split_once("(0):").unwrap_or_else(|| panic!("{line:?}")).0;
        [level, subsystem, halves.next().unwrap_or_default()].map(str::to_owned)
    });
    parsed.collect()
}

/// Checks the name and mode of the newest file, then removes it and its link.
fn check_and_remove(pid: u32) {
    let file = std::fs::read_link(NEWEST).expect("a link");
    let name = file.file_name().expect("a name").to_string_lossy().into_owned();
    assert!(file.starts_with(STATE_DIR) && name.starts_with("fdata-2") && name.ends_with(&format!("-{pid}")), "{name}");
    assert_eq!(name.len(), "fdata-2026-11-23T03:43:17-".len() + pid.to_string().len(), "{name}");
    let mode = file.metadata().expect("a file").permissions().mode();
    assert_eq!(mode & 0o777, 0o700);
    std::fs::remove_file(file).expect("removed");
    std::fs::remove_file(NEWEST).expect("removed");
}

fn remove_all() {
    for name in names(STATE_DIR).iter().filter(|name| name.starts_with("fdata")) {
        std::fs::remove_file(format!("{STATE_DIR}/{name}")).expect("removed");
    }
}

#[test]
fn flight_data_is_stored_on_demand_and_after_a_crash() {
    in_namespaces("blackbox::flight_data_is_stored_on_demand_and_after_a_crash", || {
        if let Some(missing) = [CMAPCTL, READER].into_iter().find(|tool| !Path::new(tool).exists()) {
            return report_skipped(
                "blackbox::flight_data_is_stored_on_demand_and_after_a_crash",
                &format!("{missing} is not installed"),
            );
        }
        Conf { logging: "timestamp: off", ..Conf::default() }.write();
        let mut daemon = Daemon::start_serving();
        let pid = daemon.pid();
        assert_eq!(names(STATE_DIR), ["ringid_1"], "flight data stored without a request");

        set("runtime.blackbox.dump_flight_data", "1");
        wait_until("the link, which comes last", || Path::new(NEWEST).exists());
        let records = read_newest();
        for line in daemon.output().lines() {
            let (level, rest) = line.split_once('[').expect("a line of the log");
            let (subsystem, text) = rest.split_once("] ").expect("a line of the log");
            let wanted = [level.trim(), subsystem.trim(), text];
            assert!(records.iter().any(|record| *record == wanted), "{line:?} is not in {records:#?}");
        }
        let debug = records.iter().filter(|[level, ..]| level == "debug").count();
        assert!(debug > 10, "debug lines are not recorded: {records:#?}");
        check_and_remove(pid);

        // Settings are applied a little after they are set.
        let mut times = 1;
        let mut request_dump = || {
            times += 1;
            set("runtime.blackbox.dump_flight_data", &times.to_string());
        };
        set("logging.blackbox", "off");
        wait_until("the end of recording", || {
            request_dump();
            daemon.output().contains("Can't store blackbox file: No such file or directory (2)")
        });
        remove_all();
        request_dump();
        assert_eq!(names(STATE_DIR), ["ringid_1"]);

        set("logging.blackbox", "on");
        wait_until("the start of recording", || {
            request_dump();
            Path::new(NEWEST).exists()
        });
        remove_all();
        set("runtime.force_gather", "yes");
        daemon.wait_for("Forcing into GATHER state");
        assert_eq!(daemon.stop(Signal::SIGABRT).code, None, "the daemon was not killed by the signal");
        let records = read_newest();
        let wanted = ["error", "MAIN", "Forcing into GATHER state"];
        assert!(records.iter().any(|record| *record == wanted), "{records:#?}");
        check_and_remove(pid);
    });
}
