//! Finds the files of a cluster's members in the stage, and starts the virtual hosts.

use std::{
    path::{Path, PathBuf},
    sync::LazyLock,
};
use testkit::{
    cluster::{Cluster, Member, Part, conf::NetworkSettings, power::AGENT},
    compile::{self, Against},
    lan, library,
};
use xtask::{
    Result,
    layout::{self, REMOTE_DAEMON},
    packages,
    stage::Stage,
};

pub use xtask::members::{builds, tools};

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
        let daemon = (stage.program(REMOTE_DAEMON), remote_daemon(&cluster)?.display().to_string());
        tools(stage).chain([daemon]).try_for_each(|(new, old)| cluster.replace(cluster.remote(), &new, &old))?;
    }
    Ok(cluster)
}

/// Returns the path of `pacemaker-remoted` on the host that can be a remote node.
pub fn remote_daemon(cluster: &Cluster) -> Result<PathBuf> {
    match cluster.builds().first().and_then(|build| build.system.as_ref()) {
        Some(_) => Ok("/usr/sbin/pacemaker-remoted".into()),
        None => library::unpacked(REMOTE_DAEMON),
    }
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
