//! The settings of `make`, such as `SEEDS=100`. They reach every program as environment variables.

use crate::Result;
use std::{env, fmt::Display, str::FromStr};

/// Returns a setting's text, which is empty if it is not set.
#[must_use]
pub fn text(name: &str) -> String {
    env::var(name).unwrap_or_default()
}

/// Returns whether a setting has a value.
#[must_use]
pub fn is_set(name: &str) -> bool {
    !text(name).is_empty()
}

/// Returns a setting's value, or `default` if it has none.
pub fn parse<T: FromStr<Err: Display>>(name: &str, default: T) -> Result<T> {
    match text(name).as_str() {
        "" => Ok(default),
        text => text.parse().map_err(|error| format!("{name}={text}: {error}")),
    }
}

/// Returns whether the value of `ONLY` selects a name: it is empty, or the name contains one of its words.
#[must_use]
pub fn selects(only: &str, name: &str) -> bool {
    only.trim().is_empty() || only.split_whitespace().any(|word| name.contains(word))
}

/// Returns whether `start` is empty, or has the first words of a name.
#[must_use]
pub fn is_named(name: &str, start: &str) -> bool {
    start.is_empty() || name.strip_prefix(start).is_some_and(|rest| rest.is_empty() || rest.starts_with('-'))
}
