//! Finds the reasons for what happens to one primitive.

use super::{Bond, Breakdown, Course, Explainer, Ground, Happening, Motive, NodeState, Readings};
use crate::{
    Cause, ColocationId, Reason, action::DEFINITION_CHANGE, constraint::Side, explain::Part, summary::reason_of,
};
use core_agents::{ExecStatus, ocf};
use core_cib_model::{meta, values::INFINITY};
use core_status::{NoQuorumPolicy, NodeIndex, Role, RscFlags, RscId, Standby, Status, Task};
use std::{
    collections::{BTreeSet, HashSet},
    iter::successors,
};

/// The resource with which a story goes on.
pub(super) struct Lead {
    pub(super) rsc: RscId,
    /// Its reason, if that is known already.
    pub(super) motive: Option<Motive>,
}

/// The search for the reasons of one primitive.
pub(super) struct MotiveFinder<'a> {
    explainer: Explainer<'a>,
    status: &'a Status,
    rsc: RscId,
    lead: Option<Lead>,
}

/// Returns a motive that is not about nodes.
fn plain(ground: Ground) -> Motive {
    Motive { ground, nodes: Vec::new() }
}

/// Returns the cause that favours `to` most over `from`, with the difference that it makes.
fn strongest<'a>(
    parts: impl Iterator<Item = &'a Part>,
    from: NodeIndex,
    to: Option<NodeIndex>,
) -> Option<(&'a Part, i32)> {
    let mut sums: Vec<(&Part, i32)> = Vec::new();
    for part in parts.filter(|part| part.node == from || Some(part.node) == to) {
        let gain = if part.node == from { -part.score } else { part.score };
        match sums.iter_mut().find(|(known, _)| known.cause == part.cause) {
            Some((_, sum)) => *sum = sum.saturating_add(gain),
            None => sums.push((part, gain)),
        }
    }
    // of equals, the first one
    sums.into_iter().rev().filter(|(_, gain)| *gain > 0).max_by_key(|(_, gain)| *gain)
}

impl<'a> MotiveFinder<'a> {
    pub(super) fn new(explainer: Explainer<'a>, rsc: RscId) -> MotiveFinder<'a> {
        MotiveFinder { explainer, status: &explainer.draft.status, rsc, lead: None }
    }

    /// Returns the other resource that has caused what happens to this one, if any.
    pub(super) fn into_lead(self) -> Option<Lead> {
        self.lead
    }

    /// Returns the reasons for a course.
    pub(super) fn motives(&mut self, course: &Course) -> Vec<Motive> {
        let is_failed = self.status[self.rsc].is(RscFlags::FAILED);
        let failure = if is_failed { course.from.and_then(|node| self.failure(node)) } else { None };
        // Its recovery looks like a move or a stop if the copy that the scheduler saw first is not the one that stays.
        if failure.is_none() && course.happening.interrupted_on().is_some() && self.has_second_copy() {
            return vec![plain(Ground::MultiplyActive)];
        }
        let is_recovered = failure.is_none() && matches!(course.happening, Happening::Restarts(_));
        if is_recovered && let Some(loss) = self.loss_of_second_copy() {
            return vec![loss, plain(Ground::Unconfirmed)];
        }
        let motive = match (&course.happening, course.from, course.to) {
            (Happening::Stops(_) | Happening::StaysStopped | Happening::IsStuck(_), from, _) => {
                return self.why_nowhere(from, failure);
            }
            (Happening::Moves(..), Some(from), to) => failure.or_else(|| self.why_not_on(from, to)),
            (Happening::Restarts(_) | Happening::Repromotes(_), ..) => failure.or_else(|| self.why_restart()),
            (Happening::Reloads(_), ..) => Some(plain(Ground::Changed)),
            (Happening::Demotes(_), Some(node), _) => Some(failure.unwrap_or_else(|| self.why_demoted(node))),
            (Happening::Promotes(_) | Happening::StaysPromoted(_), Some(node), _) => Some(self.why_promoted(node)),
            (_, _, Some(node)) => self.why_on(node),
            _ => None,
        };
        vec![motive.unwrap_or_else(|| plain(Ground::Balance))]
    }

    /// Returns whether the primitive is active on several healthy nodes, other than during a live migration.
    fn has_second_copy(&self) -> bool {
        let own = &self.status[self.rsc];
        let healthy =
            own.running_on.iter().filter(|node| self.status[**node].online && !self.status[**node].is_unclean());
        own.partial_migration.is_none() && !own.is(RscFlags::FAILED) && healthy.count() > 1
    }

    /// Returns the state of an unclean node that makes the primitive count as active twice, such as the source of a migration.
    fn loss_of_second_copy(&mut self) -> Option<Motive> {
        let status = self.status;
        let node = status[self.rsc].running_on.iter().copied().find(|node| status[*node].is_unclean())?;
        if status.is_multiply_active(self.rsc) { self.node_state(node) } else { None }
    }

    /// Returns a resource and the collectives around it.
    fn owners(&self, rsc: RscId) -> impl Iterator<Item = RscId> + use<'a> {
        let status = self.status;
        successors(Some(rsc), move |rsc| status[*rsc].parent)
    }

    /// Returns the parts of the scores of a resource and of the collectives around it, without those that only repeat
    /// a decision.
    fn parts(&self, rsc: RscId) -> impl Iterator<Item = &'a Part> + use<'a> {
        let tables = &self.explainer.trace.tables;
        let parts = self.owners(rsc).filter_map(|owner| tables.get(owner.index())).flat_map(|table| &table.parts);
        parts.filter(|part| {
            !matches!(part.cause, Cause::NoRoom | Cause::Surplus | Cause::Restored | Cause::Unknown | Cause::Container)
        })
    }

    fn on(&self, node: NodeIndex, ground: Ground) -> Motive {
        Motive { ground, nodes: vec![self.status[node].name.clone()] }
    }

    /// Returns the tie to another resource. The story goes on with that one if something happens to it.
    fn tie(&mut self, other: RscId, bond: Bond, via: Option<String>) -> Motive {
        let rsc = self.explainer.most_affected(other);
        if !self.explainer.happening(rsc).is_steady() {
            self.lead.get_or_insert(Lead { rsc, motive: None });
        }
        plain(Ground::Tie { other: self.status.resources.printable_id(other).to_owned(), bond, via })
    }

    /// Returns why the primitive runs nowhere afterwards: one reason for the whole cluster, or one for each node.
    fn why_nowhere(&mut self, from: Option<NodeIndex>, failure: Option<Motive>) -> Vec<Motive> {
        let status = self.status;
        let state = from.and_then(|node| self.node_state(node));
        let mut motives = Vec::from_iter(failure.or(state));
        if let Some(ground) = self.general_ground() {
            motives.push(plain(ground));
            return motives;
        }
        if status[self.rsc].assigned.is_some() {
            motives.extend(self.why_ordered());
            return motives;
        }
        // an anonymous instance that stops has no other node to go to
        let only = if status[self.rsc].is(RscFlags::UNIQUE) { None } else { from };
        let is_content = status.resources.is_content(self.rsc);
        let is_relevant = |node: &NodeIndex| match only {
            Some(only) => *node == only,
            None => status.is_bundle_node(*node) == is_content,
        };
        for node in status.nodes.ids().filter(is_relevant) {
            let is_told = motives.iter().any(|motive| motive.nodes.contains(&status[node].name));
            let (Some(motive), false) = (self.why_not_on(node, None), is_told) else { continue };
            match motives.iter_mut().find(|known| known.ground == motive.ground) {
                Some(known) => known.nodes.extend(motive.nodes),
                None => motives.push(motive),
            }
        }
        if motives.is_empty() {
            let ground = if status[self.rsc].instance.is_some() { Ground::Surplus } else { Ground::NotAllowed };
            motives.push(self.why_ordered().unwrap_or_else(|| plain(ground)));
        }
        motives
    }

    /// Returns what keeps the primitive from running on any node.
    fn general_ground(&self) -> Option<Ground> {
        let (options, resource) = (&self.status.options, &self.status[self.rsc]);
        let is_disabled = self.status.resources.meta(self.rsc, meta::TARGET_ROLE) == Some(Role::Stopped);
        [
            (resource.is(RscFlags::ORPHAN) && !self.is_surplus_instance(), Ground::Removed),
            (is_disabled, Ground::Disabled),
            (options.stop_all, Ground::StopAll),
            (self.lacks_quorum(), Ground::NoQuorum),
            (options.fencing_enabled && !options.has_fence_device, Ground::NoFenceDevice),
            (!resource.is(RscFlags::MANAGED), Ground::Unmanaged),
        ]
        .into_iter()
        .find_map(|(holds, ground)| holds.then_some(ground))
    }

    fn is_surplus_instance(&self) -> bool {
        self.owners(self.rsc).any(|owner| self.status[owner].is_clone() && !self.status[owner].is(RscFlags::ORPHAN))
    }

    fn lacks_quorum(&self) -> bool {
        let options = &self.status.options;
        let needs_quorum = self.status[self.rsc].flags.intersects(RscFlags::NEEDS_QUORUM | RscFlags::NEEDS_FENCING);
        needs_quorum && !options.has_quorum && options.no_quorum_policy != NoQuorumPolicy::Ignore
    }

    /// Returns why a node can run no resource. For a guest or a remote node, that may be its container or connection.
    fn node_state(&mut self, id: NodeIndex) -> Option<Motive> {
        let (draft, node) = (self.explainer.draft, &self.status[id]);
        let container = self.status.guest_container(id);
        let carrier = container.or(if node.is_unclean() { None } else { node.connection });
        let is_unsteady = |carrier: &RscId| *carrier != self.rsc && !self.explainer.happening(*carrier).is_steady();
        if let Some(carrier) = carrier.filter(is_unsteady) {
            let is_down = !node.is_usable() || container.is_some();
            if is_down && !node.is_standby() && !node.requests_shutdown() {
                return Some(self.tie(carrier, Bond::Inside, None));
            }
        }
        let fencing = || {
            let mut actions = draft.actions.newest_first().map(|action| &draft[action]);
            actions.find(|action| action.task == Task::Fence && action.node == Some(id) && action.reason.is_some())
        };
        let state = match (node.online, node.is_unclean()) {
            (false, true) => NodeState::Lost,
            (true, true) => {
                NodeState::Fenced(fencing().and_then(|action| reason_of(draft, action)).unwrap_or_default())
            }
            _ if node.pending => NodeState::Joining,
            (false, _) => NodeState::Offline,
            _ if node.is_leaving() => NodeState::Leaving,
            _ if node.standby == Standby::OnFail => NodeState::FailedStandby,
            _ if node.is_standby() => NodeState::Standby,
            _ if node.maintenance => NodeState::Maintenance,
            _ => return None,
        };
        Some(self.on(id, Ground::Node(state)))
    }

    /// Returns why the primitive does not run on a node, but on `to` or nowhere.
    fn why_not_on(&mut self, node: NodeIndex, to: Option<NodeIndex>) -> Option<Motive> {
        if let Some(state) = self.node_state(node) {
            return Some(state);
        }
        let ban = self.parts(self.rsc).find(|part| part.node == node && part.score <= -INFINITY);
        // bans of other nodes do not count
        let parts = self.parts(self.rsc).filter(|part| part.node == node || part.score > -INFINITY);
        match ban.or_else(|| Some(strongest(parts, node, to)?.0)) {
            Some(part) => self.motive_of(part, node, to),
            None if self.status[self.rsc].allowed.get(node).is_none() => Some(self.on(node, Ground::NotAllowed)),
            None => None,
        }
    }

    /// Returns what favours a node most over the second best.
    fn why_on(&mut self, node: NodeIndex) -> Option<Motive> {
        if !self.status[self.rsc].is(RscFlags::MANAGED) {
            return self.general_ground().map(plain);
        }
        let scores = &self.status[self.rsc].allowed;
        let others = self.status.nodes.ids().filter(|other| *other != node && self.status[*other].is_usable());
        let rival = others.max_by_key(|other| scores.score(*other))?;
        let (part, _) = strongest(self.parts(self.rsc), rival, Some(node))?;
        let motive = self.motive_of(part, rival, Some(node));
        // nothing has caused that it starts or stays
        self.lead = None;
        motive
    }

    /// Returns the motive behind a part of a score that favours `to` over `from`.
    fn motive_of(&mut self, part: &Part, from: NodeIndex, to: Option<NodeIndex>) -> Option<Motive> {
        match part.cause {
            Cause::Colocation(id) => {
                let colocation = &self.explainer.colocations[id];
                let bond = if colocation.score < 0 { Bond::Apart } else { Bond::With };
                Some(self.tie(colocation.primary, bond, self.explainer.name_colocation(id)))
            }
            Cause::Preferences(id) => Some(self.drawn_by(id, from, to)),
            _ => self.own_motive(self.rsc, part),
        }
    }

    /// Returns the motive behind a part of a resource's score that does not come from other resources.
    fn own_motive(&self, rsc: RscId, part: &Part) -> Option<Motive> {
        let ground = match &part.cause {
            Cause::Location(rule) => match self.explainer.location_id(rule) {
                Some(id) if part.score < 0 => Ground::Ban(id, self.readings(rule, part.node)),
                Some(id) => Ground::Preference(id, self.readings(rule, part.node)),
                None => Ground::Node(NodeState::Unhealthy),
            },
            Cause::Failures | Cause::State => return MotiveFinder::new(self.explainer, rsc).failure(part.node),
            Cause::Stickiness => Ground::Stickiness,
            Cause::Discovery => Ground::NotAllowed,
            Cause::ShutdownLock => return Some(plain(Ground::Locked)),
            Cause::Ticket => return Some(plain(Ground::Ticket(self.missing_ticket(rsc)))),
            Cause::Capacity => Ground::Capacity,
            Cause::Promotion => Ground::PromotionScore,
            Cause::Stopped => {
                return self.status.failures.iter().find(|own| own.rsc == rsc).and_then(|own| self.failure(own.node));
            }
            _ => return None,
        };
        Some(self.on(part.node, ground))
    }

    /// Returns the attributes that a rule tests or takes its score from, apart from the node's name.
    fn readings(&self, rule: &str, node: NodeIndex) -> Readings {
        let cib = &self.status.input.cib;
        let elements = cib.with_id(rule).iter().take(1).flat_map(|element| cib.walk(*element).nodes());
        let names = elements.filter_map(|element| {
            cib.attribute(element, if cib.is_named(element, "rule") { "score-attribute" } else { "attribute" })
        });
        let names: BTreeSet<&str> = names.filter(|name| *name != "#uname").collect();
        let read = |name| self.status[node].attribute(name).map(|value| core_secrets::shown(name, value).to_owned());
        names.into_iter().map(|name| (name.to_owned(), read(name))).collect()
    }

    /// Returns the tie to the dependent of a colocation. The story goes on with the resource whose own preferences weigh
    /// most among that dependent and all that follow it.
    fn drawn_by(&mut self, id: ColocationId, from: NodeIndex, to: Option<NodeIndex>) -> Motive {
        let (status, colocations) = (self.status, self.explainer.colocations);
        let dependent = colocations[id].dependent;
        let (mut seen, mut left) = (HashSet::new(), vec![dependent]);
        let mut best: Option<(i32, Lead)> = None;
        while let Some(rsc) = left.pop() {
            if !seen.insert(rsc) {
                continue;
            }
            left.extend(&status[rsc].children);
            left.extend(colocations.of(status, rsc, Side::Primary).iter().map(|id| colocations[*id].dependent));
            let own =
                self.parts(rsc).filter(|part| !matches!(part.cause, Cause::Colocation(_) | Cause::Preferences(_)));
            if status[rsc].is_primitive()
                && let Some((part, gain)) = strongest(own, from, to)
                && best.as_ref().is_none_or(|(most, _)| gain > *most)
                && let Some(motive) = self.own_motive(rsc, part)
            {
                best = Some((gain, Lead { rsc, motive: Some(motive) }));
            }
        }
        let other = best.as_ref().map_or(dependent, |(_, lead)| lead.rsc);
        self.lead = self.lead.take().or(best.map(|(_, lead)| lead));
        let other = status.resources.printable_id(other).to_owned();
        plain(Ground::Tie { other, bond: Bond::Drawn, via: self.explainer.name_colocation(id) })
    }

    /// Returns the primitive's last failure on a node. Instances of a clone share their failures.
    fn failure(&self, node: NodeIndex) -> Option<Motive> {
        let status = self.status;
        let is_own = |rsc: RscId| status[rsc].definition == status[self.rsc].definition;
        let recorded = status.failures.iter().filter(|failure| failure.node == node && is_own(failure.rsc));
        let entry = recorded.map(|failure| &failure.entry).max_by_key(|entry| entry.call);
        let count = status.recorded_failures(node, self.rsc).count;
        if entry.is_none() && count == 0 {
            return None;
        }
        let reason = entry.map(|entry| match ExecStatus::of(entry.status) {
            _ if !entry.exit_reason.is_empty() => entry.exit_reason.clone(),
            ExecStatus::Done | ExecStatus::Error => ocf::describe(entry.code).to_owned(),
            other => other.name().to_lowercase(),
        });
        let threshold = status[self.rsc].migration_threshold;
        let breakdown = Breakdown {
            task: entry.map(|entry| entry.task.name().to_owned()),
            count,
            threshold: (threshold > 0 && count >= threshold && count < INFINITY).then_some(threshold),
            reason: reason.unwrap_or_default(),
        };
        Some(self.on(node, Ground::Failure(breakdown)))
    }

    /// Returns the name of a ticket that a resource needs and the site cannot use.
    fn missing_ticket(&self, rsc: RscId) -> String {
        let (status, cib) = (self.status, &self.status.input.cib);
        let constraints = status.input.section("constraints").into_iter().flat_map(|section| cib.elements(section));
        let is_missing = |name: &&str| !status.tickets.get(*name).is_some_and(core_status::Ticket::is_usable);
        let missing =
            constraints.filter_map(|element| Some((element, cib.attribute(element, "ticket").filter(is_missing)?)));
        let is_named = |name: &str| self.owners(rsc).any(|owner| status.resources.definition(owner).id == name);
        let names_it = |element| {
            cib.walk(element).nodes().any(|node| cib.attribute(node, "rsc").or(cib.id(node)).is_some_and(is_named))
        };
        missing.min_by_key(|(element, _)| !names_it(*element)).map_or_default(|(_, name)| name.to_owned())
    }

    /// Returns why a primitive that has not failed restarts.
    fn why_restart(&mut self) -> Option<Motive> {
        if self.status.is_multiply_active(self.rsc) {
            return Some(plain(Ground::MultiplyActive));
        }
        let carrier = self.status.current_node(self.rsc).and_then(|node| self.node_state(node));
        carrier.or_else(|| self.why_ordered()).or(Some(plain(Ground::Changed)))
    }

    /// Returns what has made the primitive's actions necessary or impossible. Follows the links through the actions of
    /// its own collectives.
    fn why_ordered(&mut self) -> Option<Motive> {
        let draft = self.explainer.draft;
        let tasks = [Task::Start, Task::Stop, Task::Promote, Task::Demote];
        let actions = self
            .owners(self.rsc)
            .flat_map(|owner| tasks.iter().filter_map(move |task| draft.actions.newest(owner, task, None)));
        let mut left: Vec<_> = actions.collect();
        left.reverse();
        let (mut seen, mut fallback) = (HashSet::new(), None);
        while let Some(id) = left.pop() {
            match &draft[id].reason {
                _ if !seen.insert(id) => {}
                None => {}
                Some(Reason::Text(text)) if text == DEFINITION_CHANGE => return Some(plain(Ground::Changed)),
                Some(Reason::Text(_)) => fallback = fallback.or_else(|| reason_of(draft, &draft[id])),
                Some(Reason::Required(origin) | Reason::Unrunnable(origin) | Reason::Unmigratable(origin)) => {
                    match draft[origin.action].rsc {
                        Some(other) if self.owners(self.rsc).any(|owner| owner == other) => left.push(origin.action),
                        Some(other) => {
                            let order = origin.constraint.and_then(|element| self.status.input.cib.id(element));
                            let via = order
                                .map(|id| format!("order {id}"))
                                .or_else(|| self.explainer.name_group(self.rsc, other));
                            return Some(self.tie(other, Bond::After, via));
                        }
                        None => fallback = fallback.or_else(|| reason_of(draft, &draft[id])),
                    }
                }
            }
        }
        fallback.map(|text| plain(Ground::Other(text)))
    }

    /// Returns the primitive's counterparts in the other instances of its clone.
    fn siblings(&self) -> Vec<RscId> {
        let resources = &self.status.resources;
        let mut all = resources.primitives(resources.top_level(self.rsc));
        all.retain(|other| *other != self.rsc && resources[*other].definition == resources[self.rsc].definition);
        all
    }

    /// Returns the parts of the promotion scores of all instances of the primitive's clone.
    fn promotion_parts(&self) -> impl Iterator<Item = &'a Part> + use<'a> {
        let trace = self.explainer.trace;
        let instances = &self.status[self.status.resources.top_level(self.rsc)].children;
        instances.iter().filter_map(|instance| trace.tables.get(instance.index())).flat_map(|table| &table.promotion)
    }

    fn why_demoted(&mut self, node: NodeIndex) -> Motive {
        if self.status.resources.is_disabled(self.rsc) {
            return plain(Ground::Disabled);
        } else if self.lacks_quorum() {
            return plain(Ground::NoQuorum);
        }
        let successor = self.siblings().into_iter().find(|other| self.status[*other].next_role == Role::Promoted);
        let to = successor.and_then(|other| self.status[other].assigned);
        let part = strongest(self.promotion_parts(), node, to).map(|(part, _)| part);
        match part.filter(|part| part.cause != Cause::Promotion).and_then(|part| self.motive_of(part, node, to)) {
            Some(motive) => motive,
            None => match to {
                Some(to) => self.on(to, Ground::PromotionScore),
                None => self.why_ordered().unwrap_or_else(|| plain(Ground::NoPromotionScore)),
            },
        }
    }

    fn why_promoted(&mut self, node: NodeIndex) -> Motive {
        let siblings = self.siblings();
        let status = self.status;
        let steps_down =
            |other: &&RscId| status[**other].role == Role::Promoted && status[**other].next_role != Role::Promoted;
        if status[self.rsc].role != Role::Promoted
            && let Some(former) = siblings.iter().find(steps_down)
        {
            return self.tie(*former, Bond::Successor, None);
        }
        let rank = |node: &NodeIndex| {
            let own = self.promotion_parts().filter(|part| part.node == *node);
            own.fold(0, |sum, part| core_cib_model::values::add_scores(sum, part.score))
        };
        let rival = siblings.iter().filter_map(|other| status[*other].assigned).max_by_key(rank);
        let part = rival.and_then(|rival| Some((strongest(self.promotion_parts(), rival, Some(node))?.0, rival)));
        let part = part.filter(|(part, _)| part.cause != Cause::Promotion);
        let motive = part.and_then(|(part, rival)| self.motive_of(part, rival, Some(node)));
        motive.unwrap_or_else(|| self.on(node, Ground::PromotionScore))
    }
}
