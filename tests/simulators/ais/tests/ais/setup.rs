//! What the tests share.

use ais_sim::{Client, Network};
use core_ais_engine::{Action, PIECE_MAX};
use core_ais_messages::Request;

/// Returns a cluster, and a session on each node that has made the requests.
pub(crate) fn cluster<const NODES: usize>(requests: &[Request]) -> (Network, [Client; NODES]) {
    let mut network = Network::new(NODES, PIECE_MAX);
    network.settle();
    let clients = std::array::from_fn(|node| network.connect(node));
    for client in clients {
        for request in requests {
            network.call(client, request.clone()).unwrap();
        }
    }
    (network, clients)
}

/// Forms new rings, and lets them settle.
pub(crate) fn regroup(network: &mut Network, sides: &[u64]) {
    network.regroup(sides, 0);
    network.settle();
}

pub(crate) fn has_warned(network: &Network, text: &str) -> bool {
    network.log.iter().any(|action| matches!(action, Action::Warning(line) if line.contains(text)))
}
