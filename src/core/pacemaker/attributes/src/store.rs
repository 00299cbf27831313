//! Compares the CIB with the table, and writes the differences.
//!
//! The DC takes a node's `#feature-set` in the CIB as the sign that its values are there. It is therefore written last, together
//! with all other values of the node, and only when the table has the values of all new members.

use crate::{
    Action, Attributes,
    cib::{self, Pair, PatchedDigests},
    outbox::{Need, Request, Slot},
    table::Value,
};
use core_messages::{
    attributes::{self, FEATURE_SET_ATTRIBUTE, SHUTDOWN_ATTRIBUTE, Task, UNFENCED_ATTRIBUTE},
    cib::{CibError, is_replacement, may_have_lost_states},
};
use core_types::{Change, Level, Now};
use core_xml::Document;
use std::collections::{BTreeMap, BTreeSet};

/// Size of a change of the CIB from which on no further attribute is added, in bytes.
const BATCH_SIZE: usize = 64 << 10;
/// Maximum size of a change with several values, in bytes. It fits the smallest buffer of the CIB manager's clients.
const BATCH_MAX: usize = 256 << 10;

/// The values for one change of the CIB.
#[derive(Default)]
struct Batch {
    pairs: Vec<(Slot, Pair)>,
    /// The user whose access rules apply.
    user: Option<String>,
    size: usize,
}

impl Batch {
    /// Returns whether a value can be added. The values of one attribute stay together if possible.
    fn accepts(&self, pair: &Pair) -> bool {
        let Some((_, last)) = self.pairs.last() else { return true };
        // a refusal of one attribute must not hit the user's others
        let limit = match &self.user {
            _ if last.name == pair.name => BATCH_MAX,
            Some(_) => 0,
            None => BATCH_SIZE,
        };
        let is_same_request = pair.user == self.user && pair.deletion.is_some() == last.deletion.is_some();
        is_same_request && self.size + pair.size <= limit
    }

    fn add(&mut self, slot: Slot, pair: Pair) {
        self.user.clone_from(&pair.user);
        self.size += pair.size;
        self.pairs.push((slot, pair));
    }
}

impl Attributes {
    /// Handles a notification of the CIB manager.
    pub fn handle_cib_notification(&mut self, notification: &Document, now: Now) {
        for name in cib::names_written_by_client(notification) {
            self.strays.keep(name);
        }
        for patched in cib::patched_digests(notification) {
            self.adopt_digests(&patched, now);
        }
        let writing_node = cib::writing_node(notification);
        cib::erased_nodes(notification).into_iter().for_each(|id| self.handle_erasure(id, writing_node));
        let must_restore = self.release.has(Change::ForeignValuesAreOverwritten) && may_have_lost_states(notification);
        let is_relevant = cib::is_relevant(notification);
        if self.is_writer() && (must_restore || (is_relevant && is_replacement(notification))) {
            self.queue_all_alerts();
        }
        if must_restore || is_relevant {
            self.outbox.invalidate();
        } else if self.is_writer() && writing_node.is_some_and(|node| self.own.name != node) {
            self.outbox.record_rival();
        }
    }

    /// Takes over unfencing digests that a client has changed in the CIB, as `pcs stonith update-scsi-devices` does together with
    /// the device's parameters. The old ones would restart the node's resources.
    fn adopt_digests(&mut self, PatchedDigests { id, name, value }: &PatchedDigests<'_>, now: Now) {
        let is_meant = |known: &&Value| {
            known.current().is_some() && self.nodes.id_of(&known.host, known.is_remote).as_deref() == Some(id)
        };
        let known = self.table.attribute(name).and_then(|attribute| attribute.values().find(is_meant));
        let Some(old) = known.and_then(|known| self.table.change(name, &known.host)) else { return };
        let change = attributes::Change { task: Some(Task::Update), value: Some((*value).to_owned()), ..old };

        // No write may come before the message, which upstream's daemons need.
        let own = self.own.name.clone();
        self.apply_change(&own, &change, now);
        self.back_up_remotes();
        if self.is_writer() {
            self.send_changes(vec![change]);
        }
    }

    /// Handles the deletion of a node's attributes. If it was stopping, its controller has ended. The CIB only says so once there
    /// is a DC. A request to stop that was restored meanwhile could outlive this daemon, and end the node's next controller.
    fn handle_erasure(&mut self, id: u32, writing_node: Option<&str>) {
        let Some(host) = self.nodes.name_of(id).map(str::to_owned) else { return };
        if writing_node.is_some_and(|node| node.eq_ignore_ascii_case(&host)) {
            // Its attribute daemon has started, which says nothing about its controller.
            return;
        }

        let request = self.table.value(SHUTDOWN_ATTRIBUTE, &host).and_then(|value| value.wanted());
        if request.is_some_and(|time| time != "0") {
            self.nodes.mark_stopped(&host);
        }
    }

    /// Writes a stopped node's values again if a client's update shows that it has a controller.
    pub(crate) fn detect_controller(&mut self, name: &str, host: &str) {
        if matches!(name, FEATURE_SET_ATTRIBUTE | SHUTDOWN_ATTRIBUTE) && self.nodes.mark_running(host) {
            self.outbox.invalidate();
        }
    }

    /// Handles a new connection to the CIB manager. Notifications may have been missed.
    pub fn handle_cib_connection(&mut self) {
        self.outbox.invalidate();
    }

    /// Handles the results of [`crate::status_queries`], in their order. `None` stands for an empty result. The writer then
    /// writes the differences.
    pub fn handle_status(&mut self, values: Option<&Document>, nodes: Option<&Document>, now: Now) {
        self.outbox.end_read();
        self.nodes.set_states(nodes.map_or_default(cib::nodes_in));
        // a node that was lost starts without values, also if its daemon crashes at once
        self.former.retain(|_, former| !self.nodes.is_lost(former.id));
        let stored = values.map_or_default(cib::stored_in);
        for (name, value) in self.table.values_mut() {
            let pairs = self.nodes.id_of(&value.host, value.is_remote).and_then(|id| stored.get(id.as_str()));
            let pair = pairs.and_then(|pairs| pairs.get(name.as_str()));
            value.stored = pair.map(|pair| pair.value.to_owned());
            value.stored_id = pair.map(|pair| pair.id.to_owned());
        }
        let own = stored.get(self.own.node.to_string().as_str()).into_iter().flat_map(BTreeMap::keys);
        let strays = own.filter(|name| self.table.value(name, &self.own.name).is_none());
        self.strays.set(strays.map(|name| (*name).to_owned()).collect(), now.monotonic);
        self.erase_removed_remotes(&stored);
        if self.is_writer() {
            let offline: Vec<&str> = stored.keys().copied().filter(|id| self.nodes.is_offline(id)).collect();
            for command in offline.into_iter().filter_map(cib::delete_offline) {
                self.add_action(Action::Delete(command));
            }
            self.erase_restored_values(&stored);
            self.queue_all(Need::IfChanged);
        }
    }

    /// Deletes the values in a restored CIB that no daemon has, if they would skip an unfencing or keep a remote node down.
    ///
    /// A member removes its strays too late for the DC's plan, and a remote node has no daemon for that.
    fn erase_restored_values(&mut self, stored: &BTreeMap<&str, BTreeMap<&str, cib::Stored<'_>>>) {
        if !self.awaited.is_empty() {
            return;
        }

        for (id, pairs) in stored {
            let member = self.nodes.members().iter().find(|member| member.node.to_string() == *id);
            let (host, harmful) = match member {
                Some(member) if !member.name.is_empty() => (member.name.to_string(), &[UNFENCED_ATTRIBUTE][..]),
                None if self.remotes.has(id) => ((*id).to_owned(), &[UNFENCED_ATTRIBUTE, SHUTDOWN_ATTRIBUTE][..]),
                _ => continue,
            };

            for name in harmful.iter().filter(|name| pairs.contains_key(**name)) {
                if self.table.value(name, &host).is_none() {
                    self.add_action(Action::Delete(cib::delete_value(id, name)));
                }
            }
        }
    }

    /// Deletes what a lost writer has left in the CIB of the values of removed remote nodes. Since Pacemaker 3.0.2, upstream's
    /// controllers leave that to the writer, and a remaining `terminate` would have the node fenced again.
    fn erase_removed_remotes(&mut self, stored: &BTreeMap<&str, BTreeMap<&str, cib::Stored<'_>>>) {
        for host in self.remotes.take_unerased() {
            let Some(id) = self.nodes.id_of(&host, true) else { continue };
            let names = stored.get(id.as_str()).into_iter().flat_map(BTreeMap::keys).copied();
            let leftovers: Vec<&str> = names.filter(|name| self.table.value(name, &host).is_none()).collect();

            if self.is_writer() && self.awaited.is_empty() {
                for name in leftovers {
                    self.add_action(Action::Delete(cib::delete_value(&id, name)));
                }
            } else if !leftovers.is_empty() {
                self.remotes.record_unerased(&host);
            }
        }
    }

    /// Queues the values of all attributes that are not private.
    pub(crate) fn queue_all(&mut self, need: Need) {
        for (name, value) in self.table.public_values() {
            if need == Need::Always || value.is_unwritten() {
                self.outbox.push(Slot::new(name, &value.host), need);
            }
        }
    }

    /// Queues a value if this daemon is the writer. Otherwise, starts an election if no writer is known.
    pub(crate) fn write_or_elect(&mut self, name: &str, host: &str, now: Now) {
        if !self.is_writer() {
            self.start_election_if_needed(now);
        } else if self.table.attribute(name).is_some_and(|attribute| !attribute.is_private) {
            self.outbox.push(Slot::new(name, host), Need::IfChanged);
            self.alerts.insert(name.to_owned());
        }
    }

    /// Ends an attribute's dampening, and writes the values that have waited for that.
    pub(crate) fn end_dampening(&mut self, name: &str, now: Now) {
        if self.is_writer() {
            self.alerts.insert(name.to_owned());
        }
        for host in self.table.release(name) {
            self.write_or_elect(name, &host, now);
        }
    }

    /// Sends the next request to the CIB manager, unless one is open.
    pub(crate) fn send_cib_request(&mut self) {
        if self.outbox.can_write() {
            match self.outbox.pop_purge() {
                Some(id) => self.send_purge(id),
                None => self.send_batch(),
            }
            self.send_alerts();
        }
        if self.outbox.must_read() {
            self.outbox.begin(Request::Read);
            self.add_action(Action::ReadStatus);
        }
    }

    /// Removes a remote node's values from the CIB. They may have been written again since its controller removed them.
    fn send_purge(&mut self, id: String) {
        let Some(command) = cib::delete_values(&id) else { return self.send_batch() };
        self.outbox.begin(Request::Purge(id));
        self.add_action(Action::Write(command));
    }

    /// Returns what to write for a value. `None` if its node is offline, or if a new member may have a newer one.
    fn pair(&self, slot: &Slot) -> Option<Pair> {
        let attribute = self.table.attribute(&slot.name).filter(|attribute| !attribute.is_private)?;
        let value = self.table.value(&slot.name, &slot.host)?;
        let must_wait = slot.name == FEATURE_SET_ATTRIBUTE || self.nodes.member(&slot.host).is_none();
        if must_wait && !self.awaited.is_empty() {
            return None;
        }
        // The controller has erased its other values on purpose. A restored `terminate` would fence the node again.
        if self.nodes.is_remote_down(&value.host) && !value.is_set_while_down {
            return None;
        }
        let target = self.nodes.target(&value.host, value.is_remote)?;
        let mut pair = Pair::new(target, &slot.name, attribute, value.wanted(), self.release);
        pair.user.clone_from(&value.user);
        if let Some(id) = &value.stored_id {
            pair.keep_id(id);
        }
        Some(pair)
    }

    /// Takes the values for the next change from the queues.
    fn take_batch(&mut self) -> Batch {
        let mut batch = Batch::default();
        while let Some((slot, need)) = self.outbox.peek() {
            let value = self.table.value(&slot.name, &slot.host);
            let is_needed = value.is_some_and(|value| need == Need::Always || value.is_unwritten());
            if let Some(pair) = is_needed.then(|| self.pair(slot)).flatten() {
                if !batch.accepts(&pair) {
                    break;
                }
                batch.add(slot.clone(), pair);
            }
            self.outbox.pop();
        }
        batch
    }

    /// Adds the other values of the nodes whose `#feature-set` is in a batch, as far as there is room. They are in the CIB
    /// already, but it may be replaced before the batch arrives.
    fn complete_batch(&self, batch: &mut Batch) {
        let marked =
            batch.pairs.iter().filter(|(slot, pair)| slot.name == FEATURE_SET_ATTRIBUTE && pair.deletion.is_none());
        let hosts: BTreeSet<String> = marked.map(|(slot, _)| slot.host.clone()).collect();
        if hosts.is_empty() {
            return;
        }
        let included: BTreeSet<Slot> = batch.pairs.iter().map(|(slot, _)| slot.clone()).collect();
        for (name, value) in self.table.public_values().filter(|(_, value)| value.wanted().is_some()) {
            let slot = Slot::new(name, &value.host);
            if hosts.contains(&slot.host)
                && !included.contains(&slot)
                && let Some(pair) = self.pair(&slot)
                && pair.user == batch.user
                && batch.size + pair.size <= BATCH_MAX
            {
                batch.add(slot, pair);
            }
        }
    }

    /// Writes the next values, if there are any.
    fn send_batch(&mut self) {
        let mut batch = self.take_batch();
        if batch.pairs.is_empty() {
            return;
        }
        self.complete_batch(&mut batch);
        let Batch { pairs, user, .. } = batch;
        let names: BTreeSet<&str> = pairs.iter().map(|(slot, _)| slot.name.as_str()).collect();
        let text = format!("Sent CIB request with {} changes for {}", pairs.len(), Vec::from_iter(names).join(", "));
        self.log(Level::Info, "attrd_write_attribute", text);
        self.add_action(Action::Write(cib::write(pairs.iter().map(|(_, pair)| pair), user.clone())));
        let values = pairs.into_iter().map(|(slot, pair)| (slot, pair.value)).collect();
        self.outbox.begin(Request::Write { values, user });
    }

    /// Handles the result of [`Action::Write`]. An error is a negative errno or code of pacemaker. A failed change is repeated
    /// after a pause, unless it can never succeed.
    pub fn handle_write_result(&mut self, result: Result<(), i32>, now: Now) {
        match (self.outbox.end_change(), result) {
            (None, _) => {}
            (Some(Request::Write { values, .. }), Ok(())) => {
                self.outbox.succeed();
                for (slot, written) in values {
                    self.record_stored(slot, written);
                }
            }
            (Some(_), Ok(())) => self.outbox.invalidate(),
            (Some(Request::Write { values, user }), Err(rc))
                if rc == CibError::TooLong.rc() || (rc == CibError::Denied.rc() && user.is_some()) =>
            {
                for (slot, written) in values {
                    self.record_refusal(&slot, written.as_deref(), user.as_deref(), rc);
                }
            }
            (Some(request), Err(rc)) => {
                if let Request::Purge(id) = request {
                    self.outbox.push_purge(id);
                }
                self.outbox.fail(now.monotonic);
                let text = format!("CIB update failed and will be repeated | rc={rc}");
                self.log(Level::Warning, "attrd_cib_callback", text);
            }
        }
    }

    /// Records a written value. Queues it again if it has changed meanwhile.
    fn record_stored(&mut self, slot: Slot, written: Option<String>) {
        let is_writer = self.is_writer();
        let Some(value) = self.table.value_mut(&slot.name, &slot.host) else { return };
        value.is_set_while_down &= slot.name != "terminate" || value.current() != written.as_deref();
        value.stored = written;
        if is_writer && value.is_unwritten() {
            self.outbox.push(slot, Need::IfChanged);
        }
    }

    /// Records that a value will never be written, unless it or its user has changed meanwhile.
    fn record_refusal(&mut self, slot: &Slot, written: Option<&str>, user: Option<&str>, rc: i32) {
        let Some(value) = self.table.value_mut(&slot.name, &slot.host) else { return };
        value.is_refused = value.wanted() == written && value.user.as_deref() == user;
        let reason = if rc == CibError::TooLong.rc() { CibError::TooLong } else { CibError::Denied };
        let text = format!("Could not write {}[{}] to the CIB: {reason} | rc={rc}", slot.name, value.host);
        self.log(Level::Error, "attrd_cib_callback", text);
    }

    /// Removes the local node's values from before its start from the CIB, unless the table has got them meanwhile.
    pub(crate) fn remove_strays(&mut self, now: Now) {
        let mut names = self.strays.take_due(now.monotonic);
        names.retain(|name| self.table.value(name, &self.own.name).is_none());
        for name in &names {
            let text = format!("Removing {name} of the local node from the CIB: its value is from before the start");
            self.log(Level::Notice, "attrd_erase_attrs", text);
            self.add_action(Action::Delete(cib::delete_value(&self.own.node.to_string(), name)));
        }
    }
}
