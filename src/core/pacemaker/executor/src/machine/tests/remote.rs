//! The executor of a remote node.

use super::*;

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
