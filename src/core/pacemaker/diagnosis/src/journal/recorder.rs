//! Follows the CIB and the fencer, and writes down the facts.
//!
//! Results of operations raise and lower instances. A history that vanishes changes nothing, because cleanups and joins delete it.
//! The whole state is only read when nodes come and go.

use super::{
    Cause, Entry, Event, Execution, Fact, Finder, Journal, Level, Millis, Operation, Origin, Place, Presence, RoleLoss,
    Sign,
    detection::DetectionDelays,
    fencing::{configured_devices, describe_fence_failure, manual_client, pending_requests, scheduler_reason},
    instances::Instances,
    reading::{
        active_instances, active_nodes, changes_membership, changes_more_than_results, describe_change, disturbs_plan,
        fences_after_failures, is_configured, is_exclusive, is_recorded_down, is_remote, is_single, timeout_of,
    },
    reasons::Reasons,
};
use core_agents::{ExecStatus, ocf};
use core_cib::{Follower, Update};
use core_messages::{
    cib::patchset_in,
    fencer::{Details, HistoryEntry},
};
use core_status::{Input, NodeIndex, Status, Task};
use core_xml::Document;
use std::collections::{BTreeMap, BTreeSet};

/// Time after a change of the membership in which a node that has returned replaces its old history.
const JOIN_TIME: Millis = 5000;

/// What the recorder needs from outside for an input.
#[derive(Clone, Copy)]
pub struct Moment<'a> {
    /// The time of day.
    pub now: Millis,
    /// The time that corosync needs to notice a lost node, if that is known.
    pub detection: Option<Millis>,
    /// Returns the scheduler's input for a CIB.
    pub read: &'a dyn Fn(&Document) -> Input,
}

/// The author of a journal.
///
/// Pass it the whole CIB, then each notification of a change and the end of each fencing. Call [`Recorder::tick`] every few
/// seconds. Add what [`Recorder::take_entries`] returns to the journal.
#[derive(Clone, Debug, Default)]
pub struct Recorder {
    cib: Follower,
    finder: Finder,
    sees_cluster: bool,
    /// When it ceased to see the cluster, if it ever has.
    last_seen: Option<Millis>,
    instances: Instances,
    reasons: Reasons,
    /// The requests that were pending in the fencer's last history.
    requests: Vec<Sign>,
    delays: DetectionDelays,
    /// The scheduler's reason for each fencing that is under way.
    fence_reasons: BTreeMap<String, String>,
    /// The nodes that the cluster will fence, each with the failure that is the reason.
    doomed: BTreeMap<String, Cause>,
    /// The remote nodes that the CIB has shown as disconnected or fenced when it was last read.
    remotes_down: BTreeSet<String>,
    /// When the histories of all nodes can be trusted again.
    joins_end: Option<Millis>,
    entries: Vec<Entry>,
}

impl Recorder {
    /// Creates a recorder that continues a journal. `last_seen` is when its former recorder last saw the cluster.
    #[must_use]
    pub fn new(journal: &Journal, last_seen: Option<Millis>) -> Recorder {
        let mut instances = Instances::default();
        journal.entries().iter().for_each(|entry| instances.apply(&entry.fact));
        Recorder { last_seen, instances, ..Recorder::default() }
    }

    /// Returns the copy of the CIB, unless it is missing.
    #[must_use]
    pub fn cib(&self) -> Option<&Document> {
        self.cib.cib()
    }

    /// Returns whether nothing escapes the recorder at present.
    #[must_use]
    pub fn sees_cluster(&self) -> bool {
        self.sees_cluster
    }

    /// Returns the entries since the last call.
    pub fn take_entries(&mut self) -> Vec<Entry> {
        std::mem::take(&mut self.entries)
    }

    /// Drops the copy of the CIB, which has not been current since a time.
    pub fn handle_disconnection(&mut self, since: Millis) {
        self.cib = Follower::default();
        if std::mem::take(&mut self.sees_cluster) {
            self.last_seen = Some(since);
        }
    }

    /// Takes the whole CIB. After [`Update::Lost`], the caller must pass it again.
    pub fn handle_cib(&mut self, whole: Document, moment: Moment<'_>) -> Update {
        let update = self.cib.replace(whole);
        let Some(cib) = self.cib.cib() else { return update };
        if self.sees_cluster() {
            self.reasons.history().observe(cib, true, moment.now);
            let events = self.finder.events_in(cib, cib);
            self.handle_events(&events, true, moment);
        } else {
            self.finder = Finder::knowing(cib);
            self.regain_sight(moment);
        }
        update
    }

    /// Applies a notification of the CIB manager, and returns its events. After [`Update::Lost`], the caller must pass the whole CIB.
    pub fn handle_change(&mut self, notification: &Document, moment: Moment<'_>) -> (Update, Vec<Event>) {
        let Some(patchset) = patchset_in(notification) else { return (Update::Status, Vec::new()) };
        if self.sees_cluster() {
            self.tick(moment);
            self.reasons.history().read_author(&patchset);
            self.plan_before(&patchset, moment);
        }
        let update = self.cib.follow(notification);
        let Some(cib) = self.cib.cib() else { return (update, Vec::new()) };
        let events = self.finder.events_in(&patchset, cib);
        if !self.sees_cluster() {
            self.regain_sight(moment);
            return (update, events);
        }
        self.delays.handle_change(&patchset, cib, moment.now);
        if update == Update::Configuration || changes_more_than_results(&patchset) {
            self.reasons.history().observe(cib, update == Update::Configuration, moment.now);
        }
        if update == Update::Configuration {
            self.record(describe_change(&patchset, cib), moment);
            self.record_removals(moment);
        }
        self.handle_events(&events, changes_membership(&patchset), moment);
        (update, events)
    }

    /// Records what runs on the nodes that have returned, once they have had the time to join.
    pub fn tick(&mut self, moment: Moment<'_>) {
        if self.joins_end.take_if(|end| !(*end - JOIN_TIME..*end).contains(&moment.now)).is_some()
            && let Some(status) = self.read_status(moment)
        {
            self.record_found(&status, moment);
        }
    }

    /// Records the end of a fencing.
    pub fn handle_fencing(&mut self, details: &Details, moment: Moment<'_>) {
        // The fencer of a node that joins reports earlier fencings again. The history has their times.
        if details.is_unfencing() || !self.sees_cluster() {
            return;
        }
        let Some(node) = details.target.clone() else { return };
        let client = manual_client(details.client_name.as_deref());
        let reason = match client {
            // A quick fencing ends before the history has shown its request.
            None => self.fence_reasons.remove(&*node).or_else(|| self.explain_fencing(&node, moment)),
            Some(_) => None,
        };

        let devices = match self.cib().zip(details.delegate.as_ref()) {
            Some((cib, delegate)) if details.result.is_success() => {
                configured_devices(&(moment.read)(cib), &node, delegate)
            }
            _ => Vec::new(),
        };
        let execution = Some(Execution {
            action: details.action.clone(),
            origin: details.origin.clone().map(String::from),
            delegate: details.delegate.clone(),
            devices,
            reason,
            is_late: false,
        });

        // the DC may be lost before it has recorded that. A node that is online may have started its resources since
        if details.result.is_success() && self.finder.presence(&node) == Some(Presence::Stopped) {
            self.record_losses(Some(&node), moment);
        }
        let failure = describe_fence_failure(&details.result);
        self.record(Fact::Fencing { node: node.into(), failure, client, execution }, moment);
    }

    /// Records the new requests in the fencer's history, with the scheduler's reason if no other fact has it.
    pub fn handle_fence_history(&mut self, history: &[HistoryEntry], moment: Moment<'_>) {
        let pending = pending_requests(history);
        let known = std::mem::replace(&mut self.requests, pending.clone());
        for request in pending.into_iter().filter(|request| !known.contains(request)) {
            if let Sign::FenceRequest { target, is_manual: false, .. } = &request
                && let Some(reason) = self.explain_fencing(target, moment)
            {
                self.fence_reasons.insert(target.clone(), reason);
            }
            self.note(request, moment);
        }
    }

    /// Returns the scheduler's reason to fence a node, and records it as the cause unless a loss or a failure is.
    fn explain_fencing(&mut self, target: &str, moment: Moment<'_>) -> Option<String> {
        // The DC may have recorded the result already.
        let found = scheduler_reason(self.read_status(moment)?, target)
            .or_else(|| self.reasons.recent_reason_to_fence(target, moment))?;

        if self.finder.presence(target) != Some(Presence::Lost) && !self.doomed.contains_key(target) {
            let reason = format!("the scheduler found '{found}'");
            self.note(Sign::Condemned { target: target.to_owned(), reason }, moment);
        }
        Some(found)
    }

    fn note(&mut self, sign: Sign, moment: Moment<'_>) {
        self.record(sign.noticed_at(moment.now).fact, moment);
    }

    /// Records that a resource is active on several nodes, if it is and must not be.
    fn record_double_run(&mut self, resource: &str, moment: Moment<'_>) {
        if let Some(mut nodes) = self.instances.unreported_copies(resource)
            && self.cib().is_some_and(|cib| is_single(cib, resource))
            && let Some(status) = self.read_status(moment)
        {
            // After a refresh, a copy only counts once its probe has confirmed it. It may have been moved by hand.
            let confirmed = active_nodes(&status, resource);
            nodes.retain(|node| confirmed.contains(node));
            if nodes.len() > 1 {
                self.note(Sign::DoubleRun { resource: resource.to_owned(), nodes }, moment);
            }
        }
    }

    fn record(&mut self, fact: Fact, moment: Moment<'_>) {
        self.instances.apply(&fact);
        self.delays.handle_fact(&fact, moment.now);
        self.entries.push(Entry { at: moment.now, fact });
    }

    fn read_status(&self, moment: Moment<'_>) -> Option<Status> {
        self.cib().map(|cib| Status::read((moment.read)(cib)))
    }

    /// Ends a gap once the CIB is that of a cluster with a DC, and records what has changed during it.
    fn regain_sight(&mut self, moment: Moment<'_>) {
        let Some(cib) = self.cib.cib() else { return };
        if !self.finder.has_dc() {
            return;
        }
        let has_quorum = cib.attribute(cib.root(), "have-quorum").is_some_and(core_cib_model::values::is_true);
        self.reasons = Reasons::default();
        self.reasons.history().observe(cib, true, moment.now);

        let since = self.last_seen;
        self.sees_cluster = true;
        self.record(Fact::Gap(since), moment);
        self.record(Fact::Quorum(has_quorum), moment);
        self.doomed.clear();
        self.fence_reasons.clear();
        self.instances.settle(|_| true);
        self.record_removals(moment);
        let Some(status) = self.read_status(moment) else { return };
        let active = active_instances(&status);
        let has_fallen = |place: &Place| active.get(place).copied().flatten() < Some(self.instances.at(place).level);
        for place in self.instances.working().filter(has_fallen).collect::<Vec<_>>() {
            let cause = Cause::direct(Origin::Unseen, &place, "this node did not see the cause".to_owned());
            self.presume_loss(&place, cause, since.map(|since| moment.now - since).filter(|time| *time >= 0), moment);
        }
        self.record_found(&status, moment);
    }

    /// Runs the scheduler on the CIB before a patchset, if its changes will need reasons that the last plan does not have.
    fn plan_before(&mut self, patchset: &Document, moment: Moment<'_>) {
        let Some(cib) = self.cib.cib() else { return };
        let needs_reason = |operation: &Operation| match operation.task {
            Task::Stop | Task::Demote | Task::MigrateTo => {
                self.instances.at(&operation.place()).level > Level::Down || operation.code.is_none()
            }
            // they announce a stop
            Task::Notify => true,
            Task::Start => self.instances.outage(&operation.resource).is_some_and(RoleLoss::is_own_failure),
            _ => false,
        };
        let mut operations = self.finder.new_operations(patchset, cib).into_iter().filter(needs_reason);
        if let Some(operation) = operations.find(|operation| !self.reasons.has_plan_for(operation.key.as_ref())) {
            self.reasons.plan(operation.key, cib, moment);
        }
        if disturbs_plan(patchset) {
            self.reasons.keep(cib, changes_membership(patchset), moment.now);
        }
    }

    /// Forgets the resources that are neither configured nor active.
    fn record_removals(&mut self, moment: Moment<'_>) {
        let Some(cib) = self.cib() else { return };
        let active: BTreeSet<String> = self.instances.working().map(|place| place.resource).collect();
        let is_removed = |name: &String| !active.contains(name) && !is_configured(cib, name);
        let removed: BTreeSet<String> =
            self.instances.places().map(|place| place.resource).filter(is_removed).collect();
        for resource in removed {
            self.reasons.remove(&resource);
            self.record(Fact::Removal(resource), moment);
        }
    }

    /// Records the events of one change, and then the instances that have vanished with their nodes.
    fn handle_events(&mut self, events: &[Event], has_membership_changed: bool, moment: Moment<'_>) {
        let known = self.entries.len();
        events.iter().for_each(|event| self.handle_event(event, moment));
        let has_outage =
            self.entries[known..].iter().any(|entry| matches!(&entry.fact, Fact::RoleLoss(loss) if loss.is_outage()));
        let has_guests = |cib| self.instances.working().any(|place| is_remote(cib, &place.node));
        if has_membership_changed || events.iter().any(|event| matches!(event, Event::Membership(..))) {
            self.joins_end = Some(moment.now + JOIN_TIME);
            self.record_losses(None, moment);
        } else if has_outage && self.cib().is_some_and(has_guests) {
            self.record_losses(None, moment);
        }
    }

    fn handle_event(&mut self, event: &Event, moment: Moment<'_>) {
        match event.clone() {
            Event::Membership(node, state) => {
                let is_member = self.cib().is_some_and(|cib| !is_remote(cib, &node));
                let unnoticed = if state == Presence::Lost && is_member { self.detection(&node, moment) } else { None };
                if matches!(state, Presence::Joining | Presence::Online) {
                    self.doomed.remove(&node);
                }
                if state == Presence::Joining {
                    self.instances.settle(|own| own == node);
                }
                self.record(Fact::Node { node, state, unnoticed }, moment);
            }
            Event::Dc(node) => self.record(Fact::Dc(node), moment),
            Event::Quorum(has_quorum) => self.record(Fact::Quorum(has_quorum), moment),
            Event::Operation(operation) if operation.status == ExecStatus::Cancelled => {}
            Event::Operation(operation) if operation.task == Task::Monitor => {
                self.handle_monitor(&operation, moment);
                self.record_double_run(&operation.resource, moment);
            }
            Event::Operation(operation) if operation.task != Task::Notify => self.handle_action(&operation, moment),
            _ => {}
        }
    }

    /// Handles the begin or the end of an action. Without `record-pending`, only the end is seen.
    fn handle_action(&mut self, operation: &Operation, moment: Moment<'_>) {
        let (place, task) = (operation.place(), operation.task.clone());
        self.record_replaced(operation, moment);
        // the DC orders other actions only where it knows the instance to be active
        let is_new = operation.code.is_none() && operation.is_fresh(moment.now);
        let shows_survival =
            is_new && !matches!(operation.task, Task::Start | Task::MigrateFrom) && self.has_returned(&place.node);
        if shows_survival && self.instances.at(&place).presumed_from.is_some() {
            self.record(Fact::Survival(place.clone()), moment);
        }
        if matches!(operation.task, Task::Stop | Task::Demote | Task::MigrateTo) {
            self.record_double_run(&place.resource, moment);
            self.handle_departure(operation, moment);
        }
        if operation.code.is_none() {
            self.record(Fact::Begin { place, task }, moment);
            return;
        }
        let is_success = operation.status == ExecStatus::Done && operation.code == Some(ocf::OK);
        let failure = (!is_success).then(|| operation.describe_result());
        self.record(Fact::End { place: place.clone(), task, took: operation.took, failure }, moment);
        let is_found = !operation.is_fresh(moment.now);
        match (&operation.task, is_success) {
            (Task::Start | Task::MigrateFrom, true) => self.raise(&place, Level::Started, is_found, moment),
            (Task::Promote, true) => self.raise(&place, Level::Promoted, is_found, moment),
            (Task::MigrateTo, true) => {
                let node = operation.target.clone().unwrap_or_default();
                if self.instances.at(&place).level > Level::Down {
                    self.raise(&Place { node, ..place.clone() }, Level::Started, is_found, moment);
                }
                self.lower(&place, Level::Down, self.planned_cause(&place), Some(0), moment);
            }
            (Task::Stop, true) if self.cib().is_some_and(|cib| !is_configured(cib, &place.resource)) => {
                self.record_removals(moment);
            }
            // it runs on until its recovery
            (Task::MigrateTo, false) => self.handle_failure(operation, Level::Started, moment),
            (Task::Start | Task::Stop | Task::Promote | Task::Demote | Task::MigrateFrom, false) => {
                self.handle_failure(operation, Level::Down, moment);
            }
            _ => {}
        }
    }

    /// Records the losses on a fenced node if an action replaces one of its instances. The DC may be cut off before its record of
    /// the fencing arrives, so that their time is not known.
    fn record_replaced(&mut self, operation: &Operation, moment: Moment<'_>) {
        let level = match operation.task {
            Task::Start => Level::Started,
            Task::Promote => Level::Promoted,
            _ => return,
        };
        if let Some(node) = self.instances.fenced_holder(&operation.place(), level)
            && self.read_status(moment).is_some_and(|status| is_exclusive(&status, &operation.resource, level))
        {
            self.record_losses(Some(&node), Moment { detection: None, ..moment });
        }
    }

    /// Keeps the reasons of an action that takes an instance's service away. A stop or a demotion does that as soon as it begins.
    fn handle_departure(&mut self, operation: &Operation, moment: Moment<'_>) {
        let place = operation.place();
        let instance = self.instances.at(&place);
        if operation.code.is_none() || !instance.is_unsettled {
            self.reasons.explain(&place, instance.level > Level::Down, moment);
        }
        let to = match operation.task {
            Task::Stop => Level::Down,
            Task::Demote => Level::Started,
            _ => return,
        };
        // a controller invents the result of an action that does not end, and the demotion before a stop may have gone unseen
        let is_timed = matches!(operation.status, ExecStatus::Pending | ExecStatus::Done)
            && (instance.level != Level::Promoted || to == Level::Started);
        let unnoticed = if is_timed { operation.time_since_begin(moment.now) } else { None };
        self.lower(&place, to, self.planned_cause(&place), unnoticed, moment);
    }

    /// Returns for how long the loss of a member can have gone unnoticed, if that has a limit.
    fn detection(&self, node: &str, moment: Moment<'_>) -> Option<Millis> {
        if self.finder.was_erased(node) { None } else { moment.detection }
    }

    /// Returns whether a node is a member that is online.
    fn has_returned(&self, node: &str) -> bool {
        self.finder.presence(node) == Some(Presence::Online) && self.cib().is_some_and(|cib| !is_remote(cib, node))
    }

    /// Returns the cause of an action that takes an instance's service away.
    fn planned_cause(&self, place: &Place) -> Cause {
        self.reasons.cause(place, |leader| self.instances.outage(leader))
    }

    /// Handles the result of a probe, or a changed result of a recurring monitor.
    fn handle_monitor(&mut self, operation: &Operation, moment: Moment<'_>) {
        let (place, found) = (operation.place(), operation.found_level());
        let is_probe = operation.interval == 0;
        if is_probe && operation.code.is_some() && self.instances.has_only_lost_its_connection(&place) {
            self.record(Fact::Survival(place.clone()), moment);
        }
        let instance = self.instances.at(&place);
        let expected = operation.key.as_ref().map(|key| key.expected_code);
        match found {
            _ if operation.code.is_none() => {}
            Some(level) if is_probe && Some(level) == instance.presumed_from => {
                self.record(Fact::Survival(place), moment);
            }
            // a monitor that is not part of a failure may have been overtaken by a stop or a demotion
            Some(level) if level > instance.level => {
                if is_probe || instance.has_failed_monitor {
                    self.raise(&place, level, true, moment);
                }
            }
            Some(level) if level == instance.level || (!is_probe && operation.code == expected) => {
                self.instances.confirm_loss(&place);
            }
            _ => {
                // The executor records no duration for a recurring monitor. It may have hung for its whole timeout.
                let mut operation = operation.clone();
                if operation.took == 0 && !is_probe {
                    operation.took_max = self.read_status(moment).and_then(|status| timeout_of(&status, &operation));
                }
                let limit = if operation.status == ExecStatus::Timeout { operation.took_max } else { None };
                let took = limit.unwrap_or(operation.took);

                let failure = Some(operation.describe_result());
                self.record(Fact::End { place, task: Task::of(operation.task_name()), took, failure }, moment);
                self.handle_failure(&operation, found.unwrap_or_default(), moment);
            }
        }
    }

    /// Lowers an instance after a failure, and notes whether its node will be fenced for it.
    fn handle_failure(&mut self, operation: &Operation, to: Level, moment: Moment<'_>) {
        let (cause, node) = (operation.as_cause(), &operation.node);
        let unnoticed = self.delays.unnoticed(operation, moment.now);
        self.lower(&operation.place(), to, cause.clone(), unnoticed, moment);
        let may_doom = operation.task == Task::Stop || self.cib().is_some_and(fences_after_failures);
        let is_doomed = |status: Status| {
            status.nodes.find(node).is_some_and(|node| status[node].online && status[node].is_unclean())
        };
        if may_doom && !self.doomed.contains_key(node) && self.read_status(moment).is_some_and(is_doomed) {
            self.doomed.insert(node.clone(), Cause { origin: Origin::Fencing, ..cause.clone() });
            let (task, place) = (operation.task_name(), operation.place());
            let reason = format!("the {task} of {place} failed: '{}'", operation.describe_result());
            self.note(Sign::Condemned { target: node.clone(), reason }, moment);
        }
        self.reasons.set_failure(&operation.resource, Some(cause));
    }

    fn raise(&mut self, place: &Place, to: Level, is_found: bool, moment: Moment<'_>) {
        if to > self.instances.at(place).level {
            self.reasons.set_failure(&place.resource, None);
            let failure = self.instances.outage(&place.resource).filter(|loss| loss.is_own_failure() && !is_found);
            let reason = failure.and_then(|failure| self.reasons.reason_for_start(place, failure));
            self.record(Fact::RoleGain { place: place.clone(), to, is_found, reason }, moment);
        }
    }

    fn lower(&mut self, place: &Place, to: Level, cause: Cause, unnoticed: Option<Millis>, moment: Moment<'_>) {
        self.instances.confirm_loss(place);
        if to < self.instances.at(place).level {
            self.record(Fact::RoleLoss(self.instances.loss(place, to, cause, unnoticed)), moment);
        }
    }

    fn presume_loss(&mut self, place: &Place, cause: Cause, unnoticed: Option<Millis>, moment: Moment<'_>) {
        let loss = self.instances.loss(place, Level::Down, cause, unnoticed);
        self.record(Fact::RoleLoss(RoleLoss { is_presumed: true, ..loss }), moment);
    }

    /// Records the instances that work, although no result has said so.
    fn record_found(&mut self, status: &Status, moment: Moment<'_>) {
        self.doomed.retain(|node, _| status.nodes.find(node).is_some_and(|node| status[node].is_unclean()));
        for (place, level) in active_instances(status) {
            let instance = self.instances.at(&place);
            match level {
                Some(_) if self.finder.has_old_history(&place.node) => self.joins_end = Some(moment.now + JOIN_TIME),
                Some(_) if level == instance.presumed_from => self.record(Fact::Survival(place.clone()), moment),
                Some(level) if !instance.is_unsettled => self.raise(&place, level, true, moment),
                _ => {}
            }
            self.record_double_run(&place.resource, moment);
        }
    }

    /// Records the instances that have vanished with their nodes. The CIB does not say yet that the node `fenced` is gone.
    fn record_losses(&mut self, fenced: Option<&str>, moment: Moment<'_>) {
        let Some(status) = self.read_status(moment) else { return };
        let active = active_instances(&status);
        let with_node = |place: Place| status.nodes.find(&place.node).map(|node| (place, node));
        let mut places: Vec<_> = self.instances.working().filter_map(with_node).collect();
        // a guest vanishes with its container
        places.sort_by_key(|(_, node)| status.is_guest_or_remote(*node));
        for (place, node) in places {
            let is_left_running = !status[node].online && active.get(&place).is_some_and(Option::is_some);
            let is_fenced = fenced == Some(&place.node);
            if !is_left_running
                && let Some((cause, unnoticed)) = self.find_loss(&status, node, &place, is_fenced, moment)
            {
                self.presume_loss(&place, cause, unnoticed, moment);
            }
        }
        let remotes = status.nodes.ids().filter(|node| status.is_remote(*node)).map(|node| status[node].name.clone());
        self.remotes_down = remotes.filter(|name| is_recorded_down(&status.input.cib, name)).collect();
    }

    /// Returns why the node of an instance is gone, if it is, and for how long that can have gone unnoticed.
    fn find_loss(
        &self,
        status: &Status,
        node: NodeIndex,
        place: &Place,
        is_fenced: bool,
        moment: Moment<'_>,
    ) -> Option<(Cause, Option<Millis>)> {
        let (own, is_remote) = (&status[node], status.is_guest_or_remote(node));
        let outage_of = |rsc| self.instances.outage(status.resources.printable_id(rsc));
        let container = status.guest_container(node).and_then(outage_of);
        let is_down = match (status.is_guest(node), is_remote) {
            (true, _) => container.is_some(),
            // it works on while nobody is connected to it
            (false, true) => !self.remotes_down.contains(&own.name) && is_recorded_down(&status.input.cib, &own.name),
            (false, false) => {
                is_recorded_down(&status.input.cib, &own.id) || (own.is_unclean() && !own.online && !own.is_unseen())
            }
        };
        let is_gone = is_down || is_fenced || self.finder.presence(&own.name) == Some(Presence::Lost);
        let unnoticed = if is_remote { None } else { self.detection(&own.name, moment) };
        let carrier = container.or(own.connection.and_then(outage_of).filter(|loss| !loss.is_own_failure()));
        is_gone.then(|| match (self.doomed.get(&own.name), carrier) {
            (Some(failure), _) => {
                (failure.passed_to(&place.resource, format!("{} was fenced for that", own.name)), unnoticed)
            }
            (None, Some(loss)) => {
                let reason = format!("it ran on the node that {} provided", loss.place.resource);
                (loss.cause.passed_to(&place.resource, reason), container.and(loss.unnoticed))
            }
            (None, None) => (Cause::direct(Origin::Loss, place, format!("{} was lost", own.name)), unnoticed),
        })
    }
}
