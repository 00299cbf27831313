//! Waits for the exits of services: with a pidfd for the process in a pid file, and with systemd's signals for a unit.

use crate::events::{Event, Events};
use crate::pid_file::read_pid;
use crate::units::{self, Systemd};
use core_executor::Service;
use std::{cell::RefCell, collections::HashMap, io, path::PathBuf, rc::Rc, sync::Arc, thread, time::Duration};
use sys_poll::Readable;
use sys_process::Watched;
use tokio::{
    sync::{Mutex, oneshot},
    task::{JoinHandle, spawn_local},
    time::timeout,
};

/// Time that a watch waits for an earlier one to have read the pid file.
const READ_TIMEOUT: Duration = Duration::from_secs(5);
/// Time that an exit waits for systemd to say whether the host is shutting down.
const SYSTEMD_TIMEOUT: Duration = Duration::from_secs(2);

/// Locked while a thread reads a resource's pid file, so that storage that hangs holds only one thread.
type Turn = Arc<Mutex<()>>;

/// A task for each watched resource.
pub(crate) struct Watches {
    tasks: RefCell<HashMap<String, (JoinHandle<()>, Turn)>>,
    /// Locked while a thread asks systemd, so that a bus that hangs holds only one thread.
    question: Turn,
    systemd: Rc<Systemd>,
    events: Rc<Events>,
}

impl Watches {
    pub(crate) fn new(systemd: Rc<Systemd>, events: Rc<Events>) -> Watches {
        Watches { tasks: RefCell::default(), question: Turn::default(), systemd, events }
    }

    /// Replaces or ends the watch of a resource. The new one ends with [`Event::ServiceExited`] or [`Event::NotWatched`].
    pub(crate) fn set(&self, resource: String, service: Option<Service>) {
        let mut tasks = self.tasks.borrow_mut();
        let (earlier, turn) = tasks.remove(&resource).unzip();
        let earlier = earlier.map(Abort).filter(|task| !task.0.is_finished());
        let Some(service) = service else { return };

        let turn = turn.unwrap_or_default();
        let reading = turn.clone();
        let question = self.question.clone();
        let systemd = self.systemd.clone();
        let events = self.events.clone();
        let name = resource.clone();
        let task = spawn_local(async move {
            let outcome = match service {
                Service::PidFile(path) => {
                    await_process(&path, reading, earlier).await.map_err(|error| format!("{path}: {error}"))
                }
                Service::Unit(unit) => {
                    drop(earlier);
                    units::await_unit_exit(&systemd, &unit).await
                }
            };
            events.add(match outcome {
                Ok(()) => Event::ServiceExited { resource: name, is_host_stopping: is_host_stopping(question).await },
                Err(reason) => Event::NotWatched(name, reason),
            });
        });
        tasks.insert(resource, (task, turn));
    }
}

/// A task that is aborted when this is dropped.
struct Abort(JoinHandle<()>);

impl Drop for Abort {
    fn drop(&mut self) {
        self.0.abort();
    }
}

/// Runs a step that may hang on a thread of its own, which the daemon's exit does not wait for. `turn` is held until it has ended.
async fn run_on_thread<T: Send + 'static>(
    turn: impl Send + 'static,
    step: impl FnOnce() -> T + Send + 'static,
) -> io::Result<T> {
    let (sender, receiver) = oneshot::channel();
    thread::Builder::new().spawn(move || {
        let _ignored = sender.send(step()); // the watch may have ended
        drop(turn);
    })?;
    receiver.await.map_err(io::Error::other)
}

/// Returns whether the operating system is shutting down. Without an answer in time, the controller's notice has to do.
async fn is_host_stopping(question: Turn) -> bool {
    let ask =
        async { run_on_thread(question.lock_owned().await, || sys_systemd::is_shutting_down(SYSTEMD_TIMEOUT)).await };
    matches!(timeout(SYSTEMD_TIMEOUT, ask).await, Ok(Ok(true)))
}

/// Waits until the process in a pid file exits. The `earlier` watch goes on until this one has begun.
async fn await_process(path: &str, reading: Turn, earlier: Option<Abort>) -> io::Result<()> {
    let turn = timeout(READ_TIMEOUT, reading.lock_owned()).await.map_err(|_| io::Error::other("reading it hangs"))?;
    let file = PathBuf::from(path);
    let pid = run_on_thread(turn, move || read_pid(&file, nix::unistd::geteuid().as_raw())).await??;

    // From here on, the descriptor stands for this process, whoever gets its id later.
    let process = Watched::attach(pid).map_err(|error| io::Error::other(error.desc()))?;
    let end = Readable::of(process.end_fd())?;
    drop(earlier);

    let _ignored = end.ready().await; // readable or broken: the monitor finds out
    Ok(())
}
