//! The options that select what is shown.

use super::page::Format;
use crate::base::{CommandLine, Failure, Outcome, given};
use clap::Args;
use core_admin::monitor::{Choice, Sections};
use core_status::Details;
use core_types::{Change, Release};

#[derive(Args)]
#[command(next_help_heading = "Content")]
pub(super) struct Display {
    /// Add these sections, such as attributes,bans or all
    #[arg(short = 'I', long, value_name = "SECTIONS")]
    include: Vec<String>,
    /// Leave out these sections
    #[arg(short = 'U', long, value_name = "SECTIONS")]
    exclude: Vec<String>,
    /// Show only this node, or those with this tag
    #[arg(long, value_name = "NODE")]
    node: Option<String>,
    /// Show only this resource, or those with this tag
    #[arg(long, value_name = "ID")]
    resource: Option<String>,
    /// Show resources below their nodes
    #[arg(short = 'n', long)]
    group_by_node: bool,
    /// Show inactive resources
    #[arg(short = 'r', long)]
    inactive: bool,
    /// Show fail counts
    #[arg(short, long)]
    failcounts: bool,
    /// Show operations
    #[arg(short, long)]
    operations: bool,
    /// Show operations with their times
    #[arg(short, long)]
    timing_details: bool,
    /// Show tickets
    #[arg(short = 'c', long)]
    tickets: bool,
    /// Show no fencing (0), failed and pending fencing (1), or all (2, 3)
    #[arg(short = 'm', long, value_name = "LEVEL", num_args = 0..=1, default_missing_value = "2", value_parser = fence_level)]
    fence_history: Option<u8>,
    /// Show bans, or those whose ids begin like this
    #[arg(short = 'L', long, value_name = "PREFIX", num_args = 0..=1, default_missing_value = "")]
    neg_locations: Option<String>,
    /// Show attributes of nodes
    #[arg(short = 'A', long)]
    show_node_attributes: bool,
    /// Leave out the summary
    #[arg(short = 'D', long)]
    hide_headers: bool,
    /// Leave out the times of the summary
    #[arg(short = 'Q', long)]
    quiet: bool,
    /// Show ids of nodes, each instance of a clone, and failures in detail
    #[arg(short = 'R', long)]
    show_detail: bool,
    /// Show descriptions of resources
    #[arg(long)]
    show_description: bool,
    /// Show only the number of resources for each agent
    #[arg(short, long)]
    brief: bool,
    #[arg(short = 'j', long = "pending", hide = true)]
    _pending: bool,
}

/// The options that add or remove sections, with those that they stand for.
const SELECTORS: [(&str, bool, Option<&str>); 9] = [
    ("include", true, None),
    ("exclude", false, None),
    ("failcounts", true, Some("failcounts")),
    ("operations", true, Some("failcounts,operations")),
    ("timing_details", true, Some("operations")),
    ("tickets", true, Some("tickets")),
    ("neg_locations", true, Some("bans")),
    ("show_node_attributes", true, Some("attributes")),
    ("hide_headers", false, Some("summary")),
];

/// Parses a level. Text without a number means 0, as the `r` in `-1mr` does for the reference.
fn fence_level(text: &str) -> Result<u8, &'static str> {
    let level = core_types::leading_integer(text).map_or(0, |(number, _)| number.max(0));
    u8::try_from(level).ok().filter(|level| *level <= 3).ok_or("write a level from 0 to 3")
}

impl Display {
    pub(super) fn choice(&self, line: &CommandLine, format: Format, release: Release) -> Outcome<Choice> {
        let is_xml = matches!(format, Format::Xml | Format::OldXml);
        let all = if is_xml || format == Format::Html { Sections::all() } else { !Sections::OPTIONS };
        let default = if is_xml { all } else { Sections::DEFAULT };
        let mut sections = match self.fence_history {
            Some(0) => default - Sections::FENCING,
            None | Some(1) => default | Sections::FENCING_FAILED | Sections::FENCING_PENDING,
            Some(_) => default | Sections::FENCING,
        };
        sections.set(Sections::TIMES, !self.quiet);
        let details = given([
            (true, Details::PENDING),
            (self.group_by_node, Details::BY_NODE),
            (self.inactive || is_xml, Details::INACTIVE),
            (self.timing_details || is_xml, Details::TIMING),
            (self.show_detail, Details::INTERNALS | Details::TECHNICAL),
            (
                self.show_description || (self.show_detail && release.has(Change::DescriptionsAreShown)),
                Details::DESCRIPTIONS,
            ),
            (self.brief, Details::BRIEF),
        ]);
        let mut choice = Choice {
            sections,
            details: details.collect(),
            node: self.node.clone(),
            resource: self.resource.clone(),
            ban_prefix: String::new(),
        };
        for (option, value) in line.in_order(&SELECTORS.map(|(id, ..)| id)) {
            for (_, is_wanted, list) in SELECTORS.into_iter().filter(|(id, ..)| *id == option) {
                choice.select(list.unwrap_or(value), is_wanted, [all, default]).map_err(Failure::usage)?;
            }
        }
        Ok(Choice { ban_prefix: self.neg_locations.clone().unwrap_or(choice.ban_prefix), ..choice })
    }
}
