//! The history: synchronization, cleanup and bounds.

use super::*;
use crate::owner::history::OPERATIONS_MAX;
use core_cib_model::values::NodeName;

fn done(action: &str) -> (String, State) {
    (format!("{action} n3"), State::Done)
}

#[test]
fn the_fencer_that_asks_for_a_synchronization_learns_the_history() {
    let mut cluster = Cluster::new([("n1", vec![working("a")])]);
    cluster.fence("n1", "c", "off", "n3");
    cluster.advance(2.0);
    cluster.join("n2", vec![]);
    assert!(cluster.list("n2").is_empty());
    cluster.events.clear();
    cluster.synchronize("n2");
    assert_eq!(cluster.list("n2"), cluster.list("n1"));
    assert!(cluster.events.contains(&("n1".to_owned(), Event::HistorySynchronized)));
    assert!(cluster.events.contains(&("n2".to_owned(), Event::History)));
    cluster.join("n4", vec![]);
    cluster.synchronize("n1");
    assert_eq!(cluster.states("n4"), [done("off")]);
}

#[test]
fn operations_of_an_earlier_process_have_failed() {
    let mut cluster = Cluster::new([("n1", vec![]), ("n2", vec![Device::new("a", Behaviour::Hangs)])]);
    cluster.fence("n1", "c", "off", "n3");
    // n1's fencer starts anew before n2 notices
    let members: BTreeSet<NodeName> = ["n1".into(), "n2".into()].into();
    let mut owner = Owner::new("n1", Release::OLDEST);
    let now = cluster.now();
    owner.set_members(members, now);
    cluster.nodes.get_mut("n1").unwrap().owner = owner;
    assert_eq!(cluster.states("n2")[0].1, State::Query);
    cluster.synchronize("n2");
    for node in ["n1", "n2"] {
        let entries = cluster.list(node);
        assert_eq!(entries.len(), 1);
        assert_eq!(entries[0].state, State::Failed);
        let reason = entries[0].result.outcome.reason.as_deref();
        assert_eq!(reason, Some("Initiated by earlier fencer process and presumed failed"));
    }
}

#[test]
fn operations_that_their_owner_does_not_list_have_failed() {
    let mut cluster = Cluster::new([("n1", vec![]), ("n2", vec![Device::new("a", Behaviour::Hangs)])]);
    cluster.fence("n1", "c", "off", "n3");
    cluster.fence("n2", "d", "off", "n3");
    let members: BTreeSet<NodeName> = ["n1".into(), "n2".into()].into();
    let mut owner = Owner::new("n1", Release::OLDEST);
    let now = cluster.now();
    owner.set_members(members, now);
    cluster.nodes.get_mut("n1").unwrap().owner = owner;
    cluster.nodes.get_mut("n2").unwrap().devices = vec![working("a")];
    cluster.synchronize("n1");
    cluster.advance(2.0);
    assert_eq!(cluster.is_success("d"), Some(true), "the duplicate was carried out");
}

#[test]
fn requests_that_wait_for_others_are_not_synchronized() {
    let mut cluster = Cluster::new([("n1", vec![working("a")])]);
    cluster.fence("n1", "c", "off", "n3");
    cluster.fence("n1", "d", "off", "n3");
    cluster.join("n2", vec![]);
    let options = Options::SYNCHRONOUS | Options::BROADCAST;
    cluster.send_call("n1", "e", &Call { request: Request::History { target: None }, options, timeout: 0 });
    assert_eq!(history_in(&cluster.messages[0].2).len(), 1);
    cluster.deliver();
    assert_eq!(cluster.states("n1").len(), 2);
    assert_eq!(cluster.states("n2").len(), 1);
    cluster.advance(2.0);
    assert!(cluster.states("n2").iter().all(|(_, state)| *state == State::Done));
}

#[test]
fn a_delegate_s_result_replaces_a_presumed_failure() {
    let mut cluster = Cluster::new([("n1", vec![]), ("n2", vec![working("a")]), ("n4", vec![])]);
    cluster.fence("n1", "c", "off", "n3");
    let (_, (_, _, report)) = cluster.runs.remove(0);
    cluster.kill("n1");
    assert_eq!(cluster.states("n4"), [("off n3".to_owned(), State::Failed)]);
    let mut report = Report::of(&report).unwrap();
    report.is_final = true;
    cluster.events.clear();
    cluster.messages.push_back(("n2".to_owned(), None, report.attempt()));
    cluster.deliver();
    assert_eq!(cluster.states("n4"), [done("off")]);
    assert!(cluster.events.contains(&("n4".to_owned(), Event::Fence)), "the controller must learn that n3 is off");
    assert_eq!(cluster.list("n4")[0].delegate.as_deref(), Some("n2"));
    report.result = Outcome::new(1, ExecStatus::Error).into();
    cluster.messages.push_back(("n2".to_owned(), None, report.attempt()));
    cluster.deliver();
    assert_eq!(cluster.states("n4"), [done("off")], "the first result counts");
}

#[test]
fn cleanup_removes_ended_operations_everywhere() {
    let mut cluster = Cluster::new([("n1", vec![working("a")]), ("n2", vec![])]);
    cluster.fence("n1", "c", "off", "n3");
    cluster.fence("n1", "c", "off", "n4");
    cluster.advance(2.0);
    cluster.fence("n1", "c", "reboot", "n3");
    let clean = |target: Option<&str>| {
        let request = Request::History { target: target.map(NodeName::from) };
        Call { request, options: Options::SYNCHRONOUS | Options::CLEANUP, timeout: 0 }
    };
    cluster.call("n2", "d", &clean(Some("n3")));
    for node in ["n1", "n2"] {
        let names: Vec<String> = cluster.states(node).into_iter().map(|(name, _)| name).collect();
        assert_eq!(names, ["off n4", "reboot n3"]);
    }
    cluster.call("n2", "e", &clean(None));
    assert_eq!(cluster.states("n1").len(), 1, "operations that run are kept");
}

#[test]
fn the_history_keeps_the_newest_half_at_its_bound() {
    let mut cluster = Cluster::new([("n1", vec![working("a")])]);
    for number in 0..=OPERATIONS_MAX {
        cluster.fence("n1", "c", "off", &format!("x{number}"));
        cluster.advance(2.0);
    }
    let entries = cluster.list("n1");
    assert_eq!(entries.len(), OPERATIONS_MAX / 2 + 1);
    assert_eq!(entries[0].target, format!("x{}", OPERATIONS_MAX / 2));
}

#[test]
fn long_reasons_are_cut_in_the_history_only() {
    let mut cluster = Cluster::new([("n1", vec![failing("a")])]);
    cluster.fence("n1", "c", "off", "n3");
    let (_, (_, _, report)) = cluster.runs.remove(0);
    let mut report = Report::of(&report).unwrap();
    report.result = Outcome::with_reason(1, ExecStatus::Error, "ä".repeat(1_000)).into();
    cluster.messages.push_back(("n1".to_owned(), None, report.attempt()));
    cluster.deliver();
    let length = |result: &FenceResult| result.outcome.reason.as_ref().map(String::len);
    assert_eq!(length(cluster.result("c").unwrap()), Some(2_000));
    assert_eq!(length(&cluster.list("n1")[0].result), Some(1_024));
}

#[test]
fn the_history_and_the_tolerance_ignore_the_case_of_the_target() {
    let mut cluster = Cluster::new([("n1", vec![working("a")])]);
    cluster.fence("n1", "c", "off", "n3");
    cluster.advance(2.0);
    cluster.call("n1", "list", &Call::synchronous(Request::History { target: Some("N3".into()) }));
    assert_eq!(cluster.listed.len(), 1);
    let request = Request::Fence { target: "N3".into(), action: "off".to_owned(), tolerance: 10, delay: 0 };
    cluster.call("n1", "d", &Call { request, options: Options::empty(), timeout: 10 });
    assert_eq!((cluster.is_success("d"), cluster.used.len()), (Some(true), 1));
}
