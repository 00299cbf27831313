//! All trials, each with the clusters that must pass it.

use super::{
    ATTRIBUTES, CIB_MANAGER, DEVICE, EXECUTOR, FENCING, LAST_UPGRADE, PACEMAKER, QDEVICE, RELEASES, REMOTES, SCHEDULER,
    Step, TWO_NODES, WHOLE, handover, replication, sites, waits, watchdog,
};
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

/// Returns all trials. Clusters of only Debian's daemons are the controls.
#[must_use]
pub fn all_trials() -> Vec<Trial> {
    [on_debian_12(), with_debian_13(), with_other_software()].concat()
}

fn on_debian_12() -> Vec<Trial> {
    let [launcher, cib, executor, fencer, attributes, scheduler, controller] =
        Part::OF_PACEMAKER.map(|part| DEBIAN.with(part));
    let corosync = OUR_COROSYNC;
    let remotes = [&[DEBIAN; 2][..], &[DEBIAN, SYSTOLE], &[SYSTOLE; 2], &[SYSTOLE, DEBIAN]];
    vec![
        Trial::new(
            "stacks-corosync",
            &[&[corosync; 3], &[DEBIAN, corosync, corosync], &[DEBIAN, DEBIAN, corosync]],
            &PACEMAKER,
        ),
        Trial::new("stacks-launcher", &[&[launcher; 3], &[DEBIAN, launcher, DEBIAN]], &PACEMAKER),
        Trial::new("stacks-cib", &[&[cib; 3], &[DEBIAN, DEBIAN, cib]], &CIB_MANAGER),
        Trial::new("stacks-executor", &[&[executor; 3], &[DEBIAN, DEBIAN, executor]], &EXECUTOR),
        Trial::new("stacks-fencer", &[&[fencer; 3], &[DEBIAN, fencer, DEBIAN]], &PACEMAKER),
        Trial::new("stacks-attributes", &[&[attributes; 3], &[DEBIAN, attributes, DEBIAN], &[SYSTOLE; 3]], &ATTRIBUTES),
        Trial::new("stacks-scheduler", &[&[scheduler; 3], &[DEBIAN, scheduler, DEBIAN]], &SCHEDULER),
        Trial::new("stacks-controller", &[&[controller; 3], &[DEBIAN, controller, DEBIAN]], &PACEMAKER),
        Trial::new("stacks-kills", &[&[SYSTOLE; 3]], &WHOLE),
        Trial::new(
            "stacks-devices",
            &[&[DEBIAN, DEBIAN, fencer], &[fencer, fencer, DEBIAN], &[fencer, fencer, SYSTOLE]],
            &FENCING,
        ),
        Trial { quorum: TWO_NODES, ..Trial::new("stacks-remotes", &remotes, &REMOTES) },
        Trial { quorum: DEVICE, ..Trial::new("stacks-qdevice", &[&[corosync; 2], &[DEBIAN, corosync]], &QDEVICE) },
    ]
}

fn with_debian_13() -> Vec<Trial> {
    let [cib, fencer] = [Part::CIB, Part::FENCER].map(|part| DEBIAN_13.with(part));
    let releases = [
        &[DEBIAN, DEBIAN, DEBIAN_13][..],
        &[DEBIAN, OUR_COROSYNC, DEBIAN_13],
        &[DEBIAN, SYSTOLE, DEBIAN_13],
        &[SYSTOLE, SYSTOLE, DEBIAN_13],
        &[DEBIAN, DEBIAN.with(Part::CIB), cib],
        &[SYSTOLE, SYSTOLE, SYSTOLE_13],
    ];
    let single = [Part::COROSYNC].into_iter().chain(Part::OF_PACEMAKER).map(|part| DEBIAN_13.with(part));
    let clusters =
        [DEBIAN_13, SYSTOLE_13].into_iter().chain(single).map(|member| vec![member, DEBIAN_13, member]).collect();
    let remotes = |clusters, steps| Trial { quorum: TWO_NODES, ..Trial::new("stacks-remotes", clusters, steps) };
    vec![
        Trial::new("stacks-releases", &releases, &RELEASES),
        Trial::new("stacks-retirement", &[&[DEBIAN_13, DEBIAN_13, OUR_COROSYNC]], &LAST_UPGRADE),
        Trial { clusters, ..Trial::new("stacks-handover", &[], &handover::EITHER_DC) },
        Trial::new("stacks-sessions", &[&[DEBIAN_13; 3], &[SYSTOLE_13; 3]], &handover::SESSIONS),
        Trial::new("stacks-cib", &[&[cib; 3]], &CIB_MANAGER),
        Trial::new("stacks-attributes", &[&[SYSTOLE_13, SYSTOLE_13, DEBIAN_13]], &ATTRIBUTES),
        Trial::new("stacks-kills", &[&[SYSTOLE_13; 3]], &WHOLE),
        Trial::new("stacks-devices", &[&[fencer, fencer, DEBIAN_13]], &FENCING),
        remotes(&[&[SYSTOLE_13; 2], &[DEBIAN_13, SYSTOLE_13], &[SYSTOLE_13, DEBIAN_13]], &REMOTES),
        // without faults: if the older node is away, it cannot join again
        remotes(&[&[SYSTOLE, SYSTOLE_13], &[SYSTOLE_13, SYSTOLE]], &REMOTES[..4]),
    ]
}

/// Returns the trials of real services and tools. They keep the machine busy.
fn with_other_software() -> Vec<Trial> {
    let settings = NetworkSettings { crypto: true, token: 5000, ..NetworkSettings::KNET };
    let trial = |name, size, steps| Trial { settings, ..Trial::new(name, &[&vec![SYSTOLE; size]], steps) };
    vec![
        trial("paf", 3, &replication::REPLICATION),
        trial("booth", 4, &sites::SITES),
        trial("waits", 3, &waits::WAITS),
        trial("sessions", 3, &handover::SESSIONS),
        trial("sbd", 3, &watchdog::WATCHDOG),
    ]
}
