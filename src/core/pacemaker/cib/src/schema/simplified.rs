//! Combines the files of a schema into one grammar that contains each file only once.
//!
//! libxml2 reads and compiles a file again for each `externalRef` to it, even in files that are referred to repeatedly. For
//! pacemaker's name-value pairs and rules, this happens about twenty times. Here each file becomes a definition in the outermost
//! grammar, which all patterns can refer to (RELAX NG 1.0, 4.6 and 4.7, but by name). The schema accepts the same documents.
//! Schemas with another structure than pacemaker's are not changed.

use crate::schema::grammars::{Grammars, file};
use core_xml::{Document, Element, Kind};
use quick_xml::{
    Writer,
    events::{BytesEnd, BytesStart, BytesText, Event},
};
use std::collections::{BTreeSet, HashSet};

/// Namespace declaration of schema files.
const NAMESPACE: (&str, &str) = ("xmlns", "http://relaxng.org/ns/structure/1.0");

/// Attributes with a meaning in schemas. All others are annotations.
const ATTRIBUTES: [&str; 6] = ["name", "combine", "href", "type", "datatypeLibrary", "ns"];

/// Returns the text of one grammar that combines all files of a schema. Returns `None` if a file is missing, files
/// refer to each other in a cycle, or their structure is unsupported.
pub fn simplified(schema: &str, source: &dyn Fn(&str) -> Option<String>) -> Option<String> {
    simplified_for(&|_| true, schema, source)
}

/// Does the same as [`simplified`] for documents whose elements all have names that are `used`. The grammar does not describe the
/// content of other elements, which is most of it for a small CIB.
pub fn simplified_for(
    used: &dyn Fn(&str) -> bool,
    schema: &str,
    source: &dyn Fn(&str) -> Option<String>,
) -> Option<String> {
    let plain = |file: &str| source(file).filter(|text| is_in_one_namespace(text));
    let grammars = Grammars::load(file(schema), &plain)?;
    let mut simplifier = Simplifier {
        external: external_files(&grammars),
        grammars: &grammars,
        used,
        writer: Writer::new(Vec::new()),
        has_inner: false,
    };
    let has_no_cycle = grammars.files.keys().all(|file| !is_in_cycle(&grammars, file));
    simplifier.write_all().filter(|()| has_no_cycle)?;
    String::from_utf8(simplifier.writer.into_inner()).ok()
}

/// Returns whether a text only uses RELAX NG's namespace, except for annotations in attributes with other names.
fn is_in_one_namespace(text: &str) -> bool {
    let (name, value) = NAMESPACE;
    // The search for one character is several times as fast as that for a word.
    let declared: Vec<&str> = text.match_indices('x').filter_map(|(at, _)| text[at..].strip_prefix(name)).collect();
    let mut prefixes = declared.iter().filter_map(|rest| rest.strip_prefix(':')?.split('=').next());
    let is_own = |prefix| ATTRIBUTES.iter().any(|own| text.contains(&format!("{prefix}:{own}")));
    declared.iter().filter(|rest| rest.starts_with('=')).count() == 1
        && text.contains(&format!("{name}=\"{value}\""))
        && prefixes.all(|prefix| !text.contains(&format!("<{prefix}:")) && !is_own(prefix))
}

/// Returns the files that `externalRef` refers to.
fn external_files(grammars: &Grammars) -> BTreeSet<&str> {
    let references = grammars.files.values().flat_map(|document| hrefs(document, |kind| kind == "externalRef"));
    references.collect()
}

/// Returns the `href` of all elements whose name `is_match` accepts.
fn hrefs(document: &Document, is_match: impl Fn(&str) -> bool) -> impl Iterator<Item = &str> {
    let nodes = document.walk(document.root()).nodes();
    let matching = nodes.filter(move |node| document.name(*node).is_some_and(&is_match));
    matching.filter_map(|node| document.attribute(node, "href"))
}

/// Returns whether a file refers to itself through other files.
fn is_in_cycle(grammars: &Grammars, file: &str) -> bool {
    let mut seen = HashSet::new();
    let mut pending = vec![file];
    while let Some(referred) = pending.pop().and_then(|name| grammars.references.get(name)) {
        pending.extend(referred.iter().map(String::as_str).filter(|name| seen.insert(*name)));
    }
    seen.contains(file)
}

/// A definition in a grammar: its kind of element and its name.
type Definition<'a> = (&'a str, Option<&'a str>);

/// The position of a pattern.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Scope {
    /// In the outermost grammar, which contains the definitions of the files.
    First,
    /// In an inner grammar. The one around it has definitions or references.
    Within,
}

struct Simplifier<'a> {
    grammars: &'a Grammars,
    used: &'a dyn Fn(&str) -> bool,
    external: BTreeSet<&'a str>,
    writer: Writer<Vec<u8>>,
    /// Whether the current grammar contains others.
    has_inner: bool,
}

impl<'a> Simplifier<'a> {
    /// Writes the outermost grammar: the main file, and a definition for each file that an `externalRef` names. Returns
    /// `None` if the structure is unsupported.
    fn write_all(&mut self) -> Option<()> {
        let (first, document) = self.grammars.files.get_key_value(&self.grammars.first)?;
        let own = schema_attributes(document, document.root());
        if !is_grammar(document, document.root()) {
            return None;
        }
        self.write_start("grammar", std::iter::once(NAMESPACE).chain(own))?;
        self.write_components(first, document.root(), Scope::First, &HashSet::new())?;
        for file in self.external.clone() {
            self.write_start("define", [("name", &*definition_name(file))])?;
            let document = self.grammars.files.get(file)?;
            self.write_grammar(file, document.root())?;
            self.write_end("define")?;
        }
        self.write_end("grammar")
    }

    /// Writes an inner grammar.
    fn write_grammar(&mut self, file: &'a str, node: Element) -> Option<()> {
        let document = self.grammars.files.get(file)?;
        if !is_grammar(document, node) {
            return None;
        }
        self.has_inner = false;
        self.write_start("grammar", schema_attributes(document, node))?;
        self.write_components(file, node, Scope::Within, &HashSet::new())?;
        if self.has_inner {
            // the grammars in it can only refer to definitions in this one
            for file in self.external.clone() {
                self.write_start("define", [("name", &*definition_name(file))])?;
                self.write_reference("parentRef", file)?;
                self.write_end("define")?;
            }
        }
        self.has_inner = true;
        self.write_end("grammar")
    }

    /// Writes the components of a grammar, without the definitions that the including file overrides.
    fn write_components(
        &mut self,
        file: &'a str,
        holder: Element,
        scope: Scope,
        overridden: &HashSet<Definition<'a>>,
    ) -> Option<()> {
        let document = self.grammars.files.get(file)?;
        for node in document.elements(holder) {
            match document.name(node)? {
                "start" | "define" if overridden.contains(&definition_of(document, node)?) => {}
                "start" | "define" => self.write_pattern(file, node, scope)?,
                "include" => self.write_include(file, node, scope, overridden)?,
                _ => return None,
            }
        }
        Some(())
    }

    /// Writes the included file in a `div` in place of an `include`, and then the definitions that override its own.
    /// Returns `None` if the file is no grammar or lacks an overridden definition.
    fn write_include(
        &mut self,
        file: &'a str,
        node: Element,
        scope: Scope,
        overridden: &HashSet<Definition<'a>>,
    ) -> Option<()> {
        let document = self.grammars.files.get(file)?;
        let (included, other) = self.grammars.files.get_key_value(document.attribute(node, "href")?)?;
        let root = other.root();
        let overriding: HashSet<_> =
            document.elements(node).map(|node| definition_of(document, node)).collect::<Option<_>>()?;
        let existing: HashSet<_> = other.elements(root).filter_map(|node| definition_of(other, node)).collect();
        if !is_grammar(other, root) || !overriding.is_subset(&existing) {
            return None;
        }
        self.write_start("div", schema_attributes(other, root))?;
        self.write_components(included, root, scope, &overridden.union(&overriding).copied().collect())?;
        self.write_end("div")?;
        self.write_components(file, node, scope, overridden)
    }

    /// Writes a node of a definition with its descendants. Replaces each `externalRef` by a reference to the file's
    /// definition, and drops comments.
    fn write_pattern(&mut self, file: &'a str, node: Element, scope: Scope) -> Option<()> {
        let document = self.grammars.files.get(file)?;
        match document.kind(node) {
            Kind::Element("externalRef") => {
                let (Some(file), 1) = (document.attribute(node, "href"), schema_attributes(document, node).count())
                else {
                    return None;
                };
                self.write_reference(if scope == Scope::First { "ref" } else { "parentRef" }, file)
            }
            Kind::Element("grammar") => self.write_grammar(file, node),
            Kind::Element(name) => {
                self.write_start(name, schema_attributes(document, node))?;
                if name == "element" && document.attribute(node, "name").is_some_and(|own| !(self.used)(own.trim())) {
                    self.write(Event::Empty(BytesStart::new("empty")))?;
                } else {
                    document.children(node).try_for_each(|child| self.write_pattern(file, child, scope))?;
                }
                self.write_end(name)
            }
            Kind::Text(text) | Kind::Cdata(text) => self.write(Event::Text(BytesText::new(text))),
            Kind::Comment(_) => Some(()),
        }
    }

    /// Writes a reference to the definition of a file.
    fn write_reference(&mut self, kind: &str, file: &str) -> Option<()> {
        self.write_start(kind, [("name", &*definition_name(file))])?;
        self.write_end(kind)
    }

    /// Writes a start tag.
    fn write_start<'b>(&mut self, name: &str, attributes: impl IntoIterator<Item = (&'b str, &'b str)>) -> Option<()> {
        self.write(Event::Start(BytesStart::new(name).with_attributes(attributes)))
    }

    /// Writes an end tag.
    fn write_end(&mut self, name: &str) -> Option<()> {
        self.write(Event::End(BytesEnd::new(name)))
    }

    /// Appends an event to the output. Returns `None` if the writer fails.
    fn write(&mut self, event: Event<'_>) -> Option<()> {
        self.writer.write_event(event).ok()
    }
}

/// Returns the name of a file's definition.
fn definition_name(file: &str) -> String {
    format!("file.{file}")
}

fn is_grammar(document: &Document, node: Element) -> bool {
    document.name(node) == Some("grammar")
}

/// Returns the definition that an element makes; `None` for other elements.
fn definition_of(document: &Document, node: Element) -> Option<Definition<'_>> {
    let kind = document.name(node).filter(|kind| matches!(*kind, "start" | "define"))?;
    Some((kind, document.attribute(node, "name")))
}

/// Returns the names and values of an element's attributes that have a meaning in RELAX NG ([`ATTRIBUTES`]).
fn schema_attributes(document: &Document, node: Element) -> impl Iterator<Item = (&str, &str)> {
    let own = document.attributes(node).filter(|attribute| ATTRIBUTES.contains(&attribute.name()));
    own.map(|attribute| (attribute.name(), attribute.value()))
}

#[cfg(test)]
mod tests {
    use super::*;

    const TOP: &str =
        r#"<start><element name="a"><externalRef href="b.rng"/><externalRef href="c.rng"/></element></start>"#;
    const B: &str = r#"<start><ref name="x"/><externalRef href="c.rng"/><grammar><include href="d.rng"><define name="y"><parentRef name="x"/></define>
        </include></grammar></start><define name="x"><value>1 &lt; 2</value></define>"#;
    const C: &str = r#"<start><attribute name="c" p:default="1"/></start>"#;
    const D: &str = r#"<start><ref name="y"/><externalRef href="c.rng"/></start><define name="y"><empty/></define>"#;
    const DECLARED: &str =
        r#"<grammar xmlns="http://relaxng.org/ns/structure/1.0" xmlns:p="p" datatypeLibrary="d">..</grammar>"#;

    /// Returns the result for the test schema after a change of one file.
    fn simplified_with(change: (&str, &str, &str)) -> Option<String> {
        simplified("top", &|file| {
            let content = match file {
                "top.rng" => TOP,
                "b.rng" => B,
                "c.rng" => C,
                "d.rng" => D,
                _ => return None,
            };
            let text = DECLARED.replace("..", content);
            Some(if file == change.0 { text.replace(change.1, change.2) } else { text })
        })
    }

    #[test]
    fn each_file_is_included_once() {
        let text = simplified_with(("", "", "")).expect("a grammar");
        let grammar = r#"<grammar datatypeLibrary="d">"#;
        let expected = [
            r#"<grammar xmlns="http://relaxng.org/ns/structure/1.0" datatypeLibrary="d">"#,
            r#"<start><element name="a"><ref name="file.b.rng"/><ref name="file.c.rng"/></element></start>"#,
            r#"<define name="file.b.rng">"#,
            grammar,
            r#"<start><ref name="x"/><parentRef name="file.c.rng"/>"#,
            r#"<grammar><div datatypeLibrary="d"><start><ref name="y"/><parentRef name="file.c.rng"/></start></div>"#,
            r#"<define name="y"><parentRef name="x"/></define></grammar></start>"#,
            r#"<define name="x"><value>1 &lt; 2</value></define>"#,
            r#"<define name="file.b.rng"><parentRef name="file.b.rng"/></define>"#,
            r#"<define name="file.c.rng"><parentRef name="file.c.rng"/></define></grammar></define>"#,
            r#"<define name="file.c.rng">"#,
            grammar,
            r#"<start><attribute name="c"/></start></grammar></define></grammar>"#,
        ];
        let short = ["ref", "parentRef", "attribute"]
            .iter()
            .fold(text, |text, name| text.replace(&format!("></{name}>"), "/>"));
        assert_eq!(short, expected.concat());
    }

    #[test]
    fn schemas_with_another_structure_are_not_changed() {
        let changes = [
            ("c.rng", "<start>", "<start><externalRef href=\"b.rng\"/>"),
            ("top.rng", "<start>", "<start><externalRef href=\"top.rng\"/>"),
            ("top.rng", "b.rng", "../b.rng"),
            ("top.rng", "b.rng", "gone.rng"),
            ("top.rng", "href=\"b.rng\"", "href=\"b.rng\" ns=\"\""),
            ("top.rng", "<start>", "<div/><start>"),
            ("d.rng", "name=\"y\"", "name=\"z\""),
            ("d.rng", "<start>", "<p:start/><start>"),
            ("c.rng", "p:default", "p:name"),
            ("c.rng", "xmlns:p=", "xmlns="),
            ("c.rng", "/structure/", "/other/"),
            ("c.rng", "grammar", "element"),
            ("c.rng", "</grammar>", ""),
        ];
        for change in changes {
            assert_eq!(simplified_with(change), None, "{change:?}");
        }
    }
}
