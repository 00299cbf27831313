//! Converts what C callers pass to evaluate a rule: its element, and what it is evaluated for.

use crate::Time;
use capi_ffi::{In, Text, pacemaker::Table};
use core_cib_model::{
    rules::{Agent, Context, Location, Role},
    values::DateTime,
};
use core_types::text::from_bytes;
use core_xml::{Document, Element};
use libc::regmatch_t;
use std::cell::Cell;
use std::collections::BTreeMap;
use std::ffi::c_int;
use sys_xml::{live::Node, node};

/// Number of captures that a rule can refer to: `%0` to `%9`.
const CAPTURES_MAX: usize = 10;

/// A copy of a caller's element, in a document with all that it refers to.
#[derive(Debug)]
pub struct Fragment {
    /// The document.
    pub document: Document,
    /// The element.
    pub element: Element,
}

impl Fragment {
    /// Copies an element. Only if it contains an `id-ref`, the whole tree is copied, too: that of `top`, or else its own. Returns
    /// `None` for null and for other nodes.
    #[must_use]
    pub fn read(element: Option<Node>, top: Option<Node>) -> Option<Fragment> {
        let element = element?;
        let own = element.read()?;
        if own.attributes_within(own.root()).all(|attribute| attribute.name() != "id-ref") {
            return Some(Fragment { element: own.root(), document: own });
        }

        let top = top.unwrap_or(element);
        let outermost = top.ancestors().skip(1).take_while(|above| above.is_element()).last().unwrap_or(top);
        // SAFETY: a `Node` belongs to a living tree, which no other thread changes
        let mut whole = unsafe { node::read_with_nodes(outermost.as_ptr()) }?;

        let found = whole.nodes.iter().find(|(_, node)| **node == element.as_ptr()).map(|(id, _)| *id);
        let root = whole.document.root();
        let element = found.unwrap_or_else(|| whole.document.insert_copy(root, None, &own, own.root()));
        Some(Fragment { document: whole.document, element })
    }
}

/// Returns the parts of a text that regexec(3) has captured, always for `%0` to `%9`. Returns none if the text is null.
///
/// # Safety
/// `matches` is null or has `count` elements.
#[must_use]
pub unsafe fn captures(text: Text, matches: *const regmatch_t, count: c_int) -> Vec<Option<String>> {
    let Some(text) = text.get() else { return Vec::new() };
    let count = if matches.is_null() { 0 } else { usize::try_from(count).unwrap_or(0) };
    let capture = |index: usize| {
        // SAFETY: `matches` has `count` elements, and the index is lower
        let range = (index < count).then(|| unsafe { *matches.add(index) })?;
        let part = text.to_bytes().get(usize::try_from(range.rm_so).ok()?..usize::try_from(range.rm_eo).ok()?)?;
        Some(from_bytes(part).into_owned())
    };
    (0..CAPTURES_MAX).map(capture).collect()
}

/// What a rule is evaluated for. It owns the data of a [`Context`].
#[derive(Debug, Default)]
pub struct Subject {
    /// See [`Context::is_strict`].
    pub is_strict: bool,
    /// The time.
    pub now: Option<DateTime>,
    /// Attributes of a node.
    pub node: Option<BTreeMap<String, String>>,
    /// The role of a resource.
    pub role: Role,
    /// Class, provider and name of an agent.
    pub agent: Option<[Option<String>; 3]>,
    /// Name and interval in milliseconds of an operation.
    pub operation: Option<(String, u32)>,
    /// Whether the rule belongs to a location constraint. Only then the following fields count.
    pub is_location: bool,
    /// Parameters of the constraint's resource.
    pub parameters: BTreeMap<String, String>,
    /// Meta-attributes of that resource.
    pub meta: BTreeMap<String, String>,
    /// The result of [`captures`] for its id.
    pub captures: Vec<Option<String>>,
}

impl Subject {
    /// Calls a function with the context. Lowers `next_change` to the time at which the rules that it evaluates may change.
    pub fn evaluate<T>(&self, next_change: In<Time>, rules: impl FnOnce(&Context<'_>) -> T) -> T {
        let now = self.now.unwrap_or(DateTime::EPOCH);
        let captures: Vec<Option<&str>> = self.captures.iter().map(Option::as_deref).collect();
        let location = Location { parameters: &self.parameters, meta: &self.meta, captures: &captures };
        let change = Cell::new(None);
        let result = rules(&Context {
            now: &now,
            is_time_known: self.now.is_some(),
            is_strict: self.is_strict,
            role: self.role,
            node: self.node.as_ref(),
            agent: self.agent.as_ref().map(|[class, provider, name]| Agent {
                class: class.as_deref(),
                provider: provider.as_deref(),
                name: name.as_deref(),
            }),
            operation: self.operation.as_ref().map(|(name, interval)| (name.as_str(), *interval)),
            location: (self.is_location || self.is_strict).then_some(location),
            next_change: Some(&change),
        });

        if let (Some(next_change), Some(time)) = (next_change, change.get()) {
            next_change.lower(time);
        }
        result
    }
}

/// The sets of names and values in an element.
#[derive(Debug)]
pub struct Sets {
    /// The element.
    pub parent: Fragment,
    /// The name of the sets' elements; `None` for all children.
    pub name: Option<String>,
    /// The id of a set that takes precedence, whatever its score.
    pub first: Option<String>,
    /// Whether their values replace those that a table has.
    pub overwrites: bool,
}

impl Sets {
    /// Adds the values of the sets that are in effect to a table. Lowers `next_change` as [`Subject::evaluate`] does.
    pub fn merge_into(&self, table: Table, subject: &Subject, next_change: In<Time>) {
        if table.is_null() {
            return;
        }

        let Fragment { document, element } = &self.parent;
        let sets = document
            .elements(*element)
            .filter(|set| self.name.is_none() || document.name(*set) == self.name.as_deref());
        let first = self.first.as_deref().unwrap_or_default();

        let before = table.texts();
        let mut after = before.clone();
        subject.evaluate(next_change, |context| {
            context.merge_unsorted_sets(document, sets, first, self.overwrites, &mut after);
        });

        // Callers may hold the addresses of entries that have not changed.
        for name in before.keys().filter(|name| !after.contains_key(*name)) {
            table.remove(name);
        }
        for (name, value) in after.iter().filter(|(name, value)| before.get(*name) != Some(value)) {
            table.replace(name, value);
        }
    }
}
