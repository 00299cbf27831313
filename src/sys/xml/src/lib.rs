//! libxml2's RELAX NG validation and libxslt's stylesheets behind a safe interface, as [`core_cib::schema::Engine`] requires.
//!
//! Counterpart: `validate_with_relaxng()` and `apply_transformation()` of `lib/common/schemas.c` (2.1.5). Each call converts a
//! document to a tree of libxml2; a stylesheet's result comes back as text. Nothing is loaded from the network,
//! core/pacemaker/xml refuses documents with a document type, and stylesheets write no files. Schemas are compiled once.
//!
//! [`node`] and [`live`] are for libraries whose callers use libxml2's nodes.

mod ffi;
mod folder;
pub mod live;
mod loader;
mod messages;
pub mod node;
mod plain;
mod schema;
mod stylesheet;
mod tree;

pub use folder::{Folder, fetched_schema_folder, schema_folder};
