//! Live migrations that were interrupted after `migrate_to`. Only that entry on the source says that the resource has left.

use crate::{
    cib::{STATUS, descendants, elements_at, is_online, task_of},
    graph::{add_inputs, resource_of},
};
use core_agents::ocf;
use core_status::Task;
use core_xml::{Document, Element};

/// A resource whose last operation on a node is `migrate_to`.
#[derive(Clone, Debug)]
struct Departure {
    resource: String,
    source: String,
    target: String,
    has_succeeded: bool,
}

/// The departures in the scheduler's input.
#[derive(Clone, Debug, Default)]
pub(crate) struct Migrations(Vec<Departure>);

impl Migrations {
    /// Reads them.
    pub(crate) fn read(cib: &Document) -> Migrations {
        let read = |history| {
            let last = cib.elements(history).max_by_key(|entry| cib.integer(*entry, "call-id"))?;
            let text = |name| cib.attribute(last, name).map(str::to_owned);
            (task_of(cib, last) == Some(Task::MigrateTo)).then_some(())?;
            Some(Departure {
                resource: cib.id(history)?.to_owned(),
                source: text("migrate_source")?,
                target: text("migrate_target")?,
                has_succeeded: cib.integer(last, "rc-code") == Some(ocf::OK),
            })
        };
        let histories = elements_at(cib, &[STATUS]).flat_map(|state| descendants(cib, state, "lrm_resource"));
        Migrations(histories.filter_map(read).collect())
    }

    /// Returns whether a resource has left for an online node where it has no history. Without a probe there, the scheduler repeats
    /// the migration.
    pub(crate) fn need_probes(&self, cib: &Document) -> bool {
        self.0.iter().filter(|departure| departure.has_succeeded).any(|Departure { resource, target, .. }| {
            let is_target = |state: &Element| is_online(cib, *state) && cib.attribute(*state, "uname") == Some(target);
            let lacks_it = |state| descendants(cib, state, "lrm_resource").all(|other| cib.id(other) != Some(resource));
            elements_at(cib, &[STATUS]).filter(is_target).any(lacks_it)
        })
    }

    /// Where a transition abandons a migration, makes the stop on the source wait for that on the target. After the former, the next
    /// join removes the entry.
    pub(crate) fn order_stops(&self, graph: &mut Document) {
        for Departure { resource, source, target, .. } in &self.0 {
            let stop_on = |node: &str| {
                descendants(graph, graph.root(), "rsc_op").find(|action| {
                    let (task, place) = (task_of(graph, *action), graph.attribute(*action, "on_node"));
                    task == Some(Task::Stop) && place == Some(node) && resource_of(graph, *action) == Some(resource)
                })
            };
            if let (Some(last), Some(first)) = (stop_on(source), stop_on(target).and_then(|stop| graph.id(stop))) {
                add_inputs(graph, last, &[first.to_owned()]);
            }
        }
    }
}
