//! Channels and subscriptions.

use crate::patterns::read_filters;
use crate::session::LIBRARY;
use crate::types::*;
use capi_ais::types::*;
use capi_ais::{check_flags, read_name, required};
use capi_ffi::{In, Out, guard};
use core_ais_messages::Request::Evt;
use core_ais_messages::evt::{Access, Request};
use core_types::CsError;

/// Checks the arguments of an open. Returns a function that makes the request for a new handle.
fn prepare_open(
    name: In<SaNameT>,
    flags: SaEvtChannelOpenFlagsT,
) -> Result<impl FnOnce(u64) -> core_ais_messages::Request, CsError> {
    let name = read_name(name)?;
    let [can_publish, can_subscribe, create] =
        check_flags(flags, [SA_EVT_CHANNEL_PUBLISHER, SA_EVT_CHANNEL_SUBSCRIBER, SA_EVT_CHANNEL_CREATE])?;
    Ok(move |handle| Evt(Request::Open { handle, name, create, access: Access { can_publish, can_subscribe } }))
}

/// Opens or creates a channel. A `timeout` of 0 waits.
///
/// SA_AIS_ERR_NOT_EXIST: no channel has this name.
#[capi_ffi::symbol_version("OPENAIS_EVT_B.01.01")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn saEvtChannelOpen(
    handle: SaEvtHandleT,
    name: In<SaNameT>,
    flags: SaEvtChannelOpenFlagsT,
    timeout: SaTimeT,
    channel: Out<SaEvtChannelHandleT>,
) -> u32 {
    guard(|| {
        required(channel)?.write(LIBRARY.open(handle, timeout, prepare_open(name, flags)?)?);
        Ok(())
    })
}

/// Opens a channel with the result in a callback. See saEvtChannelOpen().
#[capi_ffi::symbol_version("OPENAIS_EVT_B.01.01")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn saEvtChannelOpenAsync(
    handle: SaEvtHandleT,
    invocation: SaInvocationT,
    name: In<SaNameT>,
    flags: SaEvtChannelOpenFlagsT,
) -> u32 {
    guard(|| {
        let request = prepare_open(name, flags)?;
        LIBRARY.open_async(handle, invocation, |callbacks| callbacks.saEvtChannelOpenCallback, request)
    })
}

/// Closes a channel, ends its subscriptions and frees its events.
#[capi_ffi::symbol_version("OPENAIS_EVT_B.01.01")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn saEvtChannelClose(channel: SaEvtChannelHandleT) -> u32 {
    guard(|| LIBRARY.close(channel, Evt(Request::Close(channel))))
}

/// Frees a channel's name. Open handles go on working, and the channel ends with the last of them.
#[capi_ffi::symbol_version("OPENAIS_EVT_B.01.01")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn saEvtChannelUnlink(handle: SaEvtHandleT, name: In<SaNameT>) -> u32 {
    guard(|| LIBRARY.session(handle)?.source.run(Evt(Request::Unlink(read_name(name)?))))
}

/// Subscribes to the retained and future events that match all filters.
///
/// A channel handle gets an event once, however many of its subscriptions match. A program that falls behind loses
/// events, lowest priority first. It then gets one with the id SA_EVT_EVENTID_LOST and the pattern
/// SA_EVT_LOST_EVENT.
///
/// SA_AIS_ERR_ACCESS: the channel is not open for subscribing.
/// SA_AIS_ERR_EXIST: `subscription` is in use.
#[capi_ffi::symbol_version("OPENAIS_EVT_B.01.01")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn saEvtEventSubscribe(
    channel: SaEvtChannelHandleT,
    filters: In<SaEvtEventFilterArrayT>,
    subscription: SaEvtSubscriptionIdT,
) -> u32 {
    guard(|| {
        // SAFETY: ais_overview(3): the array and its patterns have their sizes
        let filters = unsafe { read_filters(required(filters)?) }?;
        let session = LIBRARY.owner(channel)?;
        session.callbacks.saEvtEventDeliverCallback.ok_or(CsError::Init)?;
        session.source.run(Evt(Request::Subscribe { handle: channel, subscription, filters }))
    })
}

/// Ends a subscription.
#[capi_ffi::symbol_version("OPENAIS_EVT_B.01.01")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn saEvtEventUnsubscribe(
    channel: SaEvtChannelHandleT,
    subscription: SaEvtSubscriptionIdT,
) -> u32 {
    guard(|| LIBRARY.owner(channel)?.source.run(Evt(Request::Unsubscribe { handle: channel, subscription })))
}

/// Removes a retained event, so that later subscribers do not get it.
///
/// SA_AIS_ERR_NOT_EXIST: the channel retains no such event.
#[capi_ffi::symbol_version("OPENAIS_EVT_B.01.01")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn saEvtEventRetentionTimeClear(channel: SaEvtChannelHandleT, id: SaEvtEventIdT) -> u32 {
    guard(|| LIBRARY.owner(channel)?.source.run(Evt(Request::ClearRetention(channel, id))))
}
