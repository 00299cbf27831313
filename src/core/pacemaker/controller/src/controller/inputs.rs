//! Passes the events of corosync, the other daemons, remote nodes and the clock to the parts.

use super::machine::Controller;
use crate::{
    cib::{Call, query},
    decision::Decision,
    diff::findings,
    fencing::{join_after_fencing, record_overtaken_fencing},
    graph::Graph,
    history::Histories,
    interface::{ConnectFailure, FencerPurpose, Greeting, NoResult},
    join::{hand_over_histories, handle_replaced, handle_stored_history, time_out_offer, write_start_state},
    leadership::{join_again, step_down},
    load::Load,
    membership::{
        add_controller, consider_new_nodes, declare_lost, handle_member_change, handle_pending_timeout,
        lose_controller, time_out_controller, update_members,
    },
    message::Message,
    node_entries::write_entries,
    operation::Agent,
    plan::Accepted,
    properties::{are_changed, options_in_reply, read_options},
    quorum::QuorumReport,
    state::State,
    timers::Timer,
};
use core_messages::{
    cib::{CallOptions, CibError, Notification, SUBTYPE, concerns, is_replacement, rc_of},
    controller::{part, task},
    executor::{Event, Operation as ExecutorOperation, is_relayed},
    exit,
    fencer::{Details, Event as Topic, FenceResult},
};
use core_peers::Host;
use core_types::{Level, Now};
use core_xml::Document;

impl Controller {
    /// Asks the executor what is under way, adds the nodes to the CIB, and requests the cluster's options; their answer ends the startup.
    pub fn handle_start(&mut self, now: Now) {
        self.handle_step(now, |parts, context| {
            parts.executor.ask_for_running(&context.own.name, None, context);
            if context.settings.is_restarted {
                context.call_cib(Call::Evidence, query(None, CallOptions::empty()));
            }
            parts.stop.handle_start(context);
            read_options(context);
            write_entries(context);
        });
    }

    /// Stops the controller as soon as the DC allows it. A second request does not wait for that.
    pub fn handle_stop(&mut self, now: Now) {
        self.handle_step(now, |parts, context| parts.stop.handle_signal(context));
    }

    /// Handles a change of the controllers' group. Names may still be empty.
    pub fn handle_group(&mut self, hosts: &[Host], now: Now) {
        self.handle_input(now, |controller| {
            let is_in = |id: u32| hosts.iter().any(|host| host.node == id);
            let left = controller.peers.ids(|peer| peer.is_online() && !is_in(peer.id()));
            let election_step = controller.parts.leadership.set_voters(hosts, now);
            controller.step(|parts, context| parts.quorum.give_head_start(&left, parts.leadership.dc(), context));
            for id in &left {
                controller.step(|parts, context| lose_controller(*id, &parts.leadership, context));
            }
            let mut has_new = false;
            for host in hosts {
                has_new |= controller.step(|_, context| add_controller(host, context));
            }
            controller.step(|parts, context| parts.leadership.apply_election_step(election_step, context));
            if !left.is_empty() {
                controller.step(|parts, context| parts.executor.rejoin_if_unconfirmed(context));
            }
            if has_new {
                controller.step(|_, context| consider_new_nodes(context));
            }
        });
    }

    /// Applies corosync's current node list: names may have changed, and nodes may have been removed. An empty list is ignored.
    pub fn handle_node_list(&mut self, nodes: &[Host], now: Now) {
        self.handle_input(now, |controller| {
            if !nodes.is_empty() {
                controller.peers.update_list(nodes);
            }
        });
    }

    /// Handles a change of corosync's membership or quorum. Names are those in its node list, and may be empty.
    pub fn handle_quorum(&mut self, members: &[Host], is_quorate: bool, now: Now) {
        self.handle_input(now, |controller| {
            let is_first = controller.peers.iter().all(|peer| !peer.is_member());
            for id in controller.step(|_, context| update_members(members, context)) {
                controller.step(|parts, context| handle_member_change(id, &parts.leadership, &parts.run, context));
                controller.step(|_, context| record_overtaken_fencing(id, context));
            }
            controller.step(|parts, context| parts.quorum.set_quorum(QuorumReport { is_quorate, is_first }, context));
            let from = if controller.is_leader() { part::LEADER } else { part::CONTROLLER };
            controller.send(Message::new(task::NOOP, part::CONTROLLER, from, None));
            controller.step(|_, context| consider_new_nodes(context));
        });
    }

    /// Handles the answer to [`crate::Action::Cib`]. An error is a negative number.
    pub fn handle_cib_reply(&mut self, number: u32, result: Result<Option<Document>, i32>, now: Now) {
        self.handle_input(now, |controller| controller.finish_call(number, result));
    }

    /// Passes the result of a request to the CIB manager to the part that waits for it.
    fn finish_call(&mut self, number: u32, result: Result<Option<Document>, i32>) {
        let Some(call) = self.calls.take(number) else { return };
        let failed = result.as_ref().err().copied();
        match call {
            Call::Write(what) | Call::Delete(what) => self.finish_change(&what, failed),
            Call::Intent(entry) => {
                self.finish_change("a pending operation", failed);
                self.step(|parts, context| parts.executor.handle_stored_intent(entry, failed.is_none(), context));
            }
            Call::Options => self.apply_options(result),
            Call::Version(join) => self.step(|parts, context| {
                let targets = parts.fencing.orphaned_targets();
                parts.member_join.handle_version(join, result, &targets, &parts.dc_join, &parts.leadership, context);
            }),
            Call::Synchronize(from) => {
                self.step(|parts, context| parts.dc_join.handle_synchronized(&from, result.map(drop), context));
            }
            Call::Join(host) => self.step(|_, context| handle_stored_history(&host, failed, context)),
            Call::ReadStartState => self.step(|_, context| write_start_state(result.ok().flatten().as_ref(), context)),
            Call::WriteStartState => {
                self.finish_change("the node's start state", failed);
                self.step(|parts, context| {
                    parts.member_join.confirm_join(&parts.leadership, &parts.executor, &parts.remotes, context);
                });
            }
            Call::RemoteHistory(node) => self.step(|parts, context| {
                parts.remotes.handle_history(&node, result.ok().flatten().as_ref(), &mut parts.executor, context);
            }),
            Call::Maintenance => {
                self.step(|parts, context| parts.remotes.handle_maintenance(result, &mut parts.executor, context));
            }
            Call::OwnFencing if matches!(result, Ok(Some(_))) => self.step(|_, context| join_after_fencing(context)),
            Call::OwnFencing => {}
            Call::Evidence => {
                if let Ok(Some(cib)) = result {
                    self.evidence.record_histories(&Histories::of_cib(&cib));
                }
            }
            Call::Plan => {
                if let Some(cib) = self.step(|parts, context| parts.plan.check_input(number, result, context)) {
                    self.step(|parts, context| {
                        parts.plan.ask_scheduler(number, cib, &parts.quorum, &parts.in_flight, &parts.fencing, context);
                    });
                } else if self.parts.plan.is_corrected() && self.state == State::Planning {
                    // after a join, the plan follows its end
                    self.request_plan("I_PE_CALC");
                }
            }
            Call::Permission(deletion) => {
                self.step(|parts, context| parts.executor.handle_permission(deletion, result.map(drop), context));
            }
        }
    }

    /// Logs a change that has failed. After a timeout, a join repeats what this and later changes may have left out.
    fn finish_change(&mut self, what: &str, failed: Option<i32>) {
        let Some(rc) = failed.filter(|rc| *rc != CibError::NotFound.rc()) else { return };
        self.log(Level::Warning, "cib_rsc_callback", format!("Could not change {what} in the CIB | rc={rc}"));
        if rc == CibError::TimedOut.rc() {
            self.calls.abandon(|call| matches!(call, Call::Write(_) | Call::Delete(_) | Call::Intent(_)));
            self.step(|_, context| join_again(context));
        }
    }

    /// Passes the cluster's options in the answer to a query on to the parts. The first answer ends the startup.
    fn apply_options(&mut self, result: Result<Option<Document>, i32>) {
        let Some(options) = self.step(|_, context| options_in_reply(result, context)) else { return };
        let former = std::mem::replace(&mut self.options, options);
        self.parts.leadership.set_election_timeout(self.options.election_timeout);
        if self.state == State::Starting {
            self.step(|parts, context| parts.leadership.finish_startup(context));
        }
        self.step(|parts, context| parts.jobs.report_load(context));
        if former.watchdog_timeout != self.options.watchdog_timeout || former.safeguards != self.options.safeguards {
            self.step(|parts, context| parts.fencing.review_watchdogs(&parts.remotes, context));
        }
    }

    /// Handles a notification of the CIB manager.
    pub fn handle_cib_event(&mut self, notification: &Document, now: Now) {
        self.handle_input(now, |controller| {
            if notification.attribute(notification.root(), SUBTYPE) == Some(Notification::Replace.name()) {
                controller.step(|_, context| handle_replaced(notification, context));
                return;
            }
            if rc_of(notification).is_some_and(|rc| rc < 0) {
                return;
            }

            let found = findings(notification);
            if !is_replacement(notification) {
                let results = Histories::of_change(notification, &found, &controller.peers);
                controller.evidence.record_change(&results);
                controller.step(|parts, context| {
                    parts.remotes.absences.handle_cib_change(notification, &results, context);
                    for (host, resource) in found.iter().filter_map(|found| found.cleared_failure(notification)) {
                        parts.fencing.handle_cleanup(host, resource, context);
                    }
                });
                for (id, resource, entry) in found.iter().filter_map(|found| found.patched_digests(notification)) {
                    let node = controller.peers.name_of(id).unwrap_or(id);
                    controller.parts.executor.adopt_digests(node, resource, notification, entry);
                }
            }

            controller.step(|parts, context| parts.remotes.follow_maintenance(notification, context));
            if are_changed(notification) {
                controller.step(|_, context| read_options(context));
            }
            if concerns(notification, "/cib/configuration") {
                controller.step(|parts, context| parts.fencing.review_watchdogs(&parts.remotes, context));
            }
            if controller.is_leader() {
                controller.step(|parts, context| {
                    parts.run.handle_cib_change(notification, found, &mut parts.in_flight, context);
                });
            }
            controller.step(|_, context| handle_replaced(notification, context));
        });
    }

    /// Starts the transition in the scheduler's answer, unless `reference` is that of an outdated request. `input` is
    /// the file with the CIB that the graph was computed from.
    pub fn handle_graph(&mut self, reference: &str, graph: Document, input: &str, now: Now) {
        self.handle_input(now, |controller| {
            let graph = Graph::read(graph, controller.settings.release);
            let accepted = controller.step(|parts, context| parts.plan.accept_graph(reference, &graph, context));
            let Some(Accepted { term, deferred }) = accepted else { return };

            controller.step(|parts, context| parts.run.load_graph(graph, term, input, context));
            controller.enter_state(State::Running, "I_PE_SUCCESS");
            if let Some(change) = deferred {
                controller.continue_work();
                controller.carry_out(Decision::WeighAttribute(change));
            }
        });
    }

    /// Repeats the request for a transition if the lost scheduler had not answered it. If that goes on, another node
    /// becomes the DC.
    pub fn handle_scheduler_lost(&mut self, now: Now) {
        self.handle_step(now, |parts, context| parts.plan.handle_scheduler_lost(context));
    }

    /// Handles an attribute daemon that has accepted no change for a long time. A DC cannot count failures or stop nodes then.
    pub fn handle_attributes_unreachable(&mut self, now: Now) {
        self.handle_step(now, |_, context| {
            context.log(Level::Error, "update_attrd", "Could not update attributes: no connection to their daemon");
            step_down("the attribute daemon", context);
        });
    }

    /// Handles a new connection to the fencer: sends the requests that have waited for it.
    pub fn handle_fencer_connected(&mut self, now: Now) {
        self.handle_step(now, |parts, context| parts.fencing.handle_fencer_connected(&parts.remotes, context));
    }

    /// Handles the loss of the fencer. [`Controller::handle_fencer_result`] follows for each request that it had.
    pub fn handle_fencer_lost(&mut self, now: Now) {
        self.handle_step(now, |parts, _| parts.fencing.handle_fencer_lost());
    }

    /// Handles the end of an [`crate::Action::Fencer`].
    pub fn handle_fencer_result(&mut self, purpose: FencerPurpose, result: Result<FenceResult, NoResult>, now: Now) {
        self.handle_step(now, |parts, context| {
            parts.fencing.handle_fencer_result(purpose, result, &parts.remotes, context);
        });
    }

    /// Handles a notification of the fencer.
    pub fn handle_fencer_notification(&mut self, topic: Topic, details: &Details, now: Now) {
        self.handle_step(now, |parts, context| {
            parts.fencing.handle_fencer_notification(topic, details, &parts.leadership, context);
        });
    }

    /// Records that sbd runs on this node.
    pub fn handle_sbd_found(&mut self, now: Now) {
        self.handle_input(now, |controller| controller.settings.has_watchdog = true);
    }

    /// Handles an executor's answer to [`crate::Action::Execute`]. `None` if there was no answer.
    pub fn handle_executor_reply(&mut self, number: u32, reply: Option<&Document>, now: Now) {
        self.handle_step(now, |parts, context| parts.executor.handle_executor_reply(number, reply, context));
    }

    /// Handles an executor's notification: a result, a relayed message or a new client. `remote` names the remote node
    /// that sent it; `None` stands for the local executor.
    pub fn handle_executor_event(&mut self, remote: Option<&str>, notice: &Document, now: Now) {
        self.handle_input(now, |controller| match (Event::of(notice).map(|event| event.operation), remote) {
            (_, Some(node)) if is_relayed(notice) => {
                controller
                    .step(|parts, context| parts.sessions.handle_relayed(node, notice, &mut parts.remotes, context));
            }
            (Some(ExecutorOperation::Execute), _) => controller.step(|parts, context| {
                parts.executor.handle_result_notice(remote.unwrap_or(&context.own.name), notice, context);
            }),
            (Some(ExecutorOperation::NewClient), Some(node)) => {
                controller.step(|parts, context| parts.remotes.handle_takeover(node, &mut parts.executor, context));
            }
            _ => {}
        });
    }

    /// Handles the loss of the local executor, and returns the exit code. Its agents run on. Unless its successor waits for
    /// them (`has_inheritance`), probes would miss a resource that is still starting. The controller then stays down, so
    /// that its node is fenced.
    pub fn handle_executor_lost(&mut self, has_inheritance: bool) -> u8 {
        if has_inheritance {
            exit::ERROR
        } else {
            self.step(|parts, context| parts.executor.exit_code_after_loss(context))
        }
    }

    /// Caches an agent's meta-data and records the results that waited for it. `text` is `None` if the agent could not
    /// be run.
    pub fn handle_metadata(&mut self, agent: &Agent, text: Option<&str>, now: Now) {
        self.handle_step(now, |parts, context| parts.executor.handle_metadata(agent, text, context));
    }

    /// Handles the result of [`crate::RemoteAction::TryPort`].
    pub fn handle_remote_port(&mut self, node: &str, is_open: bool, now: Now) {
        self.handle_step(now, |parts, context| parts.remotes.absences.handle_port(node, is_open, context));
    }

    /// Stores what a remote node has said about itself. [`Controller::handle_remote_connected`] follows.
    pub fn handle_remote_greeting(&mut self, node: &str, greeting: Greeting, now: Now) {
        self.handle_step(now, |parts, _| parts.remotes.set_greeting(node, greeting));
    }

    /// Handles the result of an attempt to connect to a remote node. Retries after a failure that is not final, if the
    /// operation has time left.
    pub fn handle_remote_connected(&mut self, node: &str, result: Result<(), ConnectFailure>, now: Now) {
        self.handle_step(now, |parts, context| {
            parts.remotes.handle_connect_result(node, result, &mut parts.executor, context);
        });
    }

    /// Handles a connection to a remote node that was lost.
    pub fn handle_remote_lost(&mut self, node: &str, now: Now) {
        self.handle_step(now, |parts, context| {
            parts.remotes.handle_lost_connection(node, &mut parts.executor, context);
        });
    }

    /// Removes a session whose connection to its daemon has ended, and notifies the remote node.
    pub fn handle_session_ended(&mut self, session: &str, now: Now) {
        self.handle_step(now, |parts, context| parts.sessions.end_session(session, context));
    }

    /// Stores this node's load, and reports it to the other controllers if that changes its limit.
    pub fn handle_load(&mut self, load: Load, now: Now) {
        self.handle_step(now, |parts, context| parts.jobs.set_load(load, context));
    }

    /// Handles the expired timers, including those of the election.
    pub fn tick(&mut self, now: Now) {
        self.handle_input(now, |controller| {
            controller.step(|parts, context| parts.leadership.tick_election(context));
            for timer in controller.timers.expired(now) {
                // an earlier timer may have stopped or restarted this one
                if controller.timers.take_if_expired(timer, now) {
                    controller.handle_timer(timer);
                }
            }
        });
    }

    /// Carries out what an expired timer stands for; see [`Timer`].
    fn handle_timer(&mut self, timer: Timer) {
        match timer {
            // the DC that has offered to join may no longer lead
            Timer::Leader if self.parts.leadership.dc().is_some() => self.look_for_leader("I_PENDING"),
            Timer::Leader => {
                self.log(Level::Info, "crm_timer_popped", "Election Trigger just popped | input=I_DC_TIMEOUT");
                self.call_election("I_DC_TIMEOUT");
            }
            Timer::Offer(node) => self.step(|_, context| time_out_offer(node, context)),
            Timer::Finalization => {
                self.log(Level::Error, "crm_timer_popped", "Nodes did not complete their join in time");
                self.call_election("I_ELECTION");
            }
            Timer::Return(node) => self.step(|parts, context| declare_lost(node, &parts.run, context)),
            Timer::Ready(node) => self.step(|_, context| time_out_controller(node, context)),
            Timer::Pending(node) => self.step(|_, context| handle_pending_timeout(node, context)),
            Timer::Cib => {
                if let Some(number) = self.calls.watched() {
                    self.log(Level::Warning, "cib_async_timeout_handler", format!("Async call {number} timed out"));
                    self.finish_call(number, Err(CibError::TimedOut.rc()));
                }
            }
            Timer::Attributes => self.step(|parts, context| parts.plan.stop_awaiting_attributes(context)),
            Timer::Delay | Timer::History => self.request_plan("I_PE_CALC"),
            Timer::Quorum => self.step(|parts, context| parts.run.abort_transition("Quorum gained", context)),
            // A waiting plan or action continues after every event.
            Timer::Startup | Timer::Pause(_) | Timer::HeadStart | Timer::Silence(_) => {}
            Timer::Scheduler => {
                self.log(Level::Critical, "controld_sched_timeout", "The scheduler did not answer in time");
                self.exit(exit::FATAL);
            }
            Timer::Recheck => {
                self.log(Level::Info, "crm_timer_popped", "Cluster Recheck Timer just popped | input=I_PE_CALC");
                self.request_plan("I_PE_CALC");
            }
            Timer::Action(action) => self.step(|parts, context| parts.run.handle_action_timeout(action, context)),
            Timer::InFlight => self.step(|parts, context| parts.in_flight.handle_deadline(context)),
            Timer::Operation(number) => {
                self.step(|parts, context| parts.executor.give_up(number, "The executor did not end it", context));
            }
            Timer::Cancellation(number) => self.step(|parts, context| parts.executor.drop_cancelled(number, context)),
            Timer::Connection(operation, timer) => self.step(|parts, context| {
                parts.remotes.handle_connection_timer(operation, timer, &mut parts.executor, context);
            }),
            Timer::Absences => self.step(|parts, context| parts.remotes.absences.try_ports(context)),
            Timer::RemoteStopRequests => self.step(|parts, context| parts.remotes.absences.repeat_requests(context)),
            Timer::Fencing(timer) => {
                self.step(|parts, context| parts.fencing.handle_fencing_timer(timer, &parts.remotes, context));
            }
            Timer::Escalation => {
                self.log(Level::Error, "crm_timer_popped", "Shutdown Escalation just popped: stopping without the DC");
                self.step(|parts, context| hand_over_histories(&parts.executor, &parts.remotes, context));
                self.step(|parts, context| parts.stop.escalate(&mut parts.executor, context));
            }
        }
    }
}
