//! Files that tell the next executor which agents and jobs this one has left running.
//!
//! Each file has one line for the work: `agent TIMEOUT_MS GROUP` or `job TIMEOUT_MS UNIT`. The second line has the resource, up to a
//! NUL. A file is written before its work begins. An agent's process id and start time follow the NUL once they are known.

use crate::events::{Event, Events};
use core_agents::ProcessExit;
use core_executor::{Executor, Now, OperationId, Work, Worker};
use core_types::{Level, paths::EXECUTOR_RECORDS};
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::fs::{self, DirBuilder, File};
use std::io::{self, Write};
use std::os::unix::fs::DirBuilderExt;
use std::path::{Path, PathBuf};
use std::rc::Rc;
use std::time::Duration;
use sys_pacemaker_daemon::Logger;
use sys_poll::Readable;
use sys_process::{Orphan, ProcessIdentity};
use tokio::task::spawn_local;

/// Time that an agent without a timeout is assumed to run if its process is unknown.
const UNKNOWN_TIMEOUT: Duration = Duration::from_secs(60);

/// Returns the start of a record.
fn encode(work: &Work) -> String {
    let worker = match &work.worker {
        Worker::Agent { timeout, kills_group } => {
            format!("agent {} {kills_group}", timeout.unwrap_or_default().as_millis())
        }
        Worker::Job { unit, timeout } => format!("job {} {unit}", timeout.as_millis()),
    };
    format!("{worker}\n{}\0", work.resource)
}

/// Reads a record. Returns `None` if it is incomplete, so that its agent cannot have started.
fn decode(text: &str) -> Option<(Work, Option<ProcessIdentity>)> {
    let (worker, rest) = text.split_once('\n')?;
    let (resource, process) = rest.rsplit_once('\0')?;
    let worker = match worker.splitn(3, ' ').collect::<Vec<_>>()[..] {
        ["agent", millis, kills_group] => {
            let timeout =
                Some(Duration::from_millis(millis.parse::<u32>().ok()?.into())).filter(|time| !time.is_zero());
            Worker::Agent { timeout, kills_group: kills_group.parse().ok()? }
        }
        ["job", millis, unit] => {
            Worker::Job { unit: unit.to_owned(), timeout: Duration::from_millis(millis.parse::<u32>().ok()?.into()) }
        }
        // earlier versions wrote only the job's path
        ["job", _] => Worker::Job { unit: String::new(), timeout: Duration::ZERO },
        _ => return None,
    };
    let identity =
        |(pid, start): (&str, &str)| Some(ProcessIdentity { pid: pid.parse().ok()?, start: start.parse().ok()? });
    Some((Work { resource: resource.to_owned(), worker }, process.split_once(' ').and_then(identity)))
}

/// The records of this executor, and the agents that it has inherited.
pub(crate) struct Records {
    files: RefCell<BTreeMap<OperationId, PathBuf>>,
    /// Inherited agents; `None` if the earlier executor ended before it recorded the process.
    orphans: RefCell<BTreeMap<OperationId, Option<Rc<Orphan>>>>,
    events: Rc<Events>,
    logger: Rc<Logger>,
}

impl Records {
    pub(crate) fn new(events: Rc<Events>, logger: Rc<Logger>) -> Records {
        Records { files: RefCell::default(), orphans: RefCell::default(), events, logger }
    }

    /// Passes the work in the records of earlier executors to this one, and removes records of work that has ended.
    pub(crate) fn inherit(&self, executor: &mut Executor, now: Now) {
        for path in fs::read_dir(EXECUTOR_RECORDS).into_iter().flatten().flatten().map(|entry| entry.path()) {
            let record = fs::read_to_string(&path).ok().and_then(|text| decode(&text));
            match record.and_then(|(work, process)| self.inherit_one(work, process, &path, executor, now)) {
                Some(id) => drop(self.files.borrow_mut().insert(id, path)),
                None => drop(fs::remove_file(path)), // if it stays, the next executor tries again
            }
        }
    }

    /// Passes one piece of work to the executor and watches its agent. Returns `None` if the agent has ended.
    fn inherit_one(
        &self,
        mut work: Work,
        process: Option<ProcessIdentity>,
        path: &Path,
        executor: &mut Executor,
        now: Now,
    ) -> Option<OperationId> {
        let Worker::Agent { timeout, .. } = &mut work.worker else {
            let written = fs::metadata(path).and_then(|file| file.modified());
            work.worker.deduct(written.ok().and_then(|time| time.elapsed().ok()).unwrap_or_default());
            return Some(executor.inherit(work, now));
        };
        let orphan = match process {
            Some(identity) => Some(Rc::new(Orphan::find(identity)?)),
            None => None,
        };
        *timeout = match &orphan {
            Some(orphan) => timeout.map(|timeout| timeout.saturating_sub(orphan.age())),
            None => timeout.or(Some(UNKNOWN_TIMEOUT)),
        };
        let id = executor.inherit(work, now);
        self.orphans.borrow_mut().insert(id, orphan.clone());
        if let Some(orphan) = orphan {
            let events = self.events.clone();
            spawn_local(async move {
                if let Ok(ended) = Readable::of(orphan.end_fd()) {
                    let _ignored = ended.ready().await; // readable or broken: it has ended
                }
                events.add(Event::Ended(id, ProcessExit::default()));
            });
        }
        Some(id)
    }

    /// Kills an inherited agent. One whose process is unknown counts as ended. Does nothing for other ids.
    pub(crate) fn kill(&self, id: OperationId, group: bool) {
        match self.orphans.borrow().get(&id) {
            Some(Some(orphan)) => orphan.kill(group),
            Some(None) => self.events.add(Event::Ended(id, ProcessExit::default())),
            None => {}
        }
    }

    /// Writes a record, unless there is one for this job. Returns the file for [`add_process`]. A failure is only logged.
    pub(crate) fn write(&self, id: OperationId, work: &Work) -> Option<File> {
        let mut files = self.files.borrow_mut();
        if matches!(work.worker, Worker::Job { .. }) && files.contains_key(&id) {
            return None;
        }
        let path =
            files.entry(id).or_insert_with(|| Path::new(EXECUTOR_RECORDS).join(format!("{:032x}", sys_os::random())));
        let report = |error: &io::Error| {
            let text = format!("Could not record the operation on {} in {EXECUTOR_RECORDS}: {error}", work.resource);
            self.logger.log(Level::Warning, "main", &text);
        };
        create(path, &encode(work)).inspect_err(report).ok()
    }

    /// Removes the records of work that has ended.
    pub(crate) fn remove_ended(&self, executor: &Executor) {
        self.files.borrow_mut().retain(|id, path| {
            let has_ended = executor.work(*id).is_none();
            if has_ended {
                self.orphans.borrow_mut().remove(id);
                let _ignored = fs::remove_file(path); // if it stays, the next executor tries again
            }
            !has_ended
        });
    }
}

/// Creates a file with a text, and the directory of records if it is missing.
fn create(path: &Path, text: &str) -> io::Result<File> {
    let mut file = File::create(path).or_else(|_| {
        DirBuilder::new().recursive(true).mode(0o700).create(EXECUTOR_RECORDS)?;
        File::create(path)
    })?;
    file.write_all(text.as_bytes())?;
    Ok(file)
}

/// Completes the record of an agent that has started.
pub(crate) fn add_process(mut record: File, pid: u32) {
    if let Some(ProcessIdentity { pid, start }) = ProcessIdentity::of(pid) {
        let _ignored = record.write_all(format!("{pid} {start}").as_bytes()); // a successor then waits for the timeout
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_record_of_a_job_from_an_earlier_version_is_read() {
        let (work, _) = decode("job /job/7\nweb\0").expect("a record");
        assert!(matches!(work.worker, Worker::Job { timeout: Duration::ZERO, .. }));
    }

    #[test]
    fn records_are_read_back_unless_they_are_cut() {
        let agent = |timeout| Worker::Agent { timeout, kills_group: true };
        let job = Worker::Job { unit: "web".to_owned(), timeout: Duration::from_secs(90) };
        for worker in [agent(None), agent(Some(Duration::from_secs(90))), job] {
            let work = Work { resource: "odd name\n1".to_owned(), worker };
            let text = encode(&work);
            assert_eq!(decode(&text), Some((work.clone(), None)));
            assert_eq!(decode(&format!("{text}5 77")), Some((work, Some(ProcessIdentity { pid: 5, start: 77 }))));
            assert!((0..text.len()).all(|length| decode(&text[..length]).is_none()));
        }
    }
}
