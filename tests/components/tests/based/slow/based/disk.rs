//! Tests full and read-only disks. The daemon must continue to serve, keep the old files, and save the CIB once it can.

use super::{CIB, START, await_text, host, our_program, put, read};
use std::fs;
use testkit::pacemaker::{self, shell};

const LOG: &str = "/run/manager.log";
/// Mounts a small disk for the CIB's folder.
const OWN: &str = include_str!("scripts/disk-own.sh");
const SET: &str = "crm_attribute --name value --update";

/// Lets the disk fail during a change twice. The first time, the daemon runs on after the repair; then it stops at once.
fn fail_and_repair(failure: &str, repair: &str, reason: &str) {
    let Some(host) = host("a disk", &[]) else { return };
    pacemaker::prepare(&host, OWN).expect("a disk for the CIB");
    put(&host, "cib.xml", START);
    let _corosync = pacemaker::corosync(&host, super::COROSYNC).expect("corosync");
    let log = fs::File::create(host.path(LOG)).expect("a file of the host");
    let daemon = pacemaker::cib_manager(&host, our_program(), log.into()).expect("a CIB manager");
    pacemaker::await_changes(&host).expect("a CIB manager that accepts changes");
    let run = |script: &str| pacemaker::prepare(&host, script).expect(script);
    let files = || shell(&host, &format!("cd {CIB}; ls -i cib*; cat cib.last")).stdout;
    let status = || shell(&host, testkit::library::path_of("cluster-status")).stdout;

    run(&format!("{SET} 1"));
    await_text(&host, &format!("{CIB}/cib.xml"), "value=\"1\"");
    run(&format!("until [ $(ls {CIB} | grep -c '^cib[.]......$') = 0 ]; do sleep 0.1; done"));
    let before = files();
    run(&format!("{failure}; {SET} 2"));
    await_text(&host, LOG, "The CIB is not saved");
    assert_eq!(files(), before);
    assert!(status().contains(reason), "{}", status());

    run(repair);
    await_text(&host, LOG, "The CIB is saved again");
    assert!(read(&host, "cib.xml").contains("value=\"2\""));
    assert!(!status().contains(reason), "{}", status());

    run(&format!("{failure}; {SET} 3"));
    assert!(testkit::waiting::poll(pacemaker::TIMEOUT, || status().contains(reason).then_some(())).is_some());
    run(repair);
    assert!(daemon.terminate(&host, "pacemaker-based").success());
    assert!(read(&host, "cib.xml").contains("value=\"3\""));
}

#[test]
fn the_cib_is_saved_once_a_full_disk_has_room() {
    fail_and_repair(&format!("! cat /dev/zero >{CIB}/filler 2>/dev/null"), &format!("rm {CIB}/filler"), "No space");
}

#[test]
fn the_cib_is_saved_once_a_read_only_disk_is_writable() {
    fail_and_repair(&format!("mount -o remount,ro {CIB}"), &format!("mount -o remount,rw {CIB}"), "Read-only");
}
