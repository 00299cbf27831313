//! Injects events into a CIB: nodes that come and go, tickets, quorum, and results of operations.

use super::{
    NodeEvent, ORIGIN, Step, TicketEvent,
    execute::record_failure,
    specification::Specification,
    status_section::{Agent, StatusSection},
};
use core_agents::ExecStatus;
use core_cib_model::status::names;
use core_messages::attributes::{FAIL_COUNT, LAST_FAILURE};
use core_scheduler_base::history::Record;
use core_status::{Status, Task, set_cluster_option, split_operation_key};
use core_xml::{Document, Element};

/// Events that a user wants to see the consequences of.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Events {
    /// Whether the partition has quorum.
    pub quorum: Option<String>,
    /// Whether the cluster has a watchdog.
    pub watchdog: Option<String>,
    /// Nodes that join.
    pub up: Vec<String>,
    /// Nodes that leave.
    pub down: Vec<String>,
    /// Nodes that are lost.
    pub failed: Vec<String>,
    /// Tickets that the site gets.
    pub granted: Vec<String>,
    /// Tickets that the site loses.
    pub revoked: Vec<String>,
    /// Tickets that the site must not use for now.
    pub standby: Vec<String>,
    /// Tickets that the site may use again.
    pub activated: Vec<String>,
    /// Results of operations, such as `web_monitor_10000@node1=7`.
    pub results: Vec<String>,
    /// Resources that fail to start, each with a node. Their fail counts there become `INFINITY`.
    pub exhausted: Vec<(String, String)>,
}

/// An event is about a node that neither exists nor joins.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("Unknown node {name} (known nodes: {known})")]
pub struct UnknownNode {
    /// The name.
    pub name: String,
    /// The names of all nodes.
    pub known: String,
}

/// Injects events into a CIB (`pcmk__inject_scheduler_input()`). `status` is its state before, and `now` the time of the events
/// in seconds since 1970. Returns the changed CIB and what happened.
///
/// # Errors
/// [`UnknownNode`]. Nothing was changed then.
pub fn inject(status: &Status, cib: Document, events: &Events, now: i64) -> Result<(Document, Vec<Step>), UnknownNode> {
    events.check_nodes(status)?;
    let mut injector =
        Injector { status, section: StatusSection::new(cib, status.input.release), steps: Vec::new(), now };
    for (name, value) in [("quorum", &events.quorum), ("watchdog", &events.watchdog)] {
        injector.steps.extend(value.clone().map(|value| Step::ClusterState { name, value }));
    }
    if let Some(quorum) = &events.quorum {
        let root = injector.section.cib.root();
        injector.section.cib.set_attribute(root, "have-quorum", quorum);
        injector.section.count_change();
    }
    if let Some(watchdog) = &events.watchdog {
        injector.set_option("have-watchdog", watchdog);
    }
    injector.change_nodes(events);
    for (tickets, event, attribute, value) in [
        (&events.granted, TicketEvent::Grant, "granted", "true"),
        (&events.revoked, TicketEvent::Revoke, "granted", "false"),
        (&events.standby, TicketEvent::Standby, "standby", "true"),
        (&events.activated, TicketEvent::Activate, "standby", "false"),
    ] {
        for ticket in tickets {
            injector.steps.push(Step::Ticket(event, ticket.clone()));
            injector.set_ticket(ticket, attribute, value);
        }
    }
    for result in &events.results {
        injector.steps.push(Step::Result(result.clone()));
        if let Err(reason) = injector.add_result(result) {
            injector.steps.push(Step::Error(reason));
        }
    }
    for (rsc, node) in &events.exhausted {
        let state = injector.section.ensure_node_state(node, &injector.node_id(node));
        for (name, value) in [(FAIL_COUNT, "INFINITY".to_owned()), (LAST_FAILURE, now.to_string())] {
            injector.section.set_attribute(state, &format!("{name}{rsc}#start_0"), &value);
        }
    }
    Ok((injector.section.finish(), injector.steps))
}

impl Events {
    /// Checks that all nodes exist or join. Results of unknown resources are reported elsewhere.
    fn check_nodes(&self, status: &Status) -> Result<(), UnknownNode> {
        let of_results = self.results.iter().filter_map(|result| {
            let specification = Specification::parse(result).ok()?;
            let (rsc, ..) = split_operation_key(specification.key)?;
            status.resources.find(rsc).map(|_| specification.node)
        });
        let mut names = self.down.iter().chain(&self.failed).map(String::as_str).chain(of_results);
        let is_unknown = |name: &&str| status.nodes.find(name).is_none() && !self.up.iter().any(|new| new == name);
        match names.find(is_unknown) {
            None => Ok(()),
            Some(name) => {
                let known: Vec<&str> = status.nodes.ids().map(|node| status[node].name.as_str()).collect();
                Err(UnknownNode { name: name.to_owned(), known: known.join(", ") })
            }
        }
    }
}

struct Injector<'a> {
    status: &'a Status,
    section: StatusSection,
    steps: Vec<Step>,
    now: i64,
}

impl Injector<'_> {
    /// Returns the id of a node. The id of a new one is its name.
    fn node_id(&self, name: &str) -> String {
        self.status.nodes.find(name).map_or_else(|| name.to_owned(), |node| self.status[node].id.clone())
    }

    /// Makes nodes join, leave or fail. Unknown nodes that join are added to the configuration; nodes that leave lose
    /// their history and transient attributes.
    fn change_nodes(&mut self, events: &Events) {
        for name in &events.up {
            self.steps.push(Step::Membership(NodeEvent::Up, name.clone()));
            if self.status.nodes.find(name).is_none() {
                self.add_node(name);
            }
            self.section.set_membership(name, &self.node_id(name), true);
        }
        for name in &events.down {
            self.steps.push(Step::Membership(NodeEvent::Down, name.clone()));
            self.section.set_membership(name, &self.node_id(name), false);
            self.section.erase_node_status(name);
        }
        for name in &events.failed {
            self.steps.push(Step::Membership(NodeEvent::Failure, name.clone()));
            let state = self.section.set_membership(name, &self.node_id(name), true);
            self.section.cib.set_attribute(state, names::IN_CCM, "false");
        }
    }

    /// Returns a section of the configuration. Adds it if it is missing.
    fn configuration_section(&mut self, name: &str) -> Element {
        let cib = &mut self.section.cib;
        let root = cib.root();
        let parent =
            cib.child(root, Some("configuration")).unwrap_or_else(|| cib.append_element(root, "configuration"));
        cib.child(parent, Some(name)).unwrap_or_else(|| cib.append_element(parent, name))
    }

    /// Adds a node to the configuration. Its id is its name.
    fn add_node(&mut self, name: &str) {
        let nodes = self.configuration_section("nodes");
        let cib = &mut self.section.cib;
        let node = cib.append_element(nodes, "node");
        cib.set_attribute(node, "id", name);
        cib.set_attribute(node, "uname", name);
        self.section.count_configuration_change();
    }

    /// Sets a cluster option, and counts that as a change of the CIB.
    fn set_option(&mut self, name: &str, value: &str) {
        set_cluster_option(&mut self.section.cib, name, value);
        self.section.count_configuration_change();
    }

    /// Sets an attribute of a ticket's state. Creates the `ticket_state` if it is missing.
    fn set_ticket(&mut self, ticket: &str, attribute: &str, value: &str) {
        let cib = &mut self.section.cib;
        let mut parent = cib.root();
        for name in [names::STATUS, names::TICKETS] {
            parent = cib.child(parent, Some(name)).unwrap_or_else(|| cib.append_element(parent, name));
        }
        let known = cib.elements(parent).find(|state| cib.id(*state) == Some(ticket));
        let state = known.unwrap_or_else(|| {
            let state = cib.append_element(parent, names::TICKET_STATE);
            cib.set_attribute(state, "id", ticket);
            state
        });
        cib.set_attribute(state, attribute, value);
        self.section.count_change();
    }

    /// Adds a result such as `web_monitor_10000@node1=7` to the history, and updates the fail count
    /// (`inject_action()`). The error is a text for users.
    fn add_result(&mut self, text: &str) -> Result<(), String> {
        let specification = Specification::parse(text)
            .map_err(|fields| format!("Invalid operation spec: {text}.  Only found {fields} fields"))?;
        let (rsc, task, interval) = split_operation_key(specification.key).unwrap_or((specification.key, "", 0));
        let task = &Task::of(task);
        let found = self.status.resources.find(rsc).ok_or_else(|| format!("Invalid resource name: {rsc}"))?;
        let definition = self.status.resources.definition(found);
        let agent = Agent {
            class: definition.class.as_deref(),
            provider: definition.provider.as_deref(),
            name: definition.agent.as_deref(),
        };
        let state = self.section.ensure_node_state(specification.node, &self.node_id(specification.node));
        let operation = (rsc, task, interval);
        record_failure(self.status, &mut self.section, &mut self.steps, state, operation, specification.code, self.now);
        let history = self.section.ensure_history(specification.node, [rsc, rsc], agent)?;
        let name = self.section.cib.id(history).unwrap_or(rsc).to_owned();
        let record = Record {
            rsc: &name,
            task,
            interval,
            status: ExecStatus::Done,
            code: specification.code,
            expected_code: 0,
            exit_reason: "Simulated action result",
            call: 0,
            time: self.now,
            parameters: None,
            origin: ORIGIN,
            node: None,
            run: None,
        };
        self.section.record(specification.node, history, &record);
        Ok(())
    }
}
