//! Tests requests for keys and iterations.

use crate::common::{A, B, TestService};
use core_corosync_config::map::Value;
use core_corosync_engine::cmap::ITERATORS_MAX;
use core_corosync_engine::service::{Request, Service};
use core_corosync_messages::cmap::{SetRequest, map, request};
use core_types::CsError;
use core_types::mar::RequestHeader;
use zerocopy::IntoBytes;

#[test]
fn a_key_can_be_set_read_adjusted_and_deleted() {
    let mut service = TestService::new();
    assert_eq!(service.set(A, "abc.d", 6, &7u32.to_ne_bytes()), Ok(()));
    assert_eq!(service.get(B, "abc.d", 16), Ok((6, 4, 7u32.to_ne_bytes().to_vec())));
    assert_eq!(service.adjust(B, "abc.d", -8), Ok(()));
    assert_eq!(service.host.map.u32("abc.d"), Some(u32::MAX));
    assert_eq!(service.delete(A, "abc.d"), Ok(()));
    assert_eq!(service.delete(A, "abc.d"), Err(CsError::NotExist));
    assert_eq!(service.adjust(A, "abc.d", 1), Err(CsError::NotExist));
    assert_eq!(service.get(A, "abc.d", 0), Err(CsError::NotExist));
}

#[test]
fn a_short_buffer_is_refused_and_an_empty_one_returns_the_length() {
    let mut service = TestService::new();
    service.set(A, "abc", 11, b"hello").unwrap();
    assert_eq!(service.get(A, "abc", 0), Ok((11, 6, vec![])));
    assert_eq!(service.get(A, "abc", 5), Err(CsError::InvalidParam));
    assert_eq!(service.get(A, "abc", 6), Ok((11, 6, b"hello\0".to_vec())));
    assert_eq!(service.get(A, "abc", u64::MAX), Ok((11, 6, b"hello\0".to_vec())));
}

#[test]
fn access_is_checked_before_the_value_and_the_name() {
    let mut service = TestService::new();
    service.host.map.set_read_only("system.", true, true);
    assert_eq!(service.set(A, "system.x y", 6, b"bad"), Err(CsError::Access));
    assert_eq!(service.delete(A, "system.none"), Err(CsError::Access));
    assert_eq!(service.adjust(A, "system.none", 1), Err(CsError::Access));
    assert_eq!(service.set(A, "x y", 6, b"bad"), Err(CsError::InvalidParam));
    assert_eq!(service.set(A, "x y", 12, b"bad"), Err(CsError::NameTooLong));
    assert_eq!(service.set(A, &"k".repeat(256), 12, b"bad"), Err(CsError::NameTooLong));
}

#[test]
fn short_requests_and_invalid_lengths_are_refused() {
    let mut service = TestService::new();
    for value_len in [1, 1 << 31, u64::MAX] {
        let mut lie = SetRequest::new(crate::common::name("abc"), 12, b"");
        lie.value_len = value_len;
        let reply = service.send_raw(A, request::SET, lie.as_bytes());
        assert_eq!(reply[16..20], (CsError::InvalidParam as i32).to_ne_bytes());
    }
    for id in 0..service.cmap.requests().len() as i32 {
        let reply = service.send_raw(A, id, RequestHeader::new(id, 16).as_bytes());
        assert_eq!(reply[16..20], (CsError::InvalidParam as i32).to_ne_bytes(), "request {id}");
    }
    assert_eq!(service.host.map.iter("").count(), 0);
}

#[test]
fn an_iteration_continues_after_changes_and_does_not_restart_at_its_end() {
    let mut service = TestService::new();
    for key in ["aab.2", "aaa.1", "aab.1", "aac"] {
        service.set(A, key, 11, b"x").unwrap();
    }
    let iterator = service.iterate(A, "aab").unwrap();
    assert_eq!(service.next(A, iterator), Ok(("aab.1".into(), 11, 2)));
    service.delete(A, "aab.1").unwrap();
    service.set(A, "aab.15", 2, &[9]).unwrap();
    assert_eq!(service.next(A, iterator), Ok(("aab.15".into(), 2, 1)));
    assert_eq!(service.next(A, iterator), Ok(("aab.2".into(), 11, 2)));
    assert_eq!(service.next(A, iterator), Err(CsError::NoSections));
    service.set(A, "aab.3", 2, &[9]).unwrap();
    assert_eq!(service.next(A, iterator), Err(CsError::NoSections));
    assert_eq!(service.next(B, iterator), Err(CsError::BadHandle));
    assert_eq!(service.iter_finalize(A, iterator), Ok(()));
    assert_eq!(service.iter_finalize(A, iterator), Err(CsError::BadHandle));
    assert_eq!(service.next(A, iterator), Err(CsError::BadHandle));
    let all = service.iterate(B, "").unwrap();
    assert_eq!(service.next(B, all).unwrap().0, "aaa.1");
}

#[test]
fn the_number_of_iterations_is_limited() {
    let mut service = TestService::new();
    for _ in 0..ITERATORS_MAX {
        service.iterate(A, "abc").unwrap();
    }
    assert_eq!(service.iterate(A, "abc"), Err(CsError::NoMemory));
    assert!(service.iterate(B, "abc").is_ok());
    service.cmap.disconnected(&mut service.host, A);
    assert!(service.iterate(A, "abc").is_ok());
}

#[test]
fn the_map_cannot_be_selected_while_iterations_or_trackers_are_open() {
    let mut service = TestService::new();
    assert_eq!(service.set_map(A, 7), Err(CsError::NotExist));
    let iterator = service.iterate(A, "").unwrap();
    assert_eq!(service.set_map(A, map::STATS), Err(CsError::Busy));
    service.iter_finalize(A, iterator).unwrap();
    let tracker = service.track(A, "abc", 2, 1).unwrap();
    assert_eq!(service.set_map(A, map::STATS), Err(CsError::Busy));
    service.untrack(A, tracker).unwrap();
    assert_eq!(service.set_map(A, map::STATS), Ok(()));
    assert_eq!(service.set_map(A, map::ICMAP), Ok(()));
}

#[test]
fn statistics_are_read_only_except_for_clearing() {
    let mut service = TestService::new();
    service.set_map(A, map::STATS).unwrap();
    service.host.transport.set("stats.srp.mcast_tx", Value::U64(3));
    service.host.transport.set("stats.ipcs.procname", "sbd".into());
    assert_eq!(service.get(A, "stats.srp.mcast_tx", 8).unwrap().1, 8);
    assert_eq!(service.get(A, "stats.ipcs.procname", 0).unwrap().1, 4);
    assert_eq!(service.get(A, "stats.nil", 8), Err(CsError::NotExist));
    assert_eq!(service.set(A, "stats.srp.mcast_tx", 8, &[0; 8]), Err(CsError::Access));
    assert_eq!(service.delete(A, "stats.srp.mcast_tx"), Err(CsError::Access));
    assert_eq!(service.adjust(A, "stats.srp.mcast_tx", 1), Err(CsError::Access));
    assert_eq!(service.set(A, "stats.clear.nothing", 8, b""), Err(CsError::NotSupported));
    assert_eq!(service.delete(A, "stats.clear.knet"), Err(CsError::NotSupported));
    assert_eq!(service.adjust(A, "stats.clear.knet", 1), Err(CsError::NotSupported));
    assert_eq!(service.set(A, "stats.clear.knet", 8, b"x"), Ok(()));
    assert_eq!(std::mem::take(&mut service.host.requests), [Request::ClearStats("knet")]);
    assert_eq!(service.set(A, "stats.clear.all", 11, b""), Ok(()));
    assert_eq!(service.host.requests.len(), 4);
    let iterator = service.iterate(A, "stats.").unwrap();
    assert_eq!(service.next(A, iterator), Ok(("stats.ipcs.procname".into(), 11, 0)));
    assert_eq!(service.next(A, iterator), Ok(("stats.srp.mcast_tx".into(), 8, 8)));
    assert_eq!(service.next(A, iterator), Err(CsError::NoSections));
}
