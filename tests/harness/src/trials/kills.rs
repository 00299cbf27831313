//! Faults for nodes on which all daemons are Systole's: each of pacemaker's is killed, and the CIB gets long. No node is fenced and no
//! resource stops.

use super::{ADDRESS, Cluster, LONG_TIMEOUT, SHORT_TIMEOUT, TIMEOUT, host_name, members, move_to, place_address};
use std::{thread, time::Duration};

/// The daemon that starts the others.
const LAUNCHER: &str = "pacemakerd";
const DAEMONS: [&str; 7] = [
    "pacemaker-attrd",
    "pacemaker-based",
    "pacemaker-controld",
    "pacemaker-execd",
    "pacemaker-fenced",
    "pacemaker-schedulerd",
    LAUNCHER,
];
/// Name of the log with the changes of a node's addresses.
const ADDRESSES: &str = "addresses";
/// Time after which a cluster would have fenced a node, or stopped its resources.
const REACTION: Duration = Duration::from_secs(5);

/// Kills a daemon with SIGKILL, and waits about 30 s at most until `pacemakerd` has started it again.
pub(super) fn kill_and_await_restart(cluster: &Cluster, host: usize, daemon: &str) -> Result<(), String> {
    let kill = "old=$(pidof $0); kill -9 $old
        for try in $(seq 300); do new=$(pidof $0) && [ $new != $old ] && exit 0; sleep 0.1; done; exit 1";
    cluster.run_checked(host, LONG_TIMEOUT, &["sh", "-c", kill, daemon]).map(drop)
}

/// Kills a daemon with which the host's controller ends, and waits until the cluster is idle. Debian's DC fences the host unless the
/// new controller joins first, which is a race.
pub(super) fn kill_and_await_restart_or_fencing(cluster: &Cluster, host: usize, daemon: &str) -> Result<(), String> {
    let find = ["pidof", daemon, "pacemaker-controld"];
    let before = cluster.run_checked(host, SHORT_TIMEOUT, &find)?;
    let killed = cluster.run_checked(host, SHORT_TIMEOUT, &find[..2])?;
    cluster.run_checked(host, SHORT_TIMEOUT, &["kill", "-9", killed.trim()])?;

    cluster.wait_until(TIMEOUT, &format!("another {daemon} on {}, or its power cut", host_name(host)), |cluster| {
        let is_other = |pid: &str| before.split_whitespace().all(|old| old != pid);
        let others = |output: &str| output.split_whitespace().filter(|pid| is_other(pid)).count();
        !cluster.has_power(host)
            || cluster.run(host, SHORT_TIMEOUT, &find).is_ok_and(|output| others(&output.stdout) == 2)
    })?;

    let witness = (host + 1) % cluster.size();
    cluster.run_checked(witness, 2 * LONG_TIMEOUT, &["crm_resource", "--wait", "--timeout", "100s"]).map(drop)
}

/// Adds a resource with a random description of 400 KB, which compresses badly. The resource must start.
pub(super) fn lengthen_cib(cluster: &mut Cluster) -> Result<(), String> {
    let add = "text=$(head -c 300000 /dev/urandom | base64 --wrap=0)
        echo \"<resources><primitive id='long' class='ocf' provider='pacemaker' type='Dummy' description='$text'/></resources>\" |
            cibadmin --modify --allow-create --scope resources --xml-pipe
        crm_resource --wait --timeout 60s";
    cluster.run_checked(0, LONG_TIMEOUT, &["sh", "-e", "-c", add]).map(drop)?;
    let found = cluster.run_checked(0, SHORT_TIMEOUT, &["crm_resource", "--resource", "long", "--locate"])?;
    if found.contains("is running on") { Ok(()) } else { Err(format!("the new resource does not run: {found}")) }
}

/// Moves the address to each member in turn, and kills each of pacemaker's daemons there. No node may be fenced and the
/// address must not stop. It must still be movable at the end.
pub(super) fn kill_each_daemon(cluster: &mut Cluster) -> Result<(), String> {
    let (all, cuts) = (members(cluster), cluster.power.power_cuts().len());
    for host in all.clone() {
        // the constraint stays, so that the address does not return to another node
        move_to(cluster, "vip", host)?;
        cluster.wait_until(TIMEOUT, "the address on the node", |cluster| cluster.holders(ADDRESS) == [host])?;
        let before = cluster.output(host, ADDRESSES).len();
        cluster.spawn_background(host, ADDRESSES, &["ip", "-o", "monitor", "address"])?;
        for daemon in DAEMONS {
            if daemon == LAUNCHER {
                cluster.run_checked(host, SHORT_TIMEOUT, &["pkill", "-KILL", "-x", daemon])?;
                cluster.start_pacemaker(host)?;
            } else {
                kill_and_await_restart(cluster, host, daemon)?;
            }
            thread::sleep(REACTION);
            cluster.await_online(&all)?;
            let name = format!("kill -9 of {daemon} on {}", host_name(host));
            if let Some(cut) = cluster.power.power_cuts().get(cuts) {
                return Err(format!("{name}: {} was fenced", cut.host));
            }
            let changes = cluster.output(host, ADDRESSES).split_off(before);
            if cluster.holders(ADDRESS) != [host] || changes.lines().any(|line| line.starts_with("Deleted")) {
                return Err(format!("{name}: the address was stopped: {changes}"));
            }
        }
    }
    // the cluster still acts
    place_address(cluster, 0)
}
