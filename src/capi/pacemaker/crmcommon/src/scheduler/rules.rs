//! Roles, tasks and rules (crm/common/{roles,actions,rules}.h).
//!
//! # Safety
//! Each pointer is null or as these headers describe it. Tables have strings.

use capi_ffi::entry;
use capi_ffi::pacemaker::results::{RC_UNPACK_ERROR, RC_UNSATISFIED};
use capi_ffi::pacemaker::text;
use capi_scheduling::{Fragment, Subject, Time, captures, lasting_text, read_time, role_of, strings_in};
use core_cib_model::rules::{Role, is_valid_rule};
use glib_sys::GHashTable;
use std::ffi::{c_char, c_int, c_uint};
use std::ptr::null;
use sys_xml::node::XmlNode;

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
pub(crate) struct RuleInput {
    now: *const Time,
    /// Class, provider and name.
    agent: [*const c_char; 3],
    operation: *const c_char,
    interval: c_uint,
    node: *mut GHashTable,
    parameters: *mut GHashTable,
    meta: *mut GHashTable,
    rsc_id: *const c_char,
    matches: *const libc::regmatch_t,
    match_count: c_int,
}

impl RuleInput {
    /// Converts the input.
    ///
    /// # Safety
    /// As for this module's functions.
    unsafe fn read(&self) -> Subject {
        // SAFETY: the caller's contract, for each field
        unsafe {
            Subject {
                is_strict: true,
                now: read_time(self.now).map(|now| now.for_release(pacemaker_client::nearest_release())),
                node: Some(strings_in(self.node)),
                role: Role::Unknown,
                agent: Some(self.agent.map(|part| text(part))),
                operation: text(self.operation).map(|name| (name, self.interval)),
                is_location: true,
                parameters: strings_in(self.parameters),
                meta: strings_in(self.meta),
                captures: captures(self.rsc_id, self.matches, self.match_count),
            }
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
unsafe extern "C-unwind" fn pcmk_parse_role(name: *const c_char) -> c_uint {
    // SAFETY: the module's contract
    unsafe { text(name) }.and_then(|name| Role::parse(&name)).unwrap_or_default() as c_uint
}

/// Returns 0 if a rule is true, or else why not. Lowers `next_change` to the time at which that may change.
#[entry(on_panic = RC_UNPACK_ERROR)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_evaluate_rule(
    rule: *const XmlNode,
    input: *const RuleInput,
    next_change: *mut Time,
) -> c_int {
    // SAFETY: the module's contract
    let Some((rule, input)) = (unsafe { Fragment::read(rule, null()).zip(input.as_ref()) }) else {
        return libc::EINVAL;
    };
    if !is_valid_rule(&rule.document, rule.element) {
        return RC_UNPACK_ERROR;
    }
    // SAFETY: the same
    let holds = unsafe { input.read().evaluate(next_change, |context| context.matches(&rule.document, rule.element)) };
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
unsafe extern "C-unwind" fn pcmk_parse_action(name: *const c_char) -> c_uint {
    // SAFETY: the module's contract
    capi_scheduling::names::task_number(&unsafe { text(name) }.unwrap_or_default())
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
    parent: *const XmlNode,
    name: *const c_char,
    first: *const c_char,
    input: *const RuleInput,
    table: *mut GHashTable,
    next_change: *mut Time,
) {
    // SAFETY: the module's contract; an input has only pointers and numbers, for which 0 means "none"
    unsafe {
        let Some(parent) = Fragment::read(parent, null()) else { return };
        let sets = capi_scheduling::Sets { parent, name: text(name), first: text(first), overwrites: false };
        sets.merge_into(table, &input.as_ref().unwrap_or(&std::mem::zeroed()).read(), next_change);
    }
}
