//! The steps of events that concern whole nodes. `words` gives them their names.

use super::{
    configuration::REMOTE,
    script::{Node, Script, Value},
};

/// Seconds that a fencing takes if the partition is to heal meanwhile.
const HEALING: u32 = 12;

pub(super) fn fence_slowly(scenario: &mut Script, node: Node, seconds: u32) -> &mut Script {
    scenario.run(&format!("for member in n1 n2 n3; do order always power {node} $member {seconds}; done"))
}

/// Cuts a node off, and repairs the network before the node is fenced.
pub(super) fn heal_partition(scenario: &mut Script, node: Node) -> &mut Script {
    if scenario.configuration.options.contains(&("stonith-enabled", "false")) {
        return scenario.then("split", node).settle().then("heal", "");
    }

    fence_slowly(scenario, node, HEALING)
        .then("split", node)
        .await_event("attempt")
        .then("heal", "")
        .await_event("fenced")
        .settle()
        .power_cycle(node)
}

/// Stops members at the same time. The delay puts all requests into one transition; otherwise chance decides whether resources
/// first move to a node that is about to stop.
fn stop_together<'a>(scenario: &'a mut Script, nodes: &'static [Node]) -> &'a mut Script {
    scenario.set_option("transition-delay", "2s").settle().then("shut-down", &nodes.join(", ")).settle()
}

/// Stops the DC and another member, and starts them again.
pub(super) fn restart_two(scenario: &mut Script, _: Value) -> &mut Script {
    stop_together(scenario, &["n1", "n2"]).then("bring-up", "n1").settle().then("bring-up", "n2")
}

/// Starts the whole cluster after a clean stop or a power failure.
pub(super) fn start_cold(scenario: &mut Script, cause: Value) -> &mut Script {
    let members = scenario.configuration.member_names();
    if cause == "stop" {
        stop_together(scenario, members);
    }
    for member in members {
        scenario.then("power-off", member);
    }
    scenario.then("bring-up", &members.join(", "))
}

/// Kills a daemon on the subject's node, and boots the node again if it is fenced for that.
pub(super) fn kill_with_fencing(scenario: &mut Script, daemon: Value) -> &mut Script {
    let node = scenario.configuration.home;
    let prefix = if daemon == "corosync" { "" } else { "pacemaker-" };
    scenario.run_on(node, &format!("kill -9 $(pidof {prefix}{daemon})")).pause(5).settle().bring_back(node)
}

pub(super) fn restart_in_node_maintenance(scenario: &mut Script, node: Node) -> &mut Script {
    let set = |value| format!("crm_attribute --node {node} --name maintenance --update {value}");
    scenario.run(&set("true")).settle().restart(node).settle().run(&set("false"))
}

/// Gives one member after another the other stack while its resources keep running.
pub(super) fn upgrade_in_maintenance(scenario: &mut Script, _: Value) -> &mut Script {
    scenario.set_option("maintenance-mode", "true").settle();
    for node in scenario.configuration.member_names() {
        scenario.while_stopped(node, Some("swap-stack-in-place")).settle();
    }
    scenario.set_option("maintenance-mode", "false")
}

/// Removes a node from the cluster, and adds it again.
pub(super) fn readd_node(scenario: &mut Script, node: Node) -> &mut Script {
    if node == REMOTE {
        scenario.set_meta(REMOTE, "target-role", "Stopped").settle().delete(REMOTE).settle();
    }
    scenario.then("shut-down", node).settle().run(&format!("crm_node --force --remove {node}")).settle();

    scenario.then("bring-up", node);
    if node == REMOTE {
        scenario.run("load_configuration");
    }
    scenario
}

/// Asks for the fencing of the subject's node while the fence device is broken.
pub(super) fn fail_fencing(scenario: &mut Script, _: Value) -> &mut Script {
    scenario.then("break-switch", "true").run("! stonith_admin --fence HOME --timeout 10").then("break-switch", "false")
}

/// Creates, changes and deletes a transient attribute of the subject's node.
pub(super) fn change_attribute(scenario: &mut Script, _: Value) -> &mut Script {
    for change in ["--update 1", "--update 'two words'", "--delete"] {
        scenario.run(&format!("attrd_updater --node HOME --name load {change}")).settle();
    }
    scenario
}

/// Ends the remote node's daemon twice during that node's maintenance, as an upgrade and a later restart do.
pub(super) fn restart_remote_twice(scenario: &mut Script, signal: Value) -> &mut Script {
    // Upstream's daemon computes a prime before it listens, which is slow on a busy machine.
    scenario.configuration.connection_timeout = Some("120s");

    let set = |value| format!("crm_attribute --node {REMOTE} --name maintenance --update {value}");
    scenario.run(&set("true")).settle();
    for _ in 0..2 {
        if signal == "kill" {
            scenario.then("kill", &format!("{REMOTE} pacemaker-execd"));
        } else {
            scenario.then("shut-down", REMOTE).pause(3).then("bring-up", REMOTE);
        }
        scenario
            .pause(10)
            .settle()
            .run(&format!("ask cibadmin --query --no-children --xpath '//node_state[@id=\"{REMOTE}\"]'"));
    }
    scenario.run(&set("false"))
}
