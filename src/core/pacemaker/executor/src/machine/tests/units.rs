//! Tests of systemd units with a simulated systemd.

use super::*;
use core_agents::{Class, Override, UnitAnswer, UnitCall};

fn simulation(class: &str) -> Simulation {
    simulation_of("2.1.5", class)
}

fn simulation_of(release: &str, class: &str) -> Simulation {
    let mut sim = Simulation { executor: Executor::new(release.parse().unwrap()), ..Simulation::new() };
    sim.connect(ONE, true);
    let resource = format!("lrmd_rsc_id=\"u\" lrmd_class=\"{class}\" lrmd_type=\"web\"/>");
    assert_eq!(sim.request(ONE, "lrmd_rsc_register", "", &resource), Some(0));
    sim.received.clear();
    sim
}

/// Answers the oldest call to systemd and returns it.
fn answer(sim: &mut Simulation, answer: UnitAnswer) -> (Option<Override>, UnitCall) {
    let (id, question) = sim.unit_questions.remove(0);
    assert_eq!(question.unit, "web");
    sim.executor.handle_systemd_reply(id, Ok(answer), sim.now());
    sim.run_actions();
    (question.change, question.call)
}

fn answer_load(sim: &mut Simulation) {
    let call = answer(sim, UnitAnswer::Path("/u".to_owned()));
    assert_eq!(call, (None, UnitCall::Load("web.service".to_owned())));
}

/// Answers the calls that begin a start or stop.
fn answer_begin(sim: &mut Simulation, call: (Option<Override>, UnitCall)) {
    answer_load(sim);
    assert_eq!(answer(sim, UnitAnswer::Path("/job".to_owned())), call);
}

/// Answers the calls that check the unit after the job of a start or stop has ended.
fn answer_state_after_job(sim: &mut Simulation, state: &str) {
    answer_load(sim);
    assert_eq!(answer(sim, UnitAnswer::Path("/".to_owned())), (None, UnitCall::Job("/u".to_owned())));
    let call = answer(sim, UnitAnswer::Text(state.to_owned()));
    assert_eq!(call, (None, UnitCall::Property("/u".to_owned(), "ActiveState")));
}

/// Answers the calls that check the unit while the job is open.
fn answer_state_during_job(sim: &mut Simulation) {
    answer_load(sim);
    assert_eq!(answer(sim, UnitAnswer::Path("/job".to_owned())), (None, UnitCall::Job("/u".to_owned())));
}

fn end_job(sim: &mut Simulation, job: &str) {
    sim.executor.job_removed(job, sim.now());
    sim.run_actions();
}

/// Answers the calls that check the unit.
fn answer_state(sim: &mut Simulation, state: &str) {
    answer_load(sim);
    let call = answer(sim, UnitAnswer::Text(state.to_owned()));
    assert_eq!(call, (None, UnitCall::Property("/u".to_owned(), "ActiveState")));
}

fn start() -> (Option<Override>, UnitCall) {
    (Some(Override::Write), UnitCall::Start("web.service".to_owned()))
}

fn stop() -> (Option<Override>, UnitCall) {
    (Some(Override::Remove), UnitCall::Stop("web.service".to_owned()))
}

const TIME: &str = "lrmd_timeout=\"10000\"";

#[test]
fn a_start_ends_with_its_job_regardless_of_the_earlier_state() {
    let mut sim = simulation_of("3.0.1", "systemd");
    let begin = sim.millis;
    sim.exec("u", "start", 0, TIME);
    answer_begin(&mut sim, start());
    for _ in 0..3 {
        // the unit is inactive because it waits for another one
        sim.advance(1000);
        answer_state_during_job(&mut sim);
    }
    end_job(&mut sim, "/other");
    assert!(sim.unit_questions.is_empty());
    end_job(&mut sim, "/job");
    answer_state_after_job(&mut sim, "active");
    assert_eq!(sim.notices(ONE).last().unwrap(), "start 3 0 0");
    assert_eq!(sim.millis - begin, 3000, "immediately");
    // every user of the bus can send this signal
    sim.exec("u", "stop", 0, TIME);
    answer_begin(&mut sim, stop());
    end_job(&mut sim, "/job");
    answer_state_during_job(&mut sim);
    end_job(&mut sim, "/job");
    answer_state_after_job(&mut sim, "inactive");
    assert_eq!(sim.notices(ONE).last().unwrap(), "stop 4 0 0");
    assert!(sim.executor.next_timer().is_none() && sim.executor.operations.is_empty());
}

#[test]
fn another_client_s_probe_does_not_overtake_a_start() {
    let mut sim = simulation("systemd");
    sim.exec("u", "start", 0, TIME);
    answer_begin(&mut sim, start());
    sim.connect(OTHER, true);
    sim.exec_as(OTHER, "", "u", "monitor", 0, TIME);
    sim.advance(1000);
    answer_state_during_job(&mut sim);
    assert!(sim.unit_questions.is_empty());
    sim.advance(1000);
    answer_state_after_job(&mut sim, "active");
    answer_state(&mut sim, "active");
    assert!(sim.notices(ONE).ends_with(&["start 3 0 0".to_owned(), "monitor 5 0 0".to_owned()]));
}

/// Returns an executor whose predecessor has died just as it gave systemd a start with a timeout of 60 s. A probe with a shorter
/// timeout has been requested since.
fn after_death_during_start() -> Simulation {
    let mut old = simulation("systemd");
    old.exec("u", "start", 0, "lrmd_timeout=\"60000\"");
    answer_load(&mut old);
    let work = old.executor.work(old.unit_questions[0].0).expect("a record before the reply");

    let mut sim = simulation("systemd");
    sim.executor.inherit(work, sim.now());
    sim.exec("u", "monitor", 0, TIME);
    sim
}

#[test]
fn a_probe_waits_for_the_job_of_an_earlier_executor() {
    for (state, expected) in [("active", "monitor 3 0 0"), ("failed", "monitor 3 7 0")] {
        let mut sim = after_death_during_start();
        for _ in 0..50 {
            sim.advance(1000);
            answer_state_during_job(&mut sim);
        }
        sim.advance(1000);
        answer_state_after_job(&mut sim, state);
        answer_state_after_job(&mut sim, state);
        assert_eq!(sim.notices(ONE), ["reply 3", expected]);
        assert!(sim.executor.next_timer().is_none());
        assert!(sim.executor.inherited.is_empty());
    }
}

#[test]
fn a_job_that_outlasts_its_timeout_fails_the_probe_and_an_operation_that_joins_it() {
    let mut sim = after_death_during_start();
    for _ in 0..80 {
        sim.advance(1000);
        if !sim.unit_questions.is_empty() {
            answer_state_during_job(&mut sim);
        }
    }
    assert_eq!(sim.notices(ONE), ["reply 3", "monitor 3 1 2"]);

    sim.exec("u", "start", 0, TIME);
    answer_begin(&mut sim, start());
    assert_eq!(sim.notices(ONE).last().unwrap(), "start 4 1 2");
}

#[test]
fn a_start_is_monitored_until_the_unit_is_active() {
    let mut sim = simulation("systemd");
    sim.exec("u", "start", 0, TIME);
    answer_begin(&mut sim, start());
    assert!(sim.unit_questions.is_empty());
    sim.advance(1000);
    answer_state_after_job(&mut sim, "activating");
    assert!(sim.unit_questions.is_empty());
    sim.advance(1000);
    answer_state(&mut sim, "active");
    assert_eq!(sim.notices(ONE).last().unwrap(), "start 3 0 0");
    assert!(sim.log.iter().any(|line| line.contains("u systemd start is now complete (elapsed=2000ms")));
    // a unit that is not active in the end
    sim.exec("u", "start", 0, TIME);
    answer_begin(&mut sim, start());
    sim.advance(1000);
    answer_state_after_job(&mut sim, "failed");
    assert_eq!(sim.notices(ONE).last().unwrap(), "start 4 1 0");
    assert!(sim.executor.next_timer().is_none() && sim.executor.operations.is_empty());
}

#[test]
fn a_stop_ends_when_the_unit_is_inactive() {
    let mut sim = simulation("systemd");
    sim.exec("u", "stop", 0, TIME);
    answer_begin(&mut sim, stop());
    for state in ["active", "deactivating", "inactive"] {
        sim.advance(1000);
        answer_state(&mut sim, state);
    }
    assert_eq!(sim.notices(ONE).last().unwrap(), "stop 3 0 0");
}

#[test]
fn a_probe_waits_for_the_job_of_its_unit() {
    let mut sim = simulation("systemd");
    sim.exec("u", "start", 0, TIME);
    sim.exec("u", "monitor", 0, TIME);
    answer_begin(&mut sim, start());
    assert!(sim.unit_questions.is_empty());
    sim.advance(1000);
    answer_state_after_job(&mut sim, "active");
    assert_eq!(sim.notices(ONE).last().unwrap(), "start 3 0 0");
    answer_state(&mut sim, "active");
    assert_eq!(sim.notices(ONE).last().unwrap(), "monitor 4 0 0");
}

#[test]
fn a_start_that_does_not_end_times_out() {
    let mut sim = simulation("systemd");
    sim.exec("u", "start", 0, TIME);
    answer_begin(&mut sim, start());
    let mut checks = 0;
    while !sim.executor.operations.is_empty() {
        sim.advance(100);
        if !sim.unit_questions.is_empty() {
            answer_state_during_job(&mut sim);
            checks += 1;
        }
    }
    assert!(sim.millis < 10_000 + 10_100 && checks > 8, "{} {checks}", sim.millis);
    assert_eq!(sim.notices(ONE).last().unwrap(), "start 3 1 2");
}

#[test]
fn operations_time_out_if_systemd_does_not_reply() {
    let mut sim = simulation("systemd");
    sim.exec("u", "monitor", 0, TIME);
    answer_load(&mut sim);
    sim.advance(14_999);
    assert_eq!(sim.unit_questions.len(), 1);
    sim.advance(1);
    assert!(sim.unit_questions.is_empty());
    assert_eq!(sim.notices(ONE).last().unwrap(), "monitor 3 1 2");
}

#[test]
fn calls_are_repeated_while_systemd_restarts() {
    let mut sim = simulation("systemd");
    sim.exec("u", "monitor", 0, "lrmd_timeout=\"40000\"");
    // systemd is disconnected from the bus for a while
    for _ in 0..3 {
        let away = UnitAnswer::Refused("org.freedesktop.DBus.Error.NoReply".to_owned(), "gone".to_owned());
        answer(&mut sim, away);
        assert!(sim.unit_questions.is_empty());
        sim.advance(1000);
    }
    answer_state(&mut sim, "active");
    assert_eq!(sim.notices(ONE).last().unwrap(), "monitor 3 0 0");
    // systemd stays disconnected
    sim.exec("u", "monitor", 0, TIME);
    for _ in 0..15 {
        answer(&mut sim, UnitAnswer::Refused("org.freedesktop.DBus.Error.ServiceUnknown".to_owned(), String::new()));
        sim.advance(1000);
    }
    assert_eq!(sim.notices(ONE).last().unwrap(), "monitor 4 1 2");
}

#[test]
fn recurring_monitors_are_repeated_and_cancelled() {
    let mut sim = simulation("systemd");
    sim.exec("u", "monitor", 5000, TIME);
    answer_state(&mut sim, "active");
    sim.advance(5000);
    answer_state(&mut sim, "inactive");
    sim.advance(5000);
    answer_load(&mut sim);
    assert_eq!(sim.cancel("u", "monitor", 5000), 0);
    assert!(sim.unit_questions.is_empty() && sim.executor.operations.is_empty() && sim.executor.run_queues.is_empty());
    let notices: Vec<String> = sim.notices(ONE).into_iter().filter(|line| line.starts_with("monitor")).collect();
    assert_eq!(notices, ["monitor 3 0 0", "monitor 3 7 0", "monitor 3 193 1"]);
}

#[test]
fn services_use_the_class_that_was_found() {
    let find = |class: Option<Class>| {
        let mut sim = simulation("service");
        sim.exec("u", "start", 0, TIME);
        let (id, kind) = sim.class_requests.pop().unwrap();
        assert_eq!(kind, "web");
        sim.executor.handle_service_class(id, class, sim.now());
        sim.run_actions();
        (sim.running().len(), sim.unit_questions.len())
    };
    assert_eq!(find(Some(Class::Lsb)), (1, 0));
    assert_eq!(find(None), (1, 0));
    assert_eq!(find(Some(Class::Systemd)), (0, 1));
}

#[test]
fn a_start_of_a_removed_resource_ends_with_its_last_result() {
    let mut sim = simulation("systemd");
    sim.exec("u", "start", 0, TIME);
    answer_load(&mut sim);
    sim.unregister("u");
    assert_eq!(answer(&mut sim, UnitAnswer::Path("/job".to_owned())), start());
    assert_eq!(sim.notices(ONE).last().unwrap(), "start 3 0 0 deleted");
    assert!(sim.executor.operations.is_empty() && sim.executor.run_queues.is_empty());
}

#[test]
fn a_unit_that_dies_just_after_its_job_fails_its_start_in_releases_that_pause() {
    for (release, pauses) in [("2.1.5", true), ("2.1.9", true), ("2.1.10", false), ("3.0.0", true), ("3.0.1", false)] {
        let mut sim = simulation_of(release, "systemd");
        sim.exec("u", "start", 0, "lrmd_timeout='100000'");
        answer_begin(&mut sim, start());
        end_job(&mut sim, "/job");
        sim.advance(1999);
        assert_eq!(sim.unit_questions.is_empty(), pauses, "{release}");

        sim.advance(1);
        answer_state_after_job(&mut sim, "failed");
        assert_eq!(sim.notices(ONE).last().unwrap(), "start 3 1 0");
    }
}

#[test]
fn the_stop_of_a_crashed_unit_does_not_wait_for_its_job_in_releases_that_pause() {
    let mut sim = simulation("systemd");
    sim.exec("u", "stop", 0, TIME);
    answer_begin(&mut sim, stop());
    sim.advance(1000);

    answer_state(&mut sim, "failed");
    assert_eq!(sim.notices(ONE).last().unwrap(), "stop 3 0 0");
}

#[test]
fn a_paused_systemd_gets_each_call_once() {
    let mut sim = simulation("systemd");
    sim.exec("u", "monitor", 0, "lrmd_timeout='100000'");
    let sent = std::mem::take(&mut sim.unit_questions);
    sim.advance(99_000);
    assert_eq!(sim.unit_questions, []);

    sim.unit_questions = sent;
    answer_state(&mut sim, "active");
    assert_eq!(sim.notices(ONE).last().unwrap(), "monitor 3 0 0");
}

/// Runs a monitor with a timeout of 10 s for some seconds, on a unit whose `state` depends on the second. Returns each change of
/// the result with its second.
fn watch_unit(release: &str, interval: u32, seconds: u32, state: impl Fn(u32) -> &'static str) -> Vec<String> {
    watch_unit_with_limit(release, interval, seconds, &UnitAnswer::Time(Duration::from_secs(90)), state)
}

/// Does the same as [`watch_unit`]. `limit` is systemd's answer about the unit's start timeout.
fn watch_unit_with_limit(
    release: &str,
    interval: u32,
    seconds: u32,
    limit: &UnitAnswer,
    state: impl Fn(u32) -> &'static str,
) -> Vec<String> {
    let mut sim = simulation_of(release, "systemd");
    sim.exec("u", "monitor", interval, "lrmd_timeout='10000'");
    sim.received.clear();

    let mut results = Vec::new();
    for second in 0..seconds {
        if !sim.unit_questions.is_empty() {
            answer_state(&mut sim, state(second));
        }
        if !sim.unit_questions.is_empty() {
            assert_eq!(answer(&mut sim, limit.clone()), (None, UnitCall::StartTimeout("/u".to_owned())));
        }
        results.extend(sim.notices(ONE).into_iter().map(|notice| (second, notice.replace("monitor 3 ", ""))));
        sim.advance(1000);
    }
    results.dedup_by(|later, earlier| later.1 == earlier.1);
    results.into_iter().map(|(second, result)| format!("{second}s: {result}")).collect()
}

#[test]
fn a_unit_that_hangs_in_a_transition_fails_once_after_the_monitor_s_timeout() {
    for release in ["2.1.5", "3.0.0", "3.0.1"] {
        for state in ["activating", "deactivating"] {
            for interval in [2000, 60_000] {
                let results = watch_unit(release, interval, 200, |_| state);
                assert_eq!(results, ["0s: 193 -1", "10s: 1 2"], "{release} {state} {interval}");
            }
        }
    }
}

#[test]
fn brief_restarts_and_long_reloads_fail_no_monitor() {
    let restart = |second| ["deactivating", "inactive", "activating", "active"][(second as usize % 63).min(3)];
    assert_eq!(watch_unit("2.1.5", 60_000, 70, restart), ["0s: 193 -1", "3s: 0 0", "63s: 193 -1", "66s: 0 0"]);
    assert_eq!(watch_unit("2.1.5", 2000, 70, |_| "reloading"), ["0s: 0 0"]);
}

#[test]
fn a_reload_that_outlasts_systemd_s_limit_fails_once_after_the_monitor_s_timeout() {
    let unknown = UnitAnswer::Refused("org.freedesktop.DBus.Error.UnknownInterface".to_owned(), String::new());
    for interval in [2000, 60_000] {
        assert_eq!(watch_unit("2.1.5", interval, 300, |_| "reloading"), ["0s: 0 0", "100s: 1 2"]);
        for limit in [&UnitAnswer::Nothing, &unknown] {
            let results = watch_unit_with_limit("2.1.5", interval, 300, limit, |_| "reloading");
            assert_eq!(results, ["0s: 0 0", "10s: 1 2"]);
        }
    }
}

#[test]
fn separate_reloads_and_a_reload_after_a_restart_fail_no_monitor() {
    let each_run = |second| if second % 62 < 2 { "reloading" } else { "active" };
    assert_eq!(watch_unit_with_limit("2.1.5", 60_000, 300, &UnitAnswer::Nothing, each_run), ["0s: 0 0"]);

    let after_restart = |second| if second < 8 { "activating" } else { "reloading" };
    assert_eq!(watch_unit("2.1.5", 2000, 70, after_restart), ["0s: 193 -1", "8s: 0 0"]);
}

#[test]
fn a_unit_that_dies_of_its_reload_is_reported_at_once() {
    let crash = |second| if second < 3 { "reloading" } else { "failed" };
    assert_eq!(watch_unit("2.1.5", 60_000, 70, crash), ["0s: 0 0", "3s: 7 0"]);
}

#[test]
fn a_unit_that_stops_is_reported_by_the_next_regular_run_at_the_latest() {
    let stop = |second| if second == 0 { "deactivating" } else { "failed" };
    assert_eq!(watch_unit("2.1.5", 4000, 70, stop), ["0s: 193 -1", "4s: 7 0"]);
    assert_eq!(watch_unit("2.1.5", 60_000, 70, stop), ["0s: 193 -1", "10s: 7 0"]);
}

#[test]
fn a_probe_waits_for_a_unit_in_a_transition() {
    for release in ["2.1.5", "3.0.1"] {
        let mut sim = simulation_of(release, "systemd");
        sim.exec("u", "monitor", 0, TIME);
        answer_state(&mut sim, "activating");
        sim.advance(1000);
        answer_state(&mut sim, "active");
        assert_eq!(sim.notices(ONE), ["reply 3", "monitor 3 0 0"]);
    }
}

#[test]
fn a_monitored_unit_is_watched_if_the_setting_is_true() {
    for (setting, expected) in [("true", Some(Service::Unit("web".to_owned()))), ("false", None)] {
        let mut sim = simulation("systemd");
        let monitor = format!(
            "lrmd_rsc_id='u' lrmd_rsc_action='monitor' lrmd_rsc_interval='60000'>\
             <attributes CRM_meta_monitor_on_exit='{setting}'/></lrmd_rsc>"
        );
        sim.request(ONE, "lrmd_rsc_exec", "", &monitor);
        answer_load(&mut sim);
        answer(&mut sim, UnitAnswer::Text("active".to_owned()));
        assert_eq!(sim.watches.remove("u"), expected);
    }
}
