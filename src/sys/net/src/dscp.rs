//! Marks a socket's packets with a traffic class (RFC 2474).

use socket2::SockRef;
use std::io;
use std::os::fd::AsFd;

/// Sets the code point, 1 to 63, of all packets that a bound socket sends. 0 leaves the socket as it is.
pub(crate) fn set_dscp(socket: &impl AsFd, dscp: u8) -> io::Result<()> {
    if dscp == 0 {
        return Ok(());
    }
    let socket = SockRef::from(socket);
    // the two lowest bits belong to congestion notification
    let field = u32::from(dscp) << 2;
    if socket.local_addr()?.is_ipv6() { socket.set_tclass_v6(field) } else { socket.set_tos_v4(field) }
}
