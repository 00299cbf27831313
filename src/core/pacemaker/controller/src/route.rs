//! Where messages go: to a part of this controller, to one of its clients, or to other nodes (`relay_message()`, 2.1.5).

use crate::{Action, Controller, Now, join::is_from_dc, state::State};
use core_messages::controller::{self, Header, data_in, part, task};
use core_types::Level;
use core_xml::Document;

/// The recipient of a message.
#[derive(Clone, Debug, PartialEq, Eq)]
enum Destination {
    /// This controller.
    Here,
    /// The transition that this controller runs.
    Transition,
    /// This node's executor.
    Executor,
    /// The client with this id.
    Client(String),
    /// The controller of a node, or all controllers.
    Peers(Option<String>),
    /// No recipient here: the message is for the DC, which gets it as well.
    Nowhere,
}

impl Controller {
    /// Routes a message of a controller, which can be this one. If this node is the DC and the message is from another
    /// DC, starts an election instead.
    pub fn handle_peer(&mut self, from: &str, mut message: Document, now: Now) {
        self.handle_event(now, |controller| {
            controller::set_sender(&mut message, from);
            let Some(header) = Header::of(&message) else {
                let text = format!("Ignoring invalid message from {from}");
                return controller.log(Level::Warning, "crmd_ha_msg_filter", text);
            };
            if matches!(header.task, task::ANNOUNCE | task::VOTE | task::JOIN) {
                controller.mark_ready(from);
            }
            if controller.leads && is_from_dc(&header) && !controller.is_local_node(from) {
                let text = format!("Another DC detected: {from} (op={})", header.task);
                controller.log(Level::Warning, "crmd_ha_msg_filter", text);
                if controller.state != State::Electing {
                    controller.call_election("I_ELECTION");
                }
                return;
            }
            controller.route(message, false);
        });
    }

    /// Handles a request of a local client. `id` is the client's address for answers.
    pub fn handle_client(&mut self, id: &str, user: &str, mut message: Document, now: Now) {
        self.handle_event(now, |controller| {
            controller::set_client(&mut message, id, user);
            controller.route(message, true);
        });
    }

    /// Handles a message here, or sends it to a client or to other nodes, as its header demands. `is_local` says that
    /// it was created on this node.
    pub(crate) fn route(&mut self, message: Document, is_local: bool) {
        if controller::is_hello(&message) {
            return;
        }
        let Some(header) = Header::of(&message) else {
            return self.log(Level::Warning, "relay_message", "Ignoring a message without task or recipient");
        };
        match self.destination(&header, &message, is_local) {
            Destination::Here => self.handle_message(&message),
            Destination::Transition => self.handle_direct_results(&message),
            Destination::Executor => self.handle_executor_request(&message),
            Destination::Client(id) if self.respond_remotely(&id, &message) => {}
            Destination::Client(id) => self.add_action(Action::Respond(id, message)),
            Destination::Peers(Some(host)) if self.peers.find(&host).is_none() => {
                let text = format!("Cannot route message {}: Unknown node {host}", header.task);
                self.log(Level::Warning, "relay_message", text);
            }
            Destination::Peers(host) => self.add_action(Action::Send(host, message)),
            Destination::Nowhere => {}
        }
    }

    /// Returns where a message goes. A message for the DC is only sent on if it was created on this node (`is_local`).
    fn destination(&self, header: &Header<'_>, message: &Document, is_local: bool) -> Destination {
        let is_for_controller = header.to == part::CONTROLLER;
        let host = header.host.map(str::to_owned);
        if matches!(header.to, part::LEADER | part::TRANSITION) {
            return match header.to {
                part::TRANSITION if self.leads => Destination::Transition,
                _ if self.leads => Destination::Here,
                _ if is_local => Destination::Peers(host),
                _ => Destination::Nowhere,
            };
        }
        let only_history = || {
            let mode = data_in(message).and_then(|data| message.attribute(data, "mode"));
            is_for_controller && header.task == task::DELETE && mode == Some("cib")
        };
        let is_here = match header.host {
            None if is_for_controller => !is_local || matches!(header.task, task::NODE_INFO | task::LIST_NODES),
            None => true,
            Some(host) => self.is_local_node(host) || only_history(),
        };
        match header.to {
            _ if !is_here => Destination::Peers(host),
            part::CONTROLLER => Destination::Here,
            part::EXECUTOR => Destination::Executor,
            client => Destination::Client(client.to_owned()),
        }
    }

    /// Calls the handler for the task of a request to this controller. Ignores replies, and tasks for the DC on other
    /// nodes.
    fn handle_message(&mut self, message: &Document) {
        let Some(header) = Header::of(message) else { return };
        if header.is_reply {
            let text = format!("Ignoring answer to {} from {}", header.task, header.sender);
            return self.log(Level::Info, "handle_response", text);
        }
        match header.task {
            task::SHUTDOWN_REQUEST => self.handle_stop_request(header.sender),
            task::ANNOUNCE if self.leads => self.handle_announcement(header.sender),
            task::JOIN if self.leads => self.handle_join_request(&header, message),
            task::CONFIRM if self.leads => self.handle_confirmation(&header, message),
            task::VOTE | task::NO_VOTE => self.handle_vote(header.sender, message),
            task::OFFER => self.handle_offer(&header, message),
            task::WELCOME => self.handle_welcome(&header, message),
            task::SHUTDOWN => self.handle_stop_order(header.sender),
            task::THROTTLE => self.handle_throttle(header.sender, message),
            task::CLEAR_FAILURES => self.clear_failures(message),
            task::DELETE => self.handle_deletion(&header, message),
            task::FAIL | task::REPROBE => self.handle_executor_request(message),
            task::SHUTDOWN_LOCAL => self.begin_stop(),
            task::PING => self.answer_ping(&header, message),
            task::NODE_INFO => self.answer_node_info(message),
            task::LIST_NODES => self.answer_node_list(message),
            task::FORGET_NODE => self.handle_forget(&header, message),
            task::REMOTE_STATE if self.leads => self.handle_remote_state(&header, message),
            task::MAINTENANCE => self.handle_maintenance_message(message),
            task::NOOP => self.handle_noop(header.sender, message),
            // what is for the DC
            task::ANNOUNCE | task::JOIN | task::CONFIRM | task::REMOTE_STATE => {}
            other => {
                let text = format!("Unexpected request ({other}) from {}", header.sender);
                self.log(Level::Error, "handle_request", text);
            }
        }
    }
}
