//! Answers clients' questions about nodes and links.

use crate::messaging::cluster::Cluster;
use crate::messaging::node::{Node, Role};
use core_heartbeat_messages::{Message, api::Request, field};

fn type_of(node: &Node) -> &'static str {
    if node.role() == Role::Ping { "ping" } else { "normal" }
}

/// Returns the replies to a request, each of which begins as `reply`. `None` if it names an unknown node or link, or asks
/// something else.
pub(crate) fn answer(cluster: &Cluster, request: &Request, reply: Message) -> Option<Vec<Message>> {
    let host = |name| cluster.node(name).map(|_| cluster.hosts().get(name).cloned().unwrap_or_default());
    let single = match request {
        Request::Nodes => {
            let describe = |node: &Node| {
                let reply = reply.clone().with(field::NODE, node.name());
                reply.with(field::NODE_TYPE, type_of(node)).with(field::STATUS, node.status())
            };
            return Some(cluster.nodes().iter().map(describe).collect());
        }
        Request::Links(name) => {
            let describe = |(link, status)| reply.clone().with(field::INTERFACE, link).with(field::STATUS, status);
            return Some(cluster.node(name)?.links().map(describe).collect())
                .filter(|links: &Vec<_>| !links.is_empty());
        }
        Request::LinkStatus { node, link } => {
            reply.with(field::STATUS, cluster.node(node)?.links().find(|(name, _)| name == link)?.1)
        }
        Request::NodeCount => reply.with(field::NODE_COUNT, cluster.members().count()),
        Request::NodeStatus(name) => reply.with(field::STATUS, cluster.node(name)?.status()),
        Request::NodeType(name) => reply.with(field::NODE_TYPE, type_of(cluster.node(name)?)),
        Request::NodeWeight(name) => reply.with(field::WEIGHT, host(name)?.weight),
        Request::NodeSite(name) => reply.with(field::SITE, host(name)?.site),
        Request::UuidOf(name) => match host(name) {
            Some(host) => reply.with_binary(field::QUERY_UUID, host.uuid),
            None => reply,
        },
        Request::NameOf(uuid) => match cluster.hosts().name_of(*uuid) {
            Some(name) => reply.with(field::QUERY_NAME, name),
            None => reply,
        },
        _ => return None,
    };
    Some(vec![single])
}
