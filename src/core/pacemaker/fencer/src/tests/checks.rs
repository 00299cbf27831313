//! Agents that are asked which nodes they can fence.

use super::*;
use core_agents::ExecStatus;

const LIST: &str = "<a><action name='list'/><action name='status'/></a>";

fn with_list(ids: &[&str]) -> Simulation {
    let mut sim = Simulation::new();
    sim.metadata = Some(LIST);
    ids.iter()
        .for_each(|id| assert!(sim.add(id, &[("pcmk_list_retries", "1"), ("pcmk_status_retries", "1")]).is_success()));
    sim
}

fn listed(names: &str) -> ProcessExit {
    ProcessExit { code: Some(0), stdout: names.to_owned(), ..ProcessExit::default() }
}

#[test]
fn a_query_is_answered_when_all_agents_have_answered() {
    let mut sim = with_list(&["a", "b"]);
    let devices = sim.query("n1");
    sim.end_with("a", listed("n1 n2"));
    assert_eq!(devices(&sim), None);
    sim.end_with("b", listed("n2"));
    assert_eq!(devices(&sim), Some(vec!["a".to_owned()]));
    assert_eq!(sim.query("n2")(&sim).unwrap().len(), 2, "lists are kept");
    sim.advance(61);
    let devices = sim.query("n1");
    sim.end_with("a", listed("n3"));
    sim.end("b", 1);
    assert_eq!(devices(&sim), Some(Vec::new()));
    assert!(sim.log.iter().any(|line| line.starts_with("Reusing most recent target list for b")), "{:?}", sim.log);
}

#[test]
fn agents_whose_list_never_worked_are_asked_for_a_status() {
    let mut sim = with_list(&["a"]);
    let devices = sim.query("n1");
    sim.end("a", 1);
    assert_eq!(devices(&sim), Some(Vec::new()));
    for (code, expected) in [(0, 1), (2, 1), (1, 0), (7, 0)] {
        let devices = sim.query("n1");
        assert_eq!(sim.running(), [("a", "status")]);
        sim.end("a", code);
        assert_eq!(devices(&sim).unwrap().len(), expected, "{code}");
    }
}

#[test]
fn a_device_that_cannot_list_its_targets_counts_as_missing() {
    let mut sim = with_list(&["a"]);
    let call = sim.fence(ONE, "n1", "off");
    sim.end("a", 1);
    assert_eq!(sim.result(call).unwrap().outcome.status, ExecStatus::NoFenceDevice);
}

#[test]
fn checks_wait_for_the_device_but_do_not_occupy_it() {
    let mut sim = with_list(&["a"]);
    sim.monitor("a");
    let devices = sim.query("n1");
    assert_eq!(sim.running(), [("a", "monitor")]);
    sim.end("a", 0);
    assert_eq!(sim.running(), [("a", "list")]);
    sim.monitor("a");
    assert_eq!(sim.running().len(), 2);
    sim.send(ONE, Request::RemoveDevice("a".to_owned()), Options::SYNCHRONOUS, 0);
    sim.end_with("a", listed("n1"));
    assert_eq!(devices(&sim), Some(Vec::new()), "the device is gone");
}

/// Adds device `a`, which lists its targets in its configuration, and `b`, whose agent must be asked.
fn with_known_and_unknown() -> Simulation {
    let mut sim = Simulation::new();
    sim.metadata = Some(LIST);
    let parameters = [("pcmk_off_retries", "1"), ("pcmk_list_retries", "1")];
    assert!(sim.add("a", &[parameters[0], ("pcmk_host_list", "n1")]).is_success());
    assert!(sim.add("b", &parameters).is_success());
    sim
}

#[test]
fn fencing_begins_when_all_agents_have_listed_their_targets() {
    let mut sim = with_known_and_unknown();
    let call = sim.fence(ONE, "n1", "off");
    assert_eq!(sim.running(), [("b", "list")]);

    sim.end_with("b", listed("n1"));
    sim.end("a", 1);
    sim.end("b", 0);
    assert!(sim.result(call).unwrap().is_success());
}
