//! How types and values are written.

use crate::tool::{Failure, Outcome, escaped};
use clap::Args;
use core_corosync_messages::cmap::{Type, VALUE_MAX, Value};
use core_types::text::{from_bytes, to_bytes, to_path};
use std::{
    fs::File,
    io::{self, Read},
    str::FromStr,
};

const TYPES: [(&str, Type); 12] = [
    ("i8", Type::I8),
    ("u8", Type::U8),
    ("i16", Type::I16),
    ("u16", Type::U16),
    ("i32", Type::I32),
    ("u32", Type::U32),
    ("i64", Type::I64),
    ("u64", Type::U64),
    ("flt", Type::Float),
    ("dbl", Type::Double),
    ("str", Type::String),
    ("bin", Type::Binary),
];

/// How keys are printed.
#[derive(Debug, Args)]
pub(super) struct Style {
    /// Print binary values, too
    #[arg(short)]
    binary: bool,
    /// Print only the values
    #[arg(short)]
    quiet: bool,
}

impl Style {
    /// Returns the line of a key: `totem.token (u32) = 3000`.
    pub(super) fn describe(&self, key: &str, value: &Value) -> String {
        let kind = TYPES.iter().find(|(_, kind)| *kind == value.kind()).map_or("unknown", |(name, _)| name);
        match (self.text(value), self.quiet) {
            (text, true) => text.unwrap_or_default(),
            (Some(text), false) => format!("{key} ({kind}) = {text}"),
            (None, false) => format!("{key} ({kind})"),
        }
    }

    fn text(&self, value: &Value) -> Option<String> {
        Some(match value {
            Value::I8(number) => number.to_string(),
            Value::U8(number) => number.to_string(),
            Value::I16(number) => number.to_string(),
            Value::U16(number) => number.to_string(),
            Value::I32(number) => number.to_string(),
            Value::U32(number) => number.to_string(),
            Value::I64(number) => number.to_string(),
            Value::U64(number) => number.to_string(),
            Value::Float(number) => format!("{number:.6}").to_lowercase(),
            Value::Double(number) => format!("{number:.6}").to_lowercase(),
            Value::String(bytes) => from_bytes(bytes).into_owned(),
            Value::Binary(bytes) if self.binary => escaped(bytes),
            Value::Binary(_) | Value::Unknown(_) => return None,
        })
    }
}

/// Reads a file, or standard input for `-`. Stops after one byte more than corosync accepts.
fn read_binary(name: &str) -> io::Result<Vec<u8>> {
    let source: Box<dyn Read> = if name == "-" { Box::new(io::stdin()) } else { Box::new(File::open(to_path(name))?) };
    let mut bytes = Vec::new();
    source.take(VALUE_MAX as u64 + 1).read_to_end(&mut bytes)?;
    Ok(bytes)
}

/// Reads a value of the type with this name. For `bin`, the text names a file.
pub(super) fn parse(name: &str, text: &str) -> Outcome<Value> {
    fn number<T: FromStr>(text: &str, variant: fn(T) -> Value) -> Option<Value> {
        text.trim().parse().ok().map(variant)
    }
    let value = match TYPES.iter().find(|(known, _)| *known == name).map(|(_, kind)| kind) {
        Some(Type::I8) => number(text, Value::I8),
        Some(Type::U8) => number(text, Value::U8),
        Some(Type::I16) => number(text, Value::I16),
        Some(Type::U16) => number(text, Value::U16),
        Some(Type::I32) => number(text, Value::I32),
        Some(Type::U32) => number(text, Value::U32),
        Some(Type::I64) => number(text, Value::I64),
        Some(Type::U64) => number(text, Value::U64),
        Some(Type::Float) => number(text, Value::Float),
        Some(Type::Double) => number(text, Value::Double),
        Some(Type::String) => Some(Value::String(to_bytes(text).into_owned())),
        Some(Type::Binary) => Some(Value::Binary(read_binary(text).map_err(|error| Failure::new(error).at(text))?)),
        Some(Type::Unknown(_)) | None => return Err(Failure::new(format_args!("Unknown type {name}"))),
    };
    let what = if text.trim().parse::<i128>().is_ok() { "integer" } else { "type value" };
    value.ok_or_else(|| Failure::new(format_args!("{text} is not valid {name} {what}")))
}
