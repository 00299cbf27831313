//! Requests to the attribute daemon, and its answers (`crm/common/ipc_attrd_internal.h`). Only 2.1 installs that header.

use super::event::{Storage, status_of};
use super::{Api, Daemon, Dispatch, Expect, code_of};
use crate::runtime::log::is_daemon;
use capi_ffi::pacemaker::{entry, log, results::describe, text};
use core_messages::attributes::{self, Change, Failures, Task};
use core_messages::{client::check_query_reply, exit};
use core_xml::Document;
use glib_sys::GList;
use nix::errno::Errno;
use pacemaker_client::{nearest_release, settings::attribute_owner};
use std::ffi::{c_char, c_int, c_uint};
use std::ptr::{null, null_mut};
use std::time::Duration;

/// `enum pcmk__node_attr_opts`.
const IS_REMOTE: u32 = 1;
const IS_PRIVATE: u32 = 1 << 1;
const IS_PATTERN: u32 = 1 << 2;
const SETS_VALUE: u32 = 1 << 3;
const SETS_DAMPENING: u32 = 1 << 4;

/// The number of attempts to connect to a daemon that is too busy. Each pause is a second longer than the one before.
const ATTEMPTS: u64 = 5;

/// `pcmk__attrd_query_pair_t`.
#[derive(Clone, Copy)]
#[repr(C)]
struct Pair {
    node: *const c_char,
    name: *const c_char,
    value: *const c_char,
}

/// `pcmk__attrd_api_reply_t`.
#[repr(C)]
struct Reply {
    /// `enum pcmk__attrd_api_reply`: 1 for values, and otherwise 0.
    kind: c_uint,
    pairs: *mut GList,
}

/// Passes one of the daemon's messages to the callback.
pub(super) fn deliver(api: &Api, message: &Document) {
    let (mut reply, mut storage) = (Reply { kind: 0, pairs: null_mut() }, Storage::default());
    let mut status = status_of(check_query_reply(message), "attribute manager");
    if status == exit::OK {
        if let Some(values) = attributes::values_in(message) {
            let name = storage.text(attributes::name_of(message));
            let pairs = values.iter().map(|(host, value)| Pair {
                node: storage.text(Some(host)),
                name,
                value: storage.text(value.as_deref()),
            });
            let pairs: Vec<Pair> = pairs.collect();
            reply = Reply { kind: 1, pairs: storage.list(&pairs) };
        } else {
            // an errno in place of an exit code, as in the reference
            status = libc::ENXIO as u8;
        }
    }
    api.deliver(status, &mut reply);
}

/// Sends a request. Connects if necessary, and without an object only for this request.
///
/// # Safety
/// `api` is null or an object that has not been freed.
unsafe fn send(api: *const Api, request: &Document, expect: Expect) -> c_int {
    // SAFETY: the caller's contract, passed on
    let api = unsafe { Api::of(api) }.unwrap_or_else(|_| Api::new(Daemon::Attributes));
    let mut result = api.connect(Dispatch::DuringRequest);
    for pause in 0..ATTEMPTS - 1 {
        if let Err(Errno::EAGAIN | Errno::EALREADY) = result {
            std::thread::sleep(Duration::from_secs(pause));
            result = api.connect(Dispatch::DuringRequest);
        }
    }
    if let Err(errno) = result {
        log!(Error, c"connect_and_send_attrd_request", "Could not connect to attrd: {}", describe(errno as i32));
    }
    code_of(result.and_then(|()| api.send(request, expect)))
}

/// Returns the node that a caller means.
///
/// # Safety
/// `node` is null or a string.
unsafe fn host(node: *const c_char) -> Option<String> {
    // SAFETY: the caller's contract, passed on
    attribute_owner(unsafe { text(node) }, nearest_release())
}

/// Returns the change for a pair, or `None` if that has no name. `common` are the dampening, the set and the user.
///
/// # Safety
/// All texts are null or strings.
unsafe fn change(pair: &Pair, common: [*const c_char; 3], options: u32) -> Option<Change> {
    // SAFETY: the caller's contract, passed on
    let (host, name, value, [dampening, set, user]) =
        unsafe { (host(pair.node), text(pair.name)?, text(pair.value), common.map(|part| text(part))) };
    let has = |option| options & option != 0;
    let task = match (has(SETS_VALUE), has(SETS_DAMPENING)) {
        (true, true) => Some(Task::UpdateBoth),
        (true, false) => Some(Task::Update),
        (false, true) => Some(Task::UpdateDelay),
        (false, false) => None,
    };
    let (name, pattern) = if has(IS_PATTERN) { (None, Some(name)) } else { (Some(name), None) };
    let (is_private, is_remote) = (has(IS_PRIVATE), has(IS_REMOTE));
    Some(Change { task, name, pattern, value, host, dampening, set, user, is_private, is_remote, ..Change::default() })
}

/// Sends changes of one kind and one user in one request.
///
/// # Safety
/// `api` is null or an object that has not been freed.
unsafe fn update(api: *const Api, changes: &[Change]) -> c_int {
    let Some(first) = changes.first() else { return libc::EINVAL };
    let mut request = attributes::update(changes);
    attributes::set_user(&mut request, first.user.as_deref());
    // SAFETY: the caller's contract, passed on
    unsafe { send(api, &request, if first.task.is_some() { Expect::Reply } else { Expect::Nothing }) }
}

// In all of these functions, `api` is null or an object that has not been freed, and texts are null or strings.

/// Asks for an attribute's value on a node, or on all.
#[entry(on_panic = libc::EINVAL)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk__attrd_api_query(
    api: *const Api,
    node: *const c_char,
    name: *const c_char,
    _options: u32,
) -> c_int {
    // SAFETY: the caller's contract, passed on
    let (Ok(api), Some(name), host) = (unsafe { (Api::of(api), text(name), host(node)) }) else { return libc::EINVAL };
    code_of(api.send(&attributes::query(&name, host.as_deref()), Expect::Reply))
}

/// Changes an attribute.
#[entry(on_panic = libc::EINVAL)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk__attrd_api_update(
    api: *const Api,
    node: *const c_char,
    name: *const c_char,
    value: *const c_char,
    dampening: *const c_char,
    set: *const c_char,
    user: *const c_char,
    options: u32,
) -> c_int {
    // SAFETY: the caller's contract, passed on
    unsafe { update(api, change(&Pair { node, name, value }, [dampening, set, user], options).as_slice()) }
}

/// Changes several attributes. Only a daemon does that in one request: a tool on a remote node may talk to an older cluster.
///
/// # Safety
/// `pairs` is a list of `pcmk__attrd_query_pair_t`.
#[entry(on_panic = libc::EINVAL)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk__attrd_api_update_list(
    api: *const Api,
    pairs: Option<&GList>,
    dampening: *const c_char,
    set: *const c_char,
    user: *const c_char,
    options: u32,
) -> c_int {
    // SAFETY: the caller's contract; the callback may free the object, so it is kept for all requests
    unsafe {
        let _kept = Api::of(api);
        let items = std::iter::successors(pairs, |item| item.next.as_ref());
        let changes = items.map(|item| change(item.data.cast::<Pair>().as_ref()?, [dampening, set, user], options));
        let Some(changes) = changes.collect::<Option<Vec<Change>>>().filter(|changes| !changes.is_empty()) else {
            return libc::EINVAL;
        };
        let codes = changes.chunks(if is_daemon() { changes.len() } else { 1 }).map(|changes| update(api, changes));
        codes.fold(0, |failure, code| if failure == 0 { code } else { failure })
    }
}

/// Removes an attribute's value on a node.
#[entry(on_panic = libc::EINVAL)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk__attrd_api_delete(
    api: *const Api,
    node: *const c_char,
    name: *const c_char,
    options: u32,
) -> c_int {
    let options = (options & !SETS_DAMPENING) | SETS_VALUE;
    // SAFETY: the caller's contract, passed on
    unsafe { pcmk__attrd_api_update(api, node, name, null(), null(), null(), null(), options) }
}

/// Removes fail counts.
#[entry(on_panic = libc::EINVAL)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk__attrd_api_clear_failures(
    api: *const Api,
    node: *const c_char,
    resource: *const c_char,
    operation: *const c_char,
    interval: *const c_char,
    user: *const c_char,
    options: u32,
) -> c_int {
    // SAFETY: the caller's contract, passed on
    unsafe {
        let [resource, operation, interval, user] = [resource, operation, interval, user].map(|part| text(part));
        let failures =
            Failures { host: host(node), resource, operation, interval, user, is_remote: options & IS_REMOTE != 0 };
        send(api, &failures.document(), Expect::Reply)
    }
}

/// Removes a node with all its values.
#[entry(on_panic = libc::EINVAL)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk__attrd_api_purge(api: *const Api, node: *const c_char) -> c_int {
    // SAFETY: the caller's contract, passed on
    unsafe { send(api, &attributes::command(Task::RemovePeer, host(node).as_deref()), Expect::Nothing) }
}

/// Has all values written to the CIB.
#[entry(on_panic = libc::EINVAL)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk__attrd_api_refresh(api: *const Api, node: *const c_char) -> c_int {
    // SAFETY: the caller's contract, passed on
    unsafe { send(api, &attributes::command(Task::Refresh, host(node).as_deref()), Expect::Reply) }
}
