//! A client of the cfg service.
//!
//! Counterpart: `lib/cfg.c` (3.1.7).

use crate::{
    Dispatch, Flow,
    request::{call, connect, request_reply, request_status},
};
use core_cfg::wire::{
    self, ADDRESS_LEN, AddressesReply, CsName, KillRequest, NodeStatusReply, NodeStatusRequest, NodeStatusV1,
    NumberReply, NumberRequest, RingStatusReply, TrackRequest, request, response,
};
use core_types::CsError;
use core_types::mar::{NAME_MAX, RequestHeader, ResponseHeader};
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};
use std::os::fd::{AsFd, BorrowedFd, RawFd};
use std::sync::Mutex;
use sys_qb::Client;
use zerocopy::{FromBytes, Immutable, IntoBytes, KnownLayout};

/// Largest request, in bytes (`IPC_REQUEST_SIZE`).
pub const REQUEST_MAX: usize = 8192 * 128;

/// Maximum number of addresses read from a reply. A daemon sends at most [`core_types::INTERFACE_MAX`].
const ADDRESSES_MAX: usize = 256;

/// A connection to the cfg service.
pub struct Cfg {
    client: Client,
    buffer: Mutex<Vec<u8>>,
}

/// A local link as the daemon reports it. Both texts come without their NUL.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Interface {
    /// Its number and address.
    pub name: Vec<u8>,
    /// Its status.
    pub status: Vec<u8>,
}

/// Copies a `T` from the start of a message. `CS_ERR_LIBRARY` if the message is too short.
fn decode_prefix<T: FromBytes + KnownLayout + Immutable>(message: &[u8]) -> Result<T, CsError> {
    T::read_from_prefix(message).map(|(value, _)| value).map_err(|_| CsError::Library)
}

impl AsFd for Cfg {
    /// Returns the same descriptor as [`Cfg::fd`].
    fn as_fd(&self) -> BorrowedFd<'_> {
        self.client.as_fd()
    }
}

impl Cfg {
    /// Connects to the local daemon.
    pub fn connect() -> Result<Self, CsError> {
        let client = connect(wire::SERVICE, REQUEST_MAX)?;
        Ok(Cfg { client, buffer: Mutex::default() })
    }

    /// Returns the id of the user that the daemon runs as, which the kernel vouches for.
    pub fn server_uid(&self) -> Option<u32> {
        self.client.server_user().map(|(user, _)| user)
    }

    /// Returns the descriptor that is readable when there are events to dispatch.
    pub fn fd(&self) -> RawFd {
        self.client.fd()
    }

    /// Returns the descriptors to poll for events and for the end of the connection.
    pub fn event_fds(&self) -> [RawFd; 2] {
        self.client.event_fds()
    }

    /// Sends a request whose reply holds only a result.
    fn request_status(&self, request: &[u8]) -> Result<(), CsError> {
        request_status(&self.client, &[request])
    }

    /// Sends a request that consists of a header with this id, and returns the daemon's result.
    fn request_status_by_id(&self, id: i32) -> Result<(), CsError> {
        self.request_status(RequestHeader::new(id, size_of::<RequestHeader>()).as_bytes())
    }

    /// Returns the local node's links.
    pub fn ring_status(&self) -> Result<Vec<Interface>, CsError> {
        let mut reply = vec![0; size_of::<RingStatusReply>()];
        let header = RequestHeader::new(request::RING_STATUS, size_of::<RequestHeader>());
        let ring = decode_prefix::<RingStatusReply>(request_reply(&self.client, &[header.as_bytes()], &mut reply)?)?;
        let texts = ring.names.iter().zip(&ring.statuses).take(ring.count as usize);
        let interface = |(name, status): (&[u8; _], &[u8; _])| Interface {
            name: wire::field_text(name).to_vec(),
            status: wire::field_text(status).to_vec(),
        };
        Ok(texts.map(interface).collect())
    }

    /// Returns a node's links as the local node sees them. `CS_ERR_NOT_SUPPORTED` if the reply is not of version 1.
    pub fn node_status(&self, nodeid: u32) -> Result<NodeStatusV1, CsError> {
        let request = NodeStatusRequest::new(nodeid);
        let mut reply = [0; size_of::<NodeStatusReply>()];
        let answer = decode_prefix::<NodeStatusReply>(request_reply(&self.client, &[request.as_bytes()], &mut reply)?)?;
        if answer.status.version != wire::NODE_STATUS_V1 {
            return Err(CsError::NotSupported);
        }
        Ok(answer.status)
    }

    /// Requests an event whenever a client tries to shut corosync down. Answer each with [`Cfg::reply_to_shutdown`].
    pub fn track_start(&self, flags: u8) -> Result<(), CsError> {
        self.request_status(TrackRequest::new(flags).as_bytes())
    }

    /// Stops the events for shutdowns.
    pub fn track_stop(&self) -> Result<(), CsError> {
        self.request_status_by_id(request::TRACK_STOP)
    }

    /// Kills a member of the ring. `CS_ERR_NAME_TOO_LONG` if the reason has 256 bytes or more.
    pub fn kill_node(&self, nodeid: u32, reason: &[u8]) -> Result<(), CsError> {
        if reason.len() >= NAME_MAX {
            return Err(CsError::NameTooLong);
        }
        let mut name = CsName { length: reason.len() as u16 + 1, value: [0; NAME_MAX] };
        name.value[..reason.len()].copy_from_slice(reason);
        self.request_status(KillRequest::new(nodeid, name).as_bytes())
    }

    /// Requests a shutdown of the local node with `flags` ([`wire::shutdown`]) and waits for the decision.
    pub fn try_shutdown(&self, flags: u32) -> Result<(), CsError> {
        self.request_status(NumberRequest::new(request::TRY_SHUTDOWN, flags).as_bytes())
    }

    /// Accepts or refuses a shutdown. Ignores the daemon's result, as the reference does.
    pub fn reply_to_shutdown(&self, response: u32) -> Result<(), CsError> {
        let request = NumberRequest::new(request::REPLY_TO_SHUTDOWN, response);
        call(&self.client, &[request.as_bytes()], &mut [0; size_of::<ResponseHeader>()]).map(|_| ())
    }

    /// Returns a node's addresses. Node 0 is the local node. All addresses have the family of the first one.
    pub fn node_addresses(&self, nodeid: u32) -> Result<Vec<IpAddr>, CsError> {
        let mut reply = vec![0; size_of::<AddressesReply>() + ADDRESSES_MAX * ADDRESS_LEN];
        let reply =
            request_reply(&self.client, &[NumberRequest::new(request::NODE_ADDRESSES, nodeid).as_bytes()], &mut reply)?;
        let head = decode_prefix::<AddressesReply>(reply)?;
        let addresses = reply[size_of::<AddressesReply>()..].chunks_exact(ADDRESS_LEN);
        let of_family = |bytes: &[u8]| match head.family as i32 {
            libc::AF_INET => decode_prefix::<[u8; 4]>(bytes).map(|bytes| Ipv4Addr::from(bytes).into()),
            libc::AF_INET6 => decode_prefix::<[u8; 16]>(bytes).map(|bytes| Ipv6Addr::from(bytes).into()),
            _ => Err(CsError::Library),
        };
        addresses.take(head.count as usize).map(of_family).collect()
    }

    /// Returns the local node's id.
    pub fn local_node(&self) -> Result<u32, CsError> {
        let header = RequestHeader::new(request::LOCAL_GET, size_of::<RequestHeader>());
        let mut reply = [0; size_of::<NumberReply>()];
        Ok(decode_prefix::<NumberReply>(request_reply(&self.client, &[header.as_bytes()], &mut reply)?)?.number)
    }

    /// Makes every node reload corosync.conf. Waits for the local node only.
    pub fn reload_config(&self) -> Result<(), CsError> {
        self.request_status_by_id(request::RELOAD)
    }

    /// Makes the daemon reopen its log files.
    pub fn reopen_log_files(&self) -> Result<(), CsError> {
        self.request_status_by_id(request::REOPEN_LOGS)
    }

    /// Calls `on_shutdown` with the flags of each shutdown that this client must accept or refuse. Returns
    /// `CS_ERR_BAD_HANDLE` once the callback returns true because it finalized the connection. No lock is held during
    /// callbacks.
    pub fn dispatch(&self, flags: Dispatch, mut on_shutdown: impl FnMut(u32) -> bool) -> Result<(), CsError> {
        crate::dispatch(&self.client, &self.buffer, flags, |id, message| {
            let finalized = on_shutdown(shutdown_flags(id, message)?);
            Ok(if finalized { Flow::Stop(Err(CsError::BadHandle)) } else { Flow::Continue })
        })
    }

    /// Receives at most one shutdown request into `buffer` and passes its flags to `on_shutdown`. Returns `Ok(None)` if
    /// there was none, [`Flow::Stop`] if the connection is lost, else [`Flow::Continue`]. Even `flags` that wait do so
    /// only for about a millisecond.
    pub fn dispatch_next(
        &self,
        flags: Dispatch,
        buffer: &mut [u8],
        mut on_shutdown: impl FnMut(u32),
    ) -> Result<Option<Flow>, CsError> {
        crate::dispatch_next(&self.client, buffer, flags, |id, message| {
            on_shutdown(shutdown_flags(id, message)?);
            Ok(Flow::Continue)
        })
    }
}

/// Returns the flags in a shutdown event, the only event of this service. `CS_ERR_LIBRARY` for any other message.
fn shutdown_flags(id: i32, message: &[u8]) -> Result<u32, CsError> {
    if id != response::TEST_SHUTDOWN {
        return Err(CsError::Library);
    }
    Ok(decode_prefix::<NumberReply>(message)?.number)
}
