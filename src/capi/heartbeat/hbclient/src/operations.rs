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
    time::Duration,
};

/// Defines the table's type and [`TABLE`]. Each body runs in [`Handle::enter`], and the value after `or` is its result after an error.
macro_rules! table {
    ($(fn $name:ident($handle:ident $(, $argument:ident: $type:ty)*) -> $result:ty, or $failure:expr => $body:block)*) => {
        #[repr(C)]
        pub(crate) struct Table {
            $($name: unsafe extern "C-unwind" fn(*const Handle $(, $type)*) -> $result,)*
            errmsg: extern "C" fn(*const Handle) -> *const c_char,
        }

        pub(crate) static TABLE: Table = Table { $($name,)* errmsg };

        $(unsafe extern "C-unwind" fn $name(pointer: *const Handle $(, $argument: $type)*) -> $result {
            let (failure, body) = ($failure, |$handle: &std::rc::Rc<Handle>| $body);
            // SAFETY: hb_api.h: the first argument is the handle
            unsafe { Handle::enter(pointer, failure, body) }
        })*
    };
}

table! {
    fn signon(handle, name: Text) -> c_int, or HA_FAIL => {
        handle.sign_on(name.optional().as_deref()).map(ok)
    }
    fn signoff(handle, destroys_channel: gboolean) -> c_int, or HA_FAIL => {
        handle.sign_off(destroys_channel == GFALSE).map(ok)
    }
    fn delete(handle) -> c_int, or HA_FAIL => {
        handle.delete().map(ok)
    }

    fn set_msg_callback(handle, kind: Text, function: Option<MessageFn>, data: *mut c_void) -> c_int, or HA_FAIL => {
        handle.callbacks.set_for_type(kind.required()?, function, data);
        Ok(HA_OK)
    }
    fn set_nstatus_callback(handle, function: Option<NodeFn>, data: *mut c_void) -> c_int, or HA_FAIL => {
        Ok(register(&handle.callbacks.node, function, data))
    }
    fn set_ifstatus_callback(handle, function: Option<PartFn>, data: *mut c_void) -> c_int, or HA_FAIL => {
        Ok(register(&handle.callbacks.link, function, data))
    }
    fn set_cstatus_callback(handle, function: Option<PartFn>, data: *mut c_void) -> c_int, or HA_FAIL => {
        handle.session().map(|_| register(&handle.callbacks.client, function, data))
    }

    fn init_nodewalk(handle) -> c_int, or HA_FAIL => {
        let list = list(handle, &Request::Nodes, field::NODE);
        restart(&mut handle.session()?.nodes, list)
    }
    fn nextnode(handle) -> *const c_char, or null() => {
        Ok(handle.session()?.nodes.next().as_deref().map_or(null(), lasting))
    }
    fn end_nodewalk(handle) -> c_int, or HA_FAIL => {
        restart(&mut handle.session()?.nodes, Ok(Vec::new()))
    }
    fn node_status(handle, node: Text) -> *const c_char, or null() => {
        query_text(handle, &Request::NodeStatus(node.node()?), field::STATUS)
    }
    fn node_weight(handle, node: Text) -> c_int, or -1 => {
        handle.query(&Request::NodeWeight(node.node()?), field::WEIGHT)
    }
    fn node_site(handle, node: Text) -> *const c_char, or null() => {
        query_text(handle, &Request::NodeSite(node.node()?), field::SITE)
    }
    fn node_type(handle, node: Text) -> *const c_char, or null() => {
        query_text(handle, &Request::NodeType(node.node()?), field::NODE_TYPE)
    }
    fn num_nodes(handle) -> c_int, or -1 => {
        handle.query(&Request::NodeCount, field::NODE_COUNT)
    }

    fn init_ifwalk(handle, node: Text) -> c_int, or HA_FAIL => {
        let list = list(handle, &Request::Links(node.node()?), field::INTERFACE);
        restart(&mut handle.session()?.links, list)
    }
    fn nextif(handle) -> *const c_char, or null() => {
        Ok(handle.session()?.links.next().as_deref().map_or(null(), lasting))
    }
    fn end_ifwalk(handle) -> c_int, or HA_FAIL => {
        restart(&mut handle.session()?.links, Ok(Vec::new()))
    }
    fn if_status(handle, node: Text, link: Text) -> *const c_char, or null() => {
        query_text(handle, &Request::LinkStatus { node: node.node()?, link: link.required()? }, field::STATUS)
    }

    fn client_status(handle, node: Text, name: Text, timeout: c_int) -> *const c_char, or null() => {
        let client = &mut handle.session()?.client;
        let name = name.optional().unwrap_or_else(|| client.name().to_owned());
        if node.optional().is_none() {
            return client.query_clients(&name).map(|()| null());
        }
        let timeout = timeout.try_into().ok().map(Duration::from_millis);
        Ok(lasting(&client.client_status(node.node()?, &name, timeout)?))
    }
    fn get_uuid_by_name(handle, node: Text, uuid: *mut Uuid) -> c_int, or HA_FAIL => {
        let reply = handle.request(&Request::UuidOf(node.node()?))?;
        let found = reply.binary(field::QUERY_UUID).and_then(|bytes| bytes.try_into().ok()).ok_or_else(unknown)?;
        // SAFETY: hb_api.h: room for a UUID
        unsafe { capi_ffi::set_required(uuid, found) }.map(ok).map_err(|_| invalid("UUID"))
    }
    fn get_name_by_uuid(handle, uuid: Option<&Uuid>, buffer: *mut c_char, size: usize) -> c_int, or HA_FAIL => {
        if buffer.is_null() || size == 0 {
            return Err(invalid("buffer"));
        }
        let name = query_text(handle, &Request::NameOf(*uuid.ok_or_else(|| invalid("UUID"))?), field::QUERY_NAME)?;
        // SAFETY: hb_api.h: the buffer has this size
        unsafe { glib_sys::g_strlcpy(buffer, name, size) };
        Ok(HA_OK)
    }

    fn sendclustermsg(handle, message: Option<HaMsg>) -> c_int, or HA_FAIL => {
        handle.send(given(message)?).map(ok)
    }
    fn sendnodemsg(handle, message: Option<HaMsg>, node: Text) -> c_int, or HA_FAIL => {
        handle.send(given(message)?.with(field::DESTINATION, &node.required()?)?).map(ok)
    }
    fn sendnodemsg_byuuid(handle, message: Option<HaMsg>, uuid: Option<&Uuid>) -> c_int, or HA_FAIL => {
        handle.send(given(message)?.with_uuid(field::DESTINATION_UUID, uuid.ok_or_else(|| invalid("UUID"))?)?).map(ok)
    }
    fn send_ordered_clustermsg(handle, message: Option<HaMsg>) -> c_int, or HA_FAIL => {
        handle.send_ordered(given(message)?).map(ok)
    }
    fn send_ordered_nodemsg(handle, message: Option<HaMsg>, node: Text) -> c_int, or HA_FAIL => {
        handle.send_ordered(given(message)?.with(field::DESTINATION, &node.required()?)?).map(ok)
    }

    fn inputfd(handle) -> c_int, or -1 => {
        Ok(handle.session()?.client.transport().descriptor())
    }
    fn ipcchan(handle) -> *mut RawChannel, or null_mut() => {
        Ok(handle.session()?.client.transport().raw())
    }
    fn msgready(handle) -> c_int, or 0 => {
        handle.is_ready().map(c_int::from)
    }
    fn setmsgsignal(handle, signal: c_int) -> c_int, or HA_FAIL => {
        handle.request(&Request::SetSignal(signal.try_into().map_err(|_| invalid("signal"))?)).map(ok)
    }
    fn rcvmsg(handle, blocks: c_int) -> c_int, or 0 => {
        Ok(handle.read(blocks != 0)?.is_some().into())
    }
    fn readmsg(handle, blocks: c_int) -> Option<HaMsg>, or None => {
        Ok(handle.read(blocks != 0)?.map(Owned::give))
    }
    fn setfmode(handle, mode: c_uint) -> c_int, or HA_FAIL => {
        handle.request(&Request::SetFilter(filter_of_mode(mode).ok_or_else(|| invalid("mode"))?)).map(ok)
    }

    fn get_parameter(handle, name: Text) -> *mut c_char, or null_mut() => {
        let name = name.required()?;
        let known = handle.session()?.client.settings().parameter(&name).map(str::to_owned);
        let value = known.map_or_else(|| handle.query(&Request::Parameter(name), field::PARAMETER_VALUE), Ok)?;
        let value = CString::new(value)?;
        // SAFETY: a C string; the caller frees the copy
        Ok(unsafe { libc::strdup(value.as_ptr()) })
    }
    fn get_deadtime(handle) -> c_long, or 0 => {
        Ok(handle.setting(|settings| milliseconds(settings.deadtime)))
    }
    fn get_keepalive(handle) -> c_long, or 0 => {
        Ok(handle.setting(|settings| milliseconds(settings.keepalive)))
    }
    fn get_mynodeid(handle) -> *const c_char, or null() => {
        Ok(lasting(&handle.setting(|settings| settings.node.to_string())))
    }
    fn get_logfacility(handle) -> c_int, or -1 => {
        Ok(handle.setting(|settings| settings.log_facility))
    }
    fn get_resources(handle) -> *const c_char, or null() => {
        query_text(handle, &Request::Resources, field::HOLDING)
    }

    fn chan_is_connected(handle) -> gboolean, or GFALSE => {
        Ok(handle.channel()?.is_connected().into())
    }
    fn set_sendq_len(handle, length: c_int) -> c_int, or HA_FAIL => {
        let length = length.try_into().ok().filter(|length| *length > 0).ok_or_else(|| invalid("length"))?;
        handle.request(&Request::SetQueueLength(length)).map(ok)
    }
    fn set_send_block_mode(handle, blocks: gboolean) -> c_int, or HA_FAIL => {
        handle.channel()?.set_blocking(blocks != GFALSE);
        Ok(HA_OK)
    }
}

/// Returns the reason for this thread's last failure. Needs no valid handle.
extern "C" fn errmsg(_: *const Handle) -> *const c_char {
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
