//! Steps that test attribute daemons: each node has the writer in turn, and values survive the death of daemons.

use super::{
    Cluster, LONG_TIMEOUT, SHORT_TIMEOUT, TIMEOUT, await_address_holder, cib_manager::await_same_cib,
    cut_power_and_await_fencing, find_dc, host_name, kills::kill_and_await_restart, members, restore_host,
    stop_pacemaker,
};
use std::{thread, time::Duration};

/// What an attribute daemon logs when it becomes the writer.
const WRITER: &str = "Recorded local node as attribute writer";
/// Maximum number of daemons that are killed until the writer is on a certain node.
const KILLS_MAX: usize = 20;
/// Sets a value of the node `$0` and counts a failure there. Both are `$1` afterwards.
const SET: &str = "attrd_updater -N $0 -n trial -U $1
attrd_updater -N $0 -n 'fail-count-vip#monitor_10000' -U $1";

/// Returns the node whose attribute daemon became the writer last, according to the logs. `None` if none has.
fn find_writer(cluster: &Cluster) -> Option<usize> {
    let time =
        |host: &usize| cluster.pacemaker_log(*host).lines().rfind(|line| line.contains(WRITER)).map(str::to_owned);
    members(cluster).into_iter().filter_map(|host| Some((time(&host)?, host))).max().map(|(_, host)| host)
}

/// Kills a host's attribute daemon and waits until it has been started again.
fn kill_attribute_daemon(cluster: &Cluster, host: usize) -> Result<(), String> {
    kill_and_await_restart(cluster, host, "pacemaker-attrd")
}

/// Makes a node's attribute daemon the writer by killing the current writer, up to [`KILLS_MAX`] times. The daemon with
/// the most CPU time wins an election, so this one first gets some queries.
fn move_writer(cluster: &Cluster, host: usize) -> Result<(), String> {
    const WORK: &str = "for i in $(seq 300); do attrd_updater -n trial -QA > /dev/null || :; done";
    for _ in 0..KILLS_MAX {
        match find_writer(cluster) {
            Some(found) if found == host => return Ok(()),
            Some(found) => {
                cluster.run_checked(host, LONG_TIMEOUT, &["sh", "-c", WORK])?;
                kill_attribute_daemon(cluster, found)?;
            }
            None => {}
        }
        // an election takes a moment
        thread::sleep(Duration::from_secs(3));
    }
    Err(format!("{} did not become the writer after {KILLS_MAX} kills", host_name(host)))
}

/// Sets the attribute `trial` and a fail count of `host` to `value`, with `attrd_updater` on the host `from`.
fn set_values(cluster: &Cluster, from: usize, host: usize, value: usize) -> Result<(), String> {
    cluster.run_checked(from, SHORT_TIMEOUT, &["sh", "-e", "-c", SET, &host_name(host), &value.to_string()]).map(drop)
}

/// Waits until all attribute daemons and the CIB have the values of [`SET`].
fn await_values(cluster: &Cluster, host: usize, value: usize) -> Result<(), String> {
    let name = host_name(host);
    let in_cib = format!("//node_state[@uname='{name}']//nvpair[@value='{value}']");
    let known = format!("host=\"{name}\" value=\"{value}\"");
    cluster.wait_until(TIMEOUT, &format!("{value} as the values of {name} on all nodes"), |cluster| {
        let is_known = |from: usize, attribute: &str| {
            let query = ["attrd_updater", "-n", attribute, "-QA"];
            cluster.run(from, SHORT_TIMEOUT, &query).is_ok_and(|output| output.stdout.contains(&known))
        };
        let attributes = ["trial", "fail-count-vip#monitor_10000"];
        let query = cluster.run(host, SHORT_TIMEOUT, &["cibadmin", "--query", "--xpath", &in_cib]);
        members(cluster).into_iter().all(|from| attributes.iter().all(|attribute| is_known(from, attribute)))
            && query
                .is_ok_and(|output| attributes.iter().all(|name| output.stdout.contains(&format!("name=\"{name}\""))))
    })
}

/// Sets values of each node from another node, with the writer on each node in turn. All attribute daemons and the CIB
/// must get them.
pub(super) fn rotate_writer(cluster: &mut Cluster) -> Result<(), String> {
    for host in members(cluster) {
        move_writer(cluster, host)?;
        for target in members(cluster) {
            let value = 100 * (host + 1) + target;
            set_values(cluster, (target + 1) % cluster.size(), target, value)?;
            await_values(cluster, target, value)?;
        }
    }
    await_same_cib(cluster).map(drop)
}

/// Kills each of Systole's attribute daemons right after a change: once as the daemon of the changed node, once as the
/// writer. No value may get lost.
pub(super) fn kill_attribute_daemons(cluster: &mut Cluster) -> Result<(), String> {
    let daemons =
        cluster.replacements().into_iter().filter(|(.., old)| *old == testkit::cluster::ATTRIBUTE_DAEMON_PATH);
    let hosts: Vec<usize> = daemons.map(|(host, ..)| host).collect();
    for (round, host) in hosts.into_iter().enumerate() {
        let value = 1000 + round;
        set_values(cluster, host, host, value)?;
        kill_attribute_daemon(cluster, host)?;
        await_values(cluster, host, value)?;
        move_writer(cluster, host)?;
        let other = (host + 1) % cluster.size();
        set_values(cluster, other, other, value)?;
        kill_attribute_daemon(cluster, host)?;
        await_values(cluster, other, value)?;
        await_values(cluster, host, value)?;
    }
    Ok(())
}

/// Kills each node's controller while Systole's attribute daemon is the writer. The DC deletes the node's attributes from the CIB.
/// They must return. Without fencing, the nodes stay up.
pub(super) fn kill_controllers(cluster: &mut Cluster) -> Result<(), String> {
    let Some(writer) =
        cluster.replacements().into_iter().find(|(.., old)| *old == testkit::cluster::ATTRIBUTE_DAEMON_PATH)
    else {
        return Ok(());
    };
    move_writer(cluster, writer.0)?;
    let fencing =
        |value: &str| ["crm_attribute", "-t", "crm_config", "-n", "stonith-enabled", "-v", value].map(str::to_owned);
    let set_fencing = |cluster: &Cluster, value| {
        let command = fencing(value);
        cluster.run_checked(0, SHORT_TIMEOUT, &command.each_ref().map(String::as_str)).map(drop)
    };
    set_fencing(cluster, "false")?;
    for host in members(cluster) {
        let value = 2000 + host;
        set_values(cluster, host, host, value)?;
        await_values(cluster, host, value)?;
        kill_and_await_restart(cluster, host, "pacemaker-controld")?;
        // until then, the DC may not have noticed it
        thread::sleep(Duration::from_secs(3));
        cluster.await_online(&members(cluster))?;
        await_values(cluster, host, value)?;
    }
    set_fencing(cluster, "true")
}

/// Sets values of the DC, cuts its power and boots it again. It must not get its old attribute `trial` back.
pub(super) fn power_off_dc(cluster: &mut Cluster) -> Result<(), String> {
    let lost = find_dc(cluster)?;
    set_values(cluster, lost, lost, 3000)?;
    await_values(cluster, lost, 3000)?;
    cut_power_and_await_fencing(cluster, lost)?;
    restore_host(cluster, lost)?;
    await_no_values(cluster, lost)
}

/// Waits until a query on a host finds neither its attribute `trial` nor `shutdown` in the CIB.
fn await_no_values(cluster: &Cluster, host: usize) -> Result<(), String> {
    /// How `cibadmin` ends if the XPath matches nothing (`CRM_EX_NOSUCH`).
    const NO_MATCH: &str = "exit 105";
    let path = format!("//node_state[@uname='{}']//nvpair[@name='trial' or @name='shutdown']", host_name(host));
    cluster.wait_until(TIMEOUT, &format!("{} without old values", host_name(host)), |cluster| {
        cluster
            .run(host, SHORT_TIMEOUT, &["cibadmin", "--query", "--xpath", &path])
            .is_ok_and(|output| output.status == NO_MATCH)
    })
}

/// Stops pacemaker on each node, whose attribute daemon is the writer, and starts it again. The node must not be stopped again
/// because of the old request for its shutdown.
pub(super) fn restart_each_node(cluster: &mut Cluster) -> Result<(), String> {
    for host in members(cluster) {
        move_writer(cluster, host)?;
        stop_pacemaker(cluster, host)?;
        cluster.start_pacemaker(host)?;
        cluster.await_online(&members(cluster))?;
        await_no_values(cluster, host)?;
    }
    await_address_holder(cluster).map(drop)
}
