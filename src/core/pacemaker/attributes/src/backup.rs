//! The backup of the local node's values, from which the daemon continues after a crash.
//!
//! The CIB cannot replace it: it lacks private and dampened values, loses all values with its daemon, and after a merge of
//! partitions it may have those from before the node's start.
//!
//! The backup is text. Each line is an update as clients send it, and the last one for an attribute counts.

use crate::{Action, Attributes};
use core_messages::attributes::{self, Change, PROTOCOL_ATTRIBUTE, Task};
use core_xml::{Document, Escapes, Form, Limits};
use std::collections::BTreeMap;

/// The backup is written anew when it has grown by its first size and by this many bytes.
const GROWTH: usize = 64 << 10;

/// A change of the backup.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Backup {
    /// Replace it with this text, in one step.
    Replace(String),
    /// Add this text to its end.
    Append(String),
}

/// Returns the values in a backup. Skips a line that a crash has cut short.
#[must_use]
pub fn values_in_backup(text: &str) -> Vec<Change> {
    let updates = text.lines().filter_map(|line| Document::parse(line, Limits::default()).ok());
    let changes = updates.flat_map(|update| attributes::changes_in(&update));
    let named = changes.filter_map(|change| Some((change.name.clone()?, change)));
    named.collect::<BTreeMap<_, _>>().into_values().collect()
}

/// Returns the line for a value. `#attrd-protocol` has none, because each daemon sets its own.
fn backup_line(change: Change) -> Option<String> {
    (change.name.as_deref() != Some(PROTOCOL_ATTRIBUTE)).then(|| {
        let update = attributes::update(&[Change { task: Some(Task::Update), ..change }]);
        format!("{}\n", update.text_with(update.root(), Form::Compact, Escapes::Standard).trim_end())
    })
}

impl Attributes {
    /// Writes the backup anew.
    pub(crate) fn back_up_all(&mut self) {
        let text: String = self.table.changes_of(&self.own.name).into_iter().filter_map(backup_line).collect();
        self.backup_room = text.len() + GROWTH;
        self.add_action(Action::Backup(Backup::Replace(text)));
    }

    /// Appends the local node's value of an attribute to the backup. Writes the backup anew if it has grown too much.
    pub(crate) fn back_up(&mut self, name: &str) {
        let Some(text) = self.table.change(name, &self.own.name).and_then(backup_line) else { return };
        let Some(room) = self.backup_room.checked_sub(text.len()) else { return self.back_up_all() };
        self.backup_room = room;
        self.add_action(Action::Backup(Backup::Append(text)));
    }
}
