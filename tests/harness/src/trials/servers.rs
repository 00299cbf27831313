//! Servers under pacemaker with Debian's agents: nginx, and PostgreSQL with its data on shared storage.

use super::{Cluster, SHORT_TIMEOUT, TIMEOUT, configure, host_name, members, move_to, remove_resources, run_script};
use std::fs;

/// Prepares a host: mounts the database's folder from the shared folder `$0`, and configures a web server whose page names the
/// host.
const PREPARE: &str = include_str!("scripts/servers-prepare.sh");
/// Creates the database on one of the hosts.
const CREATE: &str = "chown postgres: /run/database
runuser -u postgres -- /usr/lib/postgresql/15/bin/initdb -D /run/database/data >/dev/null";
const RESOURCES: &str = "primitive site ocf:heartbeat:nginx params configfile=/run/site/nginx.conf op monitor interval=3s timeout=30s
primitive database ocf:heartbeat:pgsql params pgctl=/usr/lib/postgresql/15/bin/pg_ctl psql=/usr/lib/postgresql/15/bin/psql \
pgdata=/run/database/data logfile=/run/database/log op start timeout=60s op stop timeout=60s \
op monitor interval=3s timeout=30s
group servers database site
";
const GROUP: &str = "servers";
const ASK: &str = "runuser -u postgres -- psql -AtXq -c";
const FETCH: &str = "import sys, urllib.request; print(urllib.request.urlopen(sys.argv[1], timeout=5).read().decode())";

/// Runs an SQL query with `psql` on a host and returns its output.
fn query_database(cluster: &Cluster, host: usize, query: &str) -> Result<String, String> {
    cluster.run_checked(host, SHORT_TIMEOUT, &["sh", "-c", &format!("cd /; {ASK} \"$0\""), query])
}

/// Waits until the database on this host has that many rows and the client gets the host's page.
fn await_servers(cluster: &Cluster, host: usize, rows: &str) -> Result<(), String> {
    let url = format!("http://10.77.0.{}/", host + 1);
    let page = format!("page of {}", host_name(host));
    cluster.wait_until(TIMEOUT, &format!("the page and {rows} rows on {}", host_name(host)), |cluster| {
        let fetched = cluster.run(cluster.client(), SHORT_TIMEOUT, &["python3", "-c", FETCH, &url]);
        fetched.is_ok_and(|output| output.stdout.contains(&page))
            && query_database(cluster, host, "select count(*) from kept").is_ok_and(|output| output.trim() == rows)
    })
}

/// Runs both servers on each host in turn. Checks that the database keeps its rows, and that both recover from `kill -9`.
pub(super) fn run_servers(cluster: &mut Cluster) -> Result<(), String> {
    let shared = cluster.folder.join("database");
    fs::create_dir(&shared).map_err(|error| format!("{}: {error}", shared.display()))?;
    members(cluster).into_iter().try_for_each(|host| run_script(cluster, host, PREPARE))?;
    run_script(cluster, 0, CREATE)?;
    configure(cluster, RESOURCES)?;
    move_to(cluster, GROUP, 0)?;
    cluster
        .wait_until(TIMEOUT, "the database answers on n1", |cluster| query_database(cluster, 0, "select 1").is_ok())?;
    query_database(cluster, 0, "create table kept (value int)")?;
    for (host, rows) in members(cluster).into_iter().zip(1..) {
        move_to(cluster, GROUP, host)?;
        cluster.wait_until(TIMEOUT, "the database takes rows", |cluster| {
            query_database(cluster, host, "insert into kept values (1)").is_ok()
        })?;
        await_servers(cluster, host, &rows.to_string())?;
    }
    let (last, rows) = (members(cluster).len() - 1, members(cluster).len().to_string());
    for (server, failed) in ["nginx", "postgres"].into_iter().zip(1..) {
        cluster.run_checked(last, SHORT_TIMEOUT, &["pkill", "-KILL", "-x", server])?;
        cluster.wait_until(TIMEOUT, &format!("{server} counted as failed"), |cluster| {
            let output = cluster.run(0, SHORT_TIMEOUT, &["crm_mon", "-1f"]);
            output.is_ok_and(|output| output.stdout.matches("fail-count=").count() == failed)
        })?;
        await_servers(cluster, last, &rows)?;
    }
    remove_resources(cluster, &[GROUP], "database site")
}
