//! Waits for child processes, and kills those that take too long. Other children of the program are left alone.

use super::signal;
use crate::runtime::Global;
use capi_ffi::Text;
use capi_ffi::pacemaker::results::describe;
use capi_ffi::pacemaker::{Source, call, entry, is_unwinding, log};
use core_types::Change;
use glib_sys::{GFALSE, gboolean, gpointer};
use libc::pid_t;
use nix::errno::Errno;
use std::cell::{Cell, RefCell};
use std::ffi::{CString, c_char, c_int, c_uint};
use std::ptr::{null, null_mut};
use std::rc::Rc;

/// `mainloop_leave_pid_group`.
const LEAVES_GROUP: c_uint = 1;
/// Flags with which the macros in our header say which parameters a callback has.
const CALLBACK_HAS_PID: c_uint = 0x4000;
const CALLBACK_LACKS_PID: c_uint = 0x8000;
/// Time in milliseconds after which a killed child that is still there gets a warning.
const KILL_TIMEOUT: u32 = 5000;

/// Gets the child, its process id, whether it has dumped core, the signal that ended it, and its exit code.
type Callback = unsafe extern "C-unwind" fn(*const Child, pid_t, c_int, c_int, c_int);

/// The same since 3.0.2, without the process id.
type ShortCallback = unsafe extern "C-unwind" fn(*const Child, c_int, c_int, c_int);

/// Returns whether a callback is a [`ShortCallback`]. Upstream changed the type without a new SONAME, so a program that was built
/// with its headers has the one of the host's release.
fn is_short(flags: c_uint) -> bool {
    if !cfg!(pacemaker_3) || flags & CALLBACK_HAS_PID != 0 {
        return false;
    }
    flags & CALLBACK_LACKS_PID != 0 || pacemaker_client::nearest_release().has(Change::ChildCallbacksLackPid)
}

/// `mainloop_child_t`. It belongs to [`CHILDREN`], and lives until its callback has returned.
struct Child {
    pid: pid_t,
    name: Option<CString>,
    /// Whether its process group is killed with it.
    has_group: bool,
    callback: Option<Callback>,
    has_short_callback: bool,
    data: Cell<gpointer>,
    has_timed_out: Cell<bool>,
    timer: Cell<Option<Source>>,
}

/// How a child has ended.
#[derive(Clone, Copy)]
struct End {
    has_dumped_core: bool,
    signal: c_int,
    code: c_int,
}

/// The children that have not been waited for, the oldest first.
static CHILDREN: Global<RefCell<Vec<Rc<Child>>>> = Global(RefCell::new(Vec::new()));
/// The source that looks for new children that ended before they were added.
static FIRST_LOOK: Global<Cell<Option<Source>>> = Global(Cell::new(None));

fn find(is_wanted: impl Fn(&Rc<Child>) -> bool) -> Option<Rc<Child>> {
    CHILDREN.borrow().iter().find(|child| is_wanted(child)).cloned()
}

impl Child {
    fn name(&self) -> String {
        self.name.as_deref().unwrap_or(c"(null)").to_string_lossy().into_owned()
    }

    fn kill(&self) -> Result<(), Errno> {
        let pid = self.pid;
        // for smaller numbers, kill(2) means the caller's own group or all processes
        if pid <= 1 {
            return Err(Errno::ESRCH);
        }
        // SAFETY: kill(2) takes no pointers
        let result = Errno::result(unsafe { libc::kill(if self.has_group { -pid } else { pid }, libc::SIGKILL) });
        if let Some(number) = result.err().filter(|errno| *errno != Errno::ESRCH).map(|errno| errno as i32) {
            log!(Error, c"child_kill_helper", "kill({pid}, KILL) failed: {} ({number})", describe(number));
        }
        result.map(drop)
    }

    fn call_after(self: &Rc<Child>, milliseconds: u32, action: fn(&Rc<Child>)) {
        let child = Rc::downgrade(self);
        self.timer.set(Some(Source::after(milliseconds, move || child.upgrade().iter().for_each(action))));
    }

    fn time_out(self: &Rc<Child>) {
        if self.kill() != Err(Errno::ESRCH) {
            self.has_timed_out.set(true);
            self.call_after(KILL_TIMEOUT, |child| {
                log!(Warning, c"child_timeout_callback", "{} process (PID {}) will not die!", child.name(), child.pid);
            });
        }
    }

    /// Returns how the child has ended, or `None` if it runs. `flags` are those of waitpid(2).
    fn wait(&self, flags: c_int) -> Option<End> {
        let is_exact = || pacemaker_client::nearest_release().has(Change::ChildEndsAreExact);
        let (pid, mut status) = (self.pid, 0);
        let result = match pid {
            // SAFETY: waitpid(2): a valid pointer
            1.. => Errno::result(unsafe { libc::waitpid(pid, &mut status, flags) }),
            _ => Err(Errno::ECHILD),
        };
        match result {
            Ok(0) => None,
            Ok(_) if libc::WIFEXITED(status) => {
                Some(End { has_dumped_core: false, signal: 0, code: libc::WEXITSTATUS(status) })
            }
            Ok(_) => libc::WIFSIGNALED(status).then(|| End {
                has_dumped_core: libc::WCOREDUMP(status) && is_exact(),
                signal: libc::WTERMSIG(status),
                code: 0,
            }),
            Err(Errno::EINTR) => self.wait(flags),
            Err(errno) => {
                let (name, reason) = (self.name(), describe(errno as i32));
                log!(Notice, c"child_waitpid", "Wait for child process {pid} ({name}) interrupted: {reason}");
                Some(End { has_dumped_core: false, signal: if is_exact() { 0 } else { libc::SIGCHLD }, code: 1 })
            }
        }
    }

    /// If the child has ended, forgets it and calls its callback. Returns whether it has.
    fn collect(self: &Rc<Child>, flags: c_int) -> bool {
        let Some(End { has_dumped_core, signal, code }) = self.wait(flags) else { return false };
        let core = c_int::from(has_dumped_core);
        CHILDREN.borrow_mut().retain(|child| !Rc::ptr_eq(child, self));
        self.timer.set(None);
        let Some(callback) = self.callback else { return true };
        if self.has_short_callback {
            // SAFETY: the type with which the user has defined the function
            let callback = unsafe { std::mem::transmute::<Callback, ShortCallback>(callback) };
            // SAFETY: the user's function, and a child that lives meanwhile
            call(|| unsafe { callback(Rc::as_ptr(self), core, signal, code) });
        } else {
            // SAFETY: the user's function, and a child that lives meanwhile
            call(|| unsafe { callback(Rc::as_ptr(self), self.pid, core, signal, code) });
        }
        true
    }
}

/// Collects all children that have ended. A callback may add or kill others.
fn collect_all() {
    let children = CHILDREN.borrow().clone();
    for child in children {
        if !is_unwinding() && find(|known| Rc::ptr_eq(known, &child)).is_some() {
            child.collect(libc::WNOHANG);
        }
    }
}

/// Watches a child. Its callback runs in the main loop, even if it has ended already.
fn add(pid: pid_t, timeout: c_int, name: Text, data: gpointer, flags: c_uint, callback: Option<Callback>) {
    let child = Rc::new(Child {
        pid,
        name: name.to_c_string(),
        has_group: flags & LEAVES_GROUP == 0,
        callback,
        has_short_callback: is_short(flags),
        data: Cell::new(data),
        has_timed_out: Cell::new(false),
        timer: Cell::new(None),
    });
    if timeout != 0 {
        child.call_after(timeout.cast_unsigned(), Child::time_out);
    }
    CHILDREN.borrow_mut().push(child);

    let look = || {
        FIRST_LOOK.set(None);
        signal::add(libc::SIGCHLD, Some(on_signal));
        collect_all();
    };
    FIRST_LOOK.set(FIRST_LOOK.take().or_else(|| Some(Source::after(0, look))));
}

// The functions that take a child take null or one whose callback has not returned yet.

/// Handles SIGCHLD in the main loop.
#[entry]
pub(crate) unsafe extern "C-unwind" fn on_signal(_signal: c_int) {
    collect_all();
}

/// Waits for a child that leads a process group.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn mainloop_child_add(
    pid: pid_t,
    timeout: c_int,
    name: Text,
    data: gpointer,
    callback: Option<Callback>,
) {
    add(pid, timeout, name, data, 0, callback);
}

/// Waits for a child. Kills it after `timeout` milliseconds, unless that is 0.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn mainloop_child_add_with_flags(
    pid: pid_t,
    timeout: c_int,
    name: Text,
    data: gpointer,
    flags: c_uint,
    callback: Option<Callback>,
) {
    add(pid, timeout, name, data, flags, callback);
}

/// Kills a child, and calls its callback. If it has ended already, the main loop calls that.
#[entry(on_panic = GFALSE)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn mainloop_child_kill(pid: pid_t) -> gboolean {
    let Some(child) = find(|child| child.pid == pid) else { return GFALSE };
    let is_gone = match child.kill() {
        Ok(()) => child.collect(0),
        Err(Errno::ESRCH) => true,
        Err(_) => child.collect(libc::WNOHANG),
    };
    is_gone.into()
}

/// Returns a child's process id.
#[entry(on_panic = 0)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn mainloop_child_pid(child: Option<&Child>) -> pid_t {
    child.map_or(0, |child| child.pid)
}

/// Returns a child's description.
#[entry(on_panic = null())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn mainloop_child_name(child: Option<&Child>) -> *const c_char {
    child.and_then(|child| child.name.as_ref()).map_or(null(), |name| name.as_ptr())
}

/// Returns whether a child was killed because its time was up.
#[entry(on_panic = 0)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn mainloop_child_timeout(child: Option<&Child>) -> c_int {
    child.is_some_and(|child| child.has_timed_out.get()).into()
}

/// Returns the user's data of a child.
#[entry(on_panic = null_mut())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn mainloop_child_userdata(child: Option<&Child>) -> gpointer {
    child.map_or(null_mut(), |child| child.data.get())
}

/// Sets the user's data of a child to null.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn mainloop_clear_child_userdata(child: Option<&Child>) {
    if let Some(child) = child {
        child.data.set(null_mut());
    }
}
