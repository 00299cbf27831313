//! The structures that say what a rule is evaluated for (crm/pengine/common.h). Their callers own them.

use capi_ffi::pacemaker::text;
use capi_scheduling::{Subject, Time, captures, read_time, role_of, strings_in};
use glib_sys::GHashTable;
use std::ffi::{c_char, c_int, c_uint};
use std::ptr::null;

/// `pe_re_match_data_t`.
#[repr(C)]
pub(crate) struct PatternMatch {
    string: *const c_char,
    count: c_int,
    matches: *const libc::regmatch_t,
}

/// `pe_match_data_t`.
#[repr(C)]
pub(crate) struct LocationData {
    pub(super) pattern: *const PatternMatch,
    pub(super) parameters: *mut GHashTable,
    pub(super) meta: *mut GHashTable,
}

/// `pe_rsc_eval_data_t`.
#[repr(C)]
pub(crate) struct AgentData {
    class: *const c_char,
    provider: *const c_char,
    name: *const c_char,
}

/// `pe_op_eval_data_t`.
#[repr(C)]
pub(crate) struct OperationData {
    name: *const c_char,
    interval: c_uint,
}

/// `pe_rule_eval_data_t`.
#[repr(C)]
pub(crate) struct RuleData {
    pub(super) node: *mut GHashTable,
    pub(super) role: c_uint,
    pub(super) now: *const Time,
    pub(super) location: *const LocationData,
    pub(super) agent: *const AgentData,
    pub(super) operation: *const OperationData,
}

impl PatternMatch {
    /// Returns the captured texts.
    ///
    /// # Safety
    /// The fields are null or as the header describes them.
    pub(super) unsafe fn captures(&self) -> Vec<Option<String>> {
        // SAFETY: the caller's contract, passed on
        unsafe { captures(self.string, self.matches, self.count) }
    }
}

impl RuleData {
    /// Creates the data for a node and a time.
    pub(super) fn new(node: *mut GHashTable, now: *const Time) -> RuleData {
        RuleData { node, role: 0, now, location: null(), agent: null(), operation: null() }
    }

    /// Converts a caller's data. For null, nothing is known.
    ///
    /// # Safety
    /// `data` and all that it points to are null or as the header describes them.
    pub(super) unsafe fn read(data: *const RuleData) -> Subject {
        let unknown = Subject { is_strict: cfg!(pacemaker_3), ..Subject::default() };
        // SAFETY: the caller's contract, for each pointer
        unsafe {
            let Some(data) = data.as_ref() else { return unknown };
            let mut subject = Subject {
                now: read_time(data.now).map(|now| now.for_release(pacemaker_client::nearest_release())),
                node: (!data.node.is_null()).then(|| strings_in(data.node)),
                role: role_of(data.role),
                agent: data.agent.as_ref().map(|agent| [text(agent.class), text(agent.provider), text(agent.name)]),
                operation: data
                    .operation
                    .as_ref()
                    .and_then(|operation| Some((text(operation.name)?, operation.interval))),
                ..unknown
            };
            if let Some(location) = data.location.as_ref() {
                subject.is_location = true;
                subject.parameters = strings_in(location.parameters);
                subject.meta = strings_in(location.meta);
                subject.captures = location.pattern.as_ref().map_or_default(|pattern| pattern.captures());
            }
            subject
        }
    }
}
