/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* See ais_overview(3). Generated from src/capi/ais/amf by tests/conventions/tests/ais_headers.rs. */

#ifndef SYSTOLE_SA_AMF_H
#define SYSTOLE_SA_AMF_H

#include "saAis.h"

#define SA_AMF_PM_ZERO_EXIT 1

#define SA_AMF_PM_NON_ZERO_EXIT 2

#define SA_AMF_PM_ABNORMAL_END 4

#define SA_AMF_PM_ALL_ERRORS ((SA_AMF_PM_ZERO_EXIT | SA_AMF_PM_NON_ZERO_EXIT) | SA_AMF_PM_ABNORMAL_END)

#define SA_AMF_HEALTHCHECK_KEY_MAX 32

/**
 * The CSI is new to the component.
 */
#define SA_AMF_CSI_ADD_ONE 1

/**
 * The component has the CSI already.
 */
#define SA_AMF_CSI_TARGET_ONE 2

/**
 * The request is for all of the component's CSIs.
 */
#define SA_AMF_CSI_TARGET_ALL 4

#define SA_AMF_COMP_SA_AWARE 1

#define SA_AMF_COMP_PROXY 2

#define SA_AMF_COMP_PROXIED 4

#define SA_AMF_COMP_LOCAL 8

/**
 * A component's role for a component service instance (CSI).
 */
typedef enum {
    SA_AMF_HA_ACTIVE = 1,
    SA_AMF_HA_STANDBY = 2,
    SA_AMF_HA_QUIESCED = 3,
    SA_AMF_HA_QUIESCING = 4,
} SaAmfHAStateT;

/**
 * How the previous active component left its role.
 */
typedef enum {
    SA_AMF_CSI_NEW_ASSIGN = 1,
    SA_AMF_CSI_QUIESCED = 2,
    SA_AMF_CSI_NOT_QUIESCED = 3,
    SA_AMF_CSI_STILL_ACTIVE = 4,
} SaAmfCSITransitionDescriptorT;

/**
 * What happened to a member of a protection group.
 */
typedef enum {
    SA_AMF_PROTECTION_GROUP_NO_CHANGE = 1,
    SA_AMF_PROTECTION_GROUP_ADDED = 2,
    SA_AMF_PROTECTION_GROUP_REMOVED = 3,
    SA_AMF_PROTECTION_GROUP_STATE_CHANGE = 4,
} SaAmfProtectionGroupChangesT;

/**
 * A component's advice for a failure. Pacemaker's configuration decides instead.
 */
typedef enum {
    SA_AMF_NO_RECOMMENDATION = 1,
    SA_AMF_COMPONENT_RESTART = 2,
    SA_AMF_COMPONENT_FAILOVER = 3,
    SA_AMF_NODE_SWITCHOVER = 4,
    SA_AMF_NODE_FAILOVER = 5,
    SA_AMF_NODE_FAILFAST = 6,
    SA_AMF_CLUSTER_RESET = 7,
    SA_AMF_APPLICATION_RESTART = 8,
} SaAmfRecommendedRecoveryT;

/**
 * The processes that are no longer watched.
 */
typedef enum {
    SA_AMF_PM_PROC = 1,
    SA_AMF_PM_PROC_AND_DESCENDENTS = 2,
    SA_AMF_PM_ALL_PROCESSES = 3,
} SaAmfPmStopQualifierT;

/**
 * Whether a health check is a callback, or a call of saAmfHealthcheckConfirm().
 */
typedef enum {
    SA_AMF_HEALTHCHECK_AMF_INVOKED = 1,
    SA_AMF_HEALTHCHECK_COMPONENT_INVOKED = 2,
} SaAmfHealthcheckInvocationT;

/**
 * Whether a component can get work. No function uses it.
 */
typedef enum {
    SA_AMF_READINESS_OUT_OF_SERVICE = 1,
    SA_AMF_READINESS_IN_SERVICE = 2,
    SA_AMF_READINESS_STOPPING = 3,
} SaAmfReadinessStateT;

/**
 * A step in a component's life. No function uses it.
 */
typedef enum {
    SA_AMF_PRESENCE_UNINSTANTIATED = 1,
    SA_AMF_PRESENCE_INSTANTIATING = 2,
    SA_AMF_PRESENCE_INSTANTIATED = 3,
    SA_AMF_PRESENCE_TERMINATING = 4,
    SA_AMF_PRESENCE_RESTARTING = 5,
    SA_AMF_PRESENCE_INSTANTIATION_FAILED = 6,
    SA_AMF_PRESENCE_TERMINATION_FAILED = 7,
} SaAmfPresenceStateT;

/**
 * Whether a component is free of faults. No function uses it.
 */
typedef enum {
    SA_AMF_OPERATIONAL_ENABLED = 1,
    SA_AMF_OPERATIONAL_DISABLED = 2,
} SaAmfOperationalStateT;

/**
 * What an administrator allows. No function uses it.
 */
typedef enum {
    SA_AMF_ADMIN_UNLOCKED = 1,
    SA_AMF_ADMIN_LOCKED = 2,
    SA_AMF_ADMIN_LOCKED_INSTANTIATION = 3,
    SA_AMF_ADMIN_SHUTTING_DOWN = 4,
} SaAmfAdminStateT;

/**
 * How much of a service is assigned. No function uses it.
 */
typedef enum {
    SA_AMF_ASSIGNMENT_UNASSIGNED = 1,
    SA_AMF_ASSIGNMENT_FULLY_ASSIGNED = 2,
    SA_AMF_ASSIGNMENT_PARTIALLY_ASSIGNED = 3,
} SaAmfAssignmentStateT;

/**
 * Whether a component has a proxy. No function uses it.
 */
typedef enum {
    SA_AMF_PROXY_STATUS_UNPROXIED = 1,
    SA_AMF_PROXY_STATUS_PROXIED = 2,
} SaAmfProxyStatusT;

/**
 * A kind of state in notifications. No function uses it.
 */
typedef enum {
    SA_AMF_READINESS_STATE = 1,
    SA_AMF_HA_STATE = 2,
    SA_AMF_PRESENCE_STATE = 3,
    SA_AMF_OP_STATE = 4,
    SA_AMF_ADMIN_STATE = 5,
    SA_AMF_ASSIGNMENT_STATE = 6,
    SA_AMF_PROXY_STATUS = 7,
} SaAmfStateT;

/**
 * How work is spread over components. No function uses it.
 */
typedef enum {
    SA_AMF_2N_REDUNDANCY_MODEL = 1,
    SA_AMF_NPM_REDUNDANCY_MODEL = 2,
    SA_AMF_N_WAY_REDUNDANCY_MODEL = 3,
    SA_AMF_N_WAY_ACTIVE_REDUNDACY_MODEL = 4,
    SA_AMF_NO_REDUNDANCY_MODEL = 5,
} saAmfRedundancyModelT;

/**
 * How many CSIs a component can have. No function uses it.
 */
typedef enum {
    SA_AMF_COMP_X_ACTIVE_AND_Y_STANDBY = 1,
    SA_AMF_COMP_X_ACTIVE_OR_Y_STANDBY = 2,
    SA_AMF_COMP_ONE_ACTIVE_OR_Y_STANDBY = 3,
    SA_AMF_COMP_ONE_ACTIVE_OR_ONE_STANDBY = 4,
    SA_AMF_COMP_X_ACTIVE = 5,
    SA_AMF_COMP_1_ACTIVE = 6,
    SA_AMF_COMP_NON_PRE_INSTANTIABLE = 7,
} saAmfCompCapabilityModelT;

/**
 * A field of notifications. No function uses it.
 */
typedef enum {
    SA_AMF_NODE_NAME = 1,
    SA_AMF_SI_NAME = 2,
} SaAmfAdditionalInfoIdT;

/**
 * A handle from saAmfInitialize().
 */
typedef SaUint64T SaAmfHandleT;

/**
 * The name of a health check: the first `keyLen` bytes of `key`.
 */
typedef struct {
    SaUint8T key[SA_AMF_HEALTHCHECK_KEY_MAX];
    SaUint16T keyLen;
} SaAmfHealthcheckKeyT;

/**
 * Asks whether the component is healthy. Answer with saAmfResponse().
 */
typedef void (*SaAmfHealthcheckCallbackT)(SaInvocationT invocation,
                                          const SaNameT *compName,
                                          SaAmfHealthcheckKeyT *healthcheckKey);

/**
 * Asks the component to end. Answer with saAmfResponse() first.
 */
typedef void (*SaAmfComponentTerminateCallbackT)(SaInvocationT invocation,
                                                 const SaNameT *compName);

/**
 * SA_AMF_CSI_ADD_ONE, SA_AMF_CSI_TARGET_ONE or SA_AMF_CSI_TARGET_ALL.
 */
typedef SaUint32T SaAmfCSIFlagsT;

/**
 * The predecessor of a component that becomes active.
 */
typedef struct {
    SaAmfCSITransitionDescriptorT transitionDescriptor;
    SaNameT activeCompName;
} SaAmfCSIActiveDescriptorT;

/**
 * The active component, and a standby's rank behind it.
 */
typedef struct {
    SaNameT activeCompName;
    SaUint32T standbyRank;
} SaAmfCSIStandbyDescriptorT;

/**
 * The details of the active or of the standby state.
 */
typedef union {
    SaAmfCSIActiveDescriptorT activeDescriptor;
    SaAmfCSIStandbyDescriptorT standbyDescriptor;
} SaAmfCSIStateDescriptorT;

/**
 * A setting of a CSI. Both strings end with NUL.
 */
typedef struct {
    SaUint8T *attrName;
    SaUint8T *attrValue;
} SaAmfCSIAttributeT;

/**
 * The settings of a CSI.
 */
typedef struct {
    SaAmfCSIAttributeT *attr;
    SaUint32T number;
} SaAmfCSIAttributeListT;

/**
 * A CSI that is assigned to a component.
 */
typedef struct {
    SaAmfCSIFlagsT csiFlags;
    SaNameT csiName;
    SaAmfCSIStateDescriptorT csiStateDescriptor;
    SaAmfCSIAttributeListT csiAttr;
} SaAmfCSIDescriptorT;

/**
 * Assigns an HA state. Answer with saAmfResponse().
 */
typedef void (*SaAmfCSISetCallbackT)(SaInvocationT invocation,
                                     const SaNameT *compName,
                                     SaAmfHAStateT haState,
                                     SaAmfCSIDescriptorT *csiDescriptor);

/**
 * Withdraws a CSI. Answer with saAmfResponse().
 */
typedef void (*SaAmfCSIRemoveCallbackT)(SaInvocationT invocation,
                                        const SaNameT *compName,
                                        const SaNameT *csiName,
                                        SaAmfCSIFlagsT csiFlags);

/**
 * A component to which a CSI is assigned.
 */
typedef struct {
    SaNameT compName;
    SaAmfHAStateT haState;
    SaUint32T rank;
} SaAmfProtectionGroupMemberT;

/**
 * A member and its change.
 */
typedef struct {
    SaAmfProtectionGroupMemberT member;
    SaAmfProtectionGroupChangesT change;
} SaAmfProtectionGroupNotificationT;

/**
 * A list of a protection group's members.
 */
typedef struct {
    SaUint32T numberOfItems;
    SaAmfProtectionGroupNotificationT *notification;
} SaAmfProtectionGroupNotificationBufferT;

/**
 * Receives the reports of saAmfProtectionGroupTrack().
 */
typedef void (*SaAmfProtectionGroupTrackCallbackT)(const SaNameT *csiName,
                                                   SaAmfProtectionGroupNotificationBufferT *notificationBuffer,
                                                   SaUint32T numberOfMembers,
                                                   SaAisErrorT error);

/**
 * Asks a proxy to start a component. Systole never calls it.
 */
typedef void (*SaAmfExternalComponentInstantiateCallbackT)(SaInvocationT invocation,
                                                           const SaNameT *proxiedCompName);

/**
 * Asks a proxy to clean up after a component. Systole never calls it.
 */
typedef void (*SaAmfExternalComponentCleanupCallbackT)(SaInvocationT invocation,
                                                       const SaNameT *proxiedCompName);

/**
 * The callbacks of a handle. Each may be null. Their pointer arguments are valid until they return.
 */
typedef struct {
    SaAmfHealthcheckCallbackT saAmfHealthcheckCallback;
    SaAmfComponentTerminateCallbackT saAmfComponentTerminateCallback;
    SaAmfCSISetCallbackT saAmfCSISetCallback;
    SaAmfCSIRemoveCallbackT saAmfCSIRemoveCallback;
    SaAmfProtectionGroupTrackCallbackT saAmfProtectionGroupTrackCallback;
    SaAmfExternalComponentInstantiateCallbackT saAmfExternalComponentInstantiateCallback;
    SaAmfExternalComponentCleanupCallbackT saAmfExternalComponentCleanupCallback;
} SaAmfCallbacksT;

/**
 * The ends of a process that are failures: any of SA_AMF_PM_ZERO_EXIT, SA_AMF_PM_NON_ZERO_EXIT and
 * SA_AMF_PM_ABNORMAL_END.
 */
typedef SaUint32T SaAmfPmErrorsT;

/**
 * The properties of a component. No function uses them.
 */
typedef SaUint32T saAmfCompCategoryT;

#ifdef __cplusplus
extern "C" {
#endif

/**
 * Creates a handle. `callbacks` may be null. `version` names the wanted version, and is set to the library's.
 *
 * SA_AIS_ERR_VERSION: the library has another release letter, or a lower major version.
 */
SaAisErrorT saAmfInitialize(SaAmfHandleT *handle,
                            const SaAmfCallbacksT *callbacks,
                            SaVersionT *version);

/**
 * Returns the descriptor that is readable while a callback is pending.
 */
SaAisErrorT saAmfSelectionObjectGet(SaAmfHandleT handle,
                                    SaSelectionObjectT *object);

/**
 * Calls the pending callbacks of a handle. SA_DISPATCH_ONE waits for one.
 */
SaAisErrorT saAmfDispatch(SaAmfHandleT handle, SaDispatchFlagsT flags);

/**
 * Ends a handle and the registrations that were made with it.
 */
SaAisErrorT saAmfFinalize(SaAmfHandleT handle);

/**
 * Returns a component's HA state for a CSI.
 *
 * SA_AIS_ERR_NOT_EXIST: the CSI is not assigned to such a component.
 */
SaAisErrorT saAmfHAStateGet(SaAmfHandleT handle,
                            const SaNameT *component,
                            const SaNameT *csi,
                            SaAmfHAStateT *state);

/**
 * Reports the components that have a CSI, now or after each change. `flags` and `buffer` work as in
 * saClmClusterTrack().
 */
SaAisErrorT saAmfProtectionGroupTrack(SaAmfHandleT handle,
                                      const SaNameT *csi,
                                      SaUint8T flags,
                                      SaAmfProtectionGroupNotificationBufferT *buffer);

/**
 * Ends the reports of saAmfProtectionGroupTrack().
 */
SaAisErrorT saAmfProtectionGroupTrackStop(SaAmfHandleT handle,
                                          const SaNameT *csi);

/**
 * Reports a component as failed. Pacemaker recovers it after its next monitor. `detected` is ignored.
 */
SaAisErrorT saAmfComponentErrorReport(SaAmfHandleT handle,
                                      const SaNameT *component,
                                      SaTimeT detected,
                                      SaAmfRecommendedRecoveryT recovery,
                                      SaNtfIdentifierT notification);

/**
 * Withdraws the reports of saAmfComponentErrorReport() for a component.
 */
SaAisErrorT saAmfComponentErrorClear(SaAmfHandleT handle,
                                     const SaNameT *component,
                                     SaNtfIdentifierT notification);

/**
 * Registers a component, which then gets its CSI through the callbacks. `proxy` must be null.
 *
 * SA_AIS_ERR_EXIST: the component is registered already.
 * SA_AIS_ERR_INIT: the handle has no callback for setting a CSI.
 * SA_AIS_ERR_INVALID_PARAM: the resource agent amf has not started such a component on this node.
 * SA_AIS_ERR_NOT_SUPPORTED: `proxy` names a component.
 */
SaAisErrorT saAmfComponentRegister(SaAmfHandleT handle,
                                   const SaNameT *component,
                                   const SaNameT *proxy);

/**
 * Ends a component's registration. `proxy` must be null.
 */
SaAisErrorT saAmfComponentUnregister(SaAmfHandleT handle,
                                     const SaNameT *component,
                                     const SaNameT *proxy);

/**
 * Returns the name of the caller's component.
 *
 * SA_AIS_ERR_NOT_EXIST: the environment lacks SA_AMF_COMPONENT_NAME, which the resource agent sets.
 */
SaAisErrorT saAmfComponentNameGet(SaAmfHandleT handle,
                                  SaNameT *component);

/**
 * Makes the end of a process a failure of a component. It also watches `depth` levels of descendants, or all for
 * -1.
 *
 * Every end counts, whichever kinds `errors` names. Descendants that start later are not watched.
 */
SaAisErrorT saAmfPmStart(SaAmfHandleT handle,
                         const SaNameT *component,
                         SaUint64T pid,
                         SaInt32T depth,
                         SaAmfPmErrorsT errors,
                         SaAmfRecommendedRecoveryT recovery);

/**
 * Stops watching processes of saAmfPmStart() for some kinds of end.
 */
SaAisErrorT saAmfPmStop(SaAmfHandleT handle,
                        const SaNameT *component,
                        SaAmfPmStopQualifierT scope,
                        SaInt64T pid,
                        SaAmfPmErrorsT errors);

/**
 * Starts a recurring health check. Its period and timeout are parameters of the resource agent.
 *
 * SA_AIS_ERR_EXIST: a check with this key is running.
 */
SaAisErrorT saAmfHealthcheckStart(SaAmfHandleT handle,
                                  const SaNameT *component,
                                  const SaAmfHealthcheckKeyT *key,
                                  SaAmfHealthcheckInvocationT invoker,
                                  SaAmfRecommendedRecoveryT recovery);

/**
 * Reports the result of a health check that the component runs itself. All but SA_AIS_OK is a failure.
 */
SaAisErrorT saAmfHealthcheckConfirm(SaAmfHandleT handle,
                                    const SaNameT *component,
                                    const SaAmfHealthcheckKeyT *key,
                                    SaAisErrorT result);

/**
 * Ends a health check.
 */
SaAisErrorT saAmfHealthcheckStop(SaAmfHandleT handle,
                                 const SaNameT *component,
                                 const SaAmfHealthcheckKeyT *key);

/**
 * Reports that a component has finished its work. `invocation` is that of the callback with SA_AMF_HA_QUIESCING.
 */
SaAisErrorT saAmfCSIQuiescingComplete(SaAmfHandleT handle,
                                      SaInvocationT invocation,
                                      SaAisErrorT result);

/**
 * Answers a callback, in it or later. All but SA_AIS_OK is a failure of the component.
 */
SaAisErrorT saAmfResponse(SaAmfHandleT handle,
                          SaInvocationT invocation,
                          SaAisErrorT result);

#ifdef __cplusplus
}
#endif

#endif  /* SYSTOLE_SA_AMF_H */
