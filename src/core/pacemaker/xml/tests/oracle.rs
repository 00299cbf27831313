//! Compares the parser and the writer with quick-xml on random documents. The seed is fixed, so each run tests the same ones.
//!
//! Blank text is not compared: the parser drops it where libxml2 does, which `parse.rs` tests.
//!
//! One kind of well-formed document is left out: a `"` in the text after a tag whose last value is not ASCII. The reference's
//! daemons write `reason="größe">" rc="1">` for one value, and the parser reads it that way.

use core_xml::{Document, Element, Form, Kind, Limits};
use proptest::{
    collection::{btree_map, vec},
    prelude::*,
    sample::{Index, select},
    test_runner::RngSeed,
};
use quick_xml::{Reader, XmlVersion, escape::unescape, events::Event};

/// A part of a document, in the order of its text.
#[derive(Debug, PartialEq, Eq)]
enum Part {
    Start { name: String, attributes: Vec<(String, String)> },
    End,
    Text(String),
    Comment(String),
    Cdata(String),
}

/// Returns the parts without blank texts.
fn without_blanks(mut parts: Vec<Part>) -> Vec<Part> {
    parts.retain(|part| !matches!(part, Part::Text(text) if text.trim_ascii().is_empty()));
    parts
}

/// Appends the parts of a node and its descendants.
fn append_parts(document: &Document, node: Element, parts: &mut Vec<Part>) {
    match document.kind(node) {
        Kind::Element(name) => {
            let attributes = document.attributes(node).map(|one| (one.name().to_owned(), one.value().to_owned()));
            parts.push(Part::Start { name: name.to_owned(), attributes: attributes.collect() });
            document.children(node).for_each(|child| append_parts(document, child, parts));
            parts.push(Part::End);
        }
        Kind::Text(text) => parts.push(Part::Text(text.to_owned())),
        Kind::Comment(text) => parts.push(Part::Comment(text.to_owned())),
        Kind::Cdata(text) => parts.push(Part::Cdata(text.to_owned())),
    }
}

/// Returns the parts that Systole's parser finds, or `None` if it refuses the text.
fn read_with_systole(text: &str) -> Option<Vec<Part>> {
    let document = Document::parse(text, Limits::default()).ok()?;
    let mut parts = Vec::new();
    append_parts(&document, document.root(), &mut parts);
    Some(without_blanks(parts))
}

/// Returns the parts of the root element that quick-xml finds, or `None` unless that element is complete.
fn read_with_quick_xml(text: &str) -> Option<Vec<Part>> {
    let mut reader = Reader::from_str(text);
    reader.config_mut().expand_empty_elements = true;
    let (mut parts, mut pending, mut depth) = (Vec::new(), String::new(), 0);
    loop {
        let event = reader.read_event().ok()?;
        if !matches!(event, Event::Text(_) | Event::GeneralRef(_)) {
            parts.push(Part::Text(std::mem::take(&mut pending)));
        }
        match event {
            Event::Start(tag) => {
                let mut attributes = Vec::new();
                for attribute in tag.attributes() {
                    let attribute = attribute.ok()?;
                    let value = attribute.normalized_value(XmlVersion::Implicit1_0).ok()?;
                    attributes.push((attribute.key.into_inner().to_owned(), value.into_owned()));
                }
                parts.push(Part::Start { name: tag.name().into_inner().to_owned(), attributes });
                depth += 1;
            }
            Event::End(_) => {
                parts.push(Part::End);
                depth -= 1;
            }
            Event::Text(text) => pending += &text.xml10_content(),
            Event::GeneralRef(name) => pending += &unescape(&format!("&{};", &*name)).ok()?,
            Event::Comment(text) if depth > 0 => parts.push(Part::Comment(text.xml10_content().into_owned())),
            Event::CData(text) => parts.push(Part::Cdata(text.xml10_content().into_owned())),
            Event::Eof => return Some(without_blanks(parts)).filter(|parts| depth == 0 && !parts.is_empty()),
            _ => {}
        }
    }
}

/// Names that begin with each other, because the parser guesses an attribute's name from earlier tags.
const NAMES: [&str; 9] = ["a", "b", "ab", "id", "id-ref", "name", "_x.1", "nvpair", "größe"];
/// Pieces of values and texts. Spaces are written as they are and as references.
const PIECES: [&str; 20] = [
    "x",
    "0",
    "a longer piece",
    " ",
    "\t",
    "\n",
    "\r\n",
    "\r",
    ">",
    "/>",
    "=",
    "&lt;",
    "&gt;",
    "&amp;",
    "&quot;",
    "&apos;",
    "&#65;",
    "&#x9;",
    "&#10;",
    "&amp;lt;",
];
const NOT_ASCII: [&str; 4] = ["ü", "€", "😀", "&#xe9;"];
/// What can precede the root element.
const PROLOGS: [&str; 5] = [
    "",
    "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n",
    "<!-- first -->\n",
    "<!DOCTYPE a SYSTEM \"a.dtd\">",
    "<?xml version='1.0'?><!DOCTYPE a [<!ELEMENT a ANY>]>\r\n",
];

/// Generates text from [`PIECES`] and `more`.
fn characters(more: &[&'static str]) -> impl Strategy<Value = String> + use<> {
    vec(select([&PIECES[..], more].concat()), 0..5).prop_map(|pieces| pieces.concat())
}

/// Generates the attributes of a tag: mostly as daemons write them, else with other spaces and quotation marks.
fn attributes(more: &[&'static str]) -> impl Strategy<Value = String> + use<> {
    let layout = prop_oneof![
        3 => Just((" ", "=", '"')),
        1 => (select(vec![" ", "\n  ", "\t"]), select(vec!["=", " = ", "=\r\n"]), select(vec!['"', '\''])),
    ];
    btree_map(select(&NAMES[..]), (layout, characters(&[more, &["'", "\""]].concat())), 0..5).prop_map(|attributes| {
        let write = |(name, ((space, equals, quote), value)): (&str, ((&str, &str, char), String))| {
            format!("{space}{name}{equals}{quote}{}{quote}", value.replace(quote, ""))
        };
        attributes.into_iter().map(write).collect()
    })
}

/// Generates an element whose children come from `child`.
fn element<S: Strategy<Value = String>>(child: S, more: &[&'static str]) -> impl Strategy<Value = String> + use<S> {
    let parts = (select(&NAMES[..]), attributes(more), select(vec!["", " ", "\n"]), vec(child, 0..5), any::<bool>());
    parts.prop_map(|(name, attributes, space, children, is_short)| {
        if is_short && children.is_empty() {
            format!("<{name}{attributes}{space}/>")
        } else {
            format!("<{name}{attributes}{space}>{}</{name}{space}>", children.concat())
        }
    })
}

/// Generates a well-formed document. Its values and texts can also have the pieces `more`.
fn document(more: &'static [&'static str]) -> impl Strategy<Value = String> {
    let with_markup = || characters(&[more, &["<a>", "&", "\""]].concat());
    let quotes: &[&str] = if more.is_empty() { &["'", "\""] } else { &["'"] };
    let leaf = prop_oneof![
        3 => characters(&[more, quotes].concat()),
        1 => with_markup().prop_map(|text| format!("<!--{text}-->")),
        1 => with_markup().prop_map(|text| format!("<![CDATA[{text}]]>")),
        1 => with_markup().prop_map(|text| format!("<?target {text}?>")),
    ];
    let child = leaf.prop_recursive(4, 40, 5, move |child| element(child, more));
    (select(&PROLOGS[..]), element(child, more)).prop_map(|(prolog, root)| format!("{prolog}{root}"))
}

proptest! {
    #![proptest_config(ProptestConfig {
        cases: 1000, rng_seed: RngSeed::Fixed(1), failure_persistence: None, ..ProptestConfig::default()
    })]

    #[test]
    fn both_parsers_find_the_same_tree(text in prop_oneof![document(&[]), document(&NOT_ASCII)]) {
        let expected = read_with_quick_xml(&text);
        prop_assert!(expected.is_some(), "quick-xml refuses it");
        prop_assert_eq!(read_with_systole(&text), expected);
    }

    #[test]
    fn both_parsers_refuse_a_document_that_was_cut_off(text in document(&NOT_ASCII), end in any::<Index>()) {
        let cut: String = text.chars().take(end.index(text.chars().count())).collect();
        prop_assert_eq!(read_with_quick_xml(&cut), None);
        prop_assert_eq!(read_with_systole(&cut), None);
    }

    /// Values that are not ASCII are left out, because they are written with stand-ins for the reference's daemons.
    #[test]
    fn both_parsers_find_the_same_tree_in_written_text(text in document(&[])) {
        let document = Document::parse(&text, Limits::default()).expect("a document");
        for form in [Form::Compact, Form::Formatted] {
            let written = document.text(document.root(), form);
            let expected = read_with_quick_xml(&written);
            prop_assert!(expected.is_some(), "quick-xml refuses {}", written);
            prop_assert_eq!(read_with_systole(&written), expected);
        }
    }
}
