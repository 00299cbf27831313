//! Sockets for totem's transports.
#![forbid(unsafe_code)]

mod dscp;
mod segmented;
mod udp;
mod udpu;

pub use segmented::{BATCH_MAX, Batch, NetworkError, SegmentedSocket, SendError};
pub use udp::{Group, Udp};
pub use udpu::{DATAGRAM_MAX, Udpu};

use socket2::{Domain, Protocol, Socket, Type};
use std::{io, net::IpAddr};

/// Priority of tokens among the host's packets (`TC_PRIO_INTERACTIVE`).
const PRIORITY: u32 = 6;

/// Opens an unbound, non-blocking UDP socket of the family of `own`. It can be bound before that address is usable: at boot, an
/// IPv6 address may still be in duplicate address detection.
fn open_socket(own: IpAddr) -> io::Result<Socket> {
    let domain = if own.is_ipv4() { Domain::IPV4 } else { Domain::IPV6 };
    let socket = Socket::new(domain, Type::DGRAM, Some(Protocol::UDP))?;
    socket.set_nonblocking(true)?;
    socket.set_freebind_v4(true)?; // applies to IPv6, too
    Ok(socket)
}
