//! Tests trackers of both maps.

use crate::common::{A, B, TestService};
use core_corosync_config::map::Value;
use core_corosync_engine::cmap::TRACKERS_MAX;
use core_corosync_engine::service::Service;
use core_corosync_messages::cmap::{map, track};
use core_types::CsError;

const ALL: i32 = track::ADD | track::MODIFY | track::DELETE;

#[test]
fn events_are_sent_once_and_before_the_reply() {
    let mut service = TestService::new();
    service.track(A, "abc", ALL, 77).unwrap();
    service.set(B, "abc", 2, &[1]).unwrap();
    // B has received its reply, so A must find its event.
    assert_eq!(service.events(), [(A, 77, track::ADD, "abc".into(), Some(Value::U8(1)), None)]);
    service.set(B, "abc", 2, &[1]).unwrap();
    service.set(B, "abc", 11, b"x").unwrap();
    assert_eq!(service.events(), [(A, 77, track::MODIFY, "abc".into(), Some("x".into()), Some(Value::U8(1)))]);
    service.delete(B, "abc").unwrap();
    assert_eq!(service.events(), [(A, 77, track::DELETE, "abc".into(), None, Some("x".into()))]);
    service.deliver_map_changes();
    assert_eq!(service.events(), []);
    service.host.map.set("abc", 3u8).unwrap();
    service.deliver_map_changes();
    assert_eq!(service.events().len(), 1);
}

#[test]
fn changes_are_reported_in_order_whoever_made_them() {
    let mut service = TestService::new();
    service.track(A, "", ALL | track::PREFIX, 1).unwrap();
    service.host.map.set("first", 1u8).unwrap();
    service.set(A, "second", 2, &[1]).unwrap();
    service.host.map.set("third", 1u8).unwrap();
    service.deliver_map_changes();
    let keys: Vec<String> = service.events().into_iter().map(|event| event.3).collect();
    assert_eq!(keys, ["first", "second", "third"]);
}

#[test]
fn trackers_are_notified_in_the_order_of_libqb_s_trie() {
    let mut service = TestService::new();
    let wanted = [
        ("", 1, ALL | track::PREFIX),
        ("abc", 2, ALL | track::PREFIX),
        ("abc.x", 3, ALL),
        ("abc", 4, ALL | track::PREFIX),
        ("abc.x", 5, ALL),
        ("abc.x", 6, ALL | track::PREFIX),
        ("", 7, ALL | track::PREFIX),
        ("abc", 8, ALL),
        ("", 9, ALL),
        ("abc.x", 10, track::DELETE),
        ("abd", 11, ALL | track::PREFIX),
    ];
    for (key, instance, track_type) in wanted {
        service.track(A, key, track_type, instance).unwrap();
    }
    service.set(A, "abc.x", 2, &[1]).unwrap();
    let notified: Vec<u64> = service.events().into_iter().map(|event| event.1).collect();
    assert_eq!(notified, [5, 3, 6, 2, 4, 7, 1]);
}

#[test]
fn events_of_fast_adjustments_have_no_old_value() {
    let mut service = TestService::new();
    service.set(A, "runtime.tx", 8, &[0; 8]).unwrap();
    service.deliver_map_changes();
    service.host.map.fast_adjust("runtime.tx", 1).unwrap();
    let tracker = service.track(A, "runtime.", ALL | track::PREFIX, 4).unwrap();
    service.host.map.fast_adjust("runtime.tx", 1).unwrap();
    service.deliver_map_changes();
    assert_eq!(service.events(), [(A, 4, track::MODIFY, "runtime.tx".into(), Some(Value::U64(2)), None)]);
    assert_eq!(service.untrack(A, tracker), Ok(4));
    service.host.map.fast_adjust("runtime.tx", 1).unwrap();
    assert_eq!(service.host.map.next_change(), None);
}

#[test]
fn trackers_end_with_their_client_and_their_number_is_limited() {
    let mut service = TestService::new();
    assert_eq!(service.track(A, "abc", 16, 1), Err(CsError::InvalidParam));
    let tracker = service.track(A, "abc", ALL, 1).unwrap();
    assert_eq!(service.untrack(B, tracker), Err(CsError::BadHandle));
    assert_eq!(service.untrack(A, tracker), Ok(1));
    assert_eq!(service.untrack(A, tracker), Err(CsError::BadHandle));
    for _ in 0..TRACKERS_MAX {
        service.track(A, "abc", ALL, 1).unwrap();
    }
    assert_eq!(service.track(A, "abc", ALL, 1), Err(CsError::NoMemory));
    service.cmap.disconnected(&mut service.host, A);
    service.set(B, "abc", 2, &[1]).unwrap();
    assert_eq!(service.events(), []);
}

#[test]
fn tracked_statistics_are_polled() {
    let mut service = TestService::new();
    service.set_map(A, map::STATS).unwrap();
    assert_eq!(service.track(A, "stats.", track::MODIFY | track::PREFIX, 1), Err(CsError::NotSupported));
    assert_eq!(service.track(A, "stats.", track::ADD | track::PREFIX, 1), Err(CsError::NotSupported));
    assert_eq!(service.take_timer(), None);
    service.host.transport.set("stats.srp.tx", Value::U64(3));
    service.track(A, "stats.srp.tx", track::MODIFY, 1).unwrap();
    service.track(A, "stats.ipcs.", track::ADD | track::DELETE | track::PREFIX, 2).unwrap();
    assert_eq!(service.take_timer(), Some(1_500_000_000));
    service.cmap.timer(&mut service.host, 0);
    assert_eq!(service.events(), []);
    service.host.transport.set("stats.srp.tx", Value::U64(4));
    service.host.transport.set("stats.ipcs.1", Value::U32(9));
    service.cmap.timer(&mut service.host, 0);
    let (four, nine) = (Some(Value::U64(4)), Some(Value::U32(9)));
    assert_eq!(
        service.events(),
        [
            (A, 1, track::MODIFY, "stats.srp.tx".into(), four.clone(), four),
            (A, 2, track::ADD, "stats.ipcs.1".into(), nine.clone(), nine.clone()),
        ]
    );
    service.host.transport.stats.retain(|(key, _)| key != "stats.ipcs.1");
    service.cmap.clients_changed(&mut service.host);
    assert_eq!(service.events(), [(A, 2, track::DELETE, "stats.ipcs.1".into(), nine.clone(), nine)]);
    assert!(service.take_timer().is_some());
    service.cmap.disconnected(&mut service.host, A);
    service.cmap.timer(&mut service.host, 0);
    assert_eq!(service.take_timer(), None);
}

#[test]
fn keys_of_a_connection_are_reported_in_the_order_of_the_map() {
    let mut service = TestService::new();
    service.host.transport.set("stats.ipcs.global.active", Value::U64(1));
    service.cmap.clients_changed(&mut service.host);
    service.set_map(A, map::STATS).unwrap();
    service.track(A, "stats.ipcs.", track::ADD | track::DELETE | track::PREFIX, 2).unwrap();
    for name in ["queueing", "queued", "sent", "procname"] {
        service.host.transport.set(&format!("stats.ipcs.service2.7.0x1.{name}"), Value::U32(9));
    }
    service.cmap.clients_changed(&mut service.host);
    service.cmap.clients_changed(&mut service.host);
    let events = service.events();
    let names: Vec<&str> = events.iter().map(|event| event.3.rsplit('.').next().unwrap()).collect();
    assert_eq!(names, ["queueing", "queued", "sent", "procname"]);
}
