//! Networks that are neither well nor cleanly broken, for the simulation and for virtual hosts.

use core_types::{MILLIS, Nanos};
use virtual_hosts::network_conditions::PathConditions;

/// A flapping port is dead for the first time within each period of the second.
pub const FLAP: (Nanos, Nanos) = (14_000 * MILLIS, 22_000 * MILLIS);

/// A fault that lasts. It concerns hosts by their place in the ring, which is counted from any one of them.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Sickness {
    /// The first two hosts do not reach each other.
    BrokenPath,
    /// The first host cannot send to the second.
    OneWayPath,
    /// The first host cannot send to the next two.
    HalfDeadBond,
    /// The first two hosts and the last two do not reach each other.
    TwoFromTwo,
    /// A fifth of the first host's packets is lost, in both directions.
    Loss,
    /// The first host's packets of more than 1,000 bytes are lost, in both directions.
    BlackHole,
    /// The first host's port is dead again and again; see [`FLAP`].
    FlappingPort,
    /// The first host reaches nobody, and nobody reaches it.
    PulledCable,
    /// The first host can send, but not receive.
    Deaf,
    /// The first host can receive, but not send.
    Mute,
    /// Only packets of up to 400 bytes reach the first host.
    FullQueue,
}

impl Sickness {
    /// Returns the name in tables.
    #[must_use]
    pub fn name(self) -> &'static str {
        match self {
            Sickness::BrokenPath => "no path between two neighbours",
            Sickness::OneWayPath => "a one-way path between them",
            Sickness::HalfDeadBond => "one node cannot send to two others",
            Sickness::TwoFromTwo => "two nodes are cut from two others",
            Sickness::Loss => "one node loses 20 % of its packets",
            Sickness::BlackHole => "one node loses packets above 1,000 bytes",
            Sickness::FlappingPort => "one port is dead for 14 s of every 22 s",
            Sickness::PulledCable => "one node is cut off",
            Sickness::Deaf => "one node cannot receive",
            Sickness::Mute => "one node cannot send",
            Sickness::FullQueue => "one node receives only short packets",
        }
    }

    /// Returns the minimum number of hosts with which each broken path has a way round it.
    #[must_use]
    pub fn hosts_min(self) -> usize {
        match self {
            Sickness::HalfDeadBond => 4,
            Sickness::TwoFromTwo => 5,
            _ => 3,
        }
    }

    /// Returns the conditions of the path between two places in a ring of `hosts`, at the time `elapsed` after the fault began.
    #[must_use]
    pub fn path(self, (from, to): (usize, usize), hosts: usize, elapsed: Nanos) -> PathConditions {
        let (low, high) = (from.min(to), from.max(to));
        let cut_if = |is_cut| if is_cut { PathConditions::CUT } else { PathConditions::OPEN };
        match self {
            Sickness::BrokenPath => cut_if(high == 1),
            Sickness::OneWayPath => cut_if((from, to) == (0, 1)),
            Sickness::HalfDeadBond => cut_if(from == 0 && to <= 2),
            Sickness::TwoFromTwo => cut_if(low < 2 && high + 2 >= hosts),
            Sickness::Loss if low == 0 => PathConditions { loss: 200, ..PathConditions::OPEN },
            Sickness::BlackHole if low == 0 => PathConditions { mtu: 1000, ..PathConditions::OPEN },
            Sickness::FlappingPort => cut_if(low == 0 && elapsed % FLAP.1 < FLAP.0),
            Sickness::PulledCable => cut_if(low == 0),
            Sickness::Deaf => cut_if(to == 0),
            Sickness::Mute => cut_if(from == 0),
            Sickness::FullQueue if to == 0 => PathConditions { mtu: 400, ..PathConditions::OPEN },
            Sickness::Loss | Sickness::BlackHole | Sickness::FullQueue => PathConditions::OPEN,
        }
    }

    /// Returns whether nothing is wrong with the host at this place in a ring of `hosts`.
    #[must_use]
    pub fn is_healthy(self, place: usize, hosts: usize) -> bool {
        match self {
            // without pongs, a link is down at both ends
            Sickness::BrokenPath | Sickness::OneWayPath => place >= 2,
            Sickness::TwoFromTwo => place >= 2 && place + 2 < hosts,
            _ => place != 0,
        }
    }
}

/// Returns every ordered pair of two different hosts.
pub fn all_paths(hosts: usize) -> impl Iterator<Item = (usize, usize)> {
    (0..hosts).flat_map(move |from| (0..hosts).map(move |to| (from, to))).filter(|(from, to)| from != to)
}
