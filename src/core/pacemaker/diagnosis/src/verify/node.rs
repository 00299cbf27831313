//! Tests a node's sbd, and collects what should be equal on all nodes.

use super::{Site, warning};
use crate::{
    NodeReport,
    forecast::delegates,
    readiness::{
        report::{CHECKSUM_MARK, Tested},
        subjects::{SBD_KEY, checksum, is_sbd_agent},
    },
};
use core_fencer::Coverage;
use core_types::paths;
use core_values::is_true;

/// The files with the environment of Pacemaker's daemons.
pub const PACEMAKER_SETTINGS: [&str; 2] = ["/etc/default/pacemaker", "/etc/sysconfig/pacemaker"];

/// Returns a checksum of 16 bits. That shows an accidental difference, but is too short to identify a key.
pub(super) fn fingerprint(content: &[u8]) -> String {
    format!("{CHECKSUM_MARK}{}", checksum(content, 2))
}

/// Returns the names and values in a file such as `/etc/default/pacemaker`.
pub fn variables_in(text: &str) -> impl Iterator<Item = (&str, &str)> {
    let pairs = text.lines().filter_map(|line| line.trim().split_once('='));
    let is_name =
        |name: &str| !name.is_empty() && name.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'_');
    pairs.filter(move |(name, _)| is_name(name)).map(|(name, value)| (name, value.trim_matches(['"', '\''])))
}

fn read_variable(site: Site<'_>, files: &[&str], name: &str) -> Option<String> {
    let text: String = files.iter().map(|path| site.read_text(path) + "\n").collect();
    variables_in(&text).filter(|(own, _)| *own == name).last().map(|(_, value)| value.to_owned())
}

/// Adds the facts and warnings about a node, and the result for its sbd if its fencing relies on that.
pub(super) fn test(site: Site<'_>, coverage: &Coverage, report: &mut NodeReport) {
    let Site { status, node, .. } = site;
    if !status.is_guest_or_remote(node) {
        read_corosync(site, report);
        for (name, program, option) in [("Corosync", "corosync", "-v"), ("Pacemaker", "pacemakerd", "--version")] {
            let text = site.run_tool(program, &[option]).unwrap_or_default().stdout;
            let version =
                text.split([' ', '\'', '\n']).find(|word| word.starts_with(|first: char| first.is_ascii_digit()));
            report.facts.extend(version.map(|version| (format!("{name} version"), version.to_owned())));
        }
    }
    if status.nodes.has_remote() {
        let path = read_variable(site, &PACEMAKER_SETTINGS, "PCMK_authkey_location");
        report.facts.insert(
            "Pacemaker Remote key".to_owned(),
            describe_key(site, path.as_deref().unwrap_or(paths::REMOTE_KEY)),
        );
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

/// Returns the settings of a `corosync.conf` such as `totem.token: 3000`, in a line for each section. Comments, layout, order
/// and what is local by nature make no difference.
fn corosync_sections(text: &str) -> Vec<Vec<(String, &str)>> {
    let (mut open, mut closed) = (Vec::<(String, Vec<(String, &str)>)>::new(), Vec::new());
    for line in text.trim_start_matches('\u{feff}').lines().map(str::trim).filter(|line| !line.starts_with('#')) {
        if let Some(name) = line.strip_suffix('{') {
            let outer = open.last().map_or("", |(path, _)| path);
            open.push((format!("{outer}{}.", name.trim()), Vec::new()));
        } else if line == "}" {
            closed.extend(open.pop().map(|(_, settings)| settings).filter(|settings| !settings.is_empty()));
        } else if let (Some((name, value)), Some((path, settings))) = (line.split_once(':'), open.last_mut()) {
            let key = format!("{path}{}", name.trim());
            if !key.starts_with("logging.") && !["totem.nodeid", "totem.interface.bindnetaddr"].contains(&key.as_str())
            {
                settings.push((key, value.trim()));
            }
        }
    }

    closed.iter_mut().for_each(|settings| settings.sort());
    closed.sort();
    closed
}

fn read_corosync(site: Site<'_>, report: &mut NodeReport) {
    let text = site.read_text(paths::COROSYNC_CONFIG);
    let sections = corosync_sections(&text);
    let settings = || sections.iter().flatten();
    let get = |key: &str| settings().find(|(own, _)| own == key).map(|(_, value)| *value);

    let content: String = settings().flat_map(|(key, value)| [key, ":", value, "\n"]).collect();
    let fact = if text.is_empty() { "missing".to_owned() } else { fingerprint(content.as_bytes()) };
    report.facts.insert("corosync.conf".to_owned(), fact);

    let has_crypto = get("totem.crypto_hash").map_or(get("totem.secauth") == Some("on"), |hash| hash != "none");
    if has_crypto && get("totem.key").is_none() {
        report
            .facts
            .insert("Corosync key".to_owned(), describe_key(site, get("totem.keyfile").unwrap_or(paths::COROSYNC_KEY)));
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
        Tested::assumed("sbd has no watchdog device, so a node that hangs may not reset")
    } else {
        Tested::PASSED
    }
}
