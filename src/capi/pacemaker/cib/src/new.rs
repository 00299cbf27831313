//! Functions that create and free connections to the CIB.

use crate::callbacks::{free_notify, remove_all_callbacks};
use crate::convert::text;
use crate::disk::log_lines;
use crate::file;
use crate::types::{Cib, variant};
use crate::{native, object, remote};
use capi_ffi::pacemaker::{entry, malloc_bytes};
use core_types::{paths, text::to_bytes};
use pacemaker_client::cib::Address;
use std::ffi::{CStr, OsStr, c_char};
use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf};
use std::ptr::null_mut;

/// Creates the `cib_t` that the environment selects: a shadow CIB, a file, another host's manager, or by default this host's
/// manager.
fn from_environment() -> *mut Cib {
    let mut lines = Vec::new();
    let file = sys_cib::selected_file(&mut lines).filter(pacemaker_client::settings::is_set);
    log_lines(&lines, c"cib_utils.c");
    match file {
        Some(path) => file::new_handle(&path),
        None => Address::from_environment().map_or_else(native::new_handle, remote::new_handle),
    }
}

/// Returns the path of a shadow CIB.
fn shadow_file(name: &str) -> PathBuf {
    let mut lines = Vec::new();
    let path = sys_cib::shadow_file(OsStr::from_bytes(&to_bytes(name)), Path::new(paths::CIB), &mut lines);
    log_lines(&lines, c"cib_utils.c");
    path
}

/// Creates a connection to the CIB that the environment selects.
///
/// # Safety
/// No other thread changes the environment meanwhile.
#[entry(on_panic = null_mut())]
#[unsafe(no_mangle)]
pub(crate) unsafe extern "C-unwind" fn cib_new() -> *mut Cib {
    from_environment()
}

/// Like `cib_new()`, but ignores `CIB_shadow`. For pacemaker 2.1, removes it from the environment.
///
/// # Safety
/// No other thread uses the environment.
#[entry(on_panic = null_mut())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cib_new_no_shadow() -> *mut Cib {
    const NAME: &str = "CIB_shadow";
    let shadow = std::env::var_os(NAME);
    // SAFETY: no other thread uses the environment, by the caller's contract
    unsafe { std::env::remove_var(NAME) };
    let cib = from_environment();
    if let Some(shadow) = shadow.filter(|_| cfg!(pacemaker_3)) {
        // SAFETY: the same
        unsafe { std::env::set_var(NAME, shadow) };
    }
    cib
}

/// Creates a `cib_t` without a variant, which cannot connect yet.
///
/// # Safety
/// As every function of this library, only one thread at a time may call this.
#[entry(on_panic = null_mut(), exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cib_new_variant() -> *mut Cib {
    object::new_handle(variant::UNDEFINED, null_mut(), |_, _| {})
}

/// Creates a connection to this host's manager.
///
/// # Safety
/// As `cib_new_variant()`.
#[entry(on_panic = null_mut())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cib_native_new() -> *mut Cib {
    native::new_handle()
}

/// Creates a connection to a file. Null stands for the file that `CIB_file` names.
///
/// # Safety
/// `path` is null or a string.
#[entry(on_panic = null_mut())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cib_file_new(path: *const c_char) -> *mut Cib {
    if path.is_null() {
        return std::env::var_os("CIB_file").map_or(null_mut(), |path| file::new_handle(Path::new(&path)));
    }
    // SAFETY: a string, by the caller's contract
    let path = unsafe { CStr::from_ptr(path) };
    file::new_handle(Path::new(<std::ffi::OsStr as std::os::unix::ffi::OsStrExt>::from_bytes(path.to_bytes())))
}

/// Creates a connection to a shadow CIB. Returns null for null.
///
/// # Safety
/// `name` is null or a string.
#[entry(on_panic = null_mut())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cib_shadow_new(name: *const c_char) -> *mut Cib {
    // SAFETY: null or a string, by the caller's contract
    match unsafe { text(name) } {
        Some(name) => file::new_handle(&shadow_file(&name)),
        None => null_mut(),
    }
}

/// Returns the path of a shadow CIB. The caller frees it.
///
/// # Safety
/// `name` is null or a string.
#[entry(on_panic = null_mut())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn get_shadow_file(name: *const c_char) -> *mut c_char {
    // SAFETY: null or a string, by the caller's contract. printf(3) prints null like this
    let name = unsafe { text(name) }.unwrap_or_else(|| "(null)".to_owned());
    malloc_bytes(shadow_file(&name).as_os_str().as_bytes())
}

/// Removes all callbacks, also those for calls of other connections.
///
/// # Safety
/// `cib` is null or of this library.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cib_free_callbacks(cib: *mut Cib) {
    // SAFETY: null or of this library, by the caller's contract
    unsafe { free_notify(cib) };
    remove_all_callbacks();
}

/// Signs off and frees a connection.
///
/// # Safety
/// `cib` is null or of this library. It is not used any more.
#[entry]
#[unsafe(no_mangle)]
pub(crate) unsafe extern "C-unwind" fn cib_delete(cib: *mut Cib) {
    // SAFETY: null or of this library, by the caller's contract
    unsafe { cib_free_callbacks(cib) };
    // SAFETY: the same; a live `cib_t` has its operations
    let free = unsafe { cib.as_ref() }.and_then(|cib| unsafe { cib.cmds.as_ref() }).and_then(|cmds| cmds.free);
    if let Some(free) = free {
        // SAFETY: the variant's own function
        unsafe { free(cib) };
    }
}
