//! Requests of clients: results, duplicates, tolerance, confirmation, forwarding, and owners that leave.

use super::*;

#[test]
fn a_client_gets_its_result_after_all_fencers_could_learn_it() {
    let mut cluster = Cluster::new([("n1", vec![]), ("n2", vec![working("a")])]);
    cluster.fence("n1", "c", "off", "n3");
    assert_eq!(cluster.is_success("c"), None, "nothing ran yet");
    assert!(cluster.has_logged("Total timeout set to 12 for peer's fencing targeting n3"));
    assert!(cluster.has_logged("Requesting that n2 perform 'off' action targeting n3 | for client c (12s)"));
    assert_eq!(cluster.totals, [("c".to_owned(), 12)]);
    let (_, report) = cluster.runs.remove(0);
    let now = cluster.now();
    cluster.owner("n1").receive_from_peer("n2", &report.2, now);
    cluster.carry_out("n1");
    assert_eq!(cluster.is_success("c"), None, "the result is on its way to all fencers");
    cluster.deliver();
    assert_eq!(cluster.is_success("c"), Some(true));
    for node in ["n1", "n2"] {
        assert_eq!(cluster.states(node), [("off n3".to_owned(), State::Done)]);
        assert!(cluster.events.contains(&(node.to_owned(), Event::Fence)));
    }
    assert!(cluster.has_logged("Operation 'off' targeting n3 by n2 for c@n1: OK (complete) | id="));
    assert!(cluster.nodes.values().all(|node| node.owner.deadline().is_none()), "no timer is left");
}

#[test]
fn the_same_request_of_another_client_shares_the_result() {
    let mut cluster = Cluster::new([("n1", vec![working("a")]), ("n2", vec![])]);
    cluster.fence("n1", "c", "reboot", "n3");
    cluster.fence("n1", "d", "reboot", "n3");
    cluster.fence("n2", "e", "reboot", "n3");
    cluster.fence("n2", "f", "off", "n3");
    assert!(cluster.has_logged(
        "Merging fencing action 'reboot' targeting n3 originating from client d with identical request from c@n1"
    ));
    assert!(cluster.totals.contains(&("d".to_owned(), 12)));
    cluster.advance(5.0);
    assert_eq!(["c", "d", "e", "f"].map(|client| cluster.is_success(client)), [Some(true); 4]);
    assert_eq!(cluster.used, ["n1: reboot n3 a", "n1: off n3 a"]);
}

#[test]
fn requests_of_one_client_are_separate_operations() {
    let mut cluster = Cluster::new([("n1", vec![working("a")])]);
    cluster.fence("n1", "c", "off", "n3");
    cluster.fence("n1", "c", "off", "n3");
    cluster.fence("n1", "d", "off", "n3");
    cluster.advance(5.0);
    assert_eq!(cluster.used.len(), 2);
    assert_eq!(cluster.replies["c"].len(), 2);
    assert_eq!(cluster.is_success("d"), Some(true), "a request that equals two others has one result");
}

#[test]
fn duplicates_are_carried_out_when_the_owner_leaves() {
    let mut cluster = Cluster::new([("n1", vec![]), ("n2", vec![]), ("n4", vec![working("a")])]);
    cluster.fence("n1", "c", "off", "n3");
    cluster.fence("n2", "d", "off", "n3");
    assert_eq!(cluster.used.len(), 1);
    cluster.kill("n1");
    assert_eq!(cluster.used.len(), 2, "the new operation starts at once");
    cluster.advance(2.0);
    assert_eq!(cluster.is_success("d"), Some(true));
    let expected = [State::Failed, State::Done].map(|state| ("off n3".to_owned(), state));
    assert_eq!(cluster.states("n4"), expected, "nothing of the dead owner is pending");
    assert_eq!(cluster.states("n2"), expected);
}

#[test]
fn a_recent_success_is_enough_with_tolerance() {
    let mut cluster = Cluster::new([("n1", vec![working("a")])]);
    cluster.fence("n1", "c", "off", "n3");
    cluster.advance(5.0);
    let tolerant = |action: &str| {
        let request = Request::Fence { target: "n3".into(), action: action.to_owned(), tolerance: 10, delay: 0 };
        Call { request, options: Options::empty(), timeout: 10 }
    };
    cluster.call("n1", "d", &tolerant("off"));
    assert_eq!(cluster.is_success("d"), Some(true));
    cluster.call("n1", "e", &tolerant("reboot"));
    assert_eq!(cluster.is_success("e"), None, "another action");
    cluster.advance(10.0);
    cluster.call("n1", "f", &tolerant("off"));
    assert_eq!(cluster.is_success("f"), None, "too long ago");
}

#[test]
fn a_person_s_confirmation_is_an_operation_of_its_own() {
    let mut cluster = Cluster::new([("n1", vec![working("a").lasting(5)]), ("n2", vec![])]);
    cluster.fence("n1", "c", "off", "n3");
    let mut confirmation = request("off", "n3", 10);
    confirmation.options |= Options::CONFIRMED;
    cluster.send_call("n1", "d", &confirmation);
    assert_eq!(cluster.is_success("d"), None, "other fencers do not know it yet");
    cluster.deliver();
    assert_eq!(cluster.is_success("d"), Some(true));
    assert_eq!(cluster.is_success("c"), None);
    let entries = cluster.list("n2");
    assert_eq!(entries[1].delegate.as_deref(), Some("a human"));
    cluster.advance(5.0);
    assert_eq!(cluster.is_success("c"), Some(true));
}

#[test]
fn a_request_to_fence_this_node_is_forwarded() {
    let mut cluster = Cluster::new([("n1", vec![working("a")]), ("n2", vec![working("a")])]);
    cluster.fence("n1", "c", "reboot", "n1");
    assert_eq!(cluster.totals, [("c".to_owned(), 12)], "the new owner reports its timeout");
    assert_eq!(cluster.used, ["n2: reboot n1 a"]);
    cluster.advance(2.0);
    assert_eq!(cluster.is_success("c"), Some(true));
    for node in ["n1", "n2"] {
        let entries = cluster.list(node);
        assert_eq!(entries.len(), 1, "the forwarded request is not listed");
        assert_eq!(entries[0].origin.as_deref(), Some("n2"));
    }
}

#[test]
fn a_forwarded_request_survives_its_new_owner() {
    let mut cluster = Cluster::new([("n1", vec![]), ("n2", vec![]), ("n3", vec![working("a")])]);
    cluster.fence("n1", "c", "reboot", "n1");
    cluster.kill("n2");
    cluster.advance(2.0);
    assert_eq!(cluster.is_success("c"), Some(true));
    // a fencer that does not react to the forwarded request
    let mut cluster = Cluster::new([("n1", vec![working("a")]), ("n2", vec![])]);
    cluster.send_call("n1", "c", &request("on", "n1", 10));
    cluster.messages.clear();
    cluster.advance(12.0);
    cluster.advance(2.0);
    assert_eq!(cluster.is_success("c"), Some(true));
}

#[test]
fn unusable_requests_are_refused() {
    let mut cluster = Cluster::new([("n1", vec![working("a")])]);
    cluster.fence("n1", "c", "off", &"x".repeat(2000));
    cluster.fence("n1", "d", "off", "");
    assert_eq!([cluster.status("c"), cluster.status("d")], [Some(ExecStatus::Invalid); 2]);
    for number in 0..crate::owner::history::OPERATIONS_MAX {
        cluster.send_call("n1", &format!("c{number}"), &request("off", &format!("x{number}"), 10));
    }
    cluster.send_call("n1", "one more", &request("off", "n3", 10));
    assert_eq!(cluster.status("one more"), Some(ExecStatus::Invalid));
}

#[test]
fn node_ids_are_converted_to_names() {
    let mut cluster = Cluster::new([("n1", vec![working("a")])]);
    cluster.add_n3_to_cib("n1");
    for (client, id) in [("c", "3"), ("d", "4")] {
        let mut call = request("off", id, 10);
        call.options |= Options::NODE_ID;
        cluster.call("n1", client, &call);
    }
    assert_eq!(cluster.used, ["n1: off n3 a"], "an unknown id is not the number of a plug");
    assert_eq!(cluster.status("d"), Some(ExecStatus::NoFenceDevice));
}

#[test]
fn a_request_shares_a_success_that_is_on_its_way() {
    let mut cluster = Cluster::new([("n1", vec![working("a")])]);
    cluster.fence("n1", "c", "reboot", "n3");
    let (_, report) = cluster.runs.remove(0);
    cluster.messages.push_back(report);
    cluster.deliver_next();
    cluster.fence("n1", "d", "reboot", "n3");
    assert_eq!((cluster.is_success("d"), cluster.used.len()), (Some(true), 1));
}

#[test]
fn a_new_request_does_not_wait_for_an_overdue_owner() {
    let hanging = Device::new("a", Behaviour::Hangs).timeout(3600);
    let mut cluster = Cluster::new([("n1", vec![hanging]), ("n2", vec![])]);
    cluster.fence("n1", "c", "off", "n3");
    cluster.nodes.get_mut("n1").unwrap().devices = vec![working("a")];
    cluster.fence("n2", "d", "off", "n3");
    cluster.advance(41.0);
    assert_eq!(cluster.used.len(), 1);

    cluster.fence("n2", "e", "off", "n3");
    cluster.advance(3.0);
    assert_eq!(cluster.is_success("e"), Some(true));
}

#[test]
fn a_request_waits_as_long_as_the_devices_of_another_owner_may_take() {
    for (behaviour, is_success) in [(Behaviour::Succeeds, true), (Behaviour::Hangs, false)] {
        let slow = Device::new("a", behaviour).timeout(300).lasting(200);
        let mut cluster = Cluster::new([("n1", vec![slow]), ("n2", vec![])]);
        cluster.fence("n1", "c", "off", "n3");
        cluster.fence("n2", "d", "off", "n3");
        cluster.advance(360.0);
        assert_eq!(cluster.used.len(), 1);
        assert_eq!(cluster.is_success("d"), Some(is_success));
    }
}

#[test]
fn operations_that_time_out_name_a_delegate() {
    // the device hangs, or its fencer does not even answer the query
    for (answers, expected) in [(true, "n2"), (false, "n1")] {
        let mut cluster = Cluster::new([("n1", vec![]), ("n2", vec![Device::new("a", Behaviour::Hangs)])]);
        cluster.nodes.get_mut("n2").unwrap().answers = answers;
        cluster.fence("n1", "c", "off", "n3");
        cluster.advance(20.0);
        assert_eq!(cluster.status("c"), Some(ExecStatus::Timeout));
        for node in ["n1", "n2"] {
            assert_eq!(cluster.list(node)[0].delegate.as_deref(), Some(expected));
        }
    }
    let mut cluster = Cluster::new([("n1", vec![])]);
    cluster.fence("n1", "c", "off", "n3");
    assert_eq!(cluster.list("n1")[0].delegate, None, "there is no device");
}

#[test]
fn unfencing_waits_a_moment_for_the_target_s_fencer() {
    for (joins, expected) in [(true, ExecStatus::Done), (false, ExecStatus::NoFenceDevice)] {
        let mut cluster = Cluster::new([("n1", vec![])]);
        cluster.add_n3_to_cib("n1");
        cluster.fence("n1", "c", "on", "n3");
        cluster.advance(9.0);
        assert_eq!(cluster.status("c"), None);
        if joins {
            cluster.join("n3", vec![working("a")]);
        }
        cluster.advance(2.0);
        assert_eq!(cluster.status("c"), Some(expected));
    }
}
