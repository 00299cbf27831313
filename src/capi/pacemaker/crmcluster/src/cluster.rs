//! The functions that connect and disconnect the caller's structure. 3.0 hides most of its fields.

use crate::{
    connection,
    foreign::{Cluster, Deliver, Destroy, GroupChange},
    layer::is_corosync,
};
use capi_ffi::{entry, log, pacemaker::allocate};
#[cfg(not(pacemaker_3))]
use generation_2::connect;
use libc::{EINVAL, ENOTCONN, EPROTONOSUPPORT};
use std::{ffi::c_int, ptr::null_mut};

/// Returns whether the cluster layer is corosync, and logs the attempt to connect.
fn can_connect() -> bool {
    let is_corosync = is_corosync();
    let layer = if is_corosync { "corosync" } else { "unknown" };
    log!(Notice, c"crm_cluster_connect", "Connecting to {layer} cluster infrastructure");
    is_corosync
}

fn log_connected() {
    log!(Info, c"pcmk__corosync_connect", "Connection to corosync established");
}

/// Joins the group, and returns whether it could.
///
/// # Safety
/// The structure lives as long as the connection.
#[cfg(pacemaker_3)]
unsafe fn connect(cluster: *mut Cluster) -> bool {
    // SAFETY: the caller's contract
    unsafe { connection::join(cluster) }.inspect(|_| log_connected()).is_some()
}

fn disconnect(cluster: *mut Cluster) {
    #[cfg(not(pacemaker_3))]
    crate::nodes::destroy_tables();
    log!(Info, c"crm_cluster_disconnect", "Disconnecting from corosync cluster infrastructure");
    connection::leave(cluster);
    log!(Notice, c"pcmk__corosync_disconnect", "Disconnected from Corosync");
}

#[cfg(not(pacemaker_3))]
mod generation_2 {
    use super::{Cluster, connection, disconnect, is_corosync, log_connected};
    use crate::{identity, membership, messages, nodes};
    use capi_ffi::{entry, pacemaker::malloc_text};
    use glib_sys::gboolean;

    /// Joins the group, stores the local node's names, and returns whether it could.
    ///
    /// # Safety
    /// The structure lives as long as the connection.
    pub(super) unsafe fn connect(cluster: *mut Cluster) -> bool {
        nodes::create_tables();
        // SAFETY: the caller's contract
        if unsafe { cluster_connect_cpg(cluster) } == 0 {
            return false;
        }
        log_connected();
        // SAFETY: the same
        let cluster = unsafe { &mut *cluster };
        let name = identity::node_name(0).unwrap_or_default();
        nodes::get_or_add(cluster.node, Some(&name));
        // the former strings are not freed, because the caller may have done so
        (cluster.name, cluster.uuid) = (malloc_text(&name), malloc_text(&cluster.node.to_string()));
        true
    }

    /// Joins the group, and makes the local node a member.
    #[entry(on_panic = 0)]
    #[unsafe(no_mangle)]
    unsafe extern "C-unwind" fn cluster_connect_cpg(cluster: *mut Cluster) -> gboolean {
        if cluster.is_null() {
            return 0;
        }
        // SAFETY: a structure that lives as long as the connection
        let Some(joined) = (unsafe { connection::join(cluster) }) else { return 0 };
        // SAFETY: the same; no callback runs meanwhile
        let cluster = unsafe { &mut *cluster };
        cluster.node = joined.node;
        cluster.group = joined.group;
        cluster.handle = joined.handle;
        messages::flush();
        membership::begin(&joined.group, joined.node);
        1
    }

    /// Leaves the group.
    #[entry]
    #[unsafe(no_mangle)]
    unsafe extern "C-unwind" fn cluster_disconnect_cpg(cluster: *mut Cluster) {
        connection::leave(cluster);
    }

    /// Frees all nodes, and leaves the group.
    #[entry]
    #[unsafe(no_mangle)]
    unsafe extern "C-unwind" fn crm_cluster_disconnect(cluster: *mut Cluster) {
        if is_corosync() {
            disconnect(cluster);
        }
    }
}

/// Changes the caller's structure, and returns a standard code.
///
/// # Safety
/// `cluster` is null or valid.
unsafe fn change(cluster: *mut Cluster, change: impl FnOnce(&mut Cluster)) -> c_int {
    // SAFETY: the caller's contract, passed on
    unsafe { cluster.as_mut() }.map(change).map_or(EINVAL, |()| 0)
}

/// Creates a structure without callbacks.
#[entry(on_panic = null_mut())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_cluster_new() -> *mut Cluster {
    allocate()
}

/// Frees a structure. Disconnects it if needed, and does not call its `destroy`.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_cluster_free(cluster: *mut Cluster) {
    if connection::find(|connection| connection.owner == cluster).is_some() {
        connection::leave(cluster);
    }
    connection::cancel_farewell(cluster);
    #[cfg(not(pacemaker_3))]
    // SAFETY: null or from pcmk_cluster_new(), and such a structure owns its strings
    unsafe {
        cluster.as_ref().into_iter().flat_map(|own| [own.uuid, own.name]).for_each(|text| libc::free(text.cast()));
    }
    // SAFETY: null or from pcmk_cluster_new(), and no connection has it any more
    unsafe { libc::free(cluster.cast()) };
}

/// Sets the callback for the end of a connection.
#[entry(on_panic = EINVAL)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_cluster_set_destroy_fn(cluster: *mut Cluster, destroy: Option<Destroy>) -> c_int {
    // SAFETY: null or valid
    unsafe { change(cluster, |cluster| cluster.destroy = destroy) }
}

/// Sets the callback for messages.
#[entry(on_panic = EINVAL)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_cpg_set_deliver_fn(cluster: *mut Cluster, deliver: Option<Deliver>) -> c_int {
    // SAFETY: null or valid
    unsafe { change(cluster, |cluster| cluster.callbacks.deliver = deliver) }
}

/// Sets the callback for changes of the group.
#[entry(on_panic = EINVAL)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_cpg_set_confchg_fn(cluster: *mut Cluster, on_change: Option<GroupChange>) -> c_int {
    // SAFETY: null or valid
    unsafe { change(cluster, |cluster| cluster.callbacks.change = on_change) }
}

/// Joins the group, and returns a standard code.
#[entry(on_panic = ENOTCONN)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_cluster_connect(cluster: *mut Cluster) -> c_int {
    if cluster.is_null() {
        return EINVAL;
    }
    if !can_connect() {
        return EPROTONOSUPPORT;
    }
    // SAFETY: a structure that lives as long as the connection
    if unsafe { connect(cluster) } { 0 } else { ENOTCONN }
}

/// Joins the group, and returns whether it could.
#[entry(on_panic = 0)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_cluster_connect(cluster: *mut Cluster) -> glib_sys::gboolean {
    // SAFETY: null, or a structure that lives as long as the connection
    (unsafe { pcmk_cluster_connect(cluster) } == 0).into()
}

/// Leaves the group, and returns a standard code.
#[entry(on_panic = EINVAL)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_cluster_disconnect(cluster: *mut Cluster) -> c_int {
    if cluster.is_null() && pacemaker_client::nearest_release().has(core_types::Change::NullArgumentsFail) {
        return libc::EINVAL;
    }
    if !is_corosync() {
        return EPROTONOSUPPORT;
    }
    disconnect(cluster);
    0
}

/// Has nothing to do: the reference's tables of nodes are internal in 3.0, and no public function shows them.
#[cfg(pacemaker_3)]
#[entry]
#[unsafe(no_mangle)]
pub(crate) unsafe extern "C-unwind" fn crm_peer_init() {}
