//! Runs Systole's attribute daemon below Debian's pacemakerd, with Debian's other daemons and tools, on a virtual host. Skipped
//! without root or Debian's packages.

use pacemaker_client::executor::Client;
use std::{process::Stdio, time::Duration};
use testkit::{
    library::child_arguments,
    node::Node,
    pacemaker::{self, IN_CLUSTER, Running, prepare, shell},
};

fn our_program() -> &'static str {
    testkit::library::path_of("pacemaker-attrd")
}

const REFERENCE: &str = "/usr/lib/pacemaker/pacemaker-attrd";
const SESSION: &str = include_str!("session.sh");

fn start(test: &str, program: &str) -> Option<Node> {
    Node::start(test, REFERENCE, program)
}

/// Returns what the session prints. Debian's controller counts a failure twice, and its attribute daemon may miss one of the two.
fn printed_on(node: &Node) -> String {
    let count = |value| format!("name=\"fail-count-r#asyncmon_0\" value=\"{value}\"");
    shell(&node.host, SESSION).stdout.replace(&count(2), &count(1)).replace("value=2", "value=1")
}

#[test]
fn tools_print_the_same_as_with_the_reference() {
    let Some(reference) = start("attrd: a session", REFERENCE) else { return };
    let expected = printed_on(&reference);
    drop(reference);
    let node = start("attrd: a session", our_program()).expect("a host");
    let printed = printed_on(&node);
    assert!(expected.contains("name=\"fail-count-r#asyncmon_0\"") && expected.contains("CRM_alert_recipient=someone"));
    if printed != expected {
        let differing = printed.lines().zip(expected.lines()).find(|(printed, expected)| printed != expected);
        panic!("{differing:?}\n{printed}\n{}", node.log());
    }
}

#[test]
fn values_survive_the_death_of_daemons() {
    let Some(node) = start("attrd: kill -9", our_program()) else { return };
    let update = "attrd_updater -n color -U red && attrd_updater -n hidden -p -U 1 && crm_resource -r r -N n1 --fail";
    prepare(&node.host, update).expect("updates");
    // the last daemon leaves no backup, like the reference's
    for (daemon, has_backup) in
        [("attrd", true), ("controld", true), ("based", true), ("attrd", true), ("attrd", false)]
    {
        if !has_backup {
            prepare(&node.host, "rm /run/crm/attrd-values").expect("a backup");
        }
        let outcome = shell(&node.host, &format!("daemon={daemon}\n{}", include_str!("survive.sh")));
        assert!(outcome.success(), "kill -9 of {daemon}: {outcome:?}\n{}", node.log());
        assert_eq!(shell(&node.host, "attrd_updater -n hidden -Q").success(), has_backup, "kill -9 of {daemon}");
    }
}

/// Debian's tools ignore the status in a reply. They must fail nevertheless.
#[test]
fn requests_are_carried_out_or_make_the_tool_fail() {
    let Some(node) = start("attrd: refusals", our_program()) else { return };
    let outcome = shell(&node.host, include_str!("refusals.sh"));
    assert!(outcome.success(), "{outcome:?}\n{}", node.log());
}

/// Makes the executor send more events to each of its clients than one may leave unread. Runs on the virtual host.
#[test]
#[ignore = "child program"]
fn the_busy_client() {
    let mut executor = Client::connect("busy").expect("an executor");
    // The event repeats the name, so a long one fills the ring buffer soon.
    let unknown = "x".repeat(4000);
    for _ in 0..1500 {
        executor.unregister(&unknown).expect("a reply");
        while executor.next_event(Some(Duration::from_millis(5))).expect("a connection").is_some() {}
    }
}

#[test]
fn the_connection_for_alerts_reads_its_events() {
    let Some(node) = start("attrd: alerts", our_program()) else { return };
    let alert = "cibadmin --create --scope configuration --xml-text '<alerts><alert id=\"a\" path=\"/bin/true\"><select>
          <select_attributes/></select></alert></alerts>'
        for try in $(seq 100); do attrd_updater -n seen -U $try; sleep 0.2; grep -q 'Executing alert a' /run/log && exit; done; exit 1";
    prepare(&node.host, alert).expect("an alert");

    let this = std::env::current_exe().expect("this program");
    let busy = node.host.command(this.display().to_string()).args(child_arguments("the_busy_client")).output();
    assert!(busy.as_ref().expect("nsenter runs").status.success(), "{busy:?}");

    let evictions = shell(&node.host, "grep \"Evicting client with process ID $(pidof pacemaker-attrd) \" /run/log");
    assert_eq!(evictions.stdout, "");
}

#[test]
fn a_second_instance_ends_at_once() {
    let Some(node) = start("attrd: second instance", our_program()) else { return };
    let second = shell(&node.host, &format!("{ours}; echo $?; {ours} --nonsense; echo $?", ours = our_program()));
    assert_eq!(second.stdout, "0\n64\n", "{second:?}");
}

#[test]
fn the_daemon_uses_the_cib_manager_although_the_environment_names_another_cib() {
    let Some(host) = pacemaker::host("attrd: CIB_file", &[REFERENCE, "/usr/sbin/corosync"], &[]) else { return };
    prepare(&host, "install -d -o hacluster -g haclient /run/shadows").expect("a folder");
    let _corosync = pacemaker::corosync(&host, "corosync").expect("a cluster");
    let based = "/usr/lib/pacemaker/pacemaker-based";
    let _manager = pacemaker::cib_manager(&host, based, Stdio::null()).expect("a CIB manager");
    pacemaker::await_changes(&host).expect("the CIB can be changed");
    // these CIBs do not exist, so a daemon that used them would never start
    let settings = ["CIB_file=/run/missing.xml", "CIB_shadow=missing", "CIB_shadow_dir=/run/shadows", our_program()];
    let arguments = [&IN_CLUSTER[1..], &settings].concat();
    let mut daemon = Running::spawn(&host, IN_CLUSTER[0], &arguments, Stdio::null()).expect("nsenter runs");
    daemon.try_await_socket(&host, "attrd").expect("an attribute daemon");
    let script = "timeout 20 attrd_updater -n color -U red || exit 1
        for try in $(seq 50); do timeout 5 attrd_updater -n color -Q | grep -q red && exit 0; sleep 0.1; done; exit 1";
    let outcome = shell(&host, script);
    assert!(outcome.success(), "{outcome:?}");
}

#[test]
fn a_stand_alone_daemon_needs_no_cib_manager_and_escapes_its_log() {
    let Some(host) = pacemaker::host("attrd: stand-alone", &[REFERENCE, "/usr/sbin/corosync"], &[]) else { return };
    let _corosync = pacemaker::corosync(&host, "corosync").expect("a cluster");
    let arguments = [&IN_CLUSTER[1..], &[our_program(), "-s", "-l", "/run/attrd.log"]].concat();
    let mut daemon = Running::spawn(&host, IN_CLUSTER[0], &arguments, Stdio::null()).expect("nsenter runs");
    daemon.try_await_socket(&host, "attrd").expect("an attribute daemon");

    let script = "CHARSET=UTF-8 timeout 20 attrd_updater -n color -U red\u{9b} || exit 1
        for try in $(seq 100); do timeout 5 attrd_updater -n color -Q | grep -q red && exec cat /run/attrd.log; sleep 0.1; done";
    let outcome = shell(&host, script);
    assert!(outcome.stdout.contains(r"-> red\u{9b}"), "{outcome:?}");
}

#[test]
fn values_are_served_although_the_backup_cannot_be_written() {
    for options in ["ro", "size=4k"] {
        let Some(host) = pacemaker::host("attrd: no backup", &[REFERENCE, "/usr/sbin/corosync"], &[]) else { return };
        let mount = format!(
            "mkdir -p /run/crm && mount -t tmpfs -o {options} none /run/crm && ! head -c 1M /dev/zero >/run/crm/filler"
        );
        prepare(&host, &mount).expect("a file system without room");
        let _corosync = pacemaker::corosync(&host, "corosync").expect("a cluster");
        let arguments = [&IN_CLUSTER[1..], &[our_program(), "-s", "-l", "/run/attrd.log"]].concat();
        let mut daemon = Running::spawn(&host, IN_CLUSTER[0], &arguments, Stdio::null()).expect("nsenter runs");
        daemon.try_await_socket(&host, "attrd").expect("an attribute daemon");

        let script = "timeout 20 attrd_updater -n color -U red || exit 1
            for try in $(seq 100); do timeout 5 attrd_updater -n color -Q | grep -q red && exec cat /run/attrd.log; sleep 0.1; done";
        let outcome = shell(&host, script);
        assert!(outcome.stdout.contains("Could not write"), "{outcome:?}");
    }
}
