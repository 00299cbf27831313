//! The operations under way that the DC's transition has not ordered: those of a former DC, or of a controller that was lost.
//!
//! A history has only what has happened, so the scheduler does not know about them. Members report them when they join, and when
//! they learn of them from an executor. Until the result is there, the transition holds back what depends on them ([`Holds`]).
//! The members see to it that each operation has a result in time.
//!
//! The reference reports nothing. The DC then repeats the action, which the executor runs after the first one.

mod holds;

pub(crate) use holds::Holds;

use crate::{
    Context, JoinDecision,
    cib::{append, descendants},
    message::Message,
    peers::Progress,
    timers::Timer,
};
use core_agents::ExecStatus;
use core_messages::controller::{TRANSITION_KEY, task};
use core_types::Level;
use core_values::NodeName;
use core_xml::Document;
use std::time::Duration;

/// The element with the operations on one node. The reference ignores it.
const LIST: &str = "operations_in_flight";
/// Attribute of an operation with the milliseconds until it has a result at the latest.
const TIME_LEFT: &str = "time_left";
/// Time for a result to get from its node to the DC.
const GRACE: Duration = Duration::from_secs(10);

/// An operation under way.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Running {
    pub(crate) resource: String,
    /// The transition key with which its result comes.
    pub(crate) key: String,
    /// Time until it has a result at the latest.
    pub(crate) time_left: Duration,
}

/// All operations under way on a member, or on one of its remote nodes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Report {
    pub(crate) node: NodeName,
    pub(crate) operations: Vec<Running>,
}

impl Report {
    /// Reads the reports in a message.
    pub(crate) fn read_all(message: &Document) -> Vec<Report> {
        let read = |element| {
            Some(Running {
                resource: message.id(element)?.to_owned(),
                key: message.attribute(element, TRANSITION_KEY)?.to_owned(),
                time_left: Duration::from_millis(message.attribute(element, TIME_LEFT)?.parse::<u32>().ok()?.into()),
            })
        };
        let lists = descendants(message, message.root(), LIST);
        lists
            .filter_map(|list| {
                let operations = message.elements(list).filter_map(read).collect();
                Some(Report { node: message.id(list)?.into(), operations })
            })
            .collect()
    }

    /// Appends the report to the root of a document with a message's data.
    pub(crate) fn append_to(&self, data: &mut Document) {
        let list = append(data, data.root(), LIST, &[("id", &self.node)]);
        for Running { resource, key, time_left } in &self.operations {
            let time_left = u32::try_from(time_left.as_millis()).unwrap_or(u32::MAX).to_string();
            append(data, list, "operation", &[("id", resource), (TRANSITION_KEY, key), (TIME_LEFT, &time_left)]);
        }
    }

    /// Creates the message that brings the report to the DC outside of a join.
    pub(crate) fn message(&self) -> Message {
        let mut data = Document::new(LIST);
        self.append_to(&mut data);
        Message::to_all(task::NOOP).with_elements(data)
    }
}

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

    /// Replaces what is known about the nodes in a member's reports, as the DC.
    pub(crate) fn handle_reports(&mut self, member: &str, reports: Vec<Report>, context: &mut Context) {
        if !context.leads {
            return;
        }
        for Report { node, operations } in reports {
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
        let has_ended = |entry: &_| document.integer(*entry, "op-status") != Some(ExecStatus::Pending as i32);
        let results = descendants(document, document.root(), "lrm_rsc_op").filter(has_ended);
        let keys: Vec<&str> = results.filter_map(|entry| document.attribute(entry, TRANSITION_KEY)).collect();
        self.remove(|entry| keys.contains(&entry.key.as_str()), context);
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

    /// Aborts the transition after a change, and sets the timer for the first deadline.
    fn plan_again(&self, context: &mut Context) {
        match self.0.iter().map(|entry| entry.deadline).min() {
            Some(deadline) => context.start_timer(Timer::InFlight, deadline.saturating_sub(context.now.monotonic)),
            None => context.stop_timer(Timer::InFlight),
        }
        context.abort_transition("Change of the operations in flight");
    }
}
