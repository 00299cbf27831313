//! Finds the files of a cluster's members in the stage, and starts the virtual hosts.

use crate::{
    Result, debian_13,
    layout::{Layout, REMOTE_DAEMON, TOOLS, links},
    stage::Stage,
};
use std::path::{Path, PathBuf};
use testkit::cluster::{Build, Cluster, Member, Part, conf::NetworkSettings};

/// Starts a host for each member, with logs in `folder`. `quorum` has additional lines for the quorum section. No daemon runs
/// yet. The remote node has the daemon and the tools of the first member.
pub(crate) fn start(
    folder: &Path,
    members: &[Member],
    settings: NetworkSettings,
    quorum: &str,
    stage: &Stage,
) -> Result<Cluster> {
    let mut cluster = Cluster::start(&builds(members, stage)?, settings, quorum, folder)?;
    if members.first().is_some_and(|member| member.is_systole()) {
        let daemon = (stage.program(REMOTE_DAEMON), cluster.remote_daemon()?.display().to_string());
        tools(stage).chain([daemon]).try_for_each(|(new, old)| cluster.replace(cluster.remote(), &new, &old))?;
    }
    Ok(cluster)
}

/// Returns the files of each member.
pub(crate) fn builds(members: &[Member], stage: &Stage) -> Result<Vec<Build>> {
    let of = |&member: &Member| {
        let mut build =
            Build { member, system: member.is_debian_13.then(debian_13::system).transpose()?, ..Build::debian() };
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

/// Returns the staged tools, each with the path of Debian's. `crm_simulate` is left out, so that another scheduler judges results.
pub(crate) fn tools(stage: &Stage) -> impl Iterator<Item = (PathBuf, String)> {
    TOOLS.into_iter().flat_map(links).map(|name| (stage.program(name), Layout::default().program(name)))
}

/// Returns why a cluster with these members can't run, or `None` if it can. Makes the Debian 13 system if it is needed.
pub(crate) fn skip_reason(members: &[Member]) -> Option<String> {
    if members.iter().any(|member| member.is_debian_13) { debian_13::system().err() } else { None }
}
