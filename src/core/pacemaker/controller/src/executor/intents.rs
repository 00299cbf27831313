//! Operations that wait until the other members have their pending entries.
//!
//! Fencing this node does not stop what it has activated on another one. If the entry were lost with this node, and the DC too,
//! the next DC would start the resource a second time.
//!
//! A CIB manager also answers in a ring of its own. So a message to the group follows its answer, and arrives after any loss of members.

use super::state::{ACTIVATING, Executor, Intent, Waiting};
use crate::{
    cib::Call,
    context::Context,
    leadership::join_again,
    message::Message,
    operation::{Finished, Operation},
};
use core_messages::{controller::task, departure::Departure};
use core_status::Task;
use core_xml::Document;

/// Attribute of a message with the number of an entry that its sender has stored. The reference ignores it.
const HAS_STORED: &str = "has_stored";

/// Returns whether an operation leaves its resource active on another node than this one.
fn activates_elsewhere(operation: &Operation, context: &Context) -> bool {
    let is_remote = !context.is_local_node(&operation.node);
    (is_remote && ACTIVATING.contains(&operation.task))
        || (operation.task == Task::MigrateTo && !operation.is_on_connection())
}

impl Executor {
    /// Returns whether an operation has to wait for its pending entry. The first call writes that.
    pub(super) fn awaits_entry(&mut self, waiting: &mut Waiting, context: &mut Context) -> bool {
        let keeps_evidence = context.options.safeguards.is_on(Departure::EvidenceOutlivesHistory);
        if keeps_evidence && waiting.intent == Intent::Unwritten && activates_elsewhere(&waiting.operation, context) {
            let number = self.next_number();
            let entry = Finished::pending(waiting.operation.clone(), context.now.epoch);
            let change = self.change_for(&entry, None, context);
            context.call_cib(Call::Intent(number), change);
            waiting.intent = Intent::Sent(number);
        }
        matches!(waiting.intent, Intent::Sent(_))
    }

    /// Handles the CIB manager's answer for the entry with this number.
    pub(crate) fn handle_stored_intent(&self, number: u32, is_stored: bool, context: &mut Context) {
        if is_stored {
            context.send(Message::to_all(task::NOOP).with(HAS_STORED, number));
        } else {
            self.rejoin_if_unconfirmed(context);
        }
    }

    /// Lets an operation go on if a message is this controller's own about its entry.
    pub(crate) fn handle_intent_notice(&mut self, from: &str, message: &Document, context: &Context) {
        let number = message.attribute(message.root(), HAS_STORED).and_then(|number| number.parse().ok());
        let sent = number.filter(|_| context.is_local_node(from)).map(Intent::Sent);
        if let Some(waiting) = self.waiting.iter_mut().find(|waiting| Some(waiting.intent) == sent) {
            waiting.intent = Intent::Known;
        }
    }

    /// Joins again if an entry is on its way, since it may not reach the others. The join refuses its operation, and removes it.
    pub(crate) fn rejoin_if_unconfirmed(&self, context: &mut Context) {
        if self.waiting.iter().any(|waiting| matches!(waiting.intent, Intent::Sent(_))) {
            context.depart(Departure::EvidenceOutlivesHistory, &context.own.name);
            join_again(context);
        }
    }
}
