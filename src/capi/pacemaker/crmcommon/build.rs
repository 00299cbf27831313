//! Sets the library's SONAME, and compiles the C files below `src`, which hold what Rust cannot express.

use std::path::{Path, PathBuf};
use std::{fs, process::Command};

fn main() {
    let library = capi_build::Pacemaker::library("crmcommon");
    let mut files = c_files(&library.source("src"));
    if files.is_empty() {
        return;
    }
    files.sort();
    let mut c = cc::Build::new();
    for flag in include_flags().split_whitespace() {
        c.flag(flag);
    }
    // Exceptions of users' functions pass through these frames.
    c.flag("-fexceptions").include(library.headers()).files(files).compile("systole_crmcommon");
}

/// Returns the C files in a folder and below it.
fn c_files(folder: &Path) -> Vec<PathBuf> {
    let mut files = Vec::new();
    for entry in fs::read_dir(folder).expect("the sources are readable") {
        let path = entry.expect("the sources are readable").path();
        if path.is_dir() {
            files.extend(c_files(&path));
        } else if path.extension().is_some_and(|extension| extension == "c") {
            files.push(path);
        }
    }
    files
}

/// Returns the compiler's flags for the headers of GLib and libxml2.
fn include_flags() -> String {
    let found = Command::new("pkg-config").args(["--cflags", "glib-2.0", "libxml-2.0"]).output();
    let found = found.expect("pkg-config can't be run: install it with 'apt-get install pkg-config'");
    assert!(found.status.success(), "headers are missing: 'apt-get install libglib2.0-dev libxml2-dev' installs them");
    String::from_utf8_lossy(&found.stdout).into_owned()
}
