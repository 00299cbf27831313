//! The node attributes that can influence a plan. The reference has no counterpart: any attribute aborts its transitions.

use core_messages::attributes::{FAIL_COUNT, LAST_FAILURE};
use core_xml::Document;
use std::collections::BTreeSet;

/// The attributes that have a meaning of their own.
const NAMES: [&str; 7] =
    ["maintenance", "probe_complete", "resource-discovery-enabled", "shutdown", "site-name", "standby", "terminate"];
/// The beginnings of further such names.
const PREFIXES: [&str; 4] = ["#", "master-", FAIL_COUNT, LAST_FAILURE];
/// The XML attributes with which rules, colocations and fencing levels name a node attribute.
const REFERENCES: [&str; 4] = ["attribute", "score-attribute", "node-attribute", "target-attribute"];

/// The node attributes that the scheduler may read in a CIB. The default has all of them.
#[derive(Clone, Debug, Default)]
pub struct ReadAttributes {
    /// The names in the CIB; `None` if they are not known.
    named: Option<BTreeSet<String>>,
}

impl ReadAttributes {
    /// Finds the attributes that a CIB's configuration refers to.
    #[must_use]
    pub fn of(cib: &Document) -> ReadAttributes {
        let configuration = cib.child(cib.root(), Some("configuration"));
        let elements = configuration.into_iter().flat_map(|top| cib.walk(top).nodes());
        let references = elements.flat_map(|element| cib.attributes(element));
        let named: BTreeSet<String> = references
            .filter(|reference| REFERENCES.contains(&reference.name()))
            .map(|reference| reference.value().to_owned())
            .collect();

        // A part of a resource's id replaces `%1`, so such a name can stand for any other.
        let has_captures = named.iter().any(|name| name.contains('%'));
        ReadAttributes { named: (!has_captures).then_some(named) }
    }

    /// Returns whether the attribute with this name can influence a plan.
    #[must_use]
    pub fn contains(&self, name: &str) -> bool {
        NAMES.contains(&name)
            || PREFIXES.iter().any(|prefix| name.starts_with(prefix))
            || self.named.as_ref().is_none_or(|named| named.contains(name))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use core_xml::Limits;

    fn read_in(configuration: &str) -> ReadAttributes {
        let text = format!("<cib><configuration>{configuration}</configuration></cib>");
        ReadAttributes::of(&Document::parse(&text, Limits::default()).unwrap())
    }

    #[test]
    fn only_builtin_and_named_attributes_are_read() {
        let read = read_in(
            "<rsc_location><rule score-attribute='a'><expression attribute='b' value='load'/></rule></rsc_location>\
             <rsc_colocation node-attribute='c'/><fencing-level target-attribute='d'/>",
        );
        for name in ["a", "b", "c", "d", "standby", "#health-disk", "master-db", "fail-count-db#start_0"] {
            assert!(read.contains(name), "{name}");
        }
        assert!(!read.contains("load"));
    }

    #[test]
    fn a_name_with_a_capture_stands_for_all() {
        assert!(read_in("<rule score-attribute='score-%1'/>").contains("score-web"));
    }
}
