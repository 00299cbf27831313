//! Changes XML messages so that they stay XML. Changed bytes mostly end in the parser, which has its own target.
//!
//! An input describes edits in [`EDIT_SIZE`] bytes each: the kind, a place in the message, and the choice of a value or a part.

use core_xml::{Document, Element, Form, Limits};

/// Size of one edit in bytes.
pub(crate) const EDIT_SIZE: usize = 6;
/// Maximum number of edits of one message, so that copies cannot make it huge.
const EDITS_MAX: usize = 8;

/// Values that often break code that reads a number, a time, a name or a key.
const VALUES: [&str; 48] = [
    "",
    " ",
    "0",
    "1",
    "2",
    "3",
    "7",
    "8",
    "-1",
    "-2",
    "193",
    "65536",
    "1000000",
    "2147483647",
    "-2147483648",
    "4294967295",
    "4294967296",
    "9223372036854775807",
    "-9223372036854775808",
    "18446744073709551615",
    "99999999999999999999h",
    "1e308",
    "nan",
    "INFINITY",
    "-INFINITY",
    "true",
    "false",
    "n1",
    "N2",
    "n3",
    "far",
    "é",
    "aé:ü_ß",
    "'\"]|//*[<&\n",
    ":",
    "_",
    "__0",
    "a:4294967296",
    "a_monitor_4294967295",
    "a_notify_0",
    "-1:-1:-1:x",
    "0:0;2147483647:2147483647:0:x",
    "3.99999999999.0",
    "P99999999999Y",
    "P2147483647W",
    "9999-12-31 23:59:59 +23:59",
    "0000-W00-0",
    "(.*)*%9\\",
];

/// Parses a message that is part of a target.
pub(crate) fn parse(text: &str) -> Document {
    Document::parse(text, Limits::default()).expect("the target's own messages are XML")
}

/// Checks that a daemon's message can be read by its recipient.
pub(crate) fn check(message: &Document) {
    let text = message.text(message.root(), Form::Compact);
    Document::parse(&text, Limits::default()).expect("the daemon's messages are XML");
}

/// Returns the item with this number, counted around. `None` if there are no items.
pub(crate) fn pick<T>(items: &[T], number: usize) -> Option<&T> {
    items.get(number.checked_rem(items.len())?)
}

/// An attribute, with the element that has it.
struct Pair {
    element: Element,
    name: String,
    value: String,
}

/// Returns all elements of a document, the root first.
fn elements(document: &Document) -> Vec<Element> {
    document.walk(document.root()).nodes().filter(|node| document.name(*node).is_some()).collect()
}

/// Returns the attribute with this number among those whose names are wanted.
fn pick_pair(document: &Document, number: usize, is_wanted: impl Fn(&str) -> bool) -> Option<Pair> {
    let pairs_of = |element| document.attributes(element).map(move |attribute| (element, attribute));
    let pairs = elements(document).into_iter().flat_map(pairs_of);
    let pairs: Vec<_> = pairs.filter(|(_, attribute)| is_wanted(attribute.name())).collect();
    let (element, attribute) = pick(&pairs, number)?;
    Some(Pair { element: *element, name: attribute.name().to_owned(), value: attribute.value().to_owned() })
}

/// Returns an element of `message` that has the name of `like` in `donor`, or any element if none has.
fn pick_similar(message: &Document, number: usize, donor: &Document, like: Element) -> Option<Element> {
    let all = elements(message);
    let similar: Vec<Element> = all.iter().copied().filter(|own| message.name(*own) == donor.name(like)).collect();
    pick(&similar, number).or_else(|| pick(&all, number)).copied()
}

/// Applies the edits in `bytes` to a message. Edits take values and parts from the message itself and from `donors`.
pub(crate) fn apply(message: &mut Document, bytes: &[u8], donors: &[Document]) {
    for edit in bytes.as_chunks::<EDIT_SIZE>().0.iter().take(EDITS_MAX) {
        let place = usize::from(u16::from_le_bytes([edit[1], edit[2]]));
        let choice = usize::from(u16::from_le_bytes([edit[3], edit[4]]));
        let own = message.clone();
        let donor = pick(donors, usize::from(edit[5] / 2)).filter(|_| edit[5] % 2 == 0).unwrap_or(&own);
        // An edit that does not fit the message changes nothing.
        let _ignored = apply_one(message, edit[0], place, donor, choice);
    }
}

/// Applies one edit. Returns `None` if the message or the donor has nothing to which it applies.
fn apply_one(message: &mut Document, kind: u8, place: usize, donor: &Document, choice: usize) -> Option<()> {
    match kind % 12 {
        kind @ 0..8 => {
            let Pair { element, name, .. } = pick_pair(message, place, |_| true)?;
            match kind {
                0..4 => message.set_attribute(element, &name, pick(&VALUES, choice)?),
                4 => message.set_attribute(element, &name, &pick_pair(donor, choice, |_| true)?.value),
                5 | 6 => message.set_attribute(element, &name, &pick_pair(donor, choice, |other| other == name)?.value),
                _ => message.remove_attribute(element, &name),
            }
        }
        8 => {
            let pair = pick_pair(donor, choice, |_| true)?;
            let element = pick_similar(message, place, donor, pair.element)?;
            message.set_attribute(element, &pair.name, &pair.value);
        }
        9 => message.remove(*pick(&elements(message), place)?),
        _ => {
            let part = *pick(&elements(donor)[1..], choice)?;
            let parent = pick_similar(message, place, donor, donor.parent(part)?)?;
            message.insert_copy(parent, message.first_child(parent), donor, part);
        }
    }
    Some(())
}
