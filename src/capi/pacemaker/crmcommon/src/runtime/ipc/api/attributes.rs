//! Requests to the attribute daemon, and its answers (`crm/common/ipc_attrd_internal.h`). Only 2.1 installs that header.

use super::event::{Storage, status_of};
use super::{Api, Daemon, Dispatch, Expect, code_of};
use crate::runtime::log::is_daemon;
use capi_ffi::pacemaker::results::describe;
use capi_ffi::pacemaker::{List, entry, log};
use capi_ffi::{Handle, Text};
use core_messages::attributes::{self, Change, Failures, Task};
use core_messages::client::check_query_reply;
use core_messages::exit;
use core_xml::Document;
use glib_sys::GList;
use nix::errno::Errno;
use pacemaker_client::attributes::{Command, Session};
use pacemaker_client::settings::attribute_owner;
use pacemaker_client::{CALL_TIMEOUT, nearest_release};
use std::ffi::{c_char, c_int, c_uint};
use std::ptr::null_mut;
use std::rc::Rc;
use std::time::Duration;

/// `enum pcmk__node_attr_opts`.
const IS_REMOTE: u32 = 1;
const IS_PRIVATE: u32 = 1 << 1;
const IS_PATTERN: u32 = 1 << 2;
const SETS_VALUE: u32 = 1 << 3;
const SETS_DAMPENING: u32 = 1 << 4;

/// The number of attempts to connect to a daemon that is too busy. Each pause is a second longer than the one before.
const ATTEMPTS: u64 = 5;

/// `pcmk__attrd_query_pair_t` in a reply.
#[derive(Clone, Copy)]
#[repr(C)]
struct Pair {
    node: *const c_char,
    name: *const c_char,
    value: *const c_char,
}

/// `pcmk__attrd_query_pair_t` as an argument.
#[repr(C)]
struct GivenPair<'a> {
    node: Text<'a>,
    name: Text<'a>,
    value: Text<'a>,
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

/// Sends a command. Connects if necessary, and without an object only for this request.
fn send(api: Option<Rc<Api>>, command: Command<'_>, expect: Expect) -> c_int {
    let request = Session::new(CALL_TIMEOUT).command(command);
    let api = api.unwrap_or_else(|| Api::new(Daemon::Attributes));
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
    code_of(result.and_then(|()| api.send(&request.message, expect)))
}

/// Returns the node that a caller means.
fn host(node: Text) -> Option<String> {
    attribute_owner(node.owned(), nearest_release())
}

/// Returns the change for a pair, or `None` if that has no name. `common` are the dampening, the set and the user.
fn change(pair: &GivenPair, common: [Text; 3], options: u32) -> Option<Change> {
    let host = host(pair.node);
    let name = pair.name.owned()?;
    let value = pair.value.owned();
    let [dampening, set, user] = common.map(Text::owned);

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
fn update(api: Option<Rc<Api>>, changes: &[Change]) -> c_int {
    let Some(first) = changes.first() else { return libc::EINVAL };
    send(api, Command::Update(changes, None), if first.task.is_some() { Expect::Reply } else { Expect::Nothing })
}

/// Asks for an attribute's value on a node, or on all.
#[entry(on_panic = libc::EINVAL)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk__attrd_api_query(api: Handle<Api>, node: Text, name: Text, _options: u32) -> c_int {
    let (Some(api), Some(name)) = (api.state(), name.owned()) else { return libc::EINVAL };
    let request = Session::new(CALL_TIMEOUT).query(&name, host(node).as_deref());
    code_of(api.send(&request.message, Expect::Reply))
}

/// Changes an attribute.
#[entry(on_panic = libc::EINVAL)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk__attrd_api_update(
    api: Handle<Api>,
    node: Text,
    name: Text,
    value: Text,
    dampening: Text,
    set: Text,
    user: Text,
    options: u32,
) -> c_int {
    update(api.state(), change(&GivenPair { node, name, value }, [dampening, set, user], options).as_slice())
}

/// Changes several attributes. Only a daemon does that in one request: a tool on a remote node may talk to an older cluster.
#[entry(on_panic = libc::EINVAL)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk__attrd_api_update_list(
    api: Handle<Api>,
    pairs: List<GivenPair>,
    dampening: Text,
    set: Text,
    user: Text,
    options: u32,
) -> c_int {
    let changes: Vec<Change> = pairs.items().filter_map(|pair| change(pair, [dampening, set, user], options)).collect();
    if changes.is_empty() || changes.len() < pairs.pointers().count() {
        return libc::EINVAL;
    }

    // The callback may free the object, so one share is kept for all requests.
    let api = api.state();
    let requests = changes.chunks(if is_daemon() { changes.len() } else { 1 });
    let codes = requests.map(|changes| update(api.clone(), changes));
    codes.fold(0, |failure, code| if failure == 0 { code } else { failure })
}

/// Removes an attribute's value on a node.
#[entry(on_panic = libc::EINVAL)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk__attrd_api_delete(api: Handle<Api>, node: Text, name: Text, options: u32) -> c_int {
    let options = (options & !SETS_DAMPENING) | SETS_VALUE;
    update(api.state(), change(&GivenPair { node, name, value: Text::NULL }, [Text::NULL; 3], options).as_slice())
}

/// Removes fail counts.
#[entry(on_panic = libc::EINVAL)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk__attrd_api_clear_failures(
    api: Handle<Api>,
    node: Text,
    resource: Text,
    operation: Text,
    interval: Text,
    user: Text,
    options: u32,
) -> c_int {
    let [resource, operation, interval, user] = [resource, operation, interval, user].map(Text::owned);
    let failures =
        Failures { host: host(node), resource, operation, interval, user, is_remote: options & IS_REMOTE != 0 };
    send(api.state(), Command::ClearFailures(&failures), Expect::Reply)
}

/// Removes a node with all its values.
#[entry(on_panic = libc::EINVAL)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk__attrd_api_purge(api: Handle<Api>, node: Text) -> c_int {
    send(api.state(), Command::Purge(host(node).as_deref()), Expect::Nothing)
}

/// Has all values written to the CIB.
#[entry(on_panic = libc::EINVAL)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk__attrd_api_refresh(api: Handle<Api>, node: Text) -> c_int {
    send(api.state(), Command::Refresh(host(node).as_deref()), Expect::Reply)
}
