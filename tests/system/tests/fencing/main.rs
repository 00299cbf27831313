//! Pacemaker's own tests of its fencer (`cts/cts-fencing`) on a virtual host.

use harness::Test;
use std::{path::Path, process::Stdio};
use testkit::{cluster::Part, lan, pacemaker};
use xtask::{Result, packages, settings};

fn main() -> std::process::ExitCode {
    let test = Test::new("cts-fencing", |stage| run(&stage.program(Part::FENCER.program())))
        .with_control(|_| run(Path::new(Part::FENCER.path)));
    harness::Program { set_up: || lan::require_rights().and_then(|()| packages::for_fencing()), width: 1 }
        .run(Ok(vec![test]))
}

/// Runs the tests whose names contain `ONLY`, or all.
fn run(fencer: &Path) -> Result<()> {
    let host = pacemaker::boot(&[]).map_err(|error| format!("no virtual host: {error}"))?;
    let mut command = host.command("sh");
    command.args(["-c", include_str!("cts.sh"), "sh"]).arg(packages::pacemaker_source()?).arg(fencer);
    if settings::is_set("ONLY") {
        command.args(["-p", &settings::text("ONLY")]);
    }

    let status = command.env_remove("LD_LIBRARY_PATH").stdout(Stdio::inherit()).stderr(Stdio::inherit()).status();
    if status.map_err(|error| format!("nsenter: {error}"))?.success() {
        Ok(())
    } else {
        Err("a test failed".to_owned())
    }
}
