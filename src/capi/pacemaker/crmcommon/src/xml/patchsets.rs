//! Creates and applies patchsets. Pacemaker 3.0 knows only format 2.

use super::{
    changes::xml_acl_disable,
    decode,
    digests::{new_digest, versioned_digest},
};
use capi_ffi::pacemaker::{c_text, entry, log};
use capi_ffi::{InOut, Out, write_optional};
use core_cib::CibError;
use core_xml::{AttributeOrder, Attributes, Document, PatchError, Version};
use pacemaker_client::nearest_release;
use std::ffi::c_int;
use sys_xml::live::{Changes, Node, Tracking, Values};

/// Returns whether this library knows a format. Logs it if not.
fn is_known(format: c_int) -> bool {
    let is_known = format == 2 || (format == 1 && !cfg!(pacemaker_3));
    if !is_known {
        log!(Error, c"xml_apply_patchset", "Unknown patch format: {format}");
    }
    is_known
}

/// Returns the format that all nodes with a CIB's feature set can read.
fn default_format(cib: Node) -> c_int {
    let is_old = |about: Document| core_cib::needs_old_patchset(&about, nearest_release());
    if !cfg!(pacemaker_3) && cib.read_attributes().is_some_and(is_old) { 1 } else { 2 }
}

/// Returns a patchset from `source` to the tracked CIB `root`, without a digest.
fn describe_changes(format: c_int, source: Node, root: Node, tracking: Tracking) -> Option<Document> {
    if format == 2 {
        return tracking.patchset(source);
    }

    let feature_set = nearest_release().feature_set().to_string();
    let mut diff = root.read()?.patchset_v1_from(&source.read()?, &feature_set, tracking.configuration_changed())?.diff;
    // that is left to `patchset_process_digest()`
    diff.remove_attribute(diff.root(), "digest");
    Some(diff)
}

/// Returns the tracked changes of `target` as a patchset, or null if there are none. A document that was never tracked is compared
/// with `source`.
#[entry(on_panic = None)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn xml_create_patchset(
    format: c_int,
    source: Option<Node>,
    target: Option<Node>,
    configuration: Out<bool>,
    raises_version: bool,
) -> Option<Node> {
    let root = target?.root()?;
    let source = source.unwrap_or(root);
    let format = if format == 0 { default_format(source) } else { format };
    if !is_known(format) {
        return None;
    }

    let changes = root.changes();
    // SAFETY: as for `xml_acl_disable()`, which upstream calls, too. A new document has no rules, so its comparison deletes nothing.
    let tracking = unsafe {
        xml_acl_disable(target);
        match changes {
            Changes::Tracked(tracking) => tracking,
            Changes::New => root.infer_changes(source, AttributeOrder::Significant)?,
            Changes::Accepted => return None,
        }
    };

    let mut diff = None;
    if tracking.is_dirty() {
        write_optional(configuration, tracking.configuration_changed());
        if raises_version {
            tracking.raise_version();
        }
        diff = describe_changes(format, source, root, tracking);
    }

    if matches!(changes, Changes::New) {
        tracking.discard();
    }
    Node::from_document(&diff?)
}

/// Adds the digest of the result to a patchset, if it is wanted or format 1 needs it.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn patchset_process_digest(
    patchset: Option<Node>,
    source: Option<Node>,
    target: Option<Node>,
    is_wanted: bool,
) {
    let (Some(patchset), Some(source), Some(target)) = (patchset, source, target) else { return };
    let digest = if cfg!(pacemaker_3) {
        is_wanted.then(|| new_digest(target, Attributes::Content))
    } else {
        let is_needed = patchset.patch_format() <= 1;
        let feature_set = source.value(c"crm_feature_set");
        let feature_set = feature_set.as_deref().map(decode);
        (is_wanted || is_needed).then(|| versioned_digest(target, false, Attributes::Content, feature_set.as_deref()))
    };
    if let Some(digest) = digest.flatten() {
        patchset.set(c"digest", c_text(&digest));
    }
}

/// Reads the versions after and before a patchset. Missing parts keep their values. Returns true for an unknown format.
#[entry(on_panic = true)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn xml_patch_versions(
    patchset: Option<Node>,
    after: InOut<[c_int; 3]>,
    before: InOut<[c_int; 3]>,
) -> bool {
    let Some((after, before)) = after.zip(before) else { return true };
    if !is_known(patchset.map_or(1, Node::patch_format)) {
        return true;
    }

    let Some(patchset) = patchset else { return false };
    let version = |[admin_epoch, epoch, num_updates]: [c_int; 3]| Version { admin_epoch, epoch, num_updates };
    let (from, to) = patchset.patch_versions_or(version(*before), version(*after));
    *before = [from.admin_epoch, from.epoch, from.num_updates];
    *after = [to.admin_epoch, to.epoch, to.num_updates];
    false
}

/// Applies a patchset in place. Returns 0 or a negative code.
#[entry(on_panic = CibError::DiffFailed.rc())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn xml_apply_patchset(
    cib: Option<Node>,
    patchset: Option<Node>,
    check_version: bool,
) -> c_int {
    let Some(patchset) = patchset.filter(|patchset| patchset.is_element()) else { return 0 };
    let Some(cib) = cib else { return -libc::EINVAL };
    if !is_known(patchset.patch_format()) {
        return -libc::EINVAL;
    }

    // SAFETY: deleted nodes are not used again, by the header's contract
    let Err(error) = (unsafe { cib.apply(patchset, check_version, Values::Plain) }) else { return 0 };
    match error {
        PatchError::Newer { .. } => log!(Debug, c"xml_apply_patchset", "{error}"),
        PatchError::Older { .. } | PatchError::Digest { .. } => log!(Info, c"xml_apply_patchset", "{error}"),
        _ => log!(Error, c"xml_apply_patchset", "{error}"),
    }
    CibError::from(error).rc()
}
