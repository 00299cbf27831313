//! All trials, each with the clusters that must pass it.

use super::{DEVICE, QDEVICE, REMOTES, SERVERS, SESSIONS, Step, TWO_NODES, replication, sites, watchdog};
use testkit::cluster::{DEBIAN, DEBIAN_13, Member, OUR_COROSYNC, Part, SYSTOLE, SYSTOLE_13, conf::NetworkSettings};

/// Steps that run one after another on a cluster.
#[derive(Debug, Clone)]
pub struct Trial {
    /// Words with hyphens between them. The first ones select a family of trials.
    pub name: &'static str,
    /// The clusters that must pass.
    pub clusters: Vec<Vec<Member>>,
    /// The steps.
    pub steps: Vec<Step>,
    /// Further lines for the quorum section of corosync.conf.
    pub quorum: &'static str,
    /// The network.
    pub settings: NetworkSettings,
}

impl Trial {
    /// Returns a trial whose token lasts long enough for a machine that runs several clusters.
    pub(super) fn new(name: &'static str, clusters: &[&[Member]], steps: &[Step]) -> Trial {
        let settings = NetworkSettings { crypto: true, token: 4000, ..NetworkSettings::KNET };
        let clusters = clusters.iter().map(|members| members.to_vec()).collect();
        Trial { name, clusters, steps: steps.to_vec(), quorum: "", settings }
    }
}

/// Returns all trials. Debian's daemons alone run only as the control of a failed one.
#[must_use]
pub fn all_trials() -> Vec<Trial> {
    let executor = DEBIAN.with(Part::EXECUTOR);
    let pairs = [&[DEBIAN, SYSTOLE][..], &[SYSTOLE; 2], &[SYSTOLE, DEBIAN]];
    let remotes = |clusters, steps| Trial { quorum: TWO_NODES, ..Trial::new("stacks-remotes", clusters, steps) };
    let qdevice = Trial::new("stacks-qdevice", &[&[OUR_COROSYNC; 2], &[DEBIAN, OUR_COROSYNC]], &QDEVICE);

    // These keep the machine busy.
    let settings = NetworkSettings { crypto: true, token: 5000, ..NetworkSettings::KNET };
    let busy = |name, size, steps| Trial { settings, ..Trial::new(name, &[&vec![SYSTOLE; size]], steps) };
    vec![
        Trial::new("stacks-servers", &[&[executor; 3], &[DEBIAN, DEBIAN, executor]], &SERVERS),
        Trial::new("stacks-sessions", &[&[SYSTOLE_13; 3]], &SESSIONS),
        Trial { quorum: DEVICE, ..qdevice },
        remotes(&pairs, &REMOTES),
        remotes(&[&[SYSTOLE_13; 2], &[DEBIAN_13, SYSTOLE_13], &[SYSTOLE_13, DEBIAN_13]], &REMOTES),
        // without faults: if the older node is away, it cannot join again
        remotes(&[&[SYSTOLE, SYSTOLE_13], &[SYSTOLE_13, SYSTOLE]], &REMOTES[..4]),
        busy("paf", 3, &replication::REPLICATION),
        busy("booth", 4, &sites::SITES),
        busy("sessions", 3, &SESSIONS),
        busy("sbd", 3, &watchdog::WATCHDOG),
    ]
}
