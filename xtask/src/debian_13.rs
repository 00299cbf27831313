//! A Debian 13 system: the second reference, and the system of some virtual hosts.

use crate::{Result, debootstrap, layout, run};
use std::{path::PathBuf, process::Command, sync::OnceLock};
use virtual_hosts::host::System;

/// Installs the packages `$@` in the system `$0`, without starting their daemons. Also unpacks `pacemaker-remoted`, whose package
/// can't be installed beside pacemaker, and pacemaker's headers.
const ADD: &str = include_str!("scripts/debian-13-add.sh");

/// The packages that a cluster's host needs beside pacemaker.
const FOR_HOSTS: &str = "cluster-glue corosync-notifyd crmsh faketime iproute2 iputils-ping kmod libxml2-utils pacemaker-cts pcs \
                         sbd systemd-sysv";

/// The file that [`ADD`] writes last.
const LAST_FILE: &str = "usr/include/pacemaker/crm/crm.h";

/// Returns the folder of a system with pacemaker and its tools. Makes it the first time, which takes two minutes and needs root.
pub fn root() -> Result<PathBuf> {
    let root = layout::target()?.join("debian-13");
    debootstrap::make(&root, "trixie", &["--include=corosync,pacemaker,pacemaker-cli-utils"], "")?;
    Ok(root)
}

/// Returns the system, with all that a cluster's host needs.
pub fn system() -> Result<System> {
    static SYSTEM: OnceLock<Result<System>> = OnceLock::new();
    SYSTEM.get_or_init(complete).clone()
}

/// Adds the packages for hosts, unless the system has them.
fn complete() -> Result<System> {
    let root = root()?;
    let _lock = run::lock("debootstrap")?;
    if !root.join(LAST_FILE).exists() {
        println!("installing in {}: {FOR_HOSTS}", root.display());
        let mut command = Command::new("unshare");
        command.args(["--mount", "--pid", "--fork", "sh", "-ec", ADD]).arg(&root).args(FOR_HOSTS.split_whitespace());
        run::output(command.env("DEBIAN_FRONTEND", "noninteractive"))?;
    }
    Ok(System { root, shared: layout::target()? })
}
