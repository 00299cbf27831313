//! Finds the files of a cluster's members in a stage.

use crate::{
    Result, debian_13,
    install::{Content, Item, install_item},
    layout::{self, Layout, TOOLS, links},
    run,
    stage::Stage,
};
use core_types::paths::{COROSYNC_RECORD, PACEMAKER_FEATURES};
use std::{
    env,
    path::{Path, PathBuf},
    process::Command,
    sync::LazyLock,
};
use virtual_hosts::{
    cluster::{Build, Member, Part},
    host::System,
};

/// Returns the files of each member.
pub fn builds(members: &[Member], stage: &Stage) -> Result<Vec<Build>> {
    let of = |&member: &Member| {
        let mut build = Build { member, system: system(member)?, ..Build::debian() };
        if member.has(Part::COROSYNC) {
            build.daemon = stage.program(Part::COROSYNC.program());
            build.libraries = Some(stage.corosync_libraries()?);
        }
        let daemons = Part::OF_PACEMAKER.into_iter().filter(|part| member.has(*part));
        build.programs.extend(daemons.map(|part| (stage.program(part.program()), part.path.to_owned())));
        build.programs.extend(tools(stage).filter(|_| member.is_systole()));
        Ok(build)
    };
    members.iter().map(of).collect()
}

/// Returns a member's system, or `None` for this machine's.
fn system(member: Member) -> Result<Option<System>> {
    static OTHER: LazyLock<Option<Result<System>>> =
        LazyLock::new(|| env::var_os("STACK_ROOT").filter(|root| !root.is_empty()).map(|root| adopt(root.into())));
    if member.is_debian_13 { debian_13::system().map(Some) } else { OTHER.clone().transpose() }
}

/// Returns the system in a folder, after recording its releases there.
fn adopt(root: PathBuf) -> Result<System> {
    record_release(&root)
        .map_err(|reason| format!("STACK_ROOT must name a system with pacemaker and corosync: {reason}"))?;
    Ok(System { root, shared: layout::target()? })
}

/// Records a system's releases of pacemaker and corosync, as Systole's packages do.
pub(crate) fn record_release(root: &Path) -> Result<()> {
    let features = run::output(Command::new("chroot").arg(root).args(["/usr/sbin/pacemakerd", "--features"]))?;
    install_item(&Item::new(Layout::below(root).with_destdir(PACEMAKER_FEATURES), Content::Text(features), 0o644))?;

    let banner = run::output(Command::new("chroot").arg(root).args(["/usr/sbin/corosync", "-v"]))?;
    install_item(&Item::new(Layout::below(root).with_destdir(COROSYNC_RECORD), Content::Text(banner), 0o644))
}

/// Returns the staged tools, each with the path of Debian's. `crm_simulate` is left out, so that another scheduler judges results.
pub fn tools(stage: &Stage) -> impl Iterator<Item = (PathBuf, String)> {
    TOOLS.into_iter().flat_map(links).map(|name| (stage.program(name), Layout::default().program(name)))
}
