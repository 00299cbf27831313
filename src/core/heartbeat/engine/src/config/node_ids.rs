//! The ids that nodes have in corosync. Pacemaker stores a node's attributes under its id, so an id must never move.
//!
//! Nodes store their ids and announce them. Of two claims for one name or one id, the older holds. A name without a claim
//! gets the lowest free id, in the order of the names, because the order in ha.cf may differ between nodes.

use crate::config::hacf::NAME_MAX;
use core_heartbeat_messages::NodeName;
use std::fmt;

/// Number of claims from which those of nodes that are not in ha.cf are forgotten. They must fit into a heartbeat.
const CLAIMS_MAX: usize = 300;

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Claim {
    /// The time of day at which the id was given, in seconds.
    since: u64,
    id: u32,
    name: NodeName,
}

impl Claim {
    fn parse(word: &str) -> Option<Claim> {
        let mut parts = word.splitn(3, ':');
        let since = parts.next()?.parse().ok()?;
        let id = parts.next()?.parse().ok().filter(|id| *id > 0)?;
        Some(Claim { since, id, name: NodeName::new(parts.next().filter(|name| name.len() <= NAME_MAX)?) })
    }
}

/// The ids of a cluster's present and former nodes. Its text has a word `SINCE:ID:NAME` for each.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct NodeIds(Vec<Claim>);

impl NodeIds {
    /// Reads the text, without its invalid words.
    #[must_use]
    pub fn parse(text: &str) -> NodeIds {
        NodeIds::resolve(text.split_whitespace().filter_map(Claim::parse).collect(), &[])
    }

    /// Returns the ids of a cluster that has not stored them, from pairs of id and name. They precede all others.
    pub fn inherited<'a>(nodes: impl IntoIterator<Item = (&'a str, &'a str)>) -> NodeIds {
        NodeIds::parse(&nodes.into_iter().map(|(id, name)| format!("0:{id}:{name} ")).collect::<String>())
    }

    /// Returns the ids of a new cluster.
    #[must_use]
    pub fn first(nodes: &[NodeName]) -> NodeIds {
        NodeIds::default().completed(nodes, 0)
    }

    fn resolve(mut claims: Vec<Claim>, nodes: &[NodeName]) -> NodeIds {
        claims.sort();
        let mut kept = Vec::<Claim>::new();
        for claim in claims {
            let has_room = kept.len() < CLAIMS_MAX || nodes.contains(&claim.name);
            if has_room && kept.iter().all(|older| older.id != claim.id && older.name != claim.name) {
                kept.push(claim);
            }
        }
        NodeIds(kept)
    }

    /// Returns the claims of both that hold. `nodes` are those of ha.cf.
    #[must_use]
    pub fn merged(&self, other: &NodeIds, nodes: &[NodeName]) -> NodeIds {
        NodeIds::resolve([&self.0[..], &other.0].concat(), nodes)
    }

    /// Gives each of the nodes that has no id one. `now` is the time of day in seconds.
    #[must_use]
    pub fn completed(mut self, nodes: &[NodeName], now: u64) -> NodeIds {
        let mut missing: Vec<NodeName> = nodes.iter().filter(|name| self.of(name).is_none()).cloned().collect();
        missing.sort();
        // a clock that is behind must not make a claim older than those that it follows
        let since = now.max(self.0.last().map_or(0, |claim| claim.since).saturating_add(1));
        let free = (1..).filter(|id| self.0.iter().all(|claim| claim.id != *id));
        let new: Vec<Claim> = missing.into_iter().zip(free).map(|(name, id)| Claim { since, id, name }).collect();
        self.0.extend(new);
        self.0.sort();
        self
    }

    /// Returns a node's id, if it has one.
    #[must_use]
    pub fn of(&self, name: &NodeName) -> Option<u32> {
        self.0.iter().find(|claim| claim.name == *name).map(|claim| claim.id)
    }
}

impl fmt::Display for NodeIds {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        let words: Vec<_> = self.0.iter().map(|Claim { since, id, name }| format!("{since}:{id}:{name}")).collect();
        out.write_str(&words.join(" "))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn names(text: &str) -> Vec<NodeName> {
        text.split(' ').map(NodeName::new).collect()
    }

    #[test]
    fn ids_stay_when_nodes_come_and_go() {
        let pair = NodeIds::first(&names("web9 web8"));
        assert_eq!(pair.to_string(), "1:1:web8 1:2:web9");
        let later = pair.completed(&names("web9 web11 web10"), 7);
        assert_eq!(later.to_string(), "1:1:web8 1:2:web9 7:3:web10 7:4:web11");
        assert_eq!(NodeIds::parse(&format!("{later} 1:0:a 1:b 9:1:c 9:5:web8\n")), later);
    }

    #[test]
    fn the_older_claim_holds_on_both_sides() {
        let nodes = names("web8 web9 web10");
        let cluster = NodeIds::inherited([("1", "WEB8"), ("2", "web9"), ("remote", "remote")]);
        let guess = NodeIds::default().completed(&nodes, 5);
        for merged in [cluster.merged(&guess, &nodes), guess.merged(&cluster, &nodes)] {
            assert_eq!(merged.completed(&nodes, 9).to_string(), "0:1:web8 0:2:web9 9:3:web10");
        }
    }

    #[test]
    fn beyond_the_limit_only_present_nodes_keep_their_ids() {
        let former = NodeIds::parse(&(1..999).map(|id| format!("1:{id}:n{id} ")).collect::<String>());
        let merged = former.merged(&NodeIds::parse("2:1000:gone 2:1001:here"), &names("here"));
        assert_eq!((merged.0.len(), merged.of(&NodeName::new("here"))), (CLAIMS_MAX + 1, Some(1001)));
    }
}
