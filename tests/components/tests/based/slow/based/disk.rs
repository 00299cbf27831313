//! Tests full and read-only disks. Systole's daemon and the reference's must continue to serve, log the same and keep the CIB on
//! disk.

use super::{CIB, COROSYNC, REFERENCE, START, await_text, host, normalize, our_program, put};
use std::{fs, process::Stdio};
use testkit::pacemaker::{self, shell};

const LOG: &str = "/run/manager.log";
/// Mounts a small disk for the CIB's folder.
const OWN: &str = include_str!("scripts/disk-own.sh");
const GET: &str = "cibadmin --query --xpath '//nvpair[@name=\"value\"]'";
const SET: &str = "crm_attribute --name value --update";
/// First words of log messages about files.
const MESSAGE_STARTS: [&str; 4] = ["Could not", "couldn't", "Couldn't", "Disabling"];

/// Returns the log messages about files, without the parts that differ between runs: prefixes, temporary names and process ids.
fn file_messages(log: &str) -> Vec<String> {
    let line = |line: &str| {
        let from = MESSAGE_STARTS.iter().filter_map(|start| line.find(start)).min()?;
        let word = |word: &str| {
            let temporary = word.starts_with("/var/lib/pacemaker/cib/cib.") && !word.contains("cib.xml");
            if temporary { "cib.XXXXXX".to_owned() } else { word.to_owned() }
        };
        let words: Vec<String> = line[from..].split(' ').map(word).collect();
        // the reference logs its writer's process id
        let writer = words.iter().position(|word| word == "process").map_or(&[][..], |index| &words[index..index + 2]);
        let text = words.join(" ").replace(&writer.join(" "), "").replace("  ", " ");
        // Systole also logs the reason
        Some(text.split(" written to ").next().unwrap_or_default().to_owned())
    };
    let mut lines: Vec<String> = log.lines().filter_map(line).collect();
    // the reference logs some messages twice
    lines.dedup();
    lines
}

/// Changes a CIB before and after its disk fails. Returns the output of the commands with the CIB on disk and after a restart,
/// and the log messages about files. Returns `None` if there can be no virtual host.
fn session(manager: &str, failure: &str, repair: &str) -> Option<(String, Vec<String>)> {
    let host = host("a disk", &[])?;
    pacemaker::prepare(&host, OWN).expect("a disk for the CIB");
    put(&host, "cib.xml", START);
    let _corosync = pacemaker::corosync(&host, COROSYNC).expect("corosync");
    let log = fs::File::create(host.path(LOG)).expect("a file of the host");
    let daemon = pacemaker::cib_manager(&host, manager, log.into()).expect("a CIB manager");
    pacemaker::await_changes(&host).expect("a CIB manager that accepts changes");
    let mut session = String::new();
    let mut run = |script: &str| {
        let outcome = shell(&host, script);
        session += &normalize(&format!("$ {script}\n{}{}{}\n", outcome.stdout, outcome.stderr, outcome.status));
    };
    run(&format!("{SET} 1"));
    await_text(&host, &format!("{CIB}/cib.xml"), "value=\"1\"");
    pacemaker::prepare(&host, failure).expect("a failure of the disk");
    run(&format!("{SET} 2"));
    await_text(&host, LOG, "Disabling CIB disk writes");
    pacemaker::prepare(&host, repair).expect("a repaired disk");
    run(&format!("{SET} 3"));
    run(GET);
    let end = daemon.terminate(&host, "pacemaker-based");
    assert!(end.success(), "{end:?}");
    run(&format!("cd {CIB}; ls | grep -v raw | grep -v '^cib[.]......$'; cat cib.xml"));
    let log = fs::read_to_string(host.path(LOG)).expect("a log");
    let _daemon = pacemaker::cib_manager(&host, manager, Stdio::null()).expect("a restarted CIB manager");
    pacemaker::await_changes(&host).expect("a CIB manager that accepts changes");
    run(GET);
    Some((session, file_messages(&log)))
}

fn compare(failure: &str, repair: &str) {
    let Some(reference) = session(REFERENCE, failure, repair) else { return };
    let systole = session(our_program(), failure, repair).expect("a virtual host");
    assert!(reference.0.matches("value=\"1\"").count() == 2, "{}", reference.0);
    assert_eq!(reference.0, systole.0);
    assert_eq!(reference.1, systole.1);
}

#[test]
fn a_full_disk_disables_writes_as_in_the_reference() {
    compare(&format!("! cat /dev/zero >{CIB}/filler 2>/dev/null"), &format!("rm {CIB}/filler"));
}

#[test]
fn a_read_only_disk_disables_writes_as_in_the_reference() {
    compare(&format!("mount -o remount,ro {CIB}"), &format!("mount -o remount,rw {CIB}"));
}
