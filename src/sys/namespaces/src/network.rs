//! Enters other network namespaces, and moves Ethernet frames through their devices (`packet(7)`).
//!
//! Root of a user namespace may do all of this. A TAP device would need access to `/dev/net/tun`, which users may lack.

use nix::{
    errno::Errno,
    net::if_::if_nametoindex,
    sched::{CloneFlags, setns},
    sys::socket::{AddressFamily, SockFlag, SockType, setsockopt, socket, sockopt},
};
use std::{
    fs::File,
    io::{self, Read, Write},
    os::fd::{AsFd, AsRawFd, BorrowedFd, OwnedFd},
    thread,
};

/// The bytes that wait in a port for its reader. Further frames are lost. Without root, `net.core.rmem_max` limits this.
const QUEUE_SIZE: usize = 32 << 20;

/// The command of `linux/ethtool.h` that switches the offloading of checksums.
const ETHTOOL_STXCSUM: u32 = 0x17;

nix::ioctl_write_ptr_bad!(
    /// Passes an ethtool command to a device.
    ethtool,
    libc::SIOCETHTOOL,
    libc::ifreq
);

/// A socket that receives all frames that arrive at a device, and sends frames through it.
#[derive(Debug)]
pub struct Port(File);

impl Port {
    /// Opens the device `name` of a network namespace (an open `/proc/PID/ns/net`).
    pub fn open(namespace: OwnedFd, name: &str) -> io::Result<Port> {
        let name = name.to_owned();
        inside(namespace, move || {
            // Without a protocol, it receives nothing from other devices before it is bound.
            let flags = SockFlag::SOCK_NONBLOCK | SockFlag::SOCK_CLOEXEC;
            let port = socket(AddressFamily::Packet, SockType::Raw, flags, None)?;
            setsockopt(&port, sockopt::RcvBufForce, &QUEUE_SIZE)
                .or_else(|_| setsockopt(&port, sockopt::RcvBuf, &QUEUE_SIZE))?;

            let address = libc::sockaddr_ll {
                sll_family: libc::AF_PACKET as u16,
                sll_protocol: (libc::ETH_P_ALL as u16).to_be(),
                sll_ifindex: if_nametoindex(name.as_str())?.cast_signed(),
                sll_hatype: 0,
                sll_pkttype: 0,
                sll_halen: 0,
                sll_addr: [0; 8],
            };
            let length = size_of_val(&address) as libc::socklen_t;
            // SAFETY: bind(2) reads `length` bytes, which is the size of the address.
            Errno::result(unsafe { libc::bind(port.as_raw_fd(), (&raw const address).cast(), length) })?;
            Ok(Port(File::from(port)))
        })
    }

    /// Receives a frame. Returns `None` if there is none. A frame that is longer than `buffer` is cut.
    pub fn receive<'a>(&self, buffer: &'a mut [u8]) -> io::Result<Option<&'a [u8]>> {
        match (&self.0).read(buffer) {
            Ok(length) => Ok(Some(&buffer[..length])),
            Err(error) if error.kind() == io::ErrorKind::WouldBlock => Ok(None),
            Err(error) => Err(error),
        }
    }

    /// Sends a frame.
    pub fn send(&self, frame: &[u8]) -> io::Result<()> {
        (&self.0).write(frame).map(drop)
    }
}

impl AsFd for Port {
    fn as_fd(&self) -> BorrowedFd<'_> {
        self.0.as_fd()
    }
}

/// Makes a device send frames as they would be on a wire. A veth otherwise leaves out checksums, and does not split segments.
pub fn disable_offloading(namespace: OwnedFd, name: &str) -> io::Result<()> {
    let name = name.to_owned();
    inside(namespace, move || {
        let any = socket(AddressFamily::Inet, SockType::Datagram, SockFlag::SOCK_CLOEXEC, None)?;
        let mut command = [ETHTOOL_STXCSUM, 0];
        let mut request = interface_request(&name)?;
        request.ifr_ifru.ifru_data = command.as_mut_ptr().cast();

        // SAFETY: the name ends with a NUL, and this command reads an `ethtool_value`, which is two 32-bit numbers.
        unsafe { ethtool(any.as_raw_fd(), &request) }?;
        Ok(())
    })
}

/// Runs an action in a network namespace. A socket that it opens stays there.
pub fn inside<T: Send + 'static>(
    namespace: OwnedFd,
    action: impl FnOnce() -> io::Result<T> + Send + 'static,
) -> io::Result<T> {
    // A thread has its own namespace. This one ends afterwards, so that nothing must be restored.
    let thread = thread::spawn(move || {
        setns(namespace, CloneFlags::CLONE_NEWNET)?;
        action()
    });
    thread.join().unwrap_or_else(|_| Err(io::Error::other("a thread in another network namespace panicked")))
}

/// Returns an empty request for a device.
fn interface_request(name: &str) -> io::Result<libc::ifreq> {
    // SAFETY: a C structure of integers and a union of such: all zeroes is a value of it
    let mut request: libc::ifreq = unsafe { std::mem::zeroed() };
    if name.is_empty() || name.len() >= request.ifr_name.len() {
        return Err(io::Error::new(io::ErrorKind::InvalidInput, format!("invalid interface name: {name:?}")));
    }
    for (to, from) in request.ifr_name.iter_mut().zip(name.bytes()) {
        *to = libc::c_char::from_ne_bytes([from]);
    }
    Ok(request)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_too_long_for_the_kernel_is_refused() {
        assert!(interface_request("e0").is_ok());
        assert!(interface_request("0123456789abcdef").is_err());
        assert!(interface_request("").is_err());
    }
}
