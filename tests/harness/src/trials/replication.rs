//! PostgreSQL with synchronous replication under PAF (`ocf:heartbeat:pgsqlms`), and a client that commits all the time. The
//! agent depends on notifications, promotion scores and private attributes.
//!
//! Each host has its own copy of the database, and the address follows the primary. A commit waits for one of the standbys.
//! After each step, every copy must have every row that the client saw committed.

use super::{
    ADDRESS, Cluster, SHORT_TIMEOUT, Step, TIMEOUT, add_power_switch, await_address_holder, await_takeover, configure,
    crm_resource, host_name, members, run_script,
};
use std::collections::HashSet;

/// Three members. All steps run on one cluster, in this order.
pub(super) const REPLICATION: [Step; 5] = [
    Step { name: "PAF runs a primary and two standbys, and a client commits rows", act: set_up },
    Step { name: "a switchover to each host loses no row", act: switch_over },
    Step { name: "kill -9 of the primary loses no row", act: kill_primary },
    Step { name: "power loss of the primary loses no row", act: fail_over },
    Step {
        name: "power loss of the primary loses no row, although the preferred standby lags",
        act: fail_over_with_lag,
    },
];

/// Mounts a host's empty storage, which is in the shared folder `$0`.
const MOUNT: &str = include_str!("scripts/replication-mount.sh");

/// Creates the first copy. The loss of a disk's write cache is not simulated, so `fsync` would only take time.
const CREATE: &str = "runuser -u postgres -- /usr/lib/postgresql/15/bin/initdb --no-sync -A trust -D /run/database/data
cat >> /run/database/data/postgresql.conf <<end
listen_addresses = '*'
fsync = off
shared_buffers = 8MB
wal_keep_size = 128MB
wal_retrieve_retry_interval = 1s
wal_receiver_timeout = 10s
synchronous_standby_names = 'ANY 1 (*)'
logging_collector = on
include '/run/database/host.conf'
end";

/// The query with which the client commits a row. It prints the row's key and the host that has committed it.
const COMMIT: &str = "insert into kept default values returning key, current_setting('cluster_name') \\watch 0.1";

/// The name of the client's log.
const CLIENT_LOG: &str = "commits";

/// The number of further commits that show that a primary works, or that a standby must miss.
const COMMITS: usize = 30;

/// The promotable clone.
const CLONE: &str = "databases";

/// Seconds for a change of the primary, which may take several transitions.
const CHANGE_TIMEOUT: u64 = 2 * TIMEOUT;

/// Returns the configuration that PAF's manual recommends, with shorter intervals.
fn resources() -> String {
    format!(
        "rsc_defaults resource-stickiness=10
primitive database ocf:heartbeat:pgsqlms params bindir=/usr/lib/postgresql/15/bin pgdata=/run/database/data \
op start timeout=60s op stop timeout=60s op promote timeout=60s op demote timeout=120s op notify timeout=60s \
op monitor interval=10s timeout=60s role=Promoted op monitor interval=11s timeout=60s role=Unpromoted
clone {CLONE} database meta promotable=true notify=true
primitive vip ocf:heartbeat:IPaddr2 params ip={ADDRESS} cidr_netmask=24 op monitor interval=30s timeout=60s
colocation vip-with-primary inf: vip {CLONE}:Promoted
order promote-then-vip Mandatory: {CLONE}:promote vip:start symmetrical=false
order demote-then-vip Mandatory: {CLONE}:demote vip:stop symmetrical=false
"
    )
}

/// Writes the settings that differ between hosts. A standby with the address must not replicate from itself. If it loses
/// the address while it tries, only the timeouts of TCP end that attempt.
fn write_host_settings(cluster: &Cluster, host: usize) -> Result<(), String> {
    let name = host_name(host);
    let script = format!(
        "cat > /run/database/host.conf <<end
cluster_name = '{name}'
primary_conninfo = 'host={ADDRESS} application_name={name} connect_timeout=3 tcp_user_timeout=3000 keepalives_idle=2'
hba_file = '/run/database/access.conf'
end
cat > /run/database/access.conf <<end
local all all trust
host replication all {ADDRESS}/32 reject
host replication all {}/32 reject
host replication all samenet trust
host all all samenet trust
end",
        testkit::lan::address(host, 0)
    );
    run_script(cluster, host, &script)
}

/// Gives a host a new copy of the primary's database, as a standby.
fn copy_database(cluster: &Cluster, host: usize, primary: usize) -> Result<(), String> {
    run_script(cluster, host, MOUNT)?;
    write_host_settings(cluster, host)?;
    let from = testkit::lan::address(primary, 0);
    let script = format!(
        "runuser -u postgres -- /usr/lib/postgresql/15/bin/pg_basebackup -h {from} -c fast --no-sync -D /run/database/data
         install -o postgres /dev/null /run/database/data/standby.signal"
    );
    run_script(cluster, host, &script)
}

/// Runs an SQL query on a host's own copy and returns its output.
fn query(cluster: &Cluster, host: usize, query: &str) -> Result<String, String> {
    cluster.run_checked(host, SHORT_TIMEOUT, &["/usr/lib/postgresql/15/bin/psql", "-U", "postgres", "-AtXqc", query])
}

/// Creates the copies, hands them to pacemaker, and starts the client. PAF promotes the copy that was stopped as a primary.
fn set_up(cluster: &mut Cluster) -> Result<(), String> {
    const CONTROL: &str = "runuser -u postgres -- /usr/lib/postgresql/15/bin/pg_ctl -D /run/database/data -l /dev/null";
    cluster.start_all()?;
    add_power_switch(cluster, &members(cluster))?;
    run_script(cluster, 0, MOUNT)?;
    write_host_settings(cluster, 0)?;
    run_script(cluster, 0, CREATE)?;
    run_script(cluster, 0, &format!("{CONTROL} start"))?;
    query(cluster, 0, "set synchronous_commit = local; create table kept (key uuid default gen_random_uuid())")?;
    (1..cluster.size()).try_for_each(|host| copy_database(cluster, host, 0))?;
    run_script(cluster, 0, &format!("{CONTROL} stop"))?;
    configure(cluster, &resources())?;
    let server = format!(
        "host={ADDRESS} user=postgres connect_timeout=3 tcp_user_timeout=5000 keepalives_idle=2 keepalives_interval=1"
    );
    let client = "while :; do printf '%s\\n' \"$1\" | /usr/lib/postgresql/15/bin/psql -AtXq \"$0\"; sleep 1; done";
    cluster.spawn_background(cluster.client(), CLIENT_LOG, &["sh", "-c", client, &server, COMMIT])?;
    check_cluster(cluster, 0)
}

/// Returns the key of each row that the client saw committed, and the host that committed it, oldest first.
fn commits(cluster: &Cluster) -> Vec<(String, String)> {
    let log = cluster.output(cluster.client(), CLIENT_LOG);
    let rows = log.lines().filter_map(|line| line.split_once('|'));
    rows.map(|(key, host)| (key.to_owned(), host.to_owned())).collect()
}

/// Waits until this host has committed [`COMMITS`] more rows for the client.
fn await_commits(cluster: &Cluster, primary: usize) -> Result<(), String> {
    let (before, name) = (commits(cluster).len(), host_name(primary));
    cluster.wait_until(CHANGE_TIMEOUT, &format!("{name} commits rows"), |cluster| {
        commits(cluster).iter().skip(before).filter(|(_, host)| *host == name).count() >= COMMITS
    })
}

/// Returns how many of these commits are missing in a host's copy.
fn count_missing(cluster: &Cluster, host: usize, commits: &[(String, String)]) -> Result<usize, String> {
    let stored = query(cluster, host, "select key from kept")?;
    let stored: HashSet<&str> = stored.lines().collect();
    Ok(commits.iter().filter(|(key, _)| !stored.contains(key.as_str())).count())
}

/// Returns a host's promotion score, or `None` if it has none.
fn promotion_score(cluster: &Cluster, asked: usize, host: usize) -> Option<i32> {
    let arguments = ["crm_attribute", "--node", &host_name(host), "--name", "master-database", "--query", "--quiet"];
    cluster.run_checked(asked, SHORT_TIMEOUT, &arguments).ok()?.trim().parse().ok()
}

/// Checks that this host is the primary and has lost no row. Waits until all other members are its standbys, have all
/// rows, and may be promoted.
fn check_cluster(cluster: &Cluster, primary: usize) -> Result<(), String> {
    await_commits(cluster, primary)?;
    let commits = commits(cluster);
    let lost = count_missing(cluster, primary, &commits)?;
    if lost > 0 {
        return Err(format!("{} has lost {lost} of {} committed rows", host_name(primary), commits.len()));
    }
    for host in members(cluster).into_iter().filter(|host| *host != primary) {
        cluster.wait_until(
            TIMEOUT,
            &format!("{} is a standby with all rows and a score", host_name(host)),
            |cluster| {
                query(cluster, host, "select status from pg_stat_wal_receiver")
                    .is_ok_and(|status| status == "streaming\n")
                    && count_missing(cluster, host, &commits) == Ok(0)
                    && promotion_score(cluster, primary, host).is_some_and(|score| score > 1)
            },
        )?;
    }
    crm_resource(cluster, &["--wait", "--timeout", "50s"])
}

/// Moves the primary to each host in turn. No action may fail, and no host may be fenced.
fn switch_over(cluster: &mut Cluster) -> Result<(), String> {
    for host in members(cluster).into_iter().rev() {
        crm_resource(cluster, &["--resource", CLONE, "--move", "--promoted", "--node", &host_name(host)])?;
        await_commits(cluster, host)?;
        crm_resource(cluster, &["--resource", CLONE, "--clear"])?;
        check_cluster(cluster, host)?;
    }
    let status = cluster.run_checked(0, SHORT_TIMEOUT, &["crm_mon", "-1f"])?;
    let is_clean = !status.contains("fail-count") && cluster.power.power_cuts().is_empty();
    if is_clean { Ok(()) } else { Err(format!("an action failed, or a host was fenced:\n{status}")) }
}

/// Kills all processes of the primary. It must recover on its host, which PAF learns from the notifications.
fn kill_primary(cluster: &mut Cluster) -> Result<(), String> {
    let primary = await_address_holder(cluster)?;
    // A process may end by itself before it gets the signal.
    run_script(cluster, primary, "kill -9 $(pidof postgres) || true")?;
    cluster.wait_until(TIMEOUT, "a failure of the database counted", |cluster| {
        cluster.run(0, SHORT_TIMEOUT, &["crm_mon", "-1f"]).is_ok_and(|output| output.stdout.contains("fail-count=1"))
    })?;
    check_cluster(cluster, primary)?;
    crm_resource(cluster, &["--resource", CLONE, "--cleanup"])
}

/// Cuts the primary's power, and waits until it is fenced and another host commits rows. Returns that host.
fn replace_primary(
    cluster: &mut Cluster,
    lost: usize,
    after_cut: impl Fn(&Cluster) -> Result<(), String>,
) -> Result<usize, String> {
    let cuts_before = cluster.power.power_cuts().len();
    cluster.power_off(lost);
    after_cut(cluster)?;
    await_takeover(cluster, lost, cuts_before)?;
    let primary = await_address_holder(cluster)?;
    await_commits(cluster, primary)?;
    Ok(primary)
}

/// Boots a former primary and lets it join as a standby. It gets a new copy, because it may have rows that no standby has.
fn rebuild_host(cluster: &mut Cluster, host: usize, primary: usize) -> Result<(), String> {
    cluster.restore_power(host)?;
    copy_database(cluster, host, primary)?;
    cluster.start_corosync(host)?;
    cluster.await_ring(&members(cluster))?;
    cluster.start_pacemaker(host)?;
    cluster.await_online(&members(cluster))?;
    check_cluster(cluster, primary)
}

/// Cuts the primary's power. A standby must take over.
fn fail_over(cluster: &mut Cluster) -> Result<(), String> {
    let lost = await_address_holder(cluster)?;
    let primary = replace_primary(cluster, lost, |_| Ok(()))?;
    rebuild_host(cluster, lost, primary)
}

/// Lets the standby with the best score miss rows, and cuts the primary's power before the scores show that. The standbys
/// compare their positions before a promotion, and the other one must take over.
fn fail_over_with_lag(cluster: &mut Cluster) -> Result<(), String> {
    let lost = await_address_holder(cluster)?;
    // Without its monitor, the primary no longer changes the scores.
    let set_monitor = |cluster: &Cluster, host: usize, enabled: bool| {
        let monitor = format!("<op id='database-monitor-10s' enabled='{enabled}'/>");
        cluster.run_checked(host, SHORT_TIMEOUT, &["cibadmin", "--modify", "--xml-text", &monitor])
    };
    set_monitor(cluster, lost, false)?;
    crm_resource(cluster, &["--wait", "--timeout", "50s"])?;
    let standbys = members(cluster).into_iter().filter(|host| *host != lost);
    let lagging = standbys.max_by_key(|host| promotion_score(cluster, lost, *host)).ok_or("there is no standby")?;
    run_script(cluster, lagging, &format!("ip route add blackhole {ADDRESS}"))?;
    cluster.wait_until(TIMEOUT, &format!("{} misses rows", host_name(lagging)), |cluster| {
        count_missing(cluster, lagging, &commits(cluster)).is_ok_and(|missing| missing >= COMMITS)
    })?;
    let reconnect = |cluster: &Cluster| run_script(cluster, lagging, &format!("ip route del blackhole {ADDRESS}"));
    let primary = replace_primary(cluster, lost, reconnect)?;
    if primary == lagging {
        return Err(format!("{} was promoted although it misses rows", host_name(lagging)));
    }
    set_monitor(cluster, primary, true)?;
    rebuild_host(cluster, lost, primary)
}
