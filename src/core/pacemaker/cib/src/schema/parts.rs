//! Determines from a schema which parts of a CIB are independent. After a change, independent parts that did not change need no
//! validation.
//!
//! This only works for schemas with the same structure as pacemaker's. Other schemas have no independent parts.

use crate::schema::{
    grammars::{Grammars, file},
    values::Values,
};
use core_xml::{Attribute, ChildSelection, Document, Element, Excerpt};
use std::{
    collections::{BTreeMap, BTreeSet, HashSet},
    sync::OnceLock,
};

/// Maximum depth of references between patterns.
const DEPTH_MAX: usize = 16;

/// Maximum length of a chain of references between parts.
const REFERENCES_MAX: usize = 8;

/// Path of the element that contains a CIB's lists.
const CONFIGURATION: &str = "cib/configuration";

/// The independent parts of a schema.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Parts {
    /// What must be validated of an element's children, by its path (`cib/status`). In lists whose items are valid independently
    /// of each other, only changed items are validated. Nothing is validated if everything is valid.
    selections: BTreeMap<String, ChildSelection>,
    /// Attributes whose values must be unique.
    ids: BTreeSet<String>,
    /// Attributes that refer to the value of such an attribute.
    references: BTreeSet<String>,
    /// The schema's name.
    schema: String,
    /// Rules for the values of attributes. They are read for the first change, so that a query does not wait for them.
    values: OnceLock<Values>,
}

impl Parts {
    /// Reads the parts of a schema. Returns `None` if they cannot be determined.
    pub(crate) fn of(schema: &str, source: &dyn Fn(&str) -> Option<String>) -> Option<Parts> {
        let grammars = Grammars::load(file(schema), source)?;
        let (ids, references) = (grammars.attributes_of_type("ID")?, grammars.attributes_of_type("IDREF")?);
        if !grammars.attributes_of_type("IDREFS")?.is_empty() {
            return None;
        }
        let start = grammars.start(&grammars.first)?;
        let cib = only_named(grammars.elements(start)?, "cib")?;
        let of_cib = grammars.elements(cib)?;
        let configuration = only_named(of_cib.clone(), "configuration")?;
        let containers = ["cib", CONFIGURATION].map(|path| (path.to_owned(), ChildSelection::Within));
        let mut selections = BTreeMap::from(containers);
        for (holder, elements) in [("cib", of_cib), (CONFIGURATION, grammars.elements(configuration)?)] {
            for (name, pattern) in &elements {
                if elements.iter().filter(|(other, _)| other == name).count() > 1 {
                    continue;
                }
                let Some(content) = grammars.content(*pattern) else { continue };
                let path = format!("{holder}/{name}");
                if grammars.is_anything(content) {
                    selections.insert(path, ChildSelection::Nothing);
                } else if grammars.name(content) == Some("zeroOrMore") {
                    selections.insert(path, ChildSelection::Changed);
                }
            }
        }
        // otherwise, changes of the status, which are never validated, would have to be
        let is_status_free = selections.get("cib/status") == Some(&ChildSelection::Nothing);
        is_status_free.then(|| Parts {
            selections,
            ids,
            references,
            schema: schema.to_owned(),
            values: OnceLock::new(),
        })
    }

    /// Returns whether only the status changed, and values that are always valid. The CIB is then still valid without
    /// validation. `source` is as for [`Parts::of`].
    pub(crate) fn only_allowed_values_changed(&self, cib: &Document, source: &dyn Fn(&str) -> Option<String>) -> bool {
        let values = || self.values.get_or_init(|| Values::of(&self.schema, source));
        let changed = cib.changed_values(cib.child(cib.root(), Some("status")));
        changed.is_some_and(|changed| {
            changed.into_iter().all(|(node, attribute)| values().is_always_valid(cib, node, attribute))
        })
    }

    /// Returns what must be validated of an element's children. `path` leads to it from the root.
    fn selection_at(&self, path: &[&str]) -> ChildSelection {
        self.selections.get(&path.join("/")).copied().unwrap_or(ChildSelection::Everything)
    }

    /// Returns a part of a CIB that is valid only if the CIB is after the tracked changes. Returns `None` if the whole
    /// CIB must be validated.
    pub(crate) fn excerpt(&self, cib: &Document) -> Option<Document> {
        let mut included = HashSet::new();
        for _ in 0..REFERENCES_MAX {
            let excerpt = cib.excerpt(|path| self.selection_at(path), &included)?;
            let referenced = self.find_references(cib, &excerpt)?;
            if referenced.is_empty() {
                return Some(excerpt.document);
            }
            included.extend(referenced);
        }
        None
    }

    /// Returns omitted elements that refer to a changed element, or that an included element refers to. The validator must check
    /// these references. Returns `None` if an omitted element has the same id as a new one.
    ///
    /// The type of an attribute depends on its parent elements and not on other values. An id therefore remains an id.
    fn find_references(&self, cib: &Document, excerpt: &Excerpt<'_>) -> Option<Vec<Element>> {
        let new: HashSet<&str> = values_named(excerpt.changed(), &self.ids).collect();
        let former: HashSet<&str> = values_named(excerpt.former(), &self.ids).collect();
        let all = || excerpt.document.attributes_within(excerpt.document.root());
        let included_ids: HashSet<&str> = values_named(all(), &self.ids).collect();
        let missing: HashSet<&str> =
            values_named(all(), &self.references).filter(|reference| !included_ids.contains(reference)).collect();
        let mut referenced = Vec::new();
        if new.is_empty() && former.is_empty() && missing.is_empty() {
            return Some(referenced);
        }
        for top in &excerpt.left_out {
            let (mut names, mut named) = (false, false);
            for attribute in cib.attributes_within(*top) {
                let (is_id, value) = (self.ids.contains(attribute.name()), attribute.value());
                if is_id && new.contains(value) {
                    return None;
                }
                named |= is_id && missing.contains(value);
                names |= self.references.contains(attribute.name()) && former.contains(value);
            }
            if names || named {
                referenced.push(*top);
            }
        }
        Some(referenced)
    }
}

/// Returns the values of attributes with these names.
fn values_named<'a>(
    attributes: impl Iterator<Item = Attribute<'a>>,
    names: &BTreeSet<String>,
) -> impl Iterator<Item = &'a str> {
    attributes.filter(|attribute| names.contains(attribute.name())).map(Attribute::value)
}

/// A pattern of a grammar.
#[derive(Clone, Copy, Debug)]
struct Pattern<'a> {
    grammar: &'a str,
    node: Element,
}

/// Returns the pattern with this name, or `None` if there is none or more than one.
fn only_named<'a>(elements: Vec<(String, Pattern<'a>)>, name: &str) -> Option<Pattern<'a>> {
    let mut found = elements.into_iter().filter(|(other, _)| other == name).map(|(_, pattern)| pattern);
    found.next().filter(|_| found.next().is_none())
}

/// Returns whether a definition adds only a choice that can never match.
fn never_matches(document: &Document, definition: Element) -> bool {
    let mut patterns = document.elements(definition).map(|pattern| document.name(pattern));
    document.attribute(definition, "combine") == Some("choice")
        && patterns.next() == Some(Some("notAllowed"))
        && patterns.next().is_none()
}

impl Grammars {
    /// Returns the parsed file that contains a pattern.
    fn document(&self, pattern: Pattern<'_>) -> Option<&Document> {
        self.files.get(pattern.grammar)
    }

    /// Returns the RELAX NG element of a pattern, such as `zeroOrMore`. This is not its attribute `name`.
    fn name(&self, pattern: Pattern<'_>) -> Option<&str> {
        self.document(pattern)?.name(pattern.node)
    }

    /// Returns the start pattern of a file.
    fn start<'a>(&self, grammar: &'a str) -> Option<Pattern<'a>> {
        self.only_definition(grammar, "start", None)
    }

    /// Returns the only `start` or `define` (`kind`) with a name in a file. Returns `None` if there is none, more than
    /// one, or only one in an included file.
    fn only_definition<'a>(&self, grammar: &'a str, kind: &str, name: Option<&str>) -> Option<Pattern<'a>> {
        let mut found = self.definitions(grammar, kind, name, 0)?;
        let one = found.pop().filter(|_| found.is_empty())?;
        one.map(|node| Pattern { grammar, node })
    }

    /// Returns all definitions of a name in a file, with a `None` for each one in an included file. Returns `None` if a
    /// file is missing or includes are nested too deeply.
    fn definitions(&self, file: &str, kind: &str, name: Option<&str>, depth: usize) -> Option<Vec<Option<Element>>> {
        let document = self.files.get(file).filter(|_| depth < DEPTH_MAX)?;
        let is_match = |node: &Element| document.name(*node) == Some(kind) && document.attribute(*node, "name") == name;
        let mut found: Vec<Option<Element>> = document.elements(document.root()).filter(is_match).map(Some).collect();
        for include in document.elements(document.root()).filter(|node| document.name(*node) == Some("include")) {
            let instead: Vec<Option<Element>> = document.elements(include).filter(is_match).map(Some).collect();
            if instead.is_empty() {
                let included = self.definitions(document.attribute(include, "href")?, kind, name, depth + 1)?;
                found.extend(included.iter().map(|_| None));
            }
            found.extend(instead);
        }
        found.retain(|node| node.is_none_or(|node| !never_matches(document, node)));
        Some(found)
    }

    /// Returns the patterns directly inside a pattern, without following references. Returns `None` for an unknown
    /// file.
    fn children<'a>(&self, pattern: Pattern<'a>) -> Option<Vec<Pattern<'a>>> {
        let document = self.document(pattern)?;
        Some(document.elements(pattern.node).map(|node| Pattern { node, ..pattern }).collect())
    }

    /// Returns the pattern that a `ref` or `externalRef` refers to. Returns `None` for other patterns, and if there is
    /// no single definition.
    fn resolve_reference<'a>(&'a self, pattern: Pattern<'a>) -> Option<Pattern<'a>> {
        let document = self.document(pattern)?;
        match document.name(pattern.node)? {
            "ref" => self.only_definition(pattern.grammar, "define", document.attribute(pattern.node, "name")),
            "externalRef" => {
                let (grammar, _) = self.files.get_key_value(document.attribute(pattern.node, "href")?)?;
                self.start(grammar)
            }
            _ => None,
        }
    }

    /// Returns the names and patterns of the elements in a pattern, without their content. Returns `None` if one has no
    /// fixed name, or for patterns that are unsupported or nested too deeply.
    fn elements<'a>(&'a self, from: Pattern<'a>) -> Option<Vec<(String, Pattern<'a>)>> {
        let mut found = Vec::new();
        let mut pending = vec![(from, 0)];
        while let Some((pattern, depth)) = pending.pop() {
            if depth > DEPTH_MAX {
                return None;
            }
            for child in self.children(pattern)? {
                match self.name(child)? {
                    "element" => {
                        let name = self.document(child)?.attribute(child.node, "name")?;
                        found.push((name.to_owned(), child));
                    }
                    "attribute" | "text" | "empty" | "notAllowed" => {}
                    "ref" | "externalRef" => pending.push((self.resolve_reference(child)?, depth + 1)),
                    "interleave" | "group" | "optional" | "choice" | "zeroOrMore" | "oneOrMore" => {
                        pending.push((child, depth + 1));
                    }
                    _ => return None,
                }
            }
        }
        Some(found)
    }

    /// Returns the single pattern for an element's attributes and children, following references. Returns `None` if
    /// there is not exactly one.
    fn content<'a>(&'a self, element: Pattern<'a>) -> Option<Pattern<'a>> {
        let mut holder = element;
        for _ in 0..DEPTH_MAX {
            let [content] = self.children(holder)?[..] else { return None };
            match self.resolve_reference(content) {
                Some(referred) => holder = referred,
                None => return Some(content),
            }
        }
        None
    }

    /// Returns whether a pattern allows everything: any attributes, any text, and any elements with the same pattern.
    fn is_anything(&self, pattern: Pattern<'_>) -> bool {
        self.has_anything_shape(pattern).unwrap_or(false)
    }

    /// Checks a pattern for the exact shape of pacemaker's recursive definition for any content. Returns `None` if a
    /// part of the shape is missing.
    fn has_anything_shape(&self, pattern: Pattern<'_>) -> Option<bool> {
        let document = self.document(pattern)?;
        let shape =
            |node: Element| -> Vec<&str> { document.elements(node).filter_map(|child| document.name(child)).collect() };
        let define = document.parent(pattern.node)?;
        let choice = document.child(pattern.node, None)?;
        if document.name(pattern.node) != Some("zeroOrMore")
            || document.name(define) != Some("define")
            || shape(pattern.node) != ["choice"]
            || shape(choice) != ["attribute", "element", "text"]
        {
            return Some(false);
        }
        let attribute = document.child(choice, Some("attribute"))?;
        let element = document.child(choice, Some("element"))?;
        let any = |node| document.child(node, Some("anyName")).is_some_and(|any| shape(any).is_empty());
        let recursion = document.child(element, Some("ref"))?;
        Some(
            shape(attribute) == ["anyName", "text"]
                && shape(element) == ["anyName", "ref"]
                && any(attribute)
                && any(element)
                && document.attribute(recursion, "name") == document.attribute(define, "name"),
        )
    }

    /// Returns the names of the attributes with a datatype such as `ID`. Returns `None` if the type is used anywhere
    /// but directly in an attribute with a fixed name.
    fn attributes_of_type(&self, kind: &str) -> Option<BTreeSet<String>> {
        let mut names = BTreeSet::new();
        for document in self.files.values() {
            for node in document.walk(document.root()).nodes() {
                if document.name(node) != Some("data") || document.attribute(node, "type") != Some(kind) {
                    continue;
                }
                let attribute = document.parent(node).filter(|parent| document.name(*parent) == Some("attribute"))?;
                names.insert(document.attribute(attribute, "name")?.trim().to_owned());
            }
        }
        Some(names)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use core_xml::Limits;

    const TOP: &str = r#"<grammar><start><element name="cib"><externalRef href="attributes.rng"/><element name="configuration">
        <interleave><externalRef href="lists.rng"/><element name="one"><optional><element name="x"/></optional></element>
        <choice><element name="two"><zeroOrMore><element name="x"/></zeroOrMore></element>
        <element name="two"><text/></element></choice></interleave></element>
        <element name="status"><externalRef href="any.rng"/></element></element></start></grammar>"#;
    const ATTRIBUTES: &str = r#"<grammar><start><attribute name="epoch"/></start></grammar>"#;
    const LISTS: &str = r#"<grammar><start><ref name="lists"/></start>
        <include href="rules.rng"><start combine="choice"><notAllowed/></start></include>
        <define name="lists"><interleave><element name="resources"><zeroOrMore><choice><ref name="x"/></choice></zeroOrMore>
        </element><element name="nodes"><attribute name="a"/><zeroOrMore><ref name="x"/></zeroOrMore></element></interleave></define>
        <define name="x"><element name="x"><attribute name="id"><data type="ID"/></attribute></element></define></grammar>"#;
    const RULES: &str = r#"<grammar><start><element name="rule"><attribute name="key"><data type="ID"/></attribute></element></start></grammar>"#;
    const ANY: &str = r#"<grammar><start><ref name="s"/></start><define name="s"><zeroOrMore><choice>
        <attribute><anyName/><text/></attribute><element><anyName/><ref name="s"/></element><text/></choice></zeroOrMore></define></grammar>"#;

    /// Returns the parts of the test schema after a change of one file.
    fn parts(change: (&str, &str, &str)) -> Option<Parts> {
        Parts::of("top", &|file| {
            let text = match file {
                "top.rng" => TOP,
                "attributes.rng" => ATTRIBUTES,
                "lists.rng" => LISTS,
                "rules.rng" => RULES,
                "any.rng" => ANY,
                _ => return None,
            };
            Some(if file == change.0 { text.replace(change.1, change.2) } else { text.to_owned() })
        })
    }

    #[test]
    fn only_lists_of_independent_items_are_parts() {
        let parts = parts(("", "", "")).expect("parts");
        let of_configuration = |name| parts.selection_at(&["cib", "configuration", name]);
        assert_eq!(of_configuration("resources"), ChildSelection::Changed);
        // it contains more than items, is not a list, or has several definitions
        assert_eq!(["nodes", "one", "two"].map(of_configuration), [ChildSelection::Everything; 3]);
        assert_eq!(parts.selection_at(&["cib", "status"]), ChildSelection::Nothing);
        assert_eq!(parts.selection_at(&["cib", "configuration", "resources", "x"]), ChildSelection::Everything);
        assert!(["id", "key"].iter().eq(&parts.ids));
    }

    #[test]
    fn schemas_with_another_structure_have_no_parts() {
        let changes = [
            ("any.rng", "<anyName/><text/>", "<anyName><except><name>x</name></except></anyName><text/>"),
            ("any.rng", "<ref name=\"s\"/></element>", "<ref name=\"t\"/></element>"),
            ("lists.rng", "<start><ref name=\"lists\"/></start>", "<start><ref name=\"gone\"/></start>"),
            ("lists.rng", "<notAllowed/>", "<ref name=\"x\"/>"),
            ("lists.rng", "\"rules.rng\"", "\"gone.rng\""),
            ("top.rng", "<element name=\"one\">", "<element><anyName/>"),
            ("rules.rng", "<data type=\"ID\"/>", "<choice><data type=\"ID\"/></choice>"),
            ("any.rng", "</define>", ""),
        ];
        for change in changes {
            assert_eq!(parts(change), None, "{change:?}");
        }
    }

    const CIB: &str = r#"<cib epoch="1"><configuration><crm_config><cluster_property_set id="s"><nvpair id="i" name="a" value="a"/>
        </cluster_property_set></crm_config></configuration></cib>"#;

    #[test]
    #[ignore = "needs root or upstream"]
    fn all_pacemaker_schemas_have_parts() {
        let folder = std::path::Path::new("/usr/share/pacemaker");
        let source = |file: &str| std::fs::read_to_string(folder.join(file)).ok();
        for schema in ["pacemaker-1.2", "pacemaker-2.10", "pacemaker-3.0", "pacemaker-3.9"] {
            let parts = Parts::of(schema, &source).unwrap_or_else(|| panic!("{schema} has no parts"));
            for list in ["crm_config", "nodes", "resources", "constraints"] {
                assert_eq!(
                    parts.selection_at(&["cib", "configuration", list]),
                    ChildSelection::Changed,
                    "{schema}: {list}"
                );
            }
            assert_eq!(parts.selection_at(&["cib", "status"]), ChildSelection::Nothing, "{schema}");
            let mut cib = Document::parse(CIB, Limits::default()).expect("XML");
            let (root, pair) = (cib.root(), cib.walk(cib.root()).nodes().nth(4).expect("an element"));
            cib.track();
            cib.set_attribute(root, "epoch", "2");
            cib.set_attribute(pair, "value", "b");
            assert!(parts.only_allowed_values_changed(&cib, &source), "{schema}");
            cib.set_attribute(pair, "id", "new");
            assert!(!parts.only_allowed_values_changed(&cib, &source), "{schema}");
        }
    }
}
