//! Validation of a device's parameters by its agent, which this library runs itself, without the fencer.
//!
//! Counterpart: `stonith_api_validate()` and `stonith__rhcs_validate()` (2.1.5).

use crate::action::Action;
use crate::agents::Namespace;
use crate::client::EINVAL;
use crate::lists::pairs;
use crate::metadata::{self, TIMEOUT};
use crate::results::legacy_code_of_agent;
use crate::types::Stonith;
use capi_ffi::pacemaker::{KeyValue, entry, free, log, malloc_text, text};
use capi_ffi::set;
use core_agents::{FenceAction, HOST_ARGUMENT, NO_HOST_ARGUMENT, SECRET, is_pacemaker_parameter};
use core_types::{Change, text::from_vec};
use std::collections::BTreeMap;
use std::ffi::{CStr, c_char, c_int};
use std::ptr::null_mut;
use std::time::Instant;

const FUNCTION: &CStr = c"stonith_api_validate";
/// The target for agents that require one. Validation does not depend on it.
const TARGET: &str = "node1";

/// Replaces placeholders by the secrets of a resource. A missing secret is logged.
fn insert_secrets(resource: &str, parameters: &mut BTreeMap<String, String>) {
    for (name, value) in parameters.iter_mut().filter(|(_, value)| *value == SECRET) {
        match sys_agents::secret(resource, name, pacemaker_client::nearest_release()) {
            Ok(secret) => *value = from_vec(secret),
            Err(error) => {
                log!(Warning, FUNCTION, "Could not read secret parameter {name} of {resource}: {error:?}");
            }
        }
    }
}

/// Runs a fence agent's `validate-all` action, usually after its `metadata` action; `timeout` covers both, in seconds.
/// Returns 0 or a negative code, and standard output and standard error, which the caller frees.
fn run_validate_all(agent: &str, device: &BTreeMap<String, String>, timeout: c_int) -> (c_int, [*mut c_char; 2]) {
    let begin = Instant::now();
    let is_guessed = !pacemaker_client::nearest_release().has(Change::NoDefaultHostArgument);
    let default = if is_guessed { "port" } else { NO_HOST_ARGUMENT };
    let host_argument = if device.contains_key(HOST_ARGUMENT) {
        default
    } else {
        match metadata::program_metadata(agent, timeout).map(|metadata| metadata::describe(&metadata)) {
            Ok(known) if known.has_parameter(known.host_argument()) => known.host_argument(),
            Err(code) if code == -libc::ETIME => return (code, [null_mut(); 2]),
            _ => default,
        }
    };
    let passed = c_int::try_from(begin.elapsed().as_secs()).unwrap_or(c_int::MAX);
    if passed >= timeout {
        return (-libc::ETIME, [null_mut(); 2]);
    }
    let action = FenceAction { agent, action: "validate-all", target: Some(TARGET), node_id: None, host_argument };
    let parameters = action.parameters(device, &BTreeMap::new(), &BTreeMap::new());
    let mut action = Action::new(agent, "validate-all", parameters, timeout - passed);
    action.run();
    // SAFETY: the action's own result
    (unsafe { legacy_code_of_agent(action.result()) }, action.take_output())
}

/// Validates a device's parameters with its agent on this host, synchronously. The caller frees both outputs.
/// Returns 0 or a negative code, such as `-EOPNOTSUPP` for a Linux-HA plugin.
///
/// # Safety
/// The texts are null or strings; `params` is null or a list. `output` and `error_output` are null or valid for a write.
#[entry(on_panic = EINVAL)]
pub(crate) unsafe extern "C-unwind" fn validate(
    _st: *mut Stonith,
    _options: c_int,
    resource: *const c_char,
    namespace: *const c_char,
    agent: *const c_char,
    params: *const KeyValue,
    timeout: c_int,
    output: *mut *mut c_char,
    error_output: *mut *mut c_char,
) -> c_int {
    // SAFETY: the caller's contract, passed on
    let [resource, namespace, agent] = [resource, namespace, agent].map(|each| unsafe { text(each) });
    let Some(agent) = agent else { return EINVAL };
    // SAFETY: the same
    let given = unsafe { pairs(params) };
    let mut device: BTreeMap<String, String> = given.filter_map(|(name, value)| Some((name?, value?))).collect();
    device.retain(|name, _| name == HOST_ARGUMENT || !is_pacemaker_parameter(name));
    if let Some(resource) = resource {
        insert_secrets(&resource, &mut device);
    }
    let namespace = Namespace::for_running(&agent, namespace.as_deref());
    let (code, texts) = match namespace {
        Namespace::Program => run_validate_all(&agent, &device, if timeout > 0 { timeout } else { TIMEOUT }),
        Namespace::Plugin => {
            log!(Error, FUNCTION, "Cannot validate Linux-HA fence agents");
            (-libc::EOPNOTSUPP, [null_mut(); 2])
        }
        _ => {
            let (code, reason) = if namespace == Namespace::Invalid {
                (-libc::ENOENT, format!("Agent {agent} not found"))
            } else {
                (-libc::EOPNOTSUPP, format!("Agent {agent} does not support validation"))
            };
            log!(Error, FUNCTION, "{reason}");
            (code, [null_mut(), malloc_text(&reason)])
        }
    };
    for (place, text) in [output, error_output].into_iter().zip(texts) {
        // SAFETY: null or valid for a write, by the caller's contract; a text that nothing else owns
        unsafe { if place.is_null() { free(text) } else { set(place, text) } };
    }
    code
}
