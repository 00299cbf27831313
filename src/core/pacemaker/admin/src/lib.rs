//! What administrators' commands show and change. A command and the state of a cluster give a report, or requests.
//!
//! Left to the tools: command lines, connections and clocks.
#![forbid(unsafe_code)]

pub mod cleanup;
pub mod digests;
pub mod forecast;
pub mod monitor;
pub mod moves;
pub mod nodes;
pub mod parameter;
pub mod pin;
pub mod report;
pub mod restart;
pub mod rule;
pub mod slips;
pub mod store;

use core_xml::Document;

/// Returns a document with one element.
#[must_use]
pub fn element(name: &str, attributes: &[(&str, &str)]) -> Document {
    let mut document = Document::new(name);
    attributes.iter().for_each(|(name, value)| document.set_attribute(document.root(), name, value));
    document
}
