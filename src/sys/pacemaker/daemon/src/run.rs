//! The frame of a daemon's process: its log, its event loop, and its signals.

use crate::{Environment, Logger, blackbox, exit};
use core_types::{Level, paths::CORES};
use nix::errno::Errno;
use nix::sys::{signal::Signal, stat};
use std::{ffi::CStr, path::PathBuf, rc::Rc, time::Duration};
use sys_process::Spawner;
use tokio::signal::unix::{self, SignalKind};

/// Permissions that new files do not have.
const UMASK: u32 = 0o026;

/// Opens the log, with additional files from the command line, changes to the folder for core dumps, and runs a daemon in an event
/// loop. `serve` returns the exit code, as an error if the start fails.
pub fn run(
    name: &'static CStr,
    environment: Environment,
    log_files: &[PathBuf],
    verbose: u8,
    serve: impl AsyncFnOnce(Environment, &Rc<Logger>) -> Result<u8, u8>,
) -> u8 {
    stat::umask(stat::Mode::from_bits_truncate(UMASK));
    sys_os::on_crash(blackbox::store_after_crash);
    let logger = Rc::new(Logger::open(name, &environment, log_files, verbose));
    if std::env::set_current_dir(CORES).is_ok() {
        logger.log(Level::Info, "crm_log_init", &format!("Changed active directory to {CORES}"));
    }

    let served = block_on(async {
        // These signals must not end a daemon that still waits for another one.
        control_blackbox(&logger)?;
        serve(environment, &logger).await
    });
    let served = served.map_err(|text| logger.fatal(&text));
    let (Ok(code) | Err(code)) = served.flatten();
    logger.log(Level::Info, "crm_exit", &format!("Exiting {} | with status {code}", name.to_string_lossy()));
    code
}

/// Starts to handle the signals that all daemons have for their blackbox: SIGUSR1 enables it, SIGUSR2 disables it, and SIGTRAP
/// enables and stores it. The error is the exit code.
fn control_blackbox(logger: &Rc<Logger>) -> Result<(), u8> {
    let mut enable = SignalListener::new(Signal::SIGUSR1, logger)?;
    let mut disable = SignalListener::new(Signal::SIGUSR2, logger)?;
    let mut store = SignalListener::new(Signal::SIGTRAP, logger)?;

    let logger = logger.clone();
    tokio::task::spawn_local(async move {
        loop {
            tokio::select! {
                () = enable.wait() => logger.enable_blackbox(),
                () = disable.wait() => blackbox::disable(),
                () = store.wait() => {
                    logger.enable_blackbox();
                    logger.store_blackbox("Blackbox dump requested");
                }
            }
        }
    });
    Ok(())
}

/// Runs an event loop until `work` is done. Calls that still wait on other threads are abandoned.
///
/// # Errors
/// The reason why the loop could not start.
pub fn block_on<T>(work: impl Future<Output = T>) -> Result<T, String> {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().thread_keep_alive(Duration::MAX).build();
    let runtime = runtime.map_err(|error| format!("Could not start the event loop: {error}"))?;

    // If the system refuses a new thread, tokio queues a blocking call for an existing one, but panics if there is none.
    drop(runtime.spawn_blocking(|| ()));

    let result = tokio::task::LocalSet::new().block_on(&runtime, work);
    runtime.shutdown_background();
    Ok(result)
}

impl Logger {
    /// Logs why the daemon cannot start, and returns the exit code for that.
    pub fn fatal(&self, text: &str) -> u8 {
        self.log(Level::Error, "main", text);
        exit::FATAL
    }

    /// Returns the spawner of agents, or logs why there is none and returns the exit code.
    pub fn require_spawner(&self, spawner: Result<Spawner, Errno>) -> Result<Spawner, u8> {
        spawner.map_err(|errno| self.fatal(&format!("Could not prepare the start of agents: {}", errno.desc())))
    }
}

/// A signal that the daemon handles.
pub struct SignalListener {
    signal: Signal,
    stream: unix::Signal,
    logger: Rc<Logger>,
}

impl SignalListener {
    /// Installs the handler of a signal.
    ///
    /// # Errors
    /// The exit code. The reason is logged.
    pub fn new(signal: Signal, logger: &Rc<Logger>) -> Result<SignalListener, u8> {
        let stream = unix::signal(SignalKind::from_raw(signal as i32));
        let stream = stream.map_err(|error| logger.fatal(&format!("Could not install signal handlers: {error}")))?;
        Ok(SignalListener { signal, stream, logger: logger.clone() })
    }

    /// Waits for the signal, and logs it.
    pub async fn wait(&mut self) {
        self.stream.recv().await;
        let name = match self.signal {
            Signal::SIGHUP => "Hangup",
            Signal::SIGINT => "Interrupt",
            Signal::SIGQUIT => "Quit",
            Signal::SIGTRAP => "Trace/breakpoint trap",
            Signal::SIGUSR1 => "User defined signal 1",
            Signal::SIGUSR2 => "User defined signal 2",
            Signal::SIGTERM => "Terminated",
            Signal::SIGPIPE => "Broken pipe",
            other => other.as_str(),
        };
        let text = format!("Caught '{name}' signal | {} (invoking handler)", self.signal as i32);
        self.logger.log(Level::Notice, "crm_signal_dispatch", &text);
    }
}
