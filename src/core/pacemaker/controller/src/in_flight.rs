//! The operations under way that the DC's transition has not ordered: those of a former DC, or of a controller that was lost.
//!
//! Members report them when they join, and when they learn of them from an executor. The scheduler holds back what depends on
//! them. Each wait ends with the operation's result, at the latest after its timeout.
//!
//! Upstream's controller reports nothing. The DC then repeats the action, which the executor runs after the first one.

use crate::{
    context::Context,
    decision::JoinDecision,
    evidence::Evidence,
    history::HistoryEntry,
    peers::Progress,
    report::{Report, Running},
    timers::Timer,
};
use core_agents::ExecStatus;
use core_cib_model::{status::OperationEntry, values::NodeName};
use core_messages::departure::Departure;
use core_status::Doubt;
use core_types::Level;
use core_xml::Document;
use std::time::Duration;

/// Time for a result to get from its node to the DC.
const GRACE: Duration = Duration::from_secs(10);

/// An operation that the DC waits for.
#[derive(Clone, Debug)]
struct Entry {
    /// Name of the member that has reported it.
    member: NodeName,
    node: NodeName,
    resource: String,
    key: String,
    deadline: Duration,
}

/// The operations under way, as the DC knows them.
#[derive(Clone, Debug, Default)]
pub(crate) struct InFlight(Vec<Entry>);

impl InFlight {
    /// Returns whether nothing is under way.
    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Returns whether an operation of a resource is under way on a node.
    pub(crate) fn has(&self, node: &str, resource: &str) -> bool {
        self.0.iter().any(|entry| entry.resource == resource && entry.node == node)
    }

    /// Returns a doubt for each operation, which its result will settle.
    pub(crate) fn doubts(&self, evidence: &Evidence) -> Vec<Doubt> {
        let doubt = |Entry { node, resource, key, .. }: &Entry| Doubt {
            node: node.to_string(),
            resource: resource.clone(),
            role: evidence.role(node, resource),
            awaits: Some(key.clone()),
            was_fenced: false,
            is_cleaned_up: false,
        };
        self.0.iter().map(doubt).collect()
    }

    /// Replaces what is known about the nodes in a member's reports, as the DC.
    pub(crate) fn handle_reports(&mut self, member: &str, reports: Vec<Report>, context: &mut Context) {
        if !context.leads || !context.options.safeguards.is_on(Departure::OperationsAreAwaited) {
            return;
        }
        for Report { node, operations, .. } in reports {
            self.forget_node(&node, context);
            for Running { resource, key, time_left } in operations {
                let text = format!("Waiting up to {}s for an operation of {resource} on {node}", time_left.as_secs());
                context.log(Level::Notice, "do_dc_join_ack", text);
                let deadline = context.now.monotonic + time_left + GRACE;
                self.0.push(Entry { member: member.into(), node: node.clone(), resource, key, deadline });
                self.plan_again(context);
            }
        }
    }

    /// Ends the operations whose results are in a message or in a change of the CIB.
    pub(crate) fn handle_results(&mut self, document: &Document, context: &mut Context) {
        if self.is_empty() {
            return;
        }
        let entries = OperationEntry::all_below(document, document.root());
        let results = entries.filter(|entry| entry.status() != Some(ExecStatus::Pending as i32));
        let keys: Vec<&str> = results.filter_map(OperationEntry::transition_key).collect();
        self.remove(|entry| keys.contains(&entry.key.as_str()), context);
    }

    /// Ends a successful operation without a new plan, if the transition has an action that `is_queued` behind another one, by node
    /// and resource. An abort could not end the transition before that, and would only keep unrelated actions from starting.
    /// Returns whether it did.
    pub(crate) fn end_quietly(
        &mut self,
        result: &HistoryEntry,
        is_queued: impl Fn(&str, &str) -> bool,
        context: &mut Context,
    ) -> bool {
        if result.status != ExecStatus::Done || result.has_failed() {
            return false;
        }

        let key = result.key.to_string();
        let is_blocked = self.0.iter().any(|entry| entry.key != key && is_queued(&entry.node, &entry.resource));
        let has_ended = is_blocked && self.0.extract_if(.., |entry| entry.key == key).count() > 0;
        self.set_timer(context);
        has_ended
    }

    /// Forgets the operations on a node. If it is lost, the scheduler has it fenced.
    pub(crate) fn forget_node(&mut self, node: &str, context: &mut Context) {
        self.remove(|entry| entry.node == node, context);
    }

    /// Has the members join again whose results are overdue. They then report anew, or count as lost.
    pub(crate) fn handle_deadline(&mut self, context: &mut Context) {
        let now = context.now.monotonic;
        for Entry { member, node, resource, .. } in self.0.iter().filter(|entry| entry.deadline <= now) {
            let text = format!("Node {member} did not send the result for {resource} on {node} in time");
            context.log(Level::Error, "action_timer_callback", text);
            context.peers.find_mut(member).into_iter().for_each(|peer| peer.set_progress(Progress::None));
        }
        if !context.is_voting {
            context.decide(JoinDecision::SendOffers);
        }
        self.remove(|entry| entry.deadline <= now, context);
    }

    /// Removes the operations that match `is_meant`.
    fn remove(&mut self, is_meant: impl Fn(&Entry) -> bool, context: &mut Context) {
        if self.0.extract_if(.., |entry| is_meant(entry)).count() > 0 {
            self.plan_again(context);
        }
    }

    /// Aborts the transition after a change.
    fn plan_again(&self, context: &mut Context) {
        self.set_timer(context);
        context.abort_transition("Change of the operations in flight");
    }

    /// Sets the timer for the first deadline.
    fn set_timer(&self, context: &mut Context) {
        match self.0.iter().map(|entry| entry.deadline).min() {
            Some(deadline) => context.start_timer(Timer::InFlight, deadline.saturating_sub(context.now.monotonic)),
            None => context.stop_timer(Timer::InFlight),
        }
    }
}
