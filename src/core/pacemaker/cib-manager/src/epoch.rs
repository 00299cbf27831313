//! Raises the epoch after a change of the configuration that has not raised it. Upstream has no counterpart.
//!
//! After a restart, only the epochs decide whose CIB the cluster takes, so a node that has missed a change must have a lower one.
//! Upstream does not count some changes (see [`core_cib::Change::lacks_epoch`]), and all nodes must derive the same version from
//! a request. So the new epoch is a request of its own, which upstream's nodes perform, too.
//!
//! Only one node sends it, and each node adds 1 to its own epoch, as for any other change. A request that named an epoch could
//! give a joining node with an old CIB the version of the newest one.

use super::route::{ReplyTargets, RoutingFields};
use super::{Manager, context::RequestContext, messages};
use core_cib::{CallOptions, Operation};
use core_xml::Document;

/// Root element of the request.
const NAME: &str = "raise-epoch";

/// A successful change whose reply waits for the new epoch. Otherwise its client could read the old one, and have its next
/// replacement refused.
#[derive(Clone, Debug)]
pub(super) struct Unanswered {
    /// The request, without its data.
    pub(super) request: Document,
    pub(super) operation: Operation,
    pub(super) targets: ReplyTargets,
}

impl Manager {
    /// Returns whether this node requests the epoch for a change: it has the client, or it alone has performed the change.
    pub(super) fn is_in_charge_of_epoch(&self, change: &RequestContext<'_>) -> bool {
        RoutingFields::of(change.request).host.is_some() || self.setup.host == change.origin
    }

    /// Requests the next epoch from the nodes that have performed a change, and holds the reply back.
    pub(super) fn request_epoch(&mut self, change: &RequestContext<'_>, targets: ReplyTargets) {
        let options = CallOptions::QUORUM_OVERRIDE | CallOptions::DISCARD_REPLY;
        let host = RoutingFields::of(change.request).host;

        let mut message = messages::to_peers(NAME, Operation::Bump);
        let root = message.root();
        message.set_attribute(root, messages::CALL_OPTIONS, &options.bits().to_string());
        message.set_attribute(root, messages::CALL_ID, change.call);
        if let Some(host) = host {
            message.set_attribute(root, messages::HOST, host);
        }
        self.send_to_peers(host, message);

        let request = messages::without_data(change.request);
        self.unanswered.push_back(Unanswered { request, operation: change.operation, targets });
    }

    /// Returns the change that has waited for this message, if it is this node's request for an epoch. These come back in order.
    pub(super) fn take_unanswered(&mut self, message: &RequestContext<'_>) -> Option<Unanswered> {
        let root = message.request.root();
        let is_from_client = message.request.attribute(root, messages::CLIENT_ID).is_some();
        if is_from_client || !message.request.is_named(root, NAME) || self.setup.host != message.origin {
            return None;
        }
        self.unanswered.pop_front()
    }
}
