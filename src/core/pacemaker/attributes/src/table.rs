//! The table of attributes and their values.

use core_messages::attributes::{Change, PROTOCOL_ATTRIBUTE, Task};
use std::{collections::BTreeMap, time::Duration};

/// Maximum length of an attribute's name in a client's request, in bytes.
pub(crate) const NAME_MAX: usize = 1 << 10;
/// Maximum length of a value in a client's request, in bytes.
pub(crate) const VALUE_MAX: usize = 64 << 10;
/// Maximum number of attributes. Requests of clients create no further ones.
pub(crate) const ATTRIBUTES_MAX: usize = 100_000;
/// Maximum dampening. Longer ones are shortened.
pub(crate) const DAMPENING_MAX: Duration = Duration::from_millis(i32::MAX as u64);

/// The value of an attribute on a node.
#[derive(Clone, Debug, Default)]
pub(crate) struct Value {
    /// Name of the node.
    pub(crate) host: String,
    pub(crate) current: Option<String>,
    /// The value in the CIB, as far as known.
    pub(crate) stored: Option<String>,
    pub(crate) is_remote: bool,
    /// Whether the value was read from the backup or the CIB after a restart, and no writer has confirmed it yet.
    pub(crate) is_unconfirmed: bool,
    /// Whether a client has set the value since the daemon started.
    pub(crate) is_fresh: bool,
    /// Whether another node has made the last change, as the DC does with fail counts.
    pub(crate) is_foreign: bool,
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
    pub(crate) user: Option<String>,
    pub(crate) is_private: bool,
    pub(crate) dampening: Duration,
    /// When changed values are to be written, if they have to wait.
    pub(crate) due: Option<Duration>,
    /// Values that are being written, by [`key`] of the node.
    pub(crate) writing: Option<BTreeMap<String, Option<String>>>,
    /// Values by [`key`] of the node.
    pub(crate) values: BTreeMap<String, Value>,
}

impl Attribute {
    /// Creates an attribute without values.
    pub(crate) fn new(change: &Change) -> Attribute {
        Attribute {
            set: change.set.clone(),
            key: change.key.clone(),
            user: change.user.clone(),
            is_private: change.is_private,
            ..Attribute::default()
        }
    }

    /// Returns a value in the form for messages.
    fn change(&self, name: &str, value: &Value) -> Change {
        let millis = self.dampening.as_millis();
        let dampening = if millis.is_multiple_of(1000) { (millis / 1000).to_string() } else { format!("{millis}ms") };
        Change {
            task: None,
            name: Some(name.to_owned()),
            pattern: None,
            value: value.current.clone(),
            host: Some(value.host.clone()),
            host_id: None,
            dampening: Some(dampening),
            set: self.set.clone(),
            key: self.key.clone(),
            user: self.user.clone(),
            is_private: self.is_private,
            is_remote: value.is_remote,
            is_forced: false,
        }
    }
}

/// Returns a node's key. Names of nodes ignore case.
pub(crate) fn key(host: &str) -> String {
    host.to_ascii_lowercase()
}

/// All attributes by name.
#[derive(Clone, Debug, Default)]
pub(crate) struct Table(pub(crate) BTreeMap<String, Attribute>);

impl Table {
    /// Returns the entry of an attribute on a node, which may be unset; `None` if there is no entry.
    pub(crate) fn value(&self, name: &str, host: &str) -> Option<&Value> {
        self.0.get(name)?.values.get(&key(host))
    }

    /// Returns one value in the form for messages.
    pub(crate) fn change(&self, name: &str, host: &str) -> Option<Change> {
        Some(self.0.get(name)?.change(name, self.value(name, host)?))
    }

    /// Returns all values, or those of one node, in the form for messages.
    pub(crate) fn changes(&self, host: Option<&str>) -> Vec<Change> {
        let host = host.map(key);
        let is_chosen = |found: &String| host.as_ref().is_none_or(|host| host == found);
        let values = self.0.iter().flat_map(|(name, attribute)| {
            let values = attribute.values.iter().filter(|(host, _)| is_chosen(host));
            values.map(|(_, value)| attribute.change(name, value))
        });
        values.collect()
    }

    /// Removes all values of a node. Returns them, except for `#attrd-protocol`.
    pub(crate) fn remove_host(&mut self, host: &str) -> Vec<Removed> {
        let host = key(host);
        let remove = |(name, attribute): (&String, &mut Attribute)| {
            let value = attribute.values.remove(&host).filter(|_| name != PROTOCOL_ATTRIBUTE)?;
            let update = Change { task: Some(Task::Update), ..attribute.change(name, &value) };
            Some(Removed { update, is_foreign: value.is_foreign })
        };
        self.0.iter_mut().filter_map(remove).collect()
    }

    /// Returns the earliest time at which values are to be written.
    pub(crate) fn deadline(&self) -> Option<Duration> {
        self.0.values().filter_map(|attribute| attribute.due).min()
    }
}
