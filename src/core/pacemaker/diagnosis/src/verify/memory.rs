//! Remembers what has really worked on a node. Pacemaker forgets that at a restart or a cleanup.

use super::{
    Site,
    footprint::{DIGEST_LENGTH, Footprint},
    storage::local_instance,
};
use crate::{
    NodeReport,
    journal::{Sign, read_agent_runs},
    readiness::{
        proofs::{Boot, FencingSetup, LastRun, has_only_watchdog, run_key},
        report::{BOOTS_MAX, Tested},
        subjects::{checksum, configured, devices, last_fencing},
    },
};
use core_fencer::Coverage;
use core_messages::fencer::State;
use core_status::{Difference, Digests, NodeIndex, Role, RscId, Status, Task};
use core_types::paths;
use serde::{Deserialize, Serialize};
use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

const FORMAT: u32 = 1;
/// Maximum number of proofs. The oldest are forgotten first.
const PROOFS_MAX: usize = 10_000;

/// A run, promotion or fencing that has worked.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
struct Proof {
    /// Its end, in seconds since 1970.
    at: i64,
    /// A checksum of the parameters, with their secrets.
    parameters: String,
    /// A checksum of the files that were used, once `verify` has found them untouched.
    files: Option<String>,
    /// A checksum of the firewall and the routes, from the first test after it.
    network: Option<String>,
}

/// What `verify` keeps between its runs. It is a stored format, and depends on secrets.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Memory {
    format: u32,
    boots: Vec<Boot>,
    proofs: BTreeMap<String, Proof>,
    /// The ids of the resources whose tests have ever passed here.
    passed: BTreeSet<String>,
}

fn digest_parameters(status: &Status, rsc: RscId, node: NodeIndex) -> String {
    checksum(&serde_json::to_vec(&*status.parameters(rsc, Some(node))).unwrap_or_default(), DIGEST_LENGTH)
}

/// Returns the time since 1970.
fn moment(seconds: i64, nanoseconds: i64) -> Duration {
    Duration::from_secs(seconds.unsigned_abs()) + Duration::from_nanos(nanoseconds.unsigned_abs())
}

impl Memory {
    /// Reads the stored form. A damaged one is empty, which only makes results assumed. `None` for a later format.
    #[must_use]
    pub fn decode(content: &[u8]) -> Option<Memory> {
        let value: serde_json::Value = serde_json::from_slice(content).unwrap_or_default();
        let is_later = value["format"].as_u64().is_some_and(|format| format > FORMAT.into());
        (!is_later).then(|| serde_json::from_value(value).unwrap_or_default())
    }

    /// Returns the stored form.
    #[must_use]
    pub fn encode(&self) -> Vec<u8> {
        serde_json::to_vec(&Memory { format: FORMAT, ..self.clone() }).unwrap_or_default()
    }

    /// Learns what has happened since the last run, and adds the proofs for today's configuration to the report.
    pub(super) fn update(&mut self, site: Site<'_>, coverage: &Coverage, report: &mut NodeReport) {
        let Site { status, node, host, .. } = site;
        // The kernel rounds this time.
        if let Some(at) = host.boot_time().filter(|at| self.boots.last().is_none_or(|last| last.at.abs_diff(*at) > 1)) {
            self.boots
                .push(Boot { at, joined: host.inspect(paths::COROSYNC_LOCK).map_or(at, |file| file.changed.max(at)) });
        }
        self.boots.drain(..self.boots.len().saturating_sub(BOOTS_MAX));
        report.boots.clone_from(&self.boots);

        let devices = devices(status);
        for target in status.nodes.ids().filter(|target| *target != node) {
            let setup = FencingSetup::read(status, coverage, target);
            let of_device = |rsc: &RscId| (setup.device_key(status, *rsc, node), digest_parameters(status, *rsc, node));
            let wanted: Vec<_> =
                devices.values().map(of_device).chain([(setup.watchdog_key(), String::new())]).collect();

            match last_fencing(&site.surroundings.fencing, &status[target].name) {
                Some(last) if last.state == State::Failed => {
                    self.proofs.retain(|key, _| wanted.iter().all(|(own, _)| own != key));
                }
                Some(last) => self.learn_fencing(site, &status[target].name, last.delegate.as_deref(), last.ended),
                None => {}
            }
            report.proofs.extend(wanted.into_iter().filter_map(|(key, parameters)| self.find(key, &parameters)));
        }

        let mut scratch = status.clone();
        let mut ids = BTreeSet::new();
        for rsc in configured(status).into_iter().filter(|rsc| !devices.values().any(|device| device == rsc)) {
            self.learn_run(site, &mut scratch, rsc);
            let parameters = digest_parameters(status, rsc, node);
            for role in [Role::Started, Role::Promoted] {
                report.proofs.extend(self.find(run_key(status, rsc, node, role), &parameters));
            }
            ids.insert(&status.resources.definition(rsc).id);
        }

        self.passed.retain(|id| ids.contains(id));
        let mut proofs = Vec::from_iter(std::mem::take(&mut self.proofs));
        proofs.sort_by_key(|(_, proof)| proof.at);
        self.proofs = proofs.into_iter().rev().take(PROOFS_MAX).collect();
    }

    fn find(&self, key: String, parameters: &str) -> Option<(String, i64)> {
        let proof = self.proofs.get(&key).filter(|proof| proof.parameters == parameters)?;
        Some((key, proof.at))
    }

    fn add(&mut self, key: String, at: i64, parameters: String) {
        if self.proofs.get(&key).is_none_or(|known| known.at != at) {
            self.proofs.insert(key, Proof { at, parameters, ..Proof::default() });
        }
    }

    /// Stores a fencing under the configuration that the cluster had at its time.
    fn learn_fencing(&mut self, site: Site<'_>, target: &str, delegate: Option<&str>, ended: (i64, i64)) {
        let Some(past) = site.host.configuration_at(moment(ended.0, ended.1)) else { return };
        let Some(index) = past.nodes.find(target) else { return };
        let coverage = Coverage::read(&past.input, site.surroundings.sbd_timeout());
        let setup = FencingSetup::read(&past, &coverage, index);

        if has_only_watchdog(&past, &coverage, target) {
            self.add(setup.watchdog_key(), ended.0, String::new());
        }

        let Some(delegate) = delegate.and_then(|name| past.nodes.find(name)) else { return };
        let used = used_devices(site, &coverage, target, &past[delegate].name);
        for (_, rsc) in devices(&past).into_iter().filter(|(id, _)| used.iter().any(|own| own == id)) {
            self.add(setup.device_key(&past, rsc, delegate), ended.0, digest_parameters(&past, rsc, delegate));
        }
    }

    /// Stores the last run of a primitive if it had today's settings. A failure cancels the earlier runs.
    fn learn_run(&mut self, site: Site<'_>, scratch: &mut Status, rsc: RscId) {
        let Site { status, node, host, .. } = site;
        let key = |role| run_key(status, rsc, node, role);
        let run = LastRun::read(status, rsc, node);
        if matches!(run, LastRun::Failed) {
            self.proofs.remove(&key(Role::Started));
            self.proofs.remove(&key(Role::Promoted));
        }
        let (LastRun::Active(last) | LastRun::Stopped(last)) = &run else { return };
        if Digests::compare(scratch, rsc, last, node).change != Difference::None {
            return;
        }

        // The history has no timeouts. For a resource that has run for long, the configuration of its start is gone.
        let past = last.changed.and_then(|at| host.configuration_at(moment(at, 999_999_999)));
        let key_then = |role| {
            let past = past.as_ref()?;
            let id = &status.resources.definition(rsc).id;
            let rsc = configured(past).into_iter().find(|own| past.resources.definition(*own).id == *id)?;
            Some(run_key(past, rsc, past.nodes.find(&status[node].name)?, role))
        };

        let promoted_until = match local_instance(site, rsc) {
            Some(own) if status[own].role == Role::Promoted => run.until(status),
            // A demotion also follows a failed promotion.
            Some(own) if last.task == Task::Demote && status.recorded_failures(node, own).count == 0 => last.changed,
            _ => None,
        };
        for (role, until) in [(Role::Started, run.until(status)), (Role::Promoted, promoted_until)] {
            if let Some(at) = until {
                self.add(key_then(role).unwrap_or_else(|| key(role)), at, digest_parameters(status, rsc, node));
            }
        }
    }

    /// Records that the tests of a resource have passed.
    pub(super) fn note_passed(&mut self, id: &str) {
        self.passed.insert(id.to_owned());
    }

    pub(super) fn has_ever_passed(&self, id: &str) -> bool {
        self.passed.contains(id)
    }

    pub(super) fn has_proof(&self, key: &str) -> bool {
        self.proofs.contains_key(key)
    }

    /// Tests that the network is configured as it was after the proof with this key.
    pub(super) fn test_network(&mut self, key: &str, network: &str) -> Result<(), Tested> {
        let Some(proof) = self.proofs.get_mut(key) else { return Ok(()) };
        let digest = checksum(network.as_bytes(), DIGEST_LENGTH);
        if *proof.network.get_or_insert_with(|| digest.clone()) == digest {
            return Ok(());
        }
        Err(Tested::untested("the node's firewall, routes or network settings have changed since it last worked"))
    }

    /// Tests that the files are as they were at the proof with this key, if there is one.
    pub(super) fn test_files(&mut self, key: &str, footprint: &Footprint) -> Result<(), Tested> {
        let Some(proof) = self.proofs.get_mut(key) else { return Ok(()) };

        // Only times can tell at first. From then on the content does, so that a reboot or a copy of the same file is no change.
        let touched = footprint.touched_since(proof.at);
        if proof.files.is_none() && touched.is_none() {
            proof.files = Some(footprint.digest());
        }
        if proof.files == Some(footprint.digest()) {
            return Ok(());
        }
        Err(Tested::untested(format!("{} has changed since it last worked", touched.unwrap_or("one of its files"))))
    }
}

/// Returns the devices that a delegate's last fencing of a target has certainly used. The fencer's history does not name them.
fn used_devices(site: Site<'_>, coverage: &Coverage, target: &str, delegate: &str) -> Vec<String> {
    let mut used: Vec<String> = coverage.means(target, &[delegate]).into_iter().map(|means| means.device).collect();
    used.retain(|device| !coverage.can_fence(target, &[delegate], Some(device)));
    if coverage.are_enough(target, used.clone(), false) || site.status[site.node].name != delegate {
        return used;
    }

    // There are alternatives, and only the delegate's log says which one has worked.
    let mut logged = Vec::new();
    for run in read_agent_runs(&site.host.read_log(), &site.status.input.cib).into_iter().rev() {
        match run {
            Sign::FenceAgent { target: other, .. } if other != target => {}
            Sign::FenceAgent { device, error: None, .. } => logged.push(device),
            _ => break,
        }
        if coverage.are_enough(target, logged.clone(), false) {
            return logged;
        }
    }
    used
}
