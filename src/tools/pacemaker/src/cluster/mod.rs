//! The tools' requests to the cluster's daemons.

pub(crate) mod attributes;
pub(crate) mod cib;
pub(crate) mod nodes;
pub(crate) mod watch;
