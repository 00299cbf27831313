//! What the judge and the runners must know about a resource that a file defines itself.

/// A primitive in a `cib` line.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
pub struct Definition {
    pub(crate) id: &'static str,
    /// The id of its outermost group or clone, or else its own.
    pub(crate) top_id: &'static str,
    /// The name of that element.
    pub(crate) top_element: &'static str,
    /// The XML attributes that name its agent.
    pub(crate) agent: &'static str,
    pub(crate) is_promotable: bool,
    pub(crate) clone_max: Option<usize>,
}
