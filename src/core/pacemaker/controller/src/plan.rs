//! Requests transitions from the scheduler.
//!
//! At most one query for the CIB is under way, and changes of node attributes cannot keep the DC from acting. Upstream queries the
//! CIB again after each change, and acts only once the attributes have been quiet for as long as a plan takes.

use crate::{
    attributes::Awaited,
    cause::AttributeChange,
    cib::{Call, Calls, query},
    context::Context,
    decision::Decision,
    fencing::Fencing,
    graph::Graph,
    history::{Histories, HistoryEntry},
    in_flight::InFlight,
    interface::Action,
    node_entries::correct_nodes,
    quorum::Quorum,
    retirement::{deleted_nodes, retire_removed},
    state::State,
    stop,
    term::Term,
    timers::Timer,
    transition::Run,
};
use core_cib_model::values::NodeName;
use core_messages::{cib::CallOptions, exit, scheduler};
use core_status::{Doubt, ReadAttributes, mark_awaited_nodes, set_cluster_option, without_instance};
use core_types::{Level, Now};
use core_xml::Document;
use std::time::Duration;

/// Time in which the scheduler must answer.
const SCHEDULER_TIMEOUT: Duration = Duration::from_secs(120);

/// Time for which the scheduler may be lost again and again, before another node becomes the DC.
const SCHEDULER_LOSS_TIMEOUT: Duration = Duration::from_secs(10);
/// Maximum number of corrections of the CIB's nodes for one transition. If they do not last, the cluster must still go on.
const CORRECTIONS_MAX: u8 = 3;
/// Time for which changed attributes may make the DC discard one plan after the other.
const DISCARD_TIME: Duration = Duration::from_secs(1);

/// A graph that the DC is to run.
#[derive(Debug)]
pub(crate) struct Accepted {
    pub(crate) term: u32,
    /// An attribute that has changed since the scheduler was asked. It takes effect when the first actions have started, as if it had
    /// been written that much later.
    pub(crate) deferred: Option<AttributeChange>,
}

/// The progress of a request for a new transition.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
enum Step {
    /// None is wanted.
    #[default]
    None,
    /// The changes up to the request with this number must be in the CIB first.
    Waiting(u32),
    /// The request with this number reads the CIB.
    Reading(u32),
    /// The nodes in the CIB were wrong. It is read again, at once or after the join that the correction has begun.
    Corrected,
    /// The CIB lacked attributes that are on their way.
    Held,
    /// The scheduler was asked. Its answer has this reference. See [`Accepted`] for `deferred`.
    Asked { reference: String, deferred: Option<AttributeChange> },
}

/// The DC's request for a new transition.
#[derive(Clone, Debug, Default)]
pub(crate) struct Plan {
    step: Step,
    /// Number of corrections of the CIB since the scheduler was last asked.
    corrections: u8,
    /// When the scheduler was first lost since its last answer.
    lost_since: Option<Duration>,
    awaited: Awaited,
    /// The attributes that matter in the scheduler's last input.
    read: ReadAttributes,
    /// When one of them first outdated a plan, if no plan has been current since.
    outdated_since: Option<Duration>,
    term: Term,
}

impl Plan {
    /// Drops the request. A later answer of the CIB manager or the scheduler is ignored.
    pub(crate) fn cancel(&mut self) {
        self.step = Step::None;
    }

    /// Drops the request and what this DC knows about earlier ones.
    pub(crate) fn resign(&mut self) {
        self.cancel();
        self.outdated_since = None;
    }

    /// Has the next plan see a change that the CIB manager has just reported, while no transition runs.
    pub(crate) fn handle_cib_change(&self, context: &mut Context) {
        // Notifications and answers arrive in order, so the answer to an open query has the change.
        let will_see_it = matches!(self.step, Step::Waiting(_) | Step::Reading(_));
        if !will_see_it || !context.options.delay.is_zero() {
            plan_after_delay(context);
        }
    }

    /// Passes a changed attribute on to the transition, or defers it until the scheduler has answered.
    pub(crate) fn handle_attribute(&mut self, change: AttributeChange, run: &mut Run, context: &mut Context) {
        let is_read = self.read.contains(&change.name);
        let now = context.now.monotonic;
        match &mut self.step {
            Step::Asked { deferred, .. } if !is_read => {
                deferred.get_or_insert(change);
            }
            Step::Asked { deferred, .. } => {
                let since = *self.outdated_since.get_or_insert(now);
                if now < since + DISCARD_TIME {
                    run.handle_attribute(&change, is_read, context);
                } else {
                    *deferred = Some(change);
                }
            }
            _ => run.handle_attribute(&change, is_read, context),
        }
    }

    /// Starts a request, and drops an earlier one. It first waits for the changes among the open `calls`.
    pub(crate) fn request(&mut self, calls: &Calls) {
        self.step = Step::Waiting(calls.last());
    }

    /// Returns whether the CIB must be read again, because its nodes were corrected.
    pub(crate) fn is_corrected(&self) -> bool {
        self.step == Step::Corrected
    }

    /// Makes the next request wait until the CIB has a node's attribute. `None` stands for any value.
    pub(crate) fn await_attribute(&mut self, node: &str, name: String, value: Option<String>, now: Now) {
        self.awaited.add(node, name, value, now.monotonic);
    }

    /// Plans without the attributes that have not arrived.
    pub(crate) fn stop_awaiting_attributes(&mut self, context: &mut Context) {
        self.awaited = Awaited::default();
        if self.step == Step::Held {
            context.log(Level::Notice, "do_pe_invoke", "Calling the scheduler although node attributes are missing");
            context.decide(Decision::RequestPlan { input: "I_PE_CALC" });
        }
    }

    /// Queries the CIB for the scheduler, once the earlier changes and queries are done and no node is expected to join.
    pub(crate) fn continue_plan(&mut self, context: &mut Context) {
        let Step::Waiting(until) = self.step else { return };
        let is_cib_ready = context.calls.are_changes_done(until) && !context.calls.has(|call| *call == Call::Plan);
        if context.state == State::Planning && is_cib_ready && !awaits_nodes(context) {
            self.step = Step::Reading(context.calls.next());
            context.call_cib(Call::Plan, query(None, CallOptions::empty()));
        }
    }

    /// Returns the queried CIB if the scheduler can use it. Returns `None` if its nodes had to be corrected, if attributes
    /// are missing, or for the answer to an outdated query. Exits if the query failed.
    pub(crate) fn check_input(
        &mut self,
        number: u32,
        result: Result<Option<Document>, i32>,
        context: &mut Context,
    ) -> Option<Document> {
        if self.step != Step::Reading(number) {
            return None;
        }
        let cib = match result {
            Ok(Some(cib)) => cib,
            result => {
                let text = format!("Could not retrieve the Cluster Information Base: {:?}", result.err());
                context.log(Level::Error, "do_pe_invoke_callback", text);
                context.decide(Decision::Exit(exit::ERROR));
                return None;
            }
        };
        context.remote_nodes.update_from_cib(&cib);
        if self.corrections < CORRECTIONS_MAX && correct_nodes(&cib, context) {
            self.corrections += 1;
            self.step = Step::Corrected;
            return None;
        }
        if self.awaited.lacks_attributes(&cib, context) {
            self.step = Step::Held;
            return None;
        }
        Some(cib)
    }

    /// Sends the scheduler the CIB that the query with this number has read, with the doubts about its histories, and the current
    /// DC, quorum and watchdog.
    pub(crate) fn ask_scheduler(
        &mut self,
        number: u32,
        mut cib: Document,
        quorum: &Quorum,
        in_flight: &InFlight,
        fencing: &Fencing,
        context: &mut Context,
    ) {
        self.corrections = 0;
        self.read = ReadAttributes::of(&cib);

        let doubts = find_doubts(&cib, in_flight, fencing, context);
        Doubt::write_all(&doubts, &mut cib);
        mark_awaited_nodes(&mut cib, |node| context.remote_nodes.is_awaited(node, context.now.monotonic));

        let root = cib.root();
        cib.set_attribute(root, "dc-uuid", &context.own.node.to_string());
        cib.set_attribute(root, "have-quorum", if quorum.has_quorum() { "1" } else { "0" });
        if quorum.had_quorum() && !quorum.has_quorum() {
            cib.set_attribute(root, "no-quorum-panic", "1");
        }
        set_cluster_option(&mut cib, "have-watchdog", if context.settings.has_watchdog { "true" } else { "false" });

        let reference = scheduler::reference(context.now.epoch, number);
        context.start_timer(Timer::Scheduler, SCHEDULER_TIMEOUT);
        self.step = Step::Asked { reference: reference.clone(), deferred: None };
        context.add_action(Action::Plan(reference, cib));
    }

    /// Accepts the scheduler's graph. Returns `None` if `reference` is that of an outdated request.
    pub(crate) fn accept_graph(&mut self, reference: &str, graph: &Graph, context: &mut Context) -> Option<Accepted> {
        self.lost_since = None;
        let deferred = match &mut self.step {
            Step::Asked { reference: awaited, deferred } if awaited == reference => deferred.take(),
            _ => {
                context.log(Level::Info, "handle_reply", format!("pe_calc calculation {reference} is obsolete"));
                return None;
            }
        };

        self.step = Step::None;
        context.stop_timer(Timer::Scheduler);
        if deferred.as_ref().is_none_or(|change| !self.read.contains(&change.name)) {
            self.outdated_since = None;
        }

        let term =
            self.term.begin_transition(graph.number, context.evidence.highest_foreign_term(&context.settings.id));
        Some(Accepted { term, deferred })
    }

    /// Repeats the request for a transition if the lost scheduler had not answered it. If that goes on, another node
    /// becomes the DC.
    pub(crate) fn handle_scheduler_lost(&mut self, context: &mut Context) {
        if matches!(self.step, Step::Asked { .. }) {
            if self.lost_since.is_none() {
                context.log(Level::Critical, "handle_disconnect", "Connection to the scheduler failed");
            }
            context.decide(Decision::RequestPlan { input: "I_PE_CALC" });
            if context.now.monotonic >= *self.lost_since.get_or_insert(context.now.monotonic) + SCHEDULER_LOSS_TIMEOUT {
                context.decide(Decision::StepDown { daemon: "the scheduler" });
            }
        } else {
            let text = "Connection to the scheduler failed, connecting again for the next transition";
            context.log(Level::Warning, "handle_disconnect", text);
        }
    }
}

/// Returns where the histories in a CIB may be out of date. The operations under way come first.
fn find_doubts(cib: &Document, in_flight: &InFlight, fencing: &Fencing, context: &mut Context) -> Vec<Doubt> {
    // The scheduler skips the history of a deleted remote node unless it gets a doubt. That history can also have any age.
    let deleted = deleted_nodes(cib);
    let histories = Histories::of_nodes(cib, |node| !deleted.contains(node));
    context.evidence.record_histories(&histories);

    let may_be_busy =
        |node: &NodeName| context.peers.find(node).is_some_and(|peer| peer.is_active() && peer.is_upstream());
    let mut unshown = context.evidence.doubts(&histories, may_be_busy);

    // A result in the history is from the node's join, and so is later than its fencing.
    let has_no_result = |doubt: &Doubt| {
        let names = [&doubt.resource, without_instance(&doubt.resource)];
        names.iter().all(|name| histories.get(&doubt.node.as_str().into(), name).iter().all(HistoryEntry::is_pending))
    };
    unshown.extend(fencing.survivors(context).into_iter().filter(has_no_result));
    retire_removed(&mut unshown, cib, &deleted, context);

    // An operation that has outlived a fencing must not get the disks back either, and only a survivor holds the unfencing.
    let mut doubts = in_flight.doubts(context.evidence);
    doubts.extend(unshown.into_iter().filter(|doubt| doubt.was_fenced || !in_flight.has(&doubt.node, &doubt.resource)));
    doubts
}

/// Returns whether a node may still be starting, a crashed controller may still return, or the other side of a split has its head
/// start. The scheduler would fence that node, so it is not called until then. In the reference, the sleeps during a join give a starting node one to four seconds.
fn awaits_nodes(context: &Context) -> bool {
    let may_start = context.timers.is_running(Timer::Startup)
        && context.peers.iter().any(|peer| peer.is_configured() && !peer.was_seen());
    let is_wait = |timer| matches!(timer, Timer::Return(_) | Timer::Pause(_) | Timer::HeadStart);
    may_start || context.timers.running().any(is_wait)
}

/// Requests a new transition after `transition-delay`.
pub(crate) fn plan_after_delay(context: &mut Context) {
    if context.options.delay.is_zero() {
        context.decide(Decision::RequestPlan { input: "I_PE_CALC" });
    } else {
        context.decide(Decision::EnterState { state: State::Idle, input: "I_TE_SUCCESS" });
        context.start_timer(Timer::Delay, context.options.delay);
    }
}

/// Starts the timer of an idle DC. `recheck_by` is the time that the scheduler has named, in seconds since 1970. A
/// controller that is to stop wakes up to repeat its request.
pub(crate) fn schedule_recheck(recheck_by: Option<i64>, context: &mut Context) {
    if context.is_stopping {
        context.start_timer(Timer::Recheck, stop::REPEAT_INTERVAL);
        return;
    }

    // An interval of 0 also turns off the times that the scheduler names.
    let Some(interval) = context.options.recheck_interval else { return };
    let until = recheck_by.map(|at| u64::try_from(at - context.now.epoch).unwrap_or(0));
    let until = until.map(|seconds| Duration::from_secs(seconds).max(Duration::from_millis(500)));
    context.start_timer(Timer::Recheck, interval.min(until.unwrap_or(interval)));
}
