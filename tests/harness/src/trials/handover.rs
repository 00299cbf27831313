//! Steps for clusters in which Systole's and the reference's daemons take turns as the DC.

use super::{
    Cluster, EXECUTOR, LONG_TIMEOUT, PACEMAKER, POWER_LOSS, SHORT_TIMEOUT, Step, check_replacements, find_dc,
    host_name, members, run_script, stop_pacemaker,
};
use std::collections::BTreeSet;

/// Any of Systole's daemons among the reference's, with each member as the DC.
pub(super) const EITHER_DC: [Step; 7] = [
    PACEMAKER[0],
    Step { name: "Systole's daemons replace Debian's on the expected hosts", act: check_replacements },
    EXECUTOR[2],
    Step { name: "each host is the DC in turn, and no resource restarts or moves", act: hand_over },
    POWER_LOSS,
    PACEMAKER[3],
    PACEMAKER[4],
];

/// An administrator's commands on three members.
pub(super) const SESSIONS: [Step; 2] = [PACEMAKER[0], Step { name: "sessions of crmsh and pcs", act: use_shells }];

/// Adds a clone whose parameters have the characters that releases write differently, and makes all resources sticky.
const ODD_TEXTS: &str = include_str!("scripts/handover-odd-texts.sh");

/// Runs the commands of an administrator on the first host. The script checks their effects.
fn use_shells(cluster: &mut Cluster) -> Result<(), String> {
    cluster.run_checked(0, 5 * LONG_TIMEOUT, &["sh", "-exc", include_str!("shells.sh")]).map(drop)
}

/// Waits until the cluster has nothing to do.
pub(super) fn await_calm(cluster: &Cluster, host: usize) -> Result<(), String> {
    cluster.run_checked(host, 2 * LONG_TIMEOUT, &["crm_resource", "--wait", "--timeout", "100s"]).map(drop)
}

/// Returns what the CIB records about the operations on a host. Each start, stop, reload and new monitor changes it.
fn read_history(cluster: &Cluster, host: usize) -> Result<String, String> {
    let path = format!("//node_state[@uname='{}']/lrm", host_name(host));
    let history = cluster.run_checked(host, SHORT_TIMEOUT, &["cibadmin", "--query", "--xpath", &path])?;
    let is_kept = |word: &&str| ["operation_key=", "call-id="].iter().any(|name| word.starts_with(name));
    let operations = history.lines().map(|line| line.split(' ').filter(is_kept).collect::<Vec<_>>().join(" "));
    Ok(operations.collect::<BTreeSet<_>>().into_iter().collect::<Vec<_>>().join("\n"))
}

/// Empties the DC and restarts it, until each member has been the DC. The new DC must not act on the other members.
fn hand_over(cluster: &mut Cluster) -> Result<(), String> {
    run_script(cluster, 0, ODD_TEXTS)?;
    let (all, mut before) = (members(cluster), BTreeSet::new());
    for _ in 0..3 * all.len() {
        let dc = find_dc(cluster)?;
        let others: Vec<usize> = all.iter().copied().filter(|host| *host != dc).collect();
        let histories = |cluster: &Cluster| -> Result<Vec<String>, String> {
            await_calm(cluster, others[0])?;
            others.iter().map(|host| read_history(cluster, *host)).collect()
        };
        run_script(cluster, dc, "crm_standby --update on")?;
        let old = histories(cluster)?;
        stop_pacemaker(cluster, dc)?;
        cluster.await_online(&others)?;
        let new = histories(cluster)?;
        if new != old || !old.iter().all(|history| history.contains("text_start_0")) {
            return Err(format!("after {} was the DC:\n{}\n\nbefore:\n{}", host_name(dc), new.concat(), old.concat()));
        }
        run_script(cluster, others[0], &format!("crm_standby --node {} --delete", host_name(dc)))?;
        cluster.start_pacemaker(dc)?;
        cluster.await_online(&all)?;
        await_calm(cluster, dc)?;
        if before.insert(dc) && before.len() == all.len() {
            return Ok(());
        }
    }
    Err(format!("only these hosts became the DC: {before:?}"))
}
