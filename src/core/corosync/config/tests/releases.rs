//! Tests the rules and defaults that depend on the release of Corosync.

use core_corosync_config::map::Map;
use core_corosync_config::{IpVersion, KeyError, SystemInfo, TotemConfig, parse, reload};
use core_types::CorosyncRelease;
use std::net::IpAddr;
use test_doubles::conf::{FakeSystemInfo, GOOD, files};

/// The fake system with a release.
struct System(CorosyncRelease);

impl SystemInfo for System {
    fn release(&self) -> CorosyncRelease {
        self.0
    }
    fn user_id(&self, name: &str) -> Result<Option<u32>, String> {
        FakeSystemInfo.user_id(name)
    }
    fn group_id(&self, name: &str) -> Result<Option<u32>, String> {
        FakeSystemInfo.group_id(name)
    }
    fn crypto_models(&self) -> Vec<String> {
        FakeSystemInfo.crypto_models()
    }
    fn compression_models(&self) -> Vec<String> {
        FakeSystemInfo.compression_models()
    }
    fn node_name(&self) -> Option<String> {
        FakeSystemInfo.node_name()
    }
    fn local_addresses(&self) -> Option<Vec<IpAddr>> {
        FakeSystemInfo.local_addresses()
    }
    fn name_of(&self, address: IpAddr) -> Option<String> {
        FakeSystemInfo.name_of(address)
    }
    fn resolve(&self, name: &str, version: IpVersion) -> Vec<IpAddr> {
        FakeSystemInfo.resolve(name, version)
    }
    fn read_key(&self, path: &str, max: usize) -> Result<Vec<u8>, KeyError> {
        FakeSystemInfo.read_key(path, max)
    }
}

fn system(release: &str) -> System {
    System(release.parse().unwrap())
}

fn read(system: &System, text: &[u8]) -> Map {
    let mut map = Map::new();
    parse(&files(text, b""), system, &mut map).unwrap();
    map
}

/// Returns the cipher and the hash, and the warnings. A reload of the same file must not change them.
fn crypto(system: &System, totem: &str) -> (String, String) {
    let text = GOOD.replace("cluster_name: c", &format!("cluster_name: c\n{totem}"));
    let mut map = read(system, text.as_bytes());
    let (mut config, _) = TotemConfig::read(&mut map, system).unwrap();
    config.validate(&map, system).unwrap();

    assert_eq!(reload(&files(text.as_bytes(), b""), system, &mut map, &config).result.unwrap().crypto, config.crypto);
    (format!("{}/{}", config.crypto.cipher, config.crypto.hash), config.advice(&map).concat())
}

#[test]
fn only_the_default_build_of_3_2_encrypts_by_default() {
    for (release, totem, expected) in [
        ("3.2.0", "", "aes256/sha256"),
        ("3.2.0", "crypto_hash: sha512", "aes256/sha512"),
        ("3.2.0", "crypto_cipher: aes128", "aes128/sha256"),
        ("3.2.0", "transport: heartbeat", "none/none"),
        ("3.2.0-unencrypted", "", "none/none"),
        ("3.2.0-unencrypted", "secauth: on", "aes256/sha256"),
        ("3.1.10", "", "none/none"),
    ] {
        assert_eq!(crypto(&system(release), totem), (expected.to_owned(), String::new()), "{release}: {totem}");
    }
}

#[test]
fn a_file_that_rules_out_encryption_works_as_before_with_a_warning() {
    for totem in ["crypto_cipher: none", "crypto_hash: none", "secauth: off", "transport: udpu"] {
        let (used, warning) = crypto(&system("3.2.0"), totem);
        assert_eq!(used, "none/none", "{totem}");
        assert!(warning.contains("would refuse to start"), "{totem}: {warning}");
    }
}

#[test]
fn an_upgraded_node_reads_its_file_as_before() {
    let upgraded = System(CorosyncRelease::select(None, Some("'3.2.0' enforce_encryption"), true).unwrap());
    for totem in ["", "crypto_hash: sha1", "secauth: on", "crypto_cipher: aes128\ncrypto_hash: md5"] {
        let (used, warning) = crypto(&upgraded, totem);
        assert_eq!(used, crypto(&system("3.1.7"), totem).0, "{totem}");
        assert_eq!(warning.contains("as before"), used.starts_with("none"), "{totem}: {warning}");
    }
}

#[test]
fn a_long_cipher_name_agrees_with_upstream_but_never_turns_encryption_off() {
    for (release, cipher, expected, warns) in [
        ("3.2.0", "aes-256-cbc", "aes256/sha1", false),
        ("3.2.0", "aes-128-cbc", "aes256/sha1", true),
        ("3.2.0-unencrypted", "aes-128-cbc", "aes128/sha1", false),
        ("3.1.7", "aes-192-cbc", "aes192/sha1", false),
    ] {
        let (used, warning) = crypto(&system(release), &format!("crypto_cipher: {cipher}\ncrypto_hash: sha1"));
        assert_eq!(used, expected, "{release}: {cipher}");
        assert_eq!(warning.contains("write aes128"), warns, "{release}: {warning}");
    }
}

#[test]
fn nested_sections_keep_their_names_since_3_1_10() {
    let text =
        GOOD.replace("nodeid: 1", "rack {\nname: a\n}\nnodeid: 1").replace("debug: on", "more {\nkey: b\n}\ndebug: on");
    let map = read(&system("3.1.10"), text.as_bytes());
    assert_eq!(map.text("nodelist.node.0.rack.name"), Some("a"));
    assert_eq!(map.u32("nodelist.node.0.nodeid"), Some(1));
    assert_eq!(map.text("logging.logger_subsys.CPG.more.key"), Some("b"));
    assert_eq!(map.text("logging.logger_subsys.CPG.debug"), Some("on"));
}

#[test]
fn spaces_of_latin_1_are_blank_since_3_1_8_and_utf_8_stays_whole() {
    let text = b"totem\xa0{\n\xa0version:\xa02\xa0\nfirst:\xa0a\xa0\nsecond: \xc3\xa0\n}\n";
    let map = read(&system("3.1.8"), text);
    assert_eq!(map.u32("totem.version"), Some(2));
    assert_eq!(map.text("totem.first"), Some("a"));
    assert_eq!(map.text("totem.second"), Some("\u{e0}"));
}

#[test]
fn the_options_of_corosync_2_are_text_since_3_1_10() {
    let map = read(&system("3.1.10"), b"totem {\nrrp_problem_count_timeout: x\n}\n");
    assert_eq!(map.text("totem.rrp_problem_count_timeout"), Some("x"));
}
