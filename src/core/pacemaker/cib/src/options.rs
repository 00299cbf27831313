//! Cluster options that the CIB manager uses (`cib_read_config()`).

use crate::section;
use core_cib_model::{
    options::{ClusterOptions, ENABLE_ACL, IPC_LIMIT},
    rules::{Context, FIRST_OPTION_SET, sets_in},
    values::DateTime,
};
use core_xml::{Document, Element};
use std::collections::BTreeMap;

/// A CIB's cluster options.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Options {
    /// `enable-acl`: whether access rules are enabled.
    pub access_rules: bool,
    /// `cluster-ipc-limit`: maximum number of queued events for another daemon of the cluster.
    pub ipc_limit: usize,
    /// Whether the options depend on the time, because a set has rules.
    pub vary: bool,
}

impl Options {
    /// Reads the options that are in effect at a time.
    #[must_use]
    pub fn of(cib: &Document, now: &DateTime) -> Options {
        let sets = property_sets(cib);
        let options = ClusterOptions::new(merge_properties(cib, &sets, now), now.release());
        let vary = sets.iter().any(|set| cib.child(*set, Some("rule")).is_some());

        Options { access_rules: options.get(ENABLE_ACL), ipc_limit: options.get(IPC_LIMIT) as usize, vary }
    }
}

/// Returns the sets of cluster properties in the order of [`sets_in`]; none if `crm_config` is missing.
fn property_sets(cib: &Document) -> Vec<Element> {
    let config = section::find(cib, Some("crm_config"));
    config.map_or_else(Vec::new, |config| sets_in(cib, config, "cluster_property_set", FIRST_OPTION_SET))
}

/// Returns all cluster properties that are in effect at a time. As in the reference, later sets override earlier ones
/// here, although the first set decides in the controller and the scheduler.
#[must_use]
pub fn properties(cib: &Document, now: &DateTime) -> BTreeMap<String, String> {
    merge_properties(cib, &property_sets(cib), now)
}

/// Implements [`properties`] for the CIB's sorted sets.
fn merge_properties(cib: &Document, sets: &[Element], now: &DateTime) -> BTreeMap<String, String> {
    let mut found = BTreeMap::new();
    Context::at(now).merge_sets(cib, sets, true, &mut found);
    found
}

#[cfg(test)]
mod tests {
    use super::*;
    use core_xml::Limits;

    fn options(sets: &str) -> Options {
        let text = format!("<cib><configuration><crm_config>{sets}</crm_config></configuration></cib>");
        Options::of(&Document::parse(&text, Limits::default()).unwrap(), &DateTime::new(2026, 1, 2, 0, 0).unwrap())
    }

    fn set(id: &str, score: &str, name: &str, value: &str) -> String {
        format!(
            "<cluster_property_set id=\"{id}\" score=\"{score}\"><nvpair name=\"{name}\" value=\"{value}\"/></cluster_property_set>"
        )
    }

    #[test]
    fn bootstrap_options_come_first_and_later_sets_override_them() {
        assert_eq!(options(""), Options { access_rules: false, ipc_limit: 500, vary: false });
        assert!(options(&set("a", "0", "enable-acl", "Yes")).access_rules);
        let first = set("cib-bootstrap-options", "0", "enable-acl", "true");
        assert!(!options(&(set("a", "9", "enable-acl", "false") + &first)).access_rules);
        let low = set("a", "1", "enable-acl", "true") + &set("b", "2", "enable-acl", "false");
        assert!(options(&low).access_rules);
        assert!(!options(&(first + &set("a", "0", "enable-acl", "#default"))).access_rules);
    }

    #[test]
    fn a_set_is_in_effect_while_its_rule_holds() {
        let ruled = |operation: &str| {
            let date = "start=\"2026-01-01\" end=\"2026-01-01\"";
            let rule = format!("<rule id=\"r\"><date_expression id=\"e\" operation=\"{operation}\" {date}/></rule>");
            set("a", "0", "enable-acl", "true").replace("<nvpair", &format!("{rule}<nvpair"))
        };
        assert_eq!(options(&ruled("gt")), Options { access_rules: true, ipc_limit: 500, vary: true });
        assert_eq!(options(&ruled("lt")), Options { access_rules: false, ipc_limit: 500, vary: true });
    }

    #[test]
    fn references_and_default_values_are_resolved() {
        let pair = "<nvpair id=\"p\" name=\"enable-acl\" value=\"yes\"/>";
        let one = format!("<cluster_property_set id=\"a\"><attributes>{pair}</attributes></cluster_property_set>");
        assert!(options(&one).access_rules);
        let off = set("CIB-bootstrap-options", "0", "enable-acl", "no");
        let by_name = "<cluster_property_set id=\"b\"><nvpair id-ref=\"p\"/></cluster_property_set>";
        assert!(options(&(off.clone() + by_name + &one)).access_rules);
        let default = "<cluster_property_set id=\"c\" score=\"-1\"><nvpair id-ref=\"p\" value=\"#DEFAULT\"/></cluster_property_set>";
        assert!(!options(&(off + &one + default)).access_rules);
    }

    #[test]
    fn invalid_limits_are_replaced_by_the_default() {
        for (value, limit) in
            [("1000", 1000), ("0", 500), ("-1", 500), ("x", 500), ("900 events", 900), ("INFINITY", 500)]
        {
            assert_eq!(options(&set("a", "0", "cluster-ipc-limit", value)).ipc_limit, limit);
        }
    }

    #[test]
    fn the_default_queue_limit_is_the_documented_one() {
        assert_eq!(options("").ipc_limit, core_ipc::QUEUE_MAX);
    }
}
