//! Passes messages of peers and clients to the parts. Each message is read here, once.

use super::machine::Controller;
use crate::{
    executor::handle_deletion_notice,
    graph::Maintenance,
    interface::Action,
    join::{Answer, Confirmation, JoinRequest, Offer, handle_announcement},
    load::Throttle,
    membership::mark_ready,
    message::Message,
    remote::{handle_absence_notice, handle_remote_state},
    remote_nodes::RemoteState,
    report::Report,
    requests::{
        answer_node_info, answer_node_list, answer_ping, clear_failures, handle_deletion, handle_forget,
        reply_without_dc,
    },
    retirement::handle_retirement_notice,
    route::{Destination, Source, destination},
    stop::{handle_noop, handle_stop_request},
};
use core_messages::{
    controller::{Header, data_in, is_hello, part, set_client, set_sender, task},
    election::Vote,
};
use core_types::{Change, Level, Now};
use core_xml::Document;

impl Controller {
    /// Routes a message of a controller, which can be this one. If this node is the DC and the message is from another
    /// DC, starts an election instead.
    pub fn handle_peer_message(&mut self, from: &str, mut message: Document, now: Now) {
        self.handle_input(now, |controller| {
            set_sender(&mut message, from);
            let Some(header) = Header::of(&message) else {
                controller.log(Level::Warning, "crmd_ha_msg_filter", format!("Ignoring invalid message from {from}"));
                return;
            };
            if matches!(header.task, task::ANNOUNCE | task::VOTE | task::JOIN) {
                controller.step(|_, context| mark_ready(from, context));
            }
            if !controller.step(|parts, context| parts.leadership.handle_rival(&header, context)) {
                controller.route(message, Source::Controller);
            }
        });
    }

    /// Handles a request of a local client. `id` is the client's address for answers.
    pub fn handle_client(&mut self, id: &str, user: &str, mut message: Document, now: Now) {
        self.handle_input(now, |controller| {
            set_client(&mut message, id, user);
            controller.route(message, Source::Local);
        });
    }

    /// Gives a new message the next number, and returns its XML.
    pub(super) fn add_reference(&mut self, message: Message) -> Document {
        self.sent = self.sent.wrapping_add(1);
        message.into_document(self.now.epoch, self.sent, self.settings.release)
    }

    /// Sends a message to the node in its header, or to all. One for this node only is handled at the end of the
    /// current input.
    pub(super) fn send(&mut self, message: Message) {
        let mut message = self.add_reference(message);
        let host = Header::of(&message).and_then(|header| header.host).map(str::to_owned);
        if host.as_ref().is_some_and(|host| self.own.name == host) {
            set_sender(&mut message, &self.own.name);
            self.inbox.push_back(message);
        } else {
            self.actions.push(Action::Send(host, message));
        }
    }

    /// Handles a message here, or sends it to a client or to other nodes, as its header demands.
    pub(super) fn route(&mut self, mut message: Document, source: Source) {
        if is_hello(&message) {
            return;
        }
        let Some(header) = Header::of(&message) else {
            self.log(Level::Warning, "relay_message", "Ignoring a message without task or recipient");
            return;
        };
        let is_dc_lookup = source == Source::Local && header.task == task::PING && header.to == part::LEADER;
        if is_dc_lookup
            && self.settings.release.has(Change::PingsNeedNoDc)
            && self.step(|parts, _| parts.leadership.dc().is_none())
        {
            self.step(|parts, context| {
                let answer = reply_without_dc(&header, &message, context);
                parts.sessions.respond(header.from.to_owned(), answer, context);
            });
            return;
        }

        match self.step(|_, context| destination(&header, &message, source, context)) {
            Destination::Here => self.dispatch(&header, &message),
            Destination::Transition => {
                self.step(|parts, context| parts.in_flight.handle_results(&message, context));
                self.step(|parts, context| parts.run.handle_direct_results(&message, context));
            }
            Destination::Executor => self.step(|parts, context| {
                parts.executor.handle_executor_request(
                    &message,
                    &parts.leadership,
                    &parts.remotes.connected_nodes(),
                    context,
                );
            }),
            Destination::Client(id) => {
                // clients read this as `host_from`
                if header.sender.is_empty() {
                    set_sender(&mut message, &self.own.name);
                }
                self.step(|parts, context| parts.sessions.respond(id, message, context));
            }
            Destination::Peers(Some(host)) if self.peers.find(&host).is_none() => {
                let text = format!("Cannot route message {}: Unknown node {host}", header.task);
                self.log(Level::Warning, "relay_message", text);
            }
            Destination::Peers(host) => self.actions.push(Action::Send(host, message)),
            Destination::Nowhere => {}
        }
    }

    /// Passes a request for this controller to the part for its task. Ignores replies, and tasks for the DC on other
    /// nodes.
    fn dispatch(&mut self, header: &Header<'_>, message: &Document) {
        let sender = header.sender;
        if header.is_reply {
            self.log(Level::Info, "handle_response", format!("Ignoring answer to {} from {sender}", header.task));
            return;
        }
        match header.task {
            // what is for the DC
            task::ANNOUNCE | task::JOIN | task::CONFIRM if !self.is_leader() => {}
            task::ANNOUNCE => self.step(|_, context| handle_announcement(sender, message, context)),
            task::VOTE | task::NO_VOTE => {
                self.step(|parts, context| parts.leadership.handle_vote(sender, Vote::of(message), context));
            }
            task::OFFER => self.step(|parts, context| {
                parts.member_join.handle_offer(Offer::read(header, message), &mut parts.leadership, context);
            }),
            task::JOIN => self
                .step(|parts, context| parts.dc_join.handle_join_request(JoinRequest::read(header, message), context)),
            task::WELCOME => self.step(|parts, context| {
                context.remote_nodes.learn_hosts(message, context.now.monotonic);
                parts.member_join.handle_answer(Answer::read(header, message), &mut parts.leadership, context);
            }),
            task::CONFIRM => self.step(|parts, context| {
                parts.dc_join.handle_confirmation(
                    Confirmation::read(header, message),
                    &parts.executor,
                    &parts.remotes,
                    context,
                );
            }),
            task::SHUTDOWN_REQUEST => self.step(|_, context| handle_stop_request(sender, message, context)),
            task::SHUTDOWN => {
                self.step(|parts, context| parts.stop.handle_stop_order(sender, &parts.leadership, context));
            }
            task::SHUTDOWN_LOCAL => self.step(|parts, context| parts.stop.begin_stop(context)),
            task::NOOP => self.step(|parts, context| {
                handle_noop(sender, message, context);
                parts.fencing.handle_watchdog_notice(sender, message);
                handle_deletion_notice(sender, message, context);
                handle_retirement_notice(message, context);
                handle_absence_notice(sender, message, &parts.run, context);
                parts.executor.handle_intent_notice(sender, message, context);
                let reports = Report::read_all(message);
                for report in &reports {
                    parts.remotes.handle_report(sender, &report.node, &mut parts.executor, context);
                }
                parts.fencing.handle_reports(&reports);
                parts.in_flight.handle_reports(sender, reports, context);
            }),
            task::THROTTLE => self.parts.jobs.handle_throttle(sender, Throttle::read(message)),
            task::CLEAR_FAILURES => self.step(|parts, context| clear_failures(message, &mut parts.executor, context)),
            task::DELETE => self.step(|parts, context| {
                handle_deletion(
                    header,
                    message,
                    &parts.leadership,
                    &mut parts.executor,
                    &parts.remotes.connected_nodes(),
                    context,
                );
            }),
            task::FAIL | task::REPROBE => self.step(|parts, context| {
                parts.executor.handle_executor_request(
                    message,
                    &parts.leadership,
                    &parts.remotes.connected_nodes(),
                    context,
                );
            }),
            task::PING => self.step(|_, context| answer_ping(header, message, context)),
            task::NODE_INFO => self.step(|parts, context| answer_node_info(message, &parts.quorum, context)),
            task::LIST_NODES => self.step(|_, context| answer_node_list(message, context)),
            task::FORGET_NODE => {
                self.step(|parts, context| handle_forget(header, message, &mut parts.fencing, context));
            }
            task::REMOTE_STATE => {
                self.step(|parts, context| {
                    handle_remote_state(sender, RemoteState::read(message), &parts.run, context);
                });
            }
            task::MAINTENANCE => {
                let changes = data_in(message).map(|action| Maintenance::read_all(message, action));
                self.step(|parts, context| {
                    parts.remotes.write_maintenance(&changes.unwrap_or_default(), context);
                });
            }
            other => self.log(Level::Error, "handle_request", format!("Unexpected request ({other}) from {sender}")),
        }
    }
}
