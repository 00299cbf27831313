//! Tests rings over link-local IPv6 addresses, on a device other than the one that upstream needs.

use crate::slow::daemon::{CONF, Daemon, binary};
use crate::slow::machine::{in_namespaces, run};
use nix::sys::signal::Signal;
use std::process::Command;

/// Connects this network namespace to a second one.
const CABLE: &str = "ip netns add peer && ip link add one index 7 type veth peer two index 9 netns peer &&
    ip address add fe80::1/64 dev one nodad && ip link set one up &&
    ip -n peer address add fe80::2/64 dev two nodad && ip -n peer link set two up && ip -n peer link set lo up";

fn configuration(totem: &str) -> String {
    let node = |id| format!("node {{\n name: node{id}\n nodeid: {id}\n ring0_addr: fe80::{id}\n}}\n");
    format!(
        "totem {{\n version: 2\n cluster_name: pair\n ip_version: ipv6\n {totem}\n}}\nnodelist {{\n{}{}}}\n\
         logging {{\n to_stderr: yes\n to_syslog: no\n}}\n\
         system {{\n allow_knet_handle_fallback: yes\n sched_rr: no\n move_to_root_cgroup: no\n}}\n",
        node(1),
        node(2)
    )
}

#[test]
fn each_transport_forms_a_ring() {
    in_namespaces("link_local::each_transport_forms_a_ring", || {
        run("sh", &["-c", CABLE]);
        let local_group = "transport: udp\n interface {\n mcastaddr: ff12::77\n}";
        for totem in ["transport: knet", "transport: udpu", "transport: udp", local_group] {
            std::fs::write(CONF, configuration(totem)).expect("a configuration file");
            let mut first = Daemon::start(Command::new(binary()).arg("-f"));
            let second = Daemon::start(Command::new("nsenter").args([
                "--net=/run/netns/peer",
                binary(),
                "-f",
                "-l",
                "/run/peer.pid",
            ]));

            first.wait_for("Members joined: 2");
            for daemon in [first, second] {
                daemon.stop(Signal::SIGTERM).assert(totem, 0, "exiting normally");
            }
        }
    });
}
