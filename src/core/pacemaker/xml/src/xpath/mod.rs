//! XPath 1.0 for queries of a CIB and for access rules (<https://www.w3.org/TR/xpath-10/>).
//!
//! Replaces libxml2's `xpath.c`, which pacemaker's `lib/common/xpath.c` uses. Supports the whole language except for features
//! without a use here: namespaces and variables. Numbers are converted to and from text as in libxml2.
//!
//! Daemons evaluate expressions of their clients and serve no other client meanwhile. The depth of expressions is therefore
//! limited, and a query ends with an error after [`STEPS_MAX`] steps.

mod budget;
mod eval;
mod expression;
mod functions;
mod ids;
mod lexer;
mod nodes;
mod parser;
mod value;

use crate::{document::Document, node::Element};
use eval::Evaluation;
use expression::Expression;
use nodes::Item;
use value::Value;

/// Maximum length of an expression in bytes.
const LENGTH_MAX: usize = 1 << 20;
/// Maximum depth of nested parentheses, predicates and calls.
const DEPTH_MAX: usize = 128;
/// Maximum number of steps of a query: visited nodes, compared pairs and text (see [`budget::StepBudget`]). A search of
/// the whole CIB, such as `//*[@id='x']`, takes about two steps for each element and attribute. The CIB of a cluster
/// with 5000 resources on 32 nodes has a million of them.
const STEPS_MAX: u64 = 10_000_000;

/// A compiled expression.
#[derive(Clone, Debug)]
pub struct XPath(Expression);

/// A node that an expression selects.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Match {
    /// An element. The document counts as its root element.
    Element(Element),
    /// An attribute: its element and its name.
    Attribute(Element, String),
    /// A comment or a text.
    Content {
        /// The comment or text.
        node: Element,
        /// The element that contains it.
        parent: Element,
    },
}

impl Match {
    /// Returns the element that is selected, or to which the selected node belongs.
    #[must_use]
    pub fn element(&self) -> Element {
        match *self {
            Match::Element(element) | Match::Attribute(element, _) | Match::Content { parent: element, .. } => element,
        }
    }
}

/// An error in an expression or its evaluation.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum XPathError {
    /// The expression is not a valid XPath.
    #[error("at character {position} of the XPath: {reason}")]
    Syntax {
        /// Position in bytes, counted from 1.
        position: usize,
        /// Description of the error.
        reason: String,
    },
    /// A function or operator was applied to a value of the wrong type.
    #[error("{0}")]
    Type(&'static str),
    /// The evaluation exceeds the maximum number of steps.
    #[error("the XPath exceeds the limit of {STEPS_MAX} steps")]
    TooCostly,
    /// The expression exceeds the maximum length.
    #[error("the XPath exceeds the limit of {LENGTH_MAX} bytes")]
    TooLong,
    /// The expression exceeds the maximum depth.
    #[error("the XPath exceeds the limit of {DEPTH_MAX} levels of parentheses, predicates and calls")]
    TooDeep,
}

impl XPathError {
    /// Returns whether the expression may be valid, but exceeds one of Systole's limits.
    #[must_use]
    pub fn is_limit(&self) -> bool {
        matches!(self, XPathError::TooCostly | XPathError::TooLong | XPathError::TooDeep)
    }
}

impl XPath {
    /// Returns the expression for a text, which may contain both kinds of quotes.
    #[must_use]
    pub fn literal(text: &str) -> String {
        if text.contains('\'') { format!("concat('{}')", text.replace('\'', "',\"'\",'")) } else { format!("'{text}'") }
    }

    /// Compiles an expression.
    ///
    /// # Errors
    /// It is invalid, too long or too deep.
    pub fn parse(text: &str) -> Result<XPath, XPathError> {
        parser::parse(text).map(XPath)
    }

    /// Returns the matching elements in document order. For a matching attribute or text, returns its element, and for the
    /// document, the root element (`getXpathResult()`). An element can therefore appear twice. Returns nothing for expressions
    /// that yield no nodes, and for relative paths, which have no starting point.
    ///
    /// # Errors
    /// See [`XPathError`].
    pub fn elements(&self, document: &Document) -> Result<Vec<Element>, XPathError> {
        Ok(self.matches(document)?.iter().map(Match::element).collect())
    }

    /// Returns the matching nodes in document order. Returns nothing where [`XPath::elements`] does.
    ///
    /// # Errors
    /// See [`XPathError`].
    pub fn matches(&self, document: &Document) -> Result<Vec<Match>, XPathError> {
        let Value::Nodes(items) = Evaluation::new(document).evaluate_query(&self.0)? else { return Ok(Vec::new()) };
        let convert = |item: Item| match item {
            Item::Document => Some(Match::Element(document.root())),
            Item::Node(node) if document.name(node).is_some() => Some(Match::Element(node)),
            Item::Node(node) => Some(Match::Content { node, parent: document.parent(node)? }),
            Item::Attribute(node, _) => Some(Match::Attribute(node, nodes::name(document, item).to_owned())),
        };
        Ok(items.into_iter().filter_map(convert).collect())
    }

    /// Returns whether the expression's form shows that it selects only elements, whatever the document is.
    #[must_use]
    pub fn is_for_elements(&self) -> bool {
        self.0.is_for_elements()
    }
}
