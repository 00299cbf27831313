//! The configurations of votequorum that are tested.

use crate::Random;
use core_corosync_config::map::{Map, Value};
use core_types::{MILLIS, Nanos};

/// A configuration of votequorum. Every host has one vote.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Voting {
    /// No provider: every partition is quorate.
    None,
    /// A majority is needed.
    Plain,
    /// `two_node`, and with it `wait_for_all`.
    TwoNode,
    /// `wait_for_all`.
    WaitForAll,
    /// `auto_tie_breaker`, the lowest node.
    Lowest,
    /// `auto_tie_breaker`, the highest node.
    Highest,
    /// `auto_tie_breaker` with a list: the second node, then the first.
    List,
    /// `last_man_standing` and `wait_for_all`.
    LastMan,
    /// `allow_downscale`.
    Downscale,
    /// A quorum device with one vote.
    Device,
}

/// Time after a poll for which the device's vote counts, in milliseconds.
pub const DEVICE_TIMEOUT: u32 = 1000;
/// The same while a sync waits for the poll.
pub const DEVICE_SYNC_TIMEOUT: u32 = 2000;
/// The device's votes.
pub const DEVICE_VOTES: usize = 1;
/// Maximum time after a poll for which the device's vote may count.
pub const DEVICE_LEASE: Nanos = (DEVICE_TIMEOUT + DEVICE_SYNC_TIMEOUT) as Nanos * MILLIS;
/// The list of [`Voting::List`].
pub const LIST: [u32; 2] = [2, 1];
const LAST_MAN_WINDOW: u32 = 1000;

impl Voting {
    /// Returns a random configuration that is possible with this number of hosts.
    pub fn draw(random: &mut Random, hosts: usize) -> Voting {
        use Voting::{Device, Downscale, Highest, LastMan, List, Lowest, None, Plain, TwoNode, WaitForAll};
        let fits: &[Voting] = match hosts {
            1 => &[None, Plain, WaitForAll],
            2 => &[None, Plain, TwoNode, TwoNode, WaitForAll, Lowest, Highest, List, Device],
            _ if hosts.is_multiple_of(2) => {
                &[None, Plain, Plain, WaitForAll, Lowest, Highest, List, LastMan, Downscale, Device]
            }
            _ => &[None, Plain, Plain, WaitForAll, LastMan, Downscale, Device],
        };
        fits[random.below(fits.len() as u64) as usize]
    }

    /// Returns whether `wait_for_all` is in effect: a restarted host is not quorate before it has seen all nodes.
    pub fn waits_for_all(self) -> bool {
        matches!(self, Voting::TwoNode | Voting::WaitForAll | Voting::LastMan)
    }

    /// Returns the cmap keys of host `index` in a cluster of `hosts`: the node list and the `quorum` section.
    pub fn map(self, hosts: usize, index: usize) -> Map {
        let mut map = Map::new();
        let mut put = |key: &str, value: Value| map.set(key, value).expect("a valid key");
        for host in 0..hosts {
            put(&format!("nodelist.node.{host}.nodeid"), (host as u32 + 1).into());
        }
        put("nodelist.local_node_pos", (index as u32).into());
        if self == Voting::None {
            return map;
        }
        put("quorum.provider", "corosync_votequorum".into());
        match self {
            Voting::None | Voting::Plain => {}
            Voting::TwoNode => put("quorum.two_node", 1u8.into()),
            Voting::WaitForAll => put("quorum.wait_for_all", 1u8.into()),
            Voting::Lowest => put("quorum.auto_tie_breaker", 1u8.into()),
            Voting::Highest | Voting::List => {
                put("quorum.auto_tie_breaker", 1u8.into());
                let list = format!("{} {}", LIST[0], LIST[1]);
                let node = if self == Voting::List { &list } else { "highest" };
                put("quorum.auto_tie_breaker_node", node.into());
            }
            Voting::LastMan => {
                put("quorum.last_man_standing", 1u8.into());
                put("quorum.last_man_standing_window", LAST_MAN_WINDOW.into());
                put("quorum.wait_for_all", 1u8.into());
            }
            Voting::Downscale => put("quorum.allow_downscale", 1u8.into()),
            Voting::Device => {
                put("quorum.device.model", "net".into());
                put("quorum.device.timeout", DEVICE_TIMEOUT.into());
                put("quorum.device.sync_timeout", DEVICE_SYNC_TIMEOUT.into());
                put("quorum.device.votes", (DEVICE_VOTES as u32).into());
                // otherwise the device's votes are expected only after all nodes were members
                put("quorum.expected_votes", ((hosts + DEVICE_VOTES) as u32).into());
            }
        }
        map
    }
}
