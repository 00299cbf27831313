//! What libcrmcommon, libpe_rules and libpe_status share: conversions of times, lists and tables, the subjects of rules, and the
//! scheduler's structures.
//!
//! Times belong to libcrmcommon, so a library that uses them must load it.

mod glib;
pub mod names;
pub mod objects;
pub mod objects_2;
mod rules;
mod time;

pub use glib::{find_node, insert_text, items, lasting_text, list_of, look_up, string_table, strings_in};
pub use rules::{Fragment, Subject, captures};
pub use time::{Time, crm_time_free, current_time, read_time};

use core_rules::Role;
use std::ffi::c_uint;

/// Converts an `enum rsc_role_e`. Invalid numbers are unknown roles.
#[must_use]
pub fn role_of(number: c_uint) -> Role {
    let known = [Role::Stopped, Role::Started, Role::Unpromoted, Role::Promoted];
    known.into_iter().find(|role| *role as c_uint == number).unwrap_or_default()
}
