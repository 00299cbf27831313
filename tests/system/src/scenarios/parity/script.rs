//! Writes the scenario file for a name. `words` says what each word adds.

use super::configuration::{Configuration, REMOTE, Service};
use core_xml::{Document, Form, Limits};
use xtask::Result;

/// The duration of a slow action in seconds. Waiting for one needlessly exceeds the tolerance for downtime.
pub(super) const SLOW: u32 = 22;

/// What follows a word's `=`, or the empty text.
pub(super) type Value = &'static str;

/// The name of a node.
pub(super) type Node = &'static str;

/// A scenario that is being written.
#[derive(Clone, Debug, Default)]
pub(super) struct Script {
    pub(super) name: String,
    pub(super) is_debian_13: bool,
    pub(super) has_sbd: bool,
    pub(super) configuration: Configuration,
    /// The steps before the configuration is loaded.
    pub(super) preparation: String,
    pub(super) steps: String,
    /// The steps after the last event has settled.
    pub(super) closing: String,
    /// Further lines with settings.
    pub(super) settings: String,
}

/// Returns a line of a scenario. No text from a user's CIB can begin another one.
fn line(keyword: &str, rest: &str) -> String {
    format!("{keyword} {}\n", rest.replace('\n', " "))
}

impl Script {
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

    /// Returns the scenario that its text describes.
    pub(super) fn finish(&self) -> Result<scenario::Scenario> {
        let mut text = line("nodes", &self.nodes().join(", ")) + "await-timeout 25s\n" + &self.settings;
        let has_unit = self.configuration.services.contains(&Service::Unit);
        for (feature, is_used) in [("debian13", self.is_debian_13), ("sbd", self.has_sbd), ("systemd", has_unit)] {
            text.extend(is_used.then(|| line("with", feature)));
        }

        let cib =
            Document::parse(&self.configuration.to_xml(), Limits::default()).map_err(|error| error.to_string())?;
        for section in cib.elements(cib.root()) {
            let keyword = format!("cib {}", cib.name(section).unwrap_or_default());
            text.extend(cib.elements(section).map(|element| line(&keyword, &cib.text(element, Form::Compact))));
        }
        scenario::Scenario::parse(
            self.name.as_ref(),
            &format!("{text}{}run load_configuration\n{}{}", self.preparation, self.steps, self.closing),
        )
    }

    pub(super) fn then(&mut self, step: &str, arguments: &str) -> &mut Script {
        self.steps += &line(step, &self.expand(arguments));
        self
    }

    /// Delays the next step.
    pub(super) fn pause(&mut self, seconds: u64) -> &mut Script {
        self.steps += &format!("after {seconds}s ");
        self
    }

    pub(super) fn settle(&mut self) -> &mut Script {
        self.steps += "settle\n";
        self
    }

    pub(super) fn run(&mut self, command: &str) -> &mut Script {
        self.then("run", command)
    }

    pub(super) fn run_on(&mut self, node: Node, command: &str) -> &mut Script {
        self.then(&format!("run-on {node}"), command)
    }

    pub(super) fn await_event(&mut self, text: &str) -> &mut Script {
        self.then("await *", text)
    }

    pub(super) fn prepare(&mut self, command: &str) -> &mut Script {
        self.preparation += &line("run", &self.expand(command));
        self
    }

    pub(super) fn with_option(&mut self, name: &'static str, value: &'static str) -> &mut Script {
        self.configuration.options.push((name, value));
        self
    }

    pub(super) fn with_meta(&mut self, name: &'static str, value: &'static str) -> &mut Script {
        self.configuration.meta.push((name, value));
        self
    }

    pub(super) fn with_resource(&mut self, xml: &str) -> &mut Script {
        self.configuration.resources += xml;
        self
    }

    pub(super) fn with_constraint(&mut self, xml: &str) -> &mut Script {
        let xml = self.expand(xml);
        self.configuration.constraints += &xml;
        self
    }

    pub(super) fn set_option(&mut self, name: &str, value: &str) -> &mut Script {
        self.run(&format!("crm_attribute --name {name} --update {value}"))
    }

    pub(super) fn set_meta(&mut self, resource: &str, name: &str, value: &str) -> &mut Script {
        self.run(&format!("crm_resource --resource {resource} --meta --set-parameter {name} --parameter-value {value}"))
    }

    pub(super) fn set_standby(&mut self, node: Node, value: &str) -> &mut Script {
        self.run(&format!("crm_attribute --node {node} --name standby --update {value}"))
    }

    /// Moves the subject away from its preferred node.
    pub(super) fn move_away(&mut self) -> &mut Script {
        match self.subject() {
            Service::Database => self.run("crm_resource --resource SUBJECT --ban --promoted --node HOME"),
            _ => self.run("crm_resource --resource SUBJECT --ban --node HOME"),
        }
    }

    pub(super) fn clear(&mut self) -> &mut Script {
        self.run("crm_resource --resource SUBJECT --clear")
    }

    /// Deletes a primitive and its location constraints.
    pub(super) fn delete(&mut self, id: &str) -> &mut Script {
        self.run(&format!(
            "cibadmin --delete-all --force --xpath \"//rsc_location[@rsc='{id}']|//primitive[@id='{id}']\""
        ))
    }

    /// Starts a node again. The cluster reconnects to a remote node only after a cleanup.
    pub(super) fn bring_back(&mut self, node: Node) -> &mut Script {
        self.then("bring-up", node);
        if node == REMOTE {
            self.run(&format!("crm_resource --resource {REMOTE} --refresh"));
        }
        self
    }

    pub(super) fn restart(&mut self, node: Node) -> &mut Script {
        self.while_stopped(node, None)
    }

    /// Stops a node cleanly, performs a step on it, and starts the node again.
    pub(super) fn while_stopped(&mut self, node: Node, step: Option<&str>) -> &mut Script {
        // Upstream's remote daemon of Debian 12 exits without waiting for its resources. Users disable its connection first.
        let disconnects = node == REMOTE && !self.is_debian_13;
        if disconnects {
            self.set_meta(REMOTE, "target-role", "Stopped").settle();
            // With a migratable resource there, upstream's DC stops the connection only in its next transition.
            self.set_meta(REMOTE, "description", "stopped").settle();
        }

        self.then("shut-down", node).settle().steps.extend(step.map(|step| line(step, node)));
        if disconnects {
            return self.then("bring-up", node).set_meta(REMOTE, "target-role", "Started");
        }
        self.bring_back(node)
    }

    pub(super) fn power_cycle(&mut self, node: Node) -> &mut Script {
        self.then("power-off", node).settle().bring_back(node)
    }

    /// Makes the subject fail on its preferred node, and waits until the cluster can know.
    pub(super) fn crash(&mut self) -> &mut Script {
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
            Service::Unit => self.run_on(home, "pkill -9 -xf '/bin/sleep 86399'").pause(5),
            _ => self.run_on(home, "set_role PRIMITIVE Stopped").await_event("found PRIMITIVE"),
        }
    }

    /// Takes a resource to a lower role and releases it again. Returns when the `action` that raises it has begun on `node`.
    pub(super) fn raise_slowly(&mut self, ids: [&str; 2], action: &str, node: &str, seconds: u32) -> &mut Script {
        let [outermost, primitive] = ids;
        let role = if action == "promote" { "Unpromoted" } else { "Stopped" };
        self.set_meta(outermost, "target-role", role)
            .settle()
            .run(&format!("order once {primitive} {action} {node} {seconds}"))
            .run(&format!("enable_resource {outermost}"))
            .await_event(&format!("call {primitive} {action}"))
    }

    /// Has a resource probed again, and returns when its slow probe has begun on `node`.
    pub(super) fn probe_slowly(&mut self, primitive: &str, node: &str) -> &mut Script {
        self.run(&format!("order once {primitive} probe {node} {SLOW}"))
            .run(&format!("crm_resource --resource {primitive} --refresh --node {node}"))
            .await_event(&format!("call {primitive} probe"))
    }
}
