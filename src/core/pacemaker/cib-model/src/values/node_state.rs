//! The attributes `in_ccm` and `crmd` of a `node_state`.
//!
//! A DC up to 2.1.6 writes words. Since 2.1.7 it writes the time at which the node joined, or 0 if it has left.

use crate::values::parse_boolean;

/// Parses `in_ccm`: whether the node is a member of the cluster. Other text than a boolean or a time means no.
#[must_use]
pub fn is_member(in_ccm: &str) -> bool {
    parse_boolean(in_ccm).unwrap_or_else(|| is_join_time(in_ccm))
}

/// Parses `crmd`: whether the node's controller runs. Other text than `online` or a time means no.
#[must_use]
pub fn is_controller_online(crmd: &str) -> bool {
    crmd.eq_ignore_ascii_case("online") || is_join_time(crmd)
}

/// Returns whether a text is a number of seconds since 1970 above 0.
fn is_join_time(text: &str) -> bool {
    text.parse().is_ok_and(|seconds: i64| seconds > 0)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn words_and_times_are_read() {
        for (text, member, online) in [
            ("true", true, false),
            ("Online", false, true),
            ("1700000000", true, true),
            ("1", true, true),
            ("false", false, false),
            ("offline", false, false),
            ("0", false, false),
            ("-5", false, false),
            ("", false, false),
        ] {
            assert_eq!((is_member(text), is_controller_online(text)), (member, online), "{text:?}");
        }
    }
}
