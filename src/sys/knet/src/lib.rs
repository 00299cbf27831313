//! kronosnet links to other nodes: several per node, encrypted, compressed and monitored.
//!
//! Counterpart of the reference: `totemknet.c` (3.1.7) on libknet. UDP links use [`core_knet`] on Systole's own
//! sockets, SCTP links use libknet. The two ends of a link may use different implementations.

mod libknet;
mod udp;

pub use core_knet::{Endpoints, FRAME_MAX, LinkStatus, Pings, Policy};
use core_knet::{HandleStatistics, HiddenFault, LinkStatistics};
use core_types::{Level, NodeId};
use std::io;
use std::os::fd::BorrowedFd;

/// The transport protocol of a link.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Protocol {
    /// UDP.
    Udp,
    /// SCTP, if the kernel supports it.
    Sctp,
}

/// Settings for encrypting and signing frames.
#[derive(Clone, Debug)]
pub struct Crypto<'a> {
    /// One of [`crypto_models`], or `none`.
    pub model: &'a str,
    /// E.g. `aes256`, or `none`.
    pub cipher: &'a str,
    /// E.g. `sha256`, or `none`.
    pub hash: &'a str,
    /// The shared key, 128 to 4096 bytes.
    pub key: &'a [u8],
}

/// Settings for compressing frames.
#[derive(Clone, Debug)]
pub struct Compression<'a> {
    /// One of [`compression_models`], or `none`.
    pub model: &'a str,
    /// The level, on the model's own scale.
    pub level: i32,
    /// Minimum length of a frame to be compressed, in bytes. 0 selects the reference's default.
    pub threshold: u32,
}

/// A line for the log.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LogLine {
    /// The severity.
    pub level: Level,
    /// The part of kronosnet that wrote the line, e.g. `link`.
    pub subsystem: String,
    /// The message.
    pub text: String,
}

/// The result of a receive.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Received {
    /// A frame of this many bytes.
    Frame(usize),
    /// No frame yet, but more packets may be waiting.
    Busy,
    /// No packets are left.
    Nothing,
}

/// All links to all nodes. Errors are system errors, as libknet returns them.
pub trait Links {
    /// Returns a descriptor that is readable when [`Links::receive`] or [`Links::next_line`] has work to do.
    fn fd(&self) -> BorrowedFd<'_>;
    /// Sends a frame to one node, or to all if `to` is `None`. Lost frames are not reported.
    fn send(&mut self, to: Option<NodeId>, frame: &[u8]) -> io::Result<()>;
    /// Reports that a frame had to be sent again. libknet has no use for that.
    fn handle_loss(&mut self) {}
    /// Receives a frame into `buffer` (at least [`FRAME_MAX`] bytes). Also runs the links' timers.
    fn receive(&mut self, buffer: &mut [u8]) -> io::Result<Received>;
    /// Returns the next log line, or `None` if there is none.
    fn next_line(&mut self) -> Option<LogLine>;

    /// Sets whether packets from unknown addresses are dropped.
    fn set_access_lists(&mut self, on: bool) -> io::Result<()>;
    /// Marks the packets of links that are added later with a code point, 1 to 63. `ENOTSUP` with libknet.
    fn set_dscp(&mut self, dscp: u8) -> io::Result<()>;
    /// Sets the time between path MTU discoveries, in seconds.
    fn set_mtu_interval(&mut self, interval: u32) -> io::Result<()>;
    /// Sets a fixed MTU. 0 selects discovery.
    fn set_mtu(&mut self, mtu: u32) -> io::Result<()>;
    /// Loads a configuration as number `index` (1 or 2). Frames that were encrypted with it are accepted from now on.
    /// If cipher and hash are `none`, the configuration is removed.
    fn set_crypto(&mut self, crypto: &Crypto<'_>, index: u8) -> io::Result<()>;
    /// Encrypts and signs outgoing frames with configuration `index`. 0 sends them unencrypted.
    fn use_crypto(&mut self, index: u8) -> io::Result<()>;
    /// Sets whether unencrypted frames are accepted.
    fn allow_clear(&mut self, allow: bool) -> io::Result<()>;
    /// Sets the compression of outgoing frames.
    fn set_compression(&mut self, compression: &Compression<'_>) -> io::Result<()>;
    /// Sets whether frames are sent round broken paths. libknet cannot do that.
    fn set_relay(&mut self, _is_on: bool) -> io::Result<()> {
        Ok(())
    }

    /// Returns whether a node was added.
    fn has_node(&self, node: NodeId) -> bool;
    /// Adds a node. `policy` determines how frames are spread over its links.
    fn add_node(&mut self, node: NodeId, policy: Policy) -> io::Result<()>;
    /// Removes a node that has no links.
    fn remove_node(&mut self, node: NodeId) -> io::Result<()>;
    /// Adds a link to a node, switched off.
    fn add_link(&mut self, node: NodeId, link: u8, protocol: Protocol, ends: Endpoints) -> io::Result<()>;
    /// Sets a link's priority. [`Policy::Passive`] prefers the highest.
    fn set_priority(&mut self, node: NodeId, link: u8, priority: u8) -> io::Result<()>;
    /// Sets how a link is monitored.
    fn set_pings(&mut self, node: NodeId, link: u8, pings: Pings) -> io::Result<()>;
    /// Sets how many pongs in a row make a link count as up.
    fn set_pong_count(&mut self, node: NodeId, link: u8, count: u8) -> io::Result<()>;
    /// Switches a link on or off.
    fn enable_link(&mut self, node: NodeId, link: u8, on: bool) -> io::Result<()>;
    /// Removes a link that is switched off.
    fn remove_link(&mut self, node: NodeId, link: u8) -> io::Result<()>;

    /// Returns every link to another node, sorted by node.
    fn links(&self) -> Vec<(NodeId, u8)>;
    /// Returns a link's state, or `None` if the link does not exist.
    fn link_status(&self, node: NodeId, link: u8) -> Option<LinkStatus>;
    /// Returns whether a node is reachable over any link, or `None` if the node was not added.
    fn is_reachable(&self, node: NodeId) -> Option<bool>;
    /// Returns the faults of the network that the links work round. libknet reports none.
    fn hidden_faults(&self) -> Vec<HiddenFault> {
        Vec::new()
    }
    /// Returns the counters for compression and encryption.
    fn statistics(&self) -> Option<HandleStatistics>;
    /// Returns a link's traffic counters.
    fn link_statistics(&self, node: NodeId, link: u8) -> Option<LinkStatistics>;
}

/// Opens node `local` without links. `protocol` is the protocol of its later links. `fallback` allows smaller socket
/// buffers if privileged ones are refused. `target_offset` is the position of the target node in a frame (a `u32` in
/// memory order, 0 for all).
pub fn open(local: NodeId, protocol: Protocol, target_offset: usize, fallback: bool) -> io::Result<Box<dyn Links>> {
    Ok(match protocol {
        Protocol::Udp => Box::new(udp::UdpLinks::new(local, fallback)?),
        Protocol::Sctp => Box::new(libknet::Handle::new(local, target_offset, fallback)?),
    })
}

/// Returns the names for `totem.crypto_model`. The libraries behind them encrypt alike, so Systole does not distinguish
/// them.
pub fn crypto_models() -> Vec<String> {
    ["nss", "openssl"].map(str::to_owned).to_vec()
}

/// Returns the names for `totem.knet_compression_model`.
pub fn compression_models() -> Vec<String> {
    core_knet::compression::Model::ALL.map(|model| model.name().to_owned()).to_vec()
}

/// Returns a node's id in the 16 bits that knet uses. `InvalidInput` if it does not fit.
fn node_id(node: NodeId) -> io::Result<u16> {
    u16::try_from(node.0).map_err(|_| io::Error::new(io::ErrorKind::InvalidInput, "knet's node ids end at 65535"))
}
