//! What the daemon passes to its controller, and the actions that the controller returns.

use crate::operation::Agent;
use core_agents::ExecStatus;
use core_messages::{cib::Command, executor, fencer};
use core_pacemaker_daemon::alerts::Event;
use core_peers::Host;
use core_types::{LogLine, Release};
use core_xml::Document;
use std::time::Duration;

/// What the controller learns when it starts.
#[derive(Clone, Debug, Default)]
pub struct Settings {
    /// The release of pacemaker that the controller behaves as.
    pub release: Release,
    /// Unique id of this controller's transitions.
    pub id: String,
    /// Name of this controller as a client of the fencer. It is unique in the cluster.
    pub fencer_client: String,
    /// Nodes in corosync's node list.
    pub nodes: Vec<Host>,
    /// Name of the cluster in corosync's configuration.
    pub cluster_name: Option<String>,
    /// Whether sbd controls the node's watchdog.
    pub has_watchdog: bool,
    /// Timeout of sbd's watchdog (`SBD_WATCHDOG_TIMEOUT`).
    pub sbd_timeout: Option<String>,
    /// State that the node joins in (`PCMK_node_start_state`): `standby`, `online` or `default`.
    pub start_state: Option<String>,
    /// Whether pacemakerd started this controller because the last one died. Resources may run then.
    pub is_restarted: bool,
    /// Whether pacemakerd was shutting down when it started this controller. Its signal to stop is still to come.
    pub is_stopping: bool,
    /// Whether another controller has run since the machine booted. Its resources may have outlived it.
    pub has_run_since_boot: bool,
    /// Whether the last controller has ended with [`Action::RecordCleanStop`].
    pub has_stopped_cleanly: bool,
    /// Time since the machine booted, at the controller's start.
    pub uptime: Duration,
    /// Number of processors.
    pub cores: u32,
    /// Maximum number of operations at the same time (`PCMK_node_action_limit`), in place of the cluster's option.
    pub jobs_max: Option<String>,
    /// Minimum time in which the CIB manager must answer, in seconds (`PCMK_cib_timeout`).
    pub cib_timeout: Option<String>,
    /// Default port of remote nodes (`PCMK_remote_port`).
    pub remote_port: Option<String>,
}

/// An event for alert agents.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Alert {
    /// A node joined or left the cluster.
    Node {
        /// The node.
        host: Host,
        /// `member` or `lost`.
        state: &'static str,
    },
    /// A node was fenced, or could not be.
    Fencing {
        /// Name of the node.
        host: String,
        /// What happened.
        description: String,
        /// 0 or a negative error number.
        rc: i32,
    },
    /// An operation on a resource ended.
    Resource {
        /// Name of the node.
        host: String,
        /// Id of the resource.
        resource: String,
        /// What was done.
        task: String,
        /// Interval in milliseconds.
        interval: u32,
        /// The exit code that means success.
        expected_code: i32,
        /// Exit code.
        code: i32,
        /// Whether and how the operation ended.
        status: ExecStatus,
        /// Duration in milliseconds.
        duration: i32,
    },
}

impl Alert {
    /// Returns the event in the form for agents.
    #[must_use]
    pub fn event(&self) -> Event<'_> {
        match self {
            Alert::Node { host, state } => Event::Node { host: &host.name, id: host.node, state },
            Alert::Fencing { host, description, rc } => {
                Event::Fencing { host, task: fencer::Event::Fence.name(), description, rc: *rc }
            }
            Alert::Resource { host, resource, task, interval, expected_code, code, status, duration } => {
                Event::Resource {
                    host,
                    resource,
                    task,
                    interval: *interval,
                    expected_code: *expected_code,
                    code: *code,
                    status: *status,
                    duration: *duration,
                }
            }
        }
    }
}

/// Something that the daemon must do.
#[derive(Clone, Debug)]
pub enum Action {
    /// Send a message to a node, or to all nodes including this one.
    Send(Option<String>, Document),
    /// Send a message to the local client with this id.
    Respond(String, Document),
    /// Send a request to the CIB manager, after all earlier ones. [`crate::Controller::handle_cib_reply`] with this number follows.
    Cib(u32, Command),
    /// Send a request to an executor, after all earlier ones.
    /// [`crate::Controller::handle_executor_reply`] with this number follows.
    Execute {
        /// Name of the remote node; `None` for this node.
        remote: Option<String>,
        /// Number of the request.
        number: u32,
        /// The request.
        command: executor::Command,
    },
    /// Deal with the remote node with this name.
    Remote(String, RemoteAction),
    /// Read an agent's meta-data. [`crate::Controller::handle_metadata`] follows.
    ReadMetadata(Agent),
    /// Send a request to the fencer. If it has a purpose, [`crate::Controller::handle_fencer_result`] follows once, unless a later
    /// request with the same purpose replaces it.
    Fencer(Option<FencerPurpose>, fencer::Call),
    /// Look for sbd, which may have started after this daemon. Call [`crate::Controller::handle_sbd_found`] if it runs.
    FindSbd,
    /// Send this CIB to the scheduler. [`crate::Controller::handle_graph`] with this reference follows.
    Plan(String, Document),
    /// Send a message to the attribute daemon, after all earlier ones. It must not get lost.
    SetAttributes(Document),
    /// Run alert agents.
    Alert(Alert),
    /// Reset the node.
    Reset(&'static str),
    /// Tell the next controller that a DC has let this one stop, and that no other partition can have fenced it.
    RecordCleanStop,
    /// Wait for the last changes of the CIB and of attributes, leave the group, and end with this exit code.
    Leave(u8),
    /// End at once with this exit code.
    Exit(u8),
    /// Write a line to the log.
    Log(LogLine),
}

/// Why the fencer is called.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FencerPurpose {
    /// To fence a node for the request with this number.
    Fence(u32),
    /// To learn which nodes fence themselves.
    Watchdog,
}

/// Why a request to the fencer has ended without a result. The fencer may still carry it out.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NoResult {
    /// The fencer has not answered in time.
    TimedOut,
    /// The connection has ended.
    Disconnected,
}

/// Something that the daemon must do for a remote node.
#[derive(Clone, Debug)]
pub enum RemoteAction {
    /// Connect to the node's executor. [`crate::Controller::handle_remote_connected`] follows.
    Connect {
        /// Name or address of the host.
        address: String,
        /// TCP port.
        port: u16,
        /// Maximum time, including name resolution, the TLS handshake and the registration.
        timeout: Duration,
        /// Maximum time until one address accepts the TCP connection.
        tcp_timeout: Duration,
    },
    /// Open a TCP connection and close it at once. [`crate::Controller::handle_remote_port`] follows.
    TryPort {
        /// Name or address of the host.
        address: String,
        /// TCP port.
        port: u16,
        /// Maximum time.
        timeout: Duration,
    },
    /// Close the connection, or stop connecting, and end the sessions of the node's clients.
    Disconnect,
    /// Send a message to the node's executor, which passes it on to a client there.
    Send(Document),
    /// Connect a client on the node to one of this node's daemons. [`crate::Controller::handle_session_ended`] follows when this connection
    /// ends.
    OpenSession {
        /// Id of the session.
        session: String,
        /// Name of the daemon's socket.
        socket: &'static str,
    },
    /// Pass a client's request on to its daemon.
    Request(SessionRequest),
    /// Close a client's connection to its daemon.
    CloseSession(String),
}

/// The reason why there is no connection to a remote node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ConnectFailure {
    /// The reason, for people.
    pub reason: String,
    /// Whether another attempt would fail, too: the two nodes have no common key.
    pub is_final: bool,
}

/// What the executor of a remote node says about itself when a controller connects.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Greeting {
    /// Time since it started; `None` from older ones.
    pub uptime: Option<Duration>,
    /// Its node's `PCMK_node_start_state`.
    pub start_state: Option<String>,
}

/// A request of a client on a remote node to one of this node's daemons.
#[derive(Clone, Debug)]
pub struct SessionRequest {
    /// Id of the client's session.
    pub session: String,
    /// Id of the message.
    pub id: i32,
    /// Flags of the message (`enum crm_ipc_flags`).
    pub flags: u32,
    /// The message.
    pub message: Document,
}
