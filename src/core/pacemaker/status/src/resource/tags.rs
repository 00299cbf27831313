//! Names that stand for several resources in a constraint: tags and templates.

use std::collections::BTreeMap;

/// The members of each tag, and the resources that are made from each template.
#[derive(Clone, Debug, Default)]
pub struct Tags(BTreeMap<String, Vec<String>>);

impl Tags {
    /// Adds an id to the members of a tag or template, unless it is one.
    pub(crate) fn add(&mut self, name: &str, member: &str) {
        let members = self.0.entry(name.to_owned()).or_default();
        if !members.iter().any(|known| known == member) {
            members.push(member.to_owned());
        }
    }

    /// Returns the ids that a name stands for, in document order. Returns `None` if there are none.
    #[must_use]
    pub fn members(&self, name: &str) -> Option<&[String]> {
        self.0.get(name).map(Vec::as_slice)
    }
}
