//! Follows the local Corosync, for the views and for the journal. core/pacemaker/diagnosis decides what the samples mean.
//!
//! One thread queries Corosync and another one keeps the time, so that neither a hung Corosync nor a long check looks like a
//! frozen host.

use crate::{
    corosync::{self, Corosync, Peer, Session},
    daemons::ANSWER_TIMEOUT,
    journal,
};
use core_cib_model::values::to_millis;
use core_diagnosis::{
    Answer, Silence, Source, Unanswered,
    journal::{CorosyncMonitor, Millis, Sample, Sign},
};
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
/// Time after which the monitor ticks without a sample.
const TICK_INTERVAL: Duration = Duration::from_millis(850);
/// Interval at which the whole state is read while neither the membership nor a link changes.
const STATE_INTERVAL: Duration = Duration::from_secs(10);

/// Difference between the wall clock and the monotonic one that counts as a step.
const STEP_MIN: Millis = 1000;

/// A sample, with the whole state if that was read, or with the reason why it cannot be.
type Reading = (Sample, Option<Result<Corosync, Silence>>);

/// Starts the threads, which run until the program exits. Returns the state.
pub(crate) fn start(journal: journal::Shared) -> watch::Receiver<Answer<Corosync>> {
    let (sender, samples) = sync_channel(1);
    thread::spawn(move || {
        loop {
            let reading = match send_samples(&sender) {
                Ok(()) | Err(CsError::TryAgain) => (Sample::Busy, None),
                Err(error) => (Sample::Absent, Some(Err(corosync::silence_of(error)))),
            };
            if sender.send(reading).is_err() {
                return;
            }
            thread::sleep(SAMPLE_INTERVAL);
        }
    });

    let (states, receiver) = watch::channel(Err(Unanswered(Source::Corosync, Silence::Timeout)));
    thread::spawn(move || {
        let mut monitor = CorosyncMonitor::default();
        let mut elapsed = Duration::ZERO;
        let mut answered_at = Duration::ZERO;
        let mut clocks = (Instant::now(), journal::now());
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
            if let Some(state) = state.or((elapsed - answered_at > ANSWER_TIMEOUT).then_some(Err(Silence::Timeout))) {
                let state = state.map_err(|silence| Unanswered(Source::Corosync, silence));
                states.send_if_modified(|known| std::mem::replace(known, state) != *known);
            }

            let (instant, time) = std::mem::replace(&mut clocks, (Instant::now(), journal::now()));
            let step = clocks.1 - time - Millis::from(to_millis(clocks.0 - instant));
            if step.abs() > STEP_MIN {
                journal.note(Sign::ClockStepped(step));
            }
            for sign in monitor.tick(sample, elapsed.as_millis().try_into().unwrap_or(Millis::MAX)) {
                journal.note(sign);
            }
        }
    });
    receiver
}

/// Connects to Corosync, and sends samples until a call fails. A sample comes with the whole state if that was read.
fn send_samples(sender: &SyncSender<Reading>) -> Result<(), CsError> {
    let mut session = Session::connect()?;
    loop {
        let read_at = Instant::now();
        let state = session.read()?;
        let (name, peers) = (corosync::local_name(Some(&state)), state.peers.clone());
        let interval = SAMPLE_INTERVAL / if state.facts.detection < QUICK_DETECTION { 2 } else { 1 };

        let mut unsent = Some(Ok(state));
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
