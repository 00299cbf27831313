//! Starts the virtual hosts of a trial, each with the daemons that its letter selects.

use crate::{
    Result,
    builds::{DAEMONS, for_hosts},
    layout::{Layout, REMOTE_DAEMON, TOOLS, links},
    stage::Stage,
};
use std::path::Path;
use testkit::{cluster::conf::NetworkSettings, stack::Stack};

/// Starts a host for each letter of `members`, with logs in `folder`. `quorum` has additional lines
/// for the quorum section. No daemon runs yet. The remote node has the daemon and the tools of the first member.
pub(crate) fn start_hosts_in(
    folder: &Path,
    members: &str,
    settings: NetworkSettings,
    quorum: &str,
    stage: &Stage,
) -> Result<Stack> {
    let builds = for_hosts(members, stage)?;
    let mut stack = Stack::start(&builds, settings, quorum, folder).map_err(|error| error.to_string())?;
    for (host, letter) in members.chars().enumerate() {
        replace_daemons(&mut stack, host, letter, stage)?;
    }
    if members.starts_with(['a', 'A']) {
        let (remote, old) = (stack.remote(), stack.remote_daemon()?);
        let replaced = stack.replace_tool(remote, &stage.program(REMOTE_DAEMON), &old.to_string_lossy());
        replaced.map_err(|error| format!("{}: {error}", old.display()))?;
        replace_tools(&mut stack, remote, stage)?;
    }
    Ok(stack)
}

/// Replaces Debian's pacemaker daemons on a host by the staged ones that its letter selects in [`DAEMONS`]. `a` selects
/// all of them, and the tools.
pub(crate) fn replace_daemons(stack: &mut Stack, host: usize, letter: char, stage: &Stage) -> Result<()> {
    let letter = letter.to_ascii_lowercase();
    for (_, name, path) in DAEMONS.into_iter().filter(|(own, ..)| ['a', *own].contains(&letter)) {
        stack.replace(host, &stage.program(name), path).map_err(|error| error.to_string())?;
    }
    if letter == 'a' { replace_tools(stack, host, stage) } else { Ok(()) }
}

/// Replaces Debian's tools on a host. `crm_simulate` stays, so that another scheduler judges the results.
fn replace_tools(stack: &mut Stack, host: usize, stage: &Stage) -> Result<()> {
    TOOLS.into_iter().flat_map(links).try_for_each(|name| {
        let old = Layout::default().program(name);
        stack.replace_tool(host, &stage.program(name), &old).map_err(|error| format!("{old}: {error}"))
    })
}
