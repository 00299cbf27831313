//! Handles messages of members. These include the daemon's own, because the group delivers messages also to their sender.

use crate::{
    Attributes, CallId,
    remotes::Comparison,
    table::{SetResult, Source, Value, key, parse_dampening},
};
use core_cib_model::values::{format_millis, parse_interval, to_millis};
use core_messages::{
    attributes::{self, Change, FAIL_COUNT, Failures, LAST_FAILURE, PROTOCOL_ATTRIBUTE, Task, Witnesses},
    election,
};
use core_types::{Level, Now, Release};
use core_xml::Document;
use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

/// Returns whether `name` is a `fail-count` or `last-failure` attribute of the resource and operation that `failures`
/// selects.
fn matches_failures(failures: &Failures, name: &str, release: Release) -> bool {
    let Some(rest) = name.strip_prefix(FAIL_COUNT).or_else(|| name.strip_prefix(LAST_FAILURE)) else {
        return false;
    };
    let Some(resource) = &failures.resource else { return true };
    let Some(rest) = rest.strip_prefix(resource.as_str()) else { return false };
    let operation = rest.strip_prefix('#').and_then(|operation| operation.rsplit_once('_'));
    match (operation, &failures.operation) {
        (None, _) => rest.is_empty(),
        (Some((_, interval)), None) => !interval.is_empty() && interval.bytes().all(|byte| byte.is_ascii_digit()),
        (Some((found, interval)), Some(operation)) => {
            let millis =
                failures.interval.as_deref().and_then(|text| parse_interval(text, release)).map_or(0, to_millis);
            found == operation && interval == millis.to_string()
        }
    }
}

/// Returns the level at which the values of an attribute are logged. The reports of `cluster-status` are long, and only for programs.
fn level_for(name: &str) -> Level {
    if name.starts_with(crate::requests::REPORT_PREFIX) { Level::Debug } else { Level::Notice }
}

/// Returns what the log shows of an attribute's value.
fn for_log<'a>(name: &str, value: Option<&'a str>) -> &'a str {
    value.map_or("(unset)", |value| core_secrets::shown(name, value))
}

impl Attributes {
    /// Handles a message from a member of the group.
    pub fn handle_peer(&mut self, from: &str, message: &Document, now: Now) {
        if election::is_election(message) {
            return self.handle_vote(from, message, now);
        }
        let task = match Task::of(message) {
            Ok(task) => task,
            Err(task) => {
                let text = format!("Unknown request '{task}' from peer {from}");
                return self.log(Level::Error, "handle_unknown_request", text);
            }
        };
        match task {
            Task::Update if attributes::is_after_restart(message) => {
                attributes::changes_in(message)
                    .into_iter()
                    .for_each(|change| self.handle_correction(from, change, now));
            }
            Task::Update | Task::UpdateBoth | Task::UpdateDelay => {
                for change in attributes::changes_in(message) {
                    self.confirm_sent(from, &change);
                    self.apply_change(from, &change, now);
                    self.mark_fresh(&change);
                }
            }
            Task::ClearFailure => {
                for change in self.removals_of(&Failures::of(message)) {
                    self.apply_change(from, &change, now);
                    self.mark_fresh(&change);
                }
            }
            Task::RemovePeer => {
                if let Some(host) = attributes::host_of(message) {
                    self.remove_node(from, host, now);
                }
            }
            Task::Sync => self.send_table(Some(from)),
            Task::SyncResponse if attributes::is_after_restart(message) => self.handle_recovered(from, message, now),
            Task::SyncResponse => self.handle_sync(from, message, now),
            Task::Confirm | Task::Flush | Task::Query | Task::Refresh => {}
        }
        self.back_up_remotes();
        if self.is_local_node(from) {
            self.confirm_request(message);
        }
        self.handle_call(from, task, message, now);
        self.update_awaited(now);
        self.table.drop_removed(self.is_writer());
    }

    /// Confirms a handled message if its sender waits for that. Records the progress of the local node's waiting requests.
    fn handle_call(&mut self, from: &str, task: Task, message: &Document, now: Now) {
        let Some(call) = attributes::call_of(message).map(CallId) else { return };
        if task == Task::Confirm {
            self.waits.record_confirmation(call, from);
        } else if self.is_local_node(from) {
            let others = self.nodes.members().iter().filter(|member| !self.is_local_node(&member.name));
            let confirmers = others.filter(|member| self.protocol_version(member) >= attributes::CONFIRMS);
            self.waits.record_delivery(call, confirmers.map(|member| key(&member.name)).collect(), now.monotonic);
        } else if let Some(confirmation) = attributes::confirmation(message) {
            self.send(Some(from), confirmation);
        }
        self.end_waits(now);
    }

    /// Removes all values of a node. A member keeps its protocol version.
    fn remove_node(&mut self, from: &str, host: &str, now: Now) {
        self.log(Level::Notice, "attrd_peer_remove", format!("Removing all {host} attributes for peer {from}"));
        let is_member = self.nodes.member(host).is_some();
        let protocol = self.table.current(PROTOCOL_ATTRIBUTE, host).filter(|_| is_member).map(str::to_owned);
        let removed = self.table.remove_host(host);
        if protocol.is_some() {
            self.table.set(PROTOCOL_ATTRIBUTE, host, protocol.as_deref(), Source::Table, now.monotonic);
        }
        self.former.remove(&key(host));
        self.remotes.count_request(host, false);
        self.remotes.record_early_removal(host);
        if self.is_local_node(host) {
            self.back_up_all();
        } else if self.remotes.has(host) {
            removed.iter().for_each(|old| self.remotes.record_change(Change { value: None, ..old.update.clone() }));
        }
        let has_values = removed.iter().any(|removed| removed.update.value.is_some());
        let Some(id) = self.nodes.id_of(host, self.remotes.has(host)).filter(|_| has_values && !is_member) else {
            return;
        };
        self.remotes.record_unerased(host);
        if self.is_writer() {
            self.outbox.push_purge(id);
        }
    }

    /// Returns the changes that remove recorded failures.
    pub(crate) fn removals_of(&self, failures: &Failures) -> Vec<Change> {
        let resource = failures.resource.as_deref().unwrap_or_default();
        let prefixes = [FAIL_COUNT, LAST_FAILURE].map(|prefix| format!("{prefix}{resource}"));
        let names = prefixes.iter().flat_map(|prefix| self.table.names(prefix));
        let names = names.filter(|name| matches_failures(failures, name, self.release));
        let change = |name: &String| Change {
            task: Some(Task::Update),
            name: Some(name.clone()),
            host: failures.host.clone(),
            user: failures.user.clone(),
            is_remote: failures.is_remote,
            ..Change::default()
        };
        names.map(change).collect()
    }

    /// Applies an update to the table: the value on one node or on all, the dampening, or both. Creates a missing
    /// attribute, unless only its dampening is to change.
    pub(crate) fn apply_change(&mut self, from: &str, change: &Change, now: Now) {
        const FUNCTION: &str = "attrd_peer_update_one";
        let Some(name) = &change.name else {
            let text = format!("Could not update attribute: peer {from} did not specify name");
            return self.log(Level::Warning, FUNCTION, text);
        };
        if change.task == Some(Task::UpdateDelay) && self.table.attribute(name).is_none() {
            return self.log(Level::Warning, FUNCTION, format!("Could not update {name}: attribute not found"));
        }
        self.table.add(name, change);
        if change.task != Some(Task::Update) {
            let Some(dampening) = parse_dampening(change) else {
                let text = format!("Could not update {name}: peer {from} did not specify a valid value for delay");
                return self.log(Level::Warning, FUNCTION, text);
            };
            self.set_dampening(name, dampening, now);
        }
        if change.task == Some(Task::UpdateDelay) {
            return;
        }
        for host in self.hosts_of(name, change) {
            self.set_value(from, name, &host, change, now);
        }
    }

    /// Returns the nodes on which a change sets an attribute: the one that it names, or all that have an entry.
    pub(crate) fn hosts_of(&self, name: &str, change: &Change) -> Vec<String> {
        match (&change.host, self.table.attribute(name)) {
            (Some(host), _) => vec![host.clone()],
            (None, Some(attribute)) => attribute.values().map(|value| value.host.clone()).collect(),
            (None, None) => Vec::new(),
        }
    }

    /// Changes the dampening. Values that wait are written at once, so that repeated changes cannot delay them for ever.
    fn set_dampening(&mut self, name: &str, dampening: Duration, now: Now) {
        if self.table.set_dampening(name, dampening) {
            let text = format!("Update attribute {name} delay to {}ms", dampening.as_millis());
            self.log(Level::Info, "attrd_update_dampening", text);
            self.end_dampening(name, now);
        }
    }

    /// Sets a node's value in the table. Writes it to the CIB now or after the dampening.
    fn set_value(&mut self, from: &str, name: &str, host: &str, change: &Change, now: Now) {
        // values in a table have no task, and do not say who has set them
        let source = if change.task.is_some() { Source::Client } else { Source::Table };
        if source == Source::Client && self.nodes.member(host).is_none() {
            self.remotes.count_request(host, change.is_remote);
        }
        if source == Source::Client {
            self.detect_controller(name, host);
        }
        let result = self.table.set(name, host, change.value.as_deref(), source, now.monotonic);
        let Some(value) = self.table.value_mut(name, host) else { return };
        value.is_remote |= change.is_remote || self.remotes.has(host);
        let SetResult::Changed(old) = result else {
            if source == Source::Client && value.set_user(change.user.as_deref(), false) {
                self.write_or_elect(name, host, now);
            }
            return;
        };
        value.set_user(change.user.as_deref(), true);
        value.is_unconfirmed = false;
        value.is_set_while_down = source == Source::Client && self.nodes.is_remote_down(host);
        value.is_foreign = source == Source::Client && !from.eq_ignore_ascii_case(host);
        let delay = match self.table.attribute(name).map(|attribute| attribute.dampening()) {
            None | Some(Duration::ZERO) => "no".to_owned(),
            Some(dampening) => format_millis(dampening.as_millis() as u64),
        };
        let (old, new) = (for_log(name, old.as_deref()), for_log(name, change.value.as_deref()));
        let text = format!("Setting {name}[{host}]: {old} -> {new} | from {from} with {delay} write delay");
        self.log(level_for(name), "update_attr_on_host", text);
        if self.is_local_node(host) {
            self.back_up(name);
        } else if let Some(change) = self.remotes.has(host).then(|| self.table.change(name, host)).flatten() {
            self.remotes.record_change(change);
        }
        self.write_or_elect(name, host, now);
    }

    /// Applies the values in another member's table. For the local node, its own values win, except for unconfirmed
    /// ones from before a restart. For a remote node, the newer ones win. Sends all members the local node's values that
    /// differ, and what the writer lacks.
    fn handle_sync(&mut self, from: &str, message: &Document, now: Now) {
        let is_writer = self.check_writer(from, message, now);
        let changes = attributes::changes_in(message);
        if self.is_local_node(from) {
            return self.replace_outdated_values(changes);
        }
        let Comparison { ours: newer, has_overtaken, .. } = self.merge_remotes(from, message, &changes, is_writer, now);
        let mut missing = if is_writer { self.own_values() } else { BTreeMap::new() };
        let mut answer = Vec::new();
        for change in changes {
            let (Some(name), Some(host)) = (&change.name, &change.host) else { continue };
            if self.is_local_node(host) {
                missing.remove(name);
                answer.extend(self.defend_own_value(from, name, &change, now));
            } else if !newer.contains(&key(host)) {
                self.apply_change(from, &change, now);
            }
        }
        if is_writer {
            self.confirm_own_values();
        }
        let is_sent = |host: &str| (is_writer || has_overtaken) && newer.contains(host);
        answer.extend(self.table.changes(is_sent));
        // without this flag, the reference's writer would wait for the dampening
        answer.extend(missing.into_values().map(|change| Change { is_forced: true, ..change }));
        let revisions = self.remotes.revisions(is_sent);
        if !answer.is_empty() || !revisions.is_empty() {
            let mut message = attributes::sync_response(&answer, false);
            attributes::add_revisions(&mut message, &revisions);
            self.send(None, message);
        }
    }

    /// Sends the local node's values that have changed while this daemon's own table was on its way. The others have just gone
    /// back to the `sent` ones.
    fn replace_outdated_values(&mut self, sent: Vec<Change>) {
        let newer = |sent: Change| {
            let host = sent.host.as_deref().filter(|host| self.is_local_node(host))?;
            let name = sent.name.as_deref()?;
            let is_outdated = self.table.current(name, host) != sent.value.as_deref();
            is_outdated.then(|| self.table.change(name, host)).flatten()
        };
        let values: Vec<Change> = sent.into_iter().filter_map(newer).collect();
        if !values.is_empty() {
            let mut message = attributes::sync_response(&values, false);
            attributes::add_revisions(&mut message, &attributes::Revisions::new());
            self.send(None, message);
        }
    }

    /// Removes the values of remote nodes that another member's newer table lacks. Returns which table is newer for each
    /// remote node. The reference's writer sends no counts; its table is newer than a backup.
    fn merge_remotes(
        &mut self,
        from: &str,
        message: &Document,
        changes: &[Change],
        is_writer: bool,
        now: Now,
    ) -> Comparison {
        let (mut outdated, mut comparison) = (Vec::new(), Comparison::default());
        if let Some(mut revisions) = attributes::revisions_in(message) {
            revisions.retain(|host, _| self.nodes.member(host).is_none());
            comparison = self.remotes.merge(&revisions);
            outdated = self.table.changes(|host| comparison.theirs.contains(host));
        } else {
            // each value has needed a request. Without a count, a new member's table would seem newer
            let hosts = changes.iter().filter(|change| change.is_remote).filter_map(|change| change.host.as_deref());
            let unknown: Vec<&str> = hosts.filter(|host| !self.remotes.has(host)).collect();
            unknown.into_iter().for_each(|host| self.remotes.count_request(host, true));
            if is_writer {
                outdated = self.table.changes(|host| self.remotes.has(host));
                outdated.retain(|change| self.is_unconfirmed(change));
            }
        }
        let place = |change: &Change| (change.name.clone(), change.host.as_deref().map(key));
        let sent: BTreeSet<_> = changes.iter().map(place).collect();
        for outdated in outdated {
            if !sent.contains(&place(&outdated)) {
                self.apply_change(from, &Change { value: None, ..outdated }, now);
            }
        }
        comparison
    }

    /// Applies another table's value for the local node if it is equal, or if the local one is unconfirmed. Otherwise,
    /// returns the local value for the other members.
    fn defend_own_value(&mut self, from: &str, name: &str, change: &Change, now: Now) -> Option<Change> {
        let host = self.own.name.clone();
        let value = self.table.value(name, &host);
        let current = value.and_then(Value::current).map(str::to_owned);
        let is_unconfirmed = value.map_or(self.is_recovering, |value| value.is_unconfirmed);
        if is_unconfirmed || current == change.value {
            self.apply_change(from, change, now);
            return None;
        }
        let user = value.and_then(|value| value.user.clone());
        let (local, received) = (for_log(name, current.as_deref()), for_log(name, change.value.as_deref()));
        let text = format!("{name}[{host}]: local value '{local}' takes priority over '{received}' from {from}");
        self.log(level_for(name), "update_attr_on_host", text);
        // the attribute's settings are those of the others
        let own = Change { value: current, user, ..change.clone() };
        self.apply_change(from, &own, now);
        Some(own)
    }

    /// Returns the local node's values by name, except for those that others have just received after a restart.
    fn own_values(&self) -> BTreeMap<String, Change> {
        let values = self.table.changes_of(&self.own.name).into_iter().filter(|change| !self.is_unconfirmed(change));
        values.filter_map(|change| Some((change.name.clone()?, change))).collect()
    }

    /// Returns whether this daemon has recovered a value of the table, and no writer has confirmed it yet.
    fn is_unconfirmed(&self, change: &Change) -> bool {
        let place = change.name.as_deref().zip(change.host.as_deref());
        place.and_then(|(name, host)| self.table.value(name, host)).is_some_and(|value| value.is_unconfirmed)
    }

    /// Ends the phase after a restart in which a writer's values for the local node have precedence over the recovered ones.
    pub(crate) fn confirm_own_values(&mut self) {
        self.is_recovering = false;
        self.table.values_mut().for_each(|(_, value)| value.is_unconfirmed = false);
    }

    /// Stores the values that a restarted daemon has read from its backup or from the CIB. They count as unconfirmed if it
    /// is the local daemon.
    pub(crate) fn use_recovered_values(&mut self, recovered: &[Change], is_local: bool, now: Now) {
        for change in recovered {
            let (Some(name), Some(host)) = (&change.name, &change.host) else { continue };
            self.table.add(name, change);
            self.table.set(name, host, change.value.as_deref(), Source::Table, now.monotonic);
            if let Some(value) = self.table.value_mut(name, host) {
                value.set_user(change.user.as_deref(), true);
                value.is_unconfirmed = is_local;
                value.is_remote |= change.is_remote;
                value.is_foreign = false;
            }
        }
        // the CIB has most of them
        self.outbox.invalidate();
    }

    /// Stores the values that another member has read from its backup or from the CIB after a restart. If this daemon
    /// knows newer ones, sends corrections to all, unless another member is the writer and knows them, too.
    fn handle_recovered(&mut self, from: &str, message: &Document, now: Now) {
        if self.is_local_node(from) {
            return;
        }
        let mut recovered = attributes::changes_in(message);
        recovered.retain(|change| change.name.is_some());
        let text = format!("{from} continues with {} recovered attributes", recovered.len());
        self.log(Level::Notice, "attrd_peer_sync_response", text);
        let witnesses = Witnesses::of(message);
        let is_witness = |id: u32| witnesses.as_ref().is_none_or(|witnesses| witnesses.0.contains(&id));
        if !is_witness(self.own.node) {
            // the daemon has outlived its last contact with this one
            self.former.remove(&key(from));
        }
        let mut known = self.take_known_values(from, attributes::is_from_backup(message));
        self.use_recovered_values(&recovered, false, now);
        known.retain(|change| {
            let value = change.name.as_deref().and_then(|name| self.table.current(name, from));
            value != change.value.as_deref()
        });
        let writer = self.writer.as_deref().and_then(|writer| self.nodes.member(writer));
        let knows_more = is_witness(self.own.node) && writer.is_some_and(|writer| !is_witness(writer.node));
        if self.writer.is_none() || self.is_writer() || knows_more {
            self.pack(known, attributes::correction).into_iter().for_each(|message| self.send(None, message));
        }
    }

    /// Marks the local node's value as set since the daemon started, if the change applies to it. Late corrections and
    /// tables do not replace such a value.
    fn mark_fresh(&mut self, change: &Change) {
        let is_own = change.host.as_deref().is_none_or(|host| self.is_local_node(host));
        if let Some(value) = change.name.as_ref().and_then(|name| self.table.value_mut(name, &self.own.name)) {
            value.is_fresh |= is_own && change.task != Some(Task::UpdateDelay);
            value.is_unconfirmed &= !value.is_fresh;
        }
    }

    /// Handles the correction of a value that a restarted daemon has recovered. If a client has changed the value since the
    /// restart, the correction is too late, and that daemon undoes it.
    fn handle_correction(&mut self, from: &str, change: Change, now: Now) {
        let (Some(name), Some(host)) = (&change.name, &change.host) else { return };
        let Some(fresh) = self.table.value(name, host).filter(|value| value.is_fresh) else {
            return self.apply_change(from, &change, now);
        };
        let is_replaced = self.sent.contains_key(&(name.clone(), key(host)));
        if !is_replaced && fresh.current() != change.value.as_deref() {
            self.send_changes(vec![Change {
                value: fresh.current().map(str::to_owned),
                user: fresh.user.clone(),
                ..change
            }]);
        }
    }

    /// Returns a restarted member's values as this daemon knows them: those from before it left, and those that were set since
    /// then.
    ///
    /// A backup can only have missed changes by other nodes.
    fn take_known_values(&mut self, host: &str, has_backup: bool) -> Vec<Change> {
        let former = self.former.remove(&key(host)).into_iter().flat_map(|former| former.values);
        let former = former.filter(|value| value.is_foreign || !has_backup).map(|value| value.update);
        let mut later = self.table.changes_of(host);
        later.retain(|change| change.name.as_deref() != Some(PROTOCOL_ATTRIBUTE));
        let later = later.into_iter().map(|change| Change { task: Some(Task::Update), ..change });
        let named = former.chain(later).filter_map(|change| Some((change.name.clone()?, change)));
        named.collect::<BTreeMap<_, _>>().into_values().collect()
    }

    /// Returns the messages for changes: one if all members can read it, or else one for each. `message` creates them.
    pub(crate) fn pack(&self, changes: Vec<Change>, message: fn(&[Change]) -> Document) -> Vec<Document> {
        if self.min_protocol_version() >= attributes::HAS_LISTS && changes.len() > 1 {
            vec![message(&changes)]
        } else {
            changes.into_iter().map(|change| message(&[change])).collect()
        }
    }
}
