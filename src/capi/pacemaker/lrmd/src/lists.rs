//! Lists that C callers hold: names, and keys with values.

use crate::types::Name;
use capi_ffi::Text;
use capi_ffi::pacemaker::{Chain, KeyValue, entry};
use std::ptr::null_mut;

/// Appends a pair, unless its key or value is null. Returns the list's first element.
#[entry(on_panic = null_mut())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn lrmd_key_value_add(mut list: Chain<KeyValue>, key: Text, value: Text) -> *mut KeyValue {
    if let (Some(key), Some(value)) = (key.get(), value.get()) {
        list.extend([KeyValue::new(key, value)]);
    }
    list.into_raw()
}

/// Frees a list of pairs.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn lrmd_key_value_freeall(list: Chain<KeyValue>) {
    drop(list);
}

/// Frees a list of names.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn lrmd_list_freeall(list: Chain<Name>) {
    drop(list);
}
