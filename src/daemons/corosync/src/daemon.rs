//! Holds the engine and its shell, which all tasks of the only thread share.

use crate::client_gate::{self, ClientGate, User};
use crate::clients::Client;
use crate::clock;
use crate::shell::DaemonShell;
use core_corosync_engine::service::{Peer, Request};
use core_corosync_engine::{Admission, Engine};
use core_types::{ConnId, Level, Nanos};
use nix::errno::Errno;
use std::cell::{Cell, RefCell};
use sys_qb::{Handshake, Received};
use tokio::sync::Notify;

/// Maximum number of a client's requests in a batch. They share frames and a token visit. The batch also ends when the
/// coarse clock ticks.
const BATCH_MAX: usize = 256;
/// Size in bytes at which a batch ends. A long message is delivered while it is still in the CPU's cache, and its receivers read it
/// while the daemon handles the next one.
const BATCH_BYTES_MAX: usize = 128 << 10;

/// What is left in a client's ring buffer after a batch of requests.
pub(crate) enum Served {
    /// The ring buffer is empty.
    Drained,
    /// There may be more requests.
    MorePending,
    /// The next request waits for room in totem's queue.
    Deferred,
    /// The connection is closed.
    Closed,
}

/// The engine and its shell, with the signals that wake the daemon's tasks.
pub(crate) struct Daemon {
    inner: RefCell<Inner>,
    /// Signals that deferred requests may be tried again.
    pub(crate) room: Notify,
    /// Signals that the next deadline or the pending work changed.
    pub(crate) changed: Notify,
    /// Signals that events wait for slow clients.
    pub(crate) behind: Notify,
    pub(crate) client_gate: ClientGate,
    /// Whether a client's task waits for [`Daemon::room`].
    deferred: Cell<bool>,
}

struct Inner {
    engine: Engine,
    shell: DaemonShell,
    buffer: Vec<u8>,
}

impl Daemon {
    pub(crate) fn new(engine: Engine, shell: DaemonShell) -> Daemon {
        Daemon {
            inner: RefCell::new(Inner { engine, shell, buffer: Vec::new() }),
            room: Notify::new(),
            changed: Notify::new(),
            behind: Notify::new(),
            client_gate: ClientGate::default(),
            deferred: Cell::new(false),
        }
    }

    /// Calls the engine, then notifies clients and wakes the tasks that have new work.
    pub(crate) fn with<R>(&self, call: impl FnOnce(&mut Engine, &mut DaemonShell) -> R) -> R {
        let inner = &mut *self.inner.borrow_mut();
        let wake_before = inner.engine.next_deadline().unwrap_or(Nanos::MAX);
        let result = call(&mut inner.engine, &mut inner.shell);
        inner.shell.io.clients.notify();
        if inner.shell.io.clients.need_flush() {
            self.behind.notify_one();
        }
        if inner.engine.next_deadline().is_some_and(|at| at < wake_before) || inner.shell.has_pending_requests() {
            self.changed.notify_one();
        }
        if self.deferred.get() && inner.engine.has_room() {
            self.deferred.set(false);
            self.room.notify_waiters();
        }
        result
    }

    /// Checks whether a process may become a client now. The error is for the handshake's reply: `EAGAIN` while no
    /// clients are served, `EACCES` for a user without access, `EMFILE` if descriptors are short.
    pub(crate) fn authorise(&self, peer: Peer, handshake: &Handshake) -> Result<(), Errno> {
        self.with(|engine, shell| {
            if !shell.serving {
                shell.log("MAIN", Level::Debug, format_args!("Denied connection, corosync is not ready"));
                return Err(Errno::EAGAIN);
            }
            if client_gate::is_allowed(engine.map(), peer) {
                let has_room = User::of(peer.uid, true).may_keep(&handshake.fd());
                return if has_room { Ok(()) } else { Err(Errno::EMFILE) };
            }
            let denied = format_args!("Denied connection attempt from {}:{}", peer.uid, peer.gid);
            shell.log("MAIN", Level::Error, denied);
            Err(Errno::EACCES)
        })
    }

    /// Returns whether the process's user or group may be a client.
    pub(crate) fn is_allowed(&self, peer: Peer) -> bool {
        client_gate::is_allowed(self.inner.borrow_mut().engine.map(), peer)
    }

    /// Registers a client that completed its handshake.
    pub(crate) fn add_client(&self, client: Client) -> ConnId {
        self.with(|engine, shell| {
            let (service, peer) = (client.service, client.peer);
            let conn = shell.io.clients.insert(client);
            engine.client_connected(shell, conn, service, peer);
            engine.run(shell);
            conn
        })
    }

    /// Removes a client whose connection ended. The caller drops what is left of it.
    pub(crate) fn remove_client(&self, conn: ConnId) -> Option<Client> {
        self.with(|engine, shell| {
            let client = shell.io.clients.remove(conn);
            if let Some(line) = client.as_ref().and_then(Client::describe_overflow) {
                shell.log("MAIN", Level::Error, format_args!("{line}"));
            }

            engine.client_disconnected(shell, conn);
            engine.run(shell);
            client
        })
    }

    /// Handles a batch of a client's requests, then runs the engine. After [`Served::Deferred`], [`Daemon::room`]
    /// signals when to try again.
    pub(crate) fn handle_batch(&self, conn: ConnId) -> Served {
        let mut buffer = std::mem::take(&mut self.inner.borrow_mut().buffer);
        let served = self.with(|engine, shell| {
            let served = run_batch(engine, shell, conn, &mut buffer);
            engine.run(shell);
            let served = match served {
                // the engine's run made room
                Served::Deferred if engine.has_room() && !shell.io.clients.is_behind(conn) => Served::MorePending,
                served => served,
            };

            // A client that must wait wakes no other: two of them would wake each other without a pause.
            if matches!(served, Served::Deferred) {
                self.deferred.set(false);
            }
            served
        });
        self.inner.borrow_mut().buffer = buffer;
        if matches!(served, Served::Deferred) {
            self.deferred.set(true);
        }
        served
    }

    /// Removes and returns the next pending request of a service to the daemon.
    pub(crate) fn next_request(&self) -> Option<Request> {
        self.inner.borrow_mut().shell.requests.pop_front()
    }

    /// Returns when the engine must run even if nothing happens.
    pub(crate) fn next_deadline(&self) -> Option<Nanos> {
        self.inner.borrow().engine.next_deadline()
    }

    /// Returns whether events or notifications wait to be sent to a slow client.
    pub(crate) fn clients_need_flush(&self) -> bool {
        self.inner.borrow().shell.io.clients.need_flush()
    }
}

/// Passes a client's requests to the engine, a deferred one first. Stops when none is left, when one must wait, or at
/// [`BATCH_MAX`], [`BATCH_BYTES_MAX`] or a tick of the coarse clock.
fn run_batch(engine: &mut Engine, shell: &mut DaemonShell, conn: ConnId, buffer: &mut Vec<u8>) -> Served {
    let (mut bytes, start) = (0, clock::tick());
    for _ in 0..BATCH_MAX {
        let client = shell.io.clients.get(conn).filter(|client| !client.is_closing());
        let Some(client) = client else { return Served::Closed };
        match client.deferred.take() {
            Some(message) => *buffer = message,
            None => match client.connection.receive(buffer) {
                Ok(Received::Message) => {}
                Ok(Received::Empty) => return Served::Drained,
                Ok(Received::Again) => return Served::MorePending,
                Ok(Received::Closed) | Err(_) => return Served::Closed,
            },
        }
        bytes += buffer.len();
        if engine.client_request(shell, conn, buffer) == Admission::Later {
            if let Some(client) = shell.io.clients.get(conn) {
                client.deferred = Some(std::mem::take(buffer));
            }
            return Served::Deferred;
        }
        if bytes >= BATCH_BYTES_MAX || clock::tick() != start {
            break;
        }
    }
    Served::MorePending
}
