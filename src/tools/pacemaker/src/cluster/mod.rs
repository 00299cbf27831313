//! The tools' requests to the cluster: to the CIB, the attribute daemon and the controller.

pub(crate) mod attributes;
pub(crate) mod cib;
pub(crate) mod nodes;
