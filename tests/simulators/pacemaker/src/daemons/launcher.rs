//! `pacemakerd`, and the service manager that starts it.

use super::fencer::process_id;
use crate::{
    Cluster,
    events::{Event, Input},
    mutation::Mutation,
    part::Part,
};
use core_messages::exit;
use core_pacemaker_daemon::launcher::{
    Action, CHECK_TIMEOUT, DAEMONS, Launcher, Liveness, Now, ProcessExit, Settings, Signal,
};
use std::time::Duration;

/// Time after which the service manager starts a daemon again that was killed.
const SERVICE_RESTART: (u64, u64) = (1000, 1000);

impl Cluster {
    /// Starts the process of a daemon, which begins to work after a delay in milliseconds.
    pub(crate) fn spawn(&mut self, node: usize, part: Part, delay: (u64, u64), is_respawned: bool) {
        self.nodes[node].spawned.insert(part);
        let delay = self.random_delay(delay);
        self.queue.add(delay, Event::Start { node, part, life: self.nodes[node].life(part), is_respawned });
    }

    /// Starts `pacemakerd`, or the executor of a remote node.
    pub(crate) fn start_pacemaker(&mut self, node: usize) {
        let own = &mut self.nodes[node];
        own.is_stopped = false;
        own.is_stopping = false;
        let part = own.main_part();
        self.spawn(node, part, (5, 50), false);

        // A stopped cluster has forgotten which members have left resources running, so known-bugs.md demands that they start, too.
        if part == Part::Launcher && self.members().iter().all(|member| !member.is_running(Part::Cib)) {
            for other in 0..self.members().len() {
                if !self.nodes[other].resources.is_empty() {
                    self.resume_pacemaker(other);
                }
            }
        }
    }

    /// Asks `pacemakerd` or the executor of a remote node to stop, if it runs.
    pub(crate) fn request_stop(&mut self, node: usize) {
        let part = self.nodes[node].main_part();
        if self.nodes[node].is_running(part) {
            self.trace(&format!("a user stops pacemaker on {}", self.nodes[node].name));
            self.nodes[node].is_stopping = true;
            self.queue_input(None, node, part, Duration::ZERO, Input::Stop);

            if let Some(limit) = self.configuration().time_option("shutdown-escalation") {
                self.queue.add(limit, Event::Escalation(node, self.nodes[node].boots));
            }
        }
    }

    /// Tells the judge if a member's controller has not stopped within `shutdown-escalation`.
    pub(crate) fn record_escalation(&mut self, node: usize, boots: u64) {
        let own = &self.nodes[node];
        if own.boots == boots && own.is_stopping && own.spawned.contains(&Part::Controller) {
            self.judge.record_escalation(own.host);
        }
    }

    /// Asks the executor of a remote node to stop, if it runs. The host is then away for `time`.
    pub(crate) fn request_reboot(&mut self, node: usize, time: Duration) {
        if self.nodes[node].is_running(Part::Executor) && !self.nodes[node].is_stopping {
            self.nodes[node].reboot_time = Some(time);
            self.request_stop(node);
        }
    }

    /// Starts the launcher, which adopts the daemons that run.
    pub(super) fn start_launcher(&mut self, node: usize) {
        let mut launcher = Launcher::new(Settings::default(), self.now(node));
        let own = &mut self.nodes[node];
        for daemon in DAEMONS.into_iter().filter(|daemon| own.spawned.contains(&Part::of(*daemon))) {
            launcher.adopt(daemon, process_id(Part::of(daemon), own.life(Part::of(daemon))));
        }
        own.launcher = Some(launcher);
        self.drive_launcher(node, |launcher, _| launcher.start());
    }

    /// Reports the end of a daemon to whoever starts it again.
    pub(super) fn report_exit(&mut self, node: usize, part: Part, exit: ProcessExit) {
        if let Some(time) = self.nodes[node].reboot_time {
            self.cut_power(node);
            self.queue.add(time, Event::Boot(node));
        } else if self.nodes[node].is_remote() && matches!(exit, ProcessExit::Code(_)) {
            self.nodes[node].is_stopped = true;
        } else if part == self.nodes[node].main_part() {
            self.nodes[node].is_stopping = false;
            self.spawn(node, part, SERVICE_RESTART, false);
        } else {
            let delay = self.random_delay((0, 2));
            self.queue_input(None, node, Part::Launcher, delay, Input::Exited(part, exit));
        }
    }

    /// Passes a timer, a signal, the end of a daemon or the result of a check to the launcher.
    pub(super) fn handle_launcher_input(&mut self, node: usize, input: Input) {
        match input {
            Input::Tick(_) => self.drive_launcher(node, Launcher::tick),
            Input::Stop => self.drive_launcher(node, Launcher::stop),
            Input::Exited(part, exit) => {
                let (Some(daemon), has_cluster) = (part.daemon(), self.network.is_up(node)) else { return };
                self.drive_launcher(node, |launcher, now| launcher.handle_exit(daemon, &exit, has_cluster, now));
            }
            Input::Unanswered(part, life) if self.nodes[node].life(part) == life => self.report_check(node, part),
            _ => {}
        }
    }

    /// Reports to the launcher whether a daemon serves its socket now.
    fn report_check(&mut self, node: usize, part: Part) {
        let Some(daemon) = part.daemon() else { return };
        let liveness = if self.nodes[node].is_serving(part) { Liveness::Serves } else { Liveness::Silent };
        self.drive_launcher(node, |launcher, now| launcher.handle_check(daemon, liveness, now));
    }

    /// Calls `act` on the launcher, if it runs. Then carries out its actions and sets its timer.
    fn drive_launcher(&mut self, node: usize, act: impl FnOnce(&mut Launcher, Now)) {
        let now = self.now(node);
        let Some(launcher) = &mut self.nodes[node].launcher else { return };
        act(launcher, now);
        let (actions, deadline, is_restarting) =
            (launcher.take_actions(), launcher.deadline(), launcher.is_restarting());
        self.set_timer(node, Part::Launcher, Some(deadline));
        for action in actions {
            self.carry_out_for_launcher(node, action, is_restarting);
        }
    }

    /// Carries out an action of the launcher. `is_restarting` says whether a daemon replaces one that has ended.
    fn carry_out_for_launcher(&mut self, node: usize, action: Action, is_restarting: bool) {
        match action {
            Action::Start(_) if is_restarting && self.has_mutation(Mutation::NoRestart) => {}
            Action::Start(daemon) => {
                let part = Part::of(daemon);
                self.spawn(node, part, if is_restarting { (5, 60) } else { (50, 200) }, is_restarting);
                let pid = process_id(part, self.nodes[node].life(part));
                self.drive_launcher(node, |launcher, now| launcher.handle_start(daemon, Some(pid), now));
            }
            Action::Signal(daemon, Signal::Terminate) if self.nodes[node].is_running(Part::of(daemon)) => {
                self.queue_input(None, node, Part::of(daemon), Duration::ZERO, Input::Stop);
            }
            Action::Signal(daemon, _) => self.kill_daemon(node, Part::of(daemon)),
            Action::Check(daemon) if self.nodes[node].frozen.contains_key(&Part::of(daemon)) => {
                let input = Input::Unanswered(Part::of(daemon), self.nodes[node].life(Part::of(daemon)));
                let life = self.nodes[node].life(Part::Launcher);
                self.queue.add(CHECK_TIMEOUT, Event::Input(node, Part::Launcher, life, input));
            }
            Action::Check(daemon) => self.report_check(node, Part::of(daemon)),
            Action::StopCorosync => self.kill_corosync(node),
            Action::Reset(_) => self.reset(node),
            Action::Exit(code) => self.finish_stop(node, code),
            Action::Log(line) => self.log(node, Part::Launcher, &line),
            // no other process serves a daemon's socket
            Action::Adopt(..) => {}
        }
    }

    /// Ends the launcher with an exit code. A busy user who has stopped it starts it again within 20 s.
    fn finish_stop(&mut self, node: usize, code: u8) {
        let own = &mut self.nodes[node];
        if own.launcher.is_none() {
            return;
        }
        own.end(Part::Launcher);
        own.is_stopped = true;
        own.expected.record_node_left();
        self.trace(&format!("pacemaker ends on {} with status {code}", self.nodes[node].name));
        if code == exit::OK && self.has_busy_users {
            let delay = self.random_delay((1000, 20_000));
            self.queue.add(delay, Event::Resume(node, self.nodes[node].boots));
        }
    }
}
