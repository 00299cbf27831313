//! Requests to the scheduler, and its answers (`crm/common/ipc_schedulerd.h`).

use super::event::{Storage, status_of};
use super::{Api, Expect, code_of};
use crate::runtime::ipc::own_request;
use capi_ffi::pacemaker::{entry, malloc_text};
use capi_ffi::{Handle, Out, write_with};
use core_messages::client::{Answer, Call, reference_of};
use core_messages::scheduler::{NAME, PLAN};
use core_xml::Document;
use std::ffi::{c_char, c_int, c_uint};
use sys_xml::live::Node;
use sys_xml::node::XmlNode;

/// `pcmk_schedulerd_api_reply_t`.
#[repr(C)]
#[derive(Default)]
struct Reply {
    /// `enum pcmk_schedulerd_api_reply`: 1 for a graph, and otherwise 0.
    kind: c_uint,
    graph: *mut XmlNode,
    reference: *const c_char,
    input: *const c_char,
}

/// Passes one of the scheduler's messages to the callback.
pub(super) fn deliver(api: &Api, message: &Document) {
    let (mut reply, mut storage) = (Reply::default(), Storage::default());
    let result = Answer::of(message, NAME).and_then(Answer::of_scheduler).map(|plan| {
        let [reference, input] = [reference_of(message), plan.input].map(|field| storage.text(field));
        reply = Reply { kind: 1, graph: storage.element(message, plan.graph), reference, input };
    });
    api.deliver(status_of(result, "schedulerd"), &mut reply);
}

/// Asks for the transition that a CIB needs. Stores the request's name, which the caller frees.
#[entry(on_panic = libc::EINVAL)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_schedulerd_api_graph(
    api: Handle<Api>,
    cib: Option<Node>,
    reference: Out<*mut c_char>,
) -> c_int {
    let Some(api) = api.state().filter(|api| api.is_connected()) else { return libc::ENOTCONN };
    let call = Call { task: Some(PLAN), to: Some(NAME), ..Call::default() };
    let request = own_request(NAME, call, cib.and_then(Node::read).as_ref());

    write_with(reference, || malloc_text(reference_of(&request).unwrap_or_default()));
    code_of(api.send(&request, Expect::Reply))
}
