//! Runs the commands of heartbeat-convert(8) on a pair with running services. n1 has Debian's programs, n2 Systole's.

use crate::slow::hosts::{self, ADDRESS, CLIENT, await_address};
use std::collections::BTreeSet;
use std::path::Path;
use testkit::{
    heartbeat::{HEARTBEAT, HeartbeatHosts, Origin, ha_cf},
    waiting::wait_until,
};

const CALLS: &str = "/var/lib/heartbeat/calls";
const SHELLFUNCS: &str = "/etc/ha.d/shellfuncs";
const PINGS: &str = "/var/lib/heartbeat/pings";

const HA_CF: &str = "keepalive 500ms\ndeadtime 10\ninitdead 30\nauto_failback off\n\
    ucast e0 10.77.0.1\nucast e0 10.77.0.2\nucast e1 10.77.1.1\nucast e1 10.77.1.2\nstonith_host * null n1 n2\n\
    ping 10.77.0.3\nrespawn hacluster /usr/libexec/heartbeat/ipfail\n";

/// A command of the manual.
struct Step {
    hosts: &'static [usize],
    script: String,
}

/// Returns the manual's text about the handover, and that about going back.
fn manual() -> (&'static str, &'static str) {
    include_str!("../../../../../man/heartbeat-convert.8").split_once(".SS Going back").expect("the heading")
}

/// Returns the commands in a part of the manual, in order.
fn steps(cluster: &HeartbeatHosts, page: &str) -> Vec<Step> {
    let page = page.replace("\\e\n", "").replace("\\-", "-").replace("\\(aq", "'").replace("\\(ha", "^");
    let prelude = format!("DISK_OF_N2='{}'\n{}", cluster.lan().disk(1, "/").display(), include_str!("commands.sh"));
    let step = |line: &str| match line.split_once("# ")? {
        ("one", command) => Some(Step { hosts: &[0], script: prelude.clone() + command }),
        ("both", command) => Some(Step { hosts: &[1, 0], script: prelude.clone() + command }),
        _ => None,
    };
    page.lines().filter_map(step).collect()
}

/// Starts a pair with a group on each node.
fn start_pair(cluster: &HeartbeatHosts) {
    let groups =
        format!("n1 disk::r0 Filesystem::tmpfs::/run/data::tmpfs Delay::0::0 {ADDRESS}/24/e0 service\nn2 disk::r1\n");
    cluster.configure(&(ha_cf(2) + HA_CF), &groups);
    cluster.install(0, Path::new(testkit::library::path_of("heartbeat-convert")), "/usr/sbin/heartbeat-convert", 0o755);
    hosts::install_systole(cluster, 1);
    for host in [0, 1] {
        let agent = include_str!("../../../../../src/scripts/haresource");
        cluster.write(host, "/usr/lib/ocf/resource.d/systole/haresource", agent, 0o755);
        cluster.write(host, "/etc/init.d/service", include_str!("service.sh"), 0o755);
        cluster.write(host, "/etc/ha.d/resource.d/disk", include_str!("disk.sh"), 0o755);
        cluster.output(host, "mkdir /run/data");
    }
    cluster.select_program(0, HEARTBEAT, Origin::Debian);
    cluster.select_program(1, HEARTBEAT, Origin::Systole);
    // Delay stands for the agents that keep their state under their id. Its status would sleep for 30 seconds.
    (0..2).for_each(|host| cluster.spawn(host, &format!("OCF_RESKEY_mondelay=0 exec {HEARTBEAT} -f")));
    cluster.await_success(0, "/etc/init.d/service status && cl_status rscstatus | grep -x local");
    cluster.await_success(1, "test -e /run/disk-r1 && cl_status rscstatus | grep -x local");
    await_address(cluster, 0);
}

/// Returns the numbers of the client's pings that were answered.
fn replies(cluster: &HeartbeatHosts) -> BTreeSet<usize> {
    let number = |line: &str| line.split_once(&format!("from {ADDRESS}: icmp_seq="))?.1.split_once(' ')?.0.parse().ok();
    cluster.read(CLIENT, PINGS).lines().filter_map(number).collect()
}

/// Moves n2's group while n2 can no longer stop it. n1, which still has its haresources, must not start it.
fn interfere(cluster: &HeartbeatHosts) {
    cluster.output(1, "/usr/share/heartbeat/hb_standby");
    cluster.await_success(0, "cl_status rscstatus | grep -x all");
    assert!(!cluster.run(0, "test -e /run/disk-r1").success(), "a group runs twice");
}

/// Runs the steps, and checks on the way that their guards refuse an unsafe pair.
fn hand_over(cluster: &HeartbeatHosts) {
    let steps = steps(cluster, manual().0);
    let position = |text| steps.iter().position(|step| step.script.contains(text)).expect(text);
    let [lock, release, stop, plan] =
        ["-U ready", "haresources.old", "disable --now heartbeat;", "plan="].map(position);
    for (number, step) in steps.iter().enumerate() {
        for &host in step.hosts {
            if number == lock && host == 0 {
                assert!(!cluster.run(1, &steps[release].script).success(), "n1 can still start groups");
            }
            if number == release && host == 0 {
                assert!(!cluster.run(0, &steps[stop].script).success(), "n1 still has its haresources");
                interfere(cluster);
            }
            println!("{}", cluster.output(host, &step.script));
        }
    }
    let preview = cluster.read(0, "/etc/ha.d/new/preview.xml");
    assert_eq!(preview.matches(r#"name="pingd" value="1200""#).count(), 2, "the preview lacks a node's pings");
    cluster.output(0, "CIB_file=/etc/ha.d/new/preview.xml crm_resource --ban -r group-2 -N n2");
    let refused = cluster.run(0, &steps[plan].script);
    assert!(!refused.success() && refused.stdout.contains("Move"), "{}", refused.stdout);
}

#[test]
fn running_pair_is_handed_over_without_a_stop_and_fails_over_later() {
    let Some(mut cluster) = hosts::boot() else { return };
    start_pair(&cluster);
    cluster.output(0, "touch /run/data/same-mount");
    let shellfuncs = [0, 1].map(|host| cluster.read(host, SHELLFUNCS));
    let calls = [0, 1].map(|host| cluster.read(host, CALLS));
    assert!(calls[0].ends_with("service start\n"), "{calls:?}");
    cluster.spawn(CLIENT, &format!("exec ping -n -i 0.05 {ADDRESS} > {PINGS}"));
    wait_until("the client pings", || !replies(&cluster).is_empty());

    hand_over(&cluster);

    let status = cluster.output(0, "crm_resource --wait && crm_mon --output-as xml");
    assert!(!status.contains("managed=\"false\"") && !status.contains("<failure"), "{status}");
    cluster.output(0, "/etc/init.d/service status && test -e /run/data/same-mount");
    for host in [0, 1] {
        assert_eq!(cluster.read(host, CALLS), calls[host], "a script was started or stopped");
        assert!(!cluster.run(host, "cl_status hbstatus").success());
        assert_eq!(cluster.read(host, SHELLFUNCS), shellfuncs[host]);
    }
    let before = replies(&cluster).len();
    wait_until("the client still pings", || replies(&cluster).len() > before);
    let answered = replies(&cluster);
    assert_eq!(answered.last(), Some(&answered.len()), "pings were lost");
    assert!(cluster.read(0, "/etc/ha.d/new/notes.txt").contains("ha.cf:3: realtime is not carried over"));

    cluster.power_off(0);
    await_address(&cluster, 1);
    cluster.await_success(1, "/etc/init.d/service status && mountpoint /run/data");
    assert_eq!(cluster.read(1, CALLS), calls[1].clone() + "disk r0 start\nservice start\n");
    cluster.output(1, "stonith_admin --history n1 --output-as xml | grep 'status=\"success\"'");

    let way_back = steps(&cluster, manual().1);
    way_back.iter().for_each(|step| drop(cluster.output(1, &step.script)));
    cluster.output(1, "! /etc/init.d/service status && grep service /etc/ha.d/haresources");
    cluster.await_success(1, &format!("{HEARTBEAT} -s"));
}
