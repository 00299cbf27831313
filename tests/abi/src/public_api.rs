//! Compares the public API of a generation of pacemaker's libraries with Debian's: headers, declarations, macros and symbols.

use crate::facts::{self, Checker};
use harness::abi;
use std::{
    collections::BTreeSet,
    fs,
    path::{Path, PathBuf},
    process::Command,
};
use xtask::{Result, generation::Generation, layout, packages, run, stage::Stage, tally::Tally};

/// The header of libpacemaker, which Debian 12 has only in its sources.
const LIBRARY_HEADER: &str = "pacemaker.h";

/// Number of differences that an error names.
const SHOWN: usize = 8;

/// Checks one generation against the system in the folder `root`.
pub fn check(tally: &mut Tally, stage: &Stage, generation: &Generation, root: &Path) {
    let version = generation.pacemaker;
    let declared = upstream_headers(generation, root).and_then(|reference| {
        let names = names_of_headers(&reference)?;
        tally.record(
            &format!("each header of {version} compiles alone, and has its macros"),
            compare_macros(&names, &reference, generation),
        );
        let expected = facts::read(&reference)?;
        let gaps = Checker::new(&generation.headers())?.find_gaps(&expected)?;
        let compared = lacking("missing or different", &gaps.into_iter().collect(), &BTreeSet::new());
        tally.record(&format!("declarations of {version}"), compared);
        Ok(expected)
    });
    let declared = match declared {
        Ok(declared) => declared,
        Err(reason) => return tally.fail(&format!("headers of {version}: {reason}")),
    };
    let words: BTreeSet<&str> =
        declared.iter().filter(|fact| fact.is_symbol()).map(|fact| fact.name.as_str()).collect();
    for library in generation.libraries {
        let [_, soname, _] = layout::library_files(library);
        let built = stage.built.join(format!("lib{}.so", generation.product(library)));
        let reference = xtask::layout::debian_libraries(root).join(&soname);
        tally.record(
            &format!("public symbols and dependencies of {soname}"),
            abi::compare(&built, &reference, |name| words.contains(name)),
        );
    }
}

/// Returns a directory with all of upstream's public headers: the system's, or a completed copy.
fn upstream_headers(generation: &Generation, root: &Path) -> Result<PathBuf> {
    let installed = root.join("usr/include/pacemaker");
    if installed.join(LIBRARY_HEADER).exists() {
        return Ok(installed);
    }

    let sources = packages::pacemaker_source_of((generation.pacemaker, generation.debian.1))?;
    let copy = layout::target()?.join(format!("headers-{}", generation.pacemaker));
    run::output(Command::new("cp").arg("-rT").arg(installed).arg(&copy))?;
    run::output(Command::new("cp").arg(sources.join("include").join(LIBRARY_HEADER)).arg(&copy))?;
    Ok(copy)
}

pub(crate) fn names_of_headers(folder: &Path) -> Result<Vec<PathBuf>> {
    let names =
        layout::list_files(folder)?.into_iter().filter_map(|path| Some(path.strip_prefix(folder).ok()?.to_owned()));
    Ok(names.collect())
}

/// Fails if `found` lacks some of `expected`.
pub(crate) fn lacking(what: &str, expected: &BTreeSet<String>, found: &BTreeSet<String>) -> Result<()> {
    let all: Vec<&str> = expected.difference(found).map(String::as_str).collect();
    if all.is_empty() {
        Ok(())
    } else {
        Err(format!("{} {what}:\n{}", all.len(), all[..all.len().min(SHOWN)].join("\n")))
    }
}

/// Returns C source that includes all of these headers.
pub(crate) fn include_all(names: &[PathBuf]) -> String {
    // the deprecated parts are not meant to be included first
    let (late, early): (Vec<_>, Vec<_>) = names.iter().partition(|name| name.to_string_lossy().contains("compat"));
    early.iter().chain(&late).map(|name| format!("#include <{}>\n", name.display())).collect()
}

/// Returns the options with which a compiler finds the headers in a folder, GLib's and libxml2's.
pub(crate) fn compiler_flags(folder: &Path) -> Result<Vec<String>> {
    let flags = run::output(Command::new("pkg-config").args(["--cflags", "glib-2.0", "libxml-2.0"]))?;
    Ok(flags.split_whitespace().map(str::to_owned).chain([format!("-I{}", folder.display())]).collect())
}

/// Checks that each header compiles alone if the reference's does, and that programs get the same macros of pacemaker from it.
fn compare_macros(names: &[PathBuf], reference: &Path, generation: &Generation) -> Result<()> {
    let own = generation.headers();
    let flags = [compiler_flags(reference)?, compiler_flags(&own)?];
    let compile = |flags: &[String], header: PathBuf, option: &[&str]| {
        run::output(Command::new("cc").args(flags).args(option).arg("-xc").arg(header))
    };
    let macros = |flags: &[String], header| -> Result<BTreeSet<String>> {
        let text = compile(flags, header, &["-E", "-dM"])?;
        // guards have no value
        let with_value = text.lines().filter(|line| line.trim_end().matches(' ').count() > 1);
        Ok(with_value.filter_map(|line| line.split([' ', '(']).nth(1)).map(str::to_owned).collect())
    };
    let all_text: String = names.iter().filter_map(|name| fs::read_to_string(reference.join(name)).ok()).collect();
    let defined: BTreeSet<&str> =
        all_text.split("define ").filter_map(|rest| rest.trim_start().split([' ', '(', '\t', '\n']).next()).collect();
    for name in names {
        let mut expected = macros(&flags[0], reference.join(name))?;
        expected.retain(|name| defined.contains(name.as_str()) && !name.ends_with("_H"));
        lacking(&format!("macros are missing in {}", name.display()), &expected, &macros(&flags[1], own.join(name))?)?;
        if let Err(reason) = compile(&flags[1], own.join(name), &["-fsyntax-only"]) {
            compile(&flags[0], reference.join(name), &["-fsyntax-only"]).map_or(Ok(()), |_| Err(reason))?;
        }
    }
    Ok(())
}
