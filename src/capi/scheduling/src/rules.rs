//! Converts what C callers pass to evaluate a rule: its element, and what it is evaluated for.

use crate::glib::edit;
use crate::time::{Time, lower_time};
use capi_ffi::c_str;
use core_cib_model::{
    rules::{Agent, Context, Location, Role},
    values::DateTime,
};
use core_types::text::from_bytes;
use core_xml::{Document, Element};
use glib_sys::GHashTable;
use libc::regmatch_t;
use std::cell::Cell;
use std::collections::BTreeMap;
use std::ffi::{c_char, c_int};
use sys_xml::node::{self, XmlNode};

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
    ///
    /// # Safety
    /// Both are null or nodes of trees that do not change meanwhile.
    #[must_use]
    pub unsafe fn read(element: *const XmlNode, top: *const XmlNode) -> Option<Fragment> {
        // SAFETY: the caller's contract, passed on
        let own = unsafe { node::read(element) }?;
        if own.attributes_within(own.root()).all(|attribute| attribute.name() != "id-ref") {
            return Some(Fragment { element: own.root(), document: own });
        }
        // SAFETY: the caller's contract, passed on
        let mut whole = unsafe { node::read_with_nodes(root_of(if top.is_null() { element } else { top })) }?;
        let found = whole.nodes.iter().find(|(_, node)| node.cast_const() == element).map(|(id, _)| *id);
        let root = whole.document.root();
        let element = found.unwrap_or_else(|| whole.document.insert_copy(root, None, &own, own.root()));
        Some(Fragment { document: whole.document, element })
    }
}

/// Returns the outermost element that contains a node.
///
/// # Safety
/// `inner` is a node of a living tree.
unsafe fn root_of(mut inner: *const XmlNode) -> *const XmlNode {
    // SAFETY: null or nodes of the same tree; only elements have names
    unsafe {
        while !node::name((*inner).parent).is_empty() {
            inner = (*inner).parent;
        }
    }
    inner
}

/// Returns the parts of a text that regexec(3) has captured, always for `%0` to `%9`. Returns none if the text is null.
///
/// # Safety
/// `text` is null or a string. `matches` is null or has `count` elements.
#[must_use]
pub unsafe fn captures(text: *const c_char, matches: *const regmatch_t, count: c_int) -> Vec<Option<String>> {
    // SAFETY: the caller's contract, passed on
    let Ok(text) = (unsafe { c_str(text) }) else { return Vec::new() };
    let count = if matches.is_null() { 0 } else { usize::try_from(count).unwrap_or(0) };
    let capture = |index: usize| {
        // SAFETY: one of `count` elements
        let range = (index < count).then(|| unsafe { *matches.add(index) })?;
        let part = text.get(usize::try_from(range.rm_so).ok()?..usize::try_from(range.rm_eo).ok()?)?;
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
    ///
    /// # Safety
    /// `next_change` is null or a time.
    pub unsafe fn evaluate<T>(&self, next_change: *mut Time, rules: impl FnOnce(&Context<'_>) -> T) -> T {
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
        if let Some(time) = change.get() {
            // SAFETY: the caller's contract, passed on
            unsafe { lower_time(next_change, time) };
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
    ///
    /// # Safety
    /// `table` is null, or a table of strings that frees them with free(3). `next_change` is null or a time.
    pub unsafe fn merge_into(&self, table: *mut GHashTable, subject: &Subject, next_change: *mut Time) {
        if table.is_null() {
            return;
        }

        let Fragment { document, element } = &self.parent;
        let sets = document
            .elements(*element)
            .filter(|set| self.name.is_none() || document.name(*set) == self.name.as_deref());
        let first = self.first.as_deref().unwrap_or_default();
        // SAFETY: the caller's contract, passed on
        unsafe {
            subject.evaluate(next_change, |context| {
                edit(table, |values| context.merge_unsorted_sets(document, sets, first, self.overwrites, values));
            });
        }
    }
}
