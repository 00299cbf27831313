//! The CIB manager's cluster options in GLib's tables. `core_cib_model::options` defines the options.

use crate::convert::{c_text, text};
use capi_ffi::pacemaker::{entry, log};
use core_cib::properties;
use core_cib_model::options::{self, ClusterOption, Daemon, metadata};
use glib_sys::{GFALSE, GHashTable, GTRUE, gboolean};
use std::ffi::{CStr, CString, c_char};
use std::ptr::null;
use std::sync::OnceLock;
use sys_xml::node::{self, XmlNode};

/// Returns the CIB manager's options, which are the same in all releases.
fn known_options() -> impl Iterator<Item = ClusterOption> {
    options::of(Daemon::CibManager, core_types::Release::OLDEST)
}

/// Returns a table's value, or null if it has none.
///
/// # Safety
/// `table` is null or a table of strings.
unsafe fn lookup(table: *mut GHashTable, name: &CStr) -> *const c_char {
    if table.is_null() {
        return null();
    }
    // SAFETY: g_hash_table_lookup(): a table of strings, by the caller's contract
    unsafe { glib_sys::g_hash_table_lookup(table, name.as_ptr().cast()).cast_const().cast() }
}

/// Inserts copies of a name and a value into a table.
///
/// # Safety
/// `table` is a table of strings that it frees with free(3).
unsafe fn insert(table: *mut GHashTable, name: &str, value: &str) {
    let (name, value): (CString, CString) = (c_text(name), c_text(value));
    // SAFETY: g_hash_table_insert(), strdup(3): the table owns the copies and frees them
    unsafe {
        glib_sys::g_hash_table_insert(table, libc::strdup(name.as_ptr()).cast(), libc::strdup(value.as_ptr()).cast());
    }
}

/// Returns an option's value in a table, or the default if it is missing or invalid. Stores that default in the table,
/// unless the table is null.
///
/// # Safety
/// As [`lookup`] and, where the table is not null, [`insert`].
unsafe fn option_value(table: *mut GHashTable, option: &ClusterOption) -> *const c_char {
    const FUNCTION: &CStr = c"cluster_option_value";
    let name = c_text(option.name);
    // SAFETY: the caller's contract, passed on
    let found = unsafe { lookup(table, &name) };
    // SAFETY: null or a string of the table
    if let Some(value) = unsafe { text(found) } {
        if option.accepts(&value) {
            return found;
        }
        let (name, default) = (option.name, option.default);
        log!(
            Error,
            FUNCTION,
            "Using default value for cluster option '{name}' because '{value}' is invalid: {default}"
        );
    }
    if table.is_null() {
        // SAFETY: g_intern_string(): a string, of which it keeps a copy for ever
        return unsafe { glib_sys::g_intern_string(c_text(option.default).as_ptr()) };
    }
    // SAFETY: the caller's contract, passed on
    unsafe {
        insert(table, option.name, option.default);
        lookup(table, &name)
    }
}

/// Prints the options' meta-data.
///
/// # Safety
/// This function is always safe.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cib_metadata() {
    static TEXT: OnceLock<CString> = OnceLock::new();
    let text = TEXT.get_or_init(|| c_text(&metadata(Daemon::CibManager, pacemaker_client::nearest_release())));
    // SAFETY: printf(3): uses C's own buffer, so that the output stays in order with that of the program
    unsafe { libc::printf(c"%s".as_ptr(), text.as_ptr()) };
}

/// Replaces missing and invalid options in a table with their defaults.
///
/// # Safety
/// `options` is null or a table of strings that it frees with free(3).
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn verify_cib_options(options: *mut GHashTable) {
    for option in known_options() {
        // SAFETY: the caller's contract, passed on
        unsafe { option_value(options, &option) };
    }
}

/// Returns an option's value, or null for an unknown option.
///
/// # Safety
/// As `verify_cib_options()`; `name` is null or a string.
#[entry(on_panic = null())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cib_pref(options: *mut GHashTable, name: *const c_char) -> *const c_char {
    // SAFETY: null or a string, by the caller's contract
    let Some(name) = (unsafe { text(name) }) else { return null() };
    match known_options().find(|option| option.name.eq_ignore_ascii_case(&name)) {
        // SAFETY: the caller's contract, passed on
        Some(option) => unsafe { option_value(options, &option) },
        None => null(),
    }
}

/// Fills a table with the cluster options that are currently in effect in a CIB.
///
/// # Safety
/// As `verify_cib_options()`; `cib` is null or a node.
#[entry(on_panic = GFALSE)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cib_read_config(options: *mut GHashTable, cib: *mut XmlNode) -> gboolean {
    // SAFETY: null or a node, by the caller's contract
    let Some(cib) = (unsafe { node::read(cib) }).filter(|_| !options.is_null()) else { return GFALSE };
    // SAFETY: g_hash_table_remove_all(): a table, by the caller's contract
    unsafe { glib_sys::g_hash_table_remove_all(options) };
    for (name, value) in properties(&cib, &sys_cib::now()) {
        // SAFETY: the caller's contract, passed on
        unsafe { insert(options, &name, &value) };
    }
    // SAFETY: the same
    unsafe { verify_cib_options(options) };
    GTRUE
}
