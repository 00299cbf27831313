//! Checks the format of all Rust files, and lints the scripts.

use crate::{Result, browser, layout, packages, run, tally::Tally};
use std::process::Command;

/// The Python scripts with type annotations.
const TYPED_PYTHON: &str = "docs/examples/sandbox/*.py src/scripts/*.py src/tools/virtual-hosts/src/cluster/kernel/serve-commands tests/harness/src/trials/kernels/scripts/records";
const MYPY_OPTIONS: &str =
    "--cache-dir /dev/null --ignore-missing-imports --disallow-untyped-defs --scripts-are-modules";

/// Runs rustfmt, shellcheck, pyflakes and mypy. A user who can't install the last three sees them skipped.
pub fn check() -> Result<()> {
    let mut tally = Tally::default();
    tally.record("cargo fmt", run::run(run::cargo().args(["fmt", "--all", "--check"])));
    tally.record("cargo fmt in tests/browser", run::run(run::cargo().args(["fmt", browser::MANIFEST, "--check"])));

    let installation = packages::for_lint();
    for (name, script) in [
        ("shellcheck", include_str!("scripts/check-shellcheck.sh")),
        ("pyflakes", &format!("pyflakes3 {TYPED_PYTHON}")),
        ("mypy", &format!("mypy {MYPY_OPTIONS} {TYPED_PYTHON}")),
    ] {
        match &installation {
            Ok(()) => tally.record(name, run::run(Command::new("sh").args(["-c", script]).current_dir(layout::root()))),
            Err(reason) if nix::unistd::geteuid().is_root() => return Err(reason.clone()),
            Err(reason) => tally.skip(&format!("{name}: {reason}")),
        }
    }
    tally.print_summary()
}
