//! A client of a libqb service that breaks the protocol: it writes arbitrary data to its ring buffers. It accesses them as
//! files, without a mapping, so that it can truncate them without harm to itself.
//!
//! `tests/testkit` includes this file for the tests of whole daemons.

use core_qb::ring::{CHUNK_READY, header};
use core_qb::{ConnectionRequest, ConnectionResponse, Geometry};
use nix::unistd::{SysconfVar, sysconf};
use std::fs::{File, OpenOptions};
use std::io::{self, ErrorKind, Read, Write};
use std::os::linux::net::SocketAddrExt;
use std::os::unix::fs::FileExt;
use std::os::unix::net::{SocketAddr, UnixStream};
use std::time::{Duration, Instant};
use zerocopy::{FromBytes, IntoBytes};

/// Length of an abstract socket's name as libqb binds it, in bytes.
const NAME_LEN: usize = 107;
/// Time limit for a server to answer a handshake or to end a connection.
const TIMEOUT: Duration = Duration::from_secs(5);

/// One of a connection's ring buffers.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Ring {
    /// Requests from the client.
    Request,
    /// Replies.
    Response,
    /// Events.
    Event,
}

/// One of a ring buffer's files.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Part {
    /// Positions, semaphore and paths.
    Header,
    /// The chunks.
    Data,
}

/// All files of a connection.
pub const FILES: [(Ring, Part); 6] = [
    (Ring::Request, Part::Data),
    (Ring::Request, Part::Header),
    (Ring::Response, Part::Data),
    (Ring::Response, Part::Header),
    (Ring::Event, Part::Data),
    (Ring::Event, Part::Header),
];

/// A connection whose handshake was done without a library.
#[derive(Debug)]
pub struct Rogue {
    /// The socket of the handshake.
    pub socket: UnixStream,
    /// The ring buffers' path prefixes; or the control file's path, the base of the sockets' names, and an empty string.
    pub paths: [String; 3],
    geometry: Geometry,
}

/// Connects to a service without sending anything.
pub fn dial(service: &str) -> io::Result<UnixStream> {
    let mut name = [0; NAME_LEN];
    name[..service.len()].copy_from_slice(service.as_bytes());
    UnixStream::connect_addr(&SocketAddr::from_abstract_name(name)?)
}

impl Rogue {
    /// Connects to a service. If the server refuses, the error is its errno.
    pub fn connect(service: &str, max_message: u32) -> io::Result<Rogue> {
        let mut socket = dial(service)?;
        socket.set_read_timeout(Some(TIMEOUT))?;
        socket.write_all(ConnectionRequest::new(max_message).as_bytes())?;
        let mut bytes = vec![0; size_of::<ConnectionResponse>()];
        socket.read_exact(&mut bytes)?;
        let response = ConnectionResponse::read_from_bytes(&bytes).map_err(|_| ErrorKind::InvalidData)?;
        if response.header.error != 0 {
            return Err(io::Error::from_raw_os_error(-response.header.error));
        }
        let paths = response.paths().ok_or(ErrorKind::InvalidData)?.map(str::to_owned);
        let page_size = sysconf(SysconfVar::PAGE_SIZE)?.and_then(|size| size.try_into().ok());
        let geometry = page_size.and_then(|size| Geometry::for_message(response.max_message as usize, size));
        let geometry = geometry.ok_or(ErrorKind::InvalidData)?;
        Ok(Rogue { socket, paths, geometry })
    }

    /// Returns the size of a ring buffer in 32-bit words.
    pub fn words(&self) -> u32 {
        self.geometry.words()
    }

    /// Returns the path of a ring buffer's header or data file.
    pub fn path(&self, ring: Ring, part: Part) -> String {
        let part = if part == Part::Header { "header" } else { "data" };
        format!("{}-{part}", self.paths[ring as usize])
    }

    /// Opens a ring buffer's header or data file for reading and writing.
    pub fn file(&self, ring: Ring, part: Part) -> io::Result<File> {
        OpenOptions::new().read(true).write(true).open(self.path(ring, part))
    }

    /// Writes 32-bit words into a ring buffer's header or data file, each at an offset in bytes.
    pub fn write_words(&self, ring: Ring, part: Part, words: &[(usize, u32)]) -> io::Result<()> {
        let file = self.file(ring, part)?;
        words.iter().try_for_each(|(at, word)| file.write_all_at(&word.to_ne_bytes(), *at as u64))
    }

    /// Writes a chunk header to the request ring buffer, at a position in words. The chunk is not counted yet.
    pub fn write_chunk_header(&self, position: u32, length: u32, marker: u32) -> io::Result<()> {
        let at = |steps| self.geometry.after(position, steps) as usize * 4;
        self.write_words(Ring::Request, Part::Data, &[(at(0), length), (at(1), marker)])
    }

    /// Sets the number of chunks in the request ring buffer.
    pub fn count(&self, chunks: u32) -> io::Result<()> {
        self.write_words(Ring::Request, Part::Header, &[(header::SEMAPHORE, chunks)])
    }

    /// Writes a chunk header with this length to the ring buffer's start, counts the chunk and notifies the server.
    pub fn inject(&self, length: u32) -> io::Result<()> {
        self.write_chunk_header(0, length, CHUNK_READY)?;
        self.count(1)?;
        self.notify(1);
        Ok(())
    }

    /// Sends `count` notifications, as far as possible without waiting.
    pub fn notify(&self, count: usize) {
        let _ignored = self.socket.set_nonblocking(true); // the write would wait
        let _ignored = (&self.socket).write(&vec![0; count]); // the socket may be full or closed
    }

    /// Returns whether the server ends the connection within the time limit.
    pub fn is_dropped(&self) -> bool {
        let (start, mut bytes) = (Instant::now(), [0; 4096]);
        while start.elapsed() < TIMEOUT {
            let _ignored = self.socket.set_nonblocking(true);
            match (&self.socket).read(&mut bytes) {
                Ok(0) => return true,
                Err(error) if error.kind() == ErrorKind::ConnectionReset => return true,
                _ => std::thread::sleep(Duration::from_millis(2)),
            }
        }
        false
    }
}
