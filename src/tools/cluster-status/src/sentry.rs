//! Samples the local Corosync for the journal. core/pacemaker/diagnosis decides what the samples mean.
//!
//! One thread queries Corosync and another one keeps the time, so that neither a hung Corosync nor a long check looks like a
//! frozen host.

use crate::{corosync::STATISTICS, journal};
use core_diagnosis::journal::{Millis, Sample, Sentry};
use core_icmap::Value;
use core_types::CsError;
use std::{
    collections::BTreeMap,
    sync::mpsc::{RecvTimeoutError, SyncSender, sync_channel},
    thread,
    time::{Duration, Instant},
};
use sys_corosync::{cfg::Cfg, cmap::Cmap};

/// Interval between samples, and between attempts to connect.
const SAMPLE_INTERVAL: Duration = Duration::from_millis(400);
const CONNECT_INTERVAL: Duration = Duration::from_secs(1);
/// Number of samples after which the list of nodes is read again.
const SAMPLES_PER_LIST: usize = 25;

/// Starts the threads, which run until the program exits.
pub(crate) fn start(journal: journal::Shared) {
    let (sender, samples) = sync_channel(1);
    thread::spawn(move || {
        loop {
            let is_busy = send_samples(&sender) == Err(CsError::TryAgain);
            if sender.send(if is_busy { Sample::Busy } else { Sample::Absent }).is_err() {
                return;
            }
            thread::sleep(CONNECT_INTERVAL);
        }
    });

    thread::spawn(move || {
        let mut sentry = Sentry::default();
        let mut elapsed = Duration::ZERO;
        loop {
            // Time spent waiting for the journal's lock is no pause of the host, so only this wait counts.
            let begin = Instant::now();
            let sample = samples.recv_timeout(SAMPLE_INTERVAL);
            elapsed += begin.elapsed();
            if sample == Err(RecvTimeoutError::Disconnected) {
                return;
            }
            for sign in sentry.tick(sample.ok(), elapsed.as_millis().try_into().unwrap_or(Millis::MAX)) {
                journal.note(sign);
            }
        }
    });
}

/// Connects to Corosync, and sends samples until the connection fails.
fn send_samples(sender: &SyncSender<Sample>) -> Result<(), CsError> {
    let cfg = Cfg::connect()?;
    let settings: Cmap<()> = Cmap::connect()?;
    let statistics: Cmap<()> = Cmap::connect()?;
    statistics.set_map(STATISTICS)?;

    loop {
        let nodes = settings.nodes()?;
        for _ in 0..SAMPLES_PER_LIST {
            let sample = match read_sample(&cfg, &statistics, &nodes) {
                Err(CsError::TryAgain) => Sample::Busy,
                other => other?,
            };
            if sender.send(sample).is_err() {
                return Ok(());
            }
            thread::sleep(SAMPLE_INTERVAL);
        }
    }
}

fn read_sample(cfg: &Cfg, statistics: &Cmap<()>, nodes: &BTreeMap<u32, Option<String>>) -> Result<Sample, CsError> {
    let local = cfg.local_node()?;
    let name = nodes.get(&local).cloned().flatten().or_else(sys_os::node_name).unwrap_or_default();

    let mut links = BTreeMap::new();
    for (id, peer) in nodes.iter().filter(|(id, _)| **id != local) {
        let status = match cfg.node_status(*id) {
            Ok(status) => status,
            Err(error @ (CsError::TryAgain | CsError::Library)) => return Err(error),
            // The node has been removed, or the transport knows no links.
            Err(_) => continue,
        };
        let peer = peer.clone().unwrap_or_else(|| id.to_string());
        let enabled = status.links.iter().enumerate().filter(|(_, link)| link.enabled != 0);
        links.extend(enabled.map(|(number, link)| ((peer.clone(), number), link.connected != 0)));
    }

    #[expect(clippy::cast_possible_truncation, reason = "whole milliseconds are enough, and the cast saturates")]
    let pause = match statistics.value("stats.schedmiss.0.delay") {
        Ok(Value::Float(delay)) => statistics.number("stats.schedmiss.0.timestamp").map(|at| (at, delay as Millis)),
        Err(CsError::TryAgain) => return Err(CsError::TryAgain),
        _ => None,
    };
    Ok(Sample::State { name, links, pause })
}
