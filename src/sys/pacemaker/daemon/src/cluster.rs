//! The connection to the same daemon on other nodes, through a CPG group.

use crate::{Logger, option};
use core_peers::{Change, HEADER_SIZE, Host, Kind, Members, Outbox, decode, encode, offers_zlib};
use core_types::{CsError, Level};
use corosync_client::cpg::{Cpg, Event, GroupName};
use corosync_client::{Dispatch, EventSource};
use pacemaker_client::cluster::{ATTEMPTS, retry_while_busy};
use std::cell::{Cell, RefCell};
use std::rc::Rc;
use std::time::Duration;
use sys_poll::Readable;
use tokio::sync::Notify;
use tokio::task::yield_now;

/// Number of events that are handled before clients are served.
const EVENTS_MAX: usize = 32;
/// Delay before queued messages are passed to corosync again.
const RETRY_DELAY: Duration = Duration::from_millis(20);

/// An event from the group.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ClusterEvent {
    /// A message.
    Message {
        /// The name of the host that sent it.
        from: String,
        /// The message, which is not parsed here.
        text: String,
    },
    /// A new membership or the name of a member: the nodes that have one. Names may still be empty.
    Members(Vec<Host>),
}

/// The connection to the group.
pub struct Cluster {
    cpg: Cpg,
    group: GroupName,
    kind: Kind,
    members: RefCell<Members>,
    outbox: RefCell<Outbox>,
    has_left: Cell<bool>,
    wake: Notify,
    logger: Rc<Logger>,
}

/// The result of reading events.
enum ReadResult {
    /// There may be more events.
    More,
    /// No events are left.
    All,
    /// The connection is lost.
    Lost,
}

impl Cluster {
    /// Joins a group. Waits while corosync is busy. Logs the reason and returns `None` if this fails.
    #[must_use]
    pub fn join(group: &str, kind: Kind, logger: Rc<Logger>) -> Option<Cluster> {
        if !is_corosync(&logger) {
            return None;
        }
        const FUNCTION: &str = "cluster_connect_cpg";
        let failed = |error: CsError| {
            logger.log(Level::Error, FUNCTION, &format!("Could not connect to the CPG API: {}", error.name()));
        };
        let cpg = retry_while_busy(ATTEMPTS, Cpg::connect).map_err(failed).ok()?;
        // another user may have taken corosync's socket
        if !cpg.connection().is_served_by_root() {
            logger.log(Level::Error, FUNCTION, "CPG provider is not authentic");
            return None;
        }
        let Ok(node) = retry_while_busy(ATTEMPTS, || cpg.local_node()) else {
            logger.log(Level::Error, FUNCTION, "Could not get local node id from the CPG API");
            return None;
        };
        // the name includes its NUL
        let joined = GroupName::new(&[group.as_bytes(), b"\0"].concat())?;
        if let Err(error) = retry_while_busy(ATTEMPTS, || cpg.join(joined)) {
            let text = format!("Could not join the CPG group '{group}': {}", error as i32);
            logger.log(Level::Error, FUNCTION, &text);
            return None;
        }
        logger.log(Level::Info, "pcmk__corosync_connect", "Connection to corosync established");
        let name = node_name(node, &logger).or_else(|| {
            let text = "Defaulting to uname -n for the local corosync node name";
            logger.log(Level::Notice, "get_node_name", text);
            sys_os::node_name()
        })?;
        let members = Members::new(group, Host { node, name: name.into() }, std::process::id());
        logger.log_all(&members.describe_own_join());
        Some(Cluster {
            cpg,
            group: joined,
            kind,
            members: RefCell::new(members),
            outbox: RefCell::default(),
            has_left: Cell::new(false),
            wake: Notify::new(),
            logger,
        })
    }

    /// Returns the local node.
    #[must_use]
    pub fn own(&self) -> Host {
        self.members.borrow().own().clone()
    }

    /// Returns the local node's name.
    #[must_use]
    pub fn own_name(&self) -> String {
        self.members.borrow().own().name.to_string()
    }

    /// Returns the number of nodes that have a member of the group.
    #[must_use]
    pub fn active(&self) -> usize {
        self.members.borrow().active_count()
    }

    /// Sends a message to a node, or to all nodes including this one. Messages arrive in the same order everywhere, unless the
    /// connection is lost.
    pub fn send(&self, to: Option<&str>, text: &str) {
        let queued = self.outbox.borrow_mut().push(|id| {
            let members = self.members.borrow();
            let to = to.map(|name| members.host(name));
            encode(text, id, self.kind, to.as_ref(), members.own(), std::process::id(), members.compression())
        });
        if let Err(error) = queued {
            self.logger.log(Level::Error, "crm_cs_flush", &error.to_string());
            return;
        }
        if !self.flush() {
            self.wake.notify_one();
        }
    }

    /// Passes queued messages to corosync as far as it has room. Returns whether the queue is empty.
    fn flush(&self) -> bool {
        self.outbox.borrow_mut().flush(|message| self.cpg.try_send(message).is_ok())
    }

    /// Reports events until the connection is lost or this process is removed from the group.
    pub async fn listen(&self, mut on_event: impl FnMut(ClusterEvent)) {
        let Ok(readable) = Readable::of(self.cpg.connection()) else { return };
        loop {
            let sent = self.flush();
            tokio::select! {
                ready = readable.ready() => {
                    let Ok(mut ready) = ready else { return };
                    match self.dispatch_events(&mut on_event) {
                        ReadResult::More => yield_now().await,
                        ReadResult::All => ready.clear_ready(),
                        ReadResult::Lost => return,
                    }
                }
                () = self.wake.notified() => {}
                () = tokio::time::sleep(RETRY_DELAY), if !sent => {}
            }
        }
    }

    /// Passes up to [`EVENTS_MAX`] pending CPG events to `on_event` as messages and memberships, without waiting. Logs
    /// and returns [`ReadResult::Lost`] if the connection is lost or this process was removed from the group.
    fn dispatch_events(&self, on_event: &mut impl FnMut(ClusterEvent)) -> ReadResult {
        const FUNCTION: &str = "pcmk_cpg_dispatch";
        // the event of this process's own leave would look like an eviction
        if self.has_left.get() {
            return ReadResult::Lost;
        }
        for _ in 0..EVENTS_MAX {
            let mut evicted = false;
            let result = self.cpg.dispatch(Dispatch::OneNonblocking, |event| match event {
                Event::Message { nodeid, bytes, .. } => {
                    let (learned, event) = self.decode_message(nodeid, &bytes);
                    if learned {
                        on_event(ClusterEvent::Members(self.members.borrow().hosts()));
                    }
                    if let Some(event) = event {
                        on_event(event);
                    }
                }
                Event::Change { members, left, joined, .. } => {
                    let change = Change { members: &members, left: &left, joined: &joined };
                    let before = self.members.borrow().hosts_before(change);
                    before.into_iter().for_each(|hosts| on_event(ClusterEvent::Members(hosts)));
                    evicted = !self.apply_membership_change(change);
                    on_event(ClusterEvent::Members(self.members.borrow().hosts()));
                }
                Event::Ring { .. } => {}
            });
            match result {
                Err(CsError::TryAgain) => return ReadResult::All,
                Ok(()) if evicted => {
                    self.logger.log(Level::Error, FUNCTION, "Evicted from CPG membership");
                    return ReadResult::Lost;
                }
                Ok(()) => {}
                Err(error) => {
                    let reason = if error == CsError::Library { "Library error (2)" } else { error.name() };
                    self.logger.log(Level::Error, FUNCTION, &format!("Connection to the CPG API failed: {reason}"));
                    return ReadResult::Lost;
                }
            }
        }
        ReadResult::More
    }

    /// Decodes a message from a node and records the sender's name. Returns whether that name is new, and the event.
    /// The event is `None` if the message is invalid, is for another node, or has a sender without a name.
    fn decode_message(&self, node: u32, bytes: &[u8]) -> (bool, Option<ClusterEvent>) {
        const FUNCTION: &str = "pcmk_message_common_cs";
        let mut members = self.members.borrow_mut();
        if offers_zlib(bytes) {
            members.accept_zlib(node);
        }
        let message = match decode(bytes, node, members.own()) {
            Ok(Some(message)) => message,
            Ok(None) => return (false, None),
            Err(error) => {
                let length = bytes.len();
                let text = format!("Invalid message (from={node}, min={HEADER_SIZE}, total={length}): {error}");
                self.logger.log(Level::Error, FUNCTION, &text);
                return (false, None);
            }
        };
        let learned = message.from.as_ref().is_some_and(|name| members.set_name(node, name));
        if self.logger.is_logged(Level::Trace, FUNCTION) {
            self.logger.log(Level::Trace, FUNCTION, &format!("Payload: {:.200}", message.text));
        }
        let Some(from) = message.from.or_else(|| members.name(node).map(str::to_owned)) else {
            let text = format!("No uname for peer with nodeid={node}");
            self.logger.log(Level::Error, FUNCTION, &text);
            return (learned, None);
        };
        (learned, Some(ClusterEvent::Message { from, text: message.text }))
    }

    /// Updates the members after a change of the group and logs it. Returns whether this process is still a member.
    fn apply_membership_change(&self, change: Change<'_>) -> bool {
        let mut members = self.members.borrow_mut();
        let (lines, is_in) = members.change(change, &|node| node_name(node, &self.logger));
        self.logger.log_all(&lines);
        is_in
    }

    /// Leaves the group and notifies corosync.
    pub fn leave(&self) {
        self.has_left.set(true);
        let text = "Disconnecting from corosync cluster infrastructure";
        self.logger.log(Level::Info, "crm_cluster_disconnect", text);
        let _ignored = self.cpg.leave(self.group).and_then(|()| self.cpg.finalize()); // the connection ends anyway
        self.logger.log(Level::Notice, "pcmk__corosync_disconnect", "Disconnected from Corosync");
    }
}

/// Returns whether the cluster uses corosync: according to the environment, or else if it accepts connections
/// (`get_cluster_type()`). Logs the result.
fn is_corosync(logger: &Logger) -> bool {
    let (known, is_corosync) = match option("cluster_type") {
        Some(name) => {
            let is_corosync = name.eq_ignore_ascii_case("corosync");
            (name, is_corosync)
        }
        None => {
            let answers = pacemaker_client::cluster::is_corosync_running();
            (if answers { "corosync" } else { "unknown" }.to_owned(), answers)
        }
    };
    if !is_corosync {
        let text = format!("This installation does not support the '{known}' cluster infrastructure");
        logger.log(Level::Error, "get_cluster_type", &text);
        return false;
    }
    logger.log(Level::Notice, "crm_cluster_connect", "Connecting to corosync cluster infrastructure");
    true
}

/// Returns the nodes in corosync's node list. Names may be empty. The list is empty if corosync's map can't be read.
#[must_use]
pub fn configured_nodes(logger: &Logger) -> Vec<Host> {
    pacemaker_client::cluster::configured_nodes(&|line| logger.log_all(&[line]))
}

/// Returns the cluster's name in corosync's configuration.
#[must_use]
pub fn cluster_name(logger: &Logger) -> Option<String> {
    pacemaker_client::cluster::cluster_name(&|line| logger.log_all(&[line]))
}

/// Returns a node's name from corosync's node list.
#[must_use]
pub fn node_name(node: u32, logger: &Logger) -> Option<String> {
    pacemaker_client::cluster::node_name(node, &|line| logger.log_all(&[line]))
}
