//! UDP unicast (`transport: udpu`, `totemudpu.c`): a frame for all members is sent to each one separately.
//!
//! One socket receives all frames and sends the tokens. Multicasts have a socket for each peer, as upstream's do: packets for a host
//! that is switched off wait for ARP, and count against their socket's buffer meanwhile.

use crate::{PRIORITY, address_on, dscp::set_dscp, open_socket};
use core_types::NodeId;
use std::collections::BTreeMap;
use std::io;
use std::net::{IpAddr, SocketAddr, UdpSocket};
use std::os::fd::{AsFd, BorrowedFd};

/// Requested size of each kernel buffer, in bytes (`MCAST_SOCKET_BUFFER_SIZE`).
const SOCKET_BUFFER: usize = 2_179_072;

/// Maximum length of a UDP datagram, in bytes.
pub const DATAGRAM_MAX: usize = 65507;

/// Another node.
#[derive(Debug)]
struct Peer {
    address: SocketAddr,
    /// The socket for multicasts, unless it could not be opened.
    socket: Option<UdpSocket>,
}

/// A bound socket and the peers that it sends to.
#[derive(Debug)]
pub struct Udpu {
    socket: UdpSocket,
    local: SocketAddr,
    device: u32,
    dscp: u8,
    peers: BTreeMap<NodeId, Peer>,
    block_unlisted: bool,
}

impl Udpu {
    /// Binds `local`. Peers use the same port. `device` is the index of the device for link-local addresses.
    /// `block_unlisted` drops frames from other addresses than the peers'.
    pub fn bind(local: SocketAddr, device: u32, block_unlisted: bool) -> io::Result<Udpu> {
        let socket = open_socket(local.ip())?;
        socket.set_recv_buffer_size(SOCKET_BUFFER)?;
        socket.set_send_buffer_size(SOCKET_BUFFER)?;
        socket.set_priority(PRIORITY)?;
        socket.bind(&address_on(device, local.ip(), local.port()).into())?;
        Ok(Udpu { socket: socket.into(), local, device, dscp: 0, peers: BTreeMap::new(), block_unlisted })
    }

    /// Marks all packets with a code point, 1 to 63. 0 changes nothing. Call this before adding peers.
    pub fn set_dscp(&mut self, dscp: u8) -> io::Result<()> {
        set_dscp(&self.socket, dscp)?;
        self.dscp = dscp;

        // The kernel has derived another priority from the code point.
        socket2::SockRef::from(&self.socket).set_priority(PRIORITY)
    }

    /// Adds a peer, which must not be the local node. After an error, the peer shares the socket for tokens.
    pub fn add_peer(&mut self, node: NodeId, address: IpAddr) -> io::Result<()> {
        let address = address_on(self.device, address, self.local.port());
        self.peers.insert(node, Peer { address, socket: None });

        let socket = open_socket(self.local.ip())?;
        socket.set_send_buffer_size(SOCKET_BUFFER)?;
        socket.bind(&address_on(self.device, self.local.ip(), 0).into())?;
        set_dscp(&socket, self.dscp)?;
        self.peers.insert(node, Peer { address, socket: Some(socket.into()) });
        Ok(())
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
        self.socket.send_to(frame, peer.address).map(|_| ())
    }

    /// Sends a frame to every peer.
    pub fn send_all(&self, frame: &[u8]) {
        for peer in self.peers.values() {
            let socket = peer.socket.as_ref().unwrap_or(&self.socket);
            let _ignored = socket.send_to(frame, peer.address); // the peer may be off, and totem repeats what a member lacks
        }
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
        self.peers.values().any(|peer| peer.address.ip() == address)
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
    use crate::segmented::tests::in_namespace;
    use std::net::Ipv4Addr;

    #[test]
    fn frames_from_unlisted_addresses_are_dropped() {
        let addresses: [IpAddr; 3] = [1, 2, 3].map(|last| Ipv4Addr::new(127, 0, 0, last).into());
        let port = UdpSocket::bind("127.0.0.1:0").unwrap().local_addr().unwrap().port();
        let local = |index: usize| SocketAddr::new(addresses[index], port);
        let bind = |index: usize, node: u32, peer: usize| {
            let mut socket = Udpu::bind(local(index), 1, true).unwrap();
            socket.add_peer(NodeId(node), addresses[peer]).unwrap();
            socket
        };
        let (mut one, two, unlisted) = (bind(0, 2, 1), bind(1, 1, 0), bind(2, 1, 0));
        let mut buffer = vec![0; DATAGRAM_MAX];
        assert_eq!(two.receive(&mut buffer).unwrap(), None);
        unlisted.send_all(b"stranger");
        two.send(NodeId(1), b"peer").unwrap();
        assert_eq!(two.send(NodeId(3), b"").unwrap_err().kind(), io::ErrorKind::NotFound);
        assert_eq!(one.receive(&mut buffer).unwrap(), Some(&b"peer"[..]));
        assert_eq!(one.receive(&mut buffer).unwrap(), None);
        one.block_unlisted(false);
        one.remove_peer(NodeId(2));
        unlisted.send_all(b"stranger");
        assert_eq!(one.receive(&mut buffer).unwrap(), Some(&b"stranger"[..]));
        assert_eq!(one.send(NodeId(2), b"").unwrap_err().kind(), io::ErrorKind::NotFound);
        assert_eq!(Udpu::bind(local(0), 1, true).unwrap_err().kind(), io::ErrorKind::AddrInUse);
    }

    #[test]
    #[ignore = "needs root or upstream"]
    fn peers_that_are_switched_off_do_not_block_the_others() {
        in_namespace(|local, _| {
            assert!(std::process::Command::new("ip").args(["link", "set", "lo", "up"]).status().unwrap().success());
            let own = local.parse::<SocketAddr>().unwrap().ip();
            let prefix = if own.is_ipv4() { "10.0.0." } else { "fd00::" };
            let mut socket = Udpu::bind((own, 5405).into(), 1, true).unwrap();
            for node in 2..60 {
                socket.add_peer(NodeId(node), format!("{prefix}{node}").parse().unwrap()).unwrap();
            }
            (0..200).for_each(|_| socket.send_all(&[0; 1400]));

            // The only address that answers is this host's own.
            socket.add_peer(NodeId(99), own).unwrap();
            socket.send_all(b"multicast");
            socket.send(NodeId(99), b"token").unwrap();

            let mut buffer = vec![0; DATAGRAM_MAX];
            assert_eq!(socket.receive(&mut buffer).unwrap(), Some(&b"multicast"[..]));
            assert_eq!(socket.receive(&mut buffer).unwrap(), Some(&b"token"[..]));
        });
    }

    #[test]
    #[ignore = "needs root or upstream"]
    fn an_address_that_is_not_usable_yet_can_be_bound() {
        in_namespace(|_, missing| drop(Udpu::bind(missing, 1, true).unwrap()));
    }
}
