//! The steps that need daemons or schemas, and that Pacemaker's tools share with this crate. Those that need only a CIB are in
//! `core-admin`. This is no interface for users.

pub mod attribute;
pub mod cib;
pub mod cleanup;
pub mod idle;
