//! Messages of other fencers, and of the delegate's half on this node.

use super::op::Stage;
use super::request::has_valid_names;
use super::{Operation, Owner};
use crate::{Action, Now};
use core_messages::fencer::{self as messages, Fencing, Offers, Report, is_reply, total_timeout, updated_timeout};
use core_types::Level;
use core_xml::Document;

impl Owner {
    /// Handles a message of the fencer of a node, also of this one. The daemon passes all messages of the group in order. Ignores
    /// those that only concern delegates.
    pub(crate) fn receive_from_peer(&mut self, peer: &str, message: &Document, now: Now) {
        match (messages::Operation::of(message), is_reply(message)) {
            (Some(messages::Operation::Query), false) => self.handle_query(peer, message),
            (Some(messages::Operation::Query), true) => self.handle_query_reply(peer, message, now),
            (Some(messages::Operation::Fence | messages::Operation::Notify), true) => {
                self.handle_report(peer, message, now);
            }
            (Some(messages::Operation::Relay), false) => self.handle_relay_request(peer, message, now),
            (Some(messages::Operation::History), false) => self.handle_history_broadcast(peer, message, now),
            (Some(messages::Operation::Poke), _) if self.cluster.is_local(peer) => self.handle_own_poke(),
            (Some(messages::Operation::TimeoutUpdate), false) => {
                if let Some((client, call, total)) = updated_timeout(message) {
                    let message = total_timeout(call, total);
                    self.output.push(Action::SendEvent { client: client.to_owned(), message });
                }
            }
            _ => {}
        }
    }

    /// Records an operation that another fencer announces by its query.
    fn handle_query(&mut self, peer: &str, message: &Document) {
        let Some(fencing) = Fencing::of(message) else { return };
        let is_new = !fencing.id.is_empty() && self.history.get(&fencing.id).is_none();
        if !is_new || self.cluster.is_local(peer) || !has_valid_names(&fencing) || self.history.is_full() {
            return;
        }
        if let Some(request) = fencing.replaces.as_deref().and_then(|id| self.history.get_mut(id))
            && let Stage::Forwarded { successor, .. } = &mut request.stage
        {
            *successor = Some(fencing.id.clone());
        }
        self.history.add(Fencing { origin: Some(peer.into()), ..fencing });
        self.notify_history();
    }

    /// Passes the devices in a member's answer to the operation that sent the query.
    fn handle_query_reply(&mut self, peer: &str, message: &Document, now: Now) {
        let Some(Offers { fencing: Some(id), mut devices }) = Offers::of(message) else { return };
        for offer in &mut devices {
            offer.supports = offer.supports.as_received_by(self.cluster.release);
        }

        if self.cluster.is_member(peer) {
            self.run_step(&id, now, |work, context| work.handle_offers(peer, devices, context));
        }
    }

    /// Handles a final result, or passes a delegate's result to the operation if this fencer owns it.
    fn handle_report(&mut self, peer: &str, message: &Document, now: Now) {
        let Some(report) = Report::of(message) else { return };
        if report.is_final {
            return self.handle_final_report(peer, report, messages::duration_in(message), now);
        }
        let id = report.fencing.id.clone();
        if matches!(self.history.get(&id), Some(Operation { stage: Stage::Active(_), .. })) {
            self.run_step(&id, now, |work, context| work.handle_delegate_result(peer, &report, context));
        } else {
            let text = format!("Received non-broadcast fencing result for operation {id:.8} that does not run here");
            self.output.log(Level::Notice, "fenced_process_fencing_reply", text);
        }
    }

    /// Becomes the owner of a request that its target forwards.
    fn handle_relay_request(&mut self, peer: &str, message: &Document, now: Now) {
        let Some(fencing) = Fencing::of(message) else { return };
        let Fencing { target, action, .. } = &fencing;
        let text = format!("Received forwarded fencing request from peer {peer} to fence ({action}) peer {target}");
        self.output.log(Level::Notice, "handle_relay_request", text);
        let (id, origin) = (self.history.new_id(now), Some(self.cluster.node.clone()));
        let fencing = Fencing { id, origin, client_node: Some(peer.to_owned()), device: None, ..fencing };
        // the target tries another fencer if it hears nothing
        if has_valid_names(&fencing) && !self.history.is_full() {
            let id = self.add_request(fencing, None, now);
            self.start_request(&id, false, now);
        }
    }
}
