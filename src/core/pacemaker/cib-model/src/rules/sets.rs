//! Sets of name-value pairs, which may have rules (`pe_unpack_nvpairs()`).

use crate::rules::{Context, referenced};
use crate::values::{DateTime, parse_score};
use core_types::{Change, Release};
use core_xml::{Document, Element};
use std::cmp::Reverse;
use std::collections::BTreeMap;

/// Id of the set of cluster options that comes before all others.
pub const FIRST_OPTION_SET: &str = "cib-bootstrap-options";

/// Returns the children of `parent` with the name `element`, with `id-ref` resolved. The set with the id `first` comes
/// first, then the others by descending score. Does not evaluate rules; the caller decides whether earlier or later
/// sets take precedence.
#[must_use]
pub fn sets_in(document: &Document, parent: Element, element: &str, first: &str) -> Vec<Element> {
    sets_among(document, document.elements(parent), element, first)
}

/// Selects and sorts sets as [`sets_in`] does, but among any elements, such as the children of a resource and of its
/// template.
#[must_use]
pub fn sets_among(
    document: &Document,
    elements: impl Iterator<Item = Element>,
    element: &str,
    first: &str,
) -> Vec<Element> {
    let is_set = |node: &Element| document.name(*node) == Some(element);
    by_precedence(document, elements.filter(is_set), first)
}

/// Resolves the `id-ref` of sets and sorts them as [`sets_in`] does.
fn by_precedence(document: &Document, sets: impl Iterator<Item = Element>, first: &str) -> Vec<Element> {
    let mut sets: Vec<Element> = sets.filter_map(|set| referenced(document, set)).collect();
    // sets with equal scores are in reverse order, as in the reference
    sets.reverse();
    sets.sort_by_key(|set| Reverse(rank_of(document, *set, first)));
    sets
}

/// Returns a key that is higher for a set with more precedence.
fn rank_of(document: &Document, set: Element, first: &str) -> (bool, i32) {
    (document.id(set).is_some_and(|id| id.eq_ignore_ascii_case(first)), score_of(document, set))
}

fn score_of(document: &Document, set: Element) -> i32 {
    document.attribute(set, "score").map_or(0, parse_score)
}

/// Returns the values in those sets that are in effect at a time. Earlier sets take precedence over later ones.
#[must_use]
pub fn effective_values(document: &Document, sets: &[Element], now: &DateTime) -> BTreeMap<String, String> {
    let mut found = BTreeMap::new();
    Context::at(now).merge_sets(document, sets, false, &mut found);
    found
}

impl Context<'_> {
    /// Sorts sets as [`sets_in`] does, and then does what [`Context::merge_sets`] does. With `overwrite`, the last set wins. That is
    /// the one with the most precedence only if the context is strict.
    pub fn merge_unsorted_sets(
        &self,
        document: &Document,
        sets: impl Iterator<Item = Element>,
        first: &str,
        overwrite: bool,
        found: &mut BTreeMap<String, String>,
    ) {
        let mut sets = by_precedence(document, sets, first);
        if overwrite && self.is_strict {
            sets.sort_by_key(|set| rank_of(document, *set, first));
        }
        self.merge_sets(document, &sets, overwrite, found);
    }

    /// Lets the values of sets from [`sets_in`] replace those in `found`. Releases differ in which set wins.
    pub fn override_with_sets(
        &self,
        document: &Document,
        mut sets: Vec<Element>,
        release: Release,
        found: &mut BTreeMap<String, String>,
    ) {
        if release.has(Change::FirstValueWins) {
            let mut new = BTreeMap::new();
            self.merge_sets(document, &sets, false, &mut new);
            return found.extend(new);
        }
        if release.has(Change::HighestSetWins) {
            sets.sort_by_key(|set| score_of(document, *set));
        }
        self.merge_sets(document, &sets, true, found);
    }

    /// Adds the values of those sets that are in effect to `found` (`pe_eval_nvpairs()`). Known values are kept unless
    /// `overwrite` is set. The value `#default` always removes a known one.
    pub fn merge_sets(
        &self,
        document: &Document,
        sets: &[Element],
        overwrite: bool,
        found: &mut BTreeMap<String, String>,
    ) {
        for set in sets.iter().copied().filter(|set| self.is_in_effect(document, *set)) {
            // legacy sets have an element `attributes`
            let first = document.first_child(set).filter(|child| document.name(*child) == Some("attributes"));
            let list = first.unwrap_or(set);
            for pair in document.elements(list).filter(|pair| document.name(*pair) == Some("nvpair")) {
                let referenced = referenced(document, pair);
                let own = if self.is_strict { referenced } else { Some(pair) };
                let field = |name| document.attribute(own?, name).or_else(|| document.attribute(referenced?, name));
                match (field("name"), field("value")) {
                    (Some(name), Some(value)) if value.eq_ignore_ascii_case("#default") => drop(found.remove(name)),
                    (Some(name), Some(value)) if overwrite || !found.contains_key(name) => {
                        found.insert(name.to_owned(), value.to_owned());
                    }
                    _ => {}
                }
            }
        }
    }
}
