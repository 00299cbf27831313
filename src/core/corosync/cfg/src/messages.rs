//! Sends replies to clients and messages to the other nodes.

use core_service::{Guarantee, Host};
use core_types::mar::ResponseHeader;
use core_types::{ConnId, CsError};
use std::mem::size_of;
use zerocopy::IntoBytes;

/// Multicasts a message with the guarantee "safe". Fails if totem has no room for it.
pub(crate) fn multicast(host: &mut dyn Host, id: u16, body: &[u8]) -> Result<(), CsError> {
    host.multicast(id, Guarantee::Safe, &[body])
}

/// Sends a reply without a body.
pub(crate) fn reply(host: &mut dyn Host, conn: ConnId, id: i32, result: Result<(), CsError>) {
    let header = ResponseHeader::new(id, size_of::<ResponseHeader>(), CsError::code(result));
    host.respond(conn, &[header.as_bytes()]);
}
