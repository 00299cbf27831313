//! The interface between a corosync service (cpg, cfg, ...) and the engine that runs it.
//!
//! Counterpart: `coroapi.h` (`corosync_service_engine`, `corosync_api_v1`), but without global variables: each call of a
//! [`Service`] has a [`Host`] parameter for its replies. No function of the host calls a service: multicasts and map
//! changes are queued and delivered later.
//!
//! [`Host`] has what services share. What a single service needs of the system, such as [`Watchdog`] or [`BufferFiles`], is
//! passed to its constructor.

mod files;
mod transport;
mod watchdog;

pub use core_types::Guarantee;
pub use files::{BufferFiles, StateDirectory};
pub use transport::{Link, NodeStatus, Transport};
pub use watchdog::Watchdog;

use core_corosync_config::map::{Change, Map};
use core_types::{ConnId, CsError, Level, Nanos, NodeId, RingId, ServiceId, mar::ResponseHeader};
use std::fmt;
use zerocopy::{FromBytes, IntoBytes};

/// The credentials of a client process, from the kernel.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Peer {
    /// Its process id.
    pub pid: u32,
    /// Its effective user.
    pub uid: u32,
    /// Its effective group.
    pub gid: u32,
}

/// The handling of a request while totem has no room (`cs_lib_flow_control`).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FlowControl {
    /// The request needs a multicast. It gets CS_ERR_TRY_AGAIN during a sync or if totem has no room.
    Required,
    /// The request needs only local state, and is always handled.
    NotRequired,
    /// The request needs a multicast, but the client expects no reply. It and the following requests stay in the
    /// client's ring buffer during a sync and until totem has room.
    Deferrable,
}

/// A new configuration of the ring.
#[derive(Clone, Copy, Debug)]
pub struct Configuration<'a> {
    /// The new ring, also in a transitional configuration.
    pub ring: RingId,
    /// Its members, ascending.
    pub members: &'a [NodeId],
    /// Members of the previous configuration that are not in this one.
    pub left: &'a [NodeId],
    /// Members that were not in the previous configuration.
    pub joined: &'a [NodeId],
    /// Whether this is a transitional configuration: the members that move together from the old ring to the new one.
    pub transitional: bool,
}

/// The result of a service's step in a sync.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SyncStep {
    /// The service has sent all its state.
    Done,
    /// The service must be called again at the next token, for example because totem had no room.
    Again,
}

/// A request from a service to the daemon.
#[derive(Clone, Debug, PartialEq)]
pub enum Request {
    /// Read corosync.conf again and update the map. The result is reported with [`Service::reloaded`].
    Reload,
    /// Stop all services, leave the ring and exit with status 0.
    Shutdown,
    /// Exit at once with this status (`corosync_exit_error`). The service has logged the reason.
    Exit(i32),
    /// Restart the machine at once (the watchdog's `recovery: reboot`).
    Reboot,
    /// Log the state of every service (SIGUSR2, blackbox `corosync-blackbox`).
    DumpState,
    /// Use the crypto keys of the last reload for sending (`totempg_crypto_reconfigure_phase`, activate).
    CryptoReconfig,
    /// Drop the previous crypto keys (`totempg_crypto_reconfigure_phase`, cleanup).
    CryptoCleanup,
    /// Turn the machine off at once (the watchdog's `recovery: shutdown`).
    PowerOff,
    /// Reset statistics (`stats.clear.*`).
    ClearStats(&'static str),
    /// Note whether the cluster runs a program that needs a direct path between each two members.
    NeedDirectPaths(bool),
}

/// The functions of the engine that services can use. The engine knows which service calls them.
pub trait Host {
    /// Returns the monotonic time.
    fn now(&self) -> Nanos;
    /// Returns the nanoseconds since 1970, for timestamps that other processes read or write. This clock may jump.
    fn wall_clock(&self) -> u64;
    /// Returns this node's id.
    fn nodeid(&self) -> NodeId;
    /// Returns the members of the last regular configuration, ascending.
    fn members(&self) -> &[NodeId];
    /// Returns whether a sync is running. Multicasts overtake those from before the sync then.
    fn is_syncing(&self) -> bool;
    /// Reports whether there is quorum and which members form it. Only the quorum provider calls this. The engine then calls
    /// [`Service::quorum_changed`] of every service.
    fn set_quorum(&mut self, quorate: bool, members: &[NodeId], ring: RingId);
    /// Returns the configuration map.
    fn map(&mut self) -> &mut Map;
    /// Returns access to links, addresses and the statistics of totem and IPC.
    fn transport(&self) -> &dyn Transport;

    /// Sends the reply to a client's request. The parts form one message, which starts with a `ResponseHeader`.
    fn respond(&mut self, conn: ConnId, parts: &[&[u8]]);
    /// Sends a reply that has only an id and a result.
    fn respond_result(&mut self, conn: ConnId, id: i32, result: Result<(), CsError>) {
        self.respond(conn, &[ResponseHeader::new(id, size_of::<ResponseHeader>(), CsError::code(result)).as_bytes()]);
    }
    /// Sends an event to a client, in order. Events for a slow client are queued. If its backlog exceeds the limit, it is
    /// disconnected.
    fn event(&mut self, conn: ConnId, parts: &[&[u8]]);
    /// Ends a client's connection. The engine then calls [`Service::disconnected`].
    fn disconnect(&mut self, conn: ConnId);

    /// Queues a message for every member, this one included. `id` is the service's own message number (`exec_engine` index).
    /// The host adds the `RequestHeader` in front of `parts`. Returns `TryAgain` and queues nothing if totem has no room.
    fn multicast(&mut self, id: u16, guarantee: Guarantee, parts: &[&[u8]]) -> Result<(), CsError>;
    /// Opens the log files again, for log rotation. If a file cannot be opened, logs that and keeps the old one. Returns the
    /// last such error.
    fn reopen_logs(&mut self) -> Result<(), CsError>;
    /// Requests a call of [`Service::timer`] with this key after this time. Moves the timer if it is armed already.
    fn arm(&mut self, key: u32, after: Nanos);
    /// Cancels a timer.
    fn disarm(&mut self, key: u32);
    /// Sends a request to the daemon.
    fn request(&mut self, request: Request);
    /// Logs a line under a subsystem (`CPG`, `QUORUM`, `VOTEQ`, ...). Use `log!`.
    fn log(&mut self, subsystem: &'static str, level: Level, line: fmt::Arguments<'_>);
}

/// Reads the structure at the start of a request.
///
/// # Errors
/// `InvalidParam` if the message is too short.
pub fn read_request<T: FromBytes>(message: &[u8]) -> Result<T, CsError> {
    split_request(message).map(|(request, _)| request)
}

/// Returns the structure at the start of a request, and the bytes after it.
///
/// # Errors
/// `InvalidParam` if the message is too short.
pub fn split_request<T: FromBytes>(message: &[u8]) -> Result<(T, &[u8]), CsError> {
    T::read_from_prefix(message).map_err(|_| CsError::InvalidParam)
}

/// Logs through a host: `log!(host, "CPG", Notice, "left group {name}")`.
macro_rules! log {
    ($host:expr, $subsystem:expr, $level:ident, $($line:tt)+) => {
        $host.log($subsystem, ::core_types::Level::$level, format_args!($($line)+))
    };
}
pub(crate) use log;

/// A corosync service: a state machine that handles clients' requests and the ring's messages.
pub trait Service {
    /// Returns the service's id.
    fn id(&self) -> ServiceId;
    /// Returns the name for the log, such as `corosync cluster closed process group service v1.01`.
    fn description(&self) -> &'static str;
    /// Returns the flow control of each client request, by number. Services without clients have none.
    fn requests(&self) -> &'static [FlowControl] {
        &[]
    }
    /// Returns the number of message types that the service multicasts (`exec_engine_count`). Others are dropped. Each type is
    /// counted in `runtime.services.*`.
    fn messages(&self) -> u16 {
        0
    }
    /// Returns whether clients are served without quorum.
    fn serves_inquorate(&self) -> bool {
        true
    }
    /// Starts the service. The map contains the configuration, and no client or message was handled yet. An error is logged
    /// and ends the daemon.
    fn start(&mut self, _host: &mut dyn Host) -> Result<(), String> {
        Ok(())
    }
    /// Stops the service before the daemon exits.
    fn stop(&mut self, _host: &mut dyn Host) {}
    /// Logs the service's state (`exec_dump_fn`).
    fn dump(&mut self, _host: &mut dyn Host) {}

    /// Handles a new, authorised client.
    fn connected(&mut self, _host: &mut dyn Host, _conn: ConnId, _peer: Peer) {}
    /// Handles a client's request. `id` is in the range of [`Service::requests`]. `message` starts with the `RequestHeader` and
    /// has the length in it. Everything else in it is unchecked. The service must call [`Host::respond`] exactly once, now
    /// or later, unless the protocol has no reply.
    fn request(&mut self, _host: &mut dyn Host, _conn: ConnId, _id: u32, _message: &[u8]) {}
    /// Handles the end of a client's connection, whose id is not used again.
    fn disconnected(&mut self, _host: &mut dyn Host, _conn: ConnId) {}

    /// Handles changed keys of the statistics map after a client of any service has connected or disconnected.
    fn clients_changed(&mut self, _host: &mut dyn Host) {}

    /// Handles a multicast of this service, in ring order. `message` starts with its `RequestHeader` and is unchecked. `swapped`
    /// is whether the sender's byte order differs from this node's.
    fn deliver(&mut self, _host: &mut dyn Host, _id: u16, _message: &[u8], _from: NodeId, _swapped: bool) {}
    /// Handles a change of the ring (`confchg_fn`): first a transitional configuration, then a regular one.
    fn handle_configuration(&mut self, _host: &mut dyn Host, _configuration: &Configuration<'_>) {}
    /// Returns whether the service takes part in sync.
    fn takes_part_in_sync(&self) -> bool {
        false
    }
    /// Starts a sync. `transitional` are the members that come from the same ring as this node.
    fn sync_start(&mut self, _host: &mut dyn Host, _transitional: &[NodeId], _members: &[NodeId], _ring: RingId) {}
    /// Sends the state that the other members need.
    fn sync_process(&mut self, _host: &mut dyn Host) -> SyncStep {
        SyncStep::Done
    }
    /// Applies the new state, after every member has sent its own.
    fn sync_activate(&mut self, _host: &mut dyn Host) {}
    /// Discards the state of an unfinished sync, because the ring has changed again.
    fn sync_abort(&mut self, _host: &mut dyn Host) {}

    /// Handles an expired timer of this service.
    fn timer(&mut self, _host: &mut dyn Host, _key: u32) {}
    /// Handles a change in the map. Every service receives every change.
    fn map_changed(&mut self, _host: &mut dyn Host, _change: &Change) {}
    /// Handles a quorum update from the provider ([`Host::set_quorum`]).
    fn quorum_changed(&mut self, _host: &mut dyn Host, _quorate: bool, _members: &[NodeId], _ring: RingId) {}
    /// Handles new crypto keys, which a reload has loaded. [`Service::reloaded`] follows. The keys are used once every node has
    /// them.
    fn crypto_loaded(&mut self, _host: &mut dyn Host) {}
    /// Handles the result of a reload of corosync.conf, which any service may have requested.
    fn reloaded(&mut self, _host: &mut dyn Host, _result: Result<(), CsError>) {}
}
