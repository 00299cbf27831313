//! Reads `totem.interface` sections. Values are stored when the section ends, as the link number may come last.

use crate::language::{Item, strip_spaces};
use crate::map::{Map, Type, Value};
use crate::store::{parse_integer, store};
use std::collections::BTreeMap;

/// An `interface` section that has not ended yet.
#[derive(Default)]
pub(crate) struct Interface {
    number: u8,
    values: BTreeMap<&'static str, Value>,
    members: Vec<Vec<u8>>,
}

/// Keys of an interface and their types, in the order in which they are set.
const KEYS: [(&str, Type); 11] = [
    ("bindnetaddr", Type::String),
    ("mcastaddr", Type::String),
    ("broadcast", Type::String),
    ("mcastport", Type::U16),
    ("ttl", Type::U8),
    ("knet_link_priority", Type::U8),
    ("knet_ping_interval", Type::U32),
    ("knet_ping_timeout", Type::U32),
    ("knet_ping_precision", Type::U32),
    ("knet_pong_count", Type::U32),
    ("knet_transport", Type::String),
];

impl Interface {
    /// Returns whether a key of the section is a number.
    pub(crate) fn is_number(key: &str) -> bool {
        key == "linknumber" || KEYS.iter().any(|&(name, kind)| name == key && kind != Type::String)
    }

    /// Records a key of the section. Returns false for keys that do not belong to an interface, and an error for an
    /// invalid number.
    pub(crate) fn accept(&mut self, item: &Item<'_>) -> Result<bool, String> {
        let Some(name) = item.path.strip_prefix("totem.interface.") else { return Ok(false) };
        if name == "linknumber" {
            if let Value::U8(number) = parse_integer(item.path, strip_spaces(item.value, b""), Type::U8)? {
                self.number = number;
            }
            return Ok(true);
        }
        let Some(&(name, kind)) = KEYS.iter().find(|(key, _)| *key == name) else { return Ok(false) };
        let value = match kind {
            Type::String => Value::String(item.value.to_vec()),
            _ => parse_integer(item.path, strip_spaces(item.value, b""), kind)?,
        };
        match value {
            // The reference stores these as int. Values that are negative there count as not set.
            Value::U32(number) if i32::try_from(number).is_err() => self.values.remove(name),
            value => self.values.insert(name, value),
        };
        Ok(true)
    }

    /// Records the `memberaddr` of a `member` section. Returns an error for any other key.
    pub(crate) fn accept_member(&mut self, item: &Item<'_>) -> Result<(), String> {
        if item.key != "memberaddr" {
            return Err("Only memberaddr is allowed in member section".into());
        }
        self.members.push(item.value.to_vec());
        Ok(())
    }

    /// Stores the values in the map and reports their keys to `note`. Members are numbered from the last to the first,
    /// and are not reported.
    pub(crate) fn finish(&mut self, map: &mut Map, mut note: impl FnMut(&str)) -> Result<(), String> {
        let prefix = format!("totem.interface.{}", self.number);
        for (name, _) in KEYS {
            if let Some(value) = self.values.get(name) {
                let key = format!("{prefix}.{name}");
                store(map, &key, value.clone())?;
                note(&key);
            }
        }
        for (number, address) in self.members.drain(..).rev().enumerate() {
            store(map, &format!("{prefix}.member.{number}"), Value::String(address))?;
        }
        Ok(())
    }
}
