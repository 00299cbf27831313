//! Steps that test CIB managers: edits of all hosts at the same time, copies that differ, queries of other hosts, and a manager's
//! end.

use super::{
    Cluster, LONG_TIMEOUT, SHORT_TIMEOUT, TIMEOUT, await_resources, check_replacements, cut_power_and_await_fencing,
    find_dc, host_name, kills::kill_and_await_restart_or_fencing, members, restore_host,
};
use std::thread;

/// Edits that each host makes at the same time as the others. `$0` is its name. It sets properties, creates elements and
/// deletes some of them again. Each command must succeed.
const EDITS: &str = include_str!("scripts/cib-manager-edits.sh");

/// Runs [`EDITS`] on all members at the same time, then adds a constraint with crmsh on each. All must end with the
/// same CIB, which must have each member's last edits.
pub(super) fn edit_concurrently(cluster: &mut Cluster) -> Result<(), String> {
    let clear = "cibadmin --delete-all --force --xpath \"//rsc_location[starts-with(@id, 'edit-')]\"";
    cluster.run_checked(0, LONG_TIMEOUT, &["sh", "-e", "-c", clear])?;
    let cluster = &*cluster;
    let outcomes: Vec<Result<String, String>> = thread::scope(|scope| {
        let edit = |host: usize| {
            let name = host_name(host);
            scope.spawn(move || cluster.run_checked(host, 3 * LONG_TIMEOUT, &["sh", "-e", "-c", EDITS, &name]))
        };
        let running: Vec<_> = members(cluster).into_iter().map(edit).collect();
        running.into_iter().map(|one| one.join().unwrap_or_else(|_| Err("a thread panicked".to_owned()))).collect()
    });
    outcomes.into_iter().try_for_each(|outcome| outcome.map(drop))?;
    for host in members(cluster) {
        let (id, name) = (format!("edit-crm-{}", host_name(host)), host_name(host));
        cluster.run_checked(host, LONG_TIMEOUT, &["crm", "configure", "location", &id, "dummy", "0:", &name])?;
    }
    let cib = await_same_cib(cluster)?;
    for name in members(cluster).into_iter().map(host_name) {
        let last = format!("name=\"edits-{name}\" value=\"8\"");
        let (kept, deleted) = (format!("edit-{name}-8"), format!("edit-{name}-5"));
        let once = [&kept, &format!("edit-crm-{name}")].iter().all(|id| cib.matches(id.as_str()).count() == 1);
        if !cib.contains(&last) || !once || cib.contains(&deleted) {
            return Err(format!("the CIB does not match the edits of {name}:\n{cib}"));
        }
    }
    Ok(())
}

/// Attributes of the CIB that may differ between hosts with different releases of Debian. Pacemaker's digests leave them out,
/// too.
const LAST_CHANGE: [&str; 4] = ["cib-last-written", "update-origin", "update-client", "update-user"];

/// Returns a host's own CIB without what may differ between the hosts: the time of the last change and, between releases of
/// Debian, who made it. `None` if the query fails.
fn own_cib(cluster: &Cluster, host: usize) -> Option<String> {
    let output = cluster.run(host, SHORT_TIMEOUT, &["cibadmin", "--query", "--local"]).ok()?;
    let one_release = cluster.builds().iter().all(|build| build.system.is_none());
    let differing = if one_release { &LAST_CHANGE[..1] } else { &LAST_CHANGE };
    let success = output.success();
    differing.iter().try_fold(output.stdout, |cib, name| remove_first(&cib, name)).filter(|_| success)
}

/// Removes the first attribute with a name from XML. `None` if there is none.
fn remove_first(xml: &str, name: &str) -> Option<String> {
    let (before, rest) = xml.split_once(&format!(" {name}=\""))?;
    let (_, after) = rest.split_once('"')?;
    Some(format!("{before}{after}"))
}

/// Returns the first lines in which two CIBs differ, for people.
fn first_difference(cibs: &[String]) -> Option<String> {
    let differs = |pair: &[String]| {
        let lines = pair[0].lines().zip(pair[1].lines()).find(|(one, other)| one != other);
        lines.map(|(one, other)| format!("{one}\n{other}"))
    };
    cibs.windows(2).find_map(differs)
}

/// Waits until all hosts have the same CIB, and returns it. Ignores the attributes that [`own_cib`] removes.
pub(super) fn await_same_cib(cluster: &Cluster) -> Result<String, String> {
    await_same_cib_of(cluster, &members(cluster))
}

/// Like [`await_same_cib`], for these hosts only.
pub(super) fn await_same_cib_of(cluster: &Cluster, hosts: &[usize]) -> Result<String, String> {
    let mut cibs = Vec::new();
    let equal = cluster.wait_until(TIMEOUT, "all hosts have the same CIB", |cluster| {
        cibs = hosts.iter().filter_map(|host| own_cib(cluster, *host)).collect();
        cibs.len() == hosts.len() && cibs.windows(2).all(|pair| pair[0] == pair[1])
    });
    equal.map_err(|reason| format!("{}\n{reason}", first_difference(&cibs).unwrap_or_default()))?;
    cibs.pop().ok_or_else(|| "no CIB".to_owned())
}

/// Queries of the host `$0` to the hosts `$1`. Their resources must equal its own. It then asks for an upgrade, which one of
/// them decides and all carry out.
const QUERY_OTHERS: &str = include_str!("scripts/cib-manager-query-others.sh");

/// Runs [`QUERY_OTHERS`] on each member: it must read the same resources from all, and its schema upgrade must reach
/// all.
pub(super) fn query_others(cluster: &mut Cluster) -> Result<(), String> {
    let names: Vec<String> = members(cluster).into_iter().map(host_name).collect();
    let others = names.join(" ");
    for (host, name) in names.iter().enumerate() {
        let output = cluster.run_checked(host, 2 * LONG_TIMEOUT, &["sh", "-e", "-c", QUERY_OTHERS, name, &others])?;
        let cib = await_same_cib(cluster)?;
        if cib.contains("validate-with=\"pacemaker-3.8\"") || !output.contains("already the latest") {
            return Err(format!("{name} did not upgrade: {output}\n{cib}"));
        }
    }
    Ok(())
}

/// Changes only one host's status section, which no tool does by itself. After the next change of the configuration all hosts
/// have the same version. They compare digests then and must find the difference.
const DIVERGE: &str = include_str!("scripts/cib-manager-diverge.sh");

/// Changes the status section on one member at a time, except the DC. The CIBs must become equal again, without the
/// change.
pub(super) fn make_cibs_diverge(cluster: &mut Cluster) -> Result<(), String> {
    let dc = find_dc(cluster)?;
    for host in members(cluster).into_iter().filter(|host| *host != dc) {
        cluster.run_checked(host, LONG_TIMEOUT, &["sh", "-e", "-c", DIVERGE, &host_name(host)])?;
        if await_same_cib(cluster)?.contains("diverged=") {
            return Err(format!("all hosts took over the wrong change of {}", host_name(host)));
        }
    }
    Ok(())
}

/// Kills the CIB manager of the first host with a replaced daemon, if any. The host's daemons must restart, or it is
/// fenced and booted. Then all members must be online with the same CIB, and all resources must run.
pub(super) fn kill_cib_manager(cluster: &mut Cluster) -> Result<(), String> {
    let Some(host) = cluster.replacements().first().map(|(host, ..)| *host) else { return Ok(()) };
    kill_and_await_restart_or_fencing(cluster, host, "pacemaker-based")?;
    // pacemakerd 2.1.5 asks corosync before it restarts a daemon. If corosync is too busy to answer, it never restarts it.
    let all_daemons = "for name in based fenced execd attrd schedulerd controld; do pidof pacemaker-$name; done";
    if cluster.has_power(host) && cluster.run_checked(host, SHORT_TIMEOUT, &["sh", "-e", "-c", all_daemons]).is_err() {
        cut_power_and_await_fencing(cluster, host)?;
    }
    if !cluster.has_power(host) {
        restore_host(cluster, host)?;
    }
    cluster.await_online(&members(cluster))?;
    await_resources(cluster)?;
    await_same_cib(cluster)?;
    check_replacements(cluster)
}
