//! The trials of members with their own [kernels](testkit::cluster::kernel). The steps here cause faults and check the order of
//! events. What happens on a single member is a shell function in `scripts`.

mod events;
mod failover;
mod gfs2;
mod members;
mod packages;
mod sick;
mod units;

use super::{Step, TWO_NODES, Trial};
use testkit::cluster::{DEBIAN, DEBIAN_13, Member, SYSTOLE, conf::NetworkSettings};

/// Returns the trials of `make kernels`, the longest first. Debian's daemons alone run only as the control of a failed one.
#[must_use]
pub fn kernel_trials() -> Vec<Trial> {
    let [debian, debian_13, systole] = [DEBIAN, DEBIAN_13, SYSTOLE].map(Member::with_kernel);
    let mixed = [systole, debian, systole];

    // Several kernels share a CPU, and real-time priorities only count inside each.
    let settings = NetworkSettings { crypto: true, token: 6000, ..NetworkSettings::KNET };
    let udpu = NetworkSettings { transport: "udpu", ..settings };
    let two_links = NetworkSettings { links: 2, ..settings };

    let trial = |name, clusters: &[&[Member]], steps: &[Step]| Trial { settings, ..Trial::new(name, clusters, steps) };
    let pair = |name, member, steps: &[Step]| Trial { quorum: TWO_NODES, ..trial(name, &[&[member; 2]], steps) };
    let packaged = |name, members: &[Member], steps| Trial { settings: udpu, ..trial(name, &[members], steps) };
    vec![
        trial("gfs2", &[&[systole; 3], &mixed], gfs2::STEPS),
        pair("sick", systole, &[sick::STEPS, sick::BEYOND_UPSTREAM].concat()),
        pair("units", systole, units::STEPS),
        packaged("standalone-12", &[debian; 2], packages::STANDALONE),
        packaged("standalone-13", &[debian_13; 2], packages::STANDALONE),
        packaged("heartbeat", &[debian], packages::HEARTBEAT),
        trial("watchdog-alone", &[&[systole; 3]], failover::WATCHDOG),
        trial("watchdog-disk", &[&[systole; 3]], failover::WATCHDOG_AND_DISK),
        Trial { settings: two_links, ..trial("sctp", &[&mixed], failover::SCTP) },
        packaged("systemd", &[debian], packages::SYSTEMD),
        packaged("disks-handlers", &[systole; 2], packages::DRBD),
    ]
}
