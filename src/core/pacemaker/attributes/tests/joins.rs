//! Nodes that join, return or change their identity. The DC plans as soon as their `#feature-set` is in the CIB.

mod group;

use core_messages::{
    attributes::{Change, FEATURE_SET_ATTRIBUTE},
    cib::Operation,
};
use group::{Group, dampened, update};

const HOSTS: [&str; 3] = ["n1", "n2", "n3"];

fn feature_set() -> Change {
    update(FEATURE_SET_ATTRIBUTE, "3.16.1")
}

fn remote(name: &str, value: Option<&str>) -> Change {
    Change { host: Some("r1".to_owned()), is_remote: true, value: value.map(str::to_owned), ..update(name, "") }
}

/// Starts three nodes that each have a dampened value and a plain one.
fn joined_group() -> Group {
    let mut group = Group::new(3);
    for index in 0..3 {
        for change in [feature_set(), dampened("connected", "1", "5s"), update("score", "7")] {
            group.request(index, &change);
        }
    }
    group.pass_seconds(5);
    group
}

/// Checks that no node has `#feature-set` without its other values.
fn check_order(group: &Group) {
    for host in HOSTS.into_iter().filter(|host| group.stored(host, FEATURE_SET_ATTRIBUTE).is_some()) {
        assert_eq!([group.stored(host, "connected"), group.stored(host, "score")], [Some("1"), Some("7")], "{host}");
    }
}

fn check_complete(group: &Group) {
    assert!(HOSTS.iter().all(|host| group.stored(host, FEATURE_SET_ATTRIBUTE).is_some()), "{}", group.status());
    check_order(group);
}

#[test]
fn values_return_at_once_when_a_split_heals() {
    for (separated, has_newest_cib) in (0..3).flat_map(|index| [(index, false), (index, true)]) {
        let mut group = joined_group();
        group.split(&[separated]);
        group.run_until_idle();
        let lost = || (0..3).filter(|index| (*index == separated) != has_newest_cib).map(|index| HOSTS[index]);
        for host in lost() {
            group.set_online(host, false);
            group.remove_attributes(host);
        }
        group.run_until_idle();
        group.heal();
        lost().for_each(|host| group.set_online(host, true));
        // the controllers are faster than the attribute daemons
        (0..3).for_each(|index| group.post(index, &feature_set()));
        group.run_and_check(check_order);
        check_complete(&group);
    }
}

#[test]
fn the_feature_set_waits_for_the_values_of_a_slow_member() {
    let mut group = joined_group();
    let slow = (group.writers()[0] + 1) % 3;
    group.split(&[slow]);
    group.freeze(slow, true);
    group.remove_attributes(HOSTS[slow]);
    group.run_until_idle();
    group.heal();
    group.post(slow, &feature_set());
    group.run_and_check(check_order);
    group.freeze(slow, false);
    group.run_and_check(check_order);
    check_complete(&group);
}

#[test]
fn a_member_that_never_sends_its_values_delays_the_others_only_shortly() {
    let mut group = Group::new(3);
    let writer = group.writers()[0];
    let silent = (writer + 1) % 3;
    group.split(&[silent]);
    group.freeze(silent, true);
    group.heal();
    group.request(writer, &feature_set());
    group.pass_seconds(3);
    assert!(group.stored(HOSTS[writer], FEATURE_SET_ATTRIBUTE).is_some());
}

#[test]
fn the_feature_set_does_not_come_alone_into_a_cib_that_was_just_replaced() {
    let mut group = Group::new(3);
    let empty = group.status();
    for change in [update("connected", "1"), update("score", "7")] {
        group.request(1, &change);
    }
    group.post(1, &feature_set());
    group.deliver_messages();
    group.administer(Operation::Replace, "status", &empty);
    group.run_and_check(check_order);
    assert!(group.stored("n2", FEATURE_SET_ATTRIBUTE).is_some());
}

#[test]
fn the_feature_set_is_last_if_the_values_need_several_requests() {
    let mut group = joined_group();
    for number in 0..20 {
        group.request(0, &update(&format!("big{number}"), &"x".repeat(50_000)));
    }
    group.remove_attributes("n1");
    group.run_and_check(|group| {
        assert!(group.stored("n1", FEATURE_SET_ATTRIBUTE).is_none() || group.names_in_cib("n1").len() == 23);
    });
    check_complete(&group);
}

#[test]
fn a_remote_node_keeps_the_values_from_the_partition_that_has_changed_them() {
    for separated in 0..3 {
        let mut group = Group::new(3);
        group.add_remote("r1");
        for name in ["changed", "removed"] {
            group.request(0, &remote(name, Some("old")));
        }
        group.split(&[separated]);
        group.run_until_idle();
        let other = (separated + 1) % 3;
        group.remove_peer(other, "r1");
        for name in ["changed", "added"] {
            group.request(other, &remote(name, Some("new")));
        }
        group.heal();
        group.remove_attributes("r1");
        group.run_until_idle();
        for (name, value) in [("changed", "new"), ("added", "new"), ("removed", "-")] {
            assert_eq!(group.values(name, "r1"), [value; 3], "{name}");
            assert_eq!(group.stored("r1", name).unwrap_or("-"), value, "{name}");
        }
    }
}

/// The controller removes them in the CIB and at the attribute daemon. The writer may notice the first before the second.
#[test]
fn values_of_a_remote_node_do_not_outlive_its_connection() {
    let mut group = Group::new(2);
    group.add_remote("r1");
    group.request(0, &remote("shutdown", Some("5")));
    group.remove_attributes("r1");
    group.run_until_idle();
    group.remove_peer(0, "r1");
    assert_eq!(group.stored("r1", "shutdown"), None);
}

#[test]
fn a_node_that_is_rebuilt_under_a_new_id_gets_its_values_there() {
    let mut group = Group::new(2);
    group.request(1, &update("a", "old"));
    group.kill(1);
    group.rebuild(1, 9, "n2");
    group.restart(1, false);
    group.request(1, &update("a", "new"));
    assert!(!group.status().contains("nvpair"), "{}", group.status());
    group.create_state("<node_state id='9' uname='n2' crmd='online'/>");
    group.set_online("n2", false);
    group.run_until_idle();
    assert!(group.status().contains(r#"id="status-9-a" name="a" value="new""#), "{}", group.status());
    assert_eq!(group.status().matches("<nvpair").count(), 1);
}

#[test]
fn a_node_that_gets_the_id_of_another_one_does_not_get_its_values() {
    let mut group = Group::new(2);
    group.request(1, &update("standby", "on"));
    group.kill(1);
    group.rebuild(1, 2, "other");
    group.restart(1, false);
    group.request(0, &Change { host: Some("n2".to_owned()), ..update("late", "1") });
    group.modify_state("<node_state id='2' uname='Other'/>");
    group.request(1, &update("a", "1"));
    assert_eq!(group.names_in_cib("Other"), ["a"]);
    assert_eq!(group.status().matches("<node_state").count(), 2);
}

#[test]
fn a_name_that_only_the_cib_has_gets_no_values_and_can_be_removed_by_id() {
    let mut group = Group::new(1);
    group.create_state("<node_state id='7' uname='gone' crmd='offline'/>");
    group.request(0, &Change { host: Some("gone".to_owned()), ..update("a", "1") });
    assert_eq!(group.stored("gone", "a"), None);
    group.ask(0, "<m task='peer-remove' attr_host_id='7'/>");
    group.remove_state("gone");
    group.run_until_idle();
    assert_eq!(group.values("a", "gone"), ["-"]);
    assert_eq!(group.status().matches("<node_state").count(), 1);
}

#[test]
fn an_answer_to_the_writers_table_does_not_undo_a_change_that_is_on_its_way() {
    let mut group = Group::new(3);
    let writer = group.writers()[0];
    let (member, from) = ((writer + 1) % 3, group.name(writer).to_owned());
    let name = group.name(member).to_owned();
    group.request(member, &update("a", "old"));

    group.post(member, &update("a", "new"));
    let mut table = core_messages::attributes::sync_response(&[], false);
    let standing = core_peers::election::Standing::Won as u32;
    core_messages::attributes::add_sender_state(&mut table, standing, core_types::Release::OLDEST);
    group.deliver_now(member, &from, &table);
    group.run_until_idle();
    assert_eq!(group.values("a", &name), ["new"; 3]);
}
