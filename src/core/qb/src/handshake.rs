//! Defines the two messages of a handshake.

use core_types::mar::{RequestHeader, ResponseHeader};
use zerocopy::{FromBytes, FromZeros, Immutable, IntoBytes, KnownLayout};

/// The id of both messages (`QB_IPC_MSG_AUTHENTICATE`).
pub const AUTHENTICATE: i32 = -1;
/// The id of a request that ends the connection (`QB_IPC_MSG_DISCONNECT`).
pub const DISCONNECT: i32 = -3;

/// The size of the field for each path in bytes, including its NUL (`PATH_MAX`).
pub const PATH_LEN: usize = 4096;
/// The offset of Systole's marker in the field for the event path. libqb ignores the bytes after a path's NUL.
const MARKER_OFFSET: usize = PATH_LEN - 16;

/// The transport of a connection's messages (`qb_ipc_type`).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[repr(i32)]
pub enum TransportType {
    /// Datagram sockets.
    Socket = 0,
    /// Ring buffers in shared memory.
    Shm = 1,
}

/// Markers in bytes that libqb ignores. They show that both ends are Systole's and can omit what only libqb needs.
/// Callers see no difference:
/// - A request needs no byte on the socket while the server's ring buffer shows that the server is awake.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Systole;

impl Systole {
    /// The marker in the request, in a field that libqb leaves zero.
    const REQUEST: u32 = u32::from_le_bytes(*b"SYS1");
    /// The marker in the response, at the end of the field for the event path.
    const RESPONSE: [u8; 16] = *b"systole ipc v1\0\0";
}

/// `struct qb_ipc_connection_request`.
#[derive(Clone, Copy, Debug, FromBytes, IntoBytes, Immutable, KnownLayout)]
#[repr(C)]
pub struct ConnectionRequest {
    /// Always [`AUTHENTICATE`].
    pub header: RequestHeader,
    /// Maximum size of a message that the client wants to send or receive, in bytes.
    pub max_message: u32,
    marker: u32,
}

impl ConnectionRequest {
    /// Returns a request from Systole's client.
    pub fn new(max_message: u32) -> Self {
        let header = RequestHeader::new(AUTHENTICATE, size_of::<ConnectionRequest>());
        ConnectionRequest { header, max_message, marker: Systole::REQUEST }
    }

    /// Reads a request. Returns `None` for other messages.
    pub fn read(bytes: &[u8; size_of::<ConnectionRequest>()]) -> Option<Self> {
        let request = ConnectionRequest::read_from_bytes(bytes).ok()?;
        (request.header.id == AUTHENTICATE).then_some(request)
    }

    /// Returns whether the client is Systole's.
    pub fn is_systole(&self) -> bool {
        self.marker == Systole::REQUEST
    }
}

/// `struct qb_ipc_connection_response`.
#[derive(Clone, Copy, FromBytes, IntoBytes, Immutable, KnownLayout)]
#[repr(C)]
pub struct ConnectionResponse {
    /// The header. Its `error` is 0, or a negative errno if the connection is refused.
    pub header: ResponseHeader,
    /// A [`TransportType`].
    pub transport: i32,
    /// Maximum size of a message on this connection in bytes.
    pub max_message: u32,
    /// A value that only the server uses.
    pub connection: u64,
    request: [u8; PATH_LEN],
    response: [u8; PATH_LEN],
    event: [u8; PATH_LEN],
}

impl ConnectionResponse {
    /// Returns a response that refuses the connection with a positive errno.
    pub fn refusal(errno: i32) -> Box<Self> {
        let mut response = Self::empty();
        response.header.error = -errno;
        response
    }

    /// Returns a response that accepts the connection. `paths` are the path prefixes for requests, responses and
    /// events. Each must be shorter than [`PATH_LEN`] less 16 bytes.
    pub fn acceptance(transport: TransportType, max_message: u32, paths: [&str; 3]) -> Box<Self> {
        let mut response = Self::empty();
        response.transport = transport as i32;
        response.max_message = max_message;
        let fields = [&mut response.request, &mut response.response, &mut response.event];
        for (field, path) in fields.into_iter().zip(paths) {
            assert!(path.len() < MARKER_OFFSET, "paths made here are short");
            field[..path.len()].copy_from_slice(path.as_bytes());
        }
        response.event[MARKER_OFFSET..].copy_from_slice(&Systole::RESPONSE);
        response
    }

    /// Returns a response without an error in which only the header is set.
    fn empty() -> Box<Self> {
        let mut response = Box::new(ConnectionResponse::new_zeroed());
        response.header = ResponseHeader::new(AUTHENTICATE, size_of::<ConnectionResponse>(), 0);
        response
    }

    /// Returns whether the server is Systole's.
    pub fn is_systole(&self) -> bool {
        self.event[MARKER_OFFSET..] == Systole::RESPONSE
    }

    /// Returns the path prefixes for requests, responses and events. Returns `None` if one has no NUL or is not UTF-8.
    pub fn paths(&self) -> Option<[&str; 3]> {
        let path = |field: &'_ [u8; PATH_LEN]| field.iter().position(|&byte| byte == 0);
        let text = |field| std::str::from_utf8(&<[u8; PATH_LEN]>::as_slice(field)[..path(field)?]).ok();
        Some([text(&self.request)?, text(&self.response)?, text(&self.event)?])
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn messages_have_libqb_s_sizes_and_are_restored() {
        assert_eq!(size_of::<ConnectionRequest>(), 24);
        assert_eq!(size_of::<ConnectionResponse>(), 12328);
        let paths = ["/dev/shm/a/qb-request-cpg", "/dev/shm/a/qb-response-cpg", "/dev/shm/a/qb-event-cpg"];
        let response = ConnectionResponse::acceptance(TransportType::Shm, 1 << 20, paths);
        let bytes = response.as_bytes();
        assert_eq!(bytes[24], 1);
        assert_eq!(bytes[28..32], [0, 0, 16, 0]);
        let back = ConnectionResponse::read_from_bytes(bytes).unwrap();
        assert_eq!(back.paths(), Some(paths));
        assert!(back.is_systole() && !ConnectionResponse::refusal(13).is_systole());
        assert_eq!(ConnectionResponse::refusal(13).header.error, -13);
    }

    #[test]
    fn paths_without_a_nul_or_with_invalid_utf_8_are_refused() {
        let mut response = ConnectionResponse::acceptance(TransportType::Shm, 1, ["a", "b", "c"]);
        response.request.fill(b'x');
        assert_eq!(response.paths(), None);
        response.request.fill(0xFF);
        response.request[9] = 0;
        assert_eq!(response.paths(), None);
    }

    #[test]
    fn messages_with_other_ids_are_refused() {
        let mut bytes = [0; 24];
        assert!(ConnectionRequest::read(&bytes).is_none());
        bytes[..4].copy_from_slice(&AUTHENTICATE.to_ne_bytes());
        assert!(!ConnectionRequest::read(&bytes).unwrap().is_systole());
        let systole: [u8; 24] = ConnectionRequest::new(5).as_bytes().try_into().unwrap();
        assert!(ConnectionRequest::read(&systole).unwrap().is_systole());
    }
}
