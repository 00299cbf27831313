//! Handles, callbacks and the service's limits.

use crate::members::list_members;
use crate::types::*;
use capi_ais::types::*;
use capi_ais::{Library, code_of, convert_error, required};
use capi_ffi::{Enum, In, InOut, Out, guard};
use core_ais_messages::{Event, limits};

pub(crate) static LIBRARY: Library<SaMsgCallbacksT> = Library::new(b'B', 3, 1);

/// Calls the callback for a message or for a change of a group.
fn deliver(callbacks: &SaMsgCallbacksT, event: Event) {
    match (event, callbacks.saMsgMessageReceivedCallback, callbacks.saMsgQueueGroupTrackCallback) {
        (Event::MessageReceived(queue), Some(callback), _) => {
            capi_ffi::call(|| callback(queue));
        }
        (Event::QueueGroup { name, group, members }, _, Some(callback)) => {
            let name = SaNameT::from(&name);
            let group = group.map_err(convert_error);
            let mut queues = group.as_ref().map_or_default(list_members);
            let buffer = SaMsgQueueGroupNotificationBufferT {
                numberOfItems: queues.len() as u32,
                notification: queues.as_mut_ptr(),
                queueGroupPolicy: Enum::new(group.as_ref().map_or(0, |group| group.policy as u32)),
            };
            capi_ffi::call(|| callback(&name, &buffer, members, code_of(&group)));
        }
        _ => {}
    }
}

/// Creates a handle. `callbacks` may be null. `version` names the wanted version, and is set to the library's.
///
/// SA_AIS_ERR_VERSION: the library has another release letter, or a lower major version.
#[capi_ffi::symbol_version("OPENAIS_MSG_B.01.01")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn saMsgInitialize(
    handle: Out<SaMsgHandleT>,
    callbacks: In<SaMsgCallbacksT>,
    version: InOut<SaVersionT>,
) -> u32 {
    guard(|| LIBRARY.initialize(handle, callbacks, version))
}

/// Returns the descriptor that is readable while a callback is pending.
#[capi_ffi::symbol_version("OPENAIS_MSG_B.01.01")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn saMsgSelectionObjectGet(handle: SaMsgHandleT, object: Out<SaSelectionObjectT>) -> u32 {
    guard(|| LIBRARY.selection_object(handle, object))
}

/// Calls the pending callbacks of a handle. SA_DISPATCH_ONE waits for one.
#[capi_ffi::symbol_version("OPENAIS_MSG_B.01.01")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn saMsgDispatch(handle: SaMsgHandleT, flags: Enum<SaDispatchFlagsT>) -> u32 {
    guard(|| LIBRARY.dispatch(handle, flags, deliver))
}

/// Ends a handle and closes its queues.
#[capi_ffi::symbol_version("OPENAIS_MSG_B.01.01")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn saMsgFinalize(handle: SaMsgHandleT) -> u32 {
    guard(|| LIBRARY.finalize(handle))
}

// openais exports the following functions without a version node.

/// Returns the bytes that the service keeps beside each message. They do not count against a queue's size.
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn saMsgMetadataSizeGet(handle: SaMsgHandleT, size: Out<SaUint32T>) -> u32 {
    guard(|| {
        LIBRARY.session(handle)?;
        required(size)?.write(limits::OVERHEAD as u32);
        Ok(())
    })
}

/// Returns a limit of the message service.
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn saMsgLimitGet(
    handle: SaMsgHandleT,
    limit: Enum<SaMsgLimitIdT>,
    value: Out<SaLimitValueT>,
) -> u32 {
    guard(|| {
        LIBRARY.session(handle)?;
        let number = match limit.get()? {
            SaMsgLimitIdT::SA_MSG_MAX_PRIORITY_AREA_SIZE_ID => limits::PRIORITY_AREA_MAX,
            SaMsgLimitIdT::SA_MSG_MAX_QUEUE_SIZE_ID => limits::QUEUE_MAX,
            SaMsgLimitIdT::SA_MSG_MAX_NUM_QUEUES_ID => limits::OBJECTS_MAX,
            SaMsgLimitIdT::SA_MSG_MAX_NUM_QUEUE_GROUPS_ID => limits::GROUPS_MAX,
            SaMsgLimitIdT::SA_MSG_MAX_NUM_QUEUES_PER_GROUP_ID => limits::GROUP_MEMBERS_MAX,
            SaMsgLimitIdT::SA_MSG_MAX_MESSAGE_SIZE_ID | SaMsgLimitIdT::SA_MSG_MAX_REPLY_SIZE_ID => limits::MESSAGE_MAX,
        };
        required(value)?.write(SaLimitValueT { uint64Value: number as u64 });
        Ok(())
    })
}
