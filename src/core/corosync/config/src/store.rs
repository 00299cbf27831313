//! Stores values in the map, with the reference's error messages.

use crate::error::message_or_fallback;
use crate::map::{Map, Type, Value};
use crate::number;
use core_types::CsError;

/// Maximum size of an error message in bytes, with its NUL.
const ERROR_SIZE: usize = 256;
const UNFORMATTED: &str = "Can't format parser error message";

/// Sets a key. The error is the message for the user.
pub(crate) fn store(map: &mut Map, key: &str, value: impl Into<Value>) -> Result<(), String> {
    let failed = |error: CsError| format!("Can't store key \"{key}\" into icmap, returned error is {}", error.name());
    map.set(key, value).map_err(|error| message_or_fallback(failed(error), ERROR_SIZE, UNFORMATTED))
}

/// Parses an integer. The error contains the range of the type.
pub(crate) fn parse_integer(key: &str, text: &[u8], kind: Type) -> Result<Value, String> {
    number::value(text, kind).ok_or_else(|| {
        let (min, max) = number::range(kind);
        let text = String::from_utf8_lossy(text);
        let reason = format!(
            "Value of key \"{key}\" is expected to be integer in range ({min}..{max}), but \"{text}\" was given"
        );
        message_or_fallback(reason, ERROR_SIZE, UNFORMATTED)
    })
}
