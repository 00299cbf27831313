//! Operations on the connections to remote nodes, as the DC orders them. Their results are recorded like those of agents.

use crate::{
    Controller,
    executor::{Finished, Operation},
    timers::{ConnectionTimer, Timer},
};
use core_agents::{ExecStatus, ocf};
use std::time::Duration;

const DONE: (i32, ExecStatus) = (ocf::OK, ExecStatus::Done);
const FAILED: (i32, ExecStatus) = (ocf::UNKNOWN_ERROR, ExecStatus::Error);

impl Controller {
    /// Returns the pending operation with this number.
    pub(super) fn operation(&self, number: u32) -> Option<&Operation> {
        self.executor.operation(number)
    }

    /// Starts a pending operation on a remote connection, after its start delay.
    pub(crate) fn schedule_on_connection(&mut self, number: u32) {
        let Some(delay) = self.operation(number).map(|operation| operation.start_delay.unsigned_abs()) else { return };
        if delay == 0 {
            self.run_on_connection(number);
        } else {
            let timer = Timer::Connection(number, ConnectionTimer::Begin);
            self.start_timer(timer, Duration::from_millis(delay.into()));
        }
    }

    /// Opens, checks or closes a remote connection, as the pending operation demands. After a migration, a stop waits
    /// up to half its timeout for the takeover.
    fn run_on_connection(&mut self, number: u32) {
        let Some(operation) = self.operation(number) else { return };
        let (node, timeout) = (operation.resource.clone(), operation.timeout.unsigned_abs());
        match operation.task.as_str() {
            "start" | "migrate_from" => self.open_connection(number),
            "monitor" => self.run_connection_monitor(number),
            "stop" if self.awaits_takeover(&node) => {
                let timer = Timer::Connection(number, ConnectionTimer::Takeover);
                self.start_timer(timer, Duration::from_millis(u64::from(timeout / 2)));
            }
            "stop" => self.close_connection(number),
            "migrate_to" => {
                self.expect_takeover(&node);
                self.end_on_connection(number, DONE, "");
            }
            // the only parameter that can be reloaded is for the scheduler
            "reload" | "reload-agent" | "notify" => self.end_on_connection(number, DONE, ""),
            _ => {
                let result = (ocf::UNIMPLEMENTED, ExecStatus::Error);
                self.end_on_connection(number, result, "Operation not supported");
            }
        }
    }

    /// Continues the pending operation with this number after one of its timers has expired.
    pub(crate) fn handle_connection_timer(&mut self, number: u32, timer: ConnectionTimer) {
        match timer {
            ConnectionTimer::Begin => self.run_on_connection(number),
            ConnectionTimer::Retry => self.try_to_connect(number),
            ConnectionTimer::Timeout => self.handle_monitor_timeout(number),
            ConnectionTimer::Repeat => self.run_connection_monitor(number),
            ConnectionTimer::Takeover => self.close_connection(number),
        }
    }

    /// Ends an operation on a connection and records its result. A recurring monitor goes on after a success.
    pub(super) fn end_on_connection(&mut self, number: u32, (code, status): (i32, ExecStatus), reason: &str) {
        let goes_on = self.operation(number).is_some_and(|operation| operation.interval > 0) && (code, status) == DONE;
        let Some((operation, call, locked_since)) = self.executor.end_pending(number, !goes_on) else { return };
        if !goes_on {
            self.stop_connection_timers(number);
        }
        let finished = Finished::without_agent(operation, call, (code, status), reason, self.now.epoch);
        self.record_result(finished, locked_since);
    }

    /// Stops all timers of the pending operation with this number.
    pub(crate) fn stop_connection_timers(&mut self, number: u32) {
        self.timers.retain(|timer, _| !matches!(timer, Timer::Connection(of, _) if *of == number));
    }

    /// Ends the stop of a connection that another controller has taken over.
    pub(super) fn end_awaited_stop(&mut self, node: &str) {
        let is_meant = |timer: &&Timer| match timer {
            Timer::Connection(number, ConnectionTimer::Takeover) => {
                self.operation(*number).is_some_and(|operation| operation.resource == node)
            }
            _ => false,
        };
        if let Some(Timer::Connection(number, _)) = self.timers.keys().find(is_meant).copied() {
            self.close_connection(number);
        }
    }

    /// Fails all recurring monitors of a connection. Without one, records a failure all the same: the scheduler cannot recover a
    /// fenced node whose connection seems to work.
    pub(super) fn fail_monitors(&mut self, node: &str, reason: &str) {
        let is_meant = |operation: &Operation| {
            operation.is_on_connection() && operation.resource == node && operation.interval > 0
        };
        for number in self.executor.pending_numbers(is_meant) {
            self.end_on_connection(number, FAILED, reason);
        }
        if self.executor.seems_healthy(&self.own.name, node) && !self.is_moving(node) {
            self.record_unordered(node, "asyncmon", FAILED, reason);
        }
    }

    /// Records that a connection was stopped although the cluster has not ordered it.
    pub(super) fn record_stopped_connection(&mut self, node: &str) {
        let is_meant = |operation: &Operation| operation.is_on_connection() && operation.resource == node;
        for number in self.executor.pending_numbers(is_meant) {
            self.stop_connection_timers(number);
            self.executor.end_pending(number, true);
        }
        self.record_unordered(node, "stop", DONE, "");
    }

    /// Records a result for an operation on a connection that the cluster has not ordered.
    fn record_unordered(&mut self, node: &str, task: &str, result: (i32, ExecStatus), reason: &str) {
        let own = self.own.name.clone();
        if let Some((agent, call)) = self.executor.agent_and_next_call(&own, node) {
            let (resource, task) = (node.to_owned(), task.to_owned());
            let operation = Operation { node: own, resource, agent, task, ..Operation::default() };
            let finished = Finished::without_agent(operation, call, result, reason, self.now.epoch);
            self.record_result(finished, None);
        }
    }

    /// Fails the pending one-time operations on a remote node whose connection was lost. Drops the recurring ones.
    pub(crate) fn fail_operations_on(&mut self, node: &str) {
        for number in self.executor.pending_numbers(|operation| operation.node == node && operation.interval > 0) {
            self.drop_recurring(number);
        }
        for number in self.executor.pending_numbers(|operation| operation.node == node) {
            let Some((operation, call, locked_since)) = self.executor.end_pending(number, true) else { continue };
            let result = (ocf::UNKNOWN_ERROR, ExecStatus::NotConnected);
            let reason = "Action was pending when executor connection was dropped";
            let finished = Finished::without_agent(operation, call, result, reason, self.now.epoch);
            self.record_result(finished, locked_since);
        }
    }

    /// Records the failure of an operation for a remote node that is not connected. A `notify` is recorded as a
    /// success.
    pub(crate) fn fail_without_connection(&mut self, operation: Operation) {
        let result = if operation.task == "notify" { DONE } else { (ocf::UNKNOWN_ERROR, ExecStatus::NotConnected) };
        let call = self.next_call_id(&operation);
        let reason = "Local node has no connection to remote";
        let finished = Finished::without_agent(operation, call, result, reason, self.now.epoch);
        self.record_result(finished, None);
    }
}
