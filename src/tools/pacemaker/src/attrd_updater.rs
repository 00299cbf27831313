//! `attrd_updater`: queries and changes the attribute daemon's values, without the CIB.

use crate::{
    base::{Explain, Failure, Outcome, Output, Tool},
    cluster::{
        attributes::{Attributes, LOCAL, Update, Wait, within_line},
        nodes::attribute_owner,
    },
};
use clap::Args;
use core_cib_model::values::Pattern;
use core_messages::{
    attributes::{Change, Task},
    exit,
};
use core_types::{
    Change::{QueriesAreLocal, TransientUtilization, UpdatesHaveDelay},
    Release,
};
use pacemaker_client::attributes::Command;

/// Queries and changes attributes that last until their node leaves the cluster
#[derive(Args)]
pub(crate) struct Arguments {
    /// Show the value; this is the default
    #[arg(short = 'Q', long)]
    query: bool,
    /// Set the value
    #[arg(short = 'U', short_alias = 'v', long, value_name = "VALUE")]
    update: Option<String>,
    /// Set the value and the delay
    #[arg(short = 'B', long, value_name = "VALUE")]
    update_both: Option<String>,
    /// Set only the delay
    #[arg(short = 'Y', long)]
    update_delay: bool,
    /// Remove the value
    #[arg(short = 'D', long)]
    delete: bool,
    /// Write all values to the CIB again
    #[arg(short = 'R', long)]
    refresh: bool,
    /// The attribute
    #[arg(short, long)]
    name: Option<String>,
    /// Change all attributes whose names match this regular expression
    #[arg(short = 'P', long, conflicts_with = "name")]
    pattern: Option<Pattern>,
    /// The node, if it is not this one
    #[arg(short = 'N', long)]
    node: Option<String>,
    /// Show the values of all nodes
    #[arg(short = 'A', long)]
    all: bool,
    /// Collect further changes for so long before the value goes to the CIB
    #[arg(short, long, value_name = "SECONDS")]
    delay: Option<String>,
    /// Put a new attribute into the set with this id
    #[arg(short, long, value_name = "ID")]
    set: Option<String>,
    /// Keep a new attribute out of the CIB
    #[arg(short, long)]
    private: bool,
    /// Make a new attribute a capacity of the node; needs pacemaker 2.1.6
    #[arg(short = 'z', long)]
    utilization: bool,
    /// End only when this node (local) or all nodes (cluster) have the value
    #[arg(short = 'W', long, value_name = "UNTIL", value_enum, default_value_t)]
    wait: Wait,
    /// Has no effect
    #[arg(short = 'l', short_alias = 'S', long = "lifetime", alias = "section", value_name = "LIFETIME")]
    #[arg(value_parser = ["reboot", "status", "forever", "nodes"], hide_possible_values = true)]
    _lifetime: Option<String>,
    #[arg(short = 'q', long = "quiet", hide = true)]
    _quiet: bool,
}

impl Tool for Arguments {
    const NAME: &str = "attrd_updater";
    const COMMANDS: &[&str] = &["query", "update", "update_both", "update_delay", "delete", "refresh"];

    fn run(mut self, output: &mut Output, release: Release) -> Outcome {
        self.node = attribute_owner(self.node, release);
        if self.refresh {
            Attributes::connect()
                .and_then(|mut daemon| daemon.command(Command::Refresh(self.node.as_deref())))
                .or_fail("Could not refresh the attributes")
        } else if self.update.is_some() || self.delete {
            self.change(Task::Update, output, release)
        } else if self.update_both.is_some() {
            self.change(Task::UpdateBoth, output, release)
        } else if self.update_delay {
            self.change(Task::UpdateDelay, output, release)
        } else {
            self.show(output, release)
        }
    }
}

impl Arguments {
    fn change(self, task: Task, output: &mut Output, release: Release) -> Outcome {
        if self.name.is_none() && self.pattern.is_none() {
            return Err(Failure::usage("A change needs --name or --pattern"));
        }
        if self.utilization && !release.has(TransientUtilization) {
            return Err(Failure::usage("--utilization needs pacemaker 2.1.6; use crm_attribute --utilization"));
        }
        if task != Task::Update && self.delay.is_none() {
            let letter = if task == Task::UpdateBoth { 'B' } else { 'Y' };
            output.line(format_args!("Warning: '{letter}' command given without required --delay"));
        }
        let has_delay = !self.delete && (task != Task::Update || release.has(UpdatesHaveDelay));
        let change = Change {
            task: Some(task),
            name: self.name,
            pattern: self.pattern.as_ref().map(Pattern::to_string),
            value: self.update.or(self.update_both),
            host: self.node,
            dampening: self.delay.filter(|_| has_delay),
            set: self.set.filter(|_| !self.delete),
            is_private: self.private,
            is_utilization: self.utilization,
            ..Change::default()
        };
        let update = Update::new(change, self.wait, release)?;
        let mut daemon = Attributes::connect().map_err(|error| update.failure(&error.into()))?;
        update.send(&mut daemon).map_err(|error| update.failure(&error))
    }

    fn show(self, output: &mut Output, release: Release) -> Outcome {
        let name = self.name.ok_or_else(|| Failure::usage("A query needs --name"))?;
        let host = self.node.as_deref().or(release.has(QueriesAreLocal).then_some(LOCAL)).filter(|_| !self.all);
        let mut daemon = Attributes::connect().or_fail("Could not connect to attrd")?;
        let problem = format!("Could not query value of {name}");
        let values = daemon.query(&name, host).or_fail(&problem)?;
        if values.is_empty() {
            return Err(Failure::new(exit::CONFIGURATION, format_args!("{problem}: attribute does not exist")));
        }
        for (host, value) in values.iter().rev() {
            let value = value.as_deref().unwrap_or_default();
            output.line(format_args!(r#"name="{name}" host="{host}" value="{}""#, within_line(value, release)));
            output.xml(|markup| {
                markup
                    .begin("attribute")
                    .attribute("name", &name)
                    .attribute("value", value)
                    .attribute("host", host)
                    .end();
            });
        }
        Ok(())
    }
}
