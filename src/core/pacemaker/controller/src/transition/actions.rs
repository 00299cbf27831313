//! Carries out the actions of a transition.

use super::run::Run;
use crate::{
    cib::{AS_DC, modify},
    context::Context,
    decision::{Decision, FencingDecision, Next, RemoteDecision},
    executor::status_for,
    graph::{Graph, Maintenance, Step},
    message::Message,
    operation::Operation,
    peers::{Entry, Expected},
    timers::Timer,
};
use core_agents::{ExecStatus, ocf};
use core_cib_model::{status::names::STATUS, values::NodeName};
use core_messages::{
    cib::CallOptions,
    controller::{TRANSITION_KEY, TransitionKey, part, task},
    scheduler::{AWAIT_RESULT, PLAN_AGAIN},
};
use core_scheduler_base::{
    graph::ActionKind,
    history::{Record, Run as Details},
};
use core_status::Task;
use core_types::Level;

impl Run {
    /// Marks an action as started. Then completes it if it is a pseudo action, or sends it to the fencer or to its node.
    pub(super) fn start_action(&mut self, graph: &Graph, step: &Step, context: &mut Context) {
        self.started.insert(step.action.id);

        // A hold never completes, because what it holds back was planned for an assumed state.
        match (step.action.kind, step.task.name()) {
            (ActionKind::Pseudo, AWAIT_RESULT) => return,
            (ActionKind::Pseudo, PLAN_AGAIN) => {
                self.abort_transition("A resource's state is known again", context);
                return;
            }
            _ => {}
        }

        self.active.insert(step.action.id);
        match step.action.kind {
            ActionKind::Pseudo => run_pseudo_action(graph, step, context),
            ActionKind::Fencing => {
                context.decide(FencingDecision::Request { action: step.action, order: graph.fencing_order(step) });
            }
            ActionKind::Cluster | ActionKind::Resource => self.send_action(graph, step, context),
        }
    }

    /// Returns the key with which the result of an action comes back.
    fn transition_key(&self, step: &Step) -> TransitionKey {
        TransitionKey {
            action: step.action.id,
            transition: self.number(),
            expected_code: step.expected_code,
            controller: self.controller.clone(),
        }
    }

    /// Sends an action to the controller of its node and starts its timer. Fails the action if the node is not active. The DC's own
    /// shutdown follows the transition instead.
    fn send_action(&mut self, graph: &Graph, step: &Step, context: &mut Context) {
        let number = step.action.id;
        let host = if step.is_cib_only { context.own.name.as_str() } else { &step.node };
        let router = step.router.as_deref().unwrap_or(host);
        log_action(step, context.is_local_node(router), context);

        if step.task == Task::Shutdown {
            if context.is_local_node(router) {
                self.next = Next::Stop;
                self.finish_action(number, false, context);
                return;
            }
            if let Some(peer) = context.peers.find_mut(router) {
                peer.set_expected(Expected::Down);
            }
        }

        if !context.peers.is_active(router) {
            let text = format!("Action {number} is scheduled for {} (offline)", step.node);
            context.log(Level::Info, "execute_rsc_action", text);
            self.finish_action(number, true, context);

            // Only an abort stops what waits for the action. Nothing elsewhere needs a notification or a cancellation, and the next
            // plan would have it again.
            if !matches!(step.task, Task::Notify | Task::Cancel) {
                self.abort_transition("Node failure", context);
            }
            return;
        }

        let key = self.transition_key(step).to_string();
        let mut data = graph.data(step);
        let message = if step.action.kind == ActionKind::Resource {
            data.set_attribute(data.root(), TRANSITION_KEY, &key);
            Message::new(task::INVOKE, part::EXECUTOR, part::TRANSITION, Some(router))
        } else {
            Message::new(step.task.name(), part::CONTROLLER, part::TRANSITION, Some(router)).with(TRANSITION_KEY, key)
        };

        if step.is_awaited {
            context.start_timer(Timer::Action(number), graph.timeout(step));
        } else {
            self.finish_action(number, false, context);
        }
        context.send(message.with_data(data));
    }

    /// Fails an action whose result has not arrived in time, and aborts the transition. Records the timeout in the CIB if it is an
    /// operation whose result belongs there.
    pub(crate) fn handle_action_timeout(&mut self, number: i64, context: &mut Context) {
        let Some(graph) = self.graph.clone() else { return };
        let Some(step @ Step { node, task, .. }) = graph.step(number) else { return };
        if !self.finish_action(number, true, context) {
            return;
        }

        let timeout = graph.timeout(step).as_millis();
        let text =
            format!("Node {node} did not send {task} result within {timeout}ms (action timeout plus cluster-delay)");
        context.log(Level::Error, "action_timer_callback", text);
        self.abort_transition("Action lost", context);

        if step.action.kind == ActionKind::Resource
            && let Some(operation) = graph.operation(step, &self.transition_key(step)).filter(Operation::is_recorded)
        {
            record_timeout(step, &operation, context);
        }
    }

    /// Fails the running actions on the node with this id in the CIB, or routed through it, except for fencing. Aborts the
    /// transition if there were any.
    pub(crate) fn fail_actions_on(&mut self, id: &str, reason: &str, context: &mut Context) {
        let Some(graph) = self.graph.clone() else { return };
        let name = NodeName::from(context.peers.name_of(id).unwrap_or(id));
        let is_there = |step: &&Step| {
            let is_routed = step.router.as_ref().is_some_and(|router| name == router);
            step.action.kind != ActionKind::Fencing && (is_routed || step.node_id == id)
        };
        let lost: Vec<&Step> = self.active.iter().filter_map(|number| graph.step(*number)).filter(is_there).collect();

        for step in &lost {
            let text = format!("Action {} was pending on {name}: {reason}", step.action.id);
            context.log(Level::Notice, "fail_incompletable_actions", text);
            self.finish_action(step.action.id, true, context);

            // The node may have been lost before its pending entry reached the CIB.
            if let Some(operation) = graph.operation(step, &self.transition_key(step)) {
                context.evidence.record_order(&operation);
            }
        }
        if !lost.is_empty() {
            self.abort_transition("Node failure", context);
        }
    }
}

/// Completes a pseudo action. For `stonith`, records the guests in it as fenced. For a change of maintenance mode, notifies all
/// controllers.
fn run_pseudo_action(graph: &Graph, step: &Step, context: &mut Context) {
    if step.task == Task::Fence {
        for guest in &step.downed {
            context.decide(RemoteDecision::RecordFencedGuest(guest.clone()));
        }
    } else if step.task.name() == task::MAINTENANCE {
        let data = graph.data(step);
        context.decide(RemoteDecision::SetMaintenance(Maintenance::read_all(&data, data.root())));
        for name in context.peers.names(|peer| peer.is_active() && peer.id() != context.own.node) {
            let message = Message::new(task::MAINTENANCE, part::CONTROLLER, part::TRANSITION, Some(&name));
            context.send(message.with_data(data.clone()));
        }
    }

    context.decide(Decision::FinishAction { number: step.action.id, has_failed: false });
}

fn log_action(step: &Step, is_local: bool, context: &mut Context) {
    let Step { action, task, key, node, .. } = step;
    let place = if is_local { " locally" } else { "" };
    let wait = if step.is_awaited { "" } else { " without waiting" };

    if action.kind == ActionKind::Resource {
        let text = format!("Initiating {task} operation {key}{place} on {node}{wait} | action {}", action.id);
        context.log(Level::Notice, "execute_rsc_action", text);
    } else {
        let text = format!("Handling controller request '{}' ({task} on {node}){place}{wait}", action.id);
        context.log(Level::Info, "execute_cluster_action", text);
    }
}

/// Records in the history of its node that an operation timed out.
fn record_timeout(step: &Step, operation: &Operation, context: &mut Context) {
    let record = Record {
        rsc: &operation.resource,
        task: &operation.task,
        interval: operation.interval,
        status: ExecStatus::Timeout,
        code: ocf::UNKNOWN_ERROR,
        expected_code: step.expected_code,
        exit_reason: &format!("Controller on {} did not return result in time", step.node),
        call: -1,
        time: context.now.epoch,
        parameters: Some(&operation.parameters),
        origin: "controld_record_action_event",
        node: Some(&step.node),
        run: Some(Details {
            transition: operation.key.as_deref(),
            dc_feature_set: &context.dc_feature_set,
            execution: 0,
            queue: 0,
            agent: None,
        }),
    };

    let node = Entry { id: step.node_id.clone(), name: step.node.as_str().into() };
    let (mut status, history) = status_for(&node, &operation.resource, &operation.agent);
    record.write(&mut status, history);
    context.write_cib("a lost operation", modify(STATUS, status, AS_DC | CallOptions::CAN_CREATE));
}
