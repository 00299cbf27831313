//! The messages from the daemon to its clients: C structures of 32-bit numbers in the machine's byte order.

/// Maximum number of nodes.
pub const NODES_MAX: usize = 100;
/// Maximum length of a node's name in bytes.
pub const NAME_MAX: usize = 254;
/// Size of the field for a name, with its NUL and one byte of padding.
const NAME_FIELD: usize = NAME_MAX + 2;

const EVICTED: u32 = 1;
const MEMBERSHIP: u32 = 2;
const IN_FLUX: u32 = 3;
const NODES: u32 = 4;

/// All configured nodes. A node's id is its position.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NodeList {
    /// The names, in ascending order.
    pub names: Vec<String>,
    /// The id of the local node.
    pub own: u32,
}

/// A node in a membership.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Member {
    /// Its position in the [`NodeList`].
    pub id: u32,
    /// The instance at which it joined.
    pub born: u32,
}

/// An agreed list of members.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Membership {
    /// The number of this membership.
    pub instance: u32,
    /// Whether the members may act for the cluster.
    pub has_quorum: bool,
    /// The members, in any order.
    pub members: Vec<Member>,
}

/// A message to a client.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Notice {
    /// The nodes to which the next membership refers.
    Nodes(NodeList),
    /// The current membership.
    Membership(Membership),
    /// The last membership is in doubt.
    InFlux,
    /// The local node is no longer a member. Neither the reference's daemon nor Systole's sends this.
    Evicted,
}

/// A notice that is cut off, has an unknown type, or names unknown nodes.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
#[error("invalid message from CCM")]
pub struct InvalidNotice;

impl Notice {
    /// Returns the content of the notice's frame.
    #[must_use]
    pub fn encode(&self) -> Vec<u8> {
        let words = |words: &[u32]| words.iter().flat_map(|word| word.to_ne_bytes()).collect::<Vec<u8>>();
        match self {
            Notice::Nodes(NodeList { names, own }) => {
                let mut bytes = words(&[NODES, names.len() as u32, *own]);
                for (id, name) in (0..).zip(names) {
                    bytes.extend(words(&[id]));
                    bytes.extend(name.bytes().take(NAME_MAX).chain(std::iter::repeat(0)).take(NAME_FIELD));
                }
                bytes
            }
            Notice::Membership(Membership { instance, has_quorum, members }) => {
                let mut bytes = words(&[MEMBERSHIP, members.len() as u32, *instance, u32::from(*has_quorum)]);
                bytes.extend(members.iter().flat_map(|member| words(&[member.id, member.born])));
                bytes
            }
            Notice::InFlux => words(&[IN_FLUX]),
            Notice::Evicted => words(&[EVICTED]),
        }
    }

    /// Reads the content of a frame.
    pub fn decode(bytes: &[u8]) -> Result<Notice, InvalidNotice> {
        Reader(bytes).notice().ok_or(InvalidNotice)
    }
}

/// The unread rest of a notice.
struct Reader<'a>(&'a [u8]);

impl Reader<'_> {
    fn notice(&mut self) -> Option<Notice> {
        match self.word()? {
            NODES => {
                let count = self.count()?;
                let own = self.word().filter(|own| *own < count)?;
                let names = (0..count).map(|id| self.name(id)).collect::<Option<_>>()?;
                Some(Notice::Nodes(NodeList { names, own }))
            }
            MEMBERSHIP => {
                let count = self.count()?;
                let instance = self.word()?;
                let has_quorum = self.word()? != 0;
                let members = (0..count).map(|_| Some(Member { id: self.word()?, born: self.word()? }));
                Some(Notice::Membership(Membership { instance, has_quorum, members: members.collect::<Option<_>>()? }))
            }
            IN_FLUX => Some(Notice::InFlux),
            EVICTED => Some(Notice::Evicted),
            _ => None,
        }
    }

    fn word(&mut self) -> Option<u32> {
        Some(u32::from_ne_bytes(self.0.split_off(..4)?.try_into().ok()?))
    }

    /// Reads a number of nodes.
    fn count(&mut self) -> Option<u32> {
        self.word().filter(|count| *count as usize <= NODES_MAX)
    }

    /// Reads the entry of the node with this id.
    fn name(&mut self, id: u32) -> Option<String> {
        self.word().filter(|found| *found == id)?;
        let field = self.0.split_off(..NAME_FIELD)?;
        Some(std::ffi::CStr::from_bytes_until_nul(&field[..=NAME_MAX]).ok()?.to_str().ok()?.to_owned())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn whole_notices_are_read_as_written_and_parts_are_refused() {
        let nodes = NodeList { names: vec!["a".to_owned(), "b".repeat(NAME_MAX)], own: 1 };
        let membership = Membership { instance: 7, has_quorum: true, members: vec![Member { id: 1, born: 5 }] };
        for notice in [Notice::Nodes(nodes), Notice::Membership(membership), Notice::InFlux, Notice::Evicted] {
            let bytes = notice.encode();
            assert_eq!(Notice::decode(&bytes), Ok(notice));
            assert!((0..bytes.len()).all(|length| Notice::decode(&bytes[..length]).is_err()));
        }
    }
}
