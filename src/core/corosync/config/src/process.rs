//! Reads the options of the daemon process (`main.c`).

use crate::error::Error;
use crate::map::Map;

/// Marks the keys and prefixes that clients may only read (`set_icmap_ro_keys_flag`).
pub fn set_read_only_keys(map: &mut Map) {
    const PREFIXES: [&str; 8] = [
        "internal_configuration.",
        "runtime.services.",
        "runtime.config.",
        "runtime.totem.",
        "runtime.faults.",
        "uidgid.config.",
        "system.",
        "nodelist.",
    ];
    const KEYS: [&str; 18] = [
        "totem.crypto_cipher",
        "totem.crypto_hash",
        "totem.crypto_model",
        "totem.keyfile",
        "totem.key",
        "totem.secauth",
        "totem.ip_version",
        crate::dscp::KEY,
        "totem.rrp_mode",
        "totem.transport",
        "totem.cluster_name",
        "totem.netmtu",
        "totem.threads",
        "totem.version",
        "totem.nodeid",
        "totem.clear_node_high_bit",
        "config.reload_in_progress",
        "config.totemconfig_reload_in_progress",
    ];
    PREFIXES.iter().for_each(|prefix| map.set_read_only(prefix, true, true));
    KEYS.iter().for_each(|key| map.set_read_only(key, false, true));
}

/// Whether to move the process to the root cgroup, where real-time scheduling is always allowed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CgroupMove {
    /// Never.
    No,
    /// Before requesting real-time scheduling.
    Yes,
    /// If real-time scheduling was refused.
    Auto,
}

/// The priority of the process group for `setpriority(2)`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Priority {
    /// The highest possible priority (`max`).
    Max,
    /// The lowest possible priority (`min`).
    Min,
    /// A nice value. 0 does not change the priority.
    Nice(i32),
}

/// The process's options in `system.*`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ProcessOptions {
    /// `system.move_to_root_cgroup`.
    pub move_to_root_cgroup: CgroupMove,
    /// `system.sched_rr`: round robin at the highest real-time priority. If this fails, the priority is
    /// [`Priority::Max`]. If it works, `priority` is not used.
    pub sched_rr: bool,
    /// `system.priority`.
    pub priority: Priority,
    /// `system.state_dir`, if set.
    pub state_dir: Option<String>,
    /// Whether `system.qb_ipc_type` is `socket`.
    pub socket_ipc: bool,
    /// `system.allow_knet_handle_fallback`.
    pub allow_knet_handle_fallback: bool,
}

impl ProcessOptions {
    /// Reads the options. After an error, the daemon exits with the code for an invalid configuration.
    pub fn read(map: &Map) -> Result<ProcessOptions, Error> {
        Ok(ProcessOptions {
            move_to_root_cgroup: match map.text("system.move_to_root_cgroup") {
                Some("yes") => CgroupMove::Yes,
                Some("no") => CgroupMove::No,
                _ => CgroupMove::Auto,
            },
            sched_rr: map.text("system.sched_rr").is_none_or(|text| text == "yes"),
            priority: map.text("system.priority").map_or(Ok(Priority::Nice(0)), parse_priority)?,
            state_dir: map.text("system.state_dir").map(str::to_owned),
            socket_ipc: map.text("system.qb_ipc_type") == Some("socket"),
            allow_knet_handle_fallback: map.text("system.allow_knet_handle_fallback") == Some("yes"),
        })
    }
}

/// Parses `system.priority`: `max`, `min` or a nice value. Does not check the range of nice values.
fn parse_priority(text: &str) -> Result<Priority, Error> {
    match text {
        "max" => Ok(Priority::Max),
        "min" => Ok(Priority::Min),
        // strtol reads an empty text as 0.
        "" => Ok(Priority::Nice(0)),
        _ => crate::number::signed(text.as_bytes())
            .and_then(|number| i32::try_from(number).ok())
            .map(Priority::Nice)
            .ok_or_else(|| Error::at_key("system.priority", format!("Priority value {text} is invalid"))),
    }
}
