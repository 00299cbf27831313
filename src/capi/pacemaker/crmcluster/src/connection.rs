//! Connections to CPG groups, each with its source in the main loop.
//!
//! However a connection ends, its source and its handle are gone before the owner's `destroy` runs, so that may connect again.

use crate::{
    cpg::Cpg,
    foreign::{self, Destroy, GroupName, Handle, Owner, SourceCallbacks},
    process_wide::ProcessWide,
};
use capi_ffi::{call, entry, log, pacemaker::Source};
use core_messages::programs::message_name;
use core_types::{CsError, text::to_bytes};
use glib_sys::gpointer;
use pacemaker_client::cluster::{ATTEMPTS, retry_while_busy};
use std::{
    ffi::{c_int, c_uint, c_void},
    ptr::without_provenance_mut,
    sync::atomic::{AtomicUsize, Ordering},
};

/// `G_PRIORITY_MEDIUM`.
const PRIORITY: c_int = glib_sys::G_PRIORITY_HIGH / 2;
/// `CS_DISPATCH_ONE`.
const DISPATCH_ONE: c_uint = 1;

/// The connections that have not ended, the oldest first.
static CONNECTIONS: ProcessWide<Vec<Connection>> = ProcessWide::new(Vec::new());
/// The timers that call `destroy` after a disconnection.
static FAREWELLS: ProcessWide<Vec<(Owner, Source)>> = ProcessWide::new(Vec::new());

/// A process's membership in a group.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Connection {
    /// The data of the source. A source can outlive its connection until its callback returns.
    serial: usize,
    /// The caller's structure, which lives until the caller disconnects or `destroy` is called.
    pub(crate) owner: Owner,
    pub(crate) handle: Handle,
    pub(crate) group: GroupName,
    /// The local node's id.
    #[cfg(not(pacemaker_3))]
    pub(crate) node: u32,
    #[cfg(not(pacemaker_3))]
    pub(crate) deliver: Option<foreign::Deliver>,
    destroy: Option<Destroy>,
    /// The `mainloop_io_t`.
    source: *mut c_void,
    is_evicted: bool,
}

/// Returns the name of a program's group. Its length includes the NUL: without it, programs would not see the reference's.
fn group_name(program: &str) -> GroupName {
    let mut group = GroupName { length: 0, value: [0; 128] };
    let name = to_bytes(program);
    let length = name.len().min(group.value.len() - 1);
    group.value[..length].copy_from_slice(&name[..length]);
    GroupName { length: length as u32 + 1, ..group }
}

/// Joins the program's group. Logs the reason and returns `None` if this fails.
pub(crate) fn join(owner: Owner) -> Option<Connection> {
    let callbacks = owner.callbacks.get();
    #[cfg(not(pacemaker_3))]
    let callbacks = sizes::noted(callbacks);

    let cpg = Cpg::open(callbacks, ATTEMPTS)?;
    #[cfg(not(pacemaker_3))]
    let node = crate::identity::local_id(cpg.handle)?;
    let program = foreign::system_name();
    let name = program.as_deref().map_or("unknown", message_name);
    let group = group_name(name);
    if let Err(error) = retry_while_busy(ATTEMPTS, || CsError::check(foreign::cpg_join(cpg.handle, &group))) {
        log!(Error, c"cluster_connect_cpg", "Could not join the CPG group '{name}': {}", error as i32);
        return None;
    }
    static SERIAL: AtomicUsize = AtomicUsize::new(0);
    let serial = SERIAL.fetch_add(1, Ordering::Relaxed);
    let on_source = SourceCallbacks { dispatch: on_readable, destroy: on_end };
    // SAFETY: mainloop_add_fd() copies the name and the callbacks; these only use the data to find the connection
    let source = unsafe {
        foreign::mainloop_add_fd(c"corosync-cpg".as_ptr(), PRIORITY, cpg.fd, without_provenance_mut(serial), &on_source)
    };
    if source.is_null() {
        return None;
    }
    let connection = Connection {
        serial,
        owner,
        handle: cpg.handle,
        group,
        #[cfg(not(pacemaker_3))]
        node,
        #[cfg(not(pacemaker_3))]
        deliver: owner.callbacks.get().deliver,
        destroy: owner.destroy.get(),
        source,
        is_evicted: false,
    };
    std::mem::forget(cpg);
    cancel_farewell(owner);
    CONNECTIONS.with(|all| all.push(connection));
    Some(connection)
}

/// Leaves the group. The main loop then calls `destroy`, unless the owner connects again before.
pub(crate) fn leave(owner: Option<Owner>) {
    let Some(connection) = take(|connection| Some(connection.owner) == owner) else {
        log!(Info, c"cluster_disconnect_cpg", "No CPG connection");
        return;
    };
    // SAFETY: mainloop_del_fd(): the source lives, because `on_end` has not taken the connection
    unsafe { foreign::mainloop_del_fd(connection.source) };
    foreign::cpg_leave(connection.handle, &connection.group);
    connection.close();
    let timer = Source::after(0, move || {
        cancel_farewell(connection.owner);
        connection.call_destroy();
    });
    FAREWELLS.with(|all| all.push((connection.owner, timer)));
}

/// Keeps `destroy` from being called for an earlier disconnection.
pub(crate) fn cancel_farewell(owner: Owner) {
    FAREWELLS.with(|all| all.retain(|(other, _)| *other != owner));
}

/// Returns the newest connection for which a condition holds.
pub(crate) fn find(is_wanted: impl Fn(&Connection) -> bool) -> Option<Connection> {
    CONNECTIONS.with(|all| all.iter().copied().rfind(is_wanted))
}

/// Removes a connection from the list, and returns it.
fn take(is_wanted: impl Fn(&Connection) -> bool) -> Option<Connection> {
    CONNECTIONS.with(|all| all.iter().position(is_wanted).map(|place| all.remove(place)))
}

/// Ends the connection with a handle after the current event, because this process is no longer in its group.
#[cfg(not(pacemaker_3))]
pub(crate) fn evict(handle: Handle) {
    CONNECTIONS.with(|all| all.iter_mut().for_each(|connection| connection.is_evicted |= connection.handle == handle));
}

impl Connection {
    fn close(self) {
        foreign::cpg_finalize(self.handle);
        #[cfg(not(pacemaker_3))]
        self.owner.handle.set(0);
    }

    fn call_destroy(self) {
        if let Some(destroy) = self.destroy {
            destroy.call(self.owner);
        }
    }
}

/// Passes one event to the user's callbacks. A negative result makes the main loop end the source.
#[entry(on_panic = -1)]
unsafe extern "C-unwind" fn on_readable(serial: gpointer) -> c_int {
    let current = || find(|connection| connection.serial == serial.addr());
    let Some(connection) = current() else { return -1 };
    let Some(result) = call(|| foreign::cpg_dispatch(connection.handle, DISPATCH_ONE)) else { return 0 };
    match (current(), CsError::check(result)) {
        // a callback has disconnected, which has ended the source
        (None, _) => return 0,
        (_, Err(error)) => log!(Error, c"pcmk_cpg_dispatch", "Connection to the CPG API failed: {}", error.name()),
        (Some(Connection { is_evicted: true, .. }), _) => {
            log!(Error, c"pcmk_cpg_dispatch", "Evicted from CPG membership");
        }
        _ => return 0,
    }
    -1
}

/// Ends the connection of a source that has ended.
#[entry]
unsafe extern "C-unwind" fn on_end(serial: gpointer) {
    if let Some(connection) = take(|connection| connection.serial == serial.addr()) {
        connection.close();
        connection.call_destroy();
    }
}

/// Notes the size of each message. `pcmk_message_common_cs()` is not given it, and must not trust the sender.
#[cfg(not(pacemaker_3))]
pub(crate) mod sizes {
    use super::{GroupName, Handle, ProcessWide, c_void, find};
    use crate::foreign::{Callbacks, Deliver};

    /// The address and the size of the message that a callback has now.
    static DELIVERED: ProcessWide<(*const c_void, usize)> = ProcessWide::new((std::ptr::null(), 0));

    /// Returns callbacks that note the size, and then pass the message to their connection's own function.
    pub(crate) fn noted(callbacks: Callbacks) -> Callbacks {
        Callbacks { deliver: callbacks.deliver.and(Some(Deliver(deliver))), ..callbacks }
    }

    /// Returns the size of a message that is being delivered.
    pub(crate) fn of(message: *const c_void) -> Option<usize> {
        DELIVERED.with(|(delivered, size)| (*delivered == message).then_some(*size))
    }

    /// Passes a message to the user's callback. It owns nothing, so that exceptions may pass through it.
    unsafe extern "C-unwind" fn deliver(
        handle: Handle,
        group: *const GroupName,
        node: u32,
        pid: u32,
        message: *mut c_void,
        size: usize,
    ) {
        let connection = find(|connection| connection.handle == handle);
        if let Some(Deliver(deliver)) = connection.and_then(|found| found.deliver) {
            let outer = DELIVERED.with(|current| std::mem::replace(current, (message, size)));
            // SAFETY: both functions are a `cpg_deliver_fn_t`, and libcpg's arguments are unchanged
            unsafe { deliver(handle, group, node, pid, message, size) };
            DELIVERED.with(|current| *current = outer);
        }
    }
}
