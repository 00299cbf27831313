//! Malicious documents: what libxml2 receives of them and how much it reports is limited. The tests have their own schemas, so
//! that none must be installed.

use core_cib::schema::{MESSAGES_MAX, UpgradeMode};
use core_xml::{Document, Limits};
use std::{fs, net::TcpListener, thread};
use sys_xml::Folder;

const NESTED: &str = "<grammar xmlns='http://relaxng.org/ns/structure/1.0'><start><ref name='cib'/></start><define name='cib'>\
    <element name='cib'><optional><attribute name='validate-with'/></optional><zeroOrMore><ref name='cib'/></zeroOrMore>\
    </element></define></grammar>";
const COPY: &str = "<xsl:stylesheet version='1.0' xmlns:xsl='http://www.w3.org/1999/XSL/Transform'><xsl:template \
    match='@*|node()'><xsl:copy><xsl:apply-templates select='@*|node()'/></xsl:copy></xsl:template></xsl:stylesheet>";
const CIB: &str = "<cib validate-with=\"pacemaker-1.1\"/>";

struct Scratch(tempfile::TempDir);

impl Scratch {
    /// Creates a folder of schemas: 1.0 and 1.1 accept `<cib>` in `<cib>`, 2.0 accepts nothing.
    fn new() -> Scratch {
        let folder = tempfile::tempdir().expect("a temporary directory");
        let nothing = NESTED.replace("<start><ref name='cib'/>", "<start><element name='never'><empty/></element>");
        for (file, text) in [
            ("pacemaker-1.0.rng", NESTED),
            ("pacemaker-1.1.rng", NESTED),
            ("pacemaker-2.0.rng", &nothing),
            ("upgrade-1.1.xsl", COPY),
        ] {
            fs::write(folder.path().join(file), text).expect("a file");
        }
        Scratch(folder)
    }
}

fn parse(text: &str) -> Document {
    Document::parse(text, Limits::default()).expect("XML")
}

/// Returns nested `<cib>` elements, more than a text may have.
fn nested_cibs(levels: usize) -> Document {
    let mut document = parse(CIB);
    let mut inner = document.root();
    for _ in 1..levels {
        inner = document.append_element(inner, "cib");
    }
    document
}

#[test]
fn documents_that_nest_too_deep_do_not_reach_libxml2() {
    let scratch = Scratch::new();
    let schemas = Folder::open(scratch.0.path()).expect("a folder");
    assert!(schemas.is_valid(&nested_cibs(256)));
    assert!(schemas.take_messages().is_empty());
    for levels in [257, 1_000_000] {
        assert!(!schemas.is_valid(&nested_cibs(levels)));
        assert!(schemas.take_messages()[0].text.contains("nests deeper"));
        let update = schemas.update(&nested_cibs(levels), None, UpgradeMode::Transform);
        assert!(update.outcome.is_err() && update.transformed.is_none());
    }
}

#[test]
fn number_and_length_of_messages_are_limited() {
    let scratch = Scratch::new();
    let schemas = Folder::open(scratch.0.path()).expect("a folder");
    let name = "x".repeat(1 << 20);
    let many = format!("<{name}/>").repeat(3) + &"<y z=\"\"/>".repeat(10_000);
    let document = parse(&CIB.replace("/>", &format!(">{many}</cib>")));
    let small = parse(&CIB.replace("/>", "><y/></cib>"));
    // The messages are repeated each time.
    for _ in 0..MESSAGES_MAX {
        assert!(!schemas.is_valid(&small));
    }
    assert!(!schemas.is_valid(&document));
    assert_eq!(schemas.take_messages().len(), MESSAGES_MAX);
    assert!(!schemas.is_valid(&document));
    let messages = schemas.take_messages();
    assert!(messages.iter().any(|message| message.text.contains("xxx")), "{}", messages.len());
    assert!(messages.iter().all(|message| message.to_string().len() < 10_000));
}

#[test]
fn schemas_are_not_loaded_from_the_network() {
    let scratch = Scratch::new();
    let server = TcpListener::bind(("127.0.0.1", 0)).expect("a free port");
    server.set_nonblocking(true).expect("a socket");
    let include = format!(
        "<grammar xmlns='http://relaxng.org/ns/structure/1.0'><include href='http://{}/x.rng'/></grammar>",
        server.local_addr().expect("a bound socket")
    );
    fs::write(scratch.0.path().join("pacemaker-1.1.rng"), include).expect("a file");
    let schemas = Folder::open(scratch.0.path()).expect("a folder");
    assert!(!schemas.is_valid(&parse(CIB)), "without a decision, no document counts as valid");
    let messages: Vec<String> = schemas.take_messages().into_iter().map(|message| message.text).collect();
    assert!(messages.iter().any(|text| text.contains("network")), "{messages:?}");
    assert!(server.accept().is_err(), "libxml2 connected to the server");
}

#[test]
fn texts_end_at_a_nul() {
    let scratch = Scratch::new();
    let schemas = Folder::open(scratch.0.path()).expect("a folder");
    let mut document = parse(CIB);
    let inner = document.append_element(document.root(), "cib\0never");
    document.set_attribute(inner, "validate-with", "a\0b");
    assert!(schemas.is_valid(&document));
}

#[test]
fn each_thread_can_use_its_own_schemas() {
    let scratch = Scratch::new();
    let folder = scratch.0.path();
    thread::scope(|scope| {
        for _ in 0..4 {
            scope.spawn(move || {
                for _ in 0..20 {
                    let schemas = Folder::open(folder).expect("a folder");
                    let moved = thread::scope(|inner| {
                        inner.spawn(move || schemas.is_valid(&parse(CIB)).then_some(schemas)).join()
                    });
                    let schemas = moved.expect("no panic").expect("fits");
                    assert!(schemas.update(&parse(CIB), None, UpgradeMode::Transform).outcome.is_err());
                }
            });
        }
    });
}
