//! Tickets, which a cluster at several sites needs to run a resource.

use core_cib_model::values::is_true;
use core_types::leading_integer;
use core_xml::{Document, Element};
use std::collections::BTreeMap;

/// The state of a ticket.
#[derive(Clone, Debug, Default)]
pub struct Ticket {
    /// Whether this site has the ticket.
    pub is_granted: bool,
    /// Whether the site must not use the ticket for now.
    pub is_standby: bool,
    /// When the ticket was granted in seconds since 1970, if known.
    pub last_granted: Option<i64>,
    /// All attributes.
    pub attributes: BTreeMap<String, String>,
}

impl Ticket {
    /// Takes over the attributes of a `ticket_state`.
    pub(crate) fn update(&mut self, cib: &Document, state: Element) {
        let attributes = cib.attributes(state).filter(|attribute| attribute.name() != "id");
        self.attributes.extend(attributes.map(|attribute| (attribute.name().to_owned(), attribute.value().to_owned())));
        let is_set = |name: &str| self.attributes.get(name).is_some_and(|value| is_true(value));
        self.is_granted = is_set("granted");
        self.is_standby = is_set("standby");
        let last = self.attributes.get("last-granted").and_then(|time| leading_integer(time));
        self.last_granted = last.map(|(time, _)| time).or(self.last_granted);
    }

    /// Returns whether resources may run because of the ticket.
    #[must_use]
    pub fn is_usable(&self) -> bool {
        self.is_granted && !self.is_standby
    }
}
