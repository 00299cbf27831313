//! Order, delays, retries, timeouts and results of agents.

use super::*;
use core_agents::ExecStatus;

/// Returns a fencer with devices that can fence all nodes.
fn with_devices(devices: &[(&str, &[(&str, &str)])]) -> Simulation {
    let mut sim = Simulation::new();
    for (id, parameters) in devices {
        assert!(sim.add(id, parameters).is_success());
    }
    sim
}

#[test]
fn devices_are_tried_until_one_succeeds() {
    let mut sim = with_devices(&[("a", &[("pcmk_off_retries", "1")]), ("b", &[])]);
    let call = sim.fence(ONE, "n1", "off");
    assert_eq!(sim.running(), [("a", "off")]);
    sim.end("a", 1);
    assert_eq!(sim.running(), [("b", "off")]);
    assert_eq!(sim.result(call), None);
    sim.end("b", 0);
    assert!(sim.result(call).unwrap().is_success());
    assert!(
        sim.log.iter().any(|line| line.contains("targeting n1 using a returned 1, retrying with b")),
        "{:?}",
        sim.log
    );
}

#[test]
fn failed_agents_run_again_while_there_is_time() {
    let mut sim = with_devices(&[("a", &[("pcmk_off_retries", "9")])]);
    let call = sim.fence(ONE, "n1", "off");
    sim.end("a", 1);
    assert!(sim.running().is_empty(), "a pause");
    sim.advance(1);
    sim.advance(12);
    sim.end("a", 1);
    sim.advance(1);
    assert_eq!(sim.running(), [("a", "off")], "14 of 20 seconds are over");
    sim.end("a", 3);
    let result = sim.result(call).unwrap();
    assert_eq!(result.outcome.code, 3);
    assert_eq!(result.outcome.status, ExecStatus::Done);
}

#[test]
fn agents_that_are_too_slow_are_killed_and_not_repeated() {
    let mut sim = with_devices(&[("a", &[("pcmk_off_timeout", "30s")])]);
    let call = sim.fence(ONE, "n1", "off");
    sim.advance(29);
    assert!(sim.killed.is_empty());
    sim.advance(1);
    assert_eq!(sim.killed.len(), 1);
    sim.end_with("a", ProcessExit { signal: Some((9, "Killed".to_owned())), ..ProcessExit::default() });
    assert_eq!(sim.result(call).unwrap().outcome.status, ExecStatus::Timeout);
    let call = sim.fence(ONE, "n1", "off");
    sim.advance(35);
    assert_eq!(sim.result(call).unwrap().outcome.status, ExecStatus::Timeout, "the agent does not end");
    sim.end("a", 0);
}

#[test]
fn a_device_runs_as_many_actions_as_it_allows() {
    let mut sim = with_devices(&[("a", &[])]);
    let (first, second) = (sim.fence(ONE, "n1", "off"), sim.fence(ONE, "n2", "off"));
    assert_eq!(sim.running().len(), 1);
    sim.end("a", 0);
    assert!(sim.result(first).is_some() && sim.result(second).is_none());
    assert_eq!(sim.running().len(), 1);
    sim.end("a", 0);
    assert!(sim.result(second).is_some());
    sim.add("a", &[("pcmk_action_limit", "-1")]);
    for number in 1..6 {
        sim.fence(ONE, &format!("n{number}"), "off");
    }
    assert_eq!(sim.running().len(), 5);
}

#[test]
fn delayed_actions_let_others_pass() {
    let mut sim = with_devices(&[("a", &[("pcmk_delay_base", "n1:3;n10:1"), ("pcmk_delay_max", "5")])]);
    sim.random = 1;
    sim.fence(ONE, "n1", "off");
    let text = "Delaying 'off' action targeting n1 using a for 4s | timeout=20s requested_delay=0s base=3s max=5s";
    assert!(sim.log.iter().any(|line| line == text), "{:?}", sim.log);
    sim.monitor("a");
    assert_eq!(sim.running(), [("a", "monitor")]);
    sim.end("a", 0);
    sim.advance(3);
    assert!(sim.running().is_empty());
    sim.advance(1);
    assert_eq!(sim.running(), [("a", "off")]);
    sim.advance(19);
    assert!(sim.killed.is_empty(), "delays do not count for the timeout");
    sim.end("a", 0);
    let request = Request::Fence { target: "n1".into(), action: "off".into(), tolerance: 0, delay: -1 };
    sim.send(ONE, request, Options::empty(), 20);
    assert_eq!(sim.running(), [("a", "off")], "no delay at all");
}

#[test]
fn since_3_0_2_a_random_delay_can_reach_its_maximum() {
    for (release, delay) in [("3.0.1", " for 3s "), ("3.0.2", " for 5s ")] {
        let mut sim = Simulation::of_release(release.parse().unwrap());
        assert!(sim.add("a", &[("pcmk_delay_base", "3"), ("pcmk_delay_max", "5")]).is_success());
        sim.random = 2;
        sim.fence(ONE, "n1", "off");
        assert!(sim.log.iter().any(|line| line.contains(delay)), "{release}: {:?}", sim.log);
    }
}

#[test]
fn a_requested_delay_is_only_for_the_first_device() {
    let mut sim = with_devices(&[("a", &[("pcmk_off_retries", "1")]), ("b", &[])]);
    let request = Request::Fence { target: "n1".into(), action: "off".into(), tolerance: 0, delay: 2 };
    sim.send(ONE, request, Options::empty(), 20);
    assert!(sim.running().is_empty());
    sim.advance(2);
    sim.end("a", 1);
    assert_eq!(sim.running(), [("b", "off")]);
}

#[test]
fn other_clients_that_wait_share_a_success() {
    let mut sim = with_devices(&[("a", &[])]);
    let calls = [sim.fence(ONE, "n1", "off"), sim.fence(OTHER, "N1", "off"), sim.fence(OTHER, "n1", "reboot")];
    let own = sim.fence(ONE, "n1", "off");
    sim.end("a", 0);
    assert!(sim.result(calls[0]).unwrap().is_success() && sim.result(calls[1]).unwrap().is_success());
    assert!(sim.log.iter().any(|line| line.starts_with("Merging fencing action 'off' targeting N1 originating from")));
    assert!(sim.result(calls[2]).is_none() && sim.result(own).is_none());
    assert_eq!(sim.running(), [("a", "reboot")]);
}

#[test]
fn all_devices_that_must_unfence_do() {
    let mut sim = Simulation::new();
    sim.metadata = Some("<a><action name='on' automatic='1'/></a>");
    ["a", "b", "c"].iter().for_each(|id| assert!(sim.add(id, &[("pcmk_on_retries", "1")]).is_success()));
    let call = sim.fence(ONE, "n1", "on");
    sim.end("a", 0);
    sim.end("b", 1);
    assert!(!sim.result(call).unwrap().is_success(), "no other device can replace it");
    assert!(sim.running().is_empty());
    let call = sim.fence(ONE, "n1", "on");
    ["a", "b", "c"].iter().for_each(|id| sim.end(id, 0));
    assert!(sim.result(call).unwrap().is_success());
}

#[test]
fn agents_without_reboot_turn_nodes_off() {
    let mut sim = Simulation::new();
    sim.metadata = Some("<a><action name='off'/></a>");
    sim.add("a", &[]);
    let call = sim.fence(ONE, "n1", "reboot");
    assert_eq!(sim.running(), [("a", "off")]);
    sim.end("a", 0);
    assert!(sim.result(call).unwrap().is_success());
}
