//! The elements that `id()` finds.
//!
//! libxml2 learns which attributes are IDs while it validates a document. Queries run without a schema here, so this module has
//! what all of Pacemaker's schemas say about that.

use super::{XPathError, budget::StepBudget};
use crate::{document::Document, node::Element};
use std::collections::HashMap;

/// The elements of a configuration whose `id` is a reference or a free text.
const WITHOUT_ID: [&str; 6] = ["node", "resource_ref", "obj_ref", "acl_target", "role", "role_ref"];

/// The elements of a document by their IDs. They are collected at the first use.
#[derive(Default)]
pub(super) struct Ids<'a>(Option<HashMap<&'a str, Element>>);

impl<'a> Ids<'a> {
    /// Returns the element with this ID, if there is one.
    pub(super) fn find(
        &mut self,
        document: &'a Document,
        id: &str,
        budget: &mut StepBudget,
    ) -> Result<Option<Element>, XPathError> {
        if self.0.is_none() {
            self.0 = Some(collect(document, budget)?);
        }
        budget.spend(1)?;
        Ok(self.0.as_ref().and_then(|ids| ids.get(id).copied()))
    }
}

/// Returns the elements with IDs. The status has none, and neither has a CIB without a schema.
fn collect<'a>(document: &'a Document, budget: &mut StepBudget) -> Result<HashMap<&'a str, Element>, XPathError> {
    let mut ids = HashMap::new();
    let schema = document.attribute(document.root(), "validate-with");
    if schema.is_none_or(|name| name.eq_ignore_ascii_case("none")) {
        return Ok(ids);
    }

    let configuration = document.child(document.root(), Some("configuration"));
    for element in configuration.into_iter().flat_map(|section| document.walk(section).nodes()) {
        budget.spend(1)?;
        let has_id = document.name(element).is_some_and(|name| !WITHOUT_ID.contains(&name));
        if has_id && let Some(id) = document.id(element) {
            ids.entry(id).or_insert(element);
        }
    }
    Ok(ids)
}
