//! Tests of `monitor-on-exit`.

use super::*;

const PID_FILE: &str = "/run/r.pid";

impl Simulation {
    /// Requests a monitor of `r` with the setting, and lets its first run succeed.
    fn monitor_with(&mut self, setting: &str, interval: u32) {
        let resource = format!(
            "lrmd_rsc_id='r' lrmd_rsc_action='monitor' lrmd_rsc_interval='{interval}'>\
             <attributes CRM_meta_monitor_on_exit='{setting}'/></lrmd_rsc>"
        );
        self.request(ONE, "lrmd_rsc_exec", "", &resource);
        self.exit("monitor", 0);
    }

    /// Ends the service, and gives the executor no time.
    fn crash(&mut self) {
        if self.watches.remove("r").is_some() {
            self.executor.handle_service_exit("r", false, self.now());
            self.run_actions();
        }
        self.advance(0);
    }

    /// Returns the queue time and the execution time of the last result.
    fn last_times(&self) -> [&str; 2] {
        ["lrmd_queue_time", "lrmd_exec_time"].map(|name| value(&self.received.last().unwrap().1, name))
    }
}

fn watched() -> Simulation {
    let mut sim = Simulation::ready();
    sim.monitor_with(PID_FILE, 30_000);
    assert_eq!(sim.watches["r"], Service::PidFile(PID_FILE.to_owned()));
    sim
}

#[test]
fn an_exit_runs_the_monitor_at_once_and_the_agent_judges() {
    let mut sim = watched();
    sim.crash();
    sim.exit("monitor", 0);
    assert!(sim.watches.contains_key("r"), "a new process is watched");

    sim.advance(5000);
    sim.crash();
    sim.advance(70);
    sim.exit("monitor", 7);
    assert_eq!(sim.last_times(), ["1", "70"]);
    assert!(sim.watches.is_empty());

    sim.advance(30_000);
    sim.exit("monitor", 7);
    assert_eq!(sim.last_times(), ["0", "0"]);
}

#[test]
fn nothing_is_watched_without_a_path_unless_it_is_a_unit() {
    for setting in ["true", "false", "", "run/r.pid"] {
        let mut sim = Simulation::ready();
        sim.monitor_with(setting, 30_000);
        assert!(sim.watches.is_empty(), "{setting}");
    }
}

#[test]
fn an_exit_during_a_run_causes_another_one() {
    let mut sim = watched();
    sim.advance(30_000);
    sim.crash();
    sim.advance(40);
    sim.exit("monitor", 0);

    sim.advance(0);
    sim.exit("monitor", 7);
    assert_eq!(sim.last_times(), ["40", "0"]);
}

#[test]
fn a_restarting_service_causes_one_monitor_a_second_although_it_has_two() {
    let mut sim = watched();
    sim.monitor_with(PID_FILE, 20_000);

    let mut runs = 0;
    for _ in 0..1000 {
        sim.crash();
        while !sim.running().is_empty() {
            sim.exit("monitor", 0);
            runs += 1;
        }
        sim.advance(10);
    }
    assert_eq!(runs, 10);
}

#[test]
fn an_exit_during_a_change_is_ignored_and_the_watch_returns_unless_the_service_has_left() {
    for (action, returns) in
        [("reload", true), ("promote", true), ("demote", true), ("migrate_to", false), ("stop", false)]
    {
        let mut sim = watched();
        sim.exec("r", action, 0, "");
        sim.crash();
        sim.exit(action, 0);
        sim.advance(10_000);

        assert!(sim.running().is_empty(), "{action}");
        assert_eq!(sim.watches.contains_key("r"), returns, "{action}");
    }
}

#[test]
fn an_exit_during_a_notification_is_monitored_after_it() {
    let mut sim = watched();
    sim.exec("r", "notify", 0, "");
    sim.crash();
    sim.exit("notify", 0);
    assert_eq!(sim.running(), ["monitor"]);
}

#[test]
fn the_watch_ends_with_the_monitor_or_the_resource() {
    let mut sim = watched();
    sim.cancel("r", "monitor", 30_000);
    assert!(sim.watches.is_empty());

    sim.monitor_with(PID_FILE, 30_000);
    sim.unregister("r");
    assert!(sim.watches.is_empty());
    assert!(sim.executor.exit_watches.is_empty());
}

#[test]
fn a_wrong_pid_file_is_logged_once_and_tried_after_each_monitor() {
    let mut sim = watched();
    for _ in 0..3 {
        sim.watches.remove("r").unwrap();
        sim.executor.handle_watch_failure("r", "no such file");
        sim.advance(30_000);
        sim.exit("monitor", 0);
    }
    assert_eq!(sim.log.iter().filter(|line| line.ends_with("no such file")).count(), 1);
}

/// Sends the poke with which a controller announces its shutdown.
fn announce_stop(sim: &mut Simulation, from: ClientId) {
    let options = format!("lrmd_callopt='{}'", core_messages::executor::options::STOPPING);
    assert_eq!(sim.request(from, "lrmd_rsc_poke", &options, ""), Some(0));
}

#[test]
fn an_exit_during_the_controller_s_shutdown_waits_for_the_regular_monitor() {
    let mut sim = watched();
    announce_stop(&mut sim, ONE);
    sim.crash();
    sim.advance(29_999);
    assert!(sim.running().is_empty());

    sim.advance(1);
    sim.exit("monitor", 0);
    assert!(sim.watches.is_empty());
}

#[test]
fn a_shutdown_ends_with_its_controller_and_needs_privileges() {
    let mut sim = watched();
    sim.connect(OTHER, true);
    announce_stop(&mut sim, OTHER);
    sim.executor.disconnect(OTHER, sim.now());
    sim.connect(OTHER, false);
    announce_stop(&mut sim, OTHER);

    sim.crash();
    assert_eq!(sim.running(), ["monitor"]);
}

#[test]
fn an_exit_is_ignored_if_the_host_shuts_down_before_pacemaker() {
    let mut sim = watched();
    sim.executor.handle_service_exit("r", true, sim.now());
    sim.advance(29_999);
    assert!(sim.running().is_empty());
}

#[test]
fn an_exit_is_ignored_once_a_remote_node_was_asked_to_stop() {
    let executor = Executor::for_remote_node(core_types::Release::OLDEST, None);
    let mut sim = Simulation { executor, ..Simulation::new() };
    sim.executor.connect_remote(ONE, "controller".to_owned());
    sim.request(ONE, "register", "lrmd_protocol_version='1.1' lrmd_is_ipc_provider='true'", "");
    sim.register("r");
    sim.monitor_with(PID_FILE, 30_000);
    assert!(sim.watches.contains_key("r"));

    let now = sim.now().monotonic;
    sim.executor.relay().unwrap().handle_termination(now);
    sim.crash();
    assert!(sim.running().is_empty());
}

#[test]
fn a_setting_without_effect_is_logged_once() {
    for (setting, count) in [("run/r.pid", 1), ("ture", 1), ("true", 1), ("false", 0), ("", 0), (PID_FILE, 0)] {
        let mut sim = Simulation::ready();
        sim.monitor_with(setting, 30_000);
        sim.advance(30_000);
        sim.exit("monitor", 0);

        let lines = sim.log.iter().filter(|line| line.starts_with("monitor-on-exit has no effect on r"));
        assert_eq!(lines.count(), count, "{setting}");
    }
}
