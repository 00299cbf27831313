//! Waits for the exits of services: with a pidfd for the process in a pid file, and with systemd's signals for a unit.

use crate::events::{Event, Events};
use crate::units::{self, Systemd};
use core_executor::Service;
use nix::libc::O_NONBLOCK;
use std::{
    cell::RefCell,
    collections::HashMap,
    fs::File,
    io::{self, Read},
    os::unix::fs::OpenOptionsExt,
    rc::Rc,
    thread,
};
use sys_poll::Readable;
use sys_process::Watched;
use tokio::{
    sync::oneshot,
    task::{JoinHandle, spawn_local},
};

/// Number of bytes that are read from a pid file.
const PID_FILE_MAX: u64 = 64;

/// A task for each watched resource.
pub(crate) struct Watches {
    tasks: RefCell<HashMap<String, JoinHandle<()>>>,
    systemd: Rc<Systemd>,
    events: Rc<Events>,
}

impl Watches {
    pub(crate) fn new(systemd: Rc<Systemd>, events: Rc<Events>) -> Watches {
        Watches { tasks: RefCell::default(), systemd, events }
    }

    /// Replaces or ends the watch of a resource. The new one ends with [`Event::ServiceExited`] or [`Event::NotWatched`].
    pub(crate) fn set(&self, resource: String, service: Option<Service>) {
        let mut tasks = self.tasks.borrow_mut();
        let earlier = tasks.remove(&resource).map(Abort).filter(|task| !task.0.is_finished());
        let Some(service) = service else { return };

        let systemd = self.systemd.clone();
        let events = self.events.clone();
        let name = resource.clone();
        let task = spawn_local(async move {
            let outcome = match service {
                Service::PidFile(path) => await_process(&path, earlier).await,
                Service::Unit(unit) => {
                    drop(earlier);
                    units::await_unit_exit(&systemd, &unit).await
                }
            };
            events.add(match outcome {
                Ok(()) => Event::ServiceExited(name),
                Err(reason) => Event::NotWatched(name, reason),
            });
        });
        tasks.insert(resource, task);
    }
}

/// A task that is aborted when this is dropped.
struct Abort(JoinHandle<()>);

impl Drop for Abort {
    fn drop(&mut self) {
        self.0.abort();
    }
}

/// Waits until the process in a pid file exits. The `earlier` watch goes on until this one has begun.
async fn await_process(path: &str, earlier: Option<Abort>) -> Result<(), String> {
    // The file may be on storage that hangs. Its monitor then fails, so no further thread follows.
    let (sender, receiver) = oneshot::channel();
    let file = path.to_owned();
    let reader = thread::Builder::new().spawn(move || sender.send(read_pid(&file)));
    reader.map_err(|error| format!("no thread can read {path}: {error}"))?;
    let pid = receiver.await.map_err(io::Error::other).flatten().map_err(|error| format!("{path}: {error}"))?;

    // From here on, the descriptor stands for this process, whoever gets its id later.
    let process = Watched::attach(pid).map_err(|error| format!("process {pid} from {path}: {}", error.desc()))?;
    let end = Readable::of(process.end_fd()).map_err(|error| format!("process {pid} from {path}: {error}"))?;
    drop(earlier);

    let _ignored = end.ready().await; // readable or broken: the monitor finds out
    Ok(())
}

/// Returns the number with which a file begins. The error quotes nothing, because the service's user may have linked any file here.
fn read_pid(path: &str) -> io::Result<u32> {
    let mut start = Vec::new();
    File::options().read(true).custom_flags(O_NONBLOCK).open(path)?.take(PID_FILE_MAX).read_to_end(&mut start)?;

    let text = String::from_utf8_lossy(&start);
    let pid = text.split_whitespace().next().and_then(|word| word.parse().ok()).filter(|pid| *pid > 0);
    pid.ok_or_else(|| io::Error::other("it does not begin with a process id"))
}
