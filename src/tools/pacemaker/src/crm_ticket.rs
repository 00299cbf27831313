//! `crm_ticket`: shows and changes the tickets of a cluster at several sites.

use crate::{
    base::{CommandLine, Explain, Failure, Outcome, Output, TIMES, Tool, Xml},
    cluster::cib::{self, Cib},
};
use clap::Args;
use core_admin::{element, monitor::tickets};
use core_messages::{
    cib::{CibError, Operation},
    exit,
    results::Code,
};
use core_scheduler::Constraints;
use core_status::{Status, in_hash_order};
use core_types::{Change::TicketToolHasFormats, Release};
use core_values::is_true;
use core_xml::{Document, Element, is_name};
use std::collections::BTreeMap;

const GRANTED: &str = "granted";
const NO_TICKET: &str = "Must supply ticket ID with -t";

/// Shows and changes tickets, which permit one of several sites to run resources
#[derive(Args)]
pub(crate) struct Arguments {
    /// The ticket; queries show all by default
    #[arg(short, long, value_name = "TICKET")]
    ticket: Option<String>,
    /// Show the state
    #[arg(short = 'l', long)]
    info: bool,
    /// Show the state and all attributes
    #[arg(short = 'L', long)]
    details: bool,
    /// Show only the name
    #[arg(short = 'w', long)]
    raw: bool,
    /// Show the state as XML
    #[arg(short, long)]
    query_xml: bool,
    /// Show the constraints that depend on the ticket
    #[arg(short, long)]
    constraints: bool,
    /// Show an attribute
    #[arg(short = 'G', long, value_name = "NAME")]
    get_attr: Option<String>,
    /// Show this value if the attribute is missing
    #[arg(short, long, value_name = "VALUE")]
    default: Option<String>,
    /// Give the ticket to this site; needs --force
    #[arg(short, long)]
    grant: bool,
    /// Take the ticket from this site, with the consequences of its loss-policy; needs --force
    #[arg(short, long)]
    revoke: bool,
    /// Stop or demote the resources, and keep the ticket
    #[arg(short, long)]
    standby: bool,
    /// End the standby
    #[arg(short, long)]
    activate: bool,
    /// Set an attribute; may be repeated
    #[arg(short = 'S', long, value_name = "NAME")]
    set_attr: Vec<String>,
    /// The value for each --set-attr
    #[arg(short = 'v', long, value_name = "VALUE")]
    attr_value: Vec<String>,
    /// Remove an attribute; may be repeated
    #[arg(short = 'D', long, value_name = "NAME")]
    delete_attr: Vec<String>,
    /// Remove the ticket's whole state
    #[arg(short = 'C', long)]
    cleanup: bool,
    /// Read the state from this CIB
    #[arg(short, long, value_name = "FILE")]
    xml_file: Option<String>,
    /// Confirm a change of who has the ticket
    #[arg(short, long)]
    force: bool,
    #[arg(short = 'n', long = "set-name", short_alias = 'i', alias = "nvpair", hide = true)]
    _set: Option<String>,
    #[arg(short = 'Q', long = "quiet", hide = true)]
    _quiet: bool,
    /// The attributes to set.
    #[arg(skip)]
    values: BTreeMap<String, String>,
}

impl Tool for Arguments {
    const NAME: &str = "crm_ticket";
    const COMMANDS: &[&str] = &["info", "details", "raw", "query_xml", "constraints", "get_attr", "cleanup"];

    fn prepare(&mut self, line: &mut CommandLine, _: Release) -> Outcome {
        if self.set_attr.len() != self.attr_value.len() {
            return Err(Failure::usage("Each --set-attr needs one --attr-value"));
        }
        if let Some(name) = self.set_attr.iter().chain(&self.delete_attr).find(|name| *name == "id" || !is_name(name)) {
            return Err(Failure::usage(format_args!("'{name}' cannot be the name of an attribute")));
        }
        let mut values = self.attr_value.iter();
        for (option, name) in line.in_order(&["grant", "revoke", "standby", "activate", "set_attr"]) {
            let (name, value) = match option {
                "grant" | "revoke" => (GRANTED, (option == "grant").to_string()),
                "standby" | "activate" => ("standby", (option == "standby").to_string()),
                _ => (name, values.next().cloned().unwrap_or_default()),
            };
            self.values.insert(name.to_owned(), value);
        }
        Ok(())
    }

    fn run(self, output: &mut Output, release: Release) -> Outcome {
        Cib::with(Self::NAME, output, release, |cib, output| match &self {
            _ if self.info || self.details || self.raw => self.list(&self.status(cib, release)?, output),
            Arguments { query_xml: true, .. } => self.show_state(cib, output).or_fail("Could not query ticket XML"),
            Arguments { constraints: true, .. } => {
                self.show_constraints(cib, output, release).or_fail("Could not show ticket constraints")
            }
            Arguments { get_attr: Some(_), ticket: None, .. } => Err(Failure::new(exit::NO_SUCH_OBJECT, NO_TICKET)),
            Arguments { get_attr: Some(name), ticket: Some(id), .. } => {
                self.show_attribute(&self.status(cib, release)?, id, name, output)
            }
            _ if !self.cleanup && self.values.is_empty() && self.delete_attr.is_empty() => {
                Err(Failure::usage("Must supply a command"))
            }
            Arguments { ticket: None, .. } => Err(Failure::usage(NO_TICKET)),
            Arguments { ticket: Some(id), cleanup: true, .. } => self.clean_up(cib, id, output, release),
            Arguments { ticket: Some(id), .. } => {
                self.check_force(id, output, release)?;
                self.change(cib, id).or_fail("Could not modify ticket")
            }
        })
    }
}

/// Returns the states of all tickets. booth needs them often, and the rest of the CIB can be large.
fn states(cib: &mut Cib) -> Result<Option<Document>, Code> {
    cib.query(Some("/cib/status/tickets"))
        .map(Some)
        .or_else(|code| if code == CibError::NotFound { Ok(None) } else { Err(code) })
}

fn state_of(cib: &mut Cib, id: &str) -> Result<Option<Document>, Code> {
    Ok(states(cib)?.and_then(|all| Some(all.extract(*all.with_id(id).first()?))))
}

fn unknown(id: &str) -> Failure {
    Failure::new(exit::NO_SUCH_OBJECT, format_args!("No such ticket '{id}'"))
}

/// Explains why a grant or a revocation needs `--force`.
fn warn(id: &str, is_grant: bool, output: &mut Output, release: Release) {
    let is_new = release.has(TicketToolHasFormats);
    let text = if is_grant {
        format!(
            "If another site has '{id}', its resources would run twice. Make sure that none has it, then add --force."
        )
    } else {
        format!(
            "Without '{id}', the loss-policy of its constraints applies, which may fence nodes. --constraints shows them, and\n\
             --standby stops the resources in order. To revoke the ticket nevertheless, add --force."
        )
    };
    if is_new { output.error(text) } else { output.line(text) }
}

impl Arguments {
    /// Returns the cluster's state, with the tickets that only constraints name.
    fn status(&self, cib: &mut Cib, release: Release) -> Outcome<Status> {
        let whole = match &self.xml_file {
            Some(path) => Xml::File(path).read().map_err(|cause| Failure::new(exit::CONFIGURATION, cause))?,
            None => cib.query(None).or_fail("Could not get local CIB")?,
        };
        Ok(Constraints::read(cib::status_of(whole, release)?).status)
    }

    fn is_meant(&self, id: Option<&str>) -> bool {
        self.ticket.is_none() || self.ticket.as_deref() == id
    }

    fn list(&self, status: &Status, output: &mut Output) -> Outcome {
        if let Some(id) = self.ticket.as_ref().filter(|id| !status.tickets.contains_key(*id)) {
            return Err(unknown(id));
        }
        let wanted = || tickets::all(status, TIMES).filter(|ticket| self.is_meant(Some(ticket.id)));
        wanted()
            .for_each(|ticket| output.line(if self.raw { ticket.id.to_owned() } else { ticket.line(self.details) }));
        output.xml(|markup| markup.list("tickets", wanted(), |markup, ticket| ticket.write(markup)));
        Ok(())
    }

    fn show_state(&self, cib: &mut Cib, output: &mut Output) -> Result<(), Code> {
        let found =
            if let Some(id) = &self.ticket { state_of(cib, id) } else { states(cib) }?.ok_or(CibError::NotFound)?;
        output.text(&format!("State XML:\n\n{}", output.formatted(&found, found.root())));
        let states = found.walk(found.root()).nodes().filter(|state| found.is_named(*state, "ticket_state"));
        output.xml(|markup| {
            markup.list("tickets", states, |markup, state| markup.begin("ticket").attributes_of(&found, state).end());
        });
        Ok(())
    }

    fn show_constraints(&self, cib: &mut Cib, output: &mut Output, release: Release) -> Result<(), Code> {
        let (all, mut found) = (cib.query(Some("constraints"))?, Document::new("xpath-query"));
        let wanted = all.elements(all.root()).filter(|constraint| {
            all.is_named(*constraint, "rsc_ticket") && self.is_meant(all.attribute(*constraint, "ticket"))
        });
        let constraints: Vec<Element> =
            wanted.map(|constraint| found.insert_copy(found.root(), None, &all, constraint)).collect();
        let printed = match constraints.len() {
            0 => return Err(CibError::NotFound.into()),
            2.. if !release.has(TicketToolHasFormats) => &[found.root()],
            _ => &constraints[..],
        };
        output.line("Constraints XML:\n");
        printed.iter().for_each(|element| output.text(&output.formatted(&found, *element)));
        output.xml(|markup| {
            markup.list("tickets", &constraints, |markup, constraint| {
                markup.begin("ticket").optional("id", found.attribute(*constraint, "ticket"));
                markup.list("constraints", [*constraint], |markup, constraint| markup.copy(&found, constraint));
                markup.end();
            });
            markup.list("resources", &constraints, |markup, constraint| {
                markup.begin("resource").optional("id", found.attribute(*constraint, "rsc")).end();
            });
        });
        Ok(())
    }

    fn show_attribute(&self, status: &Status, id: &str, name: &str, output: &mut Output) -> Outcome {
        let value = status.tickets.get(id).and_then(|ticket| ticket.attributes.get(name)).or(self.default.as_ref());
        let value = value.ok_or(Failure::silent(exit::NO_SUCH_OBJECT))?;
        output.line(value);
        output.xml(|markup| {
            markup.begin("tickets").begin("ticket").attribute("id", id);
            markup.begin("attribute").attribute("name", name).attribute("value", value).end();
            markup.end();
            markup.end();
        });
        Ok(())
    }

    fn clean_up(&self, cib: &mut Cib, id: &str, output: &mut Output, release: Release) -> Outcome {
        const PROBLEM: &str = "Could not clean up ticket";
        if !self.force && self.status(cib, release)?.tickets.get(id).ok_or_else(|| unknown(id))?.is_granted {
            warn(id, false, output, release);
            return Err(Failure::silent(exit::NO_PRIVILEGE));
        }
        if let Some(state) = state_of(cib, id).or_fail(PROBLEM)? {
            cib.change(Operation::Delete, "status", state).or_fail(PROBLEM)?;
            output.line(format_args!("Cleaned up {id}"));
        }
        Ok(())
    }

    fn check_force(&self, id: &str, output: &mut Output, release: Release) -> Outcome {
        if self.force || !self.values.keys().chain(&self.delete_attr).any(|name| name == GRANTED) {
            return Ok(());
        }
        warn(id, self.values.get(GRANTED).is_some_and(|value| is_true(value)), output, release);
        let (code, hint) = if release.has(TicketToolHasFormats) {
            (exit::UNSAFE, " without --force")
        } else {
            (exit::NO_PRIVILEGE, "")
        };
        Err(Failure::new(code, format_args!("Ticket modification not allowed{hint}")))
    }

    /// Sets and removes attributes. A change that only sets some sends no others: it could undo a revocation by booth.
    fn change(&self, cib: &mut Cib, id: &str) -> Result<(), Code> {
        let old = state_of(cib, id)?;
        let was_granted = old.as_ref().and_then(|old| old.attribute(old.root(), GRANTED)).is_some_and(is_true);
        let replaced = old.filter(|old| self.delete_attr.iter().any(|name| old.attribute(old.root(), name).is_some()));
        let is_replaced = replaced.is_some();
        let mut state = replaced.unwrap_or_else(|| element("ticket_state", &[("id", id)]));
        state.remove_attributes(state.root(), |name| self.delete_attr.iter().any(|deleted| deleted == name));
        for (name, value) in in_hash_order(&self.values) {
            state.set_attribute(state.root(), name, value);
            if name == GRANTED && is_true(value) && !was_granted {
                state.set_attribute(state.root(), "last-granted", &sys_cib::now().timestamp().to_string());
            }
        }
        if is_replaced {
            return cib.change(Operation::Replace, "status", state);
        }
        let mut status = Document::new("status");
        let tickets = status.append_element(status.root(), "tickets");
        status.insert_copy(tickets, None, &state, state.root());
        if self.values.is_empty() { Ok(()) } else { cib.change(Operation::Modify, "status", status) }
    }
}
