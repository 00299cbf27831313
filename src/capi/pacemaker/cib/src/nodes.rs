//! Finds the cluster's nodes by name or id, and sets their standby mode.
//!
//! Counterpart: `lib/cib/cib_attrs.c` (2.1.5).

use crate::attributes::Caller;
use crate::codes::{EINVAL, ENOMSG, ENXIO};
use crate::printer::Printer;
use crate::requests::local_command;
use crate::types::Cib;
use capi_ffi::pacemaker::{entry, log, malloc_text, results};
use capi_ffi::{Handle, Out, Text, write_optional};
use core_cib::attribute::{Location, Node};
use core_messages::cib::{CallOptions, Command, Operation};
use core_xml::Element;
use std::ffi::{CStr, c_char, c_int};
use std::ptr::null_mut;

/// Gets a node's id by its name, and whether it is a remote node. The caller frees the id.
#[entry(on_panic = ENXIO)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn query_node_uuid(
    cib: Handle<Cib>,
    name: Text,
    id: Out<*mut c_char>,
    mut is_remote: Out<c_int>,
) -> c_int {
    const FUNCTION: &CStr = c"query_node_uuid";
    let id = id.map(|place| place.write(null_mut()));
    write_optional(is_remote.as_deref_mut(), 0);
    let Some(name) = name.owned() else { return EINVAL };

    let Ok(node) = Node::find(&mut Caller::new(cib, Printer::LOG), &name) else {
        log!(Debug, FUNCTION, "Could not map node name '{name}' to a UUID: {}", results::describe(ENXIO));
        return ENXIO;
    };

    log!(Info, FUNCTION, "Mapped node name '{name}' to UUID {}", node.id);
    if let Some(id) = id {
        *id = malloc_text(&node.id);
    }
    write_optional(is_remote, node.is_remote.into());
    0
}

/// Gets a node's name by its id. The caller frees the name.
#[entry(on_panic = ENXIO, exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn query_node_uname(cib: Handle<Cib>, id: Text, name: Out<*mut c_char>) -> c_int {
    let (Some(cib), Some(id), Some(name)) = (cib.state(), id.owned(), name) else { return EINVAL };

    let query = Command { section: Some("nodes".to_owned()), ..local_command(Operation::Query) };
    let (code, nodes) = cib.submit(Some(query)).into_parts();
    if code != 0 {
        return code;
    }
    let name = name.write(null_mut());
    let Some(nodes) = nodes.filter(|nodes| nodes.name(nodes.root()) == Some("nodes")) else { return ENOMSG };

    let has_id = |node: &Element| nodes.id(*node).is_some_and(|known| known.eq_ignore_ascii_case(&id));
    let mut elements = nodes.elements(nodes.root()).filter(|node| nodes.name(*node) == Some("node"));
    let Some(found) = elements.find(has_id).and_then(|node| nodes.attribute(node, "uname")) else { return ENXIO };
    *name = malloc_text(found);
    0
}

/// Sets a node's standby mode, either permanently or until the node restarts.
#[entry(on_panic = EINVAL, exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn set_standby(cib: Handle<Cib>, node: Text, scope: Text, value: Text) -> c_int {
    let (Some(node), Some(value)) = (node.owned(), value.owned()) else { return EINVAL };

    let scope = scope.decoded().unwrap_or_default();
    let is_transient = ["reboot", "status"].iter().any(|word| scope.eq_ignore_ascii_case(word));
    let (section, prefix) = if is_transient { ("status", "transient-standby") } else { ("nodes", "standby") };
    let short: String = node.chars().take(256).collect();

    let at = Location {
        section: section.to_owned(),
        id: Some(format!("{prefix}-{short}")),
        node: Some(Node { id: node, is_remote: false }),
        name: Some("standby".to_owned()),
        ..Location::default()
    };
    results::rc_to_legacy(Caller::new(cib, Printer::CONSOLE).update(at, &value, None, CallOptions::SYNC_CALL))
}
