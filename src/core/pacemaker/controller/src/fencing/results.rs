//! What follows from a fencing, whoever has requested it.

use super::state::{Fencing, HISTORY_DELAY};
use crate::{
    cib::{AS_DC, Call, Fields, append_state, modify, query},
    context::Context,
    decision::{Decision, JoinDecision, RemoteDecision},
    interface::{Action, Alert},
    leadership::Leadership,
    node_entries::delete_state,
    peers::{Expected, Peer, Progress},
    remote::record_fenced_remote,
    state::State,
    timers::{FencingTimer, Timer},
};
use core_cib_model::{
    status::names::{EXPECTED, JOIN, STATUS},
    values::NodeName,
};
use core_messages::{
    attributes::UNFENCED_ATTRIBUTE,
    cib::CallOptions,
    departure::Departure,
    exit::FATAL,
    fencer::{Details, errno},
};
use core_types::Level;
use core_xml::Document;
use std::time::Duration;

/// Time for a running node to hear of its fencing and exit. All fencers get the result in the same message.
const EXIT_DELAY: Duration = Duration::from_secs(2);
/// Time by which the result of a fencing can overtake the report that its target is lost. They come over different connections.
/// Corosync takes longer to notice a loss, so a node that is reported this soon was lost before the result.
const LOSS_DELAY: Duration = Duration::from_millis(200);

impl Fencing {
    pub(super) fn failures_of(&mut self, host: &str) -> &mut u32 {
        self.failures.entry(host.to_ascii_lowercase()).or_default()
    }

    /// Resets the count of failed attempts to fence a node.
    pub(crate) fn forget_failures(&mut self, host: &str) {
        self.failures.remove(&host.to_ascii_lowercase());
    }

    /// Clears the list of fenced former DCs. Called when this node has joined another DC.
    pub(crate) fn forget_former_leaders(&mut self) {
        self.former_leaders.clear();
    }

    /// Handles a controller that has joined the group. If it was a fenced DC, it is not recorded as down later. The DC schedules
    /// an exchange of the fencers' histories. Open requests for its node are outdated.
    pub(crate) fn handle_new_fencing_peer(&mut self, host: &str, context: &mut Context) {
        self.former_leaders.retain(|name| name != host);
        self.unguarded.remove(&host.into());
        if context.leads {
            context.start_timer(Timer::Fencing(FencingTimer::History), HISTORY_DELAY);
        }
        self.outdate_fencing_requests(host);
    }

    /// Sends alerts and logs the result of any fencing. If this node was fenced, exits or resets it, unless it can
    /// continue. The DC records fencing that other clients requested. Other nodes count failures and remember a fenced
    /// DC.
    pub(super) fn handle_fencing_notification(
        &mut self,
        details: &Details,
        leadership: &Leadership,
        context: &mut Context,
    ) {
        const FUNCTION: &str = "handle_fence_notification";
        let (target, action) =
            (details.target.as_deref().unwrap_or_default(), details.action.as_deref().unwrap_or_default());
        // users may spell a name differently, or name a node by its id
        let known =
            context.remote_name(target).map(NodeName::from).or_else(|| Some(context.peers.entry_of(target)?.name));
        let target = known.unwrap_or_else(|| target.into());
        let delegate = details.delegate.as_deref().unwrap_or("the cluster");
        let client = details.client_name.as_deref().unwrap_or("a client");
        let origin = details.origin.as_deref().unwrap_or("an unknown node");
        let is_done = details.result.is_success();
        let outcome = &details.result.outcome;
        let result = details.result_name();
        let reason = outcome.reason.as_ref().map_or_default(|reason| format!(" ({reason})"));
        let rc = -errno::of(outcome);
        let description = details.describe();
        context.add_action(Action::Alert(Alert::Fencing { host: target.to_string(), description, rc }));
        if details.is_unfencing() {
            let verb = if is_done { "was" } else { "could not be" };
            let text = format!("{target} {verb} unfenced by {delegate} at the request of {client}@{origin}{reason}");
            context.log(if is_done { Level::Notice } else { Level::Error }, FUNCTION, text);
            return;
        }
        if is_done && context.is_local_node(&target) && self.can_continue_after_fencing(details, context) {
            return join_after_fencing(context);
        }
        if is_done && context.is_local_node(&target) {
            let text = format!("We were allegedly just fenced by {delegate} for {origin}!");
            context.log(Level::Critical, FUNCTION, text);
            if context.options.resets_when_fenced {
                context.add_action(Action::Reset(FUNCTION));
            }
            context.decide(Decision::Exit(FATAL));
            return;
        }

        // A node that is back has started its resources since. The DC goes by what it records.
        let is_back = details.was_absent && context.peers.is_active(&target);
        if is_done && !is_back && !context.leads {
            context.decide(Decision::RecordFencing(target.clone()));
        }

        let negation = if is_done { "" } else { " not" };
        let text = format!(
            "Peer {target} was{negation} terminated ({action}) by {delegate} on behalf of {client}@{origin}: {result}{reason}"
        );
        context.log(Level::Notice, FUNCTION, text);
        if is_done {
            self.forget_failures(&target);
            context.decide(RemoteDecision::FailConnection(target.to_string()));
        }
        if context.leads {
            let is_own = client == context.settings.fencer_client && context.is_local_node(origin);
            let is_recorded = is_own && self.requests.covers_notification(&target);
            if is_done && !is_recorded {
                handle_external_fencing(&target, client, details.was_absent, context);
            }
            return;
        }
        if !is_done {
            *self.failures_of(&target) += 1;
            return;
        }
        let is_leader = leadership.dc().is_none_or(|dc| dc.is_named(&target));
        if let Some(peer) = context.peers.find_mut(&target) {
            // an online node may have rebooted already, and only the DC will see it join
            if !peer.is_online() {
                peer.set_expected(Expected::Down);
            }
            if is_leader {
                context.log(Level::Notice, FUNCTION, format!("Fencing target {target} was our leader"));
                self.former_leaders.push(target);
            }
        }
    }

    /// Records in the CIB that former DCs were fenced. Called when this node becomes the DC.
    pub(crate) fn record_fenced_former_leaders(&mut self, context: &mut Context) {
        for name in std::mem::take(&mut self.former_leaders) {
            let text = format!("Marking {name}, target of a previous stonith action, as clean");
            context.log(Level::Notice, "execute_stonith_cleanup", text);
            record_fenced(&name, context);
        }
    }

    /// Returns whether a report that this node was fenced is about its previous boot, so that the controller need not exit.
    fn can_continue_after_fencing(&self, fencing: &Details, context: &mut Context) -> bool {
        let uptime = context.settings.uptime + context.now.monotonic.saturating_sub(self.started);
        let has_booted_since = fencing.duration.is_some_and(|duration| duration > uptime);

        // Upstream's fencer reports no duration. A node also counts as absent if it was only cut off, or its fencer was restarting.
        // It has then seen its peers or its fencer go, and may have lost its disks instead of its power.
        let has_started_since = fencing.was_absent && !context.peers.has_lost_any() && !self.has_lost_fencer;
        let is_first = !context.settings.is_restarted && !context.settings.has_run_since_boot;
        let is_new = is_first && (!context.has_joined || has_started_since);

        (has_booted_since || is_new) && context.depart(Departure::EarlierBootWasFenced, &context.own.name)
    }
}

/// As the DC, records a fencing that no request of its own covers, unless the node has returned and joined since it began.
fn handle_external_fencing(target: &NodeName, client: &str, was_absent: bool, context: &mut Context) {
    let joined = context.peers.find(target).filter(|peer| peer.progress() == Progress::Confirmed);
    if let Some(id) = joined.filter(|_| was_absent).map(|peer| peer.id())
        && context.depart(Departure::EarlierBootWasFenced, target)
    {
        // what runs there has started since, and the node joins again. Its access to the disks may be gone
        context.set_node_attribute(target, UNFENCED_ATTRIBUTE, None);
        context.start_timer(Timer::Fencing(FencingTimer::Loss(id)), LOSS_DELAY);
    } else if record_fenced(target, context) {
        let text = format!("External fencing operation from {client} fenced {target}");
        context.log(Level::Info, "handle_fence_notification", text);
        context.abort_transition("External Fencing Operation");
    }
}

/// Records the fencing of a node that has left corosync's membership, if the result came just before. The node had then
/// joined before it was fenced, and not after.
pub(crate) fn record_overtaken_fencing(id: u32, context: &mut Context) {
    let timer = Timer::Fencing(FencingTimer::Loss(id));
    let lost = context.peers.get(id).filter(|peer| !peer.is_present() && context.timers.is_running(timer));
    let Some(name) = lost.map(|peer| peer.name().clone()) else { return };

    context.stop_timer(timer);
    record_fenced(&name, context);
    context.abort_transition("External Fencing Operation");
}

/// Handles the end of a fencing that was about this node's previous boot. The DC may have recorded that the node has not joined.
pub(crate) fn join_after_fencing(context: &mut Context) {
    context.log(Level::Notice, "handle_fence_notification", "This node was fenced before it started");
    context.set_node_attribute(&context.own.name, UNFENCED_ATTRIBUTE, None);
    if matches!(context.state, State::Member | State::Pending) {
        context.decide(Decision::LookForLeader { input: "I_PENDING" });
    }
}

/// Asks the CIB whether this node was recorded as fenced. A new controller that joined before its fencer was ready got no notification.
pub(super) fn look_for_own_fencing(context: &mut Context) {
    if context.state == State::Member && !context.settings.is_restarted {
        let path = format!("{}[@{JOIN}='down' and @{EXPECTED}='down']", context.state_path(&context.own.name));
        context.call_cib(Call::OwnFencing, query(Some(&path), CallOptions::XPATH | CallOptions::NO_CHILDREN));
    }
}

/// Records in the CIB that a node was fenced, and deletes its history and transient attributes. A join goes on
/// without it. Returns false if the node is unknown.
pub(super) fn record_fenced(host: &str, context: &mut Context) -> bool {
    const ORIGIN: &str = "send_stonith_update";
    context.decide(Decision::RecordFencing(host.into()));
    if let Some(node) = context.remote_name(host).map(str::to_owned) {
        record_fenced_remote(&node, context);
        return true;
    }
    let Some(entry) = context.peers.entry_of(host) else { return false };
    let namesakes = context.peers.namesakes_of(&entry);
    // a node that only the CIB knows has no other state than this
    let mut absent = Peer::default();
    let form = context.state_form();
    let peer = context.peers.find_mut(host).map_or(&mut absent, |peer| &mut **peer);
    let was_joining = !matches!(peer.progress(), Progress::None | Progress::Confirmed);
    peer.mark_down();
    let mut status = Document::new(STATUS);
    // The scheduler would have the node fenced again for each entry without this state.
    for entry in std::iter::once(entry).chain(namesakes) {
        append_state(&mut status, &entry, peer, Fields::all(), form, ORIGIN);
    }
    context.write_cib("the state of a fenced node", modify(STATUS, status, AS_DC | CallOptions::CAN_CREATE));
    delete_state(host, AS_DC, context);

    // A node that has only lost its disks could accept a new offer just before it exits, and would then be fenced again. A rebooted node
    // asks for an offer itself, but its request can arrive before this result. The timer covers that case.
    if was_joining && matches!(context.state, State::Integrating | State::Finalizing) {
        context.decide(JoinDecision::Continue);
        context.start_timer(Timer::Fencing(FencingTimer::Exit), EXIT_DELAY);
    }
    true
}
