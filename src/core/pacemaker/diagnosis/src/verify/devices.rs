//! Queries the fence devices that a node would use, about each node that it would fence with them.

use super::{
    Query, Reply, Site, agent_timeout,
    messages::{NO_SECRET, explain, without_reply},
    network,
    node::fingerprint,
};
use crate::{
    Certainty, NodeReport,
    readiness::{
        report::Tested,
        subjects::{agent_name, devices, key_of, targets_of},
    },
};
use core_agents::{AgentDescription, targets_in};
use core_cib_model::{options::FENCING_TIMEOUT, values::FenceAction};
use core_fencer::{Agent, Coverage, DeviceQuery};
use core_status::{NodeIndex, RscId};
use std::cell::OnceCell;

/// The exit status of `status` for a node without power.
const IS_OFF: i32 = 2;
/// What the library of fence-agents prints, and what that means. Unlike the output itself, the meaning cannot contain a secret.
const KNOWN_ERRORS: [(&str, &str); 3] = [
    ("Unable to connect/login", "it cannot connect or log in"),
    ("Connection timed out", "the connection timed out"),
    ("Unable to obtain correct plug status", "the plug is unknown"),
];

/// Adds the results for all devices of a node.
pub(super) fn test(site: Site<'_>, coverage: &Coverage, report: &mut NodeReport) {
    let Site { status, node, .. } = site;
    let configured = devices(status);
    for query in coverage.queries(&status[node].name) {
        let targets = targets_of(status, &query);
        let (Some(&rsc), [_, ..]) = (configured.get(query.id()), &targets[..]) else { continue };
        if !query.is_plugin()
            && let Some(content) = site.host.read(&query.metadata().path)
        {
            report.facts.insert(format!("fence agent {}", agent_name(status, rsc)), fingerprint(&content));
        }

        report.first_hops.extend(network::first_hop(site, rsc).map(|hop| (key_of(status, rsc, node, None), hop)));
        let mut device = Device { site, rsc, query, description: AgentDescription::default(), list: OnceCell::new() };
        let whole = device.test_access().err().unwrap_or(Tested::PASSED);
        for target in targets {
            let tested = match whole.certainty {
                Certainty::Broken => whole.clone(),
                _ => device.test_target(target).err().unwrap_or(Tested::PASSED),
            };
            report.results.insert(key_of(status, rsc, node, Some(&status[target].name)), tested);
        }
        report.results.insert(key_of(status, rsc, node, None), whole);
    }
}

/// A fence device under test. The errors of its methods are the results of tests that have not passed.
struct Device<'a> {
    site: Site<'a>,
    rsc: RscId,
    query: DeviceQuery,
    description: AgentDescription,
    /// The output of `list`, once a target has needed it. `None` if that has failed.
    list: OnceCell<Option<String>>,
}

impl Device<'_> {
    fn has_action(&self, wanted: &FenceAction) -> bool {
        self.description.actions.iter().any(|action| action.name == wanted.name())
    }

    fn run(&self, agent: &Agent, action: &FenceAction) -> Result<Reply, Tested> {
        let Site { status, host, .. } = self.site;
        // Some devices allow only one session, and real fencing needs it.
        if host.is_fencing() {
            return Err(Tested::skipped("it was not queried, because the fencer was busy"));
        }

        let input = agent.input(|name| host.secret(&agent.device, name)).map_err(|_| Tested::broken(NO_SECRET))?;
        // A query that needs longer than fencing may take shows that fencing would time out.
        // A longer timeout for the query itself applies, too.
        let options = &status.options;
        let fencing = self.query.timeout(&options.fence_action).unwrap_or(options.all.get(FENCING_TIMEOUT));
        let timeout = agent_timeout(fencing.max(self.query.timeout(action).unwrap_or_default()));
        let query = Query { program: agent.path.clone(), input, timeout, is_fence_agent: true, ..Query::default() };
        host.run(&query).map_err(|cause| without_reply(cause, &query))
    }

    /// Runs an action, and repeats it after a failure as often and as soon as the fencer does.
    fn ask(&self, action: &FenceAction, target: Option<NodeIndex>) -> Result<Reply, Tested> {
        let target = target.map(|node| &self.site.status[node]);
        let agent =
            self.query.run(action, target.map(|node| node.name.as_str()), target.and_then(|node| node.id.parse().ok()));
        let Some(agent) =
            agent.filter(|agent| agent.action() == action.name() || (target.is_none() && agent.action() != "metadata"))
        else {
            return Err(Tested::untested(format!(
                "it was not queried, because its parameters change the action {action}"
            )));
        };

        let mut reply = self.run(&agent, action)?;
        for _ in 1..self.query.attempts(action) {
            if reply.code == 0 {
                break;
            }
            self.site.run_tool("sleep", &["1"]);
            reply = self.run(&agent, action)?;
        }
        Ok(reply)
    }

    fn failure(&self, summary: &str, reply: &Reply) -> Tested {
        let parameters = self.site.status.parameters(self.rsc, Some(self.site.node));
        Tested::broken(match KNOWN_ERRORS.iter().find(|(text, _)| reply.stderr.contains(text)) {
            Some((_, meaning)) => format!("{summary}: {meaning}"),
            None => explain(summary, reply, &parameters, Some(&self.description)),
        })
    }

    /// Tests that the agent is installed and reaches the device.
    fn test_access(&mut self) -> Result<(), Tested> {
        let metadata = self.run(&self.query.metadata(), &FenceAction::of("metadata"))?.stdout;
        self.query.store_metadata(&metadata);
        self.description = AgentDescription::parse(&metadata).unwrap_or_default();

        let action = self.query.action(&self.site.status.options.fence_action);
        if !action.is_fencing() && !self.description.actions.is_empty() && !self.has_action(&action) {
            return Err(Tested::broken("its agent lacks the action in pcmk_reboot_action or pcmk_off_action"));
        }

        let reply = self.ask(&FenceAction::Monitor, None)?;
        if reply.code == 0 { Ok(()) } else { Err(self.failure("the device's monitor fails", &reply)) }
    }

    /// Returns whether the device lists a node or its port. `None` if it gives no list.
    fn is_listed(&self, target: &str) -> Option<bool> {
        let list = self.list.get_or_init(|| {
            let reply = (self.has_action(&FenceAction::List) || self.query.is_plugin())
                .then(|| self.ask(&FenceAction::List, None))?
                .ok()?;
            (reply.code == 0).then_some(reply.stdout)
        });
        let port = self.query.port(target).unwrap_or(target);
        Some(targets_in(list.as_ref()?).iter().any(|name| name == port))
    }

    /// Tests that the device knows a node.
    fn test_target(&self, target: NodeIndex) -> Result<(), Tested> {
        let node = &self.site.status[target];
        let name = &node.name;
        if self.query.needs_list(name) && self.is_listed(name) == Some(false) {
            return Err(Tested::broken(format!("the device does not list {name}")));
        }
        if !self.has_action(&FenceAction::Status) || self.query.is_plugin() {
            return match self.is_listed(name) {
                Some(true) => Ok(()),
                _ => Err(Tested::untested("its agent cannot report the status of a node")),
            };
        }

        let reply = self.ask(&FenceAction::Status, Some(target))?;
        match reply.code {
            0 => Ok(()),
            IS_OFF if node.online && !node.is_unclean() => Err(Tested::broken(format!(
                "the device reports that {name} is off, so it would power off the wrong machine"
            ))),
            IS_OFF => Err(Tested::skipped(format!("{name} was off"))),
            _ => Err(self.failure(&format!("the device cannot report the status of {name}"), &reply)),
        }
    }
}
