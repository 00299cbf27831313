//! A message: a list of named, typed values. Formats are in other modules.

use crate::names::{field, kind};
use crate::node::{NodeName, NodeStatus, Uuid};
use std::{fmt::Display, str::FromStr, time::Duration};

/// Maximum size of an encoded message, in bytes.
pub const MESSAGE_MAX: usize = 256 << 10;

/// Maximum depth of messages within messages.
pub(crate) const DEPTH_MAX: usize = 16;

/// The reason why bytes are no message.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[allow(missing_docs, reason = "the texts describe them")]
pub enum Error {
    #[error("the format is invalid")]
    Malformed,
    #[error("it is too large or nested too deeply")]
    TooLarge,
    #[error("it has no digest")]
    Unsigned,
    #[error("authkeys has no key {0}")]
    UnknownKey(u8),
    #[error("its digest does not match key {0} of authkeys")]
    WrongDigest(u8),
}

/// The value of a field.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Value {
    /// A C string, in any encoding.
    Text(Vec<u8>),
    /// Any bytes.
    Binary(Vec<u8>),
    /// Another message.
    Nested(Message),
    /// C strings.
    List(Vec<Vec<u8>>),
    /// A message that a client has compressed. Only clients unpack it.
    Compressed(Vec<u8>),
    /// A message that a client may compress.
    Compressible(Message),
}

impl Value {
    /// Returns the digit that stands for the type in both formats.
    pub(crate) fn type_digit(&self) -> u8 {
        match self {
            Value::Text(_) => b'0',
            Value::Binary(_) => b'1',
            Value::Nested(_) => b'2',
            Value::List(_) => b'3',
            Value::Compressed(_) => b'4',
            Value::Compressible(_) => b'5',
        }
    }
}

/// A list of fields. If a name occurs twice, the first field counts.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Message {
    fields: Vec<(String, Value)>,
}

impl Message {
    /// Returns a message that only has a type.
    #[must_use]
    pub fn new(kind: &str) -> Message {
        Message::default().with(field::TYPE, kind)
    }

    /// Returns the message by which clients and scripts learn that a node is dead.
    #[must_use]
    pub fn death_notice(node: &NodeName, time_of_day: Duration) -> Message {
        let notice = Message::new(kind::STATUS).with(field::SEQUENCE, 1).with_hex(field::TIME, time_of_day.as_secs());
        notice.with(field::SOURCE, node).with(field::STATUS, NodeStatus::Dead)
    }

    /// Returns the message with a text field set.
    #[must_use]
    pub fn with(self, name: &str, text: impl Display) -> Message {
        self.with_value(name, Value::Text(text.to_string().into_bytes()))
    }

    /// Returns the message with a text field set to a hexadecimal number.
    #[must_use]
    pub fn with_hex(self, name: &str, number: impl Into<u128>) -> Message {
        self.with(name, format_args!("{:x}", number.into()))
    }

    /// Returns the message with a binary field set.
    #[must_use]
    pub fn with_binary(self, name: &str, bytes: impl Into<Vec<u8>>) -> Message {
        self.with_value(name, Value::Binary(bytes.into()))
    }

    /// Returns the message with a field replaced or appended.
    #[must_use]
    pub fn with_value(mut self, name: &str, value: Value) -> Message {
        match self.fields.iter_mut().find(|(known, _)| known == name) {
            Some((_, old)) => *old = value,
            None => self.fields.push((name.to_owned(), value)),
        }
        self
    }

    /// Returns the message without the fields of this name.
    #[must_use]
    pub fn without(mut self, name: &str) -> Message {
        self.fields.retain(|(known, _)| known != name);
        self
    }

    /// Appends a field from outside. Refuses names that the reference would read as something else.
    pub(crate) fn push_checked(&mut self, name: &[u8], value: Value) -> Result<(), Error> {
        let name = str::from_utf8(name).map_err(|_| Error::Malformed)?;
        if name.is_empty() || name.contains(['\0', '\n']) || ["(", ">>>", "<<<"].iter().any(|bad| name.starts_with(bad))
        {
            return Err(Error::Malformed);
        }
        self.fields.push((name.to_owned(), value));
        Ok(())
    }

    /// Returns all fields in their order.
    pub fn fields(&self) -> impl DoubleEndedIterator<Item = (&str, &Value)> {
        self.fields.iter().map(|(name, value)| (name.as_str(), value))
    }

    /// Returns the value of a field.
    #[must_use]
    pub fn value(&self, name: &str) -> Option<&Value> {
        self.fields().find_map(|(known, value)| (known == name).then_some(value))
    }

    /// Returns a text field. `None` if it is missing, has another type, or is not UTF-8.
    #[must_use]
    pub fn text(&self, name: &str) -> Option<&str> {
        let Value::Text(text) = self.value(name)? else { return None };
        str::from_utf8(text).ok()
    }

    /// Returns a binary field.
    #[must_use]
    pub fn binary(&self, name: &str) -> Option<&[u8]> {
        let Value::Binary(bytes) = self.value(name)? else { return None };
        Some(bytes)
    }

    /// Parses a text field, such as a decimal number.
    #[must_use]
    pub fn parse<T: FromStr>(&self, name: &str) -> Option<T> {
        self.text(name)?.parse().ok()
    }

    /// Parses a text field with a hexadecimal number.
    #[must_use]
    pub fn hex(&self, name: &str) -> Option<u64> {
        u64::from_str_radix(self.text(name)?, 16).ok()
    }

    /// Returns the node that a text field names.
    #[must_use]
    pub fn node(&self, name: &str) -> Option<NodeName> {
        self.text(name).map(NodeName::new)
    }

    /// Returns a field with a node's UUID. `None` also for zeros, which stand for an unknown one.
    #[must_use]
    pub fn uuid(&self, name: &str) -> Option<Uuid> {
        self.binary(name)?.try_into().ok().filter(|uuid| *uuid != Uuid::default())
    }

    /// Returns the type, or an empty text if there is none.
    #[must_use]
    pub fn kind(&self) -> &str {
        self.text(field::TYPE).unwrap_or_default()
    }
}

/// Splits bytes at the first `separator`.
pub(crate) fn split_at_byte(bytes: &[u8], separator: u8) -> Result<(&[u8], &[u8]), Error> {
    let at = bytes.iter().position(|byte| *byte == separator).ok_or(Error::Malformed)?;
    Ok((&bytes[..at], &bytes[at + 1..]))
}
