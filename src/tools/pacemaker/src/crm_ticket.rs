//! `crm_ticket`: shows and changes the tickets of a cluster at several sites.

use crate::{
    base::{CommandLine, Explain, Failure, Outcome, Output, Tool, Xml},
    cluster::cib::{self, Cib},
};
use clap::Args;
use core_cib_model::values::is_true;
use core_messages::{exit, results::Code};
use core_scheduler::Constraints;
use core_status::Status;
use core_types::{Change::TicketToolHasFormats, Release};
use pacemaker_admin::tickets::{self, Edit, GRANTED};
use std::collections::BTreeMap;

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
        if let Some(name) = self.set_attr.iter().chain(&self.delete_attr).find(|name| !tickets::is_attribute_name(name))
        {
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
        cib::with(Self::NAME, output, release, |cib, output| match &self {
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
                self.edit().apply(cib, id).or_fail("Could not modify ticket")
            }
        })
    }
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

    fn list(&self, status: &Status, output: &mut Output) -> Outcome {
        let id = self.ticket.as_deref();
        let wanted = tickets::select(status, id).map_err(|_| unknown(id.unwrap_or_default()))?;

        for ticket in &wanted {
            output.line(if self.raw { ticket.id.to_owned() } else { ticket.line(self.details) });
        }
        output.xml(|markup| tickets::write_summaries(&wanted, markup));
        Ok(())
    }

    fn show_state(&self, cib: &mut Cib, output: &mut Output) -> Result<(), Code> {
        let found = tickets::find_states(cib, self.ticket.as_deref())?;

        output.line("State XML:\n");
        found.iter().for_each(|state| output.text(&output.formatted(state, state.root())));
        output.xml(|markup| tickets::write_states(&found, markup));
        Ok(())
    }

    fn show_constraints(&self, cib: &mut Cib, output: &mut Output, release: Release) -> Result<(), Code> {
        let found = tickets::find_constraints(cib, self.ticket.as_deref())?;
        let mut printed: Vec<_> = found.elements(found.root()).collect();
        if printed.len() > 1 && !release.has(TicketToolHasFormats) {
            printed = vec![found.root()];
        }

        output.line("Constraints XML:\n");
        printed.iter().for_each(|element| output.text(&output.formatted(&found, *element)));
        output.xml(|markup| tickets::write_constraints(&found, markup));
        Ok(())
    }

    fn show_attribute(&self, status: &Status, id: &str, name: &str, output: &mut Output) -> Outcome {
        let value = tickets::find_attribute(status, id, name).or(self.default.as_deref());
        let value = value.ok_or(Failure::silent(exit::NO_SUCH_OBJECT))?;

        output.line(value);
        output.xml(|markup| tickets::write_attribute(id, name, value, markup));
        Ok(())
    }

    fn edit(&self) -> Edit<'_> {
        Edit { values: &self.values, removed: &self.delete_attr }
    }

    fn clean_up(&self, cib: &mut Cib, id: &str, output: &mut Output, release: Release) -> Outcome {
        if !self.force && self.status(cib, release)?.tickets.get(id).ok_or_else(|| unknown(id))?.is_granted {
            warn(id, false, output, release);
            return Err(Failure::silent(exit::NO_PRIVILEGE));
        }
        if tickets::delete(cib, id).or_fail("Could not clean up ticket")? {
            output.line(format_args!("Cleaned up {id}"));
        }
        Ok(())
    }

    fn check_force(&self, id: &str, output: &mut Output, release: Release) -> Outcome {
        if self.force || !self.edit().needs_force() {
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
}
