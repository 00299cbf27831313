//! Finds out whether the host's cluster layer is corosync.

use crate::foreign::crm_exit;
use capi_ffi::{call, entry, log};
use core_messages::exit;
use std::{
    ffi::{CStr, c_char, c_uint},
    sync::atomic::{AtomicBool, Ordering},
};

/// The values of `enum cluster_type_e` and `enum pcmk_cluster_layer`. All others are invalid.
const UNKNOWN: c_uint = 1;
const COROSYNC: c_uint = 32;

/// Returns whether the environment names corosync, or else whether that runs. Only yes is remembered: sbd starts before corosync.
/// Ends the process if the environment names another layer.
pub(crate) fn is_corosync() -> bool {
    static IS_FOUND: AtomicBool = AtomicBool::new(false);
    if IS_FOUND.load(Ordering::Relaxed) {
        return true;
    }
    match ["PCMK_cluster_type", "HA_cluster_type"].into_iter().find_map(sys_os::variable) {
        Some(name) if name.eq_ignore_ascii_case("corosync") => {
            log!(Info, c"get_cluster_type", "Assuming an active 'corosync' cluster");
        }
        Some(name) => {
            log!(
                Notice,
                c"get_cluster_type",
                "This installation does not support the '{name}' cluster infrastructure: terminating."
            );
            call::<_, ()>(|| crm_exit(exit::FATAL.into()));
            return false;
        }
        None if pacemaker_client::cluster::is_corosync_running() => {
            log!(Info, c"get_cluster_type", "Detected an active 'corosync' cluster");
        }
        None => {
            log!(Notice, c"get_cluster_type", "Could not determine the current cluster type");
            return false;
        }
    }
    IS_FOUND.store(true, Ordering::Relaxed);
    true
}

fn current() -> c_uint {
    if is_corosync() { COROSYNC } else { UNKNOWN }
}

fn name_of(layer: c_uint) -> &'static CStr {
    match layer {
        UNKNOWN => c"unknown",
        COROSYNC => c"corosync",
        _ => c"invalid",
    }
}

/// Returns the cluster layer.
#[entry(on_panic = UNKNOWN)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn get_cluster_type() -> c_uint {
    current()
}

/// Returns a layer's name.
#[entry(on_panic = c"invalid".as_ptr())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn name_for_cluster_type(layer: c_uint) -> *const c_char {
    name_of(layer).as_ptr()
}

/// Returns whether the cluster layer is corosync.
#[cfg(not(pacemaker_3))]
#[entry(on_panic = 0)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn is_corosync_cluster() -> glib_sys::gboolean {
    is_corosync().into()
}

/// Returns the cluster layer.
#[entry(on_panic = UNKNOWN)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_get_cluster_layer() -> c_uint {
    current()
}

/// Returns a layer's name.
#[entry(on_panic = c"invalid".as_ptr())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_cluster_layer_text(layer: c_uint) -> *const c_char {
    name_of(layer).as_ptr()
}
