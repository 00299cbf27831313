//! What libcrmcommon, libpe_rules and libpe_status share: conversions of times, the subjects of rules, and the
//! scheduler's structures.
//!
//! Times and trees belong to libcrmcommon, so a library that uses them must load it.

mod filled;
pub mod names;
pub mod objects;
pub mod objects_2;
mod rules;
mod time;
mod xml;

pub use filled::{Filled, find_node};
pub use rules::{Fragment, Sets, Subject, captures};
pub use time::{OwnedTime, Time};
pub use xml::OwnedXml;

use capi_ffi::pacemaker::{OwnedMap, OwnedTable, c_text};
use core_cib_model::rules::Role;
use core_types::Release;
use std::ffi::{c_char, c_uint};

/// A resource's tables of parameters, by the name of the node.
pub type ParameterCache = OwnedMap<OwnedTable>;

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

/// Returns a copy of a text that lasts as long as the process. Equal texts share it.
#[must_use]
pub fn lasting_text(text: &str) -> *const c_char {
    // SAFETY: g_intern_string(): a string, which it copies
    unsafe { glib_sys::g_intern_string(c_text(text).as_ptr()) }
}
