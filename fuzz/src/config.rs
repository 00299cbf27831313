//! Targets for corosync.conf and the files of uidgid.d, which are read into the map at the start and in a reload.

use core_corosync_config::map::{KEY_MAX, Map, VALUE_MAX, valid_key};
use core_corosync_config::{ProcessOptions, TotemConfig, parse, reload, set_read_only_keys};
use test_doubles::conf::{FakeSystemInfo, GOOD, files, totem};

/// Reads a configuration as corosync does at its start. Returns the map, and totem's configuration if all is valid.
fn start(contents: &[u8]) -> (Map, Option<TotemConfig>) {
    let mut map = Map::new();
    set_read_only_keys(&mut map);
    let parsed = parse(&files(contents, b""), &FakeSystemInfo, &mut map);
    if parsed.is_err() {
        return (map, None);
    }
    let _ignored = core_corosync_config::log::Logging::new().configure(&map); // only panics matter
    let _ignored = ProcessOptions::read(&map); // only panics matter
    let config = totem(&mut map);
    (map, config)
}

/// Reads a corosync.conf at the start, and in a reload of a host that runs with another one.
pub fn main_file(input: &[u8]) {
    let (map, _) = start(input);
    let fits = |bytes: &[u8]| bytes.len() <= VALUE_MAX;
    assert!(map.iter("").all(|(key, value)| valid_key(key) && value.with_bytes(fits)), "keys of {KEY_MAX} bytes");
    let (mut map, running) = start(GOOD.as_bytes());
    let running = running.expect("a good configuration");
    let outcome = reload(&files(input, b""), &FakeSystemInfo, &mut map, &running);
    assert!(outcome.result.is_ok() || !outcome.lines.is_empty(), "refused without a message");
    assert_ne!(map.u8("config.reload_in_progress"), Some(1), "a reload ends");
}

/// Reads a file of uidgid.d.
pub fn uidgid(input: &[u8]) {
    let mut map = Map::new();
    // Any result is right.
    let _ignored = parse(&files(GOOD.as_bytes(), input), &FakeSystemInfo, &mut map);
}
