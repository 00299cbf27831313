//! The CIB: one document with a cluster's configuration and status, and the requests that change it.
//!
//! Replaces `lib/cib/cib_ops.c` and `cib_perform_op()` of `lib/cib/cib_utils.c` (2.1.5). The reference copies the whole document
//! for each change and compares the copies. A [`Cib`] is changed in place and reverted if the request fails, so the cost of a
//! request depends on the size of its change. The daemon and the library's file backend share this code.
//!
//! Left to others: whether access rules apply to a user, schemas (see [`Schemas`]), which node performs a request
//! (`core_cib_manager`), and the disk.
#![forbid(unsafe_code)]

mod access;
mod admission;
pub mod attribute;
mod change;
mod diff_log;
mod difference;
mod follower;
mod merge;
mod options;
mod query;
pub mod schema;
mod section;
pub mod stored;
mod transaction;
mod xpath;

pub use access::{Access, Decision, Permission, Sight, WriteRule, is_scaffolding};
pub use admission::refusal_reason;
pub use change::{Change, Failure, Origin, Request, Schemas, Upgraded, Versioning};
pub use diff_log::{lines as patch_lines, lines_for as patch_lines_for};
pub use difference::{Checks, difference, needs_old_patchset, patch_error, versioned_digest};
pub use follower::{Follower, Update};
pub use merge::merge_into;
pub use options::{Options, properties};
pub use query::Answer;
pub use section::{find as find_section, part_of, xpath as section_xpath};
pub use transaction::Transaction;

pub use core_messages::cib::{CallOptions, CibError, Operation};
use core_types::Release;
use core_xml::{Document, Element, compare_versions};

/// Number of nodes in a configuration from which it is quicker to analyse the schema and validate only a change.
const LARGE_CONFIGURATION: usize = 1500;

/// A CIB.
#[derive(Clone, Debug)]
pub struct Cib {
    document: Document,
    /// Schema that the CIB is known to match.
    valid_schema: Option<String>,
}

impl Cib {
    /// Creates a CIB from a document whose root is `<cib>`. Drops text between elements.
    ///
    /// # Errors
    /// [`CibError::Invalid`] for another root.
    pub fn new(mut document: Document) -> Result<Cib, CibError> {
        if document.name(document.root()) != Some("cib") {
            return Err(CibError::Invalid);
        }
        document.strip_text(document.root());
        Ok(Cib { document, valid_schema: None })
    }

    /// Creates a CIB from a document with any root. Without a `<cib>` in it, the CIB has no sections.
    #[must_use]
    pub fn with_any_root(mut document: Document) -> Cib {
        document.strip_text(document.root());
        Cib { document, valid_schema: None }
    }

    /// Creates a CIB for reading only. Keeps all text, so that ids of the document's nodes stay valid.
    #[must_use]
    pub fn preserving_text(document: Document) -> Cib {
        Cib { document, valid_schema: None }
    }

    /// Creates the empty CIB that a cluster starts with (`createEmptyCib()`), with the given schema name.
    #[must_use]
    pub fn empty(schema: &str, epoch: i32, release: Release) -> Cib {
        let mut document = Document::new("cib");
        let root = document.root();
        document.set_attribute(root, "crm_feature_set", &release.feature_set().to_string());
        document.set_attribute(root, "validate-with", schema);
        if release.has(core_types::Change::AdminEpochComesFirst) {
            document.set_attribute(root, "admin_epoch", "0");
        }
        document.set_attribute(root, "epoch", &epoch.to_string());
        document.set_attribute(root, "num_updates", "0");
        document.set_attribute(root, "admin_epoch", "0");
        let configuration = document.append_element(root, "configuration");
        document.append_element(root, "status");
        for section in ["crm_config", "nodes", "resources", "constraints"] {
            document.append_element(configuration, section);
        }
        if let Some(stickiness) = release.stickiness_of_new_cib() {
            let defaults = document.append_element(configuration, "rsc_defaults");
            let set = document.append_element(defaults, "meta_attributes");
            document.set_attribute(set, "id", "build-resource-defaults");
            let pair = document.append_element(set, "nvpair");
            document.set_attribute(pair, "id", "build-resource-stickiness");
            document.set_attribute(pair, "name", "resource-stickiness");
            document.set_attribute(pair, "value", stickiness);
        }
        Cib { document, valid_schema: None }
    }

    /// Sets `num_updates`, the last part of the version. Returns its former value, by default 0.
    pub fn set_num_updates(&mut self, updates: &str) -> String {
        let root = self.document.root();
        let before = self.document.attribute(root, "num_updates").unwrap_or("0").to_owned();
        self.document.set_attribute(root, "num_updates", updates);
        before
    }

    /// Returns the element of a section, if present. Unknown names select the whole CIB.
    #[must_use]
    pub fn section(&self, section: Option<&str>) -> Option<Element> {
        section::find(&self.document, section)
    }

    /// Returns the CIB's feature set if it is higher than a release's. That release must not use the CIB.
    #[must_use]
    pub fn feature_set_above(&self, release: Release) -> Option<&str> {
        let feature_set = self.document.attribute(self.document.root(), "crm_feature_set")?;
        compare_versions(feature_set, &release.feature_set().to_string()).is_gt().then_some(feature_set)
    }

    /// Returns whether the CIB names no schema although a release requires one. It is invalid then.
    #[must_use]
    pub fn lacks_schema(&self, release: Release) -> bool {
        release.has(core_types::Change::SchemaIsRequired)
            && self.document.attribute(self.document.root(), "validate-with").is_none()
    }

    /// Returns whether the CIB matches the schema that it names. If it does and is large, the next change is validated
    /// without the parts that it cannot affect.
    pub fn validate(&mut self, schemas: &dyn Schemas) -> bool {
        let (document, root) = (&self.document, self.document.root());
        let is_valid = schemas.is_valid(document);
        let configuration = document.child(root, Some("configuration"));
        let is_large = configuration.is_some_and(|top| document.walk(top).nodes().nth(LARGE_CONFIGURATION).is_some());
        if is_valid && is_large {
            self.valid_schema = document.attribute(root, "validate-with").map(str::to_owned);
        }
        is_valid
    }

    /// Converts the CIB into its document.
    #[must_use]
    pub fn into_document(self) -> Document {
        self.document
    }

    /// Returns the CIB's document.
    #[must_use]
    pub fn document(&self) -> &Document {
        &self.document
    }
}
