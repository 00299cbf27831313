//! The socket for clients. Each connection has a task, so a client that floods or does not read delays nobody else.

use crate::{disk::Disk, failure::Failure};
use core_heartbeat_engine::Input;
use core_heartbeat_engine::messaging::{ClientId, Credentials, is_sequenced};
use core_heartbeat_messages::{Compression, Message, decode, encode, frame, kind, paths};
use core_types::Level;
use nix::sys::signal::Signal;
use nix::sys::stat::{Mode, umask};
use std::os::unix::fs::{DirBuilderExt, lchown};
use std::{cell::Cell, collections::BTreeMap, convert::Infallible, fs, io, path::Path, rc::Rc, time::Duration};
use sys_process::Watched;
use tokio::net::{UnixListener, UnixStream};
use tokio::sync::mpsc::{Sender, UnboundedReceiver, UnboundedSender, unbounded_channel};
use tokio::sync::watch;
use tokio::task::{JoinHandle, spawn_local};

const CLIENTS_MAX: usize = 256;
/// Maximum size of the messages that wait for one client, in bytes.
const BACKLOG_MAX: usize = 16 << 20;
/// From this backlog on, a client gets no messages that the network may lose as well.
const LOSSY_BACKLOG_MAX: usize = 1 << 20;
/// Time for a new client's first message, and for a closed one to read its last.
const TIMEOUT: Duration = Duration::from_secs(10);
/// Pause after a failed accept(2), such as without descriptors.
const RETRY_DELAY: Duration = Duration::from_millis(100);

struct Frame {
    bytes: Vec<u8>,
    signal: Option<Signal>,
}

struct Connection {
    pid: u32,
    frames: UnboundedSender<Frame>,
    backlog: Rc<Cell<usize>>,
    reader: JoinHandle<()>,
    writer: JoinHandle<()>,
}

/// The listening socket and all connections.
pub(crate) struct Connections {
    listener: Option<UnixListener>,
    open: BTreeMap<ClientId, Connection>,
    last_id: u64,
    congestion: watch::Sender<bool>,
    inputs: Sender<Input>,
    disk: Disk,
}

impl Connections {
    pub(crate) fn new(inputs: Sender<Input>, disk: Disk) -> Connections {
        Connections {
            listener: None,
            open: BTreeMap::new(),
            last_id: 0,
            congestion: watch::Sender::new(false),
            inputs,
            disk,
        }
    }

    /// Opens the socket. Its folder and `apiauth` decide who gets in.
    pub(crate) fn listen(&mut self) -> Result<(), Failure> {
        let path = Path::new(paths::SOCKET);
        if let Some(folder) = path.parent().filter(|folder| fs::DirBuilder::new().mode(0o750).create(folder).is_ok()) {
            let (user, group) = sys_os::user_ids("hacluster").ok().flatten().unzip();
            lchown(folder, user, group).map_err(Failure::of(folder.display()))?;
        }
        let _ignored = fs::remove_file(path); // binding reports whatever is still in the way
        // chmod(2) would follow a link that the folder's owner has put there
        let mask = umask(Mode::empty());
        let listener = UnixListener::bind(path);
        umask(mask);
        self.listener = Some(listener.map_err(Failure::of(paths::SOCKET))?);
        Ok(())
    }

    /// Waits for the next connection and starts its tasks.
    pub(crate) async fn accept(&mut self) {
        let Some(listener) = &self.listener else { return std::future::pending().await };
        match listener.accept().await.and_then(|(stream, _)| Ok((stream.peer_cred()?, stream))) {
            Ok(_) if self.open.len() >= CLIENTS_MAX => {
                self.disk.log(Level::Warning, format!("Refused a client: {CLIENTS_MAX} are connected"));
            }
            Ok((peer, stream)) => {
                let pid = peer.pid().unwrap_or(0).cast_unsigned();
                self.add(stream, Credentials { pid, uid: peer.uid(), gid: peer.gid() });
            }
            Err(_) => tokio::time::sleep(RETRY_DELAY).await,
        }
    }

    fn add(&mut self, stream: UnixStream, process: Credentials) {
        self.last_id += 1;
        let (id, stream, backlog) = (ClientId(self.last_id), Rc::new(stream), Rc::new(Cell::new(0)));
        let (frames, queue) = unbounded_channel();
        let writer = spawn_local(write(stream.clone(), Watched::attach(process.pid).ok(), queue, backlog.clone()));
        let (inputs, congestion) = (self.inputs.clone(), self.congestion.subscribe());
        let reader = spawn_local(async move {
            let Err(reason) = read(&stream, |message| Input::Client(id, process, message), &inputs, congestion).await;
            let _ignored = inputs.send(Input::Disconnect(id, reason)).await; // it only fails as the daemon ends
        });
        self.open.insert(id, Connection { pid: process.pid, frames, backlog, reader, writer });
    }

    pub(crate) fn is_open(&self, id: ClientId) -> bool {
        self.open.contains_key(&id)
    }

    pub(crate) fn set_congested(&self, is_congested: bool) {
        self.congestion.send_if_modified(|state| std::mem::replace(state, is_congested) != is_congested);
    }

    /// Queues a message. If the client cannot get it, closes the connection and returns the input that says so.
    pub(crate) fn deliver(&mut self, id: ClientId, message: &Message, signal: u32) -> Option<Input> {
        let connection = self.open.get(&id)?;
        let backlog = connection.backlog.get();
        if backlog > LOSSY_BACKLOG_MAX && !is_sequenced(message) {
            return None;
        }
        let framed = frame::wrap(&encode(message)).or_else(|_| frame::wrap(&encode(&Compression::Bz2.pack(message))));
        let Some(bytes) = framed.ok().filter(|bytes| backlog + bytes.len() <= BACKLOG_MAX) else {
            self.disk
                .log(Level::Warning, format!("Disconnecting the client with pid {}: it does not read", connection.pid));
            connection.writer.abort();
            self.close(id);
            return Some(Input::Disconnect(id, "sendfail"));
        };
        connection.backlog.set(backlog + bytes.len());
        let frame = Frame { bytes, signal: signal.cast_signed().try_into().ok() };
        let _ignored = connection.frames.send(frame); // the reader reports the end, after the client's last messages
        None
    }

    /// Closes a connection once the client has its messages.
    pub(crate) fn close(&mut self, id: ClientId) {
        let Some(Connection { reader, mut writer, .. }) = self.open.remove(&id) else { return };
        reader.abort();
        spawn_local(async move {
            if tokio::time::timeout(TIMEOUT, &mut writer).await.is_err() {
                writer.abort();
            }
        });
    }
}

/// Passes a client's messages to the engine, and returns why that has ended. Requests are answered even during congestion.
async fn read(
    stream: &UnixStream,
    to_input: impl Fn(Message) -> Input,
    inputs: &Sender<Input>,
    mut congestion: watch::Receiver<bool>,
) -> Result<Infallible, &'static str> {
    let mut decoder = frame::Decoder::default();
    let mut message = tokio::time::timeout(TIMEOUT, receive(stream, &mut decoder)).await.map_err(|_| "noinput")??;
    loop {
        inputs.send(to_input(message)).await.map_err(|_| "EOF")?;
        message = receive(stream, &mut decoder).await?;
        if is_sequenced(&message) && message.kind() != kind::REQUEST {
            congestion.wait_for(|is_congested| !is_congested).await.map_err(|_| "EOF")?;
        }
    }
}

async fn receive(stream: &UnixStream, decoder: &mut frame::Decoder) -> Result<Message, &'static str> {
    loop {
        if let Some(message) = decoder.pop().transpose().map(|payload| decode(payload?)) {
            return message.map_err(|_| "badclient");
        }
        stream.readable().await.map_err(|_| "EOF")?;
        let mut buffer = [0; 8192];
        match stream.try_read(&mut buffer) {
            Ok(length @ 1..) => decoder.push(&buffer[..length]),
            Err(error) if error.kind() == io::ErrorKind::WouldBlock => {}
            _ => return Err("EOF"),
        }
    }
}

async fn write(
    stream: Rc<UnixStream>,
    process: Option<Watched>,
    mut queue: UnboundedReceiver<Frame>,
    backlog: Rc<Cell<usize>>,
) {
    while let Some(Frame { bytes, signal }) = queue.recv().await {
        let mut rest = &bytes[..];
        while !rest.is_empty() {
            match stream.writable().await.and_then(|()| stream.try_write(rest)) {
                Ok(length) => rest = &rest[length..],
                Err(error) if error.kind() == io::ErrorKind::WouldBlock => {}
                Err(_) => break,
            }
        }
        backlog.set(backlog.get() - bytes.len());
        if let Some((process, signal)) = process.as_ref().zip(signal) {
            process.signal(signal);
        }
    }
}
