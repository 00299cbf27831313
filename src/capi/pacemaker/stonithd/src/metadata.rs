//! Metadata of fence agents, which this library gets itself, without the fencer.
//!
//! Counterpart: parts of `lib/fencing/st_rhcs.c` (2.1.5).

use crate::action::{Action, stonith__action_create, stonith__destroy_action, stonith__execute_async};
use crate::agents::Namespace;
use crate::client::EINVAL;
use crate::plugins;
use crate::results::{CResult, legacy_code_of_agent};
use crate::types::Stonith;
use capi_ffi::pacemaker::{ActionCallback, call, entry, free, log, malloc_text, parse, results::legacy_to_rc, text};
use core_agents::{AgentDescription, ExecStatus, Outcome, complete_fence_metadata};
use core_messages::fencer::{FenceResult, Supports, code};
use core_xml::{Document, Form};
use std::ffi::{CStr, c_char, c_int, c_void};
use std::ptr::{null, null_mut};
use sys_xml::node::{self, XmlNode};

/// The action that prints metadata.
const METADATA: &CStr = c"metadata";
/// Timeout in seconds if the caller has none (`CRMD_METADATA_CALL_TIMEOUT`).
pub(crate) const TIMEOUT: c_int = 30;
/// Exit status for an agent that does not exist (`CRM_EX_NOSUCH`).
const NO_AGENT: c_int = 105;
/// The result for invalid metadata (`pcmk_err_schema_validation`).
const INVALID: c_int = -203;

/// Runs a fence agent's `metadata` action synchronously. Returns the XML with the actions `start` and `stop` added, and
/// `action`, `plug` and `port` made optional. `timeout` is in seconds.
///
/// # Errors
/// A negative errno or result code of pacemaker.
pub(crate) fn program_metadata(agent: &str, timeout: c_int) -> Result<Document, c_int> {
    const FUNCTION: &CStr = c"stonith__rhcs_get_metadata";
    let parameters = vec![("action".to_owned(), "metadata".to_owned())];
    let mut action = Action::new(agent, "metadata", parameters, timeout);
    action.run();
    let result = action.result();
    // SAFETY: the action's own result
    let code = unsafe { legacy_code_of_agent(result) };
    if code != 0 {
        let (status, exit) = (ExecStatus::of(result.execution_status).name(), result.exit_status);
        log!(Warning, FUNCTION, "Could not execute metadata action for {agent}: {status} (exit status {exit})");
        return Err(code);
    }
    // SAFETY: null or a string
    let Some(output) = (unsafe { text(result.stdout) }) else {
        log!(Warning, FUNCTION, "Metadata action for {agent} returned no data");
        return Err(-libc::ENODATA);
    };
    let mut metadata = parse(&output).ok_or_else(|| {
        log!(Warning, FUNCTION, "Metadata for {agent} is invalid");
        INVALID
    })?;
    complete_fence_metadata(&mut metadata);
    Ok(metadata)
}

/// Returns what a tree of metadata says about the agent.
pub(crate) fn describe(metadata: &Document) -> AgentDescription {
    AgentDescription::parse(&metadata.text(metadata.root(), Form::Compact)).unwrap_or_default()
}

/// Returns metadata as text for people. The caller frees it with free(3). Returns null if libxml2 can't handle it.
#[cfg(not(pacemaker_3))]
fn format_metadata(metadata: &Document) -> *mut c_char {
    let Some(created) = node::create(metadata) else { return null_mut() };
    // SAFETY: a node created above, which is not used any more
    unsafe {
        let formatted = crate::foreign::dump_xml_formatted_with_text(created.as_ptr());
        node::free(created.as_ptr());
        formatted
    }
}

/// Returns metadata as text for people. The caller frees it with free(3).
#[cfg(pacemaker_3)]
fn format_metadata(metadata: &Document) -> *mut c_char {
    malloc_text(&metadata.text_with(metadata.root(), Form::WithText, core_xml::Escapes::Standard))
}

/// Returns the metadata of a program or a Linux-HA plugin, which the caller frees with free(3). Fails with `-ENODEV`
/// for other namespaces.
fn metadata_text(agent: &str, namespace: Namespace, timeout: c_int) -> Result<*mut c_char, c_int> {
    match namespace {
        Namespace::Program => {
            let formatted = format_metadata(&program_metadata(agent, timeout)?);
            if formatted.is_null() { Err(INVALID) } else { Ok(formatted) }
        }
        Namespace::Plugin => plugins::metadata(agent).map(|text| malloc_text(&text)).ok_or(EINVAL),
        _ => {
            log!(Error, c"stonith_api_device_metadata", "Can't get fence agent '{agent}' meta-data: No such agent");
            Err(-libc::ENODEV)
        }
    }
}

/// Passes a result to a callback at once.
fn report(result: &FenceResult, callback: ActionCallback, data: *mut c_void) {
    let result = CResult::new(result);
    let result = result.as_ptr();
    // SAFETY: the caller's function; the result lives until it returns
    call(|| unsafe { callback(0, result, data) });
}

/// Gets an agent's metadata on this host, synchronously; the caller frees `output`. `timeout` is in seconds;
/// [`TIMEOUT`] applies unless it is positive. Returns 0 or a negative code.
///
/// # Safety
/// The texts are null or strings; `output` is null or valid for a write.
#[entry(on_panic = EINVAL)]
pub(crate) unsafe extern "C-unwind" fn metadata(
    _st: *mut Stonith,
    _options: c_int,
    agent: *const c_char,
    namespace: *const c_char,
    output: *mut *mut c_char,
    timeout: c_int,
) -> c_int {
    // SAFETY: the caller's contract, passed on
    let (Some(agent), namespace) = (unsafe { (text(agent), text(namespace)) }) else { return EINVAL };
    let namespace = Namespace::for_running(&agent, namespace.as_deref());
    match metadata_text(&agent, namespace, if timeout > 0 { timeout } else { TIMEOUT }) {
        // SAFETY: valid for a write, by the caller's contract
        Ok(text) if !output.is_null() => unsafe { output.write(text) },
        // SAFETY: not used any more
        Ok(text) => unsafe { free(text) },
        Err(code) => return code,
    }
    0
}

/// Gets the unchanged metadata of an agent. Always calls the callback, either at once or from the main loop. Returns a
/// standard result code.
///
/// # Safety
/// `agent` is null or a string. The callback accepts the data.
#[entry(on_panic = libc::EINVAL, exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn stonith__metadata_async(
    agent: *const c_char,
    timeout: c_int,
    callback: Option<ActionCallback>,
    data: *mut c_void,
) -> c_int {
    // SAFETY: the caller's contract, passed on
    let (name, Some(callback)) = (unsafe { text(agent) }.unwrap_or_default(), callback) else { return libc::EINVAL };
    match Namespace::of_agent(&name, None) {
        Namespace::Program => {
            // SAFETY: strings; no tables
            let action = unsafe {
                stonith__action_create(agent, METADATA.as_ptr(), null(), 0, timeout, null_mut(), null_mut(), null())
            };
            // SAFETY: a new action; the caller's contract
            let code = unsafe { stonith__execute_async(action, data, Some(callback), None) };
            if code != 0 {
                report(&Outcome::new(code::ERROR, ExecStatus::Error).into(), callback, data);
                // SAFETY: the action was not started, and is not used any more
                unsafe { stonith__destroy_action(action) };
            }
            legacy_to_rc(code)
        }
        Namespace::Plugin => {
            report(&FenceResult { output: plugins::metadata(&name), ..FenceResult::success() }, callback, data);
            0
        }
        _ => {
            let reason = format!("No such agent '{name}'");
            report(&Outcome::with_reason(NO_AGENT, ExecStatus::ErrorHard, reason).into(), callback, data);
            libc::ENOENT
        }
    }
}

/// Adds to flags (`enum st_device_flags`) by which parameter a device's agent gets its target.
///
/// # Safety
/// `flags` is null or valid for a read and a write. `metadata` is null or a node.
#[entry(exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn stonith__device_parameter_flags(
    flags: *mut u32,
    _device: *const c_char,
    metadata: *mut XmlNode,
) {
    // SAFETY: the caller's contract, passed on
    let (Some(flags), Some(metadata)) = (unsafe { (flags.as_mut(), node::read(metadata)) }) else { return };
    let description = describe(&metadata);
    for (name, supported) in [("plug", Supports::PLUG), ("port", Supports::PORT)] {
        if description.has_parameter(name) {
            *flags |= supported.bits().cast_unsigned();
        }
    }
}
