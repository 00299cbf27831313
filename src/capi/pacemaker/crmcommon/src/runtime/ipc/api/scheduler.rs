//! Requests to the scheduler, and its answers (`crm/common/ipc_schedulerd.h`).

use super::event::{Storage, Zeroed, status_of};
use super::{Api, Expect, code_of};
use crate::runtime::ipc::own_request;
use capi_ffi::pacemaker::{entry, malloc_text};
use core_messages::client::{Answer, Call, reference_of};
use core_messages::scheduler::{NAME, PLAN};
use core_xml::Document;
use std::ffi::{c_char, c_int, c_uint};
use sys_xml::node::{self, XmlNode};

/// `pcmk_schedulerd_api_reply_t`.
#[repr(C)]
struct Reply {
    /// `enum pcmk_schedulerd_api_reply`: 1 for a graph, and otherwise 0.
    kind: c_uint,
    graph: *mut XmlNode,
    reference: *const c_char,
    input: *const c_char,
}

// SAFETY: it has only numbers and pointers
unsafe impl Zeroed for Reply {}

/// Passes one of the scheduler's messages to the callback.
pub(super) fn deliver(api: &Api, message: &Document) {
    let (mut reply, mut storage) = (Reply::zeroed(), Storage::default());
    let result = Answer::of(message, NAME).and_then(Answer::of_scheduler).map(|plan| {
        let [reference, input] = [reference_of(message), plan.input].map(|field| storage.text(field));
        reply = Reply { kind: 1, graph: storage.element(message, plan.graph), reference, input };
    });
    api.deliver(status_of(result, "schedulerd"), &mut reply);
}

/// Asks for the transition that a CIB needs. Stores the request's name, which the caller frees.
///
/// # Safety
/// `api` is null or an object that has not been freed, `cib` null or an element, and `reference` null or a place for a string.
#[entry(on_panic = libc::EINVAL)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_schedulerd_api_graph(
    api: *const Api,
    cib: *const XmlNode,
    reference: *mut *mut c_char,
) -> c_int {
    // SAFETY: the caller's contract, passed on
    let Some(api) = unsafe { Api::of(api) }.ok().filter(|api| api.is_connected()) else { return libc::ENOTCONN };
    let call = Call { task: Some(PLAN), to: Some(NAME), ..Call::default() };
    // SAFETY: null or an element, by the caller's contract
    let request = own_request(NAME, call, unsafe { node::read(cib) }.as_ref());
    if !reference.is_null() {
        // SAFETY: a place for a string, by the caller's contract
        unsafe { reference.write(malloc_text(reference_of(&request).unwrap_or_default())) };
    }
    code_of(api.send(&request, Expect::Reply))
}
