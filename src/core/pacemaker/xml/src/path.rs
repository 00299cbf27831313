//! Paths of nodes as used in patchsets: `/cib/configuration/nodes/node[@id='1']`.

use crate::{
    document::Document,
    node::{Element, Kind},
};

impl Document {
    /// Returns the path of a node (`pcmk__element_xpath()`). Elements with an `id` are named with it. Siblings without one share
    /// a path if they have the same name. An `id` is not escaped, even if it contains quotes.
    #[must_use]
    pub fn path(&self, node: Element) -> String {
        let mut ancestors: Vec<Element> = self.ancestors(node).collect();
        ancestors.reverse();
        let mut path = String::new();
        for node in ancestors {
            self.write_path_step(node, &mut path);
        }
        path
    }

    /// Appends the last step of a node's path.
    pub(crate) fn write_path_step(&self, node: Element, path: &mut String) {
        let name = match self.kind(node) {
            Kind::Element(name) => name,
            Kind::Comment(_) => "comment",
            Kind::Text(_) => "text",
            Kind::Cdata(_) => "cdata-section",
        };
        path.extend(["/", name]);
        if let Some(id) = self.id(node) {
            path.extend(["[@id='", id, "']"]);
        }
    }
}
