//! `crm_attribute`: queries and changes options of the cluster and attributes of nodes.

mod request;
pub(crate) mod shortcuts;

use crate::{
    base::{Failure, Outcome, Output, Tool},
    cluster::attributes::Wait,
};
use clap::Args;
use core_cib_model::values::Pattern;
use core_messages::attributes::UTILIZATION;
use core_types::Release;
use pacemaker_admin::options::Owner;
use request::{Basics, Request, promotion_score};

/// Queries and changes options of the cluster and attributes of nodes
#[derive(Args)]
pub(crate) struct Arguments {
    #[command(flatten)]
    basics: Basics,
    /// The option or attribute; a query without it shows all
    #[arg(short, long, alias = "attr-name")]
    name: Option<String>,
    /// Select all attributes whose names match this regular expression
    #[arg(short = 'P', long, conflicts_with = "name")]
    pattern: Option<Pattern>,
    /// Select the promotion score of a resource, by default of the calling agent's
    #[arg(short, long, value_name = "RESOURCE", num_args = 0..=1, default_missing_value = "", overrides_with = "name")]
    promotion: Option<String>,
    /// Use crm_config, rsc_defaults, op_defaults, tickets, nodes or status
    #[arg(short = 't', long = "type", value_name = "SECTION", overrides_with = "lifetime")]
    section: Option<String>,
    /// Use only the set with this id
    #[arg(short, long, value_name = "ID")]
    set_name: Option<String>,
    /// Use a capacity of the node instead of an attribute
    #[arg(short = 'z', long)]
    utilization: bool,
    /// Show this value if the query finds none
    #[arg(short, long, value_name = "VALUE")]
    default: Option<String>,
    /// End only when this node (local) or all nodes (cluster) have a value that lasts until the reboot
    #[arg(short = 'W', long, value_name = "UNTIL", value_enum, default_value_t)]
    wait: Wait,
    /// Has no effect: value++ and value+=N always add to the old value
    #[arg(long = "score")]
    _score: bool,
    /// Describe the options that the cluster knows; TYPE must be cluster
    #[arg(short = 'L', long, value_name = "TYPE")]
    list_options: Option<String>,
    /// Describe advanced and deprecated options, too
    #[arg(short, long)]
    all: bool,
    #[arg(short = '!', long, hide = true)]
    inhibit_policy_engine: bool,
}

impl Tool for Arguments {
    const NAME: &str = request::CLIENT;
    const COMMANDS: &[&str] = &["query", "update", "delete", "list_options"];

    fn run(self, output: &mut Output, release: Release) -> Outcome {
        if let Some(kind) = &self.list_options {
            if kind != "cluster" {
                return Err(Failure::usage(format_args!(
                    "Invalid --list-options value '{kind}'. Allowed values: cluster"
                )));
            }
            output.line(Owner::Cluster.describe(self.all, release));
            output.xml(|markup| Owner::Cluster.write(release, markup));
            return Ok(());
        }
        let usual_section = match &self {
            Arguments { utilization: true, .. } => "nodes",
            Arguments { promotion: Some(_), .. } => "status",
            Arguments { basics: Basics { node: Some(_), .. }, .. } => "nodes",
            _ => "crm_config",
        };
        let no_resource = || {
            Failure::usage("-p/--promotion must be called from an OCF resource agent or with a resource ID specified")
        };
        let score =
            self.promotion.map(|resource| promotion_score(Some(resource)).ok_or_else(no_resource)).transpose()?;
        let mut request =
            Request::new(self.basics, score.or(self.name), self.section.as_deref().unwrap_or(usual_section), release);
        request.at.set = self.set_name;
        request.at.set_type = self.utilization.then(|| UTILIZATION.to_owned());
        Request {
            pattern: self.pattern,
            default: self.default,
            wait: self.wait,
            is_hidden: self.inhibit_policy_engine,
            ..request
        }
        .run(output)
    }
}
