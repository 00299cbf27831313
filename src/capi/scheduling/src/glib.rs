//! Converts between GLib's lists, tables and strings, and Rust's.

use capi_ffi::c_str;
use capi_ffi::pacemaker::{c_text, entries, malloc_text, table};
use core_types::text::from_bytes;
use glib_sys::{GHashTable, GList};
use std::collections::BTreeMap;
use std::ffi::{CStr, c_char};
use std::ptr::null_mut;

/// Creates a list for g_list_free().
pub fn list_of<T>(items: impl IntoIterator<Item = *mut T>) -> *mut GList {
    // SAFETY: g_list_prepend(): null or a list of this function's own
    let reversed =
        items.into_iter().fold(null_mut(), |list, item| unsafe { glib_sys::g_list_prepend(list, item.cast()) });
    // SAFETY: g_list_reverse(): the same
    unsafe { glib_sys::g_list_reverse(reversed) }
}

/// Returns the items of a list.
///
/// # Safety
/// `list` is null or a list that does not change while the result is used.
pub unsafe fn items<T>(list: *const GList) -> impl Iterator<Item = *mut T> {
    // SAFETY: null or elements of the list, by the caller's contract
    let elements = std::iter::successors(unsafe { list.as_ref() }, |element| unsafe { element.next.as_ref() });
    elements.map(|element| element.data.cast())
}

/// Returns a copy of a text that lasts as long as the process. Equal texts share it.
#[must_use]
pub fn lasting_text(text: &str) -> *const c_char {
    // SAFETY: g_intern_string(): a string, which it copies
    unsafe { glib_sys::g_intern_string(c_text(text).as_ptr()) }
}

/// Creates a table that frees its strings, with copies of these names and values.
pub fn string_table<'a>(pairs: impl IntoIterator<Item = (&'a String, impl AsRef<str>)>) -> *mut GHashTable {
    let table = table();
    // SAFETY: a new table that frees its strings
    pairs.into_iter().for_each(|(name, value)| unsafe { insert_text(table, name, value.as_ref()) });
    table
}

/// Inserts copies of a name and a value, which replace those with the same name.
///
/// # Safety
/// `table` is a table of strings that frees them with free(3).
pub unsafe fn insert_text(table: *mut GHashTable, name: &str, value: &str) {
    // SAFETY: g_hash_table_replace(): the caller's contract
    unsafe { glib_sys::g_hash_table_replace(table, malloc_text(name).cast(), malloc_text(value).cast()) };
}

/// Returns the value for a name, or null.
///
/// # Safety
/// `table` is null or a table whose keys are strings.
#[must_use]
pub unsafe fn look_up<T>(table: *mut GHashTable, name: &str) -> *mut T {
    if table.is_null() {
        return null_mut();
    }
    // SAFETY: g_hash_table_lookup(): the caller's contract
    unsafe { glib_sys::g_hash_table_lookup(table, c_text(name).as_ptr().cast()) }.cast()
}

/// Returns the names and values in a table, without names whose value is null.
///
/// # Safety
/// `table` is null or a table of strings.
#[must_use]
pub unsafe fn strings_in(table: *mut GHashTable) -> BTreeMap<String, String> {
    let convert = |text: &CStr| from_bytes(text.to_bytes()).into_owned();
    // SAFETY: the caller's contract, passed on
    let entries = unsafe { entries(table) };
    entries.into_iter().filter_map(|(name, value)| Some((convert(&name), convert(&value?)))).collect()
}

/// Returns the first node of a list for which `key` returns the wanted text, without regard to case. Null matches nothing.
///
/// # Safety
/// `nodes` is null or a list of nodes that `key` accepts. `wanted` and the results of `key` are null or strings.
pub unsafe fn find_node<Node>(
    nodes: *const GList,
    wanted: *const c_char,
    key: unsafe fn(&Node) -> *const c_char,
) -> *mut Node {
    // SAFETY: the caller's contract
    unsafe {
        let Ok(wanted) = c_str(wanted) else { return null_mut() };
        let is_wanted = |node: &Node| c_str(key(node)).is_ok_and(|own| own.eq_ignore_ascii_case(wanted));
        items::<Node>(nodes).find(|node| node.as_ref().is_some_and(is_wanted)).unwrap_or(null_mut())
    }
}

/// Lets a function change a copy of a table, and applies its changes. Other entries keep their addresses.
///
/// # Safety
/// `table` is a table of strings that frees them with free(3).
pub(crate) unsafe fn edit(table: *mut GHashTable, change: impl FnOnce(&mut BTreeMap<String, String>)) {
    // SAFETY: the caller's contract, passed on
    let before = unsafe { strings_in(table) };
    let mut after = before.clone();
    change(&mut after);
    for name in before.keys().filter(|name| !after.contains_key(*name)) {
        // SAFETY: g_hash_table_remove(): the caller's table, and a string
        unsafe { glib_sys::g_hash_table_remove(table, c_text(name).as_ptr().cast()) };
    }
    for (name, value) in after.iter().filter(|(name, value)| before.get(*name) != Some(value)) {
        // SAFETY: the caller's contract, passed on
        unsafe { insert_text(table, name, value) };
    }
}
