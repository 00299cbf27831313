//! The Debian packages that a build needs. xtask includes this file, because it must run while they are missing.

use std::{
    path::{Path, PathBuf},
    process::Command,
};

/// A program or file, and the package that has it.
#[derive(Clone, Copy)]
pub(crate) struct Requirement {
    /// A program in PATH, a library, a module of pkg-config when it ends with `.pc`, or a file when it begins with `/`.
    pub(crate) file: &'static str,
    pub(crate) package: &'static str,
}

/// Returns the requirement for a program or file that `package` installs.
pub(crate) const fn require(file: &'static str, package: &'static str) -> Requirement {
    Requirement { file, package }
}

/// Debian's name for this architecture in the paths of libraries.
pub(crate) fn multiarch() -> String {
    // Rust has one name for both byte orders of a processor.
    let processor = match std::env::consts::ARCH {
        "powerpc64" if cfg!(target_endian = "little") => "powerpc64le",
        other => other,
    };
    format!("{processor}-linux-gnu")
}

/// The program that installs packages on Debian.
pub(crate) const APT: Requirement = require("apt-get", "apt");

/// The C libraries are linked with lld, which Rust brings only for x86-64.
pub(crate) const LINKER: Requirement =
    if cfg!(target_arch = "x86_64") { require("ld", "binutils") } else { require("ld.lld", "lld") };
pub(crate) const COMPILER: Requirement = require("cc", "gcc");
pub(crate) const CLANG: Requirement = require("clang", "clang");
pub(crate) const PKG_CONFIG: Requirement = require("pkg-config", "pkg-config");
pub(crate) const KNET: Requirement = require("libknet.pc", "libknet-dev");
pub(crate) const QB: Requirement = require("libqb.pc", "libqb-dev");
pub(crate) const XML: Requirement = require("libxml-2.0.pc", "libxml2-dev");
pub(crate) const GLIB: Requirement = require("glib-2.0.pc", "libglib2.0-dev");
pub(crate) const XSLT: Requirement = require("libxslt.pc", "libxslt1-dev");
pub(crate) const GNUTLS: Requirement = require("gnutls.pc", "libgnutls28-dev");
pub(crate) const DBUS: Requirement = require("dbus-1.pc", "libdbus-1-dev");
pub(crate) const LZMA: Requirement = require("liblzma.pc", "liblzma-dev");
pub(crate) const ZSTD: Requirement = require("libzstd.pc", "libzstd-dev");
const LIBCLANG: Requirement = require("/var/lib/dpkg/info/libclang-dev.list", "libclang-dev");

/// What a build of everything needs.
pub(crate) const BUILD: [Requirement; 14] =
    [LINKER, COMPILER, CLANG, LIBCLANG, PKG_CONFIG, KNET, QB, XML, GLIB, XSLT, GNUTLS, DBUS, LZMA, ZSTD];

/// The variable with which xtask says that it has checked what a part of the build needs.
pub(crate) const ALREADY_CHECKED: &str = "SYSTOLE_PACKAGES_CHECKED";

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

/// Returns whether an absolute path or a module exists, or whether a program or library is in `PATH` or in the system's folders.
fn is_installed(file: &str) -> bool {
    if file.starts_with('/') {
        return Path::new(file).exists();
    }
    if let Some(module) = file.strip_suffix(".pc") {
        return Command::new("pkg-config").args(["--exists", module]).status().is_ok_and(|status| status.success());
    }
    let path = std::env::var_os("PATH").unwrap_or_default();
    let multiarch = format!("/usr/lib/{}", multiarch());
    let folders = ["/usr/sbin", "/sbin", "/usr/lib", &multiarch].map(PathBuf::from);
    std::env::split_paths(&path).chain(folders).any(|folder| folder.join(file).is_file())
}
