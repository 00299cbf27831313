//! The choice of delegates, their failures and timeouts, without a topology.

use super::*;
use core_messages::fencer::Delay;

#[test]
fn the_target_fences_itself_only_if_nobody_else_can() {
    let unverified = || working("a").change(|offer| offer.verified = false);
    let mut cluster =
        Cluster::new([("n1", vec![]), ("n2", vec![working("a"), working("b")]), ("n3", vec![unverified()])]);
    cluster.fence("n1", "c", "off", "n2");
    assert_eq!(cluster.used, ["n3: off n2 a"], "the target has more devices, and verified ones");
    let mut cluster = Cluster::new([("n1", vec![]), ("n2", vec![working("a")])]);
    cluster.fence("n1", "c", "off", "n2");
    assert_eq!(cluster.used, ["n2: off n2 a"]);
}

#[test]
fn verified_devices_are_used_before_all_answers_are_there() {
    let unverified = working("a").change(|offer| offer.verified = false);
    let mut cluster = Cluster::new([("n1", vec![unverified]), ("n2", vec![working("a")]), ("n4", vec![])]);
    cluster.nodes.get_mut("n4").unwrap().answers = false;
    cluster.fence("n1", "c", "off", "n3");
    assert_eq!(cluster.used, ["n2: off n3 a"]);
    cluster.nodes.get_mut("n2").unwrap().devices.clear();
    cluster.fence("n1", "d", "off", "n5");
    assert_eq!(cluster.used.len(), 1);
    cluster.advance(11.9);
    assert_eq!(cluster.used.len(), 1, "a verified device could still be offered");
    cluster.advance(0.2);
    assert_eq!(cluster.used.last().unwrap(), "n1: off n5 a");
}

#[test]
fn another_fencer_is_tried_after_a_failure() {
    let mut cluster = Cluster::new([("n1", vec![failing("a"), failing("b")]), ("n2", vec![working("a")])]);
    cluster.fence("n1", "c", "off", "n3");
    cluster.advance(4.0);
    assert_eq!(cluster.used, ["n1: off n3 a", "n1: off n3 b", "n2: off n3 a"]);
    assert_eq!(cluster.is_success("c"), Some(true));
}

#[test]
fn failures_after_the_query_s_timer_are_timeouts() {
    for (seconds, status) in [(11, ExecStatus::Done), (13, ExecStatus::Timeout)] {
        let mut cluster = Cluster::new([("n1", vec![failing("a").timeout(20).lasting(seconds)])]);
        cluster.fence("n1", "c", "off", "n3");
        cluster.advance(20.0);
        assert_eq!(cluster.is_success("c"), Some(false), "{seconds}");
        assert_eq!(cluster.status("c"), Some(status), "{seconds}");
    }
}

#[test]
fn a_delegate_s_timeout_ends_the_operation() {
    let mut cluster = Cluster::new([
        ("n1", ["a", "b"].map(|id| Device::new(id, Behaviour::TimesOut)).into()),
        ("n2", vec![working("a")]),
    ]);
    cluster.fence("n1", "c", "off", "n3");
    cluster.advance(3.0);
    assert_eq!(cluster.status("c"), Some(ExecStatus::Timeout));
    assert!(!cluster.used.contains(&"n2: off n3 a".to_owned()));
}

#[test]
fn missing_devices_are_told_from_failed_ones() {
    let mut cluster = Cluster::new([("n1", vec![]), ("n2", vec![])]);
    cluster.fence("n1", "c", "off", "n3");
    assert_eq!(cluster.status("c"), Some(ExecStatus::NoFenceDevice));
    // the controller gives up without devices, so a device that failed must not count as missing
    cluster.join("n2", vec![failing("a")]);
    cluster.fence("n1", "d", "off", "n3");
    cluster.advance(2.0);
    assert_eq!(cluster.status("d"), Some(ExecStatus::Done));
    assert_eq!(cluster.is_success("d"), Some(false));
    cluster.nodes.get_mut("n2").unwrap().answers = false;
    cluster.fence("n1", "e", "off", "n3");
    cluster.advance(12.0);
    assert_eq!(cluster.status("e"), Some(ExecStatus::Timeout), "a fencer that is silent may have devices");
}

#[test]
fn another_fencer_takes_over_from_a_delegate_that_leaves() {
    let hangs = |id| Device::new(id, Behaviour::Hangs);
    let mut cluster =
        Cluster::new([("n1", vec![]), ("n2", vec![hangs("a"), hangs("b")]), ("n4", vec![working("a").lasting(9)])]);
    cluster.fence("n1", "c", "off", "n3");
    cluster.advance(20.0);
    cluster.kill("n2");
    assert_eq!(cluster.used.last().unwrap(), "n4: off n3 a");
    assert_eq!(cluster.totals, [("c".to_owned(), 24), ("c".to_owned(), 12)]);
    cluster.advance(10.0);
    assert_eq!(cluster.is_success("c"), Some(true), "the new attempt has time of its own");
    // without another fencer, the devices are not missing
    let mut cluster = Cluster::new([("n1", vec![]), ("n2", vec![hangs("a")])]);
    cluster.fence("n1", "c", "off", "n3");
    cluster.kill("n2");
    assert_eq!(cluster.status("c"), Some(ExecStatus::Error));
}

#[test]
fn a_success_after_the_end_changes_nothing() {
    let mut cluster = Cluster::new([("n1", vec![working("a").lasting(20)]), ("n2", vec![])]);
    cluster.fence("n1", "c", "off", "n3");
    cluster.advance(30.0);
    assert_eq!(cluster.status("c"), Some(ExecStatus::Timeout));
    for node in ["n1", "n2"] {
        assert_eq!(cluster.states(node), [("off n3".to_owned(), State::Failed)]);
    }
}

#[test]
fn delays_extend_the_timeouts_of_the_owner_only() {
    let slow = working("a").lasting(13).change(|offer| offer.limits.delay_base = 4);
    let mut cluster = Cluster::new([("n1", vec![slow])]);
    cluster.call("n1", "c", &delayed(request("off", "n3", 10), 2));
    assert!(cluster.has_logged("Total timeout set to 19 "), "{:?}", cluster.log);
    assert_eq!(cluster.orders[0].timeout, Some(Duration::from_secs(10)));
    assert_eq!(cluster.orders[0].delay, Delay::Extra(Duration::from_secs(2)));
    cluster.advance(13.0);
    assert_eq!(cluster.is_success("c"), Some(true));
    // no delay at all
    cluster.call("n1", "d", &delayed(request("off", "n4", 10), -1));
    assert!(cluster.has_logged("Total timeout set to 12 for peer's fencing targeting n4"));
    assert_eq!(cluster.orders[1].delay, Delay::Disabled);
}

#[test]
fn total_timeouts_add_up_the_first_fencer_s_devices() {
    let devices = vec![failing("a"), working("b").timeout(1), failing("c").timeout(4)];
    let mut cluster = Cluster::new([("n1", devices)]);
    cluster.call("n1", "c", &request("off", "n3", 5));
    assert!(cluster.has_logged("Total timeout set to 12 for peer's fencing targeting n3 for c | id="));
}

#[test]
fn disallowed_devices_are_not_used() {
    let disallowed = working("a").change(|offer| offer.limits.disallowed = true);
    let no_on = working("b").change(|offer| offer.supports = Supports::REBOOT);
    let mut cluster = Cluster::new([("n1", vec![disallowed]), ("n2", vec![no_on])]);
    cluster.fence("n1", "c", "on", "n3");
    assert_eq!(cluster.status("c"), Some(ExecStatus::NoFenceDevice));
}

#[test]
fn a_peer_can_unfence_with_the_flags_of_its_release() {
    // 0x6 is `on` and `reboot` since 3.0.1, and `status` and `reboot` before. 0x24 is the older form of the former.
    for (release, flags, can_unfence) in
        [("3.0.1", 0x6, true), ("3.0.1", 0x24, true), ("3.0.1", 0xc, false), ("3.0.0", 0x6, false)]
    {
        let device = working("a").change(|offer| offer.supports = Supports::from_bits_retain(flags));
        let mut cluster = Cluster::new([("n1", vec![device])]);
        cluster.nodes.get_mut("n1").unwrap().owner.cluster.release = release.parse().unwrap();

        cluster.fence("n1", "c", "on", "n3");
        let lacks_device = cluster.status("c") == Some(ExecStatus::NoFenceDevice);
        assert_eq!(lacks_device, !can_unfence, "{release} {flags:#x}");
    }
}
