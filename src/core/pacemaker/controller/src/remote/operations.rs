//! Operations on the connections to remote nodes, as the DC orders them. Their results are recorded like those of agents.

use super::remotes::Remotes;
use crate::{
    context::Context,
    executor::Executor,
    operation::{Agent, Finished, Operation},
    timers::{ConnectionTimer, Timer},
};
use core_agents::{ExecStatus, ocf};
use core_messages::executor::REMOTE_PORT;
use core_status::Task;

const DONE: (i32, ExecStatus) = (ocf::OK, ExecStatus::Done);
pub(super) const FAILED: (i32, ExecStatus) = (ocf::UNKNOWN_ERROR, ExecStatus::Error);

impl Remotes {
    /// Starts a pending operation on a remote connection, after its start delay.
    pub(crate) fn schedule_on_connection(&mut self, number: u32, executor: &mut Executor, context: &mut Context) {
        let Some(delay) = executor.operation(number).map(|operation| operation.start_delay) else {
            return;
        };
        if delay.is_zero() {
            self.run_on_connection(number, executor, context);
        } else {
            let timer = Timer::Connection(number, ConnectionTimer::Begin);
            context.start_timer(timer, delay);
        }
    }

    /// Opens, checks or closes a remote connection, as the pending operation demands. After a migration, a stop waits
    /// up to half its timeout for the takeover.
    fn run_on_connection(&mut self, number: u32, executor: &mut Executor, context: &mut Context) {
        let Some(operation) = executor.operation(number) else { return };
        let (node, timeout) = (operation.resource.clone(), operation.connection_timeout());
        match operation.task {
            Task::Start | Task::MigrateFrom => {
                self.absences.end(&node, context);
                self.open_connection(number, executor, context);
            }
            Task::Monitor => self.run_connection_monitor(number, executor, context),
            Task::Stop if self.awaits_takeover(&node) => {
                let timer = Timer::Connection(number, ConnectionTimer::Takeover);
                context.start_timer(timer, timeout / 2);
            }
            Task::Stop => {
                self.absences.handle_stop(operation, endpoint(operation, context), context);
                self.close_connection(number, executor, context);
            }
            Task::MigrateTo => {
                self.expect_takeover(&node);
                end_on_connection(number, DONE, "", executor, context);
            }
            // the only parameter that can be reloaded is for the scheduler
            Task::Reload | Task::ReloadAgent | Task::Notify => end_on_connection(number, DONE, "", executor, context),
            _ => {
                let result = (ocf::UNIMPLEMENTED, ExecStatus::Error);
                end_on_connection(number, result, "Operation not supported", executor, context);
            }
        }
    }

    /// Continues the pending operation with this number after one of its timers has expired.
    pub(crate) fn handle_connection_timer(
        &mut self,
        number: u32,
        timer: ConnectionTimer,
        executor: &mut Executor,
        context: &mut Context,
    ) {
        match timer {
            ConnectionTimer::Begin => self.run_on_connection(number, executor, context),
            ConnectionTimer::Retry => self.try_to_connect(number, executor, context),
            ConnectionTimer::Timeout => self.handle_monitor_timeout(number, executor, context),
            ConnectionTimer::Repeat => self.run_connection_monitor(number, executor, context),
            ConnectionTimer::Takeover => self.close_connection(number, executor, context),
        }
    }

    /// Ends the stop of a connection that another controller has taken over.
    pub(super) fn end_awaited_stop(&mut self, node: &str, executor: &mut Executor, context: &mut Context) {
        let is_meant = |timer: &Timer| match timer {
            Timer::Connection(number, ConnectionTimer::Takeover) => {
                executor.operation(*number).is_some_and(|operation| operation.resource == node)
            }
            _ => false,
        };
        if let Some(Timer::Connection(number, _)) = context.timers.running().find(is_meant) {
            self.close_connection(number, executor, context);
        }
    }
}

/// Fails all recurring monitors of a connection. Without one, the next operation on its node shows the loss.
pub(super) fn fail_monitors(node: &str, reason: &str, executor: &mut Executor, context: &mut Context) {
    let is_meant = |operation: &Operation| operation.is_on_connection_to(node) && operation.interval > 0;
    for number in executor.pending_numbers(is_meant) {
        end_on_connection(number, FAILED, reason, executor, context);
    }
}

/// Ends an operation on a connection and records its result. A recurring monitor goes on after a success.
pub(super) fn end_on_connection(
    number: u32,
    (code, status): (i32, ExecStatus),
    reason: &str,
    executor: &mut Executor,
    context: &mut Context,
) {
    let goes_on = executor.operation(number).is_some_and(|operation| operation.interval > 0) && (code, status) == DONE;
    let Some((operation, call, locked_since)) = executor.end_pending(number, !goes_on, context) else { return };
    if !goes_on {
        context.stop_connection_timers(number);
    }
    let finished = Finished::without_agent(operation, call, (code, status), reason, context.now.epoch);
    executor.record_result(finished, locked_since, context);
}

/// Records that a connection was stopped although the cluster has not ordered it.
pub(super) fn record_stopped_connection(node: &str, executor: &mut Executor, context: &mut Context) {
    for number in executor.pending_numbers(|operation| operation.is_on_connection_to(node)) {
        context.stop_connection_timers(number);
        executor.end_pending(number, true, context);
    }

    let own = context.own.name.clone();
    let agent = Agent { class: "ocf".into(), provider: Some("pacemaker".into()), kind: "remote".into() };
    let operation = Operation { agent, ..Operation::new(&own, node, Task::Stop) };
    let call = executor.last_call(&own, node).saturating_add(1);
    executor.record_result(Finished::without_agent(operation, call, DONE, "", context.now.epoch), None, context);
}

/// Returns the address and the port in an operation on a connection.
pub(super) fn endpoint(operation: &Operation, context: &Context) -> (String, u16) {
    let parameter = |name: &str| operation.parameters.get(name).filter(|value| !value.is_empty()).cloned();
    let address = parameter("server").or_else(|| parameter("addr")).unwrap_or_else(|| operation.resource.clone());

    let parse_port = |text: &str| text.trim().parse().ok().filter(|port| *port > 0);
    let default = context.settings.remote_port.as_deref().and_then(parse_port).unwrap_or(REMOTE_PORT);
    (address, parameter("port").and_then(|port| parse_port(&port)).unwrap_or(default))
}
