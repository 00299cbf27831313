//! Waits for a remote node or guest that has shut down in order, as for a reboot. Upstream has no counterpart: its DC expects the
//! node's loss, and connects again at the next unrelated event. That is too late after a short reboot. During a long one, the
//! connection's start fails, and the cluster resets the node.
//!
//! So the controller that had the connection tells all others that it waits for the node, and their plans leave the connection
//! stopped. It tries the node's port, and ends the wait once that is open. It does not register there, because that would take over
//! a newer connection.
//!
//! A wait lasts no longer than `cluster-recheck-interval`, and ends with anything that may bring the node back at another address.

use crate::{
    cib::descendants,
    context::Context,
    history::{Histories, HistoryEntry, Origin},
    interface::{Action, RemoteAction},
    message::Message,
    operation::Operation,
    state::State,
    stop::{record_stop_request, withdraw_stop_request},
    timers::Timer,
    transition::Run,
};
use core_cib_model::patchset::Change;
use core_messages::{cib::changes_in, controller::task, departure::Departure};
use core_status::Task;
use core_types::Level;
use core_xml::Document;
use std::{collections::BTreeMap, time::Duration};

/// The attribute of a notice with the name of a node that the sender waits for. Upstream ignores it.
const IS_AWAITED: &str = "awaited_remote_node";
/// The same for a node whose wait has ended.
const HAS_RETURNED: &str = "returned_remote_node";
/// Time between two tries of a port, or two repetitions of a request.
const INTERVAL: Duration = Duration::from_secs(2);
/// Maximum time for one try.
const TIMEOUT: Duration = Duration::from_secs(5);
/// Time for which a node is awaited if `cluster-recheck-interval` is 0.
const PATIENCE: Duration = Duration::from_secs(15 * 60);

/// The remote nodes that have asked this controller to let them shut down, by name.
#[derive(Clone, Debug, Default)]
pub(crate) struct Absences(BTreeMap<String, Absence>);

#[derive(Clone, Debug)]
enum Absence {
    /// The node has asked at this time since the epoch. Its connection has yet to stop.
    Announced { since: i64 },
    /// The node's port is tried until this time. `container` is the resource that runs a guest.
    Awaited { address: String, port: u16, container: Option<String>, until: Duration, is_trying: bool },
}

impl Absences {
    /// Records that a node has asked to shut down. The DC hears of it now, because the result of the stop could overtake a notice.
    pub(super) fn announce(&mut self, node: &str, context: &mut Context) {
        if context.depart(Departure::ReconnectComesFirst, node) {
            self.0.insert(node.to_owned(), Absence::Announced { since: context.now.epoch });
            context.send(Message::to_all(task::NOOP).with(IS_AWAITED, node));
            context.start_timer(Timer::RemoteStopRequests, INTERVAL);
        }
    }

    /// Sets the `shutdown` attributes of the announced nodes again, until their connections stop. A partition that has lost this
    /// controller withdraws them, and that can win when the attribute daemons merge.
    pub(crate) fn repeat_requests(&self, context: &mut Context) {
        for (node, absence) in &self.0 {
            if let Absence::Announced { since } = absence {
                record_stop_request(node, *since, context);
                context.start_timer(Timer::RemoteStopRequests, INTERVAL);
            }
        }
    }

    /// Stops waiting for a node, so that the DC has it connected again. Does nothing unless it is awaited.
    pub(crate) fn end(&mut self, node: &str, context: &mut Context) {
        if self.0.remove(node).is_some() {
            context.send(Message::to_all(task::NOOP).with(HAS_RETURNED, node));
        }
    }

    /// Begins to try the port of a node whose connection stops, if the node has asked for that.
    pub(super) fn handle_stop(&mut self, stop: &Operation, (address, port): (String, u16), context: &mut Context) {
        let Some(absence @ Absence::Announced { .. }) = self.0.get_mut(&stop.resource) else { return };
        let container = stop.meta("container").map(str::to_owned);
        *absence = Absence::Awaited { address, port, container, until: end_of_wait(context), is_trying: false };

        // The time counts from here, however long the node's resources took to stop.
        context.send(Message::to_all(task::NOOP).with(IS_AWAITED, &stop.resource));
        schedule_try(context);
    }

    /// Ends the waits that a change of the CIB has overtaken: a connection is edited or starts, or a guest is restarted.
    pub(crate) fn handle_cib_change(&mut self, notification: &Document, results: &Histories, context: &mut Context) {
        if self.0.is_empty() {
            return;
        }

        let changes = changes_in(notification);
        let is_edited =
            |id: &str| changes.as_ref().is_none_or(|all| all.iter().any(|one| edits(notification, *one, id)));
        let entries = || results.iter().flat_map(|(_, entries)| entries);
        let overtaken = self.0.iter().filter(|(node, absence)| {
            // Before the stop, an end would leave nobody to notice the return: the DC expects that stop, and plans no start.
            let may_have_moved =
                matches!(absence, Absence::Awaited { .. }) && is_edited(absence.container().unwrap_or(node));
            may_have_moved || entries().any(|entry| entry.origin == Origin::Executor && absence.ends_with(node, entry))
        });

        let overtaken: Vec<String> = overtaken.map(|(node, _)| node.clone()).collect();
        for node in overtaken {
            self.end(&node, context);
        }
    }

    /// Tries the port of each awaited node, unless a try is under way.
    pub(crate) fn try_ports(&mut self, context: &mut Context) {
        for (node, absence) in &mut self.0 {
            if let Absence::Awaited { address, port, is_trying: is_trying @ false, .. } = absence {
                *is_trying = true;
                let action = RemoteAction::TryPort { address: address.clone(), port: *port, timeout: TIMEOUT };
                context.add_action(Action::Remote(node.clone(), action));
            }
        }
    }

    /// Ends the wait for a node whose port is open. Otherwise tries again, until the time is up.
    pub(crate) fn handle_port(&mut self, node: &str, is_open: bool, context: &mut Context) {
        let Some(Absence::Awaited { until, is_trying, .. }) = self.0.get_mut(node) else { return };
        if is_open {
            let text = format!("Pacemaker Remote node {node} is listening again");
            context.log(Level::Notice, "remote_node_returned", text);
            self.end(node, context);
        } else if context.now.monotonic < *until {
            *is_trying = false;
            schedule_try(context);
        } else if context.options.recheck_interval.is_none() {
            // The administrator wants no plan without an event. The other controllers' waits run out by themselves.
            self.0.remove(node);
        } else {
            self.end(node, context);
        }
    }
}

impl Absence {
    /// Returns the resource that runs an awaited guest. It has the guest's address.
    fn container(&self) -> Option<&str> {
        match self {
            Absence::Awaited { container, .. } => container.as_deref(),
            Absence::Announced { .. } => None,
        }
    }

    /// Returns whether a new operation makes it pointless to try the port of this `node`.
    fn ends_with(&self, node: &str, entry: &HistoryEntry) -> bool {
        if self.container() == Some(entry.resource) {
            return matches!(entry.task, Task::Start | Task::Stop);
        }

        entry.resource == node && matches!(entry.task, Task::Start | Task::MigrateFrom)
    }
}

/// Returns whether a change in a notification creates, modifies or deletes the primitive with this id.
fn edits(notification: &Document, change: Change, id: &str) -> bool {
    let is_meant = |element| notification.id(element) == Some(id);
    change.concerns("/cib/configuration/resources")
        && (change.path.contains(&format!("/primitive[@id='{id}']"))
            || descendants(notification, change.element(), "primitive").any(is_meant))
}

/// Returns the monotonic time at which a wait ends that begins now.
fn end_of_wait(context: &Context) -> Duration {
    context.now.monotonic + context.options.recheck_interval.unwrap_or(PATIENCE)
}

fn schedule_try(context: &mut Context) {
    if !context.timers.is_running(Timer::Absences) {
        context.start_timer(Timer::Absences, INTERVAL);
    }
}

/// Records a message that begins or ends the wait for a remote node. The DC plans again at the end.
pub(crate) fn handle_absence_notice(sender: &str, message: &Document, run: &Run, context: &mut Context) {
    if let Some(node) = message.attribute(message.root(), IS_AWAITED) {
        let until = end_of_wait(context);
        context.remote_nodes.begin_wait(node, sender, until);
    }

    if let Some(node) = message.attribute(message.root(), HAS_RETURNED) {
        context.remote_nodes.end_wait(node);
        if context.leads && (context.state == State::Planning || !has_unwatched_absence(run, context)) {
            context.abort_transition("Pacemaker Remote node returned");
        }
    }
}

/// Ends the waits of a controller that has left.
pub(crate) fn handle_lost_watcher(watcher: &str, context: &mut Context) {
    for node in context.remote_nodes.end_waits_of(watcher) {
        // The stop of the connection would have removed the request. While it stays, no plan connects to the node again.
        withdraw_stop_request(&node, context);
        context.abort_transition("Nobody waits for a remote node any more");
    }
}

/// Returns whether upstream's controller has just closed a connection. It waits for no node, so a plan could hit that one's reboot.
fn has_unwatched_absence(run: &Run, context: &Context) -> bool {
    run.started_steps().any(|step| {
        let is_down = |node: &String| context.remote_nodes.find(node).is_some_and(|(_, is_up)| !is_up);
        let is_upstream = context.peers.find(&step.node).is_some_and(|peer| peer.is_upstream());
        step.task == Task::Stop && is_upstream && step.downed.iter().any(is_down)
    })
}
