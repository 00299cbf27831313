//! Encodes events as the SNMPv2c traps of COROSYNC-MIB (RFC 3416), and parses the address of their receiver.

use crate::event::{Event, Field, Node, Value};
use std::{net::Ipv6Addr, str::FromStr};
use yasna::{DERWriter, DERWriterSeq, Tag, TagClass, models::ObjectIdentifier};

const TRAP_PORT: u16 = 162;
const VERSION_2C: u32 = 1;

// The tags of SNMP's own types.
const UNSIGNED: Tag = Tag { tag_class: TagClass::Application, tag_number: 2 };
const TIME_TICKS: Tag = Tag { tag_class: TagClass::Application, tag_number: 3 };
const TRAP: Tag = Tag { tag_class: TagClass::ContextSpecific, tag_number: 7 };

/// `sysUpTime.0`.
const UPTIME: &[u64] = &[1, 3, 6, 1, 2, 1, 1, 3, 0];
/// `snmpTrapOID.0`.
const TRAP_ID: &[u64] = &[1, 3, 6, 1, 6, 3, 1, 1, 4, 1, 0];
/// `corosync`, and its two branches.
const COROSYNC: &[u64] = &[1, 3, 6, 1, 4, 1, 35488];
const NOTICES: u64 = 0;
const OBJECTS: u64 = 1;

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

        let write_trap = |trap: &mut DERWriterSeq<'_>| {
            // The zeros are the error status and the error index.
            for number in [self.request, 0, 0] {
                trap.next().write_u16(number);
            }
            trap.next().write_sequence(|list| self.write_variables(list, notice, event.fields(local)));
        };
        let write_message = |message: &mut DERWriterSeq<'_>| {
            message.next().write_u32(VERSION_2C);
            message.next().write_bytes(self.community.as_bytes());
            message.next().write_tagged_implicit(TRAP, |trap| trap.write_sequence(write_trap));
        };
        Some(yasna::construct_der(|writer| writer.write_sequence(write_message)))
    }

    /// Writes the two variables that begin every trap, and then the event's fields.
    fn write_variables(&self, list: &mut DERWriterSeq<'_>, notice: u64, fields: Vec<Field<'_>>) {
        write_variable(list, UPTIME, |value| write_number(value, TIME_TICKS, self.time));

        let notice = ObjectIdentifier::new([COROSYNC, &[NOTICES, notice]].concat());
        write_variable(list, TRAP_ID, |value| value.write_oid(&notice));

        for (object, field) in fields {
            write_variable(list, &[COROSYNC, &[OBJECTS, object.into()]].concat(), |value| match field {
                Value::Text(text) => value.write_bytes(text.as_bytes()),
                Value::Id(id) => write_number(value, UNSIGNED, id),
                Value::Link(link) => value.write_u8(link),
            });
        }
    }
}

/// Adds an object's id and its value to a list of variables.
fn write_variable(list: &mut DERWriterSeq<'_>, id: &[u64], write_value: impl FnOnce(DERWriter<'_>)) {
    list.next().write_sequence(|variable| {
        variable.next().write_oid(&ObjectIdentifier::from_slice(id));
        write_value(variable.next());
    });
}

/// Writes a number of one of SNMP's own types.
fn write_number(writer: DERWriter<'_>, tag: Tag, number: u32) {
    writer.write_tagged_implicit(tag, |writer| writer.write_u32(number));
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_trap_has_the_shortest_numbers_and_lengths() {
        let envelope = Envelope { community: "public", request: 128, time: u32::MAX };
        let event = Event::Link { peer: 1 << 31, link: 0, is_up: false };
        let trap = envelope.encode(&event, &Node { name: "n1".to_owned(), id: 1 }).unwrap();

        // The header, and then one variable on each line.
        let expected = "3081ad02010104067075626c6963a7819f02020080020100020100308192\
            301106082b06010201010300430500ffffffff\
            3018060a2b060106030101040100060a2b060104018295200004\
            3010060a2b06010401829520010104026e31\
            300f060a2b060104018295200105420101\
            3013060a2b06010401829520010242050080000000\
            300f060a2b06010401829520013c020100\
            301a060a2b06010401829520013d040c646973636f6e6e6563746564";
        assert_eq!(trap.iter().map(|byte| format!("{byte:02x}")).collect::<String>(), expected);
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
