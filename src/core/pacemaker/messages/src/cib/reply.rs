//! Replies to clients and their requests.

use super::{
    CALL_DATA, CALL_ID, CALL_OPTIONS, CLIENT_ID, CallOptions, CibError, NAME, OPERATION, RC, REGISTER, TYPE,
    append_wrapped_copy, call_options, set_root_attributes,
};
use core_xml::{Document, Element};

/// The content of a reply.
#[derive(Clone, Copy, Debug)]
pub struct Reply<'a> {
    /// The request that it answers.
    pub request: &'a Document,
    /// Options of the request, as the manager used them.
    pub options: CallOptions,
    /// 0 or the error's number.
    pub rc: i32,
    /// The request's output.
    pub output: Option<(&'a Document, Element)>,
}

impl Reply<'_> {
    /// Creates the reply, which repeats the request's operation, call id and client id.
    #[must_use]
    pub fn document(&self) -> Document {
        let mut reply = Document::new("cib-reply");
        let of_request = |name| (name, self.request.attribute(self.request.root(), name));
        set_root_attributes(
            &mut reply,
            &[(TYPE, Some(NAME)), of_request(OPERATION), of_request(CALL_ID), of_request(CLIENT_ID)],
        );
        let (options, rc) = (self.options.bits().cast_signed().to_string(), self.rc.to_string());
        set_root_attributes(&mut reply, &[(CALL_OPTIONS, Some(&options)), (RC, Some(&rc))]);
        if let Some((document, node)) = self.output {
            append_wrapped_copy(&mut reply, CALL_DATA, document, node);
        }
        reply
    }
}

/// Returns the number of the call that a reply answers.
#[must_use]
pub fn call_of(reply: &Document) -> Option<i32> {
    reply.integer(reply.root(), CALL_ID)
}

/// Returns the result in a reply or notification.
#[must_use]
pub fn rc_of(reply: &Document) -> Option<i32> {
    reply.integer(reply.root(), RC)
}

/// Returns the output in a reply.
#[must_use]
pub fn output_of(reply: &Document) -> Option<Document> {
    let output = reply.child(reply.root(), Some(CALL_DATA)).and_then(|holder| reply.child(holder, None));
    output.map(|output| reply.extract(output))
}

/// Creates the reply to a failed request, without data.
#[must_use]
pub fn error(request: &Document, error: CibError) -> Document {
    Reply { request, options: call_options(request), rc: error.rc(), output: None }.document()
}

/// Creates the reply to a registration or login, with this element name.
#[must_use]
pub fn welcome(name: &str, uuid: &str) -> Document {
    let mut welcome = Document::new(name);
    set_root_attributes(&mut welcome, &[(OPERATION, Some(REGISTER)), (CLIENT_ID, Some(uuid))]);
    welcome
}

/// Returns the client id in the reply to a registration or login; `None` if it is missing.
///
/// # Errors
/// The reply's operation, if it is another one.
pub fn client_id(reply: &Document) -> Result<Option<&str>, &str> {
    let attribute = |name| reply.attribute(reply.root(), name);
    match attribute(OPERATION) {
        Some(operation) if operation.eq_ignore_ascii_case(REGISTER) => Ok(attribute(CLIENT_ID)),
        other => Err(other.unwrap_or("(null)")),
    }
}

/// An acknowledgement of a message that has no other reply.
#[derive(Clone, Copy, Debug)]
pub struct Acknowledgement {
    pub(crate) name: &'static str,
    /// The reference's function and line, which are part of the message.
    pub(crate) function: &'static str,
    pub(crate) line: u32,
    /// Status as a `crm_exit_t`.
    pub(crate) status: u32,
    /// Version of the daemon's protocol, if its clients need it.
    pub(crate) protocol: Option<&'static str>,
}

/// The reference's function that handles clients' messages. Its name is part of some replies.
pub const WORKER: &str = "cib_common_callback_worker";
/// Reports success.
pub const ACK: Acknowledgement =
    Acknowledgement { name: "ack", function: WORKER, line: 199, status: 0, protocol: None };
/// Reports an invalid parameter (`CRM_EX_INVALID_PARAM`).
pub const ACK_INVALID: Acknowledgement = Acknowledgement { status: 2, ..ACK };
/// Reports an unreadable message (`CRM_EX_PROTOCOL`).
pub const NACK: Acknowledgement =
    Acknowledgement { name: "nack", function: "cib_common_callback", line: 221, status: 76, ..ACK };

impl Acknowledgement {
    /// Creates the message.
    #[must_use]
    pub fn document(&self) -> Document {
        let mut ack = Document::new(self.name);
        let (line, status) = (self.line.to_string(), self.status.to_string());
        let attributes = [
            ("function", Some(self.function)),
            ("line", Some(&line)),
            ("status", Some(&status)),
            ("ipc-protocol-version", self.protocol),
        ];
        set_root_attributes(&mut ack, &attributes);
        ack
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn clients_read_what_managers_write() {
        let mut request = Document::new("cib_command");
        request.set_attribute(request.root(), CALL_ID, "7");
        let nodes = Document::new("nodes");
        let output = Some((&nodes, nodes.root()));
        let reply = Reply { request: &request, options: CallOptions::empty(), rc: -6, output }.document();
        assert_eq!(call_of(&reply), Some(7));
        assert_eq!(rc_of(&reply), Some(-6));
        assert_eq!(output_of(&reply).as_ref().and_then(|output| output.name(output.root())), Some("nodes"));
        assert_eq!(client_id(&welcome("cib_result", "id")), Ok(Some("id")));
        assert_eq!(client_id(&reply), Err("(null)"));
    }
}
