//! The table of attributes and their values, with its size and the timers for dampening.
//!
//! Each change restarts an attribute's dampening, and all its changed values are released together. Nodes that notice one event
//! at different times, as with `ocf:pacemaker:ping`, therefore never look different in the CIB.

use core_cib_model::values::parse_millis;
use core_messages::{
    attributes::{Change, PROTOCOL_ATTRIBUTE, Task},
    is_privileged,
};
use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

/// Maximum dampening. Longer ones are shortened.
const DAMPENING_MAX: Duration = Duration::from_millis(i32::MAX as u64);
/// Bytes that a value needs in a message, without its texts.
const VALUE_OVERHEAD: usize = 180;
/// Size in bytes up to which removed values stay in the table. Queries find them, and their attributes keep their settings.
const REMOVED_MAX: usize = 2 << 20;

/// A change that waits for the end of the dampening.
#[derive(Clone, Debug)]
struct Held {
    /// The value for a CIB that has none.
    substitute: Option<String>,
}

/// Where a new value comes from.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Source {
    /// A client has just set it.
    Client,
    /// Another table or a backup has it. The CIB may have had it long ago.
    Table,
}

/// The value of an attribute on a node.
#[derive(Clone, Debug, Default)]
pub(crate) struct Value {
    /// Name of the node.
    pub(crate) host: String,
    current: Option<String>,
    held: Option<Held>,
    /// What the value adds to the size of the table, in bytes.
    size: usize,
    /// The value in the CIB, as far as known.
    pub(crate) stored: Option<String>,
    /// The id of its `nvpair` when the CIB was last read.
    pub(crate) stored_id: Option<String>,
    /// The user who has set the value, if access rules still have to be checked.
    pub(crate) user: Option<String>,
    /// Whether the CIB manager has refused the value for good.
    pub(crate) is_refused: bool,
    pub(crate) is_remote: bool,
    /// Whether a client has set the value of a remote node that was down. For `terminate`, this ends once it is written.
    pub(crate) is_set_while_down: bool,
    /// Whether the value was read from the backup or the CIB after a restart, and no writer has confirmed it yet.
    pub(crate) is_unconfirmed: bool,
    /// Whether a client has set the value since the daemon started.
    pub(crate) is_fresh: bool,
    /// Whether another node has made the last change, as the DC does with fail counts.
    pub(crate) is_foreign: bool,
}

impl Value {
    /// Returns the newest value, or `None` if it was removed.
    pub(crate) fn current(&self) -> Option<&str> {
        self.current.as_deref()
    }

    /// Returns what the CIB should have now. During the dampening, it keeps its value, and gets one if it has lost it.
    pub(crate) fn wanted(&self) -> Option<&str> {
        match &self.held {
            Some(held) => self.stored.as_deref().or(held.substitute.as_deref()),
            None => self.current(),
        }
    }

    /// Returns whether the CIB needs another value, and may accept it.
    pub(crate) fn is_unwritten(&self) -> bool {
        !self.is_refused && self.wanted() != self.stored.as_deref()
    }

    /// Records who has set the value. Returns whether the CIB manager may now decide differently about it.
    ///
    /// A user with access rules does not take over an unchanged value, because a refusal would then hit its owner.
    pub(crate) fn set_user(&mut self, user: Option<&str>, has_changed: bool) -> bool {
        let user = user.filter(|user| !is_privileged(user));
        let takes_over = has_changed || user.is_none() || self.is_refused;
        if takes_over {
            self.user = user.map(str::to_owned);
        }
        takes_over && std::mem::take(&mut self.is_refused)
    }
}

/// A value that was removed together with its node.
#[derive(Clone, Debug)]
pub(crate) struct Removed {
    /// The update that sets it again.
    pub(crate) update: Change,
    /// See [`Value::is_foreign`].
    pub(crate) is_foreign: bool,
}

/// An attribute with its values.
#[derive(Clone, Debug, Default)]
pub(crate) struct Attribute {
    pub(crate) set: Option<String>,
    pub(crate) key: Option<String>,
    /// Whether it is a capacity.
    pub(crate) is_utilization: bool,
    pub(crate) is_private: bool,
    dampening: Duration,
    /// When the dampening ends.
    due: Option<Duration>,
    /// Values by [`key`] of the node.
    values: BTreeMap<String, Value>,
}

impl Attribute {
    /// Creates an attribute without values.
    pub(crate) fn new(change: &Change) -> Attribute {
        Attribute {
            set: change.set.clone(),
            key: change.key.clone(),
            is_utilization: change.is_utilization,
            is_private: change.is_private,
            dampening: parse_dampening(change).unwrap_or_default(),
            ..Attribute::default()
        }
    }

    /// Returns the time without changes after which values are written.
    pub(crate) fn dampening(&self) -> Duration {
        self.dampening
    }

    /// Returns whether the dampening runs.
    pub(crate) fn is_held(&self) -> bool {
        self.due.is_some()
    }

    /// Returns the entries of all nodes.
    pub(crate) fn values(&self) -> impl Iterator<Item = &Value> {
        self.values.values()
    }

    /// Returns a value in the form for messages.
    fn change(&self, name: &str, value: &Value) -> Change {
        let millis = self.dampening.as_millis();
        let dampening = if millis.is_multiple_of(1000) { (millis / 1000).to_string() } else { format!("{millis}ms") };
        Change {
            name: Some(name.to_owned()),
            value: value.current.clone(),
            host: Some(value.host.clone()),
            dampening: Some(dampening),
            set: self.set.clone(),
            key: self.key.clone(),
            user: value.user.clone(),
            is_utilization: self.is_utilization,
            is_private: self.is_private,
            is_remote: value.is_remote,
            ..Change::default()
        }
    }

    /// Returns the size of a value of this attribute in a message, in bytes.
    pub(crate) fn size_of(&self, name: &str, host: &str, value: Option<&str>) -> usize {
        let set_type = self.is_utilization.then_some(r#" attr_set_type="utilization""#);
        let texts = [Some(name), Some(host), value, self.set.as_deref(), self.key.as_deref(), set_type];
        VALUE_OVERHEAD + texts.into_iter().flatten().map(escaped_length).sum::<usize>()
    }
}

/// Returns an upper limit for the length of a text in XML, in bytes.
fn escaped_length(text: &str) -> usize {
    let is_plain = |byte: &u8| (b' '..=b'~').contains(byte) && !b"<>&'\"".contains(byte);
    text.len() + 5 * text.bytes().filter(|byte| !is_plain(byte)).count()
}

/// Returns the dampening in a message, or `None` if it has no valid one.
pub(crate) fn parse_dampening(change: &Change) -> Option<Duration> {
    let millis = parse_millis(change.dampening.as_deref()?)?;
    Some(Duration::from_millis(u64::try_from(millis).ok()?).min(DAMPENING_MAX))
}

/// Returns a node's key. Names of nodes ignore case.
pub(crate) fn key(host: &str) -> String {
    host.to_ascii_lowercase()
}

/// All attributes by name.
#[derive(Clone, Debug, Default)]
pub(crate) struct Table {
    attributes: BTreeMap<String, Attribute>,
    /// Ends of dampenings, with the names of their attributes.
    timers: BTreeSet<(Duration, String)>,
    /// Size of the values that are set, in bytes.
    size: usize,
    /// Size of the entries that were left without a value since [`Table::drop_removed`], in bytes.
    removed: usize,
}

impl Table {
    /// Returns an attribute.
    pub(crate) fn attribute(&self, name: &str) -> Option<&Attribute> {
        self.attributes.get(name)
    }

    /// Returns the names of the attributes that start with `prefix`.
    pub(crate) fn names<'a>(&'a self, prefix: &'a str) -> impl Iterator<Item = &'a String> {
        let later = self.attributes.range(prefix.to_owned()..).map(|(name, _)| name);
        later.take_while(move |name| name.starts_with(prefix))
    }

    /// Returns the entries of the attributes that are not private, with their names.
    pub(crate) fn public_values(&self) -> impl Iterator<Item = (&String, &Value)> {
        let public = self.attributes.iter().filter(|(_, attribute)| !attribute.is_private);
        public.flat_map(|(name, attribute)| attribute.values().map(move |value| (name, value)))
    }

    /// Returns all entries with the names of their attributes.
    pub(crate) fn values_mut(&mut self) -> impl Iterator<Item = (&String, &mut Value)> {
        let attributes = self.attributes.iter_mut();
        attributes.flat_map(|(name, attribute)| attribute.values.values_mut().map(move |value| (name, value)))
    }

    /// Returns the entry of an attribute on a node, which may be unset; `None` if there is no entry.
    pub(crate) fn value(&self, name: &str, host: &str) -> Option<&Value> {
        self.attributes.get(name)?.values.get(&key(host))
    }

    /// Returns the entry of an attribute on a node, to change it.
    pub(crate) fn value_mut(&mut self, name: &str, host: &str) -> Option<&mut Value> {
        self.attributes.get_mut(name)?.values.get_mut(&key(host))
    }

    /// Returns the newest value of an attribute on a node.
    pub(crate) fn current(&self, name: &str, host: &str) -> Option<&str> {
        self.value(name, host)?.current()
    }

    /// Returns the size of the values that are set, in bytes.
    pub(crate) fn size(&self) -> usize {
        self.size
    }

    /// Returns by how many bytes [`Table::size`] grows if a change sets its value on a node.
    pub(crate) fn growth(&self, name: &str, host: &str, change: &Change) -> usize {
        let Some(value) = change.value.as_deref() else { return 0 };
        let new = match self.attribute(name) {
            Some(attribute) => attribute.size_of(name, host, Some(value)),
            None => Attribute::new(change).size_of(name, host, Some(value)),
        };
        new.saturating_sub(self.value(name, host).map_or(0, |old| old.size))
    }

    /// Creates an attribute with the settings in a change, unless it exists.
    pub(crate) fn add(&mut self, name: &str, change: &Change) {
        if !self.attributes.contains_key(name) {
            let is_empty = change.value.is_none() || change.host.is_none();
            self.removed += if is_empty { VALUE_OVERHEAD + name.len() } else { 0 };
            self.attributes.insert(name.to_owned(), Attribute::new(change));
        }
    }

    /// Sets or removes the value of an existing attribute. If it changes, restarts the dampening and returns the old value.
    pub(crate) fn set(
        &mut self,
        name: &str,
        host: &str,
        new: Option<&str>,
        source: Source,
        now: Duration,
    ) -> SetResult {
        let Some(attribute) = self.attributes.get_mut(name) else { return SetResult::Unchanged };
        let (size, is_new) = (attribute.size_of(name, host, new), !attribute.values.contains_key(&key(host)));
        let value =
            attribute.values.entry(key(host)).or_insert_with(|| Value { host: host.to_owned(), ..Value::default() });
        if value.current() == new {
            self.removed += if is_new { size } else { 0 };
            return SetResult::Unchanged;
        }
        let old = std::mem::replace(&mut value.current, new.map(str::to_owned));
        self.size -= value.size;
        value.size = if new.is_some() { size } else { 0 };
        self.size += value.size;
        if !attribute.dampening.is_zero() {
            value.held.get_or_insert_with(|| Held {
                substitute: if source == Source::Client { old.clone() } else { value.current.clone() },
            });
            let due = now + attribute.dampening;
            self.set_timer(name, Some(due));
        }
        self.removed += if new.is_none() { size } else { 0 };
        SetResult::Changed(old)
    }

    /// Sets or clears the end of an attribute's dampening.
    fn set_timer(&mut self, name: &str, due: Option<Duration>) {
        let Some(attribute) = self.attributes.get_mut(name) else { return };
        if let Some(old) = std::mem::replace(&mut attribute.due, due) {
            self.timers.remove(&(old, name.to_owned()));
        }
        self.timers.extend(due.map(|due| (due, name.to_owned())));
    }

    /// Sets an attribute's dampening. Returns whether it was another one before.
    pub(crate) fn set_dampening(&mut self, name: &str, dampening: Duration) -> bool {
        let attribute = self.attributes.get_mut(name);
        attribute.is_some_and(|attribute| std::mem::replace(&mut attribute.dampening, dampening) != dampening)
    }

    /// Ends an attribute's dampening. Returns the nodes whose values have waited for that.
    pub(crate) fn release(&mut self, name: &str) -> Vec<String> {
        self.set_timer(name, None);
        let Some(attribute) = self.attributes.get_mut(name) else { return Vec::new() };
        attribute.values.iter_mut().filter_map(|(host, value)| value.held.take().map(|_| host.clone())).collect()
    }

    /// Returns the names of the attributes whose dampening ends until `time`.
    pub(crate) fn due_until(&self, time: Duration) -> Vec<String> {
        self.timers.iter().take_while(|(due, _)| *due <= time).map(|(_, name)| name.clone()).collect()
    }

    /// Returns the earliest end of a dampening.
    pub(crate) fn deadline(&self) -> Option<Duration> {
        self.timers.first().map(|(due, _)| *due)
    }

    /// Drops the entries of removed values if there are too many, except those that the CIB still has. A large
    /// table may have more of them, so that the cost of each removal stays constant.
    pub(crate) fn drop_removed(&mut self, is_writer: bool) {
        if self.removed < REMOVED_MAX.max(self.size / 8) {
            return;
        }
        let is_needed =
            |value: &Value| value.current.is_some() || value.held.is_some() || (is_writer && value.is_unwritten());
        self.attributes.retain(|_, attribute| {
            attribute.values.retain(|_, value| is_needed(value));
            !attribute.values.is_empty() || attribute.due.is_some()
        });
        self.removed = 0;
    }

    /// Returns one value in the form for messages.
    pub(crate) fn change(&self, name: &str, host: &str) -> Option<Change> {
        Some(self.attribute(name)?.change(name, self.value(name, host)?))
    }

    /// Returns the values of the nodes whose [`key`] is chosen, in the form for messages.
    pub(crate) fn changes(&self, is_chosen: impl Fn(&str) -> bool) -> Vec<Change> {
        let values = self.attributes.iter().flat_map(|(name, attribute)| {
            let values = attribute.values.iter().filter(|(host, _)| is_chosen(host));
            values.map(|(_, value)| attribute.change(name, value))
        });
        values.collect()
    }

    /// Returns the values of one node in the form for messages.
    pub(crate) fn changes_of(&self, host: &str) -> Vec<Change> {
        let host = key(host);
        self.changes(|found| found == host)
    }

    /// Removes all values of a node. Returns them, except for `#attrd-protocol`.
    pub(crate) fn remove_host(&mut self, host: &str) -> Vec<Removed> {
        let host = key(host);
        let mut removed = Vec::new();
        for (name, attribute) in &mut self.attributes {
            let Some(value) = attribute.values.remove(&host) else { continue };
            self.size -= value.size;
            if name != PROTOCOL_ATTRIBUTE {
                let update = Change { task: Some(Task::Update), ..attribute.change(name, &value) };
                removed.push(Removed { update, is_foreign: value.is_foreign });
            }
        }
        self.removed += VALUE_OVERHEAD * removed.len();
        removed
    }
}

/// The result of [`Table::set`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum SetResult {
    /// The node had this value already.
    Unchanged,
    /// The node had another value, or none.
    Changed(Option<String>),
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_dampening_beyond_the_limit_is_shortened_to_it() {
        let change = Change { dampening: Some("2147483648ms".to_owned()), ..Change::default() };
        assert_eq!(parse_dampening(&change), Some(DAMPENING_MAX));
    }
}
