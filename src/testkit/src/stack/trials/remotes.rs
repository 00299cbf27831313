//! A host with pacemaker_remote as a remote node, and as a guest. Two members take turns as the owner of the connection.

use super::{
    AGENT, LONG_TIMEOUT, SHORT_TIMEOUT, Stack, TIMEOUT, await_power_switch, configure, crm_resource, find_dc,
    host_name, kills::kill_and_await_restart, locate_resource, members, move_to, remove_resources, run_script,
};
use std::{thread, time::Duration};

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
pub(super) fn start_remote(stack: &mut Stack) -> Result<(), String> {
    let program = stack.remote_daemon()?;
    run_script(stack, stack.remote(), "mkdir -p /var/log/pacemaker")?;
    stack.spawn_background(stack.remote(), "remoted", &[&program.to_string_lossy()])
}

/// Returns the IPv4 address of the host with `pacemaker-remoted`.
pub(super) fn remote_address(stack: &Stack) -> String {
    format!("10.77.0.{}", stack.remote() + 1)
}

/// Waits until `crm_mon` on a member shows all of these texts.
pub(super) fn await_status(stack: &Stack, expected: &[&str]) -> Result<(), String> {
    let holds = |stack: &Stack| {
        let shown = |host: usize| stack.run(host, SHORT_TIMEOUT, &["crm_mon", "-1", "-n", "-f"]);
        let online = members(stack).into_iter().find(|host| stack.has_power(*host));
        let output = online.and_then(|host| shown(host).ok()).map(|output| output.stdout).unwrap_or_default();
        expected.iter().all(|text| output.contains(text))
    };
    stack.wait_until(TIMEOUT, &format!("crm_mon shows {expected:?}"), holds)
}

/// Returns inode and modification time of the resource's state file on the remote host, which change with each start.
/// Fails if the resource does not run there.
pub(super) fn resource_start_stamp(stack: &Stack) -> Result<String, String> {
    stack.run_checked(stack.remote(), SHORT_TIMEOUT, &["stat", "--format=%i %y", STATE])
}

/// Waits for several monitors. Fails if the resource has a fail count, or if its start stamp differs from `before`.
fn check_resource_undisturbed(stack: &Stack, before: &str) -> Result<(), String> {
    thread::sleep(MONITORED);
    let (now, status) = (resource_start_stamp(stack)?, stack.run_checked(0, SHORT_TIMEOUT, &["crm_mon", "-1", "-f"])?);
    let has_failed = status.lines().any(|line| line.contains(RESOURCE) && line.contains("fail-count"));
    if now == before && !has_failed {
        Ok(())
    } else {
        Err(format!("{RESOURCE} was restarted or has failed:\n{status}"))
    }
}

/// Shares a key, starts `pacemaker-remoted` and configures the remote node with a fence device and a resource. The node
/// must come online and run the resource.
pub(super) fn add_remote_node(stack: &mut Stack) -> Result<(), String> {
    members(stack).into_iter().chain([stack.remote()]).try_for_each(|host| run_script(stack, host, SHARE_KEY))?;
    start_remote(stack)?;
    let switch = stack.power.address;
    let (server, plug) = (remote_address(stack), host_name(stack.remote()));
    configure(
        stack,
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
        stack,
        &[&format!("Node {REMOTE}: online"), &format!("{RESOURCE}\t(ocf:pacemaker:Dummy):\t Started")],
    )?;
    resource_start_stamp(stack).map(drop)
}

/// Runs the tools on the remote node: the owner of the connection relays them to its daemons.
pub(super) fn check_remote_tools(stack: &mut Stack) -> Result<(), String> {
    let remote = stack.remote();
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
        stack.wait_until(
            SHORT_TIMEOUT.into(),
            &format!("`{}` prints \"{expected}\"", arguments.join(" ")),
            |stack| stack.run_checked(remote, SHORT_TIMEOUT, arguments).is_ok_and(|output| output.contains(expected)),
        )?;
    }
    stack.wait_until(TIMEOUT, "both attributes of the remote node in the CIB", |stack| {
        let query = ["cibadmin", "--query", "--xpath", "//node_state[@id='far']/transient_attributes"];
        let output = stack.run(0, SHORT_TIMEOUT, &query).map(|output| output.stdout).unwrap_or_default();
        output.contains("value=\"red\"") && output.contains("value=\"3\"")
    })
}

/// Moves the connection to each member. The resource runs on, and its failures are noticed by the new owner.
pub(super) fn move_connection(stack: &mut Stack) -> Result<(), String> {
    let before = resource_start_stamp(stack)?;
    for host in members(stack) {
        move_to(stack, REMOTE, host)?;
        stack.wait_until(TIMEOUT, &format!("the connection on {}", host_name(host)), |stack| {
            locate_resource(stack, REMOTE).is_ok_and(|owner| owner == host)
        })?;
        check_resource_undisturbed(stack, &before)?;
        crm_resource(stack, &["--resource", REMOTE, "--clear"])?;
    }
    stack.run_checked(stack.remote(), SHORT_TIMEOUT, &["rm", STATE])?;
    stack.wait_until(TIMEOUT, "the resource recovered", |stack| resource_start_stamp(stack).is_ok())?;
    await_status(stack, &[&format!("{RESOURCE}: migration-threshold=1000000 fail-count=1")])?;
    crm_resource(stack, &["--resource", RESOURCE, "--cleanup"])
}

/// Kills the controller that has the connection. The remote node must be online again, its resource must keep running,
/// and no node may be fenced.
pub(super) fn kill_controller(stack: &mut Stack) -> Result<(), String> {
    let (before, owner, cuts) =
        (resource_start_stamp(stack)?, locate_resource(stack, REMOTE)?, stack.power.power_cuts().len());
    kill_and_await_restart(stack, owner, "pacemaker-controld")?;
    check_resource_undisturbed(stack, &before)?;
    await_status(stack, &[&format!("Node {REMOTE}: online")])?;
    let place = stack.run_checked(0, SHORT_TIMEOUT, &["crm_resource", "--resource", RESOURCE, "--locate"])?;
    if stack.power.power_cuts().len() > cuts {
        return Err("a node was fenced".to_owned());
    }
    if place.trim_end().ends_with(REMOTE) { Ok(()) } else { Err(format!("{RESOURCE} moved: {place}")) }
}

/// Cuts the power of the member with the connection, and boots it once the other member has taken over. The resource on
/// the remote node must keep running.
pub(super) fn power_off_connection_host(stack: &mut Stack) -> Result<(), String> {
    let (before, lost) = (resource_start_stamp(stack)?, locate_resource(stack, REMOTE)?);
    stack.power_off(lost);
    let other = 1 - lost;
    stack.wait_until(TIMEOUT, &format!("the connection on {}", host_name(other)), |stack| {
        let output = stack.run(other, SHORT_TIMEOUT, &["crm_resource", "--resource", REMOTE, "--locate"]);
        output.is_ok_and(|output| output.stdout.trim_end().ends_with(&host_name(other)))
    })?;
    stack.power_on(lost).map_err(|error| error.to_string())?;
    let all = members(stack);
    stack.await_ring(&all)?;
    stack.wait_until(TIMEOUT, "a DC", |stack| find_dc(stack).is_ok())?;
    await_power_switch(stack, 0)?;
    await_status(stack, &[&format!("Node {REMOTE}: online")])?;
    check_resource_undisturbed(stack, &before)
}

/// Cuts the remote node's power. It must be fenced and its resource must move to a member. After its boot, it must come
/// online and run the resource again.
pub(super) fn power_off_remote(stack: &mut Stack) -> Result<(), String> {
    let (remote, cuts) = (stack.remote(), stack.power.power_cuts().len());
    stack.power_off(remote);
    stack.wait_until(TIMEOUT, "a confirmed power cut of the remote node", |stack| {
        stack.power.power_cuts().iter().skip(cuts).any(|cut| cut.host == host_name(remote))
    })?;
    stack.wait_until(TIMEOUT, "the resource on a member", |stack| locate_resource(stack, RESOURCE).is_ok())?;
    stack.restore_power(remote).map_err(|error| error.to_string())?;
    start_remote(stack)?;
    crm_resource(stack, &["--resource", REMOTE, "--cleanup"])?;
    await_status(stack, &[&format!("Node {REMOTE}: online")])?;
    stack.wait_until(TIMEOUT, "the resource on the remote node", |stack| resource_start_stamp(stack).is_ok())
}

/// Stops `pacemaker-remoted`, and removes the remote node. Its resource must stop and move to a member without fencing.
/// Debian 12's daemon would end at once and be fenced, so its connection is stopped first.
pub(super) fn stop_remote(stack: &mut Stack) -> Result<(), String> {
    let (remote, cuts) = (stack.remote(), stack.power.power_cuts().len());
    let version =
        stack.run_checked(remote, SHORT_TIMEOUT, &[&stack.remote_daemon()?.to_string_lossy(), "--version"])?;
    if version.lines().any(|line| line == "Pacemaker 2.1.5") {
        let role = ["--meta", "--set-parameter", "target-role", "--parameter-value", "Stopped"];
        crm_resource(stack, &[&["--resource", REMOTE], &role[..]].concat())?;
        await_status(stack, &[&format!("Node {REMOTE}: OFFLINE")])?;
    }
    stack.run_checked(remote, SHORT_TIMEOUT, &["pkill", "-TERM", "-x", "pacemaker-remot"])?;
    stack.wait_until(TIMEOUT, "the resource on a member", |stack| locate_resource(stack, RESOURCE).is_ok())?;
    await_status(stack, &[&format!("Node {REMOTE}: OFFLINE")])?;
    run_script(
        stack,
        remote,
        &format!("while pgrep -r R,S -x pacemaker-remot; do sleep 0.1; done; test ! -e {STATE}"),
    )?;
    thread::sleep(MONITORED);
    if stack.power.power_cuts().len() > cuts {
        return Err("the remote node was fenced although it had stopped".to_owned());
    }
    remove_resources(stack, &[REMOTE, RESOURCE, "far-power"], "")
}

/// Adds a guest node with a resource, moves it to each member and removes it. The resource must run after each move and
/// stop at the end. A Dummy resource stands for the virtual machine, and the remote host for its inside.
pub(super) fn run_guest_node(stack: &mut Stack) -> Result<(), String> {
    start_remote(stack)?;
    let server = remote_address(stack);
    configure(
        stack,
        &format!(
            "primitive machine ocf:pacemaker:Dummy op monitor interval=3s timeout=20s \
meta remote-node={GUEST} remote-addr={server}
primitive {RESOURCE} ocf:pacemaker:Dummy params state={STATE} op monitor interval=2s timeout=20s
location {RESOURCE}-inside {RESOURCE} inf: {GUEST}
"
        ),
    )?;
    await_status(stack, &[&format!("Node {GUEST}: online")])?;
    stack.wait_until(TIMEOUT, "the resource in the guest", |stack| resource_start_stamp(stack).is_ok())?;
    for host in members(stack) {
        move_to(stack, "machine", host)?;
        stack.wait_until(TIMEOUT, &format!("the guest on {}", host_name(host)), |stack| {
            locate_resource(stack, "machine").is_ok_and(|owner| owner == host) && resource_start_stamp(stack).is_ok()
        })?;
    }
    remove_resources(stack, &["machine", RESOURCE], "")?;
    if resource_start_stamp(stack).is_ok() { Err("the resource still runs in the guest".to_owned()) } else { Ok(()) }
}

/// Lets a host find the members by name: a container has the address of its host.
const NAME_HOSTS: &str = include_str!("scripts/remotes-name-hosts.sh");

/// Adds a bundle with one container, moves it to each member and removes it. Its resource must start anew with each
/// move and stop at the end. The remote host stands for the container's inside.
pub(super) fn run_bundle(stack: &mut Stack) -> Result<(), String> {
    members(stack).into_iter().try_for_each(|host| run_script(stack, host, NAME_HOSTS))?;
    let configuration = format!(
        "<bundle id='shop'><podman image='{}' replicas='1' run-command='/usr/sbin/pacemaker-remoted'/><network control-port='3121'/>
<primitive id='{RESOURCE}' class='ocf' provider='pacemaker' type='Dummy'>
<instance_attributes id='state'><nvpair id='state-file' name='state' value='{STATE}'/></instance_attributes>
<operations><op id='monitor' name='monitor' interval='2s' timeout='20s'/></operations></primitive></bundle>",
        remote_address(stack)
    );
    stack.run_checked(
        0,
        SHORT_TIMEOUT,
        &["cibadmin", "--create", "--scope", "resources", "--xml-text", &configuration],
    )?;
    let mut before = String::new();
    for host in members(stack) {
        // the container leaves the other member
        let other = host_name(1 - host);
        crm_resource(stack, &["--resource", "shop", "--ban", "--node", &other])?;
        stack.wait_until(TIMEOUT, &format!("the container on {}", host_name(host)), |stack| {
            locate_resource(stack, "shop-podman-0").is_ok_and(|owner| owner == host)
        })?;
        await_status(stack, &["Node shop-0: online"])?;
        stack.wait_until(TIMEOUT, "the resource in the container", |stack| {
            resource_start_stamp(stack).is_ok_and(|now| now != before)
        })?;
        before = resource_start_stamp(stack)?;
        check_resource_undisturbed(stack, &before)?;
        crm_resource(stack, &["--resource", "shop", "--clear"])?;
    }
    // crmsh does not know bundles
    let stop = "crm_resource --resource shop --meta --set-parameter target-role --parameter-value Stopped
        crm_resource --wait --timeout 60s; cibadmin --delete --xml-text '<bundle id=\"shop\"/>'";
    stack.run_checked(0, 2 * LONG_TIMEOUT, &["sh", "-e", "-c", stop])?;
    if resource_start_stamp(stack).is_ok() {
        Err("the resource still runs in the container".to_owned())
    } else {
        Ok(())
    }
}
