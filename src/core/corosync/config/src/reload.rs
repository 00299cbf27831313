//! Reloads corosync.conf. Applies changes that are possible at run time, and refuses and logs the others.
//!
//! Counterpart: `message_handler_req_exec_cfg_reload_config` in `cfg.c`.

use crate::error::Error;
use crate::map::{Change, Map, Value};
use crate::parse::{Files, parse};
use crate::sources::Sources;
use crate::system_info::SystemInfo;
use crate::totem::{Member, TotemConfig, TransportKind};
use core_types::{CsError, Level};

/// Keys that keep their value until a restart (`remove_ro_entries`).
const FIXED: [&str; 21] = [
    "totem.version",
    "totem.threads",
    "totem.ip_version",
    crate::dscp::KEY,
    "totem.rrp_mode",
    "totem.netmtu",
    "totem.interface.ringnumber",
    "totem.interface.bindnetaddr",
    "totem.interface.mcastaddr",
    "totem.interface.broadcast",
    "totem.interface.mcastport",
    "totem.interface.ttl",
    "totem.transport",
    "totem.cluster_name",
    "quorum.provider",
    "system.move_to_root_cgroup",
    "system.allow_knet_handle_fallback",
    "system.sched_rr",
    "system.priority",
    "system.qb_ipc_type",
    "system.state_dir",
];

/// The result of a reload.
#[derive(Debug)]
pub struct Reload {
    /// Totem's new configuration, which the transport and the ring must apply. The error is for the client.
    pub result: Result<TotemConfig, CsError>,
    /// The lines to log, in order: subsystem, level and text.
    pub lines: Vec<(&'static str, Level, String)>,
    /// The places of the keys in the new files.
    pub sources: Sources,
}

/// The key that is 1 while a reload changes the map.
const IN_PROGRESS: &str = "config.reload_in_progress";

/// The key with the reason why the last reload failed. `corosync-cfgtool -R` prints it since 3.1.9.
pub const RELOAD_ERROR: &str = "config.reload_error_message";

/// Publishes why a reload, or a part of it, failed. The next [`reload`] removes the text.
pub fn set_reload_error(map: &mut Map, reason: &str) {
    let _ignored = map.set(RELOAD_ERROR, reason); // the log has the reason, too
}

/// Publishes the first error among a reload's log lines, if there is one.
fn publish_first_error(map: &mut Map, lines: &[(&'static str, Level, String)]) {
    if let Some((.., reason)) = lines.iter().find(|(_, level, _)| *level == Level::Error) {
        set_reload_error(map, reason);
    }
}

/// Returns the changes that clients made, without those of reloads, which are applied already.
pub fn without_reloads(changes: &[Change]) -> impl Iterator<Item = &Change> {
    let mut reloading = false;
    changes.iter().filter(move |change| {
        if change.key == IN_PROGRESS {
            reloading = change.new == Some(Value::U8(1));
        }
        !reloading
    })
}

/// Reloads the files into the live map. `running` is totem's current configuration.
pub fn reload(files: &Files, system: &dyn SystemInfo, map: &mut Map, running: &TotemConfig) -> Reload {
    let mut lines = Vec::new();
    let _ignored = map.delete(RELOAD_ERROR); // it exists only after a failure
    let _ignored = map.set("config.totemconfig_reload_in_progress", 1u8); // the name is valid
    let mut new = Map::new();
    let sources = match parse(files, system, &mut new) {
        Ok(sources) => sources,
        Err(error) => {
            // As in the reference, config.totemconfig_reload_in_progress stays set.
            lines.push(("CFG", Level::Error, format!("Unable to reload config file: {error}")));
            publish_first_error(map, &lines);
            return Reload { result: Err(CsError::InvalidParam), lines, sources: Sources::default() };
        }
    };
    lines.extend(sources.slips.iter().map(|slip| ("MAIN", Level::Warning, slip.clone())));
    let _ignored = map.set(IN_PROGRESS, 1u8); // the name is valid
    for prefix in ["logging.", "totem.", "nodelist.", "quorum.", "uidgid.config.", "nozzle."] {
        delete_missing(map, &new, prefix);
    }
    drop_changed_fixed_keys(map, &mut new, &mut lines);
    let result = validate_and_apply(system, map, &mut new, running, &sources, &mut lines);
    publish_first_error(map, &lines);
    let status = result.as_ref().err().map_or(CS_OK, |&error| error as i32);
    let _ignored = map.set("config.reload_status", status); // the name is valid
    let _ignored = map.set("config.totemconfig_reload_in_progress", 0u8); // the name is valid
    let _ignored = map.set(IN_PROGRESS, 0u8); // the name is valid
    Reload { result, lines, sources }
}

/// The value of `CS_OK` in `config.reload_status`.
const CS_OK: i32 = 1;

/// Deletes the keys with a prefix from the live `map` that the `new` configuration lacks.
fn delete_missing(map: &mut Map, new: &Map, prefix: &str) {
    let gone: Vec<String> =
        map.iter(prefix).map(|(key, _)| key).filter(|key| new.get(key).is_none()).map(str::to_owned).collect();
    for key in gone {
        let _ignored = map.delete(&key); // the key exists
    }
}

/// Removes each key of [`FIXED`] from `new` whose value differs from the live one, and adds a log line for it.
fn drop_changed_fixed_keys(map: &Map, new: &mut Map, lines: &mut Vec<(&'static str, Level, String)>) {
    for key in FIXED {
        if map.get(key) != new.get(key) && new.delete(key).is_ok() {
            let line = format!("Modified entry '{key}' in corosync.conf cannot be changed at run-time");
            lines.push(("CFG", Level::Notice, line));
        }
    }
}

/// Derives totem's configuration from `new` and checks it. If it is valid, copies all keys of `new` to the live `map`.
/// Otherwise adds a log line and returns `CS_ERR_INVALID_PARAM`.
fn validate_and_apply(
    system: &dyn SystemInfo,
    map: &mut Map,
    new: &mut Map,
    running: &TotemConfig,
    sources: &Sources,
    lines: &mut Vec<(&'static str, Level, String)>,
) -> Result<TotemConfig, CsError> {
    let mut config = running.clone();
    for (number, link) in config.links.iter_mut().enumerate() {
        let fixed = number == 0 && config.transport != TransportKind::Knet;
        if !fixed {
            *link = Default::default();
        }
    }
    let refuse = |lines: &mut Vec<_>, what: &str, error: Error| {
        lines.push(("CFG", Level::Error, format!("{what}: {}", sources.locate(error))));
        CsError::InvalidParam
    };
    config.add_unused_addresses(new).map_err(|error| refuse(lines, "Configuration is not valid", error))?;
    // Like the reference, ignore the warnings of a reload.
    config.reread_links(new, system, &mut Vec::new());
    let members = config.read_members(new, system).and_then(|()| check_unchanged(&config, running, lines));
    members.map_err(|error| refuse(lines, "Cannot configure new interface definitions", error))?;
    lines.push(("TOTEM", Level::Debug, "Configuration reloaded. Dumping actual totem config.".into()));
    lines.extend(config.describe().into_iter().map(|line| ("TOTEM", Level::Debug, line)));
    config.read_timers(new);
    config.crypto = crate::totem::Crypto::read(new, system)
        .map_err(|error| refuse(lines, "Crypto configuration is not valid", error))?;
    config.validate_timers(new).map_err(|error| refuse(lines, "Configuration is not valid", error))?;
    config.derive_ping_timers(map);
    // Other nodes apply the rest of the file, so this is no reason to refuse it.
    if let Err(error) = config.validate_pings() {
        lines.push(("TOTEM", Level::Error, sources.locate(error).to_string()));
        config.keep_pings_of(running);
        config.derive_ping_timers(map);
    }
    lines.extend(config.advice(new).into_iter().map(|line| ("MAIN", Level::Warning, line)));
    for (key, value) in new.iter("") {
        let _ignored = map.set(key, value.clone()); // the name is valid
    }
    Ok(config)
}

/// Returns an error if a remaining link has another transport or other addresses (`check_things_have_not_changed`).
/// Adds a log line for each difference.
fn check_unchanged(
    config: &TotemConfig,
    running: &TotemConfig,
    lines: &mut Vec<(&'static str, Level, String)>,
) -> Result<(), Error> {
    let before = lines.len();
    for (number, (new, old)) in config.links.iter().zip(&running.links).enumerate() {
        if !(new.configured && old.configured) {
            continue;
        }
        if new.protocol != old.protocol {
            let line =
                format!("New config has different knet transport for link {number}. Internal value was NOT changed.");
            lines.push(("TOTEM", Level::Error, line));
        }
        for (from, to) in changed_addresses(&old.members, &new.members) {
            let line = format!(
                "new config has different address for link {number} (addr changed from {from} to {to}). \
                 Internal value was NOT changed."
            );
            lines.push(("TOTEM", Level::Error, line));
        }
    }
    if lines.len() == before {
        return Ok(());
    }
    Err(Error::new(
        "To reconfigure an interface it must be deleted and recreated. A working interface needs to be available to \
         corosync at all times",
    ))
}

/// Returns `(old address, new address)` for each node that is in both lists with different addresses.
fn changed_addresses<'a>(
    old: &'a [Member],
    new: &'a [Member],
) -> impl Iterator<Item = (std::net::IpAddr, std::net::IpAddr)> + 'a {
    new.iter().flat_map(move |new| {
        let same = old.iter().filter(move |old| old.nodeid == new.nodeid && old.address != new.address);
        same.map(move |old| (old.address, new.address))
    })
}
