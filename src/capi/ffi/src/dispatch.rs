//! Calls users' functions for events.
//!
//! Such a function may return. It may also end with an exception, pthread_exit or pthread_cancel, which unwind the stack, or with
//! longjmp, which simply leaves it. Therefore the frames between it and the library's caller own nothing: no lock, no reference
//! count, no memory. Each event is removed from the connection before its function is called. Later calls of the library find the
//! same state as if the function had returned.

use crate::protect;
use core_types::CsError;
use corosync_client::{Connection, Dispatch, EVENT_MAX};
use std::ffi::{c_int, c_void};
use std::os::fd::RawFd;
use std::sync::Arc;

/// Milliseconds between checks whether the handle is still live.
const WAIT_MAX: c_int = 2000;

/// A library that calls users' functions for events.
pub trait Events {
    /// The state of a handle.
    type Handle;
    /// A user's function and its arguments, which may point into the [`Frame`].
    type Call: Copy;
    /// Whether a number that is not in `cs_dispatch_flags_t` is refused. Otherwise it blocks. The reference's libraries differ.
    const CHECKS_MODE: bool = false;

    /// Returns the state of a handle.
    ///
    /// # Errors
    /// `CS_ERR_BAD_HANDLE` if there is none.
    fn handle(handle: u64) -> Result<Arc<Self::Handle>, CsError>;

    /// Returns the connection that the events arrive on.
    fn connection(handle: &Self::Handle) -> &Connection;

    /// Returns the call for the event of `length` bytes in `frame`, or `None` if no function is registered for it.
    ///
    /// # Errors
    /// Those of the dispatch function.
    fn prepare(
        handle: &Self::Handle,
        mode: Dispatch,
        frame: &mut Frame,
        length: usize,
    ) -> Result<Option<Self::Call>, CsError>;

    /// Calls the user's function. This frame owns nothing that needs a drop.
    ///
    /// # Safety
    /// The call is the latest one that `prepare` returned, and its frame is live.
    unsafe fn call(handle: u64, call: &Self::Call);
}

/// Memory for an event in a C frame. `frame.c` uses the same layout.
#[repr(C)]
pub struct Frame {
    more: *mut c_void,
    free_more: Option<unsafe extern "C" fn(*mut c_void)>,
    event: Event,
}

#[repr(C, align(16))]
struct Event([u8; EVENT_MAX]);

/// Frees a message of [`Frame::store_message`]. `frame.c` calls this when the frame is left.
unsafe extern "C" fn free_more(more: *mut c_void) {
    protect(|| {
        // SAFETY: created by `Frame::store_message`, and freed once
        drop(unsafe { Box::from_raw(more.cast::<Vec<u8>>()) });
    });
}

impl Frame {
    /// Returns the event, which has `length` bytes.
    pub fn event(&mut self, length: usize) -> &mut [u8] {
        &mut self.event.0[..length]
    }

    /// Stores a message that does not fit into the buffer, until the user's function for it has returned. Frees the
    /// previous one, and returns a pointer to the bytes.
    pub fn store_message(&mut self, message: Vec<u8>) -> *mut u8 {
        self.free_message();
        let kept = Box::leak(Box::new(message));
        let bytes = kept.as_mut_ptr();
        self.free_more = Some(free_more);
        self.more = (&raw mut *kept).cast();
        bytes
    }

    /// Frees the message of [`Frame::store_message`], if there is one.
    fn free_message(&mut self) {
        let more = std::mem::replace(&mut self.more, std::ptr::null_mut());
        if !more.is_null() {
            // SAFETY: stored by `store_message`, and removed just now
            unsafe { free_more(more) };
        }
    }

    /// Returns room for lists, which overwrite the event that they were read from.
    pub fn lists(&mut self) -> Lists<'_> {
        Lists(&mut self.event.0)
    }
}

/// The unused room in a [`Frame`].
pub struct Lists<'a>(&'a mut [u8]);

impl Lists<'_> {
    /// Copies a list, which then lives as long as the frame's event.
    ///
    /// # Errors
    /// `CS_ERR_LIBRARY` if there is no room. Lists from one event always fit.
    pub fn add<T: Copy>(&mut self, list: &[T]) -> Result<*mut T, CsError> {
        let rest = std::mem::take(&mut self.0);
        let aligned = rest.get_mut(rest.as_ptr().align_offset(align_of::<T>())..).ok_or(CsError::Library)?;
        let (place, rest) = aligned.split_at_mut_checked(size_of_val(list)).ok_or(CsError::Library)?;
        self.0 = rest;
        let place: *mut T = place.as_mut_ptr().cast();
        // SAFETY: aligned, and of the list's size
        unsafe { place.copy_from_nonoverlapping(list.as_ptr(), list.len()) };
        Ok(place)
    }
}

/// The next step of a dispatch. Like everything in its frame, this is plain data.
#[derive(Clone, Copy)]
enum Step<C> {
    Call(C),
    Continue,
    Wait([RawFd; 2]),
}

#[derive(Clone, Copy)]
#[repr(C)]
struct Context {
    handle: u64,
    flags: u32,
}

unsafe extern "C-unwind" {
    fn systole_with_frame(
        run: unsafe extern "C-unwind" fn(*const Context, *mut Frame) -> u32,
        context: *const Context,
    ) -> u32;

    /// poll(2), declared as a function that may unwind, because a thread may be cancelled in it.
    fn poll(fds: *mut libc::pollfd, count: libc::nfds_t, timeout: c_int) -> c_int;
}

/// Calls the user's functions for events. This is the whole of a library's dispatch function; `flags` is its argument.
///
/// # Safety
/// The functions that the user registered for this handle are callable.
pub unsafe fn dispatch<L: Events>(handle: u64, flags: u32) -> u32 {
    let context = Context { handle, flags };
    // SAFETY: `run_dispatch_loop` gets the context and a frame, which live until it returns
    unsafe { systole_with_frame(run_dispatch_loop::<L>, &raw const context) }
}

/// Reads events and calls the user's functions until the dispatch mode or an error ends the loop. Returns a
/// `cs_error_t`.
///
/// # Safety
/// As for [`dispatch`]; the context and the frame are live.
unsafe extern "C-unwind" fn run_dispatch_loop<L: Events>(context: *const Context, frame: *mut Frame) -> u32 {
    // SAFETY: live by the caller's contract
    let Context { handle, flags } = unsafe { *context };
    let mut is_first = true;
    loop {
        let step = protect(|| {
            // SAFETY: as above, and nothing else uses the frame now
            next_step::<L>(handle, flags, is_first, unsafe { &mut *frame })
        });
        match step.unwrap_or(Err(Err(CsError::Library))) {
            Ok(Step::Call(call)) => {
                // SAFETY: the frame's latest call
                unsafe { L::call(handle, &call) };
                is_first = false;
            }
            Ok(Step::Continue) => is_first = false,
            Ok(Step::Wait(fds)) => {
                let mut fds = fds.map(|fd| libc::pollfd { fd, events: libc::POLLIN, revents: 0 });
                // SAFETY: poll(2): an array and its length; the next step finds out what is ready
                unsafe { poll(fds.as_mut_ptr(), 2, WAIT_MAX) };
            }
            Err(result) => return CsError::code(result).cast_unsigned(),
        }
    }
}

/// Removes the next event from the connection and returns whether to call a function, continue or wait. `Err` ends the
/// dispatch with its result. `is_first` is true until an event has been handled.
fn next_step<L: Events>(
    handle: u64,
    flags: u32,
    is_first: bool,
    frame: &mut Frame,
) -> Result<Step<L::Call>, Result<(), CsError>> {
    frame.free_message();
    let mode = match Dispatch::from_number(flags) {
        Err(_) if !L::CHECKS_MODE => Dispatch::Blocking,
        mode => mode.map_err(Err)?,
    };
    // fails if the user's function finalised the handle
    let handle = L::handle(handle).map_err(Err)?;
    if !is_first && mode.is_one() {
        return Err(Ok(()));
    }
    let connection = L::connection(&handle);
    connection.read_in_turn(|| match connection.receive(mode, &mut frame.event.0) {
        Ok(Some(length)) => {
            Ok(L::prepare(&handle, mode, frame, length).map_err(Err)?.map_or(Step::Continue, Step::Call))
        }
        Ok(None) if mode.waits() => Ok(Step::Wait(connection.event_fds())),
        Ok(None) => Err(mode.result_without_event()),
        // the reference treats a descriptor that is closed during a dispatch as the normal end of the dispatch
        Err(CsError::BadHandle) => Err(Ok(())),
        Err(error) => Err(Err(error)),
    })
}
