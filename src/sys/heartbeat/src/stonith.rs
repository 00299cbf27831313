//! Queries cluster-glue's fence plugins.

use std::process::Command;

/// cluster-glue's program for fence plugins.
pub const STONITH: &str = "/usr/sbin/stonith";

/// Returns the names of a plugin's parameters, in order. Does not contact a device.
///
/// # Errors
/// A sentence for the operator, if the plugin or the program is missing.
pub fn plugin_parameters(plugin: &str) -> Result<Vec<String>, String> {
    let output = Command::new(STONITH).args(["-t", plugin, "-n"]).output();
    let output = output.map_err(|error| format!("cannot run {STONITH}: {error}; install cluster-glue"))?;
    // For a missing external plugin, the program succeeds without output.
    if !output.status.success() || (plugin.contains('/') && output.stdout.trim_ascii().is_empty()) {
        return Err("unknown fence plugin; stonith -L lists the installed ones".into());
    }
    Ok(String::from_utf8_lossy(&output.stdout).split_whitespace().map(String::from).collect())
}
