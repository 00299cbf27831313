//! Compares what the libraries define in Rust with what their headers declare: the type of every exported function and variable,
//! and the layout of every `repr(C)` structure, with the types in its function tables.
//!
//! The built libraries say what is exported, and a search of `src/capi` finds the structures. One that was not compared is an
//! error. The other modules of this crate compare the headers with upstream's.

mod compare;
mod families;
mod layout;
mod reader;
mod sources;
mod types;

use crate::workspace::{self, Library, Package, read_text, source_files};
use compare::{Comparison, Structures};
use harness::abi;
use reader::Reader;
use sources::{Module, Sources, arguments_of, attributes};
use std::{
    collections::{BTreeMap, BTreeSet},
    path::{Path, PathBuf},
    rc::Rc,
};
use syn::{ForeignItem, Item};
use types::Type;
use xtask::{Result, stage::Stage};

/// The list of the symbols and structures that no header describes.
const UNDECLARED: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/src/prototypes/undeclared.txt");

/// A crate in `src/capi`.
struct Crate {
    name: String,
    /// The directory in `src/capi` that it is in, or is.
    family: String,
    is_library: bool,
}

/// What the comparisons have found so far.
#[derive(Default)]
struct Findings {
    differences: BTreeSet<String>,
    /// The names of symbols that no header declares.
    undeclared: BTreeSet<String>,
    symbols: usize,
    structures: Structures,
}

/// Returns all differences between the libraries and their headers, and all that could not be compared.
pub fn find_differences(stage: &Stage) -> Result<Vec<String>> {
    let capi = xtask::layout::root().join("src/capi").canonicalize().map_err(|error| error.to_string())?;
    let (roots, crates) = list_crates(&capi)?;
    if let Some(other) = crates.iter().find(|found| found.is_library && !families::FAMILIES.contains(&&*found.family)) {
        return Err(format!("no headers are known for lib{}", other.name));
    }

    let mut findings = Findings::default();
    for name in families::FAMILIES {
        let sources = Sources::new(roots.clone(), name == "pacemaker-3");
        let headers = families::read_headers(name)?;
        let family = Family { name, sources, headers };

        let is_shared = |found: &Crate| !families::FAMILIES.contains(&&*found.family);
        for found in crates.iter().filter(|found| found.family == name || is_shared(found)) {
            family.compare_structures(found, &mut findings)?;
        }
        for found in crates.iter().filter(|found| found.family == name && found.is_library) {
            family.compare_symbols(found, stage, &mut findings)?;
        }
    }
    println!("compared {} symbols and {} structures", findings.symbols, findings.structures.len());

    for (file, name) in list_structures(&capi)?.difference(&findings.structures) {
        findings.undeclared.insert(format!("{}:{name}", file.strip_prefix(&capi).unwrap_or(file).display()));
    }
    let list = read_text(Path::new(UNDECLARED))?;
    let entries = list.lines().filter(|line| !line.starts_with('#')).flat_map(str::split_whitespace);
    let listed: BTreeSet<String> = entries.map(str::to_owned).collect();
    let unlisted = findings.undeclared.difference(&listed).map(|name| format!("{name}: no header describes it"));
    let stale = listed.difference(&findings.undeclared).map(|name| format!("{name}: remove it from undeclared.txt"));
    Ok(findings.differences.iter().cloned().chain(unlisted).chain(stale).collect())
}

/// Libraries that share their headers.
struct Family {
    name: &'static str,
    sources: Sources,
    /// The first header that has a declaration decides.
    headers: Vec<Rc<Module>>,
}

impl Family {
    fn readers(&self) -> impl Iterator<Item = Reader<'_>> {
        self.headers.iter().map(|header| Reader { sources: &self.sources, header })
    }

    /// Compares each symbol that a library exports.
    fn compare_symbols(&self, library: &Crate, stage: &Stage, findings: &mut Findings) -> Result<()> {
        let modules = self.sources.modules_of(&library.name)?;
        let symbols = abi::exported_names(&stage.built.join(format!("lib{}.so", library.name)))?;
        if symbols.is_empty() {
            return Err(format!("lib{} exports nothing", library.name));
        }

        let exports = list_exports(&modules);
        for symbol in symbols {
            let declared = self.readers().find_map(|reader| Some((reader, declaration(reader, &symbol)?)));
            let Some((reader, theirs)) = declared else {
                findings.undeclared.insert(symbol);
                continue;
            };
            let ours = match exports.get(&symbol) {
                Some((module, Item::Fn(function))) => reader.signature(module, &function.sig)?,
                Some((module, Item::Static(variable))) => reader.variable(module, &variable.ty)?,
                _ => return Err(format!("{symbol} is exported, but no ordinary function or variable defines it")),
            };
            let mut comparison = Comparison::new(reader);
            comparison.types(&symbol, &ours, &theirs?)?;
            findings.symbols += 1;
            findings.add(self.name, comparison);
        }
        Ok(())
    }

    /// Compares each structure of a crate that names one of the family's.
    fn compare_structures(&self, owner: &Crate, findings: &mut Findings) -> Result<()> {
        let modules = self.sources.modules_of(&owner.name)?;
        for module in modules.into_iter().filter(|module| families::uses(self.name, &module.file)) {
            let has_c_layout = |item: &&Rc<Item>| arguments_of(attributes(item), "repr").iter().any(|word| word == "C");
            for item in module.items.iter().filter(has_c_layout) {
                for reader in self.readers() {
                    let Type::Record(record) = reader.item(&module, item, Vec::new())? else { continue };
                    if record.is_generic() {
                        continue;
                    }

                    let mut comparison = Comparison::new(reader);
                    for c_record in comparison.counterparts(&record)? {
                        comparison.layouts(&record, &c_record)?;
                    }
                    let is_compared = !comparison.compared.is_empty();
                    findings.add(self.name, comparison);
                    if is_compared {
                        break;
                    }
                }
            }
        }
        Ok(())
    }
}

impl Findings {
    fn add(&mut self, family: &str, comparison: Comparison<'_>) {
        self.differences.extend(comparison.differences.iter().map(|difference| format!("{family}: {difference}")));
        self.structures.extend(comparison.compared);
    }
}

/// Returns the type with which a reader's header declares a symbol.
fn declaration(reader: Reader<'_>, symbol: &str) -> Option<Result<Type>> {
    match reader.header.declaration(symbol)? {
        ForeignItem::Fn(function) => Some(reader.signature(reader.header, &function.sig)),
        ForeignItem::Static(variable) => Some(reader.variable(reader.header, &variable.ty)),
        _ => None,
    }
}

/// Returns the functions and variables that these modules export, by their symbols.
fn list_exports(modules: &[Rc<Module>]) -> BTreeMap<String, (&Rc<Module>, &Item)> {
    let mut exports = BTreeMap::new();
    for module in modules {
        for item in &module.items {
            let name = match &**item {
                Item::Fn(function) => &function.sig.ident,
                Item::Static(variable) => &variable.ident,
                _ => continue,
            };

            for mark in arguments_of(attributes(item), "unsafe") {
                let symbol = match mark.strip_prefix("export_name=") {
                    Some(quoted) => quoted.trim_matches('"').to_owned(),
                    None if mark == "no_mangle" => name.to_string(),
                    None => continue,
                };
                exports.entry(symbol).or_insert((module, &**item));
            }
        }
    }
    exports
}

/// Returns the root file of each library crate of the workspace, and the crates in `capi`.
fn list_crates(capi: &Path) -> Result<(BTreeMap<String, PathBuf>, Vec<Crate>)> {
    let mut roots = BTreeMap::new();
    let mut crates = Vec::new();
    for Package { directory, library, .. } in workspace::packages()? {
        let Some(Library { name, root, is_for_c }) = library else { continue };
        roots.insert(name.clone(), root);
        if let Some(family) = directory.strip_prefix(capi).ok().and_then(|path| path.iter().next()) {
            crates.push(Crate { name, family: family.to_string_lossy().into(), is_library: is_for_c });
        }
    }
    Ok((roots, crates))
}

/// Returns the file and name of each `repr(C)` structure and union. Searches the text, so that it finds those in macros and
/// functions, too.
fn list_structures(capi: &Path) -> Result<Structures> {
    let mut found = BTreeSet::new();
    for file in source_files(capi, &["rs"])? {
        for rest in read_text(&file)?.split("#[repr(C").skip(1) {
            let words = rest.split(|letter: char| !letter.is_alphanumeric() && letter != '_');
            let mut words = words.skip_while(|word| !["struct", "union", "enum"].contains(word));
            if let (Some("struct" | "union"), Some(name)) = (words.next(), words.next()) {
                found.insert((file.clone(), name.to_owned()));
            }
        }
    }
    Ok(found)
}
