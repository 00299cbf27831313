//! Reads what is added to Pacemaker's log, where the fencer names devices and quotes the errors of their agents.

use crate::settings::pacemaker_settings;
use core_diagnosis::journal::{Journal, Observation, Sign, read_agent_runs};
use core_messages::fencer::{HistoryEntry, State};
use core_types::paths;
use core_xml::Document;
use std::{
    fs::{self, File},
    io::{self, Read, Seek, SeekFrom},
    path::PathBuf,
};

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

/// Returns the last runs in the log for the targets whose last failed fencing the node `local` has executed.
pub(crate) fn logged_runs(history: &[HistoryEntry], cib: &Document, local: &str) -> Vec<Observation> {
    let with_time = |sign: Sign| {
        let Sign::FenceAgent { target, .. } = &sign else { return None };
        let entry =
            history.iter().find(|entry| entry.state == State::Failed && entry.target.eq_ignore_ascii_case(target))?;
        let is_local = entry.delegate.as_ref()?.eq_ignore_ascii_case(local);
        is_local.then(|| Observation { node: None, at: entry.ended.0.saturating_mul(1000), sign })
    };
    read_agent_runs(&FenceLog::at_start().read().unwrap_or_default(), cib).into_iter().filter_map(with_time).collect()
}
