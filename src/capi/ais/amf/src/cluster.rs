//! Components of any node: their HA states, protection groups and error reports.

use crate::callbacks::list_members;
use crate::session::LIBRARY;
use crate::types::*;
use capi_ais::types::*;
use capi_ais::{MemberBuffer, Tracking, expect_reply, read_name, required};
use capi_ffi::{Enum, In, InOut, Out, guard};
use core_ais_messages::Reply;
use core_ais_messages::Request::Amf;
use core_ais_messages::amf::{ClusterRequest, Request};
use core_types::CsError;

impl MemberBuffer for SaAmfProtectionGroupNotificationBufferT {
    type Item = SaAmfProtectionGroupNotificationT;

    fn list(&mut self) -> (&mut *mut Self::Item, &mut u32) {
        (&mut self.notification, &mut self.numberOfItems)
    }
}

/// Sends a request and returns its reply.
fn call(handle: SaAmfHandleT, request: ClusterRequest) -> Result<Reply, CsError> {
    LIBRARY.session(handle)?.source.call(Amf(Request::Cluster(request)))
}

/// Returns a component's HA state for a CSI.
///
/// SA_AIS_ERR_NOT_EXIST: the CSI is not assigned to such a component.
#[capi_ffi::symbol_version("OPENAIS_AMF_B.01.01")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn saAmfHAStateGet(
    handle: SaAmfHandleT,
    component: In<SaNameT>,
    csi: In<SaNameT>,
    state: Out<Enum<SaAmfHAStateT>>,
) -> u32 {
    guard(|| {
        let request = ClusterRequest::HaState { component: read_name(component)?, csi: read_name(csi)? };
        required(state)?.write(Enum::new(expect_reply!(HaState, call(handle, request)?) as u32));
        Ok(())
    })
}

/// Reports the components that have a CSI, now or after each change. `flags` and `buffer` work as in
/// saClmClusterTrack().
#[capi_ffi::symbol_version("OPENAIS_AMF_B.01.01")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn saAmfProtectionGroupTrack(
    handle: SaAmfHandleT,
    csi: In<SaNameT>,
    flags: SaUint8T,
    buffer: InOut<SaAmfProtectionGroupNotificationBufferT>,
) -> u32 {
    guard(|| {
        let has_callback = LIBRARY.session(handle)?.callbacks.saAmfProtectionGroupTrackCallback.is_some();
        let Tracking { track, buffer } = Tracking::new(flags, buffer, has_callback)?;
        let members = expect_reply!(ProtectionGroup, call(handle, ClusterRequest::Track(read_name(csi)?, track))?);
        // SAFETY: ais_overview(3): the array has `numberOfItems` elements
        buffer.map_or(Ok(()), |buffer| unsafe { buffer.store(&list_members(&members)) })
    })
}

/// Ends the reports of saAmfProtectionGroupTrack().
#[capi_ffi::symbol_version("OPENAIS_AMF_B.01.01")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn saAmfProtectionGroupTrackStop(handle: SaAmfHandleT, csi: In<SaNameT>) -> u32 {
    guard(|| call(handle, ClusterRequest::TrackStop(read_name(csi)?)).map(drop))
}

/// Reports a component as failed. Pacemaker recovers it after its next monitor. `detected` is ignored.
#[capi_ffi::symbol_version("OPENAIS_AMF_B.01.01")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn saAmfComponentErrorReport(
    handle: SaAmfHandleT,
    component: In<SaNameT>,
    _detected: SaTimeT,
    recovery: Enum<SaAmfRecommendedRecoveryT>,
    _notification: SaNtfIdentifierT,
) -> u32 {
    guard(|| {
        recovery.get()?;
        call(handle, ClusterRequest::ReportError(read_name(component)?)).map(drop)
    })
}

/// Withdraws the reports of saAmfComponentErrorReport() for a component.
#[capi_ffi::symbol_version("OPENAIS_AMF_B.01.01")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn saAmfComponentErrorClear(
    handle: SaAmfHandleT,
    component: In<SaNameT>,
    _notification: SaNtfIdentifierT,
) -> u32 {
    guard(|| call(handle, ClusterRequest::ClearError(read_name(component)?)).map(drop))
}
