//! The boundary between a user's code and Rust: no panic leaves Rust code, and no exception of a user's function unwinds Rust's
//! frames.
//!
//! A user's function may end with an exception, pthread_exit or pthread_cancel. corosync's libraries call it outside of
//! [`protect`] (see `dispatch.rs`). Libraries that call it from nested Rust code use [`call`], which returns in these cases, too.
//! The outermost [`protect`] then resumes the exception when Rust's frames are gone. After longjmp nothing like this happens, so
//! these libraries hold no lock or borrow during such a call.

use std::cell::Cell;
use std::ffi::{c_int, c_void};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::ptr::null_mut;

/// `PTHREAD_CANCEL_DISABLE`.
const CANCEL_DISABLE: c_int = 1;

thread_local! {
    /// The user's cancellation state while this thread runs Rust code, and `None` while it runs the user's.
    static INSIDE: Cell<Option<c_int>> = const { Cell::new(None) };
    /// The exception that ended a user's function, until it is resumed.
    static EXCEPTION: Cell<*mut c_void> = const { Cell::new(null_mut()) };
}

unsafe extern "C-unwind" {
    /// Ends the thread if it was cancelled meanwhile and its cancellation type is `PTHREAD_CANCEL_ASYNCHRONOUS`.
    fn pthread_setcancelstate(state: c_int, before: *mut c_int) -> c_int;
    fn systole_call(function: unsafe extern "C-unwind" fn(*mut c_void), data: *mut c_void) -> *mut c_void;
    fn systole_resume(exception: *mut c_void) -> !;
}

/// Sets the thread's cancellation state and returns the previous one.
fn set_cancel_state(state: c_int) -> c_int {
    let mut before = 0;
    // SAFETY: pthread_setcancelstate(3): a state and a valid pointer; callers own nothing that needs a drop
    unsafe { pthread_setcancelstate(state, &mut before) };
    before
}

/// Runs Rust code of a C library. Returns `None` if it panics: aborting the user's process could get its node fenced. The thread
/// can't be cancelled meanwhile. If a user's function ended with an exception, this function resumes it, so the result must be
/// plain data.
pub fn protect<T: Copy>(body: impl FnOnce() -> T) -> Option<T> {
    if INSIDE.get().is_some() {
        return catch_unwind(AssertUnwindSafe(body)).ok();
    }
    let before = set_cancel_state(CANCEL_DISABLE);
    INSIDE.set(Some(before));
    let result = catch_unwind(AssertUnwindSafe(body)).ok();
    INSIDE.set(None);
    let exception = EXCEPTION.replace(null_mut());
    set_cancel_state(before);
    if !exception.is_null() {
        // SAFETY: interrupted by `call`, and resumed once; this frame owns nothing any more
        unsafe { systole_resume(exception) };
    }
    result
}

/// Calls a user's function from Rust code. Returns `None` if it ended with an exception, pthread_exit or pthread_cancel. The
/// library must then return soon, and no more functions are called.
pub fn call<F: Fn() -> T + Copy, T: Copy>(function: F) -> Option<T> {
    if is_unwinding() {
        return None;
    }
    let cancel_state = INSIDE.take();
    let mut data = Call { function, cancel: cancel_state, result: None };
    // SAFETY: `run` gets its own data, which lives until it returns
    let exception = unsafe { systole_call(run::<F, T>, (&raw mut data).cast()) };
    if cancel_state.is_some() {
        set_cancel_state(CANCEL_DISABLE);
    }
    INSIDE.set(cancel_state);
    EXCEPTION.set(exception);
    data.result
}

/// Returns whether an exception of a user's function is waiting to be resumed. Then no more messages may be removed from a
/// connection.
#[must_use]
pub fn is_unwinding() -> bool {
    !EXCEPTION.get().is_null()
}

/// The data that [`call`] passes through C to [`run`]: the function, the user's cancellation state, and the result.
struct Call<F, T> {
    function: F,
    cancel: Option<c_int>,
    result: Option<T>,
}

/// Runs the function of [`call`]. This frame owns nothing, so that it may be unwound.
unsafe extern "C-unwind" fn run<F: Fn() -> T + Copy, T: Copy>(data: *mut c_void) {
    // SAFETY: the data of `call`, which nothing else uses now
    let call = unsafe { &mut *data.cast::<Call<F, T>>() };
    if let Some(state) = call.cancel {
        set_cancel_state(state);
    }
    call.result = Some((call.function)());
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::sync::atomic::{AtomicBool, Ordering};

    unsafe extern "C-unwind" {
        fn pthread_exit(value: *mut c_void) -> !;
    }

    static DROPPED: AtomicBool = AtomicBool::new(false);

    struct Guard;

    impl Drop for Guard {
        fn drop(&mut self) {
            DROPPED.store(true, Ordering::Relaxed);
        }
    }

    #[test]
    fn exiting_the_thread_in_a_user_function_still_drops_rust_values() {
        let thread = crate::start_thread(1 << 20, || {
            let _guard = Guard;
            // like a function of the library that is called through its function table
            let nested = protect(|| {
                // SAFETY: pthread_exit(3), where the frames up to `call` own nothing
                call(|| -> u32 { unsafe { pthread_exit(7 as *mut c_void) } })
            });
            assert_eq!(nested, Some(None));
            assert!(is_unwinding());
            assert_eq!(call(|| 1), None, "no more functions are called");
        });
        let mut result = null_mut();
        // SAFETY: pthread_join(3): a thread that was not joined yet, and a valid pointer
        assert_eq!(unsafe { libc::pthread_join(thread.expect("a thread"), &mut result) }, 0);
        assert_eq!(result as usize, 7);
        assert!(DROPPED.load(Ordering::Relaxed));
    }

    #[test]
    fn panics_return_none_and_calls_can_be_nested() {
        assert_eq!(protect(|| panic!("a bug")), None::<u32>);
        let inner = protect(|| call(|| protect(|| call(|| 3))));
        assert_eq!(inner, Some(Some(Some(Some(3)))));
        assert!(!is_unwinding());
    }
}
