//! Nodes and their controllers, as `crmadmin` and libpacemaker show them.

use core_cib_model::status::names;
use core_messages::nodes::{NodeInfo, Pong};
use core_status::Markup;
use core_types::{Change, Release};
use core_xml::{Document, XPath, XPathError};

/// The kinds of nodes, with the elements that configure them and the attribute that has the id.
const KINDS: [(&str, &str, &str); 3] = [
    ("cluster", "/cib/configuration/nodes/node[not(@type) or @type='member']", "id"),
    ("guest", "/cib/configuration//primitive/meta_attributes/nvpair[@name='remote-node']", "value"),
    ("remote", "/cib/configuration//primitive[@type='remote'][@provider='pacemaker']", "id"),
];

/// A node in the configuration.
#[derive(Debug)]
pub struct Configured<'a> {
    /// `cluster`, `guest` or `remote`.
    pub kind: &'a str,
    /// The name.
    pub name: &'a str,
    /// The id in the CIB.
    pub id: &'a str,
}

/// Returns the nodes of the kinds in a list, which may be empty or have `all`. Fails if the CIB is too large to search.
pub fn find_configured<'a>(
    cib: &'a Document,
    kinds: &str,
    release: Release,
) -> Result<Vec<Configured<'a>>, XPathError> {
    let needs_whole_words = release.has(Change::NodeTypesAreWholeWords);
    let is_listed =
        |kind: &str| if needs_whole_words { kinds.split(',').any(|word| word == kind) } else { kinds.contains(kind) };
    let wants_all = kinds.is_empty() || is_listed("all");
    let mut found = Vec::new();

    for (kind, path, field) in KINDS.into_iter().filter(|(kind, ..)| wants_all || is_listed(kind)) {
        for node in XPath::parse(path)?.elements(cib)? {
            let id = cib.attribute(node, field).unwrap_or_default();
            found.push(Configured { kind, name: cib.attribute(node, "uname").unwrap_or(id), id });
        }
    }
    Ok(found)
}

/// Adds a list of nodes to a document.
pub fn write_configured(nodes: &[Configured<'_>], markup: &mut Markup) {
    markup.begin("nodes");
    for Configured { kind, name, id } in nodes {
        markup.begin("node").attribute("type", kind).attribute("name", name).attribute("id", id).end();
    }
    markup.end();
}

/// Adds the DC's name to a document.
pub fn write_dc(pong: &Pong, markup: &mut Markup) {
    markup.begin("dc").attribute("node_name", &pong.host).end();
}

/// Adds a controller's state to a document. The element's name tells whether it was addressed as the DC.
pub fn write_controller(Pong { host, state, result }: &Pong, is_asked_as_dc: bool, markup: &mut Markup) {
    markup.begin(if is_asked_as_dc { "dc" } else { "crmd" });
    markup.attribute("node_name", host).attribute("state", state).attribute("result", result).end();
}

/// Adds what a controller knows about a node to a document.
pub fn write_info(node: &NodeInfo, markup: &mut Markup) {
    markup.begin("node-info").attribute("nodeid", node.id).attribute("uname", &node.name);
    markup.optional("id", node.uuid.as_ref()).optional("crmd", node.state.as_ref());
    markup.attribute("have-quorum", node.has_quorum).attribute(names::REMOTE_NODE, node.is_remote).end();
}
