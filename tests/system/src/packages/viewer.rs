//! Runs the unit of `cluster-status` from its package, on a system with systemd.

use super::migration::{install, run_on, to_text};
use testkit::{lan::Lan, machine::Machine};
use xtask::deb::{Audience, pack};
use xtask::{Result, layout, stage::Stage};

/// Gives sbd a device with the usual rights, and starts the service with a socket. The service must show the
/// device's timeouts without being able to open it, and their reader must not be able to write.
const TRIAL: &str = include_str!("scripts/viewer-trial.sh");
/// Follows the advice that needs systemd.
const ADVICE: &str =
    concat!("set -ex\n", include_str!("../status/advice/follow.sh"), include_str!("../status/advice/trials/units.sh"));

pub(crate) fn run(stage: &Stage) -> Result<()> {
    let folder = layout::target()?.join("viewer");
    let packages = folder.join("packages");
    pack(stage, &packages, Audience::Tests)?;
    let lan = Lan::start(1, 1, 0, &folder.join("disks")).map_err(to_text)?;
    let machine = lan.host(0).and_then(Machine::boot).map_err(to_text)?;
    install(&machine, &packages)?;
    run_on(&machine, TRIAL, &[])?;
    run_on(&machine, ADVICE, &[]).map(drop)
}
