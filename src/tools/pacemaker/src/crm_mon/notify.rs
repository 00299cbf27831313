//! Runs the user's program for results of operations and of fencing.

use crate::agents;
use core_agents::{ExecStatus, Invocation, ocf};
use core_cib_model::status::OperationEntry;
use core_messages::{
    cib::patchset_in,
    controller::TransitionKey,
    fencer::{Details, Event, errno},
};
use core_status::split_operation_key;
use core_types::{Level, Release};
use core_xml::Document;
use std::time::{Duration, Instant};
use sys_os::Syslog;
use sys_process::{Child, Input};

/// Maximum number of programs that run at once. Further results wait for one of them.
const RUNNING_MAX: usize = 64;
/// Age at which the oldest program is killed if a result waits for its place. Otherwise, programs have no timeout.
const TIMEOUT: Duration = Duration::from_secs(120);
/// Time between two looks for a free place.
const POLL_INTERVAL: Duration = Duration::from_millis(20);

/// Reports a failure that does not end the tool. In the background, only the system's log has a reader.
pub(super) fn warn(text: &str) {
    sys_os::print_error(format_args!("{text}\n"));
    Syslog::open(c"crm_mon", nix::libc::LOG_DAEMON).write(Level::Warning as u8, text);
}

pub(super) struct Notifier {
    program: String,
    recipient: Option<String>,
    release: Release,
    /// The programs that run, with the times of their starts.
    running: Vec<(Child, Instant)>,
}

impl Notifier {
    pub(super) fn new(program: String, recipient: Option<String>, release: Release) -> Notifier {
        Notifier { program, recipient, release, running: Vec::new() }
    }

    /// Reports the operations in a change of the CIB.
    pub(super) fn report_change(&mut self, notification: &Document) {
        let Some(patchset) = patchset_in(notification) else { return };
        for operation in OperationEntry::all_below(&patchset, patchset.root()) {
            self.report_operation(operation);
        }
    }

    fn report_operation(&mut self, operation: OperationEntry<'_>) -> Option<()> {
        let (resource, task, _) = split_operation_key(operation.key().or(operation.id())?)?;
        let code = operation.code()?;
        let status = operation.status()?;
        let expected = TransitionKey::parse_expected_code(operation.transition_key()?)?;
        let description = match ExecStatus::of(status) {
            ExecStatus::Done if code != expected => ocf::describe_in(self.release, code),
            // a probe that found nothing is no news
            ExecStatus::Done => (code != ocf::NOT_RUNNING).then_some("OK")?,
            other => other.name_in(self.release),
        };
        self.run(
            &[("node", operation.node()?), ("rsc", resource), ("task", task), ("desc", description)],
            [code, expected, status],
        );
        Some(())
    }

    pub(super) fn report_fencing(&mut self, end: &Details) {
        let texts = [
            ("node", end.target.as_deref().unwrap_or_default()),
            ("task", Event::Fence.name()),
            ("desc", &end.describe()),
        ];
        self.run(&texts, [-errno::of(&end.result.outcome).abs(), 0, 0]);
    }

    fn run(&mut self, texts: &[(&str, &str)], numbers: [i32; 3]) {
        self.make_room();
        let numbers = ["rc", "target_rc", "status"].into_iter().zip(numbers.map(|number| number.to_string()));
        let texts = texts
            .iter()
            .map(|(name, text)| (*name, (*text).to_owned()))
            .chain(self.recipient.clone().map(|text| ("recipient", text)));
        let environment = texts.chain(numbers).map(|(name, value)| (format!("CRM_notify_{name}"), value)).collect();
        match agents::start(&Invocation { environment, ..agents::program(&self.program, &[]) }, Input::Nothing) {
            Ok(child) => self.running.push((child, Instant::now())),
            Err(error) => warn(&format!("Could not run {}: {}", self.program, error.reason())),
        }
    }

    /// Forgets the programs that have ended.
    pub(super) fn reap(&mut self) {
        self.running.retain_mut(|(child, _)| matches!(child.wait(Some(Duration::ZERO)), Ok(None)));
    }

    /// Waits until another program may run.
    fn make_room(&mut self) {
        while self.running.len() >= RUNNING_MAX {
            self.reap();
            match self.running.first() {
                _ if self.running.len() < RUNNING_MAX => {}
                Some((_, began)) if began.elapsed() >= TIMEOUT => self.running.remove(0).0.kill_and_reap(),
                _ => std::thread::sleep(POLL_INTERVAL),
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_waiting_result_gets_a_slow_program_killed() {
        let mut notifier = Notifier::new(String::new(), None, Release::OLDEST);
        let long_ago = Instant::now().checked_sub(TIMEOUT).unwrap();
        for _ in 0..RUNNING_MAX {
            let child = agents::start(&agents::program("/bin/sleep", &["60"]), Input::Nothing).unwrap();
            notifier.running.push((child, long_ago));
        }

        notifier.reap();
        assert_eq!(notifier.running.len(), RUNNING_MAX);
        notifier.make_room();
        assert_eq!(notifier.running.len(), RUNNING_MAX - 1);

        notifier.running.into_iter().for_each(|(child, _)| child.kill_and_reap());
    }
}
