//! Follows the local Corosync, for the views and for the journal. core/pacemaker/diagnosis decides what the samples mean.
//!
//! One thread queries Corosync and another one keeps the time, so that neither a hung Corosync nor a long check looks like a
//! frozen host.

use crate::{
    corosync::{self, Corosync, Peer, Session},
    journal,
};
use core_diagnosis::journal::{Millis, Sample, Sentry};
use core_types::CsError;
use std::{
    sync::mpsc::{RecvTimeoutError, SyncSender, sync_channel},
    thread,
    time::{Duration, Instant},
};
use tokio::sync::watch;

/// Interval between samples, and between attempts to connect.
const SAMPLE_INTERVAL: Duration = Duration::from_millis(800);
/// Time to notice a loss below which samples are twice as frequent, so that a node gets one before it is fenced.
const QUICK_DETECTION: Duration = Duration::from_secs(6);
/// Time after which the sentry ticks without a sample.
const TICK_INTERVAL: Duration = Duration::from_millis(850);
/// Interval at which the whole state is read while neither the membership nor a link changes.
const STATE_INTERVAL: Duration = Duration::from_secs(10);

/// Starts the threads, which run until the program exits. Returns the state, which is `None` while Corosync does not answer.
pub(crate) fn start(journal: journal::Shared) -> watch::Receiver<Option<Corosync>> {
    let (sender, samples) = sync_channel(1);
    thread::spawn(move || {
        loop {
            let is_busy = send_samples(&sender) == Err(CsError::TryAgain);
            if sender.send((if is_busy { Sample::Busy } else { Sample::Absent }, None)).is_err() {
                return;
            }
            thread::sleep(SAMPLE_INTERVAL);
        }
    });

    let (states, receiver) = watch::channel(None);
    thread::spawn(move || {
        let mut sentry = Sentry::default();
        let mut elapsed = Duration::ZERO;
        let mut answered_at = Duration::ZERO;
        loop {
            // Time spent waiting for the journal's lock is no pause of the host, so only this wait counts.
            let begin = Instant::now();
            let (sample, state) = match samples.recv_timeout(TICK_INTERVAL) {
                Ok((sample, state)) => (Some(sample), state),
                Err(RecvTimeoutError::Timeout) => (None, None),
                Err(RecvTimeoutError::Disconnected) => return,
            };
            elapsed += begin.elapsed();

            if matches!(sample, Some(Sample::State { .. })) {
                answered_at = elapsed;
            }
            if state.is_some() {
                states.send_replace(state);
            } else if sample == Some(Sample::Absent) || elapsed - answered_at > corosync::TIMEOUT {
                states.send_if_modified(|state| state.take().is_some());
            }
            for sign in sentry.tick(sample, elapsed.as_millis().try_into().unwrap_or(Millis::MAX)) {
                journal.note(sign);
            }
        }
    });
    receiver
}

/// Connects to Corosync, and sends samples until a call fails. A sample comes with the whole state if that was read.
fn send_samples(sender: &SyncSender<(Sample, Option<Corosync>)>) -> Result<(), CsError> {
    let mut session = Session::connect()?;
    loop {
        let read_at = Instant::now();
        let state = session.read()?;
        let (name, peers) = (corosync::local_name(Some(&state)), state.peers.clone());
        let interval = SAMPLE_INTERVAL / if state.facts.detection < QUICK_DETECTION { 2 } else { 1 };

        let mut unsent = Some(state);
        let mut pause = session.read_pause()?;
        loop {
            let asked_at = Instant::now();
            let links = session.sample_links(&peers)?;
            let is_known = |peer: &Peer| {
                peer.links.iter().all(|(number, is_up)| links.get(&(peer.name.clone(), *number)) == Some(is_up))
            };
            let are_links_known = peers.iter().all(is_known);
            // A pause that matters delays an answer, or changes the membership.
            if asked_at.elapsed() > interval / 8 {
                pause = session.read_pause()?;
            }

            let sample = Sample::State { name: name.clone(), links, pause };
            if sender.send((sample, unsent.take())).is_err() {
                return Ok(());
            }

            thread::sleep(interval);
            if session.follow_membership()? || !are_links_known || read_at.elapsed() >= STATE_INTERVAL {
                break;
            }
        }
    }
}
