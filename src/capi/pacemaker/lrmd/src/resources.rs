//! Creates, copies and frees the descriptions of resources and recurring operations that C callers hold.

use crate::types::{OperationInfo, ResourceInfo};
use capi_ffi::pacemaker::{Owned, entry, hand_over};
use capi_ffi::{In, Text};
use std::ptr::null_mut;

/// Creates a description of a resource.
#[entry(on_panic = null_mut())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn lrmd_new_rsc_info(
    id: Text,
    standard: Text,
    provider: Text,
    kind: Text,
) -> *mut ResourceInfo {
    hand_over(ResourceInfo { id: id.into(), kind: kind.into(), standard: standard.into(), provider: provider.into() })
}

/// Returns a copy of a resource's description.
#[entry(on_panic = null_mut())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn lrmd_copy_rsc_info(info: In<ResourceInfo>) -> *mut ResourceInfo {
    info.cloned().map_or(null_mut(), hand_over)
}

/// Frees a resource's description.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn lrmd_free_rsc_info(info: Option<Owned<ResourceInfo>>) {
    drop(info);
}

/// Frees a recurring operation's description.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn lrmd_free_op_info(info: Option<Owned<OperationInfo>>) {
    drop(info);
}
