//! Defines the keys of corosync.conf: their types, checks and names in the map (`main_config_parser_cb`).

use crate::interface::Interface;
use crate::language::{Item, Sink, strip_latin1_spaces, strip_spaces};
use crate::logging::Logger;
use crate::map::{Map, Type, Value};
use crate::sources::Sources;
use crate::store::{parse_integer, store};
use crate::system_info::SystemInfo;
use crate::totem::{CIPHERS, HASHES};
use crate::{dscp, uidgid};
use core_types::CorosyncChange;

#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub(crate) enum Section {
    #[default]
    Normal,
    Totem,
    Interface,
    Member,
    LoggerSubsys,
    LoggingDaemon,
    Uidgid,
    Quorum,
    Device,
    Nodelist,
    Node,
    System,
    Resources,
    Resource,
}

impl Section {
    /// Returns whether a file may have several such sections, each with its own keys in the map.
    fn is_list_entry(self) -> bool {
        matches!(self, Section::Node | Section::Interface | Section::LoggerSubsys | Section::LoggingDaemon)
    }
}

/// Stores the main file's settings in a map.
pub(crate) struct MainFileSink<'a> {
    file: &'a str,
    map: &'a mut Map,
    system: &'a dyn SystemInfo,
    sources: &'a mut Sources,
    interface: Interface,
    interface_lines: Vec<(String, usize)>,
    logger: Logger,
    node: u32,
    /// The number of open sections inside a node, an interface or a logger that belong to it.
    nested: usize,
}

impl<'a> MainFileSink<'a> {
    pub(crate) fn new(file: &'a str, map: &'a mut Map, system: &'a dyn SystemInfo, sources: &'a mut Sources) -> Self {
        let (interface, logger) = Default::default();
        MainFileSink { file, map, system, sources, interface, interface_lines: Vec::new(), logger, node: 0, nested: 0 }
    }
}

/// Returns the type of a key: text unless the reference reads a number.
fn key_type(section: Section, item: &Item<'_>) -> Type {
    let key = item.key;
    let under = |prefix: &str| item.path.strip_prefix(prefix).unwrap_or_default();
    match section {
        Section::Quorum => match under("quorum.") {
            "expected_votes" | "votes" | "last_man_standing_window" | "leaving_timeout" => Type::U32,
            "two_node"
            | "expected_votes_tracking"
            | "allow_downscale"
            | "wait_for_all"
            | "auto_tie_breaker"
            | "last_man_standing" => Type::U8,
            _ => Type::String,
        },
        Section::Device => match under("quorum.device.") {
            "timeout" | "sync_timeout" | "votes" => Type::U32,
            "master_wins" => Type::U8,
            _ => Type::String,
        },
        Section::Totem => totem_key_type(under("totem.")),
        Section::Node if key == "nodeid" || key == "quorum_votes" => Type::U32,
        Section::Resources if key == "watchdog_timeout" => Type::U32,
        Section::Resource if key == "poll_period" => Type::U64,
        _ => Type::String,
    }
}

/// Returns the type of the key `totem.NAME`. Unknown keys are strings.
fn totem_key_type(name: &str) -> Type {
    match name {
        "version"
        | "nodeid"
        | "threads"
        | "token"
        | "token_coefficient"
        | "token_retransmit"
        | "token_warning"
        | "hold"
        | "token_retransmits_before_loss_const"
        | "join"
        | "send_join"
        | "consensus"
        | "merge"
        | "downcheck"
        | "fail_recv_const"
        | "seqno_unchanged_const"
        | "rrp_token_expired_timeout"
        | "rrp_problem_count_timeout"
        | "rrp_problem_count_threshold"
        | "rrp_problem_count_mcast_threshold"
        | "rrp_autorecovery_check_timeout"
        | "heartbeat_failures_allowed"
        | "max_network_delay"
        | "window_size"
        | "max_messages"
        | "miss_count_const"
        | "knet_pmtud_interval"
        | "knet_mtu"
        | "rejoin_backoff"
        | "knet_compression_threshold"
        | "netmtu" => Type::U32,
        "knet_compression_level" => Type::I32,
        "config_version" => Type::U64,
        _ => Type::String,
    }
}

/// Checks a value, if its key permits only some. The error is the message for the user.
fn check_value(section: Section, item: &Item<'_>, system: &dyn SystemInfo) -> Result<(), String> {
    let known = match section {
        Section::Totem => allowed_totem_values(item.path),
        Section::System => allowed_system_values(item.path),
        _ => None,
    };
    if let Some((values, reason)) = known {
        return if values.iter().any(|value| value.as_bytes() == item.value) { Ok(()) } else { Err(reason.into()) };
    }
    match (section, item.path) {
        (Section::Totem, "totem.crypto_model") => check_knet_model(item.value, &system.crypto_models(), "crypto"),
        (Section::Totem, "totem.knet_compression_model") => {
            check_knet_model(item.value, &system.compression_models(), "compression")
        }
        _ => Ok(()),
    }
}

/// Returns whether only some values of a key are valid. The reference refuses such values with non-breaking spaces;
/// in others, such as names, it keeps them.
fn is_checked(section: Section, item: &Item<'_>) -> bool {
    let is_address = section == Section::Node && item.key.ends_with("_addr");
    let has_known_values = match section {
        Section::Totem => {
            let others =
                ["totem.crypto_model", "totem.knet_compression_model", "totem.transport", "totem.link_mode", dscp::KEY];
            allowed_totem_values(item.path).is_some() || others.contains(&item.path)
        }
        Section::System => allowed_system_values(item.path).is_some(),
        _ => false,
    };
    is_address || has_known_values || key_type(section, item) != Type::String
}

/// Returns whether non-breaking spaces around the value of a known key are removed.
pub(crate) fn is_trimmed(item: &Item<'_>) -> bool {
    let (path, _) = item.path.rsplit_once('.').unwrap_or_default();
    match section_at(path) {
        Some(Section::Interface) => Interface::is_number(item.key),
        section => section.is_some_and(|section| is_checked(section, item)),
    }
}

/// Returns the kind of a section by its full name, or `None` if it has the kind of the section around it.
fn section_at(path: &str) -> Option<Section> {
    Some(match path {
        "totem" => Section::Totem,
        "totem.interface" => Section::Interface,
        "totem.interface.member" => Section::Member,
        "system" => Section::System,
        "logging.logger_subsys" => Section::LoggerSubsys,
        "logging.logging_daemon" => Section::LoggingDaemon,
        "uidgid" => Section::Uidgid,
        "quorum" => Section::Quorum,
        "quorum.device" => Section::Device,
        "nodelist" => Section::Nodelist,
        "nodelist.node" => Section::Node,
        "resources" => Section::Resources,
        "resources.system" | "resources.system.memory_used" | "resources.process" | "resources.process.memory_used" => {
            Section::Resource
        }
        _ => return None,
    })
}

/// Allowed values, and the error message for others.
type AllowedValues = (&'static [&'static str], &'static str);

/// Returns the fixed list of values for a key of `totem` by its full name, or `None` if it has no such list.
fn allowed_totem_values(path: &str) -> Option<AllowedValues> {
    Some(match path {
        "totem.ip_version" => (&["ipv4", "ipv6", "ipv6-4", "ipv4-6"], "Invalid ip_version type"),
        "totem.knet_relay" => (&["yes", "no", "auto"], "Invalid totem.knet_relay. Should be yes, no or auto"),
        "totem.crypto_cipher" => (&CIPHERS, "Invalid cipher type. Should be none, aes256, aes192 or aes128"),
        "totem.crypto_hash" => (&HASHES, "Invalid hash type. Should be none, md5, sha1, sha256, sha384 or sha512"),
        _ => return None,
    })
}

/// Returns the fixed list of values for a key of `system` by its full name, or `None` if it has no such list.
fn allowed_system_values(path: &str) -> Option<AllowedValues> {
    Some(match path {
        "system.qb_ipc_type" => (&["native", "shm", "socket"], "Invalid system.qb_ipc_type"),
        "system.sched_rr" => (&["yes", "no"], "Invalid system.sched_rr value"),
        "system.move_to_root_cgroup" => (&["yes", "no", "auto"], "Invalid system.move_to_root_cgroup"),
        "system.allow_knet_handle_fallback" => (&["yes", "no"], "Invalid system.allow_knet_handle_fallback"),
        _ => return None,
    })
}

/// Checks that knet has this model. The error lists knet's models.
fn check_knet_model(name: &[u8], models: &[String], what: &str) -> Result<(), String> {
    if models.iter().any(|model| model.as_bytes() == name) {
        return Ok(());
    }
    let list = match models {
        [] => String::new(),
        [only] => only.clone(),
        [first @ .., last] => format!("{} or {last}", first.join(", ")),
    };
    Err(format!("Invalid {what} model. Should be {list}"))
}

impl MainFileSink<'_> {
    /// Converts a value to its key's type, checks it, stores it in the map and records its line. The key of a node gets
    /// the node's position in the nodelist.
    fn store_item(&mut self, item: &Item<'_>, section: Section) -> Result<(), String> {
        let item = &Item {
            value: if is_checked(section, item) { strip_spaces(item.value, b"") } else { item.value },
            ..*item
        };
        let key = match section {
            Section::Node => format!("nodelist.node.{}.{}", self.node, item.key),
            _ => item.path.to_owned(),
        };
        let text = || Value::String(item.value.to_vec());
        let value = match key_type(section, item) {
            _ if key == dscp::KEY => dscp::parse(item.value).map_or_else(text, Value::U8),
            Type::String => text(),
            _ if key.contains(".rrp_") && self.system.release().has(CorosyncChange::RrpOptionsAreText) => text(),
            kind => parse_integer(&key, item.value, kind)?,
        };
        check_value(section, item, self.system)?;
        store(self.map, &key, value)?;
        self.sources.record_place(&key, self.file, item.line);
        Ok(())
    }
}

impl Sink for MainFileSink<'_> {
    type State = Section;

    fn open(&mut self, path: &str, line: usize, inherited: Section) -> Result<Section, String> {
        let name = if path == "nodelist.node" { format!("{path}.{}", self.node) } else { path.to_owned() };
        self.sources.record_place(&name, self.file, line);

        let section = section_at(path);
        match section {
            Some(Section::Interface) => {
                self.interface = Interface::default();
                self.interface_lines.clear();
            }
            Some(Section::LoggerSubsys | Section::LoggingDaemon) => self.logger = Logger::default(),
            Some(Section::Nodelist) => self.node = 0,
            None if inherited.is_list_entry() && self.system.release().has(CorosyncChange::NestedSectionsAreKept) => {
                self.nested += 1;
            }
            _ => {}
        }
        Ok(section.unwrap_or(inherited))
    }

    fn item(&mut self, item: &Item<'_>, section: Section) -> Result<(), String> {
        let mut item = Item { ..*item };
        if self.nested > 0 {
            // All list entries are on the second level.
            item.key = item.path.splitn(3, '.').last().unwrap_or(item.key);
        }
        if self.system.release().has(CorosyncChange::Latin1SpacesAreBlank) {
            item.value = strip_latin1_spaces(item.value);
        }

        let item = &item;
        match section {
            Section::Interface => {
                if self.interface.accept(item)? {
                    self.interface_lines.push((item.key.to_owned(), item.line));
                    return Ok(());
                }
                self.store_item(item, section)
            }
            Section::Member => self.interface.accept_member(item),
            Section::LoggerSubsys | Section::LoggingDaemon => {
                self.logger.accept(item, section == Section::LoggingDaemon);
                Ok(())
            }
            Section::Uidgid => uidgid::allow_user_or_group(item, self.system, self.map),
            _ => self.store_item(item, section),
        }
    }

    fn close(&mut self, section: Section) -> Result<(), String> {
        if self.nested > 0 {
            self.nested -= 1;
            return Ok(());
        }

        match section {
            Section::Interface => {
                let (sources, file, lines) = (&mut *self.sources, self.file, &self.interface_lines);
                self.interface.finish(self.map, |key| {
                    let line = lines.iter().rev().find(|(name, _)| key.ends_with(&format!(".{name}")));
                    if let Some((_, line)) = line {
                        sources.record_place(key, file, *line);
                    }
                })
            }
            Section::LoggerSubsys | Section::LoggingDaemon => {
                let (sources, file) = (&mut *self.sources, self.file);
                let note = |key: &str, line| sources.record_place(key, file, line);
                match section {
                    Section::LoggerSubsys => self.logger.finish_subsys(self.map, note),
                    _ => self.logger.finish_daemon(self.map, note),
                }
            }
            Section::Node => {
                self.node = self.node.saturating_add(1);
                Ok(())
            }
            _ => Ok(()),
        }
    }
}
