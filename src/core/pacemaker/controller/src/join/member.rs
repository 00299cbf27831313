//! A member's side of a join. The DC's own node takes part in the same way.

use super::{
    common::{can_join, own_states},
    leader::DcJoin,
    messages::{Answer, Confirmation, JoinRequest, Offer, Verdict},
};
use crate::{
    cib::{AS_DC, Call, NODE_ENTRIES, append, descendants, modify, query},
    context::Context,
    decision::{Decision, FencingDecision, JoinDecision},
    executor::Executor,
    leadership::{Dc, Leadership},
    peers::Leaving,
    remote::Remotes,
    start_state::{STANDBY, standby_for},
    state::State,
    stop,
    timers::Timer,
};
use core_cib_model::{status::names::NODE_STATES, values::NodeName};
use core_messages::{attributes::FEATURE_SET_ATTRIBUTE, cib::CallOptions, departure::Departure, exit};
use core_types::Level;
use core_xml::{Document, Element};

/// This node's progress in joining a DC.
#[derive(Clone, Debug, Default)]
pub(crate) struct MemberJoin {
    /// Whether this node has joined before.
    has_joined: bool,
    /// Number of the join that this node confirms when its start state is in the CIB.
    unconfirmed: Option<i32>,
    /// Whether this node's last request has named the targets of a fencing, and has no answer yet.
    has_named_targets: bool,
}

impl MemberJoin {
    /// Returns whether this node has joined since this controller started.
    pub(crate) fn has_joined(&self) -> bool {
        self.has_joined
    }

    /// Forgets a join that this node has not confirmed yet. Another one has begun, or its DC is gone.
    pub(crate) fn withdraw_confirmation(&mut self) {
        self.unconfirmed = None;
    }

    /// Accepts the sender of a join offer as the DC, and queries the local CIB's version for the answer. Exits if the
    /// feature sets are incompatible. Looks for the DC again if another one is known.
    pub(crate) fn handle_offer(&mut self, offer: Offer, leadership: &mut Leadership, context: &mut Context) {
        let Offer { dc, feature_set, number, dc_leaving } = offer;
        let own = context.feature_set();
        if !can_join(&feature_set, &own) {
            let text = format!("Local feature set ({own}) is incompatible with DC's ({feature_set})");
            context.log(Level::Error, "verify_feature_set", text);
            context.decide(Decision::Exit(exit::FATAL));
            return;
        }
        // an open vote decides who leads, and its winner offers again
        if matches!(context.state, State::Starting | State::Stopping) || (context.is_voting && !context.leads) {
            return;
        }
        if !leadership.accept_leader(&dc, context) {
            context.decide(Decision::LookForLeader { input: "I_JOIN_OFFER" });
            return;
        }
        let becomes_pending = matches!(context.state, State::Member | State::Electing) && !context.leads;
        if becomes_pending {
            context.decide(Decision::EnterState { state: State::Pending, input: "I_JOIN_OFFER" });
        }
        if becomes_pending || context.state == State::Pending {
            context.start_timer(Timer::Leader, context.options.leader_timeout);
        }
        mark_leaving_dc(&dc, dc_leaving, context);
        self.withdraw_confirmation();
        if let Some(number) = number {
            context.call_cib(Call::Version(number), query(None, CallOptions::NO_CHILDREN));
        }
    }

    /// Answers the offer of the join `number` with the version of the local CIB. `result` has the attributes of the CIB's
    /// root. `targets` are still being fenced at this node's request. Exits if the query has failed.
    pub(crate) fn handle_version(
        &mut self,
        number: i32,
        result: Result<Option<Document>, i32>,
        targets: &[NodeName],
        dc_join: &DcJoin,
        leadership: &Leadership,
        context: &mut Context,
    ) {
        let Ok(Some(cib)) = result else {
            let text =
                format!("Could not retrieve version details for join-{number} | rc={}", result.err().unwrap_or(0));
            context.log(Level::Error, "join_query_callback", text);
            context.decide(Decision::Exit(exit::ERROR));
            return;
        };
        let Some(dc) = leadership.dc() else { return };
        let mut version = Document::new("generation_tuple");
        let node = version.root();
        for attribute in cib.attributes(cib.root()) {
            version.set_attribute(node, attribute.name(), attribute.value());
        }
        // the CIB manager may have started with this controller, and its status is then incomplete. So others' CIBs come first,
        // unless it does not take them
        if !self.has_joined && !dc_join.insists_on_own_cib() {
            version.set_attribute(node, "num_updates", "0");
        }
        self.has_named_targets = !targets.is_empty();
        context.send(JoinRequest::message(dc, number, version, targets, context.settings.release));
    }

    /// Gets a new offer after the end of a fencing, if the DC may still be waiting for that.
    pub(crate) fn repeat_request(&mut self, leadership: &Leadership, context: &mut Context) {
        if !std::mem::take(&mut self.has_named_targets) || leadership.dc().is_none() {
            return;
        }
        match context.state {
            State::Pending => context.decide(Decision::LookForLeader { input: "I_PENDING" }),
            State::Integrating => context.decide(JoinDecision::Start { input: "I_ELECTION_DC" }),
            _ => {}
        }
    }

    /// Handles the DC's answer to this node's join request. If accepted, sets the start state and confirms the join.
    /// If rejected, exits.
    pub(crate) fn handle_answer(&mut self, answer: Answer, leadership: &mut Leadership, context: &mut Context) {
        const FUNCTION: &str = "do_cl_join_finalize_respond";
        let Answer { dc, number, verdict, dc_leaving, evidence } = answer;
        if verdict == Verdict::Rejected {
            let text = format!("Shutting down because cluster join with leader {} failed", dc.name);
            context.log(Level::Error, FUNCTION, text);
            context.decide(Decision::Exit(exit::FATAL));
            return;
        }
        if !matches!(context.state, State::Pending | State::Member) && !context.leads {
            return;
        }
        if !leadership.accept_leader(&dc, context) {
            context.decide(Decision::LookForLeader { input: "I_JOIN_RESULT" });
            return;
        }
        mark_leaving_dc(&dc, dc_leaving, context);
        context.evidence.merge(evidence);

        self.has_named_targets = false;
        self.unconfirmed = Some(number);
        if context.calls.has(|call| matches!(call, Call::ReadStartState | Call::WriteStartState)) {
            return;
        }
        if self.has_joined || context.is_stopping || start_standby(context).is_none() {
            context.decide(JoinDecision::Confirm);
            return;
        }
        let id = context.own.node;
        let path =
            format!("{NODE_ENTRIES}[@id='{id}']|{NODE_STATES}[@id='{id}']//nvpair[@name='{FEATURE_SET_ATTRIBUTE}']");
        context.call_cib(Call::ReadStartState, query(Some(&path), CallOptions::XPATH));
    }

    /// Confirms the join that this node was accepted in, with the resource history.
    pub(crate) fn confirm_join(
        &mut self,
        leadership: &Leadership,
        executor: &Executor,
        remotes: &Remotes,
        context: &mut Context,
    ) {
        let (Some(number), Some(dc)) = (self.unconfirmed.take(), leadership.dc()) else { return };
        if !std::mem::replace(&mut self.has_joined, true) && !context.is_stopping {
            // The CIB may still have the request of an earlier controller, which the reference's DC would carry out.
            context.delete_from_cib(
                "a former request to stop",
                context.attribute_path(&context.own.name, stop::ATTRIBUTE),
                AS_DC,
            );
        }
        context.set_node_attribute(&context.own.name, FEATURE_SET_ATTRIBUTE, Some(&context.feature_set()));
        context.decide(Decision::RepeatLoadReport);
        let (status, reports) = own_states(executor, remotes, context);
        context.send(Confirmation::message(dc, number, context.settings, status, &reports, context.evidence));
        if !context.leads {
            context.decide(Decision::EnterState { state: State::Member, input: "I_NOT_DC" });
            context.decide(FencingDecision::ForgetFencedLeaders);
            context.decide(Decision::RepeatStopRequest);
        }
    }
}

/// Records whether the DC wants to stop.
fn mark_leaving_dc(dc: &Dc, leaving: Leaving, context: &mut Context) {
    if let Some(peer) = context.peers.find_mut(&dc.name) {
        peer.mark_leaving(leaving);
    }
}

/// Returns the value of `standby` that this node's `PCMK_node_start_state` demands, if any.
fn start_standby(context: &mut Context) -> Option<&'static str> {
    standby_for(&context.own.name, context.settings.start_state.as_deref()?, context)
}

/// Sets `standby` in the pairs that this node has for it, or else in a new one. The join is confirmed afterwards, so that
/// nothing starts here before. `found` has the node's entry in the CIB, and [`FEATURE_SET_ATTRIBUTE`] if the node
/// has joined since its start.
pub(crate) fn write_start_state(found: Option<&Document>, context: &mut Context) {
    let empty = Document::new("nodes");
    let found = found.unwrap_or(&empty);
    let named = |name: &'static str| {
        descendants(found, found.root(), "nvpair").filter(move |pair| found.attribute(*pair, "name") == Some(name))
    };
    // users may have changed the state before this controller's predecessor crashed
    let is_set = context.settings.is_restarted
        && named(FEATURE_SET_ATTRIBUTE).next().is_some()
        && context.depart(Departure::ControllersMayReturn, &context.own.name);
    let Some(standby) = start_standby(context).filter(|_| !is_set) else {
        context.decide(JoinDecision::Confirm);
        return;
    };
    let text = format!("Forcing node {} to join with standby={standby} per configured environment", context.own.name);
    context.log(Level::Notice, "set_join_state", text);
    let id = context.own.node.to_string();
    let with_set = |pair: Element| {
        let set = found.parent(pair).filter(|set| found.name(*set) == Some("instance_attributes"))?;
        Some((found.id(set)?.to_owned(), found.id(pair)?.to_owned()))
    };
    let mut pairs: Vec<(String, String)> = named(STANDBY).filter_map(with_set).collect();
    if pairs.is_empty() {
        pairs.push((format!("nodes-{id}"), format!("nodes-{id}-{STANDBY}")));
    }
    let mut nodes = Document::new("nodes");
    let root = nodes.root();
    let node = append(&mut nodes, root, "node", &[("id", &id), ("uname", &context.own.name)]);
    for (set, pair) in &pairs {
        let set = append(&mut nodes, node, "instance_attributes", &[("id", set)]);
        append(&mut nodes, set, "nvpair", &[("id", pair), ("name", STANDBY), ("value", standby)]);
    }
    context.call_cib(Call::WriteStartState, modify("nodes", nodes, CallOptions::CAN_CREATE));
}
