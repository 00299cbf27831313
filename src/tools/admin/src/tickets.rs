//! Reads and changes tickets, for `crm_ticket` and `pcmk_ticket_*()`. Where an id is optional, `None` selects all tickets.

use crate::{
    TIMES,
    cib::{Cib, repeat_after},
};
use core_admin::{
    element,
    monitor::tickets::{self, Shown},
};
use core_cib::attribute::Store;
use core_cib_model::{status::names, values::is_true};
use core_messages::{
    cib::{CallOptions, CibError, Command, Operation},
    results::Code,
};
use core_status::{Markup, Status, in_hash_order};
use core_xml::{Document, Element, XPath, is_name};
use std::collections::BTreeMap;

/// The attribute that says whether this site has a ticket.
pub const GRANTED: &str = "granted";
/// The XPath of all tickets' states.
const TICKETS: &str = "/cib/status/tickets";

/// Returns the states of all tickets. booth needs them often, and the rest of the CIB can be large.
fn states(cib: &mut impl Store) -> Result<Option<Document>, Code> {
    let query = Command::new(Operation::Query, CallOptions::SYNC_CALL | CallOptions::SCOPE_LOCAL | CallOptions::XPATH);
    cib.perform(Command { section: Some(TICKETS.to_owned()), ..query })
        .or_else(|code| if code == CibError::NotFound { Ok(None) } else { Err(code) })
}

/// Returns the states of one ticket. A CIB that was edited by hand can have several.
fn states_of(cib: &mut impl Store, id: &str) -> Result<Vec<Document>, Code> {
    let Some(all) = states(cib)? else { return Ok(Vec::new()) };
    Ok(all.elements(all.root()).filter(|state| all.id(*state) == Some(id)).map(|state| all.extract(state)).collect())
}

/// Returns a ticket's states, or the one element with those of all tickets. Fails if there are none.
pub fn find_states(cib: &mut Cib, id: Option<&str>) -> Result<Vec<Document>, Code> {
    let found = match id {
        Some(id) => states_of(cib, id)?,
        None => states(cib)?.into_iter().collect(),
    };
    if found.is_empty() { Err(CibError::NotFound.into()) } else { Ok(found) }
}

/// Adds the result of [`find_states`] to a document.
pub fn write_states(found: &[Document], markup: &mut Markup) {
    markup.begin("tickets");
    for part in found {
        // as upstream, show an empty list as a ticket without attributes
        let is_empty = part.child(part.root(), None).is_none();
        let is_shown = |node: &Element| part.is_named(*node, names::TICKET_STATE) || (is_empty && *node == part.root());
        for state in part.walk(part.root()).nodes().filter(is_shown) {
            markup.begin("ticket").attributes_of(part, state).end();
        }
    }
    markup.end();
}

/// Returns a ticket of a status. Fails if it is unknown.
pub fn select<'a>(status: &'a Status, id: Option<&str>) -> Result<Vec<Shown<'a>>, Code> {
    if id.is_some_and(|id| !status.tickets.contains_key(id)) {
        return Err(CibError::NotFound.into());
    }
    Ok(tickets::all(status, TIMES).filter(|ticket| id.is_none_or(|id| id == ticket.id)).collect())
}

/// Adds the result of [`select`] to a document.
pub fn write_summaries(tickets: &[Shown<'_>], markup: &mut Markup) {
    markup.list("tickets", tickets, |markup, ticket| ticket.write(markup));
}

/// Returns an element with the constraints that depend on a ticket. Fails if there are none.
pub fn find_constraints(cib: &mut Cib, id: Option<&str>) -> Result<Document, Code> {
    let all = cib.query(Some("constraints"))?;
    let mut found = Document::new("xpath-query");

    for constraint in all.elements(all.root()) {
        if all.is_named(constraint, "rsc_ticket") && (id.is_none() || id == all.attribute(constraint, "ticket")) {
            found.insert_copy(found.root(), None, &all, constraint);
        }
    }
    if found.child(found.root(), None).is_some() { Ok(found) } else { Err(CibError::NotFound.into()) }
}

/// Adds the result of [`find_constraints`] to a document.
pub fn write_constraints(found: &Document, markup: &mut Markup) {
    markup.list("tickets", found.elements(found.root()), |markup, constraint| {
        markup.begin("ticket").optional("id", found.attribute(constraint, "ticket"));
        markup.list("constraints", [constraint], |markup, constraint| markup.copy(found, constraint));
        markup.end();
    });
    markup.list("resources", found.elements(found.root()), |markup, constraint| {
        markup.begin("resource").optional("id", found.attribute(constraint, "rsc")).end();
    });
}

/// Returns the value of a ticket's attribute.
pub fn find_attribute<'a>(status: &'a Status, id: &str, name: &str) -> Option<&'a str> {
    Some(status.tickets.get(id)?.attributes.get(name)?)
}

/// Adds a ticket's attribute to a document.
pub fn write_attribute(id: &str, name: &str, value: &str, markup: &mut Markup) {
    markup.begin("tickets").begin("ticket").attribute("id", id);
    markup.begin("attribute").attribute("name", name).attribute("value", value).end();
    markup.end();
    markup.end();
}

/// Removes a ticket's state. Returns whether it had one.
pub fn delete(cib: &mut Cib, id: &str) -> Result<bool, Code> {
    let states = states_of(cib, id)?;
    let had_state = !states.is_empty();

    // With all attributes in the request, a state that has just changed would stay.
    for _ in states {
        cib.change(Operation::Delete, "status", element(names::TICKET_STATE, &[("id", id)]))?;
    }
    Ok(had_state)
}

/// Returns whether users may set or remove an attribute with this name.
pub fn is_attribute_name(name: &str) -> bool {
    name != "id" && is_name(name)
}

/// A change of a ticket's attributes.
pub struct Edit<'a> {
    /// Those to set.
    pub values: &'a BTreeMap<String, String>,
    /// Those to remove.
    pub removed: &'a [String],
}

impl Edit<'_> {
    /// Returns the names of all attributes that change.
    pub fn names(&self) -> impl Iterator<Item = &String> {
        self.values.keys().chain(self.removed)
    }

    /// Returns whether the change can grant or revoke the ticket.
    pub fn needs_force(&self) -> bool {
        self.names().any(|name| name == GRANTED)
    }

    /// Sets and removes attributes. Never writes back an old value, which could undo a revocation by booth.
    pub fn apply(&self, cib: &mut impl Store, id: &str) -> Result<(), Code> {
        repeat_after(CibError::NotFound, || self.apply_once(cib, id))
    }

    /// Only a replacement can remove an attribute. It fails with [`CibError::NotFound`] if the state has changed meanwhile.
    fn apply_once(&self, cib: &mut impl Store, id: &str) -> Result<(), Code> {
        let old = states_of(cib, id)?.into_iter().next();
        let was_granted = old.as_ref().and_then(|old| old.attribute(old.root(), GRANTED)).is_some_and(is_true);
        let replaced = old.filter(|old| self.removed.iter().any(|name| old.attribute(old.root(), name).is_some()));
        let unchanged = replaced.as_ref().map(xpath_of);

        let mut state = replaced.unwrap_or_else(|| element(names::TICKET_STATE, &[("id", id)]));
        state.remove_attributes(state.root(), |name| self.removed.iter().any(|deleted| deleted == name));
        for (name, value) in in_hash_order(self.values) {
            state.set_attribute(state.root(), name, value);
            if name == GRANTED && is_true(value) && !was_granted {
                state.set_attribute(state.root(), "last-granted", &sys_cib::now().timestamp().to_string());
            }
        }

        let command = if unchanged.is_some() {
            let command = Command::new(Operation::Replace, CallOptions::SYNC_CALL | CallOptions::XPATH);
            Command { section: unchanged, data: Some(state), ..command }
        } else if self.values.is_empty() {
            return Ok(());
        } else {
            let mut status = Document::new("status");
            let tickets = status.append_element(status.root(), "tickets");
            status.insert_copy(tickets, None, &state, state.root());
            let command = Command::new(Operation::Modify, CallOptions::SYNC_CALL);
            Command { section: Some("status".to_owned()), data: Some(status), ..command }
        };
        cib.perform(command).map(drop)
    }
}

/// Returns an XPath that finds a ticket's state as long as it has exactly these attributes.
fn xpath_of(state: &Document) -> String {
    let condition = |name, value| format!("[@*[name()='{name}']={}]", XPath::literal(value));
    let conditions: Vec<String> =
        state.attributes(state.root()).map(|own| condition(own.name(), own.value())).collect();
    format!("{TICKETS}/{}{}[count(@*)={}]", names::TICKET_STATE, conditions.concat(), conditions.len())
}
