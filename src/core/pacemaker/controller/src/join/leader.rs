//! The DC's side of a join.

use super::{
    common::{can_join, own_states},
    messages::{Answer, CibVersion, Confirmation, JoinRequest, Offer, Reported, Round, Verdict},
    replaced::{are_nodes_replaced, declared_down, is_replaced_by_user},
};
use crate::{
    cib::{AS_DC, Call, Fields, modify},
    context::Context,
    decision::{Decision, JoinDecision, Next},
    evidence::Evidence,
    executor::Executor,
    leadership::IS_NEW,
    membership::READY_TIMEOUT,
    node_entries::{expect_member, former_history_path, write_nodes, write_states},
    peers::{Expected, Health, Progress},
    remote::Remotes,
    state::State,
    stop,
    timers::Timer,
    transition::Run,
};
use core_cib_model::{status::names::STATUS, values::NodeName};
use core_messages::{
    attributes::{FEATURE_SET_ATTRIBUTE, UNFENCED_ATTRIBUTE},
    cib::{CallOptions, CibError, Command, Operation, changes_status},
    departure::Departure,
};
use core_types::Level;
use core_xml::Document;
use std::collections::BTreeMap;

/// Number of times that a DC asks for another node's CIB although its own CIB manager refuses that as older.
const REFUSALS_MAX: u8 = 3;

/// The CIB of a node that has asked to join.
#[derive(Clone, Debug)]
struct Candidate {
    version: CibVersion,
    /// Name of the node.
    node: NodeName,
}

/// The DC's last join round. [`crate::peers::Progress`] says how far each node has got in it.
#[derive(Clone, Debug, Default)]
pub(crate) struct DcJoin {
    number: i32,
    /// The newest CIB among those of the nodes.
    newest: Option<Candidate>,
    /// CIBs of newer versions of pacemaker, which this one cannot read.
    unreadable: Vec<Candidate>,
    /// Number of times that the local CIB manager has refused the CIB for a join as older than its own.
    refusals: u8,
    /// The nodes that former DCs are still fencing, by the name of the former DC.
    targets: BTreeMap<NodeName, Vec<NodeName>>,
}

impl DcJoin {
    /// Returns whether the local CIB manager has refused other nodes' CIBs too often to try again.
    pub(super) fn insists_on_own_cib(&self) -> bool {
        self.refusals >= REFUSALS_MAX
    }

    /// Returns what the messages of this round say.
    fn round(&self, context: &Context) -> Round {
        Round { number: self.number, is_dc_leaving: context.is_stopping }
    }

    /// Starts a new join round, as the DC: resets the progress of all nodes and sends offers.
    pub(crate) fn start_round(&mut self, context: &mut Context) {
        self.number = self.number.wrapping_add(1).max(1);
        self.newest = None;
        self.unreadable.clear();
        self.targets.clear();
        context.peers.iter_mut().for_each(|peer| peer.set_progress(Progress::None));
        self.send_join_offers(context);
    }

    /// Sends join offers to the active nodes that have none, and to this node, and enters `S_INTEGRATION`. Without such
    /// nodes, only checks whether the join can continue.
    pub(crate) fn send_join_offers(&mut self, context: &mut Context) {
        let names = context.peers.names(|peer| peer.is_active() && peer.progress() == Progress::None);
        if names.is_empty() {
            context.decide(JoinDecision::Continue);
            return;
        }
        if context.state != State::Integrating {
            context.decide(Decision::EnterState { state: State::Integrating, input: "I_NODE_JOIN" });
            context.abort_transition("Node join");
        }
        // this node's CIB takes part in each comparison
        let own = context.own.name.clone();
        self.send_join_offer(&own, context);
        for name in names.iter().filter(|name| **name != own) {
            self.send_join_offer(name, context);
        }
    }

    /// Sends an offer to a known node and marks it as welcomed. It must answer within `join-integration-timeout`, and after a
    /// crash within [`READY_TIMEOUT`].
    fn send_join_offer(&mut self, name: &str, context: &mut Context) {
        let Some(peer) = context.peers.find_mut(name) else { return };
        peer.set_progress(Progress::Welcomed);
        let id = peer.id();
        if peer.health() == Health::Crashed && !context.timers.is_running(Timer::Ready(id)) {
            context.start_timer(Timer::Ready(id), READY_TIMEOUT);
        }
        context.start_timer(Timer::Offer(id), context.options.integration_timeout);
        let message = Offer::message(self.round(context), name, context.settings.release);
        context.log(Level::Info, "join_make_offer", format!("Sending join-{} offer to {name}", self.number));
        context.send(message);
    }

    /// Handles a node's answer to an offer, as the DC. Marks the node as integrated and remembers the newest CIB, or
    /// rejects an incompatible node.
    pub(crate) fn handle_join_request(&mut self, request: JoinRequest, context: &mut Context) {
        const FUNCTION: &str = "do_dc_join_filter_offer";
        let JoinRequest { sender, number, feature_set, cib, targets } = request;
        if number != self.number {
            context.decide(JoinDecision::Continue);
            return;
        }

        let is_own = context.is_local_node(&sender);
        let own = context.feature_set();
        let Some(peer) = context.peers.find_mut(&sender).filter(|peer| peer.progress() == Progress::Welcomed) else {
            context.log(Level::Info, FUNCTION, format!("Ignoring join-{number} request from {sender}"));
            return;
        };
        match cib {
            Some(cib) if can_join(&own, &feature_set) => {
                peer.set_progress(Progress::Integrated);
                peer.set_expected(Expected::Member);
                let is_readable = cib.feature_set.is_none_or(|written_by| can_join(&written_by, &own));
                let is_better =
                    |best: &Candidate| cib.version > best.version || (cib.version == best.version && is_own);
                self.targets.insert(sender.as_str().into(), targets);
                let candidate = Candidate { version: cib.version, node: sender.into() };
                if !is_readable {
                    self.unreadable.push(candidate);
                } else if self.newest.as_ref().is_none_or(is_better) {
                    self.newest = Some(candidate);
                }
            }
            _ => {
                let reason = format!("feature set {feature_set} is incompatible with ours ({own})");
                self.reject_join(&sender, &reason, context);
            }
        }
        context.decide(JoinDecision::Continue);
    }

    /// Sends a node a negative answer to its join request, which makes its controller exit.
    fn reject_join(&mut self, name: &str, reason: &str, context: &mut Context) {
        if let Some(peer) = context.peers.find_mut(name) {
            peer.set_progress(Progress::None);
            peer.set_expected(Expected::Refused);
        }
        let text = format!("Rejecting join-{} request from node {name}: {reason}", self.number);
        context.log(Level::Error, "do_dc_join_filter_offer", text);
        let refusal = Answer::message(self.round(context), name, Verdict::Rejected, &Evidence::default());
        context.send(refusal);
    }

    /// Starts the next phase of the join, as the DC, if no answer of the current phase is missing.
    pub(crate) fn continue_join(&mut self, run: &Run, context: &mut Context) {
        let waits_for = |progress| context.peers.count(progress) > 0;
        // a running transition must end first, or its results could get lost
        let is_integrated = !waits_for(Progress::Welcomed) && run.is_over();
        let is_confirmed =
            !is_synchronizing(context) && !waits_for(Progress::Integrated) && !waits_for(Progress::Finalized);

        let state = context.state;
        match state {
            State::Integrating if is_integrated && !self.awaits_fencing(context) => self.finalize_join(context),
            State::Finalizing if is_confirmed => finish_join(context),
            _ => {}
        }
    }

    /// Returns whether a former DC is still fencing a node that would join. Its own transition would have held up the join, too.
    /// The former DC asks to join again when the fencing has ended or timed out.
    fn awaits_fencing(&self, context: &mut Context) -> bool {
        let is_joining =
            |name: &str| context.peers.find(name).is_some_and(|peer| peer.progress() == Progress::Integrated);
        let mut targets = self.targets.iter().filter(|(former, _)| is_joining(former)).flat_map(|(_, targets)| targets);

        let target = targets.find(|target| is_joining(target));
        target.is_some_and(|target| context.depart(Departure::OperationsAreAwaited, format!("fencing of {target}")))
    }

    /// Has the node with the newest CIB send it to all.
    fn finalize_join(&mut self, context: &mut Context) {
        let Some(Candidate { version, node: newest }) = self.newest.clone() else {
            context.decide(Decision::CallElection { input: "I_ELECTION" });
            return;
        };
        if !context.peers.is_active(&newest) {
            context.decide(JoinDecision::Start { input: "I_ELECTION_DC" });
            return;
        }
        // a node that led alone with a newer pacemaker must not stop the whole cluster
        for other in std::mem::take(&mut self.unreadable) {
            if other.version > version {
                self.reject_join(
                    &other.node,
                    "it has the newest CIB, which only a later version of pacemaker can read",
                    context,
                );
            }
        }
        context.decide(Decision::EnterState { state: State::Finalizing, input: "I_INTEGRATED" });
        context.start_timer(Timer::Finalization, context.options.finalization_timeout);

        let count = context.peers.count(Progress::Integrated);
        let nodes = format!("{count} node{}", if count == 1 { "" } else { "s" });
        let level = if newest == context.own.name { Level::Info } else { Level::Notice };
        let text = format!("Finalizing join-{} for {nodes} (sync'ing CIB from {newest})", self.number);
        context.log(level, "do_dc_join_finalize", text);

        let command = Command {
            operation: Operation::SyncToAll.name().to_owned(),
            host: Some(newest.to_string()),
            options: CallOptions::QUORUM_OVERRIDE,
            ..Command::default()
        };
        // the node of an earlier attempt may never answer
        context.decide(Decision::AbandonSynchronization);
        context.call_cib(Call::Synchronize(newest), command);
    }

    /// Starts a new join round if `lost` is the node whose CIB is being sent to all nodes.
    pub(crate) fn restart_join_if_source_lost(&mut self, lost: &str, context: &mut Context) {
        if context.calls.has(|call| matches!(call, Call::Synchronize(from) if from == lost)) {
            self.handle_synchronized(lost, Err(0), context);
        }
    }

    /// Accepts the integrated nodes after the CIB of `from` was sent to all, as the DC. Starts a new join round after
    /// an error.
    pub(crate) fn handle_synchronized(&mut self, from: &str, result: Result<(), i32>, context: &mut Context) {
        if !context.leads || context.state != State::Finalizing {
            return;
        }
        if let Err(rc) = result {
            let text = format!("Could not sync CIB from {from} in join-{} | rc={rc}", self.number);
            context.log(Level::Warning, "finalize_sync_callback", text);
            self.refusals = self.refusals.saturating_add(u8::from(rc == CibError::OldData.rc()));
            context.decide(JoinDecision::Start { input: "I_ELECTION_DC" });
            return;
        }
        write_nodes(context);
        for name in context.peers.advance(Progress::Integrated, Progress::Finalized) {
            let message = Answer::message(self.round(context), &name, Verdict::Accepted, context.evidence);
            context.send(message.with_appendix(context.remote_nodes.list_hosts(context.settings.release)));
        }
    }

    /// Replaces the histories of a node and its remote nodes with those in its join confirmation, as the DC. Ignores
    /// confirmations that are out of sequence.
    pub(crate) fn handle_confirmation(
        &self,
        confirmation: Confirmation,
        executor: &Executor,
        remotes: &Remotes,
        context: &mut Context,
    ) {
        let Confirmation { sender, number, is_restarted, history, reports, evidence } = confirmation;
        let peer = context.peers.find_mut(&sender).filter(|peer| peer.progress() == Progress::Finalized);
        let (Some(peer), Some(Reported { status, is_empty })) = (peer.filter(|_| number == self.number), history)
        else {
            let text = format!("Ignoring out-of-sequence join-{number} confirmation from {sender}");
            context.log(Level::Info, "do_dc_join_ack", text);
            return;
        };
        peer.confirm(is_restarted);
        let is_leaving = peer.is_leaving();
        context.evidence.merge(evidence);

        // Without fencing, a reboot takes its place. Doubts about the former boot would cut the next transitions short, and the
        // scheduler would then forget the restarts that it had planned for dependent resources.
        if !context.options.has_fencing && reports.iter().any(|report| report.has_just_booted) {
            context.evidence.record_fencing(&sender.as_str().into());
        }

        // the next plan needs the node's attributes
        context.decide(Decision::AwaitAttribute {
            node: sender.clone(),
            name: FEATURE_SET_ATTRIBUTE.to_owned(),
            value: None,
        });

        let mut old = vec![former_history_path(&sender, context)];
        let attribute = |name: &str| context.attribute_path(&sender, name);
        // the CIB may still have the request of an earlier controller. One that wants to stop asks again after its join
        old.extend((!is_leaving).then(|| attribute(stop::ATTRIBUTE)));
        // a node may reboot so fast that corosync never reports its loss
        old.extend((is_empty && is_restarted == Some(false)).then(|| attribute(UNFENCED_ATTRIBUTE)));
        context.delete_from_cib(format!("the former history of {sender}"), old.join("|"), AS_DC);

        // operations may have ended since this node confirmed its join
        let is_own = context.is_local_node(&sender);
        let (status, reports) = if is_own { own_states(executor, remotes, context) } else { (status, reports) };
        // the reference's controller reports nothing
        context.decide(Decision::ForgetInFlight(sender.as_str().into()));
        context.decide(Decision::ReplaceInFlight { member: sender.clone(), reports });

        for remote in status.elements(status.root()).skip(1).filter_map(|state| status.id(state)) {
            let old = former_history_path(remote, context);
            context.delete_from_cib(format!("the former history of {remote}"), old, AS_DC);
        }
        context.call_cib(Call::Join(sender), modify(STATUS, status, AS_DC | CallOptions::CAN_CREATE));
        context.decide(JoinDecision::Continue);
    }

    /// Handles a node's new result in the CIB. If the history from its confirmation is not there yet, that older history will
    /// replace the result. The node then has to join again.
    pub(crate) fn repeat_outdated_join(&mut self, id: u32, context: &mut Context) {
        if id == context.own.node || context.is_voting {
            return;
        }
        let Some(peer) = context.peers.get_mut(id) else { return };
        let is_storing = |call: &Call| matches!(call, Call::Join(host) if peer.is_named(host));
        if peer.progress() == Progress::Finalized
            || (peer.progress() == Progress::Confirmed && context.calls.has(is_storing))
        {
            peer.set_progress(Progress::None);
            self.send_join_offers(context);
        }
    }
}

/// Has nodes join again and restore their states, as the DC, if a notification says that the CIB may have lost some.
/// A node that is joining starts over: its CIB may have taken a replacement that the newer ones of the others have refused.
pub(crate) fn handle_replaced(notification: &Document, context: &mut Context) {
    // any node may be the DC of the next join
    if is_replaced_by_user(notification) && changes_status(notification) {
        for id in declared_down(notification) {
            expect_member(id, context);
        }
    }
    if context.leads && context.state != State::Stopping && are_nodes_replaced(notification, context.settings.release) {
        handle_replaced_status(context);
    } else if context.state == State::Pending && !context.has_joined && is_replaced_by_user(notification) {
        context.decide(Decision::LookForLeader { input: "I_PENDING" });
    }
}

/// Handles a node that looks for a DC, as the DC: sends it a new offer. Its actions go on, unless its controller is a
/// new one: the group may not have shown that. Does nothing during an election, because the winner sends offers to all nodes.
pub(crate) fn handle_announcement(from: &str, message: &Document, context: &mut Context) {
    if context.is_voting {
        return;
    }
    if let Some(peer) = context.peers.find(from).filter(|_| message.attribute(message.root(), IS_NEW).is_some()) {
        context.decide(Decision::FailActions { node: peer.id().to_string(), reason: "its controller was restarted" });
    }
    if let Some(peer) = context.peers.find_mut(from) {
        peer.set_progress(Progress::None);
    }
    context.decide(JoinDecision::SendOffers);
}

/// Continues the join without a node that has not answered its offer. It stays pending, and resources may run there.
pub(crate) fn time_out_offer(id: u32, context: &mut Context) {
    let Some(peer) = context.peers.get_mut(id).filter(|peer| peer.progress() == Progress::Welcomed) else { return };
    peer.set_progress(Progress::None);
    let text = format!("Nodes did not respond to the join offer: {}", peer.name());
    context.log(Level::Warning, "crm_timer_popped", text);
    expect_member(id, context);
    context.decide(JoinDecision::Continue);
}

/// Returns whether the request to send the newest CIB to all nodes is still unanswered.
fn is_synchronizing(context: &Context) -> bool {
    context.calls.has(|call| matches!(call, Call::Synchronize(_)))
}

/// Starts an election if the history of a node that joins could not be stored. `failed` is the error number.
pub(crate) fn handle_stored_history(host: &str, failed: Option<i32>, context: &mut Context) {
    if let Some(rc) = failed {
        let text = format!("Could not store the history of {host} | rc={rc}");
        context.log(Level::Error, "join_update_complete_callback", text);
        context.decide(Decision::CallElection { input: "I_ELECTION" });
    }
}

/// Handles a replacement of the CIB's nodes or status, as the DC. Histories that nodes have sent before are lost with it,
/// whoever has caused it. Those nodes have to join again.
fn handle_replaced_status(context: &mut Context) {
    let state = context.state;
    match state {
        // its winner has all nodes join
        State::Electing => {}
        // this may be the join's own synchronization, and all histories follow it
        State::Finalizing if is_synchronizing(context) && context.peers.count(Progress::Confirmed) == 0 => {}
        State::Integrating | State::Finalizing => context.decide(JoinDecision::Start { input: "I_ELECTION_DC" }),
        // The join would wait for the transition anyway, and upstream's members would refuse its last notifications meanwhile.
        State::Running => {
            write_nodes(context);
            context.decide(Decision::Abort { next: Next::Election, reason: "CIB replacement" });
        }
        _ => {
            write_nodes(context);
            context.decide(Decision::CallElection { input: "I_ELECTION" });
        }
    }
}

/// Ends the join, as the DC: writes the nodes to the CIB.
fn finish_join(context: &mut Context) {
    let joined = context.peers.count(Progress::Confirmed);
    let active = context.peers.active_count();
    if joined < active {
        let text = format!("Only {joined} of {active} active cluster nodes fully joined");
        context.log(Level::Warning, "check_join_counts", text);
    }
    write_nodes(context);
    let silent = context.peers.ids(|peer| peer.is_online() && peer.is_unaccounted());
    write_states(&silent, Fields::all(), "populate_cib_nodes", context);
    context.decide(JoinDecision::Finish);
}
