//! Clients' requests about the cluster's nodes, and the controller's answers to them.

use crate::{
    controller::{self, Request, data_in, task},
    set_root_attributes,
};
use core_types::Release;
use core_xml::{Document, Element};

/// How a request names a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NodeKey<'a> {
    /// By corosync's id.
    Id(u32),
    /// By name.
    Name(&'a str),
}

impl NodeKey<'_> {
    /// Names the node in the root of a request, or of an element of the CIB.
    pub fn write(self, document: &mut Document) {
        self.write_as(document, "id", "uname");
    }

    pub(crate) fn write_as(self, document: &mut Document, id_field: &str, name_field: &str) {
        match self {
            NodeKey::Id(id) => set_root_attributes(document, &[(id_field, Some(&id.to_string()))]),
            NodeKey::Name(name) => set_root_attributes(document, &[(name_field, Some(name))]),
        }
    }
}

/// Creates a request to the daemon `to`. Each one has a connection of its own, so the task is enough as a reference.
fn request(task: &str, to: &str, node: Option<NodeKey<'_>>, release: Release) -> Document {
    let mut message = Request { task, to, from: "client", host: None, reference: task }.document(task, release);
    if let Some(node) = node {
        node.write(&mut message);
    }
    message
}

/// Creates the request for what the controller knows about a node, by default about the client's.
#[must_use]
pub fn describe(id: Option<u32>, release: Release) -> Document {
    request(task::NODE_INFO, controller::NAME, id.map(NodeKey::Id), release)
}

/// Creates the request for all nodes that the controller knows from corosync.
#[must_use]
pub fn list(release: Release) -> Document {
    request(task::LIST_NODES, controller::NAME, None, release)
}

/// Creates the request that all controllers or all fencers forget a node. It has no answer.
#[must_use]
pub fn forget(daemon: &str, node: NodeKey<'_>, release: Release) -> Document {
    request(task::FORGET_NODE, daemon, Some(node), release)
}

/// A node as a controller knows it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct KnownNode {
    /// Corosync's id; 0 for a remote or unknown node.
    pub id: u32,
    /// The name; `None` if it is unknown.
    pub name: Option<String>,
    /// `member` or `lost` in a [`list`]; `None` if it is unknown.
    pub state: Option<String>,
}

impl KnownNode {
    fn read(answer: &Document, node: Element) -> KnownNode {
        let text = |name| answer.attribute(node, name).map(str::to_owned);
        // the reference writes ids from 2^31 on as negative numbers
        let id = answer.id(node).and_then(|id| id.parse().or_else(|_| id.parse().map(i32::cast_unsigned)).ok());
        KnownNode { id: id.unwrap_or(0), name: text("uname"), state: text("in_ccm") }
    }

    /// Reads the answer to [`describe`].
    #[must_use]
    pub fn described_in(answer: &Document) -> KnownNode {
        data_in(answer).map_or_default(|node| KnownNode::read(answer, node))
    }

    /// Reads the answer to [`list`].
    #[must_use]
    pub fn listed_in(answer: &Document) -> Vec<KnownNode> {
        let nodes = data_in(answer).into_iter().flat_map(|list| answer.elements(list));
        nodes.map(|node| KnownNode::read(answer, node)).collect()
    }

    /// Returns whether a listed node is in the controller's partition.
    #[must_use]
    pub fn is_member(&self) -> bool {
        self.state.as_deref() == Some("member")
    }
}

/// Returns whether the answer to [`describe`] is from a partition with quorum.
#[must_use]
pub fn has_quorum(answer: &Document) -> bool {
    data_in(answer).and_then(|node| answer.attribute(node, "have-quorum")).is_some_and(core_cib_model::values::is_true)
}

/// The whole answer to [`describe`].
#[derive(Clone, Debug)]
pub struct NodeInfo {
    /// Corosync's id; 0 for a remote node.
    pub id: u32,
    /// The name.
    pub name: String,
    /// The id in the CIB.
    pub uuid: Option<String>,
    /// `member` or `lost`.
    pub state: Option<String>,
    /// Whether the controller's partition has quorum.
    pub has_quorum: bool,
    /// Whether the node runs Pacemaker Remote.
    pub is_remote: bool,
}

impl NodeInfo {
    /// Reads an answer. Returns `None` if the controller does not know the node.
    #[must_use]
    pub fn of(answer: &Document) -> Option<NodeInfo> {
        let node = data_in(answer)?;
        let known = KnownNode::read(answer, node);

        Some(NodeInfo {
            id: known.id,
            name: known.name?,
            uuid: answer.id(node).map(str::to_owned),
            state: answer.attribute(node, "crmd").map(str::to_owned),
            has_quorum: has_quorum(answer),
            is_remote: answer.attribute(node, "remote_node").is_some_and(core_cib_model::values::is_true),
        })
    }
}

/// Creates the request for the state of a node's controller, by default of the DC's. An absent one does not answer.
#[must_use]
pub fn ping(host: Option<&str>, release: Release) -> Document {
    let to = if host.is_some() { controller::NAME } else { controller::part::LEADER };
    Request { task: task::PING, to, from: "client", host, reference: task::PING }.document(task::PING, release)
}

/// What a controller answers to a [`ping`].
#[derive(Clone, Debug)]
pub struct Pong {
    /// Its node.
    pub host: String,
    /// The name of its state, such as `S_NOT_DC`.
    pub state: String,
    /// `ok`.
    pub result: String,
}

impl Pong {
    /// Reads an answer.
    #[must_use]
    pub fn of(answer: &Document) -> Option<Pong> {
        let field = |name| answer.attribute(data_in(answer)?, name).map(str::to_owned);
        let host = answer.attribute(answer.root(), "src").unwrap_or_default().to_owned();
        Some(Pong { host, state: field("crmd_state")?, result: field("result")? })
    }

    /// Returns whether this is a DC that neither plans nor runs a transition.
    #[must_use]
    pub fn is_idle(&self) -> bool {
        self.state == "S_IDLE"
    }
}
