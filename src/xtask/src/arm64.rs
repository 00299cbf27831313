//! Builds all libraries and programs for arm64 on a machine with another processor.

use crate::{Result, debootstrap, layout, packages, run};
use std::{fs, process::Command};

const TARGET: &str = "aarch64-unknown-linux-gnu";

/// debootstrap's options for Debian's libraries of arm64 with their headers. Nothing of them runs.
const LIBRARIES: [&str; 3] = [
    "--foreign",
    "--arch=arm64",
    "--include=libc6-dev,libgcc-12-dev,libknet-dev,libqb-dev,libxml2-dev,libglib2.0-dev,libxslt1-dev,libgnutls28-dev,\
     libdbus-1-dev",
];

/// Unpacks the packages, and lets their links lead to files of the same folder.
const UNPACK: &str = include_str!("scripts/arm64-unpack.sh");

/// Builds with clang and LLD, which can make programs for every processor.
pub(crate) fn build() -> Result<()> {
    packages::for_arm64()?;
    run::run(Command::new("rustup").args(["target", "add", TARGET]))?;
    let folder = layout::target()?.join("arm64");
    fs::create_dir_all(&folder).map_err(|error| format!("{}: {error}", folder.display()))?;
    let root = folder.join("system");
    debootstrap::make(&root, "bookworm", &LIBRARIES, UNPACK)?;

    let root = root.display();
    let clang = format!("--target=aarch64-linux-gnu --sysroot={root}");
    let flags = format!("-Clink-arg=--target=aarch64-linux-gnu -Clink-arg=--sysroot={root} -Clink-arg=-fuse-ld=lld");
    let descriptions = format!("{root}/usr/lib/aarch64-linux-gnu/pkgconfig:{root}/usr/share/pkgconfig");
    let mut cargo = run::cargo();
    cargo.args(["build", "--target", TARGET, "--target-dir"]).arg(&folder);
    cargo.args(crate::build::all_packages()?);
    cargo.envs([
        ("CARGO_TARGET_AARCH64_UNKNOWN_LINUX_GNU_LINKER", "clang"),
        ("CARGO_TARGET_AARCH64_UNKNOWN_LINUX_GNU_RUSTFLAGS", &flags),
        ("CC_aarch64_unknown_linux_gnu", "clang"),
        ("CFLAGS_aarch64_unknown_linux_gnu", &clang),
        ("BINDGEN_EXTRA_CLANG_ARGS_aarch64_unknown_linux_gnu", &clang),
        ("PKG_CONFIG_ALLOW_CROSS", "1"),
        ("PKG_CONFIG_LIBDIR", &descriptions),
        ("PKG_CONFIG_SYSROOT_DIR", &root.to_string()),
    ]);
    run::run(&mut cargo)
}
