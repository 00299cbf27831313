//! Encodes events as the SNMPv2c traps of COROSYNC-MIB (RFC 3416), and parses the address of their receiver.

use crate::event::{Event, Node, Value};
use std::{net::Ipv6Addr, str::FromStr};

const TRAP_PORT: u16 = 162;
const VERSION_2C: u32 = 1;

// BER tags
const INTEGER: u8 = 0x02;
const OCTET_STRING: u8 = 0x04;
const OBJECT_ID: u8 = 0x06;
const SEQUENCE: u8 = 0x30;
const UNSIGNED: u8 = 0x42;
const TIME_TICKS: u8 = 0x43;
const TRAP: u8 = 0xa7;

/// `sysUpTime.0`, encoded: 1.3.6.1.2.1.1.3.0.
const UPTIME: &[u8] = &[0x2b, 6, 1, 2, 1, 1, 3, 0];
/// `snmpTrapOID.0`: 1.3.6.1.6.3.1.1.4.1.0.
const TRAP_ID: &[u8] = &[0x2b, 6, 1, 6, 3, 1, 1, 4, 1, 0];
/// `corosync`: 1.3.6.1.4.1.35488, and its two branches.
const COROSYNC: &[u8] = &[0x2b, 6, 1, 4, 1, 0x82, 0x95, 0x20];
const NOTICES: u8 = 0;
const OBJECTS: u8 = 1;

/// The receiver of traps.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Manager {
    /// Its name or address.
    pub(crate) host: String,
    /// Its UDP port.
    pub(crate) port: u16,
    /// Whether to use the IPv6 address of a name that has both kinds.
    pub(crate) prefers_ipv6: bool,
}

impl FromStr for Manager {
    type Err = &'static str;

    /// Parses the UDP addresses of snmpcmd(1).
    fn from_str(text: &str) -> Result<Manager, Self::Err> {
        const USAGE: &str = "write [udp:|udp6:]HOST[:PORT]; other transports are not supported";

        let text = text.to_ascii_lowercase();
        let (rest, prefers_ipv6) = match text.split_once(':') {
            Some(("udp", rest)) => (rest, false),
            Some(("udp6" | "udpv6" | "udpipv6", rest)) => (rest, true),
            _ => (text.as_str(), false),
        };

        let is_ipv6 = |host: &str| host.trim_matches(['[', ']']).parse::<Ipv6Addr>().is_ok();
        let (host, port) = match rest.rsplit_once(':') {
            Some((host, port)) if !is_ipv6(rest) => (host, port.parse().map_err(|_| USAGE)?),
            _ => (rest, TRAP_PORT),
        };
        if host.is_empty() || host.contains(':') && !is_ipv6(host) {
            return Err(USAGE);
        }

        Ok(Manager { host: host.trim_matches(['[', ']']).to_owned(), port, prefers_ipv6 })
    }
}

/// What a trap has beside its event.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Envelope<'a> {
    /// The community string.
    pub(crate) community: &'a str,
    /// The request id.
    pub(crate) request: u16,
    /// Seconds since 1970, which upstream sends in place of the uptime.
    pub(crate) time: u32,
}

impl Envelope<'_> {
    /// Returns the datagram for an event, or `None` for a client's, which upstream does not send either.
    #[must_use]
    pub(crate) fn encode(&self, event: &Event, local: &Node) -> Option<Vec<u8>> {
        let notice = match event {
            Event::Member { .. } => 1,
            Event::Quorum(_) => 2,
            Event::Client { .. } => return None,
            Event::Link { .. } => 4,
        };

        let variable = |id: &[u8], value: Vec<u8>| element(SEQUENCE, &[element(OBJECT_ID, id), value].concat());
        let mut variables = variable(UPTIME, number(TIME_TICKS, self.time));
        variables.extend(variable(TRAP_ID, element(OBJECT_ID, &[COROSYNC, &[NOTICES, notice]].concat())));
        for (object, value) in event.fields(local) {
            let value = match value {
                Value::Text(text) => element(OCTET_STRING, text.as_bytes()),
                Value::Id(id) => number(UNSIGNED, id),
                Value::Link(link) => number(INTEGER, link.into()),
            };
            variables.extend(variable(&[COROSYNC, &[OBJECTS, object]].concat(), value));
        }

        // The zeros are the error status and the error index.
        let header = [self.request.into(), 0, 0].map(|value| number(INTEGER, value)).concat();
        let trap = element(TRAP, &[header, element(SEQUENCE, &variables)].concat());
        let community = element(OCTET_STRING, self.community.as_bytes());
        Some(element(SEQUENCE, &[number(INTEGER, VERSION_2C), community, trap].concat()))
    }
}

/// Encodes a tag, the content's length and the content.
fn element(tag: u8, content: &[u8]) -> Vec<u8> {
    let length = content.len().to_be_bytes();
    let length = &length[content.len().max(1).leading_zeros() as usize / 8..];

    let mut bytes = vec![tag];
    if content.len() >= 0x80 {
        bytes.push(0x80 | length.len() as u8);
    }
    bytes.extend(length);
    bytes.extend(content);
    bytes
}

/// Encodes a number in the fewest bytes that leave its sign bit clear.
fn number(tag: u8, value: u32) -> Vec<u8> {
    let value = u64::from(value);
    element(tag, &value.to_be_bytes()[(value.leading_zeros() as usize - 1) / 8..])
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_and_lengths_grow_at_their_boundaries() {
        assert_eq!(number(INTEGER, 0), [2, 1, 0]);
        assert_eq!(number(INTEGER, 127), [2, 1, 127]);
        assert_eq!(number(INTEGER, 128), [2, 2, 0, 128]);
        assert_eq!(number(UNSIGNED, u32::MAX), [0x42, 5, 0, 255, 255, 255, 255]);

        assert_eq!(element(OCTET_STRING, &[]), [4, 0]);
        assert_eq!(element(OCTET_STRING, &[9; 127])[..3], [4, 127, 9]);
        assert_eq!(element(OCTET_STRING, &[9; 128])[..4], [4, 0x81, 128, 9]);
        assert_eq!(element(OCTET_STRING, &[9; 256])[..5], [4, 0x82, 1, 0, 9]);
    }

    #[test]
    fn a_manager_is_a_udp_address() {
        for (text, host, port, prefers_ipv6) in [
            ("monitor", "monitor", 162, false),
            ("UDP:192.0.2.1:1162", "192.0.2.1", 1162, false),
            ("2001:db8::1", "2001:db8::1", 162, false),
            ("udp6:[::1]", "::1", 162, true),
            ("udp6:[::1]:1162", "::1", 1162, true),
        ] {
            assert_eq!(text.parse(), Ok(Manager { host: host.to_owned(), port, prefers_ipv6 }));
        }
        for text in ["", "udp:", "monitor:70000", "tcp:monitor", "tcp:monitor:162"] {
            assert!(text.parse::<Manager>().is_err(), "{text}");
        }
    }
}
