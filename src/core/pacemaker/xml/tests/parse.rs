//! Tests which texts are accepted as XML, and the messages for others.

use core_xml::{Document, Form, Kind, Limits};
use proptest::prelude::*;

fn read(text: &str) -> Result<String, String> {
    Document::parse(text, Limits::default())
        .map(|document| document.text(document.root(), Form::Compact))
        .map_err(|error| error.to_string())
}

#[test]
fn valid_documents_are_parsed() {
    for (text, expected) in [
        ("<?xml version=\"1.0\"?>\n<a/>\n", "<a/>"),
        ("<!-- before --><a b='c'></a><!-- after -->", "<a b=\"c\"/>"),
        ("<a> <b/>\n</a>", "<a><b/></a>"),
        ("<a>text</a>", "<a></a>"),
        ("<a> </a>", "<a></a>"),
        ("<a><?target data?><b/></a>", "<a><b/></a>"),
        ("<a b=\"&#65;&amp;&lt;&quot;\"/>", "<a b=\"A&amp;&lt;&quot;\"/>"),
        ("<a b=\"ü&amp;&lt;'>\t\"/>", "<a b=\"ü＆\u{fe0d}‹\u{fe0d}'> \"/>"),
        ("<!DOCTYPE a SYSTEM \"a.dtd\"><a/>", "<a/>"),
        ("<!DOCTYPE a [<!ENTITY e \"x\">]><a b=\"&e;\">&e;</a>", "<a b=\"&amp;e;\"></a>"),
        ("<x:a xmlns:x=\"uri\" x:b=\"c\"/>", "<a b=\"c\"/>"),
        ("<a><x:b xmlns:x='u'/><x:c/></a>", "<a><b/><x:c/></a>"),
        ("<a><b xmlns:x='u'><x:c x:d='1' y:d='2'/></b><x:e/></a>", "<a><b><c d=\"1\" y:d=\"2\"/></b><x:e/></a>"),
        ("<x:a xmlns:x=''/>", "<x:a/>"),
        ("<x:1 xmlns:x='u'/>", "<x:1/>"),
        ("<x:y:z xmlns:x='u'/>", "<y:z/>"),
        ("<:a xml:id='1'/>", "<:a id=\"1\"/>"),
        ("<a><![CDATA[<&]]><!--c--></a>", "<a><![CDATA[<&]]><!--c--></a>"),
    ] {
        assert_eq!(read(text).as_deref(), Ok(expected), "{text}");
    }
}

#[test]
fn text_is_kept_and_dropped_as_in_libxml2() {
    let texts = |text: &str| -> Vec<String> {
        let document = Document::parse(text, Limits::default()).expect("a document");
        let nodes = document.walk(document.root()).nodes();
        nodes
            .filter_map(|node| match document.kind(node) {
                Kind::Text(text) => Some(text.to_owned()),
                _ => None,
            })
            .collect()
    };
    assert_eq!(texts("<a> <b/> </a>"), [""; 0]);
    assert_eq!(texts("<a>one &lt; two</a>"), ["one < two"]);
    assert_eq!(texts("<a>one<b/> </a>"), ["one", " "]);
    assert_eq!(texts("<a>\r\n</a>"), ["\n"]);
    assert_eq!(texts("<a>&#32;<b/></a>"), [" "]);
}

#[test]
fn invalid_documents_are_refused_with_the_position() {
    for (text, expected) in [
        ("", "line 1, column 1: no element"),
        ("<a>", "line 1, column 4: <a> is not closed"),
        ("<a>\n  <b></a>", "line 2, column 6: </a> ends <b>"),
        ("<a/><b/>", "line 1, column 5: <b> after the end of the root element"),
        ("<a/>text", "line 1, column 5: text outside of the root element"),
        ("<1/>", "line 1, column 1: invalid name \"1\""),
        ("<a b=\"1/>", "line 1, column 1: the value of b is not closed"),
        ("<a b=\"\u{1}\"", "line 1, column 1: invalid character '\\u{1}'"),
    ] {
        assert_eq!(read(text).as_ref().map_err(String::as_str), Err(expected), "{text}");
    }
}

/// Pacemaker's daemons write text without escapes after the first non-ASCII character.
#[test]
fn unescaped_text_after_a_non_ascii_character_is_kept() {
    let attributes = |text: &str| -> Vec<(String, String)> {
        let document = Document::parse(text, Limits::default()).unwrap_or_else(|error| panic!("{error} in {text}"));
        let nodes = document.walk(document.root()).nodes();
        let pairs = nodes.flat_map(|node| document.attributes(node));
        pairs.map(|pair| (pair.name().to_owned(), pair.value().to_owned())).collect()
    };
    for reason in [
        "größe \"a\" fehlt",
        "größe & <b>",
        "größe &amp \"&amp;\" <",
        "größe \" rc=\"0",
        "größe \" rc=\"0\" x=\"",
        "größe \" op=\"0",
        "größe\">",
        "größe\"/> x",
        "größe\"/><lrm",
        "größe'\"'",
        "é\u{1b}[0m\"",
    ] {
        let expected = [("op", "monitor"), ("reason", reason), ("rc", "1"), ("y", "<2>")];
        for text in [
            format!("<m op=\"monitor\" reason=\"{reason}\" rc=\"1\"><x y=\"&lt;2&gt;\"/><z/></m>"),
            format!("<r><m op=\"monitor\" reason=\"{reason}\" rc=\"1\"/><x y=\"&lt;2&gt;\"/></r>"),
        ] {
            assert_eq!(attributes(&text), expected.map(|(name, value)| (name.to_owned(), value.to_owned())), "{text}");
        }
    }
}

#[test]
fn small_mistakes_are_repaired() {
    const NAMES: &str = "<a><b><param name=\"&lt;\" value=\"1\"/><param name=\"c&gt;d\" value=\"2\"/>\
                         <param name=\"e=f\" value=\"3\"/></b></a>";
    for (text, expected) in [
        ("<a b=\"R&D\" c=\"&amp;\"/>", "<a b=\"R&amp;D\" c=\"&amp;\"/>"),
        ("<a b=\"1\" b=\"2\"/>", "<a b=\"1\"/>"),
        ("<a b=\"x < y\"><c/></a >", "<a b=\"x &lt; y\"><c/></a>"),
        ("<a><b c d=\"1\" e='2'/></a>", "<a><b e=\"2\"><param name=\"c d\" value=\"1\"/></b></a>"),
        ("<a><b <=\"1\" c>d=\"2\" e=f=\"3\"/></a>", NAMES),
        ("<a b=\"\u{1}\"/>", "<a b=\"\\001\"/>"),
        ("<a b=\"&#1;\"/>", "<a b=\"\\001\"/>"),
    ] {
        assert_eq!(read(text).as_deref(), Ok(expected), "{text}");
    }
}

#[test]
fn values_survive_programs_that_escape_only_ascii() {
    // the reference reads a message and writes its values without escapes after the first non-ASCII character
    for value in ["Größe \"a\" fehlt & <b>", "ü\u{1b}\u{ffff}", "&\"<ü"] {
        let mut document = Document::new("a");
        document.set_attribute(document.root(), "b", value);
        let text = document.text(document.root(), Form::Compact);
        let tail = &text[text.find('ü').or(text.find('ö')).expect("it is in each")..text.len() - 3];
        assert!(!tail.contains(['"', '&', '<', '\u{1b}', '\u{ffff}']), "{text}");
        let parsed = Document::parse(&text, Limits::default()).expect("a document");
        let restored = parsed.attribute(parsed.root(), "b").expect("the attribute");
        assert_eq!(core_types::text::to_bytes(restored).as_ref(), value.as_bytes());
        let parsed = Document::parse_file(document.direct_text(), Limits::default()).expect("a document");
        let restored = parsed.attribute(parsed.root(), "b").expect("the attribute");
        assert_eq!(core_types::text::to_bytes(restored).as_ref(), value.as_bytes());
    }
}

#[test]
fn documents_beyond_the_limits_are_refused() {
    let nested = |depth: usize| format!("{}{}", "<a>".repeat(depth), "</a>".repeat(depth));
    assert!(read(&nested(256)).is_ok());
    assert!(read(&nested(257)).expect_err("too deep").contains("more than 256 nested elements"));
    let empty_inside = format!("{}<b/>{}", "<a>".repeat(256), "</a>".repeat(256));
    assert!(read(&empty_inside).expect_err("too deep").contains("more than 256 nested elements"));
    let wide = |count: usize| format!("<a {}/>", (0..count).map(|n| format!("a{n}=\"\" ")).collect::<String>());
    assert!(read(&wide(1024)).is_ok());
    assert!(read(&wide(1025)).expect_err("too many").contains("more than 1024 attributes"));
    let limits = Limits { length: 3, ..Limits::default() };
    let error = Document::parse("<a/>", limits).expect_err("too long");
    assert_eq!(error.to_string(), "line 1, column 1: 4 bytes exceed the limit of 3");
}

proptest! {
    #[test]
    fn random_text_does_not_cause_a_panic(text in "[<>/a-c =\"'&;#x1-3!?\\[\\]A-E \n-]{0,60}") {
        if let Ok(document) = Document::parse(&text, Limits::default()) {
            let written = document.text(document.root(), Form::Compact);
            prop_assert!(Document::parse(&written, Limits::default()).is_ok(), "{} became {}", text, written);
        }
    }
}

#[test]
fn a_document_is_displayed_as_the_xml_that_it_was_read_from() {
    let text = r#"<a name="ü &quot;&#10;"><b/></a>"#;
    let document: Document = text.parse().unwrap();
    assert_eq!(document.to_string(), text);
    assert_eq!(format!("{document:?}"), text);
    assert_eq!(format!("{document:#}").lines().nth(1), Some("  <b/>"));
}
