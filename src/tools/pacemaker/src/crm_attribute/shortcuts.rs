//! `crm_master` and `crm_standby`: `crm_attribute` for one attribute each.

use super::request::{Action, Basics, CLIENT, Request, promotion_score};
use crate::{
    base::{CommandLine, Failure, Outcome, Output, Tool},
    cluster::{cib::Cib, nodes},
};
use clap::Args;
use core_messages::exit;
use core_types::Release;

const COMMANDS: &[&str] = &["query", "update", "delete"];

/// Fails if the new value is empty, as it is when a script's variable is not set.
fn refuse_empty_value(line: &CommandLine) -> Outcome {
    match line.in_order(&["update"]).last() {
        Some((_, "")) => Err(Failure::usage("Missing argument for -v")),
        _ => Ok(()),
    }
}

/// Queries and changes a resource's promotion score on a node; the default lifetime is forever
#[derive(Args)]
pub(crate) struct Master {
    #[command(flatten)]
    basics: Basics,
    /// The resource, if it is not the calling agent's
    #[arg(short, long)]
    resource: Option<String>,
}

impl Tool for Master {
    const NAME: &str = "crm_master";
    const COMMANDS: &[&str] = COMMANDS;
    const USAGE: u8 = exit::ERROR;

    fn error_prefix(_: Release) -> &'static str {
        CLIENT
    }

    fn prepare(&mut self, line: &mut CommandLine, _: Release) -> Outcome {
        refuse_empty_value(line)
    }

    fn run(self, output: &mut Output, release: Release) -> Outcome {
        let no_resource = || Failure::new(Self::USAGE, "Outside a resource agent, crm_master needs --resource");
        let name = promotion_score(self.resource).ok_or_else(no_resource)?;
        Request::new(self.basics, Some(name), "nodes", release).run(output)
    }
}

/// Queries and changes whether a node is in standby (on) or may run resources (off)
#[derive(Args)]
pub(crate) struct Standby {
    #[command(flatten)]
    basics: Basics,
}

impl Tool for Standby {
    const NAME: &str = "crm_standby";
    const COMMANDS: &[&str] = COMMANDS;
    const USAGE: u8 = exit::ERROR;

    fn error_prefix(_: Release) -> &'static str {
        CLIENT
    }

    fn prepare(&mut self, line: &mut CommandLine, _: Release) -> Outcome {
        refuse_empty_value(line)
    }

    fn run(self, output: &mut Output, release: Release) -> Outcome {
        let work = if self.basics.lifetime.is_some() { Request::perform } else { use_both_lifetimes };
        let mut request = Request::new(self.basics, Some("standby".to_owned()), "nodes", release);
        // never the host of the calling agent's container
        request.node = request.node.filter(|name| !name.is_empty()).or_else(nodes::of_agent);
        request.run_with(output, work)
    }
}

/// Sets the permanent value, deletes both values, or shows the first one that exists.
fn use_both_lifetimes(permanent: &Request, cib: &mut Cib, output: &mut Output) -> Outcome {
    let mut transient = Request { default: Some("off".to_owned()), ..permanent.clone() };
    transient.at.section = "status".to_owned();
    match permanent.action {
        Action::Delete => [permanent, &transient].iter().try_for_each(|request| request.perform(cib, output)),
        Action::Query if permanent.find(cib)?.is_empty() => transient.perform(cib, output),
        Action::Query | Action::Update(_) => permanent.perform(cib, output),
    }
}
