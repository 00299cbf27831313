//! The copyright file of a package: Systole's licence, the projects that it reimplements, and the licences of all crates that
//! are linked into its files.

use crate::{Result, crates::Crate};
use std::{
    collections::{BTreeMap, BTreeSet},
    fmt::Write as _,
    fs,
    path::{Path, PathBuf},
};

/// The authors and licences of Systole and of the projects that it reimplements.
const CREDITS: &str = include_str!("../../../COPYRIGHT");

/// Beginnings of the names of files with licences, in lower case.
const NAMES: [&str; 5] = ["license", "licence", "copying", "copyright", "unlicense"];

/// Licences that Debian's base system has: the beginning of their text, and their file in `/usr/share/common-licenses`.
const COMMON: [(&str, &str); 6] = [
    ("Apache License Version 2.0, January 2004", "Apache-2.0"),
    ("GNU GENERAL PUBLIC LICENSE Version 2, June 1991", "GPL-2"),
    ("GNU GENERAL PUBLIC LICENSE Version 3, 29 June 2007", "GPL-3"),
    ("GNU LESSER GENERAL PUBLIC LICENSE Version 2.1, February 1999", "LGPL-2.1"),
    ("GNU LESSER GENERAL PUBLIC LICENSE Version 3, 29 June 2007", "LGPL-3"),
    ("GNU LIBRARY GENERAL PUBLIC LICENSE Version 2, June 1991", "LGPL-2"),
];

const APACHE: &str = "Apache-2.0";

/// Levels of folders within a crate that may have licences of bundled C sources.
const DEPTH: usize = 2;

/// Returns the text of the file, in Debian's machine-readable format.
pub(super) fn copyright(linked: &[&Crate]) -> Result<String> {
    let own: BTreeSet<String> = linked.iter().filter(|found| found.is_own).map(|found| found.license.clone()).collect();
    let mut text = format!(
        "Format: https://www.debian.org/doc/packaging-manuals/copyright-format/1.0/\nUpstream-Name: Systole\nComment:\n{}\n\
         Files: *\nCopyright: the authors of Systole\nLicense: {}\n {}\n\n\
         Files: rust/library/*\nCopyright: the Rust Project's contributors\nLicense: MIT or Apache-2.0\n {}\n",
        indent(CREDITS),
        own.iter().cloned().collect::<Vec<_>>().join(" and "),
        common_license_note("GPL-2 and /usr/share/common-licenses/LGPL-2.1"),
        common_license_note("Apache-2.0"),
    );
    // Most crates share the text of their licence with others of the same authors.
    let mut groups: BTreeMap<(String, String), Vec<&Crate>> = BTreeMap::new();
    for found in linked.iter().filter(|found| !found.is_own) {
        groups.entry((to_debian_license(&found.license), license_text(found)?)).or_default().push(found);
    }
    for ((license, license_text), crates) in groups {
        let files: Vec<String> = crates.iter().map(|found| format!("{}-{}/*", found.name, found.version)).collect();
        let holders = holders(&license_text, &crates);
        // Writing to a string can't fail.
        let _ignored = write!(
            text,
            "\nFiles: {}\nCopyright: {}\nLicense: {license}\n{}",
            files.join("\n "),
            holders.join("\n "),
            indent(&license_text),
        );
    }
    Ok(text)
}

/// Returns an SPDX expression in the words of Debian's format.
fn to_debian_license(expression: &str) -> String {
    expression.replace(" OR ", " or ").replace('/', " or ").replace(" AND ", " and ")
}

/// Returns the texts of a crate's licences, without repetitions.
fn license_text(found: &Crate) -> Result<String> {
    let mut texts = Vec::new();
    for file in find_license_files(&found.folder, DEPTH)? {
        let text = fs::read(&file).map_err(|error| format!("{}: {error}", file.display()))?;
        let text = String::from_utf8_lossy(&text).replace('\r', "");
        let words = text.split_whitespace().collect::<Vec<_>>().join(" ");
        let known = COMMON.iter().find(|(beginning, _)| words.contains(beginning));
        let text = known.map_or_else(|| text.trim_end().to_owned(), |(_, name)| common_license_note(name));
        if !texts.contains(&text) {
            texts.push(text);
        }
    }
    // some crates only name their licences; of several ones, the user may choose
    if texts.is_empty() && found.license.contains(APACHE) {
        texts.push(common_license_note(APACHE));
    }
    if texts.is_empty() { Err(format!("no licence in {}", found.folder.display())) } else { Ok(texts.join("\n\n")) }
}

/// Returns a sentence that refers to a licence in `/usr/share/common-licenses`, in place of its text.
fn common_license_note(name: &str) -> String {
    format!("The text is in /usr/share/common-licenses/{name}.")
}

/// Returns the licence files in a folder and up to `depth` levels below it, sorted.
fn find_license_files(folder: &Path, depth: usize) -> Result<Vec<PathBuf>> {
    let entries = fs::read_dir(folder).map_err(|error| format!("{}: {error}", folder.display()))?;
    let mut paths: Vec<PathBuf> = entries.flatten().map(|entry| entry.path()).collect();
    paths.sort();
    let mut found = Vec::new();
    for path in paths {
        let name = path.file_name().unwrap_or_default().to_string_lossy().to_lowercase();
        if path.is_dir() {
            if depth > 0 {
                found.extend(find_license_files(&path, depth - 1)?);
            }
        } else if NAMES.iter().any(|start| name.starts_with(start)) {
            found.push(path);
        }
    }
    Ok(found)
}

/// Returns the holders of the copyright as the licences' texts name them, or else the crates' authors.
fn holders(license_text: &str, crates: &[&Crate]) -> Vec<String> {
    let lines = license_text.lines().map(str::trim).filter(|line| line.starts_with("Copyright "));
    let mut holders: Vec<String> = lines.map(|line| line.trim_start_matches("Copyright ").to_owned()).collect();
    if holders.is_empty() {
        let authors: BTreeSet<String> = crates.iter().flat_map(|found| found.authors.clone()).collect();
        holders.extend(authors);
    }
    if holders.is_empty() {
        holders.push("the authors".to_owned());
    }
    holders.dedup();
    holders
}

/// Formats a text as the continuation of a field.
fn indent(text: &str) -> String {
    text.lines().map(|line| if line.trim().is_empty() { " .\n".to_owned() } else { format!(" {line}\n") }).collect()
}

#[cfg(test)]
mod tests {
    use super::{copyright, indent, to_debian_license};

    #[test]
    fn the_header_names_the_reimplemented_projects_with_authors_and_licences() {
        let text = copyright(&[]).expect("a text");
        let (header, _) = text.split_once("\n\n").expect("several paragraphs");
        for (project, author, license) in [
            ("Corosync", "MontaVista Software", "BSD-3-Clause"),
            ("Pacemaker", "the Pacemaker project contributors", "GPL-2.0-or-later"),
            ("libqb", "Red Hat", "LGPL-2.1-or-later"),
            ("kronosnet", "Red Hat", "LGPL-2.1-or-later"),
        ] {
            let credit = header.split("\n .\n ").find(|part| part.starts_with(project)).expect(project);
            assert!(credit.contains(author) && credit.contains(license), "{credit}");
        }
    }

    #[test]
    fn empty_lines_of_a_field_are_dots() {
        assert_eq!(indent("MIT\n\n  text"), " MIT\n .\n   text\n");
    }

    #[test]
    fn spdx_expressions_are_converted() {
        assert_eq!(to_debian_license("(Apache-2.0 OR MIT) AND BSD-3-Clause"), "(Apache-2.0 or MIT) and BSD-3-Clause");
        assert_eq!(to_debian_license("MIT/Apache-2.0"), "MIT or Apache-2.0");
    }
}
