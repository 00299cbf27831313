//! The parameters of a run, which its seed decides before it begins.

use super::Random;
use super::voting::Voting;
use core_totem::Config;
use core_types::{MILLIS, Nanos, NodeId};

/// One second of virtual time.
pub const SECOND: Nanos = 1000 * MILLIS;
/// Lower seeds all have the usual weights and pace of faults, so that those in tests keep their meaning.
pub const VARIED_FROM: u64 = 100_000;
/// The kinds of faults and of clients' actions by their numbers in `faults.rs`, each as often as its usual weight.
const FAULT_KINDS: [u8; 16] = [0, 0, 1, 2, 2, 3, 4, 4, 4, 5, 6, 6, 7, 8, 9, 10];
const ACT_KINDS: [u8; 24] = [0, 0, 0, 0, 0, 0, 0, 0, 0, 1, 1, 2, 2, 2, 2, 2, 2, 2, 3, 4, 5, 6, 7, 7];

/// The parameters of a run.
#[derive(Clone, Debug)]
pub struct Plan {
    /// The seed, which decides everything.
    pub seed: u64,
    /// The number of hosts.
    pub hosts: usize,
    /// How long faults are injected.
    pub faults: Nanos,
    /// Maximum time between two faults, in milliseconds.
    pub fault_interval: u64,
    /// The kinds of faults to choose from.
    pub fault_kinds: Vec<u8>,
    /// The same for the actions of clients.
    pub act_kinds: Vec<u8>,
    /// Maximum time from the last fault until all hosts have one configuration.
    pub settle: Nanos,
    /// Whether one direction between the first and the last host stays cut after the other faults end.
    pub one_way: bool,
    /// Whether hosts may lose their disks in a crash.
    pub disks_fail: bool,
    /// Whether old frames may arrive again at any time.
    pub replays: bool,
    /// Maximum size of a frame in bytes.
    pub mtu: usize,
    /// The configuration of votequorum.
    pub voting: Voting,
    /// Whether totem uses corosync's default timers for this number of hosts instead of short ones.
    pub default_timers: bool,
    /// What each host from the third on adds to the default token timeout, in milliseconds.
    pub token_coefficient: u32,
    /// The token timeout in milliseconds, if a reload has changed it.
    pub token: Option<u32>,
    /// For each host, whether its knet takes part in the relay. Empty if frames travel without knet.
    pub relays: Vec<bool>,
}

impl Plan {
    /// Returns the plan that a seed determines, with 1 to 32 hosts. Small clusters are the most likely.
    pub fn new(seed: u64) -> Plan {
        let mut random = Random::new(seed ^ 0x0073_696d);
        let hosts = match random.below(100) {
            0..3 => 1,
            3..23 => 2,
            23..48 => 3,
            48..63 => 4,
            63..75 => 5,
            75..90 => 6 + random.below(3),
            90..97 => 9 + random.below(8),
            _ => 17 + random.below(16),
        } as usize;
        Plan::with_hosts(seed, hosts)
    }

    /// Returns a run with this number of hosts. The seed decides the rest.
    pub fn with_hosts(seed: u64, hosts: usize) -> Plan {
        let mut random = Random::new(seed ^ 0x706c_616e);
        let disks_fail = random.below(8) == 0;
        let usual = Plan {
            seed,
            hosts,
            faults: SECOND * if hosts > 8 { 6 } else { 15 },
            fault_interval: 1500,
            fault_kinds: FAULT_KINDS.into(),
            act_kinds: ACT_KINDS.into(),
            settle: SECOND * (40 + hosts as u64),
            one_way: hosts > 1 && random.below(8) == 0,
            disks_fail,
            // A host without its disk may accept frames from before its crash.
            replays: !disks_fail,
            mtu: [1472, 65536, 9000][random.below(3) as usize],
            voting: Voting::draw(&mut random, hosts),
            default_timers: false,
            token_coefficient: 650,
            token: None,
            relays: Vec::new(),
        };
        if seed < VARIED_FROM {
            return usual;
        }

        Plan {
            fault_interval: random.choose(&[100, 500, 1500, 1500]),
            fault_kinds: random.weigh(&FAULT_KINDS),
            act_kinds: random.weigh(&ACT_KINDS),
            ..usual
        }
    }

    /// Returns a run with this number of hosts, without faults and votequorum.
    pub fn without_faults(seed: u64, hosts: usize) -> Plan {
        let plan = Plan::with_hosts(seed, hosts);
        Plan { faults: 0, one_way: false, disks_fail: false, replays: false, voting: Voting::None, mtu: 65536, ..plan }
    }

    /// Returns totem's parameters on a host. The timeouts grow with the number of hosts. `ring_seq` is the ring
    /// sequence number on the host's disk.
    pub fn totem(&self, nodeid: NodeId, ring_seq: u64) -> Config {
        let more = self.hosts.saturating_sub(2) as u32;
        let token = if self.default_timers { 3000 + self.token_coefficient * more } else { 300 + 30 * more };
        let token = self.token.unwrap_or(token);
        let defaults = Config::new(nodeid);
        Config {
            ring_seq,
            mtu: self.mtu,
            token,
            token_retransmit: token * 238 / 1000,
            hold: token * 238 / 1000 * 4 / 5,
            consensus: token * 6 / 5,
            fail_recv_const: if self.default_timers { 2500 } else { 50 },
            rejoin_backoff: if self.default_timers { defaults.rejoin_backoff } else { 15_000 },
            nodes: self.hosts,
            ..defaults
        }
    }
}
