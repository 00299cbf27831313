//! Compares cmap_keys(7) with a running daemon: the page must describe each key and its type.

use crate::slow::daemon::{Conf, Daemon};
use crate::slow::machine::{in_namespaces, report_skipped};
use nix::sys::signal::Signal;
use std::path::Path;
use std::process::Command;

/// A tool of the reference, as distributions install it.
const CMAPCTL: &str = "/usr/sbin/corosync-cmapctl";
const PAGE: &str = include_str!("../../../../../man/cmap_keys.7");
/// The types that the tool prints.
const TYPES: [&str; 12] = ["i8", "u8", "i16", "u16", "i32", "u32", "i64", "u64", "flt", "dbl", "str", "bin"];

/// A key on the page, and its type if the page gives one.
struct Entry {
    pattern: String,
    kind: Option<&'static str>,
}

/// Returns the page's entries. Keys that share a paragraph share the type of the last one.
fn entries() -> Vec<Entry> {
    let page = PAGE.replace("\\-", "-");
    let lines: Vec<&str> = page.lines().collect();
    let mut found: Vec<Entry> = Vec::new();
    let mut group = 0;
    for pair in lines.windows(2) {
        let [".TP" | ".TQ", entry] = pair else { continue };
        if pair[0] == ".TP" {
            group = found.len();
        }
        let mut parts = entry.split(' ').skip(1);
        found.push(Entry { pattern: parts.next().unwrap_or_default().to_owned(), kind: None });
        let remark = entry.split_once('(').map_or_default(|(_, remark)| remark);
        let kind = TYPES.into_iter().find(|kind| remark.split([',', ')']).next() == Some(kind));
        found[group..].iter_mut().for_each(|entry| entry.kind = kind.or(entry.kind));
    }
    found
}

impl Entry {
    /// Returns whether the entry describes a key. Capital letters in a part of the pattern stand for any text.
    fn describes(&self, key: &str) -> bool {
        let (pattern, key) = (self.pattern.split('.'), key.split('.'));
        pattern.clone().count() == key.clone().count()
            && pattern.zip(key).all(|(pattern, key)| match pattern.find(|letter: char| letter.is_uppercase()) {
                Some(at) => key.len() > at && key.starts_with(&pattern[..at]),
                None => pattern == key,
            })
    }
}

fn list_keys(arguments: &[&str]) -> String {
    let mut command = Command::new(CMAPCTL);
    let output = command.env_remove("LD_LIBRARY_PATH").args(arguments).output().expect("the tool runs");
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8_lossy(&output.stdout).into_owned()
}

#[test]
fn every_key_is_described_with_its_type() {
    in_namespaces("manual::every_key_is_described_with_its_type", || {
        if !Path::new(CMAPCTL).exists() {
            return report_skipped("manual::every_key_is_described_with_its_type", "corosync-cmapctl is not installed");
        }
        Conf { logging: "logger_subsys {\n subsys: CPG\n debug: off\n }", ..Conf::default() }.write();
        let daemon = Daemon::start_serving();
        let (state, statistics) = (list_keys(&[]), list_keys(&["-m", "stats"]));
        daemon.stop(Signal::SIGTERM).assert("asked", 0, "exiting normally");
        let entries = entries();
        let mut wrong = Vec::new();
        let keys: Vec<&str> = state.lines().chain(statistics.lines()).collect();
        assert!(keys.len() > 150, "{} keys only:\n{}", keys.len(), keys.join("\n"));
        for line in keys {
            let (key, rest) = line.split_once(" (").unwrap_or((line, ""));
            let kind = rest.split(')').next().unwrap_or_default();
            let about: Vec<&Entry> = entries.iter().filter(|entry| entry.describes(key)).collect();
            if about.is_empty() {
                wrong.push(format!("not in cmap_keys(7): {line}"));
            } else if about.iter().any(|entry| entry.kind.is_some_and(|documented| documented != kind)) {
                wrong.push(format!("cmap_keys(7) gives another type: {line}"));
            }
        }
        assert!(wrong.is_empty(), "{}", wrong.join("\n"));
    });
}
