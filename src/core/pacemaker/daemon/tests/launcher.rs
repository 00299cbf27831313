//! Tests of pacemakerd's decisions with simulated processes and a virtual clock.

use core_pacemaker_daemon::launcher::{
    Action, CHECK_TIMEOUT, DAEMONS, Daemon, Launcher, Liveness, Now, ProcessExit, Settings, Signal, State,
};
use std::collections::BTreeMap;
use std::time::Duration;

/// Pacemakerd with processes that end only when a test says so.
struct Node {
    launcher: Launcher,
    seconds: u64,
    running: BTreeMap<Daemon, u32>,
    next_pid: u32,
    /// Everything that is not about processes.
    others: Vec<Action>,
    signals: Vec<(Daemon, Signal)>,
    has_cluster: bool,
    /// Daemons that were told that they ran before.
    restarted: Vec<Daemon>,
    /// Daemons whose checks time out.
    frozen: Vec<Daemon>,
    /// Checks that will time out, with the time.
    open_checks: Vec<(Duration, Daemon)>,
    /// Seconds that the time of day is ahead of `seconds`.
    clock: u64,
}

impl Node {
    fn new(settings: Settings) -> Node {
        let now = Now::default();
        Node {
            launcher: Launcher::new(settings, now),
            seconds: 0,
            running: BTreeMap::new(),
            next_pid: 100,
            others: Vec::new(),
            signals: Vec::new(),
            has_cluster: true,
            restarted: Vec::new(),
            frozen: Vec::new(),
            open_checks: Vec::new(),
            clock: 0,
        }
    }

    fn running(settings: Settings) -> Node {
        let mut node = Node::new(settings);
        node.launcher.start();
        node.run();
        node
    }

    fn now(&self) -> Now {
        Now::new(Duration::from_secs(self.seconds), Duration::from_secs(self.seconds + self.clock))
    }

    fn ping(&mut self, from: &str, pid: u32) -> (State, u64) {
        self.launcher.ping(from, pid, self.now())
    }

    fn run(&mut self) {
        let now = self.now();
        loop {
            let actions = self.launcher.take_actions();
            if actions.is_empty() {
                break;
            }
            for action in actions {
                match action {
                    Action::Start(daemon) => {
                        self.next_pid += 1;
                        self.restarted.extend(self.launcher.is_restarting().then_some(daemon));
                        assert_eq!(self.running.insert(daemon, self.next_pid), None, "{daemon:?} runs twice");
                        self.launcher.handle_start(daemon, Some(self.next_pid), now);
                    }
                    Action::Signal(daemon, signal) => self.signals.push((daemon, signal)),
                    Action::Check(daemon) if self.frozen.contains(&daemon) => {
                        self.open_checks.push((now.monotonic + CHECK_TIMEOUT, daemon));
                    }
                    Action::Check(daemon) if self.running.contains_key(&daemon) => {
                        self.launcher.handle_check(daemon, Liveness::Serves, now);
                    }
                    Action::Check(daemon) => self.launcher.handle_check(daemon, Liveness::Silent, now),
                    Action::Log(_) => {}
                    other => self.others.push(other),
                }
            }
        }
    }

    fn end(&mut self, daemon: Daemon, ending: &ProcessExit) {
        self.running.remove(&daemon).expect("it runs");
        self.launcher.handle_exit(daemon, ending, self.has_cluster, self.now());
        self.run();
    }

    fn stop(&mut self) {
        self.launcher.stop(self.now());
        self.run();
    }

    /// Lets time pass, a second at a time.
    fn wait(&mut self, seconds: u64) {
        for _ in 0..seconds {
            self.seconds += 1;
            assert!(self.launcher.deadline() > Duration::from_secs(self.seconds - 1));
            let now = self.now();
            for (_, daemon) in self.open_checks.extract_if(.., |(until, _)| *until <= now.monotonic) {
                self.launcher.handle_check(daemon, Liveness::Silent, now);
            }
            self.launcher.tick(now);
            self.run();
        }
    }
}

#[test]
fn daemons_that_run_already_are_not_started() {
    let mut node = Node::new(Settings::default());
    node.launcher.adopt(Daemon::Execd, 7);
    node.running.insert(Daemon::Execd, 7);
    node.launcher.start();
    node.run();
    assert_eq!(node.running.keys().copied().collect::<Vec<_>>(), DAEMONS);
    assert_eq!(node.running[&Daemon::Execd], 7);
    assert!(node.restarted.contains(&Daemon::Controld), "it has ended together with the former pacemakerd");
    assert_eq!(node.ping("crmadmin", 1).0, State::Running);
}

#[test]
fn a_new_pacemakerd_needs_to_start_nothing() {
    let mut node = Node::new(Settings::default());
    for (pid, daemon) in (1..).zip(DAEMONS) {
        node.launcher.adopt(daemon, pid);
        node.running.insert(daemon, pid);
    }
    node.launcher.start();
    node.run();
    assert_eq!(node.ping("crmadmin", 1).0, State::Running);
    node.end(Daemon::Attrd, &ProcessExit::Unknown);
    assert_eq!(node.restarted, [Daemon::Attrd]);
}

#[test]
fn a_daemon_is_started_again_until_the_limit() {
    let mut node = Node::running(Settings::default());
    for _ in 0..100 {
        node.end(Daemon::Attrd, &ProcessExit::Signal(9, "Killed".to_owned()));
        assert!(node.running.contains_key(&Daemon::Attrd));
    }
    node.end(Daemon::Attrd, &ProcessExit::Code(0));
    assert!(!node.running.contains_key(&Daemon::Attrd));
    assert_eq!(node.running.len(), 5, "the others run on");
    assert_eq!(node.others.len(), 0, "the others run on");
}

#[test]
fn daemons_of_the_cluster_wait_for_corosync() {
    let mut node = Node::running(Settings::default());
    node.has_cluster = false;
    for daemon in [Daemon::Based, Daemon::Schedulerd] {
        node.end(daemon, &ProcessExit::Code(102));
    }
    assert!(!node.running.contains_key(&Daemon::Based) && node.running.contains_key(&Daemon::Schedulerd));
    node.has_cluster = true;
    node.launcher.cluster_returned();
    node.run();
    assert_eq!(node.running.len(), DAEMONS.len());
}

#[test]
fn daemons_stop_one_by_one_in_reverse_order() {
    let mut node = Node::running(Settings::default());
    node.stop();
    for daemon in DAEMONS.into_iter().rev() {
        assert_eq!(node.signals.pop(), Some((daemon, Signal::Terminate)));
        assert_eq!(node.signals, [], "the others must serve it");
        node.end(daemon, &ProcessExit::Code(0));
    }
    assert_eq!(node.others, [Action::Exit(0)]);
}

#[test]
fn during_a_stop_daemons_are_started_again_until_the_controller_has_ended() {
    let mut node = Node::running(Settings::default());
    node.stop();
    node.end(Daemon::Attrd, &ProcessExit::Code(1));
    assert_eq!(node.restarted, [Daemon::Attrd]);
    node.end(Daemon::Controld, &ProcessExit::Code(0));
    node.end(Daemon::Fenced, &ProcessExit::Code(1));
    assert_eq!(node.restarted, [Daemon::Attrd]);
    assert_eq!(node.signals, [(Daemon::Controld, Signal::Terminate), (Daemon::Schedulerd, Signal::Terminate)]);
}

#[test]
fn a_controller_that_fails_during_a_stop_is_started_and_stopped_again_five_times() {
    let mut node = Node::running(Settings::default());
    node.stop();
    for _ in 0..6 {
        node.end(Daemon::Controld, &ProcessExit::Code(1));
        node.wait(10);
    }
    assert_eq!(node.restarted, [Daemon::Controld; 5]);
    assert_eq!(node.signals[..6], [(Daemon::Controld, Signal::Terminate); 6]);
    assert_eq!(node.signals[6..], [(Daemon::Schedulerd, Signal::Terminate)]);
}

#[test]
fn only_the_controller_may_stop_for_more_than_three_minutes() {
    let mut node = Node::running(Settings::default());
    node.stop();
    node.wait(1000);
    assert_eq!(node.signals, [(Daemon::Controld, Signal::Terminate)]);
    node.end(Daemon::Controld, &ProcessExit::Code(0));
    node.wait(179);
    assert_eq!(node.signals.len(), 2);
    node.wait(2);
    assert_eq!(node.signals[2..], [(Daemon::Schedulerd, Signal::Fault)]);
}

#[test]
fn a_fatal_error_keeps_the_node_down() {
    let mut node = Node::running(Settings::default());
    node.end(Daemon::Fenced, &ProcessExit::Code(100));
    for daemon in DAEMONS.into_iter().rev().filter(|daemon| *daemon != Daemon::Fenced) {
        node.end(daemon, &ProcessExit::Code(0));
    }
    assert_eq!(node.others, [Action::StopCorosync, Action::Exit(100)]);
}

#[test]
fn only_requests_and_settings_reset_the_host() {
    let resets = |node: &Node| node.others.iter().filter(|action| matches!(action, Action::Reset(_))).count();
    let mut node = Node::running(Settings::default());
    node.end(Daemon::Based, &ProcessExit::Code(1));
    assert_eq!(resets(&node), 0);
    node.end(Daemon::Controld, &ProcessExit::Code(101));
    assert_eq!(resets(&node), 1);
    let mut node = Node::running(Settings { fail_fast: true, ..Settings::default() });
    node.end(Daemon::Based, &ProcessExit::Code(1));
    assert_eq!(resets(&node), 1);
    let mut node = Node::running(Settings { fail_fast: true, ..Settings::default() });
    node.stop();
    node.end(Daemon::Controld, &ProcessExit::Code(0));
    assert_eq!(resets(&node), 0, "ends during the stop are expected");
}

#[test]
fn a_daemon_that_serves_nobody_is_killed() {
    let mut node = Node::running(Settings::default());
    for _ in 0..4 {
        node.launcher.handle_check(Daemon::Based, Liveness::Silent, node.now());
    }
    node.launcher.handle_check(Daemon::Based, Liveness::Serves, node.now());
    for _ in 0..4 {
        node.launcher.handle_check(Daemon::Based, Liveness::Silent, node.now());
        node.run();
    }
    assert_eq!(node.signals, [], "successes start the count again");
    node.launcher.handle_check(Daemon::Based, Liveness::Silent, node.now());
    node.run();
    assert_eq!(node.signals, [(Daemon::Based, Signal::Kill)]);
}

#[test]
fn a_frozen_daemon_is_killed_but_no_sooner_than_by_the_reference() {
    // the reference needs at least 30 s for one daemon, and 50 s if the whole host is slow
    for (frozen, spared, killed) in [(vec![Daemon::Controld], 30, 37), (DAEMONS.to_vec(), 50, 62)] {
        for phase in 0..6 {
            let mut node = Node::running(Settings::default());
            node.wait(phase);
            node.frozen.clone_from(&frozen);
            for _ in 0..spared {
                node.wait(1);
                assert!(node.ping("sbd", 1).1 + 2 >= node.seconds, "a busy daemon does not reset the host");
            }
            assert_eq!(node.signals, []);
            node.wait(killed - spared);
            assert!(
                node.signals.first().is_some_and(|(daemon, signal)| frozen.contains(daemon) && *signal == Signal::Kill)
            );
        }
    }
}

#[test]
fn a_killed_daemon_that_waits_for_its_disk_does_not_reset_the_node() {
    let mut node = Node::running(Settings::default());
    node.frozen.push(Daemon::Based);
    node.wait(100);
    assert!(node.ping("sbd", 1).1 >= 97);
}

#[test]
fn a_step_of_the_clock_does_not_age_the_sign_of_life() {
    let mut node = Node::running(Settings::default());
    node.wait(5);
    node.clock = 3600;
    assert_eq!(node.ping("sbd", 1).1, 3605);
}

#[test]
fn clients_learn_when_a_check_last_succeeded() {
    let mut node = Node::running(Settings::default());
    node.wait(20);
    assert_eq!(node.ping("crm_mon", 1), (State::Running, 20));
}

#[test]
fn start_and_end_wait_for_sbd() {
    let mut node = Node::running(Settings { has_sbd: true, waits_for_sbd: true, fail_fast: false });
    node.ping("crmadmin", 1);
    node.run();
    assert!(node.running.is_empty());
    assert_eq!(node.ping("sbd:pcmk", 2).0, State::WaitsForSbd);
    node.run();
    assert_eq!(node.running.len(), DAEMONS.len());
    assert_eq!(node.restarted, [], "they start for the first time");
    node.stop();
    for daemon in DAEMONS.into_iter().rev() {
        node.end(daemon, &ProcessExit::Code(0));
    }
    node.launcher.client_left(2);
    node.run();
    assert_eq!(node.others, [], "sbd has not asked again");
    assert_eq!(node.ping("sbd:pcmk", 2).0, State::Stopped);
    node.launcher.client_left(2);
    node.run();
    assert_eq!(node.others, [Action::Exit(0)]);
}

#[test]
fn a_stop_before_the_start_waits_for_sbd_without_spinning() {
    let mut node = Node::running(Settings { has_sbd: true, waits_for_sbd: true, fail_fast: false });
    node.stop();
    node.wait(100);
    assert!(node.launcher.deadline() > node.now().monotonic);
    assert_eq!(node.others, []);
}
