//! The sockets of programs. Nothing here blocks, and a program that misbehaves loses only its own session.

use crate::system::{log, now};
use core_ais_engine::Server;
use core_ais_messages::frame::{self, Reader};
use core_ais_messages::limits::{BACKLOG_MAX, FRAME_MAX, OVERHEAD, SESSIONS_MAX};
use core_ais_messages::{Answer, Error, Hello, Role, SOCKET, SessionId, VERSION, Welcome};
use core_types::Level;
use nix::sys::epoll::{Epoll, EpollEvent, EpollFlags};
use nix::sys::resource::{Resource, getrlimit, setrlimit};
use nix::sys::socket::{getsockopt, sockopt::PeerCredentials};
use std::collections::{BTreeMap, VecDeque};
use std::fs::{self, Permissions};
use std::io::{self, ErrorKind, Read, Write};
use std::os::fd::{AsFd, BorrowedFd};
use std::os::unix::fs::PermissionsExt;
use std::os::unix::net::{UnixListener, UnixStream};
use std::time::{Duration, Instant};

/// Descriptors that are not for clients.
const RESERVED_DESCRIPTORS: u64 = 64;
/// Maximum number of bytes that a client sends before the others have their turn.
const READ_MAX: usize = 64 << 10;
/// Shortest time between two log lines about refused clients.
const REFUSAL_LOG_INTERVAL: Duration = Duration::from_secs(10);
/// Time for a new connection's hello.
const HELLO_TIMEOUT: Duration = Duration::from_secs(10);

/// A connection's number in epoll.
type Token = u64;

/// The reason why a connection ends.
#[derive(Debug, thiserror::Error)]
enum End {
    #[error("it has closed the connection")]
    Closed,
    #[error("it has sent something other than a request: {0}")]
    Invalid(#[from] Error),
    #[error("it does not read its answers")]
    Unread,
    #[error("it does not dispatch its callbacks")]
    Undispatched,
    #[error("it has lost a lock")]
    Revoked,
    #[error("it has not opened a session")]
    Silent,
}

struct Connection {
    stream: UnixStream,
    pid: i32,
    /// `None` before the hello.
    session: Option<SessionId>,
    input: Reader,
    output: VecDeque<u8>,
}

/// Returns the number of bytes that a read or write has moved, which is 0 if it would block.
fn progress(result: io::Result<usize>) -> Result<usize, End> {
    match result {
        Ok(count @ 1..) => Ok(count),
        Err(error) if matches!(error.kind(), ErrorKind::WouldBlock | ErrorKind::Interrupted) => Ok(0),
        _ => Err(End::Closed),
    }
}

impl Connection {
    /// Sends bytes, and keeps what the socket has no room for.
    fn send(&mut self, mut bytes: &[u8], epoll: &Epoll, token: Token) -> Result<(), End> {
        if self.output.is_empty() {
            bytes = &bytes[progress(self.stream.write(bytes))?..];
            if bytes.is_empty() {
                return Ok(());
            }
            self.wait_for(EpollFlags::EPOLLIN | EpollFlags::EPOLLOUT, epoll, token)?;
        }
        if self.output.len() > BACKLOG_MAX {
            return Err(End::Unread);
        }
        self.output.extend(bytes);
        Ok(())
    }

    /// Sends more of the bytes that were kept.
    fn flush(&mut self, epoll: &Epoll, token: Token) -> Result<(), End> {
        if !self.output.is_empty() {
            let sent = progress(self.stream.write(self.output.as_slices().0))?;
            self.output.drain(..sent);
            if self.output.is_empty() {
                self.output.shrink_to_fit();
                self.wait_for(EpollFlags::EPOLLIN, epoll, token)?;
            }
        }
        Ok(())
    }

    fn wait_for(&self, flags: EpollFlags, epoll: &Epoll, token: Token) -> Result<(), End> {
        epoll.modify(&self.stream, &mut EpollEvent::new(flags, token)).map_err(|_| End::Closed)
    }
}

#[derive(Clone, Copy)]
struct Session {
    pid: i32,
    calls: Token,
    bell: Option<Token>,
}

/// The listening socket and all connections.
pub(crate) struct Clients<'a> {
    epoll: &'a Epoll,
    listener: UnixListener,
    connections: BTreeMap<Token, Connection>,
    connections_max: usize,
    /// The deadlines of the connections that have sent no hello yet. Tokens ascend, so the first is the earliest.
    hellos: BTreeMap<Token, Instant>,
    last_token: Token,
    sessions: BTreeMap<SessionId, Session>,
    ended: Vec<SessionId>,
    buffer: Vec<u8>,
    last_refusal: Option<Instant>,
}

impl Clients<'_> {
    /// Listens, in place of a daemon that has ended.
    pub(crate) fn listen(epoll: &Epoll) -> io::Result<Clients<'_>> {
        let (_, hard) = getrlimit(Resource::RLIMIT_NOFILE)?;
        let descriptors = hard.min(2 * SESSIONS_MAX as u64 + RESERVED_DESCRIPTORS);
        setrlimit(Resource::RLIMIT_NOFILE, descriptors, hard)?;
        let _ignored = fs::remove_file(SOCKET); // it may be missing
        let listener = UnixListener::bind(SOCKET)?;
        // credentials decide who gets in
        fs::set_permissions(SOCKET, Permissions::from_mode(0o666))?;
        listener.set_nonblocking(true)?;
        Ok(Clients {
            epoll,
            listener,
            connections: BTreeMap::new(),
            connections_max: descriptors.saturating_sub(RESERVED_DESCRIPTORS) as usize,
            hellos: BTreeMap::new(),
            last_token: 0,
            sessions: BTreeMap::new(),
            ended: Vec::new(),
            buffer: vec![0; READ_MAX],
            last_refusal: None,
        })
    }

    /// Returns the descriptor that is readable when a program connects.
    pub(crate) fn fd(&self) -> BorrowedFd<'_> {
        self.listener.as_fd()
    }

    /// Accepts the next connection if `admit` allows its user or group. Nothing is read from any other.
    pub(crate) fn accept(&mut self, admit: impl FnOnce(u32, u32) -> Result<(), Error>) {
        let Ok((mut stream, _)) = self.listener.accept() else { return };
        let (Ok(peer), Ok(())) = (getsockopt(&stream, PeerCredentials), stream.set_nonblocking(true)) else { return };
        self.last_token += 1;
        let register = |()| {
            let event = EpollEvent::new(EpollFlags::EPOLLIN, self.last_token);
            let has_room = self.connections.len() < self.connections_max && self.epoll.add(&stream, event).is_ok();
            has_room.then_some(()).ok_or(Error::NoResources)
        };
        let Err(error) = admit(peer.uid(), peer.gid()).and_then(register) else {
            let connection = Connection {
                stream,
                pid: peer.pid(),
                session: None,
                input: Reader::default(),
                output: VecDeque::new(),
            };
            self.connections.insert(self.last_token, connection);
            self.hellos.insert(self.last_token, Instant::now() + HELLO_TIMEOUT);
            return;
        };
        let _ignored = stream.write_all(&frame::encode(&Welcome::Err(error))); // it may have gone
        if self.last_refusal.is_none_or(|time| time.elapsed() > REFUSAL_LOG_INTERVAL) {
            self.last_refusal = Some(Instant::now());
            let reason = match error {
                Error::Security => "neither its user nor its group is in corosync's uidgid.d",
                Error::NoResources => "too many sessions are open",
                _ => "corosync does not answer",
            };
            log(Level::Warning, &format!("Refused process {} of user {}: {reason}", peer.pid(), peer.uid()));
        }
    }

    /// Closes the connections whose hello is overdue.
    pub(crate) fn close_silent(&mut self, server: &mut Server) {
        while let Some((&token, deadline)) = self.hellos.first_key_value()
            && *deadline <= Instant::now()
        {
            // the hello may have arrived while this daemon was stopped
            self.serve(token, server);
            if self.hellos.contains_key(&token) {
                self.end(token, &End::Silent);
            }
        }
    }

    /// Reads from and writes to a connection that epoll has reported.
    pub(crate) fn serve(&mut self, token: Token, server: &mut Server) {
        if let Err(reason) = self.exchange(token, server) {
            self.end(token, &reason);
        }
    }

    fn exchange(&mut self, token: Token, server: &mut Server) -> Result<(), End> {
        let connection = self.connections.get_mut(&token).ok_or(End::Closed)?;
        connection.flush(self.epoll, token)?;
        let count = progress(connection.stream.read(&mut self.buffer))?;
        connection.input.push(&self.buffer[..count]);
        if connection.session.is_none()
            && let Some(hello) = connection.input.take(OVERHEAD)?
        {
            self.hellos.remove(&token);
            let welcome = greet(&mut self.sessions, hello, token, connection.pid, server);
            connection.session = welcome.ok();
            connection.send(&frame::encode(&welcome), self.epoll, token)?;
            welcome.map_err(|_| End::Closed)?;
        }
        while let Some(session) = connection.session
            && let Some(call) = connection.input.take(FRAME_MAX)?
        {
            server.handle_call(session, call, now());
        }
        Ok(())
    }

    fn send(&mut self, token: Token, bytes: &[u8]) {
        if let Some(connection) = self.connections.get_mut(&token)
            && let Err(reason) = connection.send(bytes, self.epoll, token)
        {
            self.end(token, &reason);
        }
    }

    pub(crate) fn answer(&mut self, session: SessionId, answer: &Answer) {
        if let Some(session) = self.sessions.get(&session) {
            self.send(session.calls, &frame::encode(answer));
        }
    }

    pub(crate) fn ring(&mut self, session: SessionId) {
        if let Some(bell) = self.sessions.get(&session).and_then(|session| session.bell) {
            self.send(bell, &[1]);
        }
    }

    pub(crate) fn evict(&mut self, session: SessionId) {
        if let Some(session) = self.sessions.get(&session) {
            self.end(session.calls, &End::Undispatched);
        }
    }

    /// Ends a session and all others of its process.
    pub(crate) fn revoke(&mut self, id: SessionId) {
        let Some(&Session { pid, calls, .. }) = self.sessions.get(&id) else { return };
        self.end(calls, &End::Revoked);

        // all processes outside this daemon's PID namespace have the id 0
        let others = self.sessions.values().filter(|session| pid != 0 && session.pid == pid);
        for calls in others.map(|session| session.calls).collect::<Vec<_>>() {
            self.end(calls, &End::Revoked);
        }
    }

    /// Closes a connection, and the other one of its session.
    fn end(&mut self, token: Token, reason: &End) {
        self.hellos.remove(&token);
        let Some(connection) = self.connections.remove(&token) else { return };
        if !matches!(reason, End::Closed) {
            log(Level::Warning, &format!("Disconnected process {}: {reason}", connection.pid));
        }
        if let Some((id, session)) = connection.session.and_then(|id| self.sessions.remove_entry(&id)) {
            for token in session.bell.into_iter().chain([session.calls]) {
                self.connections.remove(&token);
            }
            self.ended.push(id);
        }
    }

    /// Takes the sessions that have ended.
    pub(crate) fn take_ended(&mut self) -> Vec<SessionId> {
        std::mem::take(&mut self.ended)
    }
}

/// Gives a new connection its session.
fn greet(
    sessions: &mut BTreeMap<SessionId, Session>,
    hello: Hello,
    token: Token,
    pid: i32,
    server: &mut Server,
) -> Welcome {
    match hello.role {
        _ if hello.version != VERSION => Err(Error::Version),
        Role::Calls => {
            let id = server.open_session()?;
            sessions.insert(id, Session { pid, calls: token, bell: None });
            Ok(id)
        }
        Role::Bell(id) => {
            let own = sessions.get_mut(&id).filter(|session| session.pid == pid && session.bell.is_none());
            own.ok_or(Error::BadHandle)?.bell = Some(token);
            Ok(id)
        }
    }
}
