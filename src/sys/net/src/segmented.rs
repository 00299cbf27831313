//! Batches of equally long datagrams, each with one system call and one pass through the kernel's network code.
//!
//! They carry kronosnet's packets in place of libknet's UDP sockets (`transport_udp.c`), and have the same options. On
//! the wire there are single datagrams: the kernel splits a batch as late as possible (`UDP_SEGMENT`) and joins
//! received datagrams early (`UDP_GRO`).

use crate::{DATAGRAM_MAX, PRIORITY, open_socket};
use nix::errno::Errno;
use nix::libc;
use nix::sys::socket::sockopt::{self, SetStruct};
use nix::sys::socket::{ControlMessageOwned, MsgFlags, SockaddrStorage, getsockopt, recvmsg, setsockopt};
use socket2::{MsgHdr, SockAddr, Socket};
use std::cell::{Cell, RefCell};
use std::collections::VecDeque;
use std::io::{self, IoSlice, IoSliceMut};
use std::net::SocketAddr;
use std::os::fd::{AsFd, AsRawFd, BorrowedFd};

/// Maximum length of a received batch, in bytes.
pub const BATCH_MAX: usize = 65535;

/// Kernel buffer in each direction, in bytes (`KNET_RING_RCVBUFF`).
const SOCKET_BUFFER: usize = 8 << 20;
/// Number of datagrams that every kernel accepts in one batch (`UDP_MAX_SEGMENTS`).
const SEGMENTS_MAX: usize = 64;
/// Attempts to send before an error is returned. The socket also reports errors of earlier datagrams, but each only
/// once.
const TRIES: u32 = 4;
/// Attempts to receive. There are more, because callers end on an error, and a flood of ICMP messages must not cause
/// one.
const RECEIVE_TRIES: u32 = 1000;
/// Entries of the error queue that are read at once. The number is limited because other hosts fill the queue.
const ERRORS_MAX: usize = 16;

/// Bytes of a control message's header; its data follow without a gap.
const HEADER: usize = size_of::<libc::cmsghdr>();

/// A buffer for any control message. The longest one has an error and an IPv6 address.
#[repr(align(8))]
struct Control([u8; CONTROL_MAX]);
const CONTROL_MAX: usize = 64;

#[derive(Clone)]
struct MtuDiscover;
nix::setsockopt_impl!(MtuDiscover, libc::IPPROTO_IP, libc::IP_MTU_DISCOVER, i32, SetStruct<'_, i32>);

#[derive(Clone)]
struct MtuDiscover6;
nix::setsockopt_impl!(MtuDiscover6, libc::IPPROTO_IPV6, libc::IPV6_MTU_DISCOVER, i32, SetStruct<'_, i32>);

/// Datagrams that one sender sent in a row.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Batch {
    /// The sender.
    pub from: SocketAddr,
    /// Length of all datagrams, in bytes; not 0.
    pub length: usize,
    /// Length of each datagram, in bytes; not 0. The last one may be shorter.
    pub size: usize,
}

/// An error that the network reported for a sent datagram.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NetworkError {
    /// No process receives datagrams at this address, or there is no route to it.
    Unreachable(SocketAddr),
    /// The packet was longer than the interface's MTU.
    TooLong {
        /// The MTU in bytes, with the IP header.
        mtu: u32,
    },
}

/// The reason why datagrams were not sent, at least not all.
#[derive(Debug, thiserror::Error)]
pub enum SendError {
    /// The datagrams are longer than the interface allows.
    #[error("datagrams are too long for the interface")]
    TooLong {
        /// The MTU in bytes, with the IP header. `None` if the kernel does not report it.
        mtu: Option<u32>,
    },
    /// A system error.
    #[error(transparent)]
    Other(#[from] io::Error),
}

/// A bound socket.
///
/// Unread network errors make its descriptor poll as erroneous, and take up room for received datagrams. Callers that
/// poll it must therefore call [`SegmentedSocket::next_network_error`] until it returns `None`.
#[derive(Debug)]
pub struct SegmentedSocket {
    socket: Socket,
    /// Whether batches can be sent, as far as is known.
    segments: Cell<bool>,
    /// Errors that were read from the error queue and not returned yet.
    errors: RefCell<VecDeque<NetworkError>>,
}

impl SegmentedSocket {
    /// Binds `local`, which need not exist yet. `force` requires large buffers, even beyond the system's limits.
    /// Without the privilege for this, the error is `ENAMETOOLONG`, as in libknet. Without `force`, the system's limits
    /// apply.
    pub fn bind(local: SocketAddr, force: bool) -> io::Result<SegmentedSocket> {
        let socket = open_socket(local.ip())?;
        enlarge_buffers(&socket, force)?;
        socket.set_priority(PRIORITY)?;
        // this applies to IPv6 sockets, too, though IPv6 packets do not show the type of service
        socket.set_tos_v4(libc::IPTOS_LOWDELAY.into())?;
        if local.is_ipv6() {
            socket.set_only_v6(true)?;
            setsockopt(&socket, MtuDiscover6, &libc::IPV6_PMTUDISC_PROBE)?;
            setsockopt(&socket, sockopt::Ipv6DontFrag, &true)?;
            setsockopt(&socket, sockopt::Ipv6RecvErr, &true)?;
        } else {
            setsockopt(&socket, MtuDiscover, &libc::IP_PMTUDISC_PROBE)?;
            setsockopt(&socket, sockopt::Ipv4RecvErr, &true)?;
        }
        // kernels without this option receive single datagrams, but would send a batch as one datagram
        let _ignored = setsockopt(&socket, sockopt::UdpGroSegment, &true);
        let segments = setsockopt(&socket, sockopt::UdpGsoSegment, &0).is_ok();
        socket.bind(&local.into())?;
        Ok(SegmentedSocket { socket, segments: Cell::new(segments), errors: RefCell::default() })
    }

    /// Marks all packets with a code point, 1 to 63, instead of the request for low delay. 0 changes nothing.
    pub fn set_dscp(&self, dscp: u8) -> io::Result<()> {
        crate::dscp::set_dscp(&self.socket, dscp)
    }

    /// Sends `datagrams`, each `size` bytes long; the last one may be shorter. Stops when the socket or the interface
    /// is full, and returns the number of bytes before that. After an error, some datagrams may have been sent.
    pub fn send(&self, to: SocketAddr, datagrams: &[u8], size: usize) -> Result<usize, SendError> {
        let most = DATAGRAM_MAX.checked_div(size).ok_or_else(|| io::Error::from(io::ErrorKind::InvalidInput))?;
        let (to, mut rest, mut segments) = (SockAddr::from(to), datagrams, self.segments.get());
        while !rest.is_empty() {
            let count = if segments { most.clamp(1, SEGMENTS_MAX) } else { 1 };
            let (batch, after) = rest.split_at(rest.len().min(count * size));
            match self.send_batch(&to, batch, size) {
                Ok(()) => rest = after,
                // either batches are not supported or the datagrams are too long: a single one shows which
                Err(Errno::EIO | Errno::EINVAL | Errno::EOPNOTSUPP | Errno::EMSGSIZE) if batch.len() > size => {
                    segments = false;
                }
                Err(Errno::EMSGSIZE) => return Err(SendError::TooLong { mtu: self.read_reported_mtu() }),
                Err(Errno::EAGAIN | Errno::ENOBUFS) => return Ok(datagrams.len() - rest.len()),
                Err(errno) => return Err(io::Error::from(errno).into()),
            }
        }
        self.segments.set(segments);
        Ok(datagrams.len())
    }

    /// Sends one batch. Retries if the socket reports an error, which may be that of an earlier datagram.
    fn send_batch(&self, to: &SockAddr, batch: &[u8], size: usize) -> Result<(), Errno> {
        let (buffers, control) = ([IoSlice::new(batch)], segment_control(size));
        let control = if batch.len() > size { &control[..] } else { &[] };
        let message = MsgHdr::new().with_addr(to).with_buffers(&buffers).with_control(control);
        let mut tries = 1..TRIES;
        loop {
            let Err(error) = self.socket.sendmsg(&message, 0) else { return Ok(()) };
            let errno = error.raw_os_error().map_or(Errno::EIO, Errno::from_raw);
            if matches!(errno, Errno::EAGAIN | Errno::ENOBUFS) || tries.next().is_none() {
                return Err(errno);
            }
        }
    }

    /// Returns the interface's MTU from the error queue after a datagram was too long; `None` if it is not there. Keeps
    /// other errors that it reads for [`SegmentedSocket::next_network_error`].
    fn read_reported_mtu(&self) -> Option<u32> {
        let (mut errors, mut found) = (self.errors.borrow_mut(), None);
        while errors.len() < ERRORS_MAX {
            match self.read_error_queue() {
                // there is one for each attempt
                Some(NetworkError::TooLong { mtu }) => found = Some(mtu),
                Some(error) => errors.push_back(error),
                None => break,
            }
        }
        found
    }

    /// Receives the next batch into `buffer`, which needs at least [`BATCH_MAX`] bytes: a batch that does not fit is
    /// dropped. Returns `None` if there is none. Skips empty datagrams.
    pub fn receive(&self, buffer: &mut [u8]) -> io::Result<Option<Batch>> {
        let mut tries = 1..RECEIVE_TRIES;
        loop {
            match self.receive_once(buffer) {
                Ok(None) => {}
                Ok(batch) => return Ok(batch),
                Err(Errno::EAGAIN) => return Ok(None),
                Err(errno) => tries.next().map(drop).ok_or(errno)?,
            }
        }
    }

    /// Makes one call of recvmsg(2). Returns `None` if the batch is empty, does not fit `buffer` or has no IP sender.
    /// `EAGAIN` if there is no batch.
    fn receive_once(&self, buffer: &mut [u8]) -> Result<Option<Batch>, Errno> {
        let (mut control, mut buffers) = (Control([0; CONTROL_MAX]), [IoSliceMut::new(buffer)]);
        let socket = self.socket.as_raw_fd();
        let message = recvmsg(socket, &mut buffers, Some(&mut control.0), MsgFlags::empty())?;
        let (length, whole) = (message.bytes, !message.flags.contains(MsgFlags::MSG_TRUNC));
        let Some(from) = message.address.as_ref().and_then(to_socket_address).filter(|_| whole && length > 0) else {
            return Ok(None);
        };
        let size = message.cmsgs()?.find_map(|message| match message {
            ControlMessageOwned::UdpGroSegments(size) => usize::try_from(size).ok(),
            _ => None,
        });
        Ok(Some(Batch { from, length, size: size.unwrap_or(length) }))
    }

    /// Returns the next error that the network reported for sent datagrams, or `None`. Call this after
    /// [`SendError::TooLong`], too: polling does not report errors that were read then.
    pub fn next_network_error(&self) -> Option<NetworkError> {
        let kept = self.errors.borrow_mut().pop_front();
        kept.or_else(|| self.read_error_queue())
    }

    /// Returns the next entry of the kernel's error queue that concerns a link. `None` if there is none among the next
    /// [`ERRORS_MAX`].
    fn read_error_queue(&self) -> Option<NetworkError> {
        for _ in 0..ERRORS_MAX {
            let mut control = Control([0; CONTROL_MAX]);
            let socket = self.socket.as_raw_fd();
            // without a buffer, qemu reports success and reads nothing
            let mut buffers = [IoSliceMut::new(&mut [])];
            let message = recvmsg(socket, &mut buffers, Some(&mut control.0), MsgFlags::MSG_ERRQUEUE).ok()?;
            let error = message.cmsgs().ok()?.find_map(|error| to_network_error(&error, message.address.as_ref()));
            if error.is_some() {
                return error;
            }
        }
        None
    }
}

impl AsFd for SegmentedSocket {
    fn as_fd(&self) -> BorrowedFd<'_> {
        self.socket.as_fd()
    }
}

/// Requests [`SOCKET_BUFFER`] bytes for both of a socket's buffers. `force` exceeds the system's limits; `ENAMETOOLONG`
/// if that is not permitted.
fn enlarge_buffers(socket: &Socket, force: bool) -> nix::Result<()> {
    let refused = |errno| if errno == Errno::EPERM { Errno::ENAMETOOLONG } else { errno };
    setsockopt(socket, sockopt::RcvBuf, &SOCKET_BUFFER)?;
    if force && getsockopt(socket, sockopt::RcvBuf)? < SOCKET_BUFFER {
        setsockopt(socket, sockopt::RcvBufForce, &SOCKET_BUFFER).map_err(refused)?;
    }
    setsockopt(socket, sockopt::SndBuf, &SOCKET_BUFFER)?;
    if force && getsockopt(socket, sockopt::SndBuf)? < SOCKET_BUFFER {
        setsockopt(socket, sockopt::SndBufForce, &SOCKET_BUFFER).map_err(refused)?;
    }
    Ok(())
}

/// Returns the control message (cmsg(3)) that makes the kernel split a batch into datagrams of `size` bytes. nix would
/// allocate it each time. `size` fits into 16 bits whenever a batch has several datagrams.
fn segment_control(size: usize) -> [u8; HEADER + 2] {
    let mut message = [0; HEADER + 2];
    let (length, rest) = message.split_at_mut(size_of::<usize>());
    length.copy_from_slice(&(HEADER + 2).to_ne_bytes());
    rest[..4].copy_from_slice(&libc::SOL_UDP.to_ne_bytes());
    rest[4..8].copy_from_slice(&libc::UDP_SEGMENT.to_ne_bytes());
    rest[8..].copy_from_slice(&(size as u16).to_ne_bytes());
    message
}

/// Converts an IPv4 or IPv6 address; `None` for other families.
fn to_socket_address(storage: &SockaddrStorage) -> Option<SocketAddr> {
    let v4 = storage.as_sockaddr_in().map(|&address| address.into());
    v4.or_else(|| storage.as_sockaddr_in6().map(|&address| address.into()))
}

/// Converts an entry of the error queue. `to` is the datagram's destination. Returns `None` for errors that do not
/// concern a link.
fn to_network_error(message: &ControlMessageOwned, to: Option<&SockaddrStorage>) -> Option<NetworkError> {
    let (ControlMessageOwned::Ipv4RecvErr(error, _) | ControlMessageOwned::Ipv6RecvErr(error, _)) = message else {
        return None;
    };
    match (error.ee_origin, Errno::from_raw(error.ee_errno.cast_signed())) {
        (libc::SO_EE_ORIGIN_LOCAL, Errno::EMSGSIZE) => Some(NetworkError::TooLong { mtu: error.ee_info }),
        (
            libc::SO_EE_ORIGIN_ICMP | libc::SO_EE_ORIGIN_ICMP6,
            Errno::ECONNREFUSED
            | Errno::ECONNABORTED
            | Errno::ENONET
            | Errno::ENETUNREACH
            | Errno::EHOSTUNREACH
            | Errno::EHOSTDOWN
            | Errno::ENETDOWN,
        ) => to.and_then(to_socket_address).map(NetworkError::Unreachable),
        _ => None,
    }
}

#[cfg(test)]
pub(crate) mod tests {
    use super::*;
    use nix::poll::{PollFd, PollFlags, PollTimeout, poll};
    use nix::sched::{CloneFlags, unshare};
    use std::net::UdpSocket;
    use std::process::Command;
    use std::thread::sleep;
    use std::time::Duration;

    const LOOPBACK: [&str; 2] = ["127.0.0.1:0", "[::1]:0"];

    fn bind(local: &str) -> (SegmentedSocket, SocketAddr) {
        let socket = SegmentedSocket::bind(local.parse().unwrap(), false).unwrap();
        let local = socket.socket.local_addr().unwrap().as_socket().unwrap();
        (socket, local)
    }

    fn receive<'a>(socket: &SegmentedSocket, buffer: &'a mut [u8]) -> (Batch, Vec<&'a [u8]>) {
        for _ in 0..5000 {
            if let Some(batch) = socket.receive(buffer).unwrap() {
                return (batch, buffer[..batch.length].chunks(batch.size).collect());
            }
            sleep(Duration::from_millis(1));
        }
        panic!("nothing came");
    }

    fn bytes(length: usize) -> Vec<u8> {
        (0..length).map(|index| (index * 7 + index / 251) as u8).collect()
    }

    #[test]
    fn forced_buffers_are_large_or_refused() {
        for local in LOOPBACK {
            match SegmentedSocket::bind(local.parse().unwrap(), true) {
                Ok(socket) => {
                    assert!(getsockopt(&socket, sockopt::RcvBuf).unwrap() >= SOCKET_BUFFER);
                    assert!(getsockopt(&socket, sockopt::SndBuf).unwrap() >= SOCKET_BUFFER);
                }
                Err(error) => assert_eq!(error.raw_os_error(), Some(Errno::ENAMETOOLONG as i32)),
            }
        }
    }

    #[test]
    fn datagrams_arrive_complete_and_in_order() {
        let mut buffer = vec![0; BATCH_MAX];
        for (local, segments) in LOOPBACK.into_iter().flat_map(|local| [(local, true), (local, false)]) {
            let ((one, from), (two, to)) = (bind(local), bind(local));
            one.segments.set(segments);
            for (size, length) in [
                (1, 1),
                (1, 200),
                (100, 6399),
                (1000, 64_000),
                (1421, 100_000),
                (1472, 1473),
                (9000, 100_001),
                (40_000, 90_000),
                (65_000, 65_001),
            ] {
                let sent = bytes(length);
                one.send(to, &sent, size).unwrap();
                let (mut expected, mut runs) = (sent.chunks(size).peekable(), 0);
                while expected.peek().is_some() {
                    let (batch, datagrams) = receive(&two, &mut buffer);
                    assert_eq!(batch.from, from);
                    datagrams
                        .into_iter()
                        .for_each(|datagram| assert!(expected.next() == Some(datagram), "{size} {length}"));
                    runs += 1;
                }
                let fit = if segments { (DATAGRAM_MAX / size).min(SEGMENTS_MAX) } else { 1 };
                assert_eq!(runs, length.div_ceil(size * fit), "{size} {length}");
            }
            assert_eq!(two.receive(&mut buffer).unwrap(), None);
            assert_eq!(one.segments.get(), segments);
        }
    }

    #[test]
    fn other_sockets_see_single_datagrams() {
        let mut buffer = vec![0; BATCH_MAX];
        for local in LOOPBACK {
            let ((socket, address), plain) = (bind(local), UdpSocket::bind(local).unwrap());
            let sent = bytes(35_100);
            socket.send(plain.local_addr().unwrap(), &sent, 500).unwrap();
            for datagram in sent.chunks(500) {
                assert_eq!(plain.recv_from(&mut buffer).unwrap(), (datagram.len(), address));
                assert!(buffer.starts_with(datagram));
            }
            for datagram in [&b"one"[..], b"", b"three"] {
                plain.send_to(datagram, address).unwrap();
            }
            assert_eq!(receive(&socket, &mut buffer).1, [b"one"]);
            assert_eq!(receive(&socket, &mut buffer).1, [b"three"]);
            plain.send_to(b"too long", address).unwrap();
            plain.send_to(b"short", address).unwrap();
            assert_eq!(receive(&socket, &mut buffer[..7]).1, [b"short"]);
        }
    }

    #[test]
    fn closed_ports_are_reported_and_other_datagrams_arrive() {
        let mut buffer = vec![0; BATCH_MAX];
        for local in LOOPBACK {
            let ((one, from), (two, to)) = (bind(local), bind(local));
            // a port that no other test can get
            let closed = SocketAddr::new(to.ip(), 1);
            assert_eq!(one.next_network_error(), None);
            for _ in 0..3 {
                one.send(closed, &bytes(300), 100).unwrap();
                let mut erroneous = [PollFd::new(one.as_fd(), PollFlags::empty())];
                assert_eq!(poll(&mut erroneous, PollTimeout::from(5000u16)), Ok(1));
                one.send(to, b"one", 3).unwrap();
                assert_eq!(receive(&two, &mut buffer).1, [b"one"]);
                one.send(closed, b"x", 1).unwrap();
                two.send(from, b"two", 3).unwrap();
                assert_eq!(receive(&one, &mut buffer).1, [b"two"]);
            }
            let errors: Vec<_> = std::iter::from_fn(|| one.next_network_error()).collect();
            assert!(
                !errors.is_empty() && errors.iter().all(|&error| error == NetworkError::Unreachable(closed)),
                "{errors:?}"
            );
        }
    }

    /// Runs a test in its own network namespace, without other hosts and with an MTU of 1500 bytes.
    pub(crate) fn in_namespace(test: fn(local: &str, to: SocketAddr)) {
        let run = move || {
            unshare(CloneFlags::CLONE_NEWNET).expect("a network namespace");
            let set_up = "ip link add one type veth peer two && ip link set one up && ip link set two up &&
                ip address add 10.0.0.1/24 dev one && ip address add fd00::1/64 dev one nodad";
            assert!(Command::new("sh").args(["-c", set_up]).status().unwrap().success());
            test("10.0.0.1:0", "10.0.0.2:5405".parse().unwrap());
            test("[fd00::1]:0", "[fd00::2]:5405".parse().unwrap());
        };
        std::thread::spawn(run).join().unwrap();
    }

    #[test]
    #[ignore = "needs root or upstream"]
    fn datagrams_above_the_mtu_are_refused() {
        in_namespace(|local, to| {
            let (socket, _) = bind(local);
            let most = if to.is_ipv4() { 1472 } else { 1452 };
            for count in [1, 10] {
                socket.send(to, &bytes(count * most), most).unwrap();
                let error = socket.send(to, &bytes(count * (most + 1)), most + 1).unwrap_err();
                assert!(matches!(error, SendError::TooLong { mtu: Some(1500) }), "{error:?}");
                assert_eq!(socket.next_network_error(), None);
                assert!(socket.segments.get());
            }
        });
    }

    /// Returns how often this thread has slept.
    fn sleeps() -> u64 {
        let status = std::fs::read_to_string("/proc/thread-self/status").unwrap();
        status.lines().find_map(|line| line.strip_prefix("voluntary_ctxt_switches:")).unwrap().trim().parse().unwrap()
    }

    #[test]
    #[ignore = "needs root or upstream"]
    fn full_sockets_do_not_delay_further_sends() {
        in_namespace(|local, to| {
            let (socket, _) = bind(local);
            setsockopt(&socket, sockopt::SndBuf, &0).unwrap();
            let sent = socket.send(to, &bytes(100_000), 1000).unwrap();
            assert!((1..100_000).contains(&sent), "{sent}");
            let before = sleeps();
            (0..400).for_each(|_| assert_eq!(socket.send(to, &bytes(1000), 1000).unwrap(), 0));
            assert!(sleeps() - before < 200);
        });
    }
}
