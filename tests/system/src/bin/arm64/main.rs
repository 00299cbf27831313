//! Builds all libraries and programs for arm64 on a machine with another processor, and runs them under qemu.

use harness::abi;
use std::{fs, path::Path, process::Command};
use system_tests::{clusters, scenarios::drill};
use xtask::{
    Result, debootstrap, layout, packages, run,
    stage::{self, Stage},
    tally::Tally,
};

const TARGET: &str = "aarch64-unknown-linux-gnu";

/// debootstrap's options for Debian's libraries of arm64 with their headers.
const LIBRARIES: [&str; 3] = [
    "--foreign",
    "--arch=arm64",
    "--include=libc6-dev,libgcc-12-dev,libknet-dev,libqb-dev,libxml2-dev,libglib2.0-dev,libxslt1-dev,libgnutls28-dev,\
     libdbus-1-dev,liblzma-dev,libzstd-dev,pacemaker-dev,libcfg7,libcmap4,libcpg4,libquorum5,libsam4,libvotequorum8",
];

/// Unpacks the packages, and lets their links lead to files of the same folder.
const UNPACK: &str = include_str!("unpack.sh");

/// The scenario in which Systole's member has the programs for arm64. It is the first to take over the address.
const SCENARIO: &str = "stacks-controller-debian,debian,systole";

fn main() -> std::process::ExitCode {
    xtask::exit_code(check())
}

/// Compares the libraries' symbols with those of Debian's for arm64. If this machine runs such programs, also runs [`SCENARIO`].
fn check() -> Result<()> {
    harness::hosts::set_up()?;
    packages::for_arm64()?;
    let folder = layout::target()?.join("arm64");
    fs::create_dir_all(&folder).map_err(|error| format!("{}: {error}", folder.display()))?;
    let root = folder.join("system");
    debootstrap::make(&root, "bookworm", &LIBRARIES, UNPACK)?;
    build(&folder, &root)?;
    let stage = stage::fill(Stage::in_target("arm64/stage", &format!("arm64/{TARGET}/debug"))?)?;
    let mut tally = Tally::default();
    for [_, soname, _] in layout::libraries().map(layout::library_files) {
        let reference = root.join("usr/lib/aarch64-linux-gnu").join(&soname);
        tally.record(&format!("symbols of {soname}"), abi::compare(&stage.libdir.join(&soname), &reference, |_| true));
    }
    if Path::new("/proc/sys/fs/binfmt_misc/qemu-aarch64").exists() {
        for case in clusters::select(&clusters::scenarios("clusters")?, SCENARIO) {
            tally.record(SCENARIO, drill::run(&case.name, &case.steps, &case.members, &stage).map(drop));
        }
    } else {
        tally.skip(&format!("{SCENARIO}: this machine runs no programs for arm64: apt-get install qemu-user-static"));
    }
    tally.print_summary()
}

/// Builds with clang and LLD, which can make programs for every processor. They load their libraries from `root`.
fn build(folder: &Path, root: &Path) -> Result<()> {
    let standard = run::output(Command::new("rustc").args(["--print", "target-libdir", "--target", TARGET]))?;
    if !Path::new(standard.trim()).exists() {
        run::run(Command::new("rustup").args(["target", "add", TARGET]))?;
    }
    let root = root.display();
    let clang = format!("--target=aarch64-linux-gnu --sysroot={root}");
    let loader = format!(
        "-Wl,--dynamic-linker={root}/lib/ld-linux-aarch64.so.1,--disable-new-dtags,\
         -rpath={root}/lib/aarch64-linux-gnu:{root}/usr/lib/aarch64-linux-gnu"
    );
    let flags: String =
        clang.split(' ').chain(["-fuse-ld=lld", &loader]).map(|flag| format!("-Clink-arg={flag} ")).collect();
    let descriptions = format!("{root}/usr/lib/aarch64-linux-gnu/pkgconfig:{root}/usr/share/pkgconfig");
    let mut cargo = run::cargo();
    cargo.args(["build", "--target", TARGET, "--target-dir"]).arg(folder);
    cargo.args(xtask::build::all_packages()?);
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
