//! Messages that upstream's daemons on the node n1 sent to their groups, recorded at their calls of libcpg on a little-endian host.
#![cfg(target_endian = "little")]

use core_messages::{attributes, controller::Header, election::Vote};
use core_types::Release;
use core_xml::{Document, Limits};

const RELEASES: [&str; 3] = ["2.1.11", "3.0.3", "3.0.4"];

fn read_capture(release: &str, task: &str) -> Document {
    let bytes = std::fs::read(format!("{}/tests/captures/{release}-{task}.bin", env!("CARGO_MANIFEST_DIR"))).unwrap();
    let message = core_peers::decode_any(&bytes).unwrap();
    assert_eq!(message.from.as_deref(), Some("n1"), "{release}");
    Document::parse(&message.text, Limits::default()).unwrap()
}

fn feature_set(release: &str) -> String {
    release.parse::<Release>().unwrap().feature_set().to_string()
}

#[test]
fn a_vote_has_the_feature_set_that_we_announce_as_that_release() {
    for release in RELEASES {
        let vote = Vote::of(&read_capture(release, "vote")).unwrap();
        assert_eq!(vote.owner, "1", "{release}");
        assert_eq!(vote.version, feature_set(release), "{release}");
    }
}

#[test]
fn an_offer_to_join_is_read() {
    for release in RELEASES {
        let message = read_capture(release, "join_offer");
        let header = Header::of(&message).unwrap();
        assert_eq!((header.task, header.from, header.to), ("join_offer", "dc", "crmd"), "{release}");
    }
}

#[test]
fn the_writer_s_table_has_the_protocol_that_we_announce_as_that_release() {
    for release in RELEASES {
        let changes = attributes::changes_in(&read_capture(release, "sync-response"));
        let announced = changes.iter().find(|change| change.name.as_deref() == Some(attributes::PROTOCOL_ATTRIBUTE));
        let own = attributes::protocol(release.parse().unwrap());
        assert_eq!(announced.unwrap().value.as_deref(), Some(own), "{release}");
    }
}
