//! Systole's two additions to totem's frames. Both follow a frame of upstream's, which ignores further bytes.
//!
//! | frame | addition, in network byte order |
//! |---|---|
//! | join message | [`MAGIC`], and a number for this run of the sender's daemon |
//! | hold cancel for ring 0.0, which no node has | [`MAGIC`], then a [`Beacon`]: its sender, a flag, and 5 bytes for each heard node |

use core_types::{NodeId, PROCESSOR_COUNT_MAX};

const MAGIC: &[u8] = b"Sys1";

/// A frame that tests the paths between nodes without disturbing a ring.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Beacon {
    /// The sender.
    pub from: NodeId,
    /// Whether the sender wants all nodes to send beacons.
    pub is_request: bool,
    /// The nodes whose beacons reach the sender, each with whether it hears the sender, too.
    pub heard: Vec<(NodeId, bool)>,
}

impl Beacon {
    /// Appends the beacon to a hold cancel message.
    pub(crate) fn put(&self, out: &mut Vec<u8>) {
        out.extend_from_slice(MAGIC);
        for (node, flag) in [(self.from, self.is_request)].iter().chain(&self.heard) {
            out.extend_from_slice(&node.0.to_be_bytes());
            out.push(u8::from(*flag));
        }
    }

    /// Reads the bytes after a hold cancel message. Returns `None` if they are no beacon.
    pub(crate) fn parse(bytes: &[u8]) -> Option<Beacon> {
        let (entries, _) = bytes.strip_prefix(MAGIC)?.as_chunks::<5>();
        let mut entries = entries.iter().map(|[id @ .., flag]| (NodeId(u32::from_be_bytes(*id)), *flag != 0));

        let (from, is_request) = entries.next()?;
        Some(Beacon { from, is_request, heard: entries.take(PROCESSOR_COUNT_MAX).collect() })
    }
}

/// Appends the number of the sender's run to a join message.
pub(crate) fn put_run(out: &mut Vec<u8>, run: u32) {
    out.extend_from_slice(MAGIC);
    out.extend_from_slice(&run.to_be_bytes());
}

/// Reads the bytes after a join message. Returns `None` if its sender knows no beacons.
pub(crate) fn parse_run(bytes: &[u8]) -> Option<u32> {
    Some(u32::from_be_bytes(*bytes.strip_prefix(MAGIC)?.first_chunk()?))
}
