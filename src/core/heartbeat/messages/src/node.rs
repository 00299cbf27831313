//! How messages name a node and its state.

use std::{fmt, str::FromStr};

/// A node's UUID.
pub type Uuid = [u8; 16];

/// A node's name, in lower case.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct NodeName(String);

impl NodeName {
    /// Returns the name of a node, however it is capitalised.
    #[must_use]
    pub fn new(name: &str) -> NodeName {
        NodeName(name.to_ascii_lowercase())
    }

    /// Returns the name as text.
    #[must_use]
    pub fn as_str(&self) -> &str {
        &self.0
    }
}

impl fmt::Display for NodeName {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.write_str(&self.0)
    }
}

/// The state of a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NodeStatus {
    /// Nothing is known yet, or its daemon is just starting.
    Init,
    /// Its daemon waits for the other nodes.
    Up,
    /// Its daemon serves clients.
    Active,
    /// It is a ping node, and replies.
    Ping,
    /// It has been silent for too long.
    Dead,
}

impl NodeStatus {
    /// Returns the text in messages.
    #[must_use]
    pub fn as_str(self) -> &'static str {
        match self {
            NodeStatus::Init => "init",
            NodeStatus::Up => "up",
            NodeStatus::Active => "active",
            NodeStatus::Ping => "ping",
            NodeStatus::Dead => "dead",
        }
    }
}

impl FromStr for NodeStatus {
    type Err = ();

    fn from_str(text: &str) -> Result<NodeStatus, ()> {
        let all = [NodeStatus::Init, NodeStatus::Up, NodeStatus::Active, NodeStatus::Ping, NodeStatus::Dead];
        all.into_iter().find(|status| status.as_str() == text).ok_or(())
    }
}

impl fmt::Display for NodeStatus {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.write_str(self.as_str())
    }
}
