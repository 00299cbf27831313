//! One run of the daemon: becomes a service, runs the event loop, and ends as the engine says.

use crate::{arguments::Arguments, control::PID_FILE, disk::Disk, failure::Failure, files::Files};
use crate::{daemon::Daemon, signals};
use core_heartbeat_engine::Ending;
use core_heartbeat_engine::config::Config;
use core_heartbeat_messages::paths;
use core_types::Level;
use nix::sys::resource::{Resource, getrlimit, setrlimit};
use nix::sys::stat::{Mode, umask};
use std::os::unix::{fs::PermissionsExt, process::CommandExt};
use std::{env, fs, io, mem::ManuallyDrop, path::Path, process::Command};
use sys_os::{LockError, LockFile};

/// Runs the daemon. Errors in the configuration are reported before it leaves the terminal.
pub(crate) fn run(arguments: &Arguments) -> Result<(), Failure> {
    signals::block();
    let files = Files::read(arguments)?;
    if !arguments.foreground && !arguments.restarted {
        sys_os::detach().map_err(|(call, error)| Failure::of(call)(error))?;
    }
    umask(Mode::S_IWGRP | Mode::S_IWOTH);
    let disk = Disk::start(&files.config.logging)?;
    let result = serve(files, arguments, &disk).inspect_err(|failure| disk.log(Level::Critical, failure.to_string()));
    disk.flush();
    result
}

fn serve(files: Files, arguments: &Arguments, disk: &Disk) -> Result<(), Failure> {
    // After an update, this path has the new program.
    let program = env::current_exe().map_err(Failure::of("/proc/self/exe"))?;
    // Only a clean end or a reboot removes the file.
    let has_crashed = !arguments.restarted && Path::new(PID_FILE).exists();
    let lock = ManuallyDrop::new(lock()?);
    prepare_process(&files.config, arguments, disk);
    let held = (!has_crashed).then(|| arguments.held.unwrap_or_default());
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .on_thread_start(signals::block)
        .build()
        .map_err(Failure::of("event loop"))?;
    let ending = tokio::task::LocalSet::new().block_on(&runtime, async {
        Ok::<_, Failure>(Daemon::start(files, held, arguments.debug, disk.clone())?.run(arguments).await)
    })?;
    runtime.shutdown_background();
    match ending {
        Ending::Exit => {
            disk.log(Level::Info, "Heartbeat shutdown complete.");
            drop(ManuallyDrop::into_inner(lock));
            Ok(())
        }
        Ending::Restart(held) => {
            disk.log(Level::Info, "Restarting heartbeat.");
            disk.flush();
            let arguments = arguments.for_restart(held);
            Err(Failure::of(program.display())(Command::new(&program).args(arguments).exec()))
        }
        Ending::Abort => Err(Failure::of("shutdown")(io::ErrorKind::TimedOut)),
        Ending::Reboot => {
            disk.flush();
            Err(Failure::of("reboot")(sys_os::machine::restart()))
        }
    }
}

/// Writes and locks the file with the process id, which every user may read.
fn lock() -> Result<LockFile, Failure> {
    let lock = LockFile::acquire(Path::new(PID_FILE)).map_err(|error| match error {
        LockError::Create(error) | LockError::Write(error) => error,
        LockError::Lock(errno) => errno.into(),
        LockError::AlreadyRunning => io::Error::other("another heartbeat has just started"),
    });
    lock.and_then(|lock| fs::set_permissions(PID_FILE, fs::Permissions::from_mode(0o644)).map(|()| lock))
        .map_err(Failure::of(PID_FILE))
}

/// Logs the configuration, and applies its settings for the process as far as the system allows.
fn prepare_process(config: &Config, arguments: &Arguments, disk: &Disk) {
    let warn = |step: &str, error: &dyn std::fmt::Display| disk.log(Level::Warning, format!("Cannot {step}: {error}"));
    disk.log(
        Level::Info,
        format!("Configuration validated. Starting heartbeat (Systole {})", env!("CARGO_PKG_VERSION")),
    );
    config.warnings.iter().for_each(|warning| disk.log(Level::Warning, warning.to_string()));
    if arguments.verbose {
        config.parameters().for_each(|(name, value)| disk.log(Level::Info, format!("{name} {value}")));
    }
    // the caller's folder may be on a file system that a group must unmount
    env::set_current_dir(Path::new(paths::STATE).join("cores"))
        .or_else(|_| env::set_current_dir("/"))
        .unwrap_or_else(|error| warn("change the folder", &error));
    getrlimit(Resource::RLIMIT_CORE)
        .and_then(|(_, most)| setrlimit(Resource::RLIMIT_CORE, if config.coredumps { most } else { 0 }, most))
        .unwrap_or_else(|error| warn("set the size of core dumps", &error));
    if config.realtime && !arguments.low_priority {
        sys_heartbeat::run_in_real_time(config.rtprio.unwrap_or(1))
            .unwrap_or_else(|error| warn("get a real-time priority", &error));
        sys_os::lock_memory().unwrap_or_else(|error| warn("lock the memory", &error));
    }
}
