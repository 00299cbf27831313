//! Systole's C libraries in place of the reference's, for tests that start C programs with them.

use std::{
    fs,
    os::unix::fs::{PermissionsExt, symlink},
    path::{Path, PathBuf},
    process::Command,
};

pub use xtask::{
    layout::profile_folder,
    suites::skips::{forbidden_here, skipped},
};

/// Returns the arguments with which a test program runs one of its functions as a child program. The function has the attributes
/// `#[test]` and `#[ignore = "child program"]`, so that `make check` neither runs nor counts it.
#[must_use]
pub fn child_arguments(function: &str) -> [&str; 3] {
    [function, "--ignored", "--nocapture"]
}

/// A temporary folder, removed when this is dropped.
#[derive(Debug)]
pub struct Folder(pub PathBuf);

impl Folder {
    /// Creates a folder. The name is for readers only.
    #[must_use]
    pub fn new(name: &str) -> Folder {
        // Daemons and clients that run as other users read these files.
        let mode = fs::Permissions::from_mode(0o755);
        let directory = tempfile::Builder::new().prefix(&format!("systole-{name}-")).permissions(mode).tempdir();
        Folder(directory.expect("a temporary directory").keep())
    }
}

impl Drop for Folder {
    fn drop(&mut self) {
        let _ignored = fs::remove_dir_all(&self.0); // it may have been removed
    }
}

/// Returns a folder that contains only Systole's `lib{name}.so.{major}`.
#[must_use]
pub fn folder_with_library(name: &str, major: u32) -> Folder {
    let library = Folder::new(name);
    symlink(program(&format!("lib{name}.so")), library.0.join(format!("lib{name}.so.{major}"))).expect("a link");
    library
}

/// Returns the path of one of Systole's programs or libraries.
///
/// # Panics
/// It was not built. For one package's tests, cargo builds no other package's programs.
#[must_use]
pub fn program(name: &str) -> PathBuf {
    let path = profile_folder().join(name);
    assert!(path.exists(), "{} is missing: run `cargo build` first", path.display());
    path
}

/// Returns the path of [`program`] as a word for command lines.
#[must_use]
pub fn path_of(name: &str) -> &'static str {
    program(name).display().to_string().leak()
}

/// Returns a program of a Debian package that can't be installed beside the others.
///
/// # Errors
/// `make check` has not unpacked the program.
pub fn unpacked(program: &str) -> Result<PathBuf, String> {
    let path = profile_folder().with_file_name("debian").join("usr/sbin").join(program);
    if path.exists() { Ok(path) } else { Err(format!("{} is missing: make setup unpacks it", path.display())) }
}

/// Compiles C source text in `folder` against Debian's headers of pacemaker. `libraries` are the file names to link
/// with. Returns the program's path. Panics if the compiler fails.
#[must_use]
pub fn compile(folder: &Path, source: &str, libraries: &[&str]) -> PathBuf {
    let (file, program) = (folder.join("program.c"), folder.join("program"));
    fs::write(&file, source).expect("a temporary file");
    let flags =
        Command::new("pkg-config").args(["--cflags", "glib-2.0", "libxml-2.0"]).output().expect("pkg-config runs");
    let flags = String::from_utf8_lossy(&flags.stdout).into_owned();
    let mut cc = Command::new("cc");
    cc.arg("-Wall").arg("-o").arg(&program).arg(&file).args(flags.split_whitespace());
    cc.arg("-I/usr/include/pacemaker").args(libraries.iter().map(|library| format!("-l:{library}")));
    assert!(cc.args(["-lqb", "-l:libglib-2.0.so.0", "-lxml2"]).status().expect("cc runs").success());
    program
}

/// Fails at the first line in which two texts differ.
///
/// # Panics
/// The texts differ.
#[track_caller]
pub fn assert_same_lines(reference: &str, systole: &str) {
    for (number, (reference, systole)) in reference.lines().zip(systole.lines()).enumerate() {
        assert_eq!(reference, systole, "line {number}");
    }
    assert_eq!(reference.lines().count(), systole.lines().count());
}
