//! Makes Debian systems below the target folder.

use crate::{Result, packages, run};
use std::{path::Path, process::Command};

/// Makes the folder `$1` and runs the script `$2` in it. The other arguments are debootstrap's. The packages come from this
/// machine's Debian mirror, or from debootstrap's if none is configured.
const MAKE: &str = include_str!("scripts/debootstrap-make.sh");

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
