//! Handles messages of members. These include the daemon's own, because the group delivers messages also to their sender.

use crate::{
    Attributes,
    table::{ATTRIBUTES_MAX, Attribute, DAMPENING_MAX, Value, key},
};
use core_messages::{
    attributes::{self, Change, FAIL_COUNT, Failures, LAST_FAILURE, PROTOCOL_ATTRIBUTE, Task},
    election,
};
use core_peers::election::Clocks;
use core_types::Level;
use core_values::{format_millis, parse_interval, parse_millis};
use core_xml::Document;
use std::{collections::BTreeMap, time::Duration};

/// Returns whether two values are equal, ignoring case as the reference's daemons do.
fn is_equal(one: Option<&str>, other: Option<&str>) -> bool {
    match (one, other) {
        (Some(one), Some(other)) => one.eq_ignore_ascii_case(other),
        _ => one == other,
    }
}

/// Returns whether `name` is a `fail-count` or `last-failure` attribute of the resource and operation that `failures`
/// selects.
fn matches_failures(failures: &Failures, name: &str) -> bool {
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
            let millis = failures.interval.as_deref().and_then(parse_interval).unwrap_or(0);
            found == operation && interval == millis.to_string()
        }
    }
}

impl Attributes {
    /// Handles a message from a member of the group.
    pub fn handle_peer(&mut self, from: &str, message: &Document, clocks: Clocks) {
        if election::is_election(message) {
            return self.handle_vote(from, message, clocks);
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
                    .for_each(|change| self.handle_correction(from, change, clocks));
            }
            Task::Update | Task::UpdateBoth | Task::UpdateDelay => {
                for change in attributes::changes_in(message) {
                    self.confirm_sent(from, &change);
                    self.apply_change(from, &change, clocks);
                    self.mark_fresh(&change);
                }
            }
            Task::ClearFailure => {
                for change in self.removals_of(&Failures::of(message)) {
                    self.apply_change(from, &change, clocks);
                    self.mark_fresh(&change);
                }
            }
            Task::RemovePeer => {
                if let Some(host) = attributes::host_of(message) {
                    let text = format!("Removing all {host} attributes for peer {from}");
                    self.log(Level::Notice, "attrd_peer_remove", text);
                    self.table.remove_host(host);
                    self.former.remove(&key(host));
                    if self.is_local_node(host) {
                        self.back_up_all();
                    }
                }
            }
            Task::Sync => self.send(Some(from), attributes::sync_response(&self.table.changes(None), false)),
            Task::SyncResponse if attributes::is_after_restart(message) => self.handle_recovered(from, message),
            Task::SyncResponse => self.handle_sync(from, message, clocks),
            Task::Flush | Task::Query | Task::Refresh => {}
        }
    }

    /// Returns the changes that remove recorded failures.
    pub(crate) fn removals_of(&self, failures: &Failures) -> Vec<Change> {
        let names = self.table.0.keys().filter(|name| matches_failures(failures, name));
        let change = |name: &String| Change {
            task: Some(Task::Update),
            name: Some(name.clone()),
            host: failures.host.clone(),
            is_remote: failures.is_remote,
            ..Change::default()
        };
        names.map(change).collect()
    }

    /// Applies an update to the table: the value on one node or on all, the dampening, or both. Creates a missing
    /// attribute, unless only its dampening is to change.
    fn apply_change(&mut self, from: &str, change: &Change, clocks: Clocks) {
        const FUNCTION: &str = "attrd_peer_update_one";
        let Some(name) = &change.name else {
            let text = format!("Could not update attribute: peer {from} did not specify name");
            return self.log(Level::Warning, FUNCTION, text);
        };
        if !self.table.0.contains_key(name) {
            if change.task == Some(Task::UpdateDelay) {
                return self.log(Level::Warning, FUNCTION, format!("Could not update {name}: attribute not found"));
            }
            let mut attribute = Attribute::new(change);
            attribute.dampening = parse_dampening(change).unwrap_or_default();
            self.table.0.insert(name.clone(), attribute);
        }
        if change.task != Some(Task::Update) {
            let Some(dampening) = parse_dampening(change) else {
                let text = format!("Could not update {name}: peer {from} did not specify a valid value for delay");
                return self.log(Level::Warning, FUNCTION, text);
            };
            self.set_dampening(name, dampening, clocks);
        }
        if change.task == Some(Task::UpdateDelay) {
            return;
        }
        let hosts = match (&change.host, self.table.0.get(name)) {
            (Some(host), _) => vec![host.clone()],
            (None, Some(attribute)) => attribute.values.values().map(|value| value.host.clone()).collect(),
            (None, None) => Vec::new(),
        };
        for host in hosts {
            self.set_value(from, name, &host, change, clocks);
        }
    }

    /// Changes the dampening. Values that wait are written at once, so that repeated changes cannot delay them for ever.
    fn set_dampening(&mut self, name: &str, dampening: Duration, clocks: Clocks) {
        let Some(attribute) = self.table.0.get_mut(name).filter(|attribute| attribute.dampening != dampening) else {
            return;
        };
        (attribute.dampening, attribute.due) = (dampening, None);
        let text = format!("Update attribute {name} delay to {}ms", dampening.as_millis());
        self.log(Level::Info, "attrd_update_dampening", text);
        self.write_or_elect(name, clocks);
    }

    /// Sets a node's value in the table. Writes it to the CIB now or after the dampening.
    fn set_value(&mut self, from: &str, name: &str, host: &str, change: &Change, clocks: Clocks) {
        let Some(attribute) = self.table.0.get_mut(name) else { return };
        let new = || Value { host: host.to_owned(), ..Value::default() };
        let value = attribute.values.entry(key(host)).or_insert_with(new);
        value.is_remote |= change.is_remote;
        if is_equal(value.current.as_deref(), change.value.as_deref()) {
            return;
        }
        let old = std::mem::replace(&mut value.current, change.value.clone());
        value.is_unconfirmed = false;
        // values in a table have no task, and do not say who has set them
        value.is_foreign = change.task.is_some() && !from.eq_ignore_ascii_case(host);
        let delay = match attribute.dampening {
            Duration::ZERO => "no".to_owned(),
            dampening => format_millis(dampening.as_millis() as u64),
        };
        if !attribute.dampening.is_zero() {
            attribute.due.get_or_insert(clocks.now + attribute.dampening);
        }
        let is_waiting = attribute.due.is_some();
        let (old, new) = (old.as_deref().unwrap_or("(unset)"), change.value.as_deref().unwrap_or("(unset)"));
        let text = format!("Setting {name}[{host}]: {old} -> {new} | from {from} with {delay} write delay");
        self.log(Level::Notice, "update_attr_on_host", text);
        if self.is_local_node(host) {
            self.back_up(name);
        }
        if !is_waiting {
            self.write_or_elect(name, clocks);
        }
    }

    /// Applies the values in another member's table. For the local node, its own values win, except for unconfirmed
    /// ones from before a restart. Sends all members those that differ, and those that the writer lacks.
    fn handle_sync(&mut self, from: &str, message: &Document, clocks: Clocks) {
        let is_writer = self.check_writer(from, message, clocks);
        if self.is_local_node(from) {
            return;
        }
        let mut missing = if is_writer { self.own_values() } else { BTreeMap::new() };
        let mut differing = Vec::new();
        for change in attributes::changes_in(message) {
            let (Some(name), Some(host)) = (&change.name, &change.host) else { continue };
            if !self.is_local_node(host) {
                self.apply_change(from, &change, clocks);
                continue;
            }
            missing.remove(name);
            let value = self.table.value(name, host);
            let current = value.and_then(|value| value.current.clone());
            if is_equal(current.as_deref(), change.value.as_deref()) || value.is_some_and(|value| value.is_unconfirmed)
            {
                self.apply_change(from, &change, clocks);
                continue;
            }
            let received = change.value.as_deref().unwrap_or("(unset)").to_owned();
            let local = current.as_deref().unwrap_or("(unset)");
            let text = format!("{name}[{host}]: local value '{local}' takes priority over '{received}' from {from}");
            self.log(Level::Notice, "update_attr_on_host", text);
            // the attribute's settings are those of the others
            self.apply_change(from, &Change { value: current.clone(), ..change.clone() }, clocks);
            differing.push(Change { value: current, ..change });
        }
        if is_writer {
            self.confirm_own_values();
        }
        differing.extend(missing.into_values());
        if !differing.is_empty() {
            self.send(None, attributes::sync_response(&differing, false));
        }
    }

    /// Returns the local node's values by name, except for those that others have just received after a restart.
    fn own_values(&self) -> BTreeMap<String, Change> {
        let host = &self.own.name;
        let is_unconfirmed = |name: &str| self.table.value(name, host).is_some_and(|value| value.is_unconfirmed);
        let values = self.table.changes(Some(host)).into_iter();
        let named = values.filter_map(|change| Some((change.name.clone()?, change)));
        named.filter(|(name, _)| !is_unconfirmed(name)).collect()
    }

    /// Ends the phase after a restart in which a writer's values for the local node have precedence over the recovered ones.
    pub(crate) fn confirm_own_values(&mut self) {
        let own = key(&self.own.name);
        let values = self.table.0.values_mut().filter_map(|attribute| attribute.values.get_mut(&own));
        values.for_each(|value| value.is_unconfirmed = false);
    }

    /// Stores the values that a restarted daemon has read from its backup or from the CIB. They count as being in the
    /// CIB, and those of the local node as unconfirmed.
    pub(crate) fn use_recovered_values(&mut self, recovered: &[Change]) {
        for change in recovered {
            let (Some(name), Some(host)) = (&change.name, &change.host) else { continue };
            let is_unconfirmed = self.is_local_node(host);
            let attribute = self.table.0.entry(name.clone()).or_insert_with(|| Attribute::new(change));
            let (current, stored) = (change.value.clone(), change.value.clone());
            let value = Value { host: host.clone(), current, stored, is_unconfirmed, ..Value::default() };
            attribute.values.insert(key(host), value);
        }
    }

    /// Stores the values that another member has read from its backup or from the CIB after a restart. If this daemon
    /// knows newer ones, sends corrections to all, unless another member is the writer.
    fn handle_recovered(&mut self, from: &str, message: &Document) {
        if self.is_local_node(from) {
            return;
        }
        let mut recovered = attributes::changes_in(message);
        recovered.retain(|change| change.name.is_some());
        let text = format!("{from} continues with {} recovered attributes", recovered.len());
        self.log(Level::Notice, "attrd_peer_sync_response", text);
        let is_from_backup = attributes::is_from_backup(message);
        let mut known = self.take_known_values(from, is_from_backup);
        self.use_recovered_values(&recovered);
        known.retain(|change| {
            let value = change.name.as_deref().and_then(|name| self.table.value(name, from));
            !is_equal(value.and_then(|value| value.current.as_deref()), change.value.as_deref())
        });
        if self.writer.is_none() || self.is_writer() {
            self.broadcast(known, attributes::correction);
        }
    }

    /// Marks the local node's value as set since the daemon started, if the change applies to it. Late corrections do
    /// not replace such a value.
    fn mark_fresh(&mut self, change: &Change) {
        let is_own = change.host.as_deref().is_none_or(|host| self.is_local_node(host));
        let attribute = change.name.as_ref().and_then(|name| self.table.0.get_mut(name));
        if let Some(value) = attribute.and_then(|attribute| attribute.values.get_mut(&key(&self.own.name))) {
            value.is_fresh |= is_own && change.task != Some(Task::UpdateDelay);
        }
    }

    /// Handles the correction of a value that a restarted daemon has recovered. If a client has changed the value since the
    /// restart, the correction is too late, and that daemon undoes it.
    fn handle_correction(&mut self, from: &str, change: Change, clocks: Clocks) {
        let (Some(name), Some(host)) = (&change.name, &change.host) else { return };
        let Some(fresh) = self.table.value(name, host).filter(|value| value.is_fresh) else {
            return self.apply_change(from, &change, clocks);
        };
        let is_replaced = self.sent.contains_key(&(name.clone(), key(host)));
        if !is_replaced && !is_equal(fresh.current.as_deref(), change.value.as_deref()) {
            self.send_changes(vec![Change { value: fresh.current.clone(), ..change }]);
        }
    }

    /// Returns a restarted member's values as this daemon knows them: those from before it left, and those that were set since
    /// then.
    ///
    /// A backup can only have missed changes by other nodes. The rest may be newer there, if this daemon was in another partition.
    fn take_known_values(&mut self, host: &str, has_backup: bool) -> Vec<Change> {
        let former = self.former.remove(&key(host)).unwrap_or_default().into_iter();
        let former = former.filter(|value| value.is_foreign || !has_backup).map(|value| value.update);
        let mut later = self.table.changes(Some(host));
        later.retain(|change| change.name.as_deref() != Some(PROTOCOL_ATTRIBUTE));
        let later = later.into_iter().map(|change| Change { task: Some(Task::Update), ..change });
        let named = former.chain(later).filter_map(|change| Some((change.name.clone()?, change)));
        named.collect::<BTreeMap<_, _>>().into_values().collect()
    }

    /// Sends changes to all members, in one message if all can read it. `message` creates the messages.
    pub(crate) fn broadcast(&mut self, changes: Vec<Change>, message: fn(&[Change]) -> Document) {
        if self.min_protocol_version() >= attributes::HAS_LISTS && changes.len() > 1 {
            self.send(None, message(&changes));
        } else {
            for change in changes {
                self.send(None, message(&[change]));
            }
        }
    }

    /// Returns whether clients may create another attribute.
    pub(crate) fn has_room_for(&self, name: &str) -> bool {
        name == PROTOCOL_ATTRIBUTE || self.table.0.len() < ATTRIBUTES_MAX || self.table.0.contains_key(name)
    }
}

/// Returns the dampening in a message, or `None` if it has no valid one.
fn parse_dampening(change: &Change) -> Option<Duration> {
    let millis = parse_millis(change.dampening.as_deref()?)?;
    Some(Duration::from_millis(u64::try_from(millis).ok()?).min(DAMPENING_MAX))
}
