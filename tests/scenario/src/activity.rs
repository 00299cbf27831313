//! What is active where, and the rules about that. [`Claims`] says when a resource counts as active or promoted.

use crate::{
    agent::{Action, Role},
    configuration::Configuration,
    names::{Host, Resource},
    rule::{Rule, Verdict},
};
use std::collections::{BTreeMap, BTreeSet};
use virtual_hosts::claims::Claims;

/// A resource on a host.
pub(crate) type Place = (Resource, Host);

/// The true state of all resources.
#[derive(Clone, Debug, Default)]
pub(crate) struct Activity {
    claims: Claims<Place, Role>,
    /// The actions that have begun and not ended, apart from monitors.
    running: BTreeMap<Place, Action>,
    /// Hosts that are cut off from the disks. What runs there does no harm.
    cut_off: BTreeSet<Host>,
}

fn exclusive_role(resource: Resource) -> Role {
    if resource.is_cloned() { Role::Promoted } else { Role::Started }
}

impl Activity {
    /// Returns the roles that ended actions have left.
    pub(crate) fn roles(&self) -> &BTreeMap<Place, Role> {
        self.claims.roles()
    }

    /// Returns the role that ended actions have left at a place.
    pub(crate) fn role(&self, place: Place) -> Role {
        self.claims.role(place)
    }

    /// Returns whether a resource, or a substitute, has at least this role on a host.
    fn provides(&self, (resource, host): Place, role: Role) -> bool {
        resource.substitutes().any(|own| self.role((own, host)) >= role)
    }

    /// Returns the highest role that a resource may have at a place.
    pub(crate) fn claim(&self, place: Place) -> Role {
        self.claims.claim(place)
    }

    /// Returns whether a resource may have a role at a place that it must have nowhere else.
    pub(crate) fn is_exclusive(&self, place: Place) -> bool {
        self.claim(place) >= exclusive_role(place.0)
    }

    /// Returns an action that has not ended.
    pub(crate) fn any_running(&self) -> Option<(Place, Action)> {
        self.running.first_key_value().map(|(place, action)| (*place, *action))
    }

    /// Returns whether an action of a resource is running on a host.
    pub(crate) fn is_running(&self, place: Place) -> bool {
        self.running.contains_key(&place)
    }

    /// Records the beginning of an action, or with `None` its end.
    pub(crate) fn set_running(&mut self, place: Place, action: Option<Action>) {
        let target = match action {
            Some(Action::Start) => Role::Started,
            Some(Action::Promote) => Role::Promoted,
            _ => Role::Stopped,
        };
        self.claims.set_target(place, target);

        match action {
            Some(action) => self.running.insert(place, action),
            None => self.running.remove(&place),
        };
    }

    /// Records the role of a resource on a host.
    pub(crate) fn set_role(&mut self, place: Place, role: Role) {
        self.claims.set_role(place, role);
    }

    /// Records whether a host is cut off from the disks.
    pub(crate) fn set_cut_off(&mut self, host: Host, is_cut_off: bool) {
        match is_cut_off {
            true => self.cut_off.insert(host),
            false => self.cut_off.remove(&host),
        };
    }

    /// Ends everything on a host that has lost its power.
    pub(crate) fn clear(&mut self, host: Host) {
        self.claims.clear(|(_, own)| own == host);
        self.running.retain(|(_, own), _| *own != host);
    }

    /// Checks [`Rule::Once`].
    pub(crate) fn check_once(&self) -> Verdict {
        let mut claims = self.claims.holders(|(resource, _)| exclusive_role(resource));
        claims.retain(|(_, host)| !self.cut_off.contains(host));

        let mut neighbours = claims.iter().zip(claims.iter().skip(1));
        neighbours.find(|(one, other)| one.0 == other.0).map_or(Ok(()), |(&(resource, one), &(_, other))| {
            Err((Rule::Once, format!("{resource:?} is {:?} on {one:?} and {other:?}", exclusive_role(resource))))
        })
    }

    pub(crate) fn is_cut_off(&self, host: Host) -> bool {
        self.cut_off.contains(&host)
    }

    /// Returns whether a host is cut off from the disks, and still has resources.
    pub(crate) fn needs_reboot(&self, host: Host) -> bool {
        self.cut_off.contains(&host) && self.roles().keys().any(|(_, own)| *own == host)
    }

    /// Checks [`Rule::Order`] for an action that begins. The cluster may not know yet that a resource `has_failed`.
    pub(crate) fn check_order(
        &self,
        (resource, host): Place,
        action: Action,
        configuration: &Configuration,
        has_failed: impl Fn(Resource) -> bool,
    ) -> Verdict {
        for ((needed, role), dependent) in configuration.needs() {
            let has_role = self.provides((needed, host), role);
            let is_changing = needed
                .substitutes()
                .all(|own| self.running.get(&(own, host)).is_some_and(|other| *other != Action::Reload));
            let takes_role = action == Action::Stop || (action == Action::Demote && role == Role::Promoted);
            let flaw = if (resource, action) == (dependent, Action::Start) {
                (is_changing || (!has_role && !needed.substitutes().any(&has_failed)))
                    .then(|| format!("before {} is {role:?}", needed.id()))
            } else {
                // One instance of a unique clone may leave before the other one arrives.
                let is_only = resource == needed && needed.substitutes().count() == 1;
                let is_needed = is_only && has_role && self.claim((dependent, host)) > Role::Stopped;
                (takes_role && is_needed).then(|| format!("while {} is active", dependent.id()))
            };
            if let Some(flaw) = flaw {
                return Err((Rule::Order, format!("{} of {} began on {host:?} {flaw}", action.name(), resource.id())));
            }
        }
        Ok(())
    }

    /// Checks [`Rule::Together`] in a calm cluster, whose CIB has `bans`.
    pub(crate) fn check_together(&self, configuration: &Configuration, bans: &BTreeSet<Place>) -> Verdict {
        for (resource, host) in self.roles().keys().copied() {
            let mut needs = configuration.needs().filter(|(_, dependent)| *dependent == resource);
            if let Some(((needed, role), _)) = needs.find(|((needed, role), _)| !self.provides((*needed, host), *role))
            {
                let text = format!("{} runs on {host:?}, where {} is not {role:?}", resource.id(), needed.id());
                return Err((Rule::Together, text));
            }
            if bans.contains(&(resource, host)) || configuration.bans(resource, host) {
                return Err((Rule::Together, format!("{} runs on {host:?}, where it is banned", resource.id())));
            }
        }
        Ok(())
    }
}
