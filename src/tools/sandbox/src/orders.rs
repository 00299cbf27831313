//! The orders with which a user breaks and repairs the nodes of a sandbox or a playground.

use crate::{
    Result,
    nodes::{Nodes, TIMEOUT},
};
use core_types::MILLIS;
use std::time::Duration;
use virtual_hosts::network_conditions::{NetworkConditions, PathConditions};

/// A line for each order.
pub const HELP: &str = "\
status                        show the cluster, as the first running node sees it
nodes                         list the nodes with their addresses and power
run NODE COMMAND              run one command; `client` is a host outside the cluster
off NODE, on NODE             cut a node's power, or boot it; a fenced node stays off
stop NODE                     shut a node down cleanly
cut NODE [PEER...]            drop all packets between a node and these peers, or all hosts
degrade NODE [PEER] PERCENT   drop this share of them
delay MILLISECONDS            delay every packet
heal                          remove all network faults
wait [SECONDS]                wait until the cluster has noticed all of this, and is idle";

/// Maximum delay of packets in milliseconds.
const DELAY_MAX: u32 = 10_000;
/// Maximum timeout of `wait` in seconds.
const WAIT_MAX: u32 = 86_400;

/// Carries out an order other than `run`. Returns what to tell the user.
pub fn execute(nodes: &Nodes, words: &[&str]) -> Result<String> {
    match *words {
        ["status"] => nodes.status(),
        ["nodes"] => Ok(nodes.describe()),
        ["wait"] => await_idle(nodes, TIMEOUT),
        ["wait", time] => await_idle(nodes, Duration::from_secs(parse_number(time, "s", WAIT_MAX)?.into())),
        ["help"] => Ok(HELP.to_owned()),
        ["on", node] => nodes.power_on(node).map(|()| format!("{node} is booting")),
        ["off", node] => nodes.power_off(node).map(|()| format!("{node} is off")),
        ["stop", node] => nodes.shut_down(node).map(|()| format!("{node} has shut down")),
        ["cut", node, ref peers @ ..] => {
            nodes.set_links(node, peers, PathConditions::CUT)?;
            Ok("the link is cut".to_owned())
        }
        ["degrade", node, ref peers @ .., percent] => {
            let percent = parse_number(percent, "%", 100)?;
            nodes.set_links(node, peers, PathConditions { loss: percent * 10, ..PathConditions::OPEN })?;
            Ok(format!("the link drops {percent}% of its packets"))
        }
        ["delay", time] => {
            let milliseconds = parse_number(time, "ms", DELAY_MAX)?;
            let delay = u64::from(milliseconds) * MILLIS;
            nodes.lan().set_conditions(0, NetworkConditions { delay, ..NetworkConditions::default() });
            Ok(format!("every packet takes {milliseconds} ms"))
        }
        ["heal"] => {
            nodes.heal();
            Ok("the network has no faults".to_owned())
        }
        _ => Err(format!("unknown or incomplete command `{}`; `help` lists them", words.join(" "))),
    }
}

fn await_idle(nodes: &Nodes, timeout: Duration) -> Result<String> {
    nodes.await_idle(timeout).map(|()| "the cluster is idle".to_owned())
}

/// Parses a number that may be followed by its unit.
fn parse_number(text: &str, unit: &str, max: u32) -> Result<u32> {
    let number = text.strip_suffix(unit).unwrap_or(text).parse().ok();
    number.filter(|number| *number <= max).ok_or_else(|| format!("`{text}` is not a whole number from 0 to {max}"))
}
