//! Agents: their classes, the command for an action on a resource, and the interpretation of its result.
//!
//! Replaces the parts of `lib/services` that concern a single action (`services_ocf.c`, `services_lsb.c`, `services_nagios.c`,
//! `systemd.c`, results in `services_linux.c`; 2.1.5) and its queues of actions (`services.c`). The executor (`core_executor`)
//! and `libcrmservice` share this crate. They run the actions and report the results.
#![forbid(unsafe_code)]

mod agent;
mod class;
mod codes;
mod description;
mod ended;
mod fence;
mod fence_metadata;
pub mod log;
mod metadata;
mod name;
mod operation;
mod outcome;
mod plugin;
mod process;
mod queues;
mod secret;
mod units;
mod watch;

pub use agent::{Agent, Backend, Invocation, missing, ocf_variable, ocf_variables, path};
pub use class::Class;
pub use codes::{lsb, nagios, ocf};
pub use description::{AgentAction, AgentDescription, AgentParameter, MetadataError};
pub use ended::Ended;
pub use fence::{
    FENCE_PREFIX, FENCER_LOST, FenceCall, HOST_ARGUMENT, NO_HOST_ARGUMENT, PLUGIN_AGENT, is_pacemaker_parameter,
    targets_in,
};
pub use fence_metadata::complete_fence_metadata;
pub use metadata::{plugin_metadata, script_metadata, unit_metadata};
pub use name::AgentName;
pub use operation::{has_failed, is_impossible, is_probe, records_parameters, split_operation_key};
pub use outcome::{ExecStatus, Outcome, REASON_PREFIX, output_lines, reason_in};
pub use plugin::plugin_arguments;
pub use process::{NOT_RUN, ProcessExit, StartError};
pub use queues::ActionQueues;
pub use secret::{
    NO_SECRETS, SECRET, SecretEnvironment, is_signed, missing_secrets_text, runs_without_secrets, secret_in,
    stop_without_secrets_text,
};
pub use units::{
    Override, UnitAction, UnitAnswer, UnitCall, UnitStep, unit_agents, unit_exists, unit_file, unit_job_outcome,
    unit_override, unit_state_outcome,
};
pub use watch::MonitorOnExit;
