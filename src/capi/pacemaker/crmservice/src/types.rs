//! Actions, and the library's private data for them.
//!
//! An action is counted. The C caller has one share until the action is freed, and each table and main loop source has its own.
//! So a callback that frees an action never leaves the library with a dangling pointer.

use capi_ffi::pacemaker::{Priority, ServiceAction, Source, call};
use capi_ffi::{Handle, Object};
use core_agents::{Class, Outcome, UnitAction};
use std::cell::{Cell, RefCell};
use std::ffi::{CString, c_uint};
use std::ops::Deref;
use std::os::fd::BorrowedFd;
use std::rc::{Rc, Weak};
use sys_process::Child;

/// A caller's function that is notified about an action. Only C callers create one.
#[repr(transparent)]
#[derive(Clone, Copy)]
pub(crate) struct Callback(unsafe extern "C-unwind" fn(*mut ServiceAction));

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
    pub(crate) on_end: Cell<Option<fn(&Op)>>,
    /// Whether the caller is being notified of the action's end.
    pub(crate) is_finishing: Cell<bool>,
    /// The C caller's share of the action, until it is freed.
    of_caller: Cell<Option<Op>>,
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

/// The public fields of an action of this library.
#[repr(transparent)]
pub(crate) struct Action(ServiceAction);

/// An action with its private data. The public field `opaque` points to it.
pub(crate) struct Whole {
    action: Action,
    private: Private,
}

// SAFETY: `Op::new` sets `opaque` to the address that `Rc::into_raw` has; `of_caller` keeps a share until the action is freed
unsafe impl Object for Action {
    type State = Whole;

    fn state(&self) -> *const Whole {
        self.0.opaque.cast()
    }
}

/// A share of an action. Two are equal if they belong to the same action.
#[derive(Clone)]
pub(crate) struct Op(Rc<Whole>);

// SAFETY: only one thread at a time uses the library, as with the reference; only the library's tables need this
#[expect(clippy::non_send_fields_in_send_ty, reason = "the reference count is under the same rule")]
unsafe impl Send for Op {}

impl PartialEq for Op {
    fn eq(&self, other: &Op) -> bool {
        Rc::ptr_eq(&self.0, &other.0)
    }
}

impl Op {
    /// Returns a share of a C caller's action, or `None` for null.
    pub(crate) fn of(action: Handle<Action>) -> Option<Op> {
        action.state().map(Op)
    }

    /// Creates an empty action, which lives at least until [`Op::release`].
    pub(crate) fn new() -> Op {
        let op = Op(Rc::new_cyclic(|whole: &Weak<Whole>| Whole {
            action: Action(ServiceAction { opaque: whole.as_ptr().cast_mut().cast(), ..ServiceAction::default() }),
            private: Private::default(),
        }));
        op.private().of_caller.set(Some(op.clone()));
        op
    }

    /// Ends the C caller's share, and those of the action's own timers and job. The last share frees the action.
    pub(crate) fn release(&self) {
        let private = self.private();
        private.repeat.take();
        private.job.take();
        private.of_caller.take();
    }

    /// Returns the pointer that C callers have.
    pub(crate) fn as_ptr(&self) -> *mut ServiceAction {
        (&raw const self.0.action.0).cast_mut()
    }

    /// Returns the library's private data.
    pub(crate) fn private(&self) -> &Private {
        &self.0.private
    }

    /// Calls one of the caller's functions, if it is set.
    pub(crate) fn call(&self, callback: Option<Callback>) {
        if let Some(Callback(callback)) = callback {
            // SAFETY: a callback for actions, by its type's invariant; this share keeps the action alive
            call(|| unsafe { callback(self.as_ptr()) });
        }
    }

    /// Does [`Source::after`] for this action.
    pub(crate) fn after(&self, milliseconds: u32, then: impl FnOnce(&Op) + 'static) -> Source {
        let op = self.clone();
        Source::after(milliseconds, move || then(&op))
    }

    /// Does [`Source::readable`] for this action.
    pub(crate) fn on_readable(
        &self,
        fd: BorrowedFd<'_>,
        priority: Priority,
        read: impl Fn(&Op) -> bool + 'static,
    ) -> Source {
        let op = self.clone();
        Source::readable(fd, priority, move || read(&op))
    }

    /// Reports that the running action has its result. The action may be freed then.
    pub(crate) fn end(&self) {
        if let Some(on_end) = self.private().on_end.get() {
            on_end(self);
        }
    }

    /// Returns the class of the action's agent.
    pub(crate) fn class(&self) -> Class {
        self.standard.text().map_or(Class::Program, |name| class_named(&name))
    }

    /// Returns whether the action has an interval, even if it is cancelled.
    pub(crate) fn is_recurring(&self) -> bool {
        self.interval_ms.get() != 0
    }

    /// Returns the action's name for log lines.
    pub(crate) fn name(&self) -> String {
        self.id.text().unwrap_or_else(|| "(null)".to_owned())
    }

    /// Returns the action's parameters. A value may be null.
    pub(crate) fn parameters(&self) -> Vec<(CString, Option<CString>)> {
        let table = self.params.take();
        let parameters = table.as_table().entries();
        self.params.set(table);
        parameters
    }
}

impl Deref for Op {
    type Target = ServiceAction;

    fn deref(&self) -> &ServiceAction {
        &self.0.action.0
    }
}

/// Returns the class with a name. Pacemaker 3.0 does not know Nagios plugins.
pub(crate) fn class_named(name: &str) -> Class {
    match Class::of(name) {
        Class::Nagios if cfg!(pacemaker_3) => Class::Other,
        class => class,
    }
}
