//! Random changes of CIBs, under the installed schemas. Skipped with a message if there are none.

mod edits;
mod parts;
mod simplified;

use core_cib::schema::Schemas;
use core_types::paths::SCHEMAS;
use std::path::Path;
use sys_xml::Folder;

/// Returns the installed schemas.
fn installed() -> Option<Schemas<Folder>> {
    let schemas = Folder::open(Path::new(SCHEMAS)).ok().filter(|schemas| schemas.catalogue().latest().is_some());
    if schemas.is_none() {
        testkit::library::skipped(&format!("no schemas in {SCHEMAS}: apt-get install pacemaker-common"));
    }
    schemas
}

/// Returns the messages, sorted: libxml2 reports broken references in no fixed order.
fn sorted_messages(schemas: &Schemas<Folder>) -> Vec<String> {
    let mut sorted_messages: Vec<String> = schemas.take_messages().iter().map(ToString::to_string).collect();
    sorted_messages.sort_unstable();
    sorted_messages
}
