//! A scenario: a configuration, and the steps that give it a history and an event. `words` says how a name becomes one.

use super::configuration::{Configuration, REMOTE, Service};

/// The duration of a slow action in seconds. Waiting for one needlessly exceeds the tolerance for downtime.
pub(super) const SLOW: u32 = 22;

/// The default timeout of sbd's watchdog in seconds.
pub(super) const SBD_TIMEOUT: u64 = 5;

/// What follows a word's `=`, or the empty text.
pub(super) type Value = &'static str;

/// The name of a node.
pub(super) type Node = &'static str;

/// Something that an administrator or a fault does.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Step {
    /// Begins a part of the timeline that is compared by itself.
    Phase(String),
    /// Runs a shell command on the first running member. `files/functions.sh` is available.
    Run(String),
    RunOn(Node, String),
    /// Waits for an event that contains this text, and is later than the last command.
    Await(String),
    /// Waits until the DC is idle and knows which nodes are up.
    Settle,
    /// Waits for this many seconds.
    Sleep(u64),
    Stop(Node),
    StopTogether(&'static [Node]),
    /// Boots all members, and starts them at the same time.
    StartMembers,
    /// Starts a node's daemons unless they run, after booting it if necessary.
    Start(Node),
    PowerOff(Node),
    /// Installs the other stack on a stopped node, and powers it off.
    SwapStack(Node),
    /// Installs the other stack on a stopped node whose resources keep their roles.
    SwapStackInPlace(Node),
    /// Cuts a node off from the other nodes, but not from the fence device.
    Isolate(Node),
    /// Repairs the network. An isolated node that is not `returning` must stay offline.
    Heal {
        returning: Option<Node>,
    },
}

/// What one run of a cluster does.
#[derive(Clone, Debug, Default)]
pub(super) struct Scenario {
    pub(super) name: String,
    pub(super) is_debian_13: bool,
    pub(super) has_sbd: bool,
    pub(super) configuration: Configuration,
    /// The steps before the configuration is loaded.
    pub(super) preparation: Vec<Step>,
    pub(super) steps: Vec<Step>,
}

impl Scenario {
    /// Returns the service that settings and events apply to.
    pub(super) fn subject(&self) -> Service {
        self.configuration.services[0]
    }

    pub(super) fn nodes(&self) -> Vec<Node> {
        let members = self.configuration.member_names().iter().copied();
        members.chain(self.configuration.has_remote.then_some(REMOTE)).collect()
    }

    /// Replaces the placeholders for the subject's ids and nodes.
    pub(super) fn expand(&self, text: &str) -> String {
        if let Some(real) = &self.configuration.real {
            return text.replace("PRIMITIVE", &real.first_primitive);
        }
        text.replace("SUBJECT", self.subject().id())
            .replace("PRIMITIVE", self.subject().primitive())
            .replace("HOME", self.configuration.home)
            .replace("SPARE", self.configuration.spare())
            .replace("BYSTANDER", self.configuration.bystander())
    }

    pub(super) fn then(&mut self, step: Step) -> &mut Scenario {
        self.steps.push(step);
        self
    }

    pub(super) fn settle(&mut self) -> &mut Scenario {
        self.then(Step::Settle)
    }

    pub(super) fn run(&mut self, command: &str) -> &mut Scenario {
        self.then(Step::Run(self.expand(command)))
    }

    pub(super) fn run_on(&mut self, node: Node, command: &str) -> &mut Scenario {
        self.then(Step::RunOn(node, self.expand(command)))
    }

    pub(super) fn await_event(&mut self, text: &str) -> &mut Scenario {
        self.then(Step::Await(self.expand(text)))
    }

    pub(super) fn prepare(&mut self, command: &str) -> &mut Scenario {
        self.preparation.push(Step::Run(self.expand(command)));
        self
    }

    pub(super) fn with_option(&mut self, name: &'static str, value: &'static str) -> &mut Scenario {
        self.configuration.options.push((name, value));
        self
    }

    pub(super) fn with_meta(&mut self, name: &'static str, value: &'static str) -> &mut Scenario {
        self.configuration.meta.push((name, value));
        self
    }

    pub(super) fn with_resource(&mut self, xml: &str) -> &mut Scenario {
        self.configuration.resources += xml;
        self
    }

    pub(super) fn with_constraint(&mut self, xml: &str) -> &mut Scenario {
        let xml = self.expand(xml);
        self.configuration.constraints += &xml;
        self
    }

    pub(super) fn set_option(&mut self, name: &str, value: &str) -> &mut Scenario {
        self.run(&format!("crm_attribute --name {name} --update {value}"))
    }

    pub(super) fn set_meta(&mut self, resource: &str, name: &str, value: &str) -> &mut Scenario {
        self.run(&format!("crm_resource --resource {resource} --meta --set-parameter {name} --parameter-value {value}"))
    }

    pub(super) fn set_standby(&mut self, node: Node, value: &str) -> &mut Scenario {
        self.run(&format!("crm_attribute --node {node} --name standby --update {value}"))
    }

    /// Moves the subject away from its preferred node.
    pub(super) fn move_away(&mut self) -> &mut Scenario {
        match self.subject() {
            Service::Database => self.run("crm_resource --resource SUBJECT --ban --promoted --node HOME"),
            _ => self.run("crm_resource --resource SUBJECT --ban --node HOME"),
        }
    }

    pub(super) fn clear(&mut self) -> &mut Scenario {
        self.run("crm_resource --resource SUBJECT --clear")
    }

    /// Deletes a primitive and its location constraints.
    pub(super) fn delete(&mut self, id: &str) -> &mut Scenario {
        self.run(&format!(
            "cibadmin --delete-all --force --xpath \"//rsc_location[@rsc='{id}']|//primitive[@id='{id}']\""
        ))
    }

    /// Starts a node again. The cluster reconnects to a remote node only after a cleanup.
    pub(super) fn bring_back(&mut self, node: Node) -> &mut Scenario {
        self.then(Step::Start(node));
        if node == REMOTE {
            self.run(&format!("crm_resource --resource {REMOTE} --refresh"));
        }
        self
    }

    pub(super) fn restart(&mut self, node: Node) -> &mut Scenario {
        self.while_stopped(node, None)
    }

    /// Stops a node cleanly, performs a step, and starts the node again.
    pub(super) fn while_stopped(&mut self, node: Node, step: Option<Step>) -> &mut Scenario {
        // Upstream's remote daemon of Debian 12 exits without waiting for its resources. Users disable its connection first.
        let disconnects = node == REMOTE && !self.is_debian_13;
        if disconnects {
            self.set_meta(REMOTE, "target-role", "Stopped").settle();
            // With a migratable resource there, upstream's DC stops the connection only in its next transition.
            self.set_meta(REMOTE, "description", "stopped").settle();
        }

        self.then(Step::Stop(node)).settle().steps.extend(step);
        if disconnects {
            return self.then(Step::Start(node)).set_meta(REMOTE, "target-role", "Started");
        }
        self.bring_back(node)
    }

    pub(super) fn power_cycle(&mut self, node: Node) -> &mut Scenario {
        self.then(Step::PowerOff(node)).settle().bring_back(node)
    }

    /// Makes the subject fail on its preferred node, and waits until the cluster can know.
    pub(super) fn crash(&mut self) -> &mut Scenario {
        if self.configuration.real.is_some() {
            return self.run("crash_first_monitored");
        }

        let home = self.configuration.home;
        match self.subject() {
            Service::Database => self.run_on(home, "set_role db Failed").await_event("found db"),
            Service::Bundle => {
                self.run_on(home, "kill_container box; set_role box Stopped").await_event("call box start")
            }
            Service::Guest => self.run_on(home, "kill_container guest").await_event("call guest-vm stop"),
            Service::Unit => self.run_on(home, "pkill -9 -xf '/bin/sleep 86399'").then(Step::Sleep(5)),
            _ => self.run_on(home, "set_role PRIMITIVE Stopped").await_event("found PRIMITIVE"),
        }
    }

    /// Takes a resource to a lower role and releases it again. Returns when the `action` that raises it has begun on `node`.
    pub(super) fn raise_slowly(&mut self, ids: [&str; 2], action: &str, node: &str, seconds: u32) -> &mut Scenario {
        let [outermost, primitive] = ids;
        let role = if action == "promote" { "Unpromoted" } else { "Stopped" };
        self.set_meta(outermost, "target-role", role)
            .settle()
            .run(&format!("order once {primitive} {action} {node} {seconds}"))
            .run(&format!("crm_resource --resource {outermost} --meta --delete-parameter target-role"))
            .await_event(&format!("call {primitive} {action}"))
    }

    /// Has a resource probed again, and returns when its slow probe has begun on `node`.
    pub(super) fn probe_slowly(&mut self, primitive: &str, node: &str) -> &mut Scenario {
        self.run(&format!("order once {primitive} probe {node} {SLOW}"))
            .run(&format!("crm_resource --resource {primitive} --refresh --node {node}"))
            .await_event(&format!("call {primitive} probe"))
    }
}
