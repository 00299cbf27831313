//! Reads nodes and media.

use super::directives::{Directive, Directives};
use super::values::{self, Parsed, checked, list, number};
use crate::config::medium::{Medium, Multicast, Unicast};
use crate::config::problem::Problem;
use core_heartbeat_messages::NodeName;
use std::collections::BTreeMap;
use std::net::IpAddr;
use std::str::FromStr;

/// Maximum number of nodes, with ping nodes (`MAXNODE`).
const NODES_MAX: usize = 100;
/// Maximum number of media (`MAXMEDIA`).
const MEDIA_MAX: usize = 64;
/// Maximum length of a node's name in bytes.
pub(crate) const NAME_MAX: usize = 99;
/// The default of `udpport`.
const PORT: u16 = 694;
/// The default of `baud`.
const BAUD: u32 = 19_200;
/// The directives that define media.
const MEDIA: [&str; 9] = ["ucast", "ucast6", "bcast", "mcast", "mcast6", "serial", "ping", "ping6", "ping_group"];

/// Reads the nodes. A repeated name counts once.
pub(super) fn read_nodes(directives: &mut Directives<'_>) -> Result<Vec<NodeName>, Problem> {
    let mut nodes = Vec::new();
    directives.each(&["node"], |directive| {
        for name in list(&directive.arguments) {
            let node = checked(name, node_name)?;
            if !nodes.contains(&node) {
                nodes.push(node);
            }
            if nodes.len() > NODES_MAX {
                return Err(format!("more than {NODES_MAX} nodes"));
            }
        }
        Ok(())
    })?;
    Ok(nodes)
}

/// Reads the media and their lines. As in the reference, all media of a kind use the `udpport` or `baud` above the first of them: a
/// mixed pair would not communicate otherwise.
pub(super) fn read_media(
    directives: &mut Directives<'_>,
    nodes: &[NodeName],
) -> Result<(Vec<Medium>, Vec<usize>), Problem> {
    let ports = directives.history("udpport", values::port)?;
    let speeds = directives.history("baud", values::baud)?;
    directives.set_default("udpport", &PORT.to_string());
    directives.set_default("baud", &BAUD.to_string());
    let mut first_lines = BTreeMap::new();
    let (mut media, mut lines) = (Vec::new(), Vec::new());
    directives.each(&MEDIA, |directive| {
        let first = *first_lines.entry(directive.name.clone()).or_insert(directive.line);
        let port = ports.range(..first).next_back().map_or(PORT, |(_, port)| *port);
        let baud = speeds.range(..first).next_back().map_or(BAUD, |(_, baud)| *baud);
        parse(directive, port, baud)?.into_iter().try_for_each(|medium| add(&mut media, medium, nodes))?;
        lines.resize(media.len(), directive.line);
        Ok(())
    })?;
    Ok((media, lines))
}

/// Adds a medium unless it is a repetition. Fails at a limit, or if a ping node's name is taken.
fn add(media: &mut Vec<Medium>, medium: Medium, nodes: &[NodeName]) -> Result<(), String> {
    if media.contains(&medium) {
        return Ok(());
    }
    if let Some(name) = medium.ping_node() {
        let taken: Vec<_> = nodes.iter().chain(media.iter().filter_map(Medium::ping_node)).collect();
        if taken.contains(&name) {
            return Err(format!("{name} is already a node; ping a host outside the cluster, such as a router"));
        }
        if taken.len() == NODES_MAX {
            return Err(format!("more than {NODES_MAX} nodes and ping nodes"));
        }
    }
    if media.len() == MEDIA_MAX {
        return Err(format!("more than {MEDIA_MAX} media"));
    }
    media.push(medium);
    Ok(())
}

/// Returns the media of a directive.
fn parse(directive: &Directive, port: u16, baud: u32) -> Result<Vec<Medium>, String> {
    let words: Vec<&str> = list(&directive.arguments).collect();
    let each = |medium: &dyn Fn(&str) -> Parsed<Medium>| words.iter().map(|word| checked(word, medium)).collect();
    match directive.name.as_str() {
        "ucast" => Ok(vec![Medium::Ucast(unicast(&words, port)?)]),
        "ucast6" => Ok(vec![Medium::Ucast6(unicast(&words, port)?)]),
        "mcast" => Ok(vec![Medium::Mcast(multicast(&words)?)]),
        "mcast6" => Ok(vec![Medium::Mcast6(multicast(&words)?)]),
        "bcast" => each(&|interface| Ok(Medium::Bcast { interface: interface.into(), port })),
        "serial" => each(&|device| serial(device, baud)),
        "ping" => each(&|host| node_name(host).map(Medium::Ping)),
        "ping6" => each(&|host| node_name(host).map(Medium::Ping6)),
        _ => Ok(vec![ping_group(&words)?]),
    }
}

/// Parses the name of a node or a ping node.
fn node_name(text: &str) -> Parsed<NodeName> {
    if text.len() > NAME_MAX || !text.chars().all(|c| c.is_alphanumeric() || "-_.:%".contains(c)) {
        return Err(format!("a host name or address of at most {NAME_MAX} bytes, without quotes"));
    }
    Ok(NodeName::new(text))
}

/// Parses the device of a serial line.
fn serial(device: &str, baud: u32) -> Parsed<Medium> {
    let medium = device.starts_with('/').then(|| Medium::Serial { device: device.into(), baud });
    medium.ok_or_else(|| "an absolute path, such as /dev/ttyS0".into())
}

/// Parses the arguments of `ucast` and `ucast6`. Like the reference, ignores further words.
fn unicast(words: &[&str], port: u16) -> Result<Unicast, String> {
    let [interface, peer, ..] = *words else { return Err("expected INTERFACE ADDRESS".into()) };
    Ok(Unicast { interface: interface.into(), peer: peer.into(), port })
}

/// Parses the arguments of `mcast` and `mcast6`.
fn multicast<Address: FromStr + Into<IpAddr> + Copy>(words: &[&str]) -> Result<Multicast<Address>, String> {
    let [interface, group, port, ttl, loopback, ..] = *words else {
        return Err("expected INTERFACE GROUP PORT TTL LOOP, such as \"eth0 239.0.0.1 694 1 0\"".into());
    };
    let address = |text: &str| {
        let group = text.parse().ok().filter(|group: &Address| (*group).into().is_multicast());
        group.ok_or_else(|| "a multicast address: IPv4 for mcast, IPv6 for mcast6".to_owned())
    };
    Ok(Multicast {
        interface: interface.into(),
        group: checked(group, address)?,
        port: checked(port, values::port)?,
        ttl: checked(ttl, number(0..=4))?,
        loopback: checked(loopback, number(0..=1))? == 1,
    })
}

/// Parses the arguments of `ping_group`.
fn ping_group(words: &[&str]) -> Result<Medium, String> {
    let [name, _, ..] = words else { return Err("expected NAME HOST...".into()) };
    let hosts = words[1..].iter().map(|host| checked(host, node_name).map(|host| host.to_string()));
    Ok(Medium::PingGroup { name: checked(name, node_name)?, hosts: hosts.collect::<Result<_, _>>()? })
}
