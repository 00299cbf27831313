//! Tests what corosync 3.1.8 to 3.1.10 added, and that files which work with 3.1.7 are still accepted.

use core_corosync_config::map::Map;
use core_corosync_config::{Reload, Timers, TotemConfig, parse, reload, set_read_only_keys};
use core_types::Level;
use test_doubles::conf::{FakeSystemInfo, GOOD, files};

const RELOAD_ERROR: &str = "config.reload_error_message";

/// Returns a file for two nodes, with more lines in `totem` and in the section of link 0.
fn conf(totem: &str, link: &str) -> String {
    GOOD.replace("cluster_name: c", &format!("cluster_name: c\n{totem}")).replace("5410", &format!("5410\n{link}"))
}

fn with_second_link(text: &str) -> String {
    let text = text.replace("nodeid: 1", "ring1_addr: 127.0.1.1\nnodeid: 1");
    text.replace("nodeid: 2", "ring1_addr: 127.0.1.2\nnodeid: 2")
}

/// The configuration of a daemon that has started.
struct Started {
    map: Map,
    config: TotemConfig,
}

fn start(text: &str) -> Result<Started, String> {
    let mut map = Map::new();
    set_read_only_keys(&mut map);
    let sources = parse(&files(text.as_bytes(), b""), &FakeSystemInfo, &mut map).unwrap();
    let (mut config, _) = TotemConfig::read(&mut map, &FakeSystemInfo).unwrap();
    config.validate(&map, &FakeSystemInfo).map_err(|error| sources.locate(error).to_string())?;
    Ok(Started { map, config })
}

impl Started {
    fn reload(&mut self, text: &str) -> Reload {
        reload(&files(text.as_bytes(), b""), &FakeSystemInfo, &mut self.map, &self.config)
    }

    fn advice(&self) -> String {
        self.config.advice(&self.map).join("\n")
    }
}

#[test]
fn ping_timers_that_break_the_ring_are_refused() {
    for timeout in [1, 100, 199] {
        let error = start(&conf("", &format!("knet_ping_timeout: {timeout}"))).err().expect("an error");
        assert!(error.contains(&format!("({timeout} ms) must be longer than the interval (750 ms)")), "{error}");
        assert!(error.ends_with("(corosync.conf:8: totem.interface.0.knet_ping_timeout)"), "{error}");
    }
}

#[test]
fn ping_timers_with_which_a_cluster_can_work_are_accepted() {
    let short = conf("", "knet_ping_timeout: 100");
    let alone = short.replace("node {\nring0_addr: 127.0.0.2\nnodeid: 2\nname: n2\n}\n", "");
    let cases = [
        // the file, and whether it causes a warning
        (conf("token: 300", ""), false),
        (conf("", "knet_ping_timeout: 100\nknet_ping_interval: 50"), false),
        (conf("", "knet_pong_count: 5000\nknet_ping_interval: 500"), false),
        (conf("transport: udpu", "knet_ping_timeout: 100"), false),
        (conf("", "knet_ping_timeout: 190\nknet_ping_interval: 200"), true),
        (conf("", "knet_ping_timeout: 200"), true),
        (with_second_link(&short), true),
        (alone, true),
    ];
    for (text, warns) in cases {
        let started = start(&text).unwrap_or_else(|error| panic!("{error}\n{text}"));
        assert_eq!(started.advice().contains("Link 0 will fail between pings"), warns, "{text}");
    }
}

#[test]
fn a_reload_with_invalid_ping_timers_keeps_the_old_ones_and_applies_the_rest() {
    let mut started = start(GOOD).unwrap();
    let new = started.reload(&conf("join: 70", "knet_ping_timeout: 100")).result.unwrap();
    assert_eq!((new.timers.join, new.links[0].ping_timeout), (70, 1500));
    assert_eq!(started.map.u32("runtime.config.totem.interface.0.knet_ping_timeout"), Some(1500));
    assert!(started.map.text(RELOAD_ERROR).unwrap().starts_with("Invalid ping timers for link 0"));
}

#[test]
fn the_reason_of_a_failed_reload_stays_until_the_next_reload() {
    let mut started = start(GOOD).unwrap();
    let cases = [
        (conf("crypto_cipher: rot13", ""), "Invalid cipher type"),
        (conf("crypto_cipher: aes256", ""), "crypto_cipher requires crypto_hash"),
        (GOOD.replace("127.0.0.2", "127.0.0.3"), "addr changed from 127.0.0.2 to 127.0.0.3"),
    ];
    for (text, reason) in cases {
        assert!(started.reload(&text).result.is_err());
        let message = started.map.text(RELOAD_ERROR).unwrap();
        assert!(message.contains(reason), "{message}");
    }
    assert!(started.reload(GOOD).result.is_ok());
    assert_eq!(started.map.get(RELOAD_ERROR), None);
}

#[test]
fn a_code_point_is_a_number_that_a_reload_does_not_change() {
    let mut started = start(&conf("ip_dscp: af41", "")).unwrap();
    assert_eq!((started.config.dscp, started.advice()), (34, String::new()));
    let outcome = started.reload(&conf("ip_dscp: ef", ""));
    assert!(outcome.lines.iter().any(|(.., line)| line.starts_with("Modified entry 'totem.ip_dscp'")));
    assert_eq!((outcome.result.unwrap().dscp, started.map.u8("totem.ip_dscp")), (34, Some(34)));
}

#[test]
fn an_invalid_code_point_is_ignored_with_a_warning() {
    let started = start(&conf("ip_dscp: 64", "")).unwrap();
    assert_eq!(started.config.dscp, 0);
    assert!(started.advice().starts_with("Ignoring totem.ip_dscp \"64\""));
}

#[test]
fn the_ports_of_knet_links_are_published() {
    let port = |started: &Started, link| started.map.u16(&format!("runtime.config.totem.interface.{link}.mcastport"));
    let knet = start(&with_second_link(GOOD)).unwrap();
    assert_eq!([0, 1, 2].map(|link| port(&knet, link)), [Some(5410), Some(5406), None]);
    assert_eq!(port(&start(&conf("transport: udpu", "")).unwrap(), 0), None);
}

#[test]
fn sctp_causes_a_warning_at_start_and_after_a_reload() {
    let text = conf("", "knet_transport: sctp");
    let mut started = start(&text).unwrap();
    let warning = started.advice();
    assert!(warning.starts_with("Link 0 uses SCTP, which is deprecated"), "{warning}");
    assert!(started.reload(&text).lines.contains(&("MAIN", Level::Warning, warning)));
}

#[test]
fn a_reload_derives_the_ping_timers_from_the_new_token() {
    let mut started = start(&conf("", "")).unwrap();
    let link = &started.reload(&conf("token: 8000", "")).result.unwrap().links[0];
    assert_eq!((link.ping_interval, link.ping_timeout), (2000, 4000));
}

#[test]
fn a_reload_changes_the_backoff_and_the_relay() {
    let mut started = start(&conf("", "")).unwrap();
    let relays = |timers: &Timers| [false, true].map(|has_dlm| timers.knet_relay.is_on(has_dlm));
    assert_eq!((started.config.timers.rejoin_backoff, relays(&started.config.timers)), (300_000, [true, false]));
    for (mode, is_on) in [("yes", true), ("no", false)] {
        let timers =
            started.reload(&conf(&format!("rejoin_backoff: 0\nknet_relay: {mode}"), "")).result.unwrap().timers;
        assert_eq!((timers.rejoin_backoff, relays(&timers)), (0, [is_on; 2]));
    }
    assert!(started.reload(&conf("knet_relay: on", "")).result.is_err());
    assert!(started.map.text(RELOAD_ERROR).unwrap().contains("Should be yes, no or auto"));
}

#[test]
fn the_backoff_and_the_relay_cause_warnings_where_they_cannot_work() {
    let advice = |totem: &str, interface: &str| start(&conf(totem, interface)).unwrap().advice();
    assert_eq!(advice("rejoin_backoff: 1000\nknet_relay: yes", ""), "");
    assert_eq!(advice("transport: udpu\nrejoin_backoff: 0\nknet_relay: no", ""), "");

    assert!(advice("transport: udpu\nrejoin_backoff: 1000", "").starts_with("Ignoring totem.rejoin_backoff"));
    assert!(advice("transport: udpu\nknet_relay: yes", "").starts_with("Ignoring totem.knet_relay"));
    assert!(advice("knet_relay: yes", "knet_transport: sctp").starts_with("Ignoring totem.knet_relay"));
}

#[test]
fn timers_that_come_near_a_watchdog_cause_a_warning() {
    assert_eq!(start(&conf("token: 18000", "")).unwrap().advice(), "");
    assert!(start(&conf("token: 20000", "")).unwrap().advice().starts_with("The ring stops for 44 s"));
}

#[test]
fn settings_that_are_not_implemented_cause_warnings() {
    let advice = |section: &str| start(&(conf("", "") + section)).unwrap().advice();
    assert!(advice("\nnozzle {\nname: noz0\n}\n").starts_with("Ignoring the section nozzle"));
    for key in ["fileline", "function_name"] {
        assert!(advice(&format!("\nlogging {{\n{key}: on\n}}\n")).starts_with(&format!("Ignoring logging.{key}")));
        assert_eq!(advice(&format!("\nlogging {{\n{key}: off\n}}\n")), "");
    }
}
