//! Requests to the controller, and its answers (`crm/common/ipc_controld.h`).

use super::event::{Storage, Zeroed, status_of};
use super::{Api, Expect, code_of};
use crate::runtime::ipc::{client_name, own_request};
use capi_ffi::pacemaker::entry;
use capi_ffi::{Handle, Text};
use core_messages::client::{self, Answer, Call, ControllerAnswer, Fault, HistoryChange};
use core_messages::controller::{NAME, part, task};
use core_messages::nodes::NodeKey;
use core_types::leading_integer;
use core_xml::Document;
use glib_sys::GList;
use pacemaker_client::nearest_release;
use std::ffi::{c_char, c_int, c_uint};
use sys_xml::node::XmlNode;

/// The version of the protocol between a client and the controller.
const VERSION: [&str; 2] = ["1", "0"];

/// `pcmk_controld_api_reply_t`.
#[repr(C)]
struct Reply {
    /// `enum pcmk_controld_api_reply`; 0 is unknown.
    kind: c_uint,
    feature_set: *const c_char,
    host: *const c_char,
    data: Data,
}

// SAFETY: it has only numbers, flags and pointers
unsafe impl Zeroed for Reply {}

#[repr(C)]
union Data {
    node: NodeInfo,
    operation: *mut XmlNode,
    /// The ping's recipient, the state, and the result.
    ping: [*const c_char; 3],
    nodes: *mut GList,
}

#[derive(Clone, Copy)]
#[repr(C)]
struct NodeInfo {
    has_quorum: bool,
    is_remote: bool,
    number: c_int,
    id: *const c_char,
    name: *const c_char,
    state: *const c_char,
}

/// `pcmk_controld_api_node_t`.
#[derive(Clone, Copy)]
#[repr(C)]
struct ListedNode {
    id: u32,
    name: *const c_char,
    state: *const c_char,
}

impl Reply {
    fn fill<'a>(&mut self, message: &'a Document, storage: &mut Storage) -> Result<(), Fault<'a>> {
        let answer = Answer::of(message, NAME)?;
        self.feature_set = storage.text(answer.version());
        self.host = storage.text(answer.host());
        self.kind = match answer.of_controller()? {
            ControllerAnswer::Reprobed => 1,
            ControllerAnswer::Node(node) => {
                // corosync's ids from 2^31 on become negative
                let number = node.id.map_or(0, |id| leading_integer(id).map_or(-1, |(number, _)| number as c_int));
                let [id, name, state] = [node.id, node.name, node.state].map(|field| storage.text(field));
                self.data.node =
                    NodeInfo { has_quorum: node.has_quorum, is_remote: node.is_remote, number, id, name, state };
                2
            }
            ControllerAnswer::Operation(element) => {
                self.data.operation = storage.element(message, element);
                3
            }
            ControllerAnswer::State(status) => {
                self.data.ping = [status.part, status.state, status.result].map(|field| storage.text(field));
                4
            }
            ControllerAnswer::Nodes(nodes) => {
                let listed = nodes.iter().map(|node| {
                    let [name, state] = [&node.name, &node.state].map(|field| storage.text(field.as_deref()));
                    ListedNode { id: node.id, name, state }
                });
                let listed: Vec<ListedNode> = listed.collect();
                self.data.nodes = storage.list(&listed);
                5
            }
        };
        Ok(())
    }
}

/// Passes one of the controller's messages to the callback.
pub(super) fn deliver(api: &Api, message: &Document) {
    api.unanswered.set(api.unanswered.get().saturating_sub(1));
    let (mut reply, mut storage) = (Reply::zeroed(), Storage::default());
    api.deliver(status_of(reply.fill(message, &mut storage), "controller"), &mut reply);
}

/// Creates the request that introduces the program. Without it, the controller does not answer.
pub(super) fn hello() -> Document {
    let data = client::hello_data(&client_name(), &std::process::id().to_string(), VERSION);
    own_request(NAME, Call { task: Some(task::HELLO), ..Call::default() }, Some(&data))
}

/// Creates a request to the controller of a node, by default to the local one.
fn request(task: &str, host: Option<&str>, data: Option<&Document>) -> Document {
    let to = if task == task::PING && host.is_none() { part::LEADER } else { part::CONTROLLER };
    own_request(NAME, Call { task: Some(task), to: Some(to), host, ..Call::default() }, data)
}

/// Sends a request, and counts it until its answer arrives. That may be before this returns.
fn ask(api: Handle<Api>, request: &Document) -> c_int {
    let Some(api) = api.state() else { return libc::EINVAL };
    let count = &api.unanswered;

    count.set(count.get().saturating_add(1));
    code_of(api.send(request, Expect::Reply).inspect_err(|_| count.set(count.get().saturating_sub(1))))
}

/// Sends a request about a node's resources to the controller that is in charge of it. `nodes` are that node, and the one that
/// holds the connection to it.
fn ask_about_node(api: Handle<Api>, task: &str, nodes: [Text; 2], mut data: Document) -> c_int {
    let [target, router] = nodes.map(Text::owned);
    client::set_target(&mut data, target.as_deref(), router.as_deref());
    ask(api, &request(task, router.or(target).as_deref(), Some(&data)))
}

/// Creates the data of a request about a resource, from its two names and the standard, provider and name of its agent.
fn history_change(resource: [Text; 5], is_only_in_cib: bool) -> Document {
    let texts = resource.map(Text::decoded);
    let [id, long_id, class, provider, agent] = texts.each_ref().map(Option::as_deref);
    HistoryChange { id, long_id, class, provider, agent, is_only_in_cib }.data(std::process::id(), nearest_release())
}

/// Asks for the state of a node's controller, by default of the DC's.
#[entry(on_panic = libc::EINVAL)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_controld_api_ping(api: Handle<Api>, host: Text) -> c_int {
    ask(api, &request(task::PING, host.decoded().as_deref(), None))
}

/// Asks about the node with corosync's id, or for 0 about the local one.
#[entry(on_panic = libc::EINVAL)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_controld_api_node_info(api: Handle<Api>, id: u32) -> c_int {
    let mut request = request(task::NODE_INFO, None, None);
    if id > 0 {
        NodeKey::Id(id).write(&mut request);
    }
    ask(api, &request)
}

/// Asks for all nodes that the controller knows from corosync.
#[entry(on_panic = libc::EINVAL)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_controld_api_list_nodes(api: Handle<Api>) -> c_int {
    ask(api, &request(task::LIST_NODES, None, None))
}

/// Has a node forget and probe all resources.
#[entry(on_panic = libc::EINVAL)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_controld_api_reprobe(api: Handle<Api>, target: Text, router: Text) -> c_int {
    ask_about_node(api, task::REPROBE, [target, router], client::reprobe_data())
}

/// Records a failure of a resource on a node.
#[entry(on_panic = libc::EINVAL)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_controld_api_fail(
    api: Handle<Api>,
    target: Text,
    router: Text,
    id: Text,
    long_id: Text,
    class: Text,
    provider: Text,
    agent: Text,
) -> c_int {
    ask_about_node(api, task::FAIL, [target, router], history_change([id, long_id, class, provider, agent], false))
}

/// Removes a resource's history on a node.
#[entry(on_panic = libc::EINVAL)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_controld_api_refresh(
    api: Handle<Api>,
    target: Text,
    router: Text,
    id: Text,
    long_id: Text,
    class: Text,
    provider: Text,
    agent: Text,
    is_only_in_cib: bool,
) -> c_int {
    let data = history_change([id, long_id, class, provider, agent], is_only_in_cib);
    ask_about_node(api, task::DELETE, [target, router], data)
}

/// Returns the number of requests whose answers the callback has not had yet.
#[entry(on_panic = 0)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_controld_api_replies_expected(api: Option<&Api>) -> c_uint {
    api.map_or(0, |api| api.unanswered.get())
}
