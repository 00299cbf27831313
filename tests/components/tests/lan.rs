//! Tests of virtual hosts and their networks: cuts, network faults and power loss.

use core_types::MILLIS;
use nix::sched::{CloneFlags, unshare};
use std::{fs, path::PathBuf, process::Command, time::Duration};
use testkit::{
    lan::{self, Disk, Lan},
    network_conditions::NetworkConditions,
};

/// Returns whether a test must be skipped, and prints why.
fn should_skip() -> bool {
    lan::skip_reason().inspect(|reason| testkit::library::skipped(reason)).is_some()
}

/// Starts virtual hosts and networks with seed 1. Their disks are in a temporary folder named `test`.
fn start_lan(test: &str, hosts: usize, networks: usize) -> Lan {
    let disks = PathBuf::from(env!("CARGO_TARGET_TMPDIR")).join(test);
    Lan::start(hosts, networks, 1, &disks).unwrap()
}

/// Sends 20 datagrams from one host to another. Returns those that arrive, in their order. Linux may change the order when the
/// sender moves to another processor.
fn arriving(lan: &Lan, from: usize, to: usize, network: usize) -> Vec<u8> {
    let (sender, receiver) = (lan.socket(from, network).unwrap(), lan.socket(to, network).unwrap());
    for number in 0..20 {
        sender.send_to(&[number], receiver.local_addr().unwrap()).unwrap();
    }
    let mut byte = [0];
    let mut receive = |timeout| {
        receiver.set_read_timeout(Some(timeout)).unwrap();
        receiver.recv(&mut byte).ok().map(|_| byte[0])
    };
    let first = receive(FIRST_TIMEOUT);
    first.into_iter().chain(std::iter::from_fn(|| first.and_then(|_| receive(NEXT_TIMEOUT)))).collect()
}

/// Time to wait for the first datagram, on a busy machine too.
const FIRST_TIMEOUT: Duration = Duration::from_secs(10);
/// Time to wait for each further datagram.
const NEXT_TIMEOUT: Duration = Duration::from_secs(1);

#[test]
fn cuts_block_only_the_named_connections() {
    if should_skip() {
        return;
    }
    let lan = start_lan("cuts", 3, 2);
    let arriving = |from, to, network| {
        let mut arrived = arriving(&lan, from, to, network);
        arrived.sort_unstable();
        arrived
    };
    let all: Vec<u8> = (0..20).collect();
    let none = Vec::<u8>::new();
    assert_eq!(arriving(0, 1, 0), all);
    lan.cut_direction(0, 0, 1);
    assert_eq!(arriving(0, 2, 0), all);
    assert_eq!(arriving(0, 1, 0), none);
    assert_eq!(arriving(0, 1, 1), all, "the other network");
    lan.heal(0, 1);
    assert_eq!(arriving(0, 1, 0), all);
    lan.split(&[2]);
    assert_eq!(arriving(2, 0, 1), none);
    assert_eq!(arriving(1, 0, 1), all);
    lan.heal_all();
    assert_eq!(arriving(2, 0, 1), all);
}

#[test]
fn network_faults_lose_copy_and_reorder_frames() {
    if should_skip() {
        return;
    }
    let lan = start_lan("faults", 2, 1);
    assert_eq!(arriving(&lan, 0, 1, 0).len(), 20);
    lan.set_conditions(0, NetworkConditions { loss: 500, ..NetworkConditions::default() });
    assert!((1..20).contains(&arriving(&lan, 0, 1, 0).len()));
    lan.set_conditions(0, NetworkConditions { copies: 1000, ..NetworkConditions::default() });
    assert_eq!(arriving(&lan, 0, 1, 0).len(), 40);
    lan.set_conditions(0, NetworkConditions { jitter: 50 * MILLIS, ..NetworkConditions::default() });
    let arrived = arriving(&lan, 0, 1, 0);
    assert!(arrived.len() == 20 && !arrived.is_sorted(), "{arrived:?}");
}

#[test]
fn hosts_without_power_keep_disk_and_addresses() {
    if should_skip() {
        return;
    }
    let mut lan = start_lan("power", 2, 1);
    assert_eq!(lan.host(0).unwrap().run(None, 5, &["uname".as_ref(), "-n".as_ref()]).unwrap().stdout, "n1\n");
    for file in ["/etc/corosync/kept", "/run/lost"] {
        lan.host(0).unwrap().write(file, "here").unwrap();
    }
    lan.power_off(0);
    assert!(lan.host(0).is_err());
    assert!(lan.disk(0, "/etc/corosync/kept").exists());
    lan.power_on(0, Disk::Kept).unwrap();
    let there = |lan: &Lan, file: &str| lan.host(0).unwrap().path(file).exists();
    assert!(there(&lan, "/etc/corosync/kept") && !there(&lan, "/run/lost"));
    assert_eq!(arriving(&lan, 1, 0, 0).len(), 20);
    lan.power_on(0, Disk::Wiped).unwrap();
    assert!(!there(&lan, "/etc/corosync/kept"));
}

#[test]
fn host_releases_what_the_machine_unmounts() {
    if should_skip() {
        return;
    }
    let directory = tempfile::tempdir().unwrap();
    let run = |script: &str| {
        let status = Command::new("sh").args(["-ec", script]).arg(directory.path()).status().unwrap();
        assert!(status.success(), "{script}");
    };

    // This thread's mounts stand for the machine's. As with systemd, they are shared.
    unshare(CloneFlags::CLONE_NEWNS).unwrap();
    run("mount --make-rprivate /; mount --make-rshared /; mount -t tmpfs cluster-disk $0");
    let lan = start_lan("unmount", 1, 1);
    let mounts = format!("/proc/{}/mountinfo", lan.host(0).unwrap().pid());
    let has_disk = || fs::read_to_string(&mounts).unwrap().contains("cluster-disk");
    assert!(has_disk());

    run("umount $0");
    assert!(!has_disk());
}
