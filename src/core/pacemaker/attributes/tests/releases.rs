//! What attribute managers do since pacemaker 2.1.6.

mod group;

use core_messages::{
    attributes::{Change, Failures},
    cib::Operation,
};
use core_xml::{Document, Limits};
use group::{Group, update};

fn waiting_update(point: &str) -> String {
    format!("<m task='update' attr_name='a' attr_value='1' attr_sync_point='{point}'/>")
}

/// Returns the statuses in the replies for which clients have waited.
fn statuses(group: &Group) -> Vec<&str> {
    group.late_replies.iter().filter_map(|reply| reply.split("status=\"").nth(1)?.split('"').next()).collect()
}

#[test]
fn each_release_announces_its_protocol() {
    let mut group = Group::of_releases(&["2.1.5", "2.1.6", "2.1.8", "3.0.0"]);
    let reply = group.ask(3, "<m task='query' attr_name='#attrd-protocol'/>");
    for (host, version) in [("n1", 4), ("n2", 5), ("n3", 6), ("n4", 7)] {
        assert!(reply.contains(&format!("attr_host=\"{host}\" attr_value=\"{version}\"")), "{reply}");
    }
    assert!(reply.contains("attr_version=\"7\""), "{reply}");
}

#[test]
fn a_local_sync_point_waits_only_for_the_local_change() {
    let mut group = Group::of_releases(&["2.1.5", "3.0.0"]);
    group.freeze(1, true);
    assert_eq!(group.ask(0, &waiting_update("local")), "");
    assert!(statuses(&group).is_empty());
    group.run_until_idle();
    assert_eq!(statuses(&group), ["112"]);
}

#[test]
fn a_cluster_sync_point_waits_for_the_members_that_can_confirm() {
    let mut group = Group::of_releases(&["3.0.0", "3.0.0", "2.1.5"]);
    group.freeze(1, true);
    group.freeze(2, true);
    group.ask(0, &waiting_update("cluster"));
    group.pass_seconds(14);
    assert!(statuses(&group).is_empty());
    group.freeze(1, false);
    group.run_until_idle();
    assert_eq!(statuses(&group), ["112"]);
}

#[test]
fn a_silent_member_causes_a_timeout_and_a_lost_one_does_not() {
    let mut group = Group::of_releases(&["3.0.0", "3.0.0"]);
    group.freeze(1, true);
    group.ask(0, &waiting_update("cluster"));
    group.pass_seconds(16);
    assert_eq!(statuses(&group), ["124"]);
    group.ask(0, &waiting_update("cluster"));
    group.run_until_idle();
    group.kill(1);
    group.run_until_idle();
    assert_eq!(statuses(&group), ["124", "112"]);
}

#[test]
fn a_request_without_changes_does_not_wait() {
    let mut group = Group::of_releases(&["3.0.0"]);
    let reply = group.ask(0, "<m task='update' attr_regex='^none$' attr_sync_point='cluster'/>");
    assert!(reply.contains("status=\"112\"") && reply.contains("ipc-protocol-version=\"7\""), "{reply}");
}

#[test]
fn waiting_requests_beyond_the_limit_are_refused() {
    let mut group = Group::of_releases(&["3.0.0"]);
    let request = Document::parse(&waiting_update("local"), Limits::default()).unwrap();
    assert!((0..1000).all(|_| group.post_as(0, "root", &request)));
    assert!(!group.post_as(0, "root", &request));
}

#[test]
fn a_capacity_has_its_own_set_since_2_1_6() {
    for (release, has_set) in [("2.1.5", false), ("2.1.6", true)] {
        let mut group = Group::of_releases(&[release, release]);
        group.request(1, &Change { is_utilization: true, ..update("cpu", "4") });
        let status = group.status();
        assert!(status.contains("name=\"cpu\""), "{status}");
        assert_eq!(status.contains("<utilization id=\"status-2\"><nvpair id=\"status-2-cpu\""), has_set, "{status}");
    }
}

#[test]
fn removed_values_are_deleted_since_3_0() {
    let mut group = Group::of_releases(&["3.0.0"]);
    let names = ["a", "it's \"b\"", "c"];
    names.iter().for_each(|name| group.request(0, &update(name, "1")));
    names.iter().for_each(|name| group.post(0, &Change { value: None, ..update(name, "") }));
    group.request(0, &update("b", "2"));
    let status = group.status();
    assert!(status.matches("<nvpair").count() == 1 && status.contains("name=\"b\" value=\"2\""), "{status}");
}

#[test]
fn a_foreign_value_is_overwritten_since_2_1_7() {
    for (release, value) in [("2.1.6", "foreign"), ("2.1.7", "own")] {
        let mut group = Group::of_releases(&[release]);
        group.request(0, &update("a", "own"));
        group.administer(Operation::Modify, "status", "<nvpair id='status-1-a' value='foreign'/>");
        group.run_until_idle();
        assert!(group.status().contains(&format!("value=\"{value}\"")), "{}", group.status());
    }
}

#[test]
fn a_removal_that_keeps_the_node_says_so_to_peers() {
    let mut group = Group::of_releases(&["3.0.0"]);
    group.ask(0, "<m task='peer-remove' attr_host='remote' reap='false'/>");
    assert!(group.messages.last().unwrap().contains("reap=\"false\""));
}

#[test]
fn ids_have_the_form_of_the_writer_s_release() {
    for (release, id) in [("2.1.5", "-link.0\""), ("3.0.0", "-link:0\"")] {
        let mut group = Group::of_releases(&[release]);
        group.request(0, &update("link:0", "up"));
        assert!(group.status().contains(id), "{}", group.status());
    }
}

#[test]
fn a_writer_of_another_release_changes_the_existing_pair() {
    for releases in [["2.1.5", "3.0.0"], ["3.0.0", "2.1.5"]] {
        let mut group = Group::of_releases(&releases);
        let writer = group.writers()[0];
        group.request(1 - writer, &update("link:0", "up"));

        group.kill(writer);
        group.pass_seconds(5);
        group.request(1 - writer, &update("link:0", "down"));
        assert_eq!(group.status().matches("name=\"link:0\"").count(), 1);
        assert_eq!(group.stored(group.name(1 - writer), "link:0"), Some("down"));
    }
}

/// Since 3.0.2, upstream's controller only asks for the removal, and deletes nothing in the CIB.
#[test]
fn the_next_writer_erases_a_removed_remote_node_if_the_former_one_is_lost() {
    let remote = |name| Change { host: Some("r1".to_owned()), is_remote: true, ..update(name, "1") };
    let mut group = Group::of_releases(&["3.0.3", "3.0.3"]);
    group.add_remote("r1");
    group.request(0, &remote("terminate"));
    let writer = group.writers()[0];
    let other = 1 - writer;

    group.freeze(writer, true);
    group.remove_peer(other, "r1");
    group.request(other, &remote("new"));
    assert_eq!(group.stored("r1", "terminate"), Some("1"));

    group.kill(writer);
    group.pass_seconds(10);
    assert_eq!(group.names_in_cib("r1"), ["new"]);
}

#[test]
fn failures_are_cleared_by_the_interval_that_the_release_reads() {
    for (release, other) in [("3.0.3", "fail-count-a#monitor_172800000"), ("3.0.4", "fail-count-a#monitor_86400000")] {
        let mut group = Group::of_releases(&[release]);
        for name in ["fail-count-a#monitor_86400000", "fail-count-a#monitor_172800000"] {
            group.request(0, &update(name, "1"));
        }

        let [resource, operation, interval] = ["a", "monitor", "P2D"].map(|text| Some(text.to_owned()));
        group.clear(0, &Failures { resource, operation, interval, ..Failures::default() });
        assert_eq!(group.names_in_cib("n1"), [other], "{release}");
    }
}
