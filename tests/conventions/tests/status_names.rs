//! Only `core_cib_model` spells out the XML names of the CIB's status section. Other product code uses its views or constants.
//!
//! Comments and unit tests may have the names, and so may log texts that only mention one.

use std::{
    fs,
    path::{Path, PathBuf},
};

/// The file that defines the names.
const NAMES: &str = "core/pacemaker/cib-model/src/status/names.rs";

/// Names that are ordinary words, or that also mean something else, such as a cluster option or a daemon.
const AMBIGUOUS: [&str; 9] =
    ["crmd", "expected", "interval", "join", "operation", "shutdown-lock", "status", "tickets", "uname"];

/// Sources that have some of the names for another purpose.
const EXEMPT: [&str; 3] = [
    // Messages have fields such as `rc-code`, too.
    "core/pacemaker/messages",
    // Digests leave out `crm-debug-origin` in any document, and the model builds on this crate.
    "core/pacemaker/xml/src/text.rs",
    // A directory is called `lrm`.
    "core/types/src/paths.rs",
];

/// Adds the Rust files below a directory, apart from tests.
fn find_sources(directory: &Path, found: &mut Vec<PathBuf>) {
    for entry in fs::read_dir(directory).expect("a directory of the project") {
        let path = entry.expect("an entry").path();
        if path.file_stem().is_some_and(|stem| stem == "tests") {
            continue;
        }

        if path.is_dir() {
            find_sources(&path, found);
        } else if path.extension().is_some_and(|extension| extension == "rs") {
            found.push(path);
        }
    }
}

/// Returns the numbered lines of a file without its comments and test modules.
fn product_lines(text: &str) -> Vec<(usize, &str)> {
    let mut found = Vec::new();
    let mut lines = (1..).zip(text.lines()).peekable();
    while let Some((number, line)) = lines.next() {
        if line == "#[cfg(test)]" && lines.next_if(|(_, next)| next.contains("mod ") && next.ends_with('{')).is_some() {
            lines.find(|(_, line)| *line == "}");
        } else if !line.trim_start().starts_with("//") {
            found.push((number, line));
        }
    }
    found
}

/// Returns whether a line has a name as a whole string, in an XPath, or as a tag.
fn spells_out(line: &str, name: &str) -> bool {
    line.match_indices(name).any(|(start, _)| {
        let next = line[start + name.len()..].chars().next();
        match line[..start].chars().next_back() {
            Some('"') => matches!(next, Some('"' | '/' | '[' | '{')),
            Some('/' | '@' | '<') => !next.is_some_and(|next| next.is_alphanumeric() || matches!(next, '_' | '-')),
            _ => false,
        }
    })
}

#[test]
fn only_the_model_spells_out_the_names_of_the_status_section() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../src");
    let definitions = fs::read_to_string(root.join(NAMES)).expect("the file with the names");
    let values = definitions.lines().filter_map(|line| line.strip_prefix("pub const ")?.split('"').nth(1));
    let names: Vec<&str> = values.filter(|name| !AMBIGUOUS.contains(name)).collect();
    assert!(names.len() > 25, "only these names were found: {names:?}");

    let mut sources = Vec::new();
    find_sources(&root, &mut sources);
    assert!(sources.len() > 500, "only {} files were found", sources.len());

    let mut found = Vec::new();
    for path in &sources {
        let relative = path.strip_prefix(&root).expect("a path below the root");
        if relative == Path::new(NAMES) || EXEMPT.iter().any(|exempt| relative.starts_with(exempt)) {
            continue;
        }

        let text = fs::read_to_string(path).expect("a source file");
        for (number, line) in product_lines(&text) {
            let spelled = names.iter().filter(|name| spells_out(line, name));
            found.extend(spelled.map(|name| format!("src/{}:{number}: {name}", relative.display())));
        }
    }
    assert!(found.is_empty(), "use core_cib_model::status instead of these names: {found:#?}");
}

#[test]
fn names_count_in_strings_and_paths_but_not_in_sentences() {
    for line in [r#"cib.child(state, "lrm")"#, r#"format!("{state}/lrm|")"#, r#""lrm/x""#, r#""<lrm id='1'/>""#] {
        assert!(spells_out(line, "lrm"), "{line}");
    }
    for line in [r#""lrm://""#, r#""/usr/include/lrmd.h""#, r#""Ignoring lrm entry""#] {
        assert!(!spells_out(line, "lrm"), "{line}");
    }
}
