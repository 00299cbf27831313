//! Reads timers, windows and thresholds, which may change at run time (`totem_volatile_config_read`).

use super::TotemConfig;
use super::links::PONG_COUNT;
use crate::map::Map;

/// The default of `token_coefficient`: milliseconds that each node beyond the second adds to `token`.
const TOKEN_COEFFICIENT: u32 = 650;
/// The default of `rejoin_backoff`, in milliseconds.
const REJOIN_BACKOFF: u32 = 300_000;
/// The resolution of the reference's timers in milliseconds (1000 / HZ).
const TICK: u32 = 10;
/// Maximum size of a text in bytes, with its NUL (`CONFIG_STRING_LEN_MAX`).
const TEXT_MAX: usize = 128;

/// The settings, named as in corosync.conf(5). Times are in milliseconds.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[allow(missing_docs, reason = "corosync.conf(5) defines them")]
pub struct Timers {
    pub token_retransmits_before_loss_const: u32,
    /// The timeout with the part that each node beyond the second adds.
    pub token: u32,
    pub token_warning: u32,
    pub max_network_delay: u32,
    pub window_size: u32,
    pub max_messages: u32,
    pub miss_count_const: u32,
    pub knet_pmtud_interval: u32,
    pub knet_mtu: u32,
    pub token_retransmit: u32,
    pub hold: u32,
    pub join: u32,
    pub consensus: u32,
    pub merge: u32,
    pub downcheck: u32,
    pub fail_recv_const: u32,
    pub seqno_unchanged_const: u32,
    pub send_join: u32,
    pub heartbeat_failures_allowed: u32,
    pub knet_compression_threshold: u32,
    pub knet_compression_level: i32,
    pub knet_compression_model: String,
    pub block_unlisted_ips: bool,
    pub cancel_token_hold_on_retransmit: bool,
    pub rejoin_backoff: u32,
    pub knet_relay: RelayMode,
}

/// Whether knet sends frames round broken paths (`knet_relay`).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum RelayMode {
    /// Unless a program needs direct paths.
    #[default]
    Auto,
    /// Always.
    Yes,
    /// Never.
    No,
}

impl RelayMode {
    /// Returns whether this node takes part in the relay.
    pub fn is_on(self, needs_direct_paths: bool) -> bool {
        self == RelayMode::Yes || (self == RelayMode::Auto && !needs_direct_paths)
    }
}

/// Returns whether a key of `totem` affects [`Timers`], which also has windows, compression and other settings.
pub(super) fn is_timer_key(key: &str) -> bool {
    const KEYS: [&str; 27] = [
        "token",
        "token_coefficient",
        "token_warning",
        "token_retransmit",
        "hold",
        "token_retransmits_before_loss_const",
        "join",
        "send_join",
        "consensus",
        "merge",
        "downcheck",
        "fail_recv_const",
        "seqno_unchanged_const",
        "heartbeat_failures_allowed",
        "max_network_delay",
        "window_size",
        "max_messages",
        "miss_count_const",
        "knet_pmtud_interval",
        "knet_mtu",
        "knet_compression_threshold",
        "knet_compression_level",
        "knet_compression_model",
        "block_unlisted_ips",
        "cancel_token_hold_on_retransmit",
        "rejoin_backoff",
        "knet_relay",
    ];
    key.strip_prefix("totem.").is_some_and(|name| KEYS.contains(&name))
}

/// Converts a number to an `int` and then to an `unsigned int`, like C on x86-64. Numbers out of range become
/// `0x8000_0000`.
fn c_int(number: f64) -> u32 {
    if number > -2_147_483_649.0 && number < 2_147_483_648.0 { number as i32 as u32 } else { 0x8000_0000 }
}

/// Reads settings and publishes the used values under `runtime.config.`.
struct Reader<'a>(&'a mut Map);

impl Reader<'_> {
    /// Sets `runtime.config.totem.NAME`.
    fn publish(&mut self, name: &str, value: impl Into<crate::map::Value>) {
        let _ignored = self.0.set(&format!("runtime.config.totem.{name}"), value); // the name is valid
    }

    /// Reads a number for which 0 is a valid value.
    fn number(&mut self, name: &str, default: u32) -> u32 {
        let value = self.0.u32(&format!("totem.{name}")).unwrap_or(default);
        self.publish(name, value);
        value
    }

    /// Reads a number for which 0 means the default.
    fn positive_number(&mut self, name: &str, default: u32) -> u32 {
        let value = self.0.u32(&format!("totem.{name}")).filter(|&value| value != 0).unwrap_or(default);
        self.publish(name, value);
        value
    }

    /// Reads `yes` or `no` and publishes it as 1 or 0. Any other value means the default.
    fn flag(&mut self, name: &str, default: bool) -> bool {
        let value = match self.0.text(&format!("totem.{name}")) {
            Some("yes") => true,
            Some("no") => false,
            _ => default,
        };
        self.publish(name, u32::from(value));
        value
    }

    /// Reads and publishes `knet_compression_level`; the default is 0.
    fn compression_level(&mut self) -> i32 {
        let value = match self.0.get("totem.knet_compression_level") {
            Some(crate::map::Value::I32(level)) => *level,
            _ => 0,
        };
        self.publish("knet_compression_level", value);
        value
    }

    /// Reads and publishes `knet_compression_model`; the default is `none`. Cuts a name that is too long.
    fn compression_model(&mut self) -> String {
        let value: String = self.0.text("totem.knet_compression_model").unwrap_or("none").to_owned();
        let value: String = value.chars().take(TEXT_MAX - 1).collect();
        self.publish("knet_compression_model", value.as_str());
        value
    }
}

impl TotemConfig {
    /// Reads and publishes all settings. The token timeout depends on the number of nodes on link 0.
    pub(crate) fn read_timers(&mut self, map: &mut Map) {
        let nodes = self.links[0].members.len() as u32;
        let coefficient = map.u32("totem.token_coefficient").unwrap_or(TOKEN_COEFFICIENT);
        let mut read = Reader(map);
        let retransmits = read.positive_number("token_retransmits_before_loss_const", 4);
        let mut token = read.positive_number("token", 3000);
        if nodes > 2 {
            token = token.wrapping_add((nodes - 2).wrapping_mul(coefficient));
            read.publish("token", token);
        }
        let retransmit = c_int(f64::from(token) / (f64::from(retransmits) + 0.2));
        let token_retransmit = read.positive_number("token_retransmit", retransmit);
        self.timers = Timers {
            token_retransmits_before_loss_const: retransmits,
            token,
            token_retransmit,
            hold: read.positive_number("hold", c_int(f64::from(token_retransmit) * 0.8 - f64::from(TICK))),
            token_warning: read.number("token_warning", 75),
            max_network_delay: read.positive_number("max_network_delay", 50),
            window_size: read.positive_number("window_size", 50),
            max_messages: read.positive_number("max_messages", 17),
            miss_count_const: read.positive_number("miss_count_const", 5),
            knet_pmtud_interval: read.positive_number("knet_pmtud_interval", 30),
            knet_mtu: read.positive_number("knet_mtu", 0),
            join: read.positive_number("join", 50),
            consensus: read.positive_number("consensus", c_int(f64::from((1.2 * f64::from(token)) as f32))),
            merge: read.positive_number("merge", 200),
            downcheck: read.positive_number("downcheck", 1000),
            fail_recv_const: read.positive_number("fail_recv_const", 2500),
            seqno_unchanged_const: read.positive_number("seqno_unchanged_const", 30),
            send_join: read.number("send_join", 0),
            heartbeat_failures_allowed: read.number("heartbeat_failures_allowed", 0),
            knet_compression_threshold: read.number("knet_compression_threshold", 0),
            knet_compression_level: read.compression_level(),
            knet_compression_model: read.compression_model(),
            block_unlisted_ips: read.flag("block_unlisted_ips", true),
            cancel_token_hold_on_retransmit: read.flag("cancel_token_hold_on_retransmit", false),
            // the reference lacks these two, so they are not published
            rejoin_backoff: read.0.u32("totem.rejoin_backoff").unwrap_or(REJOIN_BACKOFF),
            knet_relay: match read.0.text("totem.knet_relay") {
                Some("yes") => RelayMode::Yes,
                Some("no") => RelayMode::No,
                _ => RelayMode::Auto,
            },
        };
    }

    /// Derives missing ping timers of links from the token timeout (`calc_knet_ping_timers`).
    pub(crate) fn derive_ping_timers(&mut self, map: &mut Map) {
        let token = self.timers.token;
        for (number, link) in self.links.iter_mut().enumerate().filter(|(_, link)| link.configured) {
            if link.pong_count == 0 {
                link.pong_count = PONG_COUNT;
            }
            if link.ping_timeout == 0 {
                link.ping_timeout = token / link.pong_count;
            }
            if link.ping_interval == 0 {
                link.ping_interval = token.checked_div(link.pong_count.wrapping_mul(2)).unwrap_or(0);
            }
            let prefix = format!("interface.{number}");
            let mut publish = Reader(map);
            publish.publish(&format!("{prefix}.knet_ping_timeout"), link.ping_timeout);
            publish.publish(&format!("{prefix}.knet_ping_interval"), link.ping_interval);
        }
    }
}
