//! Tests the warnings about what upstream accepts, but does not read as it was meant.

use core_corosync_config::map::Map;
use core_corosync_config::parse;
use test_doubles::conf::{FakeSystemInfo, GOOD, files};

/// Sections as pcs, crmsh, corosync-qdevice's manual and older versions have them. `|` stands for a line end.
const OF_TOOLS: &str = "compatibility: whitetank|\
    totem {|cluster_uuid: 4f0c|secauth: on|rrp_mode: passive|vsftype: none|key: a #b|ip_version: ipv4-6|\
    interface {|ringnumber: 0|knet_link_priority: 1|member {|memberaddr: 127.0.0.1|}|}|}|\
    quorum {|two_node: 1|device {|model: net|votes: 1|net {|host: q|tls: on|tie_breaker: lowest|}|\
    heuristics {|mode: on|exec_ping: \"/bin/ping\" -c1 gw #1|}|}|}|\
    logging {|to_logfile: yes|logging_daemon {|name: other|debug: off|}|}|\
    resources {|watchdog_device: off|system {|load_15min {|max: 8|}|}|process {|net {|recovery: reboot|}|}|}|\
    service {|name: pacemaker|ver: 1|}|amf {|mode: disabled|}|qb {|ipc_type: shm|}|";

fn slips_in(text: &str) -> Vec<String> {
    parse(&files(text.replace('|', "\n").as_bytes(), b""), &FakeSystemInfo, &mut Map::new()).unwrap().slips
}

#[test]
fn valid_files_have_no_slips() {
    let spaced = GOOD.replace("version: ", "version:\u{a0}").replace("5410", "5410\u{a0}");
    for text in [GOOD, OF_TOOLS, &GOOD.replace('\n', "\r\n"), &spaced] {
        assert_eq!(slips_in(text), [""; 0]);
    }
}

#[test]
fn each_slip_is_named_with_its_line_and_advice() {
    for (text, expected) in [
        ("totem {|Token: 1|}", "Ignoring the unknown key totem.Token (corosync.conf:2). Did you mean token?"),
        (
            "quorum {|two-node: 1|}",
            "Ignoring the unknown key quorum.two-node (corosync.conf:2). Did you mean two_node?",
        ),
        ("totem {|token_timeout: 1|}", "Ignoring the unknown key totem.token_timeout (corosync.conf:2)"),
        ("totem {|two_node: 1|}", "(corosync.conf:2). It belongs in the section quorum"),
        ("qourum {|two_node: 1|}", "Ignoring the unknown section qourum (corosync.conf:1). Did you mean quorum?"),
        ("totem {|quorum {|votes: 1|}|}", "(corosync.conf:2). It belongs outside all sections"),
        ("nodelist {|node1 {|name: a|}|}", "Did you mean node?"),
        ("logging {|logger_subsys {|subsys: CPG|Debug: on|}|}", "(corosync.conf:4). Did you mean debug?"),
        ("totem {|secauth: yes|}", "Ignoring the value of totem.secauth (corosync.conf:2). Write on or off"),
        ("nodelist {|node {|name: a\u{a0}|}|}", "a non-breaking space (U+00A0) (corosync.conf:3). Remove it"),
        ("totem {|cluster_name: a # b|}", "includes a comment (corosync.conf:2). Give that its own line"),
        ("totem {|cluster_name: \"a\"|}", "includes its quotes (corosync.conf:2). Remove them"),
        ("# a\rtotem {\r}\r", "after a CR line end (corosync.conf:1). Save the file with LF line ends"),
    ] {
        let slips = slips_in(text);
        assert_eq!(slips.len(), 1, "{text}: {slips:?}");
        assert!(slips[0].ends_with(expected), "{text}: {slips:?}");
    }
}

#[test]
fn the_number_of_slips_is_limited() {
    assert_eq!(slips_in(&"Token: 1|".repeat(1000)).len(), core_spelling::WARNINGS_MAX);
}

#[test]
fn errors_name_line_ends_and_invisible_characters() {
    for (text, cause) in [
        (GOOD.replace('\n', "\r"), "The file has CR line ends"),
        (GOOD.repeat(9).replace('\n', "\r"), "The file has CR line ends"),
        (GOOD.replace('\n', "\r\r\n"), "The line contains a carriage return (CR)"),
        (GOOD.replace("version: 2", "version: 2\u{200b}"), "The line contains a zero-width space (U+200B)"),
        (GOOD.replace("version", "\u{2003}version"), "The line contains a Unicode space (U+2003)"),
    ] {
        let error = parse(&files(text.as_bytes(), b""), &FakeSystemInfo, &mut Map::new()).unwrap_err().to_string();
        assert!(error.contains(cause), "{error}");
    }
}
