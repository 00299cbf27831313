//! Trials of whole clusters with other software: servers, crmsh and pcs, sbd, booth, a quorum device, remote nodes, and kernels.
//! Tests that need only the cluster's own daemons and tools are scenarios, in `tests/system/scenarios/clusters`.

mod catalogue;
mod kernels;
mod quorum_device;
mod remotes;
mod replication;
mod run;
mod servers;
mod sites;
mod watchdog;

pub use catalogue::{Trial, all_trials};
pub use kernels::kernel_trials;
pub use run::{Start, WIDTH, on_hosts, test};

use testkit::{
    cluster::{Cluster, conf::TWO_NODES, power::AGENT},
    lan::host_name,
};

/// An address that pacemaker manages as a resource.
const ADDRESS: &str = "10.77.0.100";

/// Seconds for a command that answers at once.
const SHORT_TIMEOUT: u32 = 20;

/// Seconds for a command that asks the cluster while it is busy.
const LONG_TIMEOUT: u32 = 60;

/// Seconds for pacemaker to notice, decide and act on a loaded machine.
const TIMEOUT: u64 = 90;

/// More lines for the quorum section of corosync.conf: a quorum device, whose daemon runs on the client's host.
const DEVICE: &str = "\tdevice {\n\t\tmodel: net\n\t\tvotes: 1\n\t\tnet {\n\t\t\thost: 10.77.0.3\n\t\t\talgorithm: ffsplit\n\
                          \t\t\ttls: on\n\t\t}\n\t}\n";

/// A step of a trial.
#[derive(Debug, Clone, Copy)]
pub struct Step {
    /// A short description.
    pub name: &'static str,
    /// Carries out the step. An error describes what went wrong.
    pub act: fn(&mut Cluster) -> Result<(), String>,
}

/// The first step of most trials.
const SET_UP: Step = Step { name: "pacemaker starts an address and a power switch", act: set_up };

/// Real servers with Debian's agents, on three members.
const SERVERS: [Step; 2] = [
    SET_UP,
    Step { name: "nginx and PostgreSQL run on each host in turn and recover from kill -9", act: servers::run_servers },
];

/// An administrator's commands on three members.
const SESSIONS: [Step; 2] = [SET_UP, Step { name: "sessions of crmsh and pcs", act: use_shells }];

/// Two members, and a host with pacemaker_remote.
pub(super) const REMOTES: [Step; 10] = [
    SET_UP,
    Step { name: "a remote node joins and runs a resource", act: remotes::add_remote_node },
    Step { name: "tools on the remote node reach the cluster's daemons", act: remotes::check_remote_tools },
    Step { name: "the connection moves to the other node, and the resource runs on", act: remotes::move_connection },
    Step {
        name: "kill -9 of the controller with the connection, and the resource runs on",
        act: remotes::kill_controller,
    },
    Step {
        name: "the node with the connection loses its power, and the resource runs on",
        act: remotes::power_off_connection_host,
    },
    Step { name: "the remote node loses its power and is fenced", act: remotes::power_off_remote },
    Step { name: "the remote node stops, and its resource moves", act: remotes::stop_remote },
    Step { name: "a guest joins, and leaves with its host's resource", act: remotes::run_guest_node },
    Step { name: "a bundle runs a resource in a container on each node", act: remotes::run_bundle },
];

/// A quorum device on two members.
const QDEVICE: [Step; 2] = [
    Step { name: "corosync-qdevice registers with corosync-qnetd, with certificates", act: quorum_device::set_up },
    Step { name: "the device decides a split", act: quorum_device::split_members },
];

/// Returns the indexes of all cluster members, with or without power.
fn members(cluster: &Cluster) -> Vec<usize> {
    (0..cluster.size()).collect()
}

/// Starts the cluster and configures the fence device `power` and the address `vip`. Both must start.
fn set_up(cluster: &mut Cluster) -> Result<(), String> {
    cluster.start_all()?;
    add_power_switch(cluster, &members(cluster))?;
    let address = format!("ip={ADDRESS}");
    let vip = ["crm", "configure", "primitive", "vip", "ocf:heartbeat:IPaddr2", "params", &address, "cidr_netmask=24"];
    cluster.run_checked(0, SHORT_TIMEOUT, &vip)?;
    await_address_holder(cluster).map(drop)
}

/// Configures the fence device `power` in the cluster of these hosts, and waits until it has started.
fn add_power_switch(cluster: &Cluster, hosts: &[usize]) -> Result<(), String> {
    let (ip, port) = (cluster.power.address.ip(), cluster.power.address.port());
    let names: Vec<String> = hosts.iter().copied().map(host_name).collect();
    let parameters = format!("ip={ip} ipport={port} pcmk_host_list=\"{}\"", names.join(" "));
    configure_on(cluster, hosts[0], &format!("primitive power stonith:{AGENT} params {parameters}\n"))?;
    await_power_switch(cluster, hosts[0])
}

/// Waits until `crm_mon` on a host shows the power switch's fence device as started.
fn await_power_switch(cluster: &Cluster, host: usize) -> Result<(), String> {
    cluster.wait_until(TIMEOUT, "the power switch started in pacemaker", |cluster| {
        let output = cluster.run(host, SHORT_TIMEOUT, &["crm_mon", "-1"]);
        output.is_ok_and(|output| output.stdout.lines().any(|line| line.contains(AGENT) && line.contains("Started")))
    })
}

/// Waits until exactly one host has the address, and returns it.
fn await_address_holder(cluster: &Cluster) -> Result<usize, String> {
    cluster.wait_until(TIMEOUT, &format!("{ADDRESS} on one host"), |cluster| cluster.holders(ADDRESS).len() == 1)?;
    cluster.holders(ADDRESS).first().copied().ok_or_else(|| "no host has the address any more".to_owned())
}

/// Waits until a host other than `lost` has the address. Fails unless a power cut of `lost` was confirmed since there were
/// `cuts_before`.
fn await_takeover(cluster: &Cluster, lost: usize, cuts_before: usize) -> Result<(), String> {
    cluster.wait_until(
        TIMEOUT,
        &format!("{ADDRESS} on another host than {}", host_name(lost)),
        |cluster| matches!(cluster.holders(ADDRESS)[..], [one] if one != lost),
    )?;
    let confirmed = cluster.power.power_cuts().iter().skip(cuts_before).any(|cut| cut.host == host_name(lost));
    let reason = format!("another host took over from {} before its power cut was confirmed", host_name(lost));
    if confirmed { Ok(()) } else { Err(reason) }
}

/// Cuts a host's power, and waits until the cluster has fenced it through the power switch.
fn cut_power_and_await_fencing(cluster: &mut Cluster, host: usize) -> Result<(), String> {
    let cuts_before = cluster.power.power_cuts().len();
    cluster.power_off(host);
    cluster.wait_until(TIMEOUT, &format!("a confirmed power cut of {}", host_name(host)), |cluster| {
        cluster.power.power_cuts().iter().skip(cuts_before).any(|cut| cut.host == host_name(host))
    })
}

/// Runs a shell script on a host for at most 120 s, and fails if a command does. `$0` is the folder that all hosts
/// share.
fn run_script(cluster: &Cluster, host: usize, text: &str) -> Result<(), String> {
    let shared = cluster.folder.to_string_lossy().into_owned();
    cluster.run_checked(host, 120, &["sh", "-e", "-c", text, &shared]).map(drop)
}

/// Returns the host that is the DC according to `crm_mon` on the first host. Fails if there is none.
pub fn find_dc(cluster: &Cluster) -> Result<usize, String> {
    let output = cluster.run_checked(0, SHORT_TIMEOUT, &["crm_mon", "-1"])?;
    let name = output.split("Current DC: ").nth(1).and_then(|rest| rest.split_whitespace().next());
    let found = members(cluster).into_iter().find(|host| name == Some(host_name(*host).as_str()));
    found.ok_or_else(|| format!("there is no DC: {output}"))
}

/// Returns the member on which a resource runs. Fails if it runs on none.
fn locate_resource(cluster: &Cluster, resource: &str) -> Result<usize, String> {
    let output = cluster.run_checked(0, SHORT_TIMEOUT, &["crm_resource", "--resource", resource, "--locate"])?;
    let found = members(cluster).into_iter().find(|host| output.trim_end().ends_with(&host_name(*host)));
    found.ok_or_else(|| format!("no host has {resource}: {output}"))
}

/// Runs `crm_resource` with these arguments on the first host. Fails unless it succeeds.
fn crm_resource(cluster: &Cluster, arguments: &[&str]) -> Result<(), String> {
    cluster.run_checked(0, LONG_TIMEOUT, &[&["crm_resource"], arguments].concat()).map(drop)
}

/// Adds a constraint that moves a resource to a host. Does not wait for the move; the constraint stays.
fn move_to(cluster: &Cluster, resource: &str, host: usize) -> Result<(), String> {
    crm_resource(cluster, &["--resource", resource, "--move", "--force", "--node", &host_name(host)])
}

/// Adds to the configuration, which is in crmsh's syntax.
fn configure(cluster: &Cluster, configuration: &str) -> Result<(), String> {
    configure_on(cluster, 0, configuration)
}

/// Adds to the configuration of a host's cluster; see [`configure`].
fn configure_on(cluster: &Cluster, host: usize, configuration: &str) -> Result<(), String> {
    let load = "printf %s \"$0\" | crm configure load update -";
    cluster.run_checked(host, LONG_TIMEOUT, &["sh", "-c", load, configuration]).map(drop)
}

/// Stops resources, waits for the cluster, and deletes them and `parts` from the configuration. `parts` are the ids of
/// their children, separated by spaces.
fn remove_resources(cluster: &Cluster, resources: &[&str], parts: &str) -> Result<(), String> {
    let stop: String =
        resources.iter().map(|name| format!("crm_resource -r {name} --meta -p target-role -v Stopped && ")).collect();
    let gone = format!("crm --force configure delete {} {parts}", resources.join(" "));
    let script = format!("{stop}crm_resource --wait --timeout 100s && {gone}");
    cluster.run_checked(0, 2 * LONG_TIMEOUT, &["sh", "-c", &script]).map(drop)
}

/// Kills a daemon with SIGKILL, and waits about 30 s at most until `pacemakerd` has started it again.
fn kill_and_await_restart(cluster: &Cluster, host: usize, daemon: &str) -> Result<(), String> {
    let kill = "old=$(pidof $0); kill -9 $old
        for try in $(seq 300); do new=$(pidof $0) && [ $new != $old ] && exit 0; sleep 0.1; done; exit 1";
    cluster.run_checked(host, LONG_TIMEOUT, &["sh", "-c", kill, daemon]).map(drop)
}

/// Runs the commands of an administrator on the first host. The script checks their effects.
fn use_shells(cluster: &mut Cluster) -> Result<(), String> {
    cluster.run_checked(0, 5 * LONG_TIMEOUT, &["sh", "-exc", include_str!("shells.sh")]).map(drop)
}
