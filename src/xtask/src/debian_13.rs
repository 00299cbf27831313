//! A Debian 13 system for virtual hosts.

use crate::{Result, debootstrap, layout};
use std::sync::OnceLock;
use testkit::host::System;

/// The packages that a cluster's host needs, beside the smallest system.
const PACKAGES: &str =
    "--include=corosync,pacemaker,pacemaker-cli-utils,crmsh,resource-agents,iproute2,iputils-ping,kmod";

/// Returns the system. Makes it the first time, which takes some minutes and needs root.
pub(crate) fn system() -> Result<System> {
    static SYSTEM: OnceLock<Result<System>> = OnceLock::new();
    SYSTEM.get_or_init(find_or_make).clone()
}

/// Returns the system in the target folder's `debian-13`. Runs debootstrap if that folder does not exist.
fn find_or_make() -> Result<System> {
    let shared = layout::target()?;
    let root = shared.join("debian-13");
    debootstrap::make(&root, "trixie", &[PACKAGES], "")?;
    Ok(System { root, shared })
}
