//! Tests tracked changes, their patchsets and their reversal.

use core_xml::{AttributeOrder, Document, Element, Form, Limits, PatchError};
use proptest::prelude::*;

const CIB: &str = "<cib admin_epoch=\"0\" epoch=\"7\" num_updates=\"3\"><configuration><nodes/><resources>\
    <primitive id=\"a\" class=\"ocf\" type=\"Dummy\"/><primitive id=\"b\" class=\"ocf\"><!--one--></primitive>\
    </resources></configuration><status><node_state id=\"1\"/></status></cib>";

fn parse(text: &str) -> Document {
    Document::parse(text, Limits::default()).expect("a document")
}

fn text(document: &Document) -> String {
    document.text(document.root(), Form::Compact)
}

fn find(document: &Document, id: &str) -> Element {
    document.walk(document.root()).nodes().find(|node| document.id(*node) == Some(id)).expect("an element with this id")
}

/// A change of the node at index `place` in document order.
#[derive(Clone, Debug)]
struct Edit {
    place: usize,
    change: Change,
}

#[derive(Clone, Debug)]
enum Change {
    Set(&'static str, &'static str),
    Unset(&'static str),
    Append(&'static str, u8),
    CopyBefore(&'static str),
    Remove,
}

fn edits() -> impl Strategy<Value = Vec<Edit>> {
    let name = || prop_oneof![Just("class"), Just("type"), Just("description")];
    let change = prop_oneof![
        (name(), prop_oneof![Just("ocf"), Just("x"), Just("")]).prop_map(|(name, value)| Change::Set(name, value)),
        name().prop_map(Change::Unset),
        (prop_oneof![Just("primitive"), Just("group")], any::<u8>()).prop_map(|(name, id)| Change::Append(name, id)),
        Just(Change::CopyBefore("<group id=\"new\"><primitive id=\"inner\" class=\"c\"/></group>")),
        Just(Change::Remove),
    ];
    prop::collection::vec((0..20_usize, change).prop_map(|(place, change)| Edit { place, change }), 0..30)
}

fn edit(document: &mut Document, edit: &Edit, counter: &mut u32) {
    let nodes: Vec<Element> = document.walk(document.root()).nodes().collect();
    let node = nodes[edit.place % nodes.len()];
    if document.name(node).is_none() {
        return document.remove(node);
    }
    *counter += 1;
    match &edit.change {
        Change::Set(name, value) => document.set_attribute(node, name, value),
        Change::Unset(name) => document.remove_attribute(node, name),
        Change::Append(name, id) => {
            document.append_element_with(node, name, [("id", &*format!("{id}-{counter}"))]);
        }
        Change::CopyBefore(text) => {
            let copied = parse(text);
            let copy = document.insert_copy(node, document.first_child(node), &copied, copied.root());
            document.set_attribute(copy, "id", &format!("copy-{counter}"));
        }
        Change::Remove => document.remove(node),
    }
}

proptest! {
    #[test]
    fn reverted_changes_leave_no_trace(edits in edits()) {
        let mut document = parse(CIB);
        document.track();
        let mut counter = 0;
        for change in &edits {
            edit(&mut document, change, &mut counter);
        }
        document.revert();
        prop_assert_eq!(text(&document), CIB);
        document.track();
        prop_assert!(!document.is_dirty());
    }

    #[test]
    fn a_patchset_of_tracked_changes_has_the_same_result(edits in edits()) {
        let (before, mut after) = (parse(CIB), parse(CIB));
        after.track();
        let mut counter = 0;
        for change in &edits {
            edit(&mut after, change, &mut counter);
        }
        after.raise_version();
        let patchset = after.patchset((&before, before.root())).expect("the version changed").diff;
        let expected = text(&after);
        after.accept_changes();
        prop_assert_eq!(text(&after), expected);
        let mut patched = before;
        prop_assert_eq!(patched.apply(&parse(&text(&patchset)), true), Ok(()), "{}", text(&patchset));
        // The order of inserted nodes and attributes may differ.
        patched.infer_changes(&after, AttributeOrder::Ignored);
        let rest = patched.patchset((&after, after.root()));
        prop_assert!(rest.is_none(), "remaining difference {} after {}", text(&rest.expect("something").diff), text(&patchset));
    }

    /// Only uses nodes appended after their siblings, and attributes that keep their position. Format 1 cannot express others.
    #[test]
    fn a_format_1_patchset_of_tracked_changes_has_the_same_result(edits in edits()) {
        let (before, mut after) = (parse(CIB), parse(CIB));
        after.track();
        let mut counter = 0;
        let mut unset = Vec::new();
        let mut is_expressible = |edit: &&Edit| match edit.change {
            Change::CopyBefore(_) => false,
            Change::Set(name, _) => !unset.contains(&name),
            Change::Unset(name) => {
                unset.push(name);
                true
            }
            Change::Append(..) | Change::Remove => true,
        };
        for change in edits.iter().filter(|edit| is_expressible(edit)) {
            edit(&mut after, change, &mut counter);
        }
        after.raise_version();
        let patchset = after.patchset_v1(&before, "3.16.1").expect("the version changed").diff;
        let mut patched = before.clone();
        prop_assert_eq!(patched.apply(&parse(&text(&patchset)), true), Ok(()), "{}", text(&patchset));
        prop_assert_eq!(text(&patched), text(&after), "{}", text(&patchset));
        // with tracking, this is a tracked change
        patched = before.clone();
        patched.track();
        prop_assert_eq!(patched.apply(&patchset, true), Ok(()));
        let tracked_patchset = patched.patchset_v1(&before, "3.16.1").expect("the version changed").diff;
        let mut again = before;
        prop_assert_eq!(again.apply(&tracked_patchset, true), Ok(()), "{}", text(&tracked_patchset));
        prop_assert_eq!(text(&again), text(&after), "{}", text(&tracked_patchset));
        patched.revert();
        prop_assert_eq!(text(&patched), CIB);
    }
}

#[test]
fn changes_increment_the_matching_part_of_the_version() {
    let mut document = parse(CIB);
    document.track();
    let state = find(&document, "1");
    document.set_attribute(state, "crmd", "online");
    document.raise_version();
    assert!(!document.configuration_changed());
    assert_eq!(document.attribute(document.root(), "num_updates"), Some("4"));
    document.accept_changes();
    document.track();
    let primitive = find(&document, "a");
    document.remove(primitive);
    document.raise_version();
    assert!(document.configuration_changed());
    assert_eq!(document.attribute(document.root(), "epoch"), Some("8"));
    assert_eq!(document.attribute(document.root(), "num_updates"), Some("0"));
}

#[test]
fn setting_the_same_value_is_no_change() {
    let (before, mut document) = (parse(CIB), parse(CIB));
    document.track();
    let primitive = find(&document, "a");
    document.set_attribute(primitive, "class", "ocf");
    document.remove_attribute(primitive, "unknown");
    document.remove(document.root());
    assert!(!document.is_dirty());
    assert!(document.patchset((&before, before.root())).is_none());
}

#[test]
fn a_patchset_from_another_version_is_refused() {
    let patch = |source: &str, target: &str| {
        parse(&format!("<diff format=\"2\"><version><source {source}/><target {target}/></version></diff>"))
    };
    let local = "admin_epoch=\"0\" epoch=\"7\" num_updates=\"3\"";
    let next = "admin_epoch=\"0\" epoch=\"7\" num_updates=\"4\"";
    let epoch = "admin_epoch=\"0\" epoch=\"8\" num_updates=\"0\"";
    let mut document = parse(CIB);
    assert_eq!(document.apply(&patch(local, next), true), Ok(()));
    assert!(matches!(document.apply(&patch(next, epoch), true), Err(PatchError::Newer { .. })));
    assert!(matches!(document.apply(&patch(local, local), true), Err(PatchError::Older { .. })));
    let before = "admin_epoch=\"0\" epoch=\"6\" num_updates=\"9\"";
    assert!(matches!(document.apply(&patch(before, local), true), Err(PatchError::Older { .. })));
    assert_eq!(document.apply(&patch(before, local), false), Ok(()));
}

#[test]
fn a_patchset_that_fails_changes_nothing() {
    for changes in [
        "<change operation=\"delete\" path=\"/cib/configuration/nodes\"/><change operation=\"modify\" path=\"/cib/none\"/>",
        "<change operation=\"create\" path=\"/cib/configuration/nodes\"><node/></change>\
         <change operation=\"delete\" path=\"/cib/configuration\"/>",
        "<change operation=\"create\" path=\"/cib/configuration/resources/primitive[@id='b']/comment\"><a/></change>",
        "<change operation=\"modify\" path=\"/cib\"/>",
        "<change operation=\"unknown\" path=\"/cib\"/>",
        "<change operation=\"create\" path=\"cib\"/>",
        "<change operation=\"create\" path=\"/cib[@id='\"/>",
    ] {
        let mut document = parse(CIB);
        let patch = parse(&format!("<diff format=\"2\">{changes}</diff>"));
        assert!(document.apply(&patch, false).is_err(), "{changes}");
        assert_eq!(text(&document), CIB, "{changes}");
    }
    let top = "__crm_diff_marker__=\"removed:top\"";
    let new = "__crm_diff_marker__=\"added:top\"";
    for (removed, added) in [
        (format!("<cib {top}/>"), String::new()),
        ("<cib id=\"other\"/>".to_owned(), String::new()),
        ("<cib/><cib/>".to_owned(), String::new()),
        ("<!--one-->".to_owned(), String::new()),
        (format!("<cib><status {top}/></cib>"), "<cib><status><node_state id=\"1\"/></status></cib>".to_owned()),
        (String::new(), format!("<cib {new}/>")),
        (String::new(), format!("<cib><acls {new}/></cib><cib/>")),
    ] {
        let mut document = parse(CIB);
        let halves = format!("<diff-removed>{removed}</diff-removed><diff-added>{added}</diff-added>");
        assert!(document.apply(&parse(&format!("<diff>{halves}</diff>")), false).is_err(), "{halves}");
        assert_eq!(text(&document), CIB, "{halves}");
        let halves = halves.replace("removed:top", "other").replace("added:top", "other");
        let patch = format!("<diff digest=\"0\">{halves}</diff>");
        assert!(document.apply(&parse(&patch), false).is_err(), "{halves}");
        assert_eq!(text(&document), CIB, "{halves}");
    }
}

#[test]
fn patchsets_cannot_exceed_the_maximum_depth() {
    let mut document = parse(CIB);
    let deep = format!("{}{}", "<a>".repeat(200), "</a>".repeat(200));
    let patch = |path: &str| {
        parse(&format!("<diff format=\"2\"><change operation=\"create\" path=\"{path}\">{deep}</change></diff>"))
    };
    assert_eq!(document.apply(&patch("/cib/status"), false), Ok(()));
    let bottom = format!("/cib/status{}", "/a".repeat(200));
    assert!(matches!(document.apply(&patch(&bottom), false), Err(PatchError::Failed(_))));
    let marked = deep.replacen("<a>", "<a __crm_diff_marker__=\"added:top\">", 1);
    let (down, up) = ("<a>".repeat(200), "</a>".repeat(200));
    let patch = format!("<diff><diff-added><cib><status>{down}{marked}{up}</status></cib></diff-added></diff>");
    let deeper = Document::parse(&patch, Limits { depth: 1000, ..Limits::default() }).expect("a document");
    assert!(matches!(document.apply(&deeper, false), Err(PatchError::Failed(_))));
}

#[test]
fn only_the_differences_of_a_replacement_are_changes() {
    for (id, new, path) in [
        (
            "a",
            "<primitive id=\"a\" class=\"lsb\" type=\"Dummy\"/>",
            "/cib/configuration/resources/primitive[@id=&apos;a&apos;]",
        ),
        ("b", "<group id=\"g\"/>", "/cib/configuration/resources/primitive[@id=&apos;b&apos;]"),
    ] {
        let (before, mut document) = (parse(CIB), parse(CIB));
        document.track();
        let replacement = parse(new);
        let node = find(&document, id);
        document.replace(node, &replacement, replacement.root());
        let patchset = text(&document.patchset((&before, before.root())).expect("a change").diff);
        assert!(patchset.contains(path), "{patchset}");
        let expected = text(&document);
        document.revert();
        assert_eq!(text(&document), CIB);
        assert_eq!(
            document.apply(&parse(&patchset), true).map(|()| text(&document)),
            Err(PatchError::Older {
                source_version: core_xml::Version { admin_epoch: 0, epoch: 7, num_updates: 3 },
                target: core_xml::Version { admin_epoch: 0, epoch: 7, num_updates: 3 },
                local: core_xml::Version { admin_epoch: 0, epoch: 7, num_updates: 3 },
            })
        );
        assert_eq!(document.apply(&parse(&patchset), false), Ok(()));
        assert_eq!(text(&document), expected);
    }
}

#[test]
fn a_replaced_root_can_be_reverted() {
    let mut document = parse(CIB);
    document.track();
    let primitive = find(&document, "a");
    document.set_attribute(primitive, "class", "lsb");
    let other = parse("<cib epoch=\"8\"><status/></cib>");
    document.replace(document.root(), &other, other.root());
    assert_eq!(text(&document), "<cib epoch=\"8\"><status/></cib>");
    document.revert();
    assert_eq!(text(&document), CIB);
    document.track();
    document.replace(document.root(), &other, other.root());
    document.accept_changes();
    assert_eq!(text(&document), "<cib epoch=\"8\"><status/></cib>");
}

#[test]
fn moves_to_invalid_positions_are_refused() {
    let start = "<cib admin_epoch=\"0\" epoch=\"1\" num_updates=\"0\"><a id=\"1\"/><a id=\"2\"/></cib>";
    let patch = |position: &str| {
        parse(&format!("<diff format='2'><change operation='move' path=\"/cib/a[@id='1']\" {position}/></diff>"))
    };
    for (position, moved) in [("position='0'", Some("12")), ("position='1'", Some("21")), ("", Some("12"))] {
        let mut document = parse(start);
        document.apply(&patch(position), false).expect("a valid position");
        let ids: String = document.elements(document.root()).filter_map(|element| document.id(element)).collect();
        assert_eq!(Some(ids.as_str()), moved, "{position}");
    }
    for position in ["position='2'", "position='-1'", "position='99999999'"] {
        let mut document = parse(start);
        let outcome = document.apply(&patch(position), false);
        assert!(matches!(outcome, Err(PatchError::Failed(_))), "{position}: {outcome:?}");
        assert_eq!(text(&document), start);
    }
}

#[test]
fn new_elements_without_attributes_are_no_change() {
    let mut document = parse(CIB);
    document.track();
    let configuration = document.child(document.root(), Some("configuration")).expect("a configuration");
    let tags = document.append_element(configuration, "tags");
    document.append_uncounted_copy(configuration, &parse("<alerts><a/></alerts>"), parse("<alerts/>").root());
    assert!(!document.is_dirty() && !document.configuration_changed());
    assert!(document.patchset((&parse(CIB), parse(CIB).root())).is_none());
    document.append_element_with(tags, "tag", [("id", "t")]);
    assert!(document.is_dirty() && document.configuration_changed());
    let patchset = document.patchset((&parse(CIB), parse(CIB).root())).expect("a change").diff;
    assert_eq!(text(&patchset).matches("operation=\"create\"").count(), 2, "the patchset contains all new elements");
    document.revert();
    assert_eq!(text(&document), CIB);
}

#[test]
fn text_is_stripped_also_if_it_has_come_back_or_was_added_later() {
    let mut document = parse("<a>old<b/></a>");
    let root = document.root();
    document.track();
    document.strip_text(root);
    document.revert();
    for _ in 0..2 {
        assert_eq!(document.children(root).count(), 2);
        document.strip_text(root);
        assert_eq!(document.children(root).count(), 1);
        document.append_text(root, "new");
    }
}

#[test]
fn a_format_1_deletion_keeps_the_order_of_the_version_attributes() {
    let text = "<cib epoch='1' num_updates='1' admin_epoch='0'><configuration><group id='shop'/></configuration></cib>";
    let mut old = Document::parse(text, Limits::default()).unwrap();
    let mut new = old.clone();
    new.track();
    new.remove(new.with_id("shop")[0]);

    let patchset = new.patchset_v1(&old, "3.0.0").unwrap();
    old.apply(&patchset.diff, false).unwrap();
    assert!(old.with_id("shop").is_empty());
}

#[test]
fn only_the_attributes_of_the_root_may_differ_in_the_same_content() {
    let has_same_content = |from, to| {
        let other = parse(&CIB.replace(from, to));
        parse(CIB).has_content_of(&other, other.root())
    };
    assert!(has_same_content("epoch=\"7\"", "epoch=\"8\""));

    for (from, to) in [
        ("Dummy", "Stateful"),
        ("<!--one-->", "<!--two-->"),
        ("<nodes/><resources>", "<resources><nodes/>"),
        ("</status>", "</status><more/>"),
        ("<node_state id=\"1\"/>", ""),
        ("id=\"b\" class=\"ocf\"", "class=\"ocf\" id=\"b\""),
    ] {
        assert!(!has_same_content(from, to), "{to}");
    }
}

#[test]
fn replacing_the_attributes_of_the_root_has_the_patchset_of_a_replacement() {
    let old = parse(CIB);
    for new in
        ["epoch=\"7\"", "epoch=\"8\"", "a=\"b\" epoch=\"7\"", ""].map(|to| parse(&CIB.replace("epoch=\"7\"", to)))
    {
        let result_of = |change: &dyn Fn(&mut Document)| {
            let mut cib = old.clone();
            cib.track();
            change(&mut cib);
            (text(&cib), cib.patchset((&old, old.root())).map(|patchset| text(&patchset.diff)))
        };
        let expected = result_of(&|cib| {
            cib.replace(cib.root(), &new, new.root());
        });
        assert_eq!(result_of(&|cib| cib.replace_root_attributes(&new, new.root())), expected);
    }
}

#[test]
fn only_changes_within_the_ignored_element_are_ignored() {
    let mut cib = parse(CIB);
    let status = cib.child(cib.root(), Some("status")).unwrap();
    cib.track();
    cib.remove(find(&cib, "1"));
    cib.append_element_with(status, "node_state", [("id", "2")]);
    assert_eq!((cib.changed_values(Some(status)), cib.changed_values(None)), (Some(Vec::new()), None));

    cib.set_attribute(status, "new", "value");
    assert_eq!(cib.changed_values(Some(status)), None);
}
