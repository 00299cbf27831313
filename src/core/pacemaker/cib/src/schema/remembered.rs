//! Remembers the last upgrade. sbd and the scheduler upgrade an old CIB again after each result of an operation.
//!
//! Schemas allow anything in the histories of resources, and stylesheets copy them. So the rest of a CIB is upgraded without them.

use crate::schema::{Engine, Line, Schemas, Update, UpgradeMode};
use core_cib_model::status::NodeState;
use core_xml::{Document, Element, Form};

/// The attribute of the root that changes with each result.
const COUNTER: &str = "num_updates";

/// An upgrade of a CIB without histories.
#[derive(Debug)]
pub(crate) struct Remembered {
    /// The text of that CIB.
    input: String,
    update: Update,
    lines: Vec<Line>,
}

/// Returns the element `lrm` of each node.
fn histories(cib: &Document) -> Vec<Element> {
    NodeState::all_in(cib).filter_map(NodeState::history).collect()
}

/// Returns the counter, unless a schema could refuse it.
fn counter(cib: &Document) -> Option<&str> {
    cib.attribute(cib.root(), COUNTER).filter(|text| text.parse::<u32>().is_ok())
}

fn without_histories(cib: &Document) -> Document {
    let mut short = cib.clone();
    let contents: Vec<Element> = histories(&short).into_iter().flat_map(|history| short.children(history)).collect();
    contents.into_iter().for_each(|content| short.remove(content));
    if counter(cib).is_some() {
        short.set_attribute(short.root(), COUNTER, "0");
    }
    short.extract(short.root())
}

/// Gives an upgraded CIB the histories and the counter of the original. Returns false if it has no places for them.
fn add_histories(upgraded: &mut Document, original: &Document) -> bool {
    let (targets, sources) = (histories(upgraded), histories(original));
    for (target, source) in targets.iter().zip(&sources) {
        for content in original.children(*source) {
            upgraded.insert_copy(*target, None, original, content);
        }
    }
    if let Some(counter) = counter(original) {
        upgraded.set_attribute(upgraded.root(), COUNTER, counter);
    }
    targets.len() == sources.len()
}

impl<E: Engine> Schemas<E> {
    /// Does what [`Schemas::update`] does with stylesheets and without a limit, and has the same messages.
    pub(crate) fn update_fully(&self, cib: &Document) -> Update {
        let short = without_histories(cib);
        let input = short.text(short.root(), Form::Formatted);
        let earlier = self.take_lines();
        let remembered = self.remembered.take().filter(|last| last.input == input).unwrap_or_else(|| {
            let update = self.update(&short, None, UpgradeMode::Transform);
            Remembered { input, update, lines: self.take_lines() }
        });
        for Line { function, message } in earlier.into_iter().chain(remembered.lines.iter().cloned()) {
            self.add_message_as(function, message);
        }
        let mut update = remembered.update.clone();
        self.remembered.replace(Some(remembered));
        let is_complete = update.transformed.as_mut().is_none_or(|upgraded| add_histories(upgraded, cib));
        if is_complete { update } else { self.update(cib, None, UpgradeMode::Transform) }
    }
}
