//! A host with pacemaker_remote as a remote node, and as a guest. Two members take turns as the owner of the connection.

use super::{
    AGENT, Cluster, LONG_TIMEOUT, SHORT_TIMEOUT, TIMEOUT, await_power_switch, configure, crm_resource, find_dc,
    host_name, kill_and_await_restart, locate_resource, members, move_to, remove_resources, run_script,
};
use std::{thread, time::Duration};
use testkit::cluster::Part;

/// Name of the remote node and of its connection, and that of the guest.
pub(super) const REMOTE: &str = "far";
const GUEST: &str = "guest";
/// A resource on the remote node. Its agent writes this file when it starts.
pub(super) const RESOURCE: &str = "there";
pub(super) const STATE: &str = "/run/there";
/// Time in which a recurring monitor has run several times.
const MONITORED: Duration = Duration::from_secs(8);

/// Gives all hosts the same key.
pub(super) const SHARE_KEY: &str = "test -e $0/authkey || head --bytes=4096 /dev/urandom > $0/authkey
install --group=haclient --mode=640 $0/authkey /etc/pacemaker/authkey";

/// Starts pacemaker_remote on its host.
pub(super) fn start_remote(cluster: &mut Cluster) -> Result<(), String> {
    let program = crate::hosts::remote_daemon(cluster)?;
    run_script(cluster, cluster.remote(), "mkdir -p /var/log/pacemaker")?;
    cluster.spawn_background(cluster.remote(), "remoted", &[&program.to_string_lossy()])
}

/// Returns the IPv4 address of the host with `pacemaker-remoted`.
pub(super) fn remote_address(cluster: &Cluster) -> String {
    format!("10.77.0.{}", cluster.remote() + 1)
}

/// Waits until `crm_mon` on a member shows all of these texts.
pub(super) fn await_status(cluster: &Cluster, expected: &[&str]) -> Result<(), String> {
    let holds = |cluster: &Cluster| {
        let shown = |host: usize| cluster.run(host, SHORT_TIMEOUT, &["crm_mon", "-1", "-n", "-f"]);
        let online = members(cluster).into_iter().find(|host| cluster.has_power(*host));
        let output = online.and_then(|host| shown(host).ok()).map_or_default(|output| output.stdout);
        expected.iter().all(|text| output.contains(text))
    };
    cluster.wait_until(TIMEOUT, &format!("crm_mon shows {expected:?}"), holds)
}

/// Waits until the cluster has nothing to do.
fn await_calm(cluster: &Cluster, host: usize) -> Result<(), String> {
    cluster.run_checked(host, 2 * LONG_TIMEOUT, &["crm_resource", "--wait", "--timeout", "100s"]).map(drop)
}

/// Returns inode and modification time of the resource's state file on the remote host, which change with each start.
/// Fails if the resource does not run there.
pub(super) fn resource_start_stamp(cluster: &Cluster) -> Result<String, String> {
    cluster.run_checked(cluster.remote(), SHORT_TIMEOUT, &["stat", "--format=%i %y", STATE])
}

/// Waits for several monitors. Fails if the resource has a fail count, or if its start stamp differs from `before`.
fn check_resource_undisturbed(cluster: &Cluster, before: &str) -> Result<(), String> {
    thread::sleep(MONITORED);
    let (now, status) =
        (resource_start_stamp(cluster)?, cluster.run_checked(0, SHORT_TIMEOUT, &["crm_mon", "-1", "-f"])?);
    let has_failed = status.lines().any(|line| line.contains(RESOURCE) && line.contains("fail-count"));
    if now == before && !has_failed {
        Ok(())
    } else {
        Err(format!("{RESOURCE} was restarted or has failed:\n{status}"))
    }
}

/// Shares a key, starts `pacemaker-remoted` and configures the remote node with a fence device and a resource. The node
/// must come online and run the resource.
pub(super) fn add_remote_node(cluster: &mut Cluster) -> Result<(), String> {
    members(cluster).into_iter().chain([cluster.remote()]).try_for_each(|host| run_script(cluster, host, SHARE_KEY))?;
    start_remote(cluster)?;
    let switch = cluster.power.address;
    let (server, plug) = (remote_address(cluster), host_name(cluster.remote()));
    configure(
        cluster,
        &format!(
            "primitive {REMOTE} ocf:pacemaker:remote params server={server} op monitor interval=3s timeout=10s
primitive far-power stonith:{AGENT} params ip={} ipport={} pcmk_host_map={REMOTE}:{plug}
primitive {RESOURCE} ocf:pacemaker:Dummy params state={STATE} op monitor interval=2s timeout=20s
location {RESOURCE}-far {RESOURCE} 100: {REMOTE}
location vip-near vip -inf: {REMOTE}
",
            switch.ip(),
            switch.port()
        ),
    )?;
    await_status(
        cluster,
        &[&format!("Node {REMOTE}: online"), &format!("{RESOURCE}\t(ocf:pacemaker:Dummy):\t Started")],
    )?;
    resource_start_stamp(cluster).map(drop)
}

/// Runs the tools on the remote node: the owner of the connection relays them to its daemons.
pub(super) fn check_remote_tools(cluster: &mut Cluster) -> Result<(), String> {
    let remote = cluster.remote();
    let expected: [(&[&str], &str); 8] = [
        (&["crm_node", "--name"], REMOTE),
        (&["crm_mon", "-1"], "RemoteOnline: [ far ]"),
        (&["cibadmin", "--query", "--scope", "resources"], "id=\"there\""),
        (&["attrd_updater", "--name", "colour", "--update", "red"], ""),
        (&["crm_attribute", "--name", "size", "--update", "3", "--lifetime", "reboot", "--node", REMOTE], ""),
        (&["crm_attribute", "--name", "size", "--query", "--lifetime", "reboot", "--node", REMOTE], "value=3"),
        (&["stonith_admin", "--list-registered"], "far-power"),
        (&["crm_resource", "--resource", RESOURCE, "--locate"], REMOTE),
    ];
    for (arguments, expected) in expected {
        // an attribute reaches the CIB only after its tool has ended
        cluster.wait_until(
            SHORT_TIMEOUT.into(),
            &format!("`{}` prints \"{expected}\"", arguments.join(" ")),
            |cluster| {
                cluster.run_checked(remote, SHORT_TIMEOUT, arguments).is_ok_and(|output| output.contains(expected))
            },
        )?;
    }
    cluster.wait_until(TIMEOUT, "both attributes of the remote node in the CIB", |cluster| {
        let query = ["cibadmin", "--query", "--xpath", "//node_state[@id='far']/transient_attributes"];
        let output = cluster.run(0, SHORT_TIMEOUT, &query).map_or_default(|output| output.stdout);
        output.contains("value=\"red\"") && output.contains("value=\"3\"")
    })
}

/// Moves the connection to each member. The resource runs on, and its failures are noticed by the new owner.
pub(super) fn move_connection(cluster: &mut Cluster) -> Result<(), String> {
    let before = resource_start_stamp(cluster)?;
    for host in members(cluster) {
        move_to(cluster, REMOTE, host)?;
        cluster.wait_until(TIMEOUT, &format!("the connection on {}", host_name(host)), |cluster| {
            locate_resource(cluster, REMOTE).is_ok_and(|owner| owner == host)
        })?;
        check_resource_undisturbed(cluster, &before)?;
        crm_resource(cluster, &["--resource", REMOTE, "--clear"])?;
    }
    cluster.run_checked(cluster.remote(), SHORT_TIMEOUT, &["rm", STATE])?;
    cluster.wait_until(TIMEOUT, "the resource recovered", |cluster| resource_start_stamp(cluster).is_ok())?;
    await_status(cluster, &[&format!("{RESOURCE}: migration-threshold=1000000 fail-count=1")])?;
    crm_resource(cluster, &["--resource", RESOURCE, "--cleanup"])?;
    await_calm(cluster, 0)
}

/// Kills the controller that has the connection. The remote node must be online again, its resource must keep running,
/// and no node may be fenced.
pub(super) fn kill_controller(cluster: &mut Cluster) -> Result<(), String> {
    let (before, owner, cuts) =
        (resource_start_stamp(cluster)?, locate_resource(cluster, REMOTE)?, cluster.power.power_cuts().len());
    // Debian's DC fences a node whose controller is not back by its next plan, which is a matter of milliseconds.
    if !cluster.builds()[find_dc(cluster)?].member.has(Part::CONTROLLER) {
        run_script(cluster, 0, "crm_attribute --name transition-delay --update 2s")?;
        await_calm(cluster, 0)?;
    }
    kill_and_await_restart(cluster, owner, "pacemaker-controld")?;
    check_resource_undisturbed(cluster, &before)?;
    run_script(cluster, 0, "crm_attribute --name transition-delay --delete")?;
    await_status(cluster, &[&format!("Node {REMOTE}: online")])?;

    // A new connection erases the remote node's history, so the resource has no place until its probe.
    let locate = ["crm_resource", "--resource", RESOURCE, "--locate"];
    let mut place = String::new();
    cluster.wait_until(TIMEOUT, "a place of the resource", |cluster| {
        place = cluster.run_checked(0, SHORT_TIMEOUT, &locate).unwrap_or_default();
        !place.trim().is_empty()
    })?;
    check_resource_undisturbed(cluster, &before)?;
    if cluster.power.power_cuts().len() > cuts {
        return Err("a node was fenced".to_owned());
    }
    if place.trim_end().ends_with(REMOTE) { Ok(()) } else { Err(format!("{RESOURCE} moved: {place}")) }
}

/// Cuts the power of the member with the connection, and boots it once the other member has taken over. The resource on
/// the remote node must keep running.
pub(super) fn power_off_connection_host(cluster: &mut Cluster) -> Result<(), String> {
    let (before, lost) = (resource_start_stamp(cluster)?, locate_resource(cluster, REMOTE)?);
    cluster.power_off(lost);
    let other = 1 - lost;
    cluster.wait_until(TIMEOUT, &format!("the connection on {}", host_name(other)), |cluster| {
        let output = cluster.run(other, SHORT_TIMEOUT, &["crm_resource", "--resource", REMOTE, "--locate"]);
        output.is_ok_and(|output| output.stdout.trim_end().ends_with(&host_name(other)))
    })?;
    cluster.power_on(lost)?;
    let all = members(cluster);
    cluster.await_ring(&all)?;
    cluster.wait_until(TIMEOUT, "a DC", |cluster| find_dc(cluster).is_ok())?;
    await_power_switch(cluster, 0)?;
    await_status(cluster, &[&format!("Node {REMOTE}: online")])?;
    check_resource_undisturbed(cluster, &before)
}

/// Cuts the remote node's power. It must be fenced and its resource must move to a member. After its boot, it must come
/// online and run the resource again.
pub(super) fn power_off_remote(cluster: &mut Cluster) -> Result<(), String> {
    let (remote, cuts) = (cluster.remote(), cluster.power.power_cuts().len());
    cluster.power_off(remote);
    cluster.wait_until(TIMEOUT, "a confirmed power cut of the remote node", |cluster| {
        cluster.power.power_cuts().iter().skip(cuts).any(|cut| cut.host == host_name(remote))
    })?;
    cluster.wait_until(TIMEOUT, "the resource on a member", |cluster| locate_resource(cluster, RESOURCE).is_ok())?;
    cluster.restore_power(remote)?;
    start_remote(cluster)?;
    crm_resource(cluster, &["--resource", REMOTE, "--cleanup"])?;
    await_status(cluster, &[&format!("Node {REMOTE}: online")])?;
    cluster.wait_until(TIMEOUT, "the resource on the remote node", |cluster| resource_start_stamp(cluster).is_ok())
}

/// Stops `pacemaker-remoted`, and removes the remote node. Its resource must stop and move to a member without fencing.
/// Debian 12's daemon would end at once and be fenced, so its connection is stopped first.
pub(super) fn stop_remote(cluster: &mut Cluster) -> Result<(), String> {
    let (remote, cuts) = (cluster.remote(), cluster.power.power_cuts().len());
    let version = cluster.run_checked(
        remote,
        SHORT_TIMEOUT,
        &[&crate::hosts::remote_daemon(cluster)?.to_string_lossy(), "--version"],
    )?;
    if version.lines().any(|line| line == "Pacemaker 2.1.5") {
        let role = ["--meta", "--set-parameter", "target-role", "--parameter-value", "Stopped"];
        crm_resource(cluster, &[&["--resource", REMOTE], &role[..]].concat())?;
        await_status(cluster, &[&format!("Node {REMOTE}: OFFLINE")])?;
    }
    let stop = format!(
        "pkill -TERM -x pacemaker-remot; while pgrep -r R,S,D -x pacemaker-remot; do sleep 0.1; done; test ! -e {STATE}"
    );
    run_script(cluster, remote, &stop)?;
    cluster.wait_until(TIMEOUT, "the resource on a member", |cluster| locate_resource(cluster, RESOURCE).is_ok())?;
    thread::sleep(MONITORED);
    // the cluster tries to connect again, and fences the node once that has failed on all members
    start_remote(cluster)?;
    remove_resources(cluster, &[RESOURCE, REMOTE, "far-power"], "")?;
    if cluster.power.power_cuts().len() > cuts {
        return Err("the remote node was fenced although it had stopped".to_owned());
    }
    run_script(cluster, remote, &stop)
}

/// Adds a guest node with a resource, moves it to each member and removes it. The resource must run after each move and
/// stop at the end. A Dummy resource stands for the virtual machine, and the remote host for its inside.
pub(super) fn run_guest_node(cluster: &mut Cluster) -> Result<(), String> {
    start_remote(cluster)?;
    let server = remote_address(cluster);
    configure(
        cluster,
        &format!(
            "primitive machine ocf:pacemaker:Dummy op monitor interval=3s timeout=20s \
meta remote-node={GUEST} remote-addr={server}
primitive {RESOURCE} ocf:pacemaker:Dummy params state={STATE} op monitor interval=2s timeout=20s
location {RESOURCE}-inside {RESOURCE} inf: {GUEST}
"
        ),
    )?;
    await_status(cluster, &[&format!("Node {GUEST}: online")])?;
    cluster.wait_until(TIMEOUT, "the resource in the guest", |cluster| resource_start_stamp(cluster).is_ok())?;
    for host in members(cluster) {
        move_to(cluster, "machine", host)?;
        cluster.wait_until(TIMEOUT, &format!("the guest on {}", host_name(host)), |cluster| {
            locate_resource(cluster, "machine").is_ok_and(|owner| owner == host)
                && resource_start_stamp(cluster).is_ok()
        })?;
    }
    remove_resources(cluster, &["machine", RESOURCE], "")?;
    if resource_start_stamp(cluster).is_ok() { Err("the resource still runs in the guest".to_owned()) } else { Ok(()) }
}

/// Lets a host find the members by name: a container has the address of its host.
const NAME_HOSTS: &str = include_str!("scripts/remotes-name-hosts.sh");

/// Adds a bundle with one container, moves it to each member and removes it. Its resource must start anew with each
/// move and stop at the end. The remote host stands for the container's inside.
pub(super) fn run_bundle(cluster: &mut Cluster) -> Result<(), String> {
    members(cluster).into_iter().try_for_each(|host| run_script(cluster, host, NAME_HOSTS))?;
    let configuration = format!(
        "<bundle id='shop'><podman image='{}' replicas='1' run-command='/usr/sbin/pacemaker-remoted'/><network control-port='3121'/>
<primitive id='{RESOURCE}' class='ocf' provider='pacemaker' type='Dummy'>
<instance_attributes id='state'><nvpair id='state-file' name='state' value='{STATE}'/></instance_attributes>
<operations><op id='monitor' name='monitor' interval='2s' timeout='20s'/></operations></primitive></bundle>",
        remote_address(cluster)
    );
    cluster.run_checked(
        0,
        SHORT_TIMEOUT,
        &["cibadmin", "--create", "--scope", "resources", "--xml-text", &configuration],
    )?;
    let mut before = String::new();
    for host in members(cluster) {
        // the container leaves the other member
        let other = host_name(1 - host);
        crm_resource(cluster, &["--resource", "shop", "--ban", "--node", &other])?;
        cluster.wait_until(TIMEOUT, &format!("the container on {}", host_name(host)), |cluster| {
            locate_resource(cluster, "shop-podman-0").is_ok_and(|owner| owner == host)
        })?;
        await_status(cluster, &["Node shop-0: online"])?;
        cluster.wait_until(TIMEOUT, "the resource in the container", |cluster| {
            resource_start_stamp(cluster).is_ok_and(|now| now != before)
        })?;
        before = resource_start_stamp(cluster)?;
        check_resource_undisturbed(cluster, &before)?;
        crm_resource(cluster, &["--resource", "shop", "--clear"])?;
    }
    // crmsh does not know bundles
    let stop = "crm_resource --resource shop --meta --set-parameter target-role --parameter-value Stopped
        crm_resource --wait --timeout 60s; cibadmin --delete --xml-text '<bundle id=\"shop\"/>'";
    cluster.run_checked(0, 2 * LONG_TIMEOUT, &["sh", "-e", "-c", stop])?;
    if resource_start_stamp(cluster).is_ok() {
        Err("the resource still runs in the container".to_owned())
    } else {
        Ok(())
    }
}
