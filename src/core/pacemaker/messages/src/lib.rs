//! Messages between pacemaker's clients, daemons and nodes: their names, and functions that build and read them. Also other facts
//! that several programs must agree on, such as exit codes.
//!
//! Both ends of a connection use these definitions: the daemons' state machines (`core_cib`, `core_executor`) and the client
//! libraries (libcib, liblrmd). Replaces the names in `crm/msg_xml.h`, `crm/lrmd.h` and `crm/{cib,fencing}/internal.h` (2.1.5).
//!
//! Left to others: headers, compression and streams (`core_ipc`, `core_peers`).
#![forbid(unsafe_code)]

use core_xml::{Document, Element};

pub mod attributes;
pub mod cib;
pub mod client;
pub mod controller;
pub mod departure;
pub mod election;
mod envelope;
pub mod executor;
pub mod exit;
pub mod fencer;
pub mod launcher;
pub mod nodes;
pub mod programs;
pub mod results;
pub mod scheduler;
mod user;

pub use user::{DAEMON_GROUP, DAEMON_USER, acting_user, is_privileged};

/// Sets those attributes of an element that have a value.
fn set_attributes(message: &mut Document, node: Element, attributes: &[(&str, Option<&str>)]) {
    for (name, value) in attributes {
        if let Some(value) = value {
            message.set_attribute(node, name, value);
        }
    }
}

/// Sets those attributes of a message's root element that have a value.
fn set_root_attributes(message: &mut Document, attributes: &[(&str, Option<&str>)]) {
    let root = message.root();
    set_attributes(message, root, attributes);
}
