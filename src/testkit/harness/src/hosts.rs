//! Finds the files of a cluster's members in the stage, and starts the virtual hosts.

use core_types::paths::PACEMAKER_FEATURES;
use std::{
    env,
    path::{Path, PathBuf},
    process::Command,
    sync::LazyLock,
};
use testkit::{
    cluster::{Build, Cluster, Member, Part, conf::NetworkSettings, power::AGENT},
    compile::{self, Against},
    host::System,
    lan,
};
use xtask::{
    Result, debian_13,
    install::{Content, Item, install_item},
    layout::{self, Layout, REMOTE_DAEMON, TOOLS, links},
    packages, run,
    stage::Stage,
};

/// The reference's daemon.
pub const REFERENCE_DAEMON: &str = Part::COROSYNC.path;

/// Starts a host for each member, with logs in `folder`. `quorum` has additional lines for the quorum section. No daemon runs
/// yet. The remote node has the daemon and the tools of the first member.
pub fn start(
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

/// Configures the power switch as the fence device. `delay` is one of its parameters, such as `pcmk_delay_max=4s`.
pub fn configure_fencing(cluster: &Cluster, delay: &str) -> Result<()> {
    let (ip, port) = (format!("ip={}", cluster.power.address.ip()), format!("ipport={}", cluster.power.address.port()));
    let names: Vec<String> = (0..cluster.size()).map(lan::host_name).collect();
    let names = format!("pcmk_host_list={}", names.join(" "));
    let agent = format!("stonith:{AGENT}");
    cluster
        .run_checked(0, 30, &["crm", "configure", "primitive", "power", &agent, "params", &ip, &port, &names, delay])
        .map(drop)
}

/// Configures a virtual IP, and waits until one node has it.
pub fn configure_address(cluster: &Cluster, address: &str) -> Result<()> {
    let ip = format!("ip={address}");
    let vip = ["crm", "configure", "primitive", "vip", "ocf:heartbeat:IPaddr2", "params", &ip, "cidr_netmask=24"];
    cluster.run_checked(0, 30, &vip)?;
    cluster.wait_until(60, "the address on a node", |cluster| cluster.holders(address).len() == 1)
}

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

/// Returns the system in a folder, after recording its release of pacemaker there, as Systole's packages do.
fn adopt(root: PathBuf) -> Result<System> {
    let features = run::output(Command::new("chroot").arg(&root).args(["/usr/sbin/pacemakerd", "--features"]))
        .map_err(|reason| format!("STACK_ROOT must name a system with pacemaker: {reason}"))?;
    install_item(&Item::new(Layout::below(&root).with_destdir(PACEMAKER_FEATURES), Content::Text(features), 0o644))?;
    Ok(System { root, shared: layout::target()? })
}

/// Returns the staged tools, each with the path of Debian's. `crm_simulate` is left out, so that another scheduler judges results.
pub fn tools(stage: &Stage) -> impl Iterator<Item = (PathBuf, String)> {
    TOOLS.into_iter().flat_map(links).map(|name| (stage.program(name), Layout::default().program(name)))
}

/// Compiles the program that watches a ring from each host, and returns its path.
pub fn compile_witness() -> Result<PathBuf> {
    static WITNESS: LazyLock<Result<PathBuf>> = LazyLock::new(|| {
        let tests = layout::root().join("capi-tests");
        let program = layout::target()?.join("capi-tests/witness");
        compile::compile(&tests.join("cluster/witness.c"), &tests, Against::Reference, &program)?;
        Ok(program)
    });
    WITNESS.clone()
}

/// Installs what clusters with Pacemaker need. Fails if this machine can't run them.
pub fn set_up() -> Result<()> {
    lan::require_rights()?;
    packages::for_pacemaker()
}

/// Returns the members of a cluster's control: the same systems with upstream. `None` if they have nothing of Systole.
#[must_use]
pub fn control(members: &[Member]) -> Option<Vec<Member>> {
    let control: Vec<Member> = members.iter().map(|member| member.with_upstream()).collect();
    (control != members).then_some(control)
}
