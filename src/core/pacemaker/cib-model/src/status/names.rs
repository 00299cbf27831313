//! The XML names of the status section. No other product code spells them out, which a test in the conventions checks.
//!
//! Transition graphs, some messages and the tools' XML output reuse these names, as in upstream.

// Elements

/// The status section.
pub const STATUS: &str = "status";
/// What the cluster knows about a node.
pub const NODE_STATE: &str = "node_state";
/// The node attributes that last until the node leaves.
pub const TRANSIENT_ATTRIBUTES: &str = "transient_attributes";
/// The history of a node's executor.
pub const LRM: &str = "lrm";
/// The list of resources in that history.
pub const LRM_RESOURCES: &str = "lrm_resources";
/// The history of one resource on a node.
pub const LRM_RESOURCE: &str = "lrm_resource";
/// An entry of that history: an operation and its result.
pub const LRM_RSC_OP: &str = "lrm_rsc_op";
/// The list of tickets.
pub const TICKETS: &str = "tickets";
/// The state of a ticket at this site.
pub const TICKET_STATE: &str = "ticket_state";

// Paths

/// The XPath of all node states. One that begins with `//` would make each CIB manager visit all histories.
pub const NODE_STATES: &str = "/cib/status/node_state";

// Attributes of a node's state

/// The node's name.
pub const UNAME: &str = "uname";
/// Whether the node is a member: a boolean, or since 2.1.7 the time at which it joined, and 0 after it has left.
pub const IN_CCM: &str = "in_ccm";
/// Whether its controller runs: `online` or `offline`, or since 2.1.7 a time as in [`IN_CCM`].
pub const CRMD: &str = "crmd";
/// How far its controller has joined the DC.
pub const JOIN: &str = "join";
/// The value of [`JOIN`] that the cluster expects. It is `down` after a clean shutdown or fencing.
pub const EXPECTED: &str = "expected";
/// Whether it is a remote node or a guest.
pub const REMOTE_NODE: &str = "remote_node";
/// The time at which a remote node was fenced; 0 after it is back.
pub const NODE_FENCED: &str = "node_fenced";
/// Whether a remote node's connection knows that the node is in maintenance mode: 1 or 0.
pub const NODE_IN_MAINTENANCE: &str = "node_in_maintenance";
/// The function that has written a node's state or a history entry.
pub const DEBUG_ORIGIN: &str = "crm-debug-origin";

// Attributes of a resource's history

/// The time since which the resource waits for its node to return; 0 if it does not.
pub const SHUTDOWN_LOCK: &str = "shutdown-lock";

// Attributes of a history entry

/// Resource, task and interval, as in `web_monitor_10000`.
pub const OPERATION_KEY: &str = "operation_key";
/// The task, such as `monitor`.
pub const OPERATION: &str = "operation";
/// The interval in milliseconds; 0 if the operation runs once.
pub const INTERVAL: &str = "interval";
/// The name of the node that the operation ran on.
pub const ON_NODE: &str = "on_node";
/// The executor's number of the operation; -1 while it is pending, or if the DC has given it up.
pub const CALL_ID: &str = "call-id";
/// The agent's exit code.
pub const RC_CODE: &str = "rc-code";
/// Whether and how the execution has ended.
pub const OP_STATUS: &str = "op-status";
/// The agent's reason for a failure.
pub const EXIT_REASON: &str = "exit-reason";
/// The action and the transition that have ordered the operation, and the exit code that they expect.
pub const TRANSITION_KEY: &str = "transition-key";
/// Status, exit code and transition key in one value.
pub const TRANSITION_MAGIC: &str = "transition-magic";
/// When the operation ran or its result last changed, in seconds since 1970.
pub const LAST_RC_CHANGE: &str = "last-rc-change";
/// The duration in milliseconds.
pub const EXEC_TIME: &str = "exec-time";
/// The time in the executor's queue in milliseconds.
pub const QUEUE_TIME: &str = "queue-time";
/// The node that a live migration leaves.
pub const MIGRATE_SOURCE: &str = "migrate_source";
/// The node that a live migration goes to.
pub const MIGRATE_TARGET: &str = "migrate_target";
/// The digest of all parameters.
pub const OP_DIGEST: &str = "op-digest";
/// The names of the parameters whose change requires a restart.
pub const OP_FORCE_RESTART: &str = "op-force-restart";
/// The digest of those parameters.
pub const OP_RESTART_DIGEST: &str = "op-restart-digest";
/// The names of the private parameters.
pub const OP_SECURE_PARAMS: &str = "op-secure-params";
/// The digest of the parameters that are not private.
pub const OP_SECURE_DIGEST: &str = "op-secure-digest";
