//! The user of a request.

/// The user that pacemaker's daemons run as, besides root.
pub const DAEMON_USER: &str = "hacluster";
/// The group of this user.
pub const DAEMON_GROUP: &str = "haclient";

/// Returns whether a user is root or the cluster's. No access rules apply to them.
#[must_use]
pub fn is_privileged(user: &str) -> bool {
    matches!(user, "root" | DAEMON_USER)
}

/// Returns the user whose access rules apply to a request (`pcmk__update_acl_user()`). Only root and the cluster's user may act
/// for another user, and only if the daemon itself runs as one of them. `own` is the daemon's user, `peer` the client's.
#[must_use]
pub fn acting_user<'a>(own: &'a str, peer: &'a str, requested: Option<&'a str>) -> &'a str {
    match requested {
        _ if !is_privileged(own) => own,
        Some(requested) if is_privileged(peer) => requested,
        _ => peer,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_privileged_users_act_for_others() {
        assert_eq!(acting_user("hacluster", "root", Some("joe")), "joe");
        assert_eq!(acting_user("hacluster", "joe", Some("root")), "joe");
        assert_eq!(acting_user("hacluster", "root", None), "root");
        assert_eq!(acting_user("joe", "root", Some("root")), "joe");
    }
}
