//! The writer: its election, and the comparison of the CIB with the table.

use crate::{
    Action, Attributes, ValueChange,
    cib::{self, Node, Target, attributes_in, nodes_in, values_in},
    table::{Value, key},
};
use core_messages::{attributes, election::Vote};
use core_peers::{
    Host,
    election::{Clocks, Standing, Step},
};
use core_types::Level;
use core_xml::Document;
use std::{collections::BTreeMap, time::Duration};

/// Time in which a member that got the vote of this one must have sent its table. Longer than an election takes.
const WRITER_TIMEOUT: Duration = Duration::from_secs(130);
/// Minimum delay before a failed change of the CIB is repeated.
const RETRY_DELAY: Duration = Duration::from_secs(2);
/// Time in which the table gets a value that is in the CIB already. Longer than a merge of partitions takes.
const STRAY_DELAY: Duration = Duration::from_secs(5);

impl Attributes {
    /// Starts an election unless the writer is known or an election is in progress.
    pub(crate) fn start_election_if_needed(&mut self, clocks: Clocks) {
        if self.writer.is_none() && self.election.standing() != Standing::Voting {
            let text = "Starting an election to determine the writer";
            self.log(Level::Info, "attrd_start_election_if_needed", text);
            let step = self.election.start(clocks);
            self.apply_election_step(Some(step), clocks);
        }
    }

    /// Sends the vote or no-vote that an election requires. After a win, becomes the writer, sends its table to all and
    /// reads the CIB.
    pub(crate) fn apply_election_step(&mut self, step: Option<Step>, clocks: Clocks) {
        match step {
            None => {}
            Some(Step::Vote(vote)) => {
                (self.writer, self.writer_due) = (None, None);
                self.add_action(Action::Send(None, vote.document(None)));
            }
            Some(Step::Concede(host, vote)) => {
                let message = vote.document(Some(&host.name));
                self.add_action(Action::Send(Some(host.name), message));
                self.writer = self.election.better_member().map(|better| better.name.clone());
                self.writer_due = Some(clocks.now + WRITER_TIMEOUT);
            }
            Some(Step::Won) => {
                let before = self.writer.replace(self.own.name.clone());
                let text =
                    format!("Recorded local node as attribute writer (was {})", before.as_deref().unwrap_or("unset"));
                self.log(Level::Notice, "attrd_declare_winner", text);
                self.confirm_own_values();
                self.send(None, attributes::sync_response(&self.table.changes(None), false));
                // until the CIB has been read, it is not known what differs there
                self.nodes.clear();
                self.add_action(Action::ReadStatus);
            }
        }
    }

    /// Handles a vote or no-vote of a member.
    pub(crate) fn handle_vote(&mut self, from: &str, message: &Document, clocks: Clocks) {
        match Vote::of(message) {
            Some(vote) => {
                let step = self.election.receive(from, &vote, clocks);
                self.apply_election_step(step, clocks);
            }
            None => {
                let text = format!("Ignoring election op from {from}: it is no valid vote");
                self.log(Level::Info, "attrd_handle_election_op", text);
            }
        }
    }

    /// Returns whether the sender of a table claims to be the writer, and records it as such outside of elections. If
    /// this daemon is the writer as well, starts an election.
    pub(crate) fn check_writer(&mut self, from: &str, message: &Document, clocks: Clocks) -> bool {
        const FUNCTION: &str = "attrd_check_for_new_writer";
        if attributes::election_state_of(message) != Some(Standing::Won as i32) {
            return false;
        }
        if self.is_writer() && !self.is_local_node(from) {
            let text = format!("Detected another attribute writer ({from}), starting new election");
            self.log(Level::Notice, FUNCTION, text);
            let step = self.election.start(clocks);
            self.apply_election_step(Some(step), clocks);
        } else if self.election.standing() != Standing::Voting {
            self.writer_due = None;
            if self.writer.as_deref() != Some(from) {
                let before = self.writer.replace(from.to_owned());
                let text =
                    format!("Recorded new attribute writer: {from} (was {})", before.as_deref().unwrap_or("unset"));
                self.log(Level::Notice, FUNCTION, text);
            }
        }
        true
    }

    /// Writes an attribute's changed values if this daemon is the writer. Otherwise, starts an election if no writer is
    /// known.
    pub(crate) fn write_or_elect(&mut self, name: &str, clocks: Clocks) {
        if self.is_writer() {
            self.write_attribute(name, false);
        } else {
            self.start_election_if_needed(clocks);
        }
    }

    /// Returns the member of the group with this name, ignoring case.
    fn member(&self, host: &str) -> Option<&Host> {
        self.members.iter().find(|member| member.name.eq_ignore_ascii_case(host))
    }

    /// Returns where in the CIB a value belongs, or `None` if it does not: its node is offline, or the node's daemon is not in
    /// the group.
    fn target(&self, host: &str, value: &Value) -> Option<Target> {
        match (self.nodes.get(host), self.member(host)) {
            (Some(node), _) if node.is_remote => node.is_online?.then(|| Target::in_cib(&node.id)),
            (Some(node), Some(_)) => node.is_online.unwrap_or(true).then(|| Target::in_cib(&node.id)),
            (None, _) if value.is_remote => Some(Target::in_cib(&value.host)),
            (None, Some(member)) => Some(Target { id: member.node.to_string(), new_name: Some(member.name.clone()) }),
            (_, None) => None,
        }
    }

    /// Writes an attribute's values that differ from those in the CIB, and sends alerts. With `all`, writes every value
    /// and ignores the dampening. Does nothing for a private attribute, or while a write of it is unanswered.
    pub(crate) fn write_attribute(&mut self, name: &str, all: bool) {
        let Some(attribute) = self.table.0.get(name) else { return };
        let is_waiting = attribute.writing.is_some() || (attribute.due.is_some() && !all);
        if attribute.is_private || is_waiting {
            return;
        }
        let mut values = Vec::new();
        for (host, value) in &attribute.values {
            if (all || value.current != value.stored)
                && let Some(target) = self.target(host, value)
            {
                values.push((target, value));
            }
        }
        if values.is_empty() {
            return;
        }
        let pairs: Vec<_> = values.iter().map(|(target, value)| (target, value.current.as_deref())).collect();
        let command = cib::write(name, attribute, &pairs);
        let changed = values.iter().filter(|(_, value)| value.current != value.stored);
        let alert = |(target, value): &(Target, &Value)| {
            let (host, id, name) = (value.host.clone(), target.id.clone(), name.to_owned());
            Action::Alert(ValueChange { host, id, name, value: value.current.clone() })
        };
        let alerts: Vec<Action> = changed.map(alert).collect();
        let writing = values.iter().map(|(_, value)| (key(&value.host), value.current.clone())).collect();
        let text = format!("Sent CIB request with {} changes for {name}", values.len());
        if let Some(attribute) = self.table.0.get_mut(name) {
            (attribute.writing, attribute.due) = (Some(writing), None);
        }
        self.log(Level::Info, "attrd_write_attribute", text);
        self.add_action(Action::Write(name.to_owned(), command));
        alerts.into_iter().for_each(|alert| self.add_action(alert));
    }

    /// Handles the result of [`Action::Write`] for an attribute. An error is a negative errno or code of pacemaker. A
    /// failed write is repeated after a delay.
    pub fn handle_write_result(&mut self, name: &str, result: Result<(), i32>, clocks: Clocks) {
        let Some(attribute) = self.table.0.get_mut(name) else { return };
        let written = attribute.writing.take().unwrap_or_default();
        if let Err(rc) = result {
            attribute.due = Some(clocks.now + attribute.dampening.max(RETRY_DELAY));
            let text = format!("CIB update for {name} failed and will be repeated | rc={rc}");
            return self.log(Level::Warning, "attrd_cib_callback", text);
        }
        self.written.insert(name.to_owned());
        for (host, value) in &written {
            if let Some(known) = attribute.values.get_mut(host) {
                known.stored.clone_from(value);
            }
        }
        // the DC may have removed a node's values just before
        for host in written.keys() {
            self.delete_if_offline(host);
        }
        self.write_or_elect(name, clocks);
    }

    /// Schedules the removal of values of the local node that are in the CIB only. A partition without this node may have kept
    /// them since before the daemon started.
    fn schedule_stray_removal(&mut self, names: Vec<String>, clocks: Clocks) {
        let due = self.strays.take().map_or(clocks.now + STRAY_DELAY, |(due, _)| due);
        self.strays = (!names.is_empty()).then_some((due, names));
    }

    /// Removes these values of the local node from the CIB, unless the table has got them meanwhile.
    pub(crate) fn remove_strays(&mut self, mut names: Vec<String>) {
        names.retain(|name| self.table.value(name, &self.own.name).is_none());
        for name in &names {
            let text = format!("Removing {name} of the local node from the CIB: its value is from before the start");
            self.log(Level::Notice, "attrd_erase_attrs", text);
            if let Some(command) = cib::delete_value(&self.own.name, name) {
                self.add_action(Action::Delete(command));
            }
        }
    }

    /// Removes a node's values from the CIB if it is offline.
    fn delete_if_offline(&mut self, host: &str) {
        let is_member = self.member(host).is_some();
        let is_offline = |node: &&Node| !node.is_remote && !node.is_online.unwrap_or(is_member);
        let offline = self.nodes.get(host).filter(is_offline);
        if let Some(command) = offline.and_then(|node| cib::delete_offline(&node.id)) {
            self.add_action(Action::Delete(command));
        }
    }

    /// Begins a query of the CIB. Values that are written until its result arrives may be missing there.
    pub fn begin_status(&mut self) {
        self.written.clear();
    }

    /// Handles the results of [`crate::status_queries`], in their order. `None` stands for an empty result. Updates the
    /// known nodes and stored values, and schedules the removal of stale local values. The writer then writes the
    /// differences.
    pub fn handle_status(&mut self, values: Option<&Document>, nodes: Option<&Document>, clocks: Clocks) {
        self.nodes = nodes.map(nodes_in).unwrap_or_default();
        // a node that was lost starts without values, also if its daemon crashes at once
        let is_lost = |host: &String| self.nodes.get(host).is_some_and(|node| node.is_online == Some(false));
        self.former.retain(|host, _| !is_lost(host));
        let hosts: BTreeMap<&str, &String> = self.nodes.iter().map(|(host, node)| (node.id.as_str(), host)).collect();
        let (mut stored, mut with_values) = (BTreeMap::new(), Vec::new());
        if let Some(values) = values {
            for (id, node) in attributes_in(values) {
                let Some(host) = hosts.get(id).copied() else { continue };
                with_values.push(host.clone());
                for change in values_in(values, node, host) {
                    stored.insert((change.name.unwrap_or_default(), host.clone()), change.value);
                }
            }
        }
        for (name, attribute) in self.table.0.iter_mut().filter(|(name, _)| !self.written.contains(*name)) {
            for (host, value) in &mut attribute.values {
                value.stored = stored.remove(&(name.clone(), host.clone())).flatten();
            }
        }
        let own = key(&self.own.name);
        let is_stray = |name: &String| !self.written.contains(name) && self.table.value(name, &own).is_none();
        let strays = stored.into_keys().filter(|(name, host)| *host == own && is_stray(name));
        self.schedule_stray_removal(strays.map(|(name, _)| name).collect(), clocks);
        if self.is_writer() {
            with_values.iter().for_each(|host| self.delete_if_offline(host));
            let names: Vec<String> = self.table.0.keys().cloned().collect();
            names.iter().for_each(|name| self.write_or_elect(name, clocks));
        }
    }
}
