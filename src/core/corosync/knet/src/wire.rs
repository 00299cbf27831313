//! The wire format of kronosnet 1.25 (`onwire.h`): a common header, followed by fields that depend on the type.
//!
//! Sequence numbers and the sender are in network byte order. Replies to pings and probes repeat their contents unchanged,
//! so that only the sender interprets them.

/// The protocol's only version.
const VERSION: u8 = 1;
const DATA: u8 = 0;
const PING: u8 = 0x81;
const PONG: u8 = 0x82;
const PROBE: u8 = 0x83;
const PROBE_REPLY: u8 = 0x84;

/// Length of the common header: version, type, sender and padding.
const COMMON: usize = 6;
/// Length of a data packet's header.
pub const DATA_HEADER: usize = COMMON + 8;
/// Length of the longest header. The reference subtracts it from a path's MTU for all packets.
pub const HEADER_MAX: usize = PING_SIZE;
/// Length of a ping or pong.
pub const PING_SIZE: usize = COMMON + 20;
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

/// A packet that tests whether a path supports its length, or the reply.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Probe {
    /// The link's number, at both ends.
    pub link: u8,
    /// The tested length with the IP header, in bytes.
    pub size: u16,
}

/// A parsed packet.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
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
}

/// Returns a data packet's header.
pub fn data_header(sender: u16, data: Data) -> [u8; DATA_HEADER] {
    let [[node_high, node_low], [seq_high, seq_low]] = [sender.to_be_bytes(), data.seq.to_be_bytes()];
    let Data { compression, everyone, count, index, .. } = data;
    let common = [VERSION, DATA, node_high, node_low, 0, 0];
    let own = [seq_high, seq_low, compression, 0, everyone.into(), count, index, 0];
    concat_header(&common, &own)
}

/// Returns a ping, or a pong if `echo` is true.
pub fn ping(sender: u16, ping: Ping, echo: bool) -> [u8; PING_SIZE] {
    let [node_high, node_low] = sender.to_be_bytes();
    let common = [VERSION, if echo { PONG } else { PING }, node_high, node_low, 0, 0];
    let mut own = [0; PING_SIZE - COMMON];
    own[0] = ping.link;
    own[1..17].copy_from_slice(&ping.time);
    own[17..19].copy_from_slice(&ping.seq.to_be_bytes());
    own[19] = ping.timed.into();
    concat_header(&common, &own)
}

/// Returns a probe's header, or a reply.
pub fn probe(sender: u16, probe: Probe, reply: bool) -> [u8; PROBE_HEADER] {
    let [[node_high, node_low], [first, second]] = [sender.to_be_bytes(), probe.size.to_ne_bytes()];
    let kind = if reply { PROBE_REPLY } else { PROBE };
    [VERSION, kind, node_high, node_low, 0, 0, probe.link, first, second]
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
        DATA => {
            let (&[seq_high, seq_low, compression, _, everyone, count, index, _], body) =
                own.split_first_chunk::<8>()?;
            let (seq, everyone) = (u16::from_be_bytes([seq_high, seq_low]), everyone != 0);
            Packet::Data(Data { seq, compression, everyone, count, index }, body)
        }
        PING => Packet::Ping(read_ping(own)?),
        PONG => Packet::Pong(read_ping(own)?),
        PROBE => Packet::Probe(read_probe(own)?),
        PROBE_REPLY => Packet::ProbeReply(read_probe(own)?),
        _ => return None,
    };
    Some((u16::from_be_bytes([node_high, node_low]), packet))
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
        for (packet, is) in [
            (&ping(7, pinged, false)[..], Packet::Ping(pinged)),
            (&ping(7, pinged, true)[..], Packet::Pong(pinged)),
            (&probe(7, probed, false)[..], Packet::Probe(probed)),
            (&probe(7, probed, true)[..], Packet::ProbeReply(probed)),
        ] {
            assert_eq!(read(packet), Some((7, is)));
            assert!((0..packet.len()).all(|length| read(&packet[..length]).is_none()));
        }
        assert_eq!(read(&[2, 0, 0, 7, 0, 0, 1, 2, 2, 0, 1, 3, 1, 0]), None);
    }
}
