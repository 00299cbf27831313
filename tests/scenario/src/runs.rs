//! How often actions have run since the last calm, and how often they may: once for each cause.

use crate::{
    activity::Place,
    agent::Action,
    configuration::Configuration,
    names::{Host, Resource},
    rule::{Rule, Verdict},
};
use std::collections::BTreeMap;

/// The runs of actions, and their causes.
#[derive(Clone, Debug, Default)]
pub(crate) struct Runs {
    causes: BTreeMap<Resource, usize>,
    /// The host of each run.
    hosts: BTreeMap<(Resource, Action), Vec<Host>>,
}

impl Runs {
    /// Records a cause for the actions of a resource, and of those that are related to it. Any resource may run in a guest's machine.
    pub(crate) fn allow(&mut self, resource: Resource, configuration: &Configuration) {
        if configuration.guests().any(|(_, machine)| machine == resource) {
            return self.allow_all();
        }

        for other in Resource::ALL.into_iter().filter(|other| configuration.are_related(*other, resource)) {
            *self.causes.entry(other).or_default() += 1;
        }
    }

    /// Records a cause for the actions of all resources.
    pub(crate) fn allow_all(&mut self) {
        Resource::ALL.into_iter().for_each(|resource| *self.causes.entry(resource).or_default() += 1);
    }

    /// Returns whether an action of a resource has run on a host.
    pub(crate) fn has_any(&self, (resource, host): Place) -> bool {
        self.hosts.iter().any(|((own, _), hosts)| *own == resource && hosts.contains(&host))
    }

    /// Counts a run that has ended, and checks [`Rule::Repeat`]. A migration takes the place of a start.
    pub(crate) fn check_run(&mut self, (resource, host): Place, action: Action) -> Verdict {
        let counted = if action == Action::MigrateTo { Action::Start } else { action };
        let hosts = self.hosts.entry((resource, counted)).or_default();
        hosts.push(host);
        // a failed probe makes a resource stop on two hosts
        let is_per_host =
            action == Action::Stop || (resource.is_cloned() && !matches!(action, Action::Promote | Action::Demote));
        let count = hosts.iter().filter(|other| !is_per_host || **other == host).count();
        let causes = self.causes.get(&resource).copied().unwrap_or_default();
        if count > causes.max(1) {
            let text = format!("{} of {} on {host:?} is run {count} for {causes} causes", action.name(), resource.id());
            return Err((Rule::Repeat, text));
        }
        Ok(())
    }
}
