//! A listening service.

use crate::address;
use crate::handshake::Handshake;
use core_qb::TransportType;
use nix::errno::Errno;
use nix::sys::socket::{
    AddressFamily, Backlog, SockFlag, SockType, accept4, bind, listen, setsockopt, socket, sockopt,
};
use std::io;
use std::os::fd::{AsFd, AsRawFd, BorrowedFd, OwnedFd};
use std::os::unix::fs::PermissionsExt;

/// A service's socket. Once it is dropped, new clients can't connect.
#[derive(Debug)]
pub struct Server {
    service: String,
    transport: TransportType,
    socket: OwnedFd,
    file: Option<String>,
}

impl Server {
    /// Listens for clients of a service, whose messages use `transport`. `AddrInUse` if another process listens.
    pub fn bind(service: &str, transport: TransportType) -> io::Result<Server> {
        let flags = SockFlag::SOCK_NONBLOCK | SockFlag::SOCK_CLOEXEC;
        let socket = socket(AddressFamily::Unix, SockType::Stream, flags, None)?;
        let file = address::uses_files().then(|| address::file(service));
        if let Some(file) = &file {
            let _ignored = std::fs::remove_file(file); // it may be missing
        }
        bind(socket.as_raw_fd(), &address::of_service(service)?)?;
        if let Some(file) = &file {
            // credentials decide who may connect
            std::fs::set_permissions(file, std::fs::Permissions::from_mode(0o777))?;
        }
        setsockopt(&socket, sockopt::PassCred, &true)?;
        listen(&socket, Backlog::MAXCONN)?;
        Ok(Server { service: service.to_owned(), transport, socket, file })
    }

    /// Returns a descriptor that is readable when a client connects.
    pub fn fd(&self) -> BorrowedFd<'_> {
        self.socket.as_fd()
    }

    /// Accepts the next client. Returns `None` if there is none.
    pub fn accept(&self) -> io::Result<Option<Handshake>> {
        let flags = SockFlag::SOCK_NONBLOCK | SockFlag::SOCK_CLOEXEC;
        match accept4(&self.socket, flags) {
            Ok(socket) => Ok(Some(Handshake::new(&self.service, self.transport, socket)?)),
            Err(Errno::EAGAIN | Errno::EINTR | Errno::ECONNABORTED) => Ok(None),
            Err(errno) => Err(errno.into()),
        }
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        if let Some(file) = &self.file {
            let _ignored = std::fs::remove_file(file); // it may be missing
        }
    }
}
