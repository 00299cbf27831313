//! The report of `crm_mon`: its sections, their order, and those that need more than the cluster's state.

mod fencing;
mod sections;
mod summary;
pub mod tickets;

pub use fencing::FenceHistory;
pub use sections::Sections;
pub use summary::one_line;

use core_messages::launcher::Health;
use core_scheduler::Constraints;
use core_scheduler_base::placement::{Location, Locations};
use core_status::{Counts, Details, Markup, NodeIndex, Outline, Role, Status, TimeFormat, View};

/// What the user wants to see.
#[derive(Clone, Debug, Default)]
pub struct Choice {
    /// The sections.
    pub sections: Sections,
    /// How they are shown.
    pub details: Details,
    /// A node's name or a tag; `None` for all nodes.
    pub node: Option<String>,
    /// A resource's id or a tag; `None` for all resources.
    pub resource: Option<String>,
    /// The beginning of the ids of the bans.
    pub ban_prefix: String,
}

/// What other daemons than the CIB manager have reported.
#[derive(Clone, Debug, Default)]
pub struct Surroundings {
    /// The state of pacemakerd.
    pub launcher: Option<Health>,
    /// The name of the local node.
    pub node: Option<String>,
    /// The fencer's history, or the exit code for its absence.
    pub fencing: Option<Result<FenceHistory, u8>>,
}

/// A report.
#[derive(Debug)]
pub struct Monitor<'a> {
    status: Status,
    /// The numbers of resources, before lost tickets have blocked any.
    counts: Counts,
    locations: Locations,
    choice: &'a Choice,
    surroundings: &'a Surroundings,
    format: TimeFormat,
    nodes: Option<Vec<String>>,
    resources: Option<Vec<String>>,
    /// Whether XML reports a missing DC even without that section.
    stresses_missing_dc: bool,
}

impl<'a> Monitor<'a> {
    /// Prepares a report. Reads the constraints only if a section needs them.
    #[must_use]
    pub fn new(status: Status, choice: &'a Choice, surroundings: &'a Surroundings, format: TimeFormat) -> Monitor<'a> {
        let counts = status.counts();
        let (status, locations) = if choice.sections.intersects(Sections::BANS | Sections::TICKETS) {
            let Constraints { status, locations, .. } = Constraints::read(status);
            (status, locations)
        } else {
            (status, Locations::default())
        };
        let tagged = |tag| status.tags.members(tag).unwrap_or_default();
        let nodes = choice.node.as_deref().filter(|name| *name != "*").map(|name| match status.nodes.find(name) {
            Some(_) => vec![name.to_owned()],
            None => status
                .nodes
                .ids()
                .filter(|node| tagged(name).contains(&status[*node].id))
                .map(|node| status[node].name.clone())
                .collect(),
        });
        let resources =
            choice.resource.as_deref().filter(|id| *id != "*").map(|id| match status.resources.find_or_instance(id) {
                Some(rsc) if id.contains(':') => vec![status[rsc].id.clone()],
                Some(rsc) => vec![status.resources.printable_id(rsc).to_owned()],
                None => tagged(id).to_vec(),
            });
        Monitor { status, counts, locations, choice, surroundings, format, nodes, resources, stresses_missing_dc: true }
    }

    /// Adds a state within a simulation to a document. It has exactly the chosen sections, and nothing from the constraints.
    pub fn write_simulated(status: Status, choice: &Choice, format: TimeFormat, markup: &mut Markup) {
        let monitor = Monitor {
            counts: status.counts(),
            status,
            locations: Locations::default(),
            choice,
            surroundings: &Surroundings::default(),
            format,
            nodes: None,
            resources: None,
            stresses_missing_dc: false,
        };
        monitor.write(markup);
    }

    fn has(&self, sections: Sections) -> bool {
        self.choice.sections.intersects(sections)
    }

    fn view(&self) -> View<'_> {
        let mut details = self.choice.details;
        details.set(Details::OPERATIONS, self.has(Sections::OPERATIONS));
        View { status: &self.status, details, nodes: self.nodes.as_deref(), resources: self.resources.as_deref() }
    }

    /// Returns the negative scores of location constraints.
    fn bans(&self) -> impl Iterator<Item = (&Location, NodeIndex, i32)> {
        let wanted = self.locations.all().filter(|location| {
            self.has(Sections::BANS)
                && location.id.starts_with(&self.choice.ban_prefix)
                && self.view().includes(location.rsc)
        });
        wanted
            .flat_map(|location| location.nodes.iter().map(move |(node, score)| (location, *node, *score)))
            .filter(|(.., score)| *score < 0)
    }

    /// Adds the report to a text.
    pub fn print(&self, outline: &mut Outline) {
        let view = self.view();
        self.print_summary(outline);
        if self.has(Sections::NODES) {
            view.print_nodes(outline);
        }
        if self.has(Sections::RESOURCES) {
            view.print_resources(outline);
        }
        if self.has(Sections::ATTRIBUTES) {
            view.print_attributes(outline);
        }
        if self.has(Sections::FAILCOUNTS | Sections::OPERATIONS) {
            view.print_histories(self.format, outline);
        }
        if self.has(Sections::FAILURES) {
            view.print_failures(self.format, outline);
        }
        self.print_failed_fencing(outline);
        if self.has(Sections::TICKETS) {
            outline.section("Tickets");
            tickets::all(&self.status, self.format).for_each(|ticket| outline.item(ticket.status_line()));
            outline.end_or_remove();
        }
        outline.section("Negative Location Constraints");
        for (Location { id, rsc, role, .. }, node, _) in self.bans() {
            let role = if *role == Role::Promoted { "in Promoted role " } else { "" };
            outline.item(format_args!(
                "{id}\tprevents {} from running {role}on {}",
                self.status[*rsc].id,
                view.node_name(node)
            ));
        }
        outline.end_or_remove();
        self.print_other_fencing(outline);
    }

    /// Adds the report to a document.
    pub fn write(&self, markup: &mut Markup) {
        let view = self.view();
        self.write_summary(markup);
        if self.has(Sections::NODES) {
            view.write_nodes(markup);
        }
        if self.has(Sections::RESOURCES) {
            view.write_resources(markup);
        }
        if self.has(Sections::ATTRIBUTES) {
            view.write_attributes(markup);
        }
        if self.has(Sections::FAILCOUNTS | Sections::OPERATIONS) {
            view.write_histories(self.format, markup);
        }
        if self.has(Sections::FAILURES) {
            view.write_failures(self.format, markup);
        }
        self.write_fencing(markup);
        if self.has(Sections::TICKETS) {
            markup.list("tickets", tickets::all(&self.status, self.format), |markup, ticket| ticket.write(markup));
        }
        markup.list("bans", self.bans(), |markup, (Location { id, rsc, role, .. }, node, score)| {
            markup.begin("ban").attribute("id", id).attribute("resource", &self.status[*rsc].id);
            markup.attribute("node", &self.status[node].name).attribute("weight", score);
            markup
                .attribute("promoted-only", *role == Role::Promoted)
                .attribute("master_only", *role == Role::Promoted)
                .end();
        });
    }
}
