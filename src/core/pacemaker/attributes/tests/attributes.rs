//! Several attribute daemons in one process, with a virtual clock and one CIB for all.

mod group;

use core_messages::{
    attributes::{Change, Failures, Task},
    cib::Operation,
};
use group::{Group, update};

#[test]
fn changes_reach_all_members_and_the_cib() {
    let mut group = Group::new(3);
    group.request(1, &update("color", "red"));
    assert_eq!(group.values("color", "n2"), ["red", "red", "red"]);
    assert_eq!(group.stored("n2", "color"), Some("red"));
    assert_eq!(group.writers().len(), 1);
    group.request(2, &Change { value: None, host: Some("N2".to_owned()), ..update("color", "") });
    assert_eq!(group.values("color", "n2"), ["-", "-", "-"]);
    assert_eq!(group.stored("n2", "color"), None);
}

#[test]
fn increments_in_quick_succession_all_count() {
    let mut group = Group::new(2);
    for _ in 0..3 {
        group.post(0, &update("fail-count-r", "value++"));
    }
    group.post(0, &update("fail-count-r", "value+=5"));
    group.run_until_idle();
    assert_eq!(group.stored("n1", "fail-count-r"), Some("8"));
    group.request(0, &update("greeting", "hello++"));
    assert_eq!(group.stored("n1", "greeting"), Some("hello++"));
}

#[test]
fn an_increment_right_after_a_new_dampening_adds_to_the_value() {
    let mut group = Group::new(2);
    group.request(0, &update("count", "5"));
    let dampening = Some("0".to_owned());
    group.post(0, &Change { task: Some(Task::UpdateDelay), value: None, dampening, ..update("count", "") });
    group.post(0, &update("count", "value++"));
    group.run_until_idle();
    assert_eq!(group.values("count", "n1"), ["6", "6"]);
}

#[test]
fn private_values_stay_out_of_the_cib() {
    let mut group = Group::new(2);
    group.request(0, &Change { is_private: true, ..update("secret", "1") });
    assert_eq!(group.values("secret", "n1"), ["1", "1"]);
    assert_eq!(group.stored("n1", "secret"), None);
}

#[test]
fn patterns_and_failures_select_attributes() {
    let mut group = Group::new(2);
    for name in ["fail-count-a#monitor_10000", "last-failure-a#monitor_10000", "fail-count-a#start_0", "fail-count-ab"]
    {
        group.request(0, &update(name, "1"));
    }
    let failures = |operation: Option<&str>| Failures {
        resource: Some("a".to_owned()),
        operation: operation.map(str::to_owned),
        interval: operation.map(|_| "10s".to_owned()),
        ..Failures::default()
    };
    group.clear(1, &failures(Some("monitor")));
    assert_eq!(group.names_in_cib("n1"), ["fail-count-a#start_0", "fail-count-ab"]);
    group.clear(1, &failures(None));
    assert_eq!(group.names_in_cib("n1"), ["fail-count-ab"]);
    group.request(1, &Change { name: None, pattern: Some("^fail-.*b$".to_owned()), value: None, ..update("", "") });
    assert_eq!(group.names_in_cib("n1"), [""; 0]);
}

#[test]
fn a_new_writer_writes_what_the_old_one_has_not() {
    for dampening in ["0", "3s"] {
        let mut group = Group::new(3);
        let writer = group.writers()[0];
        let host = usize::from(writer == 0);
        let both = Change { task: Some(Task::UpdateBoth), dampening: Some(dampening.to_owned()), ..update("a", "1") };
        group.post(host, &both);
        group.deliver_messages();
        group.kill(writer);
        group.run_until_idle();
        group.pass_seconds(5);
        let name = group.name(host).to_owned();
        assert_eq!(group.stored(&name, "a"), Some("1"), "{dampening}");
        assert_eq!(group.writers().len(), 1);
    }
}

#[test]
fn the_last_write_of_a_former_writer_does_not_stay_if_it_is_outdated() {
    let mut group = Group::new(2);
    let writer = group.writers()[0];
    let other = 1 - writer;
    group.post(other, &update("a", "old"));
    group.deliver_messages();
    group.kill(writer);
    group.post(other, &update("a", "new"));
    group.deliver_messages();
    group.delay_first_write();
    group.run_until_idle();
    assert_eq!(group.stored(group.name(other), "a"), Some("new"));
}

/// The DC removes the attributes of a node whose controller ended.
#[test]
fn values_return_with_the_controller() {
    let mut group = Group::new(2);
    group.request(0, &update("a", "1"));
    for is_quick in [true, false] {
        group.remove_attributes("n1");
        if !is_quick {
            group.run_until_idle();
        }
        group.set_online("n1", false);
        if !is_quick {
            group.run_until_idle();
            assert_eq!(group.stored("n1", "a"), None);
            group.request(1, &Change { host: Some("n1".to_owned()), ..update("b", "2") });
            assert_eq!(group.stored("n1", "b"), None);
        }
        group.set_online("n1", true);
        group.run_until_idle();
        assert_eq!(group.stored("n1", "a"), Some("1"), "{is_quick}");
    }
    assert_eq!(group.stored("n1", "b"), Some("2"));
}

#[test]
fn a_write_that_comes_too_late_is_undone() {
    let mut group = Group::new(2);
    group.post(0, &update("shutdown", "5"));
    group.deliver_messages();
    group.remove_attributes("n1");
    group.set_online("n1", false);
    group.run_until_idle();
    assert_eq!(group.names_in_cib("n1"), [""; 0]);
}

#[test]
fn a_restarted_daemon_keeps_the_values_of_its_node() {
    for victim in 0..3 {
        let mut group = Group::new(3);
        let name = group.name(victim).to_owned();
        group.request(victim, &update("stored", "1"));
        group.request(victim, &Change { is_private: true, ..update("private", "1") });
        let later = Change { task: Some(Task::UpdateBoth), dampening: Some("60s".to_owned()), ..update("late", "2") };
        group.request(victim, &later);
        group.kill(victim);
        group.run_until_idle();
        // the DC counts a failure while the daemon is away
        let other = (victim + 1) % 3;
        group.request(other, &Change { host: Some(name.clone()), ..update("stored", "value++") });
        group.restart(victim, true);
        group.run_until_idle();
        group.pass_seconds(61);
        let expected = [("private", "1"), ("late", "2")];
        for (attribute, value) in expected {
            assert_eq!(group.values(attribute, &name), [value; 3], "{attribute} of {name}");
        }
        assert_eq!(group.stored(&name, "late"), Some("2"));
        assert_eq!(group.stored(&name, "stored").map(str::to_owned), Some(group.values("stored", &name)[0].clone()));
    }
}

#[test]
fn a_value_that_is_set_right_after_a_restart_stays() {
    for victim in 0..3 {
        let mut group = Group::new(3);
        let name = group.name(victim).to_owned();
        group.request(victim, &update("state", "stored"));
        let late = Change { task: Some(Task::UpdateBoth), dampening: Some("60s".to_owned()), ..update("state", "old") };
        group.request(victim, &late);
        group.kill(victim);
        group.run_until_idle();
        // the others will correct the value from the CIB, but a client is faster
        group.restart(victim, true);
        group.request(victim, &update("state", "new"));
        group.pass_seconds(61);
        assert_eq!(group.values("state", &name), ["new"; 3], "on {name}");
        assert_eq!(group.stored(&name, "state"), Some("new"), "on {name}");
    }
}

#[test]
fn the_backup_has_values_that_nobody_else_has() {
    let mut group = Group::new(1);
    group.request(0, &update("text", "<&> \"ä\""));
    group.request(0, &Change { is_private: true, ..update("private", "1") });
    group.request(0, &update("removed", "1"));
    group.request(0, &Change { value: None, ..update("removed", "") });
    for _ in 0..2 {
        group.kill(0);
        group.backup(0).push_str("<attrd_update attr_name='te");
        group.remove_attributes("n1");
        group.restore(0);
        group.run_until_idle();
        assert_eq!(group.stored("n1", "text"), Some("<&> \"ä\""));
        assert_eq!(group.values("private", "n1"), ["1"]);
        assert_eq!(group.names_in_cib("n1"), ["text"]);
    }
}

#[test]
fn members_only_correct_those_values_of_a_backup_that_other_nodes_have_set() {
    let mut group = Group::new(2);
    group.request(1, &update("own", "old"));
    group.split(&[1]);
    group.run_until_idle();
    group.request(1, &update("own", "new"));
    group.kill(1);
    group.heal();
    group.restore(1);
    group.run_until_idle();
    assert_eq!(group.values("own", "n2"), ["new"; 2]);

    // the daemon dies before it handles the change
    let backup = group.backup(1).clone();
    group.request(0, &Change { host: Some("n2".to_owned()), ..update("failures", "1") });
    group.kill(1);
    *group.backup(1) = backup;
    group.restore(1);
    group.run_until_idle();
    assert_eq!(group.values("failures", "n2"), ["1"; 2]);
}

#[test]
fn the_backup_does_not_grow_with_the_number_of_changes() {
    let mut group = Group::new(1);
    for number in 0..2000 {
        group.request(0, &update("a", &number.to_string()));
        assert!(group.backup(0).len() < 70_000);
    }
    group.kill(0);
    group.restore(0);
    group.run_until_idle();
    assert_eq!(group.values("a", "n1"), ["1999"]);
}

#[test]
fn a_node_that_starts_has_no_old_values() {
    let mut group = Group::new(3);
    group.request(0, &update("a", "1"));
    group.kill(0);
    group.run_until_idle();
    group.restart(0, false);
    group.run_until_idle();
    assert_eq!(group.values("a", "n1"), ["-"; 3]);
    assert_eq!(group.stored("n1", "a"), None);
}

#[test]
fn a_crash_right_after_the_start_brings_no_old_values_back() {
    let mut group = Group::new(2);
    group.request(0, &update("a", "1"));
    group.kill(0);
    group.remove_attributes("n1");
    group.set_online("n1", false);
    group.run_until_idle();
    group.restart(0, true);
    group.set_online("n1", true);
    group.run_until_idle();
    assert_eq!(group.values("a", "n1"), vec!["-".to_owned(); 2]);
    assert_eq!(group.stored("n1", "a"), None);
}

/// Another partition kept the value from before the node's power loss.
#[test]
fn a_value_that_returns_from_before_the_start_is_removed() {
    let mut group = Group::new(2);
    group.request(0, &update("a", "1"));
    let status = group.status().replacen("<nvpair", "<nvpair id='status-1-old' name='old' value='2'/><nvpair", 1);
    group.administer(Operation::Replace, "status", &status);
    group.run_until_idle();
    assert_eq!(group.names_in_cib("n1"), ["old", "a"]);
    group.pass_seconds(6);
    assert_eq!(group.names_in_cib("n1"), ["a"]);
}

/// `crm_attribute` does so if the attribute daemon does not answer.
#[test]
fn a_value_that_a_client_has_written_to_the_cib_stays() {
    let mut group = Group::new(2);
    let pair = "<nvpair id='status-1-standby' name='standby' value='on'/>";
    group.modify_state(&format!(
        "<node_state id='1'><transient_attributes id='1'><instance_attributes id='status-1'>{pair}\
         </instance_attributes></transient_attributes></node_state>"
    ));
    group.set_online("n2", false);
    group.administer(Operation::Replace, "status", &group.status());
    group.pass_seconds(10);
    assert_eq!(group.names_in_cib("n1"), ["standby"]);
}

/// The reference's controllers delete them when the DC stops, and mark it as offline only after their election.
#[test]
fn the_values_of_a_stopped_node_return_only_with_its_next_controller() {
    let mut group = Group::new(2);
    for (index, host) in ["n1", "n2"].into_iter().enumerate() {
        group.request(index, &update("a", "1"));
        group.request(index, &update("shutdown", "1000"));
        group.remove_attributes(host);
        group.pass_seconds(10);
        assert_eq!(group.names_in_cib(host), [""; 0]);
        group.request(index, &Change { value: None, ..update("shutdown", "") });
        assert_eq!(group.names_in_cib(host), ["a"]);
    }
}

/// The writer can hear of that deletion after the request, if Pacemaker is stopped while it starts.
#[test]
fn a_request_to_stop_outlives_the_deletion_by_a_daemon_that_starts() {
    let mut group = Group::new(2);
    for (index, host) in ["n1", "n2"].into_iter().enumerate() {
        group.request(index, &update("shutdown", "1000"));
        group.remove_attributes_at_start(host);
        group.pass_seconds(10);
        assert_eq!(group.stored(host, "shutdown"), Some("1000"));
    }
}

#[test]
fn a_resource_id_is_no_pattern() {
    let mut group = Group::new(1);
    for name in ["fail-count-db.1#start_0", "fail-count-dbx1#start_0"] {
        group.request(0, &update(name, "1"));
    }
    group.clear(0, &Failures { resource: Some("db.1".to_owned()), ..Failures::default() });
    assert_eq!(group.names_in_cib("n1"), ["fail-count-dbx1#start_0"]);
}

#[test]
fn a_change_an_election_and_a_refresh_send_alerts_for_all_nodes() {
    let alerts = |group: &mut Group| {
        group.run_until_idle();
        let mut values: Vec<_> = group.take_alerts().into_iter().filter_map(|alert| alert.value).collect();
        values.sort();
        values
    };
    let mut group = Group::new(3);
    let writer = group.writers()[0];
    let (one, other) = ((writer + 1) % 3, (writer + 2) % 3);
    group.request(one, &update("a", "1"));
    group.request(one, &update("a", "1"));
    assert_eq!(alerts(&mut group), ["1"]);
    group.request(other, &update("a", "2"));
    assert_eq!(alerts(&mut group), ["1", "2"]);

    group.kill(writer);
    assert_eq!(alerts(&mut group), ["1", "2"]);
    group.ask(one, "<m task='refresh'/>");
    assert_eq!(alerts(&mut group), ["1", "2"]);

    group.request(one, &group::dampened("b", "3", "5s"));
    assert_eq!(alerts(&mut group), [""; 0]);
    group.pass_seconds(5);
    assert_eq!(alerts(&mut group), ["3"]);
    group.request(one, &group::dampened("b", "3", "1s"));
    assert_eq!(alerts(&mut group), ["3"]);
}

#[test]
fn an_election_ends_although_a_member_is_frozen() {
    let mut group = Group::new(3);
    let writer = group.writers()[0];
    let (one, other) = ((writer + 1) % 3, (writer + 2) % 3);
    group.freeze(other, true);
    group.kill(writer);
    group.request(one, &update("a", "1"));
    group.pass_seconds(119);
    assert_eq!(group.stored(group.name(one), "a"), None);
    group.pass_seconds(2);
    assert_eq!(group.stored(group.name(one), "a"), Some("1"));
}

/// A restarted CIB manager has no status.
#[test]
fn values_are_written_before_the_controller_has_returned() {
    let mut group = Group::new(1);
    group.request(0, &update("a", "1"));
    group.remove_state("n1");
    group.run_until_idle();
    assert_eq!(group.stored("n1", "a"), Some("1"));
    group.kill(0);
    group.restart(0, true);
    group.run_until_idle();
    assert_eq!(group.values("a", "n1"), ["1"]);
}

#[test]
fn after_a_merge_each_node_decides_about_its_own_values() {
    let mut group = Group::new(3);
    group.request(0, &update("a", "1"));
    group.split(&[0]);
    group.run_until_idle();
    assert_eq!(group.writers().len(), 2);
    group.request(0, &update("a", "2"));
    group.request(1, &Change { host: Some("n1".to_owned()), ..update("a", "3") });
    group.request(2, &update("a", "4"));
    group.heal();
    group.run_until_idle();
    assert_eq!(group.writers().len(), 1);
    assert_eq!(group.values("a", "n1"), ["2"; 3]);
    assert_eq!(group.values("a", "n3"), ["4"; 3]);
    assert_eq!(group.stored("n1", "a"), Some("2"));
    assert_eq!(group.stored("n3", "a"), Some("4"));
}

#[test]
fn a_failed_write_is_repeated() {
    let mut group = Group::new(1);
    group.fail_writes(2);
    group.request(0, &update("a", "1"));
    assert_eq!(group.stored("n1", "a"), None);
    group.pass_seconds(5);
    assert_eq!(group.stored("n1", "a"), Some("1"));
}

#[test]
fn remote_nodes_need_no_daemon() {
    let mut group = Group::new(2);
    group.add_remote("r1");
    let remote = Change { host: Some("r1".to_owned()), is_remote: true, ..update("a", "1") };
    group.request(0, &remote);
    assert_eq!(group.stored("r1", "a"), Some("1"));
    group.remove_peer(1, "r1");
    assert_eq!(group.values("a", "r1"), ["-", "-"]);
}

#[test]
fn a_remote_node_that_is_down_gets_new_values_but_no_erased_ones() {
    let remote = |name| Change { host: Some("r1".to_owned()), is_remote: true, ..update(name, "1") };
    for (state, restored) in [("in_ccm='0'", Some("1")), ("in_ccm='false'", None), ("node_fenced='1000'", None)] {
        let mut group = Group::new(2);
        group.add_remote("r1");
        group.request(0, &remote("terminate"));
        group.modify_state(&format!("<node_state id='r1' {state}/>"));
        group.administer(Operation::Delete, "status", "<transient_attributes id='r1'/>");
        group.run_until_idle();

        group.request(0, &remote("evacuate"));
        assert_eq!(group.stored("r1", "evacuate"), Some("1"), "{state}");
        assert_eq!(group.stored("r1", "terminate"), restored, "{state}");

        group.administer(Operation::Delete, "status", "<transient_attributes id='r1'/>");
        group.run_until_idle();
        assert_eq!(group.stored("r1", "evacuate"), Some("1"), "{state}, after an erasure");
    }
}

#[test]
fn invalid_requests_are_refused_and_answered() {
    let mut group = Group::new(1);
    for change in [
        Change { name: None, ..update("", "1") },
        Change { name: None, pattern: Some("(".to_owned()), ..update("", "1") },
        Change { task: Some(Task::UpdateDelay), dampening: Some("1".to_owned()), ..update("unknown", "") },
    ] {
        group.request(0, &change);
    }
    assert_eq!(group.names_in_cib("n1"), [""; 0]);
    for text in ["<m/>", "<m task='fly'/>", "<m task='query'/>", "<m task='sync-response'/>"] {
        assert!(group.ask(0, text).contains("status=\"76\""), "{text}");
    }
    assert!(!group.ask(0, "<m task='query' attr_name='a'/>").contains("attr_name"));
}

#[test]
fn changes_that_wait_share_one_request() {
    let mut group = Group::new(1);
    (0..20).for_each(|number| group.post(0, &update(&format!("a{number}"), "1")));
    let requests = std::cell::Cell::new(0);
    group.run_and_check(|_| requests.set(requests.get() + 1));
    assert_eq!(group.names_in_cib("n1").len(), 20);
    // the first change does not wait
    assert!(requests.get() <= 2, "{requests:?}");
}

#[test]
fn a_failed_write_is_repeated_within_a_second_also_with_a_dampening() {
    let mut group = Group::new(1);
    group.request(0, &group::dampened("a", "old", "5s"));
    group.pass_seconds(5);
    group.fail_writes(1);
    group.request(0, &update("a", "new"));
    group.pass_seconds(5);
    assert_eq!(group.stored("n1", "a"), Some("old"));
    group.pass_seconds(1);
    assert_eq!(group.stored("n1", "a"), Some("new"));
}

#[test]
fn patched_unfencing_digests_outlast_a_join_and_a_crash() {
    for release in ["2.1.5", "3.0.0"] {
        let mut group = Group::of_releases(&[release; 3]);
        group.request(0, &update("#digests-all", "old"));
        let pair = group.status().split("<nvpair id=\"").nth(1).unwrap().split('"').next().unwrap().to_owned();
        group.modify_state(&format!(
            "<node_state id='1'><transient_attributes id='1'><instance_attributes id='status-1'>\
             <nvpair id='{pair}' value='new'/></instance_attributes></transient_attributes></node_state>"
        ));

        let is_new = |group: &Group| assert_eq!(group.stored("n1", "#digests-all"), Some("new"));
        group.run_and_check(is_new);
        group.set_online("n2", false);
        group.set_online("n2", true);
        group.run_and_check(is_new);
        group.kill(0);
        group.restore(0);
        group.run_and_check(is_new);
        assert_eq!(group.values("#digests-all", "n1"), ["new"; 3]);
    }
}

#[test]
fn a_value_that_differs_only_in_case_is_a_change() {
    let mut group = Group::new(2);
    group.request(1, &update("path", "/srv/data"));
    group.request(1, &update("path", "/srv/Data"));
    assert_eq!(group.values("path", "n2"), ["/srv/Data", "/srv/Data"]);
    assert_eq!(group.stored("n2", "path"), Some("/srv/Data"));
}
