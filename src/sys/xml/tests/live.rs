//! Changes of libxml2's trees have the same results as those of documents, and tracking records them.

use core_xml::{Document, Form, Limits};
use proptest::prelude::*;
use std::ffi::CString;
use sys_xml::live::{self, Node, Values};

/// Few names and ids, so that siblings often share them.
const NAMES: [&str; 2] = ["a", "b"];
const IDS: [Option<&str>; 3] = [None, Some("1"), Some("2")];

fn parse(text: &str) -> Document {
    Document::parse(text, Limits::default()).expect("valid XML")
}

fn c_string(text: &str) -> CString {
    CString::new(text).expect("no NUL")
}

fn text_of(document: &Document) -> String {
    document.text(document.root(), Form::Compact)
}

/// Returns a name, and an `id` as an attribute and as part of a path.
fn key() -> impl Strategy<Value = (&'static str, String, String)> {
    (prop::sample::select(&NAMES[..]), prop::sample::select(&IDS[..])).prop_map(|(name, id)| match id {
        Some(id) => (name, format!(" id='{id}'"), format!("[@id='{id}']")),
        None => (name, String::new(), String::new()),
    })
}

fn content() -> impl Strategy<Value = String> {
    Just(String::new()).prop_recursive(2, 60, 8, |inner| {
        let element = (key(), 0..100, inner)
            .prop_map(|((name, id, _), value, content)| format!("<{name}{id} v='{value}'>{content}</{name}>"));
        let comment = (0..100).prop_map(|value| format!("<!--{value}-->"));
        prop::collection::vec(prop_oneof![6 => element, 1 => comment], 3..9).prop_map(|children| children.concat())
    })
}

fn change() -> impl Strategy<Value = String> {
    let path = prop::collection::vec(key(), 0..3);
    (0..12, path, 0..4, key()).prop_map(|(kind, steps, position, (_, other_id, _))| {
        let own_id = steps.last().map_or_default(|step| step.1.clone());
        let path: String = steps.iter().flat_map(|(name, _, id)| ["/", name, id]).collect();
        let result = |id| format!("<change-result><a{id} v='new'/></change-result>");
        let (operation, end, content) = match kind {
            0..3 => ("modify", "", result(own_id)),
            3 => ("modify", "", result(other_id)),
            4 | 5 => ("create", "", format!("<b{other_id} v='created'/>")),
            6 => ("move", "", String::new()),
            7 => ("delete", "/comment", String::new()),
            _ => ("delete", if steps.is_empty() { "/a" } else { "" }, String::new()),
        };
        format!("<change operation='{operation}' path=\"/cib{path}{end}\" position='{position}'>{content}</change>")
    })
}

#[test]
fn a_copy_equals_its_original_also_where_that_is_not_plain() {
    let text = "<!DOCTYPE a [<!ENTITY e 'x'>]><a v=''>t<b xml:id='i' w='1'><c v='&e;y'/></b><n:d xmlns:n='urn:n' n:v='2'><e/></n:d>\
                <f v='&lt;' w='&#252;'><!--g--><![CDATA[h]]><?i j?></f></a>";
    let original = live::parse(text.as_bytes(), None).root.expect("valid XML");
    let copy = original.copy().expect("a copy");
    let texts = [original, copy].map(|root| String::from_utf8(root.to_text()).expect("UTF-8"));
    // SAFETY: not used again
    unsafe {
        original.free();
        copy.free();
    }

    assert!(texts[0].contains("<c v=\"&e;y\"/></b><n:d xmlns:n=\"urn:n\" n:v=\"2\">"), "{}", texts[0]);
    assert_eq!(texts[1], texts[0]);
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(3000))]

    #[test]
    fn a_patchset_changes_a_tree_as_it_changes_a_document(content in content(), changes in prop::collection::vec(change(), 1..4)) {
        let mut document = parse(&format!("<cib>{content}</cib>"));
        let patchset = parse(&format!("<diff format='2'>{}</diff>", changes.concat()));
        let tree = Node::from_document(&document).expect("a flat document");
        let patchset_tree = Node::from_document(&patchset).expect("a flat document");

        let expected = document.apply(&patchset, false);
        // SAFETY: the test keeps no other handles than the roots'
        let outcome = unsafe { tree.apply(patchset_tree, false, Values::Plain) };
        let patched = tree.read().expect("an element");
        // SAFETY: not used again
        unsafe {
            tree.free();
            patchset_tree.free();
        }

        prop_assert_eq!(outcome, expected);
        prop_assert_eq!(text_of(&patched), text_of(&document));
    }

    #[test]
    fn a_tree_tracks_changes_as_a_document_does(content in content(), edits in prop::collection::vec((0..6, 0..200_usize, 0..4_usize), 1..12)) {
        let old = parse(&format!("<cib>{content}</cib>"));
        let mut document = old.clone();
        document.track();
        let tree = Node::from_document(&old).expect("a flat document");
        let tracking = tree.track();

        for (number, (kind, place, name)) in edits.into_iter().enumerate() {
            let mut nodes: Vec<_> = document.walk(document.root()).nodes().zip(tree.walk()).collect();
            let (element, node) = nodes.swap_remove(place % nodes.len());
            let name = ["id", "v", "w", "x"][name];
            let value = number.to_string();

            match kind {
                0 | 1 if node.is_element() => {
                    document.set_attribute(element, name, &value);
                    node.set(&c_string(name), c_string(&value));
                }
                2 | 3 if node.is_element() => {
                    document.remove_attribute(element, name);
                    node.unset(&c_string(name));
                }
                4 if node.is_element() => {
                    document.append_element_with(element, "new", [("id", value.as_str())]);
                    node.append_element(c"new").expect("an element").set(c"id", c_string(&value));
                }
                _ if node != tree => {
                    document.remove(element);
                    // SAFETY: the list of handles is not used again
                    unsafe { node.free() };
                }
                _ => {}
            }
        }

        let expected = document.patchset((&old, old.root())).map(|patchset| text_of(&patchset.diff));
        let found = if tracking.is_dirty() { tracking.patchset(tree).as_ref().map(text_of) } else { None };
        let next_round = text_of(&tree.track().patchset(tree).expect("a root"));
        // SAFETY: not used again
        unsafe { tree.free() };

        prop_assert_eq!(found, expected);
        prop_assert!(!next_round.contains("<change"), "accepted changes leave no marks");
    }
}
