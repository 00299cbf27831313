//! Creates actions.

use crate::agents::AGENTS;
use crate::types::Op;
use crate::{results, run, schedule};
use capi_ffi::pacemaker::{ServiceAction, c_text, entry, log, text};
use core_agents::{Agent, Class, ExecStatus, Outcome, ocf};
use glib_sys::GHashTable;
use std::ffi::{CStr, CString, c_char, c_int, c_uint, c_void};
use std::ptr::{null, null_mut};
use std::sync::atomic::{AtomicI32, Ordering};

/// Sequence number of the last resource action.
static SEQUENCE: AtomicI32 = AtomicI32::new(0);
/// Maximum number of arguments of a program, without its own name.
const ARGUMENTS_MAX: usize = 254;
const CREATE: &CStr = c"services__create_resource_action";

/// Allocates an empty action whose exit status and execution status are both unknown.
fn new_action() -> Op {
    let op = Op::new();
    results::set(op, &Outcome::new(ocf::UNKNOWN, ExecStatus::Unknown));
    op
}

/// A caller's description of an action on a resource.
struct ActionSpec<'a> {
    resource: &'a str,
    standard: Option<&'a str>,
    provider: Option<&'a str>,
    agent: Option<&'a str>,
    action: &'a str,
}

/// Fills in an action on a resource. If it cannot be carried out, sets its result.
fn prepare(op: Op, spec: &ActionSpec<'_>) {
    let ActionSpec { resource, standard, provider, agent, action } = *spec;
    let class = match (Agent { resource, class: standard, provider, kind: agent }).validate(action) {
        Ok(class) => class,
        Err(outcome) => {
            log!(Info, CREATE, "Cannot create operation for '{resource}': agent or action is incomplete (bug?)");
            return results::set(op, &outcome);
        }
    };
    let agent = agent.unwrap_or_default();
    op.id.set(format!("{resource}_{action}_{}", op.interval_ms.get()).as_bytes());
    op.rsc.set(resource.as_bytes());
    op.agent.set(agent.as_bytes());
    op.action.set(class.action(action).as_bytes());
    match class {
        Class::Service => op.standard.set(find_service_class(resource, agent).name().as_bytes()),
        _ => op.standard.set(standard.unwrap_or_default().as_bytes()),
    }
    if let Some(provider) = provider.filter(|_| class.has_providers()) {
        op.provider.set(provider.as_bytes());
    }
    if let Err(errno) = set_program(op, agent, provider.unwrap_or_default()) {
        let reason = capi_ffi::pacemaker::results::describe(errno);
        log!(Info, CREATE, "Cannot prepare {action} operation for {resource}: {reason}");
        results::set(op, &results::exec_error_outcome(op, errno));
    }
}

/// Returns the class of a service, or LSB if the service does not exist.
fn find_service_class(resource: &str, agent: &str) -> Class {
    let found = AGENTS.service_class(agent);
    match found {
        Some(class) => {
            let name = class.name();
            log!(Debug, c"expand_resource_class", "Found {name} agent {agent} for {resource}");
        }
        None => {
            log!(Info, c"expand_resource_class", "Assuming resource class lsb for agent {agent} for {resource}");
        }
    }
    found.unwrap_or(Class::Lsb)
}

/// Sets the program and the arguments that the action runs. Fails with `ENOENT` if class and agent give no valid path
/// or an OCF agent does not exist, and with `E2BIG` for too many Nagios parameters.
fn set_program(op: Op, agent: &str, provider: &str) -> Result<(), i32> {
    let class = op.class();
    if class == Class::Systemd {
        *op.private().exec.borrow_mut() = Some(c"systemd-dbus".to_owned());
        return Ok(());
    }
    let path = c_text(&core_agents::path(class, provider, agent).ok_or(libc::ENOENT)?);
    if class == Class::Ocf && !sys_agents::exists(class, provider, agent) {
        return Err(libc::ENOENT);
    }
    let arguments = match class {
        Class::Nagios => plugin_arguments(op)?,
        _ => op.action.get().into_iter().collect(),
    };
    let private = op.private();
    *private.exec.borrow_mut() = Some(path);
    *private.arguments.borrow_mut() = arguments;
    Ok(())
}

/// Converts the action's parameters to the arguments of a Nagios plugin, and frees the parameters. Fails with `E2BIG`
/// if there are too many.
fn plugin_arguments(op: Op) -> Result<Vec<CString>, i32> {
    let is_probe = op.action.text().is_some_and(|action| action.eq_ignore_ascii_case("monitor")) && !op.is_recurring();
    let given = op.parameters();
    let given =
        given.iter().map(|(name, value)| (name.as_bytes(), value.as_ref().map_or(&[][..], |value| value.as_bytes())));
    let arguments = core_agents::plugin_arguments(is_probe, given).ok_or(libc::E2BIG)?;
    free_parameters(op);
    Ok(arguments.into_iter().map(|argument| CString::new(argument).unwrap_or_default()).collect())
}

/// Frees the action's table of parameters and sets `params` to null.
fn free_parameters(op: Op) {
    destroy_table(op.params.replace(null_mut()));
}

/// Frees a GLib hash table. Does nothing for null.
fn destroy_table(table: *mut GHashTable) {
    if !table.is_null() {
        // SAFETY: g_hash_table_destroy(): a table that the caller passed to this library
        unsafe { glib_sys::g_hash_table_destroy(table) };
    }
}

/// Creates an action on a resource. If it cannot be carried out, its result is set.
///
/// # Safety
/// The texts are null or strings. `params` is null or a table of strings; the action takes ownership of it.
#[entry(on_panic = null_mut(), exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn services__create_resource_action(
    name: *const c_char,
    standard: *const c_char,
    provider: *const c_char,
    agent: *const c_char,
    action: *const c_char,
    interval_ms: c_uint,
    timeout: c_int,
    params: *mut GHashTable,
    flags: c_uint,
) -> *mut ServiceAction {
    // SAFETY: null or strings, by the caller's contract
    let [name, standard, provider, agent, action] =
        [name, standard, provider, agent, action].map(|given| unsafe { text(given) });
    let op = new_action();
    op.interval_ms.set(interval_ms);
    op.timeout.set(timeout);
    op.flags.set(flags);
    op.sequence.set(SEQUENCE.fetch_add(1, Ordering::Relaxed).wrapping_add(1));
    op.params.set(params);
    if !standard.as_deref().is_some_and(|standard| Class::of(standard).has_parameters()) {
        free_parameters(op);
    }
    prepare(
        op,
        &ActionSpec {
            resource: name.as_deref().unwrap_or_default(),
            standard: standard.as_deref(),
            provider: provider.as_deref(),
            agent: agent.as_deref(),
            action: action.as_deref().unwrap_or_default(),
        },
    );
    op.as_ptr()
}

/// Like `services__create_resource_action()`, but returns null if the action cannot be carried out.
///
/// # Safety
/// As `services__create_resource_action()`.
#[entry(on_panic = null_mut())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn resources_action_create(
    name: *const c_char,
    standard: *const c_char,
    provider: *const c_char,
    agent: *const c_char,
    action: *const c_char,
    interval_ms: c_uint,
    timeout: c_int,
    params: *mut GHashTable,
    flags: c_uint,
) -> *mut ServiceAction {
    // SAFETY: the caller's contract, passed on; the new action is live
    unsafe {
        let action_ptr = services__create_resource_action(
            name,
            standard,
            provider,
            agent,
            action,
            interval_ms,
            timeout,
            params,
            flags,
        );
        let Some(op) = Op::of(action_ptr) else { return null_mut() };
        if op.rc.get() != ocf::UNKNOWN {
            schedule::services_action_free(action_ptr);
            return null_mut();
        }
        results::set(op, &Outcome::new(ocf::OK, ExecStatus::Done));
        action_ptr
    }
}

/// Creates an action of an init script.
///
/// # Safety
/// The texts are null or strings.
#[entry(on_panic = null_mut(), exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn services_action_create(
    name: *const c_char,
    action: *const c_char,
    interval_ms: c_uint,
    timeout: c_int,
) -> *mut ServiceAction {
    // SAFETY: the caller's contract, passed on
    unsafe { resources_action_create(name, c"lsb".as_ptr(), null(), name, action, interval_ms, timeout, null_mut(), 0) }
}

/// Creates an action that runs any program.
///
/// # Safety
/// `exec` is null or a string; `args` is null or an array of strings that ends with null.
#[entry(on_panic = null_mut())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn services_action_create_generic(
    exec: *const c_char,
    args: *const *const c_char,
) -> *mut ServiceAction {
    let op = new_action();
    let private = op.private();
    // SAFETY: null or a string, by the caller's contract
    *private.exec.borrow_mut() = (!exec.is_null()).then(|| unsafe { CStr::from_ptr(exec) }.to_owned());
    let mut arguments = private.arguments.borrow_mut();
    let mut at = args;
    // SAFETY: null, or an item of the array up to its null
    while let Some(argument) = unsafe { at.as_ref() }.filter(|argument| !argument.is_null()) {
        if arguments.len() == ARGUMENTS_MAX {
            let reason = "Too many arguments";
            // SAFETY: null or a string
            let exec = unsafe { text(exec) }.unwrap_or_default();
            log!(Info, c"services_action_create_generic", "Cannot prepare action for '{exec}': {reason}");
            results::set(op, &Outcome::with_reason(ocf::UNKNOWN_ERROR, ExecStatus::ErrorHard, reason));
            break;
        }
        // SAFETY: a string of the array, which has another item after this one
        unsafe {
            arguments.push(CStr::from_ptr(*argument).to_owned());
            at = at.add(1);
        }
    }
    op.as_ptr()
}

/// Creates an action that runs an alert agent.
///
/// # Safety
/// The texts are null or strings. `params` is null or a table of strings; the action takes ownership of it.
#[entry(on_panic = null_mut())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn services_alert_create(
    id: *const c_char,
    exec: *const c_char,
    timeout: c_int,
    params: *mut GHashTable,
    sequence: c_int,
    cb_data: *mut c_void,
) -> *mut ServiceAction {
    // SAFETY: the caller's contract, passed on; the new action is live
    let Some(op) = (unsafe { Op::of(services_action_create_generic(exec, null())) }) else { return null_mut() };
    if !id.is_null() {
        // SAFETY: a string, by the caller's contract
        op.id.set(unsafe { CStr::from_ptr(id) }.to_bytes());
    }
    op.standard.set(Class::Alert.name().as_bytes());
    op.timeout.set(timeout);
    op.params.set(params);
    op.sequence.set(sequence);
    op.cb_data.set(cb_data);
    op.as_ptr()
}

/// Sets the user that an action runs as. Has an effect only if this process runs as root.
///
/// # Safety
/// `action` is null or of this library; `user` is null or a string.
#[entry(on_panic = -libc::EINVAL)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn services_action_user(action: *mut ServiceAction, user: *const c_char) -> c_int {
    // SAFETY: the caller's contract, passed on
    let (Some(op), Some(user)) = (unsafe { (Op::of(action), text(user)) }) else { return -libc::EINVAL };
    let code = match sys_os::user_ids(&user) {
        Ok(Some(ids)) => {
            op.private().user.set(Some(ids));
            return 0;
        }
        Ok(None) if pacemaker_client::nearest_release().has(core_types::Change::UnknownUserIsNotFound) => -libc::ENOENT,
        Ok(None) => -libc::EINVAL,
        Err(errno) => -(errno as c_int),
    };
    log!(Info, c"crm_user_lookup", "User {user} lookup: {}", capi_ffi::pacemaker::results::describe(code));
    code
}

/// Stops reading an action's output and waiting for systemd's replies.
///
/// # Safety
/// `action` is null or of this library.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn services_action_cleanup(action: *mut ServiceAction) {
    // SAFETY: the caller's contract, passed on
    if let Some(op) = unsafe { Op::of(action) } {
        run::stop_listening(op);
    }
}
