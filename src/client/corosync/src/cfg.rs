//! A client of the cfg service, which administers Corosync: it reports links, reloads the configuration, and shuts a node down.
//!
//! Counterpart: `lib/cfg.c` (3.1.7).
//!
//! ```no_run
//! let cfg = corosync_client::cfg::Cfg::connect()?;
//! let node = cfg.local_node()?;
//! println!("node {node} has the addresses {:?}", cfg.node_addresses(node)?);
//!
//! cfg.reload_config()?;
//! # Ok::<(), corosync_client::CsError>(())
//! ```

use crate::connection::{decode, id_of};
use crate::{Connection, EventSource};
use core_corosync_messages::cfg::{
    self as wire, ADDRESS_LEN, AddressesReply, CsName, KillRequest, NodeStatusReply, NodeStatusRequest, NumberReply,
    NumberRequest, RingStatusReply, TrackRequest, request, response,
};
use core_types::CsError;
use core_types::mar::{NAME_MAX, RequestHeader};
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};
use zerocopy::IntoBytes;

pub use core_corosync_messages::cfg::{LinkStatusV1, NodeStatusV1, field_text, shutdown};

/// Maximum number of addresses read from a reply. A daemon sends at most [`core_types::INTERFACE_MAX`].
const ADDRESSES_MAX: usize = 256;

/// A connection to the cfg service.
pub struct Cfg {
    connection: Connection,
}

/// A local link as the daemon reports it. Both texts come without their NUL.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Interface {
    /// Its number and address.
    pub name: Vec<u8>,
    /// Its status.
    pub status: Vec<u8>,
}

/// The event that a client wants Corosync to shut down. Answer it with [`Cfg::reply_to_shutdown`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ShutdownRequest {
    /// One of [`shutdown`], as that client has sent it.
    pub flags: u32,
}

impl Cfg {
    /// Connects to the local daemon.
    pub fn connect() -> Result<Self, CsError> {
        Self::connect_with_buffer(crate::REQUEST_MAX)
    }

    /// Connects for messages of up to `buffer` bytes.
    pub fn connect_with_buffer(buffer: usize) -> Result<Self, CsError> {
        let connection = Connection::open(wire::SERVICE, buffer)?;
        Ok(Cfg { connection })
    }

    /// Sends a request that consists of a header with this id, and returns the daemon's result.
    fn command_by_id(&self, id: i32) -> Result<(), CsError> {
        self.connection.command(RequestHeader::new(id, size_of::<RequestHeader>()).as_bytes())
    }

    /// Returns the local node's links.
    pub fn ring_status(&self) -> Result<Vec<Interface>, CsError> {
        let header = RequestHeader::new(request::RING_STATUS, size_of::<RequestHeader>());
        let ring = self.connection.request::<RingStatusReply>(header.as_bytes())?;
        let texts = ring.names.iter().zip(&ring.statuses).take(ring.count as usize);
        let interface = |(name, status): (&[u8; _], &[u8; _])| Interface {
            name: wire::field_text(name).to_vec(),
            status: wire::field_text(status).to_vec(),
        };
        Ok(texts.map(interface).collect())
    }

    /// Returns a node's links as the local node sees them. `CS_ERR_NOT_SUPPORTED` if the reply is not of version 1.
    pub fn node_status(&self, nodeid: u32) -> Result<NodeStatusV1, CsError> {
        let answer = self.connection.request::<NodeStatusReply>(NodeStatusRequest::new(nodeid).as_bytes())?;
        if answer.status.version != wire::NODE_STATUS_V1 {
            return Err(CsError::NotSupported);
        }
        Ok(answer.status)
    }

    /// Requests an event whenever a client tries to shut corosync down. Answer each with [`Cfg::reply_to_shutdown`].
    pub fn track_start(&self, flags: u8) -> Result<(), CsError> {
        self.connection.command(TrackRequest::new(flags).as_bytes())
    }

    /// Stops the events for shutdowns.
    pub fn track_stop(&self) -> Result<(), CsError> {
        self.command_by_id(request::TRACK_STOP)
    }

    /// Kills a member of the ring. `CS_ERR_NAME_TOO_LONG` if the reason has 256 bytes or more.
    pub fn kill_node(&self, nodeid: u32, reason: &[u8]) -> Result<(), CsError> {
        if reason.len() >= NAME_MAX {
            return Err(CsError::NameTooLong);
        }
        let mut name = CsName { length: reason.len() as u16 + 1, value: [0; NAME_MAX] };
        name.value[..reason.len()].copy_from_slice(reason);
        self.connection.command(KillRequest::new(nodeid, name).as_bytes())
    }

    /// Requests a shutdown of the local node with `flags` ([`shutdown`]) and waits for the decision.
    pub fn try_shutdown(&self, flags: u32) -> Result<(), CsError> {
        self.connection.command(NumberRequest::new(request::TRY_SHUTDOWN, flags).as_bytes())
    }

    /// Accepts a shutdown, or refuses it with 0. Ignores the daemon's result, as the reference does.
    pub fn reply_to_shutdown(&self, response: u32) -> Result<(), CsError> {
        let request = NumberRequest::new(request::REPLY_TO_SHUTDOWN, response);
        self.connection.try_command(&[request.as_bytes()]).map(drop)
    }

    /// Returns a node's addresses. Node 0 is the local node. All addresses have the family of the first one.
    pub fn node_addresses(&self, nodeid: u32) -> Result<Vec<IpAddr>, CsError> {
        let mut reply = vec![0; size_of::<AddressesReply>() + ADDRESSES_MAX * ADDRESS_LEN];
        let reply =
            self.connection.request_into(NumberRequest::new(request::NODE_ADDRESSES, nodeid).as_bytes(), &mut reply)?;
        let head = decode::<AddressesReply>(reply)?;
        let (addresses, _) = reply[size_of::<AddressesReply>()..].as_chunks();
        let of_family = |bytes: &[u8; ADDRESS_LEN]| match head.family as i32 {
            libc::AF_INET => decode::<[u8; 4]>(bytes).map(|bytes| Ipv4Addr::from(bytes).into()),
            libc::AF_INET6 => decode::<[u8; 16]>(bytes).map(|bytes| Ipv6Addr::from(bytes).into()),
            _ => Err(CsError::Library),
        };
        addresses.iter().take(head.count as usize).map(of_family).collect()
    }

    /// Returns the local node's id.
    pub fn local_node(&self) -> Result<u32, CsError> {
        let header = RequestHeader::new(request::LOCAL_GET, size_of::<RequestHeader>());
        Ok(self.connection.request::<NumberReply>(header.as_bytes())?.number)
    }

    /// Makes every node reload corosync.conf. Waits for the local node only.
    pub fn reload_config(&self) -> Result<(), CsError> {
        self.command_by_id(request::RELOAD)
    }

    /// Makes the daemon reopen its log files.
    pub fn reopen_log_files(&self) -> Result<(), CsError> {
        self.command_by_id(request::REOPEN_LOGS)
    }
}

impl EventSource for Cfg {
    type Event = ShutdownRequest;
    type RawEvent<'a> = ShutdownRequest;

    fn connection(&self) -> &Connection {
        &self.connection
    }

    fn decode(&self, message: &mut [u8]) -> Result<Option<ShutdownRequest>, CsError> {
        match id_of(message)? {
            response::TEST_SHUTDOWN => Ok(Some(ShutdownRequest { flags: decode::<NumberReply>(message)?.number })),
            _ => Err(CsError::Library),
        }
    }
}
