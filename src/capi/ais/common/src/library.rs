//! The handles of a library, and the four functions that every library has.
//!
//! No lock is held during a callback, which may use or finalize any handle. It is called through `capi_ffi::call`, so it
//! may also throw or end its thread. `capi_ffi::dispatch` is not used because it takes a megabyte of stack, which
//! programs for openais need not have.

use crate::arguments::{code_of, required};
use crate::remote::{Remote, wait_for};
use crate::source::Source;
use crate::table::Table;
use crate::types::{SA_HANDLE_INVALID, SaAisErrorT, SaDispatchFlagsT, SaSelectionObjectT, SaTimeT, SaVersionT};
use capi_ffi::{Enum, In, InOut, Out};
use core_ais_messages::{Reply, Request};
use core_types::CsError;
use std::ffi::{c_char, c_int};
use std::os::fd::RawFd;
use std::sync::Arc;

unsafe extern "C-unwind" {
    /// poll(2), in which a thread may be cancelled.
    fn poll(fds: *mut libc::pollfd, count: libc::nfds_t, timeout: c_int) -> c_int;
}

/// The callback of each `OpenAsync` function.
type OpenCallback = Option<extern "C-unwind" fn(invocation: u64, handle: u64, error: Enum<SaAisErrorT>)>;

/// The value of a handle from `Initialize`.
pub struct Session<C, S = Remote> {
    /// The program's callbacks.
    pub callbacks: C,
    /// The connection to aisd, or the timers.
    pub source: S,
}

/// A library with the callbacks `C`: its sessions, and the objects (checkpoints, channels, ...) that they have open.
pub struct Library<C, S = Remote> {
    version: SaVersionT,
    sessions: Table<Arc<Session<C, S>>>,
    objects: Table<()>,
    on_close: fn(u64),
}

impl<C: Copy + Default, S: Source> Library<C, S> {
    /// Creates a library that implements a version such as B.1.1.
    #[must_use]
    pub const fn new(release: u8, major: u8, minor: u8) -> Self {
        let version = SaVersionT { releaseCode: release as c_char, majorVersion: major, minorVersion: minor };
        Library { version, sessions: Table::empty(), objects: Table::empty(), on_close: drop }
    }

    /// Sets the function that removes what belongs to an object when its handle ends.
    #[must_use]
    pub const fn on_close(mut self, function: fn(u64)) -> Self {
        self.on_close = function;
        self
    }

    /// Implements `Initialize`.
    pub fn initialize(&self, handle: Out<u64>, callbacks: In<C>, version: InOut<SaVersionT>) -> Result<(), CsError> {
        let handle = required(handle)?;
        let wanted = std::mem::replace(required(version)?, self.version);
        if wanted.releaseCode != self.version.releaseCode || wanted.majorVersion > self.version.majorVersion {
            return Err(CsError::Version);
        }
        let session = Session { callbacks: callbacks.copied().unwrap_or_default(), source: S::open()? };
        handle.write(self.sessions.insert(SA_HANDLE_INVALID, Arc::new(session)));
        Ok(())
    }

    /// Implements `SelectionObjectGet`.
    pub fn selection_object(&self, handle: u64, object: Out<SaSelectionObjectT>) -> Result<(), CsError> {
        required(object)?.write(self.session(handle)?.source.fd().cast_unsigned().into());
        Ok(())
    }

    /// Implements `Dispatch`. `deliver` calls the callback for an event.
    pub fn dispatch(
        &self,
        handle: u64,
        flags: Enum<SaDispatchFlagsT>,
        deliver: fn(&C, S::Event),
    ) -> Result<(), CsError> {
        let flags = flags.get()?;
        let session = self.session(handle)?;
        while !capi_ffi::is_unwinding() {
            let delivered = session.source.deliver_next(|event| deliver(&session.callbacks, event));
            if self.session(handle).is_err() {
                break; // finalized by the callback or by another thread
            }
            match (delivered?, flags) {
                (true, SaDispatchFlagsT::SA_DISPATCH_ONE) | (false, SaDispatchFlagsT::SA_DISPATCH_ALL) => break,
                (true, _) => {}
                (false, _) => await_readable(session.source.fd()),
            }
        }
        Ok(())
    }

    /// Implements `Finalize`.
    pub fn finalize(&self, handle: u64) -> Result<(), CsError> {
        self.sessions.remove(handle)?.source.close();
        self.objects.remove_children(handle).into_iter().for_each(self.on_close);
        Ok(())
    }

    /// Returns the session of a handle from `Initialize`.
    pub fn session(&self, handle: u64) -> Result<Arc<Session<C, S>>, CsError> {
        self.sessions.get(handle)
    }
}

impl<C: Copy + Default + Send + Sync> Library<C> {
    /// Returns the session that has an object open.
    pub fn owner(&self, object: u64) -> Result<Arc<Session<C>>, CsError> {
        self.session(self.objects.parent(object)?)
    }

    /// Opens an object and returns its handle, for which `request` makes the request.
    pub fn open(&self, handle: u64, timeout: SaTimeT, request: impl FnOnce(u64) -> Request) -> Result<u64, CsError> {
        let session = self.session(handle)?;
        let object = self.objects.insert(handle, ());
        session.source.call_in(wait_for(timeout), request(object)).inspect_err(|_| self.objects.forget(object))?;
        Ok(object)
    }

    /// Like [`Library::open`], with the result in a callback. `Init` if the session lacks that callback.
    pub fn open_async(
        &'static self,
        handle: u64,
        invocation: u64,
        callback: fn(&C) -> OpenCallback,
        request: impl FnOnce(u64) -> Request,
    ) -> Result<(), CsError> {
        let session = self.session(handle)?;
        let callback = callback(&session.callbacks).ok_or(CsError::Init)?;
        let object = self.objects.insert(handle, ());
        let started = session.source.start(request(object), move |outcome| {
            let opened = outcome.map(|_| object).inspect_err(|_| self.objects.forget(object));
            capi_ffi::call(|| callback(invocation, opened.unwrap_or(SA_HANDLE_INVALID), code_of(&opened)));
        });
        started.inspect_err(|_| self.objects.forget(object))
    }

    /// Sends a request about an object. A later dispatch passes its result to `completion`, unless the object is closed by then.
    pub fn start_on(
        &'static self,
        object: u64,
        request: Request,
        completion: impl FnOnce(Result<Reply, CsError>) + Send + 'static,
    ) -> Result<(), CsError> {
        self.owner(object)?.source.start(request, move |outcome| {
            if self.objects.get(object).is_ok() {
                completion(outcome);
            }
        })
    }

    /// Closes an object with a request. Its handle stays valid only after `TryAgain`.
    pub fn close(&self, object: u64, request: Request) -> Result<(), CsError> {
        let result = self.owner(object)?.source.run(request);
        if result != Err(CsError::TryAgain) {
            self.objects.forget(object);
            (self.on_close)(object);
        }
        result
    }
}

/// Waits until a descriptor is readable, a signal arrives or the thread is cancelled.
fn await_readable(fd: RawFd) {
    // SAFETY: poll(2) gets one element; the closure owns nothing, so it may be unwound
    capi_ffi::call(|| unsafe { poll(&mut libc::pollfd { fd, events: libc::POLLIN, revents: 0 }, 1, -1) });
}
