//! `struct llc_ops`: the table of a handle's 44 functions, in the header's order.

use crate::{
    callbacks::{MessageFn, NodeFn, PartFn, Slot},
    channel::RawChannel,
    handle::{Handle, Walk, unknown},
    message::{HA_FAIL, HA_OK, HaMsg, Owned},
    text::{LAST_ERROR, Text, invalid, lasting},
};
use core_heartbeat_messages::client::{filter_of_mode, walk_order};
use core_heartbeat_messages::{Uuid, api::Request, field};
use glib_sys::{GFALSE, gboolean};
use std::{
    ffi::{CString, c_char, c_int, c_long, c_uint, c_void},
    io,
    ptr::{null, null_mut},
    rc::Rc,
    time::Duration,
};

/// `struct llc_ops`.
#[repr(C)]
pub(crate) struct Table {
    signon: extern "C-unwind" fn(Caller, Text) -> c_int,
    signoff: extern "C-unwind" fn(Caller, gboolean) -> c_int,
    delete: extern "C-unwind" fn(Caller) -> c_int,
    set_msg_callback: extern "C-unwind" fn(Caller, Text, Option<MessageFn>, *mut c_void) -> c_int,
    set_nstatus_callback: extern "C-unwind" fn(Caller, Option<NodeFn>, *mut c_void) -> c_int,
    set_ifstatus_callback: extern "C-unwind" fn(Caller, Option<PartFn>, *mut c_void) -> c_int,
    set_cstatus_callback: extern "C-unwind" fn(Caller, Option<PartFn>, *mut c_void) -> c_int,
    init_nodewalk: extern "C-unwind" fn(Caller) -> c_int,
    nextnode: extern "C-unwind" fn(Caller) -> *const c_char,
    end_nodewalk: extern "C-unwind" fn(Caller) -> c_int,
    node_status: extern "C-unwind" fn(Caller, Text) -> *const c_char,
    node_weight: extern "C-unwind" fn(Caller, Text) -> c_int,
    node_site: extern "C-unwind" fn(Caller, Text) -> *const c_char,
    node_type: extern "C-unwind" fn(Caller, Text) -> *const c_char,
    num_nodes: extern "C-unwind" fn(Caller) -> c_int,
    init_ifwalk: extern "C-unwind" fn(Caller, Text) -> c_int,
    nextif: extern "C-unwind" fn(Caller) -> *const c_char,
    end_ifwalk: extern "C-unwind" fn(Caller) -> c_int,
    if_status: extern "C-unwind" fn(Caller, Text, Text) -> *const c_char,
    client_status: extern "C-unwind" fn(Caller, Text, Text, c_int) -> *const c_char,
    get_uuid_by_name: unsafe extern "C-unwind" fn(Caller, Text, *mut Uuid) -> c_int,
    get_name_by_uuid: unsafe extern "C-unwind" fn(Caller, Option<&Uuid>, *mut c_char, usize) -> c_int,
    sendclustermsg: extern "C-unwind" fn(Caller, Option<HaMsg>) -> c_int,
    sendnodemsg: extern "C-unwind" fn(Caller, Option<HaMsg>, Text) -> c_int,
    sendnodemsg_byuuid: extern "C-unwind" fn(Caller, Option<HaMsg>, Option<&Uuid>) -> c_int,
    send_ordered_clustermsg: extern "C-unwind" fn(Caller, Option<HaMsg>) -> c_int,
    send_ordered_nodemsg: extern "C-unwind" fn(Caller, Option<HaMsg>, Text) -> c_int,
    inputfd: extern "C-unwind" fn(Caller) -> c_int,
    ipcchan: extern "C-unwind" fn(Caller) -> *mut RawChannel,
    msgready: extern "C-unwind" fn(Caller) -> c_int,
    setmsgsignal: extern "C-unwind" fn(Caller, c_int) -> c_int,
    rcvmsg: extern "C-unwind" fn(Caller, c_int) -> c_int,
    readmsg: extern "C-unwind" fn(Caller, c_int) -> Option<HaMsg>,
    setfmode: extern "C-unwind" fn(Caller, c_uint) -> c_int,
    get_parameter: unsafe extern "C-unwind" fn(Caller, Text) -> *mut c_char,
    get_deadtime: extern "C-unwind" fn(Caller) -> c_long,
    get_keepalive: extern "C-unwind" fn(Caller) -> c_long,
    get_mynodeid: extern "C-unwind" fn(Caller) -> *const c_char,
    get_logfacility: extern "C-unwind" fn(Caller) -> c_int,
    get_resources: extern "C-unwind" fn(Caller) -> *const c_char,
    chan_is_connected: extern "C-unwind" fn(Caller) -> gboolean,
    set_sendq_len: extern "C-unwind" fn(Caller, c_int) -> c_int,
    set_send_block_mode: extern "C-unwind" fn(Caller, gboolean) -> c_int,
    errmsg: extern "C" fn(Caller) -> *const c_char,
}

pub(crate) static TABLE: Table = Table {
    signon,
    signoff,
    delete,
    set_msg_callback,
    set_nstatus_callback,
    set_ifstatus_callback,
    set_cstatus_callback,
    init_nodewalk,
    nextnode,
    end_nodewalk,
    node_status,
    node_weight,
    node_site,
    node_type,
    num_nodes,
    init_ifwalk,
    nextif,
    end_ifwalk,
    if_status,
    client_status,
    get_uuid_by_name,
    get_name_by_uuid,
    sendclustermsg,
    sendnodemsg,
    sendnodemsg_byuuid,
    send_ordered_clustermsg,
    send_ordered_nodemsg,
    inputfd,
    ipcchan,
    msgready,
    setmsgsignal,
    rcvmsg,
    readmsg,
    setfmode,
    get_parameter,
    get_deadtime,
    get_keepalive,
    get_mynodeid,
    get_logfacility,
    get_resources,
    chan_is_connected,
    set_sendq_len,
    set_send_block_mode,
    errmsg,
};

/// The `ll_cluster_t *` that is the first argument of an entry. Only C makes these.
#[repr(transparent)]
struct Caller(*mut Handle);

impl Caller {
    /// Runs the body of an entry, as [`Handle::enter`] does.
    fn enter<T: Copy>(self, failure: T, body: impl FnOnce(&Rc<Handle>) -> io::Result<T>) -> T {
        // SAFETY: hb_api.h: the first argument is the handle
        unsafe { Handle::enter(self.0, failure, body) }
    }
}

extern "C-unwind" fn signon(handle: Caller, name: Text) -> c_int {
    handle.enter(HA_FAIL, |handle| handle.sign_on(name.optional().as_deref()).map(ok))
}

extern "C-unwind" fn signoff(handle: Caller, destroys_channel: gboolean) -> c_int {
    handle.enter(HA_FAIL, |handle| handle.sign_off(destroys_channel == GFALSE).map(ok))
}

extern "C-unwind" fn delete(handle: Caller) -> c_int {
    handle.enter(HA_FAIL, |handle| handle.delete().map(ok))
}

extern "C-unwind" fn set_msg_callback(
    handle: Caller,
    kind: Text,
    function: Option<MessageFn>,
    data: *mut c_void,
) -> c_int {
    handle.enter(HA_FAIL, |handle| {
        handle.callbacks.set_for_type(kind.required()?, function, data);
        Ok(HA_OK)
    })
}

extern "C-unwind" fn set_nstatus_callback(handle: Caller, function: Option<NodeFn>, data: *mut c_void) -> c_int {
    handle.enter(HA_FAIL, |handle| Ok(register(&handle.callbacks.node, function, data)))
}

extern "C-unwind" fn set_ifstatus_callback(handle: Caller, function: Option<PartFn>, data: *mut c_void) -> c_int {
    handle.enter(HA_FAIL, |handle| Ok(register(&handle.callbacks.link, function, data)))
}

extern "C-unwind" fn set_cstatus_callback(handle: Caller, function: Option<PartFn>, data: *mut c_void) -> c_int {
    handle.enter(HA_FAIL, |handle| handle.session().map(|_| register(&handle.callbacks.client, function, data)))
}

extern "C-unwind" fn init_nodewalk(handle: Caller) -> c_int {
    handle.enter(HA_FAIL, |handle| {
        let list = list(handle, &Request::Nodes, field::NODE);
        restart(&mut handle.session()?.nodes, list)
    })
}

extern "C-unwind" fn nextnode(handle: Caller) -> *const c_char {
    handle.enter(null(), |handle| Ok(handle.session()?.nodes.next().as_deref().map_or(null(), lasting)))
}

extern "C-unwind" fn end_nodewalk(handle: Caller) -> c_int {
    handle.enter(HA_FAIL, |handle| restart(&mut handle.session()?.nodes, Ok(Vec::new())))
}

extern "C-unwind" fn node_status(handle: Caller, node: Text) -> *const c_char {
    handle.enter(null(), |handle| query_text(handle, &Request::NodeStatus(node.node()?), field::STATUS))
}

extern "C-unwind" fn node_weight(handle: Caller, node: Text) -> c_int {
    handle.enter(-1, |handle| handle.query(&Request::NodeWeight(node.node()?), field::WEIGHT))
}

extern "C-unwind" fn node_site(handle: Caller, node: Text) -> *const c_char {
    handle.enter(null(), |handle| query_text(handle, &Request::NodeSite(node.node()?), field::SITE))
}

extern "C-unwind" fn node_type(handle: Caller, node: Text) -> *const c_char {
    handle.enter(null(), |handle| query_text(handle, &Request::NodeType(node.node()?), field::NODE_TYPE))
}

extern "C-unwind" fn num_nodes(handle: Caller) -> c_int {
    handle.enter(-1, |handle| handle.query(&Request::NodeCount, field::NODE_COUNT))
}

extern "C-unwind" fn init_ifwalk(handle: Caller, node: Text) -> c_int {
    handle.enter(HA_FAIL, |handle| {
        let list = list(handle, &Request::Links(node.node()?), field::INTERFACE);
        restart(&mut handle.session()?.links, list)
    })
}

extern "C-unwind" fn nextif(handle: Caller) -> *const c_char {
    handle.enter(null(), |handle| Ok(handle.session()?.links.next().as_deref().map_or(null(), lasting)))
}

extern "C-unwind" fn end_ifwalk(handle: Caller) -> c_int {
    handle.enter(HA_FAIL, |handle| restart(&mut handle.session()?.links, Ok(Vec::new())))
}

extern "C-unwind" fn if_status(handle: Caller, node: Text, link: Text) -> *const c_char {
    handle.enter(null(), |handle| {
        query_text(handle, &Request::LinkStatus { node: node.node()?, link: link.required()? }, field::STATUS)
    })
}

extern "C-unwind" fn client_status(handle: Caller, node: Text, name: Text, timeout: c_int) -> *const c_char {
    handle.enter(null(), |handle| {
        let client = &mut handle.session()?.client;
        let name = name.optional().unwrap_or_else(|| client.name().to_owned());
        if node.optional().is_none() {
            return client.query_clients(&name).map(|()| null());
        }
        let timeout = timeout.try_into().ok().map(Duration::from_millis);
        Ok(lasting(&client.client_status(node.node()?, &name, timeout)?))
    })
}

unsafe extern "C-unwind" fn get_uuid_by_name(handle: Caller, node: Text, uuid: *mut Uuid) -> c_int {
    handle.enter(HA_FAIL, |handle| {
        let reply = handle.request(&Request::UuidOf(node.node()?))?;
        let found = reply.binary(field::QUERY_UUID).and_then(|bytes| bytes.try_into().ok()).ok_or_else(unknown)?;
        // SAFETY: hb_api.h: room for a UUID
        unsafe { capi_ffi::set_required(uuid, found) }.map(ok).map_err(|_| invalid("UUID"))
    })
}

unsafe extern "C-unwind" fn get_name_by_uuid(
    handle: Caller,
    uuid: Option<&Uuid>,
    buffer: *mut c_char,
    size: usize,
) -> c_int {
    handle.enter(HA_FAIL, |handle| {
        if buffer.is_null() || size == 0 {
            return Err(invalid("buffer"));
        }
        let name = query_text(handle, &Request::NameOf(*uuid.ok_or_else(|| invalid("UUID"))?), field::QUERY_NAME)?;
        // SAFETY: hb_api.h: the buffer has this size
        unsafe { glib_sys::g_strlcpy(buffer, name, size) };
        Ok(HA_OK)
    })
}

extern "C-unwind" fn sendclustermsg(handle: Caller, message: Option<HaMsg>) -> c_int {
    handle.enter(HA_FAIL, |handle| handle.send(given(message)?).map(ok))
}

extern "C-unwind" fn sendnodemsg(handle: Caller, message: Option<HaMsg>, node: Text) -> c_int {
    handle.enter(HA_FAIL, |handle| handle.send(given(message)?.with(field::DESTINATION, &node.required()?)?).map(ok))
}

extern "C-unwind" fn sendnodemsg_byuuid(handle: Caller, message: Option<HaMsg>, uuid: Option<&Uuid>) -> c_int {
    handle.enter(HA_FAIL, |handle| {
        handle.send(given(message)?.with_uuid(field::DESTINATION_UUID, uuid.ok_or_else(|| invalid("UUID"))?)?).map(ok)
    })
}

extern "C-unwind" fn send_ordered_clustermsg(handle: Caller, message: Option<HaMsg>) -> c_int {
    handle.enter(HA_FAIL, |handle| handle.send_ordered(given(message)?).map(ok))
}

extern "C-unwind" fn send_ordered_nodemsg(handle: Caller, message: Option<HaMsg>, node: Text) -> c_int {
    handle.enter(HA_FAIL, |handle| {
        handle.send_ordered(given(message)?.with(field::DESTINATION, &node.required()?)?).map(ok)
    })
}

extern "C-unwind" fn inputfd(handle: Caller) -> c_int {
    handle.enter(-1, |handle| Ok(handle.session()?.client.transport().descriptor()))
}

extern "C-unwind" fn ipcchan(handle: Caller) -> *mut RawChannel {
    handle.enter(null_mut(), |handle| Ok(handle.session()?.client.transport().raw()))
}

extern "C-unwind" fn msgready(handle: Caller) -> c_int {
    handle.enter(0, |handle| handle.is_ready().map(c_int::from))
}

extern "C-unwind" fn setmsgsignal(handle: Caller, signal: c_int) -> c_int {
    handle.enter(HA_FAIL, |handle| {
        handle.request(&Request::SetSignal(signal.try_into().map_err(|_| invalid("signal"))?)).map(ok)
    })
}

extern "C-unwind" fn rcvmsg(handle: Caller, blocks: c_int) -> c_int {
    handle.enter(0, |handle| Ok(handle.read(blocks != 0)?.is_some().into()))
}

extern "C-unwind" fn readmsg(handle: Caller, blocks: c_int) -> Option<HaMsg> {
    handle.enter(None, |handle| Ok(handle.read(blocks != 0)?.map(Owned::give)))
}

extern "C-unwind" fn setfmode(handle: Caller, mode: c_uint) -> c_int {
    handle.enter(HA_FAIL, |handle| {
        handle.request(&Request::SetFilter(filter_of_mode(mode).ok_or_else(|| invalid("mode"))?)).map(ok)
    })
}

unsafe extern "C-unwind" fn get_parameter(handle: Caller, name: Text) -> *mut c_char {
    handle.enter(null_mut(), |handle| {
        let name = name.required()?;
        let known = handle.session()?.client.settings().parameter(&name).map(str::to_owned);
        let value = known.map_or_else(|| handle.query(&Request::Parameter(name), field::PARAMETER_VALUE), Ok)?;
        let value = CString::new(value)?;
        // SAFETY: a C string; the caller frees the copy
        Ok(unsafe { libc::strdup(value.as_ptr()) })
    })
}

extern "C-unwind" fn get_deadtime(handle: Caller) -> c_long {
    handle.enter(0, |handle| Ok(handle.setting(|settings| milliseconds(settings.deadtime))))
}

extern "C-unwind" fn get_keepalive(handle: Caller) -> c_long {
    handle.enter(0, |handle| Ok(handle.setting(|settings| milliseconds(settings.keepalive))))
}

extern "C-unwind" fn get_mynodeid(handle: Caller) -> *const c_char {
    handle.enter(null(), |handle| Ok(lasting(&handle.setting(|settings| settings.node.to_string()))))
}

extern "C-unwind" fn get_logfacility(handle: Caller) -> c_int {
    handle.enter(-1, |handle| Ok(handle.setting(|settings| settings.log_facility)))
}

extern "C-unwind" fn get_resources(handle: Caller) -> *const c_char {
    handle.enter(null(), |handle| query_text(handle, &Request::Resources, field::HOLDING))
}

extern "C-unwind" fn chan_is_connected(handle: Caller) -> gboolean {
    handle.enter(GFALSE, |handle| Ok(handle.channel()?.is_connected().into()))
}

extern "C-unwind" fn set_sendq_len(handle: Caller, length: c_int) -> c_int {
    handle.enter(HA_FAIL, |handle| {
        let length = length.try_into().ok().filter(|length| *length > 0).ok_or_else(|| invalid("length"))?;
        handle.request(&Request::SetQueueLength(length)).map(ok)
    })
}

extern "C-unwind" fn set_send_block_mode(handle: Caller, blocks: gboolean) -> c_int {
    handle.enter(HA_FAIL, |handle| {
        handle.channel()?.set_blocking(blocks != GFALSE);
        Ok(HA_OK)
    })
}

/// Returns the reason for this thread's last failure. Needs no valid handle.
extern "C" fn errmsg(_: Caller) -> *const c_char {
    LAST_ERROR.get()
}

/// Returns the code for any success.
fn ok<T>(_: T) -> c_int {
    HA_OK
}

/// Returns a message that is not null.
fn given(message: Option<HaMsg>) -> io::Result<HaMsg> {
    message.ok_or_else(|| invalid("message"))
}

fn milliseconds(time: Duration) -> c_long {
    time.as_millis().try_into().unwrap_or(c_long::MAX)
}

/// Sets or removes a callback.
fn register<F>(slot: &Slot<F>, function: Option<F>, data: *mut c_void) -> c_int {
    slot.set(function.map(|function| (function, data)));
    HA_OK
}

/// Sends a request and returns a field of its reply as a C string.
fn query_text(handle: &Handle, request: &Request, name: &str) -> io::Result<*const c_char> {
    handle.query(request, name).map(|text: String| lasting(&text))
}

/// Sends a request and returns a field of each reply.
fn list(handle: &Handle, request: &Request, name: &str) -> io::Result<Vec<String>> {
    Ok(walk_order(&handle.session()?.client.request_list(request)?, name))
}

/// Gives a walk new names. After an error it has none.
fn restart(walk: &mut Walk, names: io::Result<Vec<String>>) -> io::Result<c_int> {
    *walk = Walk::default();
    *walk = names?.into_iter();
    Ok(HA_OK)
}
