//! Pacemaker's command-line tools: the requests that each sends to the daemons of its node.

use super::calm::id_in_histories;
use crate::{
    Cluster,
    daemons::Connection,
    events::{ClientRequest, Input},
    part::Part,
};
use core_ipc::ClientId;
use core_messages::{
    attributes::{self, Failures, Task},
    cib::{self, CallOptions, Operation},
    controller::{self, add_data, part, task},
    fencer::{self, Call, Options},
};
use core_status::{NodeIndex, Status};
use core_xml::{Document, Limits};
use pacemaker_client::{CallId, fencer::Reply, session::Request};
use scenario::{Command, Host, Resource, Role, Section};
use std::{collections::BTreeSet, rc::Rc, time::Duration};

/// Time after which a tool gives up waiting.
const TIMEOUT: Duration = Duration::from_secs(60);

/// What a tool waits for.
enum Awaited {
    /// The stop of a resource, which it then starts again.
    Stop(Resource),
    /// The CIB manager's replies. Until then, a later command on another node could overtake this one.
    Cib,
    /// The fencer's reply to a call on a connection. Has the target of a reboot.
    Fencer(ClientId, CallId, Option<Host>),
}

/// A command that has not ended.
struct Running {
    node: usize,
    /// The node's boot in which it runs.
    boots: u64,
    deadline: Duration,
    awaited: Awaited,
}

/// The commands that run, and the saved CIB.
#[derive(Default)]
pub(super) struct Tools {
    running: Vec<Running>,
    saved: Option<Document>,
}

/// Returns the document with a text.
fn parse(text: &str) -> Document {
    Document::parse(text, Limits::default()).expect("valid XML")
}

/// Sends a request to a node's CIB manager, if it serves.
fn change_cib(cluster: &mut Cluster, node: usize, operation: Operation, section: Option<&str>, data: Option<Document>) {
    if !cluster.nodes[node].is_serving(Part::Cib) {
        return;
    }
    let options = match section {
        Some(path) if path.starts_with('/') => CallOptions::XPATH | CallOptions::MULTIPLE,
        _ => CallOptions::CAN_CREATE,
    };
    let (operation, section) = (operation.name().to_owned(), section.map(str::to_owned));
    let command = cib::Command { operation, section, data, options, ..cib::Command::default() };
    let request = cluster.connect_to_cib(node, Part::Tools).call_cib(command, ());
    cluster.send_request(node, request);
}

/// Merges elements into a section of the CIB.
fn modify(cluster: &mut Cluster, node: usize, section: &str, elements: &str) {
    change_cib(
        cluster,
        node,
        Operation::Modify,
        Some(section),
        Some(parse(&format!("<{section}>{elements}</{section}>"))),
    );
}

/// Deletes the elements of the CIB that an XPath selects.
fn delete(cluster: &mut Cluster, node: usize, path: &str) {
    change_cib(cluster, node, Operation::Delete, Some(path), None);
}

/// Returns a set with one name-value pair.
fn write_set(element: &str, id: &str, name: &str, value: impl std::fmt::Display) -> String {
    format!("<{element} id='{id}'><nvpair id='{id}-{name}' name='{name}' value='{value}'/></{element}>")
}

/// Returns the element of a resource's group or clone with this content, or else the resource's own.
fn write_top(resource: Resource, content: &str) -> String {
    let element = resource.top_element();
    format!("<{element} id='{}'>{content}</{element}>", resource.top_id())
}

/// Sets a parameter of a resource.
fn set_parameter(cluster: &mut Cluster, node: usize, resource: Resource, name: &str, value: u32) {
    let id = resource.primitive_id();
    let set = write_set("instance_attributes", &format!("{id}-instance_attributes"), name, value);
    let content = if id == resource.top_id() { set } else { format!("<primitive id='{id}'>{set}</primitive>") };
    modify(cluster, node, "resources", &write_top(resource, &content));
}

/// Deletes the `target-role` of a resource's group or clone, or its own.
fn enable(cluster: &mut Cluster, node: usize, resource: Resource) {
    delete(cluster, node, &format!("//nvpair[@id='{}-meta_attributes-target-role']", resource.top_id()));
}

/// Sets the `target-role` of a resource's group or clone, or its own, to `Stopped`.
fn disable(cluster: &mut Cluster, node: usize, resource: Resource) {
    let set = write_set("meta_attributes", &format!("{}-meta_attributes", resource.top_id()), "target-role", "Stopped");
    modify(cluster, node, "resources", &write_top(resource, &set));
}

/// Sets a permanent attribute of a host, if the CIB knows that.
fn set_node_attribute(cluster: &mut Cluster, node: usize, cib: Document, host: Host, name: &str, is_on: bool) {
    let status = cluster.read_status(node, cib);
    let Some(id) = status.nodes.find(host.name()).map(|found| &status[found].id) else { return };
    let set = write_set("instance_attributes", &format!("nodes-{id}"), name, is_on);
    let kind = if host.is_remote() { format!("type='remote' uname='{host:?}'") } else { String::new() };
    modify(cluster, node, "nodes", &format!("<node id='{id}' {kind}>{set}</node>"));
}

/// Changes the constraints as `crm_resource --move` does.
fn prefer(cluster: &mut Cluster, node: usize, id: &str, role: Role, host: Host) {
    delete(cluster, node, &format!("//rsc_location[@id='cli-ban-{id}-on-{host:?}']"));
    let constraint =
        format!("<rsc_location id='cli-prefer-{id}' rsc='{id}' role='{role:?}' node='{host:?}' score='INFINITY'/>");
    modify(cluster, node, "constraints", &constraint);
}

/// Gives n1 the attribute `rack` in a copy of a part of the CIB, and replaces the part.
fn push(cluster: &mut Cluster, node: usize, mut cib: Document, section: Section, rack: u32) {
    let find = |cib: &Document, name| cib.walk(cib.root()).nodes().find(|element| cib.name(*element) == Some(name));
    let Some((part, entry)) = find(&cib, section.name()).zip(find(&cib, "node")) else { return };
    let set = parse(&write_set("instance_attributes", &format!("rack-{rack}"), "rack", rack));
    cib.insert_copy(entry, None, &set, set.root());
    let name = (section != Section::Cib).then(|| section.name());
    change_cib(cluster, node, Operation::Replace, name, Some(cib.extract(part)));
}

/// Replaces the CIB by a copy with an empty status.
fn clear_status(cluster: &mut Cluster, node: usize, mut cib: Document) {
    let states: Vec<_> =
        cib.child(cib.root(), Some("status")).into_iter().flat_map(|status| cib.elements(status)).collect();
    states.into_iter().for_each(|state| cib.remove(state));
    change_cib(cluster, node, Operation::Replace, None, Some(cib));
}

/// Returns a request for the controller of the node `to`, or for all.
fn controller_request(task: &str, to: Option<&str>) -> Document {
    let request = controller::Request { task, to: part::CONTROLLER, from: "crm_resource", host: to, reference: task };
    request.document("create_request", core_types::Release::OLDEST)
}

/// Sends a tool's request to a node's controller.
fn call_controller(cluster: &mut Cluster, node: usize, message: Document) {
    let input = Input::Message(Part::Tools, Rc::new(message));
    cluster.queue_input(Some(Part::Tools), node, Part::Controller, Duration::ZERO, input);
}

/// Has a resource's history on the node `on` deleted. For a node that is offline, only the CIB changes.
fn delete_history(cluster: &mut Cluster, node: usize, status: &Status, id: &str, on: NodeIndex) {
    let target = &status[on];
    let router = match target.connection.filter(|_| target.online) {
        Some(connection) => status[connection].running_on.iter().next().map(|router| &status[*router].name),
        None => Some(&target.name),
    };
    let Some(router) = router else { return };
    let agent = match id {
        _ if Host::named(id).is_some() => "class='ocf' provider='pacemaker' type='remote'",
        _ => cluster.configuration().resource(id).map_or("class='stonith' type='fence_drill'", Resource::agent),
    };
    let route = if *router == target.name { String::new() } else { format!("router_node='{router}'") };
    let mode = if target.online { "" } else { "mode='cib'" };
    let data = parse(&format!(
        "<rsc_op transition-key='1:0:0:xxxxxxxx-xrsc-opxx-xcrm-resourcexxxx' on_node='{}' {route} {mode}>\
         <primitive id='{id}' {agent}/><attributes crm_feature_set='3.16.1' CRM_meta_timeout='60000'/></rsc_op>",
        target.name
    ));
    let mut request = controller_request(task::DELETE, Some(router));
    add_data(&mut request, &data, data.root());
    call_controller(cluster, node, request);
}

/// Clears the fail counts of a resource's group or clone, or all. Deletes the histories with failures; with `is_refresh`, also
/// the others.
fn clean(cluster: &mut Cluster, node: usize, status: &Status, resource: Option<Resource>, is_refresh: bool) {
    let failed: BTreeSet<(&str, NodeIndex)> =
        status.failures.iter().map(|failure| (id_in_histories(status, failure.rsc), failure.node)).collect();
    let Some(resource) = resource else {
        cluster.send_attribute_request(node, &Failures::default().document());
        if is_refresh {
            let (mut request, data) = (controller_request(task::REPROBE, None), Document::new("data_for_probe_again"));
            add_data(&mut request, &data, data.root());
            return call_controller(cluster, node, request);
        }
        return failed.into_iter().for_each(|(id, on)| delete_history(cluster, node, status, id, on));
    };
    let online: Vec<NodeIndex> = status.nodes.ids().filter(|on| status[*on].online).collect();
    clean_on(cluster, node, status, resource, &online, |id, on| is_refresh || failed.contains(&(id, on)));
}

/// Clears the fail counts of a resource's group or clone on some nodes, and deletes the histories that `is_deleted` selects.
fn clean_on(
    cluster: &mut Cluster,
    node: usize,
    status: &Status,
    resource: Resource,
    nodes: &[NodeIndex],
    is_deleted: impl Fn(&'static str, NodeIndex) -> bool,
) {
    let resources = cluster.configuration().resources().to_vec();
    for id in resources.into_iter().filter(|other| other.top_id() == resource.top_id()).map(Resource::id) {
        for on in nodes.iter().copied() {
            let (host, is_remote) = (Some(status[on].name.clone()), status.is_guest_or_remote(on));
            let failures = Failures { host, resource: Some(id.to_owned()), is_remote, ..Failures::default() };
            cluster.send_attribute_request(node, &failures.document());
            if is_deleted(id, on) {
                delete_history(cluster, node, status, id, on);
            }
        }
    }
}

/// Runs `crm_node --remove` for the node `removed`.
pub(super) fn remove_node(cluster: &mut Cluster, node: usize, removed: usize) {
    let name = cluster.nodes[removed].name.clone();
    let mut request = controller_request(task::FORGET_NODE, None);
    request.set_attribute(request.root(), "uname", &name);
    call_controller(cluster, node, request.clone());
    if let Some(client) = cluster.connect_to_fencer::<()>(node, Part::Tools) {
        cluster.send_request(node, ClientRequest::post(client.id, Request::new(CallId::NONE, request, TIMEOUT)));
    }
    cluster.send_attribute_request(node, &attributes::command(Task::RemovePeer, Some(&name)));
    delete(cluster, node, &format!("//nodes/node[@uname='{name}']"));
    delete(cluster, node, &format!("//node_state[@uname='{name}']"));
}

/// Returns whether a node's CIB says that a resource's group or clone, or the resource itself, is active.
fn is_active(cluster: &Cluster, node: usize, resource: Resource) -> bool {
    let Some(cib) = cluster.nodes[node].current_cib() else { return true };
    let status = cluster.read_status(node, cib.clone());
    let is_meant =
        |id: &str| cluster.configuration().resource(id).is_some_and(|other| other.top_id() == resource.top_id());
    status.resources.ids().any(|rsc| is_meant(id_in_histories(&status, rsc)) && !status[rsc].running_on.is_empty())
}

impl Tools {
    /// Returns whether all commands have ended.
    pub(super) fn are_done(&self) -> bool {
        self.running.is_empty()
    }

    /// Begins a command on a node. It fails without the node's CIB.
    pub(super) fn run(&mut self, cluster: &mut Cluster, node: usize, command: Command) {
        let Some(cib) = cluster.nodes[node].current_cib().cloned() else { return };
        match command {
            Command::Move(resource, host) => prefer(cluster, node, resource.top_id(), Role::Started, host),
            Command::Promote(host) => prefer(cluster, node, Resource::Store.top_id(), Role::Promoted, host),
            Command::MoveConnection(host) => prefer(cluster, node, Host::REMOTE.name(), Role::Started, host),
            Command::Connect(is_on) => {
                let role = if is_on { Role::Started } else { Role::Stopped };
                let set = write_set("meta_attributes", "remote-meta_attributes", "target-role", format!("{role:?}"));
                modify(cluster, node, "resources", &format!("<primitive id='remote'>{set}</primitive>"));
            }
            Command::Ban(resource, host) => {
                let id = resource.top_id();
                let ban = format!(
                    "<rsc_location id='cli-ban-{id}-on-{host:?}' rsc='{id}' role='Started' node='{host:?}' score='-INFINITY'/>"
                );
                modify(cluster, node, "constraints", &ban);
            }
            Command::Clear(resource) => {
                delete(
                    cluster,
                    node,
                    &format!("//rsc_location[@rsc='{}' and starts-with(@id, 'cli-')]", resource.top_id()),
                );
            }
            Command::RefreshOn(resource, host) => {
                let status = cluster.read_status(node, cib);
                let on = status.nodes.find(host.name()).filter(|on| status[*on].online);
                clean_on(cluster, node, &status, resource, on.as_slice(), |_, _| true);
            }
            Command::Cleanup(resource) | Command::Refresh(resource) => {
                let status = cluster.read_status(node, cib);
                clean(cluster, node, &status, resource, matches!(command, Command::Refresh(_)));
            }
            Command::Restart(resource) if is_active(cluster, node, resource) => {
                disable(cluster, node, resource);
                self.wait_for(cluster, node, Awaited::Stop(resource));
            }
            Command::Restart(_) => {}
            Command::Disable(resource) => disable(cluster, node, resource),
            Command::Enable(resource) => enable(cluster, node, resource),
            Command::Standby(host, is_on) => set_node_attribute(cluster, node, cib, host, "standby", is_on),
            Command::NodeMaintenance(host, is_on) => set_node_attribute(cluster, node, cib, host, "maintenance", is_on),
            Command::Maintenance(is_on) => {
                let set = write_set("cluster_property_set", "cib-bootstrap-options", "maintenance-mode", is_on);
                modify(cluster, node, "crm_config", &set);
            }
            Command::SetGeneration(resource, value) => set_parameter(cluster, node, resource, "generation", value),
            Command::SetNote(resource, value) => set_parameter(cluster, node, resource, "note", value),
            Command::SaveCib => self.saved = Some(cib),
            Command::RestoreCib(admin_epoch) => {
                let Some(mut saved) = self.saved.clone() else { return };
                saved.set_attribute(saved.root(), "admin_epoch", &admin_epoch.to_string());
                change_cib(cluster, node, Operation::Replace, None, Some(saved));
            }
            Command::ClearStatus => clear_status(cluster, node, cib),
            Command::Push(section, rack) => push(cluster, node, cib, section, rack),
            Command::Burst(count) => cluster.continue_burst(node, count.saturating_sub(1)),
            Command::Fence(host) => self.fence(cluster, node, host, false),
            Command::Confirm(host) => self.fence(cluster, node, host, true),
        }
        self.wait_for(cluster, node, Awaited::Cib);
    }

    /// Asks a node's fencer to reboot a host, or confirms that the host is off.
    fn fence(&mut self, cluster: &mut Cluster, node: usize, host: Host, is_confirmed: bool) {
        let Some(mut client) = cluster.connect_to_fencer::<()>(node, Part::Tools) else { return };
        let (action, options) =
            if is_confirmed { ("off", Options::CONFIRMED) } else { ("reboot", Options::ALLOW_SELF) };
        let request =
            fencer::Request::Fence { target: host.name().into(), action: action.to_owned(), tolerance: 0, delay: 0 };
        let request = client.session.call(Call { request, options, timeout: 120 }).expect("a registered session");
        self.wait_for(cluster, node, Awaited::Fencer(client.id, request.call, (!is_confirmed).then_some(host)));
        cluster.send_request(node, ClientRequest::call(client.id, request));
    }

    /// Records a command that goes on.
    fn wait_for(&mut self, cluster: &Cluster, node: usize, awaited: Awaited) {
        self.running.push(Running {
            node,
            boots: cluster.nodes[node].boots,
            deadline: cluster.queue.now + TIMEOUT,
            awaited,
        });
    }

    /// Ends the commands whose result has come, whose time is up, or whose node has lost its power.
    pub(super) fn continue_commands(&mut self, cluster: &mut Cluster) {
        self.running.retain(|&Running { node, boots, deadline, ref awaited }| {
            let is_late = cluster.queue.now >= deadline;
            let is_call = |own: &Connection| own.client == Part::Tools && own.daemon == Part::Cib && own.is_waiting;
            match *awaited {
                _ if cluster.nodes[node].boots != boots => false,
                Awaited::Stop(resource) if is_late || !is_active(cluster, node, resource) => {
                    enable(cluster, node, resource);
                    false
                }
                Awaited::Stop(_) => true,
                Awaited::Cib => !is_late && cluster.nodes[node].connections.values().any(is_call),
                Awaited::Fencer(client, call, target) => {
                    let Some(reply) = cluster.nodes[node].fence_results.remove(&client) else { return !is_late };
                    let reply = Reply::read(call, Rc::unwrap_or_clone(reply)).expect("the reply to the call");
                    if let Some(target) = target.filter(|_| reply.result.is_success()) {
                        cluster.observer.accept(cluster.judge.check_fence_success(target));
                    }
                    false
                }
            }
        });
    }
}

impl Cluster {
    /// Makes the DC plan, as a cleanup does.
    pub(crate) fn request_plan(&mut self) {
        self.set_option("last-lrm-refresh", &self.queue.now.as_millis().to_string());
    }

    /// Sets a cluster option on the DC, if there is one.
    pub(crate) fn set_option(&mut self, name: &str, value: &str) {
        let Some(dc) = self.find_dc() else { return };
        modify(self, dc, "crm_config", &write_set("cluster_property_set", "cib-bootstrap-options", name, value));
    }
}
