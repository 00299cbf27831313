//! Starts threads that may end in a user's function.

use crate::protect;
use core_types::CsError;
use std::ffi::{c_int, c_void};
use std::ptr::null_mut;

unsafe extern "C-unwind" {
    fn pthread_create(
        thread: *mut libc::pthread_t,
        attributes: *const libc::pthread_attr_t,
        start: unsafe extern "C-unwind" fn(*mut c_void) -> *mut c_void,
        data: *mut c_void,
    ) -> c_int;
}

/// Starts a thread with a stack of `stack` bytes. Unlike threads of std, it may end in a user's function ([`crate::call`]).
///
/// # Errors
/// `CS_ERR_LIBRARY` if the system refuses.
pub fn start_thread<F: FnOnce() + Send + 'static>(stack: usize, body: F) -> Result<libc::pthread_t, CsError> {
    let (mut thread, data) = (0, Box::into_raw(Box::new(body)));
    // SAFETY: a structure that the next call fills
    let mut attributes: libc::pthread_attr_t = unsafe { std::mem::zeroed() };
    // SAFETY: pthread_attr_init(3) and similar functions get the structure; pthread_create(3) copies what it needs from it, and
    // the new thread owns the data
    let code = unsafe {
        libc::pthread_attr_init(&mut attributes);
        libc::pthread_attr_setstacksize(&mut attributes, stack);
        let code = pthread_create(&mut thread, &attributes, main::<F>, data.cast());
        libc::pthread_attr_destroy(&mut attributes);
        code
    };
    if code != 0 {
        // SAFETY: created above, and no thread uses it
        drop(unsafe { Box::from_raw(data) });
        return Err(CsError::Library);
    }
    Ok(thread)
}

/// Runs the closure of [`start_thread`] in the new thread, behind the panic boundary.
unsafe extern "C-unwind" fn main<F: FnOnce()>(data: *mut c_void) -> *mut c_void {
    protect(|| {
        // SAFETY: the data of `start_thread`, which only this thread uses
        let body = unsafe { Box::from_raw(data.cast::<F>()) };
        body();
    });
    null_mut()
}
