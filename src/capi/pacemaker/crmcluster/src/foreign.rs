//! The parts of libcpg and libcrmcommon that the library uses (`corosync/cpg.h`, `crm/common/`).

use glib_sys::gpointer;
use std::ffi::{c_char, c_int, c_uint, c_void};

/// `cpg_handle_t`. 0 is none.
pub(crate) type Handle = u64;

/// `cpg_deliver_fn_t`.
pub(crate) type Deliver = unsafe extern "C-unwind" fn(Handle, *const GroupName, u32, u32, *mut c_void, usize);

/// `cpg_confchg_fn_t`, which only libcpg calls.
pub(crate) type GroupChange = unsafe extern "C-unwind" fn(
    Handle,
    *const GroupName,
    *const Address,
    usize,
    *const Address,
    usize,
    *const Address,
    usize,
);

/// `struct cpg_address`.
#[repr(C)]
pub(crate) struct Address([u8; 0]);

/// The function that the main loop calls when a source has ended.
pub(crate) type Destroy = unsafe extern "C-unwind" fn(gpointer);

/// `crm_cluster_t` or `pcmk_cluster_t`. Callers may allocate it themselves.
#[repr(C)]
#[derive(Debug)]
pub(crate) struct Cluster {
    /// Unused: `connection` has the state.
    #[cfg(pacemaker_3)]
    private: *mut c_void,
    /// This and the next string belong to the caller.
    #[cfg(not(pacemaker_3))]
    pub(crate) uuid: *mut c_char,
    #[cfg(not(pacemaker_3))]
    pub(crate) name: *mut c_char,
    #[cfg(not(pacemaker_3))]
    pub(crate) node: u32,
    pub(crate) destroy: Option<Destroy>,
    #[cfg(not(pacemaker_3))]
    pub(crate) group: GroupName,
    pub(crate) callbacks: Callbacks,
    #[cfg(not(pacemaker_3))]
    pub(crate) handle: Handle,
}

/// `struct cpg_name`.
#[repr(C)]
#[derive(Clone, Copy, Debug)]
pub(crate) struct GroupName {
    pub(crate) length: u32,
    pub(crate) value: [u8; 128],
}

/// `cpg_callbacks_t`.
#[repr(C)]
#[derive(Clone, Copy, Debug)]
pub(crate) struct Callbacks {
    pub(crate) deliver: Option<Deliver>,
    pub(crate) change: Option<GroupChange>,
}

/// `struct mainloop_fd_callbacks`.
#[repr(C)]
pub(crate) struct SourceCallbacks {
    pub(crate) dispatch: unsafe extern "C-unwind" fn(gpointer) -> c_int,
    pub(crate) destroy: Destroy,
}

unsafe extern "C-unwind" {
    pub(crate) fn cpg_initialize(handle: *mut Handle, callbacks: *const Callbacks) -> c_int;
    pub(crate) safe fn cpg_finalize(handle: Handle) -> c_int;
    pub(crate) safe fn cpg_fd_get(handle: Handle, fd: &mut c_int) -> c_int;
    #[cfg(not(pacemaker_3))]
    pub(crate) safe fn cpg_local_get(handle: Handle, node: &mut u32) -> c_int;
    pub(crate) safe fn cpg_join(handle: Handle, group: &GroupName) -> c_int;
    pub(crate) safe fn cpg_leave(handle: Handle, group: &GroupName) -> c_int;
    pub(crate) safe fn cpg_dispatch(handle: Handle, how: c_uint) -> c_int;

    pub(crate) static mut crm_system_name: *const c_char;
    pub(crate) safe fn crm_exit(code: c_uint) -> !;
    pub(crate) fn crm_ipc_is_authentic_process(
        socket: c_int,
        user: libc::uid_t,
        group: libc::gid_t,
        found_process: *mut libc::pid_t,
        found_user: *mut libc::uid_t,
        found_group: *mut libc::gid_t,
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
    // SAFETY: null or a string (crm/crm.h)
    unsafe { capi_ffi::pacemaker::text(crm_system_name) }
}
