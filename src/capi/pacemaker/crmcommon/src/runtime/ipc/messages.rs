//! Creates messages for programs that send them themselves. Only 2.1 has these functions.

use super::request;
use capi_ffi::Text;
use capi_ffi::pacemaker::{entry, log};
use core_messages::client::{self, Call};
use core_messages::controller::{add_data, empty_reply, task};
use core_xml::Document;
use pacemaker_client::nearest_release;
use std::ptr::{NonNull, null_mut};
use sys_xml::live::Node;
use sys_xml::node::{self, XmlNode};

fn to_element(message: &Document) -> *mut XmlNode {
    node::create(message).map_or(null_mut(), NonNull::as_ptr)
}

// The caller frees the result of each function.

/// Creates a request with a copy of `data`.
#[entry(on_panic = null_mut())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn create_request_adv(
    task: Text,
    data: Option<Node>,
    host: Text,
    to: Text,
    client: Text,
    client_id: Text,
    origin: Text,
) -> *mut XmlNode {
    let texts = [task, host, to, client, client_id, origin].map(Text::decoded);
    let [task, host, to, client, client_id, origin] = texts.each_ref().map(Option::as_deref);
    if client.or(client_id).is_none() {
        log!(Error, c"create_request_adv", "Cannot create IPC request: No originating system specified");
    }
    to_element(&request(&Call { task, to, host, client, client_id, origin }, data.and_then(Node::read).as_ref()))
}

/// Creates the reply to a request, with a copy of `data`. Returns null for what is no message.
#[entry(on_panic = null_mut())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn create_reply_adv(request: Option<Node>, data: Option<Node>, origin: Text) -> *mut XmlNode {
    let request = request.and_then(Node::read_attributes);
    let Some(request) = request.filter(|request| client::subtype_of(request).is_some()) else {
        log!(Error, c"create_reply_adv", "Cannot create new_message, no message type in original message");
        return null_mut();
    };
    let mut reply = empty_reply(&request, origin.decoded().as_deref(), nearest_release());
    if let Some(data) = data.and_then(Node::read) {
        add_data(&mut reply, &data, data.root());
    }
    to_element(&reply)
}

/// Creates a client's first request to the controller. Returns null if a text is missing or empty.
#[entry(on_panic = null_mut())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn create_hello_message(
    client_id: Text,
    client: Text,
    major: Text,
    minor: Text,
) -> *mut XmlNode {
    let texts = [client_id, client, major, minor].map(|part| part.decoded().filter(|part| !part.is_empty()));
    let [client_id, client, major, minor] = texts.each_ref().map(Option::as_deref);
    let (Some(id), Some(name), Some(major), Some(minor)) = (client_id, client, major, minor) else {
        let (name, id) = (client.unwrap_or("unknown client"), client_id.unwrap_or("unknown"));
        log!(
            Error,
            c"create_hello_message",
            "Could not create IPC hello message from {name} (UUID {id}): missing information"
        );
        return null_mut();
    };
    let call =
        Call { task: Some(task::HELLO), client, client_id, origin: Some("create_hello_message"), ..Call::default() };
    to_element(&request(&call, Some(&client::hello_data(name, id, [major, minor]))))
}
