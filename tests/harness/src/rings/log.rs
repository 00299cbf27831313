//! The log of a witness (capi-tests/cluster/witness.c, which describes the format).

use std::{
    fmt,
    fs::File,
    io::{self, Read},
    path::Path,
    str::FromStr,
};

/// A process of a group: node id and pid.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Process {
    /// The node id of its host.
    pub node: u32,
    /// The process id on this host.
    pub pid: u32,
}

impl fmt::Display for Process {
    fn fmt(&self, f: &mut fmt::Formatter) -> fmt::Result {
        write!(f, "{}:{}", self.node, self.pid)
    }
}

/// A ring: its number first, so that later rings are greater, then the node that formed it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Ring {
    /// Increases with each ring.
    pub seq: u64,
    /// The node that formed it.
    pub node: u32,
}

impl fmt::Display for Ring {
    fn fmt(&self, f: &mut fmt::Formatter) -> fmt::Result {
        write!(f, "{}.{}", self.node, self.seq)
    }
}

/// A change of a process group. The lists are sorted.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Change {
    /// All members after the change.
    pub members: Vec<Process>,
    /// Processes that left, with the reason (`cpg_reason_t`).
    pub left: Vec<(Process, u32)>,
    /// Processes that joined, with the reason.
    pub joined: Vec<(Process, u32)>,
}

/// A report of the quorum service.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Quorum {
    /// Whether this partition is quorate.
    pub quorate: bool,
    /// The ring that this refers to.
    pub ring: Ring,
    /// The ring's nodes, sorted.
    pub nodes: Vec<u32>,
}

/// A message's length and the hash of its bytes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Body {
    /// Length in bytes.
    pub length: usize,
    /// FNV-1a hash of the bytes.
    pub hash: u64,
}

/// A line of the log.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Event {
    /// The witness is connected and requests to join as this process.
    Joining(Process),
    /// The connection to the daemon is lost.
    Lost,
    /// A message is about to be sent.
    About(u64, Body),
    /// The message was accepted.
    Accepted(u64),
    /// The message was refused and is not sent again.
    Refused(u64),
    /// The last accepted message answered the command `mark`.
    Marked,
    /// A message was delivered. A message shorter than a number shows only the number's low bytes.
    Delivered(Process, u64, Body),
    /// The witness requests to leave.
    Leaving,
    /// The group changed.
    Group(Change),
    /// The ring changed: its nodes, sorted.
    Ring(Ring, Vec<u32>),
    /// The quorum service sent a report.
    Quorum(Quorum),
    /// Votequorum sent a report: whether the partition is quorate, and each node with its state.
    Votes(bool, Vec<(u32, u32)>),
}

impl FromStr for Event {
    type Err = String;

    fn from_str(line: &str) -> Result<Event, String> {
        parse_event(line).ok_or_else(|| format!("invalid line in a witness's log: {line:?}"))
    }
}

/// Parses a line of a witness's log. Returns `None` for an unknown or malformed line.
fn parse_event(line: &str) -> Option<Event> {
    let words: Vec<&str> = line.split(' ').collect();
    Some(match words.as_slice() {
        ["I", me] => Event::Joining(parse_process(me)?),
        ["X"] => Event::Lost,
        ["A", number, length, hash] => Event::About(number.parse().ok()?, parse_body(length, hash)?),
        ["S", number] => Event::Accepted(number.parse().ok()?),
        ["F", number, _] => Event::Refused(number.parse().ok()?),
        ["D", from, number, length, hash] => {
            Event::Delivered(parse_process(from)?, number.parse().ok()?, parse_body(length, hash)?)
        }
        ["M"] => Event::Marked,
        ["L"] => Event::Leaving,
        ["C", members, left, joined] => {
            let members = parse_list(members, parse_address)?.into_iter().map(|(process, _)| process).collect();
            Event::Group(Change {
                members,
                left: parse_list(left, parse_address)?,
                joined: parse_list(joined, parse_address)?,
            })
        }
        ["T", id, nodes] => Event::Ring(parse_ring(id)?, parse_list(nodes, parse_number)?),
        ["Q", quorate, id, nodes] => Event::Quorum(Quorum {
            quorate: *quorate == "1",
            ring: parse_ring(id)?,
            nodes: parse_list(nodes, parse_number)?,
        }),
        ["V", quorate, nodes] => Event::Votes(*quorate == "1", parse_list(nodes, parse_pair)?),
        _ => return None,
    })
}

fn parse_number(word: &str) -> Option<u32> {
    word.parse().ok()
}

/// Parses two decimal numbers with a colon between them.
fn parse_pair(word: &str) -> Option<(u32, u32)> {
    let (a, b) = word.split_once(':')?;
    Some((parse_number(a)?, parse_number(b)?))
}

/// Parses `NODE:PID`.
fn parse_process(word: &str) -> Option<Process> {
    parse_pair(word).map(|(node, pid)| Process { node, pid })
}

/// Parses `NODE:PID:REASON` into a process and its `cpg_reason_t`.
fn parse_address(word: &str) -> Option<(Process, u32)> {
    let (id, reason) = word.rsplit_once(':')?;
    Some((parse_process(id)?, parse_number(reason)?))
}

/// Parses `NODE.SEQ`, both decimal.
fn parse_ring(word: &str) -> Option<Ring> {
    let (node, seq) = word.split_once('.')?;
    Some(Ring { node: parse_number(node)?, seq: seq.parse().ok()? })
}

/// Parses a message's decimal length and hexadecimal hash.
fn parse_body(length: &str, hash: &str) -> Option<Body> {
    Some(Body { length: length.parse().ok()?, hash: u64::from_str_radix(hash, 16).ok()? })
}

/// Parses a list of words separated by commas, and sorts it. `-` stands for an empty list.
fn parse_list<T: Ord>(words: &str, each: impl Fn(&str) -> Option<T>) -> Option<Vec<T>> {
    if words == "-" || words.is_empty() {
        return Some(Vec::new());
    }
    let mut found = words.split(',').map(each).collect::<Option<Vec<T>>>()?;
    found.sort();
    Some(found)
}

/// A log that still grows, and the events that were read.
#[derive(Debug)]
pub struct Log {
    file: File,
    rest: String,
    /// The events that were read so far.
    pub events: Vec<Event>,
}

impl Log {
    /// Opens a log at its beginning.
    pub fn open(path: &Path) -> io::Result<Log> {
        Ok(Log { file: File::open(path)?, rest: String::new(), events: Vec::new() })
    }

    /// Appends the events of all new complete lines to `events`. Keeps an incomplete last line for the next call. Fails
    /// on an invalid line.
    pub fn read(&mut self) -> io::Result<()> {
        self.file.read_to_string(&mut self.rest)?;
        let Some(end) = self.rest.rfind('\n') else { return Ok(()) };
        let rest = self.rest.split_off(end + 1);
        let lines = std::mem::replace(&mut self.rest, rest);
        for line in lines.lines() {
            self.events.push(line.parse().map_err(io::Error::other)?);
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn valid_lines_are_parsed_and_others_refused() {
        let one = Process { node: 1, pid: 20 };
        let change = Change { members: vec![one], left: vec![], joined: vec![(one, 1)] };
        assert_eq!("C 1:20:0 - 1:20:1".parse(), Ok(Event::Group(change)));
        assert_eq!("T 1.8 2,1".parse(), Ok(Event::Ring(Ring { seq: 8, node: 1 }, vec![1, 2])));
        assert_eq!("D 1:20 7 9 ff".parse(), Ok(Event::Delivered(one, 7, Body { length: 9, hash: 255 })));
        assert!("D 1:20 7 9".parse::<Event>().is_err());
        assert!("C 1:20 - -".parse::<Event>().is_err());
    }
}
