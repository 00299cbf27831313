//! The state machine of an attribute daemon.

use crate::{
    Backup,
    cib::Node,
    table::{Removed, Table, key},
};
use core_messages::{
    attributes::{self, Change, PROTOCOL, PROTOCOL_ATTRIBUTE, Task},
    cib::Command,
};
use core_peers::{
    Host,
    election::{Clocks, Election, Standing},
};
use core_types::{Level, LogLine};
use core_xml::Document;
use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

/// A changed value, for alerts.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ValueChange {
    /// Name of the node.
    pub host: String,
    /// Id of the node; its name if it runs pacemaker_remote.
    pub id: String,
    /// Name of the attribute.
    pub name: String,
    /// The new value; `None` if it was removed.
    pub value: Option<String>,
}

/// The local node's values from before a restart of its daemon, by their source.
#[derive(Clone, Debug)]
pub enum Recovered {
    /// From [`crate::values_in_backup`].
    Backup(Vec<Change>),
    /// From [`crate::values_in`], if there is no backup.
    Cib(Vec<Change>),
}

/// Something that the daemon must do.
#[derive(Clone, Debug)]
pub enum Action {
    /// Send a message to a member, or to all members including this one.
    Send(Option<String>, Document),
    /// Change the CIB. [`Attributes::written`] with the name of the attribute follows.
    Write(String, Command),
    /// Change the CIB. The result does not matter.
    Delete(Command),
    /// Call [`Attributes::begin_status`], perform [`crate::status_queries`] and call [`Attributes::handle_status`].
    ReadStatus,
    /// Change the backup of the local node's values.
    Backup(Backup),
    /// Send alerts about a change.
    Alert(ValueChange),
    /// Write a line to the log.
    Log(LogLine),
}

/// The state machine.
#[derive(Debug)]
pub struct Attributes {
    pub(crate) own: Host,
    pub(crate) table: Table,
    /// Members of the group. Names may still be empty.
    pub(crate) members: Vec<Host>,
    /// Last values of members that left, by [`key`]. A restarted member may not recover all of them.
    pub(crate) former: BTreeMap<String, Vec<Removed>>,
    /// Values that were sent but have not come back yet, by attribute and node, with the number of such messages. Increments
    /// start from them.
    pub(crate) sent: BTreeMap<(String, String), (usize, Option<String>)>,
    pub(crate) election: Election,
    /// Name of the member that writes to the CIB, or will probably do so.
    pub(crate) writer: Option<String>,
    /// When the writer must have sent its table.
    pub(crate) writer_due: Option<Duration>,
    /// Names of attributes that were written since the last query of the CIB began.
    pub(crate) written: BTreeSet<String>,
    /// Nodes in the CIB, by [`key`].
    pub(crate) nodes: BTreeMap<String, Node>,
    /// Names of attributes that the local node has in the CIB but not in the table, and when to remove them.
    pub(crate) strays: Option<(Duration, Vec<String>)>,
    /// Number of bytes that may be appended to the backup before it is written anew.
    pub(crate) backup_room: usize,
    actions: Vec<Action>,
}

impl Attributes {
    /// Creates the state machine of a node that has joined the group.
    #[must_use]
    pub fn new(own: Host) -> Attributes {
        Attributes {
            election: Election::new(own.clone()),
            members: vec![own.clone()],
            own,
            table: Table::default(),
            former: BTreeMap::new(),
            sent: BTreeMap::new(),
            writer: None,
            writer_due: None,
            written: BTreeSet::new(),
            nodes: BTreeMap::new(),
            strays: None,
            backup_room: 0,
            actions: Vec::new(),
        }
    }

    /// Announces this daemon's protocol version, reads the CIB and writes the backup. After a crash, `recovered` has
    /// the local node's former values, which are sent to all members.
    pub fn start(&mut self, recovered: Option<Recovered>) {
        self.add_action(Action::ReadStatus);
        let protocol = Change {
            task: Some(Task::Update),
            name: Some(PROTOCOL_ATTRIBUTE.to_owned()),
            value: Some(PROTOCOL.to_owned()),
            host: Some(self.own.name.clone()),
            host_id: Some(self.own.node),
            is_private: true,
            ..Change::default()
        };
        self.send(None, attributes::update(&[protocol]));
        if let Some(recovered) = recovered {
            let (message, values, source) = match &recovered {
                Recovered::Backup(values) => (attributes::values_from_backup(values), values, "backup"),
                Recovered::Cib(values) => (attributes::sync_response(values, true), values, "CIB"),
            };
            let text = format!("Continuing with {} attributes of the local node from the {source}", values.len());
            self.log(Level::Notice, "attrd_cib_init", text);
            self.use_recovered_values(values);
            self.send(None, message);
        }
        self.back_up_all();
    }

    /// Removes and returns the actions that the daemon must carry out, in order.
    pub fn take_actions(&mut self) -> Vec<Action> {
        std::mem::take(&mut self.actions)
    }

    /// Adds an action for [`Attributes::take_actions`].
    pub(crate) fn add_action(&mut self, action: Action) {
        self.actions.push(action);
    }

    /// Adds a log line to the actions. `function` is the reference's function that logs it.
    pub(crate) fn log(&mut self, level: Level, function: &'static str, text: impl Into<String>) {
        self.add_action(Action::Log(LogLine::new(level, function, text)));
    }

    /// Sends a message to a member, or to all for `None`. Adds this daemon's standing in the election to it.
    pub(crate) fn send(&mut self, to: Option<&str>, mut message: Document) {
        attributes::add_sender_state(&mut message, self.election.standing() as u32);
        self.add_action(Action::Send(to.map(str::to_owned), message));
    }

    /// Returns whether `host` is the name of this node, ignoring case.
    pub(crate) fn is_local_node(&self, host: &str) -> bool {
        host.eq_ignore_ascii_case(&self.own.name)
    }

    /// Returns whether this daemon writes to the CIB.
    #[must_use]
    pub fn is_writer(&self) -> bool {
        self.election.standing() == Standing::Won
    }

    /// Returns the lowest version of the protocol among the members. An unknown version counts as 1.
    pub(crate) fn min_protocol_version(&self) -> u32 {
        let version =
            |member: &Host| self.table.value(PROTOCOL_ATTRIBUTE, &member.name)?.current.as_deref()?.parse().ok();
        self.members.iter().map(|member| version(member).unwrap_or(1)).min().unwrap_or(1)
    }

    /// Returns when to call [`Attributes::tick`].
    #[must_use]
    pub fn deadline(&self) -> Option<Duration> {
        let strays_due = self.strays.as_ref().map(|(due, _)| *due);
        [self.table.deadline(), self.election.deadline(), self.writer_due, strays_due].into_iter().flatten().min()
    }

    /// Carries out what is due: steps of an election, and changes of the CIB.
    pub fn tick(&mut self, clocks: Clocks) {
        let step = self.election.tick(clocks);
        self.apply_election_step(step, clocks);
        if self.writer_due.is_some_and(|due| due <= clocks.now) {
            let text = format!("{} did not become the attribute writer", self.writer.take().unwrap_or_default());
            self.log(Level::Warning, "attrd_start_election_if_needed", text);
            self.writer_due = None;
            self.start_election_if_needed(clocks);
        }
        if let Some((_, names)) = self.strays.take_if(|(due, _)| *due <= clocks.now) {
            self.remove_strays(names);
        }
        let is_due = |due: Option<Duration>| due.is_some_and(|due| due <= clocks.now);
        let due = self.table.0.iter_mut().filter(|(_, attribute)| is_due(attribute.due));
        let names: Vec<String> = due.map(|(name, attribute)| (attribute.due = None, name.clone()).1).collect();
        names.iter().for_each(|name| self.write_or_elect(name, clocks));
    }

    /// Removes the values of members that left, and starts an election if the writer was among them. The writer sends
    /// its table to new members.
    pub fn handle_members(&mut self, members: &[Host], clocks: Clocks) {
        let before = std::mem::replace(&mut self.members, members.to_vec());
        let left = before.iter().filter(|host| members.iter().all(|member| member.node != host.node));
        let has_lost_writer = left.clone().any(|host| self.writer.as_ref().is_some_and(|writer| *writer == host.name));
        for host in left {
            self.log(
                Level::Notice,
                "attrd_peer_remove",
                format!("Removing all {} attributes for peer loss", host.name),
            );
            let values = self.table.remove_host(&host.name);
            self.former.insert(key(&host.name), values);
        }
        let step = self.election.set_members(members, clocks);
        self.apply_election_step(step, clocks);
        if has_lost_writer {
            let writer = self.writer.take().unwrap_or_default();
            self.writer_due = None;
            self.log(Level::Notice, "attrd_remove_voter", format!("Lost attribute writer {writer}"));
            self.start_election_if_needed(clocks);
        }
        if self.is_writer() {
            let is_new = |host: &&Host| !before.contains(host) && !host.name.is_empty();
            for host in members.iter().filter(is_new) {
                self.send(Some(&host.name), attributes::sync_response(&self.table.changes(None), false));
            }
        }
    }
}
