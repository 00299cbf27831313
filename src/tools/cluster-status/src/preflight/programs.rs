//! Finds the running and the installed programs that use the cluster's libraries.

use super::elf::{self, Linked};
use crate::questions::Progress;
use core_diagnosis::{
    Finding, Severity,
    preflight::{
        programs::{Linkage, Program, is_cluster_library, is_part_of_stack},
        unexamined,
    },
};
use core_types::Release;
use std::{
    collections::{BTreeMap, BTreeSet},
    fs,
    os::unix::fs::MetadataExt,
    path::{Path, PathBuf},
    sync::mpsc::{self, RecvTimeoutError, Sender},
    thread,
    time::{Duration, Instant},
};

/// The directories that are always searched.
const DIRECTORIES: [&str; 11] = [
    "/usr/bin",
    "/usr/sbin",
    "/usr/lib",
    "/usr/lib64",
    "/usr/libexec",
    "/usr/local",
    "/bin",
    "/sbin",
    "/lib",
    "/lib64",
    "/opt",
];
/// Timeout for the whole search.
const SEARCH_TIMEOUT: Duration = Duration::from_secs(300);

/// What the search reports. It runs on another thread, because a file system can hang.
enum Event {
    Progress { done: usize, all: usize },
    Found { path: String, is_running: bool, linked: Linked },
    Gap(Finding),
    End,
}

struct Search(Sender<Event>);

impl Search {
    fn report(&self, event: Event) {
        let _ignored = self.0.send(event); // the time is up
    }

    fn run(&self, directories: &[PathBuf]) {
        let processes = fs::read_dir("/proc").into_iter().flatten().flatten();
        for process in processes.filter(|entry| entry.file_name().to_string_lossy().parse::<u32>().is_ok()) {
            self.read_process(&process.path());
        }

        let roots: BTreeSet<PathBuf> = directories.iter().filter_map(|path| path.canonicalize().ok()).collect();
        let files: BTreeSet<PathBuf> = roots.iter().flat_map(|root| self.list_files(root, &roots)).collect();
        for (done, file) in files.iter().enumerate() {
            self.report(Event::Progress { done, all: files.len() });
            self.read_file(&file.to_string_lossy(), file, false);
        }
        self.report(Event::End);
    }

    /// Reads `source` as the file `path`. Returns whether it is a user of the cluster's libraries.
    fn read_file(&self, path: &str, source: &Path, is_running: bool) -> bool {
        match elf::read(source) {
            Ok(None) => false,
            Ok(Some(linked)) => {
                let is_user = linked.library.is_none();
                self.report(Event::Found { path: path.to_owned(), is_running, linked });
                is_user
            }
            Err(reason) => {
                let problem = format!("names a cluster library, but its symbols cannot be read: {reason}");
                self.report_unreadable(path, &problem);
                true
            }
        }
    }

    fn report_unreadable(&self, path: &str, predicate: &str) {
        let text = format!("{path} {predicate}");
        self.report(Event::Gap(unexamined(Severity::Warning, path, text, "Try it on a test node")));
    }

    /// Reads all code of a process that has loaded one of the cluster's libraries.
    fn read_process(&self, process: &Path) {
        let maps = fs::read(process.join("maps")).unwrap_or_default();
        let maps = String::from_utf8_lossy(&maps);
        let code = maps.lines().filter(|line| line.split(' ').nth(1).is_some_and(|rights| rights.contains('x')));
        let files: BTreeSet<&str> = code.filter_map(|line| Some(former_path(&line[line.find('/')?..]))).collect();
        if !files.iter().filter_map(|path| path.rsplit('/').next()).any(is_cluster_library) {
            return;
        }

        // A container has its own libraries.
        let identity = |path: &Path| path.metadata().ok().map(|found| (found.dev(), found.ino()));
        if identity(&process.join("root")) != identity(Path::new("/")) {
            return;
        }
        let Ok(program) = fs::read_link(process.join("exe")) else { return };
        let program = program.to_string_lossy();
        let program = former_path(&program);

        // These links also lead to a deleted program, and into a private /tmp.
        let mut has_user = false;
        for path in files {
            let source = if path == program { process.join("exe") } else { process.join(format!("root{path}")) };
            has_user |= self.read_file(path, &source, true);
        }
        if !has_user && process.join("exe").exists() {
            self.report_unreadable(program, "has loaded a cluster library at run time, so its symbols are unknown");
        }
    }

    /// Returns the executables and libraries below one of the `roots`, without following links.
    fn list_files(&self, root: &Path, roots: &BTreeSet<PathBuf>) -> Vec<PathBuf> {
        let device = root.metadata().map(|found| found.dev()).ok();
        let mut files = Vec::new();
        let mut pending = vec![root.to_owned()];

        while let Some(path) = pending.pop() {
            let Ok(found) = path.symlink_metadata() else { continue };
            let name = path.to_string_lossy();
            if !found.is_dir() {
                if found.is_file() && (found.mode() & 0o111 != 0 || name.contains(".so") || path == root) {
                    files.push(path);
                }
            } else if Some(found.dev()) == device {
                pending.extend(fs::read_dir(&path).into_iter().flatten().flatten().map(|entry| entry.path()));
            } else if !roots.contains(&path) {
                // It may be the cluster's, and an open file would delay its unmount.
                let text = format!("{name} is another file system, and was not searched");
                self.report(Event::Gap(unexamined(Severity::Ok, &name, text, "To search it, name it with --programs")));
            }
        }
        files
    }
}

/// Returns a path from /proc without the mark for a file that was deleted or replaced.
fn former_path(path: &str) -> &str {
    path.trim_end_matches(" (deleted)")
}

/// Checks the programs of this node, and those in `further` places. Also returns what could not be checked.
pub(super) fn examine(further: &[PathBuf], release: Release, progress: Progress<'_>) -> (Vec<Program>, Vec<Finding>) {
    let directories = [&DIRECTORIES.map(PathBuf::from), further].concat();
    let (sender, events) = mpsc::channel();
    let _detached = thread::Builder::new().spawn(move || Search(sender).run(&directories)); // a failure closes the channel

    let mut libraries = BTreeMap::<String, Linkage>::new();
    let mut users = BTreeMap::new();
    let mut gaps = Vec::new();
    let deadline = Instant::now() + SEARCH_TIMEOUT;
    loop {
        match events.recv_timeout(deadline.saturating_duration_since(Instant::now())) {
            Ok(Event::Progress { done, all }) => progress("Reading programs", done, all),
            // Systole's library may already be installed beside upstream's.
            Ok(Event::Found { linked: Linked { library: Some(soname), linkage }, .. }) => {
                let library = libraries.entry(soname).or_default();
                library.needed.extend(linkage.needed);
                library.exports.extend(linkage.exports);
            }
            // After an upgrade, the file on disk is the one that starts next.
            Ok(Event::Found { path, is_running, linked }) => {
                let was_running = matches!(users.get(&path), Some((true, _)));
                users.insert(path, (is_running || was_running, linked.linkage));
            }
            Ok(Event::Gap(gap)) if gaps.contains(&gap) => {}
            Ok(Event::Gap(gap)) => gaps.push(gap),
            Ok(Event::End) => break,
            Err(RecvTimeoutError::Timeout | RecvTimeoutError::Disconnected) => {
                let text = "The search for programs did not finish";
                gaps.push(unexamined(Severity::Unknown, "programs", text, "Look for a file system that hangs"));
                break;
            }
        }
    }

    users.retain(|path, _| !is_part_of_stack(path));
    let check =
        |(path, (is_running, linkage))| Program { is_running, ..Program::check(path, &linkage, &libraries, release) };
    (users.into_iter().map(check).collect(), gaps)
}
