//! Runs the queries of `verify` on this host, each with a deadline.

use super::{files, sandbox};
use crate::{
    cibs::{self, Upgrader},
    daemons,
    fence_log::FenceLog,
    surroundings::pacemaker_settings,
};
use core_diagnosis::verify::{FileState, Host, NoReply, Query, Reply};
use core_messages::fencer::State;
use core_status::Status;
use std::{
    collections::BTreeMap,
    env,
    ffi::{OsStr, OsString},
    fs::{self, File},
    io::Read,
    os::unix::ffi::OsStrExt,
    path::Path,
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
        mpsc,
    },
    thread,
    time::{Duration, Instant},
};
use sys_process::{Exit, Input, OUTPUT_MAX, Program, SpawnError, Spawner, Stream};
use tokio::runtime::Handle;

/// Time after which no further program is started.
const RUN_TIMEOUT: Duration = Duration::from_secs(15 * 60);
/// Timeout for reading a file, and for the exit of a killed process. Both can hang on broken storage.
const STORAGE_TIMEOUT: Duration = Duration::from_secs(5);
/// Interval at which the wait for a program looks whether `verify` was interrupted.
const INTERRUPT_INTERVAL: Duration = Duration::from_millis(200);
/// Maximum number of bytes that are read from a file.
const READ_MAX: u64 = 16 << 20;
/// The search path of systemd's services.
const PATH: &str = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";

/// This host. Its methods block, and so must not run on the thread of the runtime.
pub(super) struct LocalHost {
    /// The changes that turn this process's environment into that of Pacemaker's daemons. `None` removes a variable.
    environment: BTreeMap<OsString, Option<OsString>>,
    /// The same for the environment in which the fencer runs its agents.
    fencer_environment: BTreeMap<OsString, Option<OsString>>,
    deadline: Instant,
    is_interrupted: Arc<AtomicBool>,
    runtime: Handle,
    upgrader: Upgrader,
}

impl LocalHost {
    /// Begins a run. Setting `is_interrupted` kills the current program, and starts no other.
    pub(super) fn new(is_interrupted: Arc<AtomicBool>, upgrader: Upgrader) -> LocalHost {
        // What works only with the administrator's search path or proxy would fail in the cluster.
        let cleared: BTreeMap<_, _> = env::vars_os().map(|(name, _)| (name, None)).collect();
        let settings = pacemaker_settings();
        let defaults = [("PATH", PATH), ("HA_cluster_type", "corosync"), ("HA_quorum_type", "corosync")];
        let mut environment = cleared.clone();
        environment
            .extend(defaults.into_iter().chain(settings.iter()).map(|(name, value)| (name.into(), Some(value.into()))));

        // Only the running fencer has what its unit and pacemakerd add, such as a proxy.
        let mut fencer_environment = match files::fencer_environment() {
            Some(own) => cleared.into_iter().chain(own.into_iter().map(|(name, value)| (name, Some(value)))).collect(),
            None => environment.clone(),
        };
        let get = |name: String| fencer_environment.get(OsStr::new(&name))?.as_ref()?.to_str().map(str::to_owned);
        let option = |name: &str| get(format!("PCMK_{name}")).or_else(|| get(format!("HA_{name}")));
        let added = sys_pacemaker_daemon::log_variables("pacemaker-fenced", &option);
        fencer_environment.extend(added.into_iter().map(|(name, value)| (name.into(), value.map(OsString::from))));

        // Resource agents then log to standard error, and an expected failure alarms nobody who watches the logs.
        // findfs runs outside the sandbox, and would write its cache.
        let overrides = [
            ("HA_LOGFACILITY", "none"),
            ("HA_LOGFILE", ""),
            ("HA_debug", "0"),
            ("LC_ALL", "C"),
            ("BLKID_FILE", "/dev/null"),
        ];
        environment.extend(overrides.map(|(name, value)| (name.into(), Some(value.into()))));
        LocalHost {
            environment,
            fencer_environment,
            deadline: Instant::now() + RUN_TIMEOUT,
            is_interrupted,
            runtime: Handle::current(),
            upgrader,
        }
    }
}

/// Calls a function that can hang on broken storage. `None` after a timeout.
fn access_storage<T: Send + 'static>(access: impl FnOnce() -> Option<T> + Send + 'static) -> Option<T> {
    let (sender, receiver) = mpsc::channel();
    thread::Builder::new().spawn(move || sender.send(access())).ok()?;
    receiver.recv_timeout(STORAGE_TIMEOUT).ok()?
}

impl Host for LocalHost {
    fn run(&self, query: &Query) -> Result<Reply, NoReply> {
        let may_go_on = |deadline| Instant::now() < deadline && !self.is_interrupted.load(Ordering::Relaxed);
        if !may_go_on(self.deadline) {
            return Err(NoReply::NotStarted);
        }

        // An absolute path replaces the directory.
        let mut paths = PATH.split(':').map(|directory| Path::new(directory).join(&query.program));
        let path = paths.find(|path| path.exists()).ok_or(NoReply::Missing)?;
        let base = if query.is_fence_agent { &self.fencer_environment } else { &self.environment };
        let mut environment: BTreeMap<&OsStr, Option<&OsStr>> =
            base.iter().map(|(name, value)| (name.as_os_str(), value.as_deref())).collect();
        environment.extend(
            query.variables.iter().map(|(name, value)| (OsStr::from_bytes(name), Some(OsStr::from_bytes(value)))),
        );
        let mut arguments = query.sandbox.as_ref().map_or_default(|visible| sandbox::arguments(visible, &path));
        arguments.extend(query.arguments.iter().map(OsString::from));
        let program = Program {
            path: if query.sandbox.is_some() { Path::new(sandbox::PROGRAM) } else { &path },
            arguments: &arguments.iter().map(OsString::as_os_str).collect::<Vec<_>>(),
            environment: &environment.into_iter().collect::<Vec<_>>(),
            user: None,
            input: Input::Text(&query.input),
        };
        let mut child = Spawner::for_library(OUTPUT_MAX).spawn(program).map_err(|error| match error {
            SpawnError::NotRun(_) | SpawnError::StatFailed(_) => NoReply::NotExecutable,
            SpawnError::NoProcess(_) => NoReply::NotStarted,
        })?;

        let deadline = Instant::now() + query.timeout;
        let code = loop {
            match child.wait(Some(INTERRUPT_INTERVAL)) {
                Ok(Some(Exit::Code(code))) => break Some(code),
                Ok(Some(Exit::Signal(signal))) => break Some(128 + signal),
                Ok(None) if may_go_on(deadline) => {}
                _ => {
                    child.kill(true);
                    let _ignored = child.wait(Some(STORAGE_TIMEOUT)); // nothing more can be done about it
                    break None;
                }
            }
        };
        sandbox::read_reply(code, child.output(Stream::Out), &child.output(Stream::Err))
    }

    fn read(&self, path: &str) -> Option<Vec<u8>> {
        let path = path.to_owned();
        access_storage(move || {
            // Opening a device, such as a watchdog, can have effects.
            fs::metadata(&path).ok().filter(fs::Metadata::is_file)?;
            let mut content = Vec::new();
            File::open(&path).ok()?.take(READ_MAX).read_to_end(&mut content).ok()?;
            Some(content)
        })
    }

    fn inspect(&self, path: &str) -> Option<FileState> {
        let hanging = FileState { real_path: path.to_owned(), is_hanging: true, ..FileState::default() };
        let path = path.to_owned();
        access_storage(move || Some(files::inspect(&path).ok())).unwrap_or(Some(hanging))
    }

    fn shipped_tests(&self) -> String {
        let program = env::current_exe().unwrap_or_default();
        let prefix = program.ancestors().nth(2).unwrap_or(Path::new("/usr"));
        prefix.join("libexec/cluster-status").display().to_string()
    }

    fn configuration_at(&self, time: Duration) -> Option<Status> {
        Some(Status::read(self.upgrader.live_input(cibs::read(&files::cib_at(time)?).ok()?)))
    }

    fn read_log(&self) -> String {
        FenceLog::at_start().read().unwrap_or_default()
    }

    fn secret(&self, resource: &str, parameter: &str) -> Option<Vec<u8>> {
        sys_agents::secret(resource, parameter, pacemaker_client::nearest_release()).ok()
    }

    fn has_sbd(&self) -> bool {
        sys_pacemaker_daemon::sbd_pid().is_some()
    }

    fn is_fencing(&self) -> bool {
        let history = self.runtime.block_on(daemons::read_fencings());
        history.ok().is_none_or(|all| all.iter().any(|entry| matches!(entry.state, State::Query | State::Running)))
    }
}
