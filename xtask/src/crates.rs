//! The crates that libraries and daemons are built from, as `cargo metadata` lists them.

use crate::{Result, run};
use serde_json::Value;
use std::{
    collections::{BTreeMap, BTreeSet},
    path::{Path, PathBuf},
};

/// A crate of the workspace, or one that it uses.
#[derive(Debug, Clone)]
pub(crate) struct Crate {
    pub(crate) name: String,
    pub(crate) version: String,
    /// The licence as an SPDX expression.
    pub(crate) license: String,
    pub(crate) authors: Vec<String>,
    /// The folder of its Cargo.toml.
    pub(crate) folder: PathBuf,
    /// Whether it belongs to this workspace.
    pub(crate) is_own: bool,
    /// Names of its programs and C libraries.
    products: Vec<String>,
    /// Whether only the compiler loads it, so that none of its code is linked.
    is_macro: bool,
    /// Ids of the crates that its library and programs link.
    links: Vec<String>,
}

/// All crates by id.
#[derive(Debug)]
pub(crate) struct Crates(BTreeMap<String, Crate>);

impl Crates {
    /// Runs `cargo metadata` for this machine's architecture, which downloads missing crates.
    pub(crate) fn read() -> Result<Crates> {
        let target = run::host_triple()?;
        let mut cargo = run::cargo();
        cargo.args(["metadata", "--format-version", "1", "--locked", "--filter-platform", &target]);
        let metadata = run::output(&mut cargo)?;
        let metadata = serde_json::from_str(&metadata).map_err(|error| format!("cargo metadata: {error}"))?;
        Ok(Crates::parse(&metadata))
    }

    /// Converts the output of `cargo metadata`. Missing fields become empty.
    fn parse(metadata: &Value) -> Crates {
        let links: BTreeMap<String, Vec<String>> = list(&metadata["resolve"]["nodes"])
            .iter()
            .map(|node| (text(&node["id"]), normal_dependencies(node)))
            .collect();
        let package = |package: &Value| {
            let id = text(&package["id"]);
            let found = Crate {
                name: text(&package["name"]),
                version: text(&package["version"]),
                license: text(&package["license"]),
                authors: list(&package["authors"]).iter().map(text).collect(),
                folder: Path::new(&text(&package["manifest_path"])).parent().unwrap_or(Path::new("")).to_owned(),
                is_own: package["source"].is_null(),
                products: target_names(package, &["bin", "cdylib"]),
                is_macro: !target_names(package, &["proc-macro"]).is_empty(),
                links: links.get(&id).cloned().unwrap_or_default(),
            };
            (id, found)
        };
        Crates(list(&metadata["packages"]).iter().map(package).collect())
    }

    /// Returns the folders that contain the folders of other projects' crates, such as cargo's registry.
    pub(crate) fn foreign_folders(&self) -> BTreeSet<PathBuf> {
        let foreign = self.0.values().filter(|found| !found.is_own);
        foreign.filter_map(|found| found.folder.parent().map(Path::to_owned)).collect()
    }

    /// Returns the workspace's crates that have these programs and C libraries, with their ids.
    pub(crate) fn making(&self, products: &[&str]) -> impl Iterator<Item = (&String, &Crate)> {
        let has_product = |found: &Crate| found.products.iter().any(|name| products.contains(&name.as_str()));
        self.0.iter().filter(move |(_, found)| found.is_own && has_product(found))
    }

    /// Returns the crates whose code is in these programs and C libraries of the workspace, sorted by name and version.
    pub(crate) fn linked_into(&self, products: &[&str]) -> Vec<&Crate> {
        let mut waiting: Vec<&String> = self.making(products).map(|(id, _)| id).collect();
        let mut seen = BTreeSet::new();
        while let Some(id) = waiting.pop() {
            let Some(found) = self.0.get(id).filter(|found| !found.is_macro) else { continue };
            if seen.insert(id) {
                waiting.extend(&found.links);
            }
        }
        let mut linked: Vec<&Crate> = seen.into_iter().filter_map(|id| self.0.get(id)).collect();
        linked.sort_by(|a, b| (&a.name, &a.version).cmp(&(&b.name, &b.version)));
        linked
    }
}

/// Returns the ids of a node's normal dependencies, without those of build scripts and tests.
fn normal_dependencies(node: &Value) -> Vec<String> {
    let is_normal = |dependency: &&Value| list(&dependency["dep_kinds"]).iter().any(|kind| kind["kind"].is_null());
    list(&node["deps"]).iter().filter(is_normal).map(|dependency| text(&dependency["pkg"])).collect()
}

/// Returns the names of a package's targets of these kinds.
fn target_names(package: &Value, kinds: &[&str]) -> Vec<String> {
    let is_chosen =
        |target: &&Value| list(&target["kind"]).iter().any(|kind| kinds.contains(&kind.as_str().unwrap_or_default()));
    list(&package["targets"]).iter().filter(is_chosen).map(|target| text(&target["name"])).collect()
}

/// Returns a JSON string's text, or an empty text for other values.
fn text(value: &Value) -> String {
    value.as_str().unwrap_or_default().to_owned()
}

/// Returns a JSON array's elements, or none for other values.
fn list(value: &Value) -> &[Value] {
    value.as_array().map_or(&[], Vec::as_slice)
}
