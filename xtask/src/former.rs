//! Removes what earlier versions installed in `/usr/local` under names that the system prefers to Debian's: after their next
//! start, corosync and all its clients would use these old files.

use crate::{
    Result,
    layout::{self, Layout},
};
use std::{
    fs,
    path::{Path, PathBuf},
};

/// Text in each library that Rust's compiler built, and in each unit of Systole.
const MARKS: [&str; 2] = ["/rustc/", "(Systole)"];

/// Removes Systole's libraries and unit from the paths that earlier versions used, and prints their names. Keeps files
/// of other projects, and paths that `layout` still uses.
pub(crate) fn remove(layout: &Layout) -> Result<()> {
    let former = layout.former();
    let folder = former.with_destdir(&former.libdir());
    let mut groups: Vec<Vec<PathBuf>> = Vec::new();
    if former.libdir() != layout.libdir() {
        groups.extend(
            layout::libraries().map(|library| layout::library_files(library).map(|name| folder.join(name)).into()),
        );
    }
    if former.unit() != layout.unit() {
        groups.push(vec![former.with_destdir(&former.unit())]);
    }
    // A library's links follow it.
    for path in groups.iter().filter(|group| group.first().is_some_and(|path| is_systole_file(path))).flatten() {
        match fs::remove_file(path) {
            Ok(()) => println!("removed, because the system would use it instead of Debian's: {}", path.display()),
            Err(error) if error.kind() == std::io::ErrorKind::NotFound => {}
            Err(error) => return Err(format!("{}: {error}", path.display())),
        }
    }
    Ok(())
}

/// Returns whether a file contains one of [`MARKS`]. Returns false if it can't be read.
fn is_systole_file(path: &Path) -> bool {
    let content = fs::read(path).unwrap_or_default();
    MARKS.iter().any(|mark| content.windows(mark.len()).any(|part| part == mark.as_bytes()))
}

#[cfg(test)]
mod tests {
    use super::remove;
    use crate::layout::Layout;
    use std::{fs, os::unix::fs::symlink};

    #[test]
    fn only_former_files_of_systole_are_removed() {
        let temporary = tempfile::tempdir().expect("a temporary directory");
        let root = temporary.path().join("former");
        let layout = Layout::below(&root).with_prefix("/usr/local");
        let former = layout.former();
        let (old, new) = (former.with_destdir(&former.libdir()), layout.with_destdir(&layout.libdir()));
        fs::create_dir_all(&new).expect("a folder");
        for (path, text) in [
            (old.join("libcpg.so.4.1.0"), "ELF /rustc/1/library"),
            (old.join("libcfg.so.7.3.0"), "ELF of another project"),
            (new.join("libcpg.so.4.1.0"), "ELF /rustc/1/library"),
        ] {
            fs::write(path, text).expect("a file");
        }
        symlink("libcpg.so.4.1.0", old.join("libcpg.so.4")).expect("a link");
        remove(&layout).expect("it removes files");
        assert!(!old.join("libcpg.so.4").is_symlink());
        assert!(!old.join("libcpg.so.4.1.0").exists());
        assert!(old.join("libcfg.so.7.3.0").exists());
        assert!(new.join("libcpg.so.4.1.0").exists());
    }
}
