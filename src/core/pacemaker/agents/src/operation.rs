//! What the name and the result of an operation mean, whatever its agent is (`lib/common/operations.c`).

use crate::{ExecStatus, ocf};

/// Returns whether an operation checks once whether a resource is active.
#[must_use]
pub fn is_probe(task: &str, interval: u32) -> bool {
    interval == 0 && task == "monitor"
}

/// Returns whether a probe with this status and exit code shows that the resource cannot run on the node.
#[must_use]
pub fn is_impossible(status: i32, code: i32) -> bool {
    matches!(code, ocf::NOT_INSTALLED | ocf::INVALID_PARAMETER) || status == ExecStatus::NotInstalled as i32
}

/// Returns whether an operation with this result failed (`did_rsc_op_fail()`).
#[must_use]
pub fn has_failed(status: ExecStatus, code: i32, expected_code: i32) -> bool {
    match status {
        ExecStatus::Cancelled | ExecStatus::Pending => false,
        ExecStatus::NotSupported
        | ExecStatus::Timeout
        | ExecStatus::Error
        | ExecStatus::NotConnected
        | ExecStatus::NoFenceDevice
        | ExecStatus::NoSecrets
        | ExecStatus::Invalid => true,
        _ => code != expected_code,
    }
}

/// Returns whether a task's entry in the history has digests of the parameters, which need the agent's metadata.
#[must_use]
pub fn records_parameters(task: &str) -> bool {
    matches!(
        task,
        "start"
            | "monitor"
            | "promote"
            | "demote"
            | "reload"
            | "reload-agent"
            | "migrate_to"
            | "migrate_from"
            | "notify"
    )
}

/// Splits an operation's key into resource, task and interval in milliseconds (`parse_op_key()`).
#[must_use]
pub fn split_operation_key(key: &str) -> Option<(&str, &str, u32)> {
    const NOTIFICATIONS: [&str; 4] = ["_pre_notify", "_post_notify", "_confirmed-pre_notify", "_confirmed-post_notify"];
    let (operation, interval) = key.rsplit_once('_')?;
    let interval = interval.parse().ok()?;
    // some tasks contain the separator
    let migrating = ["_migrate_to", "_migrate_from"].iter().find_map(|task| operation.strip_suffix(task));
    let before = migrating.or_else(|| Some(operation.rsplit_once('_')?.0))?;
    let resource = NOTIFICATIONS.iter().find_map(|prefix| before.strip_suffix(prefix)).unwrap_or(before);
    Some((resource, &operation[resource.len() + 1..], interval))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn keys_of_operations_are_split_at_their_task() {
        assert_eq!(split_operation_key("my_web_monitor_10000"), Some(("my_web", "monitor", 10_000)));
        assert_eq!(split_operation_key("vm_migrate_to_0"), Some(("vm", "migrate_to", 0)));
        assert_eq!(split_operation_key("db_post_notify_start_0"), Some(("db", "post_notify_start", 0)));
        assert_eq!(split_operation_key("web_start"), None);
    }
}
