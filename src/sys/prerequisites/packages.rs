//! The Debian packages that a build needs. xtask includes this file, because it must run while they are missing.

use std::path::{Path, PathBuf};

/// A program or file, and the package that has it.
#[derive(Clone, Copy)]
pub(crate) struct Requirement {
    /// A program in PATH, a library, or a file when it begins with `/`.
    pub(crate) file: &'static str,
    pub(crate) package: &'static str,
}

/// Returns the requirement for a program or file that `package` installs.
pub(crate) const fn require(file: &'static str, package: &'static str) -> Requirement {
    Requirement { file, package }
}

/// The program that installs packages on Debian.
pub(crate) const APT: Requirement = require("apt-get", "apt");

/// What a build needs.
pub(crate) const BUILD: [Requirement; 14] = [
    // The C libraries are linked with lld, which Rust brings only for x86-64.
    if cfg!(target_arch = "x86_64") { require("ld", "binutils") } else { require("ld.lld", "lld") },
    require("cc", "gcc"),
    require("clang", "clang"),
    require("/var/lib/dpkg/info/libclang-dev.list", "libclang-dev"),
    require("pkg-config", "pkg-config"),
    require("/usr/include/libknet.h", "libknet-dev"),
    require("/usr/include/qb/qbhdb.h", "libqb-dev"),
    require("/usr/include/libxml2/libxml/relaxng.h", "libxml2-dev"),
    require("/usr/include/glib-2.0/glib.h", "libglib2.0-dev"),
    require("/usr/include/libxslt/transform.h", "libxslt1-dev"),
    require("/usr/include/gnutls/gnutls.h", "libgnutls28-dev"),
    require("/usr/include/dbus-1.0/dbus/dbus.h", "libdbus-1-dev"),
    require("/usr/include/lzma.h", "liblzma-dev"),
    require("/usr/include/zstd.h", "libzstd-dev"),
];

/// Returns the packages whose required program or file does not exist.
pub(crate) fn missing_packages(requirements: &[Requirement]) -> Vec<&'static str> {
    let mut packages: Vec<&str> = requirements
        .iter()
        .filter(|requirement| !is_installed(requirement.file))
        .map(|requirement| requirement.package)
        .collect();
    packages.sort_unstable();
    packages.dedup();
    packages
}

/// Returns whether an absolute path exists, or whether a program or library is in `PATH` or in the system's folders.
fn is_installed(file: &str) -> bool {
    if file.starts_with('/') {
        return Path::new(file).exists();
    }
    let path = std::env::var_os("PATH").unwrap_or_default();
    let multiarch = format!("/usr/lib/{}-linux-gnu", std::env::consts::ARCH);
    let folders = ["/usr/sbin", "/sbin", "/usr/lib", &multiarch].map(PathBuf::from);
    std::env::split_paths(&path).chain(folders).any(|folder| folder.join(file).is_file())
}
