//! The CIB manager's cluster options in GLib's tables. `core_cib_model::options` defines the options.

use crate::xml::read;
use capi_ffi::Text;
use capi_ffi::pacemaker::{Table, c_text, entry, log, text};
use core_cib::properties;
use core_cib_model::options::{self, ClusterOption, Daemon, metadata};
use glib_sys::{GFALSE, GTRUE, gboolean};
use std::ffi::c_char;
use std::ptr::null;
use sys_xml::live::Node;

/// Returns the CIB manager's options, which are the same in all releases.
fn known_options() -> impl Iterator<Item = ClusterOption> {
    options::of(Daemon::CibManager, core_types::Release::OLDEST)
}

/// Returns the address of a table's value, and a copy of the value.
fn lookup(table: Table, name: &str) -> Option<(*const c_char, String)> {
    if table.as_ptr().is_null() {
        return None;
    }

    // SAFETY: a `Table` has strings as keys, and null or strings as values
    unsafe {
        let value = glib_sys::g_hash_table_lookup(table.as_ptr(), c_text(name).as_ptr().cast()).cast_const().cast();
        Some((value, text(value)?))
    }
}

fn insert(table: Table, name: &str, value: &str) {
    table.insert(&c_text(name), c_text(value).as_c_str().into());
}

/// Returns an option's value in a table, or the default if it is missing or invalid. Stores that default in the table,
/// unless the table is null.
fn option_value(table: Table, option: &ClusterOption) -> *const c_char {
    let ClusterOption { name, default, .. } = option;
    if let Some((address, value)) = lookup(table, name) {
        if option.accepts(&value) {
            return address;
        }
        log!(
            Error,
            c"cluster_option_value",
            "Using default value for cluster option '{name}' because '{value}' is invalid: {default}"
        );
    }

    insert(table, name, default);
    match lookup(table, name) {
        Some((address, _)) => address,
        // SAFETY: g_intern_string(): a string, of which it keeps a copy for ever
        None => unsafe { glib_sys::g_intern_string(c_text(default).as_ptr()) },
    }
}

fn fill_in_defaults(table: Table) {
    for option in known_options() {
        option_value(table, &option);
    }
}

/// Prints the options' meta-data.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cib_metadata() {
    let text = c_text(&metadata(Daemon::CibManager, pacemaker_client::nearest_release()));
    // SAFETY: printf(3): the format takes one string. C's own buffer keeps the output in order with the program's
    unsafe { libc::printf(c"%s".as_ptr(), text.as_ptr()) };
}

/// Replaces missing and invalid options in a table with their defaults.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn verify_cib_options(options: Table) {
    fill_in_defaults(options);
}

/// Returns an option's value, or null for an unknown option.
#[entry(on_panic = null())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cib_pref(options: Table, name: Text) -> *const c_char {
    let Some(name) = name.decoded() else { return null() };
    let option = known_options().find(|option| option.name.eq_ignore_ascii_case(&name));
    option.map_or(null(), |option| option_value(options, &option))
}

/// Fills a table with the cluster options that are currently in effect in a CIB.
#[entry(on_panic = GFALSE)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cib_read_config(options: Table, cib: Option<Node>) -> gboolean {
    let Some(cib) = read(cib) else { return GFALSE };
    if options.as_ptr().is_null() {
        return GFALSE;
    }

    // SAFETY: g_hash_table_remove_all(): a `Table` that is not null
    unsafe { glib_sys::g_hash_table_remove_all(options.as_ptr()) };
    for (name, value) in properties(&cib, &sys_cib::now()) {
        insert(options, &name, &value);
    }
    fill_in_defaults(options);
    GTRUE
}
