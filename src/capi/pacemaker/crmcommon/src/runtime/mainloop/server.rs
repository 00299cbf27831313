//! Runs a program's own IPC server in the main loop. The server is libqb's, because the program's functions take libqb's types.

use crate::runtime::Global;
use capi_ffi::Text;
use capi_ffi::pacemaker::results::describe;
use capi_ffi::pacemaker::{Source, call, entry, log};
use core_types::Change;
use glib_sys::{G_IO_ERR, G_IO_HUP, G_IO_NVAL};
use nix::errno::Errno;
use pacemaker_client::settings::option;
use pacemaker_client::{default_buffer_size, nearest_release};
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::ffi::{CStr, c_char, c_uint, c_void};
use std::os::fd::RawFd;
use std::ptr::null_mut;

/// `qb_ipcs_service_t`.
#[repr(C)]
struct Service([u8; 0]);

/// `struct qb_ipcs_service_handlers`, which only libqb reads.
#[repr(C)]
struct Handlers([u8; 0]);

/// `qb_ipcs_dispatch_fn_t`: gets a descriptor, its events and libqb's data. Returns 0 to be called again.
type Dispatch = unsafe extern "C-unwind" fn(RawFd, i32, *mut c_void) -> i32;
/// `qb_ipcs_dispatch_add_fn` and `qb_ipcs_dispatch_mod_fn`.
type Watch = unsafe extern "C-unwind" fn(c_uint, RawFd, i32, *mut c_void, Dispatch) -> i32;

/// `struct qb_ipcs_poll_handlers`.
#[repr(C)]
struct PollHandlers {
    add_job: Option<unsafe extern "C" fn(c_uint, *mut c_void, unsafe extern "C" fn(*mut c_void)) -> i32>,
    add: Watch,
    change: Watch,
    remove: unsafe extern "C-unwind" fn(RawFd) -> i32,
}

/// The values of `PCMK_ipc_type`, in the order of `enum qb_ipc_type`.
const TRANSPORTS: [&str; 4] = ["socket", "shared-mem", "posix", "sysv"];
/// `QB_IPC_SHM`, which is used in place of `QB_IPC_NATIVE`.
const SHARED_MEMORY: c_uint = 1;
const NATIVE: c_uint = 4;

/// `enum qb_loop_priority`.
const LOW: c_uint = 0;
const MEDIUM: c_uint = 1;
const HIGH: c_uint = 2;
/// `enum qb_ipcs_rate_limit`.
const FAST: c_uint = 0;
const SLOW: c_uint = 2;

#[link(name = "qb")]
unsafe extern "C-unwind" {
    fn qb_ipcs_create(name: *const c_char, id: i32, transport: c_uint, handlers: *mut Handlers) -> *mut Service;
    fn qb_ipcs_request_rate_limit(service: *mut Service, limit: c_uint);
    fn qb_ipcs_enforce_buffer_size(service: *mut Service, size: u32);
    fn qb_ipcs_poll_handlers_set(service: *mut Service, handlers: *const PollHandlers);
    fn qb_ipcs_run(service: *mut Service) -> i32;
    fn qb_ipcs_destroy(service: *mut Service);
}

/// The sources of all servers' descriptors. Some may have ended.
static SOURCES: Global<RefCell<BTreeMap<RawFd, Source>>> = Global(RefCell::new(BTreeMap::new()));

fn is_watched(fd: RawFd) -> bool {
    SOURCES.borrow().get(&fd).is_some_and(Source::is_live)
}

/// Watches a descriptor for libqb, in place of its previous source. GLib's conditions are the events of poll(2).
fn watch(priority: c_uint, fd: RawFd, events: i32, data: *mut c_void, dispatch: Dispatch) -> i32 {
    let priority = match priority {
        LOW => glib_sys::G_PRIORITY_LOW,
        HIGH => glib_sys::G_PRIORITY_HIGH,
        _ => glib_sys::G_PRIORITY_DEFAULT,
    };
    let source =
        Source::descriptor(fd, priority, events.cast_unsigned() | G_IO_HUP | G_IO_ERR | G_IO_NVAL, move |found| {
            // SAFETY: libqb's function and data, which it keeps until it removes the descriptor
            call(|| unsafe { dispatch(fd, found.cast_signed(), data) }).is_none_or(|result| result == 0)
        });
    SOURCES.borrow_mut().insert(fd, source);
    0
}

fn transport(wanted: c_uint) -> c_uint {
    if nearest_release().has(Change::ServersUseSharedMemory) {
        return SHARED_MEMORY;
    }

    let setting = option("ipc_type");
    let chosen = (0..).zip(TRANSPORTS).find(|(_, name)| setting.as_deref() == Some(name));
    chosen.map_or(if wanted == NATIVE { SHARED_MEMORY } else { wanted }, |(number, _)| number)
}

/// Starts to watch a descriptor for libqb.
#[entry(on_panic = -libc::EINVAL)]
pub(crate) unsafe extern "C-unwind" fn add(
    priority: c_uint,
    fd: RawFd,
    events: i32,
    data: *mut c_void,
    dispatch: Dispatch,
) -> i32 {
    if is_watched(fd) { -libc::EEXIST } else { watch(priority, fd, events, data, dispatch) }
}

/// Changes the priority or the events of such a descriptor.
#[entry(on_panic = -libc::EINVAL)]
pub(crate) unsafe extern "C-unwind" fn change(
    priority: c_uint,
    fd: RawFd,
    events: i32,
    data: *mut c_void,
    dispatch: Dispatch,
) -> i32 {
    if is_watched(fd) { watch(priority, fd, events, data, dispatch) } else { -libc::ENOENT }
}

/// Stops watching it.
#[entry(on_panic = 0)]
pub(crate) unsafe extern "C-unwind" fn remove(fd: RawFd) -> i32 {
    SOURCES.borrow_mut().remove(&fd);
    0
}

/// Starts a server with the medium priority.
///
/// # Safety
/// `name` is not null, and `handlers` is a `struct qb_ipcs_service_handlers`.
#[entry(on_panic = null_mut())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn mainloop_add_ipc_server(name: Text, kind: c_uint, handlers: *mut Handlers) -> *mut Service {
    // SAFETY: both functions take a name and libqb's handlers
    unsafe { mainloop_add_ipc_server_with_prio(name, kind, handlers, MEDIUM) }
}

/// Starts a server.
///
/// # Safety
/// As for `mainloop_add_ipc_server()`.
#[entry(on_panic = null_mut())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn mainloop_add_ipc_server_with_prio(
    name: Text,
    kind: c_uint,
    handlers: *mut Handlers,
    priority: c_uint,
) -> *mut Service {
    const FUNCTION: &CStr = c"mainloop_add_ipc_server_with_prio";
    let report = |verb, code: i32| {
        let name = name.decoded().unwrap_or_default();
        log!(Error, FUNCTION, "Could not {verb} {name} IPC server: {} ({code})", describe(code));
        null_mut()
    };
    // SAFETY: qb_ipcs_create(3): a name and handlers, which libqb copies, like ours; it frees a server that fails to run
    unsafe {
        let service = qb_ipcs_create(name.as_ptr(), 0, transport(kind), handlers);
        if service.is_null() {
            return report("create", Errno::last_raw());
        }
        if let LOW | HIGH = priority {
            qb_ipcs_request_rate_limit(service, if priority == LOW { SLOW } else { FAST });
        }
        qb_ipcs_enforce_buffer_size(service, default_buffer_size());
        qb_ipcs_poll_handlers_set(service, &PollHandlers { add_job: None, add, change, remove });
        let code = qb_ipcs_run(service);
        if code < 0 { report("start", code) } else { service }
    }
}

/// Stops and frees a server.
///
/// # Safety
/// `service` is null, or a server that is not used again.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn mainloop_del_ipc_server(service: *mut Service) {
    if !service.is_null() {
        // SAFETY: a server that the caller gives up; libqb calls the user's functions for the clients that are left
        call(|| unsafe { qb_ipcs_destroy(service) });
    }
}
