//! Keeps the programs of `respawn` and `failfast` running, and stops them one by one in reverse order.
//!
//! Two rules keep a crash from leaving anything behind:
//! - A process of an earlier run is ended before its program starts again.
//! - Pacemaker's resources outlive its daemons, and only a working pacemaker stops them. After an interruption, nothing is
//!   therefore stopped before corosync and pacemakerd have run for [`RECOVERY_TIME`].

use crate::action::{Action, Ending};
use crate::config::OnExit;
use core_types::Level;
use std::time::Duration;

/// The exit code with which a program asks not to be started again.
const FINAL_CODE: i32 = 100;
/// A program that ends sooner than this has failed to start.
const SHORT_LIFE: Duration = Duration::from_secs(30);
/// Number of such failures in a row after which a program is not started again.
const FAILURES_MAX: u32 = 10;
const RETRY_DELAY: Duration = Duration::from_secs(1);
/// Time between SIGTERM and SIGKILL.
const TERMINATE_TIMEOUT: Duration = Duration::from_secs(60);
/// Time in which pacemaker joins its peers or elects itself, and finds its resources.
const RECOVERY_TIME: Duration = Duration::from_secs(30);
const SIGTERM: i32 = 15;

/// What a program is to Heartbeat.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Role {
    /// ccm, or a program in ha.cf.
    Client,
    /// corosync.
    Corosync,
    /// pacemakerd. SIGTERM makes it stop its resources, which may take long. After SIGKILL, the next one adopts its daemons.
    Pacemaker,
}

/// A program to supervise.
#[derive(Clone, Debug)]
pub struct Program {
    /// Its name for the log.
    pub name: String,
    /// What follows its failure.
    pub on_exit: OnExit,
    /// What it is.
    pub role: Role,
    /// Whether an earlier run has left a process of it. Actions and the next exit then refer to that process.
    pub has_leftover: bool,
}

/// How a program has ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[allow(missing_docs, reason = "wait(2) defines them")]
pub enum ChildExit {
    Code(i32),
    Signal(i32),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum State {
    Stopped,
    Leftover,
    Due { at: Duration },
    Running { since: Duration },
    Terminating { kill_at: Option<Duration> },
}

#[derive(Debug)]
struct Child {
    program: Program,
    state: State,
    failures: u32,
}

impl Child {
    fn terminate(&self, index: usize, now: Duration, out: &mut Vec<Action>) -> State {
        out.push(Action::TerminateChild(index));
        State::Terminating { kill_at: (self.program.role == Role::Client).then_some(now + TERMINATE_TIMEOUT) }
    }
}

#[derive(Debug)]
pub(crate) struct Children {
    all: Vec<Child>,
    may_start: bool,
    must_stop: bool,
    /// Whether pacemaker may have resources that it does not know of.
    is_interrupted: bool,
}

impl Children {
    /// `has_crashed` is whether the previous run has ended without stopping its programs.
    pub(crate) fn new(programs: Vec<Program>, has_crashed: bool) -> Children {
        let is_interrupted =
            programs.iter().any(|program| program.role == Role::Pacemaker && (has_crashed || program.has_leftover));
        let child = |program: Program| {
            let state = if program.has_leftover { State::Leftover } else { State::Due { at: Duration::ZERO } };
            Child { program, state, failures: 0 }
        };
        Children { all: programs.into_iter().map(child).collect(), may_start: false, must_stop: false, is_interrupted }
    }

    pub(crate) fn start(&mut self) {
        self.may_start = true;
    }

    pub(crate) fn stop(&mut self, out: &mut Vec<Action>) {
        if !std::mem::replace(&mut self.must_stop, true) && self.is_interrupted {
            let seconds = RECOVERY_TIME.as_secs();
            let text =
                format!("Pacemaker was interrupted; it must run for {seconds} s before it can stop its resources");
            out.push(Action::Log(Level::Info, text));
        }
    }

    fn is_stopping(&self) -> bool {
        self.must_stop && !self.is_interrupted
    }

    /// Returns the states of corosync and pacemakerd.
    fn pacemaker_states(&self) -> impl Iterator<Item = State> {
        self.all.iter().filter(|child| child.program.role != Role::Client).map(|child| child.state)
    }

    /// Returns the end of an interruption; `None` if there is none, or if corosync or pacemakerd does not run.
    fn recovered_at(&self) -> Option<Duration> {
        let latest = self.pacemaker_states().try_fold(Duration::ZERO, |latest, state| match state {
            State::Running { since } => Some(latest.max(since)),
            _ => None,
        });
        latest.filter(|_| self.is_interrupted).map(|since| since + RECOVERY_TIME)
    }

    fn check_recovery(&mut self, now: Duration, out: &mut Vec<Action>) {
        if self.recovered_at().is_some_and(|at| at <= now) {
            self.is_interrupted = false;
        } else if self.must_stop && self.is_interrupted && self.pacemaker_states().any(|state| state == State::Stopped)
        {
            let text = "Pacemaker does not work, so its resources may keep running; stop them, or reboot this node";
            out.push(Action::Log(Level::Critical, text.to_owned()));
            self.is_interrupted = false;
        }
    }

    pub(crate) fn are_stopped(&self) -> bool {
        self.all.iter().all(|child| child.state == State::Stopped)
    }

    pub(crate) fn handle_exit(&mut self, index: usize, exit: ChildExit, now: Duration, out: &mut Vec<Action>) {
        let Some(child) = self.all.get(index) else { return };
        self.is_interrupted |= match (child.state, exit) {
            (State::Running { .. }, _) => child.program.role != Role::Client,
            (_, ChildExit::Signal(signal)) => child.program.role == Role::Pacemaker && signal != SIGTERM,
            _ => false,
        };
        let is_stopping = self.is_stopping();
        let child = &mut self.all[index];
        let before = std::mem::replace(&mut child.state, State::Stopped);
        let State::Running { since } = before else {
            if matches!(before, State::Terminating { .. }) && !is_stopping {
                child.state = State::Due { at: now };
            }
            return;
        };
        child.failures = if now < since + SHORT_LIFE { child.failures + 1 } else { 0 };
        let is_fatal = child.program.on_exit == OnExit::Reboot && exit != ChildExit::Code(0) && !self.must_stop;
        let consequence = if is_fatal {
            "rebooting because of failfast"
        } else if is_stopping || exit == ChildExit::Code(FINAL_CODE) {
            "it is not started again"
        } else if child.failures > FAILURES_MAX {
            "it is respawning too fast, and is not started again"
        } else {
            child.state = State::Due { at: now + RETRY_DELAY * child.failures.min(1) };
            "starting it again"
        };
        let cause = match exit {
            ChildExit::Code(code) => format!("exited with code {code}"),
            ChildExit::Signal(signal) => format!("was killed by signal {signal}"),
        };
        out.push(Action::Log(Level::Error, format!("{} {cause}; {consequence}", child.program.name)));
        out.extend(is_fatal.then_some(Action::End(Ending::Reboot)));
    }

    pub(crate) fn deadline(&self) -> Option<Duration> {
        let deadline = |child: &Child| match child.state {
            State::Due { at } => self.may_start.then_some(at),
            State::Terminating { kill_at } => kill_at,
            State::Stopped | State::Leftover | State::Running { .. } => None,
        };
        self.all.iter().filter_map(deadline).chain(self.recovered_at()).min()
    }

    pub(crate) fn tick(&mut self, now: Duration, out: &mut Vec<Action>) {
        self.check_recovery(now, out);
        let is_stopping = self.is_stopping();
        let last =
            self.all.iter().rposition(|child| matches!(child.state, State::Running { .. } | State::Terminating { .. }));
        for (index, child) in self.all.iter_mut().enumerate() {
            child.state = match child.state {
                State::Leftover => {
                    out.push(Action::Log(Level::Warning, format!("Ending {} of an earlier run", child.program.name)));
                    if child.program.role == Role::Pacemaker {
                        out.push(Action::KillChild(index));
                        State::Terminating { kill_at: None }
                    } else {
                        child.terminate(index, now, out)
                    }
                }
                State::Due { .. } if is_stopping => State::Stopped,
                State::Due { at } if self.may_start && at <= now => {
                    out.push(Action::Log(Level::Info, format!("Starting child client \"{}\"", child.program.name)));
                    out.push(Action::StartChild(index));
                    State::Running { since: now }
                }
                State::Running { .. } if is_stopping && last == Some(index) => child.terminate(index, now, out),
                State::Terminating { kill_at: Some(at) } if at <= now => {
                    out.push(Action::Log(
                        Level::Warning,
                        format!("Killing {}, which ignores SIGTERM", child.program.name),
                    ));
                    out.push(Action::KillChild(index));
                    State::Terminating { kill_at: None }
                }
                unchanged => unchanged,
            };
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn running(on_exit: OnExit) -> Children {
        let programs = [Role::Pacemaker, Role::Client].map(|role| Program {
            name: String::new(),
            on_exit,
            role,
            has_leftover: false,
        });
        let mut children = Children::new(programs.into(), false);
        children.start();
        assert_eq!(step(&mut children, None, 0), "[StartChild(0), StartChild(1)]");
        children
    }

    /// Lets the second program exit, runs the timers, and returns the actions without log lines.
    fn step(children: &mut Children, exit: Option<ChildExit>, seconds: u64) -> String {
        let (mut out, now) = (Vec::new(), Duration::from_secs(seconds));
        exit.into_iter().for_each(|exit| children.handle_exit(1, exit, now, &mut out));
        children.tick(now + RETRY_DELAY, &mut out);
        out.retain(|action| !matches!(action, Action::Log(..)));
        format!("{out:?}")
    }

    #[test]
    fn a_program_is_respawned_unless_it_declines_or_keeps_failing() {
        assert_eq!(step(&mut running(OnExit::Respawn), Some(ChildExit::Code(100)), 50), "[]");
        let mut children = running(OnExit::Respawn);
        let starts =
            (1..20).filter(|second| step(&mut children, Some(ChildExit::Code(1)), *second) == "[StartChild(1)]");
        assert_eq!(starts.count(), 10);
    }

    #[test]
    fn failfast_reboots_only_after_a_failure() {
        let mut children = running(OnExit::Reboot);
        assert_eq!(step(&mut children, Some(ChildExit::Code(0)), 1), "[StartChild(1)]");
        assert_eq!(step(&mut children, Some(ChildExit::Signal(11)), 2), "[End(Reboot)]");
    }

    #[test]
    fn programs_stop_in_reverse_order_and_pacemaker_is_never_killed() {
        let mut children = running(OnExit::Reboot);
        children.stop(&mut Vec::new());
        assert_eq!(step(&mut children, None, 1), "[TerminateChild(1)]");
        assert_eq!(step(&mut children, None, 61), "[KillChild(1)]");
        assert_eq!(step(&mut children, Some(ChildExit::Signal(9)), 62), "[TerminateChild(0)]");
        assert_eq!(step(&mut children, None, 3000), "[]");
    }

    #[test]
    fn a_stop_does_not_wait_for_a_pacemaker_that_is_not_started_again() {
        let (mut children, mut out) = (running(OnExit::Respawn), Vec::new());
        children.handle_exit(0, ChildExit::Code(FINAL_CODE), Duration::ZERO, &mut out);
        children.stop(&mut out);
        children.tick(Duration::ZERO, &mut out);
        assert!(matches!(out[..], [.., Action::Log(Level::Critical, _), Action::TerminateChild(1)]), "{out:?}");
    }
}
