//! Routes messages: selects the nodes that perform a request and the nodes that reply.
//!
//! What must hold, also in a cluster with the reference's managers:
//! - All nodes perform a change in the group's order, so no node performs a client's change before it has come back.
//! - A request that changes nothing is performed where it arrives, unless it names another node.
//! - Only the node that has the client replies to it. A change needs no reply between nodes, because that node performs it, too.
//! - A node ignores messages for other nodes.
//!
//! A peer's message has a [`Kind`], which determines the nodes that it is for and what they do with it.

use super::messages;
use core_cib::Operation;
use core_xml::Document;

/// How a message is handled.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Route {
    /// Ignore it: it is for another node.
    Ignore,
    /// Forward it to the node that it names, or to all.
    Forward,
    /// Compare the digest of a peer that replies to a ping.
    Pong,
    /// Pass the reply to the local client that waits for it.
    PassOn,
    /// Refuse an update in the legacy format, which contains only a result.
    Legacy,
    /// Perform the request and reply to these targets.
    Perform(ReplyTargets),
}

/// The recipients of a reply.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct ReplyTargets {
    /// Whether a client of this node gets a reply.
    pub(super) client: bool,
    /// Whether the node that sent the request gets a reply.
    pub(super) peer: bool,
}

/// The attributes of a message that determine its route.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct RoutingFields<'a> {
    /// Node that the message is for; `None` for all.
    pub(super) host: Option<&'a str>,
    /// Node that waits for this reply.
    pub(super) reply_to: Option<&'a str>,
    /// Node that received the request from its client.
    pub(super) delegated: Option<&'a str>,
    /// Whether it contains the new schema for all nodes.
    has_schema: bool,
    /// Whether it contains the error of an upgrade.
    has_refusal: bool,
    /// Whether it contains a node's CIB or result.
    is_update: bool,
}

impl<'a> RoutingFields<'a> {
    /// Reads the fields from a message's root. An empty host counts as none.
    pub(super) fn of(message: &'a Document) -> RoutingFields<'a> {
        let of = |name| message.attribute(message.root(), name);
        RoutingFields {
            host: of(messages::HOST).filter(|host| !host.is_empty()),
            reply_to: of(messages::REPLY_TO),
            delegated: of(messages::DELEGATED),
            has_schema: of(messages::NEWEST_SCHEMA).is_some(),
            has_refusal: of(messages::UPGRADE_RC).is_some(),
            is_update: messages::is_true(message, messages::UPDATE),
        }
    }

    /// Returns whether the message names the node `own`, or no node.
    fn includes(self, own: &str) -> bool {
        self.host.is_none() || is_local_node(self.host, own)
    }
}

/// Returns whether `name` is `own`, the name of this node. Ignores case.
fn is_local_node(name: Option<&str>, own: &str) -> bool {
    name.is_some_and(|name| name.eq_ignore_ascii_case(own))
}

/// What a peer's message means to this node.
#[derive(Clone, Copy, Debug)]
enum Kind {
    /// A request to change the CIB.
    Change,
    /// A whole CIB. It may be the reply to a request for one.
    WholeCib,
    /// A request for an upgrade whose schema is not chosen yet. The primary chooses it, so that all nodes use the same one.
    UpgradeProposal,
    /// The primary's reason not to upgrade.
    UpgradeRefusal,
    /// A request that changes nothing.
    Question,
    /// The reply to a question of this node's client.
    Answer,
    /// A request for the digest of each node's CIB.
    Ping,
    /// The reply to this node's ping.
    Digest,
    /// A node's announcement that it leaves.
    Leave,
    /// The confirmation of such an announcement.
    LeaveConfirmation,
    /// The reply to a change. It is redundant: the node that has the client has its own result.
    ChangeResult,
    /// The result of a change that only its sender has performed.
    LegacyUpdate,
}

impl Kind {
    /// Classifies a message that the node `own` has received.
    fn of(operation: Operation, fields: RoutingFields<'_>, own: &str) -> Kind {
        let is_awaited = is_local_node(fields.reply_to, own);
        match (operation, fields) {
            (Operation::Shutdown, RoutingFields { reply_to: None, .. }) => Kind::Leave,
            (Operation::Shutdown, _) => Kind::LeaveConfirmation,
            (Operation::Upgrade, RoutingFields { has_refusal: true, .. }) => Kind::UpgradeRefusal,
            (Operation::Upgrade, RoutingFields { has_schema: false, .. }) => Kind::UpgradeProposal,
            (Operation::Upgrade, _) => Kind::Change,
            (Operation::Replace, _) => Kind::WholeCib,
            (Operation::Ping, _) if is_awaited => Kind::Digest,
            (_, RoutingFields { is_update: true, .. }) => Kind::LegacyUpdate,
            (Operation::Ping, _) => Kind::Ping,
            _ => match (operation.modifies(), is_awaited) {
                (true, false) => Kind::Change,
                (true, true) => Kind::ChangeResult,
                (false, false) => Kind::Question,
                (false, true) => Kind::Answer,
            },
        }
    }

    /// Returns whether a message of this kind is for the node `own`.
    fn is_for(self, fields: RoutingFields<'_>, own: &str, is_primary: bool) -> bool {
        match self {
            Kind::Change | Kind::WholeCib | Kind::Question | Kind::Ping => fields.includes(own),
            Kind::UpgradeProposal => fields.includes(own) && is_primary,
            Kind::Answer | Kind::ChangeResult | Kind::Digest | Kind::UpgradeRefusal | Kind::LeaveConfirmation => {
                is_local_node(fields.reply_to, own)
            }
            Kind::Leave | Kind::LegacyUpdate => true,
        }
    }

    /// Returns what the node `own` does with a message of this kind that is for it.
    fn route(self, fields: RoutingFields<'_>, own: &str) -> Route {
        let perform =
            |node_of_client, peer| Route::Perform(ReplyTargets { client: is_local_node(node_of_client, own), peer });
        match self {
            Kind::Change | Kind::UpgradeProposal => perform(fields.delegated, false),
            Kind::WholeCib => perform(fields.reply_to.or(fields.delegated), false),
            Kind::Question => perform(fields.delegated, fields.host.is_some()),
            Kind::Ping => perform(fields.delegated, true),
            Kind::Leave => perform(None, true),
            Kind::LeaveConfirmation => perform(None, false),
            Kind::Answer | Kind::UpgradeRefusal => Route::PassOn,
            Kind::Digest => Route::Pong,
            Kind::LegacyUpdate => Route::Legacy,
            Kind::ChangeResult => Route::Ignore,
        }
    }
}

/// Returns the route of a client's message.
pub(super) fn of_client(operation: Operation, fields: RoutingFields<'_>, own: &str) -> Route {
    let needs_no_peer = !operation.modifies() && fields.includes(own);
    // a client can only make its own node the primary
    if needs_no_peer || operation == Operation::Primary {
        Route::Perform(ReplyTargets { client: true, peer: false })
    } else {
        Route::Forward
    }
}

/// Returns the route of a message from a node, including this one.
pub(super) fn of_peer(operation: Operation, fields: RoutingFields<'_>, own: &str, primary: bool) -> Route {
    let kind = Kind::of(operation, fields, own);
    if kind.is_for(fields, own, primary) { kind.route(fields, own) } else { Route::Ignore }
}

#[cfg(test)]
mod tests {
    use super::*;
    use core_xml::Limits;

    fn perform(client: bool, peer: bool) -> Route {
        Route::Perform(ReplyTargets { client, peer })
    }

    fn message(fields: &str) -> Document {
        Document::parse(&format!("<m {fields}/>"), Limits::default()).unwrap()
    }

    #[test]
    fn client_changes_are_forwarded_and_queries_are_performed() {
        use Operation::{IsPrimary, Modify, Primary, Query, Secondary, SyncToAll};
        for (operation, fields, route) in [
            (Query, "", perform(true, false)),
            (Query, "cib_host=''", perform(true, false)),
            (Query, "cib_host='N1'", perform(true, false)),
            (Query, "cib_host='n2'", Route::Forward),
            (Modify, "", Route::Forward),
            (Modify, "cib_host='n1'", Route::Forward),
            (Primary, "cib_host='n2'", perform(true, false)),
            (Secondary, "", perform(true, false)),
            (IsPrimary, "", perform(true, false)),
            (SyncToAll, "", perform(true, false)),
            (SyncToAll, "cib_host='n2'", Route::Forward),
        ] {
            assert_eq!(
                of_client(operation, RoutingFields::of(&message(fields)), "n1"),
                route,
                "{operation:?} {fields}"
            );
        }
    }

    #[test]
    fn peer_requests_are_performed_by_all_or_by_the_named_node() {
        use Operation::{ApplyPatch, Modify, Ping, Query, Replace, Shutdown, SyncToAll, SyncToOne, Upgrade};
        for (operation, fields, route) in [
            (Modify, "cib_delegated_from='n1'", perform(true, false)),
            (Modify, "cib_delegated_from='n2'", perform(false, false)),
            (Modify, "cib_delegated_from='n1' cib_host='n1'", perform(true, false)),
            (Modify, "cib_host='n2'", Route::Ignore),
            (Modify, "cib_isreplyto='n1'", Route::Ignore),
            (ApplyPatch, "cib_update='true'", Route::Legacy),
            (Replace, "cib_update='true' cib_isreplyto='n1'", perform(true, false)),
            (Replace, "cib_update='true' cib_isreplyto='n2' cib_delegated_from='n1'", perform(false, false)),
            (Query, "cib_host='n1' cib_delegated_from='n2'", perform(false, true)),
            (Query, "cib_host='n3'", Route::Ignore),
            (Query, "cib_isreplyto='n1'", Route::PassOn),
            (SyncToAll, "cib_host='n1' cib_delegated_from='n2'", perform(false, true)),
            (SyncToAll, "cib_isreplyto='n1'", Route::PassOn),
            (SyncToOne, "cib_delegated_from='n2'", perform(false, false)),
            (Ping, "", perform(false, true)),
            (Ping, "cib_isreplyto='n1'", Route::Pong),
            (Shutdown, "", perform(false, true)),
            (Shutdown, "cib_isreplyto='n1'", perform(false, false)),
            (Shutdown, "cib_isreplyto='n2'", Route::Ignore),
            (Upgrade, "", Route::Ignore),
            (Upgrade, "cib_schema_max='pacemaker-3.9' cib_delegated_from='n1'", perform(true, false)),
            (Upgrade, "cib_upgrade_rc='-211' cib_isreplyto='n1'", Route::PassOn),
            (Upgrade, "cib_upgrade_rc='-211' cib_isreplyto='n2'", Route::Ignore),
        ] {
            assert_eq!(
                of_peer(operation, RoutingFields::of(&message(fields)), "n1", false),
                route,
                "{operation:?} {fields}"
            );
        }
        assert_eq!(of_peer(Upgrade, RoutingFields::default(), "n1", true), perform(false, false));
    }
}
