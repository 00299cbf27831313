//! The types and values of keys.

use core_types::CsError;

/// Maximum length of a value, in bytes, without a string's NUL (`ICMAP_MAX_VALUE_LEN`).
pub const VALUE_MAX: usize = 16 * 1024;

/// A key's type, with the numbers of `cmap_value_types_t`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[allow(missing_docs, reason = "the names are C's")]
pub enum Type {
    I8,
    U8,
    I16,
    U16,
    I32,
    U32,
    I64,
    U64,
    Float,
    Double,
    String,
    Binary,
    /// A type with an unknown number. Clients may set keys to empty values of such a type.
    Unknown(u8),
}

/// The types in the order of their numbers, from 1.
const TYPES: [Type; 12] = [
    Type::I8,
    Type::U8,
    Type::I16,
    Type::U16,
    Type::I32,
    Type::U32,
    Type::I64,
    Type::U64,
    Type::Float,
    Type::Double,
    Type::String,
    Type::Binary,
];

/// A key's value. Strings are stored without their NUL and may contain any other bytes. Two values are equal if their types
/// and bytes are, also for floating-point numbers.
#[derive(Clone, Debug)]
#[allow(missing_docs, reason = "the names are C's")]
pub enum Value {
    I8(i8),
    U8(u8),
    I16(i16),
    U16(u16),
    I32(i32),
    U32(u32),
    I64(i64),
    U64(u64),
    Float(f32),
    Double(f64),
    String(Vec<u8>),
    Binary(Vec<u8>),
    /// An empty value of an unknown type.
    Unknown(u8),
}

impl Type {
    /// Returns the type with this number.
    pub fn from_number(number: u8) -> Type {
        let index = usize::from(number).wrapping_sub(1);
        TYPES.get(index).copied().unwrap_or(Type::Unknown(number))
    }

    /// Returns the type's number.
    pub const fn number(self) -> u8 {
        match self {
            Type::I8 => 1,
            Type::U8 => 2,
            Type::I16 => 3,
            Type::U16 => 4,
            Type::I32 => 5,
            Type::U32 => 6,
            Type::I64 => 7,
            Type::U64 => 8,
            Type::Float => 9,
            Type::Double => 10,
            Type::String => 11,
            Type::Binary => 12,
            Type::Unknown(number) => number,
        }
    }
}

impl PartialEq for Value {
    fn eq(&self, other: &Value) -> bool {
        self.kind() == other.kind() && self.with_bytes(|bytes| other.with_bytes(|other| bytes == other))
    }
}

impl Value {
    /// Converts a client's value from its type number and bytes. A string may end with a NUL. Returns `CS_ERR_INVALID_PARAM`
    /// if the length is wrong or a string contains another NUL. Values of unknown types must be empty.
    pub fn from_client(number: u8, bytes: &[u8]) -> Result<Value, CsError> {
        let kind = Type::from_number(number);
        if bytes.len() > VALUE_MAX {
            return Err(CsError::InvalidParam);
        }
        let bytes = match bytes {
            [text @ .., 0] if kind == Type::String => text,
            _ => bytes,
        };
        if kind == Type::String && bytes.contains(&0) {
            return Err(CsError::InvalidParam);
        }
        Value::from_bytes(kind, bytes).ok_or(CsError::InvalidParam)
    }

    /// Converts bytes in native byte order to a value, a string without its NUL. Returns `None` if the length is wrong.
    pub fn from_bytes(kind: Type, bytes: &[u8]) -> Option<Value> {
        Some(match kind {
            Type::I8 => Value::I8(i8::from_ne_bytes(bytes.try_into().ok()?)),
            Type::U8 => Value::U8(u8::from_ne_bytes(bytes.try_into().ok()?)),
            Type::I16 => Value::I16(i16::from_ne_bytes(bytes.try_into().ok()?)),
            Type::U16 => Value::U16(u16::from_ne_bytes(bytes.try_into().ok()?)),
            Type::I32 => Value::I32(i32::from_ne_bytes(bytes.try_into().ok()?)),
            Type::U32 => Value::U32(u32::from_ne_bytes(bytes.try_into().ok()?)),
            Type::I64 => Value::I64(i64::from_ne_bytes(bytes.try_into().ok()?)),
            Type::U64 => Value::U64(u64::from_ne_bytes(bytes.try_into().ok()?)),
            Type::Float => Value::Float(f32::from_ne_bytes(bytes.try_into().ok()?)),
            Type::Double => Value::Double(f64::from_ne_bytes(bytes.try_into().ok()?)),
            Type::String => Value::String(bytes.to_vec()),
            Type::Binary => Value::Binary(bytes.to_vec()),
            Type::Unknown(number) => bytes.is_empty().then_some(Value::Unknown(number))?,
        })
    }

    /// Returns the value's type.
    pub fn kind(&self) -> Type {
        match self {
            Value::I8(_) => Type::I8,
            Value::U8(_) => Type::U8,
            Value::I16(_) => Type::I16,
            Value::U16(_) => Type::U16,
            Value::I32(_) => Type::I32,
            Value::U32(_) => Type::U32,
            Value::I64(_) => Type::I64,
            Value::U64(_) => Type::U64,
            Value::Float(_) => Type::Float,
            Value::Double(_) => Type::Double,
            Value::String(_) => Type::String,
            Value::Binary(_) => Type::Binary,
            Value::Unknown(number) => Type::Unknown(*number),
        }
    }

    /// Calls `f` with the value's bytes in native byte order, without a string's NUL.
    pub fn with_bytes<R>(&self, f: impl FnOnce(&[u8]) -> R) -> R {
        match self {
            Value::I8(number) => f(&number.to_ne_bytes()),
            Value::U8(number) => f(&number.to_ne_bytes()),
            Value::I16(number) => f(&number.to_ne_bytes()),
            Value::U16(number) => f(&number.to_ne_bytes()),
            Value::I32(number) => f(&number.to_ne_bytes()),
            Value::U32(number) => f(&number.to_ne_bytes()),
            Value::I64(number) => f(&number.to_ne_bytes()),
            Value::U64(number) => f(&number.to_ne_bytes()),
            Value::Float(number) => f(&number.to_ne_bytes()),
            Value::Double(number) => f(&number.to_ne_bytes()),
            Value::String(bytes) | Value::Binary(bytes) => f(bytes),
            Value::Unknown(_) => f(&[]),
        }
    }

    /// Returns the length for clients in bytes, including a string's NUL.
    pub fn client_len(&self) -> usize {
        self.with_bytes(<[u8]>::len) + usize::from(self.kind() == Type::String)
    }

    /// Returns the integer plus `step`, wrapped to its width. Returns empty values of unknown types unchanged, as in the
    /// reference. Returns `None` for other types.
    pub fn adjusted(&self, step: i32) -> Option<Value> {
        Some(match *self {
            Value::I8(number) => Value::I8(number.wrapping_add(step as i8)),
            Value::U8(number) => Value::U8(number.wrapping_add(step as u8)),
            Value::I16(number) => Value::I16(number.wrapping_add(step as i16)),
            Value::U16(number) => Value::U16(number.wrapping_add(step as u16)),
            Value::I32(number) => Value::I32(number.wrapping_add(step)),
            Value::U32(number) => Value::U32(number.wrapping_add(step as u32)),
            Value::I64(number) => Value::I64(number.wrapping_add(step.into())),
            Value::U64(number) => Value::U64(number.wrapping_add(i64::from(step) as u64)),
            Value::Unknown(number) => Value::Unknown(number),
            _ => return None,
        })
    }
}

macro_rules! from {
    ($($type:ty => $variant:ident),*) => {
        $(impl From<$type> for Value {
            fn from(value: $type) -> Value {
                Value::$variant(value)
            }
        })*
    };
}
from!(i8 => I8, u8 => U8, i16 => I16, u16 => U16, i32 => I32, u32 => U32, i64 => I64, u64 => U64, f32 => Float, f64 => Double);

impl From<&str> for Value {
    fn from(text: &str) -> Value {
        Value::String(text.as_bytes().to_vec())
    }
}

impl From<String> for Value {
    fn from(text: String) -> Value {
        Value::String(text.into_bytes())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn invalid_values_from_clients_are_refused() {
        assert_eq!(Value::from_client(6, &7u32.to_ne_bytes()), Ok(Value::U32(7)));
        for text in [&b"ab"[..], b"ab\0"] {
            let value = Value::from_client(11, text).unwrap();
            assert_eq!(value, Value::from("ab"));
            assert_eq!(value.client_len(), 3);
        }
        assert_eq!(Value::from_client(12, b"a\0b").unwrap().client_len(), 3);
        let bad: [(u8, &[u8]); 7] =
            [(6, b"abc"), (6, b""), (0, b"a"), (13, b"\0"), (11, b"a\0b"), (11, b"\0\0"), (12, &[1; VALUE_MAX + 1])];
        for (number, bytes) in bad {
            assert_eq!(Value::from_client(number, bytes), Err(CsError::InvalidParam), "{number} {bytes:?}");
        }
    }

    #[test]
    fn empty_values_of_unknown_types_are_accepted() {
        for number in [0, 13, 14, 255] {
            let value = Value::from_client(number, b"").unwrap();
            assert_eq!(value.kind().number(), number);
            assert_eq!(value.client_len(), 0);
            assert_eq!(value.adjusted(1), Some(value));
        }
        assert_eq!(
            (1..=12).map(|number| Type::from_number(number).number()).collect::<Vec<_>>(),
            (1..=12).collect::<Vec<_>>()
        );
    }
}
