//! Sends and decodes messages in the format of pacemaker's daemons. Sending never blocks: messages wait while corosync has no room
//! or there is no connection.

use crate::{
    connection,
    connection::sizes,
    foreign::{Handle, system_name},
    identity::{local_id, local_name},
    nodes,
    peer::Node,
    process_wide::ProcessWide,
};
use capi_ffi::{
    In, Out, Text, entry, log,
    pacemaker::{CText, Source, malloc_text},
    write_optional,
};
use core_messages::programs::message_kind;
use core_peers::{
    DecodeError, Envelope, HEADER_SIZE, Host, Outbox, PeerMessage, SENDER_NAME_AT, claimed_size, decode, decode_any,
};
use core_types::{CsError, text::from_bytes};
use glib_sys::gboolean;
use std::{
    ffi::{CStr, c_char, c_int, c_uint, c_void},
    process,
    ptr::null_mut,
    slice,
};
use sys_xml::live;

/// `crm_class_cluster`, the only class of messages.
const CLASS: c_uint = 0;
/// `crm_msg_ais`, which stood for corosync itself.
const FOR_COROSYNC: c_uint = 1;
/// `CPG_TYPE_AGREED`.
const AGREED: c_uint = 2;
/// Milliseconds before waiting messages are passed to corosync again.
const RETRY_DELAY: u32 = 100;

static OUTBOX: ProcessWide<Option<Outbox>> = ProcessWide::new(None);
static RETRY: ProcessWide<Option<Source>> = ProcessWide::new(None);
unsafe extern "C-unwind" {
    fn cpg_mcast_joined(handle: Handle, guarantee: c_uint, parts: *const libc::iovec, count: c_uint) -> c_int;
    safe fn dump_xml_unformatted(element: Option<live::Node>) -> CText;
}

/// Passes waiting messages to the newest connection, and tries again later if some are left.
pub(crate) fn flush() {
    RETRY.with(Option::take);
    let Some(connection) = connection::find(|_| true) else { return };
    let send = |message: &[u8]| {
        let part = libc::iovec { iov_base: message.as_ptr().cast_mut().cast(), iov_len: message.len() };
        // SAFETY: cpg_mcast_joined(3) only reads the one part
        CsError::check(unsafe { cpg_mcast_joined(connection.handle, AGREED, &part, 1) }).is_ok()
    };
    let is_empty = OUTBOX.with(|outbox| outbox.get_or_insert_default().flush(send));
    RETRY.with(|retry| *retry = (!is_empty).then(|| Source::after(RETRY_DELAY, flush)));
}

/// Returns the bytes of a message. The size of one that is not being delivered comes from its header.
///
/// # Safety
/// `message` is being delivered, or is complete.
unsafe fn bytes_of<'a>(message: *const c_void) -> &'a [u8] {
    // SAFETY: libcpg has given the size of a message that is being delivered, and a complete one has a header with its size
    unsafe {
        let size = sizes::of(message).unwrap_or_else(|| claimed_size(&*message.cast()).max(HEADER_SIZE));
        slice::from_raw_parts(message.cast(), size)
    }
}

/// Decodes a message from a node. With the handle 0, its sender and its recipient are not checked.
fn open(bytes: &[u8], handle: Handle, sender: u32) -> Result<Option<PeerMessage>, DecodeError> {
    if handle == 0 {
        return decode_any(bytes).map(Some);
    }
    let own =
        Host { node: local_id(handle).unwrap_or(0), name: from_bytes(local_name().to_bytes()).into_owned().into() };
    decode(bytes, sender, &own)
}

/// Queues a text for a node, or for all. Returns whether it could.
fn queue(class: c_uint, content: Option<&CStr>, is_local: bool, to: In<Node>, kind: c_uint) -> bool {
    if class != CLASS || kind == FOR_COROSYNC {
        log!(Error, c"send_cluster_text", "Invalid message class {class} or recipient {kind}");
        return false;
    }

    let content = content.unwrap_or_default().to_bytes();
    let to = to.map(|peer| Host { node: peer.id.get(), name: peer.name().unwrap_or_default().into() });
    let envelope = Envelope {
        to: to.as_ref(),
        to_kind: kind,
        is_local,
        from: &from_bytes(local_name().to_bytes()),
        from_kind: system_name().and_then(|name| message_kind(&name)).unwrap_or(process::id()),
        pid: process::id(),
    };
    if let Err(error) = OUTBOX.with(|outbox| outbox.get_or_insert_default().push(|id| envelope.encode(content, id))) {
        log!(Error, c"crm_cs_flush", "{error}");
        return false;
    }
    if RETRY.with(|retry| retry.is_none()) {
        flush();
    }
    true
}

/// Queues a text for a node, or for all.
#[entry(on_panic = 0)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn send_cluster_text(
    class: c_uint,
    content: Text,
    is_local: gboolean,
    node: In<Node>,
    kind: c_uint,
) -> gboolean {
    queue(class, content.get(), is_local != 0, node, kind).into()
}

/// Queues XML for a node, or for all.
#[entry(on_panic = 0)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn send_cluster_message(
    node: In<Node>,
    kind: c_uint,
    content: Option<live::Node>,
    _is_ordered: gboolean,
) -> gboolean {
    if !crate::layer::is_corosync() {
        return 0;
    }

    let dumped = dump_xml_unformatted(content);
    let text = dumped.get();
    dumped.clear();
    queue(CLASS, text.as_deref(), false, node, kind).into()
}

/// Returns the text of a message for this node, for free(3). Adds its sender to the nodes.
///
/// # Safety
/// `message` is null, is being delivered, or is complete.
#[entry(on_panic = null_mut())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_message_common_cs(
    handle: Handle,
    sender: u32,
    _pid: u32,
    message: *mut c_void,
    class: Out<u32>,
    from: Out<*const c_char>,
) -> *mut c_char {
    if message.is_null() {
        return null_mut();
    }
    // SAFETY: not null, so being delivered or complete, as this function requires
    let bytes = unsafe { bytes_of(message) };
    let opened = open(bytes, handle, sender).unwrap_or_else(|error| {
        let total = bytes.len();
        log!(
            Error,
            c"pcmk_message_common_cs",
            "Invalid message (from={sender}, min={HEADER_SIZE}, total={total}): {error}"
        );
        None
    });
    let Some(opened) = opened else { return null_mut() };
    let peer = nodes::get_or_add(if handle == 0 { 0 } else { sender }, opened.from.as_deref());
    let name = match opened.from {
        Some(_) => bytes[SENDER_NAME_AT..].as_ptr().cast(),
        None => peer.map(|peer| peer.name_ptr()).filter(|name| !name.is_null()).unwrap_or(c"".as_ptr()),
    };

    write_optional(class, CLASS);
    write_optional(from, name);
    malloc_text(&opened.text)
}

/// Returns the number that stands for a daemon in messages, or 0.
#[entry(on_panic = 0)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn text2msg_type(name: Text) -> c_uint {
    message_kind(&name.decoded().unwrap_or_default()).unwrap_or(0)
}
