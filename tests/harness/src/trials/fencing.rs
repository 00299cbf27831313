//! Fence devices that hang, fail or belong together, and fencers that die while they work. The third member is the target.

use super::{
    AGENT, Cluster, LONG_TIMEOUT, SHORT_TIMEOUT, TIMEOUT, await_power_switch, configure, kills::kill_and_await_restart,
    restore_host,
};
use std::{thread, time::Duration};
use testkit::lan::host_name;

const TARGET: usize = 2;
/// Time after which a slow device surely works.
const AT_WORK: Duration = Duration::from_secs(2);
/// Asks the local fencer to turn the target off.
const FENCE: [&str; 5] = ["stonith_admin", "--fence", "n3", "--timeout", "50"];

/// Adds a fence device for the target with `more` parameters, and waits until the first host's fencer lists it.
fn add_device(cluster: &Cluster, name: &str, more: &str) -> Result<(), String> {
    let switch = cluster.power.address;
    let parameters = format!("ip={} ipport={} pcmk_host_list=n3 {more}", switch.ip(), switch.port());
    configure(cluster, &format!("primitive {name} stonith:{AGENT} params {parameters}\n"))?;
    cluster.wait_until(TIMEOUT, &format!("{name} is a device"), |cluster| {
        let output = cluster.run(0, SHORT_TIMEOUT, &["stonith_admin", "--list-registered"]);
        output.is_ok_and(|output| output.stdout.lines().any(|line| line.trim() == name))
    })
}

/// Replaces the fencing topology. Each of `levels` is the XML attributes of one `fencing-level`.
fn set_levels(cluster: &Cluster, levels: &[&str]) -> Result<(), String> {
    let element = |(number, level): (usize, &&str)| format!("<fencing-level id='level-{number}' {level}/>");
    let elements: String = levels.iter().enumerate().map(element).collect();
    let topology = format!("<fencing-topology>{elements}</fencing-topology>");
    let change =
        "cibadmin --delete --xml-text '<fencing-topology/>'; cibadmin --create --scope configuration --xml-text \"$0\"";
    cluster.run_checked(0, SHORT_TIMEOUT, &["sh", "-c", change, &topology]).map(drop)
}

/// Fences the target from the host `from`, then boots it again. Fails with fewer than `cuts` power cuts; the DC may
/// cause more.
fn fence(cluster: &mut Cluster, from: usize, cuts: usize) -> Result<(), String> {
    let before = cluster.power.power_cuts().len();
    cluster.run_checked(from, LONG_TIMEOUT, &FENCE)?;
    let done = cluster.power.power_cuts().len() - before;
    if done >= cuts { restore_target(cluster) } else { Err(format!("{done} power cuts, and not {cuts}")) }
}

/// Boots the target when the DC is idle. If the DC has noticed the loss before the result, its own fencing would hit the boot.
fn restore_target(cluster: &mut Cluster) -> Result<(), String> {
    let is_idle = |cluster: &Cluster, host| {
        let output = cluster.run(host, SHORT_TIMEOUT, &["crmadmin", "--status", &host_name(host)]);
        output.is_ok_and(|output| output.stdout.contains("S_IDLE"))
    };
    cluster.wait_until(TIMEOUT, "the DC is idle", |cluster| (0..TARGET).any(|host| is_idle(cluster, host)))?;
    restore_host(cluster, TARGET)
}

/// Removes all fencing levels, then stops and deletes the devices in `names`, which spaces separate.
fn remove_devices(cluster: &Cluster, names: &str) -> Result<(), String> {
    set_levels(cluster, &[])?;
    let remove = format!(
        "for name in {names}; do crm_resource --resource $name --meta -p target-role -v Stopped; done
        crm_resource --wait --timeout 50s; crm --force configure delete {names}"
    );
    cluster.run_checked(0, LONG_TIMEOUT, &["sh", "-e", "-c", &remove]).map(drop)
}

/// Adds Linux-HA's `null` plugin as a device, and removes it again. Its monitor must succeed, and so must the fencing
/// of a node that does not exist.
pub(super) fn use_plugin(cluster: &mut Cluster) -> Result<(), String> {
    configure(cluster, "primitive plugin stonith:null params hostlist=nobody op monitor interval=1s\n")?;
    let monitored = "//lrm_resource[@id='plugin']/lrm_rsc_op[@operation='monitor'][@interval='1000'][@rc-code='0']";
    cluster.wait_until(TIMEOUT, "the plugin was monitored", |cluster| {
        cluster.run_checked(0, SHORT_TIMEOUT, &["cibadmin", "--query", "--xpath", monitored]).is_ok()
    })?;
    cluster.run_checked(1, LONG_TIMEOUT, &["stonith_admin", "--fence", "nobody", "--timeout", "20"])?;
    remove_devices(cluster, "plugin")
}

/// Requests the target's fencing on two nodes at the same time. Both requests must succeed, with one power cut.
pub(super) fn fence_from_two_nodes(cluster: &mut Cluster) -> Result<(), String> {
    await_power_switch(cluster, 0)?;
    let before = cluster.power.power_cuts().len();
    let shared = &*cluster;
    thread::scope(|scope| {
        let other = scope.spawn(|| shared.run_checked(1, LONG_TIMEOUT, &FENCE));
        let own = shared.run_checked(0, LONG_TIMEOUT, &FENCE);
        other.join().map_err(|_| "a thread panicked".to_owned())?.and(own)
    })?;
    let cuts = cluster.power.power_cuts().len() - before;
    if cuts == 1 { restore_host(cluster, TARGET) } else { Err(format!("{cuts} power cuts")) }
}

/// Fences the target with three levels. The first level's device hangs and the second's fails, so the third must fence.
pub(super) fn fall_back_to_next_level(cluster: &mut Cluster) -> Result<(), String> {
    add_device(cluster, "hung", "hold=1000 pcmk_off_timeout=4s pcmk_off_retries=1")?;
    add_device(cluster, "broken", "broken=1 pcmk_off_retries=1")?;
    let levels = [
        "target='n3' index='1' devices='hung'",
        "target='n3' index='2' devices='broken'",
        "target='n3' index='3' devices='power'",
    ];
    set_levels(cluster, &levels)?;
    fence(cluster, 0, 1)?;
    remove_devices(cluster, "hung broken")
}

/// Fences the target with a level of two devices, as for two power supplies; both must cut the power. The level names
/// the target first by its name, then by a node attribute.
pub(super) fn fence_with_two_devices(cluster: &mut Cluster) -> Result<(), String> {
    add_device(cluster, "other", "")?;
    set_levels(cluster, &["target='n3' index='1' devices='power,other'"])?;
    fence(cluster, 1, 2)?;
    cluster.run_checked(0, SHORT_TIMEOUT, &["crm_attribute", "--node", "n3", "--name", "rack", "--update", "left"])?;
    set_levels(cluster, &["target-attribute='rack' target-value='left' index='1' devices='power,other'"])?;
    fence(cluster, 0, 2)?;
    remove_devices(cluster, "other")
}

/// Fences the target twice with a slow device. Kills first the delegate, then the fencer that received the request. A
/// request may succeed only once the target is off.
pub(super) fn kill_fencers(cluster: &mut Cluster) -> Result<(), String> {
    add_device(cluster, "slow", "hold=6")?;
    configure(cluster, "location slow-1 slow -inf: n1\nlocation slow-3 slow -inf: n3\n")?;
    set_levels(cluster, &["target='n3' index='1' devices='slow'"])?;
    for victim in [1, 0] {
        let before = cluster.power.power_cuts().len();
        let shared = &*cluster;
        let result = thread::scope(|scope| {
            let asked = scope.spawn(|| shared.run(0, LONG_TIMEOUT, &FENCE));
            thread::sleep(AT_WORK);
            kill_and_await_restart(shared, victim, "pacemaker-fenced")?;
            asked.join().map_err(|_| "a thread panicked".to_owned())?.map_err(|error| error.to_string())
        })?;
        let is_off = |cluster: &Cluster| cluster.power.power_cuts().len() > before;
        if result.success() && !is_off(cluster) {
            return Err(format!("n3 counts as fenced, but it has power: {}{}", result.stdout, result.stderr));
        }
        // without success, the user tries again
        cluster.wait_until(TIMEOUT, "n3 is off", |cluster| {
            is_off(cluster) || cluster.run(0, LONG_TIMEOUT, &FENCE).is_err()
        })?;
        cluster.wait_until(TIMEOUT, "n3 is fenced", |cluster| is_off(cluster))?;
        restore_host(cluster, TARGET)?;
    }
    remove_devices(cluster, "slow")
}
