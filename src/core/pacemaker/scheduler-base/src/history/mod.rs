//! Records results of operations in a CIB (`lrm_rsc_op`), where the scheduler and users find them.
//!
//! Replaces `pcmk__create_history_xml()` in `lib/pacemaker/pcmk_sched_actions.c` (2.1.5). core/pacemaker/status reads the history.

mod agent;

pub use agent::AgentMetadata;

use core_agents::{ExecStatus, has_failed, ocf};
use core_cib_model::status::{OperationEntry, ResourceHistory, names};
use core_messages::controller::TransitionKey;
use core_status::{Task, digested_parameters, operation_key, parameters_digest};
use core_xml::{Document, Element, Escapes};
use std::collections::BTreeMap;

/// Origin of entries that repeat former results. A DC does not count their failures again.
pub const REPEATED: &str = "build_active_RAs";

/// Stands for a controller in the keys of transitions that no controller ran.
const NO_CONTROLLER: &str = "xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx";

/// What only the controller of a node knows about an operation.
#[derive(Clone, Copy, Debug)]
pub struct Run<'a> {
    /// The [`TransitionKey`] of the action. `None` if no transition caused it.
    pub transition: Option<&'a str>,
    /// Feature set of the current DC. Digests get the form that its scheduler computes.
    pub dc_feature_set: &'a str,
    /// Duration in milliseconds.
    pub execution: i32,
    /// Time in the executor's queue in milliseconds.
    pub queue: i32,
    /// The agent's meta-data, if the operation uses its parameters.
    pub agent: Option<&'a AgentMetadata>,
}

/// An operation with its result.
#[derive(Clone, Debug)]
pub struct Record<'a> {
    /// The resource's name in the history.
    pub rsc: &'a str,
    /// What was done.
    pub task: &'a Task,
    /// Interval in milliseconds.
    pub interval: u32,
    /// Whether and how the operation ended.
    pub status: ExecStatus,
    /// The exit code.
    pub code: i32,
    /// The exit code that means success.
    pub expected_code: i32,
    /// The reason of a failure.
    pub exit_reason: &'a str,
    /// The executor's number of the operation.
    pub call: i32,
    /// When the operation ran, or when its result changed, in seconds since 1970.
    pub time: i64,
    /// What the agent got, with meta-attributes. Without it, the scheduler cannot notice changes of the configuration.
    pub parameters: Option<&'a BTreeMap<String, String>>,
    /// The program or function that writes the record.
    pub origin: &'a str,
    /// Name of the node. Simulations of older releases leave it out.
    pub node: Option<&'a str>,
    /// `None` in simulations.
    pub run: Option<Run<'a>>,
}

impl Record<'_> {
    /// Returns whether the operation failed.
    #[must_use]
    pub fn has_failed(&self) -> bool {
        has_failed(self.status, self.code, self.expected_code)
    }

    /// Returns a parameter that the agent received. Returns `None` if it is missing, or if parameters are unknown.
    fn parameter(&self, name: &str) -> Option<&str> {
        self.parameters?.get(name).map(String::as_str)
    }

    /// Writes the record into a resource's history (`lrm_resource`). Replaces the record of an earlier operation of the same kind.
    pub fn write(&self, cib: &mut Document, history: Element) {
        // an agent that reloaded its parameters is as good as started
        let task = match self.task {
            Task::Reload | Task::ReloadAgent if self.status == ExecStatus::Done => &Task::Start,
            Task::Reload | Task::ReloadAgent => &Task::Monitor,
            task => task,
        };
        let key = operation_key(self.rsc, task.name(), self.interval);
        let last = operation_key(self.rsc, "last", 0);
        let failure = operation_key(self.rsc, "last_failure", 0);
        let entry = |id: String| Entry { record: self, task, key: &key, id };
        match task {
            Task::Notify => {
                let when = self.parameter("CRM_meta_notify_type").unwrap_or_default();
                let about = self.parameter("CRM_meta_notify_operation").unwrap_or_default();
                // failed notifications have no consequences
                let is_pending = self.status == ExecStatus::Pending;
                let (status, code) = if is_pending { (self.status, self.code) } else { (ExecStatus::Done, ocf::OK) };
                let record = Record { status, code, exit_reason: "", ..self.clone() };
                let id = format!("{}_{when}_notify_{about}_0", self.rsc);
                Entry { record: &record, task, key: &key, id }.write(cib, history, "");
            }
            // the next transition needs both ends of a migration
            Task::MigrateTo | Task::MigrateFrom => entry(key.clone()).write(cib, history, ""),
            // a failed reload leaves the last result, which has the resource's role
            _ if self.has_failed() && self.interval == 0 && task == self.task => {
                // what the agent says about its parameters is in one of the two entries
                let run = self.run.map(|run| Run { agent: None, ..run });
                let record = Record { run, ..self.clone() };
                Entry { record: &record, task, key: &key, id: failure }.write(cib, history, self.exit_reason);
                entry(last).write(cib, history, self.exit_reason);
            }
            _ if self.has_failed() => entry(failure).write(cib, history, self.exit_reason),
            _ if self.interval > 0 => entry(key.clone()).write(cib, history, ""),
            _ => entry(last).write(cib, history, ""),
        }
    }
}

/// An element of the history.
struct Entry<'a> {
    record: &'a Record<'a>,
    task: &'a Task,
    key: &'a str,
    id: String,
}

impl Entry<'_> {
    /// Creates or updates the `lrm_rsc_op` with this entry's id in `history`. Makes up a transition key if the record
    /// has none.
    fn write(&self, cib: &mut Document, history: Element, exit_reason: &str) {
        let record = self.record;
        let known = ResourceHistory::new(cib, history)
            .entries()
            .find(|entry| entry.id() == Some(&self.id))
            .map(OperationEntry::element);
        let entry = known.unwrap_or_else(|| cib.append_element(history, names::LRM_RSC_OP));
        let made_up = || {
            let (action, expected_code, controller) =
                (record.call.into(), record.expected_code, NO_CONTROLLER.to_owned());
            TransitionKey { action, transition: -1, expected_code, controller }.to_string()
        };
        let transition = record.run.and_then(|run| run.transition).map_or_else(made_up, str::to_owned);
        let times = record.run.map_or((0, 0), |run| (run.execution, run.queue));
        let status = (record.status as i32).to_string();
        let oldest = core_types::Release::OLDEST.feature_set().to_string();
        let (requester, dc) = (record.parameter("crm_feature_set"), record.run.map(|run| run.dc_feature_set));
        let number = |number: i64| number.to_string();
        for (name, value) in [
            ("id", self.id.as_str()),
            (names::OPERATION_KEY, self.key),
            (names::OPERATION, self.task.name()),
            (names::DEBUG_ORIGIN, record.origin),
            ("crm_feature_set", requester.or(dc).unwrap_or(&oldest)),
            (names::TRANSITION_KEY, &transition),
            (names::TRANSITION_MAGIC, &format!("{status}:{};{transition}", record.code)),
            (names::EXIT_REASON, exit_reason),
            (names::ON_NODE, record.node.unwrap_or_default()),
            (names::CALL_ID, &number(record.call.into())),
            (names::RC_CODE, &number(record.code.into())),
            (names::OP_STATUS, &status),
            (names::INTERVAL, &number(record.interval.into())),
            (names::LAST_RC_CHANGE, &number(record.time)),
            (names::EXEC_TIME, &number(times.0.into())),
            (names::QUEUE_TIME, &number(times.1.into())),
        ] {
            if name != names::ON_NODE || record.node.is_some() {
                cib.set_attribute(entry, name, value);
            }
        }
        if matches!(self.task, Task::MigrateTo | Task::MigrateFrom) {
            for name in [names::MIGRATE_SOURCE, names::MIGRATE_TARGET] {
                if let Some(node) = record.parameter(&format!("CRM_meta_{name}")) {
                    cib.set_attribute(entry, name, node);
                }
            }
        }
        if let Some(parameters) = record.parameters {
            let escapes = Escapes::of_feature_set(dc.or(requester).unwrap_or(&oldest));
            cib.set_attribute(entry, names::OP_DIGEST, &parameters_digest(&digested_parameters(parameters), escapes));
            let agent = record.run.and_then(|run| run.agent);
            for (name, value) in
                agent.map_or_default(|agent| agent.history_attributes(record.interval, parameters, escapes))
            {
                cib.set_attribute(entry, name, &value);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn record(task: &Task, interval: u32, code: i32) -> Record<'_> {
        Record {
            rsc: "web",
            task,
            interval,
            status: ExecStatus::Done,
            code,
            expected_code: 0,
            exit_reason: "broken",
            call: 1,
            time: 1_000_000,
            parameters: None,
            origin: "test",
            node: None,
            run: None,
        }
    }

    fn ids_after(records: &[(&str, u32, i32)]) -> Vec<String> {
        let mut cib = Document::new("lrm_resource");
        for (task, interval, code) in records {
            let history = cib.root();
            record(&Task::of(task), *interval, *code).write(&mut cib, history);
        }
        cib.elements(cib.root()).filter_map(|entry| cib.id(entry).map(str::to_owned)).collect()
    }

    #[test]
    fn a_history_has_the_last_result_of_each_kind() {
        let ids = ids_after(&[("start", 0, 0), ("monitor", 10_000, 0), ("stop", 0, 0), ("monitor", 10_000, 7)]);
        assert_eq!(ids, ["web_last_0", "web_monitor_10000", "web_last_failure_0"]);
    }

    #[test]
    fn a_failure_is_also_the_last_result() {
        assert_eq!(ids_after(&[("start", 0, 1)]), ["web_last_failure_0", "web_last_0"]);
        assert_eq!(ids_after(&[("migrate_to", 0, 1)]), ["web_migrate_to_0"]);
    }

    #[test]
    fn an_operation_that_could_not_run_has_failed_even_with_the_expected_code() {
        for status in [ExecStatus::NotConnected, ExecStatus::NoFenceDevice, ExecStatus::NoSecrets, ExecStatus::Invalid]
        {
            assert!(has_failed(status, 7, 7), "{status:?}");
        }
        assert!(!has_failed(ExecStatus::Done, 7, 7));
    }

    #[test]
    fn a_digest_has_the_form_of_the_current_dc_and_not_of_the_requester() {
        let parameters = [("text", "it's"), ("crm_feature_set", "3.16.1")];
        let parameters = parameters.map(|(name, value)| (name.to_owned(), value.to_owned())).into();
        let digest = |dc_feature_set| {
            let run = Run { transition: None, dc_feature_set, execution: 0, queue: 0, agent: None };
            let record = Record { parameters: Some(&parameters), run: Some(run), ..record(&Task::Start, 0, 0) };
            let mut cib = Document::new("lrm_resource");
            let history = cib.root();
            record.write(&mut cib, history);
            cib.attribute(cib.child(history, None).unwrap(), "op-digest").unwrap().to_owned()
        };
        let expected = |escapes| parameters_digest(&digested_parameters(&parameters), escapes).to_string();
        assert_eq!(["3.19.0", "3.20.0"].map(digest), [Escapes::Legacy, Escapes::Standard].map(expected));
        assert_ne!(digest("3.19.0"), digest("3.20.0"));
    }
}
