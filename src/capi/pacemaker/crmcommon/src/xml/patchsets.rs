//! Creates and applies patchsets. Pacemaker 3.0 knows only format 2.

use super::{
    changes::{Changes, changes, end_checks},
    decode,
    digests::{new_digest, versioned_digest},
};
use capi_ffi::pacemaker::{c_text, entry, log};
use core_cib::CibError;
use core_xml::{AttributeOrder, Attributes, Document, PatchError, Version, patch_versions_or};
use pacemaker_client::nearest_release;
use std::ffi::c_int;
use sys_xml::live::{Node, Values, apply_patchset};

fn format_of(patchset: &Document) -> c_int {
    patchset.integer(patchset.root(), "format").unwrap_or(1)
}

/// Returns whether this library knows a format. Logs it if not.
fn is_known(format: c_int) -> bool {
    let is_known = format == 2 || (format == 1 && !cfg!(pacemaker_3));
    if !is_known {
        log!(Error, c"xml_apply_patchset", "Unknown patch format: {format}");
    }
    is_known
}

/// Returns a document with its changes, if it has any. One that was never tracked is compared with `source`.
fn changed_document(source: Node, root: Node) -> Option<Document> {
    let document = match changes(root) {
        Changes::Tracked(document) => *document,
        Changes::Unknown => return None,
        Changes::New => {
            let mut document = root.read()?;
            document.infer_changes(&source.read()?, AttributeOrder::Significant);
            document
        }
    };
    document.is_dirty().then_some(document)
}

/// Raises the version of a CIB and of its changed copy.
fn raise_version(root: Node, document: &mut Document) {
    document.raise_version();
    for name in ["num_updates", "epoch"] {
        if let Some(value) = document.attribute(document.root(), name) {
            root.set(&c_text(name), c_text(value));
        }
    }
}

/// Returns the tracked changes of `target` as a patchset. Returns null if there are none, or if any is forbidden.
#[entry(on_panic = None)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn xml_create_patchset(
    format: c_int,
    source: Option<Node>,
    target: Option<Node>,
    configuration: Option<&mut bool>,
    raises_version: bool,
) -> Option<Node> {
    let root = target?.root()?;
    let (source, release) = (source.unwrap_or(root), nearest_release());
    let about = source.read_attributes()?;
    let format = match format {
        0 if !cfg!(pacemaker_3) && core_cib::needs_old_patchset(&about, release) => 1,
        0 => 2,
        _ => format,
    };
    if !is_known(format) || end_checks(target) {
        return None;
    }
    let mut document = changed_document(source, root)?;
    if let Some(configuration) = configuration {
        *configuration = document.configuration_changed();
    }
    if raises_version {
        raise_version(root, &mut document);
    }
    let mut diff = match format {
        1 => document.patchset_v1(&source.read()?, &release.feature_set().to_string()),
        _ => document.patchset((&about, about.root())),
    }?
    .diff;
    // that is left to `patchset_process_digest()`
    diff.remove_attribute(diff.root(), "digest");
    Node::from_document(&diff)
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
        let is_needed = patchset.read_attributes().is_some_and(|about| format_of(&about) <= 1);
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
    after: Option<&mut [c_int; 3]>,
    before: Option<&mut [c_int; 3]>,
) -> bool {
    let patchset = patchset.and_then(Node::read).unwrap_or_else(|| Document::new("diff"));
    let Some((after, before)) = after.zip(before).filter(|_| is_known(format_of(&patchset))) else { return true };
    let version = |[admin_epoch, epoch, num_updates]: [c_int; 3]| Version { admin_epoch, epoch, num_updates };
    let (from, to) = patch_versions_or(&patchset, version(*before), version(*after));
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
    let Some(patchset) = patchset.and_then(Node::read) else { return 0 };
    let Some(cib) = cib.filter(|_| is_known(format_of(&patchset))) else { return -libc::EINVAL };
    // SAFETY: deleted nodes are not used again, by the header's contract
    let Err(error) = (unsafe { apply_patchset(cib, patchset, check_version, Values::Plain) }) else { return 0 };
    match error {
        PatchError::Newer { .. } => log!(Debug, c"xml_apply_patchset", "{error}"),
        PatchError::Older { .. } | PatchError::Digest { .. } => log!(Info, c"xml_apply_patchset", "{error}"),
        _ => log!(Error, c"xml_apply_patchset", "{error}"),
    }
    CibError::from(error).rc()
}
