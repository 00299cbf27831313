//! Actions of agents and their results. libcrmservice creates `svc_action_t` (`crm/services.h`, 2.1.5); liblrmd and libstonithd run
//! agents with it.

use super::{OwnedTable, OwnedText, guarded};
use crate::call;
use glib_sys::{GFALSE, gboolean};
use std::cell::Cell;
use std::ffi::{CStr, CString, c_char, c_int, c_uint, c_void};
use std::fmt;
use std::mem::{ManuallyDrop, forget};
use std::ops::Deref;
use std::ptr::NonNull;
use std::rc::Rc;

/// A callback for an action of libcrmservice.
type ServiceCallback = unsafe extern "C-unwind" fn(NonNull<ServiceAction>);

// Only generic and inline functions call these, so that a library that runs no agents does not import them.
unsafe extern "C-unwind" {
    fn services_action_sync(action: NonNull<ServiceAction>) -> gboolean;
    fn services_action_async_fork_notify(
        action: NonNull<ServiceAction>,
        ended: ServiceCallback,
        forked: ServiceCallback,
    ) -> gboolean;
    fn services_action_free(action: NonNull<ServiceAction>);
    fn services__exit_reason(action: &ServiceAction) -> crate::Text<'_>;
}

/// `svc_action_t`.
#[repr(C)]
#[derive(Default)]
pub struct ServiceAction {
    /// The name of the action: resource, action and interval, or the id of an alert.
    pub id: CText,
    /// The resource's id.
    pub rsc: CText,
    /// The action of the agent, such as `start`.
    pub action: CText,
    /// Milliseconds between runs, or 0 if the action does not recur.
    pub interval_ms: Cell<c_uint>,
    /// The agent's class.
    pub standard: CText,
    /// The agent's provider, if its class has providers.
    pub provider: CText,
    /// The agent's name.
    pub agent: CText,
    /// Milliseconds.
    pub timeout: Cell<c_int>,
    /// The agent's parameters.
    pub params: Cell<OwnedTable>,
    /// The exit status (`enum ocf_exitcode`).
    pub rc: Cell<c_int>,
    /// The id of the running process, or 0.
    pub pid: Cell<c_int>,
    /// Whether the action is being cancelled.
    pub cancel: Cell<c_int>,
    /// The execution status (`enum pcmk_exec_status`).
    pub status: Cell<c_int>,
    /// The number of the action in this process.
    pub sequence: Cell<c_int>,
    /// Not used.
    pub expected_rc: Cell<c_int>,
    /// Whether the caller waits for the action's end.
    pub synchronous: Cell<c_int>,
    /// Flags of `enum svc_action_flags`.
    pub flags: Cell<c_uint>,
    /// Standard error.
    pub stderr_data: CText,
    /// Standard output.
    pub stdout_data: CText,
    /// The caller's data.
    pub cb_data: Cell<*mut c_void>,
    /// libcrmservice's private data.
    pub opaque: *mut c_void,
}

/// A string that a shared structure owns. Callers may take and replace it during any callback, so it is only read as a copy.
#[derive(Default)]
#[repr(transparent)]
pub struct CText(Cell<OwnedText>);

impl CText {
    fn read<T>(&self, read: fn(&OwnedText) -> T) -> T {
        // SAFETY: this type's own functions pass `read`, and none of them changes the cell or runs a callback
        read(unsafe { &*self.0.as_ptr() })
    }

    /// Returns the pointer. The string stays the structure's.
    #[must_use]
    pub fn as_ptr(&self) -> *mut c_char {
        self.read(|text| text.as_text().as_ptr().cast_mut())
    }

    /// Returns a copy of the string, or `None` for null.
    #[must_use]
    pub fn get(&self) -> Option<CString> {
        self.read(|text| text.get().map(CStr::to_owned))
    }

    /// Returns the string as text, or `None` for null. Bytes that are not UTF-8 are kept as placeholders.
    #[must_use]
    pub fn text(&self) -> Option<String> {
        self.read(OwnedText::owned)
    }

    /// Replaces the string. Cuts the new one at the first NUL.
    pub fn set(&self, text: &[u8]) {
        self.0.set(OwnedText::from_bytes(text));
    }

    /// Appends output to that of earlier runs. Empty output leaves a null pointer null.
    pub fn add_output(&self, output: &[u8]) {
        if !output.is_empty() {
            let before = self.get().unwrap_or_default();
            self.set(&[before.as_bytes(), output].concat());
        }
    }

    /// Frees the string.
    pub fn clear(&self) {
        self.0.take();
    }

    /// Returns the string and removes it from the structure.
    pub fn take(&self) -> OwnedText {
        self.0.take()
    }
}

impl fmt::Debug for CText {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.get().fmt(formatter)
    }
}

/// An action that libcrmservice has created, and that is freed on drop. `Option<OwnedAction>` is a `svc_action_t *`.
#[repr(transparent)]
#[derive(Debug)]
pub struct OwnedAction(NonNull<ServiceAction>);

/// The recipient of an asynchronous action's events.
pub trait Observer {
    /// Handles the start of the agent's process.
    fn forked(self: Rc<Self>, _pid: c_int) {}
    /// Handles the action's end. libcrmservice frees the action afterwards.
    fn ended(self: Rc<Self>, action: &OwnedAction);
}

impl OwnedAction {
    /// Runs the action and waits for its end. Returns whether it succeeded.
    #[inline]
    pub fn run(&mut self) -> bool {
        // SAFETY: an action of libcrmservice that is not running, because `start` would have consumed it
        unsafe { services_action_sync(self.0) != GFALSE }
    }

    /// Runs the action once beside the main loop. The observer also learns of an agent that cannot start, possibly at once.
    /// Returns false, and reports nothing, if libcrmservice refuses the action.
    pub fn start<O: Observer + 'static>(self, observer: Rc<O>) -> bool {
        let observer = Rc::into_raw(observer);
        self.interval_ms.set(0);
        self.cb_data.set(observer.cast_mut().cast());

        // SAFETY: an action of libcrmservice, with the data that the callbacks expect
        if unsafe { services_action_async_fork_notify(self.0, on_end::<O>, on_fork::<O>) } == GFALSE {
            // SAFETY: from `Rc::into_raw` above; a refused action has no callbacks
            drop(unsafe { Rc::from_raw(observer) });
            return false;
        }

        // libcrmservice frees the action, or has already done so.
        forget(self);
        true
    }

    /// Returns the result without a reason, and moves the action's output into it.
    #[must_use]
    pub fn take_result(&self) -> ActionResult {
        ActionResult {
            exit_status: self.rc.get(),
            execution_status: self.status.get(),
            exit_reason: OwnedText::default(),
            stdout: self.stdout_data.take(),
            stderr: self.stderr_data.take(),
        }
    }

    /// Returns a copy of the result's reason. Only the libcrmservice of Pacemaker 2.1 has the function for this.
    #[inline]
    #[must_use]
    pub fn exit_reason(&self) -> OwnedText {
        // SAFETY: an action of libcrmservice; the text is copied before the result can change
        unsafe { services__exit_reason(self) }.into()
    }
}

impl Deref for OwnedAction {
    type Target = ServiceAction;

    fn deref(&self) -> &ServiceAction {
        // SAFETY: lives until `drop` or `start`; the fields that libcrmservice changes are cells
        unsafe { self.0.as_ref() }
    }
}

impl Drop for OwnedAction {
    #[inline]
    fn drop(&mut self) {
        // SAFETY: an action of libcrmservice that is not running, and this is its only owner
        unsafe { services_action_free(self.0) };
    }
}

/// Passes the start of a process to the observer of [`OwnedAction::start`].
unsafe extern "C-unwind" fn on_fork<O: Observer>(action: NonNull<ServiceAction>) {
    guarded((), || {
        let action = ManuallyDrop::new(OwnedAction(action));
        // SAFETY: the share that `start` has stored; it is left for `on_end`, which comes later
        let observer = ManuallyDrop::new(unsafe { Rc::from_raw(action.cb_data.get().cast::<O>()) });
        Rc::clone(&observer).forked(action.pid.get());
    });
}

/// Passes the end of an action to the observer of [`OwnedAction::start`].
unsafe extern "C-unwind" fn on_end<O: Observer>(action: NonNull<ServiceAction>) {
    guarded((), || {
        let action = ManuallyDrop::new(OwnedAction(action));
        // SAFETY: the share that `start` has stored; an action without an interval ends once
        let observer = unsafe { Rc::from_raw(action.cb_data.take().cast::<O>()) };
        observer.ended(&action);
    });
}

/// `pcmk__action_result_t` (`crm/common/results_internal.h`, 2.1.5).
#[repr(C)]
#[derive(Debug, Default)]
pub struct ActionResult {
    /// The exit status.
    pub exit_status: c_int,
    /// The execution status (`enum pcmk_exec_status`).
    pub execution_status: c_int,
    /// The reason of a failure.
    pub exit_reason: OwnedText,
    /// Standard output.
    pub stdout: OwnedText,
    /// Standard error.
    pub stderr: OwnedText,
}

impl ActionResult {
    /// Creates a result without texts.
    #[must_use]
    pub fn new(exit_status: c_int, execution_status: c_int) -> ActionResult {
        ActionResult { exit_status, execution_status, ..ActionResult::default() }
    }
}

/// A callback for the result of an agent. The first parameter is the id of its process, the last one is the caller's data.
pub type ActionCallback = unsafe extern "C-unwind" fn(c_int, &ActionResult, *mut c_void);

/// A caller's callback for the result of an agent, with its data.
#[derive(Clone, Copy, Debug)]
pub struct ResultRecipient {
    callback: ActionCallback,
    data: *mut c_void,
}

impl ResultRecipient {
    /// Pairs a callback with its data.
    ///
    /// # Safety
    /// The callback accepts `data` with any result, as long as the recipient is used.
    #[must_use]
    pub unsafe fn new(callback: ActionCallback, data: *mut c_void) -> ResultRecipient {
        ResultRecipient { callback, data }
    }

    /// Calls the callback. `pid` is 0 if no process has run.
    pub fn report(self, pid: c_int, result: &ActionResult) {
        // SAFETY: the callback accepts its data, as `new` requires
        call(|| unsafe { (self.callback)(pid, result, self.data) });
    }
}
