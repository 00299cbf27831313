//! Remembers when resources have run on a node, and when devices have fenced. Pacemaker forgets that at a restart or a cleanup.

use super::{Site, storage::local_instance};
use crate::{
    NodeReport,
    journal::{Sign, read_agent_runs},
    readiness::{
        dates::{LastRun, fencing_key, has_only_watchdog, run_key},
        subjects::{KEY_LENGTH, checksum, configured, devices, key_of, last_fencing},
    },
};
use core_cib_model::options::{FENCING_ACTION, FENCING_TIMEOUT, WATCHDOG_TIMEOUT};
use core_fencer::Coverage;
use core_messages::fencer::State;
use core_status::{NodeIndex, Role, RscId, Status, Task};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

const FORMAT: u32 = 1;
/// Maximum number of dates. The oldest are forgotten first.
const DATES_MAX: usize = 10_000;

/// What `verify` keeps between its runs. It is a stored format.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Memory {
    format: u32,
    /// Seconds since 1970, by the keys of the module `dates`.
    dates: BTreeMap<String, i64>,
    /// The dates of version 0.3, by checksums of settings. Each moves to `dates` once the cluster has those settings.
    proofs: BTreeMap<String, Value>,
    /// The ids of the resources whose validation has ever passed here.
    passed: BTreeSet<String>,
}

impl Memory {
    /// Reads the stored form. A damaged one is empty. `None` for a later format.
    #[must_use]
    pub fn decode(content: &[u8]) -> Option<Memory> {
        let value: Value = serde_json::from_slice(content).unwrap_or_default();
        let is_later = value["format"].as_u64().is_some_and(|format| format > FORMAT.into());
        (!is_later).then(|| serde_json::from_value(value).unwrap_or_default())
    }

    /// Returns the stored form.
    #[must_use]
    pub fn encode(&self) -> Vec<u8> {
        serde_json::to_vec(&Memory { format: FORMAT, ..self.clone() }).unwrap_or_default()
    }

    /// Learns what has happened since the last run, and adds the dates for today's resources and nodes to the report.
    pub(super) fn update(&mut self, site: Site<'_>, coverage: &Coverage, report: &mut NodeReport) {
        let Site { status, node, .. } = site;
        let devices = devices(status);
        // The keys of the dates, each with the text whose checksum was its key in version 0.3.
        let mut wanted = Vec::new();

        for target in status.nodes.ids().filter(|target| *target != node) {
            let name = &status[target].name;
            if let Some(last) = last_fencing(&site.surroundings.fencing, name).filter(|last| last.state == State::Done)
            {
                self.learn_fencing(site, name, last.delegate.as_deref(), last.ended);
            }

            let setup = former_fencing_setup(status, coverage, target);
            for (id, rsc) in &devices {
                wanted.push((fencing_key(name, Some(id)), key_of(status, *rsc, node, None) + &setup));
            }
            wanted.push((fencing_key(name, None), setup));
        }

        let mut ids = BTreeSet::new();
        for rsc in configured(status).into_iter().filter(|rsc| !devices.values().any(|device| device == rsc)) {
            self.learn_run(site, rsc);
            let id = &status.resources.definition(rsc).id;
            wanted.extend(
                [Role::Started, Role::Promoted].map(|role| (run_key(id, role), former_run_setup(site, rsc, role))),
            );
            ids.insert(id);
        }

        for (key, former) in wanted {
            let proof = self.proofs.remove(&checksum(former.as_bytes(), KEY_LENGTH));
            self.add(key.clone(), proof.and_then(|proof| proof["at"].as_i64()));
            report.dates.extend(self.dates.get(&key).map(|at| (key, *at)));
        }

        self.passed.retain(|id| ids.contains(id));
        let mut dates = Vec::from_iter(std::mem::take(&mut self.dates));
        dates.sort_by_key(|(_, at)| *at);
        self.dates = dates.into_iter().rev().take(DATES_MAX).collect();
    }

    fn add(&mut self, key: String, at: Option<i64>) {
        self.dates.extend(at.max(self.dates.get(&key).copied()).map(|at| (key, at)));
    }

    /// Credits a fencing to the devices that the cluster had at its time.
    fn learn_fencing(&mut self, site: Site<'_>, target: &str, delegate: Option<&str>, (seconds, nanos): (i64, i64)) {
        let ended = Duration::from_secs(seconds.unsigned_abs()) + Duration::from_nanos(nanos.unsigned_abs());
        let Some(past) = site.host.configuration_at(ended) else { return };
        let coverage = Coverage::read(&past.input, site.surroundings.sbd_timeout());
        if has_only_watchdog(&past, &coverage, target) {
            self.add(fencing_key(target, None), Some(seconds));
        }

        let Some(delegate) = delegate.and_then(|name| past.nodes.find(name)) else { return };
        for device in used_devices(site, &coverage, target, &past[delegate].name) {
            self.add(fencing_key(target, Some(&device)), Some(seconds));
        }
    }

    fn learn_run(&mut self, site: Site<'_>, rsc: RscId) {
        let Site { status, node, .. } = site;
        let run = LastRun::read(status, rsc, node);
        let (LastRun::Active(last) | LastRun::Stopped(last)) = &run else { return };

        let promoted_until = match local_instance(site, rsc) {
            Some(own) if status[own].role == Role::Promoted => run.until(status),
            // A demotion also follows a failed promotion.
            Some(own) if last.task == Task::Demote && status.recorded_failures(node, own).count == 0 => last.changed,
            _ => None,
        };
        let id = &status.resources.definition(rsc).id;
        self.add(run_key(id, Role::Started), run.until(status));
        self.add(run_key(id, Role::Promoted), promoted_until);
    }

    /// Records that the validation of a resource has passed.
    pub(super) fn note_passed(&mut self, id: &str) {
        self.passed.insert(id.to_owned());
    }

    pub(super) fn has_ever_passed(&self, id: &str) -> bool {
        self.passed.contains(id)
    }
}

/// Returns the settings under which version 0.3 has stored a run.
fn former_run_setup(Site { status, node, .. }: Site<'_>, rsc: RscId, role: Role) -> String {
    let operations = status.resources.definition(rsc).operations.iter();
    let monitors = operations.filter(|own| own.name == "monitor").map(|own| ("monitor", own.interval));

    let mut text = key_of(status, rsc, node, None);
    for (name, interval) in monitors.chain([(if role == Role::Promoted { "promote" } else { "start" }, 0)]) {
        let settings = status.operations(rsc).settings(name, interval, &Task::of(name));
        text.extend([name, settings.meta.get("timeout").map_or("", String::as_str)]);
    }
    text
}

/// Returns the settings under which version 0.3 has stored the fencing of a node.
fn former_fencing_setup(status: &Status, coverage: &Coverage, target: NodeIndex) -> String {
    let name = &status[target].name;
    let mut parts = vec![name.clone()];
    let options = &status.options.all;
    let watchdog_timeout = options.configured(WATCHDOG_TIMEOUT).unwrap_or_default();
    parts.extend(
        [options.spelling(FENCING_ACTION), options.spelling(FENCING_TIMEOUT), watchdog_timeout].map(str::to_owned),
    );
    for (id, rsc) in devices(status) {
        if coverage.definition(id).is_some_and(|query| query.serves(name) != Some(false)) {
            parts.push(key_of(status, rsc, target, None));
        }
    }
    parts.extend(coverage.levels(name).iter().map(|level| level.join(",")));
    parts.join("\0")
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
