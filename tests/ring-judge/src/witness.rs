//! Reads and judges the logs of witnesses: real processes in one group. `capi-tests/cluster/witness.c` describes the format.

use crate::{Body, BrokenGuarantee, Change, Event, Judge, Process, Quorum, Reason, Ring};
use core_types::NodeId;
use std::str::FromStr;

/// A line of a log.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Line {
    /// The witness is connected, and requests to join as this process.
    Joining(Process),
    /// Any other event. Its lists are sorted.
    Event(Event),
    /// The last message has failed, and is not sent again. It may still be delivered.
    Failed,
    /// The last accepted message answered the command `mark`.
    Marked,
    /// Votequorum sent a report: whether the partition is quorate, and each node with its state.
    Votes(bool, Vec<(u32, u32)>),
}

/// A witness and its whole log.
#[derive(Debug, Clone)]
pub struct Witness<'a> {
    /// Whether it still runs. All that it has sent must have had time to arrive.
    pub is_running: bool,
    /// Whether its daemon is upstream's.
    pub is_upstream: bool,
    /// Its log.
    pub lines: &'a [Line],
}

/// Returns the violations in all logs. Witnesses on the same node must be in the order of their starts. `voters` is the number of
/// nodes, which have one vote each.
#[must_use]
pub fn find_violations(witnesses: &[Witness<'_>], voters: usize) -> Vec<BrokenGuarantee> {
    // The logs have no common clock, so a first reading only collects what was sent.
    let mut judge = Judge::new(Some(voters));
    for witness in witnesses {
        witness.replay(&mut judge);
    }

    let mut judge = judge.rewind();
    let mut found: Vec<_> = witnesses.iter().flat_map(|witness| witness.replay(&mut judge)).collect();
    found.extend(judge.finish());
    found
}

impl Witness<'_> {
    /// Passes the log to a judge, and returns the violations that it reports.
    fn replay(&self, judge: &mut Judge) -> Vec<BrokenGuarantee> {
        let me = self.lines.iter().find_map(|line| if let Line::Joining(me) = line { Some(*me) } else { None });
        let Some(me) = me else { return Vec::new() };

        let joining = Event::Joining { group: Some(0), is_upstream: self.is_upstream };
        let events = self.lines.iter().filter_map(|line| match line {
            Line::Joining(_) => Some(&joining),
            Line::Event(event) => Some(event),
            Line::Failed | Line::Marked | Line::Votes(..) => None,
        });
        let end = (!self.is_running).then_some(&Event::Gone);
        events.chain(end).filter_map(|event| judge.check_event(me, event, false).err()).collect()
    }
}

impl FromStr for Line {
    type Err = String;

    fn from_str(line: &str) -> Result<Line, String> {
        let words: Vec<&str> = line.split(' ').collect();
        let parsed = match words[..] {
            ["I", me] => parse_process(me).map(Line::Joining),
            ["F", _, _] => Some(Line::Failed),
            ["M"] => Some(Line::Marked),
            ["V", quorate, nodes] => parse_list(nodes, parse_pair).map(|nodes| Line::Votes(quorate == "1", nodes)),
            _ => parse_event(&words).map(Line::Event),
        };
        parsed.ok_or_else(|| format!("invalid line in a witness's log: {line:?}"))
    }
}

fn parse_event(words: &[&str]) -> Option<Event> {
    Some(match *words {
        ["X"] => Event::Gone,
        ["L"] => Event::Leaving,
        ["A", number, length, hash] => {
            Event::Sending { number: number.parse().ok()?, body: parse_body(length, hash)?, is_accepted: false }
        }
        ["S", number] => Event::Accepted(number.parse().ok()?),
        ["D", from, number, length, hash] => Event::Delivered {
            from: parse_process(from)?,
            number: number.parse().ok()?,
            body: parse_body(length, hash)?,
        },
        ["C", members, left, joined] => Event::Changed(Change {
            members: parse_list(members, |word| Some(parse_reason(word)?.0))?,
            left: parse_list(left, parse_reason)?,
            joined: parse_list(joined, parse_reason)?,
        }),
        ["T", ring, nodes] => Event::Ring(parse_ring(ring)?, parse_list(nodes, parse_node)?),
        ["Q", quorate, ring, nodes] => Event::Quorum(Quorum {
            is_quorate: quorate == "1",
            ring: parse_ring(ring)?,
            nodes: parse_list(nodes, parse_node)?,
        }),
        _ => return None,
    })
}

fn parse_node(word: &str) -> Option<NodeId> {
    word.parse().ok().map(NodeId)
}

/// Parses two decimal numbers with a colon between them.
fn parse_pair(word: &str) -> Option<(u32, u32)> {
    let (first, second) = word.split_once(':')?;
    Some((first.parse().ok()?, second.parse().ok()?))
}

/// Parses `NODE:PID`.
fn parse_process(word: &str) -> Option<Process> {
    parse_pair(word).map(|(node, pid)| Process { node: NodeId(node), pid })
}

/// Parses `NODE:PID:REASON`.
fn parse_reason(word: &str) -> Option<Reason> {
    let (process, reason) = word.rsplit_once(':')?;
    Some((parse_process(process)?, reason.parse().ok()?))
}

/// Parses `NODE.SEQ`, both decimal.
fn parse_ring(word: &str) -> Option<Ring> {
    let (node, seq) = word.split_once('.')?;
    Some(Ring { seq: seq.parse().ok()?, representative: parse_node(node)?, disks_lost: 0 })
}

/// Parses a message's decimal length and hexadecimal hash.
fn parse_body(length: &str, hash: &str) -> Option<Body> {
    Some(Body { length: length.parse().ok()?, hash: u64::from_str_radix(hash, 16).ok()? })
}

/// Parses a list of words separated by commas, and sorts it. `-` stands for an empty list.
fn parse_list<T: Ord>(words: &str, parse: impl Fn(&str) -> Option<T>) -> Option<Vec<T>> {
    if words == "-" || words.is_empty() {
        return Some(Vec::new());
    }
    let mut found = words.split(',').map(parse).collect::<Option<Vec<T>>>()?;
    found.sort();
    Some(found)
}

#[cfg(test)]
mod tests;
