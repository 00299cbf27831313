//! Reads the values of keys.

use crate::handle::{connection, key};
use capi_ffi::{guard, set_required};
use core_corosync_messages::cmap::Type;
use core_types::CsError;
use corosync_client::cmap::GET_MAX;
use std::ffi::{c_char, c_void};

/// Buffer size for a number, in bytes, as in the reference. A longer value causes the same error as one of a wrong type.
const NUMBER_ROOM: usize = 16;

/// Reads a key's value and returns its bytes in native order. Returns `CS_ERR_INVALID_PARAM` if its type is not `kind`.
///
/// # Safety
/// Unless null, `name` is a NUL-terminated string.
unsafe fn get_number<const N: usize>(handle: u64, name: *const c_char, kind: Type) -> Result<[u8; N], CsError> {
    // SAFETY: the caller's contract, passed on
    let key = unsafe { key(name) }?;
    let result = connection(handle)?.cmap.get(key, NUMBER_ROOM)?;
    if result.kind != kind.number() {
        return Err(CsError::InvalidParam);
    }
    result.value.try_into().map_err(|_| CsError::Library)
}

/// Gets an `int8_t`.
///
/// # Safety
/// `key_name` is null or a NUL-terminated string. `value` is null or valid for a write.
#[cfg_attr(all_functions_versioned, capi_ffi::symbol_version("COROSYNC_CMAP_1.0"))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cmap_get_int8(handle: u64, key_name: *const c_char, value: *mut i8) -> u32 {
    guard(|| {
        // SAFETY: a string and a place by this function's contract
        unsafe { set_required(value, i8::from_ne_bytes(get_number(handle, key_name, Type::I8)?)) }
    })
}

/// Gets a `uint8_t`.
///
/// # Safety
/// `key_name` is null or a NUL-terminated string. `value` is null or valid for a write.
#[cfg_attr(all_functions_versioned, capi_ffi::symbol_version("COROSYNC_CMAP_1.0"))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cmap_get_uint8(handle: u64, key_name: *const c_char, value: *mut u8) -> u32 {
    guard(|| {
        // SAFETY: a string and a place by this function's contract
        unsafe { set_required(value, u8::from_ne_bytes(get_number(handle, key_name, Type::U8)?)) }
    })
}

/// Gets an `int16_t`.
///
/// # Safety
/// `key_name` is null or a NUL-terminated string. `value` is null or valid for a write.
#[cfg_attr(all_functions_versioned, capi_ffi::symbol_version("COROSYNC_CMAP_1.0"))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cmap_get_int16(handle: u64, key_name: *const c_char, value: *mut i16) -> u32 {
    guard(|| {
        // SAFETY: a string and a place by this function's contract
        unsafe { set_required(value, i16::from_ne_bytes(get_number(handle, key_name, Type::I16)?)) }
    })
}

/// Gets a `uint16_t`.
///
/// # Safety
/// `key_name` is null or a NUL-terminated string. `value` is null or valid for a write.
#[cfg_attr(all_functions_versioned, capi_ffi::symbol_version("COROSYNC_CMAP_1.0"))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cmap_get_uint16(handle: u64, key_name: *const c_char, value: *mut u16) -> u32 {
    guard(|| {
        // SAFETY: a string and a place by this function's contract
        unsafe { set_required(value, u16::from_ne_bytes(get_number(handle, key_name, Type::U16)?)) }
    })
}

/// Gets an `int32_t`.
///
/// # Safety
/// `key_name` is null or a NUL-terminated string. `value` is null or valid for a write.
#[cfg_attr(all_functions_versioned, capi_ffi::symbol_version("COROSYNC_CMAP_1.0"))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cmap_get_int32(handle: u64, key_name: *const c_char, value: *mut i32) -> u32 {
    guard(|| {
        // SAFETY: a string and a place by this function's contract
        unsafe { set_required(value, i32::from_ne_bytes(get_number(handle, key_name, Type::I32)?)) }
    })
}

/// Gets a `uint32_t`.
///
/// # Safety
/// `key_name` is null or a NUL-terminated string. `value` is null or valid for a write.
#[cfg_attr(all_functions_versioned, capi_ffi::symbol_version("COROSYNC_CMAP_1.0"))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cmap_get_uint32(handle: u64, key_name: *const c_char, value: *mut u32) -> u32 {
    guard(|| {
        // SAFETY: a string and a place by this function's contract
        unsafe { set_required(value, u32::from_ne_bytes(get_number(handle, key_name, Type::U32)?)) }
    })
}

/// Gets an `int64_t`.
///
/// # Safety
/// `key_name` is null or a NUL-terminated string. `value` is null or valid for a write.
#[cfg_attr(all_functions_versioned, capi_ffi::symbol_version("COROSYNC_CMAP_1.0"))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cmap_get_int64(handle: u64, key_name: *const c_char, value: *mut i64) -> u32 {
    guard(|| {
        // SAFETY: a string and a place by this function's contract
        unsafe { set_required(value, i64::from_ne_bytes(get_number(handle, key_name, Type::I64)?)) }
    })
}

/// Gets a `uint64_t`.
///
/// # Safety
/// `key_name` is null or a NUL-terminated string. `value` is null or valid for a write.
#[cfg_attr(all_functions_versioned, capi_ffi::symbol_version("COROSYNC_CMAP_1.0"))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cmap_get_uint64(handle: u64, key_name: *const c_char, value: *mut u64) -> u32 {
    guard(|| {
        // SAFETY: a string and a place by this function's contract
        unsafe { set_required(value, u64::from_ne_bytes(get_number(handle, key_name, Type::U64)?)) }
    })
}

/// Gets a `float`.
///
/// # Safety
/// `key_name` is null or a NUL-terminated string. `value` is null or valid for a write.
#[cfg_attr(all_functions_versioned, capi_ffi::symbol_version("COROSYNC_CMAP_1.0"))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cmap_get_float(handle: u64, key_name: *const c_char, value: *mut f32) -> u32 {
    guard(|| {
        // SAFETY: a string and a place by this function's contract
        unsafe { set_required(value, f32::from_ne_bytes(get_number(handle, key_name, Type::Float)?)) }
    })
}

/// Gets a `double`.
///
/// # Safety
/// `key_name` is null or a NUL-terminated string. `value` is null or valid for a write.
#[cfg_attr(all_functions_versioned, capi_ffi::symbol_version("COROSYNC_CMAP_1.0"))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cmap_get_double(handle: u64, key_name: *const c_char, value: *mut f64) -> u32 {
    guard(|| {
        // SAFETY: a string and a place by this function's contract
        unsafe { set_required(value, f64::from_ne_bytes(get_number(handle, key_name, Type::Double)?)) }
    })
}

/// Gets a value of any type. With a null or empty buffer, gets only its type and length.
///
/// # Safety
/// `key_name` is null or a NUL-terminated string. `value_len` is null or valid. `value` is null or valid for writes of
/// `*value_len` bytes. `kind` is null or valid for a write.
#[cfg_attr(all_functions_versioned, capi_ffi::symbol_version("COROSYNC_CMAP_1.0"))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cmap_get(
    handle: u64,
    key_name: *const c_char,
    value: *mut c_void,
    value_len: *mut usize,
    kind: *mut u32,
) -> u32 {
    guard(|| {
        // SAFETY: a string by this function's contract
        let key = unsafe { key(key_name) }?;
        let room = match value.is_null() {
            true => 0,
            // SAFETY: null or valid by this function's contract
            false => *unsafe { capi_ffi::input(value_len) }?,
        };
        let result = connection(handle)?.cmap.get(key, room)?;
        // SAFETY: null or valid by this function's contract
        unsafe {
            capi_ffi::set(kind, u32::from(result.kind));
            capi_ffi::set(value_len, result.length);
        }
        if room > 0 {
            // SAFETY: `value` is valid for `room` bytes by this function's contract, and the result is not longer
            unsafe { std::ptr::copy_nonoverlapping(result.value.as_ptr(), value.cast(), result.value.len()) };
        }
        Ok(())
    })
}

/// Gets a string, which the caller frees.
///
/// # Safety
/// `key_name` is null or a NUL-terminated string. `value` is null or valid for a write.
#[cfg_attr(all_functions_versioned, capi_ffi::symbol_version("COROSYNC_CMAP_1.0"))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cmap_get_string(handle: u64, key_name: *const c_char, value: *mut *mut c_char) -> u32 {
    guard(|| {
        // SAFETY: a string by this function's contract
        let key = unsafe { key(key_name) }?;
        let result = connection(handle)?.cmap.get(key, GET_MAX)?;
        if result.kind != Type::String.number() || value.is_null() {
            return Err(CsError::InvalidParam);
        }
        // SAFETY: malloc takes any size
        let copy = unsafe { libc::malloc(result.value.len() + 1) }.cast::<u8>();
        if copy.is_null() {
            return Err(CsError::NoMemory);
        }
        // SAFETY: `copy` was just allocated one byte longer than the value, and `value` is not null and valid for a
        // write by this function's contract
        unsafe {
            std::ptr::copy_nonoverlapping(result.value.as_ptr(), copy, result.value.len());
            copy.add(result.value.len()).write(0);
            capi_ffi::set(value, copy.cast());
        }
        Ok(())
    })
}
