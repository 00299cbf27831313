//! Tests mon, wd and pload on a fake host with controlled load, watchdog and time.

use core_corosync_config::map::Value;
use core_corosync_engine::monitor::{Mon, Pload, Wd};
use core_corosync_engine::service::{Guarantee, Request, Service};
use core_types::{NodeId, ServiceId};
use std::cell::Cell;
use std::rc::Rc;
use test_doubles::{FakeHost, FakeWatchdog, Shared};

const SECOND: u64 = 1_000_000_000;
const PROCESS: &str = "resources.process.7.";

/// Returns the host of a service. Only pload may send multicasts.
fn host(service: ServiceId) -> FakeHost {
    FakeHost::new(service, if service == ServiceId::Pload { &[Guarantee::Agreed] } else { &[] })
}

/// Returns a watchdog with a maximum timeout of `max` seconds.
fn watchdog(max: u32) -> Shared<FakeWatchdog> {
    Shared::new(FakeWatchdog { max, ..FakeWatchdog::default() })
}

/// Starts the service like the daemon: earlier map changes are not reported.
fn start(host: &mut FakeHost, service: &mut dyn Service) {
    service.start(host).unwrap();
    host.map.discard_changes();
}

fn set(host: &mut FakeHost, service: &mut dyn Service, key: &str, value: impl Into<Value>) {
    host.map.set(key, value).unwrap();
    host.deliver_map_changes(service);
}

/// Advances the time to `to` and fires all timers that expire.
fn run(host: &mut FakeHost, service: &mut dyn Service, to: u64) {
    while host.expire_next(service, to) {
        host.deliver_map_changes(service);
    }
    host.now = to;
}

fn text<'a>(host: &'a FakeHost, key: &str) -> Option<&'a str> {
    host.map.text(key)
}

#[test]
fn mon_does_not_measure_without_a_limit() {
    let (mut mon, mut host) = (Mon::new(|| Some(40), || Some(0.5)), host(ServiceId::Mon));
    start(&mut host, &mut mon);
    assert_eq!(text(&host, "resources.system.memory_used.state"), Some("stopped"));
    assert_eq!(host.map.u64("resources.system.load_15min.poll_period"), Some(3000));
    assert!(host.timers.is_empty());
}

#[test]
fn mon_reports_a_failure_above_the_limit() {
    let memory_used = Rc::new(Cell::new(40));
    let measured = memory_used.clone();
    let (mut mon, mut host) = (Mon::new(move || Some(measured.get()), || Some(1.5)), host(ServiceId::Mon));
    host.map.set("resources.system.memory_used.max", "80 percent").unwrap();
    host.map.set("resources.system.memory_used.poll_period", "500").unwrap();
    start(&mut host, &mut mon);
    assert_eq!(text(&host, "resources.system.memory_used.state"), Some("running"));
    assert_eq!(host.map.get("resources.system.memory_used.current"), Some(&Value::U32(40)));
    memory_used.set(81);
    run(&mut host, &mut mon, SECOND / 2);
    assert_eq!(text(&host, "resources.system.memory_used.state"), Some("failed"));
    assert_eq!(host.log.last().unwrap(), "Fsm:memory_used event \"failure\", state \"running\" --> \"failed\"");
    set(&mut host, &mut mon, "resources.system.memory_used.max", "90");
    assert_eq!(text(&host, "resources.system.memory_used.state"), Some("running"));
    set(&mut host, &mut mon, "resources.system.memory_used.max", "much");
    assert_eq!(text(&host, "resources.system.memory_used.state"), Some("stopped"));
    assert!(host.timers.is_empty());
}

#[test]
fn mon_refuses_poll_periods_out_of_range() {
    let (mut mon, mut host) = (Mon::new(|| None, || Some(1.5)), host(ServiceId::Mon));
    host.map.set("resources.system.load_15min.poll_period", "499").unwrap();
    host.map.set("resources.system.load_15min.max", "1.0").unwrap();
    start(&mut host, &mut mon);
    assert_eq!(host.log[0], "Could NOT use poll_period:499 ms for resource load_15min");
    assert_eq!(host.timers[&1], 3 * SECOND);
    assert_eq!(text(&host, "resources.system.load_15min.state"), Some("failed"));
    host.map.delete("resources.system.load_15min.max").unwrap();
    host.deliver_map_changes(&mut mon);
    assert!(host.log.iter().any(|line| line == "resource \"load_15min\" deleted from cmap!"));
}

fn add_process(host: &mut FakeHost, wd: &mut Wd, recovery: &str) {
    set(host, wd, &format!("{PROCESS}recovery"), recovery);
    set(host, wd, &format!("{PROCESS}poll_period"), 1000u64);
    set(host, wd, &format!("{PROCESS}state"), "stopped");
    set(host, wd, &format!("{PROCESS}state"), "running");
}

#[test]
fn wd_stops_the_keepalive_when_a_process_is_not_updated() {
    let watchdog = watchdog(60);
    let (mut wd, mut host) = (Wd::new(watchdog.clone()), host(ServiceId::Wd));
    host.map.set("resources.watchdog_device", "/dev/watchdog").unwrap();
    start(&mut host, &mut wd);
    assert_eq!(watchdog.borrow().seconds, 6);
    assert_eq!(host.timers[&0], 3 * SECOND);
    add_process(&mut host, &mut wd, "watchdog");
    set(&mut host, &mut wd, &format!("{PROCESS}last_updated"), SECOND / 2);
    run(&mut host, &mut wd, 2 * SECOND - 2);
    assert_eq!(host.log.last().unwrap(), "Fsm:7 event \"config_changed\", state \"stopped\" --> \"running\"");
    run(&mut host, &mut wd, 20 * SECOND);
    let line = "watchdog resource \"7\" failed!";
    assert_eq!(host.log.iter().filter(|found| *found == line).count(), 1);
    assert_eq!(host.log.last().unwrap(), "NOT tickling the watchdog!");
    assert_eq!(watchdog.borrow().kept, 0);
    assert!(host.timers.is_empty());
}

#[test]
fn wd_follows_a_longer_poll_period() {
    let watchdog = watchdog(60);
    let (mut wd, mut host) = (Wd::new(watchdog.clone()), host(ServiceId::Wd));
    host.map.set("resources.watchdog_device", "/dev/watchdog").unwrap();
    start(&mut host, &mut wd);
    add_process(&mut host, &mut wd, "watchdog");
    set(&mut host, &mut wd, &format!("{PROCESS}poll_period"), 5000u64);

    for second in [5, 10, 15, 19] {
        let updated = host.now.max(1);
        set(&mut host, &mut wd, &format!("{PROCESS}last_updated"), updated);
        run(&mut host, &mut wd, second * SECOND);
    }
    assert_eq!(watchdog.borrow().kept, 6);
}

#[test]
fn wd_keeps_the_watchdog_alive_while_a_process_is_updated() {
    let watchdog = watchdog(60);
    let (mut wd, mut host) = (Wd::new(watchdog.clone()), host(ServiceId::Wd));
    host.map.set("resources.watchdog_device", "/dev/watchdog").unwrap();
    start(&mut host, &mut wd);
    add_process(&mut host, &mut wd, "watchdog");
    for second in 1..20 {
        let updated = host.now.max(1);
        set(&mut host, &mut wd, &format!("{PROCESS}last_updated"), updated);
        run(&mut host, &mut wd, second * SECOND);
    }
    assert_eq!(watchdog.borrow().kept, 6);
    wd.stop(&mut host);
    assert!(!watchdog.borrow().open);
}

#[test]
fn wd_performs_the_recovery_action_and_removes_deleted_resources() {
    for (recovery, request) in [("reboot", Request::Reboot), ("shutdown", Request::PowerOff)] {
        let (mut wd, mut host) = (Wd::new(watchdog(0)), host(ServiceId::Wd));
        start(&mut host, &mut wd);
        add_process(&mut host, &mut wd, recovery);
        set(&mut host, &mut wd, &format!("{PROCESS}last_updated"), 1u64);
        set(&mut host, &mut wd, &format!("{PROCESS}state"), "failed");
        run(&mut host, &mut wd, SECOND);
        assert_eq!(host.requests, [request]);
        host.map.delete(&format!("{PROCESS}state")).unwrap();
        host.deliver_map_changes(&mut wd);
        assert_eq!(host.log.last().unwrap(), "resource \"7\" deleted from cmap!");
        run(&mut host, &mut wd, 60 * SECOND);
        assert_eq!(host.requests.len(), 1);
    }
}

#[test]
fn wd_does_not_report_a_stopped_resource_as_failed() {
    let (mut wd, mut host) = (Wd::new(watchdog(0)), host(ServiceId::Wd));
    start(&mut host, &mut wd);
    add_process(&mut host, &mut wd, "watchdog");
    host.map.delete(&format!("{PROCESS}recovery")).unwrap();
    host.deliver_map_changes(&mut wd);
    set(&mut host, &mut wd, &format!("{PROCESS}state"), "odd");
    assert_eq!(host.log.last().unwrap(), "Fsm:7 event \"config_changed\", state \"running\" --> \"stopped\"");
    run(&mut host, &mut wd, 60 * SECOND);
    assert!(!host.log.iter().any(|line| line.contains("failed!")));
}

#[test]
fn wd_refuses_timeouts_out_of_range() {
    let (mut wd, mut host) = (Wd::new(watchdog(30)), host(ServiceId::Wd));
    host.map.set("resources.watchdog_device", "/dev/watchdog").unwrap();
    host.map.set("resources.watchdog_timeout", 500u32).unwrap();
    start(&mut host, &mut wd);
    assert_eq!(host.map.u32("resources.watchdog_timeout"), Some(6));
    set(&mut host, &mut wd, "resources.watchdog_timeout", 1u32);
    assert_eq!(host.map.u32("resources.watchdog_timeout"), Some(6));
    set(&mut host, &mut wd, "resources.watchdog_timeout", 100u32);
    assert_eq!(host.log.last().unwrap(), "Could not change the Watchdog timeout from 6 to 100 seconds");
}

#[test]
fn wd_logs_the_reason_for_a_missing_device() {
    for (device, line) in [
        (None, "Watchdog not enabled by configuration"),
        (Some("off"), "Watchdog disabled by configuration"),
        (Some("/dev/cat"), "No watchdog /dev/cat, try modprobe <a watchdog>"),
    ] {
        let (mut wd, mut host) = (Wd::new(watchdog(0)), host(ServiceId::Wd));
        if let Some(device) = device {
            host.map.set("resources.watchdog_device", device).unwrap();
        }
        start(&mut host, &mut wd);
        assert!(host.log.iter().any(|found| found == line), "{:?}", host.log);
        assert_eq!(host.log.last().unwrap(), "no resources configured.");
    }
}

#[test]
fn wd_finds_resources_of_mon_at_start() {
    let (mut mon, mut wd, mut host) = (Mon::new(|| None, || None), Wd::new(watchdog(0)), host(ServiceId::Mon));
    start(&mut host, &mut mon);
    host.map.set("resources.system.memory_used.recovery", "watchdog").unwrap();
    host.service = ServiceId::Wd;
    start(&mut host, &mut wd);
    assert!(host.log.iter().any(|line| line == "resource load_15min missing a recovery key."));
    assert!(host.log.iter().any(|line| line.starts_with("Fsm:memory_used event")));
    assert_eq!(host.timers[&2], 6 * SECOND);
}

#[test]
fn pload_starts_only_after_the_full_confirmation() {
    let (mut pload, mut host) = (Pload::new(), host(ServiceId::Pload));
    set(&mut host, &mut pload, "pload.count", 5u32);
    set(&mut host, &mut pload, "pload.size", 300u32);
    set(&mut host, &mut pload, "pload.start", "yes");
    assert!(host.sent.is_empty());
    set(
        &mut host,
        &mut pload,
        "pload.start",
        "i_totally_understand_pload_will_crash_my_cluster_and_kill_corosync_on_exit",
    );
    assert_eq!(host.sent[0].1[16..], [5, 0, 0, 0, 44, 1, 0, 0]);
    host.deliver(&mut pload, NodeId(1));
    assert_eq!(host.sent.len(), 5);
    assert_eq!(host.sent[0].0, 1);
    assert_eq!(host.sent[0].1.len(), 300);
    host.now = SECOND;
    host.deliver(&mut pload, NodeId(1));
    assert_eq!(host.requests, [Request::Exit(99)]);
    assert!(host.log[1].starts_with("    5 Writes 300 bytes per write"), "{}", host.log[1]);
}

#[test]
fn pload_continues_when_totems_queue_has_room_again() {
    let (mut pload, mut host) = (Pload::new(), host(ServiceId::Pload));
    let start = [&[0; 16][..], &5000u32.to_ne_bytes(), &u32::MAX.to_ne_bytes()].concat();
    host.room = 3;
    pload.deliver(&mut host, 0, &start, NodeId(2), false);
    assert_eq!(host.sent.len(), 3);
    assert_eq!(host.sent[0].1.len(), 1024 * 1024);
    host.room = 5;
    run(&mut host, &mut pload, SECOND);
    assert_eq!(host.sent.len(), 5);
    pload.deliver(&mut host, 0, &start[..20], NodeId(2), false);
    pload.deliver(&mut host, 7, &[], NodeId(2), true);
}
