//! Header parity: bindgen must read the same declarations in each of corosync's headers as in the reference's.

use std::path::Path;
use xtask::{Result, layout};

/// The reference's headers.
const REFERENCE: &str = "/usr/include";
/// Hides what Corosync 3.2 has added.
const WITHOUT_LATER: &str = "-DSYSTOLE_ONLY_3_1";

/// Returns the number of headers, and the first difference of each header that differs from the reference's.
/// Counts Systole's header as different if it can't be parsed. Fails if the reference's can't be parsed.
pub fn find_differences() -> Result<(usize, Vec<String>)> {
    let systole = layout::root().join("include");
    let (mut count, mut found) = (0, Vec::new());
    for header in layout::list_files(&systole.join("corosync"))? {
        let name = header.strip_prefix(&systole).unwrap_or(&header);
        let declarations = |include: &Path| {
            let flags = [format!("-I{}", include.display()), WITHOUT_LATER.to_owned()];
            read_declarations(&include.join(name), &include.join("corosync"), &flags)
        };
        let expected = declarations(Path::new(REFERENCE))?;
        if expected.is_empty() {
            return Err(format!("{}: bindgen finds no declaration", name.display()));
        }
        count += 1;
        match declarations(&systole) {
            Ok(declarations) => {
                if let Some((a, b)) = first_difference(&expected.join("\n"), &declarations.join("\n")) {
                    found.push(format!("{}: reference `{a}`, Systole `{b}`", name.display()));
                }
            }
            Err(reason) => found.push(reason),
        }
    }
    Ok((count, found))
}

/// Returns what a header gets from the file or folder `source`, as items of Rust in bindgen's order. Structures come with their layouts.
pub(crate) fn read_declarations(header: &Path, source: &Path, flags: &[String]) -> Result<Vec<String>> {
    let builder = bindgen::Builder::default()
        .header(header.to_string_lossy())
        // bindgen tries the pattern for each of GLib's declarations. With a fixed beginning, it fails at once
        .allowlist_file(format!("{}(/.*)?", literal(source)))
        // declared by other projects, and long
        .allowlist_recursively(false)
        .clang_args(flags)
        .generate_comments(false)
        .disable_header_comment()
        .generate_inline_functions(true)
        .layout_tests(true)
        .formatter(bindgen::Formatter::None);
    let bindings = builder.generate().map_err(|error| format!("{}: {error}", header.display()))?;
    // the reference's name for this parameter is not C++
    let text = bindings.to_string().replace("namespace :", "name_space :").replace("namespace:", "name_space:");
    let mut depth = 0;
    let ends_item = |letter| {
        depth += i32::from(['{', '[', '('].contains(&letter)) - i32::from(['}', ']', ')'].contains(&letter));
        depth == 0 && [';', '}'].contains(&letter)
    };
    Ok(text
        .split_inclusive(ends_item)
        .map(|item| item.trim().to_owned())
        .filter(|item| item.contains("pub ") || item.contains("const _"))
        .collect())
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
