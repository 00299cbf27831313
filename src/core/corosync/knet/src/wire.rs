//! The wire format of kronosnet 1.25 (`onwire.h`): a common header, followed by fields that depend on the type.
//!
//! Sequence numbers and the sender are in network byte order. Replies to pings and probes repeat their contents unchanged,
//! so that only the sender interprets them.
//!
//! Reports and relayed data are Systole's own. They are sent only to nodes whose pings have a marker; see `relay.rs`.

use core_types::Nanos;

/// The protocol's only version.
const VERSION: u8 = 1;
const DATA: u8 = 0;
const PING: u8 = 0x81;
const PONG: u8 = 0x82;
const PROBE: u8 = 0x83;
const PROBE_REPLY: u8 = 0x84;
const REPORT: u8 = 0x90;
const RELAYED: u8 = 0x91;
/// The second half of a ping's time if its sender takes part in the relay. The last byte is the relay's version. libknet has
/// nanoseconds or zeros there.
const RELAY_MARKER: [u8; 8] = [0xd3, 0xf9, 0xf3, 0xf4, 0xef, 0xec, 0xe5, 1];

/// Length of the common header: version, type, sender and padding.
const COMMON: usize = 6;
/// Length of a data packet's header.
pub const DATA_HEADER: usize = COMMON + 8;
/// Length of a relayed data packet's header.
pub const RELAYED_HEADER: usize = DATA_HEADER + 8;
const _: () = assert!(RELAYED_HEADER <= HEADER_MAX, "a fragment must also fit a packet when it is relayed");
/// Length of the longest header. The reference subtracts it from a path's MTU for all packets.
pub const HEADER_MAX: usize = PING_SIZE;
/// Length of a ping or pong.
pub const PING_SIZE: usize = COMMON + 20;
/// Length of one node in a report.
pub const REACH_SIZE: usize = 4;
/// Length of a probe's header. The rest of a probe is padding.
pub const PROBE_HEADER: usize = COMMON + 3;

/// The header of a packet that contains a frame or a fragment.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Data {
    /// The frame's sequence number, never 0.
    pub seq: u16,
    /// The number of the compression model, or 0 if the frame is not compressed.
    pub compression: u8,
    /// Whether the frame is for all nodes.
    pub everyone: bool,
    /// The number of fragments.
    pub count: u8,
    /// The fragment's number, starting at 1, or 0 if it is the only one.
    pub index: u8,
}

/// A ping or a pong.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Ping {
    /// The link's number, at both ends.
    pub link: u8,
    /// The time of the ping by its sender's clock.
    pub time: [u8; 16],
    /// The number of the ping sender's last frame.
    pub seq: u16,
    /// Whether the ping is a regular one. Other pings only announce `seq` after many frames.
    pub timed: bool,
}

impl Ping {
    /// Returns the time that [`ping_time`] has written.
    pub fn sent(&self) -> Nanos {
        self.time.first_chunk().map_or(0, |&time| Nanos::from_ne_bytes(time))
    }

    /// Returns whether the ping's sender takes part in the relay. This says nothing about a pong's sender, which only repeats it.
    pub fn has_relay_marker(&self) -> bool {
        self.time.ends_with(&RELAY_MARKER)
    }

    /// Returns whether a ping has the marker with any version. Version 0 stands for a node that takes no part in the relay.
    pub fn is_from_systole(&self) -> bool {
        self.time[8..15] == RELAY_MARKER[..7]
    }
}

/// The two ends of a relayed packet.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Ends {
    /// The node that has sent the frame.
    pub origin: u16,
    /// The node that is to receive it.
    pub destination: u16,
    /// The random number of this run of the origin's daemon.
    pub run: u32,
}

/// A node that a report's sender reaches directly.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Reach {
    /// The node's id.
    pub node: u16,
    /// Maximum frame data in a packet on that path, in bytes.
    pub payload: u16,
}

/// The nodes to which its sender can relay, among those in a range of ids.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Report {
    /// The random number of this run of the sender's daemon.
    pub run: u32,
    /// The ids that the report covers.
    pub ids: std::ops::RangeInclusive<u16>,
    /// The nodes, by ascending id.
    pub reached: Vec<Reach>,
}

/// A packet that tests whether a path supports its length, or the reply.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Probe {
    /// The link's number, at both ends.
    pub link: u8,
    /// The tested length with the IP header, in bytes.
    pub size: u16,
}

/// A parsed packet.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Packet<'a> {
    /// A frame or a fragment.
    Data(Data, &'a [u8]),
    /// A request for a pong.
    Ping(Ping),
    /// The reply to a ping.
    Pong(Ping),
    /// A request for a reply, if the probe arrives.
    Probe(Probe),
    /// The reply to a probe.
    ProbeReply(Probe),
    /// The nodes to which the sender can relay.
    Report(Report),
    /// A frame or a fragment on its way to a relay, or from it. Without any bytes, it only announces its sequence number.
    Relayed(Ends, Data, &'a [u8]),
}

/// Returns the common header.
fn common_header(kind: u8, sender: u16) -> [u8; COMMON] {
    let [node_high, node_low] = sender.to_be_bytes();
    [VERSION, kind, node_high, node_low, 0, 0]
}

/// Returns a data packet's own fields.
fn data_fields(data: Data) -> [u8; DATA_HEADER - COMMON] {
    let [seq_high, seq_low] = data.seq.to_be_bytes();
    [seq_high, seq_low, data.compression, 0, data.everyone.into(), data.count, data.index, 0]
}

/// Returns a data packet's header.
pub fn data_header(sender: u16, data: Data) -> [u8; DATA_HEADER] {
    concat_header(&common_header(DATA, sender), &data_fields(data))
}

/// Returns a relayed data packet's header.
pub fn relayed_header(sender: u16, ends: Ends, data: Data) -> [u8; RELAYED_HEADER] {
    let mut own = [0; RELAYED_HEADER - COMMON];
    own[..2].copy_from_slice(&ends.origin.to_be_bytes());
    own[2..4].copy_from_slice(&ends.destination.to_be_bytes());
    own[4..8].copy_from_slice(&ends.run.to_be_bytes());
    own[8..].copy_from_slice(&data_fields(data));
    concat_header(&common_header(RELAYED, sender), &own)
}

/// Returns a report.
pub fn report(sender: u16, report: &Report) -> Vec<u8> {
    let reached = report.reached.iter().flat_map(|reach| [reach.node, reach.payload]);
    let numbers = [*report.ids.start(), *report.ids.end()].into_iter().chain(reached);
    let head = common_header(REPORT, sender).into_iter().chain(report.run.to_be_bytes());
    head.chain(numbers.flat_map(u16::to_be_bytes)).collect()
}

/// Returns the time of a ping that is sent now. It has the marker if `is_relaying` is set.
pub fn ping_time(now: Nanos, is_relaying: bool) -> [u8; 16] {
    let mut time = [0; 16];
    time[..8].copy_from_slice(&now.to_ne_bytes());
    time[8..].copy_from_slice(&RELAY_MARKER);
    if !is_relaying {
        time[15] = 0;
    }
    time
}

/// Returns a ping, or a pong if `echo` is true.
pub fn ping(sender: u16, ping: Ping, echo: bool) -> [u8; PING_SIZE] {
    let common = common_header(if echo { PONG } else { PING }, sender);
    let mut own = [0; PING_SIZE - COMMON];
    own[0] = ping.link;
    own[1..17].copy_from_slice(&ping.time);
    own[17..19].copy_from_slice(&ping.seq.to_be_bytes());
    own[19] = ping.timed.into();
    concat_header(&common, &own)
}

/// Returns a probe's header, or a reply.
pub fn probe(sender: u16, probe: Probe, reply: bool) -> [u8; PROBE_HEADER] {
    let [first, second] = probe.size.to_ne_bytes();
    concat_header(&common_header(if reply { PROBE_REPLY } else { PROBE }, sender), &[probe.link, first, second])
}

/// Returns the common header followed by the type's `own` fields. Panics unless they have `N` bytes together.
fn concat_header<const N: usize>(common: &[u8; COMMON], own: &[u8]) -> [u8; N] {
    let mut packet = [0; N];
    packet[..COMMON].copy_from_slice(common);
    packet[COMMON..].copy_from_slice(own);
    packet
}

/// Parses a packet. Returns the sender's node id and the contents, or `None` if the packet is invalid.
pub fn read(packet: &[u8]) -> Option<(u16, Packet<'_>)> {
    let (&[version, kind, node_high, node_low, _, _], own) = packet.split_first_chunk::<COMMON>()?;
    if version != VERSION {
        return None;
    }
    let packet = match kind {
        DATA => read_data(own).map(|(data, body)| Packet::Data(data, body))?,
        PING => Packet::Ping(read_ping(own)?),
        PONG => Packet::Pong(read_ping(own)?),
        PROBE => Packet::Probe(read_probe(own)?),
        PROBE_REPLY => Packet::ProbeReply(read_probe(own)?),
        REPORT => Packet::Report(read_report(own)?),
        RELAYED => read_relayed(own)?,
        _ => return None,
    };
    Some((u16::from_be_bytes([node_high, node_low]), packet))
}

/// Parses a data packet's own fields. Returns them and the bytes that follow, or `None` if they are too short.
fn read_data(own: &[u8]) -> Option<(Data, &[u8])> {
    let (&[seq_high, seq_low, compression, _, everyone, count, index, _], body) = own.split_first_chunk::<8>()?;
    let seq = u16::from_be_bytes([seq_high, seq_low]);
    Some((Data { seq, compression, everyone: everyone != 0, count, index }, body))
}

/// Parses a number of 16 bits. Returns it and the bytes that follow.
fn read_u16(bytes: &[u8]) -> Option<(u16, &[u8])> {
    bytes.split_first_chunk().map(|(&number, rest)| (u16::from_be_bytes(number), rest))
}

/// Parses relayed data after the common header. Returns `None` if it is too short.
fn read_relayed(own: &[u8]) -> Option<Packet<'_>> {
    let (origin, own) = read_u16(own)?;
    let (destination, own) = read_u16(own)?;
    let (&run, own) = own.split_first_chunk()?;
    let (data, body) = read_data(own)?;
    Some(Packet::Relayed(Ends { origin, destination, run: u32::from_be_bytes(run) }, data, body))
}

/// Parses a report after the common header. Returns `None` if it is cut, or unless its nodes ascend within its range.
fn read_report(own: &[u8]) -> Option<Report> {
    let (&run, own) = own.split_first_chunk()?;
    let (first, own) = read_u16(own)?;
    let (last, own) = read_u16(own)?;
    let read_reach = |entry| {
        let (node, rest) = read_u16(entry).filter(|(node, _)| (first..=last).contains(node))?;
        Some(Reach { node, payload: read_u16(rest)?.0 })
    };
    let reached: Vec<Reach> = own.chunks(REACH_SIZE).map(read_reach).collect::<Option<_>>()?;
    let is_valid = first <= last && reached.is_sorted_by(|one, next| one.node < next.node);
    is_valid.then_some(Report { run: u32::from_be_bytes(run), ids: first..=last, reached })
}

/// Parses the fields of a ping or pong after the common header. Returns `None` if they are too short.
fn read_ping(own: &[u8]) -> Option<Ping> {
    let (&link, own) = own.split_first()?;
    let (&time, own) = own.split_first_chunk::<16>()?;
    let &[seq_high, seq_low, timed] = own.first_chunk::<3>()?;
    Some(Ping { link, time, seq: u16::from_be_bytes([seq_high, seq_low]), timed: timed != 0 })
}

/// Parses the fields of a probe or its reply after the common header. Returns `None` if they are too short.
fn read_probe(own: &[u8]) -> Option<Probe> {
    let &[link, first, second] = own.first_chunk::<3>()?;
    Some(Probe { link, size: u16::from_ne_bytes([first, second]) })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn encoded_packets_are_parsed_and_cut_ones_refused() {
        let data = Data { seq: 0x102, compression: 2, everyone: true, count: 3, index: 1 };
        let sent = data_header(7, data);
        assert_eq!(sent, [1, 0, 0, 7, 0, 0, 1, 2, 2, 0, 1, 3, 1, 0]);
        assert_eq!(read(&[&sent[..], b"body"].concat()), Some((7, Packet::Data(data, b"body"))));
        let pinged = Ping { link: 1, time: [9; 16], seq: 0x304, timed: true };
        let probed = Probe { link: 2, size: 1500 };
        let ends = Ends { origin: 3, destination: 0x405, run: 0x0607_0809 };
        for (packet, is) in [
            (&ping(7, pinged, false)[..], Packet::Ping(pinged)),
            (&ping(7, pinged, true)[..], Packet::Pong(pinged)),
            (&probe(7, probed, false)[..], Packet::Probe(probed)),
            (&probe(7, probed, true)[..], Packet::ProbeReply(probed)),
            (&relayed_header(7, ends, data)[..], Packet::Relayed(ends, data, b"")),
        ] {
            assert_eq!(read(packet), Some((7, is)));
            assert!((0..packet.len()).all(|length| read(&packet[..length]).is_none()));
        }
        assert_eq!(read(&[2, 0, 0, 7, 0, 0, 1, 2, 2, 0, 1, 3, 1, 0]), None);
    }

    #[test]
    fn a_report_is_refused_unless_its_nodes_ascend_within_its_range() {
        for (nodes, is_valid) in [([5, 9], true), ([9, 5], false), ([5, 5], false), ([4, 9], false), ([5, 10], false)] {
            let sent = Report { run: 1, ids: 5..=9, reached: nodes.map(|node| Reach { node, payload: 1446 }).to_vec() };
            let packet = report(7, &sent);
            assert_eq!(read(&packet), is_valid.then_some((7, Packet::Report(sent))), "{nodes:?}");
            assert_eq!(read(&packet[..packet.len() - 1]), None);
        }
    }
}
