//! Reads the metadata of agents. Each agent runs once for that, and again if it fails.

use super::Delegate;
use crate::action::{Action, AgentExit, RunId};
use crate::agent::{Agent, base_name};
use crate::device::{Device, Features};
use core_cib_model::values::FenceAction;
use core_types::{Level, Now};
use std::time::Duration;

/// Time limit for an agent's answer.
const TIMEOUT: Duration = Duration::from_secs(10);
/// Delay before an agent is asked again after its first failure. Each further failure doubles it, up to the maximum.
const RETRY_DELAY: Duration = Duration::from_secs(10);
const RETRY_DELAY_MAX: Duration = Duration::from_secs(160);
const FUNCTION: &str = "get_agent_metadata";

/// What is known about an agent.
#[derive(Clone, Debug)]
pub(super) enum Metadata {
    /// It was asked.
    Running {
        run: RunId,
        /// When it is killed.
        limit: Duration,
        /// Delay before the next attempt if this one fails. `None` for the first attempt, on which requests wait.
        delay: Option<Duration>,
    },
    /// It failed, and is asked again.
    Failed { at: Duration, delay: Duration },
    /// Its answer.
    Known(Features),
}

impl Metadata {
    /// Returns when the running agent is killed, or when the failed one runs again.
    pub(super) fn next_timer(&self) -> Option<Duration> {
        match self {
            Metadata::Running { limit, .. } => Some(*limit),
            Metadata::Failed { at, .. } => Some(*at),
            Metadata::Known(_) => None,
        }
    }
}

impl Delegate {
    /// Returns what an agent supports; nothing until its metadata is known. Requests the metadata of a new agent.
    pub(super) fn features_of(&mut self, agent: &str, now: Now) -> Features {
        match self.agents.get(agent) {
            Some(Metadata::Known(features)) => return features.clone(),
            Some(_) => {}
            None => self.request_metadata(agent, None, now),
        }
        Features::default()
    }

    /// Runs an agent's action `metadata`. `delay` is the time until the next attempt if this one fails; `None` for the
    /// first attempt.
    fn request_metadata(&mut self, agent: &str, delay: Option<Duration>, now: Now) {
        let run = RunId(self.next_id());
        let limit = now.monotonic + TIMEOUT;
        self.agents.insert(agent.to_owned(), Metadata::Running { run, limit, delay });
        self.output.push(Action::Run(run, Agent::without_device(agent, "metadata")));
    }

    /// Returns the agent whose metadata a process prints.
    pub(super) fn agent_of(&self, process: RunId) -> Option<String> {
        let is_it = |metadata: &Metadata| matches!(metadata, Metadata::Running { run, .. } if *run == process);
        self.agents.iter().find(|(_, metadata)| is_it(metadata)).map(|(agent, _)| agent.clone())
    }

    /// Handles the end of an agent that was asked for its metadata.
    pub(super) fn metadata_ended(&mut self, agent: &str, ending: AgentExit, now: Now) {
        let answer = match ending.exit {
            Ok(exit) if exit.code == Some(0) => Features::of(&exit.stdout),
            Ok(exit) => Err(match (exit.code, exit.signal) {
                (Some(code), _) => format!("it exited with status {code}"),
                (None, signal) => {
                    format!("it was ended by signal {}", signal.map_or_else(String::new, |(_, name)| name))
                }
            }),
            Err(error) => Err(error.reason().to_owned()),
        };
        self.store_metadata(agent, answer, now);
    }

    /// Stores an agent's metadata in its devices, or schedules another attempt. Then handles all requests again that
    /// waited for metadata.
    fn store_metadata(&mut self, agent: &str, answer: Result<Features, String>, now: Now) {
        match answer {
            Ok(features) => {
                for device in self.devices.values_mut().filter(|device| device.definition.agent == agent) {
                    device.features = features.clone();
                    self.output.extend(device.conflicts());
                }
                self.agents.insert(agent.to_owned(), Metadata::Known(features));
                self.log_requirements(agent);
            }
            Err(reason) => {
                let text = format!("Could not retrieve metadata for fencing agent {agent}: {reason}");
                self.output.log(Level::Error, FUNCTION, text);
                let delay = match self.agents.get(agent) {
                    Some(Metadata::Running { delay: Some(delay), .. }) => *delay,
                    _ => RETRY_DELAY,
                };
                self.agents.insert(agent.to_owned(), Metadata::Failed { at: now.monotonic + delay, delay });
            }
        }
        for context in std::mem::take(&mut self.held) {
            self.handle_request(context, now);
        }
    }

    /// Logs which devices of an agent require unfencing, and which actions must run on the target.
    fn log_requirements(&mut self, agent: &str) {
        let of_agent = self.devices.values().filter(|device| device.definition.agent == agent);
        let mut lines = Vec::new();
        for device in of_agent {
            let id = &device.definition.id;
            if device.is_required(&FenceAction::On) {
                lines.push(format!("Fencing device '{id}' requires unfencing"));
            }
            if !device.features.on_target.is_empty() {
                let actions: Vec<&str> = device.features.on_target.iter().map(FenceAction::name).collect();
                let actions = actions.join(" ");
                lines.push(format!("Fencing device '{id}' requires actions ({actions}) to be executed on target"));
            }
        }
        lines.into_iter().for_each(|text| self.output.log(Level::Info, "build_device_from_xml", text));
    }

    /// Returns whether the first attempt to read the metadata of a device's agent is still running. Requests wait only
    /// for that one.
    pub(super) fn awaits_metadata(&self, device: &Device) -> bool {
        let metadata = self.agents.get(base_name(&device.definition.agent));
        matches!(metadata, Some(Metadata::Running { delay: None, .. }))
    }

    /// Kills agents that take too long to print their metadata. Runs failed ones again when due, unless no device uses
    /// them.
    pub(super) fn tick_metadata(&mut self, now: Now) {
        let is_due = |metadata: &Metadata| metadata.next_timer().is_some_and(|at| at <= now.monotonic);
        let due: Vec<String> =
            self.agents.iter().filter(|(_, metadata)| is_due(metadata)).map(|(agent, _)| agent.clone()).collect();
        for agent in due {
            match self.agents.get_mut(&agent) {
                Some(Metadata::Running { run, .. }) => {
                    // requests do not wait for its end, which may never come
                    self.output.push(Action::Kill(*run));
                    self.store_metadata(&agent, Err("it did not answer in time".to_owned()), now);
                }
                Some(Metadata::Failed { delay, .. }) => {
                    let next = (*delay * 2).min(RETRY_DELAY_MAX);
                    if self.devices.values().any(|device| device.definition.agent == agent) {
                        self.request_metadata(&agent, Some(next), now);
                    } else {
                        self.agents.remove(&agent);
                    }
                }
                Some(Metadata::Known(_)) | None => {}
            }
        }
    }
}
