//! Finds what a request's XPath selects, and changes it.
//!
//! Replaces `cib_process_xpath()` of `lib/cib/cib_ops.c`. Before 3.0.1, an attribute or a comment stands for its element. All nodes
//! must get the same result, so that also holds here, and [`Cib::admit`] refuses the requests that would lose an element in this way.

use crate::{
    CallOptions, Cib, CibError, Failure, Operation, Request,
    merge::{Increments, Merger},
};
use core_types::{Change, Release};
use core_xml::{Match, XPath, XPathError};

impl Cib {
    /// Returns what an XPath selects in a release.
    fn select(&self, xpath: &str, release: Release) -> Result<Vec<Match>, XPathError> {
        let xpath = XPath::parse(xpath)?;
        if release.has(Change::XPathsSelectAttributes) {
            xpath.matches(&self.document)
        } else {
            Ok(xpath.elements(&self.document)?.into_iter().map(Match::Element).collect())
        }
    }

    /// Returns what an XPath selects, which is never nothing.
    ///
    /// # Errors
    /// [`CibError::NotFound`] if nothing matches or the XPath is invalid, as in the reference. [`CibError::Invalid`] if the
    /// XPath exceeds a limit.
    pub(crate) fn find_xpath(&self, xpath: &str, release: Release) -> Result<Vec<Match>, Failure> {
        match self.select(xpath, release) {
            Ok(matches) if !matches.is_empty() => Ok(matches),
            Err(error) if error.is_limit() => Err(Failure::refusal(error)),
            _ => Err(CibError::NotFound.into()),
        }
    }

    /// Modifies, replaces or deletes the first match of the request's XPath, or with `MULTIPLE` all. No match is an error, except
    /// for a deletion with a valid XPath. The root cannot be deleted, and only since 3.0.4 be replaced.
    pub(crate) fn perform_at_xpath(
        &mut self,
        request: &Request<'_>,
        increments: Increments,
        release: Release,
    ) -> Result<(), Failure> {
        let xpath = request.section.unwrap_or_default();
        let matches = if request.operation == Operation::Delete {
            self.select(xpath, release).map_err(Failure::refusal)?
        } else {
            self.find_xpath(xpath, release)?
        };

        let root = Match::Element(self.document.root());
        let is_whole_cib = request.data.is_some_and(|(data, top)| data.is_named(top, "cib"));
        let mut outcome = Ok(());
        for found in matches {
            match (request.operation, request.data) {
                (Operation::Replace, _) if found == root && is_whole_cib && release.has(Change::XPathsReplaceRoot) => {
                    return Ok(self.replace(request)?);
                }
                (Operation::Delete | Operation::Replace, _) if found == root => return Err(CibError::Invalid.into()),
                (Operation::Delete, _) => self.remove_match(&found),
                (Operation::Replace, _) => self.replace_match(&found, request),
                (Operation::Modify, Some(data)) => {
                    let is_merged = match found {
                        Match::Element(top) => {
                            Merger::new(increments).merge_into_match(&mut self.document, top, data)?
                        }
                        Match::Attribute(..) | Match::Content { .. } => false,
                    };
                    if !is_merged {
                        outcome = Err(CibError::NotFound.into());
                        continue;
                    }
                }
                _ => return Err(CibError::Invalid.into()),
            }
            if !request.options.contains(CallOptions::MULTIPLE) {
                break;
            }
        }
        outcome
    }

    /// Deletes a match, unless it was deleted together with an earlier one.
    fn remove_match(&mut self, found: &Match) {
        match found {
            Match::Element(node) | Match::Content { node, .. } => self.remove_if_attached(*node),
            Match::Attribute(element, name) if self.document.is_attached(*element) => {
                self.document.remove_attribute(*element, name);
            }
            Match::Attribute(..) => {}
        }
    }

    /// Removes a match, and appends the request's data as the last child of the match's parent, as the reference does.
    fn replace_match(&mut self, found: &Match, request: &Request<'_>) {
        if !self.document.is_attached(found.element()) {
            return;
        }
        let parent = match found {
            Match::Element(element) => self.document.parent(*element),
            Match::Attribute(..) | Match::Content { .. } => Some(found.element()),
        };

        self.remove_match(found);
        if let Some((parent, (data, top))) = parent.zip(request.data) {
            self.document.insert_copy(parent, None, data, top);
        }
    }

    /// Returns whether a release would delete or replace an element of which the request's XPath only selects a part.
    pub(crate) fn would_lose_element(&self, xpath: &XPath, request: &Request<'_>, release: Release) -> bool {
        let is_removal = matches!(request.operation, Operation::Delete | Operation::Replace);
        if !is_removal || xpath.is_for_elements() || release.has(Change::XPathsSelectAttributes) {
            return false;
        }

        // A client that sends a new version of the element does mean that element.
        let replacement = request.data.filter(|_| request.operation == Operation::Replace);
        let is_meant = |found: &Match| {
            matches!(found, Match::Element(_))
                || replacement.is_some_and(|(data, top)| data.name(top) == self.document.name(found.element()))
        };
        let affected = if request.options.contains(CallOptions::MULTIPLE) { usize::MAX } else { 1 };
        !xpath.matches(&self.document).unwrap_or_default().iter().take(affected).all(is_meant)
    }
}
