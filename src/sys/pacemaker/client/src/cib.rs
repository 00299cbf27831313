//! Requests the CIB from this host's CIB manager.

use crate::{ConnectError, ReplyError, connect, encode_request, receive_reply, send_request};
use core_messages::cib::{CallOptions, Command, Operation, client_id, output_of, rc_of, registration, socket};
use core_pcmk_ipc::Flags;
use core_xml::{Document, Form, Limits};
use nix::errno::Errno;
use std::time::{Duration, Instant};
use sys_qb::Client;

/// Size of the IPC buffer that a large CIB needs at least, in bytes. Compressed, it holds the results of 90,000 operations.
pub const CIB_BUFFER_MIN: usize = 1 << 20;
/// Timeout for each reply (`PCMK__IPC_TIMEOUT`).
const TIMEOUT: Duration = Duration::from_secs(120);

/// The reason why the CIB manager did not send the CIB.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum QueryError {
    /// There is no connection.
    #[error("could not connect to the CIB manager: {0}")]
    Connect(#[from] ConnectError),
    /// The connection was lost, or the reply took too long.
    #[error("no reply from the CIB manager: {}", .0.desc())]
    Lost(Errno),
    /// The manager refused the request.
    #[error("the CIB manager refused the request: {}", .0.desc())]
    Refused(Errno),
    /// The reply makes no sense.
    #[error("invalid reply from the CIB manager")]
    Invalid,
}

/// Returns the CIB of this host's CIB manager. `name` is the name of the program for the manager's log.
///
/// # Errors
/// See [`QueryError`].
pub fn query_cib(name: &str) -> Result<Document, QueryError> {
    let client = connect(socket::QUERIES, CIB_BUFFER_MIN)?;
    let welcome = call(&client, 1, &registration(Some(name)))?;
    let token = client_id(&welcome).ok().flatten().ok_or(QueryError::Invalid)?;
    let options = CallOptions::SYNC_CALL | CallOptions::SCOPE_LOCAL;
    let query = Command { operation: Operation::Query.name().to_owned(), options, ..Command::default() };
    let reply = call(&client, 2, &query.document(2, token))?;
    match rc_of(&reply) {
        Some(0) => output_of(&reply).ok_or(QueryError::Invalid),
        Some(code) => Err(QueryError::Refused(Errno::from_raw(code.saturating_neg()))),
        None => Err(QueryError::Invalid),
    }
}

/// Sends a request with this message id to the CIB manager and returns its parsed reply. Blocks for up to [`TIMEOUT`].
fn call(client: &Client, id: i32, request: &Document) -> Result<Document, QueryError> {
    let text = request.text(request.root(), Form::Compact);
    let message = encode_request(client, text, id, Flags::CLIENT_RESPONSE).map_err(|_| QueryError::Invalid)?;
    let deadline = Some(Instant::now() + TIMEOUT);
    send_request(client, &message, deadline).map_err(QueryError::Lost)?;
    let reply = receive_reply(client, &mut vec![0; client.max_message()], id, deadline, drop);
    let reply = reply.map_err(|error| match error {
        ReplyError::TimedOut => QueryError::Lost(Errno::ETIMEDOUT),
        ReplyError::Lost(errno) => QueryError::Lost(errno),
        ReplyError::Invalid(_) => QueryError::Invalid,
    })?;
    Document::parse(&reply, Limits::default()).map_err(|_| QueryError::Invalid)
}
