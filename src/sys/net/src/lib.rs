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
use std::io;
use std::net::{IpAddr, SocketAddr, SocketAddrV6};

/// Priority of tokens among the host's packets (`TC_PRIO_INTERACTIVE`).
const PRIORITY: u32 = 6;

/// Returns a socket address. If it is unique only on one IPv6 link, its scope is the device with the index `device`.
pub fn address_on(device: u32, address: IpAddr, port: u16) -> SocketAddr {
    /// The widest scope of a multicast group that ends at the link (RFC 7346).
    const LINK_SCOPE: u8 = 2;

    let IpAddr::V6(address) = address else { return SocketAddr::new(address, port) };
    let is_local_group = address.is_multicast() && address.octets()[1] & 0xf <= LINK_SCOPE;
    let scope = if address.is_unicast_link_local() || is_local_group { device } else { 0 };
    SocketAddrV6::new(address, port, 0, scope).into()
}

/// Opens an unbound, non-blocking UDP socket of the family of `own`. It can be bound before that address is usable: at boot, an
/// IPv6 address may still be in duplicate address detection.
fn open_socket(own: IpAddr) -> io::Result<Socket> {
    let domain = if own.is_ipv4() { Domain::IPV4 } else { Domain::IPV6 };
    let socket = Socket::new(domain, Type::DGRAM, Some(Protocol::UDP))?;
    socket.set_nonblocking(true)?;
    socket.set_freebind_v4(true)?; // applies to IPv6, too
    Ok(socket)
}
