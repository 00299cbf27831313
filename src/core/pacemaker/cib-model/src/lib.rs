//! What the contents of a CIB mean, for all daemons, tools and libraries.
//!
//! - [`values`] parses booleans, scores, times and patterns, and [`rules`] decides when a part of the configuration applies.
//! - [`options`] is the table of cluster options, and [`meta`] that of the meta-attributes of resources. Their rows are typed keys.
//! - [`status`] has the XML names of the status section, and views of a node's state and of a history entry.
//! - [`patchset`] says what a patchset changes.
//!
//! Left to others: changing a CIB (`core_cib`), and concluding from it where resources are active (`core_status`).
#![forbid(unsafe_code)]

pub mod meta;
pub mod options;
pub mod patchset;
pub mod rules;
pub mod status;
pub mod values;
