//! Reads the node ids that corosync has had on this node.

use crate::disk::NODE_IDS;
use crate::failure::Failure;
use crate::files::{load_state, read_optional};
use core_heartbeat_engine::config::NodeIds;
use core_heartbeat_messages::NodeName;
use core_xml::{Document, Limits};

/// Returns the stored ids. Release 0.1.0+901 has stored none, so without the file they come from the CIB.
pub(crate) fn load(node: &NodeName) -> Result<NodeIds, Failure> {
    if let Some(text) = load_state(NODE_IDS)? {
        return Ok(NodeIds::parse(&String::from_utf8_lossy(&text)));
    }
    let cib = read_optional(&format!("{}/cib.xml", core_types::paths::CIB))?;
    // a CIB without this node is not its cluster's: Debian's packages make one when they are installed
    Ok(cib.and_then(ids_in_cib).filter(|ids| ids.of(node).is_some()).unwrap_or_default())
}

fn ids_in_cib(content: Vec<u8>) -> Option<NodeIds> {
    let cib = Document::parse_file(content, Limits::default()).ok()?;
    let section = cib.child(cib.child(cib.root(), Some("configuration"))?, Some("nodes"))?;
    let members = cib.elements(section).filter(|node| cib.attribute(*node, "type") != Some("remote"));
    Some(NodeIds::inherited(members.filter_map(|node| cib.attribute(node, "id").zip(cib.attribute(node, "uname")))))
}
