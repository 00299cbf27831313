//! Compares messages with the bytes that corosync 3.1.7 sends for the same requests.

use crate::common::{A, TestService, name};
use core_corosync_messages::cmap::{GetRequest, HandleRequest, KeyRequest, SetRequest, TrackRequest, request};
use core_types::mar::RequestHeader;
use zerocopy::IntoBytes;

/// Returns a message of `length` bytes that are zero except for `places`.
fn message(length: usize, places: &[(usize, &[u8])]) -> Vec<u8> {
    let mut message = vec![0; length];
    for (at, bytes) in places {
        message[*at..at + bytes.len()].copy_from_slice(bytes);
    }
    message
}

fn header(id: i32, size: usize) -> RequestHeader {
    RequestHeader::new(id, size)
}

fn set(service: &mut TestService, value: &[u8]) -> Vec<u8> {
    let head = SetRequest::new(name("test.vec"), 11, value);
    service.send_raw(A, request::SET, &[head.as_bytes(), value].concat())
}

#[test]
fn set_replies_and_events_match_the_reference() {
    let mut service = TestService::new();
    let track = TrackRequest::new(name("test.vec"), 7, 0x1122_3344_5566_7788);
    let reply = service.send_raw(A, request::TRACK_ADD, track.as_bytes());
    assert_eq!(reply[..24], message(24, &[(0, &[7]), (8, &[32]), (16, &[1])]));
    assert_eq!(reply.len(), 32);

    assert_eq!(set(&mut service, b"abc"), message(24, &[(8, &[24]), (16, &[1])]));
    assert_eq!(set(&mut service, b"xy"), message(24, &[(8, &[24]), (16, &[1])]));
    let common = [(0, &[9][..]), (16, &[1]), (24, &[0x88, 0x77, 0x66, 0x55, 0x44, 0x33, 0x22, 0x11, 8])];
    let mut added = message(340, &common);
    let mut modified = message(343, &common);
    for (at, bytes) in [(8, &[0x54, 1][..]), (40, b"test.vec"), (296, &[4]), (304, &[11]), (320, &[4]), (336, b"abc")] {
        added[at..at + bytes.len()].copy_from_slice(bytes);
    }
    for (at, bytes) in [(8, &[0x57, 1][..]), (40, b"test.vec"), (296, &[2]), (304, &[11]), (312, &[11]), (320, &[3])] {
        modified[at..at + bytes.len()].copy_from_slice(bytes);
    }
    modified[328] = 4;
    modified[336..342].copy_from_slice(b"xy\0abc");
    let events: Vec<Vec<u8>> = service.host.events.into_iter().map(|(_, event)| event).collect();
    assert_eq!(events, [added, modified]);
}

#[test]
fn get_and_iteration_replies_match_the_reference() {
    let mut service = TestService::new();
    set(&mut service, b"xy");
    let get = GetRequest { header: header(request::GET, 288), key: name("test.vec"), value_len: 9 };
    // The reference pads the value with zeros to the client's room and includes them in the size.
    let reply = service.send_raw(A, request::GET, get.as_bytes());
    assert_eq!(reply, message(43, &[(0, &[2]), (8, &[43]), (16, &[1]), (24, &[3]), (32, &[11]), (40, b"xy")]));

    let init = KeyRequest { header: header(request::ITER_INIT, 280), key: name("test.v") };
    let reply = service.send_raw(A, request::ITER_INIT, init.as_bytes());
    assert_eq!(reply[..24], message(24, &[(0, &[4]), (8, &[32]), (16, &[1])]));
    let handle = u64::from_ne_bytes(reply[24..].try_into().unwrap());
    let next = HandleRequest { header: header(request::ITER_NEXT, 24), handle };
    let places: [(usize, &[u8]); 7] =
        [(0, &[5]), (8, &[0x30, 1]), (16, &[1]), (24, &[8]), (32, b"test.vec"), (288, &[3]), (296, &[11])];
    assert_eq!(service.send_raw(A, request::ITER_NEXT, next.as_bytes()), message(304, &places));
    let end = message(304, &[(0, &[5]), (8, &[0x30, 1]), (16, &[27])]);
    assert_eq!(service.send_raw(A, request::ITER_NEXT, next.as_bytes()), end);
}
