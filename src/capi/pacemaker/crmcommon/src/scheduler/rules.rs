//! Roles, tasks and rules (crm/common/{roles,actions,rules}.h).

use capi_ffi::pacemaker::Table;
use capi_ffi::pacemaker::results::{RC_UNPACK_ERROR, RC_UNSATISFIED};
use capi_ffi::{In, Text, entry};
use capi_scheduling::{Fragment, Subject, Time, captures, lasting_text, role_of};
use core_cib_model::rules::{Role, is_valid_rule};
use std::ffi::{c_char, c_int, c_uint};
use std::ptr::null;
use sys_xml::live::Node;

/// The variables of libpe_rules and libpe_status, which programs for 2.1.8 and later expect here. The loader binds all users to
/// the first definition that it finds.
#[cfg(not(pacemaker_3))]
#[unsafe(no_mangle)]
static mut was_processing_error: glib_sys::gboolean = 0;
#[cfg(not(pacemaker_3))]
#[unsafe(no_mangle)]
static mut was_processing_warning: glib_sys::gboolean = 0;

/// `pcmk_rule_input_t`, which its caller owns.
#[repr(C)]
#[derive(Default)]
pub(crate) struct RuleInput<'a> {
    now: In<'a, Time>,
    /// Class, provider and name.
    agent: [Text<'a>; 3],
    operation: Text<'a>,
    interval: c_uint,
    node: Table<'a>,
    parameters: Table<'a>,
    meta: Table<'a>,
    rsc_id: Text<'a>,
    matches: *const libc::regmatch_t,
    match_count: c_int,
}

impl RuleInput<'_> {
    /// Converts the input.
    fn read(&self) -> Subject {
        Subject {
            is_strict: true,
            now: self.now.and_then(Time::read).map(|now| now.for_release(pacemaker_client::nearest_release())),
            node: Some(self.node.texts()),
            role: Role::Unknown,
            agent: Some(self.agent.map(Text::owned)),
            operation: self.operation.owned().map(|name| (name, self.interval)),
            is_location: true,
            parameters: self.parameters.texts(),
            meta: self.meta.texts(),
            // SAFETY: rules.h: `match_count` is the number of `matches`; only C callers set either
            captures: unsafe { captures(self.rsc_id, self.matches, self.match_count) },
        }
    }
}

/// Returns the name of a role.
#[entry(on_panic = null())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_role_text(role: c_uint) -> *const c_char {
    lasting_text(role_of(role).name())
}

/// Returns the role with a name. Null and other names are the unknown role.
#[entry(on_panic = 0)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_parse_role(name: Text) -> c_uint {
    name.decoded().and_then(|name| Role::parse(&name)).unwrap_or_default() as c_uint
}

/// Returns 0 if a rule is true, or else why not. Lowers `next_change` to the time at which that may change.
#[entry(on_panic = RC_UNPACK_ERROR)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_evaluate_rule(
    rule: Option<Node>,
    input: In<RuleInput>,
    next_change: In<Time>,
) -> c_int {
    let (Some(rule), Some(input)) = (Fragment::read(rule, None), input) else { return libc::EINVAL };
    if !is_valid_rule(&rule.document, rule.element) {
        return RC_UNPACK_ERROR;
    }

    let holds = input.read().evaluate(next_change, |context| context.matches(&rule.document, rule.element));
    if holds { 0 } else { RC_UNSATISFIED }
}

/// Returns the name of a task.
#[cfg(not(pacemaker_3))]
#[entry(on_panic = null())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_action_text(task: c_uint) -> *const c_char {
    capi_scheduling::names::task_name(task)
}

/// Returns the task with a name, or 0.
#[cfg(not(pacemaker_3))]
#[entry(on_panic = 0)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_parse_action(name: Text) -> c_uint {
    capi_scheduling::names::task_number(&name.decoded().unwrap_or_default())
}

/// Returns the name of a reaction to a failure.
#[cfg(not(pacemaker_3))]
#[entry(on_panic = null())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_on_fail_text(reaction: c_uint) -> *const c_char {
    capi_scheduling::names::reaction_name(reaction)
}

/// Adds the values in those sets of `parent` that are in effect to a table, unless it has them. New in 3.0.1.
#[cfg(pacemaker_3)]
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_unpack_nvpair_blocks(
    parent: Option<Node>,
    name: Text,
    first: Text,
    input: In<RuleInput>,
    table: Table,
    next_change: In<Time>,
) {
    let Some(parent) = Fragment::read(parent, None) else { return };
    let sets = capi_scheduling::Sets { parent, name: name.owned(), first: first.owned(), overwrites: false };
    sets.merge_into(table, &input.unwrap_or(&RuleInput::default()).read(), next_change);
}
