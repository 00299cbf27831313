//! Rules for the `Cargo.toml` of each crate: licences that fit together, and no dependency that nothing uses.

use serde_json::Value;
use std::{
    collections::{BTreeMap, BTreeSet},
    fs,
    path::{Path, PathBuf},
    process::Command,
};

/// Crates that only generated code names, or that only have a build script.
const GENERATED: [&str; 2] = ["libloading", "sys-prerequisites"];

/// A crate of this workspace.
struct Package {
    license: String,
    folder: PathBuf,
    /// Names of the crates that it is built with, by kind: `None` for what its library and programs link.
    dependencies: Vec<(String, Option<String>)>,
}

/// Returns the crates of this workspace by name.
fn packages() -> BTreeMap<String, Package> {
    let mut cargo = Command::new(std::env::var_os("CARGO").unwrap_or_else(|| "cargo".into()));
    let output = cargo.args(["metadata", "--format-version", "1", "--no-deps"]).output().expect("cargo runs");
    let metadata: Value = serde_json::from_slice(&output.stdout).expect("JSON of cargo metadata");
    let text = |value: &Value| value.as_str().unwrap_or_default().to_owned();
    let list = |value: &Value| value.as_array().cloned().unwrap_or_default();
    let package = |package: Value| {
        let dependency =
            |dependency: &Value| (text(&dependency["name"]), dependency["kind"].as_str().map(str::to_owned));
        let dependencies = list(&package["dependencies"]).iter().map(dependency).collect();
        let manifest = PathBuf::from(text(&package["manifest_path"]));
        let folder = manifest.parent().expect("a manifest lies in a folder").to_owned();
        (text(&package["name"]), Package { license: text(&package["license"]), folder, dependencies })
    };
    list(&metadata["packages"]).into_iter().map(package).collect()
}

#[test]
fn lgpl_crates_link_no_gpl_crates() {
    let packages = packages();
    let mut linked = 0;
    for (name, package) in packages.iter().filter(|(_, package)| package.license.starts_with("LGPL")) {
        for (dependency, kind) in &package.dependencies {
            if let Some(found) = packages.get(dependency).filter(|_| kind.is_none()) {
                assert!(
                    found.license.starts_with("LGPL"),
                    "{name} is LGPL and links {dependency}, which is {}",
                    found.license
                );
                linked += 1;
            }
        }
    }
    assert!(linked > 50, "only {linked} dependencies between LGPL crates were found");
}

/// The one crate in `tests` that the product's own tests may use.
const SHARED_HELPER: &str = "test-doubles";

#[test]
fn the_product_and_xtask_depend_on_nothing_in_tests() {
    let packages = packages();
    let tests = Path::new(env!("CARGO_MANIFEST_DIR")).parent().expect("the folder of the tests");
    let is_test = |name: &str| name == "fuzz" || packages.get(name).is_some_and(|own| own.folder.starts_with(tests));
    assert!(is_test(SHARED_HELPER));

    let mut forbidden = Vec::new();
    for (name, package) in packages.iter().filter(|(name, _)| !is_test(name)) {
        for (dependency, kind) in &package.dependencies {
            let is_shared_helper = kind.as_deref() == Some("dev") && dependency == SHARED_HELPER;
            if is_test(dependency) && !is_shared_helper {
                forbidden.push(format!("{name}: {dependency}"));
            }
        }
    }
    assert!(forbidden.is_empty(), "dependencies on crates in tests/: {forbidden:#?}");
}

/// Returns a chain of dependencies from a crate to xtask, if there is one. It may have dependencies of every kind, but only the first
/// can be a dev-dependency, because cargo does not build those of other crates.
fn find_chain_to_xtask<'a>(packages: &'a BTreeMap<String, Package>, start: &'a str) -> Option<Vec<&'a str>> {
    let mut seen = BTreeSet::new();
    let mut chains = vec![vec![start]];
    while let Some(chain) = chains.pop() {
        let last = chain[chain.len() - 1];
        if last == "xtask" {
            return Some(chain);
        }

        for (dependency, kind) in &packages[last].dependencies {
            let is_built = last == start || kind.as_deref() != Some("dev");
            if is_built && packages.contains_key(dependency) && seen.insert(dependency) {
                chains.push([&chain[..], &[dependency.as_str()]].concat());
            }
        }
    }
    None
}

#[test]
fn a_dev_dependency_that_uses_xtask_is_found() {
    let package = |dependency: &str, kind: Option<&str>| Package {
        license: String::new(),
        folder: PathBuf::new(),
        dependencies: vec![(dependency.to_owned(), kind.map(str::to_owned))],
    };
    let packages = [
        ("daemon", package("library", None)),
        ("library", package("helper", Some("dev"))),
        ("helper", package("xtask", None)),
        ("xtask", package("clap", None)),
    ];
    let packages = packages.map(|(name, package)| (name.to_owned(), package)).into();

    assert_eq!(find_chain_to_xtask(&packages, "library"), Some(vec!["library", "helper", "xtask"]));
    assert_eq!(find_chain_to_xtask(&packages, "daemon"), None);
}

#[test]
fn the_product_does_not_depend_on_xtask() {
    let packages = packages();
    let product = Path::new(env!("CARGO_MANIFEST_DIR")).ancestors().nth(2).expect("the project's folder").join("src");
    let crates: Vec<_> = packages.iter().filter(|(_, package)| package.folder.starts_with(&product)).collect();
    assert!(crates.len() > 50, "only {} crates were found", crates.len());

    let chains: Vec<_> = crates.iter().filter_map(|(name, _)| find_chain_to_xtask(&packages, name)).collect();
    assert!(chains.is_empty(), "crates in src depend on xtask: {chains:?}");
}

/// Adds the text of all Rust files below a folder, other crates' left out.
fn read_sources(folder: &Path, text: &mut String) {
    for entry in fs::read_dir(folder).expect("a folder of the project") {
        let path = entry.expect("an entry").path();
        if path.is_dir() && !path.join("Cargo.toml").exists() {
            read_sources(&path, text);
        } else if path.extension().is_some_and(|extension| extension == "rs") {
            let source = fs::read_to_string(&path).expect("a source file");
            for other in source.lines().filter_map(|line| line.strip_prefix("#[path = \"")?.strip_suffix("\"]")) {
                text.push_str(&fs::read_to_string(folder.join(other)).expect("an included file"));
            }
            text.push_str(&source);
        }
    }
}

#[test]
fn every_dependency_is_used() {
    let mut unused = BTreeSet::new();
    for (name, package) in packages() {
        let mut text = String::new();
        // the libraries of pacemaker 3.0 have the sources of the others
        read_sources(
            Path::new(&package.folder.to_string_lossy().replace("/capi/pacemaker-3/", "/capi/pacemaker/")),
            &mut text,
        );
        for (dependency, _) in package.dependencies {
            let is_only_loaded = name == "system-components" && dependency.starts_with("capi-");
            let is_only_for_features = name == "xtask" && dependency == "bindgen";
            if is_only_loaded || is_only_for_features || GENERATED.contains(&dependency.as_str()) {
                continue;
            }
            let word = dependency.replace("md-5", "md5").replace('-', "_");
            if !text.contains(&format!("{word}::")) && !text.contains(&format!("use {word}")) {
                unused.insert(format!("{name}: {dependency}"));
            }
        }
    }
    assert!(unused.is_empty(), "dependencies that no source file names: {unused:#?}");
}
