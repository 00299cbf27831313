//! Checks that nodes have the watchdog that `stonith-watchdog-timeout` relies on.
//!
//! The cluster assumes that such a node has reset itself some time after it was lost. Without sbd, its resources would run on
//! while others start them. The fencer knows which nodes this applies to. It reads the configuration on its own and may be
//! behind, so it is asked again, at growing intervals.
//!
//! A node that fails the check exits, and its resources run on. That is only safe if no member stays to start them elsewhere.

use super::state::Fencing;
use crate::{
    context::Context,
    decision::{Decision, RemoteDecision},
    interface::FencerPurpose,
    message::Message,
    remote::Remotes,
    timers::{FencingTimer, Timer},
};
use core_agents::targets_in;
use core_cib_model::values::FenceAction;
use core_executor::check_watchdog_timeout;
use core_messages::{
    controller::task,
    departure::Departure,
    exit,
    fencer::{FenceResult, Options, Request},
};
use core_types::Level;
use core_xml::Document;
use std::time::Duration;

/// Id of the device that lists the nodes.
const DEVICE: &str = "watchdog";
/// First and longest interval between queries.
const INTERVAL_MIN: Duration = Duration::from_secs(1);
const INTERVAL_MAX: Duration = Duration::from_secs(60);
/// Time in which the other members have checked their watchdogs, too. Their fencers may need a second query.
const PEER_CHECK_TIME: Duration = Duration::from_secs(2);
/// Attribute of the message of a node that has failed the check. Upstream ignores it.
const LACKS_WATCHDOG: &str = "lacks_watchdog";

impl Fencing {
    /// Remembers the sender of a message if it has failed the check.
    pub(crate) fn handle_watchdog_notice(&mut self, from: &str, message: &Document) {
        if message.attribute(message.root(), LACKS_WATCHDOG).is_some() {
            self.unguarded.insert(from.into());
        }
    }

    /// Ends Pacemaker on this node, which has failed the check. Stops its resources first if another member stays.
    pub(super) fn leave_unguarded(&self, context: &mut Context) {
        let has_survivor = context.peers.iter().any(|peer| peer.is_active() && !self.unguarded.contains(peer.name()));

        if has_survivor && context.depart(Departure::UnguardedNodesStopCleanly, &context.own.name) {
            context.decide(Decision::StopPermanently);
        } else {
            context.decide(Decision::Exit(exit::FATAL));
        }
    }

    /// Checks this node and its remote nodes again, after a change of the configuration or a new connection.
    pub(crate) fn review_watchdogs(&mut self, remotes: &Remotes, context: &mut Context) {
        self.watchdog_interval = INTERVAL_MIN;
        self.query_watchdog_nodes(remotes, context);
    }

    /// Asks the fencer which nodes fence themselves, if the answer can matter.
    pub(super) fn query_watchdog_nodes(&mut self, remotes: &Remotes, context: &mut Context) {
        if context.options.watchdog_timeout.is_none() {
            check_remote_nodes(remotes, |_| false, context);
            return;
        }

        let can_matter = watchdog_problem(context).is_some() || !remotes.nodes_with_own_watchdog().is_empty();
        if !can_matter {
            return;
        }
        let request = Request::execute(DEVICE, &FenceAction::List);
        self.query_fencer(Some(FencerPurpose::Watchdog), request, Options::empty(), context);
        let interval = self.watchdog_interval;
        self.watchdog_interval = (interval * 2).min(INTERVAL_MAX);
        context.start_timer(Timer::Fencing(FencingTimer::Watchdog), interval);
    }
}

/// Returns why this node could not rely on its watchdog; `None` if it can, or if the option is off.
fn watchdog_problem(context: &Context) -> Option<String> {
    let (value, sbd) = (context.options.watchdog_timeout.as_deref(), context.settings.sbd_timeout.as_deref());
    let (_, text, is_safe) = check_watchdog_timeout(value, sbd, || context.settings.has_watchdog);
    (!is_safe).then_some(text)
}

/// Checks the nodes that fence themselves according to the fencer: none after an error, and all for an empty list. If this
/// node is one and cannot, it leaves. Remote nodes check themselves.
pub(super) fn handle_watchdog_nodes(result: &FenceResult, remotes: &Remotes, context: &mut Context) {
    let listed = targets_in(result.output.as_deref().unwrap_or_default());
    let is_listed = |node: &str| result.is_success() && (listed.is_empty() || listed.iter().any(|name| name == node));
    // An error must not end sbd's guard: the fencer may only be restarting.
    if result.is_success() {
        check_remote_nodes(remotes, is_listed, context);
    }

    let timer = Timer::Fencing(FencingTimer::Unguarded);
    if !is_listed(&context.own.name) || context.is_stopping || context.timers.is_running(timer) {
        return;
    }
    let Some(problem) = watchdog_problem(context) else { return };
    context.log(Level::Emergency, "pcmk__valid_sbd_timeout", problem);
    context.send(Message::to_all(task::NOOP).with(LACKS_WATCHDOG, true));

    // A node that has yet to join has nothing to keep, and must not get resources meanwhile.
    let may_wait = context.has_joined && context.options.safeguards.is_on(Departure::UnguardedNodesStopCleanly);
    context.start_timer(timer, if may_wait { PEER_CHECK_TIME } else { Duration::ZERO });
}

/// Tells each remote node whether it fences itself. It keeps that beyond the end of its connection.
fn check_remote_nodes(remotes: &Remotes, is_listed: impl Fn(&str) -> bool, context: &mut Context) {
    for node in remotes.nodes_with_own_watchdog() {
        context.decide(RemoteDecision::CheckWatchdog { is_listed: is_listed(&node), node });
    }
}
