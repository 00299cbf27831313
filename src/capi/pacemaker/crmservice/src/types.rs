//! Pointers to actions, and the library's private data for them.

use capi_ffi::pacemaker::{CText, ServiceAction, Source, entries};
use core_agents::{Class, Outcome, UnitAction};
use std::cell::{Cell, RefCell};
use std::ffi::{CString, c_uint};
use std::ops::Deref;
use std::ptr::{NonNull, null_mut};
use sys_process::Child;

/// A caller's function that is notified about an action.
pub(crate) type Callback = unsafe extern "C-unwind" fn(*mut ServiceAction);

/// `SVC_ACTION_LEAVE_GROUP`: a timeout kills only the process itself, not its process group.
pub(crate) const LEAVE_GROUP: c_uint = 1;
/// `SVC_ACTION_NON_BLOCKED`: the action does not wait for other actions on the same resource.
pub(crate) const NON_BLOCKED: c_uint = 2;

/// The library's private data for an action (`svc_action_private_t`, which is in no public header).
#[derive(Default)]
pub(crate) struct Private {
    /// The program to run.
    pub(crate) exec: RefCell<Option<CString>>,
    pub(crate) arguments: RefCell<Vec<CString>>,
    pub(crate) exit_reason: RefCell<Option<CString>>,
    /// The user id and the group id that the program runs as.
    pub(crate) user: Cell<Option<(u32, u32)>>,
    pub(crate) callback: Cell<Option<Callback>>,
    pub(crate) fork_callback: Cell<Option<Callback>>,
    /// The timer for the next run.
    pub(crate) repeat: RefCell<Option<Source>>,
    /// The running process or systemd request.
    pub(crate) job: RefCell<Option<Job>>,
    /// Called when the running action has ended.
    pub(crate) on_end: Cell<Option<fn(Op)>>,
    /// Whether the caller is being notified of the action's end.
    pub(crate) is_finishing: Cell<bool>,
}

/// The running part of an action.
pub(crate) enum Job {
    Process(Box<Process>),
    /// The program could not be executed. The main loop reports this.
    NotRun {
        _notification: Source,
    },
    /// A request to systemd.
    Unit(Box<UnitJob>),
}

/// A process that the main loop watches. The sources are dropped before the descriptors that they watch.
pub(crate) struct Process {
    pub(crate) out: Option<Source>,
    pub(crate) err: Option<Source>,
    pub(crate) _end: Source,
    pub(crate) timer: Option<Source>,
    /// Whether the process was killed because of its timeout.
    pub(crate) timed_out: bool,
    pub(crate) child: Child,
}

/// The systemd request of an action that is running.
pub(crate) struct UnitJob {
    pub(crate) unit: UnitAction,
    /// The serial number of the pending call.
    pub(crate) number: u32,
    /// The result of the action, while the unit's job is still running.
    pub(crate) result: Option<Outcome>,
    /// Whether that job has ended, and the pending call asks for the unit's state.
    pub(crate) is_checking: bool,
    /// The timer for the next call.
    pub(crate) retry: Option<Source>,
    pub(crate) _timeout: Source,
}

/// The state of an action after the attempt to start it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Progress {
    /// It is running beside the main loop, which calls [`Op::end`].
    Running,
    /// It has its result.
    Ended,
}

/// A pointer to a live action of this library.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) struct Op(NonNull<ServiceAction>);

// SAFETY: only one thread at a time uses the library, as with the reference; only the library's tables need this
unsafe impl Send for Op {}

impl Op {
    /// Wraps a C caller's action. Returns `None` for null.
    ///
    /// # Safety
    /// `action` is null, which gives `None`, or of this library, and lives as long as the result is used.
    pub(crate) unsafe fn of(action: *mut ServiceAction) -> Option<Op> {
        NonNull::new(action).map(Op)
    }

    /// Creates an empty action.
    pub(crate) fn new() -> Op {
        let action = Box::leak(Box::new(ServiceAction {
            id: CText::default(),
            rsc: CText::default(),
            action: CText::default(),
            interval_ms: Cell::new(0),
            standard: CText::default(),
            provider: CText::default(),
            agent: CText::default(),
            timeout: Cell::new(0),
            params: Cell::new(null_mut()),
            rc: Cell::new(0),
            pid: Cell::new(0),
            cancel: Cell::new(0),
            status: Cell::new(0),
            sequence: Cell::new(0),
            expected_rc: Cell::new(0),
            synchronous: Cell::new(0),
            flags: Cell::new(0),
            stderr_data: CText::default(),
            stdout_data: CText::default(),
            cb_data: Cell::new(null_mut()),
            opaque: Cell::new(Box::into_raw(Box::<Private>::default()).cast()),
        }));
        Op(NonNull::from(action))
    }

    /// Frees the action and everything that it owns.
    ///
    /// # Safety
    /// The action is not used any more.
    pub(crate) unsafe fn free(self) {
        // SAFETY: made by `new`, and not used any more
        let action = unsafe { Box::from_raw(self.0.as_ptr()) };
        // SAFETY: the same
        drop(unsafe { Box::from_raw(action.opaque.get().cast::<Private>()) });
        let texts = [&action.id, &action.rsc, &action.action, &action.standard, &action.provider, &action.agent];
        for text in texts.into_iter().chain([&action.stderr_data, &action.stdout_data]) {
            text.clear();
        }
        let parameters = action.params.get();
        if !parameters.is_null() {
            // SAFETY: g_hash_table_destroy(): the action's own table
            unsafe { glib_sys::g_hash_table_destroy(parameters) };
        }
    }

    pub(crate) fn as_ptr(self) -> *mut ServiceAction {
        self.0.as_ptr()
    }

    /// Returns the library's private data, which is in the action's field `opaque`.
    pub(crate) fn private(&self) -> &Private {
        // SAFETY: made by `new` together with the action; only `free` ends it
        unsafe { &*self.opaque.get().cast::<Private>() }
    }

    /// Calls one of the caller's functions, if it is set.
    pub(crate) fn call(self, callback: Option<Callback>) {
        if let Some(callback) = callback {
            // SAFETY: the caller's function, for an action that lives
            capi_ffi::pacemaker::call(|| unsafe { callback(self.as_ptr()) });
        }
    }

    /// Reports that the running action has its result. The action may be freed then.
    pub(crate) fn end(self) {
        if let Some(on_end) = self.private().on_end.get() {
            on_end(self);
        }
    }

    /// Returns the class of the action's agent.
    pub(crate) fn class(self) -> Class {
        self.standard.text().map_or(Class::Program, |name| class_named(&name))
    }

    /// Returns whether the action has an interval, even if it is cancelled.
    pub(crate) fn is_recurring(self) -> bool {
        self.interval_ms.get() != 0
    }

    /// Returns the action's name for log lines.
    pub(crate) fn name(self) -> String {
        self.id.text().unwrap_or_else(|| "(null)".to_owned())
    }

    /// Returns the action's parameters. A value may be null.
    pub(crate) fn parameters(self) -> Vec<(CString, Option<CString>)> {
        // SAFETY: null or a table of strings, as `crm/services.h` says; it does not change meanwhile
        unsafe { entries(self.params.get()) }
    }
}

impl Deref for Op {
    type Target = ServiceAction;

    fn deref(&self) -> &ServiceAction {
        // SAFETY: live, by the contract of `of`; all fields are cells
        unsafe { self.0.as_ref() }
    }
}

/// Returns the class with a name. Pacemaker 3.0 does not know Nagios plugins.
pub(crate) fn class_named(name: &str) -> Class {
    match Class::of(name) {
        Class::Nagios if cfg!(pacemaker_3) => Class::Other,
        class => class,
    }
}
