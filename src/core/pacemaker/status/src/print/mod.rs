//! Shows the state of a cluster to users, as `crm_mon` and `crm_simulate` do.
//!
//! There is a text for people and XML for programs. Scripts parse both, so their layout equals that of the reference's tools.

mod collective;
mod failure;
mod history;
mod markup;
mod node;
mod outline;
mod resource;
mod view;
mod xml;

pub use markup::{Markup, command_line, version_line};
pub use node::Health;
pub use outline::{Outline, printable};
pub use view::{Details, View};

use crate::{RscFlags, Status};
use core_cib_model::values::DateTime;

/// Formats times in seconds since 1970 for users, in their time zone.
#[derive(Clone, Copy, Debug)]
pub struct TimeFormat {
    /// As ctime(3) does: `Mon Nov 23 03:27:16 2026`.
    pub readable: fn(i64) -> String,
    /// Converts to local time.
    pub local: fn(i64) -> DateTime,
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
        self.counts_in(self.resources.outermost())
    }

    /// Counts the primitives in some resources.
    #[must_use]
    pub fn counts_in(&self, rscs: &[crate::RscId]) -> Counts {
        let mut counts = Counts::default();
        for rsc in rscs.iter().flat_map(|rsc| self.resources.shown_parts(*rsc)) {
            let resource = &self[rsc];
            if !resource.is(RscFlags::ORPHAN) || resource.role > crate::Role::Stopped {
                counts.all += 1;
                counts.disabled += usize::from(self.resources.is_disabled(rsc));
                counts.blocked += usize::from(resource.is(RscFlags::BLOCKED));
            }
        }
        counts
    }

    fn whole_view(&self, show: Show) -> View<'_> {
        let pending = if show.pending { Details::PENDING } else { Details::empty() };
        View::new(self, Details::INACTIVE | Details::TECHNICAL | pending)
    }

    /// Adds the state of the cluster to a text.
    pub fn print(&self, show: Show, outline: &mut Outline) {
        let view = self.whole_view(show);
        view.print_nodes(outline);
        view.print_resources(outline);
        if show.attributes {
            view.print_attributes(outline);
        }
        if let Some(format) = show.failures {
            view.print_histories(format, outline);
            view.print_failures(format, outline);
        }
    }

    /// Adds the state of the cluster to a document.
    pub fn write(&self, show: Show, markup: &mut Markup) {
        let view = self.whole_view(show);
        view.write_nodes(markup);
        view.write_resources(markup);
        if show.attributes {
            view.write_attributes(markup);
        }
        if let Some(format) = show.failures {
            view.write_histories(format, markup);
            view.write_failures(format, markup);
        }
    }
}
