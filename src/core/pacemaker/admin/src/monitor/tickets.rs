//! Shows tickets, for `crm_mon` and `crm_ticket`.

use core_status::{Markup, Status, Ticket, TimeFormat, in_hash_order};
use core_types::{Change, leading_integer};

/// The attributes that hold seconds since 1970.
const TIMES: [&str; 2] = ["last-granted", "expires"];

/// A ticket that is shown.
#[derive(Clone, Copy, Debug)]
pub struct Shown<'a> {
    /// Its name.
    pub id: &'a str,
    ticket: &'a Ticket,
    format: TimeFormat,
    /// Whether both tools have the same layout.
    is_uniform: bool,
}

/// Returns all tickets.
pub fn all(status: &Status, format: TimeFormat) -> impl Iterator<Item = Shown<'_>> {
    let is_uniform = status.has(Change::TicketToolHasFormats);
    in_hash_order(&status.tickets).into_iter().map(move |(id, ticket)| Shown { id, ticket, format, is_uniform })
}

impl Shown<'_> {
    fn state(self) -> &'static str {
        if self.ticket.is_granted { "granted" } else { "revoked" }
    }

    fn standby(self) -> &'static str {
        if self.ticket.is_standby { " [standby]" } else { "" }
    }

    fn last_granted(self) -> Option<String> {
        self.ticket.last_granted.filter(|time| *time >= 0).map(self.format.readable)
    }

    /// Returns the line of `crm_mon`.
    pub(super) fn status_line(self) -> String {
        let time = self.last_granted().map_or_default(|time| format!(" last-granted=\"{time}\""));
        [self.id, if self.is_uniform { "\t" } else { ": " }, self.state(), self.standby(), &time].concat()
    }

    /// Returns the line of `crm_ticket`.
    #[must_use]
    pub fn line(self, with_attributes: bool) -> String {
        let quote = if self.is_uniform { "" } else { "'" };
        let attributes =
            in_hash_order(&self.ticket.attributes).into_iter().filter(|_| with_attributes).map(|(name, value)| {
                let time = TIMES
                    .contains(&name)
                    .then(|| (self.format.readable)(leading_integer(value).map_or(0, |(time, _)| time)));
                time.map_or_else(|| format!("{name}={value}"), |time| format!("{name}={quote}{time}{quote}"))
            });
        let (id, state, standby) = (self.id, self.state(), self.standby());
        match (self.is_uniform, attributes.collect::<Vec<_>>().join(", ").as_str(), self.last_granted()) {
            (true, "", _) => self.status_line(),
            (true, attributes, time) => format!("{id}\t{state}{standby}{}\t({attributes})", time.map_or("", |_| " ")),
            (false, "", None) => format!("{id}\t{state}{standby:10}"),
            (false, "", Some(time)) => format!("{id}\t{state}{standby:10} last-granted='{time}'"),
            (false, attributes, _) => format!("{id}\t{state}{standby:10} ({attributes})"),
        }
    }

    /// Adds the ticket to a document.
    pub fn write(self, markup: &mut Markup) {
        markup.begin("ticket").attribute("id", self.id).attribute("status", self.state());
        markup.attribute("standby", self.ticket.is_standby).optional("last-granted", self.last_granted());
        for (name, value) in in_hash_order(&self.ticket.attributes) {
            if self.is_uniform && !TIMES.contains(&name) && !["status", "standby"].contains(&name) {
                markup.attribute(name, value);
            }
        }
        markup.end();
    }
}
