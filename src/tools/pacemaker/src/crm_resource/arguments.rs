//! The command line.

use super::options::OptionKind;
use crate::base::{duration, given, pair};
use clap::Args;
use core_admin::parameter::{INSTANCE, META};
use core_values::Span;
use std::{collections::BTreeMap, time::Duration};

pub(super) const COMMANDS: &[&str] = &[
    "list",
    "list_raw",
    "list_cts",
    "list_operations",
    "list_all_operations",
    "locate",
    "why",
    "constraints",
    "stack",
    "query_xml",
    "query_xml_raw",
    "digests",
    "get_parameter",
    "set_parameter",
    "delete_parameter",
    "get_property",
    "set_property",
    "delete",
    "move",
    "ban",
    "clear",
    "cleanup",
    "refresh",
    "fail",
    "restart",
    "wait",
    "validate",
    "force_check",
    "force_start",
    "force_stop",
    "force_promote",
    "force_demote",
    "list_standards",
    "list_ocf_providers",
    "list_ocf_alternatives",
    "list_agents",
    "show_metadata",
    "list_options",
];

#[derive(Args)]
#[command(next_help_heading = "Commands")]
pub(super) struct Commands {
    /// Show all resources; this is the default
    #[arg(short = 'L', long)]
    pub(super) list: bool,
    /// Show the ids of all primitives
    #[arg(short, long)]
    pub(super) list_raw: bool,
    #[arg(short = 'c', long, hide = true)]
    pub(super) list_cts: bool,
    /// Show the operations of active resources
    #[arg(short = 'O', long)]
    pub(super) list_operations: bool,
    /// Show all recorded operations
    #[arg(short = 'o', long)]
    pub(super) list_all_operations: bool,
    /// Show where the resource is active
    #[arg(short = 'W', long)]
    pub(super) locate: bool,
    /// Show what keeps resources from running
    #[arg(short = 'Y', long)]
    pub(super) why: bool,
    /// Show the resource's locations and colocations
    #[arg(short = 'a', long)]
    pub(super) constraints: bool,
    /// Show them also for the colocated resources
    #[arg(short = 'A', long)]
    pub(super) stack: bool,
    /// Show the resource's XML, with what it inherits from a template
    #[arg(short, long)]
    pub(super) query_xml: bool,
    /// Show the resource's XML as it is configured
    #[arg(short = 'w', long)]
    pub(super) query_xml_raw: bool,
    /// Show the digests of the parameters on --node; NAME=VALUE changes a parameter
    #[arg(long)]
    pub(super) digests: bool,
    /// Show a parameter
    #[arg(short, long, value_name = "NAME")]
    pub(super) get_parameter: Option<String>,
    /// Set a parameter to --parameter-value
    #[arg(short = 'p', long, value_name = "NAME")]
    pub(super) set_parameter: Option<String>,
    /// Remove a parameter
    #[arg(short, long, value_name = "NAME")]
    pub(super) delete_parameter: Option<String>,
    #[arg(short = 'G', long, value_name = "NAME", hide = true)]
    pub(super) get_property: Option<String>,
    #[arg(short = 'S', long, value_name = "NAME", hide = true)]
    pub(super) set_property: Option<String>,
    /// Remove the resource; needs --resource-type
    #[arg(short = 'D', long)]
    pub(super) delete: bool,
    /// Keep the resource on --node, or else away from its current node
    #[arg(short = 'M', id = "move", long = "move")]
    pub(super) r#move: bool,
    /// Keep the resource away from --node, or else from its current node
    #[arg(short = 'B', long)]
    pub(super) ban: bool,
    /// Remove the constraints of --move and --ban
    #[arg(short = 'U', long)]
    pub(super) clear: bool,
    /// Forget failures, by default of all resources on all nodes
    #[arg(short = 'C', long)]
    pub(super) cleanup: bool,
    /// Forget histories, so that resources are probed again
    #[arg(short = 'R', long)]
    pub(super) refresh: bool,
    /// Treat the resource as failed on --node
    #[arg(short = 'F', long)]
    pub(super) fail: bool,
    /// Stop the resource and all that depends on it, and start them again
    #[arg(long)]
    pub(super) restart: bool,
    /// Wait until the cluster has nothing left to do
    #[arg(long)]
    pub(super) wait: bool,
    /// Have the agent check the parameters; NAME=VALUE changes one
    #[arg(long, value_name = "LEVEL", num_args = 0..=1)]
    pub(super) validate: Option<Option<u32>>,
    /// Run the agent's monitor here, without the cluster
    #[arg(long, value_name = "LEVEL", num_args = 0..=1)]
    pub(super) force_check: Option<Option<u32>>,
    /// Start the resource here, without the cluster. It must be stopped everywhere
    #[arg(long)]
    pub(super) force_start: bool,
    /// Stop it here, without the cluster
    #[arg(long)]
    pub(super) force_stop: bool,
    /// Promote it here, without the cluster
    #[arg(long)]
    pub(super) force_promote: bool,
    /// Demote it here, without the cluster
    #[arg(long)]
    pub(super) force_demote: bool,
    /// Show the classes of agents
    #[arg(long)]
    pub(super) list_standards: bool,
    /// Show the providers of OCF agents
    #[arg(long)]
    pub(super) list_ocf_providers: bool,
    /// Show the providers that have this agent
    #[arg(long, value_name = "AGENT")]
    pub(super) list_ocf_alternatives: Option<String>,
    /// Show the agents
    #[arg(long, value_name = "CLASS[:PROVIDER]")]
    pub(super) list_agents: Option<String>,
    /// Show an agent's metadata
    #[arg(long, value_name = "CLASS[:PROVIDER]:AGENT")]
    pub(super) show_metadata: Option<String>,
    /// Show the options that all fence devices or all primitives have
    #[arg(long, value_name = "KIND")]
    pub(super) list_options: Option<OptionKind>,
}

impl Commands {
    /// Returns the name of a command that runs an agent, and the agent's action.
    pub(super) fn action(&self) -> Option<(&'static str, &'static str)> {
        let actions = [
            (self.validate.is_some(), ("validate", "validate-all")),
            (self.force_check.is_some(), ("force-check", "monitor")),
            (self.force_start, ("force-start", "start")),
            (self.force_stop, ("force-stop", "stop")),
            (self.force_promote, ("force-promote", "promote")),
            (self.force_demote, ("force-demote", "demote")),
        ];
        given(actions).next()
    }
}

#[derive(Args, Default)]
#[command(next_help_heading = "Options")]
pub(crate) struct Options {
    /// The resource
    #[arg(short, long, value_name = "ID")]
    pub(crate) resource: Option<String>,
    /// The node
    #[arg(short = 'N', long, value_name = "NODE", short_alias = 'H', alias = "host-uname")]
    pub(crate) node: Option<String>,
    /// The value for --set-parameter
    #[arg(short = 'v', long, value_name = "VALUE")]
    pub(crate) parameter_value: Option<String>,
    /// The parameter is a meta-attribute
    #[arg(short, long, overrides_with_all = ["utilization", "element"])]
    pub(crate) meta: bool,
    /// The parameter is a utilization
    #[arg(short = 'z', long, overrides_with = "element")]
    pub(crate) utilization: bool,
    /// The parameter is an attribute of the resource's element, such as description
    #[arg(long)]
    pub(crate) element: bool,
    /// The id of the parameter's set
    #[arg(short, long, value_name = "ID")]
    pub(crate) set_name: Option<String>,
    /// The id of the parameter's element
    #[arg(short = 'i', long, value_name = "ID")]
    pub(crate) nvpair: Option<String>,
    /// Follow colocations, for --set-parameter with --meta and for --constraints
    #[arg(long)]
    pub(crate) recursive: bool,
    /// The resource's element, such as primitive or group
    #[arg(short = 't', long, value_name = "ELEMENT")]
    pub(crate) resource_type: Option<String>,
    /// Let the constraint of --move or --ban expire after this time, such as PT30M
    #[arg(short = 'u', long, value_name = "DURATION", value_parser = span)]
    pub(crate) lifetime: Option<Span>,
    /// With --move: check that the resource will stay, wait for the move, and remove the constraint
    #[arg(long, requires = "move")]
    pub(crate) temporary: bool,
    /// Move or ban only the promoted role
    #[arg(long, alias = "master")]
    pub(crate) promoted: bool,
    /// With --clear: only the constraints that have expired
    #[arg(short, long)]
    pub(crate) expired: bool,
    /// With --cleanup: only the failures of this operation
    #[arg(short = 'n', long, value_name = "NAME")]
    pub(crate) operation: Option<String>,
    /// That operation's interval
    #[arg(short = 'I', long, value_name = "TIME", value_parser = duration)]
    pub(crate) interval: Option<Duration>,
    /// With --validate and --force-*: the class of an agent to run in place of a resource
    #[arg(long, value_name = "CLASS")]
    pub(crate) class: Option<String>,
    /// That agent's provider
    #[arg(long, value_name = "PROVIDER")]
    pub(crate) provider: Option<String>,
    /// That agent's name
    #[arg(long, value_name = "AGENT")]
    pub(crate) agent: Option<String>,
    /// A parameter for that agent; may be repeated
    #[arg(long, value_name = "NAME=VALUE", value_parser = pair)]
    pub(crate) option: Vec<(String, String)>,
    /// Time limit for --wait, --restart, --temporary, --validate and --force-*
    #[arg(short = 'T', long, value_name = "TIME", value_parser = duration)]
    pub(crate) timeout: Option<Duration>,
    /// With --list-options: also the advanced ones
    #[arg(long)]
    pub(crate) all: bool,
    /// Apply the command to exactly this resource, and skip checks; with --move also ban the current node
    #[arg(short, long)]
    pub(crate) force: bool,
    /// Show less
    #[arg(short = 'Q', long)]
    pub(crate) quiet: bool,
    #[arg(short, long, value_name = "FILE", hide = true)]
    pub(crate) xml_file: Option<String>,
    /// The parameters that follow the options.
    #[arg(skip)]
    pub(crate) overrides: BTreeMap<String, String>,
}

impl Options {
    /// Returns the element of the parameter's set.
    pub(super) fn set_kind(&self) -> &'static str {
        given([(self.meta, META), (self.utilization, "utilization")]).next().unwrap_or(INSTANCE)
    }
}

fn span(text: &str) -> Result<Span, &'static str> {
    Span::parse(text).ok_or("write a duration of ISO 8601, such as PT30M or P1D")
}
