//! Compares the public API of a generation of pacemaker's libraries with Debian's: headers, declarations, macros and symbols.

use crate::{
    Result, abi,
    generation::Generation,
    headers::{list_files, read_declarations},
    layout, run,
    stage::Stage,
    tally::Tally,
};
use std::{
    collections::BTreeSet,
    fs,
    path::{Path, PathBuf},
    process::Command,
};

/// Headers that Systole leaves out: those of libpacemaker.
const LEFT_OUT: [&str; 1] = ["pacemaker.h"];

/// Number of differences that an error names.
const SHOWN: usize = 8;

/// Checks one generation against the system in the folder `root`.
pub(crate) fn check(tally: &mut Tally, stage: &Stage, generation: &Generation, root: &Path) {
    let (version, reference) = (generation.pacemaker, root.join("usr/include/pacemaker"));
    let declared = names_of_headers(&reference).and_then(|names| {
        tally.record(
            &format!("each header of {version} compiles alone, and has its macros"),
            compare_macros(&names, &reference, generation),
        );
        let expected = declarations(&names, &reference)?;
        let compared = declarations(&names, &generation.headers()).and_then(|found| {
            lacking("missing or different", &expected, &found).and(lacking("not in the reference", &found, &expected))
        });
        tally.record(&format!("declarations of {version}"), compared);
        Ok(expected)
    });
    let declared = match declared {
        Ok(declared) => declared,
        Err(reason) => return tally.fail(&format!("headers of {version}: {reason}")),
    };
    let words: BTreeSet<&str> = declared.iter().filter_map(|line| declared_symbol(line)).collect();
    for library in generation.libraries {
        let [_, soname, _] = layout::library_files(library);
        let built = stage.built.join(format!("lib{}.so", generation.product(library)));
        let reference = root.join(format!("usr/lib/{}-linux-gnu/{soname}", std::env::consts::ARCH));
        tally.record(
            &format!("public symbols of {soname}"),
            abi::compare(&built, &reference, |name| words.contains(name)),
        );
    }
}

/// Returns the name of the function or variable that one of bindgen's lines declares.
fn declared_symbol(line: &str) -> Option<&str> {
    let (_, rest) =
        ["pub fn ", "pub static mut ", "pub static "].into_iter().find_map(|before| line.split_once(before))?;
    rest.split([' ', '(', ':']).next()
}

fn names_of_headers(folder: &Path) -> Result<Vec<PathBuf>> {
    let names = list_files(folder)?.into_iter().filter_map(|path| Some(path.strip_prefix(folder).ok()?.to_owned()));
    Ok(names.filter(|name| !LEFT_OUT.iter().any(|other| name == Path::new(other))).collect())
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

/// Returns the declarations of all headers together, as Rust.
fn declarations(names: &[PathBuf], folder: &Path) -> Result<BTreeSet<String>> {
    // the deprecated parts are not meant to be included first
    let (late, early): (Vec<_>, Vec<_>) = names.iter().partition(|name| name.to_string_lossy().contains("compat"));
    let text: String = early.iter().chain(&late).map(|name| format!("#include <{}>\n", name.display())).collect();
    let all = layout::target()?.join("all-headers.h");
    fs::write(&all, text).map_err(|error| format!("{}: {error}", all.display()))?;
    Ok(read_declarations(&all, folder, &compiler_flags(folder)?)?.into_iter().collect())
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
