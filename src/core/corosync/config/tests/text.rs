//! Tests files as different editors save them, and errors that name the line to correct.

use core_corosync_config::log::Logging;
use core_corosync_config::map::Map;
use core_corosync_config::{Error, Sources, TotemConfig, parse};
use test_doubles::conf::{FakeSystemInfo, GOOD, files};

/// Reads a file as the daemon does at start.
fn read(contents: &[u8]) -> Result<Map, Error> {
    let mut map = Map::new();
    let sources = parse(&files(contents, b""), &FakeSystemInfo, &mut map)?;
    check(&mut map, &sources).map(|()| map)
}

fn check(map: &mut Map, sources: &Sources) -> Result<(), Error> {
    let logging = Logging::new().configure(map);
    logging.map_err(|error| sources.locate(Error::at_key(error.key.clone(), error.to_string())))?;
    let read =
        TotemConfig::read(map, &FakeSystemInfo).and_then(|(mut config, _)| config.validate(map, &FakeSystemInfo));
    read.map_err(|error| sources.locate(error))
}

fn error_message(contents: &[u8]) -> String {
    read(contents).expect_err("a configuration with an error").to_string()
}

fn utf16(text: &str, to_bytes: fn(u16) -> [u8; 2]) -> Vec<u8> {
    text.encode_utf16().flat_map(to_bytes).collect()
}

#[test]
fn files_from_other_editors_are_read_like_the_original() {
    let original = read(GOOD.as_bytes()).unwrap();
    let variants = [
        ("byte-order mark", format!("\u{feff}{GOOD}")),
        ("CRLF", GOOD.replace('\n', "\r\n")),
        ("trailing blanks", GOOD.replace('\n', " \t \r\n")),
        ("non-breaking indentation", GOOD.replace('\n', "\n\u{a0} \u{a0}")),
        ("non-breaking spaces around sections and keys", GOOD.replace(" {", "\u{a0}{\u{a0}").replace(':', "\u{a0}:")),
        ("non-breaking space after a colon", GOOD.replace("version: ", "version:\u{a0}")),
        ("non-breaking space after an address", GOOD.replace("127.0.0.2", "127.0.0.2\u{a0}")),
    ];
    for (what, text) in variants {
        let map = read(text.as_bytes()).unwrap_or_else(|error| panic!("{what}: {error}"));
        assert!(map.iter("").eq(original.iter("")), "{what}");
    }
}

#[test]
fn names_keep_their_non_breaking_spaces_as_with_the_reference() {
    let map = read(GOOD.replace("name: n1\n", "name: n1\u{a0}\n").as_bytes()).unwrap();
    assert_eq!(map.text("nodelist.node.0.name"), Some("n1\u{a0}"));
}

#[test]
fn utf16_is_refused_by_name() {
    for text in [GOOD.to_owned(), format!("\u{feff}{GOOD}")] {
        for to_bytes in [u16::to_le_bytes, u16::to_be_bytes] {
            let message = error_message(&utf16(&text, to_bytes));
            assert_eq!(message, "parser error: corosync.conf:1: The file is encoded in UTF-16. Save it in UTF-8");
        }
    }
}

#[test]
fn a_missing_brace_is_reported_with_the_start_of_its_section() {
    let message = error_message(GOOD.trim_end().strip_suffix("}").unwrap().as_bytes());
    assert_eq!(
        message,
        "parser error: corosync.conf:28: Missing closing brace of section logging, which starts in line 24"
    );
}

#[test]
fn errors_name_the_key_that_the_user_wrote_and_its_line() {
    let cases = [
        // the text to replace in the valid file, its replacement, the expected key and its line
        ("version: 2", "version: 3", "totem.version", 2),
        ("version: 2", "version: x", "totem.version", 2),
        ("cluster_name: c", "token: 20", "totem.token", 3),
        ("cluster_name: c", "token: 50", "totem.token", 3),
        ("cluster_name: c", "token_retransmits_before_loss_const: 900", "totem.token_retransmits_before_loss_const", 3),
        ("cluster_name: c", "join: 9000", "totem.join", 3),
        ("cluster_name: c", "crypto_hash: none\nsecauth: on", "totem.crypto_hash", 3),
        ("cluster_name: c", "transport: udpu\ncrypto_hash: sha1", "totem.crypto_hash", 4),
        ("mcastport: 5410", "ttl: 3", "totem.interface.0.ttl", 6),
        ("mcastport: 5410", "knet_transport: tcp", "totem.interface.0.knet_transport", 6),
        ("127.0.0.2", "nowhere", "nodelist.node.1.ring0_addr", 16),
        ("nodeid: 2", "nodeid: 1", "nodelist.node.1.nodeid", 17),
        // If a key is missing, the line is that of its section.
        ("nodeid: 2\n", "", "nodelist.node.1.nodeid", 15),
        ("debug: on", "debug: maybe", "logging.logger_subsys.CPG.debug", 27),
        ("logger_subsys {", "timestamp: never\nlogger_subsys {", "logging.timestamp", 25),
    ];
    for (old, new, key, line) in cases {
        let message = error_message(GOOD.replace(old, new).as_bytes());
        assert!(message.contains(&format!("corosync.conf:{line}")) && message.contains(key), "{new}: {message}");
    }
}

#[test]
fn nodes_over_heartbeat_need_an_id_but_no_address() {
    let text = "totem {\nversion: 2\ntransport: heartbeat\n}\n\
                nodelist {\nnode {\nname: n0\nnodeid: 1\n}\nnode {\nname: n1\nnodeid: 2\n}\n}\n";
    let map = read(text.as_bytes()).unwrap();
    assert_eq!(map.u32("nodelist.local_node_pos"), Some(1));
    assert_eq!(map.text("nodelist.node.0.ring0_addr"), Some("0.0.0.0"));
    let error = error_message(text.replace("nodeid: 1\n", "").as_bytes());
    assert!(error.contains("explicit nodeid for node 'n0'") && error.contains("corosync.conf:7"), "{error}");
}
