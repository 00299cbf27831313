//! Channels and subscriptions.

use crate::patterns::read_filters;
use crate::session::LIBRARY;
use crate::types::*;
use capi_ais::types::*;
use capi_ais::{In, Out, check_flags, read_name, required};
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

capi_ffi::export! {
    version "OPENAIS_EVT_B.01.01";

    /// Opens or creates a channel. A `timeout` of 0 waits.
    ///
    /// SA_AIS_ERR_NOT_EXIST: no channel has this name.
    fn saEvtChannelOpen(
        handle: SaEvtHandleT,
        name: In<SaNameT>,
        flags: SaEvtChannelOpenFlagsT,
        timeout: SaTimeT,
        channel: Out<SaEvtChannelHandleT>,
    ) {
        required(channel)?.write(LIBRARY.open(handle, timeout, prepare_open(name, flags)?)?);
        Ok(())
    }

    /// Opens a channel with the result in a callback. See saEvtChannelOpen().
    fn saEvtChannelOpenAsync(
        handle: SaEvtHandleT,
        invocation: SaInvocationT,
        name: In<SaNameT>,
        flags: SaEvtChannelOpenFlagsT,
    ) {
        let request = prepare_open(name, flags)?;
        LIBRARY.open_async(handle, invocation, |callbacks| callbacks.saEvtChannelOpenCallback, request)
    }

    /// Closes a channel, ends its subscriptions and frees its events.
    fn saEvtChannelClose(channel: SaEvtChannelHandleT) {
        LIBRARY.close(channel, Evt(Request::Close(channel)))
    }

    /// Frees a channel's name. Open handles go on working, and the channel ends with the last of them.
    fn saEvtChannelUnlink(handle: SaEvtHandleT, name: In<SaNameT>) {
        LIBRARY.session(handle)?.source.run(Evt(Request::Unlink(read_name(name)?)))
    }

    /// Subscribes to the retained and future events that match all filters.
    ///
    /// A channel handle gets an event once, however many of its subscriptions match. A program that falls behind loses
    /// events, lowest priority first. It then gets one with the id SA_EVT_EVENTID_LOST and the pattern
    /// SA_EVT_LOST_EVENT.
    ///
    /// SA_AIS_ERR_ACCESS: the channel is not open for subscribing.
    /// SA_AIS_ERR_EXIST: `subscription` is in use.
    fn saEvtEventSubscribe(
        channel: SaEvtChannelHandleT,
        filters: In<SaEvtEventFilterArrayT>,
        subscription: SaEvtSubscriptionIdT,
    ) {
        // SAFETY: ais_overview(3): the array and its patterns have their sizes
        let filters = unsafe { read_filters(required(filters)?) }?;
        let session = LIBRARY.owner(channel)?;
        session.callbacks.saEvtEventDeliverCallback.ok_or(CsError::Init)?;
        session.source.run(Evt(Request::Subscribe { handle: channel, subscription, filters }))
    }

    /// Ends a subscription.
    fn saEvtEventUnsubscribe(channel: SaEvtChannelHandleT, subscription: SaEvtSubscriptionIdT) {
        LIBRARY.owner(channel)?.source.run(Evt(Request::Unsubscribe { handle: channel, subscription }))
    }

    /// Removes a retained event, so that later subscribers do not get it.
    ///
    /// SA_AIS_ERR_NOT_EXIST: the channel retains no such event.
    fn saEvtEventRetentionTimeClear(channel: SaEvtChannelHandleT, id: SaEvtEventIdT) {
        LIBRARY.owner(channel)?.source.run(Evt(Request::ClearRetention(channel, id)))
    }
}
