//! Turns frequent samples of the local Corosync into [`Sign`]s. A node has only seconds for that before it is fenced.

use super::{Millis, Sign};
use std::collections::{BTreeMap, BTreeSet};

/// Time without a sample after which Corosync counts as hung, and without a tick after which the host counts as paused.
const SILENCE_MAX: Millis = 1500;
/// Maximum number of link changes within [`PERIOD`], and of other signs. A flapping link must not displace the journal's incidents.
const SIGNS_MAX: usize = 200;
const PERIOD: Millis = 3_600_000;

/// The result of one query.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Sample {
    /// Corosync does not run.
    Absent,
    /// It asks to try again, as it does during a membership change.
    Busy,
    /// It has answered.
    State {
        /// The name of this node.
        name: String,
        /// Whether each link is up, by its peer and number.
        links: BTreeMap<(String, usize), bool>,
        /// The timestamp and length of its last scheduling pause.
        pause: Option<(u64, Millis)>,
    },
}

/// The observer of the local Corosync. Call [`CorosyncMonitor::tick`] more than once a second.
#[derive(Clone, Debug, Default)]
pub struct CorosyncMonitor {
    /// The last states of the links. `None` while Corosync does not run.
    links: Option<BTreeMap<(String, usize), bool>>,
    pause: Option<(u64, Millis)>,
    ticked_at: Millis,
    /// When Corosync last answered, unless its silence has been reported.
    answered_at: Option<Millis>,
    /// The number of link changes, and of other signs, in the current period.
    link_signs: usize,
    other_signs: usize,
}

impl CorosyncMonitor {
    /// Takes a new sample if there is one, and returns the new signs. `now` is the monotonic time since the monitor's creation.
    pub fn tick(&mut self, sample: Option<Sample>, now: Millis) -> Vec<Sign> {
        let previous = std::mem::replace(&mut self.ticked_at, now);
        let mut signs = Vec::new();

        // Corosync cannot be blamed for a time in which nothing ran.
        let is_late = now - previous > SILENCE_MAX;
        if is_late {
            signs.push(Sign::HostPaused(now - previous));
        }
        if is_late || sample.is_some() {
            self.answered_at = Some(now);
        }

        match sample {
            Some(Sample::Absent) => signs.extend(self.links.take().map(|_| Sign::CorosyncExited)),
            Some(Sample::State { name, links, pause }) => {
                match &self.links {
                    None => signs.push(Sign::Watching(name)),
                    Some(old) => {
                        let new_pause = pause.filter(|pause| Some(*pause) != self.pause);
                        signs.extend(new_pause.map(|(_, length)| Sign::CorosyncPaused(length)));
                        signs.extend(compare_links(old, &links));
                    }
                }
                self.links = Some(links);
                self.pause = pause;
            }
            None if self.links.is_some() => {
                signs.extend(self.answered_at.take_if(|at| now - *at > SILENCE_MAX).map(|_| Sign::CorosyncHung));
            }
            Some(Sample::Busy) | None => {}
        }

        if now / PERIOD != previous / PERIOD {
            self.link_signs = 0;
            self.other_signs = 0;
        }
        signs.retain(|sign| {
            let count = if matches!(sign, Sign::Link { .. }) { &mut self.link_signs } else { &mut self.other_signs };
            *count += 1;
            *count <= SIGNS_MAX
        });
        signs
    }
}

fn compare_links(old: &BTreeMap<(String, usize), bool>, new: &BTreeMap<(String, usize), bool>) -> Vec<Sign> {
    let mut signs = Vec::new();
    let mut unreachable = BTreeSet::new();
    for ((peer, number), is_up) in new.iter().filter(|(link, is_up)| old.get(*link) == Some(&!**is_up)) {
        signs.push(Sign::Link { peer: peer.clone(), number: *number, is_up: *is_up });
        if !new.iter().any(|((other, _), is_up)| other == peer && *is_up) {
            unreachable.insert(peer.clone());
        }
    }
    if !unreachable.is_empty() {
        signs.push(Sign::Unreachable(unreachable.into_iter().collect()));
    }
    signs
}
