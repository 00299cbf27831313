//! Turns the output of agents into reasons that every local user may read.

use super::{AGENT_TIMEOUT_MAX, NoReply, Query, Reply};
use crate::readiness::report::Tested;
use core_agents::{AgentDescription, reason_in};
use core_secrets::{mask, may_hold_secret};
use std::collections::BTreeMap;

/// The reason for a secret that the node lacks.
pub(super) const NO_SECRET: &str = "a secret of cibsecret is missing or damaged";
/// The reason for a failure that the sandbox can have caused.
pub(super) const CONFINED: &str =
    "its validation needs a daemon, a device, a privilege or space that the sandbox withholds";

/// Returns the result for an agent that has not answered.
pub(super) fn without_reply(cause: NoReply, query: &Query) -> Tested {
    let agent = query.program.rsplit('/').next().unwrap_or_default();
    match cause {
        NoReply::Missing => Tested::broken(format!("the agent {agent} is not installed")),
        NoReply::NotExecutable => Tested::broken(format!("the agent {agent} cannot be executed")),
        NoReply::Timeout if query.timeout == AGENT_TIMEOUT_MAX => {
            Tested::skipped(format!("the agent {agent} takes longer than verify waits"))
        }
        NoReply::Timeout => Tested::broken(format!("the agent {agent} timed out after {} s", query.timeout.as_secs())),
        NoReply::NoSandbox => Tested::untested("it was not validated, because this host cannot provide a sandbox"),
        NoReply::Refused => Tested::untested(CONFINED),
        NoReply::NotStarted => Tested::skipped("verify ran out of time or processes"),
    }
}

/// Returns why an agent says that it has failed: its exit reason, its last logged error, or its last line.
pub(super) fn complaint(reply: &Reply) -> &str {
    // Linux-HA plugins mention logd whenever they log.
    let lines = || reply.stderr.lines().rev().filter(|line| !["", "logd is not running"].contains(&line.trim()));
    let logged =
        || lines().filter_map(|line| Some(line.split_once("ERROR: ")?.1)).find(|text| !text.contains("for usage"));
    reason_in(&reply.stderr).or_else(logged).or_else(|| lines().next()).unwrap_or_default().trim()
}

/// Returns the module or library that Python, Perl or the dynamic linker has not found. Unlike other output, that is no secret.
fn missing_module(stderr: &str) -> Option<&str> {
    let leads = ["No module named '", "Can't locate ", "error while loading shared libraries: "];
    let (_, rest) = leads.iter().find_map(|lead| stderr.split_once(lead))?;
    let (name, end) = rest.split_at(rest.find(['\'', ' ', ':'])?);
    ["'", " in @INC", ": cannot open"].iter().any(|own| end.starts_with(own)).then_some(name)
}

/// Returns `summary` with the agent's complaint, in which the names of parameters replace their values.
///
/// An agent that has got a secret is never quoted, because it could print the secret in any encoding.
pub(super) fn explain(
    summary: &str,
    reply: &Reply,
    parameters: &BTreeMap<String, String>,
    description: Option<&AgentDescription>,
) -> String {
    if let Some(module) = missing_module(&reply.stderr) {
        return format!("{summary}: the agent needs {module}, which is not installed");
    }

    let mut declared = description.into_iter().flat_map(|description| &description.parameters);
    let has_secret = parameters.iter().any(|(name, value)| may_hold_secret(name, value))
        || declared.any(|parameter| parameter.is_private && parameters.contains_key(&parameter.name));
    let text = complaint(reply);

    // The agent can also have read a secret from a file.
    if has_secret || text.is_empty() || may_hold_secret("", text) {
        return summary.to_owned();
    }
    let parameters = parameters.iter().map(|(name, value)| (name.as_str(), value.as_str()));
    format!("{summary}: {}", mask(text.trim_end_matches(['.', '!']), parameters))
}
