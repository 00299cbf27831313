//! Opens, checks and closes the connections to remote nodes.

use super::{
    maintenance::read_maintenance,
    operations::{FAILED, end_on_connection, endpoint, fail_monitors, record_stopped_connection},
    remotes::{Connection, Phase, Remotes, Takeover},
    state::{record_remote_down, record_remote_up},
};
use crate::{
    cib::{Call, query},
    context::Context,
    decision::{FencingDecision, RemoteDecision},
    executor::{Executor, Known},
    interface::{Action, ConnectFailure, Greeting, RemoteAction},
    timers::{ConnectionTimer, Timer},
};
use core_agents::{ExecStatus, ocf};
use core_cib_model::status::names::LRM;
use core_messages::{
    cib::CallOptions,
    departure::Departure::RemoteNodesFenceThemselves,
    executor::{Command, options::UNGUARDED},
};
use core_status::Task;
use core_types::Level;
use core_xml::Document;
use std::time::Duration;

/// Time after which an unanswered TCP connection is tried anew. The kernel's own pauses would grow beyond the start's timeout.
const TCP_TIMEOUT: Duration = Duration::from_secs(10);
/// Delay before the next attempt.
const RETRY_DELAY: Duration = Duration::from_secs(1);
/// Time that must be left for another attempt.
const LEAST_TIME: Duration = Duration::from_secs(3);

impl Remotes {
    /// Returns whether this controller has an open connection to a remote node.
    pub(super) fn is_connected(&self, node: &str) -> bool {
        self.connections.get(node).is_some_and(|connection| connection.phase == Phase::Open)
    }

    /// Returns the remote nodes that this controller is connected to.
    pub(crate) fn connected_nodes(&self) -> Vec<String> {
        self.connections.keys().filter(|node| self.is_connected(node)).cloned().collect()
    }

    /// Returns the connected remote nodes whose whole histories this controller knows. It may not hear of a takeover.
    pub(super) fn nodes_with_history(&self, context: &Context) -> Vec<String> {
        let mut nodes = self.connected_nodes();
        nodes.retain(|node| {
            let Connection { takeover, is_fenced, .. } = self.connections[node];
            let is_reading = context.calls.has(|call| matches!(call, Call::RemoteHistory(of) if of == node));
            takeover == Takeover::None && !is_fenced && !is_reading
        });
        nodes
    }

    /// Starts to connect to a remote node for the pending `start` or `migrate_from` with this number. Attempts repeat
    /// within its timeout.
    pub(super) fn open_connection(&mut self, number: u32, executor: &Executor, context: &mut Context) {
        let Some(operation) = executor.operation(number) else { return };
        let (node, timeout) = (operation.resource.clone(), operation.connection_timeout());
        let is_guest = operation.meta("container").is_some();
        let until = context.now.monotonic + timeout;
        let has_crashed = self.connections.get(&node).map_or(context.settings.is_restarted, |last| last.has_crashed);
        let phase = Phase::Opening { number, until };
        self.connections.insert(node, Connection { phase, is_guest, has_crashed, ..Connection::default() });
        read_maintenance(context);
        self.try_to_connect(number, executor, context);
    }

    /// Makes an attempt to connect, unless the operation was cancelled.
    pub(super) fn try_to_connect(&self, number: u32, executor: &Executor, context: &mut Context) {
        let Some(operation) = executor.operation(number) else { return };
        let node = operation.resource.clone();
        let (address, port) = endpoint(operation, context);
        let Some(Phase::Opening { until, .. }) = self.connections.get(&node).map(|known| known.phase) else {
            return;
        };
        let timeout = until.saturating_sub(context.now.monotonic);
        let connect = RemoteAction::Connect { address, port, timeout, tcp_timeout: TCP_TIMEOUT };
        context.add_action(Action::Remote(node, connect));
    }

    /// Handles the result of an attempt to connect to a remote node. Retries after a failure that is not final, if the
    /// operation has time left.
    pub(crate) fn handle_connect_result(
        &mut self,
        node: &str,
        result: Result<(), ConnectFailure>,
        executor: &mut Executor,
        context: &mut Context,
    ) {
        let phase = self.connections.get(node).map(|connection| connection.phase);
        let Some(Phase::Opening { number, until }) = phase else { return };
        let has_time = until.saturating_sub(context.now.monotonic) > LEAST_TIME;
        match result {
            Ok(()) => {
                executor.forget_executor(node, context);
                executor.ask_for_running(node, Some(number), context);
                let timeout = until.saturating_sub(context.now.monotonic).max(LEAST_TIME);
                context.start_timer(Timer::Connection(number, ConnectionTimer::Timeout), timeout);
            }
            Err(failure) if failure.is_final => {
                self.set_phase(node, Phase::Closed);
                let result = (ocf::INVALID_PARAMETER, ExecStatus::Error);
                end_on_connection(number, result, &failure.reason, executor, context);
            }
            Err(_) if has_time => {
                context.start_timer(Timer::Connection(number, ConnectionTimer::Retry), RETRY_DELAY);
            }
            Err(failure) => {
                self.set_phase(node, Phase::Closed);
                let reason = format!("{} without enough time to retry", failure.reason);
                end_on_connection(number, (ocf::UNKNOWN_ERROR, ExecStatus::Timeout), &reason, executor, context);
            }
        }
    }

    /// Stores what a remote node has said about itself. Does nothing if there is no connection.
    pub(crate) fn set_greeting(&mut self, node: &str, greeting: Greeting) {
        if let Some(connection) = self.connections.get_mut(node) {
            connection.greeting = greeting;
        }
    }

    /// Sets the state of the connection to a remote node. Does nothing if there is no connection.
    fn set_phase(&mut self, node: &str, phase: Phase) {
        if let Some(connection) = self.connections.get_mut(node) {
            connection.phase = phase;
        }
    }

    /// Marks a connection as open when its executor has said what it runs, and records the success of the pending operation with this
    /// number. After a migration, reads the node's history from the CIB. After a start, announces the node as up. Without a `reply`,
    /// the attempt has failed.
    pub(crate) fn finish_connecting(
        &mut self,
        number: u32,
        reply: Option<&Document>,
        executor: &mut Executor,
        context: &mut Context,
    ) {
        let Some(operation) = executor.operation(number) else { return };
        let (node, is_migration) = (&operation.resource.clone(), operation.task == Task::MigrateFrom);
        context.stop_timer(Timer::Connection(number, ConnectionTimer::Timeout));
        let Some((reply, connection)) = reply.zip(self.connections.get_mut(node)) else {
            let failure =
                ConnectFailure { reason: "The executor has closed the connection".to_owned(), is_final: false };
            return self.handle_connect_result(node, Err(failure), executor, context);
        };
        connection.phase = Phase::Open;
        connection.known = Known::read(reply);
        executor.add_remote_starts(node, reply, connection.has_crashed);
        context.send(executor.report_running(node.clone(), context).message());
        context.decide(FencingDecision::ReviewWatchdogs);
        if is_migration {
            // the resources there go on, and the former controller's entries in the CIB say which ones there are
            let path = format!("{}/{LRM}", context.state_path(node));
            context.call_cib(Call::RemoteHistory(node.clone()), query(Some(&path), CallOptions::XPATH));
            context.remote_nodes.set_up(node, true);
        } else {
            record_remote_up(node, &connection.greeting, context);
        }
        self.announce_maintenance(node, executor, context);
        end_on_connection(number, (ocf::OK, ExecStatus::Done), "", executor, context);
    }

    /// Takes over the history of a node whose connection has migrated here. If the node has started since, announces it anew.
    pub(crate) fn handle_history(
        &mut self,
        node: &str,
        history: Option<&Document>,
        executor: &mut Executor,
        context: &mut Context,
    ) {
        let Some((history, connection)) = history.zip(self.connections.get_mut(node)) else { return };
        if !executor.adopt_operations(node, history, connection.known.take().as_ref(), context) {
            executor.forget_executor(node, context);
            record_remote_up(node, &connection.greeting, context);
        }
    }

    /// Returns the connected remote nodes except for guests, which have no watchdog of their own.
    pub(crate) fn nodes_with_own_watchdog(&self) -> Vec<String> {
        let mut nodes = self.connected_nodes();
        nodes.retain(|node| !self.connections[node].is_guest);
        nodes
    }

    /// Makes a remote node check its watchdog against `stonith-watchdog-timeout`, once for each value. It exits if that fails.
    /// The check also tells it whether sbd must guard it.
    pub(crate) fn check_remote_watchdog(
        &mut self,
        node: &str,
        is_listed: bool,
        executor: &mut Executor,
        context: &mut Context,
    ) {
        let Some(connection) = self.connections.get_mut(node) else { return };
        let options = context.options;
        let timeout = if is_listed { options.watchdog_timeout.as_deref() } else { None };
        let check = Some((timeout.map(str::to_owned), options.safeguards.is_on(RemoteNodesFenceThemselves)));
        if connection.last_check == check {
            return;
        }
        connection.last_check = check;

        let mut command = Command::check(timeout);
        if is_listed && !context.depart(RemoteNodesFenceThemselves, node) {
            command = command.with_options(UNGUARDED.cast_unsigned());
        }
        executor.call_executor(node, crate::executor::Call::Check, command, context);
    }

    /// Sends a poke to the remote executor for the pending monitor with this number. Without an open connection, the
    /// result is "not running". A failure that is not recovered yet is repeated instead: the node may still run resources.
    pub(super) fn run_connection_monitor(&self, number: u32, executor: &mut Executor, context: &mut Context) {
        let Some(operation) = executor.operation(number) else { return };
        let (node, timeout) = (operation.resource.clone(), operation.connection_timeout());
        if !self.is_connected(&node) {
            let is_lost = executor.ends_with_failure(&context.own.name, &node);
            let result = if is_lost { FAILED } else { (ocf::NOT_RUNNING, ExecStatus::Done) };
            return end_on_connection(number, result, "Remote connection inactive", executor, context);
        }
        let timer = Timer::Connection(number, ConnectionTimer::Timeout);
        context.start_timer(timer, timeout);
        executor.call_executor(&node, crate::executor::Call::Poke(number), Command::poke(), context);
    }

    /// Records the result of a connection's monitor and schedules its next run. A recurring monitor only reports its
    /// first success, and ends with a failure.
    pub(crate) fn handle_poke_reply(
        &mut self,
        number: u32,
        has_answered: bool,
        executor: &mut Executor,
        context: &mut Context,
    ) {
        let Some(operation) = executor.operation(number) else { return };
        let (node, interval) = (operation.resource.clone(), operation.interval);
        context.stop_timer(Timer::Connection(number, ConnectionTimer::Timeout));
        if !has_answered {
            let reason = "Remote connection unexpectedly dropped during monitor";
            return end_on_connection(number, FAILED, reason, executor, context);
        }
        let connection = self.connections.entry(node).or_default();
        // A node that was only fenced from its disks still answers, and a cleanup puts it back into service on this connection.
        connection.is_fenced = false;
        if interval == 0 || connection.reported.insert(number) {
            end_on_connection(number, (ocf::OK, ExecStatus::Done), "", executor, context);
        }
        if interval > 0 {
            let timer = Timer::Connection(number, ConnectionTimer::Repeat);
            context.start_timer(timer, Duration::from_millis(interval.into()));
        }
    }

    /// Records a timeout for an operation on a connection that got no answer, and closes the connection.
    pub(super) fn handle_monitor_timeout(&mut self, number: u32, executor: &mut Executor, context: &mut Context) {
        let Some(node) = executor.operation(number).map(|operation| operation.resource.clone()) else { return };
        context.log(
            Level::Info,
            "monitor_timeout_cb",
            format!("Timed out waiting for remote poke response from {node}"),
        );

        let result = (ocf::UNKNOWN_ERROR, ExecStatus::Timeout);
        end_on_connection(number, result, "Remote executor did not respond", executor, context);
        context.add_action(Action::Remote(node.clone(), RemoteAction::Disconnect));
        self.drop_connection(&node, executor, context);
    }

    /// Records that another controller will connect to the remote node, after `migrate_to`.
    pub(super) fn expect_takeover(&mut self, node: &str) {
        if let Some(connection) = self.connections.get_mut(node) {
            connection.takeover = Takeover::Expected;
        }
    }

    /// Handles another controller's connection to a remote node. An expected one completes a waiting stop. After an
    /// unexpected one, disconnects and handles the connection as lost.
    pub(crate) fn handle_takeover(&mut self, node: &str, executor: &mut Executor, context: &mut Context) {
        let Some(connection) = self.connections.get_mut(node) else { return };
        if connection.takeover == Takeover::Expected {
            connection.takeover = Takeover::Done;
            return self.end_awaited_stop(node, executor, context);
        }
        if connection.takeover == Takeover::None {
            let text = format!("Disconnecting from Pacemaker Remote node {node} due to unexpected client takeover");
            context.log(Level::Error, "remote_lrm_op_callback", text);
            context.add_action(Action::Remote(node.to_owned(), RemoteAction::Disconnect));
            self.handle_lost_connection(node, executor, context);
        }
    }

    /// Handles a controller's report about a node. It shows a takeover also if the old connection is dead, as after a reboot.
    pub(crate) fn handle_report(&mut self, sender: &str, node: &str, executor: &mut Executor, context: &mut Context) {
        if self.awaits_takeover(node) && !context.is_local_node(sender) {
            self.handle_takeover(node, executor, context);
        }
    }

    /// Returns whether the stop of a connection has to wait until another controller has taken it over.
    pub(super) fn awaits_takeover(&self, node: &str) -> bool {
        self.connections.get(node).is_some_and(|connection| connection.takeover == Takeover::Expected)
    }

    /// Closes a connection for the pending stop with this number, and records the success. Announces the node as down
    /// unless another controller has taken the connection over.
    pub(super) fn close_connection(&mut self, number: u32, executor: &mut Executor, context: &mut Context) {
        let Some(operation) = executor.operation(number) else { return };
        let node = operation.resource.clone();
        let was_taken = self.connections.get(&node).is_some_and(|known| known.takeover == Takeover::Done);
        context.add_action(Action::Remote(node.clone(), RemoteAction::Disconnect));
        self.connections.remove(&node);
        executor.forget_executor(&node, context);
        context.decide(RemoteDecision::CloseSessions(node.clone()));
        if !was_taken {
            record_remote_down(&node, context);
        } else if !context.leads {
            // only the DC and the connection's owner hear of changes
            context.remote_nodes.remove(&node);
        }
        end_on_connection(number, (ocf::OK, ExecStatus::Done), "", executor, context);
    }

    /// Fails the monitors of an open connection and the operations on its node. In maintenance mode, records the
    /// connection as stopped and the node as down instead of failing the monitors.
    pub(crate) fn handle_lost_connection(&mut self, node: &str, executor: &mut Executor, context: &mut Context) {
        const FUNCTION: &str = "remote_lrm_op_callback";
        if !self.is_connected(node) {
            return;
        }
        if self.is_in_maintenance(node) {
            context.log(Level::Notice, FUNCTION, format!("Unmanaged Pacemaker Remote node {node} disconnected"));
            if let Some(connection) = self.connections.get_mut(node) {
                connection.has_crashed = !connection.is_leaving;
            }
            self.drop_connection(node, executor, context);
            record_remote_down(node, context);
            return record_stopped_connection(node, executor, context);
        }
        context.log(Level::Error, FUNCTION, format!("Lost connection to Pacemaker Remote node {node}"));
        fail_monitors(node, "Lost connection to remote executor", executor, context);
        self.drop_connection(node, executor, context);
    }

    /// Fails the monitors of a connection at once if its node was fenced. The connection may seem to be open for a while.
    ///
    /// One that was lost before its first monitor is recorded as stopped. While its history shows the start, the node counts as
    /// online again after each fencing, and the operations that then fail there would get it fenced for ever.
    pub(crate) fn fail_connection(&mut self, node: &str, executor: &mut Executor, context: &mut Context) {
        let Some(connection) = self.connections.get_mut(node) else { return };
        if connection.phase == Phase::Open {
            connection.is_fenced = true;
            return fail_monitors(node, "Remote node was fenced", executor, context);
        }

        let seems_started =
            executor.active_resources(context).contains(&node) && !executor.ends_with_failure(&context.own.name, node);
        let is_idle = executor.pending_numbers(|operation| operation.is_on_connection_to(node)).is_empty();
        if seems_started && is_idle {
            record_stopped_connection(node, executor, context);
        }
    }

    /// Marks a connection as closed, fails the pending operations on its node, and removes its sessions and cached
    /// histories.
    fn drop_connection(&mut self, node: &str, executor: &mut Executor, context: &mut Context) {
        self.set_phase(node, Phase::Closed);
        self.absences.end(node, context);
        context.decide(RemoteDecision::CloseSessions(node.to_owned()));
        executor.forget_executor(node, context);
    }
}
