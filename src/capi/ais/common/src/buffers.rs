//! Arguments and results of any size.

use core_ais_messages::limits::FRAME_MAX;
use core_types::CsError;
use std::ffi::c_void;

/// Returns a caller's array. `InvalidParam` for null, unless it is empty. `TooBig` if no request could hold it.
///
/// # Safety
/// Unless null, `first` is valid for reads of `count` elements as long as `'a`.
pub unsafe fn read_list<'a, T>(first: *const T, count: u64) -> Result<&'a [T], CsError> {
    match count {
        0 => Ok(&[]),
        _ if first.is_null() => Err(CsError::InvalidParam),
        _ if count > (FRAME_MAX / size_of::<T>()) as u64 => Err(CsError::TooBig),
        // SAFETY: not null, of a possible length, and valid by the caller's contract
        _ => Ok(unsafe { std::slice::from_raw_parts(first, count as usize) }),
    }
}

/// Copies a caller's bytes, with the errors of [`read_list`].
///
/// # Safety
/// Unless null, `data` is valid for reads of `size` bytes.
pub unsafe fn read_bytes(data: *const c_void, size: u64) -> Result<Vec<u8>, CsError> {
    // SAFETY: the caller's contract, passed on
    unsafe { read_list(data.cast::<u8>(), size) }.map(<[u8]>::to_vec)
}

/// Copies as many items as fit into a caller's array. `NoSpace` unless these are all. Null has no room.
///
/// # Safety
/// Unless null, `first` is valid for writes of `room` elements.
pub unsafe fn fill<T: Copy>(first: *mut T, room: u64, items: &[T]) -> Result<(), CsError> {
    let count = if first.is_null() { 0 } else { room.min(items.len() as u64) as usize };
    if count > 0 {
        // SAFETY: both have `count` elements, and the caller has no pointer to `items`
        unsafe { first.copy_from_nonoverlapping(items.as_ptr(), count) };
    }
    if count == items.len() { Ok(()) } else { Err(CsError::NoSpace) }
}

/// Returns a copy that the program releases with free(3). It is never null.
pub fn allocate<T: Copy>(items: &[T]) -> Result<*mut T, CsError> {
    // SAFETY: malloc(3) takes any size
    let copy: *mut T = unsafe { libc::malloc(size_of_val(items).max(1)) }.cast();
    if copy.is_null() {
        return Err(CsError::NoMemory);
    }
    // SAFETY: allocated for these items, and aligned for every C type
    unsafe { fill(copy, items.len() as u64, items) }.map(|()| copy)
}

/// Releases a result of [`allocate`]. `InvalidParam` for null.
///
/// # Safety
/// Unless null, `copy` is from [`allocate`] and is not used again.
pub unsafe fn free<T>(copy: *mut T) -> Result<(), CsError> {
    if copy.is_null() {
        return Err(CsError::InvalidParam);
    }
    // SAFETY: from malloc(3) by the caller's contract
    unsafe { libc::free(copy.cast()) };
    Ok(())
}
