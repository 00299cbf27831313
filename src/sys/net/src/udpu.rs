//! UDP unicast (`transport: udpu`, `totemudpu.c`): a frame for all members is sent to each one separately.

use core_types::NodeId;
use nix::sys::socket::{setsockopt, sockopt};
use std::collections::BTreeMap;
use std::io;
use std::net::{IpAddr, SocketAddr, UdpSocket};
use std::os::fd::{AsFd, BorrowedFd};

/// Requested size of each kernel buffer, in bytes: enough for a burst of a whole window.
const SOCKET_BUFFER: usize = 320 * 1024;

/// Maximum length of a UDP datagram, in bytes.
pub const DATAGRAM_MAX: usize = 65507;

/// A bound socket and the peers that it sends to.
#[derive(Debug)]
pub struct Udpu {
    socket: UdpSocket,
    port: u16,
    peers: BTreeMap<NodeId, SocketAddr>,
    block_unlisted: bool,
}

impl Udpu {
    /// Binds `local`. Peers use the same port. `block_unlisted` drops frames from other addresses than the peers'.
    pub fn bind(local: SocketAddr, block_unlisted: bool) -> io::Result<Udpu> {
        let socket = UdpSocket::bind(local)?;
        socket.set_nonblocking(true)?;
        setsockopt(&socket, sockopt::RcvBuf, &SOCKET_BUFFER)?;
        setsockopt(&socket, sockopt::SndBuf, &SOCKET_BUFFER)?;
        Ok(Udpu { socket, port: local.port(), peers: BTreeMap::new(), block_unlisted })
    }

    /// Marks all packets with a code point, 1 to 63. 0 changes nothing.
    pub fn set_dscp(&self, dscp: u8) -> io::Result<()> {
        crate::dscp::set_dscp(&self.socket, dscp)
    }

    /// Adds a peer, which must not be the local node.
    pub fn add_peer(&mut self, node: NodeId, address: IpAddr) {
        self.peers.insert(node, SocketAddr::new(address, self.port));
    }

    /// Removes a peer.
    pub fn remove_peer(&mut self, node: NodeId) {
        self.peers.remove(&node);
    }

    /// Sets whether frames from other addresses than the peers' are dropped.
    pub fn block_unlisted(&mut self, block: bool) {
        self.block_unlisted = block;
    }

    /// Sends a frame to one peer. `NotFound` if there is no such peer, `WouldBlock` if the socket is full.
    pub fn send(&self, node: NodeId, frame: &[u8]) -> io::Result<()> {
        let peer = self.peers.get(&node).ok_or(io::ErrorKind::NotFound)?;
        self.socket.send_to(frame, peer).map(|_| ())
    }

    /// Sends a frame to every peer. Returns the first error after trying all.
    pub fn send_all(&self, frame: &[u8]) -> io::Result<()> {
        self.peers.values().map(|peer| self.socket.send_to(frame, peer).map(|_| ())).fold(Ok(()), io::Result::and)
    }

    /// Receives a frame into `buffer` (at least [`DATAGRAM_MAX`] bytes). Returns `None` if there is none.
    pub fn receive<'a>(&self, buffer: &'a mut [u8]) -> io::Result<Option<&'a [u8]>> {
        loop {
            match self.socket.recv_from(buffer) {
                Ok((_, from)) if self.block_unlisted && !self.is_peer(from.ip()) => {}
                Ok((length, _)) => return Ok(Some(&buffer[..length])),
                Err(error) if error.kind() == io::ErrorKind::WouldBlock => return Ok(None),
                // an unreachable port of a peer is reported here, but does not concern this socket
                Err(error) if error.kind() == io::ErrorKind::ConnectionRefused => {}
                Err(error) => return Err(error),
            }
        }
    }

    /// Returns whether a peer has this address, regardless of the port.
    fn is_peer(&self, address: IpAddr) -> bool {
        self.peers.values().any(|peer| peer.ip() == address)
    }
}

impl AsFd for Udpu {
    fn as_fd(&self) -> BorrowedFd<'_> {
        self.socket.as_fd()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::net::Ipv4Addr;

    #[test]
    fn frames_from_unlisted_addresses_are_dropped() {
        let addresses: [IpAddr; 3] = [1, 2, 3].map(|last| Ipv4Addr::new(127, 0, 0, last).into());
        let port = UdpSocket::bind("127.0.0.1:0").unwrap().local_addr().unwrap().port();
        let local = |index: usize| SocketAddr::new(addresses[index], port);
        let bind = |index: usize, node: u32, peer: usize| {
            let mut socket = Udpu::bind(local(index), true).unwrap();
            socket.add_peer(NodeId(node), addresses[peer]);
            socket
        };
        let (mut one, two, unlisted) = (bind(0, 2, 1), bind(1, 1, 0), bind(2, 1, 0));
        let mut buffer = vec![0; DATAGRAM_MAX];
        assert_eq!(two.receive(&mut buffer).unwrap(), None);
        unlisted.send_all(b"stranger").unwrap();
        two.send(NodeId(1), b"peer").unwrap();
        assert_eq!(two.send(NodeId(3), b"").unwrap_err().kind(), io::ErrorKind::NotFound);
        assert_eq!(one.receive(&mut buffer).unwrap(), Some(&b"peer"[..]));
        assert_eq!(one.receive(&mut buffer).unwrap(), None);
        one.block_unlisted(false);
        one.remove_peer(NodeId(2));
        unlisted.send_all(b"stranger").unwrap();
        assert_eq!(one.receive(&mut buffer).unwrap(), Some(&b"stranger"[..]));
        assert_eq!(one.send(NodeId(2), b"").unwrap_err().kind(), io::ErrorKind::NotFound);
        assert_eq!(Udpu::bind(local(0), true).unwrap_err().kind(), io::ErrorKind::AddrInUse);
    }
}
