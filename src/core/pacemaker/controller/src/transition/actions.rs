//! Carries out the actions of a transition.

use super::run::{Graph, Run, downed_nodes};
use crate::{
    cib::{AS_DC, STATUS, modify, task_of},
    context::Context,
    decision::{Decision, FencingDecision, Next, RemoteDecision},
    executor::status_for,
    graph::{FencingOrder, Maintenance},
    message::Message,
    operation::Agent,
    peers::{Entry, Expected},
    timers::Timer,
};
use core_agents::{ExecStatus, ocf};
use core_messages::{
    attributes::UNFENCED_ATTRIBUTE,
    cib::CallOptions,
    controller::{TRANSITION_KEY, TransitionKey, part, task},
};
use core_status::Task;
use core_transition::{
    graph::{Action, ActionKind},
    history::{Record, Run as Details},
};
use core_types::Level;
use core_values::{NodeName, pairs_in};
use core_xml::{Document, Element};
use std::{collections::BTreeMap, time::Duration};

/// Timeout of an action that has none.
const DEFAULT_TIMEOUT: Duration = Duration::from_secs(60);

impl Graph {
    /// Returns the parameters and meta-attributes of an action.
    pub(super) fn parameters(&self, action: &Action) -> BTreeMap<String, String> {
        pairs_in(&self.document, action.element).map(|(name, value)| (name.to_owned(), value.to_owned())).collect()
    }

    /// Returns the id of an operation's resource, a status section with its empty history on the operation's node, and that history.
    fn status_for(&self, action: &Action) -> Option<(&str, Document, Element)> {
        let primitive = self.document.child(action.element, Some("primitive"))?;
        let text = |name| self.attribute(action, name).unwrap_or_default();
        let node = Entry { id: text("on_node_uuid").to_owned(), name: text("on_node").into() };
        let id = self.document.id(primitive)?;
        let (status, history) = status_for(&node, id, &Agent::of(&self.document, primitive)?);
        Some((id, status, history))
    }

    /// Returns how long the DC waits for an action's result: its timeout, its start delay and `cluster-delay`.
    fn timeout(&self, parameters: &BTreeMap<String, String>) -> Duration {
        let millis = |name: &str| parameters.get(name).and_then(|text| text.parse().ok()).unwrap_or(0);
        let own = Duration::from_millis(millis("CRM_meta_timeout"));
        let own = if own.is_zero() { self.network_delay.max(DEFAULT_TIMEOUT) } else { own };
        own + Duration::from_millis(millis("CRM_meta_start_delay")) + self.network_delay
    }
}

impl Run {
    /// Marks an action as started. Then completes it if it is a pseudo action, or sends it to the fencer or to its
    /// node.
    pub(super) fn start_action(&mut self, action: Action, context: &mut Context) {
        self.started.insert(action.id);
        self.active.insert(action.id, action);
        match action.kind {
            ActionKind::Pseudo => self.run_pseudo_action(&action, context),
            ActionKind::Fencing => {
                context.decide(FencingDecision::Request { action, order: self.fencing_order(&action) });
            }
            ActionKind::Cluster | ActionKind::Resource => self.send_action(&action, context),
        }
    }

    /// Completes a pseudo action. For `stonith`, records the guests in it as fenced. For a change of maintenance mode,
    /// notifies all controllers.
    fn run_pseudo_action(&self, action: &Action, context: &mut Context) {
        let Some(graph) = &self.graph else { return };
        let operation = graph.attribute(action, "operation");
        if operation == Some("stonith") {
            for guest in downed_nodes(&graph.document, action) {
                context.decide(RemoteDecision::RecordFencedGuest(guest.to_owned()));
            }
        } else if operation == Some(task::MAINTENANCE) {
            let data = graph.document.extract(action.element);
            context.decide(RemoteDecision::SetMaintenance(Maintenance::read_all(&data, data.root())));
            for name in context.peers.names(|peer| peer.is_active() && peer.id() != context.own.node) {
                let message = Message::new(task::MAINTENANCE, part::CONTROLLER, part::TRANSITION, Some(&name));
                context.send(message.with_data(data.clone()));
            }
        }
        context.decide(Decision::FinishAction { number: action.id, has_failed: false });
    }

    /// Returns the key with which the result of an action comes back.
    fn transition_key(
        &self,
        action: &Action,
        parameters: &BTreeMap<String, String>,
        context: &Context,
    ) -> TransitionKey {
        let code = parameters.get("CRM_meta_op_target_rc").and_then(|code| code.parse().ok());
        let (transition, controller) = (self.number(), context.settings.id.clone());
        TransitionKey { action: action.id, transition, expected_code: code.unwrap_or(ocf::OK).max(0), controller }
    }

    /// Sends an action to the controller of its node and starts its timer. Fails the action if the node is not
    /// active. The DC's own shutdown follows the transition instead.
    fn send_action(&mut self, action: &Action, context: &mut Context) {
        let is_operation = action.kind == ActionKind::Resource;
        let Some(graph) = &self.graph else { return };
        let text = |name| graph.attribute(action, name).unwrap_or_default().to_owned();
        let (name, operation_key, host) = (text("operation"), text("operation_key"), text("on_node"));
        let only_history = name == task::DELETE && graph.attribute(action, "mode") == Some("cib");
        let router = graph.attribute(action, "router_node").map(str::to_owned);
        let router = router.unwrap_or_else(|| if only_history { context.own.name.to_string() } else { host.clone() });
        let parameters = graph.parameters(action);
        let timeout = graph.timeout(&parameters);
        let mut data = graph.document.extract(action.element);
        let key = self.transition_key(action, &parameters, context).to_string();
        let is_awaited = !parameters.get("CRM_meta_op_no_wait").is_some_and(|value| core_values::is_true(value));
        let (is_local, wait) = (context.is_local_node(&router), if is_awaited { "" } else { " without waiting" });
        let place = if is_local { " locally" } else { "" };
        if is_operation {
            let text =
                format!("Initiating {name} operation {operation_key}{place} on {host}{wait} | action {}", action.id);
            context.log(Level::Notice, "execute_rsc_action", text);
        } else {
            let text = format!("Handling controller request '{}' ({name} on {host}){place}{wait}", action.id);
            context.log(Level::Info, "execute_cluster_action", text);
        }
        if name == task::SHUTDOWN {
            if is_local {
                self.next = Next::Stop;
                self.finish_action(action.id, false, context);
                return;
            }
            if let Some(peer) = context.peers.find_mut(&router) {
                peer.set_expected(Expected::Down);
            }
        }
        if !context.peers.is_active(&router) {
            context.log(
                Level::Info,
                "execute_rsc_action",
                format!("Action {} is scheduled for {host} (offline)", action.id),
            );
            self.finish_action(action.id, true, context);
            // only an abort stops what waits for the action. Nothing needs a notification, and the next plan would have it again
            if Task::of(&name) != Task::Notify {
                self.abort_transition("Node failure", context);
            }
            return;
        }
        let (task, to) = if is_operation { (task::INVOKE, part::EXECUTOR) } else { (name.as_str(), part::CONTROLLER) };
        let mut message = Message::new(task, to, part::TRANSITION, Some(&router));

        if is_operation {
            data.set_attribute(data.root(), TRANSITION_KEY, &key);
        } else {
            message = message.with(TRANSITION_KEY, key);
        }
        if is_awaited {
            context.start_timer(Timer::Action(action.id), timeout);
        } else {
            self.finish_action(action.id, false, context);
        }
        context.send(message.with_data(data));
    }

    /// Fails an action whose result has not arrived in time, and aborts the transition. Records the timeout in the CIB
    /// if it is an operation whose result belongs there.
    pub(crate) fn handle_action_timeout(&mut self, number: i64, context: &mut Context) {
        let Some(action) = self.finish_action(number, true, context) else { return };
        let Some(graph) = &self.graph else { return };
        let text = |name| graph.attribute(&action, name).unwrap_or_default().to_owned();
        let (name, host, parameters) = (text("operation"), text("on_node"), graph.parameters(&action));
        let timeout = graph.timeout(&parameters).as_millis();
        let text =
            format!("Node {host} did not send {name} result within {timeout}ms (action timeout plus cluster-delay)");
        context.log(Level::Error, "action_timer_callback", text);
        self.abort_transition("Action lost", context);
        if action.kind == ActionKind::Resource && !matches!(Task::of(&name), Task::Cancel | Task::Delete | Task::Notify)
        {
            self.record_action_timeout(&action, &parameters, context);
        }
    }

    /// Records in the history of its node that an operation timed out.
    fn record_action_timeout(&self, action: &Action, parameters: &BTreeMap<String, String>, context: &mut Context) {
        let key = self.transition_key(action, parameters, context);
        let Some(graph) = &self.graph else { return };
        let text = |name| graph.attribute(action, name).unwrap_or_default();
        let Some((id, mut status, resource)) = graph.status_for(action) else { return };
        let host = text("on_node");
        let interval = parameters.get("CRM_meta_interval").and_then(|text| text.parse().ok()).unwrap_or(0);
        let transition = key.to_string();
        let record = Record {
            rsc: id,
            task: text("operation"),
            interval,
            status: ExecStatus::Timeout,
            code: ocf::UNKNOWN_ERROR,
            expected_code: key.expected_code,
            exit_reason: &format!("Controller on {host} did not return result in time"),
            call: -1,
            time: context.now.epoch,
            parameters: Some(parameters),
            origin: "controld_record_action_event",
            node: Some(host),
            run: Some(Details {
                transition: Some(&transition),
                dc_feature_set: &context.dc_feature_set,
                execution: 0,
                queue: 0,
                agent: None,
            }),
        };
        record.write(&mut status, resource);
        context.write_cib("a lost operation", modify(STATUS, status, AS_DC | CallOptions::CAN_CREATE));
    }

    /// Empties a resource's history on a remote node if an operation through the `lost` member may have activated it, and the CIB has
    /// no entry of that: the member may have been cut off, or be the reference. The resource then counts as forgotten.
    fn record_lost_activation(&self, action: &Action, lost: &NodeName, context: &mut Context) {
        let Some(graph) = &self.graph else { return };
        let task = task_of(&graph.document, action.element);
        if matches!(task, Some(Task::Start | Task::Promote | Task::MigrateTo | Task::MigrateFrom))
            && graph.attribute(action, "router_node").is_some_and(|router| *lost == router)
            && let Some((id, status, _)) = graph.status_for(action)
        {
            let key = self.transition_key(action, &graph.parameters(action), context);
            let history = context.history_path(graph.attribute(action, "on_node").unwrap_or_default(), id);
            let path = format!("{history}[not(lrm_rsc_op[@transition-key='{key}'])]/lrm_rsc_op");
            context.write_cib("a lost operation", modify(STATUS, status, AS_DC | CallOptions::CAN_CREATE));
            context.delete_from_cib(format!("the former history of {id}"), path, AS_DC);
        }
    }

    /// Fails the running actions on the node with this id in the CIB, or routed through it, except for fencing. Aborts
    /// the transition if there were any.
    pub(crate) fn fail_actions_on(&mut self, id: &str, reason: &str, context: &mut Context) {
        let Some(graph) = &self.graph else { return };
        let name = NodeName::from(context.peers.name_of(id).unwrap_or(id));
        let is_there = |action: &&Action| {
            let router = graph.attribute(action, "router_node");
            let is_routed = router.is_some_and(|router| name == router);
            action.kind != ActionKind::Fencing && (is_routed || graph.attribute(action, "on_node_uuid") == Some(id))
        };
        let lost: Vec<i64> = self.active.values().filter(is_there).map(|action| action.id).collect();
        for number in &lost {
            context.log(
                Level::Notice,
                "fail_incompletable_actions",
                format!("Action {number} was pending on {name}: {reason}"),
            );
            if let Some(action) = self.finish_action(*number, true, context) {
                self.record_lost_activation(&action, &name, context);
            }
        }
        if !lost.is_empty() {
            self.abort_transition("Node failure", context);
        }
    }

    /// Reads the action that fences a node. Returns `None` if it is incomplete.
    fn fencing_order(&self, action: &Action) -> Option<FencingOrder> {
        let graph = self.graph.as_ref()?;
        let parameters = graph.parameters(action);
        let delay = parameters.get("CRM_meta_priority_fencing_delay").and_then(|text| text.parse().ok());
        Some(FencingOrder {
            target: graph.attribute(action, "on_node")?.into(),
            action: parameters.get("CRM_meta_stonith_action")?.clone(),
            timeout: i32::try_from(graph.fencing_timeout.as_secs()).unwrap_or(i32::MAX),
            delay: delay.unwrap_or(0),
        })
    }

    /// Sets the node attributes with the time of an unfencing and with the digests of the devices' parameters.
    pub(crate) fn record_unfenced(&self, host: &str, action: &Action, context: &mut Context) {
        let parameters = self.graph.as_ref().map(|graph| graph.parameters(action)).unwrap_or_default();
        let digests = |kind: &str| parameters.get(&format!("CRM_meta_digests_{kind}")).map(String::as_str);
        let now = context.now.epoch.to_string();
        let values = [
            (UNFENCED_ATTRIBUTE, Some(now.as_str())),
            ("#digests-all", digests("all")),
            ("#digests-secure", digests("secure")),
        ];
        context.set_node_attributes(host, &values);
    }
}
