//! Messages that upstream's programs sent on a little-endian host, recorded at their calls of libqb and GnuTLS.
//!
//! `RELEASE-request.bz2` has the parts of a long request of `cibadmin`. `RELEASE-remote.bz2` has the message in which
//! `pacemaker-remoted` passed that request on to its controller.
#![cfg(target_endian = "little")]

use bzip2::read::BzDecoder;
use core_ipc::{Flags, Format, StreamDecoder, TEXT_MAX, decode, encode};
use std::{fs::File, io::Read};

/// Length of the description in the request, in bytes.
const LENGTH: usize = 140_000;

fn read_capture(release: &str, kind: &str) -> Vec<u8> {
    let file = File::open(format!("{}/tests/captures/{release}-{kind}.bz2", env!("CARGO_MANIFEST_DIR"))).unwrap();
    let mut bytes = Vec::new();
    BzDecoder::new(file).read_to_end(&mut bytes).unwrap();
    bytes
}

fn has_description(text: &str) -> bool {
    text.contains(&format!("description=\"{}\"", "x".repeat(LENGTH)))
}

#[test]
fn a_long_request_is_read_and_is_split_into_the_same_parts() {
    for release in ["3.0.3", "3.0.4"] {
        let mut format = Format::of(release.parse().unwrap());
        let captured = read_capture(release, "request");
        let (first, last) = captured.split_at(format.buffer_min());
        let mut whole = last.to_vec();
        assert!(!format.receive(&mut first.to_vec()), "{release}");
        assert!(format.receive(&mut whole), "{release}");

        let message = decode(&whole, TEXT_MAX).unwrap();
        assert!(has_description(&message.text), "{release}");
        assert!(message.flags.contains(Flags::CLIENT_RESPONSE), "{release}");

        let own = encode(&message.text, message.id, Flags::CLIENT_RESPONSE, usize::MAX).unwrap();
        assert!(format.parts(&own).unwrap() == [first, last], "{release}");
    }
}

#[test]
fn a_long_message_of_a_remote_node_is_read_whether_or_not_it_is_compressed() {
    for (release, is_compressed) in [("3.0.3", false), ("3.0.4", true)] {
        let captured = read_capture(release, "remote");
        assert_eq!(captured.len() < LENGTH, is_compressed, "{release}");

        let mut incoming = StreamDecoder::default();
        incoming.push(&captured);
        assert!(has_description(&incoming.next_text().unwrap().unwrap()), "{release}");
        assert_eq!(incoming.next_text(), Ok(None), "{release}");
    }
}
