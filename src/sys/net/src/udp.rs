//! UDP multicast and broadcast (`transport: udp`, `totemudp.c`).
//!
//! Three sockets: one receives frames for the group, one receives frames for this node (tokens), and the third, whose port is
//! one lower, sends all frames. A node does not receive its own multicasts.

use crate::{PRIORITY, address_on};
use nix::sys::epoll::{Epoll, EpollCreateFlags, EpollEvent, EpollFlags};
use socket2::Socket;
use std::io;
use std::net::{IpAddr, Ipv4Addr, UdpSocket};
use std::os::fd::{AsFd, BorrowedFd};

/// Requested size of the kernel's buffer, in bytes (`MCAST_SOCKET_BUFFER_SIZE`).
const SOCKET_BUFFER: usize = 1 << 20;

/// The receivers of multicasts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Group {
    /// A multicast group, or 255.255.255.255 to broadcast.
    pub address: IpAddr,
    /// The port of all nodes.
    pub port: u16,
    /// Maximum number of routers that a multicast passes.
    pub ttl: u8,
    /// Whether to broadcast.
    pub broadcast: bool,
}

#[derive(Debug)]
struct Sockets {
    own: IpAddr,
    /// The index of the device that has this address.
    index: u32,
    group: UdpSocket,
    token: UdpSocket,
    send: UdpSocket,
}

/// The sockets behind one descriptor. It is readable when any of them is, and stays the same when they are bound again.
#[derive(Debug)]
pub struct Udp {
    to: Group,
    dscp: u8,
    poll: Epoll,
    sockets: Option<Sockets>,
}

impl Udp {
    /// Returns a transport that is not bound yet. It marks all packets with the code point `dscp`, 0 to 63.
    pub fn new(to: Group, dscp: u8) -> io::Result<Udp> {
        Ok(Udp { to, dscp, poll: Epoll::new(EpollCreateFlags::EPOLL_CLOEXEC)?, sockets: None })
    }

    /// Opens new sockets on the device `index` with the address `own`. After an error, there are none.
    pub fn bind(&mut self, own: IpAddr, index: u32) -> io::Result<()> {
        // closing a socket removes it from the poll set
        self.sockets = None;
        let send_port = self.to.port.checked_sub(1).ok_or(io::ErrorKind::InvalidInput)?;
        let send = open_socket(own)?;
        send.bind(&address_on(index, own, send_port).into())?;
        send.set_send_buffer_size(SOCKET_BUFFER)?;
        crate::dscp::set_dscp(&send, self.dscp)?;
        let token = open_socket(own)?;
        token.bind(&address_on(index, own, self.to.port).into())?;
        token.set_priority(PRIORITY)?;
        let group = open_socket(own)?;
        group.set_recv_buffer_size(SOCKET_BUFFER)?;
        self.join_group(&group, &send, own, index)?;
        // after the options: IPv6 applies them only at bind
        group.bind(&address_on(index, self.to.address, self.to.port).into())?;
        let sockets = Sockets { own, index, group: group.into(), token: token.into(), send: send.into() };
        for socket in [&sockets.group, &sockets.token] {
            self.poll.add(socket, EpollEvent::new(EpollFlags::EPOLLIN, 0))?;
        }
        self.sockets = Some(sockets);
        Ok(())
    }

    /// Makes `group` join the multicast group on the device with the address `own` or, for IPv6, the `index`. Sets the
    /// device and TTL of `send`, without loopback. A broadcast needs no join. Fails if the address families differ.
    fn join_group(&self, group: &Socket, send: &Socket, own: IpAddr, index: u32) -> io::Result<()> {
        if self.to.broadcast {
            group.set_broadcast(true)?;
            send.set_broadcast(true)?;
        }
        match (self.to.address, own) {
            (IpAddr::V4(address), IpAddr::V4(own)) => {
                if !self.to.broadcast {
                    group.join_multicast_v4(&address, &own)?;
                }
                send.set_multicast_loop_v4(false)?;
                send.set_multicast_ttl_v4(self.to.ttl.into())?;
                send.set_multicast_if_v4(&own)?;
                group.set_multicast_if_v4(&own)
            }
            (IpAddr::V6(address), IpAddr::V6(_)) => {
                group.join_multicast_v6(&address, index)?;
                send.set_multicast_loop_v6(false)?;
                send.set_multicast_hops_v6(self.to.ttl.into())?;
                send.set_multicast_if_v6(index)?;
                group.set_multicast_if_v6(index)
            }
            _ => Err(io::Error::new(
                io::ErrorKind::InvalidInput,
                "the group and the local address have different families",
            )),
        }
    }

    /// Sends a frame to one node.
    pub fn send(&self, node: IpAddr, frame: &[u8]) -> io::Result<()> {
        let sockets = self.sockets()?;
        sockets.send.send_to(frame, address_on(sockets.index, node, self.to.port)).map(|_| ())
    }

    /// Sends a frame to the group.
    pub fn send_all(&self, frame: &[u8]) -> io::Result<()> {
        self.send(self.to.address, frame)
    }

    /// Returns the sockets, or `NotConnected` if they are not bound.
    fn sockets(&self) -> io::Result<&Sockets> {
        self.sockets.as_ref().ok_or_else(|| io::ErrorKind::NotConnected.into())
    }

    /// Receives a frame into `buffer` (at least [`crate::DATAGRAM_MAX`] bytes). Returns `None` if there is none. Frames for the
    /// group come before tokens.
    pub fn receive<'a>(&self, buffer: &'a mut [u8]) -> io::Result<Option<&'a [u8]>> {
        let Some(sockets) = &self.sockets else { return Ok(None) };
        for socket in [&sockets.group, &sockets.token] {
            loop {
                match socket.recv_from(buffer) {
                    // a broadcast reaches its sender, too
                    Ok((_, from)) if from.ip() == sockets.own => {}
                    Ok((length, _)) => return Ok(Some(&buffer[..length])),
                    Err(error) if error.kind() == io::ErrorKind::WouldBlock => break,
                    Err(error) if error.kind() == io::ErrorKind::ConnectionRefused => {}
                    Err(error) => return Err(error),
                }
            }
        }
        Ok(None)
    }
}

impl AsFd for Udp {
    fn as_fd(&self) -> BorrowedFd<'_> {
        self.poll.0.as_fd()
    }
}

/// Opens an unbound, non-blocking UDP socket of the family of `own`, with `SO_REUSEADDR`.
fn open_socket(own: IpAddr) -> io::Result<Socket> {
    let socket = crate::open_socket(own)?;
    socket.set_reuse_address(true)?;
    Ok(socket)
}

impl Group {
    /// Returns the group of all nodes on the network, for a broadcast to this port.
    pub fn broadcast(port: u16, ttl: u8) -> Group {
        Group { address: Ipv4Addr::BROADCAST.into(), port, ttl, broadcast: true }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use nix::poll::{PollFd, PollFlags, PollTimeout, poll};

    fn readable(socket: &Udp) -> bool {
        let mut fds = [PollFd::new(socket.as_fd(), PollFlags::POLLIN)];
        poll(&mut fds, PollTimeout::from(5000u16)).unwrap() == 1
    }

    #[test]
    fn tokens_arrive_through_the_same_descriptor_after_a_second_bind() {
        let port = UdpSocket::bind("127.0.0.1:0").unwrap().local_addr().unwrap().port();
        let (one, two) = (IpAddr::from([127, 0, 0, 1]), IpAddr::from([127, 0, 0, 2]));
        let group = Group { address: IpAddr::from([239, 255, 7, 7]), port, ttl: 1, broadcast: false };
        let mut sockets = [one, two].map(|own| (own, Udp::new(group, 0).unwrap()));
        for (own, socket) in &mut sockets {
            socket.bind(*own, 1).unwrap();
            socket.bind(*own, 1).unwrap();
        }
        let [(_, first), (_, second)] = sockets;
        let mut buffer = vec![0; crate::DATAGRAM_MAX];
        assert_eq!(second.receive(&mut buffer).unwrap(), None);
        first.send(two, b"token").unwrap();
        assert!(readable(&second));
        assert_eq!(second.receive(&mut buffer).unwrap(), Some(&b"token"[..]));
        assert_eq!(first.receive(&mut buffer).unwrap(), None);
    }

    #[test]
    fn the_sending_socket_has_the_code_point_after_each_bind() {
        let port = UdpSocket::bind("127.0.0.1:0").unwrap().local_addr().unwrap().port();
        let group = Group { address: IpAddr::from([239, 255, 7, 8]), port, ttl: 1, broadcast: false };
        let mut socket = Udp::new(group, 46).unwrap();
        for _ in 0..2 {
            socket.bind(IpAddr::from([127, 0, 0, 1]), 1).unwrap();
            assert_eq!(socket2::SockRef::from(&socket.sockets().unwrap().send).tos_v4().unwrap(), 0xb8);
        }
    }

    #[test]
    fn unbound_sockets_send_and_receive_nothing() {
        let mut socket = Udp::new(Group::broadcast(0, 1), 0).unwrap();
        assert!(socket.bind(IpAddr::from([127, 0, 0, 1]), 1).is_err());
        assert_eq!(socket.receive(&mut [0; 1]).unwrap(), None);
        assert_eq!(socket.send_all(b"x").unwrap_err().kind(), io::ErrorKind::NotConnected);
    }
}
