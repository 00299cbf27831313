//! Files of a crate do not import each other in circles, so that a reader sees which file builds on which.
//!
//! Every path that starts with `crate`, `self` or `super` is an import, in a `use` or elsewhere. A module can name its own parts
//! without these words, as in `use part::Item`. That does not count, because the parts of a module may extend it. In the
//! controller it does count: there, `lib.rs` and each `mod.rs` import all their parts.

use std::{
    collections::{BTreeMap, BTreeSet},
    fs,
    path::{Path, PathBuf},
};

/// The path of a file's module in its crate, such as `["owner", "work"]`. Empty for `lib.rs` and `main.rs`.
type Module = Vec<String>;

/// Returns the folders of all crates below a folder, and the folder itself if it has a crate.
fn crates(folder: &Path) -> Vec<PathBuf> {
    let entries = fs::read_dir(folder).expect("a folder of the project").map(|entry| entry.expect("an entry").path());
    let mut found: Vec<PathBuf> = entries.filter(|path| path.is_dir()).flat_map(|path| crates(&path)).collect();
    if folder.join("Cargo.toml").exists() {
        found.push(folder.to_owned());
    }
    found
}

/// Adds the text of each file below a module's folder.
fn read_files(folder: &Path, module: &Module, files: &mut BTreeMap<Module, String>) {
    for entry in fs::read_dir(folder).into_iter().flatten() {
        let path = entry.expect("an entry").path();
        let name = path.file_stem().expect("a name").to_string_lossy().into_owned();
        let mut inner = module.clone();
        if !["lib", "main", "mod"].contains(&name.as_str()) {
            inner.push(name);
        }
        if path.is_dir() {
            read_files(&path, &inner, files);
        } else if path.extension().is_some_and(|extension| extension == "rs") {
            files.entry(inner).or_default().push_str(&fs::read_to_string(&path).expect("a source file"));
        }
    }
}

/// Returns the words and signs of a file without its comments and test modules.
fn tokens(text: &str) -> Vec<&str> {
    let mut tokens = Vec::new();
    let mut lines = text.lines().map(|line| line.split("//").next().unwrap_or_default()).peekable();
    while let Some(line) = lines.next() {
        if line == "#[cfg(test)]" && lines.next_if(|line| line.contains("mod ") && line.ends_with('{')).is_some() {
            lines.find(|line| *line == "}");
            continue;
        }
        let mut rest = line.trim_start();
        while let Some(first) = rest.chars().next() {
            let word = rest.find(|sign: char| !sign.is_alphanumeric() && sign != '_').unwrap_or(rest.len());
            let length = if rest.starts_with("::") { 2 } else { word.max(first.len_utf8()) };
            tokens.push(&rest[..length]);
            rest = rest[length..].trim_start();
        }
    }
    tokens
}

/// Reads the path at the start of the tokens. One with braces, such as `a::{b, c}`, stands for several: `a::b` and `a::c`. `path` is
/// the part before the tokens. Returns the tokens after the path.
fn read_path<'t, 's>(tokens: &'t [&'s str], mut path: Vec<&'s str>, paths: &mut Vec<Vec<&'s str>>) -> &'t [&'s str] {
    match tokens {
        ["{", rest @ ..] => {
            let mut rest = rest;
            while let [next, after @ ..] = rest {
                match *next {
                    "}" => return after,
                    "," => rest = after,
                    _ => rest = read_path(rest, path.clone(), paths),
                }
            }
            rest
        }
        [word, "::", rest @ ..] => {
            path.push(word);
            read_path(rest, path, paths)
        }
        [word, "as", _, rest @ ..] | [word, rest @ ..] => {
            path.push(word);
            paths.push(path);
            rest
        }
        [] => tokens,
    }
}

/// Returns the paths in a file that start with `crate`, `self` or `super`.
fn paths(text: &str) -> Vec<Vec<&str>> {
    let (tokens, mut paths) = (tokens(text), Vec::new());
    let mut rest = tokens.as_slice();
    while let [_, after @ ..] = rest {
        rest = match rest {
            ["crate" | "self" | "super", "::", ..] => read_path(rest, Vec::new(), &mut paths),
            _ => after,
        };
    }
    paths
}

/// Returns the module of the file that a path in `module` leads to.
fn resolve(module: &Module, mut path: &[&str], files: &BTreeMap<Module, String>) -> Module {
    let mut found = module.clone();
    while let [start @ ("crate" | "self" | "super"), rest @ ..] = path {
        match *start {
            "crate" => found.clear(),
            "super" => drop(found.pop()),
            _ => {}
        }
        path = rest;
    }
    found.extend(path.iter().map(|name| (*name).to_owned()));
    while !found.is_empty() && !files.contains_key(&found) {
        found.pop();
    }
    found
}

/// Returns whether `from` is `to`, or imports it directly or through other files.
fn leads_to(from: &Module, to: &Module, imports: &BTreeMap<Module, BTreeSet<Module>>) -> bool {
    let (mut open, mut seen) = (vec![from], BTreeSet::new());
    while let Some(module) = open.pop() {
        if module == to {
            return true;
        }
        if seen.insert(module) {
            open.extend(imports.get(module).into_iter().flatten());
        }
    }
    false
}

#[test]
fn files_do_not_import_each_other_in_circles() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).ancestors().nth(2).expect("the project's folder");
    let (mut circles, mut total) = (Vec::new(), 0);
    for folder in ["src", "tests", "xtask"].iter().flat_map(|name| crates(&root.join(name))) {
        let mut files = BTreeMap::new();
        read_files(&folder.join("src"), &Module::new(), &mut files);
        let mut imports = BTreeMap::new();
        for (module, text) in &files {
            let mut imported: BTreeSet<Module> = paths(text).iter().map(|path| resolve(module, path, &files)).collect();
            if folder.ends_with("core/pacemaker/controller") {
                imported.extend(files.keys().filter(|part| part.starts_with(module)).cloned());
            }
            imported.remove(module);
            total += imported.len();
            imports.insert(module.clone(), imported);
        }
        let name = |module: &Module| if module.is_empty() { "lib".to_owned() } else { module.join("/") };
        let folder = folder.strip_prefix(root).expect("a crate's folder").display();
        for (module, imported) in &imports {
            let back = imported.iter().filter(|other| leads_to(other, module, &imports));
            circles.extend(back.map(|other| format!("{folder}: {} imports {}", name(module), name(other))));
        }
    }
    assert!(circles.is_empty(), "files that import each other in circles: {circles:#?}");
    assert!(total > 1000, "only {total} imports were found");
}

#[test]
fn imports_are_found_in_trees_and_in_code() {
    let text = "
        use super::{Owner, work::{self, End as Result}}; // not crate::comment
        pub(crate) fn run() -> crate::Output { self::part::run() }
#[cfg(test)]
mod tests {
    use crate::tests::*;
}
";
    let found: Vec<String> = paths(text).iter().map(|path| path.join("::")).collect();
    let expected = ["super::Owner", "super::work::self", "super::work::End", "crate::Output", "self::part::run"];
    assert_eq!(found, expected);
}
