//! Tests a node's sbd, and collects what should be equal on all nodes.

use super::{Site, warning};
use crate::{
    NodeReport, Variables,
    forecast::delegates,
    readiness::{
        report::{CHECKSUM_MARK, Tested},
        subjects::{SBD_KEY, checksum, is_sbd_agent},
    },
};
use core_cib_model::values::is_true;
use core_corosync_config::{Section, is_encrypted_by_default};
use core_fencer::Coverage;
use core_types::{CorosyncRelease, paths};

/// The files with the environment of Pacemaker's daemons.
pub const PACEMAKER_SETTINGS: [&str; 2] = ["/etc/default/pacemaker", "/etc/sysconfig/pacemaker"];

/// Returns a checksum of 16 bits. That shows an accidental difference, but is too short to identify a key.
pub(super) fn fingerprint(content: &[u8]) -> String {
    format!("{CHECKSUM_MARK}{}", checksum(content, 2))
}

fn read_variable(site: Site<'_>, files: &[&str], name: &str) -> Option<String> {
    Variables::parse(files.iter().filter_map(|path| site.host.read(path))).get(name).map(str::to_owned)
}

/// Adds the facts and warnings about a node, and the result for its sbd if its fencing relies on that.
pub(super) fn test(site: Site<'_>, coverage: &Coverage, report: &mut NodeReport) {
    let Site { status, node, .. } = site;
    if !status.is_guest_or_remote(node) {
        read_corosync(site, report);
        for (name, program, option) in [("Corosync", "corosync", "-v"), ("Pacemaker", "pacemakerd", "--version")] {
            let text = site.output_of(program, &[option]);
            let version =
                text.split([' ', '\'', '\n']).find(|word| word.starts_with(|first: char| first.is_ascii_digit()));
            report.facts.extend(version.map(|version| (format!("{name} version"), version.to_owned())));
        }
    }
    if status.nodes.has_remote() {
        let path = read_variable(site, &PACEMAKER_SETTINGS, "PCMK_authkey_location");
        let key = describe_key(site, path.as_deref().unwrap_or(paths::REMOTE_KEY));
        report.facts.insert("Pacemaker Remote key".to_owned(), key);
    }

    let name = &status[node].name;
    // A device without a host list only serves the nodes with a slot, which a remote node without disks never gets.
    let has_slot = !status.is_remote(node) || site.surroundings.sbd.as_ref().is_some_and(|sbd| !sbd.devices.is_empty());
    let means = coverage.means(name, &delegates(status));
    let needs_disks = means.iter().any(|means| is_sbd_agent(&means.agent) && (has_slot || !means.is_assumed));
    if !status.is_guest(node) && (needs_disks || coverage.has_watchdog(name)) {
        let tested = test_sbd(site, needs_disks, report);
        report.results.insert(SBD_KEY.to_owned(), tested);
    }
}

fn describe_key(site: Site<'_>, path: &str) -> String {
    site.host.read(path).map_or_else(|| "missing".to_owned(), |key| fingerprint(&key))
}

/// Returns a checksum of a `corosync.conf`. Comments, layout, order and what is local by nature make no difference.
fn fingerprint_settings(mut sections: Vec<Vec<(String, String)>>) -> String {
    let is_local =
        |key: &str| key.starts_with("logging.") || ["totem.nodeid", "totem.interface.bindnetaddr"].contains(&key);
    for settings in &mut sections {
        settings.retain(|(key, _)| !is_local(key));
        settings.sort();
    }
    sections.sort();

    let content: String = sections.iter().flatten().flat_map(|(key, value)| [key, ":", value, "\n"]).collect();
    fingerprint(content.as_bytes())
}

fn read_corosync_release(site: Site<'_>) -> CorosyncRelease {
    let variable = read_variable(site, &paths::COROSYNC_SETTINGS, CorosyncRelease::VARIABLE);
    let record = site.host.read(paths::COROSYNC_RECORD).and_then(|bytes| String::from_utf8(bytes).ok());
    let is_kept_off = site.host.read(paths::COROSYNC_KEEP_UNENCRYPTED).is_some();
    CorosyncRelease::select(variable.as_deref(), record.as_deref(), is_kept_off).unwrap_or(CorosyncRelease::OLDEST)
}

fn read_corosync(site: Site<'_>, report: &mut NodeReport) {
    let content = site.host.read(paths::COROSYNC_CONFIG).unwrap_or_default();
    let sections = match Section::parse(paths::COROSYNC_CONFIG, &content) {
        Ok(file) => file.settings(),
        Err(error) => {
            let text = format!("Corosync would not start again: {error}");
            report.warnings.push(warning("corosync.conf", text, "Correct that line"));
            report.facts.insert("corosync.conf".to_owned(), "invalid".to_owned());
            return;
        }
    };
    let get = |key: &str| sections.iter().flatten().rfind(|(own, _)| own == key).map(|(_, value)| value.as_str());

    let fact = if content.is_empty() { "missing".to_owned() } else { fingerprint_settings(sections.clone()) };
    report.facts.insert("corosync.conf".to_owned(), fact);

    let is_default_on = is_encrypted_by_default(read_corosync_release(site), get);
    let has_crypto = get("totem.crypto_hash").map_or(is_default_on, |hash| hash != "none");
    if has_crypto && get("totem.key").is_none() {
        let key = describe_key(site, get("totem.keyfile").unwrap_or(paths::COROSYNC_KEY));
        report.facts.insert("Corosync key".to_owned(), key);
    }
    if get("quorum.two_node") == Some("1") && get("quorum.wait_for_all") == Some("0") {
        let text =
            "corosync.conf has two_node without wait_for_all: a fenced node that boots during a split fences its peer";
        report.warnings.push(warning("wait_for_all", text, "Remove wait_for_all, or do not start the cluster at boot"));
    }
}

fn test_sbd(site: Site<'_>, needs_disks: bool, report: &mut NodeReport) -> Tested {
    let sbd = site.surroundings.sbd.clone().unwrap_or_default();
    let setting = |name| read_variable(site, &paths::SBD_CONFIGS, name);

    let mut timeouts: Vec<String> =
        sbd.devices.iter().filter_map(|(_, times)| *times).map(|[watchdog, _]| watchdog.to_string()).collect();
    let readable = timeouts.len();
    if sbd.devices.is_empty() {
        timeouts.extend(site.surroundings.sbd_timeout().map(str::to_owned));
    }
    report.facts.extend(timeouts.first().map(|timeout| ("sbd watchdog timeout".to_owned(), timeout.clone())));
    report.facts.insert("number of sbd disks".to_owned(), sbd.devices.len().to_string());

    for (path, _) in sbd.devices.iter().filter(|(_, timeouts)| timeouts.is_none()) {
        let text = format!("the sbd disk {path} cannot be read or has no sbd header");
        report.warnings.push(warning("SBD_DEVICE", text, "Restore the node's access to the disk"));
    }
    if setting("SBD_PACEMAKER").is_some_and(|value| !is_true(&value)) {
        let text = "SBD_PACEMAKER is off, so sbd ignores the state of the cluster";
        report.warnings.push(warning("SBD_PACEMAKER", text, "Set SBD_PACEMAKER=yes"));
    }

    // Opening the watchdog would arm it.
    let watchdog = setting("SBD_WATCHDOG_DEV").unwrap_or_else(|| "/dev/watchdog".to_owned());
    if needs_disks && readable * 2 <= sbd.devices.len() {
        Tested::broken(format!("it can read {readable} of {} sbd disks, and needs a majority", sbd.devices.len()))
    } else if !site.host.has_sbd() {
        Tested::broken("sbd does not run, so the node would not reset itself")
    } else if watchdog == "/dev/null" || site.fails("test", &["-c", &watchdog]) {
        Tested::untested("sbd has no watchdog device, so a node that hangs may not reset")
    } else {
        Tested::PASSED
    }
}
