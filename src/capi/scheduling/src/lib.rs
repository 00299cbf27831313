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
pub use rules::{Fragment, Sets, Subject, captures};
pub use time::{Time, create_time, crm_time_free, current_time, read_time};

use core_cib_model::rules::Role;
use core_types::Release;
use std::ffi::c_uint;

/// The feature set of pacemaker 3.0.0.
const FEATURE_SET_OF_3: &str = "3.20.0";

/// Returns the host's release, but none that is older than a library's generation.
#[must_use]
pub fn library_release(host: Release, is_3: bool) -> Release {
    if is_3 { host.for_feature_set(FEATURE_SET_OF_3) } else { host }
}

/// Converts an `enum rsc_role_e`. Invalid numbers are unknown roles.
#[must_use]
pub fn role_of(number: c_uint) -> Role {
    let known = [Role::Stopped, Role::Started, Role::Unpromoted, Role::Promoted];
    known.into_iter().find(|role| *role as c_uint == number).unwrap_or_default()
}
