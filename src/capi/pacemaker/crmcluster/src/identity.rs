//! The id of the local node, and the names of nodes according to corosync.

use crate::{
    cpg::Cpg,
    foreign::{self, Callbacks, Handle},
    layer::is_corosync,
};
use capi_ffi::{
    entry, log,
    pacemaker::{c_text, log_line_of, malloc_text},
};
use core_types::{CsError, LogLine};
use pacemaker_client::cluster::{NAME_ATTEMPTS, retry_while_busy};
use std::{
    ffi::{CStr, CString, c_char},
    ptr::{null, null_mut},
    sync::OnceLock,
};

/// Logs a line of the layers below.
pub(crate) fn log_line(line: LogLine) {
    log_line_of(line.level, line.function, c"cluster.c", &line.text);
}

/// Asks corosync for the local node's id. Logs the reason and returns `None` if this fails.
fn ask_local_node(handle: Handle) -> Option<u32> {
    let mut node = 0;
    if let Err(error) = retry_while_busy(NAME_ATTEMPTS, || CsError::check(foreign::cpg_local_get(handle, &mut node))) {
        log!(Error, c"get_local_nodeid", "Could not get local node id from the CPG API: {}", error.name());
    }
    (node != 0).then_some(node)
}

/// Returns the local node's id, which is only asked for once. With the handle 0, uses a connection of its own.
pub(crate) fn local_id(handle: Handle) -> Option<u32> {
    static ID: OnceLock<u32> = OnceLock::new();
    let id = match ID.get() {
        Some(id) => *id,
        None if handle == 0 => ask_local_node(Cpg::open(Callbacks::default(), NAME_ATTEMPTS)?.handle)?,
        None => ask_local_node(handle)?,
    };
    Some(*ID.get_or_init(|| id))
}

/// Returns a node's name in corosync's list. 0 is the local node, whose default is the host's name.
pub(crate) fn node_name(node: u32) -> Option<String> {
    let listed = || pacemaker_client::cluster::node_name(if node == 0 { local_id(0)? } else { node }, &log_line);
    let name = if is_corosync() { listed() } else { None };
    match name {
        None if node == 0 => {
            log!(Notice, c"get_node_name", "Defaulting to uname -n for the local corosync node name");
            sys_os::node_name()
        }
        None => {
            log!(Notice, c"get_node_name", "Could not obtain a node name for corosync node with id {node}");
            None
        }
        name => name,
    }
}

/// Returns the local node's name, which is only asked for once.
pub(crate) fn local_name() -> &'static CStr {
    static NAME: OnceLock<CString> = OnceLock::new();
    NAME.get_or_init(|| c_text(&node_name(0).unwrap_or_default()))
}

/// Returns the local node's id, or 0.
#[entry(on_panic = 0)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn get_local_nodeid(handle: Handle) -> u32 {
    local_id(handle).unwrap_or(0)
}

/// Returns a node's name for free(3), or null.
#[entry(on_panic = null_mut())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn get_node_name(node: u32) -> *mut c_char {
    node_name(node).map_or(null_mut(), |name| malloc_text(&name))
}

/// Returns the local node's name.
#[entry(on_panic = null())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn get_local_node_name() -> *const c_char {
    local_name().as_ptr()
}
