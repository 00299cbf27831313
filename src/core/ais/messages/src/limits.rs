//! The limits of the services, each with the error beyond it. Sizes are in bytes.

use std::time::Duration;

/// Length of a name: `InvalidParam`.
pub const NAME_MAX: usize = 256;
/// Size of a section: `NoResources`. Also of all data of one read: `TooBig`.
pub const SECTION_MAX: usize = 32 << 20;
/// Size of a frame between a library and `aisd`: `TooBig`.
pub const FRAME_MAX: usize = SECTION_MAX + (1 << 20);
/// Elements of one read or write: `TooBig`.
pub const VECTOR_MAX: usize = 65_536;
/// Time for which a library waits for an answer that is due.
pub const ANSWER_GRACE: Duration = Duration::from_secs(120);

/// Sessions on a node: `NoResources`.
pub const SESSIONS_MAX: usize = 1024;
/// Unfinished calls of a session, including those whose callback waits: `TryAgain`.
pub const CALLS_MAX: usize = 4096;
/// Size of a node's requests that wait for their place in the order: `TryAgain`.
pub const BACKLOG_MAX: usize = 128 << 20;
/// Size of the callbacks that wait for a session's dispatch, without events of channels. The session is ended beyond it.
pub const CALLBACK_BYTES_MAX: usize = 16 << 20;
/// Checkpoints, channels, lock resources or queues in the cluster: `NoResources`.
pub const OBJECTS_MAX: usize = 65_536;
/// Open handles of one service in the cluster: `NoResources`.
pub const HANDLES_MAX: usize = 131_072;
/// Unlinked names and cleared events that a node remembers for the return of a lost node. Older ones may come back with it.
pub const REMOVALS_MAX: usize = 2048;
/// The size that each stored section, event, message or request counts beside its content.
pub const OVERHEAD: usize = 128;

/// Size of all checkpoints: `NoResources`.
pub const CHECKPOINT_BYTES_MAX: usize = 256 << 20;
/// Sections in one reply of an iteration.
pub const SECTIONS_PER_REPLY: usize = 256;

/// Size of an event's data: `TooBig`.
pub const EVENT_DATA_MAX: usize = 64 << 10;
/// Patterns of an event, and filters of a subscription: `TooBig`.
pub const PATTERNS_MAX: usize = 64;
/// Size of a pattern or a filter: `TooBig`.
pub const PATTERN_MAX: usize = 1024;
/// Size of all retained events, and that of all subscriptions: `NoResources`.
pub const EVENT_BYTES_MAX: usize = 64 << 20;
/// Events of channels that wait for a session's dispatch. Those of the lowest priority are lost beyond it.
pub const DELIVERIES_MAX: usize = 1000;

/// Held and requested locks in the cluster: status `NoMore`.
pub const LOCKS_MAX: usize = 65_536;

/// Size of the data of a message or a reply: `TooBig`.
pub const MESSAGE_MAX: usize = 4 << 20;
/// Size of one priority's area in a queue: `TooBig`.
pub const PRIORITY_AREA_MAX: usize = 16 << 20;
/// Size of a queue.
pub const QUEUE_MAX: usize = 4 * PRIORITY_AREA_MAX;
/// Size of all queued messages: `NoResources`.
pub const MESSAGE_BYTES_MAX: usize = 128 << 20;
/// Queue groups in the cluster: `NoResources`.
pub const GROUPS_MAX: usize = 1024;
/// Queues in a group: `NoResources`.
pub const GROUP_MEMBERS_MAX: usize = 256;

/// Components of a node, health checks and watched processes of a component, and tracked protection groups of a session:
/// `NoResources`.
pub const AMF_ITEMS_MAX: usize = 1024;
/// Size of an AMF request, which bounds the attributes of a CSI: `TooBig`.
pub const AMF_REQUEST_MAX: usize = 64 << 10;
