//! Compares corosync.conf(5), votequorum(5) and cmap_keys(7) with the sources that read and create the keys.
//!
//! A test of the daemon checks that it creates no key that the page lacks.

use core_corosync_engine::statistics::KEYS;
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

/// Words in the parser's sources that are not keys of the configuration: values, sections, parts of messages, and keys that the
/// daemon creates.
const NOT_KEYS: &str = "auto compression crypto hires ipv4 ipv6 logging native no none off on \
    shm socket system totem trace uidgid yes nodelist quorum resources interface \
    logger_subsys logging_daemon node process local_node_pos heuristics net";
/// Entries that only the page has: sections, keys that the monitor reads from the map, and nozzle's keys, which nothing reads.
const PAGE_ONLY: [&str; 10] =
    ["max", "recovery", "member", "device", "system", "ipaddr", "ipprefix", "macaddr", "memory_used", "load_15min"];

/// Returns the project's folder.
fn root() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR")).ancestors().nth(2).expect("this crate is two folders below the project's")
}

/// Returns the text of a file, by its path in the project. Panics if it can't be read.
fn read_project_file(path: &str) -> String {
    std::fs::read_to_string(root().join(path)).unwrap_or_else(|error| panic!("{path}: {error}"))
}

/// Returns the names of a page's paragraphs before the section on old keys.
fn page_entries(page: &str) -> Vec<String> {
    let page = read_project_file(page).replace("\\-", "-");
    let page = page.split(".SH OLD KEYS").next().unwrap_or_default();
    let lines: Vec<&str> = page.lines().collect();
    let named = lines.windows(2).filter(|pair| [".TP", ".TQ"].contains(&pair[0]));
    named.filter_map(|pair| Some(pair[1].split_once(' ')?.1.split(" \"").next()?.to_owned())).collect()
}

/// Returns the string literals of a source file, without its tests and comments.
fn literals(source: &str) -> Vec<String> {
    let code = source.split("#[cfg(test)]").next().unwrap_or_default();
    let lines = code.lines().filter(|line| !line.trim_start().starts_with("//"));
    lines.flat_map(|line| line.split('"').skip(1).step_by(2).map(str::to_owned).collect::<Vec<_>>()).collect()
}

/// Returns all Rust sources below a folder.
fn sources(folder: &str) -> Vec<PathBuf> {
    let mut found = Vec::new();
    let mut folders = vec![root().join(folder)];
    while let Some(folder) = folders.pop() {
        let entries = std::fs::read_dir(&folder).unwrap_or_else(|error| panic!("{}: {error}", folder.display()));
        for path in entries.flatten().map(|entry| entry.path()) {
            match path.extension() {
                None if path.is_dir() => folders.push(path),
                Some(extension) if extension == "rs" => found.push(path),
                _ => {}
            }
        }
    }
    found
}

/// Returns whether a text can be part of a key: two or more small letters, digits or underscores, with no underscore
/// first.
fn is_key_name(text: &str) -> bool {
    text.len() > 1
        && !text.starts_with('_')
        && text.chars().all(|letter| letter.is_ascii_lowercase() || letter.is_ascii_digit() || letter == '_')
}

/// Returns the last parts of the keys in the sources of the parser and of the code that reads the configuration. Panics
/// if a word of [`NOT_KEYS`] is no longer there.
fn configuration_keys_in_sources() -> BTreeSet<String> {
    let sections = ["totem", "quorum", "logging", "nodelist", "system", "resources", "uidgid"];
    let mut files = sources("src/core/corosync/config/src");
    let readers = ["corosync/engine/src/votequorum/config.rs", "corosync/engine/src/monitor/wd.rs"];
    files.extend(readers.map(|path| root().join("src/core").join(path)));
    let (mut keys, mut others) = (BTreeSet::new(), BTreeSet::new());
    for file in files {
        let whole = ["items.rs", "interface.rs", "timers.rs", "log/mod.rs"].iter().any(|name| file.ends_with(name));
        for literal in literals(&std::fs::read_to_string(&file).expect("a source")) {
            let path = literal.split_once('.').is_some_and(|(section, _)| sections.contains(&section));
            let last = literal.rsplit('.').next().unwrap_or_default();
            if (path || whole && (literal.starts_with('{') || !literal.contains('.'))) && is_key_name(last) {
                let names = if NOT_KEYS.split(' ').any(|word| word == last) { &mut others } else { &mut keys };
                names.insert(last.to_owned());
            }
        }
    }
    let stale: Vec<_> = NOT_KEYS.split(' ').filter(|word| !others.contains(*word)).collect();
    assert!(stale.is_empty(), "no longer in the sources: {stale:?}");
    keys
}

#[test]
fn configuration_keys_match_their_page() {
    let words = |entry: &str| entry.split([' ', ',', '{', '}']).map(str::to_owned).collect::<Vec<_>>();
    let mut page: BTreeSet<String> =
        page_entries("man/corosync.conf.5").iter().flat_map(|entry| words(entry)).collect();
    page.extend(page_entries("man/votequorum.5"));
    let old = read_project_file("man/corosync.conf.5");
    let old = old.split(".SH OLD KEYS").nth(1).and_then(|rest| rest.split(".SH").next()).expect("OLD KEYS");
    page.extend(old.split("\\fI").skip(1).filter_map(|rest| Some(rest.split_once("\\fP")?.0.to_owned())));
    let known = configuration_keys_in_sources();
    let unexplained: Vec<_> = known.iter().filter(|key| !page.contains(*key)).collect();
    assert!(unexplained.is_empty(), "read, but not in corosync.conf(5): {unexplained:?}");
    let unknown: Vec<_> = page
        .iter()
        .filter(|key| is_key_name(key) && !known.contains(*key) && !PAGE_ONLY.contains(&key.as_str()))
        .collect();
    assert!(unknown.is_empty(), "in corosync.conf(5), but not read: {unknown:?}");

    // The daemon warns of each key that this file lacks.
    let listed = read_project_file("src/core/corosync/config/src/slips.rs");
    let listed: BTreeSet<_> = listed.split([' ', '"', '.']).collect();
    let unlisted: Vec<_> = known.iter().filter(|key| !listed.contains(key.as_str())).collect();
    assert!(unlisted.is_empty(), "read, but not in slips.rs: {unlisted:?}");
}

/// Returns whether two names may be the same. `{...}` in sources (for several parts at the end) and capitals on the page match
/// anything.
fn may_match(page: &str, source: &str) -> bool {
    let (mut page, source): (Vec<_>, Vec<_>) = (page.split('.').collect(), source.split('.').collect());
    let open = |part: &str| part.contains('{') || part.contains(|letter: char| letter.is_uppercase());
    if source.last().is_some_and(|last| last.starts_with('{')) {
        page.truncate(source.len());
    }
    page.len() == source.len() && page.iter().zip(source).all(|(a, b)| open(a) || open(b) || *a == b)
}

#[test]
fn keys_created_at_run_time_match_their_page() {
    const PREFIXES: [&str; 6] = ["runtime.", "config.", "cfg.", "internal_configuration.", "pload.", "stats.clear."];
    let is_runtime_key =
        |name: &str| PREFIXES.iter().any(|prefix| name.starts_with(prefix) && name.len() > prefix.len());
    let page: Vec<String> = page_entries("man/cmap_keys.7").into_iter().filter(|name| is_runtime_key(name)).collect();
    let files = sources("src/core").into_iter().chain(sources("src/daemons"));
    let files = files.filter(|path| !path.components().any(|part| part.as_os_str() == "tests"));
    let made: BTreeSet<String> = files
        .flat_map(|path| literals(&std::fs::read_to_string(path).expect("a source")))
        .filter(|literal| is_runtime_key(literal) && !literal.ends_with('.') && !literal.contains(' '))
        .collect();
    let unexplained: Vec<_> = made.iter().filter(|key| !page.iter().any(|entry| may_match(entry, key))).collect();
    assert!(unexplained.is_empty(), "created, but not in cmap_keys(7): {unexplained:?}");
    let unknown: Vec<_> = page.iter().filter(|entry| !made.iter().any(|key| may_match(entry, key))).collect();
    assert!(unknown.is_empty(), "in cmap_keys(7), but not created: {unknown:?}");
}

#[test]
fn counters_match_their_page() {
    let counted: BTreeSet<String> =
        KEYS.iter().flat_map(|(object, names)| names.iter().map(move |name| format!("{object}.{name}"))).collect();
    let is_counter = |name: &String| name.starts_with("stats.") && !name.starts_with("stats.clear.");
    let page: BTreeSet<String> = page_entries("man/cmap_keys.7").into_iter().filter(is_counter).collect();
    assert_eq!(page.difference(&counted).collect::<Vec<_>>(), Vec::<&String>::new(), "on the page, but not counted");
    assert_eq!(counted.difference(&page).collect::<Vec<_>>(), Vec::<&String>::new(), "not on the page");
}
