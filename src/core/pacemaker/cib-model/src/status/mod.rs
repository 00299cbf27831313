//! The status section of a CIB: its XML names, and views of its elements.
//!
//! ```text
//! status
//!   node_state                  NodeState
//!     transient_attributes
//!       instance_attributes
//!         nvpair
//!     lrm
//!       lrm_resources
//!         lrm_resource          ResourceHistory
//!           lrm_rsc_op          OperationEntry
//!   tickets
//!     ticket_state
//! ```
//!
//! A view borrows its document and copies nothing, so it works on a CIB, a patchset and a message alike. It returns `None` for a
//! missing attribute and leaves the default to the caller, because upstream's daemons disagree: without `rc-code`, an operation
//! has succeeded for the scheduler, and has failed for the controller.
//!
//! ```
//! use core_cib_model::status::NodeState;
//! use core_xml::{Document, Limits};
//!
//! let text = "<cib><status><node_state id='1' uname='n1' in_ccm='true' crmd='online'><lrm><lrm_resources>
//!     <lrm_resource id='db'><lrm_rsc_op id='db_last_0' operation='start' rc-code='0'/></lrm_resource>
//!     </lrm_resources></lrm></node_state></status></cib>";
//! let cib = Document::parse(text, Limits::default()).unwrap();
//!
//! let node = NodeState::all_in(&cib).next().unwrap();
//! assert_eq!(node.is_online(), Some(true));
//!
//! let start = node.resources().flat_map(|resource| resource.entries()).next().unwrap();
//! assert_eq!(start.code(), Some(0));
//! assert_eq!(start.call(), None);
//! ```

mod history;
pub mod names;
mod node;

pub use history::{EntryFields, OperationEntry, ResourceHistory, is_last_failure};
pub use node::{Join, NodeState, parse_membership};

use core_xml::{Document, Element};

/// Returns the `ticket_state` elements of a CIB.
pub fn ticket_states(cib: &Document) -> impl Iterator<Item = Element> {
    let section = cib.child(cib.root(), Some(names::STATUS));
    let children = section.into_iter().flat_map(|section| cib.elements(section));
    let lists = children.filter(|child| cib.is_named(*child, names::TICKETS));
    lists.flat_map(|list| cib.elements(list)).filter(|state| cib.is_named(*state, names::TICKET_STATE))
}
