//! Notices the return of a remote node or guest that has shut down in order, as for a reboot. Upstream has no counterpart: its DC
//! expects the node's loss, so it connects again only after an unrelated event.
//!
//! The DC must not simply plan again. The connection's start would fail during a long reboot, and the cluster would reset the node.
//! So the controller that had the connection tries the node's port, and tells the DC once that is open. It does not register there,
//! because that would take over a newer connection.

use crate::{
    context::Context,
    interface::{Action, RemoteAction},
    message::Message,
    timers::Timer,
};
use core_messages::controller::task;
use core_types::Level;
use core_xml::Document;
use std::{collections::BTreeMap, time::Duration};

/// The attribute of a notice with the name of a node that is back. Upstream ignores it.
const HAS_RETURNED: &str = "returned_remote_node";
/// Time between two tries of a port.
const INTERVAL: Duration = Duration::from_secs(2);
/// Maximum time for one try.
const TIMEOUT: Duration = Duration::from_secs(5);
/// Time for which a node is awaited, unless `cluster-recheck-interval` is longer. The recheck then tries to connect anyway.
const PATIENCE: Duration = Duration::from_secs(15 * 60);

/// The remote nodes that have asked this controller to let them shut down, by name.
#[derive(Clone, Debug, Default)]
pub(crate) struct Absences(BTreeMap<String, Absence>);

#[derive(Clone, Debug)]
enum Absence {
    /// The node's connection has yet to stop.
    Announced,
    /// The node's port is tried until this time.
    Awaited { address: String, port: u16, until: Duration, is_trying: bool },
}

impl Absences {
    /// Records that a node has asked to shut down.
    pub(super) fn announce(&mut self, node: &str) {
        self.0.insert(node.to_owned(), Absence::Announced);
    }

    /// Forgets a node, because the cluster connects to it again.
    pub(super) fn end(&mut self, node: &str) {
        self.0.remove(node);
    }

    /// Begins to wait for a node whose connection stops, if the node has asked for that.
    pub(super) fn handle_stop(&mut self, node: &str, (address, port): (String, u16), context: &mut Context) {
        let Some(absence @ Absence::Announced) = self.0.get_mut(node) else { return };
        let until = context.now.monotonic + context.options.recheck_interval.max(PATIENCE);
        *absence = Absence::Awaited { address, port, until, is_trying: false };
        schedule_try(context);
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

    /// Tells the DC about a node whose port is open. Otherwise tries again, until the time is up.
    pub(crate) fn handle_port(&mut self, node: &str, is_open: bool, context: &mut Context) {
        let Some(Absence::Awaited { until, is_trying, .. }) = self.0.get_mut(node) else { return };
        if !is_open && context.now.monotonic < *until {
            *is_trying = false;
            schedule_try(context);
            return;
        }

        self.end(node);
        if is_open {
            context.log(
                Level::Notice,
                "remote_node_returned",
                format!("Pacemaker Remote node {node} is listening again"),
            );
            context.send(Message::to_all(task::NOOP).with(HAS_RETURNED, node));
        }
    }
}

fn schedule_try(context: &mut Context) {
    if !context.timers.is_running(Timer::Absences) {
        context.start_timer(Timer::Absences, INTERVAL);
    }
}

/// Has the DC plan again if a message says that a remote node is back.
pub(crate) fn handle_return_notice(message: &Document, context: &mut Context) {
    if context.leads && message.attribute(message.root(), HAS_RETURNED).is_some() {
        context.abort_transition("Pacemaker Remote node returned");
    }
}
