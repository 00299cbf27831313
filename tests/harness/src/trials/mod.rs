//! Trials of Debian's programs on a cluster whose hosts fail: pacemaker's resources move and stop, and a quorum device decides
//! a split.

mod attributes;
mod catalogue;
mod cib_manager;
mod fencing;
mod handover;
mod kernels;
mod kills;
mod quorum_device;
mod releases;
mod remotes;
mod replication;
mod selection;
mod servers;
mod sites;
mod waits;
mod watchdog;

pub use catalogue::{Trial, all_trials};
pub use kernels::kernel_trials;
pub use selection::{Start, WIDTH, on_hosts, run, select_trials, test};

use nix::sys::signal::Signal;
use std::{thread, time::Duration};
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

/// Where [`run_debian_agents`] mounts its file system, and the status page in it.
const MOUNTED: &str = "/run/mounted";
const PAGE: &str = "/run/mounted/page.html";

/// How long no host may have the address while a power cut is not confirmed.
const UNCONFIRMED: Duration = Duration::from_secs(5);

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

/// Pacemaker on three members. All steps run on one cluster, in this order.
const PACEMAKER: [Step; 5] = [
    Step { name: "pacemaker starts an address and a power switch", act: set_up },
    Step { name: "crm_mon, crm, pcs and corosync-cfgtool show the cluster", act: check_status_tools },
    Step {
        name: "power loss of the host with the address, reported by corosync-notifyd",
        act: power_loss_with_notifyd,
    },
    Step { name: "kill -9 of corosync on the host with the address", act: kill_corosync },
    Step { name: "the host with the address is cut off, and the power switch is broken", act: cut_off_and_restore },
];

const POWER_LOSS: Step = Step { name: "power loss of the host with the address", act: cut_power_of_address_holder };

/// Systole's executor under Debian's pacemaker, before and after all faults of [`PACEMAKER`].
const EXECUTOR: [Step; 10] = [
    PACEMAKER[0],
    Step { name: "Systole's executor replaces Debian's on the expected hosts", act: check_replacements },
    Step { name: "resources of several kinds run, are promoted, fail and recover", act: run_resource_kinds },
    Step { name: "a file system, a status page and pings, with Debian's agents", act: run_debian_agents },
    Step { name: "nginx and PostgreSQL run on each host in turn and recover from kill -9", act: servers::run_servers },
    Step { name: "resources survive a kill -9 of the executor", act: kill_executor },
    POWER_LOSS,
    PACEMAKER[3],
    PACEMAKER[4],
    Step { name: "resources move from host to host, and stop", act: move_resources },
];

/// Systole's CIB manager under Debian's other daemons, before and after all faults of [`PACEMAKER`].
const CIB_MANAGER: [Step; 12] = [
    PACEMAKER[0],
    Step { name: "Systole's CIB manager replaces Debian's on the expected hosts", act: check_replacements },
    Step { name: "resources of several kinds run, are promoted, fail and recover", act: run_resource_kinds },
    Step { name: "all hosts edit the CIB at the same time, and no edit is lost", act: cib_manager::edit_concurrently },
    Step { name: "a CIB that differs is detected and replaced", act: cib_manager::make_cibs_diverge },
    Step {
        name: "every host queries the others and upgrades the CIB to the newest schema",
        act: cib_manager::query_others,
    },
    Step { name: "kill -9 of the CIB manager", act: cib_manager::kill_cib_manager },
    POWER_LOSS,
    PACEMAKER[3],
    PACEMAKER[4],
    Step { name: "all hosts edit the CIB again, and no edit is lost", act: cib_manager::edit_concurrently },
    Step { name: "resources move from host to host, and stop", act: move_resources },
];

/// Systole's scheduler under Debian's other daemons. The one on the DC decides.
const SCHEDULER: [Step; 7] = [
    PACEMAKER[0],
    Step { name: "Systole's scheduler replaces Debian's on the expected hosts", act: check_replacements },
    EXECUTOR[2],
    POWER_LOSS,
    PACEMAKER[3],
    PACEMAKER[4],
    EXECUTOR[9],
];

/// Systole's attribute daemon under Debian's other daemons, or under Systole's.
const ATTRIBUTES: [Step; 7] = [
    PACEMAKER[0],
    Step { name: "Systole's attribute daemon replaces Debian's on the expected hosts", act: check_replacements },
    Step { name: "all nodes know all values, with the writer on each node in turn", act: attributes::rotate_writer },
    Step { name: "values survive a kill -9 of attribute daemons", act: attributes::kill_attribute_daemons },
    Step { name: "values return after a kill -9 of controllers", act: attributes::kill_controllers },
    Step { name: "power loss of the DC ends its values", act: attributes::power_off_dc },
    Step { name: "nodes with the writer stop and start again", act: attributes::restart_each_node },
];

/// Nodes with all of Systole's daemons.
const WHOLE: [Step; 4] = [
    PACEMAKER[0],
    Step { name: "a resource is added with a text that makes the CIB long", act: kills::lengthen_cib },
    POWER_LOSS,
    Step {
        name: "kill -9 of each of pacemaker's daemons fences no node and stops no resource",
        act: kills::kill_each_daemon,
    },
];

/// Fencers with devices that hang, fail or belong together.
const FENCING: [Step; 6] = [
    PACEMAKER[0],
    Step { name: "a plugin of Linux-HA's stonith is a device", act: fencing::use_plugin },
    Step { name: "two nodes fence the same one at the same time", act: fencing::fence_from_two_nodes },
    Step {
        name: "a device hangs, another one fails, and the next level fences",
        act: fencing::fall_back_to_next_level,
    },
    Step {
        name: "both power supplies of a node are turned off, also for an attribute",
        act: fencing::fence_with_two_devices,
    },
    Step {
        name: "kill -9 of the fencer that runs the device, and of the one that was asked",
        act: fencing::kill_fencers,
    },
];

/// Two members, and a host with pacemaker_remote.
pub(super) const REMOTES: [Step; 10] = [
    PACEMAKER[0],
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

const RELEASES_START: Step = Step { name: PACEMAKER[0].name, act: releases::set_up };

/// Hosts with Debian 12, Systole and Debian 13.
const RELEASES: [Step; 9] = [
    RELEASES_START,
    CIB_MANAGER[2],
    CIB_MANAGER[3],
    Step { name: "steady traffic from all hosts", act: releases::send_traffic },
    Step { name: "each host loses its power while it has the address", act: releases::fence_each_host },
    Step { name: "each host with the older pacemaker is the DC in turn", act: releases::change_controller },
    Step { name: "kill -9 of corosync on each host while it has the address", act: releases::kill_each_corosync },
    Step { name: "each host is cut off, and the power switch is broken", act: releases::cut_off_each_host },
    Step {
        name: "each host with the older pacemaker is cut off and merges, without fencing",
        act: releases::split_and_merge,
    },
];

/// The end of an upgrade to Debian 13.
const LAST_UPGRADE: [Step; 2] =
    [RELEASES_START, Step { name: "Debian 13 hosts go on without older ones", act: releases::retire_older_hosts }];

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

/// Replaces systemctl, which crmsh asks whether corosync runs: no systemd runs on a virtual host.
const SYSTEMCTL: &str = include_str!("scripts/systemctl.sh");

/// Runs `crm_mon`, `crm`, `pcs` and `corosync-cfgtool` on the first host. Each must print its expected status text.
fn check_status_tools(cluster: &mut Cluster) -> Result<(), String> {
    run_script(cluster, 0, SYSTEMCTL)?;
    let path = format!("PATH=/run/tools:{}", std::env::var("PATH").unwrap_or_default());
    let expected: [(&[&str], &str); 6] = [
        (&["crm_mon", "-1"], "Stack: corosync"),
        (&["env", &path, "crm", "cluster", "status"], "nodeid:          2:\tconnected"),
        (&["pcs", "status", "corosync"], "n1 (local)"),
        (&["pcs", "quorum", "status"], "Quorate:          Yes"),
        (&["corosync-cfgtool", "-s"], "nodeid:          2:\tconnected"),
        (&["corosync-cfgtool", "-n"], "nodeid: 2 reachable"),
    ];
    for (arguments, expected) in expected {
        let output = cluster.run_checked(0, SHORT_TIMEOUT, arguments)?;
        if !output.contains(expected) {
            return Err(format!("`{}` does not print \"{expected}\":\n{output}", arguments.join(" ")));
        }
    }
    Ok(())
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

/// Boots a member and starts its daemons. Waits until all members are online, the fence device runs and one host has
/// the address.
fn restore_host(cluster: &mut Cluster, host: usize) -> Result<(), String> {
    cluster.power_on(host)?;
    let all = members(cluster);
    cluster.await_ring(&all)?;
    cluster.await_online(&all)?;
    await_power_switch(cluster, 0)?;
    await_address_holder(cluster).map(drop)
}

/// Cuts the power of the host with the address. It must be fenced, another host must take over, and it must rejoin.
fn cut_power_of_address_holder(cluster: &mut Cluster) -> Result<(), String> {
    let (lost, cuts_before) = (await_address_holder(cluster)?, cluster.power.power_cuts().len());
    cluster.power_off(lost);
    await_takeover(cluster, lost, cuts_before)?;
    restore_host(cluster, lost)
}

/// Runs [`cut_power_of_address_holder`] with `corosync-notifyd` on the other hosts. Each must report the loss and the
/// return of the node and its link.
fn power_loss_with_notifyd(cluster: &mut Cluster) -> Result<(), String> {
    let lost = await_address_holder(cluster)?;
    let others: Vec<usize> = members(cluster).into_iter().filter(|host| *host != lost).collect();
    for host in &others {
        cluster.spawn_background(*host, "notifyd", &["corosync-notifyd", "-f", "-o", "-n"])?;
    }
    cut_power_of_address_holder(cluster)?;
    for host in others {
        await_notifications(cluster, host, lost)?;
        // With the reference's corosync, corosync-notifyd keeps the host busy.
        cluster.run_checked(host, SHORT_TIMEOUT, &["pkill", "corosync-notif"])?;
    }
    Ok(())
}

/// Waits until a host's corosync-notifyd has reported that another host and its link were lost and came back.
fn await_notifications(cluster: &Cluster, host: usize, lost: usize) -> Result<(), String> {
    let number = lost + 1;
    let events = [
        format!("[{number}] ip:10.77.0.{number} left"),
        format!("[{number}] ip:10.77.0.{number} joined"),
        format!("link 0 to node {number} is now disconnected"),
        format!("link 0 to node {number} is now operational"),
    ];
    for event in events {
        let condition = format!("corosync-notifyd on {} reports \"{event}\"", host_name(host));
        cluster.wait_until(TIMEOUT, &condition, |cluster| cluster.output(host, "notifyd").contains(&event))?;
    }
    Ok(())
}

/// Kills corosync on the host with the address. The host must be fenced, another must take over, and it must rejoin.
fn kill_corosync(cluster: &mut Cluster) -> Result<(), String> {
    let (lost, cuts_before) = (await_address_holder(cluster)?, cluster.power.power_cuts().len());
    cluster.signal_corosync(lost, Signal::SIGKILL)?;
    await_takeover(cluster, lost, cuts_before)?;
    if cluster.has_power(lost) {
        return Err(format!("{} still has power", host_name(lost)));
    }
    restore_host(cluster, lost)
}

/// Runs [`cut_off_until_fenced`], then boots the fenced host, which must rejoin.
fn cut_off_and_restore(cluster: &mut Cluster) -> Result<(), String> {
    let lost = cut_off_until_fenced(cluster)?;
    restore_host(cluster, lost)
}

/// Cuts the host with the address off while the power switch is broken. The address must stop, and start elsewhere only
/// after the switch is repaired. Heals the network and returns the host, which has no power then.
fn cut_off_until_fenced(cluster: &mut Cluster) -> Result<usize, String> {
    let (lost, cuts_before) = (await_address_holder(cluster)?, cluster.power.power_cuts().len());
    cluster.power.set_broken(true);
    cluster.lan().split(&[lost]);
    cluster.wait_until(TIMEOUT, &format!("{} without quorum stops its address", host_name(lost)), |cluster| {
        cluster.holders(ADDRESS).is_empty()
    })?;
    thread::sleep(UNCONFIRMED);
    if let [taker, ..] = cluster.holders(ADDRESS)[..] {
        return Err(format!("{} has the address without a confirmed power cut", host_name(taker)));
    }
    cluster.power.set_broken(false);
    await_takeover(cluster, lost, cuts_before)?;
    cluster.lan().heal_all();
    Ok(lost)
}

/// Stops pacemaker on a host in order, and waits until it has ended.
fn stop_pacemaker(cluster: &Cluster, host: usize) -> Result<(), String> {
    cluster.run_checked(host, 2 * LONG_TIMEOUT, &["pacemakerd", "--shutdown"])?;
    cluster.wait_until(TIMEOUT, "pacemaker stopped", |cluster| {
        cluster.run(host, SHORT_TIMEOUT, &["pidof", "pacemakerd"]).is_ok_and(|output| !output.success())
    })
}

/// Runs a shell script on a host for at most 120 s, and fails if a command does. `$0` is the folder that all hosts
/// share.
fn run_script(cluster: &Cluster, host: usize, text: &str) -> Result<(), String> {
    let shared = cluster.folder.to_string_lossy().into_owned();
    cluster.run_checked(host, 120, &["sh", "-e", "-c", text, &shared]).map(drop)
}

/// Checks that each replaced daemon runs the new program.
fn check_replacements(cluster: &mut Cluster) -> Result<(), String> {
    for (host, new, old) in cluster.replacements() {
        let path = new.to_string_lossy().into_owned();
        let compare = "cmp \"$0\" /proc/$(pidof \"$1\")/exe";
        cluster.run_checked(host, SHORT_TIMEOUT, &["sh", "-c", compare, &path, &cluster.locate(host, old)])?;
    }
    Ok(())
}

/// Returns the host that is the DC according to `crm_mon` on the first host. Fails if there is none.
pub fn find_dc(cluster: &Cluster) -> Result<usize, String> {
    let output = cluster.run_checked(0, SHORT_TIMEOUT, &["crm_mon", "-1"])?;
    let name = output.split("Current DC: ").nth(1).and_then(|rest| rest.split_whitespace().next());
    let found = members(cluster).into_iter().find(|host| name == Some(host_name(*host).as_str()));
    found.ok_or_else(|| format!("there is no DC: {output}"))
}

/// Runs a monitored OCF agent on one host and a promotable one on all hosts. Checks that the first recovers from a failure.
fn run_resource_kinds(cluster: &mut Cluster) -> Result<(), String> {
    let configuration = "primitive dummy ocf:pacemaker:Dummy op monitor interval=2s timeout=20s
primitive state ocf:pacemaker:Stateful op monitor interval=3s role=Promoted timeout=20s op monitor interval=4s timeout=20s
clone states state meta promotable=true
";
    configure(cluster, configuration)?;
    await_resources(cluster)?;
    // Without its state file the agent reports a failure.
    let owner = locate_resource(cluster, "dummy")?;
    run_script(cluster, owner, "rm -f /run/Dummy-dummy.state /run/resource-agents/Dummy-dummy.state")?;
    cluster.wait_until(TIMEOUT, "a failure of dummy counted", |cluster| {
        cluster.run(0, SHORT_TIMEOUT, &["crm_mon", "-1f"]).is_ok_and(|output| output.stdout.contains("fail-count=1"))
    })?;
    await_resources(cluster)
}

/// Moves a file system and a status page from host to host, and pings the client from all hosts. Uses the agents of Debian's
/// resource-agents and pacemaker-resource-agents.
fn run_debian_agents(cluster: &mut Cluster) -> Result<(), String> {
    let client = cluster.size();
    let configuration = format!(
        "primitive fs ocf:heartbeat:Filesystem params device=tmpfs directory={MOUNTED} fstype=tmpfs op monitor interval=5s timeout=40s
primitive page ocf:pacemaker:ClusterMon params user=root update=2 htmlfile={PAGE} op monitor interval=5s timeout=20s
group web fs page
primitive pings ocf:pacemaker:ping params host_list=10.77.0.{} dampen=1s op monitor interval=3s timeout=60s
clone reach pings
",
        client + 1
    );
    configure(cluster, &configuration)?;
    for host in members(cluster) {
        move_to(cluster, "web", host)?;
        let has = |cluster: &Cluster, other: usize| {
            let look = format!("findmnt {MOUNTED} && test -s {PAGE}");
            cluster.run(other, SHORT_TIMEOUT, &["sh", "-c", &look]).is_ok_and(|output| output.success())
        };
        cluster.wait_until(
            TIMEOUT,
            &format!("the file system and the page on {} alone", host_name(host)),
            |cluster| {
                let there: Vec<usize> = members(cluster).into_iter().filter(|other| has(cluster, *other)).collect();
                there == [host]
            },
        )?;
        crm_resource(cluster, &["--resource", "web", "--clear"])?;
    }
    cluster.wait_until(TIMEOUT, "all hosts reach the client", |cluster| {
        let output = cluster.run(0, SHORT_TIMEOUT, &["crm_mon", "-1A"]);
        output.is_ok_and(|output| {
            output.stdout.lines().filter(|line| line.contains("pingd")).count() == members(cluster).len()
        })
    })?;
    // The next steps concern other resources.
    remove_resources(cluster, &["web", "reach"], "fs page pings")
}

/// Waits until `dummy` runs, and the clone of [`run_resource_kinds`] is promoted on one member and unpromoted on the
/// rest.
fn await_resources(cluster: &Cluster) -> Result<(), String> {
    cluster.wait_until(TIMEOUT, "dummy and the promotable clone run", |cluster| {
        let Ok(output) = cluster.run(0, SHORT_TIMEOUT, &["crm_mon", "-1"]) else { return false };
        let has =
            |first: &str, second: &str| output.stdout.lines().any(|line| line.contains(first) && line.contains(second));
        let all = members(cluster).len();
        let unpromoted = output.stdout.lines().find(|line| line.contains("Unpromoted:"));
        has("dummy", "Started")
            && has("Promoted:", "[ n")
            && unpromoted
                .is_some_and(|line| line.split_whitespace().filter(|word| word.starts_with('n')).count() == all - 1)
    })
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

/// Moves the address to a host, waits until only that host has it, and removes the constraint again.
fn place_address(cluster: &Cluster, host: usize) -> Result<(), String> {
    move_to(cluster, "vip", host)?;
    cluster.wait_until(TIMEOUT, &format!("the address on {}", host_name(host)), |cluster| {
        cluster.holders(ADDRESS) == [host]
    })?;
    crm_resource(cluster, &["--resource", "vip", "--clear"])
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

/// Moves the address to a host with a replaced daemon, and kills the executor there. A new one must start, all members must be
/// online and all resources must run. Debian's controller ends with its executor, so any host but the DC may be fenced.
fn kill_executor(cluster: &mut Cluster) -> Result<(), String> {
    let dc = find_dc(cluster)?;
    let replaced = cluster.replacements().into_iter().map(|(host, ..)| host);
    let Some(host) = replaced.min_by_key(|host| *host != dc) else { return Ok(()) };
    place_address(cluster, host)?;
    if host == dc || cluster.builds()[host].member.has(testkit::cluster::Part::CONTROLLER) {
        kills::kill_and_await_restart(cluster, host, "pacemaker-execd")?;
    } else {
        kills::kill_and_await_restart_or_fencing(cluster, host, "pacemaker-execd")?;
        if !cluster.has_power(host) {
            restore_host(cluster, host)?;
        }
    }
    check_replacements(cluster)?;
    await_resources(cluster)?;
    let all = members(cluster);
    cluster.await_online(&all)?;
    cluster.wait_until(TIMEOUT, "the address is on one host", |cluster| cluster.holders(ADDRESS).len() == 1)
}

/// Moves `dummy` and the address to each member in turn, then stops the address. No host may have it afterwards.
fn move_resources(cluster: &mut Cluster) -> Result<(), String> {
    await_resources(cluster)?;
    for host in members(cluster) {
        for resource in ["dummy", "vip"] {
            move_to(cluster, resource, host)?;
        }
        cluster.wait_until(TIMEOUT, &format!("the address and dummy on {}", host_name(host)), |cluster| {
            cluster.holders(ADDRESS) == [host] && locate_resource(cluster, "dummy").is_ok_and(|owner| owner == host)
        })?;
        for resource in ["dummy", "vip"] {
            crm_resource(cluster, &["--resource", resource, "--clear"])?;
        }
    }
    crm_resource(
        cluster,
        &["--resource", "vip", "--meta", "--set-parameter", "target-role", "--parameter-value", "Stopped"],
    )?;
    cluster.wait_until(TIMEOUT, "no host has the address", |cluster| cluster.holders(ADDRESS).is_empty())
}
