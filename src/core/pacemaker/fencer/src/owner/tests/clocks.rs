//! Clocks that are stepped, or differ between nodes.

use super::*;

fn tolerant(tolerance: i32) -> Call {
    let request = Request::Fence { target: "n3".into(), action: "reboot".to_owned(), tolerance, delay: 0 };
    Call { request, options: Options::empty(), timeout: 10 }
}

/// Returns a cluster in which n3 was fenced 100 s ago.
fn after_fencing() -> Cluster {
    let mut cluster = Cluster::new([("n1", vec![working("a")])]);
    cluster.fence("n1", "c", "reboot", "n3");
    cluster.advance(101.0);
    cluster
}

#[test]
fn a_step_of_the_clock_does_not_change_what_is_recent() {
    for clock in [900_000, 999_950, 1_100_000] {
        for (tolerance, runs) in [(-1, 2), (0, 2), (99, 2), (101, 1)] {
            let mut cluster = after_fencing();
            cluster.clock = clock;
            cluster.call("n1", "d", &tolerant(tolerance));
            assert_eq!(cluster.used.len(), runs, "clock {clock}, tolerance {tolerance}");
        }
    }
}

#[test]
fn a_peer_s_history_never_replaces_fencing() {
    for tolerance in [0, 10, 1000] {
        let mut cluster = after_fencing();
        cluster.join("n2", vec![]);
        let options = Options::SYNCHRONOUS | Options::BROADCAST;
        cluster.send_call("n1", "sync", &Call { request: Request::History { target: None }, options, timeout: 0 });
        cluster.clock -= 3600;
        cluster.deliver();
        assert_eq!(cluster.list("n2")[0].ended.0, 1_000_111 - 3600, "not in the future");
        cluster.call("n2", "d", &tolerant(tolerance));
        assert_eq!(cluster.used.len(), 2, "tolerance {tolerance}");
    }
}

#[test]
fn dates_in_the_history_follow_a_step_back() {
    let mut cluster = after_fencing();
    assert_eq!(cluster.list("n1")[0].ended.0, 1_000_011);
    cluster.clock -= 50;
    assert_eq!(cluster.list("n1")[0].ended.0, 1_000_011 - 50);
}

#[test]
fn the_newest_operations_are_kept_after_a_step_back() {
    let mut cluster = Cluster::new([("n1", vec![working("a")])]);
    for number in 0..=crate::owner::history::OPERATIONS_MAX {
        cluster.fence("n1", "c", "off", &format!("x{number}"));
        cluster.advance(2.0);
        cluster.clock -= 10;
    }
    assert!(cluster.list("n1").iter().all(|entry| entry.target != "x0"));
}

#[test]
fn a_success_in_a_peer_s_history_is_no_event_for_controllers() {
    let mut cluster = Cluster::new([("n1", vec![working("a")]), ("n2", vec![])]);
    cluster.fence("n1", "c", "reboot", "n3");
    let apart = cluster.nodes.remove("n2").unwrap();
    cluster.advance(1000.0);
    cluster.nodes.insert("n2".to_owned(), apart);
    cluster.events.clear();
    cluster.synchronize("n2");
    assert_eq!(cluster.states("n2")[0].1, State::Done);
    assert!(!cluster.events.contains(&("n2".to_owned(), Event::Fence)), "n3 may run again, in another partition");
}
