//! Tests that no file content causes a panic, and that every reload leaves a usable state.

use core_corosync_config::map::{Change, Map};
use core_corosync_config::{TotemConfig, parse, reload, without_reloads};
use proptest::prelude::*;
use test_doubles::conf::{FakeSystemInfo, GOOD, files, totem};

/// Reads the configuration as at start. Returns no totem configuration after an error.
fn start(contents: &[u8]) -> (Map, Option<TotemConfig>) {
    let mut map = Map::new();
    let parsed = parse(&files(contents, b""), &FakeSystemInfo, &mut map);
    let config = parsed.ok().and_then(|_| totem(&mut map));
    (map, config)
}

fn check(contents: &[u8]) {
    let _ignored = parse(&files(contents, contents), &FakeSystemInfo, &mut Map::new()); // must not panic
    start(contents);
    let (mut map, running) = start(GOOD.as_bytes());
    let running = running.expect("a good configuration");
    let outcome = reload(&files(contents, b""), &FakeSystemInfo, &mut map, &running);
    assert!(outcome.result.is_ok() || !outcome.lines.is_empty(), "refused without a log line");
    if map.u8("config.reload_in_progress").is_some() {
        assert_eq!(map.u8("config.reload_in_progress"), Some(0));
    }
}

#[test]
fn a_reload_applies_possible_changes_and_logs_refused_ones() {
    let (mut map, running) = start(GOOD.as_bytes());
    let running = running.unwrap();
    let changed = GOOD.replace("cluster_name: c", "cluster_name: d\ntoken: 5000\ntransport: udpu");
    let outcome = reload(&files(changed.as_bytes(), b""), &FakeSystemInfo, &mut map, &running);
    assert_eq!(outcome.result.unwrap().timers.token, 5000);
    assert_eq!(map.u32("runtime.config.totem.token"), Some(5000));
    assert_eq!(map.text("totem.cluster_name"), Some("c"));
    assert_eq!(map.text("totem.transport"), None);
    let refused: Vec<&str> =
        outcome.lines.iter().map(|(_, _, line)| line.as_str()).filter(|l| l.contains("cannot")).collect();
    let line = |key| format!("Modified entry '{key}' in corosync.conf cannot be changed at run-time");
    assert_eq!(refused, [line("totem.transport"), line("totem.cluster_name")]);
}

#[test]
fn changes_of_a_reload_are_not_applied_again() {
    let (mut map, running) = start(GOOD.as_bytes());
    map.discard_changes();
    map.set("totem.join", 60u32).unwrap();
    let changed = GOOD.replace("cluster_name: c", "cluster_name: c\ntoken: 5000");
    reload(&files(changed.as_bytes(), b""), &FakeSystemInfo, &mut map, &running.unwrap()).result.unwrap();
    map.set("totem.merge", 300u32).unwrap();
    let changes: Vec<Change> = std::iter::from_fn(|| map.next_change()).collect();
    let totem = |change: &&Change| change.key.starts_with("totem.");
    let keys = without_reloads(&changes).filter(totem).map(|change| change.key.as_str());
    assert_eq!(keys.collect::<Vec<_>>(), ["totem.join", "totem.merge"]);
    assert!(changes.iter().any(|change| change.key == "totem.token"));
}

#[test]
fn a_reload_that_changes_an_address_is_refused() {
    let (mut map, running) = start(GOOD.as_bytes());
    let moved = GOOD.replace("127.0.0.2", "127.0.0.3");
    let outcome = reload(&files(moved.as_bytes(), b""), &FakeSystemInfo, &mut map, &running.unwrap());
    assert!(outcome.result.is_err());
    assert!(outcome.lines.iter().any(|(_, _, line)| line.contains("(addr changed from 127.0.0.2 to 127.0.0.3)")));
    assert_eq!(map.text("nodelist.node.1.ring0_addr"), Some("127.0.0.2"));
}

proptest! {
    #[test]
    fn random_bytes_do_not_panic(contents in proptest::collection::vec(any::<u8>(), 0..2000)) {
        check(&contents);
    }

    #[test]
    fn random_sections_and_keys_do_not_panic(words in proptest::collection::vec(
        prop::sample::select(vec!["totem", "interface", "{", "}", ":", "\n", "\n", " ", "nodelist", "node", "0", "nodeid", "7",
            "ring0_addr", "ring9_addr", "127.0.0.1", "::1", "-1", "4294967295", "logging", "logger_subsys", "subsys", "member",
            "memberaddr", "token", "version", "2", "transport", "udp", "udpu", "crypto_hash", "md5", "\0", "\r", "."]), 0..200)) {
        check(words.concat().as_bytes());
    }

    #[test]
    fn a_valid_file_with_changed_bytes_does_not_panic(changes in proptest::collection::vec((0..GOOD.len(), any::<u8>()), 1..8)) {
        let mut contents = GOOD.as_bytes().to_vec();
        for (at, byte) in changes {
            contents[at] = byte;
        }
        check(&contents);
    }
}
