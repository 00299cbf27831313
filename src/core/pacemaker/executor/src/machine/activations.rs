//! Which resources are active, and how they were started. Upstream has no counterpart.
//!
//! A controller that starts or connects has no history, and its probes cannot tell which parameters a resource runs with. It asks for
//! this list instead. The daemon stores each entry until the next reboot, so the list also outlives the executor.

use super::{Executor, Resource, operation::Operation, requests::RESOURCES_MAX};
use core_agents::ocf;
use core_cib_model::values::Task;
use core_messages::executor::Activation;
use core_xml::Document;
use std::collections::{BTreeMap, BTreeSet};

/// The activations by resource.
#[derive(Clone, Debug, Default)]
pub(super) struct Activations {
    all: BTreeMap<String, Activation>,
    /// The resources whose entries the daemon has yet to store or remove.
    changed: BTreeSet<String>,
}

impl Activations {
    /// Keeps a resource's entry up to date. An operation that has failed may still have had its effect.
    pub(super) fn record_result(&mut self, resource: &Resource, operation: &Operation) {
        let known = self.all.get(&operation.resource);
        let is_probe = operation.is_probe();

        // A probe with other parameters follows a refresh, by which the administrator accepts them. Those of a promotion replace the
        // start's in the history, so a crash must not bring back a restart that the scheduler no longer wants.
        let (action, has_parameters) = match (operation.requested_action(), operation.code) {
            (action @ (Task::Start | Task::MigrateFrom), _) => (Some(action), true),
            (Task::Promote, code) => (Some(&Task::Promote), code == ocf::OK || known.is_none()),
            (Task::Reload | Task::ReloadAgent, ocf::OK) => (None, true),
            (_, ocf::OK | ocf::DEGRADED) if is_probe => (known.is_none().then_some(&Task::Start), true),
            (_, ocf::PROMOTED | ocf::DEGRADED_PROMOTED) if is_probe => {
                (known.is_none().then_some(&Task::Promote), true)
            }
            (_, ocf::NOT_RUNNING) if is_probe => return self.forget(&operation.resource),
            (Task::Stop, ocf::OK) => return self.forget(&operation.resource),
            _ => return,
        };

        let mut activation = known.cloned().unwrap_or_default();
        match (action, &operation.user_data) {
            (Some(action), Some(user_data)) => {
                action.name().clone_into(&mut activation.action);
                activation.user_data.clone_from(user_data);
            }
            (None, _) if known.is_some() => {}
            _ => return self.forget(&operation.resource),
        }
        if has_parameters {
            activation.parameters.clone_from(&operation.parameters);
            activation.parameters.retain(|name, _| !name.starts_with("CRM_meta_"));
        }

        let (class, provider, kind) = (resource.class.clone(), resource.provider.clone(), resource.kind.clone());
        let name = operation.resource.clone();
        if self.insert(Activation { resource: name.clone(), class, provider, kind, ..activation }) {
            self.changed.insert(name);
        }
    }

    /// Adds or replaces an entry. Returns false if the list is full, which takes the leftovers of earlier executors.
    fn insert(&mut self, activation: Activation) -> bool {
        let has_room = self.all.len() < RESOURCES_MAX || self.all.contains_key(&activation.resource);
        if has_room {
            self.all.insert(activation.resource.clone(), activation);
        }
        has_room
    }

    /// Removes a resource's entry, if it has one.
    pub(super) fn forget(&mut self, resource: &str) {
        self.changed.extend(self.all.remove(resource).map(|activation| activation.resource));
    }

    /// Appends all entries to a reply.
    pub(super) fn append_to(&self, reply: &mut Document) {
        self.all.values().for_each(|activation| activation.append_to(reply));
    }
}

impl Executor {
    /// Takes over an entry that an earlier executor has stored.
    pub fn inherit_activation(&mut self, activation: Activation) {
        self.activations.insert(activation);
    }

    /// Returns the resources whose activations have changed since the last call; `None` for one that is no longer active. The daemon
    /// stores them before it reports the results.
    pub fn take_changed_activations(&mut self) -> Vec<(String, Option<Activation>)> {
        let changed = std::mem::take(&mut self.activations.changed).into_iter();
        changed.map(|name| (name.clone(), self.activations.all.get(&name).cloned())).collect()
    }
}
