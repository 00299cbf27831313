//! The one-time operations that executors have not ended. Each gets a result in time, and the DC can learn of it.
//!
//! Operations outlive the controller that has requested them. Systole's executor announces them to the next one.

use super::{
    history::History,
    state::{Call, Executor, Pending},
};
use crate::{
    context::Context,
    graph::allowed_time,
    operation::{Agent, Finished, Operation},
    report::{Report, Running},
    timers::Timer,
};
use core_agents::{ExecStatus, ocf};
use core_cib_model::status::names;
use core_messages::{
    controller::TransitionKey,
    departure::Departure,
    executor::{Command, Registration, decode_time, options},
};
use core_status::Task;
use std::time::Duration;

/// Time by which this controller lets an operation time out before the DC would. Only its own record outlasts the next join.
const LEAD: Duration = Duration::from_secs(1);

fn changes_resource(operation: &Operation) -> bool {
    operation.interval == 0 && !matches!(operation.task, Task::Monitor | Task::Notify)
}

/// Returns how long this controller waits for the result of an operation that has begun.
pub(super) fn result_timeout(operation: &Operation, context: &Context) -> Duration {
    let delay = context.options.network_delay;
    allowed_time(operation.timeout, delay) + delay.saturating_sub(LEAD).max(LEAD)
}

impl Executor {
    /// Asks a node's executor for its operations. `connecting` is the number of the pending operation that waits for the answer.
    pub(crate) fn ask_for_running(&mut self, node: &str, connecting: Option<u32>, context: &mut Context) {
        let command =
            Command::recurring(None).with_options((options::ANNOUNCE_RUNNING | options::MANAGED).cast_unsigned());
        self.call_executor(node, Call::List(connecting), command, context);
    }

    /// Tells the local executor that this node's shutdown has begun, so that an exit of a service causes no extra monitor.
    pub(crate) fn tell_of_stop(&mut self, context: &mut Context) {
        let node = context.own.name.clone();
        let poke = Command::poke().with_options(options::STOPPING.cast_unsigned());
        self.call_executor(&node, Call::Check, poke, context);
    }

    /// Tracks an operation that an executor has announced, with its agent in `resource`, and reports it to the DC.
    pub(super) fn adopt_running(&mut self, announced: Finished, resource: &Registration<'_>, context: &mut Context) {
        let Finished { mut operation, call, execution, .. } = announced;
        let text = |text: Option<&str>| text.unwrap_or_default().to_owned();
        let provider = resource.provider.map(str::to_owned);
        operation.agent = Agent { class: text(resource.class), provider, kind: text(resource.kind) };
        let number = self.next_number();
        let controller = context.settings.id.clone();
        let made_up = TransitionKey { action: number.into(), transition: -1, expected_code: ocf::OK, controller };
        operation.key.get_or_insert_with(|| made_up.to_string());
        self.request_metadata(&operation, context);

        // The lost controller may not have written the entry, by which tools see that an outage has begun.
        if matches!(operation.task, Task::Stop | Task::Demote) && context.is_local_node(&operation.node) {
            self.record_pending(&operation, context);
        }

        let node = operation.node.clone();
        self.track(number, Pending::new(operation, Some(call), None), decode_time(execution), context);
        context.send(self.report_running(node, context).message());
    }

    /// Adds a pending operation that has run for the time `elapsed`. A one-time operation gets a deadline: it may wait for the others
    /// on its resource, and then has its timeout and `cluster-delay`.
    pub(super) fn track(&mut self, number: u32, pending: Pending, elapsed: Duration, context: &mut Context) {
        let operation = &pending.operation;
        context.evidence.record_order(operation);

        if operation.interval == 0 {
            // Behind an agent that hangs, a late result of a notification would abort each transition before the stop.
            let may_wait = operation.task != Task::Notify;
            let ahead = self.pending_numbers(|other| may_wait && other.is_for(&operation.node, &operation.resource));
            let queue = ahead
                .into_iter()
                .filter_map(|other| context.timers.time_left(Timer::Operation(other), context.now))
                .max();
            let own = operation.start_delay + result_timeout(operation, context);
            context.start_timer(Timer::Operation(number), queue.unwrap_or_default() + own.saturating_sub(elapsed));
        }
        self.pending.insert(number, pending);
    }

    /// Returns whether an operation that changes a resource is under way on any node. A fence device does not count, because a second
    /// copy does no harm.
    pub(crate) fn changes_resources(&self) -> bool {
        let mut operations = self.pending.values().map(|pending| &pending.operation);
        operations.any(|operation| changes_resource(operation) && operation.agent.class != "stonith")
    }

    /// Records a timeout for each agent that is changing a resource on this node, because no controller will see its result.
    ///
    /// A pending entry has replaced the resource's last result, so the history no longer shows it as active. Only a failure makes
    /// the reference's DC fence a node that has asked to stop.
    pub(crate) fn abandon_changes(&mut self, context: &mut Context) {
        let is_meant = |operation: &Operation| {
            changes_resource(operation) && context.is_local_node(&operation.node) && !operation.is_on_connection()
        };
        for number in self.pending_numbers(is_meant) {
            self.give_up(number, "Pacemaker has stopped before the operation ended", context);
        }
    }

    /// Returns what is under way on a node. Probes change nothing, and are left out.
    ///
    /// So is a migration to a lost member. Its failure would restart the resource, but one that queues behind it can succeed.
    pub(crate) fn report_running(&self, node: String, context: &Context) -> Report {
        let is_doomed = |operation: &Operation| {
            let target = operation.meta(names::MIGRATE_TARGET).and_then(|name| context.peers.find(name));
            operation.task == Task::MigrateTo && target.is_some_and(|target| !target.is_member())
        };
        let is_meant = |operation: &Operation| {
            operation.node == node && operation.interval == 0 && !operation.is_probe() && !is_doomed(operation)
        };

        let pending = self.pending.iter().filter(|(_, pending)| is_meant(&pending.operation));
        let operations = pending.filter_map(|(number, Pending { operation, .. })| {
            // the timer of an operation from this very step does not run yet, and those on connections have their own
            let time_left = context.timers.time_left(Timer::Operation(*number), context.now);
            let time_left = time_left.unwrap_or(operation.timeout.unwrap_or_default() + context.options.network_delay);
            Some(Running { resource: operation.resource.clone(), key: operation.key.clone()?, time_left })
        });

        let is_used = self.is_used(&node, context);
        let has_just_booted = !is_used && !context.has_joined;
        Report { operations: operations.collect(), is_used, has_just_booted, node: node.into() }
    }

    /// Returns whether a node may have run resources since it booted. A remote node does not say whether it has rebooted.
    fn is_used(&self, node: &str, context: &Context) -> bool {
        let has_predecessor = context.settings.is_restarted || context.settings.has_run_since_boot;
        let has_active = self.histories.get(node).is_some_and(|histories| histories.values().any(History::is_active));

        !context.is_local_node(node) || has_predecessor || has_active
    }

    /// Records a timeout for a pending operation. Its agent may run on, as one that cannot be killed does.
    ///
    /// A fence device is left to the DC. Its stop can queue behind a fencing, and a lasting failure would get this node fenced.
    pub(crate) fn give_up(&mut self, number: u32, reason: &str, context: &mut Context) {
        if !self
            .operation(number)
            .filter(|operation| operation.agent.class != "stonith")
            .is_some_and(|operation| context.depart(Departure::OperationsAreAwaited, operation.key()))
        {
            return;
        }
        let Some((operation, call, locked_since)) = self.end_pending(number, true, context) else { return };

        let call = if call > 0 { call } else { self.next_call_id(&operation) };
        let result = (ocf::UNKNOWN_ERROR, ExecStatus::Timeout);
        self.record_result(
            Finished::without_agent(operation, call, result, reason, context.now.epoch),
            locked_since,
            context,
        );
    }
}
