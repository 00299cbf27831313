//! Systole's C libraries in place of the reference's, for tests that start C programs with them.

use std::{
    env, fs,
    io::{Write, stderr},
    os::unix::fs::{PermissionsExt, symlink},
    path::{Path, PathBuf},
    process::Command,
};

/// Prints why a test is skipped. `make check` finds the line in the test's captured output, and counts the test as skipped. Without
/// it, the line bypasses the capture, because `cargo test` hides the output of tests that pass.
pub fn skipped(reason: &str) {
    if env::var_os(BUILT).is_some() {
        eprintln!("skipped: {reason}");
    } else {
        let test = std::thread::current();
        let _ignored = writeln!(stderr(), "skipped: {reason} ({})", test.name().unwrap_or("a thread")); // closed pipe
    }
}

/// Returns the arguments with which a test program runs one of its functions as a child program. The function has the attributes
/// `#[test]` and `#[ignore = "child program"]`, so that `make check` neither runs nor counts it.
#[must_use]
pub fn child_arguments(function: &str) -> [&str; 4] {
    ["--exact", function, "--ignored", "--nocapture"]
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

/// Builds the library `lib{name}.so.{major}` of the package `capi-{name}`. Returns a folder that contains only this library.
///
/// # Panics
/// The build fails.
#[must_use]
pub fn build_library(name: &str, major: u32) -> Folder {
    let package = format!("capi-{name}");
    let from = build(&package);
    let library = Folder::new(&package);
    let link = library.0.join(format!("lib{name}.so.{major}"));
    symlink(from.join(format!("lib{name}.so")), link).expect("a link");
    library
}

/// Builds one of Systole's daemons, for tests of other packages. Returns its path.
///
/// # Panics
/// The build fails.
#[must_use]
pub fn daemon(package: &str) -> PathBuf {
    build(package).join(package)
}

/// Returns the folder of the program's own profile in cargo's target folder. Tests are in a folder `deps` in it.
pub(crate) fn profile_folder() -> PathBuf {
    let program = env::current_exe().expect("a program has a path");
    let mut folders = program.ancestors().skip(1);
    folders.find(|folder| !folder.ends_with("deps")).expect("cargo puts programs in folders").to_owned()
}

/// Returns a program of a Debian package that can't be installed beside the others.
///
/// # Errors
/// `make check` has not unpacked the program.
pub fn unpacked(program: &str) -> Result<PathBuf, String> {
    let path = profile_folder().with_file_name("debian").join("usr/sbin").join(program);
    if path.exists() { Ok(path) } else { Err(format!("{} is missing: make check unpacks it", path.display())) }
}

/// Set by `make check`, which has built all libraries and daemons before it runs tests.
pub const BUILT: &str = "SYSTOLE_BUILT";

/// Builds a package's library or program in the test's own profile and target folder, unless [`BUILT`] is set: for a test,
/// cargo builds no shared library and no other package's program. Returns the folder.
pub(crate) fn build(package: &str) -> PathBuf {
    let folder = profile_folder();
    if env::var_os(BUILT).is_some() {
        return folder;
    }
    let target = folder.parent().expect("the profile's folder is in the target folder");
    let profile = folder.file_name().and_then(|name| name.to_str()).filter(|name| *name != "debug").unwrap_or("dev");
    let mut cargo = Command::new(env!("CARGO"));
    cargo.args(["build", "--quiet", "--package", package, "--profile", profile, "--target-dir"]).arg(target);
    let built = cargo.current_dir(env!("CARGO_MANIFEST_DIR")).status().expect("cargo runs");
    assert!(built.success(), "`cargo build -p {package}` failed: {built}");
    folder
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
