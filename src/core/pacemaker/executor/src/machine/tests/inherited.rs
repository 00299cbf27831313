//! Agents that outlive their executor or their client.

use super::*;

/// Returns a new executor that has inherited a start of `r` with a timeout of 10 s.
fn after_restart() -> Simulation {
    let mut old = Simulation::ready();
    old.exec("r", "start", 0, "lrmd_timeout=\"10000\"");
    let (id, process) = old.processes.pop_first().unwrap();
    let mut sim = Simulation::ready();
    let id = sim.executor.inherit(old.executor.work(id).unwrap(), sim.now());
    sim.processes.insert(id, process);
    sim
}

#[test]
fn a_probe_waits_for_the_start_of_an_earlier_executor() {
    let mut sim = after_restart();
    sim.register("other");
    sim.exec("r", "monitor", 0, "lrmd_timeout=\"1000\"");
    sim.exec("other", "stop", 0, "");
    sim.advance(9_000);
    assert_eq!(sim.running(), ["start", "stop"]);
    sim.exit("stop", 0);
    sim.exit("start", 0);
    assert_eq!(sim.running(), ["monitor"]);
    assert!(sim.processes.keys().all(|id| sim.executor.work(*id).is_none()), "a monitor needs no record");
    sim.exit("monitor", 0);
    assert!(sim.executor.next_timer().is_none() && sim.executor.inherited.is_empty());
}

#[test]
fn an_inherited_agent_is_killed_at_its_timeout() {
    let mut sim = after_restart();
    sim.exec("r", "stop", 0, "");
    sim.advance(10_000);
    assert_eq!(sim.processes.values().map(|process| process.killed).collect::<Vec<_>>(), [Some(true)]);
    sim.exit("start", 1);
    assert_eq!(sim.running(), ["stop"]);
}

#[test]
fn a_new_controller_s_probe_waits_for_the_start_of_the_old_one() {
    for registers_anew in [false, true] {
        let mut sim = Simulation::ready();
        sim.exec("r", "start", 0, "");
        sim.executor.disconnect(ONE, sim.now());
        sim.connect(ONE, true);
        if registers_anew {
            sim.unregister("r");
        }
        sim.register("r");
        sim.exec("r", "monitor", 0, "");
        assert_eq!(sim.running(), ["start"]);
        sim.exit("start", 0);
        assert_eq!(sim.running(), ["monitor"]);
    }
}
