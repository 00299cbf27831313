//! Routes messages: selects the node that performs a request and the node that replies (`parse_local_options_v2()`,
//! `parse_peer_options_v2()`).
//!
//! A request that changes the CIB is sent to all nodes. Each performs it when it arrives in the group's order. The node that
//! received it from the client replies. A query is answered immediately, unless it is for another node.

use super::messages;
use crate::Operation;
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
}

/// Returns whether `name` is `own`, the name of this node. Ignores case.
fn is_local_node(name: Option<&str>, own: &str) -> bool {
    name.is_some_and(|name| name.eq_ignore_ascii_case(own))
}

/// Returns the route of a client's message.
pub(super) fn of_client(operation: Operation, fields: RoutingFields<'_>, own: &str) -> Route {
    let is_for_all = operation.modifies() && operation != Operation::Primary;
    let is_for_peer = operation != Operation::Primary && fields.host.is_some() && !is_local_node(fields.host, own);
    if is_for_all || is_for_peer {
        return Route::Forward;
    }
    Route::Perform(ReplyTargets { client: true, peer: false })
}

/// Returns the route of a message from a node, including this one.
pub(super) fn of_peer(operation: Operation, fields: RoutingFields<'_>, own: &str, primary: bool) -> Route {
    let is_reply = is_local_node(fields.reply_to, own);
    let mut delegated = fields.delegated;
    match operation {
        // a whole CIB: the node that requested it replies to its client
        Operation::Replace => delegated = fields.reply_to.or(delegated),
        Operation::Ping if is_reply => return Route::Pong,
        // only the primary tries an upgrade first
        Operation::Upgrade if fields.has_refusal => return if is_reply { Route::PassOn } else { Route::Ignore },
        Operation::Upgrade if !fields.has_schema && !primary => return Route::Ignore,
        Operation::Upgrade => {}
        Operation::Shutdown if fields.reply_to.is_some() && !is_reply => return Route::Ignore,
        Operation::Shutdown => {
            return Route::Perform(ReplyTargets { client: false, peer: fields.reply_to.is_none() });
        }
        _ if fields.is_update => return Route::Legacy,
        _ if is_reply && operation.modifies() => return Route::Ignore,
        _ if is_reply => return Route::PassOn,
        _ => {}
    }
    let client = is_local_node(delegated, own);
    let peer = match fields.host {
        Some(host) if !is_local_node(Some(host), own) => return Route::Ignore,
        Some(_) => true,
        None => operation == Operation::Ping,
    };
    Route::Perform(ReplyTargets { client, peer: peer && !operation.modifies() })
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
