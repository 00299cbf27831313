//! Linker settings for the C libraries: SONAME, version nodes and dependencies. Called from build scripts.
//!
//! A library loads all that upstream's does, even if it uses none of their functions. A plugin or a language binding that names
//! one library finds the symbols of the others through it, and they must be in memory before a program calls chroot(2).
#![forbid(unsafe_code)]

mod pacemaker;

pub use pacemaker::Pacemaker;

use std::path::PathBuf;
use std::process::Command;

/// The variable that names another system's `libcpg.so.4`, to build libraries with that system's version nodes.
const OTHER_LIBCPG: &str = "SYSTOLE_REFERENCE_LIBCPG";

/// Sets the SONAME `soname` of the `cdylib` that is being built and declares the version `nodes`. The functions' `.symver`
/// directives (see `capi_ffi::symbol_version`) refer to these nodes. Sets the option `all_functions_versioned` if the system has
/// the libraries of corosync 3.1.9 or later, which gave a node to the functions that lacked one.
pub fn shared_library(soname: &str, nodes: &[&str]) {
    println!("cargo:rerun-if-changed=build.rs");
    println!("cargo:rustc-cdylib-link-arg=-Wl,-soname,{soname}");
    if nodes.is_empty() {
        return;
    }
    println!("cargo:rustc-check-cfg=cfg(all_functions_versioned)");
    println!("cargo:rerun-if-env-changed={OTHER_LIBCPG}");
    if read_libcpg_symbols().is_some_and(|symbols| has_newer_nodes(&symbols)) {
        println!("cargo:rustc-cfg=all_functions_versioned");
    }
    // GNU's linker refuses a second version script beside rustc's. Only rustup's compiler for x86-64 brings its own lld.
    println!("cargo:rustc-cdylib-link-arg=-fuse-ld=lld");
    let script = PathBuf::from(std::env::var_os("OUT_DIR").expect("cargo sets OUT_DIR")).join("versions.map");
    let text: String = nodes.iter().map(|node| format!("{node} {{ }};\n")).collect();
    std::fs::write(&script, text).expect("OUT_DIR is writable");
    println!("cargo:rustc-cdylib-link-arg=-Wl,--version-script={}", script.display());
}

/// Sets up one of Corosync's libraries that connect to the daemon, as [`shared_library`] does.
pub fn corosync_client(soname: &str, nodes: &[&str]) {
    shared_library(soname, nodes);
    needs_siblings(&["libcorosync_common.so.4"]);
    needs_installed("qb");
}

/// Makes the loader load other libraries of Systole's, and look for them beside the one that is being built.
pub fn needs_siblings(sonames: &[&str]) {
    set_run_path("$ORIGIN");
    sonames.iter().copied().for_each(needs_soname);
}

/// Sets where the library finds those that it needs. The loader applies a program's RUNPATH only to the program's direct
/// dependencies, so below a private prefix it would mix the system's libraries with ours.
fn set_run_path(directories: &str) {
    println!("cargo:rustc-cdylib-link-arg=-Wl,--enable-new-dtags,-rpath,{directories}");
}

/// Makes the loader load a library of the building system, under the SONAME that it has there. `name` is as for the option `-l`.
pub fn needs_installed(name: &str) {
    println!("cargo:rustc-cdylib-link-arg=-Wl,--push-state,--no-as-needed,-l{name},--pop-state");
}

/// Makes the loader load another library with the one that is being built. It need not exist yet: the linker gets an empty one
/// with this SONAME.
pub fn needs_soname(soname: &str) {
    // Cargo may put OUT_DIR on the library path of tests, where a file with the real name would hide the real library.
    let empty = PathBuf::from(std::env::var_os("OUT_DIR").expect("cargo sets OUT_DIR")).join(format!("empty-{soname}"));
    let mut linker = Command::new(std::env::var_os("RUSTC_LINKER").unwrap_or_else(|| "cc".into()));
    // the flags for linking may select the target, as in a build for arm64
    let flags = std::env::var("CARGO_ENCODED_RUSTFLAGS").unwrap_or_default();
    linker.args(flags.split('\x1f').filter_map(|flag| flag.strip_prefix("-Clink-arg=")));
    linker.args(["-shared", "-nostdlib", &format!("-Wl,-soname,{soname}"), "-xc", "/dev/null", "-o"]).arg(&empty);
    assert!(linker.status().is_ok_and(|status| status.success()), "{linker:?} fails");
    println!("cargo:rustc-cdylib-link-arg=-Wl,--push-state,--no-as-needed,{},--pop-state", empty.display());
}

/// Returns readelf's list of the symbols in the system's libcpg, or `None` if there is no such library. Programs of
/// every corosync load libraries without the newer nodes, so that is the safe choice.
fn read_libcpg_symbols() -> Option<String> {
    let installed = || output(Command::new("cc").arg("-print-file-name=libcpg.so.4"));
    let library = std::env::var(OTHER_LIBCPG).ok().or_else(installed)?;
    output(Command::new("readelf").args(["--wide", "--dyn-syms", library.trim_end()]))
}

/// Returns what a command prints, or `None` if it fails.
fn output(command: &mut Command) -> Option<String> {
    let output = command.output().ok().filter(|output| output.status.success())?;
    String::from_utf8(output.stdout).ok()
}

/// Returns whether a function has a version node that had none before corosync 3.1.9.
fn has_newer_nodes(symbols: &str) -> bool {
    symbols.split_whitespace().any(|symbol| symbol.starts_with("cpg_local_get@@"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_node_that_3_1_7_lacks_counts_as_newer() {
        let old = "13 cpg_join@@COROSYNC_CPG_1.0\n13 cpg_local_get\n";
        assert!(!has_newer_nodes(old));
        assert!(has_newer_nodes(&old.replace("_get", "_get@@COROSYNC_CPG_1.0")));
    }
}
