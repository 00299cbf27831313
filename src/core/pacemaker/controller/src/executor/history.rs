//! The histories of resources: what the CIB should say about them.

use super::metadata::Metadata;
use crate::{
    cib::{append, append_history},
    context::Context,
    operation::{Agent, Finished, Operation},
    peers::Entry,
};
use core_agents::{ExecStatus, ocf};
use core_cib_model::status::{
    is_last_failure,
    names::{LRM_RESOURCE, NODE_STATE, STATUS, UNAME},
};
use core_scheduler_base::history::{Record, Run};
use core_status::Task;
use core_xml::{Document, Element};
use std::collections::BTreeMap;

/// The last results of a resource's operations.
#[derive(Clone, Debug, Default)]
pub(super) struct History {
    pub(super) agent: Agent,
    /// Number of the last operation.
    pub(super) last_call: i32,
    /// The last operation that ran once and succeeded.
    last: Option<Finished>,
    /// The one before, if the last is `migrate_to`. Only it shows that an earlier failure was recovered.
    before_migration: Option<Finished>,
    failed: Option<Finished>,
    recurring: Vec<Finished>,
    /// The agent's parameters when it was started. A stop needs the same ones.
    pub(super) parameters: Option<BTreeMap<String, String>>,
}

impl History {
    pub(super) fn new(agent: Agent) -> History {
        History { agent, ..History::default() }
    }

    /// Stores a result as the last, the failed or a recurring one (`update_history_cache()`). A cancelled operation is
    /// removed. A one-time operation other than a probe removes all recurring ones.
    pub(super) fn add(&mut self, finished: &Finished) {
        let operation = &finished.operation;
        self.last_call = finished.call;
        let is_same = |other: &Finished| other.operation.key() == operation.key();
        if finished.status == ExecStatus::Cancelled {
            return self.recurring.retain(|other| !is_same(other));
        }
        if finished.has_failed() {
            self.failed = Some(finished.clone());
        } else if operation.interval == 0 {
            self.set_last(finished.clone());
            if operation.is_reload() || matches!(operation.task, Task::Start | Task::Monitor) {
                let is_own = |name: &str| !name.starts_with("CRM_meta_");
                let own = operation.parameters.iter().filter(|(name, _)| is_own(name));
                self.parameters = Some(own.map(|(name, value)| (name.clone(), value.clone())).collect());
            }
        }
        if operation.interval > 0 {
            self.recurring.retain(|other| !is_same(other));
            self.recurring.insert(0, finished.clone());
        } else if operation.task != Task::Monitor {
            self.recurring.clear();
        }
    }

    fn set_last(&mut self, finished: Finished) {
        let is_migration = finished.operation.task == Task::MigrateTo;
        self.before_migration = self.last.replace(finished).filter(|_| is_migration);
    }

    /// Returns the results that the scheduler needs.
    pub(super) fn results(&self) -> impl Iterator<Item = &Finished> {
        let recovery = self.before_migration.iter().filter(|_| self.failed.is_some());
        self.failed.iter().chain(recovery).chain(&self.last).chain(&self.recurring)
    }

    /// Stores a result from the CIB in the place that its entry's id names. The ends of migrations count as last results.
    pub(super) fn adopt(&mut self, id: &str, finished: Finished) {
        self.last_call = self.last_call.max(finished.call);
        if is_last_failure(id) {
            self.failed = Some(finished);
        } else if finished.operation.interval > 0 {
            self.recurring.push(finished);
        } else if self.last.as_ref().is_none_or(|last| last.call < finished.call) {
            self.set_last(finished);
        }
        // the entry of a monitor that fails keeps its last success
        if let Some(failed) = &self.failed {
            let is_outdated = |result: &&mut Finished| result.call == failed.call && result.time() <= failed.time();
            for result in self.recurring.iter_mut().filter(is_outdated) {
                (result.code, result.status) = (failed.code, failed.status);
            }
        }
    }

    /// Returns the last or the recurring result with this call id.
    pub(super) fn find_call(&mut self, call: i32) -> Option<&mut Finished> {
        self.last.iter_mut().chain(&mut self.recurring).find(|finished| finished.call == call)
    }

    /// Returns the operation that has failed last, unless another one has succeeded since.
    pub(super) fn open_failure(&self) -> Option<&Operation> {
        let mut successes = self.last.iter().chain(&self.recurring).filter(|other| !other.has_failed());
        let failed = self.failed.as_ref()?;
        successes.all(|other| other.call < failed.call).then_some(&failed.operation)
    }

    /// Removes the last failure and the recurring operations that still fail, and returns the latter. With an operation `key`,
    /// others stay.
    pub(super) fn forget_failure(&mut self, key: Option<&str>) -> Vec<Operation> {
        let is_meant = |result: &mut Finished| key.is_none_or(|key| result.operation.key() == key);
        self.failed.take_if(is_meant);
        let failing = self.recurring.extract_if(.., |result| result.has_failed() && is_meant(result));
        failing.map(|result| result.operation).collect()
    }

    /// Removes the last failure if it is that of this monitor and needs no recovery. Returns whether it was.
    pub(super) fn forget_harmless_failure(&mut self, monitor: &Operation) -> bool {
        let is_harmless = |failed: &Finished| {
            matches!(failed.code, ocf::DEGRADED | ocf::DEGRADED_PROMOTED)
                || failed.operation.meta("on_fail") == Some("ignore")
        };
        self.failed.take_if(|failed| failed.operation.key() == monitor.key() && is_harmless(failed)).is_some()
    }

    /// Gives a result a later time than the others with its call id. The scheduler orders those by time, and after a step back
    /// of the clock it would take a new failure for an old one.
    pub(super) fn order_in_time(&self, finished: &mut Finished) {
        let others = self.failed.iter().chain(&self.last).chain(&self.recurring);
        let latest = others.filter(|other| other.call == finished.call).map(Finished::time).max();
        if let Some(latest) = latest.filter(|latest| *latest >= finished.time()) {
            finished.run = latest + 1;
            finished.changed = latest + 1;
        }
    }

    /// Returns whether the last one-time operation that did not fail shows that the resource is promoted.
    pub(super) fn is_promoted(&self) -> bool {
        let is_promoted = |last: &Finished| {
            last.keeps_promotion || last.operation.task == Task::Promote || last.code == ocf::PROMOTED
        };
        self.last.as_ref().is_some_and(is_promoted)
    }

    /// Returns whether an operation has failed since the last one-time operation that did not.
    pub(super) fn ends_with_failure(&self) -> bool {
        self.failed.as_ref().is_some_and(|failed| self.last.as_ref().is_none_or(|last| last.call <= failed.call))
    }

    /// Returns whether the resource may still run, according to its last one-time operation that did not fail.
    pub(super) fn is_active(&self) -> bool {
        self.last.as_ref().is_some_and(|last| {
            let has_ended = matches!(last.operation.task, Task::Stop | Task::MigrateTo) && last.code == ocf::OK;
            !has_ended && !matches!(last.code, ocf::NOT_RUNNING | ocf::NOT_CONFIGURED)
        })
    }
}

/// Appends an `lrm_resource` element without operations, and returns it.
pub(super) fn append_resource(document: &mut Document, parent: Element, id: &str, agent: &Agent) -> Element {
    let resource =
        append(document, parent, LRM_RESOURCE, &[("id", id), ("type", &agent.kind), ("class", &agent.class)]);
    if let Some(provider) = &agent.provider {
        document.set_attribute(resource, "provider", provider);
    }
    resource
}

/// Creates a status section with an empty history of a resource on a node. Returns the element for its entries, too.
pub(crate) fn status_for(node: &Entry, resource: &str, agent: &Agent) -> (Document, Element) {
    let mut status = Document::new(STATUS);
    let root = status.root();
    let state = append(&mut status, root, NODE_STATE, &[("id", &node.id), (UNAME, &node.name)]);
    let resources = append_history(&mut status, state, &node.id);
    let element = append_resource(&mut status, resources, resource, agent);
    (status, element)
}

/// Writes a result as `lrm_rsc_op` into the `lrm_resource` element `resource`. `origin` becomes its `crm-debug-origin`.
pub(super) fn write_result(
    document: &mut Document,
    resource: Element,
    finished: &Finished,
    origin: &str,
    node: &str,
    metadata: &Metadata,
    context: &Context,
) {
    if let Some(entry) = &finished.adopted {
        let id = entry.id(entry.root());
        if document.elements(resource).all(|other| document.id(other) != id) {
            document.insert_copy(resource, None, entry, entry.root());
        }
        return;
    }
    let operation = &finished.operation;
    let agent = metadata.get(&operation.agent).filter(|_| operation.needs_metadata());
    let record = Record {
        rsc: &operation.resource,
        task: if finished.keeps_promotion { &Task::Promote } else { &operation.task },
        interval: operation.interval,
        status: finished.status,
        code: finished.code,
        expected_code: finished.expected_code(),
        exit_reason: &finished.reason,
        call: finished.call,
        time: finished.time(),
        parameters: Some(&operation.parameters),
        origin,
        node: Some(node),
        run: Some(Run {
            transition: operation.key.as_deref(),
            dc_feature_set: &context.dc_feature_set,
            execution: finished.execution,
            queue: finished.queue,
            agent: agent.as_deref(),
        }),
    };
    record.write(document, resource);
    if let Some(container) = operation.meta("container") {
        document.set_attribute(resource, "container", container);
    }
}
