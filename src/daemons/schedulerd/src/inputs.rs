//! The files in which the scheduler's inputs are saved, so that users can see later why the cluster did something.

use crate::saver::{Job, Saver, Slot};
use core_cib_model::options::{self, OptionKey, SeriesLimit};
use core_xml::{Document, cib_digest};
use std::{collections::HashMap, fs, path::PathBuf};

/// A series of files, which starts again when it reaches its limit.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Series {
    name: &'static str,
    /// The cluster option with the number of files.
    pub(crate) option: OptionKey<SeriesLimit>,
}

/// Inputs that led to errors, to warnings, and all others.
pub(crate) const ERRORS: Series = Series { name: "pe-error", option: options::ERROR_SERIES_MAX };
pub(crate) const WARNINGS: Series = Series { name: "pe-warn", option: options::WARNING_SERIES_MAX };
pub(crate) const OTHERS: Series = Series { name: "pe-input", option: options::INPUT_SERIES_MAX };

/// The saved inputs.
pub(crate) struct Inputs {
    folder: PathBuf,
    saver: Saver,
    /// The digest and the file of the last input, unless the cluster's options forbade to save it.
    last: Option<(String, Slot)>,
    /// The numbers that the counter files will have once the waiting inputs are written.
    upcoming: HashMap<PathBuf, u32>,
}

impl Inputs {
    pub(crate) fn new(folder: PathBuf, saver: Saver) -> Inputs {
        Inputs { folder, saver, last: None, upcoming: HashMap::new() }
    }

    /// Chooses the file for an input. `limit` is the value of the series' option. Returns `None` if that forbids to save it.
    pub(crate) fn reserve(&mut self, cib: &Document, series: Series, limit: SeriesLimit) -> Option<Slot> {
        if limit == SeriesLimit::Nothing {
            self.last = None;
            return None;
        }

        // The files have the last word: a write may have failed, or an administrator may have removed them.
        if self.saver.is_idle() {
            self.upcoming.clear();
        }

        let digest = cib_digest(cib, cib.root());
        let slot = match self.last.take() {
            Some((last, slot)) if last == digest => Slot { is_repeat: true, ..slot },
            _ => self.next_slot(series, limit),
        };
        self.upcoming.insert(slot.counter.clone(), slot.next);
        self.last = Some((digest, slot.clone()));
        Some(slot)
    }

    fn next_slot(&self, series: Series, limit: SeriesLimit) -> Slot {
        let counter = self.folder.join(format!("{}.last", series.name));
        let stored = || fs::read_to_string(&counter).ok()?.trim().parse().ok();
        let number = self.upcoming.get(&counter).copied().or_else(stored).unwrap_or(0);
        let file = self.folder.join(format!("{}-{number}.bz2", series.name));
        Slot { file, counter, next: next_number(number, limit), is_repeat: false }
    }

    /// Has an input written in the background. See [`Saver::save`].
    pub(crate) fn save(&mut self, job: Job) {
        self.saver.save(job);
    }

    /// Blocks until all inputs are written.
    pub(crate) fn flush(&mut self) {
        self.saver.flush();
    }
}

/// Returns the number of the next file. It starts again at 0 when it reaches the `limit`.
fn next_number(number: u32, limit: SeriesLimit) -> u32 {
    let next = number.wrapping_add(1);
    match limit {
        SeriesLimit::Files(count) if next >= count.get() => 0,
        _ => next,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::saver::BACKLOG_MAX;
    use core_types::Level;
    use std::{path::Path, sync::mpsc};

    /// Returns inputs whose thread pauses at each log line until its level is received.
    fn inputs_in(folder: &Path) -> (Inputs, mpsc::Receiver<Level>) {
        let (report, levels) = mpsc::sync_channel(0);
        let saver = Saver::start(move |line| report.send(line.level).unwrap()).expect("a thread");
        (Inputs::new(folder.to_owned(), saver), levels)
    }

    /// Saves a CIB that counts as `length` bytes, and returns its file.
    fn save(inputs: &mut Inputs, epoch: u32, length: usize) -> PathBuf {
        let mut cib = Document::new("cib");
        cib.set_attribute(cib.root(), "epoch", &epoch.to_string());
        let slot = inputs.reserve(&cib, OTHERS, SeriesLimit::All).expect("a file");
        let file = slot.file.clone();
        inputs.save(Job { slot, cib, length, time: 0 });
        file
    }

    fn epoch_in(file: &Path) -> Option<u32> {
        let cib = sys_cib::read_plain(file).ok()?;
        cib.attribute(cib.root(), "epoch")?.parse().ok()
    }

    #[test]
    fn an_input_is_saved_again_only_after_a_failed_write() {
        let temporary = tempfile::tempdir().expect("a temporary directory");
        let folder = temporary.path().join("inputs");
        let (mut inputs, levels) = inputs_in(&folder);
        let file = save(&mut inputs, 1, 0);
        assert_eq!(levels.recv(), Ok(Level::Error));

        fs::create_dir(&folder).unwrap();
        assert_eq!(save(&mut inputs, 1, 0), file);
        inputs.flush();
        assert_eq!(epoch_in(&file), Some(1));

        fs::remove_file(&file).unwrap();
        assert_eq!(save(&mut inputs, 1, 0), file);
        assert_eq!(levels.recv(), Ok(Level::Info));
        assert!(!file.exists());
    }

    #[test]
    fn inputs_get_their_own_files_while_the_disk_stalls() {
        let folder = tempfile::tempdir().expect("a temporary directory");
        let (mut inputs, levels) = inputs_in(folder.path());
        save(&mut inputs, 0, 0);
        // The thread pauses at this repeat.
        let files = [0, 1, 2, 3].map(|epoch| save(&mut inputs, epoch, 0));
        assert!(!files[1].exists());

        assert_eq!(levels.recv(), Ok(Level::Info));
        inputs.flush();
        assert_eq!(files.map(|file| epoch_in(&file)), [0, 1, 2, 3].map(Some));
        assert_eq!(fs::read_to_string(folder.path().join("pe-input.last")).unwrap(), "4");
    }

    #[test]
    fn a_full_backlog_waits_for_the_disk_and_drops_nothing() {
        let folder = tempfile::tempdir().expect("a temporary directory");
        let (mut inputs, _levels) = inputs_in(folder.path());
        let first = save(&mut inputs, 1, BACKLOG_MAX);
        let second = save(&mut inputs, 2, 1);
        assert_eq!(epoch_in(&first), Some(1));

        let third = save(&mut inputs, 3, BACKLOG_MAX + 1);
        assert_eq!([second, third].map(|file| epoch_in(&file)), [Some(2), Some(3)]);
    }

    #[test]
    fn a_removed_counter_starts_the_series_again() {
        let folder = tempfile::tempdir().expect("a temporary directory");
        let (mut inputs, _levels) = inputs_in(folder.path());
        let first = save(&mut inputs, 1, 0);
        inputs.flush();

        fs::remove_file(folder.path().join("pe-input.last")).unwrap();
        assert_eq!(save(&mut inputs, 2, 0), first);
        inputs.flush();
    }

    #[test]
    fn a_full_series_starts_again() {
        let five = SeriesLimit::Files(5.try_into().unwrap());
        assert_eq!(next_number(3, five), 4);
        assert_eq!(next_number(4, five), 0);
        assert_eq!(next_number(4, SeriesLimit::All), 5);
    }
}
