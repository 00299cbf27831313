//! The state in which a node begins (`PCMK_node_start_state`, `set_join_state()`). It is the permanent attribute `standby`.

use crate::{
    cib::{append, modify},
    context::Context,
};
use core_messages::cib::CallOptions;
use core_types::Level;
use core_xml::Document;

/// Name of the permanent node attribute that `PCMK_node_start_state` sets.
pub(crate) const STANDBY: &str = "standby";

/// Returns the value of `standby` that a node's start state demands, if any. Warns about an unknown state.
pub(crate) fn standby_for(node: &str, state: &str, context: &mut Context) -> Option<&'static str> {
    match state.to_ascii_lowercase().as_str() {
        "standby" => Some("on"),
        "online" => Some("off"),
        "default" => None,
        _ => {
            let text = format!("Unrecognized start state '{state}', using 'default' ({node})");
            context.log(Level::Warning, "set_join_state", text);
            None
        }
    }
}

/// Replaces a remote node's `standby` as its start state demands. This waits for no answer, so that the value is in the CIB before
/// the node is up there.
pub(crate) fn write_remote_start_state(node: &str, state: &str, context: &mut Context) {
    let Some(standby) = standby_for(node, state, context) else { return };
    let text = format!("Forcing node {node} to join with standby={standby} per configured environment");
    context.log(Level::Notice, "set_join_state", text);
    let id = node.replace('\'', "");
    let (set_id, pair_id) = (format!("nodes-{id}"), format!("nodes-{id}-{STANDBY}"));
    let mut nodes = Document::new("nodes");
    let root = nodes.root();
    let entry = append(&mut nodes, root, "node", &[("id", node), ("uname", node), ("type", "remote")]);
    let set = append(&mut nodes, entry, "instance_attributes", &[("id", &set_id)]);
    append(&mut nodes, set, "nvpair", &[("id", &pair_id), ("name", STANDBY), ("value", standby)]);
    context.write_cib(format!("the start state of {node}"), modify("nodes", nodes, CallOptions::CAN_CREATE));
    let others = format!("//nodes/node[@id='{id}']/instance_attributes/nvpair[@name='{STANDBY}' and @id!='{pair_id}']");
    context.delete_from_cib(format!("the former standby of {node}"), others, CallOptions::empty());
}
