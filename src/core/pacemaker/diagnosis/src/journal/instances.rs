//! Knows which instances of each resource work, and turns their changes into facts.

use super::{Cause, Fact, Level, Millis, Observation, Place, RoleLoss, Sign};
use core_status::Task;
use std::collections::BTreeMap;

/// What is known about a resource on a node.
#[derive(Clone, Debug, Default)]
pub(super) struct Instance {
    pub(super) level: Level,
    /// Its level before a presumed role loss, until the truth is known.
    pub(super) presumed_from: Option<Level>,
    /// Whether an action runs, or the last operation has failed. The scheduler then calls it active, although it may not work.
    pub(super) is_unsettled: bool,
    /// Whether the last thing that happened to it is the failure of its recurring monitor.
    pub(super) has_failed_monitor: bool,
    /// Whether its node was fenced since its last action. The CIB may show the loss of the node only afterwards.
    is_fenced: bool,
}

/// What is known about a resource.
#[derive(Clone, Debug, Default)]
struct Resource {
    /// Its instances by node.
    instances: BTreeMap<String, Instance>,
    /// The role loss since which no instance has had the level that it had before.
    outage: Option<RoleLoss>,
    /// Whether a double run was recorded since its last role loss.
    is_doubled: bool,
}

/// The instances of all resources.
#[derive(Clone, Debug, Default)]
pub(super) struct Instances(BTreeMap<String, Resource>);

impl Instances {
    /// Returns what is known about an instance.
    pub(super) fn at(&self, place: &Place) -> Instance {
        self.0.get(&place.resource).and_then(|own| own.instances.get(&place.node)).cloned().unwrap_or_default()
    }

    fn at_mut(&mut self, place: &Place) -> &mut Instance {
        self.0.entry(place.resource.clone()).or_default().instances.entry(place.node.clone()).or_default()
    }

    /// Returns all instances that have ever worked or acted.
    pub(super) fn places(&self) -> impl Iterator<Item = Place> {
        self.0.iter().flat_map(|(resource, own)| {
            own.instances.keys().map(|node| Place { resource: resource.clone(), node: node.clone() })
        })
    }

    /// Returns the instances that work.
    pub(super) fn working(&self) -> impl Iterator<Item = Place> {
        self.places().filter(|place| self.at(place).level > Level::Down)
    }

    /// Returns the nodes on which a resource works if there are several, and no double run is recorded yet.
    pub(super) fn unreported_copies(&self, resource: &str) -> Option<Vec<String>> {
        let instances = &self.0.get(resource).filter(|own| !own.is_doubled)?.instances;
        let working = instances.iter().filter(|(_, instance)| instance.level > Level::Down);
        Some(working.map(|(node, _)| node.clone()).collect::<Vec<_>>()).filter(|nodes| nodes.len() > 1)
    }

    /// Returns another node on which a resource still has a level, although that node was fenced.
    pub(super) fn fenced_holder(&self, place: &Place, level: Level) -> Option<String> {
        let mut others = self.0.get(&place.resource)?.instances.iter().filter(|(node, _)| **node != place.node);
        others.find(|(_, instance)| instance.is_fenced && instance.level >= level).map(|(node, _)| node.clone())
    }

    /// Returns the role loss that a resource has not recovered from.
    pub(super) fn outage(&self, resource: &str) -> Option<&RoleLoss> {
        self.0.get(resource)?.outage.as_ref()
    }

    /// Returns whether an instance on a remote node is out of sight because the connection's host has gone. That does not stop it.
    pub(super) fn has_only_lost_its_connection(&self, place: &Place) -> bool {
        let loss = self.outage(&place.resource).filter(|loss| loss.place == *place);
        let carrier = loss.and_then(|loss| loss.cause.chain.iter().nth_back(1));
        self.at(place).presumed_from.is_some() && carrier.is_some_and(|link| link.resource == place.node)
    }

    /// Returns the role loss of an instance to a lower level.
    pub(super) fn loss(&self, place: &Place, to: Level, cause: Cause, unnoticed: Option<Millis>) -> RoleLoss {
        let all = self.0.get(&place.resource).into_iter().flat_map(|own| &own.instances);
        let left = all.filter(|(node, _)| **node != place.node).map(|(_, other)| other.level).fold(to, Level::max);
        RoleLoss { place: place.clone(), from: self.at(place).level, to, left, unnoticed, is_presumed: false, cause }
    }

    /// Records that a presumed role loss was real.
    pub(super) fn confirm_loss(&mut self, place: &Place) {
        if self.at(place).presumed_from.is_some() {
            self.at_mut(place).presumed_from = None;
        }
    }

    /// Forgets the actions and failures on the nodes that match.
    pub(super) fn settle(&mut self, is_meant: impl Fn(&str) -> bool) {
        let all = self.0.values_mut().flat_map(|own| &mut own.instances);
        all.filter(|(node, _)| is_meant(node)).for_each(|(_, instance)| instance.is_unsettled = false);
    }

    /// Takes a fact into account. The facts of a journal therefore restore all that was known.
    pub(super) fn apply(&mut self, fact: &Fact) {
        match fact {
            Fact::Begin { place, .. } => {
                let instance = self.at_mut(place);
                instance.is_unsettled = true;
                instance.has_failed_monitor = false;
                instance.is_fenced = false;
            }
            Fact::End { place, task, failure, .. } => {
                let instance = self.at_mut(place);
                // the source of a migration counts as active until its stop
                instance.is_unsettled = failure.is_some() || *task == Task::MigrateTo;
                instance.has_failed_monitor = *task == Task::Monitor;
            }
            Fact::Observation(Observation { sign: Sign::DoubleRun { resource, .. }, .. }) => {
                self.0.entry(resource.clone()).or_default().is_doubled = true;
            }
            Fact::RoleLoss(loss) => {
                let instance = self.at_mut(&loss.place);
                instance.level = loss.to;
                instance.presumed_from = (loss.is_presumed && !instance.is_fenced).then_some(loss.from);

                let resource = self.0.entry(loss.place.resource.clone()).or_default();
                resource.is_doubled = false;
                if loss.is_outage() {
                    resource.outage.get_or_insert_with(|| loss.clone());
                }
            }
            Fact::RoleGain { place, to, .. } => self.raise(place, *to),
            Fact::Survival(place) => self.raise(place, self.at(place).presumed_from.unwrap_or(Level::Started)),
            Fact::Fencing { node, failure: None, .. } => {
                for instance in self.0.values_mut().filter_map(|own| own.instances.get_mut(node)) {
                    instance.presumed_from = None;
                    instance.is_fenced = true;
                }
            }
            Fact::Removal(resource) => drop(self.0.remove(resource)),
            _ => {}
        }
    }

    fn raise(&mut self, place: &Place, level: Level) {
        *self.at_mut(place) = Instance { level, ..Instance::default() };
        if let Some(resource) = self.0.get_mut(&place.resource) {
            resource.outage.take_if(|loss| loss.from <= level);
        }
    }
}
