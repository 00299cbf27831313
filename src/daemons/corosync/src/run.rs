//! Runs the main loop: handles signals, deadlines, frames and the services' requests to the daemon.

use crate::daemon::Daemon;
use crate::network::FRAME_MAX;
use crate::reload::RunningConfig;
use crate::shell::DaemonShell;
use crate::{clock, exit, ipc, pauses, reload, state_file};
use core_corosync_config::TransportKind;
use core_corosync_engine::pace::Polling;
use core_corosync_engine::service::Request;
use core_corosync_engine::{Engine, Shell};
use core_types::{Level, ServiceId};
use std::io;
use std::rc::Rc;
use std::time::Duration;
use sys_knet::Received;
use sys_poll::Readable;
use sys_qb::Server;
use tokio::signal::unix::{Signal, SignalKind, signal};
use tokio::task::spawn_local;

/// The interval at which slow clients are polled.
const FLUSH_INTERVAL: Duration = Duration::from_millis(1);

/// The interval at which the daemon checks whether the ring sent its last messages.
const SENT_INTERVAL: Duration = Duration::from_millis(1);

/// Maximum number of frames handled before other tasks run.
const FRAMES_MAX: usize = 64;

/// Runs until the daemon is to exit. Returns its exit code.
pub(crate) async fn run(
    daemon: Rc<Daemon>,
    mut running: RunningConfig,
    mut signals: Signals,
    mut written: state_file::Results,
) -> i32 {
    let mut frame = vec![0; FRAME_MAX];
    for (service, server) in daemon.with(|_, shell| std::mem::take(&mut shell.servers)) {
        spawn_local(listen(daemon.clone(), service, server));
    }
    spawn_local(flush_clients(daemon.clone()));
    if matches!(running.totem.transport, TransportKind::Udp | TransportKind::Udpu) {
        spawn_local(watch_interface(daemon.clone(), running.totem.timers.downcheck));
    }
    spawn_local(pauses::watch(daemon.clone()));
    let mut receives = false;
    loop {
        if !receives && daemon.with(|_, shell| shell.io.network.fd().is_some()) {
            receives = true;
            spawn_local(receive_frames(daemon.clone()));
        }
        while let Some(request) = daemon.next_request() {
            if let Some(code) = handle_request(&daemon, request, &mut running).await {
                return code;
            }
            // Each request may take long, so clients are served in between.
            tokio::task::yield_now().await;
        }
        daemon.with(|engine, shell| reload::apply_settings(engine, shell, &mut running));
        tokio::select! {
            () = wait_for_deadline(&daemon) => daemon.with(|engine, shell| {
                // After a long pause, frames that arrived meanwhile are handled before expired timers.
                handle_frames(engine, shell, &mut frame);
                engine.run(shell);
            }),
            () = daemon.changed.notified() => {}
            Some((name, result)) = written.recv() => daemon.with(|_, shell| shell.handle_written(&name, result)),
            exit = signals.exit_or_dump() => {
                if exit {
                    log(&daemon, Level::Notice, "Node was shut down by a signal");
                    return shut_down(&daemon, &running).await;
                }
                daemon.with(|engine, shell| engine.dump(shell));
            }
        }
    }
}

/// Accepts a service's clients. If its socket fails, logs the error and returns; the daemon continues.
async fn listen(daemon: Rc<Daemon>, service: ServiceId, server: Server) {
    if let Err(error) = ipc::listen(daemon.clone(), service, server).await {
        let lost = format!("{} service's socket failed: {error}", service.name());
        daemon.with(|_, shell| shell.log("MAIN", Level::Error, format_args!("{lost}")));
    }
}

/// The signals that end the daemon (SIGINT, SIGQUIT, SIGTERM) or log its state (SIGUSR2).
pub(crate) struct Signals {
    interrupt: Signal,
    quit: Signal,
    terminate: Signal,
    dump: Signal,
}

impl Signals {
    /// Starts to catch the signals. Must be called inside an event loop.
    pub(crate) fn new() -> io::Result<Signals> {
        Ok(Signals {
            interrupt: signal(SignalKind::interrupt())?,
            quit: signal(SignalKind::quit())?,
            terminate: signal(SignalKind::terminate())?,
            dump: signal(SignalKind::user_defined2())?,
        })
    }

    /// Waits for a signal. Returns true if the daemon must exit, false if it must log its state.
    async fn exit_or_dump(&mut self) -> bool {
        tokio::select! {
            _ = self.interrupt.recv() => true,
            _ = self.quit.recv() => true,
            _ = self.terminate.recv() => true,
            _ = self.dump.recv() => false,
        }
    }
}

/// Checks the network interface every `downcheck` milliseconds, forever.
async fn watch_interface(daemon: Rc<Daemon>, downcheck: u32) {
    loop {
        tokio::time::sleep(Duration::from_millis(downcheck.into())).await;
        daemon.with(|engine, shell| {
            if shell.poll_interface(false) {
                engine.interface_changed(shell);
            }
        });
    }
}

/// Sleeps until the engine's current deadline, or forever if it has none. Does not notice later changes.
async fn wait_for_deadline(daemon: &Daemon) {
    let wait = daemon.next_deadline().map(|at| Duration::from_nanos(at.saturating_sub(clock::monotonic())));
    sys_poll::sleep_for(wait).await;
}

/// Sends waiting events to slow clients when there is room. Clients do not report that they read, so they are polled:
/// in every turn of the event loop while they read quickly, else at an interval.
async fn flush_clients(daemon: Rc<Daemon>) {
    loop {
        daemon.behind.notified().await;
        let mut polling = Polling::default();
        while daemon.clients_need_flush() {
            let bytes = daemon.with(|_, shell| shell.io.clients.flush());
            let now = clock::monotonic();
            polling.record_sent(bytes, now);

            if polling.is_eager(now) {
                tokio::task::yield_now().await;
            } else {
                tokio::time::sleep(FLUSH_INTERVAL).await;
            }
        }
    }
}

/// Passes frames to the engine as they arrive, and lets other tasks run between batches. Returns if the transport has
/// no descriptor or polling fails.
async fn receive_frames(daemon: Rc<Daemon>) {
    let socket = daemon.with(|_, shell| shell.io.network.fd().and_then(|fd| Readable::of(fd).ok()));
    let Some(socket) = socket else { return };
    let mut buffer = vec![0; FRAME_MAX];
    while let Ok(mut ready) = socket.ready().await {
        if daemon.with(|engine, shell| handle_frames(engine, shell, &mut buffer)) {
            tokio::task::yield_now().await;
        } else {
            ready.clear_ready();
        }
    }
}

/// Handles frames and returns whether there may be more. Stops when a service sends the daemon a request: a reload must
/// be complete before the next message.
fn handle_frames(engine: &mut Engine, shell: &mut DaemonShell, buffer: &mut [u8]) -> bool {
    for _ in 0..FRAMES_MAX {
        if shell.has_pending_requests() {
            return true;
        }
        let received = shell.io.network.receive(buffer);
        if shell.log_link_events() {
            engine.nodes_appeared(shell);
        }
        match received {
            Ok(Received::Frame(length)) => {
                let before = engine.retransmissions();
                engine.handle_frame(shell, &buffer[..length]);
                if engine.retransmissions() > before {
                    shell.io.network.handle_loss();
                }
            }
            Ok(Received::Busy) => {}
            Err(error) if shell.io.network.is_connection() => {
                shell.log("TOTEM", Level::Error, format_args!("Lost the connection to Heartbeat: {error}"));
                shell.requests.push_back(Request::Exit(exit::FATAL));
                return false;
            }
            Ok(Received::Nothing) | Err(_) => return false,
        }
    }
    true
}

/// Handles a service's request. Returns the exit code if the daemon must exit.
async fn handle_request(daemon: &Daemon, request: Request, running: &mut RunningConfig) -> Option<i32> {
    match request {
        Request::Shutdown => return Some(shut_down(daemon, running).await),
        Request::Exit(code) => return Some(code),
        Request::Reload => daemon.with(|engine, shell| {
            let result = reload::reload(engine, shell, running);
            engine.reloaded(shell, result);
        }),
        Request::DumpState => daemon.with(|engine, shell| engine.dump(shell)),
        Request::Reboot => log_power_request_error(daemon, "restart", sys_os::machine::restart()),
        Request::PowerOff => log_power_request_error(daemon, "power off", sys_os::machine::power_off()),
        Request::ClearStats(which) => daemon.with(|engine, shell| clear_statistics(engine, shell, which)),
        Request::NeedDirectPaths(need) => daemon.with(|_, shell| reload::set_direct_paths(shell, running, need)),
        Request::CryptoReconfig => daemon.with(|_, shell| reload::switch_crypto(shell, running, false)),
        Request::CryptoCleanup => daemon.with(|_, shell| reload::switch_crypto(shell, running, true)),
    }
    None
}

/// Logs that the kernel refused to restart or power off the machine.
fn log_power_request_error(daemon: &Daemon, what: &str, errno: nix::errno::Errno) {
    log(daemon, Level::Error, &format!("Can't {what} the machine: {}", errno.desc()));
}

/// Clears the counters of `stats.clear.*`. As in the reference, all but `ipc` and `schedmiss` also clear totem's.
fn clear_statistics(engine: &mut Engine, shell: &mut DaemonShell, which: &str) {
    match which {
        "ipc" => shell.io.clients.clear_statistics(),
        "schedmiss" => shell.io.schedmiss.clear(),
        _ => engine.clear_totem_statistics(),
    }
}

/// Logs a line under the subsystem `MAIN`.
fn log(daemon: &Daemon, level: Level, line: &str) {
    daemon.with(|_, shell| shell.log("MAIN", level, format_args!("{line}")));
}

/// Stops the services, waits up to one token timeout until the ring has sent their last messages, and leaves the ring.
/// Returns the exit code 0.
async fn shut_down(daemon: &Daemon, running: &RunningConfig) -> i32 {
    daemon.with(|engine, shell| {
        shell.serve_clients(false);
        engine.stop(shell);
        engine.run(shell);
    });
    let timeout = Duration::from_millis(running.totem.timers.token.into());
    let _ignored = tokio::time::timeout(timeout, wait_until_sent(daemon)).await; // the token may be lost
    daemon.with(|engine, shell| engine.leave(shell));
    0
}

/// Waits until no message waits for the token. Another task handles frames meanwhile.
async fn wait_until_sent(daemon: &Daemon) {
    while daemon.with(|engine, _| engine.is_sending()) {
        tokio::select! {
            () = wait_for_deadline(daemon) => daemon.with(|engine, shell| engine.run(shell)),
            () = tokio::time::sleep(SENT_INTERVAL) => {}
        }
    }
}
