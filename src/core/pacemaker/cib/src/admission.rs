//! Refuses changes that Systole could not honour, and gives the reason. Upstream has no counterpart.
//!
//! Only the node that has the client decides, before it forwards the request. If each node decided, upstream's nodes would perform
//! a change that ours refuse, and their CIBs would differ.

use crate::{CallOptions, Cib, CibError, Failure, Operation, Request};
use core_cib_model::rules::limits;
use core_types::Release;
use core_xml::{Document, XPath};
use std::{collections::HashSet, fmt::Display};

/// The output of a refused request. Upstream's `cibadmin` prints it, too.
const REFUSED: &str = "refused";

const LOSES_ELEMENT: &str = "the XPath selects an attribute or a comment, but Pacemaker before 3.0.1 would remove its whole \
    element. Append /.. to the XPath if you mean that element";

/// Returns the reason in the output of a failed request, if it has one.
#[must_use]
pub fn refusal_reason(output: &Document) -> Option<&str> {
    output.attribute(output.root(), "reason").filter(|_| output.is_named(output.root(), REFUSED))
}

impl Failure {
    /// Creates a [`CibError::Invalid`] whose output contains the reason.
    pub(crate) fn refusal(reason: impl Display) -> Failure {
        let mut output = Document::new(REFUSED);
        output.set_attribute(output.root(), "reason", &reason.to_string());
        Failure { answer: Some(Box::new(output)), ..CibError::Invalid.into() }
    }
}

impl Cib {
    /// Checks a client's change before any node performs it.
    ///
    /// # Errors
    /// The request's XPath exceeds a limit, is that of a deletion and invalid, or would remove more than it selects. Or the data
    /// adds a [`limits::Violation`].
    pub fn admit(&self, request: &Request<'_>, release: Release) -> Result<(), Failure> {
        if request.options.contains(CallOptions::XPATH) {
            match XPath::parse(request.section.unwrap_or_default()) {
                Err(error) if error.is_limit() || request.operation == Operation::Delete => {
                    return Err(Failure::refusal(error));
                }
                Ok(xpath) if self.would_lose_element(&xpath, request, release) => {
                    return Err(Failure::refusal(LOSES_ELEMENT));
                }
                _ => {}
            }
        }

        let Some((data, top)) = request.data else { return Ok(()) };
        if request.operation == Operation::Delete || request.section == Some("status") {
            return Ok(());
        }
        let found = limits::violations_in(data, top, &self.document);
        if found.is_empty() {
            return Ok(());
        }

        // pcs and crmsh replace whole sections. A violation that is already stored must not block their other changes.
        let stored: HashSet<_> = limits::violations(&self.document).into_iter().collect();
        found.iter().find(|violation| !stored.contains(violation)).map_or(Ok(()), |new| Err(Failure::refusal(new)))
    }
}
