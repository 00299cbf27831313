//! Finds what upstream accepts in corosync.conf, but does not read as its writer meant it. Upstream has no counterpart.
//!
//! Other programs may keep their own sections in the file. So an unknown section is reported only inside a section that is
//! completely known, or if it resembles a known one.

use crate::language::{self, Item, Sink};
use core_spelling::{WARNINGS_MAX, intended, name_invisible};

/// A section with the names that Corosync, corosync-qdevice, pcs and crmsh use in it, including those of older versions.
struct Known {
    path: &'static str,
    /// Lists of keys. The keys of a list are separated by spaces.
    keys: &'static [&'static str],
    /// Whether it may have any other section.
    is_open: bool,
}

const TOTEM: &str = "version transport cluster_name cluster_uuid config_version ip_version ip_dscp link_mode netmtu \
    block_unlisted_ips clear_node_high_bit crypto_cipher crypto_hash crypto_model secauth keyfile key token token_coefficient \
    token_warning token_retransmit token_retransmits_before_loss_const hold cancel_token_hold_on_retransmit join send_join \
    consensus rejoin_backoff merge downcheck fail_recv_const seqno_unchanged_const heartbeat_failures_allowed \
    max_network_delay window_size max_messages miss_count_const knet_compression_model knet_compression_threshold \
    knet_compression_level knet_pmtud_interval knet_mtu knet_relay";
const OLD_TOTEM: &str = "nodeid threads vsftype crypto_type crypto_compat rrp_mode rrp_token_expired_timeout \
    rrp_problem_count_timeout rrp_problem_count_threshold rrp_problem_count_mcast_threshold rrp_autorecovery_check_timeout";
const INTERFACE: &str = "linknumber ringnumber bindnetaddr mcastaddr mcastport broadcast ttl knet_link_priority \
    knet_ping_interval knet_ping_timeout knet_ping_precision knet_pong_count knet_transport";
const NODE: &str = "name nodeid quorum_votes ring0_addr ring1_addr ring2_addr ring3_addr ring4_addr ring5_addr ring6_addr \
    ring7_addr";
const QUORUM: &str = "provider votes expected_votes expected_votes_tracking two_node wait_for_all last_man_standing \
    last_man_standing_window auto_tie_breaker auto_tie_breaker_node allow_downscale leaving_timeout cancel_wait_for_all";
const NET: &str =
    "host port tls algorithm tie_breaker connect_timeout force_ip_version keep_active_partition_tie_breaker";
const LOGGER: &str = "to_stderr to_syslog to_logfile to_file logfile logfile_priority syslog_facility syslog_priority \
    syslog_level debug tags";
const SYSTEM: &str = "qb_ipc_type sched_rr priority move_to_root_cgroup allow_knet_handle_fallback state_dir";
const RESOURCE: &str = "max recovery poll_period";

/// The section whose keys `exec_NAME` are the user's commands.
const HEURISTICS: &str = "quorum.device.heuristics";

const fn closed(path: &'static str, keys: &'static [&'static str]) -> Known {
    Known { path, keys, is_open: false }
}

const fn open(path: &'static str, keys: &'static [&'static str]) -> Known {
    Known { path, keys, is_open: true }
}

const SECTIONS: [Known; 21] = [
    open("", &["compatibility"]),
    closed("totem", &[TOTEM, OLD_TOTEM]),
    closed("totem.interface", &[INTERFACE]),
    closed("totem.interface.member", &["memberaddr"]),
    closed("nodelist", &[]),
    closed("nodelist.node", &[NODE]),
    closed("quorum", &[QUORUM]),
    open("quorum.device", &["model timeout sync_timeout votes master_wins"]),
    closed("quorum.device.net", &[NET]),
    closed(HEURISTICS, &["mode timeout sync_timeout interval"]),
    closed("logging", &[LOGGER, "timestamp fileline function_name blackbox"]),
    closed("logging.logger_subsys", &[LOGGER, "subsys"]),
    closed("logging.logging_daemon", &[LOGGER, "name subsys"]),
    closed("system", &[SYSTEM]),
    closed("resources", &["watchdog_device watchdog_timeout"]),
    open("resources.process", &[]),
    open("resources.system", &[]),
    closed("resources.system.memory_used", &[RESOURCE]),
    closed("resources.system.load_15min", &[RESOURCE]),
    closed("uidgid", &["uid gid"]),
    closed("nozzle", &["name ipaddr ipprefix macaddr"]),
];

/// The switches for which any other word means the default, with their words for on and off.
const SWITCHES: [(&str, [&str; 2]); 5] = [
    ("totem.secauth", ["on", "off"]),
    ("totem.block_unlisted_ips", ["yes", "no"]),
    ("totem.cancel_token_hold_on_retransmit", ["yes", "no"]),
    ("totem.clear_node_high_bit", ["yes", "no"]),
    ("totem.interface.broadcast", ["yes", "no"]),
];

/// Splits a full name into its section and its last part.
fn split_path(path: &str) -> (&str, &str) {
    path.rsplit_once('.').unwrap_or(("", path))
}

impl Known {
    fn at(path: &str) -> Option<&'static Known> {
        SECTIONS.iter().find(|section| section.path == path)
    }

    fn key_names(&self) -> Vec<&'static str> {
        self.keys.iter().flat_map(|list| list.split(' ')).collect()
    }

    fn section_names(&self) -> Vec<&'static str> {
        let inner = SECTIONS.iter().map(|section| split_path(section.path));
        inner.filter(|(outer, name)| *outer == self.path && !name.is_empty()).map(|(_, name)| name).collect()
    }
}

/// Returns advice for a name that its section does not have: the right spelling, or else the right section.
fn advise(name: &str, section: &Known, names_in: fn(&Known) -> Vec<&'static str>) -> Option<String> {
    if let Some(character) = name_invisible(name) {
        return Some(format!("Its name contains {character}"));
    }
    if let Some(intended) = intended(name, &names_in(section)) {
        return Some(format!("Did you mean {intended}?"));
    }

    let home = SECTIONS.iter().find(|other| names_in(other).contains(&name))?;
    Some(match home.path {
        "" => "It belongs outside all sections".to_owned(),
        path => format!("It belongs in the section {path}"),
    })
}

/// The warnings about one file.
struct Slips<'a> {
    file: &'a str,
    warnings: Vec<String>,
}

impl Slips<'_> {
    fn warn(&mut self, line: usize, problem: &str, advice: Option<&str>) {
        if self.warnings.len() < WARNINGS_MAX {
            let advice = advice.map_or_default(|advice| format!(". {advice}"));
            self.warnings.push(format!("{problem} ({}:{line}){advice}", self.file));
        }
    }

    /// Checks the value of a known key. The warning lacks the value, which may be a secret.
    fn check_value(&mut self, item: &Item<'_>, is_exact: bool) {
        let (path, line) = (item.path, item.line);
        let value = String::from_utf8_lossy(item.value);
        let invisible = name_invisible(&value).filter(|_| is_exact);
        let words = SWITCHES.iter().find(|(key, words)| *key == path && !words.contains(&&*value));
        let is_free_text = path == "totem.key" || path.starts_with(HEURISTICS);

        if let Some(character) = invisible {
            self.warn(line, &format!("The value of {path} contains {character}"), Some("Remove it"));
        } else if let Some((_, [on, off])) = words {
            self.warn(line, &format!("Ignoring the value of {path}"), Some(&format!("Write {on} or {off}")));
        } else if !is_free_text && (value.contains(" #") || value.contains("\t#")) {
            self.warn(line, &format!("The value of {path} includes a comment"), Some("Give that its own line"));
        } else if !is_free_text && value.starts_with(['"', '\'']) {
            self.warn(line, &format!("The value of {path} includes its quotes"), Some("Remove them"));
        }
    }
}

impl Sink for Slips<'_> {
    type State = ();

    fn open(&mut self, path: &str, line: usize, (): ()) -> Result<(), String> {
        let (outer, name) = split_path(path);
        let (None, Some(outer)) = (Known::at(path), Known::at(outer)) else { return Ok(()) };

        // The sections of resources have the names of programs.
        let advice = advise(name, outer, Known::section_names).filter(|_| outer.path != "resources.process");
        if advice.is_some() || !outer.is_open {
            self.warn(line, &format!("Ignoring the unknown section {path}"), advice.as_deref());
        }
        Ok(())
    }

    fn item(&mut self, item: &Item<'_>, (): ()) -> Result<(), String> {
        // The keys of an unknown section need no warnings of their own.
        let (section, name) = split_path(item.path);
        let Some(section) = Known::at(section) else { return Ok(()) };

        if section.key_names().contains(&name) || (section.path == HEURISTICS && name.starts_with("exec_")) {
            self.check_value(item, !crate::items::is_trimmed(item));
        } else {
            let advice = advise(name, section, Known::key_names);
            self.warn(item.line, &format!("Ignoring the unknown key {}", item.path), advice.as_deref());
        }
        Ok(())
    }

    fn close(&mut self, (): ()) -> Result<(), String> {
        Ok(())
    }
}

/// Returns the warnings about a file whose syntax is valid. `file` is its name for them.
pub(crate) fn find(file: &str, contents: &[u8]) -> Vec<String> {
    let mut slips = Slips { file, warnings: Vec::new() };

    // With CR line ends, a comment hides the lines after it.
    for (index, line) in contents.split(|&byte| byte == b'\n').enumerate() {
        if line.trim_ascii_start().starts_with(b"#") && language::has_cr_line_end(line) {
            slips.warn(index + 1, "Ignoring the text after a CR line end", Some("Save the file with LF line ends"));
        }
    }

    let _ignored = language::read(file, contents, &mut slips); // the caller has parsed the file already
    slips.warnings
}
