//! Events in the program's memory, and publishing them.

use crate::patterns::{read_patterns, store_patterns};
use crate::session::{EVENTS, LIBRARY};
use crate::types::*;
use capi_ais::types::*;
use capi_ais::{expect_reply, fill, read_bytes, read_name, required};
use capi_ffi::{In, InOut, Out, guard, write_optional};
use core_ais_messages::Request::Evt;
use core_ais_messages::TIME_UNKNOWN;
use core_ais_messages::evt::{Content, Published, Request};
use core_types::CsError;
use std::ffi::c_void;

// openais exports the following functions without a version node.

/// Creates an event that can be published any number of times. It has the lowest priority and no patterns.
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn saEvtEventAllocate(channel: SaEvtChannelHandleT, event: Out<SaEvtEventHandleT>) -> u32 {
    guard(|| {
        let event = required(event)?;
        LIBRARY.owner(channel)?;
        let content = Content { priority: SA_EVT_LOWEST_PRIORITY, ..Content::default() };
        event.write(EVENTS.insert(channel, Published { id: SA_EVT_EVENTID_NONE, time: TIME_UNKNOWN, content }));
        Ok(())
    })
}

/// Frees an allocated or delivered event.
#[capi_ffi::symbol_version("OPENAIS_EVT_B.01.01")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn saEvtEventFree(event: SaEvtEventHandleT) -> u32 {
    guard(|| EVENTS.remove(event).map(drop))
}

/// Sets the attributes of an allocated event. Null for `patterns` or `publisher` keeps the old value.
///
/// SA_AIS_ERR_ACCESS: the event is a delivered one.
#[capi_ffi::symbol_version("OPENAIS_EVT_B.01.01")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn saEvtEventAttributesSet(
    event: SaEvtEventHandleT,
    patterns: In<SaEvtEventPatternArrayT>,
    priority: SaEvtEventPriorityT,
    retention: SaTimeT,
    publisher: In<SaNameT>,
) -> u32 {
    guard(|| {
        if priority > SA_EVT_LOWEST_PRIORITY {
            return Err(CsError::InvalidParam);
        }
        let publisher = publisher.map(|name| read_name(Some(name))).transpose()?;
        EVENTS.with(event, |Published { id, content, .. }| {
            if *id != SA_EVT_EVENTID_NONE {
                return Err(CsError::Access);
            }
            if let Some(array) = patterns {
                // SAFETY: ais_overview(3): the array and its patterns have their sizes
                content.patterns = unsafe { read_patterns(array) }?;
            }
            if let Some(name) = publisher {
                content.publisher = name;
            }
            content.priority = priority;
            content.retention = retention;
            Ok(())
        })
    })
}

/// Returns an event's attributes. Each pointer may be null.
///
/// If the array in `patterns` is null, the library allocates it and each pattern; release them with free().
///
/// SA_AIS_ERR_NO_SPACE: the array or a pattern is too short. The needed sizes are stored.
#[capi_ffi::symbol_version("OPENAIS_EVT_B.01.01")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn saEvtEventAttributesGet(
    event: SaEvtEventHandleT,
    patterns: InOut<SaEvtEventPatternArrayT>,
    priority: Out<SaEvtEventPriorityT>,
    retention: Out<SaTimeT>,
    publisher: Out<SaNameT>,
    published: Out<SaTimeT>,
    id: Out<SaEvtEventIdT>,
) -> u32 {
    guard(|| {
        EVENTS.with(event, |event| {
            write_optional(priority, event.content.priority);
            write_optional(retention, event.content.retention);
            write_optional(publisher, (&event.content.publisher).into());
            write_optional(published, event.time);
            write_optional(id, event.id);
            // SAFETY: ais_overview(3): the array and its patterns have their allocated sizes
            patterns.map_or(Ok(()), |array| unsafe { store_patterns(array, &event.content.patterns) })
        })
    })
}

/// Copies the data of a delivered event. `size` is the room in `data`, and is set to the data's size.
///
/// SA_AIS_ERR_BAD_HANDLE: the event is not a delivered one.
/// SA_AIS_ERR_NO_SPACE: `data` is null or too short.
#[capi_ffi::symbol_version("OPENAIS_EVT_B.01.01")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn saEvtEventDataGet(
    event: SaEvtEventHandleT,
    data: *mut c_void,
    size: InOut<SaSizeT>,
) -> u32 {
    guard(|| {
        let size = required(size)?;
        EVENTS.with(event, |event| {
            let room = std::mem::replace(size, event.content.data.len() as u64);
            match event.id {
                _ if data.is_null() => Err(CsError::NoSpace),
                SA_EVT_EVENTID_NONE => Err(CsError::BadHandle),
                // SAFETY: ais_overview(3): the buffer has its size
                _ => unsafe { fill(data.cast(), room, &event.content.data) },
            }
        })
    })
}

/// Publishes an event's attributes with data, which may be null. It does not wait for subscribers.
///
/// SA_AIS_ERR_ACCESS: the channel is not open for publishing.
/// SA_AIS_ERR_TOO_BIG: `size` is more than SA_EVT_DATA_MAX_LEN, or the patterns exceed their limits.
#[capi_ffi::symbol_version("OPENAIS_EVT_B.01.01")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn saEvtEventPublish(
    event: SaEvtEventHandleT,
    data: *const c_void,
    size: SaSizeT,
    id: Out<SaEvtEventIdT>,
) -> u32 {
    guard(|| {
        let id = required(id)?;
        if size > SA_EVT_DATA_MAX_LEN {
            return Err(CsError::TooBig);
        }
        let channel = EVENTS.parent(event)?;
        // SAFETY: ais_overview(3): the data has its size
        let data = if data.is_null() { Vec::new() } else { unsafe { read_bytes(data, size) }? };
        let request = Evt(Request::Publish(channel, Content { data, ..EVENTS.get(event)?.content }));
        id.write(expect_reply!(Published, LIBRARY.owner(channel)?.source.call(request)?));
        Ok(())
    })
}
