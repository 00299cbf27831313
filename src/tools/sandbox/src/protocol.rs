//! What a client and the server say to each other: the client's standard streams, one request and one reply.
//!
//! Both are the same program, and only processes in the sandbox can reach the socket.

use crate::Result;
use serde::{Deserialize, Serialize, de::DeserializeOwned};
use std::{
    ffi::OsString,
    io::{self, BufRead, BufReader, Read, Write},
    os::{fd::OwnedFd, unix::net::UnixStream},
};
use sys_namespaces::streams;

/// The server's socket.
pub(crate) const SOCKET: &str = "/var/lib/systole/sandbox/socket";

/// Maximum length of a message in bytes. The kernel allows fewer for arguments and environment.
const MESSAGE_MAX: u64 = 64 << 20;

/// A command, and what it inherits from its caller.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct Job {
    pub(crate) host: String,
    pub(crate) command: Vec<OsString>,
    pub(crate) environment: Vec<(OsString, OsString)>,
    pub(crate) directory: OsString,
}

#[derive(Debug, Serialize, Deserialize)]
pub(crate) enum Request {
    Run(Job),
    Order(Vec<String>),
}

/// The exit status for the client, or why the request has failed.
pub(crate) type Reply = Result<u8>;

/// Sends a request, and waits for its reply.
pub(crate) fn ask(socket: &UnixStream, request: &Request) -> io::Result<Reply> {
    streams::send(socket)?;
    write(socket, request)?;
    read(socket)
}

/// Returns a request, with the client's standard input, output and error.
pub(crate) fn receive(socket: &UnixStream) -> io::Result<(Request, [OwnedFd; 3])> {
    let streams = streams::receive(socket)?;
    Ok((read(socket)?, streams))
}

pub(crate) fn reply(socket: &UnixStream, reply: &Reply) -> io::Result<()> {
    write(socket, reply)
}

fn write(mut socket: &UnixStream, message: &impl Serialize) -> io::Result<()> {
    socket.write_all((serde_json::to_string(message)? + "\n").as_bytes())
}

fn read<T: DeserializeOwned>(socket: &UnixStream) -> io::Result<T> {
    let mut line = String::new();
    BufReader::new(socket.take(MESSAGE_MAX)).read_line(&mut line)?;
    Ok(serde_json::from_str(&line)?)
}
