//! The last values of members that left the group. A restarted member may not find all of its values in the CIB.

use crate::{cib::Node, table::key};
use core_messages::attributes::Change;
use std::{collections::BTreeMap, time::Duration};

/// Time in which a daemon that has crashed is back. pacemakerd starts it again at once.
const RETURN_TIME: Duration = Duration::from_secs(3);

/// Values of former members, by [`key`]. They end when the CIB says that their node is offline: a node that was lost starts
/// without values, also if its daemon crashes at once.
#[derive(Debug, Default)]
pub(crate) struct Former(BTreeMap<String, Values>);

#[derive(Debug)]
struct Values {
    changes: Vec<Change>,
    /// When the values end, if the node was offline in the CIB before its daemon left. Partitions may have merged just then.
    end: Option<Duration>,
}

fn is_online(nodes: &BTreeMap<String, Node>, host: &str) -> Option<bool> {
    nodes.get(host)?.is_online
}

impl Former {
    /// Keeps the values of a member that has left.
    pub(crate) fn add(&mut self, host: &str, changes: Vec<Change>, nodes: &BTreeMap<String, Node>, now: Duration) {
        let host = key(host);
        let end = (is_online(nodes, &host) == Some(false)).then(|| now + RETURN_TIME);
        self.0.insert(host, Values { changes, end });
    }

    /// Handles the nodes that the CIB has now.
    pub(crate) fn update(&mut self, nodes: &BTreeMap<String, Node>, now: Duration) {
        self.0.retain(|host, values| {
            let is_online = is_online(nodes, host);
            let is_valid = values.end.map_or(is_online != Some(false), |end| now < end);
            if is_online == Some(true) {
                values.end = None;
            }
            is_valid
        });
    }

    /// Removes a member's values. Returns them unless they have ended.
    pub(crate) fn take(&mut self, host: &str, now: Duration) -> Vec<Change> {
        let valid = self.0.remove(&key(host)).filter(|values| values.end.is_none_or(|end| now < end));
        valid.map(|values| values.changes).unwrap_or_default()
    }
}
