//! Operations while Corosync delivers nothing, as after the loss of a member. Requests have a timeout of 10 s.

use super::*;

impl Cluster {
    /// Advances the clock while all messages wait. They arrive at the end.
    fn stall(&mut self, seconds: f64) {
        self.is_stalled = true;
        self.advance(seconds);
        self.is_stalled = false;
        self.deliver();
    }

    /// Returns how often a client was told a total timeout.
    fn count_totals(&self, client: &str) -> usize {
        self.totals.iter().filter(|(name, _)| name == client).count()
    }
}

#[test]
fn a_success_that_waits_for_the_ring_counts() {
    for owner in ["n1", "n2"] {
        let mut cluster = Cluster::new([("n1", vec![working("a").lasting(10)]), ("n2", vec![])]);
        cluster.fence(owner, "c", "reboot", "n3");
        cluster.advance(9.9);
        cluster.stall(66.0);
        assert_eq!(cluster.is_success("c"), Some(true), "{owner}");
        assert_eq!(cluster.used.len(), 1);
    }
}

#[test]
fn a_late_query_or_order_leaves_the_device_its_whole_timeout() {
    for delivered in 0..3 {
        let mut cluster = Cluster::new([("n1", vec![working("a").lasting(10)])]);
        cluster.send_call("n1", "c", &request("off", "n3", 10));
        (0..delivered).for_each(|_| _ = cluster.deliver_next());
        cluster.stall(66.0);
        cluster.advance(10.0);
        assert_eq!(cluster.is_success("c"), Some(true), "{delivered}");
    }
}

#[test]
fn a_stall_neither_skips_a_level_nor_leaves_the_target_off() {
    let mut cluster = Cluster::new([("n1", ["a", "b", "c"].map(working).into())]);
    cluster.add_level("n1", "n3", 1, &["a", "b"]);
    cluster.add_level("n1", "n3", 2, &["c"]);
    cluster.fence("n1", "c", "reboot", "n3");
    for _ in 0..4 {
        cluster.stall(66.0);
    }
    assert_eq!(cluster.used, ["n1: off n3 a", "n1: off n3 b", "n1: on n3 a", "n1: on n3 b"]);
    assert_eq!(cluster.is_success("c"), Some(true));
}

#[test]
fn a_hanging_delegate_times_out_after_a_stall() {
    let mut cluster = Cluster::new([("n1", vec![]), ("n2", vec![Device::new("a", Behaviour::Hangs)])]);
    cluster.fence("n1", "c", "off", "n3");
    cluster.stall(66.0);
    cluster.advance(10.0);
    assert_eq!(cluster.status("c"), None);
    cluster.advance(2.5);
    assert_eq!(cluster.status("c"), Some(ExecStatus::Timeout));
}

#[test]
fn a_stall_does_not_change_the_time_of_a_watchdog() {
    let mut cluster = Cluster::new([("n1", vec![])]);
    cluster.owner("n1").set_watchdog(Watchdog { timeout: Some(Duration::from_secs(30)), nodes: None });
    cluster.fence("n1", "c", "off", "n3");
    cluster.stall(29.0);
    assert_eq!(cluster.status("c"), None);
    cluster.advance(1.0);
    assert_eq!(cluster.is_success("c"), Some(true));
}

#[test]
fn a_forwarded_request_is_not_carried_out_twice() {
    let mut cluster = Cluster::new([("n1", vec![working("a")]), ("n2", vec![working("a")])]);
    cluster.send_call("n2", "c", &request("off", "n2", 10));
    cluster.stall(66.0);
    cluster.advance(5.0);
    assert_eq!(cluster.used, ["n1: off n2 a"]);
}

#[test]
fn all_clients_get_more_time_during_a_stall() {
    let mut cluster = Cluster::new([("n1", vec![working("a")]), ("n2", vec![])]);
    let clients = [("n1", "first"), ("n1", "merged"), ("n2", "elsewhere")];
    clients.into_iter().for_each(|(node, client)| cluster.fence(node, client, "off", "n3"));
    cluster.totals.clear();
    cluster.stall(135.0);
    for (_, client) in clients {
        assert_eq!(cluster.count_totals(client), 13, "{client}");
        assert_eq!(cluster.is_success(client), Some(true), "{client}");
    }
}

#[test]
fn a_client_gets_more_time_while_the_final_result_waits() {
    let mut cluster = Cluster::new([("n1", vec![working("a")])]);
    cluster.fence("n1", "c", "off", "n3");
    let (_, report) = cluster.runs.remove(0);
    cluster.messages.push_back(report);
    cluster.deliver_next();
    cluster.totals.clear();
    cluster.stall(135.0);
    assert_eq!(cluster.count_totals("c"), 13);
}

#[test]
fn a_ring_that_never_forms_extends_nothing_forever() {
    let mut cluster = Cluster::new([("n1", vec![working("a")])]);
    cluster.fence("n1", "c", "off", "n3");
    cluster.is_stalled = true;
    cluster.advance(1820.0);
    assert_eq!(cluster.owner("n1").deadline(), None);
}
