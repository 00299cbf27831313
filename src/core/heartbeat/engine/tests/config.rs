//! Reads the three files. The samples follow published configurations, with other names.

use core_heartbeat_engine::config::{Config, Failback, Medium, Resources, StonithParameters, parse_authkeys};
use core_heartbeat_messages::{Key, Keys, Message, Method, NodeName};
use std::fs;

const PAIR: &str = "node ash elm\nbcast eth0\nauto_failback on\n";
const SAMPLES: [&str; 5] = ["balancer", "database", "files", "mirror", "web"];

/// Reads [`PAIR`] with further lines, of which the first is line 4.
fn pair(more: &str) -> Config {
    Config::parse("ha.cf", format!("{PAIR}{more}").as_bytes()).unwrap()
}

fn sample_text(name: &str, file: &str) -> String {
    fs::read_to_string(format!("{}/tests/samples/{name}/{file}", env!("CARGO_MANIFEST_DIR"))).unwrap()
}

fn sample(name: &str) -> (Config, Resources) {
    let config = Config::parse("ha.cf", sample_text(name, "ha.cf").as_bytes()).unwrap();
    let resources = Resources::parse("haresources", sample_text(name, "haresources").as_bytes(), &config).unwrap();
    (config, resources)
}

/// Returns a file as other editors save it.
fn variants(text: &str) -> Vec<Vec<u8>> {
    let windows = format!("\u{feff}{}", text.replace('\n', "\r\n"));
    let utf_16 = |text: &str, unit: fn(u16) -> [u8; 2]| text.encode_utf16().flat_map(unit).collect();
    let wide = [utf_16(&windows, u16::to_le_bytes), utf_16(&windows, u16::to_be_bytes), utf_16(text, u16::to_le_bytes)];
    let narrow = [windows, text.replace('\n', "\r"), text.replace('\n', " \t\n"), text.replace(' ', "\u{a0}")];
    narrow.map(String::into_bytes).into_iter().chain(wide).collect()
}

#[test]
fn samples_have_their_media_and_scripts() {
    let expected = [
        ("eth0 eth0", Failback::Off, "ldirectord LVSSyncDaemonSwap IPaddr2"),
        ("bond0 bond1", Failback::Off, "drbddisk Filesystem database IPaddr"),
        ("enp1s0 192.0.2.254", Failback::On, "drbddisk Filesystem IPaddr killnfsd nfs-server"),
        ("bond0 eth3", Failback::Legacy, "drbddisk LVM Filesystem IPaddr MailTo"),
        ("/dev/ttyS0 eth1 routers", Failback::Legacy, "IPaddr apache IPaddr IPv6addr"),
    ];
    for (name, expected) in SAMPLES.into_iter().zip(expected) {
        let (config, resources) = sample(name);
        let media: Vec<_> = config.media.iter().map(Medium::name).collect();
        let all = resources.groups().iter().flat_map(|group| group.resources());
        let scripts: Vec<_> = all.map(|resource| resource.script()).collect();
        assert_eq!((&*media.join(" "), config.auto_failback, &*scripts.join(" ")), expected);
        assert!(!resources.needs_cleaning(), "{name}");
    }
}

#[test]
fn files_from_other_editors_have_the_same_values() {
    for name in SAMPLES {
        let (config, resources) = sample(name);
        for variant in variants(&sample_text(name, "ha.cf")) {
            assert_eq!(format!("{:?}", Config::parse("ha.cf", &variant).unwrap()), format!("{config:?}"));
        }
        for variant in variants(&sample_text(name, "haresources")) {
            assert_eq!(Resources::parse("haresources", &variant, &config).unwrap().groups(), resources.groups());
        }
    }
}

#[test]
fn defaults_follow_deadtime() {
    for (deadtime, expected) in
        [("2.5", [1250, 2500, 12_000]), ("10", [5000, 10_000, 20_000]), ("10002ms", [5001, 10_002, 10_002])]
    {
        let config = pair(&format!("DeadTime \\\n {deadtime}"));
        let timers = config.timers;
        assert_eq!([timers.warntime, timers.deadping, timers.initdead].map(|time| time.as_millis()), expected);
        assert_eq!(config.parameter("deadtime"), Some(deadtime));
        assert_eq!(config.parameter("initdead"), Some(&*format!("{}ms", expected[2])));
    }
}

#[test]
fn port_below_the_first_medium_of_a_kind_is_not_used_for_that_kind() {
    let config = pair("udpport 700\nbcast eth1\nucast eth2 elm");
    assert_eq!(config.media[1], Medium::Bcast { interface: "eth1".into(), port: 694 });
    assert!(matches!(&config.media[2], Medium::Ucast(unicast) if unicast.port == 700));
    assert!(config.warnings[0].to_string().starts_with("ha.cf:4: eth0 uses 694"));
}

#[test]
fn own_rules_replace_built_in_ones() {
    let rules = pair("apiauth ccm gid=a,b\ncrm yes").apiauth;
    assert!(rules["ccm"].users.is_empty());
    assert_eq!(rules["ccm"].groups, ["a", "b"]);
    assert_eq!(rules["corosync"].users, ["root"]);
    assert!(!pair("").apiauth.contains_key("corosync"));
}

#[test]
fn each_node_uses_its_last_fence_device() {
    let config =
        pair("stonith_host * one x\nstonith two /etc/two\nstonith_host ELM three admin secret\\\nmemreserve 1");
    let device = |node| config.stonith_of(&NodeName::new(node)).unwrap();
    assert_eq!(device("ash").plugin, "two");
    assert_eq!(device("elm").parameters, StonithParameters::Inline("admin secret\\".into()));
    let places: Vec<_> = config.warnings.iter().map(|warning| warning.to_string()[..7].to_owned()).collect();
    assert_eq!(places, ["ha.cf:4", "ha.cf:7"]);
    assert!(!format!("{config:?}").contains("secret"));
}

#[test]
fn errors_in_ha_cf_name_the_line_and_the_cause() {
    let many = |directive: &str, count| (0..count).fold(directive.to_owned(), |line, n| format!("{line} x{n}"));
    for (line, cause) in [
        ("keepalife 2", "unknown directive"),
        ("keepalive 0,5", "one value"),
        ("keepalive 15", "more than twice"),
        ("deadtime 99999999999999999999", "24 days"),
        ("initdead 29", "at least deadtime"),
        ("autojoin any", "not supported"),
        ("hbaping card", "not supported"),
        ("mcast eth0 694 1 0", "GROUP"),
        ("mcast eth0 192.0.2.1 694 1 0", "multicast address"),
        ("ping ELM", "already a node"),
        ("node \"oak\"", "without quotes"),
        ("respawn root ipfail", "absolute path"),
        ("apiauth x root", "uid="),
        ("logfile a\0b", "control character"),
        (&many("node", 99), "more than 100"),
        (&many("bcast", 64), "more than 64"),
    ] {
        let error = Config::parse("ha.cf", format!("{PAIR}{line}").as_bytes()).unwrap_err().to_string();
        assert!(error.starts_with("ha.cf:4: ") && error.contains(cause), "{error}");
    }
}

#[test]
fn each_limit_of_ha_cf_can_be_reached_but_not_exceeded() {
    fn names(count: usize) -> String {
        (0..count).map(|number| format!(" x{number}")).collect()
    }
    type Lines = fn(usize) -> String;

    // the pair has two nodes and one medium already
    let cases: [(usize, &str, Lines); 6] = [
        (100, "more than 100 nodes", |count| format!("node{}", names(count - 2))),
        (100, "more than 100 nodes and ping nodes", |count| format!("ping router\nnode{}", names(count - 3))),
        (64, "more than 64 media", |count| format!("bcast{}", names(count - 1))),
        (99, "at most 99 bytes", |length| format!("node {}", "x".repeat(length))),
        (31, "more than 31 bytes", |length| format!("apiauth {} uid=root", "x".repeat(length))),
        (24 * 86_400_000, "24 days", |millis| format!("initdead {millis}ms")),
    ];
    for (limit, cause, lines) in cases {
        let parse = |size| Config::parse("ha.cf", format!("{PAIR}{}\npacemaker on", lines(size)).as_bytes());
        parse(limit).expect(cause);

        let error = parse(limit + 1).unwrap_err().to_string();
        assert!(error.starts_with("ha.cf:4: "), "{error}");
        assert!(error.contains(cause), "{error}");
    }
}

#[test]
fn haresources_that_the_script_would_misread_has_a_clean_text() {
    let texts = [
        "ASH a b\r\n",
        "\u{feff}ash a b",
        "ash a \\ \nb\n",
        "ash a \\\n# c \\\nb\n",
        "ash \\\na b # c\n",
        "ash a b \\\n",
    ];
    for text in texts {
        let resources = Resources::parse("haresources", text.as_bytes(), &pair("")).unwrap();
        assert!(resources.needs_cleaning(), "{text:?}");
        assert_eq!(resources.clean_text(), b"ash a b\n");
    }
}

#[test]
fn forgotten_backslash_and_shared_key_are_reported() {
    let parse = |text: &str| Resources::parse("haresources", text.as_bytes(), &pair(""));
    assert!(parse("# a \\\nash a\n  b\n").unwrap_err().to_string().starts_with("haresources:3: \"b\" is not a node"));
    assert!(parse("ash a\nelm b a\n").unwrap().warnings()[0].to_string().starts_with("haresources:2: \"a\""));
}

#[test]
fn secrets_keep_their_bytes() {
    let seal = |keys: Keys| keys.seal(&Message::new("test"));
    let expected = |secret| seal(Keys::new(3, [(3, Key::new(Method::Sha1, secret))].into()).unwrap());
    for variant in variants("# keys\n1 crc\n3 SHA1 \"a#ü\\\nauth 3 # new\n") {
        assert_eq!(seal(parse_authkeys("authkeys", &variant).unwrap()), expected("\"a#ü\\".as_bytes()));
    }
    assert_eq!(seal(parse_authkeys("authkeys", b"auth 3\n3 sha1 f\xfcr more").unwrap()), expected(b"f\xfcr"));
}

#[test]
fn errors_in_authkeys_name_the_line_but_no_secret() {
    for line in ["hush", "1 hush", "1 crc hush", "16 md5 hush", "auth hush", "1 sha1", "auth 2"] {
        let error = parse_authkeys("authkeys", format!("1 md5 hush\n{line}").as_bytes()).unwrap_err().to_string();
        assert!(error.starts_with("authkeys:2: ") && !error.contains("hush"), "{error}");
    }
}

#[test]
fn no_break_space_of_latin_1_is_refused_outside_comments() {
    let error = Resources::parse("haresources", b"#\xa0\nash a\xa0b", &pair("")).unwrap_err().to_string();
    assert!(error.starts_with("haresources:2: ") && error.contains("UTF-8"), "{error}");
    assert!(parse_authkeys("authkeys", b"auth 1\n1 md5\xa0secret").is_err());
}
