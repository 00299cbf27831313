//! Numbers and signs this node's messages, and keeps them for retransmission.

use crate::config::{Config, Medium, TOTEM_FRAME};
use crate::messaging::event::Packet;
use core_heartbeat_messages::{
    Compression, Error, Keys, Message, NodeName, TextStream, UNPACKED_MAX, Uuid, field, kind,
};
use core_types::Now;
use std::{collections::VecDeque, ops::RangeInclusive, rc::Rc, time::Duration};

/// Number of messages that a sender keeps.
pub(crate) const HISTORY: u64 = 500;
/// Receivers acknowledge at least one in this many messages.
pub(crate) const ACK_INTERVAL: u64 = 10;
/// Maximum size of a UDP datagram, in bytes.
const DATAGRAM_MAX: usize = 65_507;
/// Maximum number of messages that one request gets.
const RETRANSMISSIONS_MAX: usize = 50;

/// Returns whether a message gets a number, and is retransmitted if it is lost.
#[must_use]
pub fn is_sequenced(message: &Message) -> bool {
    !message.kind().starts_with(kind::UNSEQUENCED)
}

/// One run of this node's daemon.
#[derive(Clone, Debug)]
pub struct Identity {
    /// The node's name.
    pub name: NodeName,
    /// The node's UUID.
    pub uuid: Uuid,
    /// A number that is higher than that of all earlier runs.
    pub generation: u64,
}

#[derive(Debug)]
struct Sent {
    number: u64,
    packet: Rc<Packet>,
    /// Requests before this time are taken for copies of the last one.
    repeat_from: Duration,
}

/// The sending side of a node.
#[derive(Debug)]
pub(crate) struct Outbox {
    identity: Identity,
    ttl: usize,
    compression: Compression,
    /// Size in bytes above which messages are compressed.
    plain_max: usize,
    has_serial_line: bool,
    load: String,
    history: VecDeque<Sent>,
    last_news: u64,
}

impl Outbox {
    pub(crate) fn new(config: &Config, identity: Identity) -> Outbox {
        let threshold = if config.traditional_compression { config.compression_threshold } else { DATAGRAM_MAX };
        Outbox {
            identity,
            ttl: usize::from(config.hopfudge)
                + config.nodes.len()
                + config.media.iter().filter_map(Medium::ping_node).count(),
            compression: config.compression,
            plain_max: threshold.min(DATAGRAM_MAX),
            has_serial_line: config.media.iter().any(|medium| matches!(medium, Medium::Serial { .. })),
            load: "n/a".to_owned(),
            history: VecDeque::new(),
            last_news: 0,
        }
    }

    pub(crate) fn set_load(&mut self, load: String) {
        self.load = load;
    }

    /// Returns the number of the last message.
    pub(crate) fn highest(&self) -> u64 {
        self.history.back().map_or(0, |sent| sent.number)
    }

    /// Returns the number of the last message that is no heartbeat.
    pub(crate) fn last_news(&self) -> u64 {
        self.last_news
    }

    /// Returns the number of the last message that is no longer kept.
    pub(crate) fn forgotten(&self) -> u64 {
        self.highest().saturating_sub(HISTORY)
    }

    /// Adds the sender's fields to a message, and returns it with its packet. A message that no medium can carry uses up no
    /// number: peers would request it for ever.
    pub(crate) fn seal(&mut self, message: Message, keys: &Keys, now: Now) -> Result<(Message, Rc<Packet>), Error> {
        let number = is_sequenced(&message).then(|| self.highest() + 1);
        let message = self.stamp(message, number, now);
        let packet = Rc::new(self.encode(&message, keys)?);
        if let Some(number) = number {
            self.history.push_back(Sent { number, packet: packet.clone(), repeat_from: Duration::ZERO });
            if number > HISTORY {
                self.history.pop_front();
            }
            if message.kind() != kind::STATUS {
                self.last_news = number;
            }
        }
        Ok((message, packet))
    }

    fn stamp(&self, message: Message, number: Option<u64>, now: Now) -> Message {
        let message = message
            .without(field::AUTH)
            .with(field::SOURCE, &self.identity.name)
            .with_binary(field::SOURCE_UUID, self.identity.uuid)
            .with_hex(field::GENERATION, self.identity.generation)
            // the reference drops a message with the time 0
            .with_hex(field::TIME, now.time_of_day().as_secs().max(1))
            .with(field::TTL, self.ttl);
        match number {
            Some(number) => message.with_hex(field::SEQUENCE, number).with(field::LOAD, &self.load),
            None => message.without(field::SEQUENCE),
        }
    }

    fn encode(&self, message: &Message, keys: &Keys) -> Result<Packet, Error> {
        let plain = keys.seal(message);
        let packed = (self.plain_max + 1..UNPACKED_MAX).contains(&plain.len()).then(|| self.compression.pack(message));
        let datagram = packed.as_ref().map_or(plain, |packed| keys.seal(packed));
        if datagram.len() > DATAGRAM_MAX {
            return Err(Error::TooLarge);
        }
        // the packed form is in base64, which every line carries
        let as_text = || {
            let text = keys.seal_as_text(packed.as_ref().unwrap_or(message));
            text.filter(|text| TextStream::can_carry(text))
                .or_else(|| keys.seal_as_text(&self.compression.pack(message)))
        };
        // corosync's frames would leave a serial line no time for heartbeats
        let text = (self.has_serial_line && message.kind() != TOTEM_FRAME).then(as_text).flatten();
        Ok(Packet { kind: message.kind().to_owned(), datagram, text })
    }

    /// Returns the packets with these numbers, except those that were repeated within the last `pause`.
    pub(crate) fn repeat(&mut self, numbers: &RangeInclusive<u64>, pause: Duration, now: Duration) -> Vec<Rc<Packet>> {
        let wanted = self.history.iter_mut().filter(|sent| numbers.contains(&sent.number) && sent.repeat_from <= now);
        let mut packets = Vec::new();
        for sent in wanted.take(RETRANSMISSIONS_MAX) {
            sent.repeat_from = now + pause;
            packets.push(sent.packet.clone());
        }
        packets
    }
}
