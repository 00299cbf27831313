//! Limits and access rules.

mod group;

use core_messages::{
    attributes::{self, Change, Failures, Task},
    cib::Operation,
};
use group::{Group, dampened, update};
use std::time::{Duration, Instant};

fn private(name: &str, value: Option<&str>) -> Change {
    Change { is_private: true, value: value.map(str::to_owned), ..update(name, "") }
}

/// Sends a request and waits for its effects. Returns whether it was accepted.
fn request_as(group: &mut Group, user: &str, changes: &[Change]) -> bool {
    let is_accepted = group.post_as(0, user, &attributes::update(changes));
    group.run_until_idle();
    is_accepted
}

#[test]
fn long_names_and_values_are_stored() {
    let mut group = Group::new(2);
    let (name, value) = ("n".repeat(5000), "v".repeat(1 << 20));
    group.request(0, &update(&name, &value));
    assert!(group.stored("n1", &name) == Some(&value));
}

#[test]
fn removed_values_need_no_room() {
    let mut group = Group::new(1);
    for number in 0..100 {
        let name = format!("{number}{}", "n".repeat(500_000));
        for value in [Some("1"), None] {
            assert!(request_as(&mut group, "root", &[private(&name, value)]), "{number}");
        }
    }
    assert!(group.ask(0, "<m task='query' attr_name='#attrd-protocol'/>").contains("attr_value"));
    let first = format!("<m task='query' attr_name='0{}'/>", "n".repeat(500_000));
    assert!(!group.ask(0, &first).contains("attr_name"), "old names are forgotten");
}

#[test]
fn a_full_table_refuses_new_values_except_those_of_the_cluster() {
    let mut group = Group::new(1);
    let mut count = 0;
    for length in [1 << 20, 1 << 10, 1] {
        while request_as(&mut group, "root", &[private(&format!("job{count}"), Some(&"v".repeat(length)))]) {
            count += 1;
            assert!(count < 2000);
        }
    }
    for name in
        ["fail-count-r#start_0", "last-failure-r#start_0", "shutdown", "terminate", "#node-unfenced", "master-r"]
    {
        assert!(request_as(&mut group, "hacluster", &[update(name, "1")]), "{name}");
        assert_eq!(group.stored("n1", name), Some("1"));
    }
    let pattern = Change { name: None, pattern: Some("^job".to_owned()), ..update("", &"v".repeat(2 << 20)) };
    assert!(!request_as(&mut group, "root", &[pattern]));
    assert!(request_as(&mut group, "root", &[private("job0", Some("short"))]));
    assert!(request_as(&mut group, "root", &[update("new", "1")]));
}

#[test]
fn a_change_costs_the_same_in_a_large_table() {
    let mut group = Group::new(1);
    let time_for = |group: &mut Group, first: usize| {
        let round = |round: usize| {
            let start = Instant::now();
            for number in first + 100 * round..first + 100 * (round + 1) {
                group.post(0, &private(&format!("job{number}"), Some("1")));
                group.pass_seconds(1);
            }
            start.elapsed()
        };
        (0..10).map(round).min().unwrap_or(Duration::ZERO)
    };
    let small = time_for(&mut group, 0);
    let many: Vec<Change> = (0..30_000).map(|number| private(&format!("more{number}"), Some("1"))).collect();
    assert!(request_as(&mut group, "root", &many));
    let large = time_for(&mut group, 1000);
    assert!(large < 8 * small, "{small:?} {large:?}");
}

/// Starts two nodes. The user `reader` may only read, and `operator` may also write the attribute `color`.
fn group_with_users() -> Group {
    let mut group = Group::new(2);
    let rules = "<acls><acl_role id='read'><acl_permission id='r' kind='read' xpath='/cib'/></acl_role>\
        <acl_role id='paint'><acl_permission id='w' kind='write' xpath='//nvpair[@name=\"color\"]'/></acl_role>\
        <acl_target id='reader'><role id='read'/></acl_target>\
        <acl_target id='operator'><role id='read'/><role id='paint'/></acl_target></acls>";
    group.administer(Operation::Create, "configuration", rules);
    group
}

#[test]
fn a_refused_request_leaves_no_trace() {
    let attempts = [
        update("color", "5"),
        private("standby", Some("on")),
        private("cluster-status-verify", None),
        dampened("color", "5", "1h"),
        Change { set: Some("other".to_owned()), ..update("color", "5") },
    ];
    for attempt in attempts {
        let mut group = group_with_users();
        assert!(!request_as(&mut group, "reader", &[attempt]));
        group.request(1, &update("color", "2"));
        assert_eq!([group.stored("n1", "color"), group.stored("n2", "color")], [None, Some("2")]);
        group.request(0, &update("color", "value++"));
        assert_eq!(group.stored("n1", "color"), Some("1"));
    }
}

#[test]
fn a_user_changes_only_what_the_rules_allow() {
    let mut group = group_with_users();
    group.request(0, &update("fail-count-r", "1"));
    assert!(request_as(&mut group, "operator", &[update("color", "red")]));
    assert!(!request_as(&mut group, "operator", &[update("color", "blue"), update("size", "1")]));
    assert!(!request_as(&mut group, "root", &[Change { user: Some("reader".to_owned()), ..update("color", "red") }]));
    let pattern = Change { name: None, pattern: Some("^c".to_owned()), value: None, ..update("", "") };
    let removal = attributes::command(Task::RemovePeer, Some("n1"));
    for message in [attributes::update(&[pattern]), Failures::default().document(), removal] {
        assert!(!group.post_as(0, "reader", &message));
    }
    assert_eq!([group.stored("n1", "color"), group.stored("n1", "fail-count-r")], [Some("red"), Some("1")]);
}

#[test]
fn a_value_that_the_references_daemon_has_not_checked_is_written_as_its_user() {
    let mut group = group_with_users();
    let by = |user: &str, value| Change {
        host: Some("n1".to_owned()),
        user: Some(user.to_owned()),
        ..update("color", value)
    };
    group.inject(0, &by("reader", "red"));
    group.request(1, &update("color", "green"));
    group.ask(1, "<m task='refresh'/>");
    group.pass_seconds(5);
    assert_eq!([group.stored("n1", "color"), group.stored("n2", "color")], [None, Some("green")]);
    group.request(0, &update("color", "red"));
    assert_eq!(group.stored("n1", "color"), Some("red"));
    group.inject(0, &by("operator", "blue"));
    assert_eq!(group.stored("n1", "color"), Some("blue"));
}

#[test]
fn a_request_with_an_invalid_regular_expression_is_refused() {
    let mut group = Group::new(1);
    for (pattern, is_valid) in [("(", false), ("^none$", true)] {
        let change = Change { name: None, pattern: Some(pattern.to_owned()), ..update("", "1") };
        assert_eq!(request_as(&mut group, "root", &[change]), is_valid, "{pattern}");
    }
}

#[test]
fn a_private_attribute_needs_the_same_right_as_others() {
    let mut group = group_with_users();
    assert!(request_as(&mut group, "operator", &[private("color", Some("5"))]));
    for value in [Some("6"), None] {
        assert!(!request_as(&mut group, "reader", &[private("color", value)]));
        assert!(!request_as(&mut group, "operator", &[private("lsn", value)]));
    }
    assert_eq!(group.values("color", "n1"), ["5"; 2]);
    assert_eq!(group.stored("n1", "color"), None);
}

#[test]
fn only_who_may_set_a_secret_value_may_query_it() {
    let mut group = group_with_users();
    for (name, value) in [("size", "1"), ("bmc_password", "x"), ("color", "db://u:x@h")] {
        group.request(1, &update(name, value));
    }

    let mut may_ask = |user: &str, name: &str| {
        let mut query = attributes::command(Task::Query, None);
        query.set_attribute(query.root(), "attr_name", name);
        group.post_as(0, user, &query)
    };
    assert!(may_ask("reader", "size"));
    assert!(!may_ask("reader", "bmc_password"));
    assert!(!may_ask("reader", "color"));
    assert!(may_ask("operator", "color"));
    assert!(may_ask("root", "bmc_password"));
}
