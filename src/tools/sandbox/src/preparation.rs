//! Turns the options into a cluster that is ready to boot: reads the user's files, and then leaves the machine for the server's view.

use crate::{
    Result,
    cluster::Recipe,
    configuration::Draft,
    corosync_conf,
    file_system::{DISKS, FileSystem, HOME},
    ids::Owners,
    installation::Installation,
    launcher::NAMESPACE_ADVICE,
    mounts::MountWatch,
    nodes::Plan,
    options::Options,
    protocol::Job,
    trial,
};
use core_types::paths::FENCE_AGENTS;
use nix::{
    sched::{CloneFlags, unshare},
    unistd::{AccessFlags, access},
};
use std::{
    ffi::OsString,
    fs,
    io::{self, Read},
    path::{Path, PathBuf},
};
use virtual_hosts::lan;

/// What [`prepare`] returns.
#[derive(Debug)]
pub(crate) struct Prepared {
    pub(crate) recipe: Recipe,
    /// The watch on the file systems that the views hold.
    pub(crate) watch: MountWatch,
    /// What the user should know about the working directory and the configuration.
    pub(crate) warnings: Vec<String>,
}

/// Checks the options, and creates a view of the machine for each host and for this process, which must have no other thread.
/// `input` is the user's standard input.
pub(crate) fn prepare(options: &Options, job: &Job, owners: Owners, input: impl Read) -> Result<Prepared> {
    let draft = (!options.corosync_only).then(|| Draft::read(options, input)).transpose()?;
    let corosync_conf = corosync_conf::compose(options)?;
    let installation = Installation::find(options.upstream)?;
    let logs = options.logs.as_deref().map(create_log_directory).transpose()?;

    let mut watch = MountWatch::open().map_err(|error| format!("can't read this machine's mounts: {error}"))?;
    let mut files = FileSystem::plan(job, &options.shares, logs)?;
    let mut warnings = Vec::new();
    if !files.is_shared(Path::new(&job.directory)) {
        warnings.push(format!("{} is a system directory, so changes in it will not be kept", job.directory.display()));
    }
    files.install(&installation);
    install_agents(options, &mut files)?;
    let setup = options.setup.as_deref().map(|script| describe_setup(script, job, &mut files)).transpose()?;

    let hosts = options.size() + usize::from(options.remotes) + 1;
    let namespaces = CloneFlags::CLONE_NEWNS | CloneFlags::CLONE_NEWNET | CloneFlags::CLONE_NEWIPC;
    let stores = unshare(namespaces)
        .map_err(io::Error::from)
        .and_then(|()| files.enter(hosts, &owners, &mut watch))
        .map_err(|error| format!("can't create the nodes' file system: {error}\n{NAMESPACE_ADVICE}"))?;
    drop(owners);

    installation.check(options)?;
    let (cib, report) = draft.map(Draft::validate).transpose()?.unzip();
    if let Some(report) = report.filter(|report| !report.is_empty()) {
        warnings.push(format!("crm_verify warns about --cib:\n{report}"));
    }

    let plan = Plan {
        home: Path::new(HOME),
        disks: DISKS.into(),
        roots: stores.roots(),
        names: (0..options.size()).map(lan::host_name).collect(),
        network: corosync_conf::network(options),
        corosync_conf,
        has_pacemaker: !options.corosync_only,
        remotes: options.remotes.into(),
        has_quorum_device: options.qdevice,
    };
    Ok(Prepared { recipe: Recipe { plan, stores, cib, setup }, watch, warnings })
}

fn install_agents(options: &Options, files: &mut FileSystem) -> Result<()> {
    for agent in &options.agents {
        files.install_agent(&find_agent(agent)?);
    }

    if let Some(agent) = &options.fence_agent {
        let name = agent.file_name().unwrap_or_default();
        if !name.as_encoded_bytes().starts_with(b"fence_") {
            return Err(format!(
                "can't use the agent {}: Pacemaker needs a name that begins with fence_",
                agent.display()
            ));
        }
        files.link(&Path::new(FENCE_AGENTS).join(name), &find_agent(agent)?);
    }

    if options.trial.is_some() {
        files.link_to_home(&trial::observer_path(), trial::OBSERVER);
    }
    Ok(())
}

/// Returns the absolute path of an agent.
fn find_agent(path: &Path) -> Result<PathBuf> {
    let describe = |cause| format!("can't use the agent {}: {cause}", path.display());
    check_script(path).map_err(describe)?;
    access(path, AccessFlags::X_OK).map_err(|_| describe("it is not executable; use chmod +x".to_owned()))?;
    std::path::absolute(path).map_err(|error| describe(error.to_string()))
}

/// Fails if a file can't be read, or if the kernel would take its first bytes for part of the interpreter's path. A resource would
/// then only be "not installed".
fn check_script(path: &Path) -> Result<()> {
    let content = fs::read(path).map_err(|error| error.to_string())?;
    let first_line = content.split(|byte| *byte == b'\n').next().unwrap_or_default();
    if first_line.starts_with("\u{feff}".as_bytes()) || (first_line.starts_with(b"#!") && first_line.ends_with(b"\r")) {
        return Err("it has Windows line ends or a byte order mark; convert it with dos2unix".to_owned());
    }
    Ok(())
}

/// Returns the job of `--setup`, with the directory and the environment of the user's command.
fn describe_setup(script: &Path, job: &Job, files: &mut FileSystem) -> Result<Job> {
    check_script(script).map_err(|cause| format!("can't use the script {}: {cause}", script.display()))?;

    let shell: &[&str] = if access(script, AccessFlags::X_OK).is_ok() { &[] } else { &["/bin/sh", "-e"] };
    let command = shell.iter().map(OsString::from).chain([files.need(script).into()]).collect();
    Ok(Job { command, ..job.clone() })
}

/// Returns the absolute path of an empty directory.
fn create_log_directory(path: &Path) -> Result<PathBuf> {
    let create = || {
        fs::create_dir_all(path)?;
        if fs::read_dir(path)?.next().is_some() {
            return Err(io::Error::other("it is not empty; remove it, or name another one"));
        }
        path.canonicalize()
    };
    create().map_err(|error| format!("can't keep the logs in {}: {error}", path.display()))
}
