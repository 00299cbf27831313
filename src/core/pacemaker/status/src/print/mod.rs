//! Shows the state of a cluster to users, as `crm_mon` and `crm_simulate` do.
//!
//! There is a text for people and XML for programs. Scripts parse both, so their layout equals that of the reference's tools.

mod failure;
mod markup;
mod node;
mod outline;
mod resource;
mod xml;

pub use markup::{Markup, command_line, version_line};
pub use outline::{Outline, printable};

use crate::{RscFlags, Status};

/// Formats times in seconds since 1970 for users, in their time zone.
#[derive(Clone, Copy, Debug)]
pub struct TimeFormat {
    /// As ctime(3) does: `Mon Nov 23 03:27:16 2026`.
    pub readable: fn(i64) -> String,
    /// With the distance from UTC: `2026-11-23 03:27:16 +01:00`, or `2026-11-23 02:27:16Z`.
    pub iso: fn(i64) -> String,
}

/// What is shown beside nodes and resources.
#[derive(Clone, Copy, Debug, Default)]
pub struct Show {
    /// Whether operations are shown that have not ended.
    pub pending: bool,
    /// Whether attributes of nodes are shown.
    pub attributes: bool,
    /// With a format for times: fail counts and failed operations are shown.
    pub failures: Option<TimeFormat>,
}

/// Numbers of primitives, with each instance of a clone. Inactive orphans do not count.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Counts {
    /// All primitives.
    pub all: usize,
    /// Those that the configuration keeps from running or from being promoted.
    pub disabled: usize,
    /// Those that stay as they are because of a failure.
    pub blocked: usize,
}

impl Status {
    /// Counts primitives.
    #[must_use]
    pub fn counts(&self) -> Counts {
        let mut counts = Counts::default();
        for rsc in self.resources.outermost().iter().flat_map(|rsc| self.resources.shown_parts(*rsc)) {
            let resource = &self[rsc];
            if !resource.is(RscFlags::ORPHAN) || resource.role > crate::Role::Stopped {
                counts.all += 1;
                counts.disabled += usize::from(self.resources.is_disabled(rsc));
                counts.blocked += usize::from(resource.is(RscFlags::BLOCKED));
            }
        }
        counts
    }

    /// Adds the state of the cluster to a text.
    pub fn print(&self, show: Show, outline: &mut Outline) {
        let has_nodes = node::print_nodes(self, outline);
        if has_nodes {
            outline.blank();
        }
        resource::print_resources(self, show, outline);
        if show.attributes {
            node::print_attributes(self, outline);
        }
        if let Some(format) = show.failures {
            failure::print_fail_counts(self, format, outline);
            failure::print_failures(self, format, outline);
        }
    }
}
