//! Daemons that continue with their backups, while other members know more or less than these.

mod group;

use core_messages::attributes::{self, Change, Failures};
use core_xml::{Document, Limits};
use group::{Group, update};

fn on(host: &str, name: &str, value: &str) -> Change {
    Change { host: Some(host.to_owned()), is_remote: host.starts_with('r'), ..update(name, value) }
}

#[test]
fn a_member_that_was_cut_off_brings_no_old_value_back() {
    for (cut_off, victim) in [(0, 1), (0, 2), (1, 0), (1, 2), (2, 0), (2, 1)] {
        let mut group = Group::new(3);
        let (name, third) = (group.name(victim).to_owned(), 3 - cut_off - victim);
        group.request(third, &on(&name, "changed", "old"));
        group.split(&[cut_off]);
        group.run_until_idle();
        group.request(third, &on(&name, "changed", "new"));
        // the daemon dies before it handles this one
        group.freeze(victim, true);
        group.request(third, &on(&name, "missed", "new"));
        group.kill(victim);
        group.freeze(victim, false);
        group.heal();
        group.run_until_idle();
        group.restore(victim);
        group.run_until_idle();
        for attribute in ["changed", "missed"] {
            assert_eq!(group.values(attribute, &name), ["new"; 3], "{attribute} of {name}, without {cut_off}");
            assert_eq!(group.stored(&name, attribute), Some("new"), "{attribute} of {name}, without {cut_off}");
        }
    }
}

/// Returns a group of three in which the remote node r1 has values, and r2 had one.
fn group_with_remotes() -> Group {
    let mut group = Group::new(3);
    ["r1", "r2"].into_iter().for_each(|name| group.add_remote(name));
    let private = Change { is_private: true, ..on("r1", "private", "1") };
    for change in [update("a", "own"), on("r1", "a", "old"), on("r2", "a", "old"), private] {
        group.request(0, &change);
    }
    group.remove_peer(1, "r2");
    group
}

#[test]
fn the_newest_values_of_remote_nodes_outlive_all_daemons() {
    for (slow, first) in (0..3).flat_map(|slow| (0..3).map(move |first| (slow, first))) {
        let mut group = group_with_remotes();
        group.freeze(slow, true);
        group.request((slow + 1) % 3, &on("r1", "a", "new"));
        for _ in 0..2 {
            (0..3).for_each(|index| group.kill(index));
            group.freeze(slow, false);
            group.remove_attributes("r1");
            for index in 0..3 {
                group.restore((first + index) % 3);
                group.run_until_idle();
            }
            assert_eq!(group.values("a", "r1"), ["new"; 3], "{slow} {first}");
            assert_eq!(group.values("private", "r1"), ["1"; 3]);
            assert_eq!(group.values("a", "r2"), ["-"; 3]);
            assert_eq!([group.stored("r1", "a"), group.stored("r2", "a")], [Some("new"), None]);
        }
    }
}

#[test]
fn a_backup_does_not_undo_a_removal_that_it_has_missed() {
    for victim in 0..3 {
        let mut group = group_with_remotes();
        group.kill(victim);
        group.remove_peer((victim + 1) % 3, "r1");
        group.restore(victim);
        group.run_and_check(|group| assert_eq!(group.stored("r1", "a"), None));
        assert_eq!(group.values("a", "r1"), ["-"; 3]);
    }
}

#[test]
fn a_backup_does_not_undo_a_removal_that_only_a_new_daemon_has_seen() {
    let mut group = group_with_remotes();
    group.freeze(0, true);
    (1..3).for_each(|index| group.kill(index));
    group.restart(1, false);
    group.run_until_idle();
    group.remove_peer(1, "r1");
    group.request(1, &on("r1", "b", "new"));
    group.kill(0);
    group.freeze(0, false);
    group.restore(0);
    group.run_until_idle();
    assert_eq!([group.values("a", "r1"), group.values("b", "r1")], [["-"; 2], ["new"; 2]]);
}

#[test]
fn a_backup_does_not_undo_a_removal_by_a_new_writer() {
    let mut group = group_with_remotes();
    (0..3).for_each(|index| group.kill(index));
    group.restart(1, false);
    group.run_until_idle();
    group.remove_peer(1, "r1");

    group.restore(0);
    group.run_until_idle();
    assert_eq!(group.values("a", "r1"), ["-"; 2]);
}

#[test]
fn the_table_of_the_references_writer_replaces_the_saved_values_of_remote_nodes() {
    let mut group = group_with_remotes();
    (0..3).for_each(|index| group.kill(index));
    group.restore(0);
    let mut table = attributes::sync_response(
        &[Change { task: None, dampening: Some("0".to_owned()), ..on("r1", "b", "new") }],
        false,
    );
    attributes::add_sender_state(&mut table, core_peers::election::Standing::Won as u32, core_types::Release::OLDEST);
    group.deliver_now(0, "n2", &table);
    assert_eq!([group.values("a", "r1"), group.values("b", "r1")], [["-"], ["new"]]);
}

/// Earlier versions wrote only the lines that are XML, and read only those.
#[test]
fn a_backup_without_the_newer_lines_has_the_values_of_the_local_node_alone() {
    let mut group = group_with_remotes();
    (0..3).for_each(|index| group.kill(index));
    let is_xml = |line: &&str| Document::parse(line, Limits::default()).is_ok();
    *group.backup(0) = group.backup(0).split_inclusive('\n').filter(is_xml).collect();
    assert!(!group.backup(0).contains("r1"));
    group.restore(0);
    group.run_until_idle();
    assert_eq!(group.values("a", "n1"), ["own"]);
}

#[test]
fn a_value_that_was_set_during_a_restart_stays() {
    for victim in 0..3 {
        let mut group = Group::new(3);
        let name = group.name(victim).to_owned();
        group.kill(victim);
        group.request((victim + 1) % 3, &on(&name, "shutdown", "1"));
        group.restore(victim);
        group.run_and_check(|group| assert_eq!(group.stored(&name, "shutdown"), Some("1")));
        assert_eq!(group.values("shutdown", &name), ["1"; 3]);
    }
}

#[test]
fn acknowledged_requests_outlive_crashes_before_their_delivery() {
    for victim in 0..3 {
        let mut group = group_with_remotes();
        let (name, other) = (group.name(victim).to_owned(), group.name((victim + 1) % 3).to_owned());
        group.request(victim, &on(&other, "fail-count-db", "1"));
        group.request(victim, &on(&other, "fail-count-web", "1"));
        group.crash_after(victim, |group| {
            group.post(victim, &update("b", "first"));
            group.post(victim, &update("b", "last"));
            group.post(victim, &on(&other, "fail-count-db", "value++"));
            group.clear(victim, &Failures { resource: Some("web".to_owned()), ..Failures::default() });
            group.remove_peer(victim, "r1");
        });
        group.crash_after(victim, |group| group.restore(victim));
        group.restore(victim);
        group.run_until_idle();

        assert_eq!(group.values("b", &name), ["last"; 3]);
        assert_eq!(group.values("fail-count-db", &other), ["2"; 3]);
        assert_eq!(group.values("fail-count-web", &other), ["-"; 3]);
        assert_eq!(group.values("a", "r1"), ["-"; 3]);
        assert_eq!(group.stored(&name, "b"), Some("last"));
    }
}

#[test]
fn a_delivered_request_is_not_repeated_after_a_crash() {
    let mut group = Group::new(3);
    group.request(0, &on("n3", "a", "old"));
    group.request(1, &on("n3", "a", "new"));
    group.kill(0);
    group.restore(0);
    group.run_until_idle();
    assert_eq!(group.values("a", "n3"), ["new"; 3]);
}

#[test]
fn requests_right_after_a_crash_apply_to_the_fail_counts_of_the_others() {
    for victim in 0..3 {
        let mut group = Group::new(3);
        let other = group.name((victim + 1) % 3).to_owned();
        group.request(victim, &on(&other, "fail-count-db", "2"));
        group.kill(victim);
        group.restore(victim);
        group.request(victim, &on(&other, "fail-count-db", "value++"));
        assert_eq!(group.values("fail-count-db", &other), ["3"; 3]);

        group.kill(victim);
        group.restore(victim);
        group.clear(victim, &Failures::default());
        assert_eq!(group.values("fail-count-db", &other), ["-"; 3]);
    }
}
