//! A connection to corosync that is in no group yet.

use crate::foreign::{self, Callbacks, Handle};
use capi_ffi::log;
use core_types::CsError;
use pacemaker_client::cluster::retry_while_busy;
use std::ffi::c_int;

/// A handle of libcpg that is finalized on drop.
#[derive(Debug)]
pub(crate) struct Cpg {
    pub(crate) handle: Handle,
    pub(crate) fd: c_int,
}

impl Cpg {
    /// Connects to corosync, and checks that it runs as root. Logs the reason and returns `None` if this fails.
    pub(crate) fn open(callbacks: Callbacks, attempts: u32) -> Option<Cpg> {
        let mut handle = 0;
        let initialize = || CsError::check(foreign::cpg_initialize(&mut handle, &callbacks));
        if let Err(error) = retry_while_busy(attempts, initialize) {
            log!(Error, c"cluster_connect_cpg", "Could not connect to the CPG API: {}", error.name());
            return None;
        }
        let mut cpg = Cpg { handle, fd: -1 };
        // a failure leaves a descriptor that is not authentic
        foreign::cpg_fd_get(handle, &mut cpg.fd);
        if foreign::crm_ipc_is_authentic_process(cpg.fd, 0, 0, None, None, None) <= 0 {
            log!(Error, c"cluster_connect_cpg", "CPG provider is not authentic");
            return None;
        }
        Some(cpg)
    }
}

impl Drop for Cpg {
    fn drop(&mut self) {
        foreign::cpg_finalize(self.handle);
    }
}
