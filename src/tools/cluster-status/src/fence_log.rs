//! Reads what is added to Pacemaker's log, where the fencer names devices and quotes the errors of their agents.

use crate::surroundings::pacemaker_settings;
use core_diagnosis::journal::{Journal, Observation, Sign, read_agent_runs};
use core_messages::fencer::{HistoryEntry, State};
use core_types::paths;
use core_xml::Document;
use std::{
    collections::BTreeSet,
    fs::{self, File},
    io::{self, Read, Seek, SeekFrom},
    path::PathBuf,
};
use sys_os::local_time_at;

/// Maximum number of bytes that are read at once, from the end of the log.
const READ_MAX: u64 = 2 << 20;

/// A position in the log.
#[derive(Debug)]
pub(crate) struct FenceLog {
    path: PathBuf,
    position: u64,
}

impl FenceLog {
    /// Returns the log's beginning.
    pub(crate) fn at_start() -> FenceLog {
        let path = sys_pacemaker_daemon::option("logfile")
            .or_else(|| pacemaker_settings().option("logfile").map(str::to_owned));
        FenceLog { path: path.unwrap_or(paths::LOG.to_owned()).into(), position: 0 }
    }

    /// Returns the log's current end.
    pub(crate) fn at_end() -> FenceLog {
        let log = FenceLog::at_start();
        FenceLog { position: fs::metadata(&log.path).map_or(0, |file| file.len()), ..log }
    }

    /// Returns the text that was added since the last call.
    pub(crate) fn read(&mut self) -> io::Result<String> {
        let mut file = File::open(&self.path)?;
        let length = file.metadata()?.len();

        // A log that has shrunk was rotated.
        let begin = if length < self.position { 0 } else { self.position }.max(length.saturating_sub(READ_MAX));
        let mut bytes = Vec::new();
        file.seek(SeekFrom::Start(begin))?;
        file.take(length - begin).read_to_end(&mut bytes)?;
        self.position = length;
        Ok(String::from_utf8_lossy(&bytes).into_owned())
    }
}

/// Returns the runs of fence agents in a journal, which include those on other nodes.
pub(crate) fn recorded_runs(journal: &Journal) -> Vec<Observation> {
    journal.observations().filter(|own| matches!(own.sign, Sign::FenceAgent { .. })).cloned().collect()
}

/// Returns the runs on the node `local` that belong to each target's last fencing.
pub(crate) fn logged_runs(history: &[HistoryEntry], cib: &Document, local: &str) -> Vec<Observation> {
    let log = FenceLog::at_start().read().unwrap_or_default();
    let mut targets = BTreeSet::new();
    let mut runs = Vec::new();
    for entry in history
        .iter()
        .filter(|entry| matches!(entry.state, State::Failed | State::Done) && targets.insert(&entry.target))
    {
        // Once all devices have failed, upstream can name the requesting node as the delegate. Then only the time tells.
        let is_local = entry.delegate.as_ref().is_some_and(|node| node.eq_ignore_ascii_case(local));
        let text = if is_local { &log } else { &lines_before(&log, entry.ended.0) };

        let is_own =
            |sign: &Sign| matches!(sign, Sign::FenceAgent { target, .. } if entry.target.eq_ignore_ascii_case(target));
        let at = entry.ended.0.saturating_mul(1000);
        let mut own: Vec<Sign> = read_agent_runs(text, cib).into_iter().filter(is_own).collect();
        if entry.state == State::Done {
            own.drain(..own.len().saturating_sub(1));
        }
        runs.extend(own.into_iter().map(|sign| Observation { node: None, at, sign }));
    }
    runs
}

/// Returns the lines from the minute of a time, and from the minute before.
fn lines_before(log: &str, time: i64) -> String {
    let minutes = [time.saturating_sub(60), time].map(|time| {
        let at = local_time_at(time.try_into().unwrap_or(0));
        format!("{} {:02} {:02}:{:02}:", at.month_name(), at.day, at.hour, at.minute)
    });
    log.split_inclusive('\n').filter(|line| minutes.iter().any(|minute| line.starts_with(minute))).collect()
}
