//! Runs scenarios on real daemons.
#![forbid(unsafe_code)]

pub mod drill;
pub mod parity;
pub mod repeats;

/// Reads a driver's options from the settings with these names.
#[must_use]
pub fn options<T: clap::Parser>(names: &[&str]) -> T {
    let given = names.iter().filter(|name| xtask::settings::is_set(name));
    let options = given.map(|name| format!("--{}={}", name.to_lowercase(), xtask::settings::text(name)));
    T::parse_from([String::new()].into_iter().chain(options))
}
