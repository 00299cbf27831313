//! Files such as `/etc/default/sbd` are read as systemd reads them.

use core_diagnosis::Variables;

#[test]
fn quotes_escapes_and_comments_follow_systemd() {
    for (text, expected) in [
        ("A=\"a;\\\nb;\\\nc\"\n", Some("a;b;c")),
        ("A=a;\\\n b \n", Some("a; b")),
        ("A='a\\\nb'", Some("a\\\nb")),
        ("  A = \"a\" 'b' c \"d\"\r\n", Some("abc \"d\"")),
        ("A=\"\\\"\\x\"", Some("\"\\x")),
        ("A=5 # seconds", Some("5 # seconds")),
        ("A=a\\  \n", Some("a ")),
        ("A=1\n#A=2\n ;A=3\nA\n", Some("1")),
        ("B=\"\nA=1\n\"", None),
        ("export A=1", None),
    ] {
        assert_eq!(Variables::parse([text]).get("A"), expected, "{text:?}");
    }
}

#[test]
fn a_later_file_overrides_an_earlier_one_and_inherits_no_open_quote() {
    assert_eq!(Variables::parse(["A=1\nB='x", "A="]).iter().collect::<Vec<_>>(), [("A", ""), ("B", "x")]);
}

#[test]
fn skipped_settings_are_named_with_their_cause() {
    assert_eq!(
        Variables::find_skipped("\u{feff}A=1\nexport B=2\nC=3".as_bytes()),
        ["A, because a byte-order mark precedes it", "B, because `export` precedes it"]
    );
    assert_eq!(Variables::find_skipped(b"# f\xfcr\nA=1"), [""; 0]);
    for content in [&b"A=1\nB=f\xfcr"[..], b"A\0=\0x\0"] {
        assert_eq!(Variables::parse([content]).get("A"), None);
        assert_eq!(Variables::find_skipped(content), ["all settings, because the file is not in UTF-8"]);
    }
}
