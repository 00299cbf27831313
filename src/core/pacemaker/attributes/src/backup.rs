//! The backup of the values of the local node and of remote nodes, from which the daemon continues after a crash.
//!
//! The CIB cannot replace it: it lacks private and dampened values, loses all values with its daemon, and after a merge of
//! partitions it may have those from before the node's start.
//!
//! The backup is text, and the last line for a value counts. A line for the local node is an update as clients send it. Other lines
//! begin with a word, so that earlier versions skip them: [`REMOTE`], [`MEMBERS`], [`SENT`] or [`DELIVERED`].

use crate::{Action, Attributes, outbox::Slot};
use core_messages::attributes::{self, Change, PROTOCOL_ATTRIBUTE, Revisions, Task, Witnesses};
use core_xml::{Document, Escapes, Form, Limits};
use std::collections::BTreeMap;

/// The backup is written anew when it has grown by its first size and by this many bytes.
const GROWTH: usize = 64 << 10;
/// Precedes values of remote nodes, with the numbers of requests about these nodes.
const REMOTE: &str = "remote ";
/// Precedes the ids of the group's members.
const MEMBERS: &str = "members ";
/// Precedes a message for a client's request.
const SENT: &str = "sent ";
/// Precedes the number of the last such message that has come back.
const DELIVERED: &str = "delivered ";

/// A change of the backup.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Backup {
    /// Replace it with this text, in one step.
    Replace(String),
    /// Add this text to its end.
    Append(String),
}

/// The content of a backup.
#[derive(Clone, Debug, Default)]
pub struct Saved {
    /// The values of the local node.
    pub(crate) own: Vec<Change>,
    /// The values of remote nodes.
    pub(crate) remote: Vec<Change>,
    pub(crate) revisions: Revisions,
    /// `None` if the backup does not name the members.
    pub(crate) witnesses: Option<Witnesses>,
    /// The messages for requests that have not come back, the oldest first.
    pub(crate) undelivered: Vec<Document>,
}

/// Returns the content of a backup. Skips a line that a crash has cut short.
#[must_use]
pub fn values_in_backup(text: &str) -> Saved {
    let parse = |line| Document::parse(line, Limits::any_width()).ok();
    let place = |change: Change| Some((Slot::new(change.name.as_deref()?, change.host.as_deref()?), change));
    let (mut saved, mut own, mut remote) = (Saved::default(), BTreeMap::new(), BTreeMap::new());
    // the daemon has died before it joined the group. What its peers remember may be from before a reboot
    saved.witnesses = text.is_empty().then(|| Witnesses(Vec::new()));
    for line in text.lines() {
        if let Some(ids) = line.strip_prefix(MEMBERS) {
            saved.witnesses = Some(Witnesses::parse(ids));
        } else if let Some(message) = line.strip_prefix(SENT).and_then(parse) {
            saved.undelivered.push(message);
        } else if let Some(number) = line.strip_prefix(DELIVERED).and_then(|number| number.parse().ok()) {
            saved.undelivered.retain(|message| attributes::number_of(message) > Some(number));
        } else if let Some(values) = line.strip_prefix(REMOTE).and_then(parse) {
            remote.extend(attributes::changes_in(&values).into_iter().filter_map(place));
            saved.revisions.extend(attributes::revisions_in(&values).unwrap_or_default());
        } else if let Some(update) = parse(line) {
            own.extend(attributes::changes_in(&update).into_iter().filter_map(place));
        }
    }
    Saved { own: own.into_values().collect(), remote: remote.into_values().collect(), ..saved }
}

/// Returns a message as one line.
pub(crate) fn line_of(message: &Document) -> String {
    format!("{}\n", message.text_with(message.root(), Form::Compact, Escapes::Standard).trim_end())
}

/// Returns the line for a value of the local node. `#attrd-protocol` has none, because each daemon sets its own.
fn own_line(change: Change) -> Option<String> {
    (change.name.as_deref() != Some(PROTOCOL_ATTRIBUTE))
        .then(|| line_of(&attributes::update(&[Change { task: Some(Task::Update), ..change }])))
}

/// Returns the line for values of remote nodes. They share one, so that no count is saved without the values that it stands for.
fn remote_line(values: &[Change], revisions: &Revisions) -> String {
    let mut message = attributes::sync_response(values, false);
    attributes::add_revisions(&mut message, revisions);
    format!("{REMOTE}{}", line_of(&message))
}

impl Attributes {
    /// Writes the backup anew.
    pub(crate) fn back_up_all(&mut self) {
        let mut text: String = self.witnesses.iter().map(|witnesses| format!("{MEMBERS}{witnesses}\n")).collect();
        text.extend(self.table.changes_of(&self.own.name).into_iter().filter_map(own_line));
        let revisions = self.remotes.revisions(|_| true);
        if !revisions.is_empty() {
            text += &remote_line(&self.table.changes(|host| revisions.contains_key(host)), &revisions);
        }
        text.extend(self.undelivered.lines().flat_map(|line| [SENT, line]));
        self.backup_room = text.len() + GROWTH;
        self.add_action(Action::Backup(Backup::Replace(text)));
    }

    /// Appends the local node's value of an attribute to the backup.
    pub(crate) fn back_up(&mut self, name: &str) {
        if let Some(text) = self.table.change(name, &self.own.name).and_then(own_line) {
            self.append_to_backup(text);
        }
    }

    /// Appends the values of remote nodes that a message has changed.
    pub(crate) fn back_up_remotes(&mut self) {
        let (values, revisions) = self.remotes.take_changes();
        if !values.is_empty() {
            self.append_to_backup(remote_line(&values, &revisions));
        }
    }

    /// Appends the line of a message for a request.
    pub(crate) fn back_up_sent(&mut self, line: &str) {
        self.append_to_backup(format!("{SENT}{line}"));
    }

    /// Appends that the messages up to this number have come back.
    pub(crate) fn back_up_delivered(&mut self, number: u64) {
        self.append_to_backup(format!("{DELIVERED}{number}\n"));
    }

    /// Appends a line. Writes the backup anew if it has grown too much.
    fn append_to_backup(&mut self, text: String) {
        let Some(room) = self.backup_room.checked_sub(text.len()) else { return self.back_up_all() };
        self.backup_room = room;
        self.add_action(Action::Backup(Backup::Append(text)));
    }
}
