//! The C libraries of all families, and the selection of some of them for `make libs`.

use crate::{
    Result,
    families::FAMILIES,
    generation::Generation,
    layout::{self, LIBRARIES},
    requirements::{self, Requirement},
    run,
};
use clap::Args;
use std::fs;

/// The name of Corosync's family.
pub(crate) const COROSYNC: &str = "corosync";

/// The name of Pacemaker's family.
pub(crate) const PACEMAKER: &str = "pacemaker";

/// A C library.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Library {
    /// Its name without `lib`.
    pub name: &'static str,
    /// The version in its file's name.
    pub version: &'static str,
    /// The name under which cargo builds it.
    pub product: String,
    pub(crate) family: &'static str,
    /// Its name for pkg-config.
    pub(crate) module: String,
}

/// Returns the libraries of all families, with one generation of Pacemaker's.
pub fn all(generation: &Generation) -> Vec<Library> {
    let library = |family, (name, version): (&'static str, &'static str), prefix: &str| Library {
        name,
        version,
        product: name.to_owned(),
        family,
        module: format!("{prefix}{name}"),
    };

    let mut all = Vec::from(LIBRARIES.map(|file| library(COROSYNC, file, "lib")));
    for file in generation.libraries {
        let module = layout::pacemaker_module(file.0);
        all.push(Library { product: generation.product(file), module, ..library(PACEMAKER, file, "") });
    }
    for family in &FAMILIES {
        all.extend(family.libraries.iter().map(|file| library(family.name, *file, family.module_prefix)));
    }
    all
}

impl Library {
    /// Returns the pkg-config names of what a program needs beside this library, including other projects'.
    fn needed_modules(&self, generation: &Generation) -> Result<Vec<String>> {
        // As upstream's, these libraries load others that their pkg-config files do not name.
        let loaded: &[&str] = match self.name {
            "sam" => &["libquorum", "libcmap"],
            "clm" => &["ccmclient"],
            _ if self.family == COROSYNC => &["libcorosync_common"],
            _ => &[],
        };

        let path = layout::root().join(generation.pkgconfig_template(&self.module));
        let template = fs::read_to_string(&path).map_err(|error| format!("{}: {error}", path.display()))?;
        let required = template.lines().filter_map(|line| line.strip_prefix("Requires:"));
        Ok(required.flat_map(str::split_whitespace).chain(loaded.iter().copied()).map(str::to_owned).collect())
    }
}

/// What the user has asked for.
#[derive(Args, Clone, Debug, Default)]
pub struct Request {
    /// Libraries such as cpg or libcib, and families: corosync, pacemaker, heartbeat, ais. By default all.
    #[arg(long, default_value = "")]
    pub libs: String,
    /// Programs to add, such as corosync or corosync-tools.
    #[arg(long, default_value = "")]
    pub programs: String,
}

/// Some libraries with all that they need of Systole's, and some programs.
#[derive(Debug)]
pub struct Selection {
    pub(crate) generation: &'static Generation,
    /// The libraries, in the order in which they were found.
    pub libraries: Vec<Library>,
    pub(crate) programs: Vec<&'static str>,
}

impl Selection {
    /// Resolves a request. The error for an unknown name lists the known ones.
    pub fn of(request: &Request, generation: &'static Generation) -> Result<Selection> {
        let known = all(generation);
        let mut waiting = Vec::new();
        for word in words(&request.libs) {
            waiting.extend(find_libraries(word, &known)?);
        }
        if waiting.is_empty() {
            waiting.extend(&known);
        }

        let mut libraries = Vec::new();
        while let Some(library) = waiting.pop() {
            if !libraries.contains(library) {
                let needed = library.needed_modules(generation)?;
                waiting.extend(known.iter().filter(|other| needed.contains(&other.module)));
                libraries.push(library.clone());
            }
        }

        let programs = words(&request.programs).map(find_program).collect::<Result<_>>()?;
        Ok(Selection { generation, libraries, programs })
    }

    /// Returns whether one of the libraries belongs to a family.
    pub(crate) fn has_family(&self, family: &str) -> bool {
        self.libraries.iter().any(|library| library.family == family)
    }

    /// Returns the names under which cargo builds the libraries and programs.
    pub(crate) fn products(&self) -> Vec<&str> {
        let libraries = self.libraries.iter().map(|library| library.product.as_str());
        libraries.chain(self.programs.iter().copied()).collect()
    }
}

/// Splits a setting at spaces and commas.
fn words(setting: &str) -> impl Iterator<Item = &str> {
    setting.split([' ', ',']).filter(|word| !word.is_empty())
}

/// Returns the libraries of a family, or else the one with this name. `pacemaker` is the family, and `libpacemaker` the library.
fn find_libraries<'a>(word: &str, known: &'a [Library]) -> Result<Vec<&'a Library>> {
    let mut found: Vec<&Library> = known.iter().filter(|library| library.family == word).collect();
    if found.is_empty() {
        let name = word.strip_prefix("lib").unwrap_or(word);
        found.extend(known.iter().filter(|library| library.name == name));
    }
    if !found.is_empty() {
        return Ok(found);
    }

    let mut message = format!("LIBS: there is no library or family '{word}'. Choose from:");
    for family in known.chunk_by(|one, next| one.family == next.family) {
        let names: Vec<String> = family.iter().map(|library| format!("lib{}", library.name)).collect();
        message.push_str(&format!("\n  {}: {}", family[0].family, names.join(" ")));
    }
    Err(message)
}

fn find_program(word: &str) -> Result<&'static str> {
    layout::programs().find(|name| *name == word).ok_or_else(|| {
        let known: Vec<&str> = layout::programs().collect();
        format!("PROGRAMS: there is no program '{word}'. Choose from: {}", known.join(" "))
    })
}

/// Returns what the system must have to build some crates, which are given as cargo's options.
pub(crate) fn requirements_of(packages: &[String]) -> Result<Vec<Requirement>> {
    // Unlike `cargo metadata`, this command leaves out the features that only other crates of the workspace enable.
    let mut cargo = run::cargo();
    cargo.args(["tree", "--locked", "--edges=normal", "--prefix=none"]).args(packages);
    let tree = run::output(&mut cargo)?;

    let crates: Vec<&str> = tree.lines().filter_map(|line| line.split(' ').next()).collect();
    Ok(requirements::of_crates(&crates))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{
        build,
        generation::{NEWER, OLDER},
    };

    fn select(libs: &str, programs: &str, generation: &'static Generation) -> Result<Selection> {
        Selection::of(&Request { libs: libs.to_owned(), programs: programs.to_owned() }, generation)
    }

    fn products(libs: &str, generation: &'static Generation) -> String {
        let selection = select(libs, "", generation).unwrap();
        let mut products = selection.products();
        products.sort_unstable();
        products.join(" ")
    }

    fn packages(libs: &str, programs: &str) -> String {
        let crates = build::packages_making(&select(libs, programs, &OLDER).unwrap().products()).unwrap();
        let needed = requirements_of(&crates).unwrap();
        let mut names: Vec<&str> = needed.iter().map(|requirement| requirement.package).collect();
        names.retain(|name| !["binutils", "lld"].contains(name));
        names.sort_unstable();
        names.dedup();
        names.join(" ")
    }

    #[test]
    fn a_library_comes_with_those_that_it_needs() {
        assert_eq!(products("cpg", &OLDER), "corosync_common cpg");
        assert_eq!(products("libsam,SaLck", &OLDER), "SaLck cmap corosync_common quorum sam");
        assert_eq!(products("lrmd", &OLDER), "crmcommon crmservice lrmd stonithd");
        assert_eq!(products("cib", &NEWER), "cib54 crmcommon68 pe_rules51");
    }

    #[test]
    fn pacemaker_is_the_family_and_libpacemaker_the_library() {
        assert!(products("pacemaker", &OLDER).contains("crmcluster"));
        assert!(!products("libpacemaker", &OLDER).contains("crmcluster"));
        assert_eq!(select("", "", &OLDER).unwrap().libraries.len(), all(&OLDER).len());
    }

    #[test]
    fn an_unknown_name_is_refused_with_the_known_ones() {
        let error = select("cpg cgp", "", &OLDER).unwrap_err();
        assert!(error.contains("'cgp'"), "{error}");
        assert!(error.contains("heartbeat: libhbclient"), "{error}");

        let error = select("cpg", "corosink", &OLDER).unwrap_err();
        assert!(error.contains("corosync-tools"), "{error}");
    }

    #[test]
    fn a_selection_needs_only_its_own_packages() {
        assert_eq!(packages("ais", ""), "gcc pkg-config");
        assert_eq!(packages("corosync", ""), "gcc libqb-dev pkg-config");
        assert_eq!(packages("clm", ""), "gcc libglib2.0-dev pkg-config");
        assert_eq!(packages("cpg", "corosync"), "clang gcc libknet-dev liblzma-dev libqb-dev libzstd-dev pkg-config");
        assert_eq!(
            packages("cib", ""),
            "clang gcc libglib2.0-dev libgnutls28-dev liblzma-dev libqb-dev libxml2-dev libxslt1-dev pkg-config"
        );
    }
}
