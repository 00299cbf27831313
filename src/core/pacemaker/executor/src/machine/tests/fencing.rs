//! Tests of fence devices with a simulated fencer.

use super::*;
use core_agents::{ExecStatus, Outcome};
use core_messages::fencer::{self, Call, Options, Request};

fn device() -> Simulation {
    let mut sim = Simulation::new();
    sim.connect(ONE, true);
    let resource = "lrmd_rsc_id=\"f\" lrmd_class=\"stonith\" lrmd_type=\"fence_x\"/>";
    assert_eq!(sim.request(ONE, "lrmd_rsc_register", "", resource), Some(0));
    sim.notices(ONE);
    sim
}

fn monitor(timeout: i32) -> Call {
    let request = Request::Execute { device: "f".into(), action: "monitor".into(), target: None };
    Call { request, options: Options::empty(), timeout }
}

/// Answers the oldest request.
fn answer(sim: &mut Simulation, code: i32, status: i32) {
    let (id, _) = sim.fence_requests.remove(0);
    let reason = Some(if code == 0 { "OK" } else { "why" }.to_owned());
    sim.executor.handle_fencer_result(id, Outcome { code, status: ExecStatus::of(status), reason }, sim.now());
    sim.run_actions();
}

fn start(sim: &mut Simulation) {
    sim.exec("f", "start", 0, "lrmd_timeout=\"20000\"");
    let device = fencer::Device { id: "f".into(), agent: "fence_x".into(), ..fencer::Device::default() };
    assert_eq!(sim.fence_requests[0].1.request, Request::AddDevice(device));
    answer(sim, 0, 0);
    assert_eq!(sim.fence_requests[0].1, monitor(20));
    sim.notices(ONE);
    answer(sim, 0, 0);
}

#[test]
fn devices_are_started_once_they_are_registered_and_work() {
    let mut sim = device();
    let probe = |sim: &mut Simulation| {
        sim.exec("f", "monitor", 0, "");
        sim.notices(ONE).remove(1).split_once(' ').unwrap().1.split_once(' ').unwrap().1.to_owned()
    };
    assert_eq!(probe(&mut sim), "7 4");
    start(&mut sim);
    assert_eq!(sim.notices(ONE), ["start 4 0 0"]);
    assert_eq!(probe(&mut sim), "0 0");
    sim.exec("f", "stop", 0, "");
    assert_eq!(sim.fence_requests[0].1.request, Request::RemoveDevice("f".into()));
    answer(&mut sim, 0, 0);
    assert_eq!(value(&sim.received.last().unwrap().1, "lrmd_rsc_exit_reason"), "OK");
    assert_eq!(sim.notices(ONE), ["reply 6", "stop 6 0 0"]);
    assert_eq!(probe(&mut sim), "7 4");
    assert!(sim.processes.is_empty());
}

#[test]
fn fencer_results_are_converted_to_resource_results() {
    for (step, code, status, expected) in [
        (0, 1, 10, "5 4"),
        (0, 1, 8, "1 4"),
        (1, 1, 2, "1 2"),
        (1, 1, 3, "3 3"),
        (1, 5, 7, "1 7"),
        (1, 1, 10, "5 4"),
        (1, 1, 11, "1 11"),
        (1, 1, 99, "1 4"),
    ] {
        let mut sim = device();
        sim.exec("f", "start", 0, "");
        if step == 1 {
            answer(&mut sim, 0, 0);
        }
        answer(&mut sim, code, status);
        assert_eq!(sim.notices(ONE).last().unwrap(), &format!("start 3 {expected}"));
    }
    let mut sim = device();
    sim.exec("f", "promote", 0, "");
    assert_eq!(sim.notices(ONE).last().unwrap(), "promote 3 1 4");
}

#[test]
fn recurring_monitors_of_a_device_wait_for_its_other_operations() {
    let mut sim = device();
    sim.exec("f", "monitor", 1000, "");
    answer(&mut sim, 0, 0);
    sim.exec("f", "start", 0, "");
    sim.advance(1500);
    assert_eq!(sim.fence_requests.len(), 1, "the monitor waits for the start");
    answer(&mut sim, 0, 0);
    answer(&mut sim, 0, 0);
    assert_eq!(sim.fence_requests[0].1, monitor(0));
    sim.notices(ONE);
    assert_eq!(sim.cancel("f", "monitor", 1000), 0);
    assert_eq!(sim.notices(ONE), ["reply 0"], "the fencer is still working on it");
    answer(&mut sim, 0, 0);
    assert_eq!(sim.notices(ONE), ["monitor 3 0 1"]);
    sim.advance(5000);
    assert!(sim.fence_requests.is_empty());
    sim.exec("f", "monitor", 1000, "");
    answer(&mut sim, 0, 0);
    sim.notices(ONE);
    assert_eq!(sim.cancel("f", "monitor", 1000), 0);
    assert_eq!(sim.notices(ONE), ["monitor 6 0 1", "reply 0"]);
}

#[test]
fn a_device_that_was_lost_with_the_fencer_has_failed() {
    let mut sim = device();
    start(&mut sim);
    sim.executor.fencer_lost(sim.now());
    sim.exec("f", "monitor", 0, "");
    assert_eq!(sim.notices(ONE).last().unwrap(), "monitor 4 1 4");
    sim.exec("f", "monitor", 0, "");
    assert_eq!(sim.notices(ONE).last().unwrap(), "monitor 5 7 4", "it fails only once");
}

#[test]
fn without_a_fencer_all_operations_but_stops_fail_until_the_next_start() {
    let mut sim = device();
    start(&mut sim);
    sim.exec("f", "monitor", 1000, "");
    sim.exec("f", "stop", 0, "");
    sim.exec("f", "start", 0, "");
    sim.notices(ONE);
    sim.executor.fencer_lost(sim.now());
    sim.run_actions();
    // the stop cancels the recurring monitor while the fencer is working on it
    assert_eq!(sim.notices(ONE), ["monitor 4 1 1", "stop 5 0 0", "start 6 1 4"]);
    sim.fence_requests.clear();
    sim.exec("f", "monitor", 0, "");
    assert_eq!(sim.notices(ONE).last().unwrap(), "monitor 7 7 4", "it has stopped");
    sim.exec("f", "monitor", 1000, "");
    answer(&mut sim, 0, 0);
    sim.executor.fencer_lost(sim.now());
    sim.run_actions();
    assert_eq!(sim.notices(ONE).last().unwrap(), "monitor 8 1 4");
    sim.advance(1000);
    assert_eq!(sim.fence_requests.len(), 1, "the monitor still recurs");
    sim.unregister("f");
    answer(&mut sim, 0, 0);
    assert!(sim.executor.operations.is_empty());
}

#[test]
fn a_device_does_not_fail_behind_a_slow_fencing() {
    for (action, interval) in [("start", 0), ("monitor", 1000)] {
        let mut sim = device();
        let call = sim.exec("f", action, interval, "lrmd_timeout=\"20000\"");
        sim.received.clear();
        sim.advance(600_000);
        while !sim.fence_requests.is_empty() {
            answer(&mut sim, 0, 0);
        }
        assert_eq!(sim.notices(ONE), [format!("{action} {call} 0 0")]);
    }
}

#[test]
fn a_stop_waits_for_a_busy_device_no_longer_than_its_own_timeout() {
    for earlier in [&[("monitor", 1000)][..], &[("start", 0)], &[("monitor", 1000), ("start", 0)]] {
        let mut sim = device();
        start(&mut sim);
        for (action, interval) in earlier {
            sim.exec("f", action, *interval, "lrmd_timeout=\"60000\"");
        }
        let call = sim.exec("f", "stop", 0, "lrmd_timeout=\"20000\"");
        let is_removing = |sim: &Simulation| {
            sim.fence_requests.iter().any(|(_, call)| call.request == Request::RemoveDevice("f".into()))
        };

        sim.advance(19_000);
        assert!(!is_removing(&sim), "{earlier:?}");
        sim.advance(1_001);
        assert!(is_removing(&sim), "{earlier:?}");

        // The late answers for the earlier operations are ignored.
        sim.notices(ONE);
        while !sim.fence_requests.is_empty() {
            answer(&mut sim, 0, 0);
        }
        assert_eq!(sim.notices(ONE), [format!("stop {call} 0 0")]);
    }
}
