//! Changes of libxml2's trees have the same results as those of documents, although only a part of a tree is read.

use core_xml::{Document, Form, Limits};
use proptest::prelude::*;
use sys_xml::live::{Baseline, Node, Values, apply_patchset};

/// Few names and ids, so that siblings often share them.
const NAMES: [&str; 2] = ["a", "b"];
const IDS: [Option<&str>; 3] = [None, Some("1"), Some("2")];

fn parse(text: &str) -> Document {
    Document::parse(text, Limits::default()).expect("valid XML")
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

proptest! {
    #![proptest_config(ProptestConfig::with_cases(3000))]

    #[test]
    fn a_patchset_changes_a_tree_as_it_changes_a_document(content in content(), changes in prop::collection::vec(change(), 1..4)) {
        let mut document = parse(&format!("<cib>{content}</cib>"));
        let patchset = parse(&format!("<diff format='2'>{}</diff>", changes.concat()));
        let tree = Node::from_document(&document).expect("a flat document");
        let mut tracked = document.clone();
        tracked.track();
        let baseline = Baseline::new(tree, tracked);

        let expected = document.apply(&patchset, false);
        // SAFETY: the test keeps no other handle than the root's
        let outcome = unsafe { apply_patchset(tree, patchset, false, Values::Plain) };
        let patched = tree.read().expect("an element");
        let mut replayed = baseline.document().clone();
        baseline.replay(tree, &mut replayed);
        // SAFETY: not used again
        unsafe { tree.free() };

        prop_assert_eq!(outcome, expected);
        prop_assert_eq!(text_of(&patched), text_of(&document));
        prop_assert_eq!(text_of(&replayed), text_of(&document), "the baseline finds the same changes");
    }
}
