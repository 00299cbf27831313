//! Generates the meta-data of classes whose agents have no action for it.

use crate::agents::AGENTS;
use crate::results;
use crate::types::Op;
use capi_ffi::pacemaker::log;
use core_agents::{Class, ExecStatus, Outcome, ocf};
use std::ffi::{CStr, OsStr};

const FUNCTION: &CStr = c"execute_metadata_action";

/// Generates the meta-data and returns whether that succeeded, or returns `None` if the agent has to be run. As in the reference,
/// generated meta-data does not set an exit status.
pub(crate) fn generate(op: &Op) -> Option<bool> {
    let refused = |status, reason: &str, text: String| {
        log!(Info, FUNCTION, "{text}");
        results::set(op, &Outcome::with_reason(ocf::UNKNOWN_ERROR, status, reason));
        Some(false)
    };
    let Some(agent) = op.agent.text() else {
        let text = "Meta-data requested without specifying agent".to_owned();
        return refused(ExecStatus::ErrorFatal, "Agent not specified", text);
    };
    let class = match op.class() {
        Class::Program => {
            let text = format!("Meta-data requested for agent {agent} without specifying class");
            return refused(ExecStatus::ErrorFatal, "Agent standard not specified", text);
        }
        Class::Service => match AGENTS.service_class(&agent) {
            Some(class) => class,
            None => {
                let text = format!("Meta-data requested for {agent}, but could not determine class");
                return refused(ExecStatus::ErrorHard, "Agent standard could not be determined", text);
            }
        },
        class => class,
    };
    let generated = match class {
        Class::Lsb => sys_agents::script_metadata(&agent, pacemaker_client::nearest_release()).map(String::into_bytes),
        Class::Nagios => sys_agents::nagios_metadata(OsStr::new(&agent)),
        _ => return None,
    };
    Some(generated.map(|text| op.stdout_data.set(&text)).is_ok())
}
