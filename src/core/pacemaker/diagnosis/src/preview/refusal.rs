//! Asks the CIB manager's own code whether it would accept a new CIB that matches its schema.

use core_cib::{CallOptions, Cib, CibError, Operation, Origin, Request, Schemas, Versioning, refusal_reason};
use core_xml::Document;

fn replacement(new: &Document) -> Request<'_> {
    Request {
        operation: Operation::Replace,
        section: None,
        options: CallOptions::default(),
        data: Some((new, new.root())),
        digest: None,
        origin: Origin::default(),
        access: None,
        newest_schema: None,
    }
}

/// Returns why the content of `new` is refused, however it is loaded.
#[must_use]
pub fn admission_refusal(current: &Document, new: &Document) -> Option<String> {
    // the release only matters for XPaths
    let failure = Cib::with_any_root(current.clone()).admit(&replacement(new), core_types::Release::OLDEST).err()?;
    Some(failure.answer.as_deref().and_then(refusal_reason).unwrap_or("it is invalid").to_owned())
}

/// Returns why the versions of `new` keep it from replacing the whole CIB, as a clause. A bare configuration has none.
#[must_use]
pub fn version_refusal(current: &Document, new: &Document, schemas: &dyn Schemas) -> Option<&'static str> {
    if !new.is_named(new.root(), "cib") {
        return None;
    }
    match Cib::with_any_root(current.clone()).change(&replacement(new), Versioning::Managed, schemas).err()?.error {
        CibError::OldData => Some("its version is older than the cluster's"),
        CibError::FeatureSet => Some("its crm_feature_set is newer than this node's"),
        _ => None,
    }
}
