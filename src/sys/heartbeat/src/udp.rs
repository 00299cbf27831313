//! A UDP port on one network interface, for unicast, broadcast and multicast.

use nix::ifaddrs::getifaddrs;
use nix::net::if_::if_nametoindex;
use nix::sys::socket::{
    setsockopt,
    sockopt::{RcvBufForce, SndBufForce},
};
use socket2::{Domain, InterfaceIndexOrAddress, SockRef, Socket, Type};
use std::io;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr, UdpSocket};
use std::os::fd::{AsFd, BorrowedFd};

/// Size of the receive buffer, in bytes. It holds all small messages that a peer may send without an acknowledgement.
const BUFFER: usize = 2 << 20;
/// Size of the send buffer for each destination, in bytes. It exceeds what can wait for ARP (`unres_qlen_bytes`), so that a host that
/// is switched off leaves room for the others.
const SEND_BUFFER: usize = 256 << 10;

/// Returns an interface's broadcast address, or `None` if it has none.
#[must_use]
pub fn broadcast_address(interface: &str) -> Option<Ipv4Addr> {
    // without one, the C library repeats the interface's own address
    let entries =
        getifaddrs().ok()?.filter(|entry| entry.interface_name == interface && entry.broadcast != entry.address);
    entries.filter_map(|entry| Some(entry.broadcast?.as_sockaddr_in()?.ip())).find(|address| !address.is_unspecified())
}

/// A socket, and the addresses to which it sends each packet.
#[derive(Debug)]
pub struct Port {
    socket: UdpSocket,
    device: String,
    destinations: Vec<SocketAddr>,
}

impl Port {
    /// Opens the port of the `destinations`, which all have the same port and family. `hops` and `loopback` are for multicast.
    ///
    /// # Errors
    /// The interface is missing, or the port is in use.
    pub fn open(interface: &str, destinations: Vec<SocketAddr>, hops: u8, loopback: bool) -> io::Result<Port> {
        let first = *destinations.first().ok_or(io::ErrorKind::InvalidInput)?;
        let socket = Socket::new(Domain::for_address(first), Type::DGRAM.nonblocking(), None)?;
        let any = if first.is_ipv4() {
            socket.set_broadcast(true)?;
            socket.set_tos_v4(libc::IPTOS_LOWDELAY.into())?;
            socket.set_multicast_ttl_v4(hops.into())?;
            socket.set_multicast_loop_v4(loopback)?;
            IpAddr::from(Ipv4Addr::UNSPECIFIED)
        } else {
            socket.set_only_v6(true)?;
            socket.set_multicast_hops_v6(hops.into())?;
            socket.set_multicast_loop_v6(loopback)?;
            IpAddr::from(Ipv6Addr::UNSPECIFIED)
        };
        let _ignored = setsockopt(&socket, RcvBufForce, &BUFFER); // a smaller one only causes retransmissions
        let _ignored = setsockopt(&socket, SndBufForce, &(SEND_BUFFER * destinations.len())); // needs privileges
        // an alias such as eth0:1 is no device
        let device = interface.split(':').next().unwrap_or(interface).to_owned();
        let port = Port { socket: socket.into(), device, destinations };
        port.attach()?;
        SockRef::from(&port.socket).bind(&SocketAddr::new(any, first.port()).into())?;
        Ok(port)
    }

    /// Binds the socket to its device, and joins the multicast groups there.
    fn attach(&self) -> io::Result<()> {
        let (socket, index) = (SockRef::from(&self.socket), if_nametoindex(self.device.as_str())?);
        socket.bind_device(Some(self.device.as_bytes()))?;
        self.destinations.iter().map(SocketAddr::ip).filter(IpAddr::is_multicast).try_for_each(|group| match group {
            IpAddr::V4(group) => socket.join_multicast_v4_n(&group, &InterfaceIndexOrAddress::Index(index)),
            IpAddr::V6(group) => socket.join_multicast_v6(&group, index),
        })
    }

    /// Sends a packet to all destinations.
    ///
    /// # Errors
    /// The first one; the other destinations were still tried.
    pub fn send(&self, packet: &[u8]) -> io::Result<()> {
        send_to_all(&self.socket, packet, &self.destinations).inspect_err(|_| {
            // A bond or VLAN that was created again has another index. For all other causes this fails or changes nothing.
            let _ignored = self.attach();
        })
    }

    /// Receives a packet into `buffer`.
    ///
    /// # Errors
    /// `WouldBlock` if there is none.
    pub fn receive<'a>(&self, buffer: &'a mut [u8]) -> io::Result<&'a [u8]> {
        self.socket.recv(buffer).map(|length| &buffer[..length])
    }
}

impl AsFd for Port {
    fn as_fd(&self) -> BorrowedFd<'_> {
        self.socket.as_fd()
    }
}

/// Tries all destinations and returns the first error. A full buffer loses the packet, as the network might.
pub(crate) fn send_to_all(socket: &UdpSocket, packet: &[u8], destinations: &[SocketAddr]) -> io::Result<()> {
    let errors = destinations.iter().filter_map(|destination| socket.send_to(packet, destination).err());
    errors.filter(|error| error.kind() != io::ErrorKind::WouldBlock).reduce(|first, _| first).map_or(Ok(()), Err)
}

#[cfg(test)]
mod tests {
    use super::*;
    use nix::sched::{CloneFlags, unshare};

    #[test]
    #[ignore = "needs root or upstream"]
    fn peers_that_are_switched_off_do_not_block_the_others() {
        let in_namespace = || {
            unshare(CloneFlags::CLONE_NEWNET).expect("a network namespace");
            let set_up = "ip link add one type veth peer two; ip address add 10.0.0.9/24 dev one
                for device in lo one two; do ip link set $device up; done";
            assert!(std::process::Command::new("sh").args(["-ec", set_up]).status().unwrap().success());

            // Only the last address, this host's own, answers.
            let destinations = (1..=9).map(|host| ([10, 0, 0, host], 694).into()).collect();
            let port = Port::open("one", destinations, 1, false).unwrap();
            for number in 0..=255 {
                port.send(&[number; 1400]).unwrap();
                assert_eq!(port.receive(&mut [0; 1]).unwrap(), [number]);
            }
        };
        std::thread::spawn(in_namespace).join().unwrap();
    }
}
