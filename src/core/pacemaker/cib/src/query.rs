//! Queries of a CIB.

use crate::{Access, CallOptions, Cib, CibError, Failure, section};
use core_types::Release;
use core_xml::{Document, Element, Match};

/// The result of a query.
#[derive(Clone, Debug)]
pub enum Answer {
    /// An element of the CIB itself, with its descendants.
    Element(Element),
    /// A new document.
    Made(Document),
}

impl Cib {
    /// Returns a copy of the CIB with only the parts that a user may read; `None` if there are none.
    ///
    /// # Errors
    /// [`CibError::Denied`] if a rule cannot be evaluated.
    pub fn readable_by(&self, access: &Access) -> Result<Option<Cib>, CibError> {
        let readable = access.evaluate(&self.document)?.readable(&self.document);
        Ok(readable.map(|document| Cib { document, valid_schema: None }))
    }

    /// Returns a section, or what an XPath finds in a release. Several matches are returned in `<xpath-query>`.
    ///
    /// # Errors
    /// [`CibError::NotFound`] if nothing matches.
    pub fn query(&self, section: Option<&str>, options: CallOptions, release: Release) -> Result<Answer, Failure> {
        if options.contains(CallOptions::XPATH) {
            return self.query_xpath(section.unwrap_or_default(), options, release);
        }
        if section::matches_nothing(section, release) {
            return Err(CibError::NotFound.into());
        }

        let element = section::find(&self.document, section).ok_or(CibError::NotFound)?;
        Ok(if options.contains(CallOptions::NO_CHILDREN) {
            Answer::Made(self.copy_without_children(element))
        } else {
            Answer::Element(element)
        })
    }

    /// Returns the only matching element of an XPath, or all other matches in `<xpath-query>`. `NO_CHILDREN` leaves out their
    /// children. Otherwise, `XPATH_ADDRESS` returns the paths of their elements instead, always in `<xpath-query>`.
    fn query_xpath(&self, xpath: &str, options: CallOptions, release: Release) -> Result<Answer, Failure> {
        let mut matches = self.find_xpath(xpath, release)?;
        if options.contains(CallOptions::XPATH_ADDRESS) {
            matches = matches.iter().map(|found| Match::Element(found.element())).collect();
        }

        let shallow = options.contains(CallOptions::NO_CHILDREN);
        let paths = options.contains(CallOptions::XPATH_ADDRESS) && !shallow;
        if let ([Match::Element(element)], false) = (matches.as_slice(), paths) {
            return Ok(if shallow {
                Answer::Made(self.copy_without_children(*element))
            } else {
                Answer::Element(*element)
            });
        }

        let mut answer = Document::new("xpath-query");
        let root = answer.root();
        for found in matches {
            match found {
                Match::Element(element) if shallow => {
                    let copy = self.copy_without_children(element);
                    answer.insert_copy(root, None, &copy, copy.root());
                }
                Match::Element(element) if paths => {
                    let path = answer.append_element(root, "xpath-query-path");
                    answer.set_attribute(path, "id", &self.document.path(element));
                }
                Match::Element(node) | Match::Content { node, .. } => {
                    answer.insert_copy(root, None, &self.document, node);
                }
                // The format has room for one attribute of each name. Upstream keeps the last one, at its own position.
                Match::Attribute(element, name) => {
                    answer.remove_attribute(root, &name);
                    answer.set_attribute(root, &name, self.document.attribute(element, &name).unwrap_or_default());
                }
            }
        }
        Ok(Answer::Made(answer))
    }

    /// Returns a document with only an element's name and attributes.
    fn copy_without_children(&self, element: Element) -> Document {
        let mut shallow = Document::new(self.document.name(element).unwrap_or_default());
        let root = shallow.root();
        for attribute in self.document.attributes(element) {
            shallow.set_attribute(root, attribute.name(), attribute.value());
        }
        shallow
    }
}
