//! The half of the fencer that has fence devices and runs their agents, for clients and for the fencers of other nodes.
//!
//! Replaces the parts of `fenced_commands.c` (2.1.5) that are about devices. A device runs one action at a time, unless it allows
//! more. Requests that depend on what an agent can do wait until its metadata is known.

mod command;
mod job;
mod metadata;
mod register;
mod requests;
mod result;
mod search;
mod watchdog;

use crate::Output;
use crate::action::{Action, AgentExit, RunId};
use crate::device::Device;
use crate::nodes::Nodes;
use command::Command;
use core_cib_model::values::{FenceAction, NodeName};
use core_messages::departure::Safeguards;
use core_types::{Now, Release};
use core_xml::Document;
use metadata::Metadata;
use search::Search;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

/// A request and where it came from.
#[derive(Clone, Debug)]
struct RequestContext {
    request: Document,
    /// Name of the node whose fencer sent it, or `None` for a client of this node.
    peer: Option<NodeName>,
}

/// The devices of this node and everything that runs or waits there.
#[derive(Clone, Debug)]
pub(crate) struct Delegate {
    local_node: NodeName,
    /// Whether there are no other fencers, so that clients' requests are carried out at once.
    is_alone: bool,
    release: Release,
    devices: BTreeMap<String, Device>,
    /// What is known about agents, by their names.
    agents: BTreeMap<String, Metadata>,
    /// Actions in the order in which they were queued.
    commands: BTreeMap<RunId, Command>,
    searches: BTreeMap<u64, Search>,
    /// Requests that wait for an agent's metadata.
    held: Vec<RequestContext>,
    safeguards: Safeguards,
    nodes: Nodes,
    /// Names of all nodes in the CIB, including remote ones.
    node_names: BTreeSet<NodeName>,
    /// Names of all nodes whose fencers can receive messages.
    members: BTreeSet<NodeName>,
    /// Nodes that fence themselves by their watchdog. An empty list means all nodes, and `None` means no node.
    watchdog_nodes: Option<Vec<NodeName>>,
    last_id: u64,
    output: Output,
}

impl Delegate {
    /// Creates the half for the node with this name.
    pub(crate) fn new(local_node: NodeName, is_alone: bool, release: Release) -> Delegate {
        Delegate {
            local_node,
            is_alone,
            release,
            devices: BTreeMap::new(),
            agents: BTreeMap::new(),
            commands: BTreeMap::new(),
            searches: BTreeMap::new(),
            held: Vec::new(),
            safeguards: Safeguards::default(),
            nodes: Nodes::default(),
            node_names: BTreeSet::new(),
            members: BTreeSet::new(),
            watchdog_nodes: None,
            last_id: 0,
            output: Output::default(),
        }
    }

    /// Removes and returns the pending actions.
    pub(crate) fn take_actions(&mut self) -> Vec<Action> {
        self.output.take()
    }

    /// Sets the names of all nodes whose fencers can receive messages. The results of agents that already run for a node
    /// that joins are not shared with later requests.
    pub(crate) fn set_members(&mut self, members: BTreeSet<NodeName>) {
        for joined in members.difference(&self.members) {
            self.commands.values_mut().for_each(|command| command.handle_join(joined));
        }
        self.members = members;
    }

    /// Sets the ids and names of the cluster's nodes, for agents that need the id.
    pub(crate) fn set_nodes(&mut self, nodes: Nodes) {
        self.nodes = nodes;
    }

    /// Sets the names of all nodes in the CIB, including remote ones.
    pub(crate) fn set_node_names(&mut self, names: BTreeSet<NodeName>) {
        self.node_names = names;
    }

    /// Sets the safeguards that are on.
    pub(crate) fn set_safeguards(&mut self, safeguards: Safeguards) {
        self.safeguards = safeguards;
    }

    /// Returns the ids of devices that leave nodes off when they are to reboot them.
    pub(crate) fn devices_staying_off(&self) -> BTreeSet<String> {
        let stays_off = |device: &&Device| device.parameters.action(&FenceAction::Reboot) == FenceAction::Off;
        self.devices.values().filter(stays_off).map(|device| device.definition.id.clone()).collect()
    }

    /// Returns when [`Delegate::tick`] is due.
    pub(crate) fn next_timer(&self) -> Option<Duration> {
        let commands = self.commands.values().filter_map(Command::next_timer);
        commands.chain(self.agents.values().filter_map(Metadata::next_timer)).min()
    }

    /// Handles expired timers.
    pub(crate) fn tick(&mut self, now: Now) {
        self.tick_metadata(now);
        self.tick_commands(now);
        self.start_commands(now);
    }

    /// Handles the end of an agent that ran for metadata or for an action. Then starts queued actions.
    pub(crate) fn handle_agent_exit(&mut self, run: RunId, ending: AgentExit, now: Now) {
        if let Some(agent) = self.agent_of(run) {
            self.metadata_ended(&agent, ending, now);
        } else {
            self.command_ended(run, ending, now);
        }
        self.start_commands(now);
    }

    /// Returns a new id for a run or a search. Ids increase, so they keep actions in order.
    fn next_id(&mut self) -> u64 {
        self.last_id += 1;
        self.last_id
    }
}
