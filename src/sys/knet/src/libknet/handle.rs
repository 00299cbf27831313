//! The handle: nodes, links, crypto, compression, and the descriptor that frames go through.

use super::ffi;
use super::log::LogReader;
use super::statistics::{handle_counters, link_counters};
use crate::{Compression, Crypto, Endpoints, LinkStatus, Links, LogLine, Pings, Policy, Protocol, Received, node_id};
use core_knet::{HandleStatistics, LinkStatistics};
use core_types::NodeId;
use nix::errno::Errno;
use nix::fcntl::OFlag;
use nix::sys::epoll::{Epoll, EpollCreateFlags, EpollEvent, EpollFlags};
use nix::sys::socket::{MsgFlags, SockaddrStorage};
use std::collections::BTreeSet;
use std::ffi::{c_int, c_uchar, c_void};
use std::io;
use std::net::SocketAddr;
use std::os::fd::{AsFd, AsRawFd, BorrowedFd, IntoRawFd, OwnedFd, RawFd};
use std::ptr::NonNull;
use std::sync::atomic::{AtomicUsize, Ordering};
use zeroize::Zeroize;

/// An open libknet handle. Dropping it removes its links and ends its threads.
#[derive(Debug)]
pub(crate) struct Handle {
    raw: NonNull<ffi::knet_handle>,
    data: RawFd,
    log: LogReader,
    /// Readable when `data` or `log` is.
    poll: Epoll,
    nodes: BTreeSet<NodeId>,
    links: BTreeSet<(NodeId, u8)>,
}

/// The position of the target node in a frame. Static, because the filter runs in libknet's threads; a process has one
/// handle.
static TARGET_OFFSET: AtomicUsize = AtomicUsize::new(usize::MAX);

/// Converts the result of a libknet function: anything but 0 gives the error in `errno`.
pub(super) fn check(result: c_int) -> io::Result<()> {
    if result == 0 { Ok(()) } else { Err(io::Error::last_os_error()) }
}

impl Handle {
    /// Opens libknet as node `local`. `target_offset` is the position of the target node in a frame (a `u32` in memory
    /// order, 0 for all). `fallback` retries without privileged socket buffers if those are refused.
    pub(crate) fn new(local: NodeId, target_offset: usize, fallback: bool) -> io::Result<Handle> {
        TARGET_OFFSET.store(target_offset, Ordering::Relaxed);
        let id = node_id(local)?;
        let (log, log_in) = nix::unistd::pipe2(OFlag::O_NONBLOCK | OFlag::O_CLOEXEC)?;
        let raw = open_handle(id, &log_in, fallback)?;
        let poll = Epoll::new(EpollCreateFlags::EPOLL_CLOEXEC)?;
        let log = LogReader(log);
        let mut handle = Handle { raw, data: 0, log, poll, nodes: BTreeSet::new(), links: BTreeSet::new() };
        // libknet writes to the pipe until the process ends
        let _kept_open = log_in.into_raw_fd();
        handle.set_up_data_channel()?;
        handle.set_forwarding(true)?;
        Ok(handle)
    }

    /// Installs libknet's callbacks and makes it create the descriptor for frames. Adds that and the log pipe to the
    /// poll set.
    fn set_up_data_channel(&mut self) -> io::Result<()> {
        let (raw, mut channel) = (self.raw.as_ptr(), 0i8);
        // SAFETY: knet_handle_enable_filter(3): a live handle; the function is static and needs no private data
        check(unsafe { ffi::knet_handle_enable_filter(raw, std::ptr::null_mut(), Some(route_frame)) })?;
        // SAFETY: knet_handle_enable_sock_notify(3): likewise
        check(unsafe { ffi::knet_handle_enable_sock_notify(raw, std::ptr::null_mut(), Some(socket_error)) })?;
        // SAFETY: knet_handle_add_datafd(3): both results are writable; 0 asks libknet to make the descriptor
        check(unsafe { ffi::knet_handle_add_datafd(raw, &mut self.data, &mut channel) })?;
        for fd in [self.data_fd(), self.log.as_fd()] {
            self.poll.add(fd, EpollEvent::new(EpollFlags::EPOLLIN, 0))?;
        }
        Ok(())
    }

    /// Returns the descriptor that frames are sent to and received from.
    fn data_fd(&self) -> BorrowedFd<'_> {
        // SAFETY: libknet keeps the descriptor open as long as the handle lives
        unsafe { BorrowedFd::borrow_raw(self.data) }
    }

    /// Switches the forwarding of frames on or off.
    fn set_forwarding(&self, on: bool) -> io::Result<()> {
        // SAFETY: knet_handle_setfwd(3): a live handle
        check(unsafe { ffi::knet_handle_setfwd(self.raw.as_ptr(), on.into()) })
    }

    /// Returns libknet's counters for all links.
    fn read_statistics(&self) -> io::Result<HandleStatistics> {
        // SAFETY: a plain structure of numbers, for which all zero is a value
        let mut all: ffi::knet_handle_stats = unsafe { std::mem::zeroed() };
        let size = size_of_val(&all);
        // SAFETY: knet_handle_get_stats(3): a live handle and a writable structure of that size
        check(unsafe { ffi::knet_handle_get_stats(self.raw.as_ptr(), &mut all, size) })?;
        Ok(handle_counters(&all))
    }

    /// Returns libknet's state and counters of a link, or libknet's error if there is no such link.
    fn raw_link_status(&self, node: NodeId, link: u8) -> io::Result<ffi::knet_link_status> {
        // SAFETY: a plain structure of numbers and byte arrays, for which all zero is a value
        let mut status: ffi::knet_link_status = unsafe { std::mem::zeroed() };
        let size = size_of_val(&status);
        // SAFETY: knet_link_get_status(3): a live handle and a writable structure of that size
        check(unsafe { ffi::knet_link_get_status(self.raw.as_ptr(), node_id(node)?, link, &mut status, size) })?;
        Ok(status)
    }
}

impl Links for Handle {
    fn set_access_lists(&mut self, on: bool) -> io::Result<()> {
        // SAFETY: knet_handle_enable_access_lists(3): a live handle
        check(unsafe { ffi::knet_handle_enable_access_lists(self.raw.as_ptr(), on.into()) })
    }

    fn set_dscp(&mut self, _dscp: u8) -> io::Result<()> {
        // libknet 1.25 and 1.31 have no function for this
        Err(Errno::ENOTSUP.into())
    }

    fn set_mtu_interval(&mut self, interval: u32) -> io::Result<()> {
        // SAFETY: knet_handle_pmtud_setfreq(3): a live handle
        check(unsafe { ffi::knet_handle_pmtud_setfreq(self.raw.as_ptr(), interval) })
    }

    fn set_mtu(&mut self, mtu: u32) -> io::Result<()> {
        // SAFETY: knet_handle_pmtud_set(3): a live handle
        check(unsafe { ffi::knet_handle_pmtud_set(self.raw.as_ptr(), mtu) })
    }

    fn set_crypto(&mut self, crypto: &Crypto<'_>, index: u8) -> io::Result<()> {
        // SAFETY: a plain structure of byte arrays and a length, for which all zero is a value
        let mut config: ffi::knet_handle_crypto_cfg = unsafe { std::mem::zeroed() };
        copy_to_c_field(&mut config.crypto_model, crypto.model)?;
        copy_to_c_field(&mut config.crypto_cipher_type, crypto.cipher)?;
        copy_to_c_field(&mut config.crypto_hash_type, crypto.hash)?;
        let key = config.private_key.get_mut(..crypto.key.len()).ok_or(io::ErrorKind::InvalidInput)?;
        key.copy_from_slice(crypto.key);
        config.private_key_len = crypto.key.len() as u32;
        // SAFETY: knet_handle_crypto_set_config(3): a live handle and a filled structure, which is copied
        let result = check(unsafe { ffi::knet_handle_crypto_set_config(self.raw.as_ptr(), &mut config, index) });
        config.private_key.zeroize();
        result
    }

    fn use_crypto(&mut self, index: u8) -> io::Result<()> {
        // SAFETY: knet_handle_crypto_use_config(3): a live handle
        check(unsafe { ffi::knet_handle_crypto_use_config(self.raw.as_ptr(), index) })
    }

    fn allow_clear(&mut self, allow: bool) -> io::Result<()> {
        let (yes, no) = (ffi::KNET_CRYPTO_RX_ALLOW_CLEAR_TRAFFIC, ffi::KNET_CRYPTO_RX_DISALLOW_CLEAR_TRAFFIC);
        // SAFETY: knet_handle_crypto_rx_clear_traffic(3): a live handle
        check(unsafe {
            ffi::knet_handle_crypto_rx_clear_traffic(self.raw.as_ptr(), if allow { yes } else { no } as u8)
        })
    }

    fn set_compression(&mut self, compression: &Compression<'_>) -> io::Result<()> {
        // SAFETY: a plain structure of a byte array and numbers, for which all zero is a value
        let mut config: ffi::knet_handle_compress_cfg = unsafe { std::mem::zeroed() };
        copy_to_c_field(&mut config.compress_model, compression.model)?;
        config.compress_level = compression.level;
        config.compress_threshold = compression.threshold;
        // SAFETY: knet_handle_compress(3): a live handle and a filled structure, which is copied
        check(unsafe { ffi::knet_handle_compress(self.raw.as_ptr(), &mut config) })
    }

    fn has_node(&self, node: NodeId) -> bool {
        self.nodes.contains(&node)
    }

    fn add_node(&mut self, node: NodeId, policy: Policy) -> io::Result<()> {
        // SAFETY: knet_host_add(3): a live handle
        check(unsafe { ffi::knet_host_add(self.raw.as_ptr(), node_id(node)?) })?;
        self.nodes.insert(node);
        let policy = match policy {
            Policy::Passive => ffi::KNET_LINK_POLICY_PASSIVE,
            Policy::Active => ffi::KNET_LINK_POLICY_ACTIVE,
            Policy::RoundRobin => ffi::KNET_LINK_POLICY_RR,
        };
        // SAFETY: knet_host_set_policy(3): a live handle
        check(unsafe { ffi::knet_host_set_policy(self.raw.as_ptr(), node_id(node)?, policy as u8) })
    }

    fn remove_node(&mut self, node: NodeId) -> io::Result<()> {
        // SAFETY: knet_host_remove(3): a live handle
        check(unsafe { ffi::knet_host_remove(self.raw.as_ptr(), node_id(node)?) })?;
        self.nodes.remove(&node);
        Ok(())
    }

    fn add_link(&mut self, node: NodeId, link: u8, protocol: Protocol, ends: Endpoints) -> io::Result<()> {
        let (mut local, mut remote) = (to_sockaddr_storage(ends.local), to_sockaddr_storage(ends.remote));
        let transport = match protocol {
            Protocol::Udp => ffi::KNET_TRANSPORT_UDP,
            Protocol::Sctp => ffi::KNET_TRANSPORT_SCTP,
        } as u8;
        let (raw, id, flags) = (self.raw.as_ptr(), node_id(node)?, u64::from(ffi::KNET_LINK_FLAG_TRAFFICHIPRIO));
        // SAFETY: knet_link_set_config(3): a live handle and two addresses, which are copied
        check(unsafe { ffi::knet_link_set_config(raw, id, link, transport, &mut local, &mut remote, flags) })?;
        self.links.insert((node, link));
        Ok(())
    }

    fn set_priority(&mut self, node: NodeId, link: u8, priority: u8) -> io::Result<()> {
        // SAFETY: knet_link_set_priority(3): a live handle
        check(unsafe { ffi::knet_link_set_priority(self.raw.as_ptr(), node_id(node)?, link, priority) })
    }

    fn set_pings(&mut self, node: NodeId, link: u8, pings: Pings) -> io::Result<()> {
        let (raw, id) = (self.raw.as_ptr(), node_id(node)?);
        let (interval, timeout) = (pings.interval.into(), pings.timeout.into());
        // SAFETY: knet_link_set_ping_timers(3): a live handle
        check(unsafe { ffi::knet_link_set_ping_timers(raw, id, link, interval, timeout, pings.precision) })
    }

    fn set_pong_count(&mut self, node: NodeId, link: u8, count: u8) -> io::Result<()> {
        // SAFETY: knet_link_set_pong_count(3): a live handle
        check(unsafe { ffi::knet_link_set_pong_count(self.raw.as_ptr(), node_id(node)?, link, count) })
    }

    fn enable_link(&mut self, node: NodeId, link: u8, on: bool) -> io::Result<()> {
        // SAFETY: knet_link_set_enable(3): a live handle
        check(unsafe { ffi::knet_link_set_enable(self.raw.as_ptr(), node_id(node)?, link, on.into()) })
    }

    fn remove_link(&mut self, node: NodeId, link: u8) -> io::Result<()> {
        // SAFETY: knet_link_clear_config(3): a live handle
        check(unsafe { ffi::knet_link_clear_config(self.raw.as_ptr(), node_id(node)?, link) })?;
        self.links.remove(&(node, link));
        Ok(())
    }

    fn links(&self) -> Vec<(NodeId, u8)> {
        self.links.iter().copied().collect()
    }

    fn link_status(&self, node: NodeId, link: u8) -> Option<LinkStatus> {
        let status = self.raw_link_status(node, link).ok()?;
        Some(LinkStatus {
            enabled: status.enabled != 0,
            connected: status.connected != 0,
            dynamic: status.dynconnected != 0,
            mtu: status.mtu,
        })
    }

    fn is_reachable(&self, node: NodeId) -> Option<bool> {
        // SAFETY: a plain structure of numbers, for which all zero is a value
        let mut status: ffi::knet_host_status = unsafe { std::mem::zeroed() };
        // SAFETY: knet_host_get_status(3): a live handle and a writable structure
        check(unsafe { ffi::knet_host_get_status(self.raw.as_ptr(), node_id(node).ok()?, &mut status) }).ok()?;
        Some(status.reachable != 0)
    }

    fn statistics(&self) -> Option<HandleStatistics> {
        self.read_statistics().ok()
    }

    fn link_statistics(&self, node: NodeId, link: u8) -> Option<LinkStatistics> {
        Some(link_counters(&self.raw_link_status(node, link).ok()?))
    }

    fn fd(&self) -> BorrowedFd<'_> {
        self.poll.0.as_fd()
    }

    /// Ignores `_to`: libknet finds the receiver in the frame.
    fn send(&mut self, _to: Option<NodeId>, frame: &[u8]) -> io::Result<()> {
        Ok(nix::sys::socket::send(self.data, frame, MsgFlags::MSG_DONTWAIT).map(|_| ())?)
    }

    fn receive(&mut self, buffer: &mut [u8]) -> io::Result<Received> {
        match nix::sys::socket::recv(self.data, buffer, MsgFlags::MSG_DONTWAIT) {
            Ok(length) => Ok(Received::Frame(length)),
            Err(Errno::EAGAIN) => Ok(Received::Nothing),
            Err(errno) => Err(errno.into()),
        }
    }

    fn next_line(&mut self) -> Option<LogLine> {
        self.log.next().ok().flatten()
    }
}

impl Drop for Handle {
    fn drop(&mut self) {
        // errors are ignored: they come from links that are already gone
        let _ignored = self.set_forwarding(false);
        for (node, link) in std::mem::take(&mut self.links) {
            let _ignored = self.enable_link(node, link, false);
            let _ignored = self.remove_link(node, link);
        }
        for node in std::mem::take(&mut self.nodes) {
            let _ignored = self.remove_node(node);
        }
        let raw = self.raw.as_ptr();
        // SAFETY: knet_handle_remove_datafd(3), knet_handle_free(3): a live handle, not used after this
        unsafe {
            ffi::knet_handle_remove_datafd(raw, self.data);
            ffi::knet_handle_free(raw);
        }
    }
}

/// Creates a libknet handle for node `id` that logs all levels to `log`. With `fallback`, retries without privileged
/// socket buffers if those are refused.
fn open_handle(id: u16, log: &OwnedFd, fallback: bool) -> io::Result<NonNull<ffi::knet_handle>> {
    let level = ffi::KNET_LOG_DEBUG as u8;
    let flags = u64::from(ffi::KNET_HANDLE_FLAG_PRIVILEGED);
    // SAFETY: knet_handle_new(3): an open descriptor to log to
    let mut raw = unsafe { ffi::knet_handle_new_ex(id, log.as_raw_fd(), level, flags) };
    if raw.is_null() && fallback && Errno::last() == Errno::ENAMETOOLONG {
        // SAFETY: likewise
        raw = unsafe { ffi::knet_handle_new_ex(id, log.as_raw_fd(), level, 0) };
    }
    NonNull::new(raw).ok_or_else(io::Error::last_os_error)
}

/// Copies a text into a zeroed C string field. `InvalidInput` if it leaves no room for the NUL.
fn copy_to_c_field(field: &mut [std::ffi::c_char; 16], text: &str) -> io::Result<()> {
    let place = field.get_mut(..text.len()).filter(|_| text.len() < 16).ok_or(io::ErrorKind::InvalidInput)?;
    place.iter_mut().zip(text.bytes()).for_each(|(place, byte)| *place = byte as std::ffi::c_char);
    Ok(())
}

fn to_sockaddr_storage(address: SocketAddr) -> libc::sockaddr_storage {
    let address = SockaddrStorage::from(address);
    // SAFETY: nix's SockaddrStorage is a union of which sockaddr_storage is the widest member
    unsafe { std::mem::transmute_copy(&address) }
}

/// Returns a frame's recipient, or `None` if knet has no such id. A received frame has its sender's byte order. Ids have 16 bits,
/// so only one order fits.
fn read_target(bytes: [u8; 4], is_received: bool) -> Option<u16> {
    let target = u32::from_ne_bytes(bytes);
    let is_swapped = is_received && u16::try_from(target).is_err();
    u16::try_from(if is_swapped { target.swap_bytes() } else { target }).ok()
}

/// Finds the receivers of a frame from the node id at [`TARGET_OFFSET`]. Returns 1 for all nodes, 0 for the one that it
/// stores in `nodes`, and -1 to drop the frame. libknet calls this for each frame.
unsafe extern "C" fn route_frame(
    _private: *mut c_void,
    frame: *const c_uchar,
    length: isize,
    direction: u8,
    _local: u16,
    _source: u16,
    _channel: *mut i8,
    nodes: *mut u16,
    count: *mut usize,
) -> c_int {
    const DROP: c_int = -1;
    const UNICAST: c_int = 0;
    const MULTICAST: c_int = 1;
    const RECEIVED: u8 = 1;
    let length = usize::try_from(length).unwrap_or(0);
    // SAFETY: knet_handle_enable_filter(3): the frame is `length` readable bytes
    let frame = unsafe { std::slice::from_raw_parts(frame, length) };
    let at = TARGET_OFFSET.load(Ordering::Relaxed);
    let Some(target) = at.checked_add(4).and_then(|end| frame.get(at..end)) else { return DROP };
    let target = read_target([target[0], target[1], target[2], target[3]], direction == RECEIVED);
    // SAFETY: knet_handle_enable_filter(3): room for the nodes and their count
    unsafe {
        match target {
            Some(0) => *count = 0,
            Some(node) => {
                *nodes = node;
                *count = 1;
            }
            None => return DROP,
        }
    }
    if target == Some(0) { MULTICAST } else { UNICAST }
}

/// Does nothing. libknet calls this for errors of the data descriptor, which the next read reports, too.
unsafe extern "C" fn socket_error(
    _private: *mut c_void,
    _data: c_int,
    _channel: i8,
    _direction: u8,
    _error: c_int,
    _errno: c_int,
) {
}

#[cfg(test)]
mod tests {
    use super::read_target;

    #[test]
    fn only_a_received_frame_may_have_the_other_byte_order() {
        let foreign = 258_u32.swap_bytes().to_ne_bytes();
        assert_eq!(read_target(258_u32.to_ne_bytes(), true), Some(258));
        assert_eq!(read_target(foreign, true), Some(258));
        assert_eq!(read_target(foreign, false), None);
        assert_eq!(read_target([1; 4], true), None);
    }
}
