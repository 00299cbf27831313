//! A fence device: what it can do, which nodes it can fence, and what other fencers learn about it.

mod delays;
mod metadata;
mod parameters;
mod targets;

use core_agents::{NO_HOST_ARGUMENT, targets_in};
use core_cib_model::values::{FenceAction, NodeName};
pub(crate) use delays::Delays;
pub(crate) use metadata::Features;
pub use parameters::is_readable;
pub(crate) use parameters::{ACTION_LIMIT, DELAY_BASE, HOST_LIST, HostCheck, Parameters, action_with_timeout};

use crate::Action;
use core_messages::fencer::{ActionSettings, Device as Definition, Offer, Supports};
use core_types::{Change, Level, LogLine, Release};
use parameters::{HOST_CHECK, HOST_MAP};
use std::{collections::BTreeSet, time::Duration};
use targets::has_name;

/// Time for which a list of targets from an agent is used.
const LIST_AGE_MAX: Duration = Duration::from_secs(60);

/// What a node is asked to do with a device.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Task<'a> {
    /// `off`, `reboot` or `on`.
    pub(crate) action: &'a FenceAction,
    /// Name of the node to fence.
    pub(crate) target: &'a str,
    /// Name of this node.
    pub(crate) local_node: &'a NodeName,
    /// Whether the target may fence itself.
    pub(crate) allows_self: bool,
}

/// Whether a device can fence a node, with the reason for the log.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Answer {
    /// It can.
    Yes(String),
    /// It cannot.
    No(String),
    /// Only its agent knows: run this action, `list` or `status`.
    Ask(FenceAction),
}

/// A fence device.
#[derive(Clone, Debug)]
pub(crate) struct Device {
    /// Its definition. The parameters are in [`Device::parameters`].
    pub(crate) definition: Definition,
    /// Its parameters.
    pub(crate) parameters: Parameters,
    /// What its agent can do.
    pub(crate) features: Features,
    release: Release,
    /// Names in `pcmk_host_list`.
    targets: Vec<NodeName>,
    /// Nodes and ports in `pcmk_host_map`.
    ports: Vec<(NodeName, String)>,
    /// Names that the agent listed, and when.
    listed: Option<(Duration, Vec<NodeName>)>,
    /// Whether the agent's action `list` failed and never worked.
    has_no_list: bool,
    /// Whether it is in the CIB, and this node may use it.
    pub(crate) is_in_cib: bool,
    /// Whether a client added it.
    pub(crate) is_started: bool,
    /// Whether the device was reached.
    pub(crate) is_verified: bool,
}

impl Device {
    /// Creates a device that is not registered yet and has no metadata. Adds warnings about its parameters to `lines`.
    pub(crate) fn new(mut definition: Definition, release: Release, lines: &mut Vec<LogLine>) -> Device {
        let all = std::mem::take(&mut definition.parameters);
        let parameters = Parameters::new(all, &definition.id, release, lines);
        Device {
            release,
            targets: parameters.get(HOST_LIST).unwrap_or_default(),
            ports: parameters.get(HOST_MAP).unwrap_or_default(),
            definition,
            parameters,
            features: Features::default(),
            listed: None,
            has_no_list: false,
            is_in_cib: false,
            is_started: false,
            is_verified: false,
        }
    }

    /// Returns whether the agent gets the id of its target.
    pub(crate) fn wants_node_id(&self) -> bool {
        self.features.takes_node_id
            && self.parameters.text("nodeid").is_none()
            && !self.release.has(Change::NoNodeIdForAgents)
    }

    /// Returns the agent's parameter for the target, unless `pcmk_host_argument` names another one. Without metadata, it is
    /// `port` in all releases, so that `pcmk_host_map` still applies.
    pub(crate) fn default_host_argument(&self) -> &'static str {
        match self.features.supports {
            supports if supports.contains(Supports::PORT) => "port",
            supports if supports.contains(Supports::PLUG) => "plug",
            _ if self.features.is_known && self.release.has(Change::NoDefaultHostArgument) => NO_HOST_ARGUMENT,
            _ => "port",
        }
    }

    /// Returns whether both have the same agent, `provides` and parameters. Ignores meta-attributes and the feature
    /// set.
    pub(crate) fn is_same(&self, other: &Device) -> bool {
        let relevant = |device: &Device| {
            let all = device.parameters.all().clone().into_iter();
            all.filter(|(name, _)| !name.starts_with("CRM_meta") && name != "crm_feature_set").collect::<Vec<_>>()
        };
        let (one, two) = (&self.definition, &other.definition);
        one.agent == two.agent && one.provides == two.provides && relevant(self) == relevant(other)
    }

    /// Returns a warning for each option that has different values under its old and its new name. In the reference,
    /// either one may count.
    pub(crate) fn conflicts(&self) -> impl Iterator<Item = Action> {
        let differs = |(old, new): &(&String, &String)| {
            self.parameters.text(old).zip(self.parameters.text(new)).is_some_and(|(old, new)| old != new)
        };
        self.features.old_names.iter().filter(differs).map(|(old, new)| {
            let text = format!("Ignoring parameter '{old}' of {} because '{new}' is set, too", self.definition.id);
            Action::Log(LogLine::new(Level::Warning, "build_device_from_xml", text))
        })
    }

    /// Returns the port of a node in `pcmk_host_map`. The last entry for the node counts.
    pub(crate) fn port(&self, target: &str) -> Option<&str> {
        let mut ports = self.ports.iter().rev();
        ports.find(|(name, _)| name == target).map(|(_, port)| port.as_str())
    }

    /// Returns whether fencing one of the cluster's `nodes` would switch another one. A target without an entry in `pcmk_host_map`
    /// is its own port, and the map may give that port to another node.
    pub(crate) fn would_hit_other_node(&self, target: &str, nodes: &BTreeSet<NodeName>) -> bool {
        let is_taken = self.ports.iter().any(|(name, port)| port.eq_ignore_ascii_case(target) && nodes.contains(name));
        is_taken && self.port(target).is_none() && nodes.contains(&NodeName::from(target))
    }

    /// Returns whether an action must run on this device even if another one succeeds. Only `on` can be required, for
    /// unfencing.
    pub(crate) fn is_required(&self, action: &FenceAction) -> bool {
        let provides = self.definition.provides.as_deref();
        *action == FenceAction::On
            && (self.features.unfences || provides.is_some_and(|word| word.eq_ignore_ascii_case("unfencing")))
    }

    /// Returns the action that the agent runs: `off` if it cannot `reboot`.
    pub(crate) fn supported_action<'a>(&self, action: &'a FenceAction) -> &'a FenceAction {
        let can_reboot = self.features.supports.contains(Supports::REBOOT);
        if *action == FenceAction::Reboot && !can_reboot { &FenceAction::Off } else { action }
    }

    /// Returns `pcmk_<action>_timeout` for the action that the agent really runs; `None` if it has none.
    pub(crate) fn timeout(&self, action: &FenceAction) -> Option<Duration> {
        self.parameters.timeout(self.supported_action(action))
    }

    /// Returns the delays before an action on `target`. Only fencing has any.
    pub(crate) fn delays(&self, action: &FenceAction, target: Option<&str>) -> Delays {
        if action.is_fencing() { self.parameters.delays(target) } else { Delays::default() }
    }

    /// Returns whether this node may run an action (`localhost_is_eligible()`).
    fn may_run(&self, task: Task<'_>) -> bool {
        let is_own = task.local_node == task.target;
        let only_on_target = self.features.on_target.contains(task.action);
        if only_on_target { is_own } else { !is_own || task.allows_self }
    }

    /// Returns whether this node may run an action, or `off` or `on` in place of `reboot`. The target is off when it is to be
    /// turned on, so that it can never do so itself.
    fn may_run_any(&self, task: Task<'_>) -> bool {
        self.may_run(task)
            || *task.action == FenceAction::Reboot
                && (self.may_run(Task { action: &FenceAction::Off, ..task })
                    || self.may_run(Task { action: &FenceAction::On, allows_self: false, ..task }))
    }

    /// Returns how to find out which nodes the device can fence, or why that is not possible.
    fn host_check(&self) -> Result<HostCheck, String> {
        let supports = self.features.supports;
        match self.parameters.get(HOST_CHECK) {
            Some(configured) => configured,
            None if self.has_no_list => Ok(HostCheck::Status),
            None if [HOST_LIST.name, HOST_MAP.name].iter().any(|name| self.parameters.text(name).is_some()) => {
                Ok(HostCheck::StaticList)
            }
            None if supports.contains(Supports::LIST) => Ok(HostCheck::DynamicList),
            None if supports.contains(Supports::STATUS) => Ok(HostCheck::Status),
            None => Ok(HostCheck::None),
        }
    }

    /// Returns whether this node can fence a target with the device (`can_fence_host_with_device()`).
    pub(crate) fn can_fence(&self, task: Task<'_>, now: Duration) -> Answer {
        if *task.action == FenceAction::On && !self.features.supports.contains(Supports::ON) {
            return Answer::No("Agent does not support 'on'".to_owned());
        }
        if !self.may_run_any(task) {
            return Answer::No("This node is not allowed to execute action".to_owned());
        }
        let (check, is_listed) = match self.host_check() {
            Err(reason) => return Answer::No(reason),
            Ok(HostCheck::Status) => return Answer::Ask(FenceAction::Status),
            Ok(HostCheck::DynamicList) => match &self.listed {
                Some((since, names)) if *since + LIST_AGE_MAX >= now && !names.is_empty() => {
                    (HostCheck::DynamicList, self.is_listed_by_agent(task.target))
                }
                _ => return Answer::Ask(FenceAction::List),
            },
            Ok(HostCheck::StaticList) => {
                let is_port = self.ports.iter().any(|(_, port)| port.eq_ignore_ascii_case(task.target));
                let is_listed = has_name(&self.targets, task.target) || self.port(task.target).is_some() || is_port;
                (HostCheck::StaticList, is_listed)
            }
            Ok(HostCheck::None) => (HostCheck::None, true),
        };
        let reason = check.name().to_owned();
        if is_listed { Answer::Yes(reason) } else { Answer::No(reason) }
    }

    /// Returns whether the agent listed a node or its port.
    pub(crate) fn is_listed_by_agent(&self, target: &str) -> bool {
        let name = self.port(target).unwrap_or(target);
        self.listed.as_ref().is_some_and(|(_, names)| has_name(names, name))
    }

    /// Returns whether the agent ever listed its targets.
    pub(crate) fn has_list(&self) -> bool {
        self.listed.is_some()
    }

    /// Stores the output of the agent's action `list`.
    pub(crate) fn store_list(&mut self, output: &str, now: Duration) {
        self.listed = Some((now, targets_in(output)));
    }

    /// Uses the agent's action `status` from now on, because `list` never worked. Returns false if the configuration wants the
    /// list.
    pub(crate) fn fall_back_to_status(&mut self) -> bool {
        self.has_no_list = self.parameters.get(HOST_CHECK).is_none();
        self.has_no_list
    }

    /// Returns the timeout and delays of an action on this device, whether it is required, and whether this node must
    /// not run it.
    fn limits(&self, task: Task<'_>) -> ActionSettings {
        let Delays { base, max } = self.delays(task.action, Some(task.target));
        ActionSettings {
            required: self.is_required(task.action),
            disallowed: !self.may_run(task),
            ..ActionSettings::with_times(self.timeout(task.action), base, max.unwrap_or_default())
        }
    }

    /// Describes the device for the answer to a query: with its limits if there is a task. Upstream adds the
    /// parameters otherwise, which no library reads, and which ACLs may deny to the client.
    pub(crate) fn offer(&self, task: Option<Task<'_>>) -> Offer {
        let reboot = task.filter(|task| *task.action == FenceAction::Reboot);
        let limits = task.map(|task| {
            let limits = self.limits(Task { action: self.supported_action(task.action), ..task });
            ActionSettings { disallowed: limits.disallowed && reboot.is_some(), ..limits }
        });
        let off = |task| self.limits(Task { action: &FenceAction::Off, ..task });
        let on = |task| self.limits(Task { action: &FenceAction::On, allows_self: false, ..task });
        Offer {
            id: self.definition.id.clone(),
            agent: self.definition.agent.clone(),
            namespace: self.definition.namespace.clone(),
            verified: self.is_verified,
            supports: self.features.supports,
            limits: limits.unwrap_or_default(),
            phases: reboot.map(|task| [off(task), on(task)]),
            parameters: None,
        }
    }
}

#[cfg(test)]
pub(crate) mod testing {
    use super::*;

    /// Creates a device.
    pub(crate) fn device(agent: &str, parameters: &[(&str, &str)]) -> Device {
        device_in(Release::OLDEST, agent, parameters)
    }

    /// Creates a device for a fencer that behaves as `release`.
    pub(crate) fn device_in(release: Release, agent: &str, parameters: &[(&str, &str)]) -> Device {
        let parameters = parameters.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned())).collect();
        let definition =
            Definition { id: "d".to_owned(), agent: agent.to_owned(), parameters, ..Definition::default() };
        let mut device = Device::new(definition, release, &mut Vec::new());
        device.features.is_known = true;
        device
    }
}

#[cfg(test)]
mod tests;
