//! `crm_failcount`: shows or resets how often a resource has failed on a node.

use crate::{
    base::{Explain, Failure, Outcome, Output, Tool, duration},
    cluster::{
        cib::{self, Cib},
        nodes,
    },
    crm_resource::{Options, clean_up},
};
use clap::Args;
use core_cib::attribute::{Location, Node};
use core_cib_model::values::{add_scores, format_score, parse_score};
use core_messages::{attributes::FAIL_COUNT, cib::CibError, results::Code};
use core_types::Release;
use std::time::Duration;

/// Shows or resets how often a resource has failed on a node
#[derive(Args)]
pub(crate) struct Arguments {
    /// Show the count
    #[arg(short = 'G', long, alias = "get-value")]
    query: bool,
    /// Forget the failures, as crm_resource --cleanup does
    #[arg(short = 'D', long, alias = "delete-attr")]
    delete: bool,
    /// The resource
    #[arg(short, long, value_name = "ID", alias = "resource-id")]
    resource: Option<String>,
    /// The node, instead of this one
    #[arg(short = 'N', long, value_name = "NODE", short_alias = 'U', alias = "uname")]
    node: Option<String>,
    /// Only the failures of this operation
    #[arg(short = 'n', long, value_name = "NAME")]
    operation: Option<String>,
    /// That operation's interval
    #[arg(short = 'I', long, value_name = "TIME", value_parser = duration)]
    interval: Option<Duration>,
    /// Show only the count
    #[arg(short, long, short_alias = 'Q')]
    quiet: bool,
    #[arg(short = 'v', long, hide = true)]
    attr_value: Option<String>,
    #[arg(short = 'i', long = "attr-id", short_alias = 'l', alias = "lifetime", hide = true)]
    _obsolete: Option<String>,
}

impl Tool for Arguments {
    const NAME: &str = "crm_failcount";
    const COMMANDS: &[&str] = &["query", "delete"];

    fn run(self, output: &mut Output, release: Release) -> Outcome {
        let Arguments { query, delete, resource, node, operation, interval, quiet, attr_value, .. } = self;
        if !query && !delete && attr_value.as_deref() != Some("0") {
            return Err(Failure::no_command("--query or --delete"));
        }
        let resource = resource.ok_or_else(|| Failure::usage("A resource is missing: add --resource"))?;
        let node = node.or_else(nodes::of_agent).map_or_else(|| nodes::name(None, release), Ok)?;
        output.is_quiet = quiet;
        if !query {
            return clean_up(
                &Options { resource: Some(resource), node: Some(node), operation, interval, ..Options::default() },
                output,
                release,
            );
        }
        let suffix = operation.map(|name| format!("#{name}_{}", interval.unwrap_or_default().as_millis()));
        let name = [FAIL_COUNT, &resource, &suffix.unwrap_or_default()].concat();
        cib::with(Self::NAME, output, release, |cib, output| {
            let node = Node::find(cib, &node).or_fail(format_args!("Could not find the node {node}"))?;
            let count = format_score(sum(cib, node, &name).or_fail("Could not query the fail counts")?);
            output.answer(&count, format_args!("scope=status  name={name} value={count}"));
            Ok(())
        })
    }
}

/// Adds up the attribute with this name and those for its operations.
fn sum(cib: &mut Cib, node: Node, name: &str) -> Result<i32, Code> {
    let pairs = match (Location { section: "status".to_owned(), node: Some(node), ..Location::default() }).find(cib) {
        Err(code) if code == CibError::NotFound => Vec::new(),
        pairs => pairs?,
    };
    let is_meant = |own: &str| own.strip_prefix(name).is_some_and(|rest| rest.is_empty() || rest.starts_with('#'));
    let values =
        pairs.iter().filter(|pair| pair.field("name").is_some_and(is_meant)).filter_map(|pair| pair.field("value"));
    Ok(values.map(parse_score).fold(0, add_scores))
}
