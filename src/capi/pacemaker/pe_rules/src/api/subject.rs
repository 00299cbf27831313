//! The structures that say what a rule is evaluated for (crm/pengine/common.h). Their callers own them.

use capi_ffi::pacemaker::Table;
use capi_ffi::{In, Text};
use capi_scheduling::{Subject, Time, captures, role_of};
use std::ffi::{c_int, c_uint};

/// `pe_re_match_data_t`.
#[repr(C)]
pub(crate) struct PatternMatch<'a> {
    string: Text<'a>,
    count: c_int,
    matches: *const libc::regmatch_t,
}

/// `pe_match_data_t`.
#[repr(C)]
#[derive(Default)]
pub(crate) struct LocationData<'a> {
    pub(super) pattern: In<'a, PatternMatch<'a>>,
    pub(super) parameters: Table<'a>,
    pub(super) meta: Table<'a>,
}

/// `pe_rsc_eval_data_t`.
#[repr(C)]
pub(crate) struct AgentData<'a> {
    class: Text<'a>,
    provider: Text<'a>,
    name: Text<'a>,
}

/// `pe_op_eval_data_t`.
#[repr(C)]
pub(crate) struct OperationData<'a> {
    name: Text<'a>,
    interval: c_uint,
}

/// `pe_rule_eval_data_t`.
#[repr(C)]
#[derive(Default)]
pub(crate) struct RuleData<'a> {
    pub(super) node: Table<'a>,
    pub(super) role: c_uint,
    pub(super) now: In<'a, Time>,
    pub(super) location: In<'a, LocationData<'a>>,
    pub(super) agent: In<'a, AgentData<'a>>,
    pub(super) operation: In<'a, OperationData<'a>>,
}

impl PatternMatch<'_> {
    /// Returns the captured texts.
    pub(super) fn captures(&self) -> Vec<Option<String>> {
        // SAFETY: common.h: `count` is the number of `matches`; only C callers set either
        unsafe { captures(self.string, self.matches, self.count) }
    }
}

impl<'a> RuleData<'a> {
    /// Creates the data for a node and a time.
    pub(super) fn new(node: Table<'a>, now: In<'a, Time>) -> Self {
        RuleData { node, now, ..RuleData::default() }
    }

    /// Converts a caller's data. For null, nothing is known.
    pub(super) fn read(data: In<RuleData>) -> Subject {
        let unknown = Subject { is_strict: cfg!(pacemaker_3), ..Subject::default() };
        let Some(data) = data else { return unknown };

        let mut subject = Subject {
            now: data.now.and_then(Time::read).map(|now| now.for_release(pacemaker_client::nearest_release())),
            node: (!data.node.is_null()).then(|| data.node.texts()),
            role: role_of(data.role),
            agent: data.agent.map(|agent| [agent.class, agent.provider, agent.name].map(Text::owned)),
            operation: data.operation.and_then(|operation| Some((operation.name.owned()?, operation.interval))),
            ..unknown
        };
        if let Some(location) = data.location {
            subject.is_location = true;
            subject.parameters = location.parameters.texts();
            subject.meta = location.meta.texts();
            subject.captures = location.pattern.map_or_default(PatternMatch::captures);
        }
        subject
    }
}
