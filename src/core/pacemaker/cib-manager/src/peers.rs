//! Peers: messages to them, comparison of CIBs, and the shutdown (`based_messages.c`).

use super::{Action, Exit, Manager, Now, System, messages, saving::Unsaved};
use core_cib::{CibError, Operation};
use core_cib_model::{
    status::{Join, NodeState},
    values::NodeName,
};
use core_types::Level;
use core_xml::{Document, Version, cib_digest, is_cib_digest};

/// Time after the last change at which the primary requests the peers' digests, in seconds.
const DIGEST_CHECK_DELAY: u64 = 5;
/// Time to wait for a peer to acknowledge the shutdown, in seconds.
const SHUTDOWN_TIMEOUT: u64 = 10;
/// Maximum number of patches that are skipped while the manager waits for a whole CIB. The request for it may be lost.
const SKIPPED_PATCHES_MAX: u32 = 5;

/// The state of the exchange with peers.
#[derive(Clone, Debug, Default)]
pub(super) struct Peers {
    /// 0 if no whole CIB is expected. 1 after the request for it, and 1 more for each skipped patch.
    syncing: u32,
    /// Time at which to request the peers' digests, in seconds.
    digests_due: Option<u64>,
    /// Number of the last ping.
    ping: u64,
    /// Digest of the local CIB at the last ping; `None` until it is needed.
    digest: Option<String>,
    /// Whether the CIB may have changed since the last ping, so that its replies are useless.
    changed: bool,
    /// Name of the node that last requested the digest of the local CIB; `None` if the CIB may have changed since.
    pub(super) pinged_by: Option<NodeName>,
    /// Time at which a shutdown ends without an acknowledgement, in seconds.
    shutdown_deadline: Option<u64>,
    /// Whether [`Action::Exit`] was queued. The other peers' acknowledgements may still arrive.
    has_exited: bool,
}

/// Returns whether `version` is newer than `other` only by `num_updates`.
fn has_only_more_updates(version: Version, other: Version) -> bool {
    version > other && version == (Version { num_updates: version.num_updates, ..other })
}

/// Returns whether a CIB has a node as a member that the DC has admitted.
fn has_joined(cib: &Document, node: &NodeName) -> bool {
    let mut own = NodeState::all_in(cib).filter(|state| state.name().is_some_and(|name| *node == name));
    own.any(|state| state.join() == Some(Join::Member))
}

impl Manager {
    /// Returns whether the manager is shutting down.
    pub(super) fn is_leaving(&self) -> bool {
        self.peers.shutdown_deadline.is_some()
    }

    /// Sends a message to a node, or to all nodes if `to` is `None`. This node then receives it as well, in the same order as the
    /// others.
    pub(super) fn send_to_peers(&mut self, to: Option<&str>, message: Document) {
        if self.setup.alone {
            self.own_messages.push_back(message);
        } else {
            let text = self.text_of(&message);
            self.actions.push(Action::Send(to.map(str::to_owned), text));
        }
    }

    /// Forwards a client's request to the node that it names, or to all.
    pub(super) fn forward(&mut self, mut request: Document) {
        let root = request.root();
        let own = self.setup.host.clone();
        // a client's request is never a reply
        for name in [messages::REPLY_TO, messages::UPGRADE_RC] {
            request.remove_attribute(root, name);
        }
        request.set_attribute(root, messages::DELEGATED, &own);
        let host = request.attribute(root, messages::HOST).filter(|host| !host.is_empty()).map(str::to_owned);
        self.send_to_peers(host.as_deref(), request);
    }

    /// Sends the local CIB to the sender of a message, or to all nodes, to replace their copies.
    pub(super) fn send_cib(&mut self, request: &Document, to_all: bool) -> Result<(), CibError> {
        if self.setup.alone {
            return Err(CibError::NotConnected);
        }
        let origin = request.attribute(request.root(), messages::ORIGIN).ok_or(CibError::Invalid)?;
        let text = format!("Syncing CIB to {}", if to_all { "all peers" } else { origin });
        self.log(Level::Debug, "sync_our_cib", text);
        let replace = messages::whole_cib(self.cib.document(), request, origin, to_all, self.setup.release);
        self.send_to_peers((!to_all).then_some(origin), replace);
        Ok(())
    }

    /// Sends the local CIB to all nodes again if a change of the configuration has overtaken the copy in `message`, which this node
    /// has sent to all. Nodes whose CIBs were older take that copy, and so lose the change.
    pub(super) fn resend_overtaken_cib(&mut self, message: &Document, origin: &str) {
        let Some(copy) = messages::call_data(message).map(|cib| Version::of(message, cib, Version::default())) else {
            return;
        };
        let own = Version::of(self.cib.document(), self.cib.document().root(), Version::default());
        let is_own_to_all = self.setup.host == origin && message.attribute(message.root(), messages::HOST).is_none();
        if is_own_to_all && own > copy && !has_only_more_updates(own, copy) {
            let mut request = messages::to_peers("sync-again", Operation::SyncToAll);
            let root = request.root();
            request.set_attribute(root, messages::ORIGIN, origin);
            // fails only without peers
            let _ignored = self.send_cib(&request, true);
        }
    }

    /// Requests the CIB of all nodes. The newest one is used.
    pub(super) fn request_cib(&mut self) {
        self.log(Level::Info, "send_sync_request", "Requesting re-sync from all peers".to_owned());
        self.peers.syncing = 1;
        let mut request = messages::to_peers("sync-me", Operation::SyncToOne);
        let root = request.root();
        request.set_attribute(root, messages::DELEGATED, &self.setup.host);
        self.send_to_peers(None, request);
    }

    /// Returns whether a secondary must skip a patch because it waits for a whole CIB, and counts the skipped patch.
    /// The wait ends after [`SKIPPED_PATCHES_MAX`] patches.
    pub(super) fn should_skip_patch(&mut self) -> bool {
        if self.peers.syncing > SKIPPED_PATCHES_MAX {
            self.peers.syncing = 0;
        }
        let is_skipped = self.peers.syncing > 0 && !self.primary;
        self.peers.syncing += u32::from(is_skipped);
        is_skipped
    }

    /// Handles a patch for a newer CIB than the local one. The primary returns an error; others request the full CIB.
    pub(super) fn handle_missed_patch(&mut self) -> CibError {
        if self.primary {
            return CibError::DiffFailed;
        }
        self.request_cib();
        CibError::DiffResync
    }

    /// Ends the wait for a whole CIB, and logs that it replaced the one of version `before`.
    pub(super) fn finish_resync(&mut self, request: &Document, before: &str) {
        const FUNCTION: &str = "cib_process_replace";
        self.peers.syncing = 0;
        let of_request = |name| request.attribute(request.root(), name);
        let origin = of_request(messages::ORIGIN).unwrap_or("local peer");
        if let Some(digest) = of_request(messages::DIGEST) {
            self.log(Level::Info, FUNCTION, format!("Digest matched on replace from {origin}: {digest}"));
        }
        self.log(Level::Info, FUNCTION, format!("Replaced {before} with {} from {origin}", self.version()));
    }

    /// Invalidates replies to the last ping before a change.
    pub(super) fn invalidate_ping(&mut self) {
        (self.peers.changed, self.peers.pinged_by) = (true, None);
    }

    /// Returns whether a message is the primary's CIB in reply to the local digest, and is older only by `num_updates`.
    /// The reference's primary does not raise its count, so the nodes would never agree.
    pub(super) fn is_repair_with_fewer_updates(&self, message: &Document, origin: &str) -> bool {
        let version = |cib: &Document, root| Version::of(cib, root, Version::default());
        let own = self.cib.document();
        messages::is_repair(message)
            && self.peers.pinged_by.as_deref() == Some(origin)
            && messages::call_data(message)
                .is_some_and(|cib| has_only_more_updates(version(own, own.root()), version(message, cib)))
    }

    /// Schedules a comparison of digests after a change.
    pub(super) fn schedule_digest_check(&mut self, now: Now) {
        self.peers.digests_due = Some(now.monotonic.as_secs() + DIGEST_CHECK_DELAY);
    }

    /// Returns when [`Manager::tick`] is due, in whole seconds of [`Now::monotonic`].
    #[must_use]
    pub fn deadline(&self) -> Option<u64> {
        let calls = self.clients.values().filter_map(|client| client.calls.deadline());
        let retry = self.unsaved.as_ref().and_then(Unsaved::deadline);
        [self.peers.digests_due, self.peers.shutdown_deadline, retry].into_iter().flatten().chain(calls).min()
    }

    /// Handles the timers that are due: waiting queries, the primary's request for digests, another attempt to write, and
    /// the shutdown timeout.
    pub fn tick(&mut self, system: System<'_>) {
        self.answer_due_queries(system);
        let is_due = |due: Option<u64>| due.is_some_and(|due| due <= system.now.monotonic.as_secs());
        if is_due(self.peers.digests_due) {
            self.peers.digests_due = None;
            if self.primary && !self.setup.alone {
                self.ping();
            }
        }
        if is_due(self.unsaved.as_ref().and_then(Unsaved::deadline)) {
            self.retry_write();
        }
        if is_due(self.peers.shutdown_deadline) {
            self.log(Level::Notice, "cib_force_exit", "Forcing exit!".to_owned());
            self.exit("cib_force_exit", Exit::Unanswered);
        }
    }

    /// Requests the digests of all nodes' CIBs.
    fn ping(&mut self) {
        let peers = &mut self.peers;
        peers.ping = peers.ping.wrapping_add(1);
        (peers.digest, peers.changed) = (None, false);
        let ping = messages::ping(peers.ping, self.setup.release);
        self.send_to_peers(None, ping);
    }

    /// Handles a node's reply to the last ping, unless the local CIB may have changed since. If the digests differ,
    /// sends the local CIB to that node. First raises the local `num_updates` if only that makes the node's CIB newer.
    /// A newer configuration goes to all instead: a node whose `num_updates` lagged may have taken a replacement that the others
    /// refused. For a node that has not joined, the controller decides that.
    pub(super) fn handle_ping_reply(&mut self, reply: &Document, now: Now) {
        let Some(pong) = messages::call_data(reply) else { return };
        let sequence = reply.attribute(pong, messages::PING_ID).and_then(|text| text.trim().parse::<u64>().ok());
        let Some(peer_digest) = reply.attribute(pong, messages::DIGEST) else { return };
        if sequence != Some(self.peers.ping) || self.peers.changed {
            return;
        }
        let cib = self.cib.document();
        let digest = self.peers.digest.get_or_insert_with(|| cib_digest(cib, cib.root())).clone();
        if digest.eq_ignore_ascii_case(peer_digest) || is_cib_digest(cib, cib.root(), peer_digest) {
            return;
        }
        let host = reply.attribute(reply.root(), messages::ORIGIN).unwrap_or("(null)");
        let root = reply.child(pong, Some(messages::CALL_DATA)).and_then(|holder| reply.first_child(holder));
        let field = |name| root.and_then(|cib| reply.attribute(cib, name)).unwrap_or("_");
        let peer_version = format!("{}.{}.{}", field("admin_epoch"), field("epoch"), field("num_updates"));
        let text = format!("Local CIB {}.{digest} differs from {host}: {peer_version}.{peer_digest}", self.version());
        self.log(Level::Notice, "process_ping_reply", text);
        // a CIB with more changes would be kept, and the nodes would never agree
        let own = Version::of(self.cib.document(), self.cib.document().root(), Version::default());
        let missing = Version { admin_epoch: -1, epoch: -1, num_updates: -1 };
        let peer_cib_version = root.map_or(missing, |cib| Version::of(reply, cib, missing));
        if has_only_more_updates(peer_cib_version, own) {
            self.cib.set_num_updates(&peer_cib_version.num_updates.to_string());
            self.peers.changed = true;
            self.schedule_digest_check(now);
        } else if peer_cib_version > own && has_joined(self.cib.document(), &host.into()) {
            return self.send_to_peers(Some(host), messages::to_peers("sync-all", Operation::SyncToAll));
        }
        // cannot fail: there is an origin and a cluster
        let _ignored = self.send_cib(reply, false);
    }

    /// Starts the shutdown. With peers, waits for an acknowledgement. `active` is the number of nodes in the group.
    pub fn shut_down(&mut self, active: usize, now: Now) {
        if self.setup.alone || active < 2 {
            return self.exit("initiate_exit", Exit::Done);
        }
        let text = format!("Sending disconnect notification to {active} peers...");
        self.log(Level::Info, "initiate_exit", text);
        self.peers.shutdown_deadline = Some(now.monotonic.as_secs() + SHUTDOWN_TIMEOUT);
        let leaving = messages::to_peers("exit-notification", Operation::Shutdown);
        self.send_to_peers(None, leaving);
    }

    /// Completes a shutdown in progress if no other node is left. `active` is the number of nodes in the CPG group.
    pub fn finish_shutdown_if_alone(&mut self, active: usize) {
        if self.is_leaving() && active < 2 {
            self.log(Level::Info, "cib_peer_update_callback", "No more peers".to_owned());
            self.exit("cib_peer_update_callback", Exit::Done);
        }
    }

    /// Handles a peer's shutdown request or acknowledgement.
    pub(super) fn handle_shutdown_message(&mut self, host: &str, is_reply: bool) -> Result<(), CibError> {
        const FUNCTION: &str = "cib_process_shutdown_req";
        if !is_reply {
            self.log(Level::Info, FUNCTION, format!("Peer {host} is requesting to shut down"));
        } else if self.is_leaving() {
            self.log(Level::Info, FUNCTION, format!("Peer {host} has acknowledged our shutdown request"));
            self.exit(FUNCTION, Exit::Done);
        } else if !self.peers.has_exited {
            let text = format!("Peer {host} mistakenly thinks we wanted to shut down");
            self.log(Level::Error, FUNCTION, text);
            return Err(CibError::Invalid);
        }
        Ok(())
    }

    /// Ends the shutdown timer and queues [`Action::Exit`]. `caller` is the name of the reference's function, for the
    /// log.
    fn exit(&mut self, caller: &str, how: Exit) {
        self.peers.shutdown_deadline = None;
        self.peers.has_exited = true;
        let suffix = if how == Exit::Done { " from mainloop" } else { " fast" };
        self.log(Level::Info, "terminate_cib", format!("{caller}: Exiting{suffix}..."));
        self.actions.push(Action::Exit(how));
    }
}
