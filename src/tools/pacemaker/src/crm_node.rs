//! `crm_node`: shows what the controller knows about nodes, and removes a node from the cluster.

use crate::{
    base::{Explain, Failure, Outcome, Output, Tool},
    cluster::{self, attributes::explain_loss, cib, nodes::query},
};
use clap::Args;
use core_cib_model::status::names;
use core_messages::{
    cib::Operation,
    exit,
    nodes::{self, KnownNode, NodeKey},
};
use core_types::{Change::NodeToolHasFormats, Release};
use core_xml::Document;
use pacemaker_client::{
    attributes::{Client as Attributes, Command},
    fencer,
};

/// Shows the names, ids and membership of nodes, and removes a node from the cluster
#[derive(Args)]
pub(crate) struct Arguments {
    /// Show this node's name
    #[arg(short, long)]
    name: bool,
    /// Show the name of the node with this id
    #[arg(short = 'N', long, value_name = "ID")]
    name_for_id: Option<u32>,
    /// Show this node's id
    #[arg(short = 'i', long)]
    cluster_id: bool,
    /// Show the id, name and state of each node that is or was a member
    #[arg(short, long)]
    list: bool,
    /// Show the names of the members of this node's partition
    #[arg(short, long)]
    partition: bool,
    /// Show 1 if this node's partition has quorum, and 0 if not
    #[arg(short, long)]
    quorum: bool,
    /// Make the cluster forget the stopped node with this name or id; needs --force
    #[arg(short = 'R', long, value_name = "NODE")]
    remove: Option<String>,
    /// Confirm --remove
    #[arg(short, long)]
    force: bool,
    #[arg(short = 'Q', short_alias = 'C', long = "quiet", alias = "corosync", hide = true)]
    _obsolete: bool,
}

impl Tool for Arguments {
    const NAME: &str = "crm_node";
    const COMMANDS: &[&str] = &["name", "name_for_id", "cluster_id", "list", "partition", "quorum", "remove"];

    fn error_prefix(release: Release) -> &'static str {
        if release.has(NodeToolHasFormats) { Self::NAME } else { "error" }
    }

    fn run(self, output: &mut Output, release: Release) -> Outcome {
        match self {
            Arguments { name: true, .. } | Arguments { name_for_id: Some(0), .. } => show_name(None, output, release),
            Arguments { name_for_id: id @ Some(_), .. } => show_name(id, output, release),
            Arguments { cluster_id: true, .. } => show_id(output, release),
            Arguments { list: true, .. } => show_nodes(output),
            Arguments { partition: true, .. } => show_partition(output, release),
            Arguments { quorum: true, .. } => show_quorum(output, release),
            Arguments { remove: Some(node), force: true, .. } => remove(&node, output, release),
            Arguments { remove: Some(node), .. } => Err(Failure::usage(format_args!(
                "This deletes the attributes and the history of {node}. Add --force if it is stopped."
            ))),
            _ => Err(Failure::no_command("--name or --list")),
        }
    }
}

fn show_name(id: Option<u32>, output: &mut Output, release: Release) -> Outcome {
    // the controller may be waiting for the calling agent
    let known = cluster::nodes::of_agent().filter(|_| id.is_none());
    let name = known.map_or_else(|| cluster::nodes::name(id, release), Ok)?;
    output.line(&name);
    output.xml(|markup| markup.begin("node-info").attribute("nodeid", 0).attribute("uname", name).end());
    Ok(())
}

fn show_id(output: &mut Output, release: Release) -> Outcome {
    let id = KnownNode::described_in(&query(nodes::describe(None, release))?).id;
    if id == 0 && !release.has(NodeToolHasFormats) {
        return Err(Failure::new(exit::PROTOCOL, "This node has no id in corosync"));
    }
    output.line(id);
    output.xml(|markup| markup.begin("node-info").attribute("nodeid", id).end());
    Ok(())
}

fn show_quorum(output: &mut Output, release: Release) -> Outcome {
    let has_quorum = nodes::has_quorum(&query(nodes::describe(None, release))?);
    output.line(u8::from(has_quorum));
    output.xml(|markup| markup.begin("cluster-info").attribute("quorum", has_quorum).end());
    if has_quorum || release.has(NodeToolHasFormats) { Ok(()) } else { Err(Failure::silent(exit::NO_QUORUM)) }
}

fn name_of(node: &KnownNode) -> &str {
    node.name.as_deref().unwrap_or_default()
}

/// Returns the wanted nodes in the order of their names, and adds them to a document.
fn list(is_wanted: fn(&KnownNode) -> bool, output: &mut Output) -> Outcome<Vec<KnownNode>> {
    let mut nodes = cluster::nodes::connect()?.nodes().or_fail("No answer from the controller")?;
    nodes.retain(is_wanted);
    nodes.sort_by(|one, other| core_status::sort::compare_names(name_of(one), name_of(other)));
    output.xml(|markup| {
        markup.begin("nodes");
        for KnownNode { id, name, state } in &nodes {
            markup
                .begin("node")
                .attribute("id", id)
                .optional("name", name.as_ref())
                .optional("state", state.as_ref())
                .end();
        }
        markup.end();
    });
    Ok(nodes)
}

fn show_nodes(output: &mut Output) -> Outcome {
    for node in list(|_| true, output)? {
        output.line(format_args!("{} {} {}", node.id, name_of(&node), node.state.as_deref().unwrap_or_default()));
    }
    Ok(())
}

fn show_partition(output: &mut Output, release: Release) -> Outcome {
    let names: String = list(KnownNode::is_member, output)?.iter().flat_map(|node| [name_of(node), " "]).collect();
    output.line(if release.has(NodeToolHasFormats) { names.trim_end() } else { &names });
    Ok(())
}

/// Removes a node from the daemons first, because they would write it to the CIB again.
fn remove(name: &str, output: &mut Output, release: Release) -> Outcome {
    let node = name.parse().ok().filter(|id| *id > 0).map_or(NodeKey::Name(name), NodeKey::Id);
    let problem = |place| format!("Could not remove {name} from {place}");
    cluster::nodes::connect()?.forget_node(node).or_fail("Could not send the request to the controller")?;
    let removed = Attributes::connect().and_then(|mut daemon| daemon.command(Command::Forget(node)));
    removed.map_err(|error| explain_loss(error, Some(name), None, release)).or_fail(problem("the attribute daemon"))?;
    fencer::forget_node(Arguments::NAME, node, release).or_fail(problem("the fencer"))?;
    cib::with(Arguments::NAME, output, release, |cib, _| {
        // a configured node without a state would be fenced
        for (section, element) in [("nodes", "node"), ("status", names::NODE_STATE)] {
            let mut data = Document::new(element);
            node.write(&mut data);
            cib.change(Operation::Delete, section, data).or_fail(problem("the CIB"))?;
        }
        Ok(())
    })
}
