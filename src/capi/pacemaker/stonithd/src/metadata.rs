//! Metadata of fence agents, which this library gets itself, without the fencer.
//!
//! Counterpart: parts of `lib/fencing/st_rhcs.c` (2.1.5).

use crate::action::Action;
use crate::agents::Namespace;
use crate::client::EINVAL;
use crate::plugins;
use crate::results::{legacy_code_of_agent, to_c_result};
use crate::types::Stonith;
use capi_ffi::pacemaker::{ActionCallback, OwnedText, ResultRecipient, entry, log, parse, results::legacy_to_rc};
use capi_ffi::{Handle, InOut, Out, Text, write_optional};
use core_agents::{AgentDescription, ExecStatus, FenceCall, Outcome, complete_fence_metadata};
use core_messages::fencer::{FenceResult, Supports, code};
use core_xml::{Document, Form};
use std::collections::BTreeMap;
use std::ffi::{CStr, c_int, c_void};
use std::rc::Rc;
use sys_xml::live::Node;

/// The action that prints metadata.
const METADATA: &str = "metadata";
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
    let parameters = vec![("action".to_owned(), METADATA.to_owned())];
    let result = Action::new(agent, METADATA, parameters, timeout).run();

    let code = legacy_code_of_agent(&result);
    if code != 0 {
        let (status, exit) = (ExecStatus::of(result.execution_status).name(), result.exit_status);
        log!(Warning, FUNCTION, "Could not execute metadata action for {agent}: {status} (exit status {exit})");
        return Err(code);
    }
    let Some(output) = result.stdout.decoded() else {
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

/// Returns metadata as text for people, or null if libxml2 can't handle it.
#[cfg(not(pacemaker_3))]
fn format_metadata(metadata: &Document) -> OwnedText {
    let Some(created) = sys_xml::node::create(metadata) else { return OwnedText::default() };
    // SAFETY: the node created above, which is freed last
    unsafe {
        let formatted = crate::foreign::dump_xml_formatted_with_text(created.as_ptr());
        sys_xml::node::free(created.as_ptr());
        formatted
    }
}

/// Returns metadata as text for people.
#[cfg(pacemaker_3)]
fn format_metadata(metadata: &Document) -> OwnedText {
    metadata.text_with(metadata.root(), Form::WithText, core_xml::Escapes::Standard).as_str().into()
}

/// Returns the metadata of a program or a Linux-HA plugin. Fails with `-ENODEV` for other namespaces.
fn metadata_text(agent: &str, namespace: Namespace, timeout: c_int) -> Result<OwnedText, c_int> {
    match namespace {
        Namespace::Program => {
            let formatted = format_metadata(&program_metadata(agent, timeout)?);
            if formatted.get().is_none() { Err(INVALID) } else { Ok(formatted) }
        }
        Namespace::Plugin => plugins::metadata(agent).map(|text| text.as_str().into()).ok_or(EINVAL),
        _ => {
            log!(Error, c"stonith_api_device_metadata", "Can't get fence agent '{agent}' meta-data: No such agent");
            Err(-libc::ENODEV)
        }
    }
}

/// Gets an agent's metadata on this host, synchronously; the caller frees `output`. `timeout` is in seconds;
/// [`TIMEOUT`] applies unless it is positive. Returns 0 or a negative code.
#[entry(on_panic = EINVAL)]
pub(crate) unsafe extern "C-unwind" fn metadata(
    _st: Handle<Stonith>,
    _options: c_int,
    agent: Text,
    namespace: Text,
    output: Out<OwnedText>,
    timeout: c_int,
) -> c_int {
    let Some(agent) = agent.decoded() else { return EINVAL };
    let namespace = Namespace::for_running(&agent, namespace.decoded().as_deref());

    let metadata = metadata_text(&agent, namespace, if timeout > 0 { timeout } else { TIMEOUT });
    metadata.map(|text| write_optional(output, text)).err().unwrap_or(0)
}

/// Gets the unchanged metadata of an agent. Always calls the callback, either at once or from the main loop. Returns a
/// standard result code.
#[entry(on_panic = libc::EINVAL, exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn stonith__metadata_async(
    agent: Text,
    timeout: c_int,
    callback: Option<ActionCallback>,
    data: *mut c_void,
) -> c_int {
    let Some(callback) = callback else { return libc::EINVAL };
    // SAFETY: the caller passes `data` for the callback
    let recipient = unsafe { ResultRecipient::new(callback, data) };
    let report = |result: FenceResult| recipient.report(0, &to_c_result(&result));

    let agent = &agent.owned().unwrap_or_default();
    match Namespace::of_agent(agent, None) {
        Namespace::Program => {
            let fence = FenceCall { agent, action: METADATA, target: None, node_id: None, host_argument: "port" };
            let action = Rc::new(Action::of_device(&fence, &BTreeMap::new(), &BTreeMap::new(), timeout));
            let Err(code) = action.start(Some(recipient)) else { return 0 };
            report(Outcome::new(code::ERROR, ExecStatus::Error).into());
            legacy_to_rc(code)
        }
        Namespace::Plugin => {
            report(FenceResult { output: plugins::metadata(agent), ..FenceResult::success() });
            0
        }
        _ => {
            report(Outcome::with_reason(NO_AGENT, ExecStatus::ErrorHard, format!("No such agent '{agent}'")).into());
            libc::ENOENT
        }
    }
}

/// Adds to flags (`enum st_device_flags`) by which parameter a device's agent gets its target.
#[entry(exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn stonith__device_parameter_flags(flags: InOut<u32>, _device: Text, metadata: Option<Node>) {
    let (Some(flags), Some(metadata)) = (flags, metadata.and_then(Node::read)) else { return };
    let description = describe(&metadata);
    for (name, supported) in [("plug", Supports::PLUG), ("port", Supports::PORT)] {
        if description.has_parameter(name) {
            *flags |= supported.bits().cast_unsigned();
        }
    }
}
