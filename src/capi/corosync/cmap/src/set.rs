//! Sets and deletes keys.

use crate::handle::{connection, key};
use capi_ffi::guard;
use core_corosync_messages::cmap::Type;
use core_types::CsError;
use corosync_client::REQUEST_MAX;
use std::ffi::{c_char, c_void};

/// Sets a key to a number.
///
/// # Safety
/// Unless null, `name` is a NUL-terminated string.
unsafe fn set_number(handle: u64, name: *const c_char, kind: Type, value: &[u8]) -> Result<(), CsError> {
    // SAFETY: the caller's contract, passed on
    let key = unsafe { key(name) }?;
    connection(handle)?.cmap.set(key, kind.number(), value)
}

/// Sets a key to an `int8_t`.
///
/// # Safety
/// `key_name` is null or a NUL-terminated string.
#[cfg_attr(all_functions_versioned, capi_ffi::symbol_version("COROSYNC_CMAP_1.0"))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cmap_set_int8(handle: u64, key_name: *const c_char, value: i8) -> u32 {
    guard(|| {
        // SAFETY: a string by this function's contract
        unsafe { set_number(handle, key_name, Type::I8, &value.to_ne_bytes()) }
    })
}

/// Sets a key to a `uint8_t`.
///
/// # Safety
/// `key_name` is null or a NUL-terminated string.
#[cfg_attr(all_functions_versioned, capi_ffi::symbol_version("COROSYNC_CMAP_1.0"))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cmap_set_uint8(handle: u64, key_name: *const c_char, value: u8) -> u32 {
    guard(|| {
        // SAFETY: a string by this function's contract
        unsafe { set_number(handle, key_name, Type::U8, &value.to_ne_bytes()) }
    })
}

/// Sets a key to an `int16_t`.
///
/// # Safety
/// `key_name` is null or a NUL-terminated string.
#[cfg_attr(all_functions_versioned, capi_ffi::symbol_version("COROSYNC_CMAP_1.0"))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cmap_set_int16(handle: u64, key_name: *const c_char, value: i16) -> u32 {
    guard(|| {
        // SAFETY: a string by this function's contract
        unsafe { set_number(handle, key_name, Type::I16, &value.to_ne_bytes()) }
    })
}

/// Sets a key to a `uint16_t`.
///
/// # Safety
/// `key_name` is null or a NUL-terminated string.
#[cfg_attr(all_functions_versioned, capi_ffi::symbol_version("COROSYNC_CMAP_1.0"))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cmap_set_uint16(handle: u64, key_name: *const c_char, value: u16) -> u32 {
    guard(|| {
        // SAFETY: a string by this function's contract
        unsafe { set_number(handle, key_name, Type::U16, &value.to_ne_bytes()) }
    })
}

/// Sets a key to an `int32_t`.
///
/// # Safety
/// `key_name` is null or a NUL-terminated string.
#[cfg_attr(all_functions_versioned, capi_ffi::symbol_version("COROSYNC_CMAP_1.0"))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cmap_set_int32(handle: u64, key_name: *const c_char, value: i32) -> u32 {
    guard(|| {
        // SAFETY: a string by this function's contract
        unsafe { set_number(handle, key_name, Type::I32, &value.to_ne_bytes()) }
    })
}

/// Sets a key to a `uint32_t`.
///
/// # Safety
/// `key_name` is null or a NUL-terminated string.
#[cfg_attr(all_functions_versioned, capi_ffi::symbol_version("COROSYNC_CMAP_1.0"))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cmap_set_uint32(handle: u64, key_name: *const c_char, value: u32) -> u32 {
    guard(|| {
        // SAFETY: a string by this function's contract
        unsafe { set_number(handle, key_name, Type::U32, &value.to_ne_bytes()) }
    })
}

/// Sets a key to an `int64_t`.
///
/// # Safety
/// `key_name` is null or a NUL-terminated string.
#[cfg_attr(all_functions_versioned, capi_ffi::symbol_version("COROSYNC_CMAP_1.0"))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cmap_set_int64(handle: u64, key_name: *const c_char, value: i64) -> u32 {
    guard(|| {
        // SAFETY: a string by this function's contract
        unsafe { set_number(handle, key_name, Type::I64, &value.to_ne_bytes()) }
    })
}

/// Sets a key to a `uint64_t`.
///
/// # Safety
/// `key_name` is null or a NUL-terminated string.
#[cfg_attr(all_functions_versioned, capi_ffi::symbol_version("COROSYNC_CMAP_1.0"))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cmap_set_uint64(handle: u64, key_name: *const c_char, value: u64) -> u32 {
    guard(|| {
        // SAFETY: a string by this function's contract
        unsafe { set_number(handle, key_name, Type::U64, &value.to_ne_bytes()) }
    })
}

/// Sets a key to a `float`.
///
/// # Safety
/// `key_name` is null or a NUL-terminated string.
#[cfg_attr(all_functions_versioned, capi_ffi::symbol_version("COROSYNC_CMAP_1.0"))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cmap_set_float(handle: u64, key_name: *const c_char, value: f32) -> u32 {
    guard(|| {
        // SAFETY: a string by this function's contract
        unsafe { set_number(handle, key_name, Type::Float, &value.to_ne_bytes()) }
    })
}

/// Sets a key to a `double`.
///
/// # Safety
/// `key_name` is null or a NUL-terminated string.
#[cfg_attr(all_functions_versioned, capi_ffi::symbol_version("COROSYNC_CMAP_1.0"))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cmap_set_double(handle: u64, key_name: *const c_char, value: f64) -> u32 {
    guard(|| {
        // SAFETY: a string by this function's contract
        unsafe { set_number(handle, key_name, Type::Double, &value.to_ne_bytes()) }
    })
}

/// Sets a key to a value of any type. Only the low byte of `kind` counts.
///
/// # Safety
/// `key_name` is null or a NUL-terminated string. `value` is null or valid for reads of `value_len` bytes.
#[cfg_attr(all_functions_versioned, capi_ffi::symbol_version("COROSYNC_CMAP_1.0"))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cmap_set(
    handle: u64,
    key_name: *const c_char,
    value: *const c_void,
    value_len: usize,
    kind: u32,
) -> u32 {
    guard(|| {
        if value.is_null() {
            return Err(CsError::InvalidParam);
        }
        // SAFETY: a string by this function's contract
        let key = unsafe { key(key_name) }?;
        let connection = connection(handle)?;
        if value_len > REQUEST_MAX {
            return Err(CsError::TooBig);
        }
        // SAFETY: valid by this function's contract
        let value = unsafe { capi_ffi::bytes(value.cast(), value_len) }?;
        connection.cmap.set(key, kind as u8, value)
    })
}

/// Sets a key to a string.
///
/// # Safety
/// `key_name` and `value` are null or NUL-terminated strings.
#[cfg_attr(all_functions_versioned, capi_ffi::symbol_version("COROSYNC_CMAP_1.0"))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cmap_set_string(handle: u64, key_name: *const c_char, value: *const c_char) -> u32 {
    guard(|| {
        // SAFETY: strings by this function's contract
        let (value, key) = unsafe { (capi_ffi::c_str(value)?, key(key_name)?) };
        connection(handle)?.cmap.set(key, Type::String.number(), value)
    })
}

/// Deletes a key.
///
/// # Safety
/// `key_name` is null or a NUL-terminated string.
#[cfg_attr(all_functions_versioned, capi_ffi::symbol_version("COROSYNC_CMAP_1.0"))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cmap_delete(handle: u64, key_name: *const c_char) -> u32 {
    guard(|| {
        // SAFETY: a string by this function's contract
        let key = unsafe { key(key_name) }?;
        connection(handle)?.cmap.delete(key)
    })
}

/// Adds 1 to an integer.
///
/// # Safety
/// `key_name` is null or a NUL-terminated string.
#[cfg_attr(all_functions_versioned, capi_ffi::symbol_version("COROSYNC_CMAP_1.0"))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cmap_inc(handle: u64, key_name: *const c_char) -> u32 {
    guard(|| {
        // SAFETY: a string by this function's contract
        let key = unsafe { key(key_name) }?;
        connection(handle)?.cmap.adjust(key, 1)
    })
}

/// Subtracts 1 from an integer.
///
/// # Safety
/// `key_name` is null or a NUL-terminated string.
#[cfg_attr(all_functions_versioned, capi_ffi::symbol_version("COROSYNC_CMAP_1.0"))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cmap_dec(handle: u64, key_name: *const c_char) -> u32 {
    guard(|| {
        // SAFETY: a string by this function's contract
        let key = unsafe { key(key_name) }?;
        connection(handle)?.cmap.adjust(key, -1)
    })
}
