//! Validating only the changed parts of a CIB has the same result as validating all of it.

use crate::changes::{
    edits::{edit, edits},
    installed, sorted_messages,
};
use core_cib::schema::Schemas;
use core_xml::{Document, Limits};
use proptest::{prelude::*, sample::Index};
use sys_xml::Folder;

const CIB: &str = include_str!("../cibs/clones.xml");

/// Returns a CIB that is valid under every schema from 1.0 on. It has an option whose values some schemas limit.
fn cib(schema: &str) -> Document {
    let options =
        [("default-action-timeout", "cluster-infrastructure"), ("20s", "corosync"), ("default-resource-", "")];
    let text = options.iter().fold(CIB.replace('@', schema), |text, (old, new)| text.replace(old, new));
    let mut document = Document::parse(&text, Limits::default()).expect("XML");
    document.strip_text(document.root());
    document
}

#[test]
fn changed_options_are_checked_against_their_allowed_values() {
    let Some(schemas) = installed() else { return };
    let mut refused = 0;
    for schema in schemas.catalogue().schemas() {
        for changes in [
            &[("value", "cman")][..],
            &[("name", "other"), ("value", "cman")],
            &[("name", "other"), ("value", "heartbeat"), ("name", "cluster-infrastructure")],
        ] {
            let mut document = cib(&schema.name);
            let nodes: Vec<_> = document.walk(document.root()).nodes().collect();
            let option = nodes.into_iter().find(|node| document.id(*node) == Some("pe")).expect("the option");
            for (name, value) in changes {
                document.track();
                document.set_attribute(option, name, value);
                let fits = schemas.is_valid(&document);
                assert_eq!(schemas.is_still_valid(&document), fits, "{}: {name}={value} of {changes:?}", schema.name);
                refused += usize::from(!fits);
                if !fits {
                    break;
                }
            }
        }
    }
    assert!(refused > 10, "{refused} changes were refused");
}

/// The validator does not see the content of a long status section.
#[test]
fn cibs_with_a_long_status_are_still_validated() {
    let Some(schemas) = installed() else { return };
    for schema in ["pacemaker-1.2", "pacemaker-2.10", "pacemaker-3.9"] {
        let mut document = cib(schema);
        let status = document.child(document.root(), Some("status")).expect("the status");
        for index in 0..6000 {
            let entry = document.append_element(status, "node_state");
            document.set_attribute(entry, "anything", &index.to_string());
        }
        assert!(schemas.is_valid(&document), "{schema}: {:?}", schemas.take_messages());
        let configuration = document.child(document.root(), Some("configuration")).expect("the configuration");
        document.append_element(configuration, "anything");
        assert!(!schemas.is_valid(&document), "{schema}");
        assert!(!schemas.take_messages().is_empty());
    }
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 3000, max_global_rejects: 100_000, ..ProptestConfig::default() })]

    #[test]
    fn changed_parts_are_valid_if_the_whole_is(changes in proptest::collection::vec(edits(), 1..6), schema in any::<Index>()) {
        thread_local!(static SCHEMAS: Option<Schemas<Folder>> = installed());
        SCHEMAS.with(|schemas| {
            let Some(schemas) = schemas else { return Ok(()) };
            let names: Vec<&str> = schemas.catalogue().schemas().iter().map(|schema| schema.name.as_str()).collect();
            let name: &&str = schema.get(&names);
            let mut document = cib(name);
            prop_assume!(schemas.is_valid(&document));
            for change in &changes {
                let name = document.attribute(document.root(), "validate-with").map(str::to_owned);
                document.track();
                change.iter().for_each(|one| edit(&mut document, one));
                if document.attribute(document.root(), "validate-with") != name.as_deref() {
                    document.revert();
                    continue;
                }
                schemas.take_messages();
                let whole = (schemas.is_valid(&document), sorted_messages(schemas));
                let part = (schemas.is_still_valid(&document), sorted_messages(schemas));
                prop_assert_eq!(&whole, &part, "{:?}", document);
                if whole.0 { document.accept_changes() } else { document.revert() }
            }
            Ok(())
        })?;
    }
}
