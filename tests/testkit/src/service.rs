//! What a folder's programs in capi-tests run on: a host, and the daemon for the folder's library.

use crate::{
    cluster::{CIB_MANAGER_PATH, EXECUTOR_PATH, FENCER_PATH},
    daemon::Daemon,
    host::{Host, Outcome, System},
    pacemaker::{self, Running},
};
use std::{
    io,
    path::{Path, PathBuf},
    process::Stdio,
};

/// A script that prepares the host before its daemon starts, if the folder has one.
const SCRIPT: &str = "host.sh";

/// Folders of agents, which each host has for itself.
const AGENTS: [&str; 2] = ["/usr/lib/ocf/resource.d", "/etc/init.d"];

/// The daemons of the reference or of Systole.
#[derive(Debug, Clone)]
pub struct Daemons {
    /// corosync.
    pub corosync: PathBuf,
    /// `pacemaker-execd`.
    pub executor: PathBuf,
    /// `pacemaker-based`.
    pub cib_manager: PathBuf,
    /// `pacemaker-fenced`.
    pub fencer: PathBuf,
}

/// A host and its daemons. Dropping it ends all of them.
#[derive(Debug)]
pub enum Service {
    /// A corosync.
    Corosync(Daemon),
    /// pacemaker's daemons. Empty for a library that needs none.
    Pacemaker(Host, Vec<Running>),
}

/// Returns whether a folder's library needs a daemon.
#[must_use]
pub fn has_daemon(group: &str) -> bool {
    group != "crmservice"
}

impl Service {
    /// Boots a host, runs the `host.sh` in `folder` if there is one, and starts the daemons that the library `group`
    /// needs.
    pub fn pacemaker(group: &str, daemons: &Daemons, folder: &Path) -> io::Result<Service> {
        Service::pacemaker_on(None, group, daemons, folder)
    }

    /// Does the same as [`Service::pacemaker`], with this machine's system or with Debian 13. With Pacemaker 3, a CIB
    /// manager also has ports for remote clients.
    pub fn pacemaker_on(system: Option<&System>, group: &str, daemons: &Daemons, folder: &Path) -> io::Result<Service> {
        let is_3 = system.is_some() || xtask::generation::is_debian_testing();
        let host = pacemaker::boot_system(system, &AGENTS)?;
        let script = folder.join(SCRIPT);
        if script.exists() {
            let made = Outcome::of(&host.command("sh").arg(script).output()?);
            if !made.success() {
                return Err(io::Error::other(format!("{SCRIPT}: {made:?}")));
            }
        }
        if is_3 && group == "cib" {
            pacemaker::enable_remote_cib_login(&host)?;
        }
        let running = match group {
            "lrmd" => vec![start_executor(&host, &daemons.executor)?],
            "cib" => start_cib_manager(&host, daemons)?,
            "stonithd" => start_fencer(&host, daemons, if is_3 { "-s" } else { "-c" })?,
            "crmcluster" => vec![pacemaker::corosync(&host, &daemons.corosync.display().to_string())?],
            _ => Vec::new(),
        };
        Ok(Service::Pacemaker(host, running))
    }

    /// Returns the host on which the programs run.
    #[must_use]
    pub fn host(&self) -> &Host {
        match self {
            Service::Corosync(daemon) => &daemon.host,
            Service::Pacemaker(host, _) => host,
        }
    }

    /// Returns whether all daemons run. Call it after each program, which may have paused one.
    pub fn alive(&mut self) -> bool {
        match self {
            Service::Corosync(daemon) => daemon.alive(),
            Service::Pacemaker(_, daemons) => {
                daemons.iter().for_each(Running::resume);
                daemons.iter_mut().all(Running::is_running)
            }
        }
    }
}

/// Mounts `program` over Debian's at `place`, unless it is that file, and returns `place`. The user that runs the
/// program may have no access to other folders.
fn put_in_place(host: &Host, program: &Path, place: &'static str) -> io::Result<&'static str> {
    if program != Path::new(place) {
        pacemaker::replace(host, place, program)?;
    }
    Ok(place)
}

/// Mounts `program` over Debian's executor, starts it and waits until it serves clients.
fn start_executor(host: &Host, program: &Path) -> io::Result<Running> {
    pacemaker::executor(host, put_in_place(host, program, EXECUTOR_PATH)?)
}

/// Starts corosync and a CIB manager, and waits until the manager accepts changes. Returns both processes.
fn start_cib_manager(host: &Host, daemons: &Daemons) -> io::Result<Vec<Running>> {
    let corosync = pacemaker::corosync(host, &daemons.corosync.display().to_string())?;
    let program = put_in_place(host, &daemons.cib_manager, CIB_MANAGER_PATH)?;
    let manager = pacemaker::cib_manager(host, program, Stdio::null())?;
    pacemaker::await_changes(host)?;
    Ok(vec![corosync, manager])
}

/// Starts corosync and a fencer that needs no CIB, and waits until they serve clients. Returns both processes.
fn start_fencer(host: &Host, daemons: &Daemons, without_cib: &str) -> io::Result<Vec<Running>> {
    let corosync = pacemaker::corosync(host, &daemons.corosync.display().to_string())?;
    Ok(vec![corosync, pacemaker::fencer(host, put_in_place(host, &daemons.fencer, FENCER_PATH)?, &[without_cib])?])
}
