//! The state machine of an attribute daemon.

use crate::{
    Backup, Saved,
    nodes::Nodes,
    outbox::{Need, Outbox},
    remotes::Remotes,
    strays::Strays,
    table::{Removed, Table, key},
    undelivered::Undelivered,
    waits::{CallId, Ending, Waits},
};
use core_cib_model::values::NodeName;
use core_messages::{
    attributes::{self, Change, PROTOCOL_ATTRIBUTE, SyncPoint, Task, Witnesses},
    cib::Command,
};
use core_peers::{
    Host,
    election::{Election, Standing},
};
use core_types::{Level, LogLine, Now, Release};
use core_xml::Document;
use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

/// Time in which the values of a new member normally arrive.
const VALUES_TIMEOUT: Duration = Duration::from_secs(3);

/// A written value, for alerts.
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
    Backup(Saved),
    /// From [`crate::values_in`], if there is no backup.
    Cib(Vec<Change>),
}

/// Something that the daemon must do.
#[derive(Clone, Debug)]
pub enum Action {
    /// Send a message to a member, or to all members including this one.
    Send(Option<String>, Document),
    /// Send the reply to a request that got [`crate::Reply::Later`].
    Reply(CallId, Document),
    /// Change the CIB. Then call [`Attributes::handle_write_result`], also if the connection is lost.
    Write(Command),
    /// Change the CIB. The result does not matter.
    Delete(Command),
    /// Perform [`crate::status_queries`] until they succeed. Then call [`Attributes::handle_status`].
    ReadStatus,
    /// Change the backup.
    Backup(Backup),
    /// Send alerts about a change.
    Alert(ValueChange),
    /// Write a line to the log.
    Log(LogLine),
}

/// A member that has left.
#[derive(Clone, Debug)]
pub(crate) struct Former {
    pub(crate) id: u32,
    /// Its last values. After a restart, it may not recover all of them.
    pub(crate) values: Vec<Removed>,
}

/// The state machine of the attribute manager.
///
/// The calls, in order:
/// 1. [`Attributes::new`] and [`Attributes::start`].
/// 2. One event, or [`Attributes::tick`] at [`Attributes::deadline`]:
///    - of clients: [`Attributes::is_ready_for`], [`Attributes::access_check`], then [`Attributes::handle_request`];
///    - of the cluster: [`Attributes::handle_members`], [`Attributes::handle_peer`];
///    - of the CIB: [`Attributes::handle_cib_connection`], [`Attributes::handle_cib_notification`],
///      [`Attributes::handle_status`] after [`Action::ReadStatus`], [`Attributes::handle_write_result`] after
///      [`Action::Write`].
/// 3. [`Attributes::take_actions`]. A message to all members comes back to its sender, too. Continue with 2.
///
/// # Example
/// The only member elects itself as the writer.
/// ```
/// use core_attributes::{Action, Attributes};
/// use core_peers::Host;
/// use core_types::{Now, Release};
///
/// let (own, now) = (Host { node: 1, name: "n1".into() }, Now::default());
/// let mut attributes = Attributes::new(own.clone(), Release::OLDEST);
/// attributes.start(None, now);
/// attributes.handle_members(&[own], now);
/// loop {
///     let actions = attributes.take_actions();
///     if actions.is_empty() {
///         break;
///     }
///     for action in actions {
///         if let Action::Send(_, message) = action {
///             attributes.handle_peer("n1", &message, now);
///         }
///     }
/// }
/// assert!(attributes.is_writer());
/// ```
#[derive(Clone, Debug)]
pub struct Attributes {
    pub(crate) own: Host,
    pub(crate) release: Release,
    pub(crate) table: Table,
    pub(crate) nodes: Nodes,
    pub(crate) remotes: Remotes,
    /// Members that left, by [`key`].
    pub(crate) former: BTreeMap<String, Former>,
    /// Ids of new members whose values have not arrived yet, and until when to wait for them.
    pub(crate) awaited: BTreeMap<u32, Duration>,
    /// Values that were sent but have not come back yet, by attribute and node, with the number of such messages. Increments
    /// start from them.
    pub(crate) sent: BTreeMap<(String, String), (usize, Option<String>)>,
    pub(crate) undelivered: Undelivered,
    /// Whether the daemon was restarted and has not had a writer's table yet. Others may have set values for this node meanwhile.
    pub(crate) is_recovering: bool,
    /// Whether the group has reported its members.
    pub(crate) has_members: bool,
    pub(crate) election: Election,
    /// Name of the member that writes to the CIB, or will probably do so.
    pub(crate) writer: Option<NodeName>,
    /// When the writer must have sent its table.
    pub(crate) writer_due: Option<Duration>,
    pub(crate) outbox: Outbox,
    /// Names of the attributes whose alerts follow the next write.
    pub(crate) alerts: BTreeSet<String>,
    pub(crate) strays: Strays,
    pub(crate) waits: Waits,
    /// The members for the backup. They are those of the former daemon until the group reports its own.
    pub(crate) witnesses: Option<Witnesses>,
    /// Number of bytes that may be appended to the backup before it is written anew.
    pub(crate) backup_room: usize,
    actions: Vec<Action>,
}

impl Attributes {
    /// Creates the state machine of a node that has joined the group.
    #[must_use]
    pub fn new(own: Host, release: Release) -> Attributes {
        let mut nodes = Nodes::default();
        nodes.set_members(std::slice::from_ref(&own));
        Attributes {
            election: Election::new(own.clone(), release),
            nodes,
            remotes: Remotes::default(),
            awaited: BTreeMap::new(),
            own,
            release,
            table: Table::default(),
            former: BTreeMap::new(),
            sent: BTreeMap::new(),
            undelivered: Undelivered::default(),
            is_recovering: false,
            has_members: false,
            writer: None,
            writer_due: None,
            outbox: Outbox::default(),
            alerts: BTreeSet::new(),
            strays: Strays::default(),
            waits: Waits::default(),
            witnesses: None,
            backup_room: 0,
            actions: Vec::new(),
        }
    }

    /// Announces this daemon's protocol version, reads the CIB and writes the backup. After a crash, `recovered` has
    /// the local node's former values, which are sent to all members.
    pub fn start(&mut self, recovered: Option<Recovered>, now: Now) {
        self.outbox.invalidate();
        if let Some(recovered) = recovered {
            let (message, values, source) = match &recovered {
                Recovered::Backup(saved) => {
                    self.witnesses.clone_from(&saved.witnesses);
                    self.remotes.merge(&saved.revisions);
                    self.use_recovered_values(&saved.remote, true, now);
                    (attributes::values_from_backup(&saved.own, saved.witnesses.as_ref()), &saved.own, "backup")
                }
                Recovered::Cib(values) => (attributes::sync_response(values, true), values, "CIB"),
            };
            let text = format!("Continuing with {} attributes of the local node from the {source}", values.len());
            self.log(Level::Notice, "attrd_cib_init", text);
            self.use_recovered_values(values, true, now);
            self.is_recovering = true;
            self.send(None, message);
            if let Recovered::Backup(saved) = recovered {
                self.repeat_requests(saved.undelivered);
            }
        }
        // it comes last: a member that has it has all values of this node
        let protocol = Change {
            task: Some(Task::Update),
            name: Some(PROTOCOL_ATTRIBUTE.to_owned()),
            value: Some(attributes::protocol(self.release).to_owned()),
            host: Some(self.own.name.to_string()),
            host_id: Some(self.own.node),
            is_private: true,
            ..Change::default()
        };
        self.send(None, attributes::update(&[protocol]));
        self.back_up_all();
    }

    /// Removes and returns the actions that the daemon must carry out, in order. The changes of all calls since the last
    /// time share one request to the CIB manager.
    pub fn take_actions(&mut self) -> Vec<Action> {
        self.send_cib_request();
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
        attributes::add_sender_state(&mut message, self.election.standing() as u32, self.release);
        self.add_action(Action::Send(to.map(str::to_owned), message));
    }

    /// Returns whether `host` is the name of this node, ignoring case.
    pub(crate) fn is_local_node(&self, host: &str) -> bool {
        self.own.name == host
    }

    /// Returns whether this daemon writes to the CIB.
    #[must_use]
    pub fn is_writer(&self) -> bool {
        self.election.standing() == Standing::Won
    }

    /// Returns the version of the protocol that a member has announced. An unknown version counts as 1.
    pub(crate) fn protocol_version(&self, member: &Host) -> u32 {
        self.table.current(PROTOCOL_ATTRIBUTE, &member.name).and_then(|version| version.parse().ok()).unwrap_or(1)
    }

    /// Returns the lowest version of the protocol among the members.
    pub(crate) fn min_protocol_version(&self) -> u32 {
        self.nodes.members().iter().map(|member| self.protocol_version(member)).min().unwrap_or(1)
    }

    /// Calls `send`, and lets a client wait for the last message that it sends. Returns `None` if it sends none.
    pub(crate) fn wait_for_sent(&mut self, point: SyncPoint, send: impl FnOnce(&mut Attributes)) -> Option<CallId> {
        let first = self.actions.len();
        send(self);
        let last = self.actions[first..].iter_mut().rev().find_map(|action| match action {
            Action::Send(None, message) => Some(message),
            _ => None,
        })?;
        let call = self.waits.add(point);
        attributes::add_call(last, call.0, point);
        Some(call)
    }

    /// Replies to the clients that wait no longer.
    pub(crate) fn end_waits(&mut self, now: Now) {
        for (call, ending) in self.waits.take_ended(now.monotonic) {
            let ack = match ending {
                Ending::Reached => attributes::ack(self.release),
                Ending::TimedOut => {
                    self.log(Level::Warning, "confirmation_timeout_cb", "Not all members have confirmed a change");
                    attributes::timed_out(self.release)
                }
            };
            self.add_action(Action::Reply(call, ack.document()));
        }
    }

    /// Returns when to call [`Attributes::tick`].
    #[must_use]
    pub fn deadline(&self) -> Option<Duration> {
        let parts = [self.table.deadline(), self.election.deadline(), self.strays.deadline(), self.outbox.deadline()];
        let parts = parts.into_iter().chain([self.waits.deadline(), self.writer_due]);
        parts.flatten().chain(self.awaited.values().copied()).min()
    }

    /// Carries out what is due: steps of an election, and changes of the CIB.
    pub fn tick(&mut self, now: Now) {
        let step = self.election.tick(now);
        self.apply_election_step(step, now);
        if self.writer_due.is_some_and(|due| due <= now.monotonic) {
            let text = format!("{} did not become the attribute writer", self.writer.take().unwrap_or_default());
            self.log(Level::Warning, "attrd_start_election_if_needed", text);
            self.writer_due = None;
            self.start_election_if_needed(now);
        }
        self.outbox.tick(now.monotonic);
        self.update_awaited(now);
        self.remove_strays(now);
        self.end_waits(now);
        for name in self.table.due_until(now.monotonic) {
            self.end_dampening(&name, now);
        }
    }

    /// Stops waiting for members that have sent their values, have left or take too long. Then writes what had to wait.
    ///
    /// A node's `#attrd-protocol` never arrives before its other values, also from the reference's daemons.
    pub(crate) fn update_awaited(&mut self, now: Now) {
        if self.awaited.is_empty() {
            return;
        }
        self.awaited.retain(|id, due| {
            let member = self.nodes.members().iter().find(|member| member.node == *id);
            *due > now.monotonic
                && member.is_some_and(|member| self.table.current(PROTOCOL_ATTRIBUTE, &member.name).is_none())
        });
        if self.awaited.is_empty() && self.is_writer() {
            self.queue_all(Need::IfChanged);
        }
    }

    /// Removes the values of members that left, and starts an election if the writer was among them. The writer sends
    /// its table to new members. A member with another name or id than before counts as a new one.
    pub fn handle_members(&mut self, members: &[Host], now: Now) {
        let is_same = |one: &Host, other: &Host| one.node == other.node && one.name == other.name;
        let before = self.nodes.set_members(members);
        self.has_members = true;
        let mut has_lost_writer = false;
        let has_left = |host: &&Host| !host.name.is_empty() && members.iter().all(|member| !is_same(member, host));
        for host in before.iter().filter(has_left) {
            has_lost_writer |= self.writer.as_ref().is_some_and(|writer| *writer == host.name);
            let text = format!("Removing all {} attributes for peer loss", host.name);
            self.log(Level::Notice, "attrd_peer_remove", text);
            self.waits.remove_member(&host.name);
            let values = self.table.remove_host(&host.name);
            self.former.insert(key(&host.name), Former { id: host.node, values });
        }
        let new: Vec<&Host> = members.iter().filter(|host| before.iter().all(|known| !is_same(known, host))).collect();
        for host in &new {
            self.awaited.insert(host.node, now.monotonic + VALUES_TIMEOUT);
            self.remotes.remove(&host.name);
            if self.former.get(&key(&host.name)).is_some_and(|former| former.id != host.node) {
                self.former.remove(&key(&host.name));
            }
        }
        let witnesses = Some(Witnesses(members.iter().map(|member| member.node).collect()));
        if self.witnesses != witnesses || !new.is_empty() {
            self.witnesses = witnesses;
            self.back_up_all();
        }
        let step = self.election.set_members(members, now);
        self.apply_election_step(step, now);
        if has_lost_writer && !self.is_writer() {
            let writer = self.writer.take().unwrap_or_default();
            self.writer_due = None;
            self.log(Level::Notice, "attrd_remove_voter", format!("Lost attribute writer {writer}"));
            self.start_election_if_needed(now);
        }
        if self.is_writer() {
            for host in new.iter().filter(|host| !host.name.is_empty()) {
                self.send_table(Some(&host.name));
            }
        }
        self.update_awaited(now);
        self.end_waits(now);
    }

    /// Sends all values to a member, or to all for `None`.
    pub(crate) fn send_table(&mut self, to: Option<&str>) {
        let mut message = attributes::sync_response(&self.table.changes(|_| true), false);
        attributes::add_revisions(&mut message, &self.remotes.revisions(|_| true));
        self.send(to, message);
    }
}
