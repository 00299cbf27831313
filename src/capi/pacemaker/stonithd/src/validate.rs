//! Validation of a device's parameters by its agent, which this library runs itself, without the fencer.
//!
//! Counterpart: `stonith_api_validate()` and `stonith__rhcs_validate()` (2.1.5).

use crate::action::Action;
use crate::agents::Namespace;
use crate::client::EINVAL;
use crate::metadata::{self, TIMEOUT};
use crate::results::legacy_code_of_agent;
use crate::types::Stonith;
use capi_ffi::pacemaker::{KeyValue, OwnedText, entry, log};
use capi_ffi::{Handle, In, Out, Text, write_optional};
use core_agents::{FenceCall, HOST_ARGUMENT, NO_HOST_ARGUMENT, SECRET, is_pacemaker_parameter};
use core_types::{Change, text::from_vec};
use std::collections::BTreeMap;
use std::ffi::{CStr, c_int};
use std::time::Instant;

const FUNCTION: &CStr = c"stonith_api_validate";
/// The target for agents that require one. Validation does not depend on it.
const TARGET: &str = "node1";

/// The result of a validation.
#[derive(Default)]
struct Validation {
    /// 0 or a negative code.
    code: c_int,
    stdout: OwnedText,
    stderr: OwnedText,
}

impl Validation {
    /// Returns a failure without output.
    fn failed(code: c_int) -> Validation {
        Validation { code, ..Validation::default() }
    }
}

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
fn run_validate_all(agent: &str, device: &BTreeMap<String, String>, timeout: c_int) -> Validation {
    let begin = Instant::now();
    let is_guessed = !pacemaker_client::nearest_release().has(Change::NoDefaultHostArgument);
    let default = if is_guessed { "port" } else { NO_HOST_ARGUMENT };
    let host_argument = if device.contains_key(HOST_ARGUMENT) {
        default
    } else {
        match metadata::program_metadata(agent, timeout).map(|metadata| metadata::describe(&metadata)) {
            Ok(known) if known.has_parameter(known.host_argument()) => known.host_argument(),
            Err(code) if code == -libc::ETIME => return Validation::failed(code),
            _ => default,
        }
    };
    let passed = c_int::try_from(begin.elapsed().as_secs()).unwrap_or(c_int::MAX);
    if passed >= timeout {
        return Validation::failed(-libc::ETIME);
    }
    let action = FenceCall { agent, action: "validate-all", target: Some(TARGET), node_id: None, host_argument };
    let parameters = action.parameters(device, &BTreeMap::new(), &BTreeMap::new());

    let result = Action::new(agent, "validate-all", parameters, timeout - passed).run();
    Validation { code: legacy_code_of_agent(&result), stdout: result.stdout, stderr: result.stderr }
}

/// Validates a device's parameters with its agent on this host, synchronously. The caller frees both outputs.
/// Returns 0 or a negative code, such as `-EOPNOTSUPP` for a Linux-HA plugin.
#[entry(on_panic = EINVAL)]
pub(crate) unsafe extern "C-unwind" fn validate(
    _st: Handle<Stonith>,
    _options: c_int,
    resource: Text,
    namespace: Text,
    agent: Text,
    params: In<KeyValue>,
    timeout: c_int,
    output: Out<OwnedText>,
    error_output: Out<OwnedText>,
) -> c_int {
    let Some(agent) = agent.decoded() else { return EINVAL };
    let given = KeyValue::pairs(params).map(|(name, value)| (name.into_owned(), value.into_owned()));
    let mut device: BTreeMap<String, String> = given.collect();
    device.retain(|name, _| name == HOST_ARGUMENT || !is_pacemaker_parameter(name));
    if let Some(resource) = resource.decoded() {
        insert_secrets(&resource, &mut device);
    }

    let namespace = Namespace::for_running(&agent, namespace.decoded().as_deref());
    let validation = match namespace {
        Namespace::Program => run_validate_all(&agent, &device, if timeout > 0 { timeout } else { TIMEOUT }),
        Namespace::Plugin => {
            log!(Error, FUNCTION, "Cannot validate Linux-HA fence agents");
            Validation::failed(-libc::EOPNOTSUPP)
        }
        _ => {
            let (code, reason) = if namespace == Namespace::Invalid {
                (-libc::ENOENT, format!("Agent {agent} not found"))
            } else {
                (-libc::EOPNOTSUPP, format!("Agent {agent} does not support validation"))
            };
            log!(Error, FUNCTION, "{reason}");
            Validation { stderr: reason.as_str().into(), ..Validation::failed(code) }
        }
    };

    write_optional(output, validation.stdout);
    write_optional(error_output, validation.stderr);
    validation.code
}
