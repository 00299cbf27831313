//! Levels of devices, reboots in two phases, and unfencing.

use super::*;
use core_messages::fencer::Delay;

fn on_limits(device: Device, change: impl FnOnce(&mut ActionSettings)) -> Device {
    device.change(|offer| change(&mut offer.phases.as_mut().unwrap()[1]))
}

#[test]
fn a_level_succeeds_only_with_all_its_devices() {
    let devices = ["t1", "t2", "t3", "t4"].map(working).into_iter().chain(["f1", "f2"].map(failing)).collect();
    let mut cluster = Cluster::new([("n1", devices)]);
    for (index, level) in [["f1", "t1"], ["t2", "f2"], ["t3", "t4"]].iter().enumerate() {
        cluster.add_level("n1", "n3", i32::try_from(index).unwrap() + 1, level);
    }
    cluster.call("n1", "c", &request("off", "n3", 3));
    assert!(cluster.has_logged("Total timeout set to 21 for peer's fencing targeting n3"));
    assert!(cluster.has_logged("Requesting that n1 perform 'off' action targeting n3 using f1 | for client c (3s)"));
    cluster.advance(5.0);
    assert_eq!(cluster.used, ["f1", "t2", "f2", "t3", "t4"].map(|device| format!("n1: off n3 {device}")));
    assert_eq!(cluster.is_success("c"), Some(true));
}

#[test]
fn levels_wait_for_the_offers_that_they_need() {
    let mut cluster = Cluster::new([("n1", vec![working("b")]), ("n2", vec![]), ("n4", vec![working("a")])]);
    cluster.add_level("n1", "n3", 1, &["a"]);
    cluster.add_level("n1", "n3", 2, &["b"]);
    cluster.fence("n1", "c", "off", "n3");
    assert_eq!(cluster.used, ["n4: off n3 a"], "the first answer only has the device of level 2");
}

#[test]
fn missing_devices_lead_to_the_next_level() {
    let mut cluster = Cluster::new([("n1", vec![working("b")])]);
    cluster.add_level("n1", "n3", 1, &["a", "b"]);
    cluster.add_level("n1", "n3", 4, &["b"]);
    cluster.fence("n1", "c", "off", "n3");
    cluster.advance(2.0);
    assert_eq!(cluster.used.len(), 1);
    assert_eq!(cluster.is_success("c"), Some(true));
    cluster.add_level("n1", "n4", 1, &["a"]);
    cluster.fence("n1", "d", "off", "n4");
    assert_eq!(cluster.status("d"), Some(ExecStatus::NoFenceDevice));
}

#[test]
fn a_silent_delegate_is_replaced_at_the_same_level() {
    let hangs = |id| Device::new(id, Behaviour::Hangs);
    let mut cluster =
        Cluster::new([("n0", ["a", "x", "y"].map(hangs).into()), ("n1", vec![working("a"), working("b")])]);
    cluster.add_level("n1", "n3", 1, &["a"]);
    cluster.add_level("n1", "n3", 2, &["b"]);
    cluster.call("n1", "c", &delayed(request("off", "n3", 10), 1));
    cluster.advance(15.0);
    assert_eq!(cluster.used, ["n0: off n3 a", "n1: off n3 a"]);
    assert_eq!(cluster.is_success("c"), Some(true));
    assert_eq!(
        cluster.orders.iter().map(|order| order.delay).collect::<Vec<_>>(),
        [Delay::Extra(Duration::from_secs(1)), Delay::OfDevices],
        "delays only apply once"
    );
}

#[test]
fn a_reboot_with_several_devices_turns_all_off_before_any_on() {
    let mut cluster = Cluster::new([("n1", vec![working("a").timeout(1), working("b").timeout(2)]), ("n2", vec![])]);
    cluster.add_level("n1", "n3", 1, &["a", "b"]);
    cluster.fence("n1", "c", "reboot", "n3");
    cluster.fence("n2", "d", "reboot", "n3");
    cluster.advance(5.0);
    assert_eq!(cluster.used, ["off n3 a", "off n3 b", "on n3 a", "on n3 b"].map(|run| format!("n1: {run}")));
    assert_eq!([cluster.is_success("c"), cluster.is_success("d")], [Some(true); 2], "for others, it is a reboot");
    assert_eq!(cluster.states("n2")[0], ("reboot n3".to_owned(), State::Done));
    for text in [
        "Remapping multiple-device reboot targeting n3",
        "Total timeout set to 3 for peer's fencing targeting n3",
        "perform 'off' action targeting n3 using b",
        "Remapped 'off' targeting n3 complete, remapping to 'on'",
        "Undoing remap of reboot targeting n3",
    ] {
        assert!(cluster.has_logged(text), "{text}");
    }
}

#[test]
fn a_target_that_stays_off_was_rebooted() {
    let devices = vec![
        working("off"),
        working("no_on").change(|offer| offer.supports = Supports::REBOOT),
        on_limits(working("required"), |on| on.required = true),
        on_limits(working("disallowed"), |on| on.disallowed = true),
    ];
    let mut cluster = Cluster::new([("n1", devices)]);
    cluster.owner("n1").set_devices_staying_off(["off".to_owned()].into());
    cluster.add_level("n1", "n3", 1, &["off", "no_on", "required", "disallowed"]);
    cluster.fence("n1", "c", "reboot", "n3");
    cluster.advance(10.0);
    assert_eq!(cluster.is_success("c"), Some(true));
    assert!(cluster.used.iter().all(|run| run.contains(": off")), "{:?}", cluster.used);
    for text in [
        "Not turning n3 back on using off because the device is configured to stay off",
        "Not turning n3 back on using no_on because the agent doesn't support 'on'",
        "Ignoring disallowed 'on' failure (no capable peers) targeting n3",
    ] {
        assert!(cluster.has_logged(text), "{text}");
    }
    assert!(!cluster.has_logged("using required because") && !cluster.has_logged("Ignoring required"));
}

#[test]
fn a_failed_off_undoes_the_phases() {
    let mut cluster = Cluster::new([("n1", vec![working("a"), failing("b")])]);
    cluster.add_level("n1", "n3", 1, &["a", "b"]);
    cluster.add_level("n1", "n3", 2, &["a"]);
    cluster.fence("n1", "c", "reboot", "n3");
    cluster.advance(5.0);
    assert_eq!(cluster.used, ["off n3 a", "off n3 b", "reboot n3 a"].map(|run| format!("n1: {run}")));
    assert_eq!(cluster.is_success("c"), Some(true));
}

#[test]
fn a_timeout_while_the_target_is_turned_on_is_a_success() {
    let mut cluster = Cluster::new([("n1", vec![working("a"), working("b")])]);
    cluster.add_level("n1", "n3", 1, &["a", "b"]);
    cluster.fence("n1", "c", "reboot", "n3");
    cluster.nodes.get_mut("n1").unwrap().devices.iter_mut().for_each(|device| device.behaviour = Behaviour::Hangs);
    cluster.advance(1.0);
    cluster.runs.clear();
    cluster.advance(100.0);
    assert_eq!(cluster.is_success("c"), Some(false), "the second 'off' is not confirmed");
    let mut cluster = Cluster::new([("n1", vec![working("a"), working("b")])]);
    cluster.add_level("n1", "n3", 1, &["a", "b"]);
    cluster.fence("n1", "c", "reboot", "n3");
    cluster.advance(1.5);
    cluster.nodes.get_mut("n1").unwrap().devices.iter_mut().for_each(|device| device.behaviour = Behaviour::Hangs);
    cluster.advance(100.0);
    assert_eq!(cluster.is_success("c"), Some(true));
}

#[test]
fn requests_share_a_reboot_in_each_phase() {
    for (node, seconds) in ["n1", "n2"].into_iter().flat_map(|node| [0.5, 1.5, 2.5, 3.5].map(|seconds| (node, seconds)))
    {
        let mut cluster = Cluster::new([("n1", vec![working("a"), working("b")]), ("n2", vec![])]);
        cluster.add_level("n1", "n3", 1, &["a", "b"]);
        cluster.fence("n1", "c", "reboot", "n3");
        cluster.advance(seconds);
        cluster.fence(node, "d", "reboot", "N3");
        cluster.advance(10.0);
        assert_eq!((cluster.is_success("d"), cluster.used.len()), (Some(true), 4), "{node} after {seconds} s");
    }
}

#[test]
fn requests_do_not_share_a_reboot_whose_target_has_returned() {
    for node in ["n1", "n2"] {
        let mut cluster = Cluster::new([("n1", vec![working("a"), working("b")]), ("n2", vec![])]);
        ["n1", "n2"].into_iter().for_each(|node| cluster.add_level(node, "n3", 1, &["a", "b"]));
        cluster.fence("n1", "c", "reboot", "n3");
        cluster.advance(3.5);
        cluster.join("n3", vec![]);
        cluster.kill("n3");
        cluster.fence(node, "d", "reboot", "n3");
        cluster.advance(10.0);
        assert_eq!((cluster.is_success("d"), cluster.used.len()), (Some(true), 8), "{node}");
    }
}

#[test]
fn unfencing_runs_the_required_devices_of_all_levels() {
    let required = |id| working(id).change(|offer| offer.limits.required = true);
    let mut devices: Vec<Device> = ["t1", "t2", "t3", "t4"].map(required).into();
    devices.extend(["f1", "f2", "f3", "f4"].map(failing));
    let mut cluster = Cluster::new([("n1", devices)]);
    for (index, level) in [&["t1", "f1"][..], &["f2", "t2", "f3", "t3"], &["f4"], &["t4"]].iter().enumerate() {
        cluster.add_level("n1", "n1", i32::try_from(index).unwrap() + 1, level);
    }
    cluster.fence("n1", "c", "on", "n1");
    cluster.advance(20.0);
    assert_eq!(cluster.is_success("c"), Some(true));
    for device in ["t1", "t2", "t3", "t4"] {
        assert!(cluster.used.contains(&format!("n1: on n1 {device}")), "{device}");
    }
    // all of them must succeed
    cluster.nodes.get_mut("n1").unwrap().devices[2].behaviour = Behaviour::Fails;
    cluster.fence("n1", "d", "on", "n1");
    cluster.advance(20.0);
    assert_eq!(cluster.is_success("d"), Some(false));
}

#[test]
fn a_refused_order_leads_to_the_next_level() {
    let mut cluster = Cluster::new([("n1", vec![]), ("n2", vec![working("a"), working("b")])]);
    cluster.add_level("n1", "n3", 1, &["a"]);
    cluster.add_level("n1", "n3", 2, &["b"]);
    cluster.fence("n1", "c", "off", "n3");
    cluster.runs.clear();
    let result = Outcome::new(1, ExecStatus::NoFenceDevice).into();
    let refusal = messages::reply_to(&cluster.orders[0].order(), &result);
    cluster.messages.push_back(("n2".to_owned(), Some("n1".to_owned()), refusal));
    cluster.deliver();
    assert_eq!(cluster.used, ["n2: off n3 a", "n2: off n3 b"]);
}

#[test]
fn a_later_level_uses_a_device_again_unless_it_has_failed() {
    let mut cluster = Cluster::new([("n1", vec![working("a"), failing("f")])]);
    for (index, devices) in [(1, &["a", "f"][..]), (2, &["f"]), (3, &["a"])] {
        cluster.add_level("n1", "n3", index, devices);
    }
    cluster.fence("n1", "c", "off", "n3");
    cluster.advance(5.0);
    assert_eq!(cluster.used, ["a", "f", "a"].map(|device| format!("n1: off n3 {device}")));
    assert_eq!(cluster.is_success("c"), Some(true));
}
