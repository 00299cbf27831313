//! Passes saved inputs through the distribution's `crm_simulate`, the newest first.

use super::{elf, host};
use crate::{
    cibs::{Upgrader, recorded_time},
    questions::Progress,
    text::count,
    why::saved_inputs,
};
use core_diagnosis::{
    Finding, Severity,
    preflight::{replay::Replay, unexamined},
};
use core_status::Input;
use core_types::{Release, paths};
use core_xml::{Document, Limits};
use std::{
    fs::File,
    io::{self, Write},
    os::fd::AsRawFd,
    path::{Path, PathBuf},
    process,
    time::{Duration, Instant},
};

/// The outcome of a replay.
#[derive(Default)]
pub(super) struct Replayed {
    pub(super) replay: Replay,
    /// The number of inputs in the directory.
    pub(super) saved: usize,
    /// What was left out, and why.
    pub(super) findings: Vec<Finding>,
}

/// A file without a name, so that no copy of the CIB outlasts this process, however it ends.
struct Scratch(File);

impl Scratch {
    fn with(content: &[u8]) -> Result<Scratch, String> {
        // crm_simulate syncs what it writes, which would keep a disk busy.
        let create = || -> io::Result<Scratch> {
            let mut file = tempfile::tempfile_in("/dev/shm").or_else(|_| tempfile::tempfile())?;
            file.write_all(content)?;
            Ok(Scratch(file))
        };
        create().map_err(|error| format!("a temporary file cannot be written: {error}"))
    }

    fn path(&self) -> String {
        format!("/proc/{}/fd/{}", process::id(), self.0.as_raw_fd())
    }
}

/// Returns upstream's `crm_simulate`. Systole's own, which needs no library of Pacemaker, would always agree.
fn find_simulator() -> Result<PathBuf, String> {
    let program = host::find_program("crm_simulate").ok_or("crm_simulate is not installed")?;
    if elf::is_elf(&program) && matches!(elf::read(&program), Ok(None)) {
        return Err(format!("{} is not upstream's program", program.display()));
    }
    Ok(program)
}

/// Returns a saved CIB with upstream's graph for it, or the reason for skipping it.
async fn simulate(simulator: &Path, file: &Path, limit: Duration) -> Result<(Document, Document), String> {
    if !file.is_file() {
        return Err("it is not a regular file".to_owned());
    }

    // The scheduler may overwrite the file at any time, so both sides get one copy.
    let content = sys_cib::read_content(file).map_err(|error| format!("it is damaged ({error})"))?;
    let input = Scratch::with(&content)?;
    let mut cib = Document::parse_file(content, Limits::default())
        .map_err(|error| format!("it is damaged (malformed XML in line {})", error.line))?;
    cib.strip_text(cib.root());

    // Without a file for its output, crm_simulate would put a shadow CIB beside the real one.
    let output = Scratch::with(&[])?;
    let graph = Scratch::with(&[])?;
    let arguments = ["-Q", "-x", &input.path(), "--save-output", &output.path(), "--save-graph", &graph.path()];
    host::run(simulator, &arguments, limit).await?;

    let graph = sys_cib::read_plain(Path::new(&graph.path())).map_err(|_| "crm_simulate wrote no readable graph")?;
    Ok((cib, graph))
}

/// Replays the inputs in a directory, or else this node's, until the time is up.
pub(super) async fn run(
    directory: Option<&Path>,
    time_limit: Duration,
    release: Release,
    upgrader: &Upgrader,
    progress: Progress<'_>,
) -> Replayed {
    // A healthy node may have no inputs, but a directory that the user names should.
    let if_empty = if directory.is_some() { Severity::Unknown } else { Severity::Ok };
    let directory = directory.unwrap_or(Path::new(paths::SCHEDULER_INPUTS));
    let mut replayed = Replayed::default();
    let mut note = |severity, subject: &str, text: String, advice| {
        replayed.findings.push(unexamined(severity, subject, text, advice));
    };

    let files = if directory.exists() { saved_inputs(directory) } else { Ok(Vec::new()) };
    replayed.saved = files.as_ref().map_or(0, Vec::len);
    let (files, simulator) = match (files, find_simulator()) {
        (Ok(files), _) if files.is_empty() => {
            let text = format!("{} has no files such as pe-input-1.bz2", directory.display());
            note(if_empty, "inputs", text, "Only the DC saves inputs. Run preflight there, too");
            return replayed;
        }
        (Ok(files), Ok(simulator)) => (files, simulator),
        (Err(text), _) | (_, Err(text)) => {
            note(Severity::Unknown, "inputs", text, "A replay needs a directory of inputs and upstream's crm_simulate");
            return replayed;
        }
    };

    let deadline = Instant::now() + time_limit;
    for (done, file) in files.iter().enumerate() {
        progress("Replaying inputs", done, files.len());
        let name = file.file_name().unwrap_or_default().to_string_lossy();
        let outcome = simulate(&simulator, file, deadline.saturating_duration_since(Instant::now())).await;
        if Instant::now() >= deadline {
            let text = format!("The time limit was reached before the oldest {}", count(files.len() - done, "input"));
            note(Severity::Ok, "time-limit", text, "To replay more, raise --time-limit");
            break;
        }

        match outcome {
            Ok((cib, graph)) => {
                let time = recorded_time(&cib);
                replayed.replay.compare(&name, &Input::new(upgrader.upgrade(cib), time, release), &graph);
            }
            Err(reason) => note(Severity::Ok, &name, format!("Skipped {name}: {reason}"), ""),
        }
    }

    if replayed.replay.compared == 0 {
        note(Severity::Unknown, "inputs", "No input could be replayed".to_owned(), "");
    }
    replayed
}
