//! Converts events to the arguments of callbacks, and calls them.

use crate::types::*;
use capi_ais::types::*;
use capi_ais::{OK, to_array};
use capi_ffi::Enum;
use core_ais_messages::amf::{Assignment, Callback, HaState, Member};
use core_ais_messages::{Change, Event};

/// Calls the callback for an event, if the program has it.
pub(crate) fn deliver(callbacks: &SaAmfCallbacksT, event: Event) {
    match (event, callbacks.saAmfProtectionGroupTrackCallback) {
        (Event::Component { name, invocation, callback }, _) => {
            call_component(callbacks, invocation, &(&name).into(), &callback);
        }
        (Event::ProtectionGroup { csi, list, members }, Some(callback)) => {
            let mut list = list_members(&list);
            let buffer = SaAmfProtectionGroupNotificationBufferT {
                numberOfItems: list.len() as u32,
                notification: list.as_mut_ptr(),
            };
            capi_ffi::call(|| callback(&(&csi).into(), &mut { buffer }, members, OK));
        }
        _ => {}
    }
}

/// Passes a request to a component. Returns `None` if it has no callback for it, or that did not return.
fn call_component(callbacks: &SaAmfCallbacksT, invocation: u64, name: &SaNameT, request: &Callback) -> Option<()> {
    match request {
        Callback::Healthcheck { key } => {
            let callback = callbacks.saAmfHealthcheckCallback?;
            let (key, length) = to_array(key.as_bytes());
            capi_ffi::call(|| callback(invocation, name, &mut SaAmfHealthcheckKeyT { key, keyLen: length }))
        }
        Callback::Terminate => {
            let callback = callbacks.saAmfComponentTerminateCallback?;
            capi_ffi::call(|| callback(invocation, name))
        }
        Callback::SetCsi(assignment) => {
            let callback = callbacks.saAmfCSISetCallback?;
            let state = Enum::new(assignment.state as u32);
            with_descriptor(assignment, |csi| capi_ffi::call(|| callback(invocation, name, state, csi)))
        }
        Callback::RemoveCsi(csi) => {
            let callback = callbacks.saAmfCSIRemoveCallback?;
            capi_ffi::call(|| callback(invocation, name, &csi.into(), SA_AMF_CSI_TARGET_ONE))
        }
    }
}

/// Passes an assignment's descriptor to a function. Its pointers are valid until that returns.
fn with_descriptor<T>(assignment: &Assignment, function: impl FnOnce(*mut SaAmfCSIDescriptorT) -> T) -> T {
    let terminate = |text: &str| format!("{text}\0").into_bytes();
    let mut texts: Vec<_> =
        assignment.attributes.iter().map(|(name, value)| (terminate(name), terminate(value))).collect();
    let mut attributes: Vec<_> = texts
        .iter_mut()
        .map(|(name, value)| SaAmfCSIAttributeT { attrName: name.as_mut_ptr(), attrValue: value.as_mut_ptr() })
        .collect();
    let active = SaNameT::from(&assignment.active);
    let details = if assignment.state == HaState::Standby {
        SaAmfCSIStateDescriptorT {
            standbyDescriptor: SaAmfCSIStandbyDescriptorT { activeCompName: active, standbyRank: assignment.rank },
        }
    } else {
        let transition = Enum::new(assignment.transition as u32);
        SaAmfCSIStateDescriptorT {
            activeDescriptor: SaAmfCSIActiveDescriptorT { transitionDescriptor: transition, activeCompName: active },
        }
    };
    function(&mut SaAmfCSIDescriptorT {
        csiFlags: if assignment.is_new { SA_AMF_CSI_ADD_ONE } else { SA_AMF_CSI_TARGET_ONE },
        csiName: (&assignment.csi).into(),
        csiStateDescriptor: details,
        csiAttr: SaAmfCSIAttributeListT { attr: attributes.as_mut_ptr(), number: attributes.len() as u32 },
    })
}

/// Converts the members of a protection group.
pub(crate) fn list_members(members: &[(Member, Change)]) -> Vec<SaAmfProtectionGroupNotificationT> {
    let convert = |(member, change): &(Member, Change)| SaAmfProtectionGroupNotificationT {
        member: SaAmfProtectionGroupMemberT {
            compName: (&member.component).into(),
            haState: Enum::new(member.state as u32),
            rank: member.rank,
        },
        change: Enum::new(*change as u32),
    };
    members.iter().map(convert).collect()
}
