//! Lists of keys and values that C callers hold.

use capi_ffi::Text;
use capi_ffi::pacemaker::{Chain, KeyValue, entry};
use std::ffi::c_int;
use std::mem::{forget, take};
use std::ptr::null_mut;

/// Appends copies of a key and a value, which may be null. Returns the list's first element.
#[entry(on_panic = null_mut())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn stonith_key_value_add(mut list: Chain<KeyValue>, key: Text, value: Text) -> *mut KeyValue {
    list.extend([KeyValue::new(key, value)]);
    list.into_raw()
}

/// Frees a list. Its keys and values are freed as wanted, and otherwise stay the caller's.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn stonith_key_value_freeall(mut list: Chain<KeyValue>, keys: c_int, values: c_int) {
    for mut element in list.drain() {
        if keys == 0 {
            forget(take(&mut element.key));
        }
        if values == 0 {
            forget(take(&mut element.value));
        }
    }
}
