//! Handles, nodes and their tracking.

use crate::types::*;
use capi_ais::types::*;
use capi_ais::{Library, MemberBuffer, OK, Tracking, code_of, expect_reply, required, to_array, wait_for};
use capi_ffi::{Enum, In, InOut, Out, guard};
use core_ais_messages::Request::Clm;
use core_ais_messages::clm::{Node, Request, View};
use core_ais_messages::{Change, Event, Reply};
use core_types::CsError;

static LIBRARY: Library<SaClmCallbacksT> = Library::new(b'B', 1, 1);

impl MemberBuffer for SaClmClusterNotificationBufferT {
    type Item = SaClmClusterNotificationT;

    fn list(&mut self) -> (&mut *mut Self::Item, &mut u32) {
        (&mut self.notification, &mut self.numberOfItems)
    }
}

/// Converts a node, which is a member unless it was removed.
fn describe_node(node: &Node, change: Change) -> SaClmClusterNodeT {
    use SaClmNodeAddressFamilyT::{SA_CLM_AF_INET, SA_CLM_AF_INET6};
    let (value, length) = to_array(node.address.as_bytes());
    let family = if node.address.contains(':') { SA_CLM_AF_INET6 } else { SA_CLM_AF_INET };
    SaClmClusterNodeT {
        nodeId: node.id,
        nodeAddress: SaClmNodeAddressT { family, length, value },
        nodeName: (&node.name).into(),
        member: if change == Change::Removed { SaBoolT::SA_FALSE } else { SaBoolT::SA_TRUE },
        bootTimestamp: node.boot_time,
        initialViewNumber: node.initial_view,
    }
}

/// Converts the reply to a request for one node.
fn node_in(reply: Reply) -> Result<SaClmClusterNodeT, CsError> {
    Ok(describe_node(&expect_reply!(Node, reply), Change::Unchanged))
}

/// Converts the nodes of a view.
fn list_nodes(view: &View) -> Vec<SaClmClusterNotificationT> {
    let convert = |(node, change): &(Node, Change)| SaClmClusterNotificationT {
        clusterNode: describe_node(node, *change),
        clusterChange: Enum::new(*change as u32),
    };
    view.nodes.iter().map(convert).collect()
}

/// Calls the callback for a membership.
fn deliver(callbacks: &SaClmCallbacksT, event: Event) {
    if let (Event::Nodes { view, members }, Some(callback)) = (event, callbacks.saClmClusterTrackCallback) {
        let mut nodes = list_nodes(&view);
        let buffer = SaClmClusterNotificationBufferT {
            viewNumber: view.number,
            numberOfItems: nodes.len() as u32,
            notification: nodes.as_mut_ptr(),
        };
        capi_ffi::call(|| callback(&buffer, members, OK));
    }
}

/// Creates a handle. `callbacks` may be null. `version` names the wanted version, and is set to the library's.
///
/// SA_AIS_ERR_VERSION: the library has another release letter, or a lower major version.
#[capi_ffi::symbol_version("OPENAIS_CLM_B.01.01")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn saClmInitialize(
    handle: Out<SaClmHandleT>,
    callbacks: In<SaClmCallbacksT>,
    version: InOut<SaVersionT>,
) -> u32 {
    guard(|| LIBRARY.initialize(handle, callbacks, version))
}

/// Returns the descriptor that is readable while a callback is pending.
#[capi_ffi::symbol_version("OPENAIS_CLM_B.01.01")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn saClmSelectionObjectGet(handle: SaClmHandleT, object: Out<SaSelectionObjectT>) -> u32 {
    guard(|| LIBRARY.selection_object(handle, object))
}

/// Calls the pending callbacks of a handle. SA_DISPATCH_ONE waits for one.
#[capi_ffi::symbol_version("OPENAIS_CLM_B.01.01")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn saClmDispatch(handle: SaClmHandleT, flags: Enum<SaDispatchFlagsT>) -> u32 {
    guard(|| LIBRARY.dispatch(handle, flags, deliver))
}

/// Ends a handle and its tracking.
#[capi_ffi::symbol_version("OPENAIS_CLM_B.01.01")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn saClmFinalize(handle: SaClmHandleT) -> u32 {
    guard(|| LIBRARY.finalize(handle))
}

/// Reports the cluster's members, now or after each change.
///
/// `flags` is SA_TRACK_CURRENT, one of SA_TRACK_CHANGES and SA_TRACK_CHANGES_ONLY, or both. The current members are
/// stored in `buffer`, or go to the callback if that is null. If its `notification` is null, the library allocates
/// the array; release it with free().
///
/// SA_AIS_ERR_NO_SPACE: the array is too short. `numberOfItems` is set to the needed length.
#[capi_ffi::symbol_version("OPENAIS_CLM_B.01.01")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn saClmClusterTrack(
    handle: SaClmHandleT,
    flags: SaUint8T,
    buffer: InOut<SaClmClusterNotificationBufferT>,
) -> u32 {
    guard(|| {
        let session = LIBRARY.session(handle)?;
        let tracking = Tracking::new(flags, buffer, session.callbacks.saClmClusterTrackCallback.is_some())?;
        let view = expect_reply!(Nodes, session.source.call(Clm(Request::Track(tracking.track)))?);
        let Some(buffer) = tracking.buffer else { return Ok(()) };
        buffer.viewNumber = view.number;
        // SAFETY: ais_overview(3): the array has `numberOfItems` elements
        unsafe { buffer.store(&list_nodes(&view)) }
    })
}

/// Ends the reports of saClmClusterTrack().
///
/// SA_AIS_ERR_NOT_EXIST: the handle tracks no changes.
#[capi_ffi::symbol_version("OPENAIS_CLM_B.01.01")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn saClmClusterTrackStop(handle: SaClmHandleT) -> u32 {
    guard(|| LIBRARY.session(handle)?.source.run(Clm(Request::TrackStop)))
}

/// Describes a member. `id` may be SA_CLM_LOCAL_NODE_ID.
///
/// SA_AIS_ERR_NOT_EXIST: no member has this id.
/// SA_AIS_ERR_TIMEOUT: `timeout` is 0 or has passed.
#[capi_ffi::symbol_version("OPENAIS_CLM_B.01.01")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn saClmClusterNodeGet(
    handle: SaClmHandleT,
    id: SaClmNodeIdT,
    timeout: SaTimeT,
    node: Out<SaClmClusterNodeT>,
) -> u32 {
    guard(|| {
        let node = required(node)?;
        if timeout == 0 {
            return Err(CsError::Timeout);
        }
        node.write(node_in(LIBRARY.session(handle)?.source.call_in(wait_for(timeout), Clm(Request::NodeGet(id)))?)?);
        Ok(())
    })
}

/// Describes a member in a callback. See saClmClusterNodeGet(). After an error, the node has only its id.
#[capi_ffi::symbol_version("OPENAIS_CLM_B.01.01")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn saClmClusterNodeGetAsync(
    handle: SaClmHandleT,
    invocation: SaInvocationT,
    id: SaClmNodeIdT,
) -> u32 {
    guard(|| {
        let session = LIBRARY.session(handle)?;
        let callback = session.callbacks.saClmClusterNodeGetCallback.ok_or(CsError::Init)?;
        session.source.start(Clm(Request::NodeGet(id)), move |outcome| {
            let found = outcome.and_then(node_in);
            let unknown = Node { id, address: String::new(), name: Default::default(), boot_time: 0, initial_view: 0 };
            let node = found.unwrap_or_else(|_| describe_node(&unknown, Change::Removed));
            capi_ffi::call(|| callback(invocation, &node, code_of(&found)));
        })
    })
}
