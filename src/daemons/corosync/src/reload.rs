//! Reloads corosync.conf (`corosync-cfgtool -R`) and applies settings that clients change in the map.

use crate::network::Lines;
use crate::shell::DaemonShell;
use crate::totem_config::totem_config;
use core_corosync_config::{TotemConfig, TransportChange, set_reload_error, setting_changes, transport_changes};
use core_corosync_engine::Engine;
use core_types::{CsError, Level};
use sys_corosync_config::{Machine, read_files};

/// The totem configuration in effect, and the file that a reload reads.
pub(crate) struct RunningConfig {
    pub(crate) machine: Machine,
    pub(crate) totem: TotemConfig,
}

/// Reads the files again and applies what changed. New keys are only loaded; `cfg` makes the ring switch to them.
/// Publishes the reason in the map if the files are refused, or if the transport fails to apply them.
pub(crate) fn reload(engine: &mut Engine, shell: &mut DaemonShell, running: &mut RunningConfig) -> Result<(), CsError> {
    let files = read_files(&running.machine.file).map_err(|reason| {
        let line = format!("Unable to reload config file: {reason}");
        shell.log("CFG", Level::Error, format_args!("{line}"));
        set_reload_error(engine.map(), &line);
        CsError::InvalidParam
    })?;
    let reload = core_corosync_config::reload(&files, &running.machine, engine.map(), &running.totem);
    for (subsystem, level, line) in &reload.lines {
        shell.log(subsystem, *level, format_args!("{line}"));
    }
    let new = reload.result?;
    if let Err(error) = shell.logger.configure(engine.map()) {
        shell.log("MAIN", Level::Error, format_args!("{}", reload.sources.locate(error)));
    }
    engine.reconfigure_totem(shell, &totem_config(&new, 0, 0));
    let changes = transport_changes(Some(&running.totem), &new);
    running.totem = new;
    let lines = apply_transport_changes(shell, running, &changes);
    if let Some((_, reason)) = lines.iter().find(|(level, _)| *level == Level::Error) {
        set_reload_error(engine.map(), reason);
    }
    log_lines(shell, lines);
    if changes.contains(&TransportChange::Crypto) {
        engine.crypto_loaded(shell);
    }
    Ok(())
}

/// Applies changes to the transport. Returns the lines to log, which include the errors.
fn apply_transport_changes(shell: &mut DaemonShell, running: &RunningConfig, changes: &[TransportChange]) -> Lines {
    let mut lines = Vec::new();
    if let Err(reason) = shell.io.network.apply_changes(&running.totem, changes, &mut lines) {
        lines.push((Level::Error, reason));
    }
    lines
}

/// Writes lines to the log under the subsystem `TOTEM`.
fn log_lines(shell: &mut DaemonShell, lines: Lines) {
    for (level, line) in lines {
        shell.log("TOTEM", level, format_args!("{line}"));
    }
}

/// Performs a phase of a key change: sends with the new keys or, if `forget` is set, removes the old ones.
pub(crate) fn switch_crypto(shell: &mut DaemonShell, running: &RunningConfig, forget: bool) {
    let mut lines = Vec::new();
    shell.io.network.switch_crypto(&running.totem, forget, &mut lines);
    log_lines(shell, lines);
}

/// Records whether the cluster needs a direct path between each two members, on which knet's relay depends.
pub(crate) fn set_direct_paths(shell: &mut DaemonShell, running: &RunningConfig, are_needed: bool) {
    let mut lines = Vec::new();
    shell.io.network.set_direct_paths(&running.totem, are_needed, &mut lines);
    log_lines(shell, lines);
}

/// Applies the logging and totem keys that were changed in the map since the last call. Discards the changes while a
/// reload is in progress. Errors are only logged.
pub(crate) fn apply_settings(engine: &mut Engine, shell: &mut DaemonShell, running: &mut RunningConfig) {
    let changes = std::mem::take(&mut shell.settings);
    if changes.is_empty() || engine.map().u8("config.reload_in_progress") == Some(1) {
        return;
    }
    if changes.iter().any(|change| !change.key.starts_with("totem."))
        && let Err(reason) = shell.logger.configure(engine.map())
    {
        shell.log("MAIN", Level::Error, format_args!("{reason}"));
    }
    for change in core_corosync_config::without_reloads(&changes) {
        let old = running.totem.clone();
        let Some(result) = running.totem.map_changed(engine.map(), change) else { continue };
        match result {
            Ok(()) => engine.reconfigure_totem(shell, &totem_config(&running.totem, 0, 0)),
            Err(error) => shell.log("TOTEM", Level::Error, format_args!("{error}")),
        }
        let changes = setting_changes(&old, &running.totem);
        let lines = apply_transport_changes(shell, running, &changes);
        log_lines(shell, lines);
    }
}
