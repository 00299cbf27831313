//! The parts of libcpg and libcrmcommon that the library uses (`corosync/cpg.h`, `crm/common/`).
//!
//! Only C callers create the callbacks here, so each is what its header says.

use capi_ffi::{Out, call};
use glib_sys::gpointer;
use std::{
    cell::Cell,
    ffi::{c_char, c_int, c_uint, c_void},
    ops::Deref,
    ptr::NonNull,
};

/// `cpg_handle_t`. 0 is none.
pub(crate) type Handle = u64;

/// A `cpg_deliver_fn_t`.
#[repr(transparent)]
#[derive(Clone, Copy, Debug)]
pub(crate) struct Deliver(
    pub(crate) unsafe extern "C-unwind" fn(Handle, *const GroupName, u32, u32, *mut c_void, usize),
);

/// A `cpg_confchg_fn_t`, which only libcpg calls.
#[repr(transparent)]
#[derive(Clone, Copy, Debug)]
pub(crate) struct GroupChange(
    unsafe extern "C-unwind" fn(
        Handle,
        *const GroupName,
        *const Address,
        usize,
        *const Address,
        usize,
        *const Address,
        usize,
    ),
);

/// `struct cpg_address`.
#[repr(C)]
struct Address([u8; 0]);

/// `cpg_callbacks_t`.
#[repr(C)]
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Callbacks {
    pub(crate) deliver: Option<Deliver>,
    pub(crate) change: Option<GroupChange>,
}

/// The function for the end of a connection.
#[repr(transparent)]
#[derive(Clone, Copy, Debug)]
pub(crate) struct Destroy(unsafe extern "C-unwind" fn(gpointer));

impl Destroy {
    pub(crate) fn call(self, owner: Owner) {
        // SAFETY: `destroy` in crm/cluster.h: its argument is the caller's structure
        call(|| unsafe { self.0(owner.as_ptr().cast()) });
    }
}

/// `crm_cluster_t` or `pcmk_cluster_t`. Callers may allocate it themselves.
#[repr(C)]
#[derive(Debug)]
pub(crate) struct Cluster {
    /// Unused: `connection` has the state.
    #[cfg(pacemaker_3)]
    private: *mut c_void,
    /// This and the next string belong to the caller.
    #[cfg(not(pacemaker_3))]
    pub(crate) uuid: Cell<*mut c_char>,
    #[cfg(not(pacemaker_3))]
    pub(crate) name: Cell<*mut c_char>,
    #[cfg(not(pacemaker_3))]
    pub(crate) node: Cell<u32>,
    pub(crate) destroy: Cell<Option<Destroy>>,
    #[cfg(not(pacemaker_3))]
    pub(crate) group: Cell<GroupName>,
    pub(crate) callbacks: Cell<Callbacks>,
    #[cfg(not(pacemaker_3))]
    pub(crate) handle: Cell<Handle>,
}

/// A caller's structure that it frees only when it is no longer connected. Only C callers create one, and `Option<Owner>` has the
/// ABI of a pointer.
#[repr(transparent)]
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Owner(NonNull<Cluster>);

impl Owner {
    pub(crate) fn as_ptr(self) -> *mut Cluster {
        self.0.as_ptr()
    }
}

impl Deref for Owner {
    type Target = Cluster;

    fn deref(&self) -> &Cluster {
        // SAFETY: it lives during an entry point and as long as its connection; callbacks may write its fields, which are cells
        unsafe { self.0.as_ref() }
    }
}

/// `struct cpg_name`.
#[repr(C)]
#[derive(Clone, Copy, Debug)]
pub(crate) struct GroupName {
    pub(crate) length: u32,
    pub(crate) value: [u8; 128],
}

/// `struct mainloop_fd_callbacks`.
#[repr(C)]
pub(crate) struct SourceCallbacks {
    pub(crate) dispatch: unsafe extern "C-unwind" fn(gpointer) -> c_int,
    pub(crate) destroy: unsafe extern "C-unwind" fn(gpointer),
}

unsafe extern "C-unwind" {
    pub(crate) safe fn cpg_initialize(handle: &mut Handle, callbacks: &Callbacks) -> c_int;
    pub(crate) safe fn cpg_finalize(handle: Handle) -> c_int;
    pub(crate) safe fn cpg_fd_get(handle: Handle, fd: &mut c_int) -> c_int;
    #[cfg(not(pacemaker_3))]
    pub(crate) safe fn cpg_local_get(handle: Handle, node: &mut u32) -> c_int;
    pub(crate) safe fn cpg_join(handle: Handle, group: &GroupName) -> c_int;
    pub(crate) safe fn cpg_leave(handle: Handle, group: &GroupName) -> c_int;
    pub(crate) safe fn cpg_dispatch(handle: Handle, how: c_uint) -> c_int;

    #[cfg(not(pacemaker_3))]
    pub(crate) safe fn time(place: Out<libc::time_t>) -> libc::time_t;

    static mut crm_system_name: *const c_char;
    pub(crate) safe fn crm_exit(code: c_uint) -> !;
    pub(crate) safe fn crm_ipc_is_authentic_process(
        socket: c_int,
        user: libc::uid_t,
        group: libc::gid_t,
        found_process: Out<libc::pid_t>,
        found_user: Out<libc::uid_t>,
        found_group: Out<libc::gid_t>,
    ) -> c_int;
    pub(crate) fn mainloop_add_fd(
        name: *const c_char,
        priority: c_int,
        fd: c_int,
        data: gpointer,
        callbacks: &SourceCallbacks,
    ) -> *mut c_void;
    pub(crate) fn mainloop_del_fd(source: *mut c_void);
}

/// Returns the program's name. Programs assign it at any time.
pub(crate) fn system_name() -> Option<String> {
    // SAFETY: crm/crm.h: the variable is null or a string
    unsafe { capi_ffi::pacemaker::text(crm_system_name) }
}
