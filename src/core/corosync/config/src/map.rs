//! The configuration map: typed values under dotted names. Corosync reads its settings from the map and publishes its
//! state in it.
//!
//! Counterpart: `exec/icmap.c` (3.1.7). The reference calls trackers during a change. This map queues a [`Change`] instead.
//! The engine delivers the queue after each event, so that no service is called while another one runs.

pub use core_corosync_messages::cmap::{Type, VALUE_MAX, Value};

use core_types::CsError;
use std::collections::{BTreeMap, BTreeSet, VecDeque};

/// Maximum length of a key, in bytes (`ICMAP_KEYNAME_MAXLEN`).
pub const KEY_MAX: usize = 255;
/// Minimum length of a key, in bytes (`ICMAP_KEYNAME_MINLEN`).
pub const KEY_MIN: usize = 3;

/// A change of a key. After [`Map::fast_adjust`], both values are the new one, because the old one is not stored.
#[derive(Clone, Debug, PartialEq)]
pub struct Change {
    /// The key that changed.
    pub key: String,
    /// Its old value, or `None` for a new key.
    pub old: Option<Value>,
    /// Its new value, or `None` for a deleted key.
    pub new: Option<Value>,
}

/// The map, sorted by the bytes of the keys.
#[derive(Clone, Debug, Default)]
pub struct Map {
    values: BTreeMap<String, Value>,
    read_only: BTreeSet<String>,
    read_only_prefixes: BTreeSet<String>,
    changes: VecDeque<Change>,
    watches: Vec<Watch>,
}

/// A key or prefix whose fast adjustments are reported.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Watch {
    /// The key or prefix.
    pub key: String,
    /// Whether it is a prefix.
    pub prefix: bool,
}

impl Watch {
    /// Returns whether the key is watched.
    pub fn covers(&self, key: &str) -> bool {
        if self.prefix { key.starts_with(&self.key) } else { key == self.key }
    }
}

/// Returns whether a key's name is valid (`icmap_check_key_name`): 3 to 255 characters of `a-zA-Z0-9._-/:`.
pub fn valid_key(key: &str) -> bool {
    (KEY_MIN..=KEY_MAX).contains(&key.len()) && key.bytes().all(is_valid_key_byte)
}

/// Returns whether a byte is one of `a-zA-Z0-9._-/:`.
fn is_valid_key_byte(byte: u8) -> bool {
    byte.is_ascii_alphanumeric() || b"._-/:".contains(&byte)
}

impl Map {
    /// Returns an empty map.
    pub fn new() -> Self {
        Self::default()
    }

    /// Sets a key. Queues no change if value and type stay the same. Returns `CS_ERR_INVALID_PARAM` if the value is too long,
    /// or `CS_ERR_NAME_TOO_LONG` if the name is invalid, as the reference does.
    pub fn set(&mut self, key: &str, value: impl Into<Value>) -> Result<(), CsError> {
        let value = value.into();
        if value.with_bytes(<[u8]>::len) > VALUE_MAX {
            return Err(CsError::InvalidParam);
        }
        if !valid_key(key) {
            return Err(CsError::NameTooLong);
        }
        let old = match self.values.get_mut(key) {
            Some(old) if *old == value => return Ok(()),
            Some(old) => Some(std::mem::replace(old, value.clone())),
            None => {
                self.values.insert(key.to_owned(), value.clone());
                None
            }
        };
        self.changes.push_back(Change { key: key.to_owned(), old, new: Some(value) });
        Ok(())
    }

    /// Returns the value of a key, or `None`.
    pub fn get(&self, key: &str) -> Option<&Value> {
        self.values.get(key)
    }

    /// Returns the text of a string key, or `None` if the key is missing, has another type or is not UTF-8.
    pub fn text(&self, key: &str) -> Option<&str> {
        match self.get(key)? {
            Value::String(bytes) => std::str::from_utf8(bytes).ok(),
            _ => None,
        }
    }

    /// Returns the value of a `u8` key, or `None`.
    pub fn u8(&self, key: &str) -> Option<u8> {
        match self.get(key)? {
            Value::U8(number) => Some(*number),
            _ => None,
        }
    }

    /// Returns the value of a `u16` key, or `None`.
    pub fn u16(&self, key: &str) -> Option<u16> {
        match self.get(key)? {
            Value::U16(number) => Some(*number),
            _ => None,
        }
    }

    /// Returns the value of a `u32` key, or `None`.
    pub fn u32(&self, key: &str) -> Option<u32> {
        match self.get(key)? {
            Value::U32(number) => Some(*number),
            _ => None,
        }
    }

    /// Returns the value of a `u64` key, or `None`.
    pub fn u64(&self, key: &str) -> Option<u64> {
        match self.get(key)? {
            Value::U64(number) => Some(*number),
            _ => None,
        }
    }

    /// Removes a key. Returns `CS_ERR_NOT_EXIST` if it is missing.
    pub fn delete(&mut self, key: &str) -> Result<(), CsError> {
        let old = self.values.remove(key).ok_or(CsError::NotExist)?;
        self.changes.push_back(Change { key: key.to_owned(), old: Some(old), new: None });
        Ok(())
    }

    /// Removes every key that starts with `prefix`.
    pub fn delete_prefix(&mut self, prefix: &str) {
        let keys: Vec<String> = self.iter(prefix).map(|(key, _)| key.to_owned()).collect();
        for key in keys {
            let _ignored = self.delete(&key); // the key exists
        }
    }

    /// Replaces a key's value, or removes the key if `value` is `None`. Queues no change and returns the old value. This is for
    /// reading the map in an earlier state. The caller must restore the value in the same way.
    pub fn replace_quietly(&mut self, key: &str, value: Option<Value>) -> Option<Value> {
        match value {
            Some(value) => self.values.insert(key.to_owned(), value),
            None => self.values.remove(key),
        }
    }

    /// Adds `step` to an integer key. The value wraps around as in C (`icmap_adjust_int`). Returns `CS_ERR_INVALID_PARAM` if the
    /// key is not an integer.
    pub fn adjust(&mut self, key: &str, step: i32) -> Result<(), CsError> {
        let value = self.get(key).ok_or(CsError::NotExist)?;
        let adjusted = value.adjusted(step).ok_or(CsError::InvalidParam)?;
        self.set(key, adjusted)
    }

    /// Adds `step` to an integer key in place, for counters that change often (`icmap_fast_adjust_int`). Queues a change only if
    /// the key is watched, and otherwise allocates no memory.
    pub fn fast_adjust(&mut self, key: &str, step: i32) -> Result<(), CsError> {
        let value = self.values.get_mut(key).ok_or(CsError::NotExist)?;
        *value = value.adjusted(step).ok_or(CsError::InvalidParam)?;
        if self.watches.iter().any(|watch| watch.covers(key)) {
            let now = Some(value.clone());
            self.changes.push_back(Change { key: key.to_owned(), old: now.clone(), new: now });
        }
        Ok(())
    }

    /// Replaces the list of keys whose fast adjustments are reported.
    pub fn watch(&mut self, watches: Vec<Watch>) {
        self.watches = watches;
    }

    /// Returns the keys that start with `prefix`, in order. An empty prefix selects all keys.
    pub fn iter<'a>(&'a self, prefix: &'a str) -> impl Iterator<Item = (&'a str, &'a Value)> + 'a {
        self.values
            .range::<str, _>((std::ops::Bound::Included(prefix), std::ops::Bound::Unbounded))
            .take_while(move |(key, _)| key.starts_with(prefix))
            .map(|(key, value)| (key.as_str(), value))
    }

    /// Returns the next key after `key` if it starts with `prefix`. This allows changes during an iteration.
    pub fn next_after(&self, key: &str, prefix: &str) -> Option<(&str, &Value)> {
        self.values
            .range::<str, _>((std::ops::Bound::Excluded(key), std::ops::Bound::Unbounded))
            .next()
            .filter(|(key, _)| key.starts_with(prefix))
            .map(|(key, value)| (key.as_str(), value))
    }

    /// Makes a key, or all keys with a prefix, read-only or writable for clients (`icmap_set_ro_access`). The daemon itself can
    /// always write.
    pub fn set_read_only(&mut self, name: &str, prefix: bool, read_only: bool) {
        let names = if prefix { &mut self.read_only_prefixes } else { &mut self.read_only };
        if read_only {
            names.insert(name.to_owned());
        } else {
            names.remove(name);
        }
    }

    /// Returns whether the key is read-only for clients.
    pub fn is_read_only(&self, key: &str) -> bool {
        self.read_only.contains(key) || self.read_only_prefixes.iter().any(|prefix| key.starts_with(prefix.as_str()))
    }

    /// Removes and returns the oldest queued change.
    pub fn next_change(&mut self) -> Option<Change> {
        self.changes.pop_front()
    }

    /// Returns the queued changes, oldest first.
    pub fn pending(&self) -> impl ExactSizeIterator<Item = &Change> {
        self.changes.iter()
    }

    /// Discards the queued changes. The daemon sets many keys at startup that need no notifications.
    pub fn discard_changes(&mut self) {
        self.changes.clear();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_real_change_is_reported_once() {
        let mut map = Map::new();
        map.set("totem.token", 1000u32).unwrap();
        map.set("totem.token", 1000u32).unwrap();
        map.set("totem.token", "1000").unwrap();
        assert_eq!(map.u32("totem.token"), None);
        assert_eq!(map.text("totem.token"), Some("1000"));
        let first = map.next_change().unwrap();
        assert_eq!(first.old, None);
        assert_eq!(first.new, Some(Value::U32(1000)));
        assert_eq!(map.next_change().unwrap().old, Some(Value::U32(1000)));
        assert_eq!(map.next_change(), None);
    }

    #[test]
    fn quiet_replacements_are_not_reported() {
        let mut map = Map::new();
        map.set("abc", 1u8).unwrap();
        map.delete("abc").unwrap();
        map.discard_changes();
        assert_eq!(map.replace_quietly("abc", Some(Value::U8(1))), None);
        assert_eq!(map.u8("abc"), Some(1));
        assert_eq!(map.replace_quietly("abc", None), Some(Value::U8(1)));
        assert!(map.get("abc").is_none() && map.next_change().is_none());
    }

    #[test]
    fn names_are_checked_as_in_the_reference() {
        assert!(valid_key("a.b") && valid_key("runtime.members.1.ip") && valid_key("A-/:_9"));
        assert!(!valid_key("ab") && !valid_key("a b") && !valid_key(&"k".repeat(256)));
    }

    #[test]
    fn prefixes_limit_iteration_and_access() {
        let mut map = Map::new();
        for key in ["aaa.1", "aab.1", "aab.2", "aac.1"] {
            map.set(key, 1u8).unwrap();
        }
        assert_eq!(map.iter("aab.").map(|(key, _)| key).collect::<Vec<_>>(), ["aab.1", "aab.2"]);
        assert_eq!(map.next_after("aab.1", "aab.").unwrap().0, "aab.2");
        assert!(map.next_after("aab.2", "aab.").is_none());
        map.set_read_only("aab.", true, true);
        assert!(map.is_read_only("aab.2") && !map.is_read_only("aac.1"));
        map.delete_prefix("aab.");
        assert_eq!(map.iter("").count(), 2);
    }

    #[test]
    fn the_value_length_is_checked_before_the_name() {
        let mut map = Map::new();
        assert_eq!(map.set("abc", Value::Binary(vec![0; VALUE_MAX])), Ok(()));
        assert_eq!(map.set("a", Value::Binary(vec![0; VALUE_MAX + 1])), Err(CsError::InvalidParam));
        assert_eq!(map.set("a", 1u8), Err(CsError::NameTooLong));
    }

    #[test]
    fn only_values_with_different_bytes_are_changes() {
        let mut map = Map::new();
        map.set("abc", f64::NAN).unwrap();
        map.set("abc", f64::NAN).unwrap();
        map.set("abd", 0.0f32).unwrap();
        map.set("abd", -0.0f32).unwrap();
        let changed: Vec<String> = std::iter::from_fn(|| map.next_change()).map(|change| change.key).collect();
        assert_eq!(changed, ["abc", "abd", "abd"]);
    }

    #[test]
    fn fast_adjustments_are_reported_only_if_watched() {
        let mut map = Map::new();
        map.set("runtime.tx", 1u64).unwrap();
        map.discard_changes();
        map.fast_adjust("runtime.tx", 1).unwrap();
        assert_eq!(map.next_change(), None);
        map.watch(vec![Watch { key: "runtime.".into(), prefix: true }, Watch { key: "other".into(), prefix: false }]);
        map.fast_adjust("runtime.tx", 0).unwrap();
        let change = map.next_change().unwrap();
        assert_eq!(change.old, Some(Value::U64(2)));
        assert_eq!(change.new, Some(Value::U64(2)));
        assert_eq!(map.fast_adjust("nil", 1), Err(CsError::NotExist));
        map.set("abc", "x").unwrap();
        assert_eq!(map.fast_adjust("abc", 1), Err(CsError::InvalidParam));
    }

    #[test]
    fn adjusted_integers_wrap_and_strings_are_refused() {
        let mut map = Map::new();
        map.set("abc", 255u8).unwrap();
        map.adjust("abc", 2).unwrap();
        assert_eq!(map.u8("abc"), Some(1));
        map.set("abd", "x").unwrap();
        assert_eq!(map.adjust("abd", 1), Err(CsError::InvalidParam));
        assert_eq!(map.adjust("nil", 1), Err(CsError::NotExist));
    }
}
