//! XML documents as pacemaker uses them: CIBs, messages between daemons, and metadata of agents.
//!
//! Replaces `lib/common/{xml,nvpair,digest,patchset}.c` (2.1.5), which use libxml2's nodes. Here a document is a list of nodes
//! that refer to one text. Changes are tracked as they are made, so that patchsets and reverts only cost as much as the change. The
//! text of a tree equals the reference's byte for byte, because digests on all nodes depend on it.
//!
//! Left to others: files and compression, schemas, access control (core/pacemaker/cib), and libxml2's own nodes, which
//! sys/xml presents as a [`Tree`].
#![forbid(unsafe_code)]

mod builder;
mod change;
mod child_index;
mod compare;
mod digest;
mod document;
mod document_tree;
mod encoding;
mod escape;
mod excerpt;
mod journal;
mod node;
mod outline;
mod parse;
mod patchset;
mod rank_index;
mod repair;
mod storage;
mod text;
mod tree;
mod unescape;
mod version;
mod xpath;

pub use builder::{Limits, is_name, sanitize_id, sanitize_name};
pub use change::Touched;
pub use child_index::{ChildIndex, Wanted};
pub use compare::{AttributeOrder, Deleted, Differences, Differing, Modified};
pub use digest::{
    cib_digest, compact_digest, disk_digest, disk_digests, is_cib_digest, is_disk_digest, operation_digest,
    patched_digest,
};
pub use document::{Document, leading_integer, parse_integer};
pub use encoding::decode_file;
pub use escape::{
    escape_content, escape_entities, escape_legacy, escape_output_attribute, escape_output_text, escaped, relayable,
};
pub use excerpt::{ChildSelection, Excerpt};
pub use journal::Deletion;
pub use node::{Attribute, Element, Kind, Marks};
pub use outline::Outline;
pub use parse::ParseError;
pub use patchset::{
    DIFFERENCE_MARKER, PatchError, Patchset, Version, apply_changes, check_patch_digest, check_patch_version,
    create_patchset, patch_format, patch_versions, patch_versions_in, patch_versions_or, raise_version,
    v1_changes_configuration,
};
pub use text::{Attributes, Escapes, Form, text_of};
pub use tree::{Children, Editable, Step, Tracked, Tree, Walk};
pub use version::compare_versions;
pub use xpath::{Match, XPath, XPathError};
