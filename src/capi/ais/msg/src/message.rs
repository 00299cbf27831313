//! Sending and receiving messages.

use crate::session::LIBRARY;
use crate::types::*;
use capi_ais::types::*;
use capi_ais::{allocate, check_flags, code_of, expect_reply, fill, free, read_bytes, read_name, required, wait_for};
use capi_ffi::{In, InOut, Out, guard, write_optional};
use core_ais_messages::Reply;
use core_ais_messages::Request::Msg;
use core_ais_messages::msg::{Message, Received, Request};
use core_types::CsError;
use std::ffi::c_void;

/// Copies a caller's message.
///
/// # Safety
/// Its pointers are null, or valid for a name and for `size` bytes.
unsafe fn read_message(message: In<SaMsgMessageT>) -> Result<Message, CsError> {
    let message = required(message)?;
    // SAFETY: the caller's contract, passed on
    let (name, data) = unsafe { (message.senderName.as_ref(), read_bytes(message.data, message.size)?) };
    let sender_name = if name.is_some() { read_name(name)? } else { Default::default() };
    Ok(Message { kind: message.r#type, version: message.version, sender_name, priority: message.priority, data })
}

impl SaMsgMessageT {
    /// Returns the size of the caller's buffer, or `None` if the library allocates one.
    fn room(&self) -> Option<u64> {
        (!self.data.is_null()).then_some(self.size)
    }

    /// Stores the message in a reply and returns its sender. Stores only the size, with `NoSpace`, if it does not fit.
    ///
    /// # Safety
    /// As for [`read_message`].
    unsafe fn store(&mut self, reply: Reply, sent: Out<SaTimeT>) -> Result<SaMsgSenderIdT, CsError> {
        if let Reply::NeedsRoom(size) = reply {
            self.size = size;
            return Err(CsError::NoSpace);
        }
        let Received { message, send_time, sender } = expect_reply!(Message, reply);
        match self.room() {
            // SAFETY: the caller's contract, passed on
            Some(room) => unsafe { fill(self.data.cast(), room, &message.data) }?,
            None => self.data = allocate(&message.data)?.cast(),
        }
        // SAFETY: the caller's contract, passed on
        unsafe { capi_ffi::set(self.senderName, (&message.sender_name).into()) };
        self.size = message.data.len() as u64;
        self.r#type = message.kind;
        self.version = message.version;
        self.priority = message.priority;
        write_optional(sent, send_time);
        Ok(sender)
    }
}

/// Sends a request. Its result goes to the callback if the flags say so, and else to the caller.
fn send_async(
    handle: SaMsgHandleT,
    invocation: SaInvocationT,
    flags: SaMsgAckFlagsT,
    request: Request,
) -> Result<(), CsError> {
    let session = LIBRARY.session(handle)?;
    let [wants_result] = check_flags(flags, [SA_MSG_MESSAGE_DELIVERED_ACK])?;
    if !wants_result {
        return session.source.run(Msg(request));
    }
    let callback = session.callbacks.saMsgMessageDeliveredCallback.ok_or(CsError::Init)?;
    session.source.start(Msg(request), move |outcome| {
        capi_ffi::call(|| callback(invocation, code_of(&outcome)));
    })
}

/// Puts a message into a queue, or into the queues that a group chooses.
///
/// SA_AIS_ERR_QUEUE_FULL: the queue has no room for this priority.
/// SA_AIS_ERR_QUEUE_NOT_AVAILABLE: the group has no queue.
/// SA_AIS_ERR_TOO_BIG: the message exceeds the limit of saMsgLimitGet().
/// SA_AIS_ERR_TRY_AGAIN: the node has no quorum.
#[capi_ffi::symbol_version("OPENAIS_MSG_B.01.01")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn saMsgMessageSend(
    handle: SaMsgHandleT,
    destination: In<SaNameT>,
    message: In<SaMsgMessageT>,
    timeout: SaTimeT,
) -> u32 {
    guard(|| {
        // SAFETY: ais_overview(3): the message's pointers are valid
        let request = Request::Send { to: read_name(destination)?, message: unsafe { read_message(message) }? };
        LIBRARY.session(handle)?.source.call_in(wait_for(timeout), Msg(request)).map(drop)
    })
}

/// Sends a message. See saMsgMessageSend().
///
/// With SA_MSG_MESSAGE_DELIVERED_ACK, the result comes in a callback. Otherwise the call waits for it and returns it.
#[capi_ffi::symbol_version("OPENAIS_MSG_B.01.01")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn saMsgMessageSendAsync(
    handle: SaMsgHandleT,
    invocation: SaInvocationT,
    destination: In<SaNameT>,
    message: In<SaMsgMessageT>,
    flags: SaMsgAckFlagsT,
) -> u32 {
    guard(|| {
        // openais returns this mistake at once, also with an acknowledgement
        if required(message)?.priority > SA_MSG_MESSAGE_LOWEST_PRIORITY {
            return Err(CsError::InvalidParam);
        }
        // SAFETY: ais_overview(3): the message's pointers are valid
        let message = unsafe { read_message(message) }?;
        send_async(handle, invocation, flags, Request::Send { to: read_name(destination)?, message })
    })
}

/// Waits for the oldest message of the highest priority, and takes it from a queue.
///
/// Set `data`, `size` and `senderName` in `message` first. If `data` is null, the library allocates it; release it
/// with saMsgMessageDataFree(). `sent` may be null. Unless `sender` becomes 0, answer with saMsgMessageReply().
///
/// SA_AIS_ERR_INTERRUPT: another thread has called saMsgMessageCancel().
/// SA_AIS_ERR_NO_SPACE: the buffer is too short. `size` is set to that of the message, which stays in the queue.
/// SA_AIS_ERR_TIMEOUT: no message came in time.
#[capi_ffi::symbol_version("OPENAIS_MSG_B.01.01")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn saMsgMessageGet(
    queue: SaMsgQueueHandleT,
    message: InOut<SaMsgMessageT>,
    sent: Out<SaTimeT>,
    sender: Out<SaMsgSenderIdT>,
    timeout: SaTimeT,
) -> u32 {
    guard(|| {
        let (message, sender) = required(message.zip(sender))?;
        let request = Request::Get { handle: queue, room: message.room() };
        let reply = LIBRARY.owner(queue)?.source.call_in(wait_for(timeout), Msg(request))?;
        // SAFETY: ais_overview(3): the message's pointers are valid
        sender.write(unsafe { message.store(reply, sent) }?);
        Ok(())
    })
}

/// Ends the calls of saMsgMessageGet() that wait for a queue.
///
/// SA_AIS_ERR_NOT_EXIST: no call waits.
#[capi_ffi::symbol_version("OPENAIS_MSG_B.01.01")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn saMsgMessageCancel(queue: SaMsgQueueHandleT) -> u32 {
    guard(|| LIBRARY.owner(queue)?.source.run(Msg(Request::Cancel(queue))))
}

/// Answers a message of saMsgMessageSendReceive().
///
/// SA_AIS_ERR_NO_SPACE: the sender's buffer is too short.
/// SA_AIS_ERR_NOT_EXIST: the sender no longer waits.
#[capi_ffi::symbol_version("OPENAIS_MSG_B.01.01")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn saMsgMessageReply(
    handle: SaMsgHandleT,
    reply: In<SaMsgMessageT>,
    sender: In<SaMsgSenderIdT>,
    timeout: SaTimeT,
) -> u32 {
    guard(|| {
        // SAFETY: ais_overview(3): the reply's pointers are valid
        let request = Request::Reply { sender: *required(sender)?, message: unsafe { read_message(reply) }? };
        LIBRARY.session(handle)?.source.call_in(wait_for(timeout), Msg(request)).map(drop)
    })
}

/// Answers a message. See saMsgMessageReply(), and saMsgMessageSendAsync() for the flags.
#[capi_ffi::symbol_version("OPENAIS_MSG_B.01.01")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn saMsgMessageReplyAsync(
    handle: SaMsgHandleT,
    invocation: SaInvocationT,
    reply: In<SaMsgMessageT>,
    sender: In<SaMsgSenderIdT>,
    flags: SaMsgAckFlagsT,
) -> u32 {
    guard(|| {
        // SAFETY: ais_overview(3): the reply's pointers are valid
        let message = unsafe { read_message(reply) }?;
        send_async(handle, invocation, flags, Request::Reply { sender: *required(sender)?, message })
    })
}

// openais exports the following functions without a version node.

/// Sends a message and waits for its reply. Prepare `reply` and `sent` as for saMsgMessageGet().
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn saMsgMessageSendReceive(
    handle: SaMsgHandleT,
    destination: In<SaNameT>,
    message: *const SaMsgMessageT,
    reply: *mut SaMsgMessageT,
    sent: Out<SaTimeT>,
    timeout: SaTimeT,
) -> u32 {
    guard(|| {
        // SAFETY: ais_overview(3): both are valid; they may be the same, so the message is copied first
        let (message, reply) = unsafe { (read_message(message.as_ref())?, required(reply.as_mut())?) };
        let request = Request::SendReceive { to: read_name(destination)?, message, room: reply.room() };
        let answer = LIBRARY.session(handle)?.source.call_in(wait_for(timeout), Msg(request))?;
        // SAFETY: ais_overview(3): the reply's pointers are valid
        unsafe { reply.store(answer, sent) }.map(drop)
    })
}

/// Releases the data that saMsgMessageGet() or saMsgMessageSendReceive() has allocated.
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn saMsgMessageDataFree(handle: SaMsgHandleT, data: *mut c_void) -> u32 {
    guard(|| {
        LIBRARY.session(handle)?;
        // SAFETY: saMsgMessageDataFree(3): the library has allocated it
        unsafe { free(data) }
    })
}
