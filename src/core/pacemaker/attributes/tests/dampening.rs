//! Dampening: changes of different nodes reach the CIB together, and short ones never.

mod group;

use core_messages::attributes::{Change, Task};
use group::{Group, dampened, update};

/// Starts three nodes on which `ocf:pacemaker:ping` has found the gateway.
fn connected_group() -> Group {
    let mut group = Group::new(3);
    (0..3).for_each(|index| group.request(index, &dampened("ping", "1000", "5s")));
    group.pass_seconds(5);
    assert_eq!(stored(&group), ["1000"; 3]);
    group
}

fn stored(group: &Group) -> [&str; 3] {
    ["n1", "n2", "n3"].map(|host| group.stored(host, "ping").unwrap_or("-"))
}

#[test]
fn nodes_that_notice_a_loss_one_after_the_other_never_differ() {
    let mut group = connected_group();
    for index in 0..3 {
        group.request(index, &update("ping", "0"));
        group.pass_seconds(4);
        assert_eq!(stored(&group), ["1000"; 3]);
    }
    group.pass_seconds(1);
    assert_eq!(stored(&group), ["0"; 3]);
}

#[test]
fn a_value_that_has_returned_does_not_shorten_the_next_dampening() {
    let mut group = connected_group();
    for _ in 0..30 {
        for (value, seconds) in [("0", 4), ("1000", 2)] {
            group.request(0, &update("ping", value));
            group.pass_seconds(seconds);
            assert_eq!(stored(&group), ["1000"; 3]);
        }
    }
}

#[test]
fn a_value_that_changes_all_the_time_is_written_when_it_has_settled() {
    let mut group = connected_group();
    for second in 0..100 {
        assert_eq!(stored(&group), ["1000"; 3]);
        group.request(0, &update("ping", &second.to_string()));
        group.pass_seconds(1);
    }
    group.pass_seconds(4);
    assert_eq!(stored(&group)[0], "99");
}

#[test]
fn a_node_that_joins_again_does_not_get_its_change_before_the_others() {
    let mut group = connected_group();
    (0..3).for_each(|index| group.request(index, &update("ping", "0")));
    group.remove_attributes("n2");
    group.run_until_idle();
    assert_eq!(stored(&group), ["1000"; 3]);
    group.pass_seconds(5);
    assert_eq!(stored(&group), ["0"; 3]);
}

#[test]
fn a_restart_of_a_daemon_does_not_end_the_dampening() {
    for victim in 0..3 {
        let mut group = connected_group();
        group.request(victim, &update("ping", "0"));
        group.kill(victim);
        group.restore(victim);
        group.run_until_idle();
        group.pass_seconds(4);
        assert_eq!(stored(&group), ["1000"; 3]);
        group.pass_seconds(1);
        assert_eq!(stored(&group)[victim], "0");
    }
}

#[test]
fn the_backup_has_the_dampening() {
    let mut group = Group::new(1);
    group.request(0, &dampened("ping", "1000", "5s"));
    group.kill(0);
    group.restore(0);
    group.pass_seconds(10);
    group.request(0, &update("ping", "0"));
    assert_eq!(group.stored("n1", "ping"), Some("1000"));
}

#[test]
fn a_new_dampening_or_a_refresh_on_any_node_writes_at_once() {
    for index in 0..3 {
        let mut group = connected_group();
        group.request(0, &update("ping", "1"));
        group.ask(index, "<m task='refresh'/>");
        group.run_until_idle();
        assert_eq!(stored(&group)[0], "1");
        group.request(0, &update("ping", "2"));
        group.request(index, &Change { task: Some(Task::UpdateDelay), ..dampened("ping", "", "0") });
        assert_eq!(stored(&group)[0], "2");
        group.request(0, &update("ping", "3"));
        assert_eq!(stored(&group)[0], "3");
    }
}
