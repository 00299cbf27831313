//! What the suite records of a node's copy of the CIB.

use core_xml::{Document, Element, Limits};
use std::hash::{DefaultHasher, Hash, Hasher};

pub(super) struct Cib(Document);

impl Cib {
    pub(super) fn parse(xml: &str) -> Option<Cib> {
        Document::parse(xml, Limits::default()).ok().map(Cib)
    }

    /// Returns a checksum of the configuration and the status. The order of XML attributes does not count.
    pub(super) fn checksum(&self) -> u64 {
        let mut hasher = DefaultHasher::new();
        self.0.elements(self.0.root()).for_each(|section| self.hash(section, &mut hasher));
        hasher.finish()
    }

    fn hash(&self, element: Element, hasher: &mut DefaultHasher) {
        let mut attributes: Vec<_> = self.0.attributes(element).map(|pair| (pair.name(), pair.value())).collect();
        attributes.sort_unstable();
        (self.0.name(element), attributes, self.0.elements(element).count()).hash(hasher);
        self.0.elements(element).for_each(|child| self.hash(child, hasher));
    }

    /// Returns the node, name and value of each permanent or transient node attribute.
    pub(super) fn node_attributes(&self) -> Vec<[&str; 3]> {
        let cib = &self.0;
        let mut found = Vec::new();
        for node in cib.walk(cib.root()).nodes() {
            let Some(name) = cib.attribute(node, "uname") else { continue };
            let read = |pair| Some([name, cib.attribute(pair, "name")?, cib.attribute(pair, "value")?]);
            found.extend(cib.walk(node).nodes().filter_map(read));
        }
        found
    }
}
