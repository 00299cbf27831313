//! Messages between the managers of different nodes.

use super::{
    ASYNC_ID, CALL_DATA, CALL_ID, CALL_OPTIONS, CLIENT_ID, CLIENT_NAME, CibError, DELEGATED, DIGEST, FEATURES, HOST,
    NAME, NEWEST_SCHEMA, OBJECT_TYPE, OPERATION, Operation, PING_ID, RC, REPLY_TO, SECTION, TYPE, UPDATE, UPGRADE_RC,
    USER, append_wrapped_copy, set_root_attributes,
};
use core_types::Release;
use core_xml::{Document, cib_digest};

/// Creates a message to peers that has only a type and an operation. `name` is the name of its root element.
#[must_use]
pub fn to_peers(name: &str, operation: Operation) -> Document {
    let mut message = Document::new(name);
    set_root_attributes(&mut message, &[(TYPE, Some(NAME)), (OPERATION, Some(operation.name()))]);
    message
}

/// Creates a request for the digests of all nodes' CIBs.
#[must_use]
pub fn ping(number: u64, release: Release) -> Document {
    let mut ping = to_peers("ping", Operation::Ping);
    set_root_attributes(
        &mut ping,
        &[(PING_ID, Some(&number.to_string())), (FEATURES, Some(&release.feature_set().to_string()))],
    );
    ping
}

/// Attribute of a message with a whole CIB: the operation of the message that it answers.
const ANSWERED_OPERATION: &str = "original_cib_op";

/// Returns whether a message with a whole CIB was sent because the digests of two nodes differ.
#[must_use]
pub fn is_repair(message: &Document) -> bool {
    message.attribute(message.root(), ANSWERED_OPERATION) == Some(Operation::Ping.name())
}

/// Attributes that a message with a whole CIB copies from the request that it answers. The receiver needs them to reply to the
/// request's client.
const COPIED_ATTRIBUTES: [&str; 17] = [
    TYPE,
    CLIENT_ID,
    CALL_OPTIONS,
    CALL_ID,
    REPLY_TO,
    SECTION,
    HOST,
    RC,
    DELEGATED,
    "cib_object",
    OBJECT_TYPE,
    "cib_existing_object",
    "cib_seen",
    "cib_timeout",
    ASYNC_ID,
    CLIENT_NAME,
    USER,
];

/// Creates a message that replaces the CIB of one node or of all nodes by the local one. `origin` requested it.
#[must_use]
pub fn whole_cib(cib: &Document, request: &Document, origin: &str, to_all: bool, release: Release) -> Document {
    let mut message = Document::new("copy");
    let root = message.root();
    for name in COPIED_ATTRIBUTES {
        if let Some(value) = request.attribute(request.root(), name).filter(|_| !(to_all && name == HOST)) {
            message.set_attribute(root, name, value);
        }
    }
    let operation = request.attribute(request.root(), OPERATION).unwrap_or_default();
    let attributes = [
        (REPLY_TO, origin),
        (OPERATION, Operation::Replace.name()),
        (ANSWERED_OPERATION, operation),
        (UPDATE, "true"),
        (FEATURES, &release.feature_set().to_string()),
    ];
    for (name, value) in attributes {
        message.set_attribute(root, name, value);
    }
    // the reference refuses a CIB with the digest of another release, but accepts one without a digest
    if cib.has_one_text(cib.root()) {
        message.set_attribute(root, DIGEST, &cib_digest(cib, cib.root()));
    }
    append_wrapped_copy(&mut message, CALL_DATA, cib, cib.root());
    message
}

/// Creates the decision about an upgrade that another node received: the schema that all nodes must upgrade to, or an error.
#[must_use]
pub fn upgrade(request: &Document, origin: &str, decision: Result<&str, CibError>) -> Document {
    let mut message = to_peers("cib_process_upgrade_server", Operation::Upgrade);
    let root = message.root();
    match decision {
        Ok(schema) => message.set_attribute(root, NEWEST_SCHEMA, schema),
        Err(error) => {
            message.set_attribute(root, REPLY_TO, origin);
            message.set_attribute(root, UPGRADE_RC, &error.rc().to_string());
        }
    }
    message.set_attribute(root, DELEGATED, origin);
    for name in [CLIENT_ID, CALL_OPTIONS, CALL_ID] {
        if let Some(value) = request.attribute(request.root(), name) {
            message.set_attribute(root, name, value);
        }
    }
    message
}

/// Creates the reply to a ping: the CIB's digest and the attributes of its root. `sequence` is the ping's number. Also
/// returns the digest.
#[must_use]
pub fn pong(cib: &Document, sequence: Option<&str>, release: Release) -> (Document, String) {
    let digest = cib_digest(cib, cib.root());
    let mut pong = Document::new("ping_response");
    let root = pong.root();
    pong.set_attribute(root, FEATURES, &release.feature_set().to_string());
    pong.set_attribute(root, DIGEST, &digest);
    if let Some(sequence) = sequence {
        pong.set_attribute(root, PING_ID, sequence);
    }
    let mut shallow = Document::new("cib");
    let top = shallow.root();
    for attribute in cib.attributes(cib.root()) {
        shallow.set_attribute(top, attribute.name(), attribute.value());
    }
    append_wrapped_copy(&mut pong, CALL_DATA, &shallow, top);
    (pong, digest)
}
