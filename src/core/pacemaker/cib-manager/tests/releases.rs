//! Texts and digests on hosts with pacemaker 2.1.8 or later. The digests are from `cibadmin` of Debian 13.

use core_cib::stored::{Digest, store, verify};
use core_cib::{CallOptions, Cib, CibError, Operation, Origin, Request, Transaction, Versioning};
use core_cib_manager::{Action, Manager, Now, Setup, System};
use core_cib_model::values::DateTime;
use core_xml::{Document, Escapes, Limits, is_cib_digest, patched_digest};
use std::time::Duration;
use test_doubles::{AnySchema, AnySchemaOf};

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
    let setup = Setup { host: "n1".into(), alone: false, user: "root".to_owned(), release: "3.0.0".parse().unwrap() };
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

/// Performs an operation on a small CIB with an old feature set. Returns the texts of the result and of its patch.
fn perform(
    release: &str,
    operation: Operation,
    options: CallOptions,
    data: &str,
) -> Result<(String, String), CibError> {
    let start =
        "<cib crm_feature_set='3.0.7' validate-with='none' epoch='1'><configuration><a n='5'/></configuration></cib>";
    let (mut cib, data) = (Cib::new(parse(start)).unwrap(), parse(data));
    let request = Request {
        operation,
        section: None,
        options,
        data: Some((&data, data.root())),
        digest: None,
        origin: Origin::default(),
        access: None,
        newest_schema: None,
    };
    let change = cib.change(&request, Versioning::Managed, &AnySchemaOf(release.parse().unwrap()));
    let patch = change.map_err(|failure| failure.error)?.patch.expect("the CIB changes");
    let text = |document: &Document| document.text(document.root(), core_xml::Form::Compact);
    Ok((text(cib.document()), text(&patch)))
}

#[test]
fn increments_need_an_option_and_an_old_value_since_2_1_8() {
    for (release, options, expected) in [
        ("2.1.7", CallOptions::empty(), r#"<a n="6" m="1"/>"#),
        ("2.1.8", CallOptions::empty(), r#"<a n="n++" m="m++"/>"#),
        ("2.1.8", CallOptions::SCORE_UPDATE, r#"<a n="6" m="m++"/>"#),
    ] {
        let (cib, _) = perform(release, Operation::Modify, options, "<a n='n++' m='m++'/>").unwrap();
        assert!(cib.contains(expected), "{release}: {cib}");
    }
}

#[test]
fn a_cib_must_name_its_schema_since_3_0() {
    let replace = |release| perform(release, Operation::Replace, CallOptions::empty(), "<cib epoch='2'/>").map(drop);
    assert_eq!([replace("2.1.11"), replace("3.0.0")], [Ok(()), Err(CibError::Schema)]);
}

#[test]
fn patches_of_an_old_cib_have_format_2_since_3_0() {
    let patch = |release| perform(release, Operation::Modify, CallOptions::empty(), "<a n='1'/>").unwrap().1;
    assert!(patch("2.1.11").contains("diff-added") && patch("3.0.0").contains("format=\"2\""));
}

#[test]
fn a_release_accepts_feature_sets_up_to_its_own() {
    let raise = |release| {
        perform(release, Operation::Modify, CallOptions::empty(), "<cib crm_feature_set='3.20.0'/>").map(drop)
    };
    assert_eq!([raise("2.1.11"), raise("3.0.0")], [Err(CibError::FeatureSet), Ok(())]);
}

#[test]
fn each_request_after_the_first_change_of_a_transaction_counts_since_3_0_4() {
    let version_after = |release: &str, parts: &[&str]| {
        let start =
            "<cib validate-with='none' epoch='1' num_updates='5'><configuration><a/></configuration><status/></cib>";
        let mut working = Transaction::begin(&Cib::new(parse(start)).unwrap());
        for data in parts.iter().map(|part| parse(part)) {
            let request = Request {
                operation: Operation::Modify,
                section: None,
                options: CallOptions::empty(),
                data: Some((&data, data.root())),
                digest: None,
                origin: Origin::default(),
                access: None,
                newest_schema: None,
            };
            working.perform(&request, &AnySchemaOf(release.parse().unwrap())).unwrap();
        }
        let cib = working.into_result().into_document();
        ["epoch", "num_updates"].map(|name| cib.integer(cib.root(), name).unwrap())
    };

    let (nothing, status, setting) = ("<status/>", "<status n='1'/>", "<a n='1'/>");
    assert_eq!(version_after("3.0.3", &[nothing, status, nothing]), [1, 6]);
    assert_eq!(version_after("3.0.4", &[nothing, status, nothing]), [1, 7]);
    assert_eq!(version_after("3.0.3", &[setting, status]), [2, 1]);
    assert_eq!(version_after("3.0.4", &[setting, status]), [3, 0]);
}
