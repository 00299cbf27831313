//! Recognises the cmap keys whose changes are events. Each function returns `None` for other input.

/// The prefix of the members' keys.
pub(crate) const MEMBERS: &str = "runtime.members.";
/// The prefix of the clients' statistics.
pub(crate) const CLIENTS: &str = "stats.ipcs.";
/// The prefix of the links' statistics.
pub(crate) const LINKS: &str = "stats.knet.";

/// Returns the node id in `runtime.members.ID.status`.
#[must_use]
pub(crate) fn parse_member(key: &str) -> Option<u32> {
    key.strip_prefix(MEMBERS)?.strip_suffix(".status")?.parse().ok()
}

/// Returns the last address in a member's list, such as `r(0) ip(10.0.0.1) r(1) ip(10.0.1.1) `.
#[must_use]
pub(crate) fn last_address(list: &str) -> Option<&str> {
    Some(list.rsplit_once('(')?.1.split_once(')')?.0)
}

/// Returns a client's name for the key `stats.ipcs.SERVICE.PID.CONNECTION.procname` and its value.
#[must_use]
pub(crate) fn name_client(key: &str, process: &str) -> Option<String> {
    match key.strip_prefix(CLIENTS)?.split('.').collect::<Vec<_>>()[..] {
        [_, pid, connection, "procname"] => Some(format!("{connection}.{pid}.{process}")),
        _ => None,
    }
}

/// Returns the node id and the link number in `stats.knet.nodeID.linkNUMBER.connected`.
#[must_use]
pub(crate) fn parse_link(key: &str) -> Option<(u32, u8)> {
    let (node, link) = key.strip_prefix(LINKS)?.strip_suffix(".connected")?.split_once(".link")?;
    Some((node.strip_prefix("node")?.parse().ok()?, link.parse().ok()?))
}
