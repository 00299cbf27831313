//! Texts and digests on hosts with pacemaker 2.1.8 or later. The digests are from `cibadmin` of Debian 13.

use core_cib::Cib;
use core_cib::manager::{Action, Manager, Now, Setup, System};
use core_cib::stored::{Digest, store, verify};
use core_values::DateTime;
use core_xml::{Document, Escapes, Limits, is_cib_digest, patched_digest};
use std::time::Duration;
use test_doubles::AnySchema;

const VALUE: &str = "it's&#x09;a&#x0A;b&#x0D;&#x7F; ü &quot;&amp;&lt;&gt;'";
const DISK_DIGEST: &str = "d65ea4dafe4c8738bc9470860caf3f75";
const CIB_DIGEST: &str = "96b932d5eddc1c5eef3774427931ad93";

fn file() -> String {
    format!("<cib crm_feature_set=\"3.20.0\" a=\"{VALUE}\" num_updates=\"0\" cib-last-written=\"then\"/>\n")
}

fn parse(text: &str) -> Document {
    Document::parse(text, Limits::default()).unwrap()
}

/// Returns the messages that a manager on Debian 13 sends after a peer's message.
fn sent_after(message: &str) -> String {
    let setup =
        Setup { host: "n1".to_owned(), alone: false, user: "root".to_owned(), release: "3.0.0".parse().unwrap() };
    let mut manager = Manager::new(Cib::new(parse(&file())).unwrap(), None, setup, &DateTime::EPOCH);
    let now = Now::at(Duration::from_secs(0));
    manager.receive_from_peer(
        "n2",
        parse(message),
        System { now, local_time: DateTime::EPOCH, time_text: "now", host: &AnySchema },
    );
    let texts = manager.take_actions().into_iter().filter_map(|action| match action {
        Action::Send(_, text) => Some(text),
        _ => None,
    });
    texts.collect()
}

#[test]
fn files_of_debian_13_are_read_and_written_unchanged() {
    let document = verify(file().into(), Digest::Of(DISK_DIGEST)).expect("the digest matches");
    let stored = store(&Cib::new(document).unwrap(), "then", Escapes::Standard);
    assert_eq!((stored.text, stored.digest.as_str()), (file(), DISK_DIGEST));
    assert!(verify(file().replace("it's", "its").into(), Digest::Of(DISK_DIGEST)).is_err());
}

#[test]
fn files_of_debian_12_are_read_after_an_upgrade() {
    let stored = store(&Cib::new(parse(&file())).unwrap(), "then", Escapes::Legacy);
    assert!(stored.text.contains("it&apos;s") && stored.digest != DISK_DIGEST);
    assert!(verify(stored.text.into(), Digest::Of(&stored.digest)).is_ok());
}

#[test]
fn digests_of_both_forms_are_accepted() {
    let cib = parse(&file());
    assert_eq!(patched_digest(&cib, Escapes::Standard), CIB_DIGEST);
    for digest in [CIB_DIGEST, &patched_digest(&cib, Escapes::Legacy)] {
        assert!(is_cib_digest(&cib, cib.root(), digest));
    }
}

#[test]
fn a_ping_gets_the_digest_of_the_cib_s_feature_set() {
    let pong = sent_after("<ping t='cib' cib_op='ping' cib_ping_id='1'/>");
    assert!(pong.contains(CIB_DIGEST), "{pong}");
}

#[test]
fn a_whole_cib_keeps_its_values_and_has_no_digest_that_a_release_would_refuse() {
    let copy = sent_after("<sync-me t='cib' cib_op='cib_sync_one' cib_delegated_from='n2'/>");
    assert!(copy.contains(VALUE) && !copy.contains("digest="), "{copy}");
}
