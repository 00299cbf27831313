//! Fills the structures of pacemaker 2.1. Their fields free what they own.
//!
//! Actions, constraints and digests stay empty: only the reference's internal functions can use them.

mod cluster;
pub(crate) mod later;
mod methods;
mod node;
mod resource;
mod source;

pub(crate) use capi_scheduling::objects_2::{Details, Node, Resource, Slot, WorkingSet};
pub(crate) use cluster::{empty, time_of};
pub(crate) use resource::parameter_cache;
pub(crate) use source::fill;

use capi_ffi::pacemaker::OwnedTable;
use source::Source;
use std::collections::BTreeMap;

/// Creates a table with capacities as strings.
fn utilization_table(amounts: &BTreeMap<String, i32>) -> OwnedTable {
    OwnedTable::with_pairs(amounts.iter().map(|(kind, amount)| (kind, amount.to_string())))
}
