//! Nodes that fence themselves by their watchdog.

use super::*;

fn set_watchdog(cluster: &mut Cluster, seconds: u64, nodes: Option<&[&str]>) {
    let nodes = nodes.map(|nodes| nodes.iter().map(|node| (*node).into()).collect());
    let watchdog = Watchdog { timeout: Some(Duration::from_secs(seconds)), nodes };
    for node in cluster.nodes.values_mut() {
        node.owner.set_watchdog(watchdog.clone());
    }
}

fn watchdog() -> Vec<Device> {
    vec![Device::new("watchdog", Behaviour::Hangs)]
}

#[test]
fn a_target_that_left_is_fenced_after_the_watchdog_s_time() {
    let mut cluster = Cluster::new([("n1", vec![]), ("n2", vec![])]);
    set_watchdog(&mut cluster, 30, None);
    cluster.fence("n1", "c", "reboot", "n3");
    cluster.advance(29.0);
    assert_eq!(cluster.is_success("c"), None, "longer than the request's timeout");
    assert_eq!(cluster.totals, [("c".to_owned(), 30)]);
    assert_eq!(cluster.states("n1"), [("reboot n3".to_owned(), State::Running)]);
    cluster.advance(1.0);
    assert_eq!(cluster.is_success("c"), Some(true));
}

#[test]
fn only_nodes_with_a_watchdog_are_waited_for() {
    let mut cluster = Cluster::new([("n1", vec![]), ("n2", vec![])]);
    set_watchdog(&mut cluster, 30, Some(&["n4"]));
    cluster.fence("n1", "c", "off", "n3");
    assert_eq!(cluster.status("c"), Some(ExecStatus::NoFenceDevice));
    set_watchdog(&mut cluster, 30, None);
    cluster.fence("n1", "d", "off", "n2");
    assert_eq!(cluster.status("d"), Some(ExecStatus::NoFenceDevice), "n2 runs and was not ordered to fence itself");
    cluster.fence("n1", "e", "on", "n3");
    assert_eq!(cluster.status("e"), Some(ExecStatus::NoFenceDevice), "waiting turns nothing on");
}

#[test]
fn a_target_is_ordered_to_fence_itself_and_may_leave() {
    let mut cluster = Cluster::new([("n1", vec![]), ("n2", watchdog())]);
    set_watchdog(&mut cluster, 30, None);
    cluster.fence("n1", "c", "off", "n2");
    assert_eq!(cluster.used, ["n2: off n2 watchdog"]);
    cluster.advance(5.0);
    cluster.kill("n2");
    cluster.advance(24.0);
    assert_eq!(cluster.is_success("c"), None);
    cluster.advance(1.0);
    assert_eq!(cluster.is_success("c"), Some(true));
}

#[test]
fn a_level_continues_after_the_watchdog_s_time() {
    let mut cluster = Cluster::new([("n1", vec![working("a")]), ("n2", watchdog())]);
    set_watchdog(&mut cluster, 30, None);
    cluster.add_level("n1", "n2", 1, &["watchdog", "a"]);
    cluster.fence("n1", "c", "off", "n2");
    assert!(cluster.has_logged("Total timeout set to 48 "), "{:?}", cluster.log);
    cluster.advance(30.0);
    assert_eq!(cluster.is_success("c"), None);
    assert_eq!(cluster.used.last().unwrap().as_str(), "n1: off n2 a");
    cluster.advance(1.0);
    assert_eq!(cluster.is_success("c"), Some(true));
}

#[test]
fn turning_on_needs_an_answer() {
    let mut cluster = Cluster::new([("n1", vec![]), ("n2", watchdog())]);
    set_watchdog(&mut cluster, 5, None);
    cluster.fence("n1", "c", "on", "n2");
    cluster.advance(30.0);
    assert_eq!(cluster.is_success("c"), Some(false));
}
