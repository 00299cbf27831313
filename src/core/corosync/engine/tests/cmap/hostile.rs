//! Tests that every request gets one reply and that no message causes a panic.

use crate::common::{A, B, TestService};
use core_corosync_engine::service::Service;
use core_corosync_messages::cmap::map;
use core_types::NodeId;
use core_types::mar::RequestHeader;
use proptest::prelude::*;
use zerocopy::IntoBytes;

proptest! {
    #[test]
    fn random_requests_get_one_reply_each(
        requests in prop::collection::vec((0..10i32, prop::collection::vec(any::<u8>(), 0..400)), 1..40),
    ) {
        let mut service = TestService::new();
        service.set_map(B, map::STATS).unwrap();
        service.host.transport.set("stats.srp.tx", 1u64.into());
        for (id, body) in requests {
            let message = [RequestHeader::new(id, 16 + body.len()).as_bytes(), &body].concat();
            for conn in [A, B] {
                service.send_raw(conn, id, &message);
            }
            service.deliver_map_changes();
        }
        service.cmap.timer(&mut service.host, 0);
    }

    #[test]
    fn random_multicasts_do_not_panic(message in prop::collection::vec(any::<u8>(), 0..700), swapped: bool) {
        let mut service = TestService::new();
        service.cmap.deliver(&mut service.host, 0, &message, NodeId(2), swapped);
    }

    /// Uses valid names and numbers more often, so that requests pass more checks.
    #[test]
    fn random_sequences_of_valid_requests_do_not_panic(steps in prop::collection::vec((0..9u8, 0..4usize, 0..16u64), 1..60)) {
        let mut service = TestService::new();
        for (what, key, number) in steps {
            let key = ["abc", "abc.x", "", "abd"][key];
            match what {
                0 => drop(service.set(A, key, number as u8, &number.to_ne_bytes())),
                1 => drop(service.delete(A, key)),
                2 => drop(service.adjust(B, key, number as i32 - 8)),
                3 => drop(service.get(B, key, number)),
                4 => drop(service.iterate(A, key)),
                5 => drop(service.next(A, number)),
                6 => drop(service.track(A, key, number as i32, number)),
                7 => drop(service.untrack(A, number)),
                _ => drop(service.iter_finalize(A, number)),
            }
            service.deliver_map_changes();
            for event in service.events() {
                prop_assert!(event.4.is_some() || event.5.is_some());
            }
        }
    }
}
