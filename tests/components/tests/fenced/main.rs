//! The same cluster of one node with Systole's fencer and the reference's: both use the same devices of the CIB. Skipped without
//! root or Debian's packages.

mod client;

use std::process::Stdio;
use testkit::host::Host;
use testkit::pacemaker::{self, IN_CLUSTER, Running, await_changes, cib_manager, corosync, shell};

fn our_program() -> &'static str {
    testkit::library::path_of("pacemaker-fenced")
}

const REFERENCE: &str = "/usr/lib/pacemaker/pacemaker-fenced";

/// Adds a fence agent that only this host has.
const PREPARE: &str = include_str!("scripts/devices-prepare.sh");

/// Changes the CIB, and prints what the fencer does then.
const SESSION: &str = include_str!("scripts/devices-session.sh");

/// Uses plugins of Linux-HA's `stonith`. Some of them can only be asked, because their devices do not exist here.
const PLUGINS: &str = include_str!("scripts/devices-plugins.sh");

fn start(program: &str) -> Option<(Host, [Running; 3])> {
    let needed = [REFERENCE, "/usr/sbin/stonith_admin", "/etc/corosync", "/usr/lib/stonith/plugins/stonith2/null.so"];
    let host = pacemaker::host("devices", &needed, &[])?;
    pacemaker::prepare(&host, PREPARE).expect("an agent");
    let corosync = corosync(&host, "corosync").expect("a cluster");
    let manager = cib_manager(&host, "/usr/lib/pacemaker/pacemaker-based", Stdio::null()).expect("a CIB manager");
    await_changes(&host).expect("the CIB can be changed");
    let arguments = [&IN_CLUSTER[1..], &["PCMK_stderr=no", "PCMK_logfile=/run/log", program]].concat();
    let mut fencer = Running::spawn(&host, IN_CLUSTER[0], &arguments, Stdio::null()).expect("nsenter runs");
    fencer.try_await_socket(&host, "stonith-ng").expect("a fencer");
    Some((host, [corosync, manager, fencer]))
}

#[test]
fn both_fencers_use_the_same_devices_of_the_cib() {
    let Some((one, _daemons)) = start(our_program()) else { return };
    let Some((other, _others)) = start(REFERENCE) else { return };
    let (systole, reference) = (shell(&one, SESSION), shell(&other, SESSION));
    let log = std::fs::read_to_string(one.path("/run/log")).unwrap_or_default();
    assert!(reference.stdout.contains("off: 0"), "{reference:?}");
    assert_eq!(systole.stdout, reference.stdout, "{log}");
    let (systole, reference) = (shell(&one, PLUGINS), shell(&other, PLUGINS));
    println!("{}", reference.stdout);
    let log = std::fs::read_to_string(one.path("/run/log")).unwrap_or_default();
    assert_eq!(systole.stdout, reference.stdout, "{log}");
}

/// Adds a device to the CIB. Fails unless the fencer lists it within 20 s.
const ADD_DEVICE: &str = include_str!("scripts/devices-add-device.sh");

#[test]
fn the_fencer_waits_for_a_late_cib_manager_and_ignores_other_cibs() {
    let Some(host) = pacemaker::host("late CIB", &[REFERENCE, "/usr/sbin/stonith_admin"], &[]) else { return };
    pacemaker::prepare(&host, PREPARE).expect("an agent");
    pacemaker::prepare(&host, "cibadmin --empty > /run/other.xml").expect("another CIB");
    let _corosync = corosync(&host, "corosync").expect("a cluster");
    let settings =
        ["PCMK_stderr=no", "PCMK_logfile=/run/log", "CIB_file=/run/other.xml", "CIB_shadow=other", our_program()];
    let arguments = [&IN_CLUSTER[1..], &settings].concat();
    let mut fencer = Running::spawn(&host, IN_CLUSTER[0], &arguments, Stdio::null()).expect("nsenter runs");
    fencer.try_await_socket(&host, "stonith-ng").expect("a fencer");
    // the reference stops trying after 10 s
    std::thread::sleep(std::time::Duration::from_secs(12));
    let _manager = cib_manager(&host, "/usr/lib/pacemaker/pacemaker-based", Stdio::null()).expect("a CIB manager");
    await_changes(&host).expect("the CIB can be changed");
    let outcome = shell(&host, ADD_DEVICE);
    let log = std::fs::read_to_string(host.path("/run/log")).unwrap_or_default();
    assert!(outcome.success(), "{outcome:?}\n{log}");
}
