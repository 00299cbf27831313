//! Performs the requests of daemons on a CIB at once, without a CIB manager.

use crate::AnySchema;
use core_cib::{Answer, Cib, Origin, Request, Versioning};
use core_messages::cib::{self, CibError, Command, Operation};
use core_xml::Document;

/// Performs a change. Returns the notification about it, unless the CIB is as before.
///
/// # Errors
/// The reason why the change failed.
pub fn change(cib: &mut Cib, command: &Command) -> Result<Option<Document>, CibError> {
    let request = Request {
        operation: Operation::named(&command.operation).expect("a known operation"),
        section: command.section.as_deref(),
        options: command.options,
        data: command.data.as_ref().map(|data| (data, data.root())),
        digest: None,
        origin: Origin::default(),
        access: None,
        newest_schema: None,
    };
    let change = cib.change(&request, Versioning::Managed, &AnySchema).map_err(|failure| failure.error)?;
    Ok(change.patch.map(|patch| cib::change(cib.document(), &command.document(1, ""), 0, None, &patch)))
}

/// Returns the answer to a query, or `None` if it finds nothing.
#[must_use]
pub fn query(cib: &Cib, command: &Command) -> Option<Document> {
    match cib.query(command.section.as_deref(), command.options, core_types::Release::OLDEST).ok()? {
        Answer::Element(node) => Some(cib.document().extract(node)),
        Answer::Made(document) => Some(document),
    }
}
