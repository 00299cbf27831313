//! The common requests, for both clients. Any other one is a [`Command`].

use super::{
    error::{Error, Mismatch},
    event::Reply,
};
use core_messages::cib::{CallOptions, CibError, Command, Operation};
use core_xml::Document;

/// A part of the CIB.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Section {
    /// The whole CIB.
    All,
    /// Everything but the status.
    Configuration,
    /// The cluster's options.
    Options,
    /// The nodes and their permanent attributes.
    Nodes,
    /// The resources.
    Resources,
    /// Constraints on the location and order of resources.
    Constraints,
    /// Defaults for resources.
    ResourceDefaults,
    /// Defaults for operations.
    OperationDefaults,
    /// Access rules.
    Acls,
    /// The order of fence devices.
    FencingTopology,
    /// Named sets of ids.
    Tags,
    /// Alert agents and their recipients.
    Alerts,
    /// The state of nodes and the history of resources.
    Status,
}

impl Section {
    /// Returns the name of the section's element; `None` for the whole CIB.
    #[must_use]
    pub fn name(self) -> Option<&'static str> {
        Some(match self {
            Section::All => return None,
            Section::Configuration => "configuration",
            Section::Options => "crm_config",
            Section::Nodes => "nodes",
            Section::Resources => "resources",
            Section::Constraints => "constraints",
            Section::ResourceDefaults => "rsc_defaults",
            Section::OperationDefaults => "op_defaults",
            Section::Acls => "acls",
            Section::FencingTopology => "fencing-topology",
            Section::Tags => "tags",
            Section::Alerts => "alerts",
            Section::Status => "status",
        })
    }
}

/// Returns a query for a section of the connected manager's copy.
pub(super) fn query(section: Section) -> Command {
    let section = section.name().map(str::to_owned);
    Command { section, ..Command::new(Operation::Query, CallOptions::SCOPE_LOCAL) }
}

/// Returns a query for what an XPath finds in the connected manager's copy.
pub(super) fn search(xpath: &str) -> Command {
    let options = CallOptions::SCOPE_LOCAL | CallOptions::XPATH;
    Command { section: Some(xpath.to_owned()), ..Command::new(Operation::Query, options) }
}

/// Returns a change of a section on all nodes.
pub(super) fn change(operation: Operation, section: Section, data: Document) -> Command {
    let section = section.name().map(str::to_owned);
    Command { section, data: Some(data), ..Command::new(operation, CallOptions::empty()) }
}

/// Reads the reply to a [`query`].
pub(super) fn read_query(reply: &Reply) -> Result<Document, Error> {
    reply.check()?;
    Ok(reply.output().ok_or(Mismatch::NoOutput)?)
}

/// Reads the reply to a [`search`], for which it is no error to find nothing.
pub(super) fn read_search(reply: &Reply) -> Result<Option<Document>, Error> {
    match reply.check() {
        Ok(()) => Ok(reply.output()),
        Err(Error::Refused(CibError::NotFound)) => Ok(None),
        Err(error) => Err(error),
    }
}
