//! The facts of upstream's releases, in a file for each generation of Pacemaker's libraries.
//!
//! A line in brackets names a header or library, and the releases that have the facts below it.

use super::{Fact, Facts};
use crate::workspace::read_text;
use std::{collections::BTreeMap, fs, path::PathBuf};
use xtask::{Result, generation::Generation, layout};

const INTRODUCTION: &str =
    "# What Pacemaker's releases offer to C programs on 64-bit Linux. `make store-api` writes this file.\n";

/// The facts of each release, by its version.
pub type Releases = BTreeMap<String, Facts>;

fn path(generation: &Generation) -> PathBuf {
    layout::root().join(format!("tests/abi/releases/pacemaker-{}.txt", generation.abi()))
}

/// Returns the stored releases of a generation.
pub fn load(generation: &Generation) -> Result<Releases> {
    let path = path(generation);
    parse(&read_text(&path)?).map_err(|line| format!("{}: `{line}` is not understood", path.display()))
}

/// Stores the facts of a release in place of its earlier ones.
pub fn save(generation: &Generation, version: &str, facts: &Facts) -> Result<()> {
    let mut releases = load(generation)?;
    releases.insert(version.to_owned(), facts.clone());

    let path = path(generation);
    fs::write(&path, format(&releases)).map_err(|error| format!("{}: {error}", path.display()))
}

/// Reads a file's text. The error is the first invalid line.
fn parse(text: &str) -> std::result::Result<Releases, &str> {
    let mut releases = Releases::new();
    let mut section = None;
    for line in text.lines().filter(|line| !line.is_empty() && !line.starts_with('#')) {
        if line.starts_with('[') {
            section = line.trim_matches(['[', ']']).split_once(": ");
            continue;
        }

        let (place, versions) = section.ok_or(line)?;
        let fact = Fact::parse(place, line).ok_or(line)?;
        for version in versions.split(' ') {
            releases.entry(version.to_owned()).or_default().insert(fact.clone());
        }
    }
    Ok(releases)
}

fn format(releases: &Releases) -> String {
    // By length first, so that 2.1.10 follows 2.1.9.
    let mut versions: Vec<&str> = releases.keys().map(String::as_str).collect();
    versions.sort_by_key(|version| version.len());

    let mut sections: BTreeMap<(&str, String), String> = BTreeMap::new();
    for fact in releases.values().flatten().collect::<std::collections::BTreeSet<_>>() {
        let owners: Vec<&str> = versions.iter().copied().filter(|version| releases[*version].contains(fact)).collect();
        sections.entry((&fact.place, owners.join(" "))).or_default().push_str(&format!("{fact}\n"));
    }

    let sections = sections.iter().map(|((place, owners), lines)| format!("\n[{place}: {owners}]\n{lines}"));
    INTRODUCTION.to_owned() + &sections.collect::<String>()
}
