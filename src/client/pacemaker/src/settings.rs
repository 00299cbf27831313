//! What the environment tells daemons, tools and libraries alike: pacemaker's options, and the node of the calling agent.

use core_messages::{DAEMON_GROUP, DAEMON_USER};
use core_types::{Change, Level, Release};
use std::fs::{File, Permissions};
use std::os::unix::fs::{MetadataExt, PermissionsExt, fchown};
use sys_os::variable;

/// The mode of log files if `PCMK_logfile_mode` is not set.
pub const LOG_MODE: u32 = 0o660;

/// Returns whether the value of a variable such as `CIB_file` takes effect. Later releases ignore an empty one.
pub fn is_set(value: &impl AsRef<std::ffi::OsStr>) -> bool {
    !value.as_ref().is_empty() || !crate::nearest_release().has(Change::EmptyVariablesAreUnset)
}

/// Returns the value of the environment variable `PCMK_name`, or else of `HA_name`; `None` if neither is set.
#[must_use]
pub fn option(name: &str) -> Option<String> {
    ["PCMK_", "HA_"].iter().find_map(|prefix| std::env::var(format!("{prefix}{name}")).ok())
}

/// Returns whether the value of an option such as `PCMK_debug` applies to a program: it is true, or a list with its name.
#[must_use]
pub fn applies_to(value: &str, program: &str) -> bool {
    core_cib_model::values::is_true(value) || value.contains(program)
}

/// Returns the level with this name, or notice for an unknown one (`crm_priority2int()`).
#[must_use]
pub fn parse_level(name: &str) -> Level {
    match name {
        "emerg" => Level::Emergency,
        "alert" => Level::Alert,
        "crit" => Level::Critical,
        "error" => Level::Error,
        "warning" => Level::Warning,
        "info" => Level::Info,
        "debug" => Level::Debug,
        "trace" => Level::Trace,
        _ => Level::Notice,
    }
}

/// Tries to give a log file to the cluster's user and group, unless that group can already read and write it, and to set its
/// mode, unless that is 0.
pub fn share_log_file(file: &File, mode: u32) {
    let ids = (sys_os::user_id(DAEMON_USER), sys_os::group_id(DAEMON_GROUP));
    if let (Ok(Some(user)), Ok(Some(group))) = ids
        && file.metadata().is_ok_and(|metadata| (metadata.gid(), metadata.mode() & 0o070) != (group, 0o060))
    {
        let _ignored = fchown(file, Some(user), Some(group)); // the file belongs to another user
    }
    if mode != 0 {
        let _ignored = file.set_permissions(Permissions::from_mode(mode)); // likewise
    }
}

/// Returns the node on which the calling agent runs; `None` outside an agent.
#[must_use]
pub fn node_of_agent() -> Option<String> {
    variable("OCF_RESKEY_CRM_meta_on_node")
}

/// Returns the node whose attributes are meant: the named one, or else the calling agent's. An agent in a bundle may be
/// configured to use those of its container's host. `None` stands for the local node.
#[must_use]
pub fn attribute_owner(named: Option<String>, release: Release) -> Option<String> {
    if named.as_ref().is_some_and(|name| !["auto", "localhost"].contains(&&*name.to_ascii_lowercase())) {
        return named;
    }
    let prefix = if release.has(Change::ToolsFollowAttributeTarget) { "OCF_RESKEY_" } else { "" };
    let meta = |name| variable(&format!("{prefix}CRM_meta_{name}"));
    let uses_host = meta("container_attribute_target").is_some_and(|target| target.eq_ignore_ascii_case("host"));
    meta("physical_host").filter(|_| uses_host).or_else(node_of_agent).or(named)
}
