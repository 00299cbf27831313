//! The options that qualify an action.

use crate::base::{duration, given, pair};
use clap::Args;
use core_admin::parameter::{INSTANCE, META};
use core_cib_model::values::Span;
use std::{collections::BTreeMap, time::Duration};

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
