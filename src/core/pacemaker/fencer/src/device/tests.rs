//! Tests which nodes a device can fence, and what it offers.

use super::testing::device;
use super::*;

const NOW: Duration = Duration::from_secs(1000);

fn task<'a>(action: &'a str, target: &'a str) -> Task<'a> {
    Task {
        action: Box::leak(Box::new(FenceAction::of(action))),
        target,
        local_node: Box::leak(Box::new("me".into())),
        allows_self: false,
    }
}

fn can_fence(device: &Device, task: Task<'_>) -> Option<bool> {
    match device.can_fence(task, NOW) {
        Answer::Yes(_) => Some(true),
        Answer::No(_) => Some(false),
        Answer::Ask(_) => None,
    }
}

#[test]
fn configured_lists_have_names_and_ports() {
    let device = device("fence_x", &[("pcmk_host_list", "n1,N2"), ("pcmk_host_map", "n3:7")]);
    for (target, expected) in [("n1", true), ("n2", true), ("n3", true), ("7", true), ("n4", false)] {
        assert_eq!(can_fence(&device, task("off", target)), Some(expected), "{target}");
    }
}

#[test]
fn agents_are_asked_if_nothing_is_configured() {
    let mut device = device("fence_x", &[("pcmk_host_check", "dynamic-list"), ("pcmk_host_map", "n1:7")]);
    assert_eq!(device.can_fence(task("off", "n1"), NOW), Answer::Ask(FenceAction::List));
    device.store_list("7\nn2 on", NOW);
    for (target, expected) in [("n1", true), ("n2", true), ("n3", false)] {
        assert_eq!(can_fence(&device, task("off", target)), Some(expected), "{target}");
    }
    let later = NOW + LIST_AGE_MAX + Duration::from_secs(1);
    assert_eq!(device.can_fence(task("off", "n1"), later), Answer::Ask(FenceAction::List));
    device.store_list("", NOW);
    assert_eq!(device.can_fence(task("off", "n1"), NOW), Answer::Ask(FenceAction::List), "an empty list is not kept");
    assert!(!device.fall_back_to_status(), "the configuration wants the list");
}

#[test]
fn the_check_follows_from_what_the_agent_supports() {
    let mut device = device("fence_x", &[]);
    assert_eq!(can_fence(&device, task("off", "n1")), Some(true), "no check");
    device.features.supports = Supports::STATUS;
    assert_eq!(device.can_fence(task("off", "n1"), NOW), Answer::Ask(FenceAction::Status));
    device.features.supports |= Supports::LIST;
    assert_eq!(device.can_fence(task("off", "n1"), NOW), Answer::Ask(FenceAction::List));
    assert!(device.fall_back_to_status());
    assert_eq!(device.can_fence(task("off", "n1"), NOW), Answer::Ask(FenceAction::Status));
    device = super::testing::device("fence_x", &[]);
    device.features.is_known = false;
    assert_eq!(can_fence(&device, task("off", "n1")), Some(true), "no metadata");
    let unknown = super::testing::device("fence_x", &[("pcmk_host_check", "maybe")]);
    assert_eq!(can_fence(&unknown, task("off", "n1")), Some(false));
}

#[test]
fn only_the_target_runs_on_target_actions() {
    let mut device = device("fence_x", &[("pcmk_host_check", "none")]);
    device.features = Features { supports: Supports::ON, on_target: vec![FenceAction::On], ..device.features };
    for (action, target, expected) in [
        ("on", "me", true),
        ("on", "n1", false),
        ("off", "me", false),
        ("off", "n1", true),
        // the target can turn itself on again after others turned it off
        ("reboot", "me", true),
        // "monitor" contains "on"
        ("monitor", "n1", true),
    ] {
        assert_eq!(can_fence(&device, task(action, target)), Some(expected), "{action} {target}");
    }
    assert_eq!(can_fence(&device, Task { allows_self: true, ..task("off", "ME") }), Some(true));
    device.features.supports = Supports::empty();
    assert_eq!(can_fence(&device, task("on", "me")), Some(false), "the agent has no 'on'");
}

#[test]
fn offers_describe_what_may_replace_a_reboot() {
    let parameters = [("pcmk_off_timeout", "7"), ("pcmk_reboot_timeout", "9"), ("pcmk_delay_base", "n1:3")];
    let mut device = device("fence_x", &parameters);
    device.features.unfences = true;
    let limits = ActionSettings { timeout: 7, delay_base: 3, ..ActionSettings::default() };
    let offer = device.offer(Some(task("reboot", "n1")));
    assert_eq!(offer.limits, limits, "the agent cannot reboot");
    let on = ActionSettings { required: true, ..ActionSettings::default() };
    assert_eq!(offer.phases, Some([limits, on]));
    device.features.supports = Supports::REBOOT;
    assert_eq!(device.offer(Some(task("reboot", "n2"))).limits.timeout, 9);
    let own = device.offer(Some(task("reboot", "me")));
    assert!(own.limits.disallowed && own.phases.is_some_and(|phases| phases.iter().all(|phase| phase.disallowed)));
    let off = device.offer(Some(task("off", "me")));
    assert!(!off.limits.disallowed && off.phases.is_none() && off.parameters.is_none());
    assert_eq!(device.offer(None).parameters, None);
}

#[test]
fn devices_are_the_same_if_all_that_matters_is_equal() {
    let one = device("fence_x", &[("password", "a"), ("CRM_meta_timeout", "1")]);
    assert!(one.is_same(&device("fence_x", &[("password", "a"), ("crm_feature_set", "3")])));
    assert!(!one.is_same(&device("fence_x", &[("password", "A")])), "case matters");
    assert!(!one.is_same(&device("fence_y", &[("password", "a")])));
}

#[test]
fn another_node_can_unfence_if_only_the_monitor_must_run_on_the_target() {
    let mut device = device("fence_x", &[("pcmk_host_check", "none")]);
    device.features = Features { supports: Supports::ON, on_target: vec![FenceAction::Monitor], ..device.features };
    assert_eq!(can_fence(&device, task("on", "n1")), Some(true));
}
