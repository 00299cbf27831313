//! Creates actions.

use crate::agents::AGENTS;
use crate::types::{Action, Op};
use crate::{results, run, schedule};
use capi_ffi::pacemaker::{OwnedTable, ServiceAction, TextArray, c_text, entry, log};
use capi_ffi::{Handle, Text};
use core_agents::{Agent, Class, ExecStatus, Outcome, ocf};
use std::ffi::{CStr, CString, c_int, c_uint, c_void};
use std::ptr::null_mut;
use std::sync::atomic::{AtomicI32, Ordering};

/// Sequence number of the last resource action.
static SEQUENCE: AtomicI32 = AtomicI32::new(0);
/// Maximum number of arguments of a program, without its own name.
const ARGUMENTS_MAX: usize = 254;
const CREATE: &CStr = c"services__create_resource_action";

/// Allocates an empty action whose exit status and execution status are both unknown.
fn new_action() -> Op {
    let op = Op::new();
    results::set(&op, &Outcome::new(ocf::UNKNOWN, ExecStatus::Unknown));
    op
}

/// A caller's description of an action on a resource.
struct ActionSpec<'a> {
    resource: Text<'a>,
    standard: Text<'a>,
    provider: Text<'a>,
    agent: Text<'a>,
    action: Text<'a>,
    interval_ms: c_uint,
    timeout: c_int,
    params: OwnedTable,
    flags: c_uint,
}

impl ActionSpec<'_> {
    /// Creates the action. If it cannot be carried out, its result is set.
    fn create(self) -> Op {
        let op = new_action();
        op.interval_ms.set(self.interval_ms);
        op.timeout.set(self.timeout);
        op.flags.set(self.flags);
        op.sequence.set(SEQUENCE.fetch_add(1, Ordering::Relaxed).wrapping_add(1));

        // The names are copied first, because they may be strings of the table.
        let [resource, standard, provider, agent, action] =
            [self.resource, self.standard, self.provider, self.agent, self.action].map(Text::owned);
        if standard.as_deref().is_some_and(|standard| Class::of(standard).has_parameters()) {
            op.params.set(self.params);
        }

        let resource = &resource.unwrap_or_default();
        let agent =
            Agent { resource, class: standard.as_deref(), provider: provider.as_deref(), kind: agent.as_deref() };
        prepare(&op, agent, &action.unwrap_or_default());
        op
    }

    /// Creates the action for a C caller, or returns null if it cannot be carried out.
    fn create_if_valid(self) -> *mut ServiceAction {
        let op = self.create();
        if op.rc.get() != ocf::UNKNOWN {
            schedule::free(&op);
            return null_mut();
        }

        results::set(&op, &Outcome::new(ocf::OK, ExecStatus::Done));
        op.as_ptr()
    }
}

/// Fills in an action on a resource. If it cannot be carried out, sets its result.
fn prepare(op: &Op, named: Agent<'_>, action: &str) {
    let Agent { resource, class: standard, provider, kind: agent } = named;
    let class = match named.validate(action) {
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
    if class.has_providers()
        && let Some(provider) = provider
    {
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
fn set_program(op: &Op, agent: &str, provider: &str) -> Result<(), i32> {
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
fn plugin_arguments(op: &Op) -> Result<Vec<CString>, i32> {
    let is_probe = op.action.text().is_some_and(|action| action.eq_ignore_ascii_case("monitor")) && !op.is_recurring();
    let given = op.parameters();
    let given =
        given.iter().map(|(name, value)| (name.as_bytes(), value.as_ref().map_or(&[][..], |value| value.as_bytes())));
    let arguments = core_agents::plugin_arguments(is_probe, given).ok_or(libc::E2BIG)?;
    op.params.take();
    Ok(arguments.into_iter().map(|argument| CString::new(argument).unwrap_or_default()).collect())
}

/// Creates an action that runs a program. If there are too many arguments, its result is set.
fn new_program_action(exec: Text, arguments: TextArray) -> Op {
    let op = new_action();
    let mut given = arguments.items().into_iter().flatten();
    op.private().exec.replace(exec.to_c_string());
    op.private().arguments.replace(given.by_ref().take(ARGUMENTS_MAX).map(CStr::to_owned).collect());

    if given.next().is_some() {
        let reason = "Too many arguments";
        let exec = exec.decoded().unwrap_or_default();
        log!(Info, c"services_action_create_generic", "Cannot prepare action for '{exec}': {reason}");
        results::set(&op, &Outcome::with_reason(ocf::UNKNOWN_ERROR, ExecStatus::ErrorHard, reason));
    }
    op
}

/// Creates an action on a resource. If it cannot be carried out, its result is set.
#[entry(on_panic = null_mut(), exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn services__create_resource_action(
    resource: Text,
    standard: Text,
    provider: Text,
    agent: Text,
    action: Text,
    interval_ms: c_uint,
    timeout: c_int,
    params: OwnedTable,
    flags: c_uint,
) -> *mut ServiceAction {
    ActionSpec { resource, standard, provider, agent, action, interval_ms, timeout, params, flags }.create().as_ptr()
}

/// Like `services__create_resource_action()`, but returns null if the action cannot be carried out.
#[entry(on_panic = null_mut())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn resources_action_create(
    resource: Text,
    standard: Text,
    provider: Text,
    agent: Text,
    action: Text,
    interval_ms: c_uint,
    timeout: c_int,
    params: OwnedTable,
    flags: c_uint,
) -> *mut ServiceAction {
    ActionSpec { resource, standard, provider, agent, action, interval_ms, timeout, params, flags }.create_if_valid()
}

/// Creates an action of an init script.
#[entry(on_panic = null_mut(), exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn services_action_create(
    name: Text,
    action: Text,
    interval_ms: c_uint,
    timeout: c_int,
) -> *mut ServiceAction {
    let spec = ActionSpec {
        resource: name,
        standard: c"lsb".into(),
        provider: Text::NULL,
        agent: name,
        action,
        interval_ms,
        timeout,
        params: OwnedTable::default(),
        flags: 0,
    };
    spec.create_if_valid()
}

/// Creates an action that runs any program.
#[entry(on_panic = null_mut())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn services_action_create_generic(exec: Text, arguments: TextArray) -> *mut ServiceAction {
    new_program_action(exec, arguments).as_ptr()
}

/// Creates an action that runs an alert agent.
#[entry(on_panic = null_mut())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn services_alert_create(
    id: Text,
    exec: Text,
    timeout: c_int,
    params: OwnedTable,
    sequence: c_int,
    cb_data: *mut c_void,
) -> *mut ServiceAction {
    let op = new_program_action(exec, TextArray::NULL);
    if let Some(id) = id.get() {
        op.id.set(id.to_bytes());
    }
    op.standard.set(Class::Alert.name().as_bytes());
    op.timeout.set(timeout);
    op.params.set(params);
    op.sequence.set(sequence);
    op.cb_data.set(cb_data);
    op.as_ptr()
}

/// Sets the user that an action runs as. Has an effect only if this process runs as root.
#[entry(on_panic = -libc::EINVAL)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn services_action_user(action: Handle<Action>, user: Text) -> c_int {
    let (Some(op), Some(user)) = (Op::of(action), user.decoded()) else { return -libc::EINVAL };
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
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn services_action_cleanup(action: Handle<Action>) {
    if let Some(op) = &Op::of(action) {
        run::stop_listening(op);
    }
}
