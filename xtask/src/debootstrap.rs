//! Makes Debian systems below the target folder, and builds in them.

use crate::{Result, layout, packages, run};
use std::{
    env,
    path::{Path, PathBuf},
    process::Command,
};

/// Makes the folder `$1` and runs the script `$2` in it. The other arguments are debootstrap's. The packages come from this
/// machine's Debian mirror, or from debootstrap's if none is configured.
const MAKE: &str = include_str!("scripts/debootstrap-make.sh");

/// The variables that reach the root. Others, such as `CARGO_TARGET_DIR`, name paths that it does not have.
const KEPT_VARIABLES: [&str; 6] = ["PATH", "TERM", "http_proxy", "https_proxy", "no_proxy", "CARGO_BUILD_JOBS"];

/// Makes a system, unless it exists. This takes some minutes and needs root. `script` runs in its folder at the end.
pub fn make(root: &Path, suite: &str, options: &[&str], script: &str) -> Result<()> {
    let _lock = run::lock("debootstrap")?;
    if root.exists() {
        return Ok(());
    }
    packages::for_debootstrap()?;
    println!("making a system with Debian {suite}: {}", root.display());
    let mut command = Command::new("sh");
    command.args(["-ec", MAKE, "sh"]).arg(root).args([script, suite]).args(options);
    run::output(&mut command).map(drop).map_err(|reason| format!("no system with Debian {suite}: {reason}"))
}

/// Runs a command on a copy of the sources in a system with a compiler, which is made the first time. Needs the right to create
/// namespaces.
pub(crate) fn run_inside(root: &Path, suite: &str, words: &[&str]) -> Result<()> {
    let toolchain = run::output(Command::new("rustc").args(["--print", "sysroot"]).current_dir(layout::root()))?;
    let toolchain = toolchain.trim();
    if toolchain == "/usr" {
        return Err("the distribution's Rust does not run in that root; install Rust from https://rustup.rs".to_owned());
    }
    let crates = env::var_os("CARGO_HOME").map(PathBuf::from).or_else(|| Some(env::home_dir()?.join(".cargo")));
    let crates = crates.ok_or("can't find cargo's directory; set CARGO_HOME")?;

    make(root, suite, &["--include=gcc,git,libc6-dev,make,netbase"], "")?;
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
        include_str!("scripts/debootstrap-enter.sh"),
        "sh",
    ]);
    command.arg(root).arg(layout::root()).arg(toolchain).arg(crates).args(words);
    command.env_clear().envs(env::vars_os().filter(|(name, _)| KEPT_VARIABLES.iter().any(|kept| name == kept)));
    if command.status().map_err(|error| format!("unshare: {error}"))?.success() {
        return Ok(());
    }
    Err(format!("{} failed in the root with Debian {suite}; the paths above are below {}", words[0], root.display()))
}
