//! Fencing: requests of the transition, and what all controllers learn about the fencing of nodes (`controld_fencing.c`, 2.1.5).

use crate::{
    Action, Alert, Controller, Now, State,
    cib::{AS_DC, Fields},
    peers::Progress,
    transition::Next,
};
use core_agents::ExecStatus;
use core_graph::Action as GraphAction;
use core_messages::{
    exit::FATAL,
    fencer::{Call, Details, FenceResult, Options, Request, errno},
};
use core_types::Level;
use core_values::INFINITY;
use std::collections::BTreeMap;

/// What a controller knows about fencing.
#[derive(Clone, Debug, Default)]
pub(crate) struct Fencing {
    last: u32,
    /// Requests to the fencer, with their transitions and actions.
    open: BTreeMap<u32, (i64, GraphAction)>,
    /// How often fencing of a node has failed in a row, by its name in lower case.
    failures: BTreeMap<String, u32>,
    /// Former DCs that were fenced. The next DC records it.
    former_leaders: Vec<String>,
}

impl Fencing {
    /// Resets the count of failed attempts to fence a node.
    pub(crate) fn forget_failures(&mut self, host: &str) {
        self.failures.remove(&host.to_ascii_lowercase());
    }

    /// Removes a node that has returned from the fenced former DCs, so that it is not recorded as down later.
    pub(crate) fn cancel_cleanup(&mut self, host: &str) {
        self.former_leaders.retain(|name| !name.eq_ignore_ascii_case(host));
    }

    /// Clears the list of fenced former DCs. Called when this node has joined another DC.
    pub(crate) fn forget_former_leaders(&mut self) {
        self.former_leaders.clear();
    }
}

impl Controller {
    /// Sends a fencing action of the transition to the fencer. An incomplete action fails and aborts the transition.
    pub(crate) fn request_fencing(&mut self, action: &GraphAction) {
        let Some(order) = self.fencing_order(action) else {
            self.finish_fencing_action(action, true);
            return self.abort_transition("Stonith failed");
        };
        let text = format!(
            "Requesting fencing ({}) of node {} | action={} timeout={}s",
            order.action, order.target, action.id, order.timeout
        );
        self.log(Level::Notice, "controld_execute_fence_action", text);
        // the last node may fence itself
        let is_alone = self.peers.count(Progress::Confirmed) == 1;
        let options = if is_alone { Options::ALLOW_SELF } else { Options::empty() };
        let (target, name, delay) = (order.target, order.action, order.delay);
        let request = Request::Fence { target, action: name, tolerance: 0, delay };
        self.fencing.last = self.fencing.last.wrapping_add(1);
        self.fencing.open.insert(self.fencing.last, (self.run.number(), *action));
        self.add_action(Action::Fence(self.fencing.last, Call { request, options, timeout: order.timeout }));
    }

    /// Handles the fencer's result of [`Action::Fence`]. `None` stands for a fencer that was lost. A success is
    /// recorded, and a failure aborts the transition. Results of former transitions are ignored.
    pub fn fencing_ended(&mut self, number: u32, result: Option<&FenceResult>, now: Now) {
        const FUNCTION: &str = "tengine_stonith_callback";
        self.handle_event(now, |controller| {
            let Some((transition, action)) = controller.fencing.open.remove(&number) else { return };
            let is_current = controller.leads && transition == controller.run.number() && !controller.run.is_over();
            let order = if is_current { controller.fencing_order(&action) } else { None };
            let Some(order) = order else {
                let text = format!("Ignoring fence operation {number} result: Not from current transition");
                return controller.log(Level::Info, FUNCTION, text);
            };
            if result.is_some_and(FenceResult::is_success) {
                controller.log(
                    Level::Info,
                    FUNCTION,
                    format!("Fence operation {number} for {} succeeded", order.target),
                );
                controller.fencing.forget_failures(&order.target);
                if order.action.eq_ignore_ascii_case("on") {
                    controller.record_unfenced(&order.target, &action);
                } else {
                    controller.record_fenced(&order.target);
                }
                return controller.finish_fencing_action(&action, false);
            }
            let status = result.map_or(ExecStatus::NotConnected, |result| result.outcome.status);
            let reason = result.and_then(|result| result.outcome.reason.as_deref()).unwrap_or(status.name());
            let text = format!("Fence operation {number} for {} failed: {reason} (aborting transition)", order.target);
            controller.log(Level::Notice, FUNCTION, text);
            let failures = controller.fencing.failures.entry(order.target.to_ascii_lowercase()).or_default();
            *failures += 1;
            let is_given_up = *failures >= controller.options.fencing_attempts_max;
            // without a device, the next try would fail as well
            let next = if is_given_up || status == ExecStatus::NoFenceDevice { Next::Wait } else { Next::Plan };
            if is_given_up {
                let text = format!("Too many failures to fence {}, giving up", order.target);
                controller.log(Level::Warning, "too_many_st_failures", text);
            }
            controller.finish_fencing_action(&action, true);
            controller.abort_transition_with(next, INFINITY, "Stonith failed");
        });
    }

    /// Handles the fencer's notification that a node was fenced, or could not be.
    pub fn handle_fencing(&mut self, details: &Details, now: Now) {
        self.handle_event(now, |controller| controller.process_fencing_notification(details));
    }

    /// Sends alerts and logs the result of any fencing. If this node was fenced, exits or resets it, unless it can
    /// continue. The DC records fencing that other clients requested. Other nodes count failures and remember a fenced
    /// DC.
    fn process_fencing_notification(&mut self, details: &Details) {
        const FUNCTION: &str = "handle_fence_notification";
        let text = |text: &Option<String>, default: &str| text.clone().unwrap_or_else(|| default.to_owned());
        let (target, action) = (text(&details.target, ""), text(&details.action, ""));
        let (delegate, client) = (text(&details.delegate, "the cluster"), text(&details.client_name, "a client"));
        let origin = text(&details.origin, "an unknown node");
        let is_done = details.result.is_success();
        let outcome = &details.result.outcome;
        let result = if is_done { "OK".to_owned() } else { outcome.status.name().to_owned() };
        let reason = outcome.reason.as_ref().map(|reason| format!(" ({reason})")).unwrap_or_default();
        let description = format!(
            "Operation {action} of {target} by {delegate} for {client}@{origin}: {result}{reason} (ref={})",
            text(&details.fencing, "")
        );
        let rc = -errno::of(outcome);
        self.add_action(Action::Alert(Alert::Fencing { host: target.clone(), description, rc }));
        if action == "on" {
            let verb = if is_done { "was" } else { "could not be" };
            let text = format!("{target} {verb} unfenced by {delegate} at the request of {client}@{origin}{reason}");
            return self.log(if is_done { Level::Notice } else { Level::Error }, FUNCTION, text);
        }
        if is_done && self.is_local_node(&target) && self.can_continue_after_fencing(details) {
            self.log(Level::Notice, FUNCTION, "This node was fenced before it started");
            // the DC now records that this node has not joined
            if self.state == State::Member {
                self.look_for_leader("I_PENDING");
            }
            return;
        }
        if is_done && self.is_local_node(&target) {
            let text = format!("We were allegedly just fenced by {delegate} for {origin}!");
            self.log(Level::Critical, FUNCTION, text);
            if self.options.resets_when_fenced {
                self.add_action(Action::Reset(FUNCTION));
            }
            return self.exit(FATAL);
        }
        let negation = if is_done { "" } else { " not" };
        let text = format!(
            "Peer {target} was{negation} terminated ({action}) by {delegate} on behalf of {client}@{origin}: {result}{reason}"
        );
        self.log(Level::Notice, FUNCTION, text);
        let is_remote = self.remotes.has(&target);
        if is_done && is_remote {
            self.fail_connection(&target);
        }
        if self.leads {
            if is_done && (is_remote || self.peers.find(&target).is_some()) && client != self.settings.fencer_client {
                let text = format!("External fencing operation from {client} fenced {target}");
                self.log(Level::Info, FUNCTION, text);
                self.record_fenced(&target);
                self.abort_transition("External Fencing Operation");
            }
            return;
        }
        if !is_done {
            *self.fencing.failures.entry(target.to_ascii_lowercase()).or_default() += 1;
            return;
        }
        self.fencing.forget_failures(&target);
        let is_leader = self.leader.as_ref().is_none_or(|(leader, _)| leader.eq_ignore_ascii_case(&target));
        if let Some(peer) = self.peers.find_mut(&target) {
            // an online node may have rebooted already, and only the DC will see it join
            if !peer.is_online {
                peer.expected = Some("down");
            }
            if is_leader {
                self.log(Level::Notice, FUNCTION, format!("Fencing target {target} was our leader"));
                self.fencing.former_leaders.push(target);
            }
        }
    }

    /// Returns whether a report that this node was fenced is about its previous boot, so that the controller need not
    /// exit. That holds if the node has not joined yet, or was absent when the fencing began and runs no resources. It
    /// never holds for a controller that was restarted after a crash.
    fn can_continue_after_fencing(&self, fencing: &Details) -> bool {
        let own = &self.own.name;
        let changes = self.executor.pending_numbers(|operation| operation.node == *own && operation.task != "monitor");
        let is_idle = changes.is_empty() && self.active_resources().is_empty();
        !self.settings.is_restarted && (!self.join.has_joined() || (fencing.was_absent && is_idle))
    }

    /// Records in the CIB that former DCs were fenced. Called when this node becomes the DC.
    pub(crate) fn record_fenced_former_leaders(&mut self) {
        for name in std::mem::take(&mut self.fencing.former_leaders) {
            let text = format!("Marking {name}, target of a previous stonith action, as clean");
            self.log(Level::Notice, "execute_stonith_cleanup", text);
            self.record_fenced(&name);
        }
    }

    /// Records in the CIB that a node was fenced, and deletes its history and transient attributes. Repeats the offer
    /// to a node that was joining.
    fn record_fenced(&mut self, host: &str) {
        if let Some((node, _)) = self.remotes.find(host) {
            let node = node.to_owned();
            return self.record_fenced_remote(&node);
        }
        let Some(peer) = self.peers.find_mut(host) else { return };
        let was_joining = !matches!(peer.progress, Progress::None | Progress::Confirmed);
        (peer.progress, peer.expected) = (Progress::None, Some("down"));
        let Some((id, _)) = self.peers.find(host) else { return };
        self.write_states(
            &[id],
            Fields::CLUSTER | Fields::PEER | Fields::JOIN | Fields::EXPECTED,
            "send_stonith_update",
        );
        self.delete_state(host, AS_DC);
        // the node can be back before the result arrives
        if was_joining && matches!(self.state, State::Integrating | State::Finalizing) {
            self.send_join_offers();
        }
    }
}
