//! Identifies the senders of requests.

use super::messages::{ACL_USER, USER};
use core_messages::acting_user;
use core_xml::Document;

/// Returns whether a name is that of a cluster daemon. Any client can use one, so it grants no rights alone.
pub(super) fn is_daemon(name: &str) -> bool {
    const DAEMONS: [&str; 14] = [
        "crmd",
        "stonithd",
        "stonith-ng",
        "attrd",
        "cib",
        "pacemakerd",
        "dc",
        "tengine",
        "lrmd",
        "pacemaker-attrd",
        "pacemaker-based",
        "pacemaker-controld",
        "pacemaker-execd",
        "pacemaker-fenced",
    ];
    DAEMONS.contains(&name)
}

/// Sets the user whose access rules apply to a request, as [`acting_user`] selects it. `own` is the daemon's user and
/// `peer` the client's.
pub(super) fn set_user(request: &mut Document, own: &str, peer: &str) {
    let root = request.root();
    let requested = request.attribute(root, ACL_USER).or(request.attribute(root, USER));
    let user = acting_user(own, peer, requested).to_owned();
    request.set_attribute(root, ACL_USER, &user);
    request.set_attribute(root, USER, &user);
}
