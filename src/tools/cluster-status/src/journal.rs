//! Keeps the journal in files. core/pacemaker/diagnosis knows their lines.
//!
//! A thread appends to one file and syncs it, so that a slow disk holds nothing up. A full file replaces the older one. The time of the
//! file's last change says until when the service has seen the cluster.

use core_diagnosis::journal::{Damage, Entry, Fact, Journal, Millis, Sign};
use core_messages::fencer::HistoryEntry;
use core_secrets::Quoter;
use std::{
    fs::{self, DirBuilder, File},
    io::{self, Read, Write},
    os::unix::fs::{DirBuilderExt, FileExt, OpenOptionsExt},
    path::{Path, PathBuf},
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    thread::{self, Thread},
    time::{Duration, SystemTime, UNIX_EPOCH},
};

/// The names of the files, the older one first.
const FILES: [&str; 2] = ["journal.old", "journal"];
/// Size in bytes from which a file is full. As much may wait for a disk that fails.
const FILE_MAX: usize = 4 << 20;
/// Time after which a failed write is repeated without new entries.
const RETRY_INTERVAL: Duration = Duration::from_secs(4);
/// Minimum time between two writes.
const WRITE_INTERVAL: Duration = Duration::from_millis(250);
/// Age from which a journal no longer tells the present.
const CURRENT_MAX: Millis = 10_000;

fn to_millis(time: SystemTime) -> Millis {
    time.duration_since(UNIX_EPOCH).map_or(0, |since| since.as_millis().try_into().unwrap_or(Millis::MAX))
}

/// Returns the time of day.
pub(crate) fn now() -> Millis {
    to_millis(SystemTime::now())
}

/// A journal, and what limits it.
#[derive(Debug, Default)]
pub(crate) struct StoredJournal {
    pub(crate) journal: Journal,
    /// When its service last saw the cluster.
    pub(crate) last_seen: Option<Millis>,
    /// What was wrong with its files when they were read.
    damage: Vec<String>,
    /// Why new entries are only in memory, if they are.
    pub(crate) write_error: Option<String>,
    /// Whether a file has a later format, and must be left alone.
    is_foreign: bool,
    /// The lines that are not on the disk yet.
    unsaved: String,
    /// The thread that writes them.
    writer: Option<Thread>,
}

impl StoredJournal {
    /// Reads the journal in a directory. It is empty if there is none.
    pub(crate) fn read(directory: &Path) -> StoredJournal {
        let mut stored = StoredJournal::default();
        let cib = crate::cibs::saved();
        let quoter = Quoter::new(&cib);
        for path in FILES.map(|name| directory.join(name)) {
            let problem = match stored.read_file(&path, &quoter) {
                Ok(None) => continue,
                Err(error) if error.kind() == io::ErrorKind::NotFound => continue,
                Err(error) => format!("cannot be read: {error}"),
                Ok(Some(Damage::Lines(lines))) => {
                    format!("has {}, whose facts are lost", crate::text::count(lines, "damaged line"))
                }
                Ok(Some(Damage::NewerFormat(format))) => {
                    stored.is_foreign = true;
                    format!(
                        "has format {format}, which needs a later version. Install that version, or move the file away"
                    )
                }
            };
            stored.damage.push(format!("The journal {} {problem}.", path.display()));
        }
        stored
    }

    fn read_file(&mut self, path: &Path, quoter: &Quoter<'_>) -> io::Result<Option<Damage>> {
        let (file, mut bytes) = (File::open(path)?, Vec::new());
        let changed = to_millis(file.metadata()?.modified()?);
        file.take(4 * FILE_MAX as u64).read_to_end(&mut bytes)?;
        let damage = self.journal.read_masked(&bytes, quoter);
        self.last_seen =
            Some(changed).filter(|changed| *changed > 0 && !matches!(damage, Some(Damage::NewerFormat(_))));
        Ok(damage)
    }

    /// Returns whether the journal reaches up to a time.
    pub(crate) fn covers(&self, time: Millis) -> bool {
        self.last_seen.is_some_and(|seen| time < seen + CURRENT_MAX && seen < now() + CURRENT_MAX)
    }

    /// Returns what is wrong with the journal's files, as sentences.
    pub(crate) fn problems(&self) -> impl Iterator<Item = &String> {
        self.damage.iter().chain(&self.write_error)
    }

    /// Returns the problems, and what the journal lacks up to a time, as sentences.
    pub(crate) fn remarks(&self, until: Millis) -> Vec<String> {
        let lack = match self.last_seen {
            _ if self.covers(until) => None,
            Some(seen) => Some(format!(
                "The journal ends at {}: the service cluster-status does not run, cannot write, or does not see the cluster.",
                crate::text::clock(seen)
            )),
            None => {
                Some("This node has no journal. To keep one, run: systemctl enable --now cluster-status".to_owned())
            }
        };
        self.problems().cloned().chain(lack).collect()
    }

    /// Adds entries. If too many wait for the disk, the file gets a gap in their place.
    pub(crate) fn add(&mut self, entries: Vec<Entry>) {
        // Even without entries, `last_seen` may be about to change.
        self.writer.iter().for_each(Thread::unpark);
        for entry in entries {
            if self.unsaved.len() > FILE_MAX {
                let mut dropped = Journal::default();
                dropped.read(self.unsaved.as_bytes());
                let since = dropped.entries().first().and_then(|first| match first.fact {
                    Fact::Gap(since) => since,
                    _ => Some(first.at),
                });
                self.unsaved = Entry { at: entry.at, fact: Fact::Gap(since) }.line();
            }
            self.unsaved += &entry.line();
            self.journal.add(entry);
        }
    }
}

/// The journal of the running program. Clones share it.
#[derive(Clone, Debug, Default)]
pub(crate) struct Shared(Arc<Mutex<StoredJournal>>);

impl Shared {
    /// Reads the journal in a directory, and starts the thread that continues it.
    pub(crate) fn open(directory: &Path) -> Shared {
        let mut stored = StoredJournal::read(directory);
        if stored.journal.has_ended_abruptly()
            && let Some(seen) = stored.last_seen
        {
            let end = stored.journal.entries().last().map_or(seen, |last| last.at.max(seen));
            stored.add(vec![Sign::Halted.noticed_at(end)]);
        }

        let shared = Shared(Arc::new(Mutex::new(stored)));
        shared.lock().problems().for_each(|problem| report(problem));
        let (own, mut writer) = (shared.clone(), Writer { directory: directory.to_owned(), lock: None, marked: None });
        thread::spawn(move || {
            own.lock().writer = Some(thread::current());
            loop {
                own.save(&mut writer);
                thread::sleep(WRITE_INTERVAL);
                thread::park_timeout(RETRY_INTERVAL);
            }
        });
        shared
    }

    pub(crate) fn lock(&self) -> MutexGuard<'_, StoredJournal> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Writes what is new. After an error, it waits for the next call.
    fn save(&self, writer: &mut Writer) {
        let (lines, last_seen, is_foreign) = {
            let mut stored = self.lock();
            (std::mem::take(&mut stored.unsaved), stored.last_seen, stored.is_foreign)
        };
        let result =
            if is_foreign { Err(io::Error::other("it has a later format")) } else { writer.append(&lines, last_seen) };
        let place = writer.directory.display();
        let error = result
            .err()
            .map(|error| format!("The journal in {place} cannot be written, and is only kept in memory: {error}."));
        let earlier = {
            let mut stored = self.lock();
            stored.unsaved.insert_str(0, if error.is_some() { &lines } else { "" });
            std::mem::replace(&mut stored.write_error, error.clone())
        };
        if earlier != error {
            report(error.as_deref().unwrap_or("The journal can be written again."));
        }
    }

    /// Records something that this node has just noticed.
    pub(crate) fn note(&self, sign: Sign) {
        let entry = sign.noticed_at(now());
        self.lock().add(vec![entry]);
    }

    /// Records the fencings in the fencer's history that have happened while this node saw nothing.
    pub(crate) fn add_missed(&self, history: &[HistoryEntry]) {
        let mut stored = self.lock();
        let mut missed = stored.journal.missed_fencings(history);
        missed.retain(|entry| stored.journal.gap_around(entry.at).is_some());
        stored.add(missed);
    }

    /// Records that the service stops, and waits a moment for the disk to get the last entries.
    pub(crate) fn close(&self) {
        self.note(Sign::ServiceStopped);
        thread::sleep(2 * WRITE_INTERVAL);
    }
}

fn report(problem: &str) {
    sys_os::print_error(format_args!("cluster-status: {}\n", core_status::printable(problem)));
}

/// The only program that writes to a directory.
struct Writer {
    directory: PathBuf,
    /// The directory, once it is locked.
    lock: Option<File>,
    /// The time that the file has.
    marked: Option<Millis>,
}

impl Writer {
    /// Appends all of `lines` or none, and gives the file the time `last_seen`.
    fn append(&mut self, lines: &str, last_seen: Option<Millis>) -> io::Result<()> {
        let directory = self.lock_directory()?;
        if lines.is_empty() && self.marked == last_seen {
            return Ok(());
        }
        let [older, path] = FILES.map(|name| self.directory.join(name));
        if fs::metadata(&path).is_ok_and(|file| file.len() >= FILE_MAX as u64) {
            fs::rename(&path, older)?;
        }
        // root may run the program in a directory of hacluster
        let mut options = File::options();
        let mut file =
            options.read(true).append(true).create(true).mode(0o640).custom_flags(libc::O_NOFOLLOW).open(path)?;
        let (length, mut last) = (file.metadata()?.len(), *b"\n");
        file.read_at(&mut last, length.saturating_sub(1))?;
        let text = match (length, last) {
            (0, _) => Journal::header() + lines,
            (_, [b'\n']) => lines.to_owned(),
            _ => format!("\n{lines}"),
        };
        let written =
            if text.is_empty() { Ok(()) } else { file.write_all(text.as_bytes()).and_then(|()| file.sync_data()) };
        if written.is_err() {
            let _ignored = file.set_len(length); // a part of a line is skipped when it is read
        } else if length == 0 {
            let _ignored = directory.sync_all(); // the lines must not be written twice
        }
        self.marked = if written.is_ok() { last_seen } else { self.marked };
        let time = UNIX_EPOCH + Duration::from_millis(self.marked.unwrap_or(0).unsigned_abs());
        let _ignored = file.set_modified(time); // as above
        written
    }

    fn lock_directory(&mut self) -> io::Result<File> {
        if let Some(directory) = &self.lock {
            return directory.try_clone();
        }
        DirBuilder::new().recursive(true).mode(0o750).create(&self.directory)?;
        let directory = File::open(&self.directory)?;
        directory.try_lock().map_err(|_| io::Error::other("another program has locked it"))?;
        self.lock.insert(directory).try_clone()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A journal in a new directory, without a thread.
    struct Trial(Shared, Writer);

    impl Trial {
        fn new(name: &str, file: &str) -> Trial {
            let directory = std::env::temp_dir().join(format!("systole-journal-{name}-{}", std::process::id()));
            fs::create_dir_all(&directory).expect("a directory");
            fs::write(directory.join("journal"), file).expect("a file");
            Trial(
                Shared(Arc::new(Mutex::new(StoredJournal::read(&directory)))),
                Writer { directory, lock: None, marked: None },
            )
        }

        fn write(&mut self, times: std::ops::Range<Millis>) -> StoredJournal {
            self.0.lock().last_seen = Some(times.end);
            self.0.lock().add(times.map(|at| Entry { at, fact: Fact::Dc(Some("n".repeat(200))) }).collect());
            self.0.save(&mut self.1);
            StoredJournal::read(&self.1.directory)
        }
    }

    impl Drop for Trial {
        fn drop(&mut self) {
            let _ignored = fs::remove_dir_all(&self.1.directory); // the test has ended
        }
    }

    #[test]
    fn a_cut_line_becomes_a_gap_and_is_reported() {
        let whole = Entry { at: 5, fact: Fact::Quorum(true) }.line();
        let stored = Trial::new("cut", &format!("{}{whole}{}", Journal::header(), &whole[..9])).write(70..71);
        let facts: Vec<&Fact> = stored.journal.entries().iter().map(|entry| &entry.fact).collect();
        assert!(matches!(facts[..], [Fact::Quorum(true), Fact::Gap(Some(5)), Fact::Dc(_)]), "{facts:?}");
        assert!(stored.remarks(71).concat().contains("has 1 damaged line"));
        assert!(stored.covers(71) && !stored.covers(71 + CURRENT_MAX));
    }

    #[test]
    fn a_later_format_is_left_alone_and_reported() {
        let mut trial = Trial::new("later", "{\"format\":2}\n");
        assert!(trial.write(1..2).remarks(2).concat().contains("format 2, which needs a later version"));
        assert_eq!(fs::read_to_string(trial.1.directory.join("journal")).expect("the file"), "{\"format\":2}\n");
        let stored = trial.0.lock();
        assert!(stored.write_error.is_some() && stored.journal.entries().len() == 1);
    }

    #[test]
    fn the_files_are_bounded_and_keep_the_newest_entries() {
        let mut trial = Trial::new("bounded", "");
        let stored = (0..6).map(|round| trial.write(round * 10_000..(round + 1) * 10_000)).last().expect("a round");
        let times: Vec<Millis> = stored.journal.entries().iter().map(|entry| entry.at).collect();
        assert_eq!(times, (20_000..60_000).collect::<Vec<_>>());
    }

    #[test]
    fn what_the_disk_has_missed_becomes_a_gap() {
        let mut trial = Trial::new("missed", "");
        let other = File::open(&trial.1.directory).expect("the directory");
        other.lock().expect("a lock");
        assert!(trial.write(1..50_000).journal.entries().is_empty());
        assert!(trial.0.lock().problems().any(|problem| problem.contains("another program")));
        drop(other);
        let stored = trial.write(50_000..50_001);
        assert_eq!(stored.journal.entries().first().map(|first| &first.fact), Some(&Fact::Gap(Some(1))));
        assert_eq!(trial.0.lock().write_error, None);
    }
}
