//! Steps of a simulation, as users see them.

use core_cib_model::{status::names::NODE_STATE, values::FenceAction};
use core_status::{Markup, Outline, Task};

/// A step of a simulation.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Step {
    /// A point in the order of actions was reached.
    Pseudo {
        /// Key of the action.
        key: String,
        /// The node, if the action belongs to one.
        node: Option<String>,
    },
    /// An agent ran.
    Resource {
        /// The resource.
        rsc: String,
        /// What was done.
        task: Task,
        /// Interval in milliseconds.
        interval: u32,
        /// The node.
        node: String,
    },
    /// The controller did something.
    Cluster {
        /// What was done.
        task: String,
        /// The node.
        node: String,
        /// The resource, if the action is about one.
        rsc: Option<String>,
    },
    /// A node was fenced or unfenced.
    Fencing {
        /// The node.
        node: String,
        /// What the fence device did, such as `reboot`.
        action: FenceAction,
    },
    /// An action failed because the user wants it to.
    Failure {
        /// Number of the action in the graph.
        action: i64,
        /// The exit code.
        code: i32,
    },
    /// An attribute of a node was set.
    Attribute {
        /// Name of the attribute.
        name: String,
        /// The value.
        value: String,
        /// Id of the node.
        node: String,
    },
    /// The state of the cluster was set.
    ClusterState {
        /// `quorum` or `watchdog`.
        name: &'static str,
        /// The value.
        value: String,
    },
    /// A node joined or left.
    Membership(NodeEvent, String),
    /// The state of a ticket changed.
    Ticket(TicketEvent, String),
    /// The result of an operation was added to the history. Contains what the user typed.
    Result(String),
    /// Something was impossible.
    Error(String),
}

/// What happens to a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NodeEvent {
    /// It joins.
    Up,
    /// It leaves.
    Down,
    /// It is lost.
    Failure,
}

/// What happens to a ticket.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TicketEvent {
    /// The site gets it.
    Grant,
    /// The site loses it.
    Revoke,
    /// The site must not use it for now.
    Standby,
    /// The site may use it again.
    Activate,
}

impl NodeEvent {
    /// Returns the `action` attribute of `modify_node` in XML output.
    fn name(self) -> &'static str {
        match self {
            NodeEvent::Up => "Online",
            NodeEvent::Down => "Offline",
            NodeEvent::Failure => "Failing",
        }
    }
}

impl TicketEvent {
    /// Returns the `action` attribute of `modify_ticket` in XML output. Text output uses it as a verb.
    fn name(self) -> &'static str {
        match self {
            TicketEvent::Grant => "Granting",
            TicketEvent::Revoke => "Revoking",
            TicketEvent::Standby => "Standby",
            TicketEvent::Activate => "Activating",
        }
    }
}

impl Step {
    /// Adds the step to a text. Leaves out [`Step::Error`], which programs print to standard error.
    pub fn print(&self, outline: &mut Outline) {
        match self {
            Step::Pseudo { key, node: None } => outline.item(format_args!("Pseudo action:   {key}")),
            Step::Pseudo { key, node: Some(node) } => outline.item(format_args!("Pseudo action:   {key} on {node}")),
            Step::Resource { rsc, task, interval: 0, node } => {
                outline.item(format_args!("Resource action: {rsc:<15} {task} on {node}"));
            }
            Step::Resource { rsc, task, interval, node } => {
                outline.item(format_args!("Resource action: {rsc:<15} {task}={interval} on {node}"));
            }
            Step::Cluster { task, node, rsc: None } => outline.item(format_args!("Cluster action:  {task} on {node}")),
            Step::Cluster { task, node, rsc: Some(rsc) } => {
                outline.item(format_args!("Cluster action:  {task} for {rsc} on {node}"));
            }
            Step::Fencing { node, action } => outline.item(format_args!("Fencing {node} ({action})")),
            Step::Failure { action, code } => {
                outline.line(format_args!("Pretending action {action} failed with rc={code}"));
            }
            Step::Attribute { name, value, node } => {
                outline.item(format_args!("Injecting attribute {name}={value} into /{NODE_STATE} '{node}'"));
            }
            Step::ClusterState { name, value } => outline.item(format_args!("Setting {name}: {value}")),
            Step::Membership(NodeEvent::Up, node) => outline.item(format_args!("Bringing node {node} online")),
            Step::Membership(NodeEvent::Down, node) => outline.item(format_args!("Taking node {node} offline")),
            Step::Membership(NodeEvent::Failure, node) => outline.item(format_args!("Failing node {node}")),
            Step::Ticket(TicketEvent::Standby, ticket) => {
                outline.item(format_args!("Making ticket {ticket} standby"));
            }
            Step::Ticket(event, ticket) => outline.item(format_args!("{} ticket {ticket}", event.name())),
            Step::Result(text) => outline.item(format_args!("Injecting {text} into the configuration")),
            Step::Error(_) => {}
        }
    }

    /// Adds the step to a document. Leaves out [`Step::Error`], which belongs in the document's result.
    pub fn write(&self, markup: &mut Markup) {
        match self {
            Step::Pseudo { key, node } => {
                markup.begin("pseudo_action").attribute("task", key).optional("node", node.as_ref()).end();
            }
            Step::Resource { rsc, task, interval, node } => {
                markup.begin("rsc_action").attribute("resource", rsc).attribute("op", task).attribute("node", node);
                markup.optional("interval", Some(interval).filter(|interval| **interval > 0)).end();
            }
            Step::Cluster { task, node, rsc } => {
                markup.begin("cluster_action").attribute("task", task).attribute("node", node);
                markup.optional("id", rsc.as_ref()).end();
            }
            Step::Fencing { node, action } => {
                markup.begin("fencing_action").attribute("target", node).attribute("op", action).end();
            }
            Step::Attribute { name, value, node } => {
                markup.begin("inject_attr").attribute("name", name).attribute("value", value);
                markup.attribute("node_path", format!("/{NODE_STATE}")).attribute("cib_node", node).end();
            }
            // these are attributes of the element that contains all events
            Step::ClusterState { name, value } => {
                markup.attribute(name, value);
            }
            Step::Membership(event, node) => {
                markup.begin("modify_node").attribute("action", event.name()).attribute("node", node).end();
            }
            Step::Ticket(event, ticket) => {
                markup.begin("modify_ticket").attribute("action", event.name()).attribute("ticket", ticket).end();
            }
            Step::Result(text) => markup.begin("inject_spec").attribute("spec", text).end(),
            Step::Failure { .. } | Step::Error(_) => {}
        }
    }
}
