//! Runs the user's program for results of operations and of fencing.

use crate::agents;
use core_agents::{ExecStatus, Invocation, ocf};
use core_messages::{
    cib::patchset_in,
    controller::TransitionKey,
    fencer::{Details, Event, errno},
};
use core_status::split_operation_key;
use core_types::{Level, Release};
use core_xml::{Document, Element};
use std::time::{Duration, Instant};
use sys_os::Syslog;
use sys_process::{Child, Input};

/// Maximum number of programs that run at once. Further results wait for the oldest one.
const RUNNING_MAX: usize = 64;
/// Time after which a program is killed.
const TIMEOUT: Duration = Duration::from_secs(120);

/// Reports a failure that does not end the tool. In the background, only the system's log has a reader.
pub(super) fn warn(text: &str) {
    sys_os::print_error(format_args!("{text}\n"));
    Syslog::open(c"crm_mon", nix::libc::LOG_DAEMON).write(Level::Warning as u8, text);
}

pub(super) struct Notifier {
    program: String,
    recipient: Option<String>,
    release: Release,
    /// The programs that run, with their deadlines.
    running: Vec<(Child, Instant)>,
}

impl Notifier {
    pub(super) fn new(program: String, recipient: Option<String>, release: Release) -> Notifier {
        Notifier { program, recipient, release, running: Vec::new() }
    }

    /// Reports the operations in a change of the CIB.
    pub(super) fn report_change(&mut self, notification: &Document) {
        let Some(patchset) = patchset_in(notification) else { return };
        for operation in patchset.walk(patchset.root()).nodes().filter(|node| patchset.is_named(*node, "lrm_rsc_op")) {
            self.report_operation(&patchset, operation);
        }
    }

    fn report_operation(&mut self, patchset: &Document, operation: Element) -> Option<()> {
        let field = |name| patchset.attribute(operation, name);
        let (resource, task, _) = split_operation_key(field("operation_key").or(field("id"))?)?;
        let (code, status) = (patchset.integer(operation, "rc-code")?, patchset.integer(operation, "op-status")?);
        let expected = TransitionKey::parse_expected_code(field("transition-key")?)?;
        let description = match ExecStatus::of(status) {
            ExecStatus::Done if code != expected => ocf::describe_in(self.release, code),
            // a probe that found nothing is no news
            ExecStatus::Done => Some("OK").filter(|_| code != ocf::NOT_RUNNING)?,
            other => other.name_in(self.release),
        };
        self.run(
            &[("node", field("on_node")?), ("rsc", resource), ("task", task), ("desc", description)],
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
        if self.running.len() >= RUNNING_MAX {
            self.reap(TIMEOUT);
        }
        let numbers = ["rc", "target_rc", "status"].into_iter().zip(numbers.map(|number| number.to_string()));
        let texts = texts
            .iter()
            .map(|(name, text)| (*name, (*text).to_owned()))
            .chain(self.recipient.clone().map(|text| ("recipient", text)));
        let environment = texts.chain(numbers).map(|(name, value)| (format!("CRM_notify_{name}"), value)).collect();
        match agents::start(&Invocation { environment, ..agents::program(&self.program, &[]) }, Input::Nothing) {
            Ok(child) => self.running.push((child, Instant::now() + TIMEOUT)),
            Err(error) => warn(&format!("Could not run {}: {}", self.program, error.reason())),
        }
    }

    /// Forgets the programs that have ended, and kills those that are late. Waits for the oldest one, for at most `time`.
    pub(super) fn reap(&mut self, mut time: Duration) {
        for (mut child, deadline) in std::mem::take(&mut self.running) {
            match child.wait(Some(deadline.saturating_duration_since(Instant::now()).min(std::mem::take(&mut time)))) {
                Ok(Some(_)) => {}
                Ok(None) if Instant::now() < deadline => self.running.push((child, deadline)),
                _ => child.kill_and_reap(),
            }
        }
    }
}
