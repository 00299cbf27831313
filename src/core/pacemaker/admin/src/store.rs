//! The two requests to a CIB that commands are made of.

use core_cib::attribute::Store;
use core_messages::{
    cib::{CallOptions, CibError, Command, Operation},
    results::Code,
};
use core_xml::Document;

/// Returns a section, what an XPath finds, or by default everything.
///
/// # Errors
/// The request has failed.
pub fn query(store: &mut impl Store, part: Option<&str>) -> Result<Document, Code> {
    let mut options = CallOptions::SYNC_CALL | CallOptions::SCOPE_LOCAL;
    options.set(CallOptions::XPATH, part.is_some_and(|part| part.starts_with('/')));

    let command = Command { section: part.map(str::to_owned), ..Command::new(Operation::Query, options) };
    store.perform(command)?.ok_or(CibError::NoMessage.into())
}

/// Changes a section with data.
///
/// # Errors
/// The request has failed.
pub fn change(store: &mut impl Store, operation: Operation, section: &str, data: Document) -> Result<(), Code> {
    let command = Command::new(operation, CallOptions::SYNC_CALL);
    store.perform(Command { section: Some(section.to_owned()), data: Some(data), ..command }).map(drop)
}
