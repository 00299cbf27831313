//! The local clients. They only listen, so the daemon reads nothing from them, and it never waits for one.

use crate::log::Log;
use core_heartbeat_messages::client::ccm::{Membership, NodeList, Notice};
use core_types::Level;
use heartbeat_client::{Stream, Transport};
use nix::poll::{PollFd, PollFlags, PollTimeout, poll};
use std::io::{self, ErrorKind};
use std::os::unix::{fs::PermissionsExt, net::UnixListener};
use std::{fs, os::fd::AsFd, path::PathBuf};

/// Maximum number of clients.
const CLIENTS_MAX: usize = 256;

/// The socket and its connections.
pub(crate) struct Clients {
    path: PathBuf,
    listener: UnixListener,
    streams: Vec<Stream>,
    nodes: NodeList,
    /// The notices for a new client. There are none while the membership is in doubt.
    greeting: Vec<Notice>,
}

impl Clients {
    /// Creates the socket, in place of an old one. The rights of its folder decide who may connect.
    pub(crate) fn listen(path: PathBuf, nodes: NodeList) -> io::Result<Clients> {
        let _ignored = fs::remove_file(&path); // if it is still there, `bind` fails
        let listener = UnixListener::bind(&path)?;
        listener.set_nonblocking(true)?;
        fs::set_permissions(&path, PermissionsExt::from_mode(0o777))?;
        Ok(Clients { path, listener, streams: Vec::new(), nodes, greeting: Vec::new() })
    }

    /// Reports a new membership.
    pub(crate) fn publish(&mut self, membership: Membership, log: &Log) {
        self.greeting = vec![Notice::Nodes(self.nodes.clone()), Notice::Membership(membership)];
        self.streams.retain_mut(|stream| send(stream, &self.greeting, log));
    }

    /// Reports that the membership is in doubt.
    pub(crate) fn withdraw(&mut self, log: &Log) {
        self.greeting.clear();
        self.streams.retain_mut(|stream| send(stream, &[Notice::InFlux], log));
    }

    /// Returns what to wait for before [`Clients::serve`].
    pub(crate) fn interests(&self) -> impl Iterator<Item = PollFd<'_>> {
        let streams = self.streams.iter().map(|stream| interest(stream, PollFlags::empty()));
        streams.chain([PollFd::new(self.listener.as_fd(), PollFlags::POLLIN)])
    }

    /// Drops the clients that are gone, sends queued bytes, and accepts one new client.
    pub(crate) fn serve(&mut self, log: &Log) {
        self.streams.retain_mut(|stream| !has_hung_up(stream) && stream.flush().is_ok());
        let Ok(mut stream) = self.listener.accept().and_then(|(socket, _)| Stream::new(socket)) else { return };
        if self.streams.len() >= CLIENTS_MAX {
            log.write(Level::Warning, &format!("Refusing a client: there are {CLIENTS_MAX} already"));
        } else if send(&mut stream, &self.greeting, log) {
            self.streams.push(stream);
        }
    }
}

impl Drop for Clients {
    fn drop(&mut self) {
        let _ignored = fs::remove_file(&self.path); // the next daemon replaces it in any case
    }
}

/// Returns the entry that waits for `events`, for the stream's end, and for room if it has queued bytes.
pub(crate) fn interest(stream: &Stream, mut events: PollFlags) -> PollFd<'_> {
    events.set(PollFlags::POLLOUT, stream.has_unsent());
    PollFd::new(stream.as_fd(), events)
}

fn has_hung_up(stream: &Stream) -> bool {
    poll(&mut [PollFd::new(stream.as_fd(), PollFlags::empty())], PollTimeout::ZERO) == Ok(1)
}

/// Sends or queues notices. Returns false if the client must be dropped.
fn send(stream: &mut Stream, notices: &[Notice], log: &Log) -> bool {
    let result = notices.iter().try_for_each(|notice| stream.send(&notice.encode()));
    if result.as_ref().is_err_and(|error| error.kind() == ErrorKind::WouldBlock) {
        log.write(Level::Warning, "Disconnecting a client that does not read its events");
    }
    result.is_ok()
}

#[cfg(test)]
mod tests {
    use super::*;
    use tempfile::TempDir;

    const MEMBERSHIP: Membership = Membership { instance: 1, has_quorum: true, members: Vec::new() };

    fn listen(folder: &TempDir) -> (Clients, Log) {
        let mut log = Log::new(0);
        log.set_facility(0);
        let nodes = NodeList { names: vec!["n".to_owned(); 100], own: 0 };
        (Clients::listen(folder.path().join("socket"), nodes).unwrap(), log)
    }

    fn connect(clients: &mut Clients, log: &Log) -> Stream {
        let stream = Stream::connect(&clients.path).unwrap();
        clients.serve(log);
        stream
    }

    #[test]
    fn a_client_beyond_the_limit_is_refused_until_another_leaves() {
        let folder = TempDir::new().unwrap();
        let (mut clients, log) = listen(&folder);
        let mut streams: Vec<Stream> = (0..CLIENTS_MAX).map(|_| connect(&mut clients, &log)).collect();
        assert!(connect(&mut clients, &log).receive().is_err());
        streams.swap_remove(0).close();
        assert!(connect(&mut clients, &log).receive().is_ok());
    }

    #[test]
    fn only_a_client_that_does_not_read_is_disconnected() {
        let folder = TempDir::new().unwrap();
        let (mut clients, log) = listen(&folder);
        let idle = connect(&mut clients, &log);
        let mut reader = connect(&mut clients, &log);
        let is_dropped = (0..10_000).any(|_| {
            clients.publish(MEMBERSHIP, &log);
            assert_eq!(std::iter::from_fn(|| reader.receive().unwrap()).count(), 2);
            has_hung_up(&idle)
        });
        assert!(is_dropped);
    }

    #[test]
    fn a_new_client_gets_no_membership_that_is_in_doubt() {
        let folder = TempDir::new().unwrap();
        let (mut clients, log) = listen(&folder);
        clients.publish(MEMBERSHIP, &log);
        assert!(connect(&mut clients, &log).receive().unwrap().is_some());
        clients.withdraw(&log);
        assert!(connect(&mut clients, &log).receive().unwrap().is_none());
    }
}
