//! A Debian 12 root below the target directory, in which `make check` runs on other systems. The tests compare Systole with the
//! installed upstream, which must be Debian 12's.

use crate::{Result, debootstrap, layout, run};
use std::{env, fs, path::PathBuf, process::Command};

/// The variables that reach the root. Others, such as `CARGO_TARGET_DIR`, name paths that it does not have.
const KEPT_VARIABLES: [&str; 6] = ["PATH", "TERM", "http_proxy", "https_proxy", "no_proxy", "CARGO_BUILD_JOBS"];

/// Returns whether this machine runs Debian 12 and has no other release of Pacemaker.
pub(crate) fn is_this_machine() -> bool {
    let is_debian_12 = fs::read_to_string("/etc/debian_version").is_ok_and(|version| version.starts_with("12."));
    is_debian_12 && !layout::pacemaker_libraries().is_empty()
}

/// Runs `make` in the root, which is created the first time. Needs the right to create namespaces.
pub(crate) fn make(arguments: &[&str]) -> Result<()> {
    let root = layout::target()?.join("debian-12");
    println!("This is not Debian 12, so packages are installed and tests run in a Debian 12 root: {}", root.display());

    let toolchain = run::output(Command::new("rustc").args(["--print", "sysroot"]).current_dir(layout::root()))?;
    let toolchain = toolchain.trim();
    if toolchain == "/usr" {
        return Err("the distribution's Rust does not run in that root; install Rust from https://rustup.rs".to_owned());
    }
    let crates = env::var_os("CARGO_HOME").map(PathBuf::from).or_else(|| Some(env::home_dir()?.join(".cargo")));
    let crates = crates.ok_or("can't find cargo's directory; set CARGO_HOME")?;

    debootstrap::make(&root, "bookworm", &["--include=gcc,git,libc6-dev,make,netbase"], "")?;
    // Only this machine is known to have the settings and certificates for cargo's registry.
    run::run(run::cargo().args(["fetch", "--locked"]))?;

    let mut command = Command::new("unshare");
    command.args([
        "--mount",
        "--pid",
        "--fork",
        "--kill-child",
        "sh",
        "-ec",
        include_str!("scripts/debian-12-enter.sh"),
        "sh",
    ]);
    command.arg(&root).arg(layout::root()).arg(toolchain).arg(crates).arg("make").args(arguments);
    command.env_clear().envs(env::vars_os().filter(|(name, _)| KEPT_VARIABLES.iter().any(|kept| name == kept)));
    if command.status().map_err(|error| format!("unshare: {error}"))?.success() {
        return Ok(());
    }
    Err(format!("make failed in the Debian 12 root; the paths above are below {}", root.display()))
}
