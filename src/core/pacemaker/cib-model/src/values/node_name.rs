//! The name of a node.

use std::{cmp::Ordering, fmt, ops::Deref};

/// A node's name. It keeps its spelling, but comparisons and its order ignore the case of ASCII letters, also against plain text.
#[derive(Clone, Default, Eq)]
pub struct NodeName(String);

impl NodeName {
    /// Returns the name as it is spelled.
    #[must_use]
    pub fn as_str(&self) -> &str {
        &self.0
    }
}

impl Deref for NodeName {
    type Target = str;

    fn deref(&self) -> &str {
        &self.0
    }
}

impl AsRef<str> for NodeName {
    fn as_ref(&self) -> &str {
        &self.0
    }
}

impl From<&str> for NodeName {
    fn from(name: &str) -> NodeName {
        NodeName(name.to_owned())
    }
}

impl From<String> for NodeName {
    fn from(name: String) -> NodeName {
        NodeName(name)
    }
}

impl From<NodeName> for String {
    fn from(name: NodeName) -> String {
        name.0
    }
}

impl<T: AsRef<str> + ?Sized> PartialEq<T> for NodeName {
    fn eq(&self, other: &T) -> bool {
        self.0.eq_ignore_ascii_case(other.as_ref())
    }
}

impl Ord for NodeName {
    fn cmp(&self, other: &NodeName) -> Ordering {
        self.bytes().map(|byte| byte.to_ascii_lowercase()).cmp(other.bytes().map(|byte| byte.to_ascii_lowercase()))
    }
}

impl PartialOrd for NodeName {
    fn partial_cmp(&self, other: &NodeName) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl fmt::Display for NodeName {
    fn fmt(&self, f: &mut fmt::Formatter) -> fmt::Result {
        self.0.fmt(f)
    }
}

impl fmt::Debug for NodeName {
    fn fmt(&self, f: &mut fmt::Formatter) -> fmt::Result {
        self.0.fmt(f)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn case_only_counts_in_the_spelling() {
        let [upper, lower, next] = ["Node-A", "node-a", "NODE-B"].map(NodeName::from);
        assert!(upper == lower && upper == "NODE-A" && upper != next);
        assert_eq!((upper.cmp(&lower), lower.cmp(&next)), (Ordering::Equal, Ordering::Less));
        assert_eq!(upper.to_string(), "Node-A");
    }
}
