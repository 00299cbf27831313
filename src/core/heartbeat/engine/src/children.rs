//! Keeps the programs of `respawn` and `failfast` running, and stops them one by one in reverse order.

use crate::action::{Action, Ending};
use core_hb_config::OnExit;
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

/// A program to supervise.
#[derive(Clone, Debug)]
pub struct Program {
    /// Its name for the log.
    pub name: String,
    /// What follows its failure.
    pub on_exit: OnExit,
    /// Whether it belongs to pacemaker, which may need long to stop its resources and is never killed.
    pub is_pacemaker: bool,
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

#[derive(Debug)]
pub(crate) struct Children {
    all: Vec<Child>,
    is_stopping: bool,
}

impl Children {
    pub(crate) fn new(programs: Vec<Program>) -> Children {
        let all = programs.into_iter().map(|program| Child { program, state: State::Stopped, failures: 0 }).collect();
        Children { all, is_stopping: false }
    }

    pub(crate) fn start(&mut self, now: Duration) {
        self.all.iter_mut().for_each(|child| child.state = State::Due { at: now });
    }

    pub(crate) fn stop(&mut self) {
        self.is_stopping = true;
    }

    pub(crate) fn are_stopped(&self) -> bool {
        self.all.iter().all(|child| child.state == State::Stopped)
    }

    pub(crate) fn handle_exit(&mut self, index: usize, exit: ChildExit, now: Duration, out: &mut Vec<Action>) {
        let Some(child) = self.all.get_mut(index) else { return };
        let State::Running { since } = std::mem::replace(&mut child.state, State::Stopped) else { return };
        child.failures = if now < since + SHORT_LIFE { child.failures + 1 } else { 0 };
        let is_fatal = child.program.on_exit == OnExit::Reboot && exit != ChildExit::Code(0) && !self.is_stopping;
        let consequence = if is_fatal {
            "rebooting because of failfast"
        } else if self.is_stopping || exit == ChildExit::Code(FINAL_CODE) {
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
            State::Due { at } => Some(at),
            State::Terminating { kill_at } => kill_at,
            State::Stopped | State::Running { .. } => None,
        };
        self.all.iter().filter_map(deadline).min()
    }

    pub(crate) fn tick(&mut self, now: Duration, out: &mut Vec<Action>) {
        let last =
            self.all.iter().rposition(|child| matches!(child.state, State::Running { .. } | State::Terminating { .. }));
        for (index, child) in self.all.iter_mut().enumerate() {
            child.state = match child.state {
                State::Due { .. } if self.is_stopping => State::Stopped,
                State::Due { at } if at <= now => {
                    out.push(Action::Log(Level::Info, format!("Starting child client \"{}\"", child.program.name)));
                    out.push(Action::StartChild(index));
                    State::Running { since: now }
                }
                State::Running { .. } if self.is_stopping && last == Some(index) => {
                    out.push(Action::TerminateChild(index));
                    State::Terminating { kill_at: (!child.program.is_pacemaker).then_some(now + TERMINATE_TIMEOUT) }
                }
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
        let programs = [true, false].map(|is_pacemaker| Program { name: String::new(), on_exit, is_pacemaker });
        let mut children = Children::new(programs.into());
        children.start(Duration::ZERO);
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
        children.stop();
        assert_eq!(step(&mut children, None, 1), "[TerminateChild(1)]");
        assert_eq!(step(&mut children, None, 61), "[KillChild(1)]");
        assert_eq!(step(&mut children, Some(ChildExit::Signal(9)), 62), "[TerminateChild(0)]");
        assert_eq!(step(&mut children, None, 3000), "[]");
    }
}
