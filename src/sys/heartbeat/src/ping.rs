//! ICMP echoes (RFC 792 and 4443) from the hosts of one ping node.

use crate::udp::send_to_all;
use socket2::{Domain, Protocol, Socket, Type};
use std::net::{IpAddr, SocketAddr, UdpSocket};
use std::os::fd::{AsFd, BorrowedFd};
use std::{cell::Cell, io};

/// A raw socket, and the hosts that it pings.
#[derive(Debug)]
pub struct Pinger {
    socket: UdpSocket,
    hosts: Vec<SocketAddr>,
    is_ipv4: bool,
    identifier: [u8; 2],
    sequence: Cell<u16>,
}

impl Pinger {
    /// Opens a socket for hosts of one address family.
    ///
    /// # Errors
    /// The process may not use raw sockets.
    pub fn open(hosts: &[IpAddr]) -> io::Result<Pinger> {
        let is_ipv4 = hosts.iter().all(IpAddr::is_ipv4);
        let (domain, protocol) =
            if is_ipv4 { (Domain::IPV4, Protocol::ICMPV4) } else { (Domain::IPV6, Protocol::ICMPV6) };
        Ok(Pinger {
            socket: Socket::new(domain, Type::RAW.nonblocking(), Some(protocol))?.into(),
            hosts: hosts.iter().map(|host| SocketAddr::new(*host, 0)).collect(),
            is_ipv4,
            identifier: (sys_os::random() as u16).to_be_bytes(),
            sequence: Cell::new(0),
        })
    }

    /// Sends an echo request to each host.
    ///
    /// # Errors
    /// The first one; the other hosts were still tried.
    pub fn send(&self, payload: &[u8]) -> io::Result<()> {
        let sequence = self.sequence.replace(self.sequence.get().wrapping_add(1)).to_be_bytes();
        let mut packet =
            [&[if self.is_ipv4 { 8 } else { 128 }, 0, 0, 0][..], &self.identifier, &sequence, payload].concat();
        // for IPv6, the kernel does this
        if self.is_ipv4 {
            let checksum = checksum(&packet);
            packet[2..4].copy_from_slice(&checksum.to_be_bytes());
        }
        send_to_all(&self.socket, &packet, &self.hosts)
    }

    /// Receives a packet into `buffer`. Returns its payload if it is a reply to this socket.
    ///
    /// # Errors
    /// `WouldBlock` if there is none.
    pub fn receive<'a>(&self, buffer: &'a mut [u8]) -> io::Result<Option<&'a [u8]>> {
        let length = self.socket.recv(buffer)?;
        let (ip_header, reply) = if self.is_ipv4 { (usize::from(buffer[0] & 15) * 4, 0) } else { (0, 129) };
        let parts = buffer.get(ip_header..length).and_then(<[u8]>::split_first_chunk::<8>);
        Ok(parts
            .filter(|(header, _)| header[0] == reply && header[4..6] == self.identifier)
            .map(|(_, payload)| payload))
    }
}

impl AsFd for Pinger {
    fn as_fd(&self) -> BorrowedFd<'_> {
        self.socket.as_fd()
    }
}

/// Returns the internet checksum (RFC 1071).
fn checksum(bytes: &[u8]) -> u16 {
    let words = bytes.chunks(2).map(|pair| u16::from_be_bytes([pair[0], pair.get(1).copied().unwrap_or(0)]));
    !words.fold(0, |sum: u16, word| {
        let (sum, carry) = sum.overflowing_add(word);
        sum + u16::from(carry)
    })
}
