//! Checks the symbols that programs import against Systole's libraries, for each kind of installation.
//!
//! Those libraries are not installed yet, so `exports.txt` lists their symbols. `make status ONLY=preflight` keeps it true.

use super::{abridge, unexamined};
use crate::{Finding, Severity};
use core_types::{Release, paths::DAEMON_PROGRAMS};
use schemars::JsonSchema;
use serde::Serialize;
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::LazyLock,
};

/// The lists of `exports.txt`: `programs`, the SONAMEs in `alongside` and `alongside-VERSION`, and the symbols of each SONAME.
static LISTS: LazyLock<BTreeMap<&str, BTreeSet<&str>>> = LazyLock::new(|| {
    let lists = include_str!("exports.txt").split('[').filter_map(|list| list.split_once(']'));
    lists.map(|(name, words)| (name, words.split_whitespace().collect())).collect()
});

fn is_listed(list: &str, word: &str) -> bool {
    LISTS.get(list).is_some_and(|words| words.contains(word))
}

/// Returns the SONAMEs of the libraries that Systole can replace.
pub fn cluster_libraries() -> impl Iterator<Item = &'static str> {
    LISTS.keys().copied().filter(|name| name.starts_with("lib"))
}

/// Returns whether Systole can replace the library with this SONAME or file name.
#[must_use]
pub fn is_cluster_library(name: &str) -> bool {
    cluster_libraries()
        .filter_map(|soname| name.strip_prefix(soname))
        .any(|rest| rest.is_empty() || rest.starts_with('.'))
}

/// Returns whether a file is one of upstream's own programs, which are replaced together with their libraries.
#[must_use]
pub fn is_part_of_stack(path: &str) -> bool {
    let (directory, name) = path.trim_end_matches(".debian").rsplit_once('/').unwrap_or_default();
    let is_private = DAEMON_PROGRAMS.contains(&directory);
    ((is_private || directory == "/usr/sbin") && is_listed("programs", name))
        || (is_private && name.starts_with("cts-"))
}

/// What the loader sees of a program or a library.
#[derive(Clone, Debug, Default)]
pub struct Linkage {
    /// The SONAMEs of the libraries that it needs.
    pub needed: Vec<String>,
    /// The symbols that it cannot do without.
    pub imports: BTreeSet<String>,
    /// The symbols that it defines.
    pub exports: BTreeSet<String>,
}

/// A program, or a library or plugin, that uses the cluster's libraries.
#[derive(Clone, Debug, Serialize, JsonSchema)]
pub struct Program {
    /// Its file.
    pub path: String,
    /// Whether a process has loaded it.
    #[serde(rename = "running")]
    pub is_running: bool,
    /// The symbols that it would miss.
    pub missing: MissingSymbols,
    /// The libraries that it needs, but that were not found. Its imports from those are not checked.
    pub unread_libraries: Vec<String>,
}

/// The symbols that a program would miss, for each kind of installation.
#[derive(Clone, Debug, Serialize, JsonSchema)]
pub struct MissingSymbols {
    /// With Systole's packages alongside the distribution's.
    pub alongside: BTreeSet<String>,
    /// With the standalone packages.
    pub standalone: BTreeSet<String>,
}

impl Program {
    /// Checks a file. `installed` has upstream's libraries by SONAME: they tell which imports are the cluster's.
    #[must_use]
    pub fn check(path: String, linkage: &Linkage, installed: &BTreeMap<String, Linkage>, release: Release) -> Program {
        let mut loaded = BTreeMap::new();
        let mut pending: Vec<&String> = linkage.needed.iter().collect();
        while let Some(soname) = pending.pop() {
            if let Some(library) = installed.get(soname)
                && loaded.insert(soname.as_str(), library).is_none()
            {
                pending.extend(&library.needed);
            }
        }

        let missing_if = |is_replaced: &dyn Fn(&str) -> bool| {
            let was_there = |symbol: &&String| loaded.values().any(|library| library.exports.contains(*symbol));
            let stays = |symbol: &str| {
                loaded.iter().any(|(soname, library)| {
                    if is_replaced(soname) { is_listed(soname, symbol) } else { library.exports.contains(symbol) }
                })
            };
            linkage.imports.iter().filter(was_there).filter(|symbol| !stays(symbol)).cloned().collect()
        };
        let of_release = format!("alongside-{}", release.version());
        let alongside = missing_if(&|soname| is_listed("alongside", soname) || is_listed(&of_release, soname));
        let missing = MissingSymbols { alongside, standalone: missing_if(&|_| true) };
        let unread = linkage.needed.iter().filter(|soname| !installed.contains_key(*soname));
        Program { path, is_running: false, missing, unread_libraries: unread.cloned().collect() }
    }

    /// Returns with which kinds of installation it runs.
    #[must_use]
    pub fn finding(&self) -> Finding {
        let name = format!("{}{}", self.path, if self.is_running { " (running)" } else { "" });
        let (severity, packages, missing, advice) = if !self.missing.alongside.is_empty() {
            let advice = "Rebuild it with the public API only, or leave out Systole's packages of libraries";
            (Severity::Critical, "either kind of installation", &self.missing.alongside, advice)
        } else if !self.missing.standalone.is_empty() {
            let advice = "It runs if you install Systole alongside the distribution's packages";
            (Severity::Warning, "the standalone packages", &self.missing.standalone, advice)
        } else if !self.unread_libraries.is_empty() {
            let text =
                format!("{name} was not checked, because the search did not find {}", abridge(&self.unread_libraries));
            return unexamined(Severity::Warning, &self.path, text, "Name the libraries' directory with --programs");
        } else {
            let text = format!("{name} finds its symbols in both kinds of installation");
            return Finding::new(Severity::Ok, "program", &self.path, text);
        };

        let text = format!("{name} would not run with {packages}: Systole does not export {}", abridge(missing));
        Finding::new(severity, "missing-symbol", &self.path, text).advise(advice)
    }
}
