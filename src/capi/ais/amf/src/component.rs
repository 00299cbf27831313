//! A component of the caller's node: its registration, its health and its responses.

use crate::session::LIBRARY;
use crate::types::*;
use capi_ais::types::*;
use capi_ais::{OK, read_name, required};
use capi_ffi::{Enum, In, Out, guard};
use core_ais_messages::Name;
use core_ais_messages::Request::Amf;
use core_ais_messages::amf::{Invoker, NAME_VARIABLE, Operation, Request, Scope};
use core_types::CsError;
use std::os::unix::ffi::OsStringExt;

/// Sends a request about a component.
fn run(handle: SaAmfHandleT, component: In<SaNameT>, operation: Operation) -> Result<(), CsError> {
    LIBRARY.session(handle)?.source.run(Amf(Request::Component(read_name(component)?, operation)))
}

/// Returns `NotSupported` if the caller names a proxy.
fn refuse_proxy(proxy: In<SaNameT>) -> Result<(), CsError> {
    if proxy.is_some_and(|name| name.length > 0) { Err(CsError::NotSupported) } else { Ok(()) }
}

/// Copies a health check's key. `InvalidParam` for null or an impossible length.
fn read_key(key: In<SaAmfHealthcheckKeyT>) -> Result<Name, CsError> {
    required(key.and_then(|key| Name::new(key.key.get(..key.keyLen.into())?).ok()))
}

/// Registers a component, which then gets its CSI through the callbacks. `proxy` must be null.
///
/// SA_AIS_ERR_EXIST: the component is registered already.
/// SA_AIS_ERR_INIT: the handle has no callback for setting a CSI.
/// SA_AIS_ERR_INVALID_PARAM: the resource agent amf has not started such a component on this node.
/// SA_AIS_ERR_NOT_SUPPORTED: `proxy` names a component.
#[capi_ffi::symbol_version("OPENAIS_AMF_B.01.01")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn saAmfComponentRegister(
    handle: SaAmfHandleT,
    component: In<SaNameT>,
    proxy: In<SaNameT>,
) -> u32 {
    guard(|| {
        refuse_proxy(proxy)?;
        LIBRARY.session(handle)?.callbacks.saAmfCSISetCallback.ok_or(CsError::Init)?;
        run(handle, component, Operation::Register)
    })
}

/// Ends a component's registration. `proxy` must be null.
#[capi_ffi::symbol_version("OPENAIS_AMF_B.01.01")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn saAmfComponentUnregister(
    handle: SaAmfHandleT,
    component: In<SaNameT>,
    proxy: In<SaNameT>,
) -> u32 {
    guard(|| {
        refuse_proxy(proxy)?;
        run(handle, component, Operation::Unregister)
    })
}

/// Returns the name of the caller's component.
///
/// SA_AIS_ERR_NOT_EXIST: the environment lacks SA_AMF_COMPONENT_NAME, which the resource agent sets.
#[capi_ffi::symbol_version("OPENAIS_AMF_B.01.01")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn saAmfComponentNameGet(handle: SaAmfHandleT, component: Out<SaNameT>) -> u32 {
    guard(|| {
        LIBRARY.session(handle)?;
        let component = required(component)?;
        let name = std::env::var_os(NAME_VARIABLE).ok_or(CsError::NotExist)?;
        component.write((&Name::new(name.into_vec()).map_err(|_| CsError::NameTooLong)?).into());
        Ok(())
    })
}

/// Makes the end of a process a failure of a component. It also watches `depth` levels of descendants, or all for
/// -1.
///
/// Every end counts, whichever kinds `errors` names. Descendants that start later are not watched.
#[capi_ffi::symbol_version("OPENAIS_AMF_B.01.01")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn saAmfPmStart(
    handle: SaAmfHandleT,
    component: In<SaNameT>,
    pid: SaUint64T,
    depth: SaInt32T,
    errors: SaAmfPmErrorsT,
    recovery: Enum<SaAmfRecommendedRecoveryT>,
) -> u32 {
    guard(|| {
        recovery.get()?;
        run(handle, component, Operation::WatchProcess { pid, depth, errors })
    })
}

/// Stops watching processes of saAmfPmStart() for some kinds of end.
#[capi_ffi::symbol_version("OPENAIS_AMF_B.01.01")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn saAmfPmStop(
    handle: SaAmfHandleT,
    component: In<SaNameT>,
    scope: Enum<SaAmfPmStopQualifierT>,
    pid: SaInt64T,
    errors: SaAmfPmErrorsT,
) -> u32 {
    guard(|| {
        let scope = match scope.get()? {
            SaAmfPmStopQualifierT::SA_AMF_PM_PROC => Scope::Process(pid.cast_unsigned()),
            SaAmfPmStopQualifierT::SA_AMF_PM_PROC_AND_DESCENDENTS => Scope::WithDescendants(pid.cast_unsigned()),
            SaAmfPmStopQualifierT::SA_AMF_PM_ALL_PROCESSES => Scope::All,
        };
        run(handle, component, Operation::UnwatchProcess { scope, errors })
    })
}

/// Starts a recurring health check. Its period and timeout are parameters of the resource agent.
///
/// SA_AIS_ERR_EXIST: a check with this key is running.
#[capi_ffi::symbol_version("OPENAIS_AMF_B.01.01")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn saAmfHealthcheckStart(
    handle: SaAmfHandleT,
    component: In<SaNameT>,
    key: In<SaAmfHealthcheckKeyT>,
    invoker: Enum<SaAmfHealthcheckInvocationT>,
    recovery: Enum<SaAmfRecommendedRecoveryT>,
) -> u32 {
    guard(|| {
        recovery.get()?;
        let has_callback = LIBRARY.session(handle)?.callbacks.saAmfHealthcheckCallback.is_some();
        let invoker = match invoker.get()? {
            SaAmfHealthcheckInvocationT::SA_AMF_HEALTHCHECK_AMF_INVOKED if !has_callback => return Err(CsError::Init),
            SaAmfHealthcheckInvocationT::SA_AMF_HEALTHCHECK_AMF_INVOKED => Invoker::Framework,
            SaAmfHealthcheckInvocationT::SA_AMF_HEALTHCHECK_COMPONENT_INVOKED => Invoker::Component,
        };
        run(handle, component, Operation::StartHealthcheck { key: read_key(key)?, invoker })
    })
}

/// Reports the result of a health check that the component runs itself. All but SA_AIS_OK is a failure.
#[capi_ffi::symbol_version("OPENAIS_AMF_B.01.01")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn saAmfHealthcheckConfirm(
    handle: SaAmfHandleT,
    component: In<SaNameT>,
    key: In<SaAmfHealthcheckKeyT>,
    result: Enum<SaAisErrorT>,
) -> u32 {
    guard(|| run(handle, component, Operation::ConfirmHealthcheck { key: read_key(key)?, is_ok: result == OK }))
}

/// Ends a health check.
#[capi_ffi::symbol_version("OPENAIS_AMF_B.01.01")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn saAmfHealthcheckStop(
    handle: SaAmfHandleT,
    component: In<SaNameT>,
    key: In<SaAmfHealthcheckKeyT>,
) -> u32 {
    guard(|| run(handle, component, Operation::StopHealthcheck { key: read_key(key)? }))
}

/// Reports that a component has finished its work. `invocation` is that of the callback with SA_AMF_HA_QUIESCING.
#[capi_ffi::symbol_version("OPENAIS_AMF_B.01.01")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn saAmfCSIQuiescingComplete(
    handle: SaAmfHandleT,
    invocation: SaInvocationT,
    result: Enum<SaAisErrorT>,
) -> u32 {
    guard(|| LIBRARY.session(handle)?.source.run(Amf(Request::QuiescingComplete { invocation, is_ok: result == OK })))
}

/// Answers a callback, in it or later. All but SA_AIS_OK is a failure of the component.
#[capi_ffi::symbol_version("OPENAIS_AMF_B.01.01")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn saAmfResponse(
    handle: SaAmfHandleT,
    invocation: SaInvocationT,
    result: Enum<SaAisErrorT>,
) -> u32 {
    guard(|| LIBRARY.session(handle)?.source.run(Amf(Request::Response { invocation, is_ok: result == OK })))
}
