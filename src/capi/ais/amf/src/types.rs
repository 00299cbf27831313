//! The types and constants of `saAmf.h`, which is generated from this file.
#![allow(non_camel_case_types, non_snake_case, missing_docs, reason = "the specification names fields and values")]

use capi_ais::types::{SaAisErrorT, SaInvocationT, SaNameT, SaUint8T, SaUint16T, SaUint32T, SaUint64T};
use capi_ffi::Enum;
use zerocopy::TryFromBytes;

/// A handle from saAmfInitialize().
pub type SaAmfHandleT = SaUint64T;

pub const SA_AMF_PM_ZERO_EXIT: u32 = 1;
pub const SA_AMF_PM_NON_ZERO_EXIT: u32 = 2;
pub const SA_AMF_PM_ABNORMAL_END: u32 = 4;
pub const SA_AMF_PM_ALL_ERRORS: u32 = SA_AMF_PM_ZERO_EXIT | SA_AMF_PM_NON_ZERO_EXIT | SA_AMF_PM_ABNORMAL_END;

/// The ends of a process that are failures: any of SA_AMF_PM_ZERO_EXIT, SA_AMF_PM_NON_ZERO_EXIT and
/// SA_AMF_PM_ABNORMAL_END.
pub type SaAmfPmErrorsT = SaUint32T;

/// The processes that are no longer watched.
#[repr(C)]
#[derive(Clone, Copy, TryFromBytes)]
pub enum SaAmfPmStopQualifierT {
    SA_AMF_PM_PROC = 1,
    SA_AMF_PM_PROC_AND_DESCENDENTS = 2,
    SA_AMF_PM_ALL_PROCESSES = 3,
}

/// Whether a health check is a callback, or a call of saAmfHealthcheckConfirm().
#[repr(C)]
#[derive(Clone, Copy, TryFromBytes)]
pub enum SaAmfHealthcheckInvocationT {
    SA_AMF_HEALTHCHECK_AMF_INVOKED = 1,
    SA_AMF_HEALTHCHECK_COMPONENT_INVOKED = 2,
}

pub const SA_AMF_HEALTHCHECK_KEY_MAX: usize = 32;

/// The name of a health check: the first `keyLen` bytes of `key`.
#[repr(C)]
#[derive(Clone, Copy)]
pub struct SaAmfHealthcheckKeyT {
    pub key: [SaUint8T; SA_AMF_HEALTHCHECK_KEY_MAX],
    pub keyLen: SaUint16T,
}

/// A component's role for a component service instance (CSI).
#[repr(C)]
#[derive(Clone, Copy)]
pub enum SaAmfHAStateT {
    SA_AMF_HA_ACTIVE = 1,
    SA_AMF_HA_STANDBY = 2,
    SA_AMF_HA_QUIESCED = 3,
    SA_AMF_HA_QUIESCING = 4,
}

/// Whether a component can get work. No function uses it.
#[repr(C)]
#[derive(Clone, Copy)]
pub enum SaAmfReadinessStateT {
    SA_AMF_READINESS_OUT_OF_SERVICE = 1,
    SA_AMF_READINESS_IN_SERVICE = 2,
    SA_AMF_READINESS_STOPPING = 3,
}

/// A step in a component's life. No function uses it.
#[repr(C)]
#[derive(Clone, Copy)]
pub enum SaAmfPresenceStateT {
    SA_AMF_PRESENCE_UNINSTANTIATED = 1,
    SA_AMF_PRESENCE_INSTANTIATING = 2,
    SA_AMF_PRESENCE_INSTANTIATED = 3,
    SA_AMF_PRESENCE_TERMINATING = 4,
    SA_AMF_PRESENCE_RESTARTING = 5,
    SA_AMF_PRESENCE_INSTANTIATION_FAILED = 6,
    SA_AMF_PRESENCE_TERMINATION_FAILED = 7,
}

/// Whether a component is free of faults. No function uses it.
#[repr(C)]
#[derive(Clone, Copy)]
pub enum SaAmfOperationalStateT {
    SA_AMF_OPERATIONAL_ENABLED = 1,
    SA_AMF_OPERATIONAL_DISABLED = 2,
}

/// What an administrator allows. No function uses it.
#[repr(C)]
#[derive(Clone, Copy)]
pub enum SaAmfAdminStateT {
    SA_AMF_ADMIN_UNLOCKED = 1,
    SA_AMF_ADMIN_LOCKED = 2,
    SA_AMF_ADMIN_LOCKED_INSTANTIATION = 3,
    SA_AMF_ADMIN_SHUTTING_DOWN = 4,
}

/// How much of a service is assigned. No function uses it.
#[repr(C)]
#[derive(Clone, Copy)]
pub enum SaAmfAssignmentStateT {
    SA_AMF_ASSIGNMENT_UNASSIGNED = 1,
    SA_AMF_ASSIGNMENT_FULLY_ASSIGNED = 2,
    SA_AMF_ASSIGNMENT_PARTIALLY_ASSIGNED = 3,
}

/// Whether a component has a proxy. No function uses it.
#[repr(C)]
#[derive(Clone, Copy)]
pub enum SaAmfProxyStatusT {
    SA_AMF_PROXY_STATUS_UNPROXIED = 1,
    SA_AMF_PROXY_STATUS_PROXIED = 2,
}

/// A kind of state in notifications. No function uses it.
#[repr(C)]
#[derive(Clone, Copy)]
pub enum SaAmfStateT {
    SA_AMF_READINESS_STATE = 1,
    SA_AMF_HA_STATE = 2,
    SA_AMF_PRESENCE_STATE = 3,
    SA_AMF_OP_STATE = 4,
    SA_AMF_ADMIN_STATE = 5,
    SA_AMF_ASSIGNMENT_STATE = 6,
    SA_AMF_PROXY_STATUS = 7,
}

/// The CSI is new to the component.
pub const SA_AMF_CSI_ADD_ONE: u32 = 1;

/// The component has the CSI already.
pub const SA_AMF_CSI_TARGET_ONE: u32 = 2;

/// The request is for all of the component's CSIs.
pub const SA_AMF_CSI_TARGET_ALL: u32 = 4;

/// SA_AMF_CSI_ADD_ONE, SA_AMF_CSI_TARGET_ONE or SA_AMF_CSI_TARGET_ALL.
pub type SaAmfCSIFlagsT = SaUint32T;

/// How the previous active component left its role.
#[repr(C)]
#[derive(Clone, Copy)]
pub enum SaAmfCSITransitionDescriptorT {
    SA_AMF_CSI_NEW_ASSIGN = 1,
    SA_AMF_CSI_QUIESCED = 2,
    SA_AMF_CSI_NOT_QUIESCED = 3,
    SA_AMF_CSI_STILL_ACTIVE = 4,
}

/// The predecessor of a component that becomes active.
#[repr(C)]
#[derive(Clone, Copy)]
pub struct SaAmfCSIActiveDescriptorT {
    pub transitionDescriptor: Enum<SaAmfCSITransitionDescriptorT>,
    pub activeCompName: SaNameT,
}

/// The active component, and a standby's rank behind it.
#[repr(C)]
#[derive(Clone, Copy)]
pub struct SaAmfCSIStandbyDescriptorT {
    pub activeCompName: SaNameT,
    pub standbyRank: SaUint32T,
}

/// The details of the active or of the standby state.
#[repr(C)]
#[derive(Clone, Copy)]
pub union SaAmfCSIStateDescriptorT {
    pub activeDescriptor: SaAmfCSIActiveDescriptorT,
    pub standbyDescriptor: SaAmfCSIStandbyDescriptorT,
}

/// A setting of a CSI. Both strings end with NUL.
#[repr(C)]
#[derive(Clone, Copy)]
pub struct SaAmfCSIAttributeT {
    pub attrName: *mut SaUint8T,
    pub attrValue: *mut SaUint8T,
}

/// The settings of a CSI.
#[repr(C)]
#[derive(Clone, Copy)]
pub struct SaAmfCSIAttributeListT {
    pub attr: *mut SaAmfCSIAttributeT,
    pub number: SaUint32T,
}

/// A CSI that is assigned to a component.
#[repr(C)]
#[derive(Clone, Copy)]
pub struct SaAmfCSIDescriptorT {
    pub csiFlags: SaAmfCSIFlagsT,
    pub csiName: SaNameT,
    pub csiStateDescriptor: SaAmfCSIStateDescriptorT,
    pub csiAttr: SaAmfCSIAttributeListT,
}

/// A component to which a CSI is assigned.
#[repr(C)]
#[derive(Clone, Copy)]
pub struct SaAmfProtectionGroupMemberT {
    pub compName: SaNameT,
    pub haState: Enum<SaAmfHAStateT>,
    pub rank: SaUint32T,
}

/// What happened to a member of a protection group.
#[repr(C)]
#[derive(Clone, Copy)]
pub enum SaAmfProtectionGroupChangesT {
    SA_AMF_PROTECTION_GROUP_NO_CHANGE = 1,
    SA_AMF_PROTECTION_GROUP_ADDED = 2,
    SA_AMF_PROTECTION_GROUP_REMOVED = 3,
    SA_AMF_PROTECTION_GROUP_STATE_CHANGE = 4,
}

/// A member and its change.
#[repr(C)]
#[derive(Clone, Copy)]
pub struct SaAmfProtectionGroupNotificationT {
    pub member: SaAmfProtectionGroupMemberT,
    pub change: Enum<SaAmfProtectionGroupChangesT>,
}

/// A list of a protection group's members.
#[repr(C)]
#[derive(Clone, Copy)]
pub struct SaAmfProtectionGroupNotificationBufferT {
    pub numberOfItems: SaUint32T,
    pub notification: *mut SaAmfProtectionGroupNotificationT,
}

/// A component's advice for a failure. Pacemaker's configuration decides instead.
#[repr(C)]
#[derive(Clone, Copy, TryFromBytes)]
pub enum SaAmfRecommendedRecoveryT {
    SA_AMF_NO_RECOMMENDATION = 1,
    SA_AMF_COMPONENT_RESTART = 2,
    SA_AMF_COMPONENT_FAILOVER = 3,
    SA_AMF_NODE_SWITCHOVER = 4,
    SA_AMF_NODE_FAILOVER = 5,
    SA_AMF_NODE_FAILFAST = 6,
    SA_AMF_CLUSTER_RESET = 7,
    SA_AMF_APPLICATION_RESTART = 8,
}

pub const SA_AMF_COMP_SA_AWARE: u32 = 1;
pub const SA_AMF_COMP_PROXY: u32 = 2;
pub const SA_AMF_COMP_PROXIED: u32 = 4;
pub const SA_AMF_COMP_LOCAL: u32 = 8;

/// The properties of a component. No function uses them.
pub type saAmfCompCategoryT = SaUint32T;

/// How work is spread over components. No function uses it.
#[repr(C)]
#[derive(Clone, Copy)]
pub enum saAmfRedundancyModelT {
    SA_AMF_2N_REDUNDANCY_MODEL = 1,
    SA_AMF_NPM_REDUNDANCY_MODEL = 2,
    SA_AMF_N_WAY_REDUNDANCY_MODEL = 3,
    SA_AMF_N_WAY_ACTIVE_REDUNDACY_MODEL = 4,
    SA_AMF_NO_REDUNDANCY_MODEL = 5,
}

/// How many CSIs a component can have. No function uses it.
#[repr(C)]
#[derive(Clone, Copy)]
pub enum saAmfCompCapabilityModelT {
    SA_AMF_COMP_X_ACTIVE_AND_Y_STANDBY = 1,
    SA_AMF_COMP_X_ACTIVE_OR_Y_STANDBY = 2,
    SA_AMF_COMP_ONE_ACTIVE_OR_Y_STANDBY = 3,
    SA_AMF_COMP_ONE_ACTIVE_OR_ONE_STANDBY = 4,
    SA_AMF_COMP_X_ACTIVE = 5,
    SA_AMF_COMP_1_ACTIVE = 6,
    SA_AMF_COMP_NON_PRE_INSTANTIABLE = 7,
}

/// A field of notifications. No function uses it.
#[repr(C)]
#[derive(Clone, Copy)]
pub enum SaAmfAdditionalInfoIdT {
    SA_AMF_NODE_NAME = 1,
    SA_AMF_SI_NAME = 2,
}

/// Asks whether the component is healthy. Answer with saAmfResponse().
pub type SaAmfHealthcheckCallbackT = Option<
    extern "C-unwind" fn(invocation: SaInvocationT, compName: &SaNameT, healthcheckKey: *mut SaAmfHealthcheckKeyT),
>;

/// Asks the component to end. Answer with saAmfResponse() first.
pub type SaAmfComponentTerminateCallbackT = Option<extern "C-unwind" fn(invocation: SaInvocationT, compName: &SaNameT)>;

/// Assigns an HA state. Answer with saAmfResponse().
pub type SaAmfCSISetCallbackT = Option<
    extern "C-unwind" fn(
        invocation: SaInvocationT,
        compName: &SaNameT,
        haState: Enum<SaAmfHAStateT>,
        csiDescriptor: *mut SaAmfCSIDescriptorT,
    ),
>;

/// Withdraws a CSI. Answer with saAmfResponse().
pub type SaAmfCSIRemoveCallbackT = Option<
    extern "C-unwind" fn(invocation: SaInvocationT, compName: &SaNameT, csiName: &SaNameT, csiFlags: SaAmfCSIFlagsT),
>;

/// Asks a proxy to start a component. Systole never calls it.
pub type SaAmfExternalComponentInstantiateCallbackT =
    Option<extern "C-unwind" fn(invocation: SaInvocationT, proxiedCompName: &SaNameT)>;

/// Asks a proxy to clean up after a component. Systole never calls it.
pub type SaAmfExternalComponentCleanupCallbackT =
    Option<extern "C-unwind" fn(invocation: SaInvocationT, proxiedCompName: &SaNameT)>;

/// Receives the reports of saAmfProtectionGroupTrack().
pub type SaAmfProtectionGroupTrackCallbackT = Option<
    extern "C-unwind" fn(
        csiName: &SaNameT,
        notificationBuffer: *mut SaAmfProtectionGroupNotificationBufferT,
        numberOfMembers: SaUint32T,
        error: Enum<SaAisErrorT>,
    ),
>;

/// The callbacks of a handle. Each may be null. Their pointer arguments are valid until they return.
#[repr(C)]
#[derive(Clone, Copy, Default)]
pub struct SaAmfCallbacksT {
    pub saAmfHealthcheckCallback: SaAmfHealthcheckCallbackT,
    pub saAmfComponentTerminateCallback: SaAmfComponentTerminateCallbackT,
    pub saAmfCSISetCallback: SaAmfCSISetCallbackT,
    pub saAmfCSIRemoveCallback: SaAmfCSIRemoveCallbackT,
    pub saAmfProtectionGroupTrackCallback: SaAmfProtectionGroupTrackCallbackT,
    pub saAmfExternalComponentInstantiateCallback: SaAmfExternalComponentInstantiateCallbackT,
    pub saAmfExternalComponentCleanupCallback: SaAmfExternalComponentCleanupCallbackT,
}
