//! Finds settings that are accepted but should be changed.

use super::{KnetProtocol, TotemConfig, TransportKind};
use crate::dscp;
use crate::map::Map;

/// The longest sum of `token` and `consensus` that leaves room below a watchdog of 60 s, in milliseconds.
const DETECTION_MAX: u64 = 40_000;

/// Returns a warning for each setting that has an effect only in Corosync.
fn unimplemented_settings(map: &Map) -> Vec<String> {
    let mut lines = Vec::new();
    if ["name", "ipaddr", "ipprefix", "macaddr"].iter().any(|key| map.text(&format!("nozzle.{key}")).is_some()) {
        lines.push(
            "Ignoring the section nozzle: Systole creates no nozzle device. Move its traffic to another interface"
                .to_owned(),
        );
    }
    for key in ["logging.fileline", "logging.function_name"] {
        if map.text(key).is_some_and(|value| value == "on") {
            lines.push(format!("Ignoring {key}: Systole's log lines have no source positions"));
        }
    }
    lines
}

impl TotemConfig {
    /// Returns a warning for each of Systole's own settings that has no effect with this transport.
    fn ignored_own_settings(&self, map: &Map) -> Vec<String> {
        let is_knet = self.transport == TransportKind::Knet;
        let has_sctp = self.links.iter().any(|link| link.configured && link.protocol == KnetProtocol::Sctp);

        let mut lines = Vec::new();
        if map.text("totem.knet_relay") == Some("yes") && (!is_knet || has_sctp) {
            lines.push("Ignoring totem.knet_relay: it needs the transport knet, with all links over UDP".to_owned());
        }
        if map.u32("totem.rejoin_backoff").is_some_and(|millis| millis > 0) && !is_knet {
            lines.push("Ignoring totem.rejoin_backoff: it needs the transport knet".to_owned());
        }
        lines
    }

    /// Returns warnings for the log, at start and after a reload.
    pub fn advice(&self, map: &Map) -> Vec<String> {
        let mut lines = unimplemented_settings(map);
        lines.extend(self.ignored_own_settings(map));
        lines.extend(self.crypto.advice(map, self.release));
        if let Some(text) = map.text(dscp::KEY) {
            lines.push(format!("Ignoring {} \"{text}\": use 0 to 63, cs0 to cs7, af11 to af43, or ef", dscp::KEY));
        }
        let detection = u64::from(self.timers.token) + u64::from(self.timers.consensus);
        if detection > DETECTION_MAX {
            lines.push(format!(
                "The ring stops for {} s when a node is lost (token and consensus), which can trigger watchdogs. Lower \
                 totem.token_coefficient or totem.token",
                detection / 1000
            ));
        }
        let is_knet = self.transport == TransportKind::Knet;
        for (number, link) in self.links.iter().enumerate().filter(|(_, link)| is_knet && link.configured) {
            if link.protocol == KnetProtocol::Sctp {
                lines.push(format!("Link {number} uses SCTP, which is deprecated. Replace it with a link over UDP"));
            }
            if link.times_out_between_pings() {
                let (timeout, interval) = (link.ping_timeout, link.ping_interval);
                lines.push(format!(
                    "Link {number} will fail between pings: knet_ping_timeout ({timeout} ms) is not longer than \
                     knet_ping_interval ({interval} ms)"
                ));
            }
        }
        lines
    }
}
