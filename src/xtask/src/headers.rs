//! Header parity: bindgen must read the same declarations in Systole's headers as in the reference's.

use crate::{Result, layout, run};
use std::{
    fs,
    path::{Path, PathBuf},
    process::Command,
};

/// The reference's headers.
const REFERENCE: &str = "/usr/include";

/// The headers of one project: their folders below an include folder, the files whose declarations are compared, and the
/// pkg-config names of what they include.
struct Family {
    /// The folder below an include folder that programs have in their include path.
    base: &'static str,
    /// The headers' folder below the base.
    folder: &'static str,
    /// A regular expression for the headers in that folder whose declarations are compared.
    compared_files: &'static str,
    packages: &'static [&'static str],
}

const FAMILIES: [Family; 2] = [
    Family { base: "", folder: "corosync", compared_files: "[a-z]+\\.h", packages: &[] },
    Family {
        base: "pacemaker",
        folder: "crm",
        compared_files: "(cib(/[a-z_]+)?|lrmd|services(_compat)?|stonith-ng)\\.h",
        packages: &["glib-2.0", "libxml-2.0"],
    },
];

/// Returns the number of headers, and the first difference of each header that differs from the reference's.
/// Counts Systole's header as different if it can't be parsed. Fails if the reference's can't be parsed.
pub(crate) fn find_differences() -> Result<(usize, Vec<String>)> {
    let systole = layout::root().join("include");
    let (mut count, mut found) = (0, Vec::new());
    for family in &FAMILIES {
        let base = systole.join(family.base);
        for header in list_files(&base.join(family.folder))? {
            let name = header.strip_prefix(&base).unwrap_or(&header);
            let expected = family.declarations(Path::new(REFERENCE), name)?;
            if !expected.contains("pub ") {
                return Err(format!("{}: bindgen finds no declaration", name.display()));
            }
            count += 1;
            match family.declarations(&systole, name) {
                Ok(declarations) => {
                    if let Some((a, b)) = first_difference(&expected, &declarations) {
                        found.push(format!("{}: reference `{a}`, Systole `{b}`", name.display()));
                    }
                }
                Err(reason) => found.push(reason),
            }
        }
    }
    Ok((count, found))
}

/// Returns all files in and below a folder, sorted.
pub(crate) fn list_files(folder: &Path) -> Result<Vec<PathBuf>> {
    let entries = fs::read_dir(folder).map_err(|error| format!("{}: {error}", folder.display()))?;
    let mut found = Vec::new();
    for path in entries.flatten().map(|entry| entry.path()) {
        if path.is_dir() { found.extend(list_files(&path)?) } else { found.push(path) }
    }
    found.sort();
    Ok(found)
}

impl Family {
    /// Returns the declarations in a header as Rust, one item per line, in bindgen's order. Headers that Systole does not have
    /// are taken from the reference.
    fn declarations(&self, include: &Path, name: &Path) -> Result<String> {
        let header = include.join(self.base).join(name).display().to_string();
        let folders = [include, Path::new(REFERENCE)].map(|include| format!("-I{}", include.join(self.base).display()));
        // bindgen tries the pattern for each of GLib's declarations. With a fixed beginning, it fails at once
        let [own, other] =
            [include, Path::new(REFERENCE)].map(|include| literal(&include.join(self.base).join(self.folder)));
        let mut builder = bindgen::Builder::default()
            .header(&header)
            .allowlist_file(format!("({own}|{other})/{}", self.compared_files))
            .clang_args(folders)
            .generate_comments(false)
            .generate_inline_functions(true)
            .layout_tests(true)
            .formatter(bindgen::Formatter::None);
        if !self.packages.is_empty() {
            let flags = run::output(Command::new("pkg-config").arg("--cflags").args(self.packages))?;
            // declared by other projects, and long
            builder = builder.clang_args(flags.split_whitespace()).allowlist_recursively(false);
        }
        let bindings = builder.generate().map_err(|error| format!("{header}: {error}"))?;
        // the reference's name for this parameter is not C++
        let text = bindings.to_string().replace("namespace :", "name_space :").replace("namespace:", "name_space:");
        Ok(text.replace(';', ";\n").replace('}', "}\n"))
    }
}

/// Returns a regular expression that matches only this path.
fn literal(path: &Path) -> String {
    path.to_string_lossy().chars().map(|character| character.escape_unicode().to_string()).collect()
}

/// Returns the first pair of lines that differ, with `(nothing)` for a missing line. `None` if all lines are equal.
fn first_difference(left: &str, right: &str) -> Option<(String, String)> {
    let (mut a, mut b) = (left.lines(), right.lines());
    loop {
        match (a.next(), b.next()) {
            (None, None) => return None,
            (left, right) if left == right => {}
            (left, right) => {
                return Some((left.unwrap_or("(nothing)").to_owned(), right.unwrap_or("(nothing)").to_owned()));
            }
        }
    }
}
