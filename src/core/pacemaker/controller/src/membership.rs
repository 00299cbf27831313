//! Changes of corosync's membership and of the controllers' group, and their consequences.
//!
//! The state is in [`crate::peers`].

use crate::{
    cib::Fields,
    context::Context,
    decision::{Decision, JoinDecision},
    interface::{Action, Alert},
    leadership::Leadership,
    node_entries::{delete_attributes, write_known_states, write_nodes, write_states},
    peers::{Expected, Health},
    state::State,
    stop::withdraw_stop_request,
    timers::Timer,
    transition::{Loss, Run},
};
use core_messages::departure::Departure;
use core_peers::Host;
use core_types::Level;
use std::time::Duration;

/// Time in which a controller that was lost can return before its node is fenced. pacemakerd starts it again at once.
const RETURN_TIME: Duration = Duration::from_secs(3);
/// Without that safeguard, the time until the next plan. Upstream's DC sleeps as long after it has recorded a loss, so a controller
/// that is restarted at once usually escapes fencing there.
const PAUSE: Duration = Duration::from_secs(1);
/// Time in which a controller that has returned must answer the offer to join. Further restarts do not extend it.
pub(crate) const READY_TIMEOUT: Duration = Duration::from_secs(15);

/// Records that a controller is in the group. Returns whether it or its name is new. If it returned after a crash, fails
/// its node's running actions, and withdraws its predecessor's request to stop.
pub(crate) fn add_controller(host: &Host, context: &mut Context) -> bool {
    let has_this_name = context.peers.get(host.node).is_some_and(|peer| peer.name().as_str() == host.name.as_str());
    let peer = context.peers.learn(host);
    if peer.health() == Health::Stalled {
        return false;
    }
    let was_leaving = peer.is_leaving();
    if !peer.mark_online(context.now.epoch) {
        return !has_this_name;
    }
    context.log(Level::Info, "peer_update_callback", format!("Node {} is now a peer", host.name));
    context.decide(Decision::AddController(host.name.clone()));
    if context.may_return(host.node) {
        context.stop_timer(Timer::Return(host.node));
        context.depart(Departure::ControllersMayReturn, &host.name);
        // what it ran has no result
        context.decide(Decision::FailActions { node: host.node.to_string(), reason: "its controller was restarted" });
        if was_leaving && context.leads {
            withdraw_stop_request(&host.name, context);
        }
    }
    true
}

/// Records that a node's controller has finished its startup: it votes or asks to join.
pub(crate) fn mark_ready(name: &str, context: &mut Context) {
    let Some(peer) = context.peers.find_mut(name) else { return };
    let was_stalled = peer.reset_health() == Health::Stalled;
    let host = peer.host().clone();
    context.stop_timer(Timer::Ready(host.node));
    if was_stalled {
        add_controller(&host, context);
    }
}

/// Counts a node's controller as lost, because it has not got ready since it crashed. Otherwise, its restarts would keep
/// the DC from recovering anything.
pub(crate) fn time_out_controller(id: u32, context: &mut Context) {
    // the winner of an election sends offers again
    let Some(peer) = context.peers.get(id).filter(|_| !context.is_voting) else { return };
    let text =
        format!("The controller on {} did not get ready within {READY_TIMEOUT:?} after its restart", peer.name());
    context.log(Level::Warning, "peer_update_callback", text);

    if let Some(peer) = context.peers.get_mut(id) {
        peer.mark_stalled();
    }
    context.stop_timer(Timer::Return(id));
    context.decide(Decision::DeclareLost(id));
    context.decide(JoinDecision::Continue);
}

/// As the DC, outside of elections, writes the nodes to the CIB and sends join offers to new ones.
pub(crate) fn consider_new_nodes(context: &mut Context) {
    if context.leads && !context.is_voting {
        // A joining node applies writes to its own old configuration, which could overtake the DC's. The join writes the list.
        if context.peers.awaits_join() {
            write_known_states(context);
        } else {
            write_nodes(context);
        }
        context.decide(JoinDecision::SendOffers);
    }
}

/// Handles a controller that left the group. If it left unexpectedly and its node is still a member, it gets time
/// to return. Starts an election if it was the DC.
pub(crate) fn lose_controller(id: u32, leadership: &Leadership, context: &mut Context) {
    // The DC knows whether it has let the node go. If not, and the node is still there, its controller has crashed.
    if !context.leads || context.peers.get(id).is_some_and(|peer| !peer.is_member()) {
        accept_stop_request(id, context);
    }

    let Some(peer) = context.peers.get_mut(id) else { return };
    peer.mark_offline();

    let name = peer.name().to_owned();
    let has_crashed = peer.health() == Health::Crashed;
    context.remote_nodes.record_lost_host(&name, context.now.monotonic);
    context.decide(Decision::RemoveController(name.clone()));
    context.log(Level::Info, "peer_update_callback", format!("Node {name} is no longer a peer"));
    let has_lost_leader = leadership.dc().is_some_and(|dc| dc.is_named(&name));
    if has_crashed && context.options.safeguards.is_on(Departure::ControllersMayReturn) {
        context.start_timer(Timer::Return(id), RETURN_TIME);
    } else {
        if has_crashed {
            context.start_timer(Timer::Pause(id), PAUSE);
        }
        context.decide(Decision::DeclareLost(id));
    }
    if has_lost_leader && !context.leads {
        context.log(Level::Notice, "peer_update_callback", format!("Our peer on the DC ({name}) is dead"));
        context.decide(Decision::CallElection { input: "I_ELECTION" });
    } else if context.leads {
        context.decide(JoinDecision::RestartIfSourceLost(name));
        context.decide(JoinDecision::Continue);
    }
}

/// Counts a node that has left as stopped if it had asked to stop. All members do so, because the
/// DC may stop at the same time. The scheduler still fences the node if its history shows an active, managed resource.
fn accept_stop_request(id: u32, context: &mut Context) {
    let Some(peer) = context.peers.get(id).filter(|peer| peer.is_leaving()) else { return };
    let name = peer.name().clone();

    let is_interrupted = peer.announces_stop() && peer.expected() != Expected::Down;
    // Before its first join, this controller has neither evidence nor histories.
    let may_be_busy = !context.has_joined || context.evidence.active_on(&name).next().is_some();
    let is_unaccounted = is_interrupted && may_be_busy;
    if is_unaccounted && context.depart(Departure::UnaccountedNodesAreLost, name) {
        return;
    }
    if let Some(peer) = context.peers.get_mut(id) {
        peer.set_expected(Expected::Down);
    }
}

/// Stores corosync's members. Returns the ids of the nodes that have joined or left.
pub(crate) fn update_members(members: &[Host], context: &mut Context) -> Vec<u32> {
    for host in members {
        context.peers.learn_from_list(host);
    }
    if context.settings.is_restarted
        && !context.has_joined
        && context.options.safeguards.is_on(Departure::ControllersMayReturn)
    {
        await_missing_controllers(members, context);
    }
    context.peers.set_members(members, context.now.epoch)
}

/// Sends alerts for a node that has joined or left corosync's membership. Stops waiting for the controller of a lost node.
pub(crate) fn handle_member_change(id: u32, leadership: &Leadership, run: &Run, context: &mut Context) {
    let Some(peer) = context.peers.get_mut(id) else { return };
    let (host, state) = (peer.host().clone(), peer.state_name());
    let pending_timeout = context.options.pending_timeout.filter(|_| peer.is_pending());
    if !peer.is_present() {
        peer.reset_health();
        if leadership.dc().is_some_and(|dc| dc.is_named(&host.name)) {
            context.log(Level::Warning, "reap_dead_nodes", format!("Our DC node ({}) left the cluster", host.name));
        }
        accept_stop_request(id, context);
        context.stop_timer(Timer::Ready(id));
        context.stop_timer(Timer::Pause(id));
        if context.may_return(id) {
            context.stop_timer(Timer::Return(id));
            context.decide(Decision::DeclareLost(id));
        } else if run.expected_loss(&id.to_string()).is_none() || run.is_over() {
            // while it was pending, starts had to wait for its probes
            context.abort_transition("Node failure");
        }
    }
    if let Some(timeout) = pending_timeout {
        context.start_timer(Timer::Pending(id), timeout);
    }
    context.log(Level::Info, "peer_update_callback", format!("Cluster node {} is now {state}", host.name));
    if context.state != State::Starting {
        context.add_action(Action::Alert(Alert::Node { host, state }));
    }
}

/// Has the scheduler decide about a member that still has no controller after `node-pending-timeout`, as the DC.
pub(crate) fn handle_pending_timeout(id: u32, context: &mut Context) {
    if context.leads && context.peers.get(id).is_some_and(|peer| peer.is_pending()) {
        let text = format!("Node with id '{id}' pending timed out on joining the process group");
        context.log(Level::Warning, "node_pending_timer_popped", text);
        context.abort_transition("Node pending timed out");
    }
}

/// Gives the controllers of new members the time to return. They may have crashed together with this one.
fn await_missing_controllers(members: &[Host], context: &mut Context) {
    for host in members {
        if context.peers.get(host.node).is_some_and(|peer| !peer.is_present()) {
            context.start_timer(Timer::Return(host.node), RETURN_TIME);
        }
    }
}

/// Records the loss of a node in the CIB, deletes its transient attributes and fails its running actions. Aborts
/// the transition unless it expected the loss. Does nothing unless this node is the DC.
pub(crate) fn declare_lost(id: u32, run: &Run, context: &mut Context) {
    const FUNCTION: &str = "peer_update_callback";
    let Some(peer) = context.peers.get(id).filter(|_| context.leads) else { return };
    let (name, is_leaving) = (peer.name().to_owned(), peer.is_leaving());

    // The order to shut down counts even if another transition has replaced the one that gave it.
    let mut fields =
        if is_leaving && peer.expected() == Expected::Down { Fields::all() } else { Fields::PEER | Fields::CLUSTER };
    context.stop_timer(Timer::Ready(id));

    match run.expected_loss(&id.to_string()) {
        // the result of fencing has further consequences
        Some(Loss::Fencing) => {}
        Some(Loss::Shutdown { task }) => {
            context.log(Level::Notice, FUNCTION, format!("{task} of peer {name} is complete"));
            if let Some(peer) = context.peers.get_mut(id) {
                peer.set_expected(Expected::Down);
            }
            fields |= Fields::JOIN | Fields::EXPECTED;
        }
        None => {
            let text = format!("Stonith/shutdown of node {name} was not expected");
            // the reference's DC does not announce its end
            context.log(if is_leaving { Level::Info } else { Level::Warning }, FUNCTION, text);
            context.abort_transition("Node failure");
            if is_leaving {
                // its request may have been so late that the node's next attribute daemon gets it
                withdraw_stop_request(&name, context);
            }
        }
    }
    context.decide(Decision::FailActions { node: id.to_string(), reason: "the node is offline" });
    context.decide(Decision::ForgetInFlight(name.clone()));
    delete_attributes(&name, context);
    write_states(&[id], fields, FUNCTION, context);
}

/// Deletes the transient attributes of nodes that were seen and are offline, except those that may still return.
/// The former DC may not have done it.
pub(crate) fn delete_attributes_of_lost_nodes(context: &mut Context) {
    let names = context.peers.names(|peer| peer.was_seen() && !peer.is_online() && !context.may_return(peer.id()));
    names.iter().for_each(|name| delete_attributes(name, context));
}
