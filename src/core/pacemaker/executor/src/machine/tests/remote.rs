//! The executor of a remote node.

use super::*;
use core_messages::executor::options::UNGUARDED;

const PROVIDER: &str = "lrmd_protocol_version='1.1' lrmd_is_ipc_provider='true'";

fn remote_node() -> Simulation {
    Simulation { executor: Executor::for_remote_node(core_types::Release::OLDEST, None), ..Simulation::new() }
}

#[test]
fn only_a_client_on_another_host_becomes_a_controller() {
    let mut sim = remote_node();
    sim.connect(ONE, true);
    sim.executor.connect_remote(OTHER, "other".to_owned());
    for (client, code) in [(ONE, -13), (OTHER, 0)] {
        assert_eq!(sim.request(client, "register", PROVIDER, ""), Some(code));
        assert_eq!(sim.request(client, "ipc_fwd", "lrmd_ipc_op='shutdown_ack'", ""), Some(code));
        assert_eq!(sim.executor.relay().map(|relay| relay.admits(0)), Some(code == 0));
    }
}

#[test]
fn monitors_outlive_their_controller_until_the_last_one_has_left() {
    let mut sim = remote_node();
    for client in [ONE, OTHER] {
        sim.executor.connect_remote(client, client.0.to_string());
        sim.request(client, "register", PROVIDER, "");
    }
    let resource = "lrmd_rsc_id='r' lrmd_class='ocf' lrmd_provider='p' lrmd_type='Agent'/>";
    sim.request(ONE, "lrmd_rsc_register", "lrmd_callopt='3'", resource);
    sim.exec("r", "monitor", 1000, "");
    for (client, expected) in [(ONE, &["monitor"][..]), (OTHER, &[])] {
        sim.exit("monitor", 0);
        sim.executor.disconnect(client, sim.now());
        sim.advance(1000);
        assert_eq!(sim.running(), expected);
    }
}

#[test]
fn sbd_is_released_only_if_the_controller_leaves_after_the_last_stop() {
    let launcher = crate::RELAYED_SOCKETS.len() - 1;
    for (actions, has_ended, is_guarded) in
        [(&["start"][..], true, true), (&["start"], false, true), (&["start", "stop"], true, false)]
    {
        let mut sim = remote_node();
        for client in [OTHER, ONE] {
            sim.executor.connect_remote(client, client.0.to_string());
            sim.request(client, "register", PROVIDER, "");
        }
        check(&mut sim, "lrmd_watchdog='10s'", 0);
        sim.register("r");
        for action in actions {
            sim.exec("r", action, 0, "");
            if has_ended {
                sim.exit(action, 0);
            }
        }
        sim.executor.disconnect(ONE, sim.now());
        assert_eq!(sim.executor.relay().map(|relay| relay.admits_sbd(launcher)), Some(is_guarded), "{actions:?}");
    }
}

fn check(sim: &mut Simulation, timeout: &str, options: i32) {
    let text = format!(
        "<lrmd_command lrmd_op='lrmd_check' lrmd_callopt='{options}'><lrmd_calldata><lrmd_op {timeout}/></lrmd_calldata></lrmd_command>"
    );
    sim.executor.receive(ONE, 0, &Document::parse(&text, core_xml::Limits::default()).unwrap(), sim.now());
}

/// Returns whether sbd resets a node with an active resource that loses its controller after these checks.
fn is_reset_after(timeouts: &[&str], options: i32) -> bool {
    let mut sim = remote_node();
    sim.executor.connect_remote(ONE, "one".to_owned());
    sim.request(ONE, "register", PROVIDER, "");
    timeouts.iter().for_each(|timeout| check(&mut sim, timeout, options));

    sim.register("r");
    sim.exec("r", "start", 0, "");
    sim.exit("start", 0);
    sim.executor.disconnect(ONE, sim.now());
    !sim.executor.relay().unwrap().guard.is_released()
}

#[test]
fn remote_nodes_fence_themselves_prevents_that_a_node_outlives_its_watchdog_fencing() {
    for timeout in ["lrmd_watchdog='10s'", "lrmd_watchdog='-1'"] {
        assert_eq!([UNGUARDED, 0].map(|options| is_reset_after(&[timeout], options)), [false, true]);
    }
}

#[test]
fn remote_nodes_fence_themselves_leaves_a_node_without_watchdog_fencing() {
    for timeouts in [&[][..], &["lrmd_watchdog='0s'"], &["lrmd_watchdog='10s'", ""]] {
        assert_eq!([UNGUARDED, 0].map(|options| is_reset_after(timeouts, options)), [false; 2], "{timeouts:?}");
    }
}
