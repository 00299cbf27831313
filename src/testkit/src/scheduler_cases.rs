//! The cases of pacemaker's own regression test for its scheduler, from Debian's source package.

use std::path::{Path, PathBuf};

/// Why the cases are missing.
pub const MISSING: &str = "pacemaker's sources are not in the target folder; `make check` downloads them";

/// Returns the folder with the cases. `temporary` is cargo's folder for the files of tests. Returns `None` for [`MISSING`].
#[must_use]
pub fn scheduler_cases(temporary: &str) -> Option<PathBuf> {
    Some(Path::new(temporary).parent()?.join("pacemaker-source/cts/scheduler")).filter(|folder| folder.exists())
}

/// Removes all attributes with a name from the text of a graph, because their values may differ.
pub fn without_attribute(text: &str, name: &str) -> String {
    let start = format!("{name}=\"");
    let (mut kept, mut rest) = (String::new(), text);
    while let Some((before, after)) = rest.split_once(&start) {
        kept += before;
        rest = after.split_once('"').map_or("", |(_, rest)| rest);
    }
    kept + rest
}
