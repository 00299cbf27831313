//! One request and its reply. Functions named `request_...` return an error if the daemon's result is not CS_OK.

use core_types::CsError;
use core_types::mar::ResponseHeader;
use sys_qb::Client;
use zerocopy::FromBytes;

/// Connects to a service of the local daemon. `request_max` is the maximum length of a request, in bytes.
pub(crate) fn connect(service: &str, request_max: usize) -> Result<Client, CsError> {
    Client::connect(service, request_max).map_err(|errno| CsError::from_errno(errno as i32))
}

/// Sends a request and returns the reply. Does not check the daemon's result in it.
pub(crate) fn call<'a>(client: &Client, request: &[&[u8]], reply: &'a mut [u8]) -> Result<&'a [u8], CsError> {
    let got = client.call(request, reply, -1).map_err(|errno| CsError::from_errno(errno as i32))?;
    reply.get(..got).ok_or(CsError::Library)
}

/// Sends a request and returns the reply if the daemon's result in it is CS_OK.
pub(crate) fn request_reply<'a>(client: &Client, request: &[&[u8]], reply: &'a mut [u8]) -> Result<&'a [u8], CsError> {
    let reply = call(client, request, reply)?;
    CsError::check(result(reply)?).map(|()| reply)
}

/// Sends a request whose reply holds only a result.
pub(crate) fn request_status(client: &Client, request: &[&[u8]]) -> Result<(), CsError> {
    request_reply(client, request, &mut [0; size_of::<ResponseHeader>()]).map(|_| ())
}

/// Returns the daemon's result (`cs_error_t`) in a reply's header. `CS_ERR_LIBRARY` if the reply is too short.
pub(crate) fn result(reply: &[u8]) -> Result<i32, CsError> {
    ResponseHeader::read_from_prefix(reply).map(|(header, _)| header.error).map_err(|_| CsError::Library)
}
