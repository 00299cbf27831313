//! Queries of a CIB.

use crate::{Access, CallOptions, Cib, CibError, Failure, section};
use core_xml::{Document, Element, XPath};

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

    /// Returns a section, or the elements that an XPath finds. Several matches are returned in `<xpath-query>`.
    ///
    /// # Errors
    /// [`CibError::NotFound`] if nothing matches.
    pub fn query(&self, section: Option<&str>, options: CallOptions) -> Result<Answer, Failure> {
        if options.contains(CallOptions::XPATH) {
            return self.query_xpath(section.unwrap_or_default(), options);
        }
        let element = section::find(&self.document, section).ok_or(CibError::NotFound)?;
        Ok(if options.contains(CallOptions::NO_CHILDREN) {
            Answer::Made(self.copy_without_children(element))
        } else {
            Answer::Element(element)
        })
    }

    /// Returns the elements that an XPath finds.
    ///
    /// # Errors
    /// [`CibError::NotFound`] if there are none or the XPath is invalid, as in the reference. [`CibError::Invalid`] if the
    /// XPath exceeds a limit.
    pub(crate) fn find_xpath(&self, xpath: &str) -> Result<Vec<Element>, Failure> {
        let found = XPath::parse(xpath).and_then(|xpath| xpath.elements(&self.document));
        match found {
            Ok(elements) if !elements.is_empty() => Ok(elements),
            Err(error) if error.is_limit() => Err(Failure::refusal(error)),
            _ => Err(CibError::NotFound.into()),
        }
    }

    /// Returns the only match of an XPath, or several in `<xpath-query>`. `NO_CHILDREN` leaves out their children.
    /// Otherwise, `XPATH_ADDRESS` returns their paths instead, always in `<xpath-query>`.
    fn query_xpath(&self, xpath: &str, options: CallOptions) -> Result<Answer, Failure> {
        let found = self.find_xpath(xpath)?;
        let shallow = options.contains(CallOptions::NO_CHILDREN);
        let paths = options.contains(CallOptions::XPATH_ADDRESS) && !shallow;
        if let ([element], false) = (found.as_slice(), paths) {
            return Ok(if shallow {
                Answer::Made(self.copy_without_children(*element))
            } else {
                Answer::Element(*element)
            });
        }
        let mut answer = Document::new("xpath-query");
        let root = answer.root();
        for element in found {
            if shallow {
                let copy = self.copy_without_children(element);
                answer.insert_copy(root, None, &copy, copy.root());
            } else if paths {
                let path = answer.append_element(root, "xpath-query-path");
                answer.set_attribute(path, "id", &self.document.path(element));
            } else {
                answer.insert_copy(root, None, &self.document, element);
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
