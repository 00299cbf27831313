//! Runs agents for their meta-data. The library does this itself, without the executor.

use crate::agents::{STONITH, is_fencing};
use crate::connection::EINVAL;
use crate::foreign::{self, FenceAgents};
use crate::types::{Lrmd, ResourceInfo};
use capi_ffi::pacemaker::{
    ActionCallback, ActionResult, Chain, KeyValue, Observer, OwnedAction, OwnedTable, OwnedText, ResultRecipient, call,
    entry, log, results,
};
use capi_ffi::{Handle, Out, Text};
use core_agents::{ExecStatus, ocf};
use std::ffi::{c_int, c_uint, c_void};
use std::ptr::null_mut;
use std::rc::Rc;

/// Timeout of an agent in milliseconds.
const TIMEOUT: c_int = if cfg!(pacemaker_3) { 20_000 } else { 30_000 };
const EIO: c_int = -libc::EIO;

/// An agent as a caller names it.
#[derive(Clone, Copy)]
struct Agent<'a> {
    standard: Text<'a>,
    provider: Text<'a>,
    kind: Text<'a>,
}

impl Agent<'_> {
    /// Creates a `meta-data` action without starting it. Returns `None` if libcrmservice returns null.
    fn metadata_action(self, resource: Text, parameters: OwnedTable) -> Option<OwnedAction> {
        let Agent { standard, provider, kind } = self;
        let action = c"meta-data".into();
        foreign::resources_action_create(resource, standard, provider, kind, action, 0, TIMEOUT, parameters, 0)
    }
}

/// Returns whether a new action can be run. If not, libcrmservice has already set its result.
fn can_start(action: &OwnedAction) -> bool {
    cfg!(pacemaker_3) || action.rc.get() == ocf::UNKNOWN
}

/// Returns a fence agent's meta-data from libstonithd. An error is a negative code.
fn fence_agent_metadata(agent: Agent) -> Result<OwnedText, c_int> {
    let Some(agents) = FenceAgents::new() else {
        log!(Error, c"stonith_get_metadata", "Could not get fence agent meta-data: API memory allocation failed");
        return Err(-libc::ENOMEM);
    };

    match agents.metadata(agent.kind, agent.provider) {
        (0, metadata) if metadata.get().is_some() => Ok(metadata),
        (0, _) => Err(EIO),
        (code, _) => Err(code),
    }
}

/// Runs a resource agent for its meta-data, synchronously. An error is a negative errno.
fn resource_agent_metadata(agent: Agent, parameters: OwnedTable) -> Result<OwnedText, c_int> {
    let mut action = agent.metadata_action(agent.kind, parameters).filter(can_start).ok_or(EINVAL)?;
    let has_succeeded = action.run();
    let metadata = action.stdout_data.take();
    if has_succeeded && metadata.get().is_some() {
        return Ok(metadata);
    }

    let names = [agent.standard, agent.provider, agent.kind].map(|name| name.decoded().unwrap_or("(null)".into()));
    let what = if has_succeeded { "receive" } else { "retrieve" };
    log!(Error, c"lrmd_api_get_metadata_params", "Failed to {what} meta-data for {}", names.join(":"));
    Err(EIO)
}

/// A caller that waits for meta-data.
struct Recipient(ResultRecipient);

impl Recipient {
    /// Reports a failure before the agent was started.
    fn report_failure(&self, code: c_int, status: ExecStatus, reason: &str) {
        self.0.report(0, &ActionResult { exit_reason: reason.into(), ..ActionResult::new(code, status as c_int) });
    }
}

impl Observer for Recipient {
    fn ended(self: Rc<Self>, action: &OwnedAction) {
        self.0.report(0, &ActionResult { exit_reason: action.exit_reason(), ..action.take_result() });
    }
}

/// Starts a resource agent's `meta-data` action in the main loop, which reports the result to `recipient`. If the
/// action cannot be created, reports that at once. Returns a standard code.
fn start_metadata_action(resource: &ResourceInfo, recipient: Rc<Recipient>) -> c_int {
    let ResourceInfo { id, kind, standard, provider } = resource;
    let agent = Agent { standard: standard.as_text(), provider: provider.as_text(), kind: kind.as_text() };

    let Some(action) = agent.metadata_action(id.get().or(kind.get()).into(), OwnedTable::default()) else {
        recipient.report_failure(ocf::UNKNOWN_ERROR, ExecStatus::Error, "Out of memory");
        return libc::ENOMEM;
    };
    if !can_start(&action) {
        recipient.ended(&action);
        return libc::EINVAL;
    }

    if action.start(recipient) { 0 } else { results::legacy_to_rc(results::ERR_GENERIC) }
}

/// Calls `get_metadata_params()` of the connection's function table without parameters.
#[entry(on_panic = EINVAL)]
pub(crate) unsafe extern "C-unwind" fn get_metadata(
    lrmd: Handle<Lrmd>,
    standard: Text,
    provider: Text,
    kind: Text,
    output: Out<OwnedText>,
    options: c_uint,
) -> c_int {
    let connection = lrmd.state();
    let handle = connection.as_ref().map(|connection| &connection.handle);
    let of_table = handle.and_then(|handle| handle.get(|lrmd| lrmd.operations.as_ref()?.get_metadata_params)?);
    let function = of_table.unwrap_or(get_metadata_params);

    let lrmd = handle.map_or(null_mut(), |handle| handle.as_ptr());
    // SAFETY: a backlink is null or leads to a living object; a caller's replacement takes the same arguments
    unsafe { function(Handle::from_ptr(lrmd), standard, provider, kind, output, options, Chain::default()) }
}

/// Gets an agent's meta-data on this host, synchronously, and writes it to `output`. Fence agents do not get `parameters`.
/// Returns 0 or a negative code.
#[entry(on_panic = EINVAL)]
pub(crate) unsafe extern "C-unwind" fn get_metadata_params(
    _lrmd: Handle<Lrmd>,
    standard: Text,
    provider: Text,
    kind: Text,
    output: Out<OwnedText>,
    _options: c_uint,
    parameters: Chain<KeyValue>,
) -> c_int {
    let (Some(class), Some(_), Some(output)) = (standard.get(), kind.get(), output) else { return EINVAL };

    let agent = Agent { standard, provider, kind };
    let metadata = if is_fencing(class) {
        fence_agent_metadata(agent)
    } else {
        resource_agent_metadata(agent, OwnedTable::with_pairs(KeyValue::pairs(parameters.first())))
    };
    metadata.map(|metadata| output.write(metadata)).err().unwrap_or(0)
}

/// Runs an agent for its meta-data. Always calls the callback, either at once or from the main loop. Returns a standard
/// result code.
#[entry(on_panic = libc::EINVAL, exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn lrmd__metadata_async(
    resource: *const ResourceInfo,
    callback: Option<ActionCallback>,
    data: *mut c_void,
) -> c_int {
    let Some(callback) = callback else { return libc::EINVAL };
    // SAFETY: the caller passes `data` for the callback
    let recipient = Recipient(unsafe { ResultRecipient::new(callback, data) });

    // SAFETY: null or a description when the call begins. It is copied, because the callback may free it before this returns.
    let resource = unsafe { resource.as_ref() }.cloned();
    let is_complete = |resource: &ResourceInfo| resource.standard.get().is_some() && resource.kind.get().is_some();
    let Some(resource) = resource.filter(is_complete) else {
        recipient.report_failure(ocf::NOT_CONFIGURED, ExecStatus::ErrorFatal, "Invalid resource specification");
        return libc::EINVAL;
    };

    if resource.standard.get() != Some(STONITH) {
        return start_metadata_action(&resource, Rc::new(recipient));
    }
    // SAFETY: stonith__metadata_async(): `data` is for the callback, as above
    let request =
        || unsafe { foreign::stonith__metadata_async(resource.kind.as_text(), TIMEOUT / 1000, callback, data) };
    call(request).unwrap_or(libc::ECANCELED)
}
