//! Lists of names with values in messages: an element `attributes` with an attribute for each pair. A name that is no valid
//! attribute name is in an element `param`, and so are the pairs beyond the parser's limit for attributes.

use core_xml::{Document, Element, Limits, is_name};
use std::collections::HashSet;

const LIST: &str = "attributes";
const PAIR: &str = "param";
const NAME: &str = "name";
const VALUE: &str = "value";

/// Returns the pairs in an element's list (`xml2list()`). If a name occurs twice, the last value counts.
pub fn pairs_in(document: &Document, parent: Element) -> impl Iterator<Item = (&str, &str)> {
    document.child(parent, Some(LIST)).into_iter().flat_map(|list| {
        let short = document.attributes(list).map(|attribute| (attribute.name(), attribute.value()));
        let long = document.elements(list).filter(|node| document.name(*node) == Some(PAIR));
        short.chain(long.filter_map(|pair| Some((document.attribute(pair, NAME)?, document.attribute(pair, VALUE)?))))
    })
}

/// Appends a list with these pairs to an element (`hash2smartfield()`). If a name occurs twice, the first value counts.
pub fn append_pairs<N: AsRef<str>, V: AsRef<str>>(
    document: &mut Document,
    parent: Element,
    pairs: impl IntoIterator<Item = (N, V)>,
) {
    let pairs: Vec<(N, V)> = pairs.into_iter().collect();
    let (mut short, mut long, mut known) = (Vec::new(), Vec::new(), HashSet::new());
    let pairs = pairs.iter().map(|(name, value)| (name.as_ref(), value.as_ref()));
    for (name, value) in pairs.filter(|(name, _)| known.insert(*name)) {
        let fits = is_name(name) && short.len() < Limits::default().attributes;
        if fits { &mut short } else { &mut long }.push((name, value));
    }
    let list = document.append_element_with(parent, LIST, short);
    for (name, value) in long {
        document.append_element_with(list, PAIR, [(NAME, name), (VALUE, value)]);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use core_xml::Form;

    #[test]
    fn names_that_are_no_attribute_names_are_in_elements() {
        let mut message = Document::new("m");
        let root = message.root();
        append_pairs(&mut message, root, [("ip", "1"), ("2", "b"), ("ip", "3")]);
        let text = message.text(root, Form::Compact);
        assert_eq!(text, "<m><attributes ip=\"1\"><param name=\"2\" value=\"b\"/></attributes></m>");
        assert_eq!(pairs_in(&message, root).collect::<Vec<_>>(), [("ip", "1"), ("2", "b")]);
        assert_eq!(pairs_in(&Document::new("m"), root).count(), 0);
    }

    #[test]
    fn a_long_list_can_be_read_again() {
        let mut message = Document::new("m");
        let root = message.root();
        append_pairs(&mut message, root, (0..200_000).map(|number| (format!("p{number}"), "1")));
        let read = Document::parse(&message.text(root, Form::Compact), Limits::default()).unwrap();
        assert_eq!(pairs_in(&read, read.root()).count(), 200_000);
    }
}
