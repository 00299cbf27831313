//! The functions that connect and disconnect the caller's structure. 3.0 hides most of its fields.

use crate::{
    connection,
    foreign::{Callbacks, Cluster, Deliver, Destroy, GroupChange, Owner},
    layer::is_corosync,
};
use capi_ffi::{In, entry, log, pacemaker::allocate};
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
#[cfg(pacemaker_3)]
fn connect(cluster: Owner) -> bool {
    connection::join(cluster).inspect(|_| log_connected()).is_some()
}

fn disconnect(cluster: Option<Owner>) {
    #[cfg(not(pacemaker_3))]
    crate::nodes::destroy_tables();
    log!(Info, c"crm_cluster_disconnect", "Disconnecting from corosync cluster infrastructure");
    connection::leave(cluster);
    log!(Notice, c"pcmk__corosync_disconnect", "Disconnected from Corosync");
}

#[cfg(not(pacemaker_3))]
mod generation_2 {
    use super::{Owner, connection, disconnect, is_corosync, log_connected};
    use crate::{identity, membership, messages, nodes};
    use capi_ffi::{entry, pacemaker::malloc_text};
    use glib_sys::gboolean;

    /// Joins the group, stores the local node's names, and returns whether it could.
    pub(super) fn connect(cluster: Owner) -> bool {
        nodes::create_tables();
        if !join(cluster) {
            return false;
        }
        log_connected();

        let name = identity::node_name(0).unwrap_or_default();
        nodes::get_or_add(cluster.node.get(), Some(&name));

        // The former strings are not freed, because the caller may have done so.
        cluster.name.set(malloc_text(&name));
        cluster.uuid.set(malloc_text(&cluster.node.get().to_string()));
        true
    }

    /// Joins the group, makes the local node a member, and returns whether it could.
    fn join(cluster: Owner) -> bool {
        let Some(joined) = connection::join(cluster) else { return false };
        cluster.node.set(joined.node);
        cluster.group.set(joined.group);
        cluster.handle.set(joined.handle);

        messages::flush();
        membership::begin(&joined.group, joined.node);
        true
    }

    /// Joins the group, and makes the local node a member.
    #[entry(on_panic = 0)]
    #[unsafe(no_mangle)]
    unsafe extern "C-unwind" fn cluster_connect_cpg(cluster: Option<Owner>) -> gboolean {
        cluster.is_some_and(join).into()
    }

    /// Leaves the group.
    #[entry]
    #[unsafe(no_mangle)]
    unsafe extern "C-unwind" fn cluster_disconnect_cpg(cluster: Option<Owner>) {
        connection::leave(cluster);
    }

    /// Frees all nodes, and leaves the group.
    #[entry]
    #[unsafe(no_mangle)]
    unsafe extern "C-unwind" fn crm_cluster_disconnect(cluster: Option<Owner>) {
        if is_corosync() {
            disconnect(cluster);
        }
    }
}

/// Joins the group, and returns a standard code.
fn try_connect(cluster: Option<Owner>) -> c_int {
    let Some(cluster) = cluster else { return EINVAL };
    if !can_connect() {
        return EPROTONOSUPPORT;
    }
    if connect(cluster) { 0 } else { ENOTCONN }
}

/// Creates a structure without callbacks.
#[entry(on_panic = null_mut())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_cluster_new() -> *mut Cluster {
    allocate()
}

/// Frees a structure. Disconnects it if needed, and does not call its `destroy`.
///
/// # Safety
/// The structure is from `pcmk_cluster_new()`, and is not used again.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_cluster_free(cluster: Option<Owner>) {
    let Some(cluster) = cluster else { return };
    if connection::find(|connection| connection.owner == cluster).is_some() {
        connection::leave(Some(cluster));
    }
    connection::cancel_farewell(cluster);

    // SAFETY: `pcmk_cluster_new()` and `connect` use malloc(3), and no connection or timer has the structure any more
    unsafe {
        #[cfg(not(pacemaker_3))]
        for text in [&cluster.uuid, &cluster.name] {
            libc::free(text.get().cast());
        }
        libc::free(cluster.as_ptr().cast());
    }
}

/// Sets the callback for the end of a connection.
#[entry(on_panic = EINVAL)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_cluster_set_destroy_fn(cluster: In<Cluster>, destroy: Option<Destroy>) -> c_int {
    let Some(cluster) = cluster else { return EINVAL };
    cluster.destroy.set(destroy);
    0
}

/// Sets the callback for messages.
#[entry(on_panic = EINVAL)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_cpg_set_deliver_fn(cluster: In<Cluster>, deliver: Option<Deliver>) -> c_int {
    let Some(cluster) = cluster else { return EINVAL };
    cluster.callbacks.update(|callbacks| Callbacks { deliver, ..callbacks });
    0
}

/// Sets the callback for changes of the group.
#[entry(on_panic = EINVAL)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_cpg_set_confchg_fn(cluster: In<Cluster>, change: Option<GroupChange>) -> c_int {
    let Some(cluster) = cluster else { return EINVAL };
    cluster.callbacks.update(|callbacks| Callbacks { change, ..callbacks });
    0
}

/// Joins the group, and returns a standard code.
#[entry(on_panic = ENOTCONN)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_cluster_connect(cluster: Option<Owner>) -> c_int {
    try_connect(cluster)
}

/// Joins the group, and returns whether it could.
#[entry(on_panic = 0)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_cluster_connect(cluster: Option<Owner>) -> glib_sys::gboolean {
    (try_connect(cluster) == 0).into()
}

/// Leaves the group, and returns a standard code.
#[entry(on_panic = EINVAL)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_cluster_disconnect(cluster: Option<Owner>) -> c_int {
    if cluster.is_none() && pacemaker_client::nearest_release().has(core_types::Change::NullArgumentsFail) {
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
