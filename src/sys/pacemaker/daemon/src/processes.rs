//! Runs the processes of agents and other programs. One task per process reads its output and waits for its end.

use crate::Logger;
use core_agents::{ProcessExit, StartError};
use core_secrets::Secrets;
use core_types::Level;
use std::cell::RefCell;
use std::collections::HashMap;
use std::hash::Hash;
use std::io;
use std::os::fd::OwnedFd;
use std::rc::Rc;
use std::sync::Arc;
use sys_poll::Readable;
use sys_process::{Child, Exit, Program, SpawnError, Spawner, Stream};
use tokio::io::unix::AsyncFdReadyGuard;
use tokio::task::spawn_local;

/// How a process has ended, or why it could not run its program.
type ProcessResult = Result<ProcessExit, StartError>;

/// The running processes, by an id of the caller's.
pub struct Processes<I> {
    spawner: Spawner,
    children: RefCell<HashMap<I, Child>>,
    on_end: Box<dyn Fn(I, ProcessResult)>,
    logger: Rc<Logger>,
}

impl<I: Copy + Eq + Hash + 'static> Processes<I> {
    /// Creates an empty set. `on_end` is called when a process has ended.
    pub fn new(spawner: Spawner, logger: Rc<Logger>, on_end: impl Fn(I, ProcessResult) + 'static) -> Processes<I> {
        Processes { spawner, children: RefCell::default(), on_end: Box::new(on_end), logger }
    }

    /// Starts a program. Returns its process id. Its output will lack the `secrets` that it is given.
    ///
    /// # Errors
    /// The program was not started.
    pub fn start(self: &Rc<Processes<I>>, id: I, program: Program<'_>, secrets: Secrets) -> Result<u32, StartError> {
        let child = self.spawner.spawn(program).map_err(to_start_error)?;
        let pid = child.pid();
        match Watch::of(&child) {
            Ok(watch) => {
                self.children.borrow_mut().insert(id, child);
                spawn_local(watch_process(self.clone(), id, watch, secrets));
                Ok(pid)
            }
            Err(error) => {
                child.kill_and_reap();
                Err(StartError::NoProcess(error.raw_os_error().unwrap_or_default(), error.to_string()))
            }
        }
    }

    /// Kills a process, or its whole group. Does nothing once it has ended.
    pub fn kill(&self, id: I, group: bool) {
        if let Some(child) = self.children.borrow().get(&id) {
            child.kill(group);
        }
    }

    /// Reads a process's available output, and clears `ready` if none is left. Returns whether the stream is still
    /// open.
    fn read(&self, id: I, stream: Stream, mut ready: Ready<'_>) -> bool {
        let mut children = self.children.borrow_mut();
        let Some(child) = children.get_mut(&id) else { return false };
        if !child.read(stream) {
            ready.clear_ready();
        }
        child.stream(stream).is_some()
    }
}

fn to_start_error(error: SpawnError) -> StartError {
    match error {
        SpawnError::StatFailed(errno) => StartError::StatFailed(errno as i32, errno.desc().to_owned()),
        SpawnError::NoProcess(errno) => StartError::NoProcess(errno as i32, errno.desc().to_owned()),
        SpawnError::NotRun(errno) => StartError::NotRun(errno as i32, errno.desc().to_owned()),
    }
}

/// The descriptors of a process.
struct Watch {
    end: Readable,
    out: Option<Readable>,
    err: Option<Readable>,
}

impl Watch {
    /// Registers the descriptors for a child's end and its open streams with the event loop.
    fn of(child: &Child) -> io::Result<Watch> {
        let (end, streams) = child.shared_fds();
        let [out, err] = streams.map(|stream| stream.map(Readable::shared).transpose());
        Ok(Watch { end: Readable::shared(end)?, out: out?, err: err? })
    }
}

/// Marks a stream as readable until all available data was read.
type Ready<'a> = AsyncFdReadyGuard<'a, Arc<OwnedFd>>;

/// Waits until a stream is readable. Never returns for a closed stream.
async fn wait_for_output(stream: Option<&Readable>) -> Ready<'_> {
    if let Some(stream) = stream
        && let Ok(ready) = stream.ready().await
    {
        return ready;
    }
    // after an error, the remaining output is read when the process has ended
    std::future::pending().await
}

/// Reads a process's output until it ends, then removes the process and calls `on_end`. A failed wait is reported as an
/// end by SIGCHLD.
async fn watch_process<I: Copy + Eq + Hash + 'static>(
    processes: Rc<Processes<I>>,
    id: I,
    mut watch: Watch,
    secrets: Secrets,
) {
    let exit = loop {
        tokio::select! {
            ready = wait_for_output(watch.out.as_ref()) => if !processes.read(id, Stream::Out, ready) { watch.out = None },
            ready = wait_for_output(watch.err.as_ref()) => if !processes.read(id, Stream::Err, ready) { watch.err = None },
            ready = watch.end.ready() => {
                let waited = processes.children.borrow_mut().get_mut(&id).map(Child::try_wait);
                match waited {
                    Some(Ok(Some(exit))) => break exit,
                    Some(Ok(None)) => if let Ok(mut ready) = ready { ready.clear_ready() },
                    Some(Err(errno)) => {
                        let text = format!("Wait for child process interrupted: {}", errno.desc());
                        processes.logger.log(Level::Notice, "child_waitpid", &text);
                        break Exit::Signal(nix::sys::signal::Signal::SIGCHLD as i32);
                    }
                    None => return,
                }
            }
        }
    };
    let Some(mut child) = processes.children.borrow_mut().remove(&id) else { return };
    drop(watch);
    if let Some(error) = child.start_error() {
        return (processes.on_end)(id, Err(to_start_error(error)));
    }

    let mut output = |stream| {
        let _ignored = child.read(stream); // the process has ended: the rest is read at once or lost
        child.output(stream)
    };
    let (stderr, stdout) = (output(Stream::Err), output(Stream::Out));
    let mut process_exit = match exit {
        Exit::Code(code) => ProcessExit { code: Some(code), signal: None, stdout, stderr },
        Exit::Signal(signal) => {
            ProcessExit { code: None, signal: Some((signal, Exit::describe_signal(signal))), stdout, stderr }
        }
    };
    secrets.hide_in_output(&mut process_exit);
    (processes.on_end)(id, Ok(process_exit));
}
