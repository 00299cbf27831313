//! Lists what an installed upstream has and Systole lacks: declarations, symbols, programs, their options, and cluster options.
//!
//! Whatever cannot be read or run is an error, so an empty list means that everything was compared.

pub(crate) mod programs;

use crate::facts::{self, Checker, Fact, Facts, stored};
use harness::abi;
use std::{
    collections::BTreeSet,
    path::{Path, PathBuf},
    process::Command,
};
use xtask::{Result, generation::Generation, layout, run, stage::Stage};

/// A system with Corosync and Pacemaker, including their headers.
pub struct Upstream {
    root: PathBuf,
    /// Pacemaker's release.
    version: String,
    /// Those of Pacemaker's headers.
    facts: Facts,
}

impl Upstream {
    /// Reads Pacemaker's headers in the system below `root`.
    pub fn at(root: &Path) -> Result<Upstream> {
        let root = root.canonicalize().map_err(|error| format!("{}: {error}", root.display()))?;
        let facts = facts::read(&root.join("usr/include/pacemaker"))?;
        let version = facts::pacemaker_version(&facts).ok_or("the headers do not define PACEMAKER_VERSION")?.to_owned();
        Ok(Upstream { root, version, facts })
    }

    fn generation(&self) -> &'static Generation {
        Generation::of_version(&self.version)
    }

    /// Returns the file that programs link with. Its SONAME may be one that we do not know.
    fn library(&self, name: &str) -> Result<PathBuf> {
        let directories =
            [xtask::layout::debian_libraries(&self.root), self.root.join("usr/lib64"), self.root.join("usr/lib")];
        let mut paths = directories.into_iter().map(|directory| directory.join(format!("lib{name}.so")));
        paths.find(|path| path.exists()).ok_or_else(|| format!("{} has no lib{name}.so", self.root.display()))
    }

    fn public_symbols(&self) -> BTreeSet<&str> {
        self.facts.iter().filter(|fact| fact.is_symbol()).map(|fact| fact.name.as_str()).collect()
    }

    /// Stores the facts of Pacemaker's release for the tests, and returns a line that says so. Headers alone are enough, but then
    /// the tests do not know which library has which symbol.
    pub fn store(&self) -> Result<String> {
        let mut facts = self.facts.clone();
        let public = self.public_symbols();
        let has_libraries = self.library("crmcommon").is_ok();
        for (name, _) in self.generation().libraries.iter().filter(|_| has_libraries) {
            let exported = abi::exported_names(&self.library(name)?)?;
            let exported = exported.iter().filter(|symbol| public.contains(symbol.as_str()));
            facts.extend(exported.map(|symbol| Fact::export(name, symbol)));
        }

        stored::save(self.generation(), &self.version, &facts)?;
        let source = if has_libraries { "headers and libraries" } else { "headers; it has no libraries" };
        Ok(format!("stored {} facts of Pacemaker {} from its {source}", facts.len(), self.version))
    }

    /// Returns a line for each thing that a staged Systole lacks.
    pub fn find_gaps(&self, stage: &Stage) -> Result<Vec<String>> {
        let mut gaps = Checker::new(&self.generation().headers())?.find_gaps(&self.facts)?;
        gaps.extend(self.compare_corosync_headers()?);

        let public = self.public_symbols();
        for library in self.generation().libraries {
            let product = self.generation().product(library);
            gaps.extend(self.compare_library(stage, library.0, &product, |symbol| public.contains(symbol))?);
        }
        for (name, _) in layout::LIBRARIES {
            gaps.extend(self.compare_library(stage, name, name, |_| true)?);
        }

        gaps.extend(programs::find_gaps(&self.root, &self.version, stage)?);
        Ok(gaps)
    }

    fn compare_corosync_headers(&self) -> Result<Vec<String>> {
        // In a copy, because the other system's C library is in the same directory.
        let copy = tempfile::tempdir().map_err(|error| format!("temporary directory: {error}"))?;
        run::output(Command::new("cp").arg("-r").arg(self.root.join("usr/include/corosync")).arg(copy.path()))?;
        Checker::new(&layout::root().join("include"))?.find_gaps(&facts::read(copy.path())?)
    }

    /// Compares a library with ours, which cargo builds as `product`.
    fn compare_library(
        &self,
        stage: &Stage,
        name: &str,
        product: &str,
        is_public: impl Fn(&str) -> bool,
    ) -> Result<Vec<String>> {
        let missing =
            abi::list_missing(&stage.built.join(format!("lib{product}.so")), &self.library(name)?, is_public)?;
        Ok(missing.iter().map(|symbol| format!("lib{name}: {symbol}")).collect())
    }
}
