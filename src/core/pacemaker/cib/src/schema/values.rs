//! Finds attributes for which a schema allows any text or any number. Changes of their values cannot make a CIB invalid.
//!
//! They are read from the schema as one grammar ([`simplified`]). This only works for schemas with the same structure as
//! pacemaker's.

use crate::schema::simplified;
use core_xml::{Attribute, Document, Element, Kind, Limits};
use std::collections::{BTreeMap, HashSet};

/// Maximum number of patterns that are followed from one element, and maximum depth of their references.
const PATTERNS_MAX: usize = 4096;
const DEPTH_MAX: usize = 64;

/// The values that an attribute may have.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Content {
    /// Any text.
    Text,
    /// A non-negative number.
    Count,
    /// Other values, which the validator must check.
    Other,
}

/// The rule of a pattern for an attribute.
#[derive(Clone, Debug, PartialEq, Eq)]
struct Rule {
    content: Content,
    /// Values that other attributes of the element must have for the pattern to apply.
    with: Vec<(String, String)>,
}

/// The rules for attributes, by the names of the attribute, its element and the parent element.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Values(BTreeMap<String, Vec<Rule>>);

impl Values {
    /// Reads the rules of a schema. Returns an empty set if they cannot be determined.
    pub(crate) fn of(schema: &str, source: &dyn Fn(&str) -> Option<String>) -> Values {
        let text = simplified(schema, source);
        let grammar = text.and_then(|text| Document::parse(&text, Limits::default()).ok()).map(Grammar);
        grammar.and_then(|grammar| Values::read(&grammar)).unwrap_or_default()
    }

    /// Collects the rules for the attributes of all reachable elements. Returns `None` for an unsupported pattern, or
    /// if an attribute with restricted values cannot be identified by names.
    fn read(grammar: &Grammar) -> Option<Values> {
        let mut values = Values::default();
        let mut known = HashSet::new();
        // patterns with the names of their elements and parent elements; `None` for elements that may have any name
        let mut pending = vec![(grammar.0.root(), Some(""), Some(""))];
        while let Some((holder, element, parent)) = pending.pop() {
            for nested in grammar.children_of(holder)? {
                let own = grammar.0.attribute(nested.pattern, "name").map(str::trim);
                if grammar.is_named(nested.pattern, "element") {
                    let pattern = (nested.pattern, own, element);
                    if known.insert(pattern) {
                        pending.push(pattern);
                    }
                    continue;
                }
                let content = grammar.content(nested.pattern);
                match (parent, element, own) {
                    (Some(parent), Some(element), Some(attribute)) => {
                        // attributes that determine others are left to the validator
                        let is_discriminator = grammar.fixed_value(nested.pattern).is_some();
                        let with = if is_discriminator { Vec::new() } else { grammar.fixed_siblings(&nested) };
                        let rules = values.0.entry(rule_key(parent, element, attribute)).or_default();
                        rules.push(Rule { content, with });
                    }
                    // an attribute without a name may be any attribute
                    _ if content == Content::Text => {}
                    _ => return None,
                }
            }
        }
        Some(values)
    }

    /// Returns whether an attribute's value is known to be valid, provided that attributes with restricted values did
    /// not change. False means that the validator must decide.
    pub(crate) fn is_always_valid(&self, cib: &Document, node: Element, attribute: Attribute<'_>) -> bool {
        let parent = cib.parent(node).and_then(|parent| cib.name(parent)).unwrap_or_default();
        let key = rule_key(parent, cib.name(node).unwrap_or_default(), attribute.name());
        let is_applicable = |rule: &&Rule| {
            rule.with
                .iter()
                .all(|(name, value)| cib.attribute(node, name).is_some_and(|found| normalize_spaces(found) == *value))
        };
        self.0
            .get(&key)
            .is_some_and(|rules| rules.iter().filter(is_applicable).all(|rule| rule.content.allows(attribute)))
    }
}

impl Content {
    /// Returns whether a value is known to be valid. A count must consist of digits and fit into a `u32`.
    fn allows(self, attribute: Attribute<'_>) -> bool {
        let value = attribute.value();
        match self {
            Content::Text => true,
            Content::Count => value.parse::<u32>().is_ok() && value.bytes().all(|byte| byte.is_ascii_digit()),
            Content::Other => false,
        }
    }
}

/// Returns `PARENT/ELEMENT/@ATTRIBUTE`, the key in [`Values`].
fn rule_key(parent: &str, element: &str, attribute: &str) -> String {
    format!("{parent}/{element}/@{attribute}")
}

/// Removes white space at both ends and replaces each inner run by one space, as RELAX NG does for tokens.
fn normalize_spaces(value: &str) -> String {
    value.split_ascii_whitespace().collect::<Vec<_>>().join(" ")
}

/// An element or attribute inside a pattern.
struct NestedPattern {
    pattern: Element,
    /// Patterns around it, outermost first, with definitions in place of references.
    within: Vec<Element>,
}

/// A schema as one grammar, which may contain others.
struct Grammar(Document);

impl Grammar {
    /// Returns whether a node is the RELAX NG element with this name, such as `choice`.
    fn is_named(&self, node: Element, name: &str) -> bool {
        self.0.name(node) == Some(name)
    }

    /// Returns the elements and attributes inside a pattern, without their own content. Follows references. Returns
    /// `None` for an unsupported pattern or if a limit is exceeded.
    fn children_of(&self, from: Element) -> Option<Vec<NestedPattern>> {
        let mut found = Vec::new();
        let start = if self.is_named(from, "grammar") { self.definitions(from, "start", None) } else { vec![from] };
        let mut pending: Vec<Vec<Element>> = start.into_iter().map(|start| vec![start]).collect();
        let mut followed = 0;
        while let Some(within) = pending.pop() {
            followed += 1;
            if within.len() > DEPTH_MAX || followed > PATTERNS_MAX {
                return None;
            }
            let and = |pattern: Element| within.iter().copied().chain([pattern]).collect();
            for child in self.0.elements(*within.last()?) {
                match self.0.name(child)? {
                    "element" | "attribute" => found.push(NestedPattern { pattern: child, within: within.clone() }),
                    "text" | "data" | "value" | "empty" | "notAllowed" | "anyName" => {}
                    "ref" => pending.extend(self.resolve_reference(child, 0)?.into_iter().map(and)),
                    "parentRef" => pending.extend(self.resolve_reference(child, 1)?.into_iter().map(and)),
                    "grammar" => pending.extend(self.definitions(child, "start", None).into_iter().map(and)),
                    "interleave" | "group" | "optional" | "choice" | "zeroOrMore" | "oneOrMore" => {
                        pending.push(and(child));
                    }
                    _ => return None,
                }
            }
        }
        Some(found)
    }

    /// Returns the definitions for a reference, `levels` grammars further out.
    fn resolve_reference(&self, reference: Element, levels: usize) -> Option<Vec<Element>> {
        let around = std::iter::successors(self.0.parent(reference), |node| self.0.parent(*node));
        let grammar = around.filter(|node| self.is_named(*node, "grammar")).nth(levels)?;
        let name = self.0.attribute(reference, "name")?;
        Some(self.definitions(grammar, "define", Some(name))).filter(|defined| !defined.is_empty())
    }

    /// Returns all definitions of a kind and name in a grammar. Several are combined.
    fn definitions(&self, grammar: Element, kind: &str, name: Option<&str>) -> Vec<Element> {
        let mut found = Vec::new();
        let mut pending = vec![grammar];
        while let Some(holder) = pending.pop() {
            pending.extend(self.0.elements(holder).filter(|node| self.is_named(*node, "div")));
            let own = self.0.elements(holder).filter(|node| self.is_named(*node, kind));
            found.extend(own.filter(|node| self.0.attribute(*node, "name") == name));
        }
        found
    }

    /// Returns which values an `attribute` pattern allows.
    fn content(&self, attribute: Element) -> Content {
        let patterns: Vec<_> = self.0.elements(attribute).collect();
        let names: Vec<_> = patterns.iter().filter_map(|pattern| self.0.name(*pattern)).collect();
        match names[..] {
            [] | ["text"] | ["anyName", "text"] => Content::Text,
            ["data"] => {
                let data = patterns[0];
                let is_count = self.0.attribute(data, "type") == Some("nonNegativeInteger");
                let is_plain = self.0.child(data, None).is_none() && self.0.attributes(data).count() == 1;
                if is_count && is_plain { Content::Count } else { Content::Other }
            }
            _ => Content::Other,
        }
    }

    /// Returns the attributes that must appear together with another one and have a fixed value.
    fn fixed_siblings(&self, nested: &NestedPattern) -> Vec<(String, String)> {
        let all = nested.within.iter().filter(|holder| !self.is_named(**holder, "choice"));
        let beside = all.flat_map(|holder| self.0.elements(*holder));
        let others = beside.filter(|pattern| *pattern != nested.pattern && self.is_named(*pattern, "attribute"));
        others
            .filter_map(|other| Some((self.0.attribute(other, "name")?.trim().to_owned(), self.fixed_value(other)?)))
            .collect()
    }

    /// Returns an attribute's only value, if fixed.
    fn fixed_value(&self, attribute: Element) -> Option<String> {
        let mut contents = self.0.elements(attribute);
        let value = contents.next().filter(|value| self.is_named(*value, "value") && contents.next().is_none())?;
        let mut texts = self.0.children(value);
        match (self.0.kind(texts.next()?), texts.next()) {
            (Kind::Text(text), None) => Some(normalize_spaces(text)),
            _ => None,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use core_xml::{Document, Limits};

    const TOP: &str = r#"<grammar><start><element name="cib"><attribute name="epoch"><data type="nonNegativeInteger"/></attribute>
        <attribute name="port"><data type="nonNegativeInteger"><param name="maxInclusive">9</param></data></attribute>
        <externalRef href="sets.rng"/><element name="status"><ref name="s"/></element></element></start>
        <define name="s"><zeroOrMore><choice><attribute><anyName/><text/></attribute><element><anyName/><ref name="s"/></element>
        <text/></choice></zeroOrMore></define></grammar>"#;
    const SETS: &str = r#"<grammar><start><zeroOrMore><choice><ref name="set"/><ref name="other"/></choice></zeroOrMore></start>
        <define name="set"><element name="set"><attribute name="id"><data type="ID"/></attribute><attribute name=" score "/>
        <choice><element name="nvpair"><attribute name="name"><text/></attribute><attribute name="value"><text/></attribute></element>
        <element name="nvpair"><group><attribute name="name"><value> x </value></attribute><attribute name="value"><data type="ID"/></attribute>
        <attribute name="type"><value>t</value></attribute></group></element></choice>
        </element></define><define name="other"><element name="recipient"><attribute name="value"><data type="string"/></attribute>
        <ref name="set"/></element></define></grammar>"#;

    fn values(change: (&str, &str)) -> Values {
        let declared = r#"<grammar xmlns="http://relaxng.org/ns/structure/1.0">"#;
        Values::of("top", &|file| {
            let text = if file == "top.rng" { TOP } else { SETS };
            Some(text.replacen("<grammar>", declared, 1).replace(change.0, change.1))
        })
    }

    /// Returns whether the value of an attribute in the element with `m` is allowed.
    fn allows(cib: &str, attribute: &str) -> bool {
        let cib = Document::parse(cib, Limits::default()).expect("a document");
        let node = cib.walk(cib.root()).nodes().find(|node| cib.attribute(*node, "m").is_some()).expect("a mark");
        let attribute = cib.attributes(node).find(|one| one.name() == attribute).expect("an attribute");
        values(("", "")).is_always_valid(&cib, node, attribute)
    }

    #[test]
    fn only_values_of_the_attribute_s_type_are_allowed() {
        for (cib, attribute, allowed) in [
            ("<set><nvpair m='' name='y' value='any'/></set>", "value", true),
            ("<set><nvpair m='' name='y' type='t' value='any'/></set>", "value", true),
            ("<set><nvpair m='' name='y' type='u' value='any'/></set>", "type", false),
            ("<set><nvpair m='' name='x' type='t' value='any'/></set>", "value", false),
            ("<set><nvpair m='' name=' x ' type='t' value='any'/></set>", "value", false),
            ("<set><nvpair m='' value='any'/></set>", "value", true),
            ("<set><nvpair m='' name='y' value='any'/></set>", "name", false),
            ("<other><nvpair m='' name='y' value='any'/></other>", "value", false),
            ("<cib><set m='' score=''/></cib>", "score", true),
            ("<recipient><set m='' score=''/></recipient>", "score", true),
            ("<cib><set m='' id='a'/></cib>", "id", false),
            ("<cib><set m='' value='a'/></cib>", "value", false),
            ("<cib m='' epoch='12'/>", "epoch", true),
            ("<cib m='' epoch='-1'/>", "epoch", false),
            ("<cib m='' epoch='+1'/>", "epoch", false),
            ("<cib m='' epoch=''/>", "epoch", false),
            ("<cib m='' epoch='99999999999'/>", "epoch", false),
            ("<cib m='' port='5'/>", "port", false),
            ("<cib><recipient m='' value='a'/></cib>", "value", false),
        ] {
            assert_eq!(allows(cib, attribute), allowed, "{attribute} in {cib}");
        }
    }

    #[test]
    fn schemas_with_another_structure_have_no_rules() {
        for change in [
            ("<attribute><anyName/><text/>", "<attribute><anyName/><data type=\"token\"/>"),
            ("<anyName/><ref name=\"s\"/>", "<anyName/><attribute name=\"value\"><value>1</value></attribute>"),
            ("<ref name=\"set\"/></element>", "<ref name=\"gone\"/></element>"),
            ("<text/></choice>", "<mixed/></choice>"),
        ] {
            assert_eq!(values(change), Values::default(), "{change:?}");
        }
    }
}
