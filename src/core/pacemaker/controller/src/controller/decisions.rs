//! Carries out the decisions of the parts, and runs the sequences that involve several parts.

use super::machine::Controller;
use crate::{
    cib::Call,
    decision::{Decision, FencingDecision, JoinDecision, RemoteDecision},
    in_flight::InFlight,
    interface::Action,
    leadership::step_down,
    membership::{declare_lost, delete_attributes_of_lost_nodes},
    plan::{plan_after_delay, schedule_recheck},
    properties::{read_options, write_properties},
    remote::{handle_lost_watcher, record_fenced_guest, report_remote},
    route::Source,
    state::State,
    timers::Timer,
};

impl Controller {
    /// Carries out a decision, or passes it to the part that it concerns.
    pub(super) fn carry_out(&mut self, decision: Decision) {
        match decision {
            Decision::Act(action) => self.actions.push(action),
            Decision::Send(message) => self.send(message),
            Decision::Route(message) => {
                let message = self.add_reference(message);
                self.route(message, Source::Local);
            }
            Decision::Forward(message) => self.route(message, Source::Local),
            Decision::CallCib(call, command) => self.actions.push(Action::Cib(self.calls.add(call), command)),
            Decision::AbandonSynchronization => self.calls.abandon(|call| matches!(call, Call::Synchronize(_))),
            Decision::StartTimer(timer, delay) => self.timers.start(timer, delay, self.now),
            Decision::StopTimer(timer) => self.timers.stop(timer),
            Decision::StopConnectionTimers(number) => self.timers.stop_those_of_connection(number),
            Decision::EnterState { state, input } => self.enter_state(state, input),

            Decision::LookForLeader { input } => self.look_for_leader(input),
            Decision::CallElection { input } => self.call_election(input),
            Decision::BeginDcWork => self.begin_dc_work(),
            Decision::ReleaseLeadership => self.step(|parts, context| parts.leadership.release_leadership(context)),
            Decision::EndDcWork => self.end_dc_work(),
            Decision::StepDown { daemon } => self.step(|_, context| step_down(daemon, context)),

            Decision::Join(decision) => self.carry_out_join(decision),
            Decision::RepeatLoadReport => {
                self.parts.jobs.forget_report();
                self.step(|parts, context| parts.jobs.report_load(context));
            }

            Decision::AddController(name) => {
                self.step(|parts, context| parts.fencing.handle_new_fencing_peer(&name, context));
            }
            Decision::RemoveController(name) => {
                self.parts.jobs.forget_node(&name);
                self.parts.fencing.outdate_fencing_requests(&name);
                self.step(|_, context| handle_lost_watcher(&name, context));
            }
            Decision::DeclareLost(id) => self.step(|parts, context| declare_lost(id, &parts.run, context)),

            Decision::RequestPlan { input } => self.request_plan(input),
            Decision::PlanAfterDelay => self.step(|_, context| plan_after_delay(context)),
            Decision::PlanAfterChange => self.step(|parts, context| parts.plan.handle_cib_change(context)),
            Decision::WeighAttribute(change) => {
                self.step(|parts, context| parts.plan.handle_attribute(change, &mut parts.run, context));
            }
            Decision::BecomeIdle => self.become_idle(),
            Decision::AwaitAttribute { node, name, value } => {
                self.parts.plan.await_attribute(&node, name, value, self.now);
            }
            Decision::Abort { next, reason } => {
                self.step(|parts, context| parts.run.abort_transition_with(next, reason, context));
            }
            Decision::FinishAction { number, has_failed } => {
                self.step(|parts, context| parts.run.finish_action(number, has_failed, context));
            }
            Decision::FailActions { node, reason } => {
                self.step(|parts, context| parts.run.fail_actions_on(&node, reason, context));
            }

            Decision::ReplaceInFlight { member, reports } => {
                self.parts.fencing.handle_reports(&reports);
                self.step(|parts, context| parts.in_flight.handle_reports(&member, reports, context));
            }
            Decision::RecordFencing(node) => self.step(|parts, context| {
                parts.in_flight.forget_node(&node, context);
                parts.fencing.forget_node(&node);
                parts.remotes.absences.end(&node, context);
                if context.evidence.record_fencing(&node) {
                    context.abort_transition("The source of a migration was fenced");
                }
            }),
            Decision::ForgetInFlight(node) => self.step(|parts, context| parts.in_flight.forget_node(&node, context)),

            Decision::Fencing(decision) => self.carry_out_fencing(decision),

            Decision::RefuseOperation { operation, reason } => {
                self.step(|parts, context| parts.executor.refuse_operation(operation, reason, context));
            }
            Decision::RefuseWaitingOperations => {
                self.step(|parts, context| parts.executor.refuse_waiting(|_| true, "Ordered by a former DC", context));
            }

            Decision::Remote(decision) => self.carry_out_remote(decision),

            Decision::TellExecutorOfStop => self.step(|parts, context| parts.executor.tell_of_stop(context)),
            Decision::RepeatStopRequest => self.step(|parts, context| parts.stop.repeat_stop_request(context)),
            Decision::StopPermanently => self.step(|parts, context| parts.stop.stop_permanently(context)),
            Decision::FinishStop => self.finish_stop(),
            Decision::Exit(code) => self.exit(code),
        }
    }

    /// Carries out a decision about a join.
    fn carry_out_join(&mut self, decision: JoinDecision) {
        match decision {
            JoinDecision::Start { input } => self.start_join(input),
            JoinDecision::SendOffers => self.step(|parts, context| parts.dc_join.send_join_offers(context)),
            JoinDecision::Continue => self.step(|parts, context| parts.dc_join.continue_join(&parts.run, context)),
            JoinDecision::RestartIfSourceLost(name) => {
                self.step(|parts, context| parts.dc_join.restart_join_if_source_lost(&name, context));
            }
            JoinDecision::RepeatIfOutdated(id) => {
                self.step(|parts, context| parts.dc_join.repeat_outdated_join(id, context));
            }
            JoinDecision::RepeatRequest => {
                self.step(|parts, context| parts.member_join.repeat_request(&parts.leadership, context));
            }
            JoinDecision::Finish => self.finish_join(),
            JoinDecision::Confirm => self.step(|parts, context| {
                parts.member_join.confirm_join(&parts.leadership, &parts.executor, &parts.remotes, context);
            }),
            JoinDecision::WithdrawConfirmation => self.parts.member_join.withdraw_confirmation(),
        }
    }

    /// Carries out a decision about fencing.
    fn carry_out_fencing(&mut self, decision: FencingDecision) {
        match decision {
            FencingDecision::Request { action, order } => {
                self.step(|parts, context| parts.fencing.request_fencing(action, order, context));
            }
            FencingDecision::WithdrawRequests => {
                self.step(|parts, context| parts.fencing.withdraw_fencing_requests(context));
            }
            FencingDecision::ForgetFencedLeaders => self.parts.fencing.forget_former_leaders(),
            FencingDecision::ReviewWatchdogs => {
                self.step(|parts, context| parts.fencing.review_watchdogs(&parts.remotes, context));
            }
        }
    }

    /// Carries out a decision about remote nodes.
    fn carry_out_remote(&mut self, decision: RemoteDecision) {
        match decision {
            RemoteDecision::RunOnConnection(number) => {
                self.step(|parts, context| parts.remotes.schedule_on_connection(number, &mut parts.executor, context));
            }
            RemoteDecision::FinishConnecting { number, reply } => self.step(|parts, context| {
                parts.remotes.finish_connecting(number, reply.as_ref(), &mut parts.executor, context);
            }),
            RemoteDecision::FinishPoke { number, has_answered } => self.step(|parts, context| {
                parts.remotes.handle_poke_reply(number, has_answered, &mut parts.executor, context);
            }),
            RemoteDecision::FailConnection(node) => {
                self.step(|parts, context| parts.remotes.fail_connection(&node, &mut parts.executor, context));
            }
            RemoteDecision::CheckWatchdog { node, is_listed } => {
                self.step(|parts, context| {
                    parts.remotes.check_remote_watchdog(&node, is_listed, &mut parts.executor, context);
                });
            }
            RemoteDecision::CloseSessions(node) => self.parts.sessions.close_all_of(&node),
            RemoteDecision::Report(state) => {
                self.step(|parts, context| report_remote(&state, &parts.run, &parts.leadership, context));
            }
            RemoteDecision::RecordFencedGuest(node) => self.step(|_, context| record_fenced_guest(&node, context)),
            RemoteDecision::SetMaintenance(changes) => {
                self.step(|parts, context| parts.remotes.write_maintenance(&changes, context));
            }
        }
    }

    /// Changes the state and logs the change. Stops the timers of other states, and drops a request for a transition
    /// unless the state is `Planning`. An election aborts the running transition. `input` is the reference's name of the reason.
    pub(super) fn enter_state(&mut self, state: State, input: &str) {
        let before = std::mem::replace(&mut self.state, state);
        if state != State::Planning {
            self.parts.plan.cancel();
        }
        self.timers.stop_those_of_other_states(state);
        if before == state {
            return;
        }
        self.actions.push(Action::Log(before.describe_change(state, input)));
        // the transition was planned for other members
        if state == State::Electing && !self.parts.run.is_over() {
            self.step(|parts, context| parts.run.abort_transition("Peer Cancelled", context));
        }
    }

    /// Enters `S_PENDING`, forgets the DC and announces this node. `input` names the reason in the log.
    pub(super) fn look_for_leader(&mut self, input: &str) {
        self.enter_state(State::Pending, input);
        self.step(|parts, context| parts.leadership.announce(context));
    }

    /// Starts an election and forgets the DC, unless this controller is starting or stopping. `input` names the reason
    /// in the log.
    pub(super) fn call_election(&mut self, input: &str) {
        if !matches!(self.state, State::Starting | State::Stopping) {
            self.enter_state(State::Electing, input);
            self.step(|parts, context| parts.leadership.start_election(context));
        }
    }

    /// Writes the DC's properties, cleans up after lost nodes and starts a join round.
    fn begin_dc_work(&mut self) {
        self.step(|_, context| write_properties(context));
        // rules in the options may have another result by now
        self.step(|_, context| read_options(context));
        self.step(|_, context| delete_attributes_of_lost_nodes(context));
        self.step(|parts, context| parts.fencing.record_fenced_former_leaders(context));
        self.start_join("I_ELECTION_DC");
    }

    /// Drops the transition, the requests to the scheduler and the fencer, and their timers.
    fn end_dc_work(&mut self) {
        self.parts.run.drop_all();
        self.parts.in_flight = InFlight::default();
        self.parts.plan.resign();
        self.step(|parts, context| parts.fencing.drop_fencing_requests(context));
        self.timers.stop_those_of_dc();
    }

    /// Enters `S_INTEGRATION` and starts a new join round. This node takes part like all others, so it forgets the DC.
    fn start_join(&mut self, input: &str) {
        self.enter_state(State::Integrating, input);
        self.parts.leadership.clear_dc();
        self.step(|parts, context| parts.dc_join.start_round(context));
    }

    /// Writes the quorum to the CIB and requests a transition, after all nodes have joined.
    fn finish_join(&mut self) {
        self.step(|parts, context| parts.quorum.write_quorum(context));
        // the former DC may have got the request
        self.parts.stop.forget_request();
        self.step(|parts, context| parts.stop.repeat_stop_request(context));
        self.request_plan("I_FINALIZED");
    }

    /// Starts a request for a new transition, as the DC, and drops an earlier one. It first waits for the open changes
    /// of the CIB. `input` names the reason in the log.
    pub(super) fn request_plan(&mut self, input: &str) {
        if self.is_leader() {
            self.enter_state(State::Planning, input);
            self.timers.stop(Timer::Scheduler);
            self.parts.plan.request(&self.calls);
        }
    }

    /// Enters `S_IDLE` and starts the recheck timer. If this controller is to stop, repeats its shutdown request when
    /// that is due.
    fn become_idle(&mut self) {
        self.enter_state(State::Idle, "I_TE_SUCCESS");
        self.step(|parts, context| parts.stop.repeat_stop_request(context));
        self.step(|parts, context| schedule_recheck(parts.run.recheck_by(), context));
    }

    /// Enters `S_STOPPING` and ends this controller in an orderly way.
    pub(super) fn finish_stop(&mut self) {
        let is_escalated = !self.timers.is_running(Timer::Escalation);

        // The last nodes of a cluster stop without quorum, but nobody is left who could have fenced them.
        let is_last = self.parts.quorum.had_quorum() && !self.peers.misses_any();
        if (self.parts.quorum.has_quorum() || is_last) && !is_escalated {
            self.actions.push(Action::RecordCleanStop);
        }

        self.enter_state(State::Stopping, "I_STOP");
        self.step(|parts, context| parts.stop.announce_stop(&parts.executor, context));
    }

    /// Enters `S_STOPPING` and makes the daemon exit with this code.
    pub(super) fn exit(&mut self, code: u8) {
        self.enter_state(State::Stopping, "I_TERMINATE");
        self.actions.push(Action::Exit(code));
    }
}
