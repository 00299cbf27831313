//! libpe_status: the state of a cluster for C programs such as sbd. It has the public functions of `lib/pengine` (2.1.5 and 3.0.0).
//!
//! `cluster_status()` reads a [`core_status::Status`] and copies it to C structures, which differ between the generations
//! (`layout`). All other functions ask that status, so they do not see what a caller changes in the copy.

mod attributes;
mod find;
mod flags;
#[cfg_attr(pacemaker_3, path = "layout_3.rs")]
mod layout;
mod operations;
#[path = "../../pe_rules/src/api/mod.rs"]
mod rules_api;
mod snapshot;
mod working_set;
