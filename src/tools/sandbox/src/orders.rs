//! The orders with which a user breaks and repairs the nodes of a sandbox or a playground.

use crate::{
    Result,
    links::Path,
    nodes::{Nodes, TIMEOUT},
    status,
};
use core_types::MILLIS;
use std::time::{Duration, SystemTime};
use virtual_hosts::network_conditions::{NetworkConditions, PathConditions};

/// A line for each order.
pub const HELP: &str = "\
status [--json]               show the cluster, as a running node sees it
nodes                         list the nodes with their addresses and power
logs [NODE...]                print the logs in the order of time, with the faults among them
run NODE COMMAND              run one command; `client` is a host outside the cluster
off NODE, on NODE             cut a node's power, or boot it; a fenced node stays off
stop NODE                     shut a node down cleanly
pause NODE [PROGRAM]          freeze a node's processes, or one daemon such as corosync or controld
resume NODE                   let them run again
cut NODE [PEER...]            drop all packets between a node and these peers, or all hosts
degrade NODE [PEER] PERCENT   drop this share of them
delay [NODE [PEER]] MS        delay them, or every packet
  --one-way, --link NUMBER    before NODE: only the packets that it sends, or only those on one link
heal                          remove all network faults
wait [SECONDS]                wait until the cluster has noticed all of this, and is idle
wait RESOURCE ROLE [NODE]     wait until it is started, promoted, unpromoted or stopped";

/// Maximum delay of packets in milliseconds.
const DELAY_MAX: u32 = 10_000;
/// Maximum timeout of `wait` in seconds.
const WAIT_MAX: u32 = 86_400;

/// Carries out an order other than `run`. Returns what to tell the user.
pub fn execute(nodes: &Nodes, words: &[&str]) -> Result<String> {
    match *words {
        ["status"] => nodes.status(),
        ["status", "--json"] => status::read_as_json(nodes),
        ["nodes"] => Ok(nodes.describe()),
        ["logs"] => Ok(nodes.logs(&Vec::from_iter(0..=nodes.client()))),
        ["logs", ref hosts @ ..] => Ok(nodes.logs(&find_hosts(nodes, hosts)?)),
        ["wait"] => await_idle(nodes, TIMEOUT),
        ["wait", time] => await_idle(nodes, parse_timeout(time)?),
        ["wait", resource, role, ref rest @ ..] => await_role(nodes, resource, role, rest),
        ["help"] => Ok(HELP.to_owned()),
        _ => record(nodes, words, || change(nodes, words)),
    }
}

/// Carries out an order that changes the nodes, and notes it in their journal unless it fails.
pub(crate) fn record(nodes: &Nodes, words: &[&str], order: impl FnOnce() -> Result<String>) -> Result<String> {
    let begin = SystemTime::now();
    order().inspect(|_| nodes.journal().note(begin, &words.join(" ")))
}

fn change(nodes: &Nodes, words: &[&str]) -> Result<String> {
    match *words {
        ["on", node] => nodes.power_on(nodes.find_node(node)?).map(|()| format!("{node} is booting")),
        ["off", node] => {
            nodes.power_off(nodes.find_node(node)?);
            Ok(format!("{node} is off"))
        }
        ["stop", node] => nodes.shut_down(nodes.find_node(node)?).map(|()| format!("{node} has shut down")),
        ["pause", node] => nodes.pause(nodes.find_node(node)?, None).map(|()| format!("{node} is paused")),
        ["pause", node, program] => {
            nodes.pause(nodes.find_node(node)?, Some(program)).map(|()| format!("{program} on {node} is paused"))
        }
        ["resume", node] => nodes.resume(nodes.find_node(node)?).map(|()| format!("{node} runs")),
        ["cut", ref paths @ ..] if !paths.is_empty() => {
            change_paths(nodes, paths, |old| PathConditions { delay: old.delay, ..PathConditions::CUT })?;
            Ok("the link is cut".to_owned())
        }
        ["degrade", ref paths @ .., percent] if !paths.is_empty() => {
            let percent = parse_number(percent, "%", 100)?;
            change_paths(nodes, paths, |old| PathConditions {
                loss: percent * 10,
                delay: old.delay,
                ..PathConditions::OPEN
            })?;
            Ok(format!("the link drops {percent}% of its packets"))
        }
        ["delay", ref paths @ .., time] => delay(nodes, paths, parse_number(time, "ms", DELAY_MAX)?),
        ["heal"] => {
            nodes.heal();
            Ok("the network has no faults".to_owned())
        }
        _ => Err(format!("unknown or incomplete command `{}`; `help` lists them", words.join(" "))),
    }
}

fn delay(nodes: &Nodes, paths: &[&str], milliseconds: u32) -> Result<String> {
    let delay = u64::from(milliseconds) * MILLIS;
    if !paths.is_empty() {
        change_paths(nodes, paths, |old| PathConditions { delay, ..old })?;
        return Ok(format!("a packet on the link takes {milliseconds} ms"));
    }

    let lan = nodes.lan();
    (0..lan.networks())
        .for_each(|link| lan.set_conditions(link, NetworkConditions { delay, ..NetworkConditions::default() }));
    Ok(format!("every packet takes {milliseconds} ms"))
}

/// Changes the paths that `words` name: options, a host, and its peers or else all other hosts.
fn change_paths(nodes: &Nodes, mut words: &[&str], change: impl Fn(PathConditions) -> PathConditions) -> Result<()> {
    let count = nodes.links().count();
    let mut links: Vec<usize> = (0..count).collect();
    let mut is_one_way = false;
    loop {
        words = match words {
            ["--one-way", rest @ ..] => {
                is_one_way = true;
                rest
            }
            ["--link", number, rest @ ..] => {
                links = vec![parse_number(number, "", count as u32 - 1)? as usize];
                rest
            }
            _ => break,
        };
    }

    let hosts = find_hosts(nodes, words)?;
    let (&host, peers) = hosts.split_first().ok_or("name a node after the options")?;
    if peers.contains(&host) {
        return Err(format!("{} has no link to itself; name another peer", words[0]));
    }
    let is_peer = |other: &usize| *other != host && (peers.is_empty() || peers.contains(other));

    let mut table = nodes.links();
    let lan = nodes.lan();
    for link in links {
        for peer in (0..=nodes.client()).filter(is_peer) {
            table.change(&lan, Path { link, from: host, to: peer }, &change);
            if !is_one_way {
                table.change(&lan, Path { link, from: peer, to: host }, &change);
            }
        }
    }
    Ok(())
}

fn find_hosts(nodes: &Nodes, names: &[&str]) -> Result<Vec<usize>> {
    names.iter().map(|name| nodes.find_host(name)).collect()
}

fn await_idle(nodes: &Nodes, timeout: Duration) -> Result<String> {
    nodes.await_idle(timeout).map(|()| "the cluster is idle".to_owned())
}

/// Waits for a role. `words` may have a node, and then a timeout.
fn await_role(nodes: &Nodes, resource: &str, role: &str, words: &[&str]) -> Result<String> {
    let (node, timeout) = match *words {
        [] => (None, TIMEOUT),
        [time] if time.starts_with(|first: char| first.is_ascii_digit()) => (None, parse_timeout(time)?),
        [node] => (Some(nodes.find_node(node)?), TIMEOUT),
        [node, time] => (Some(nodes.find_node(node)?), parse_timeout(time)?),
        _ => return Err("expected: wait RESOURCE ROLE [NODE] [SECONDS]".to_owned()),
    };
    status::await_role(nodes, resource, role.parse()?, node, timeout)
}

fn parse_timeout(text: &str) -> Result<Duration> {
    parse_number(text, "s", WAIT_MAX).map(|seconds| Duration::from_secs(seconds.into()))
}

/// Parses a number that may be followed by its unit.
fn parse_number(text: &str, unit: &str, max: u32) -> Result<u32> {
    let number = text.strip_suffix(unit).unwrap_or(text).parse().ok();
    number.filter(|number| *number <= max).ok_or_else(|| format!("`{text}` is not a whole number from 0 to {max}"))
}
