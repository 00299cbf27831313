//! Servers under pacemaker with Debian's agents: nginx, and PostgreSQL with its data on shared storage.

use super::{SHORT_TIMEOUT, Stack, TIMEOUT, configure, host_name, members, move_to, remove_resources, run_script};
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
fn query_database(stack: &Stack, host: usize, query: &str) -> Result<String, String> {
    stack.run_checked(host, SHORT_TIMEOUT, &["sh", "-c", &format!("cd /; {ASK} \"$0\""), query])
}

/// Waits until the database on this host has that many rows and the client gets the host's page.
fn await_servers(stack: &Stack, host: usize, rows: &str) -> Result<(), String> {
    let url = format!("http://10.77.0.{}/", host + 1);
    let page = format!("page of {}", host_name(host));
    stack.wait_until(TIMEOUT, &format!("the page and {rows} rows on {}", host_name(host)), |stack| {
        let fetched = stack.run(stack.client(), SHORT_TIMEOUT, &["python3", "-c", FETCH, &url]);
        fetched.is_ok_and(|output| output.stdout.contains(&page))
            && query_database(stack, host, "select count(*) from kept").is_ok_and(|output| output.trim() == rows)
    })
}

/// Runs both servers on each host in turn. Checks that the database keeps its rows, and that both recover from `kill -9`.
pub(super) fn run_servers(stack: &mut Stack) -> Result<(), String> {
    let shared = stack.folder.join("database");
    fs::create_dir(&shared).map_err(|error| format!("{}: {error}", shared.display()))?;
    members(stack).into_iter().try_for_each(|host| run_script(stack, host, PREPARE))?;
    run_script(stack, 0, CREATE)?;
    configure(stack, RESOURCES)?;
    move_to(stack, GROUP, 0)?;
    stack.wait_until(TIMEOUT, "the database answers on n1", |stack| query_database(stack, 0, "select 1").is_ok())?;
    query_database(stack, 0, "create table kept (value int)")?;
    for (host, rows) in members(stack).into_iter().zip(1..) {
        move_to(stack, GROUP, host)?;
        stack.wait_until(TIMEOUT, "the database takes rows", |stack| {
            query_database(stack, host, "insert into kept values (1)").is_ok()
        })?;
        await_servers(stack, host, &rows.to_string())?;
    }
    let (last, rows) = (members(stack).len() - 1, members(stack).len().to_string());
    for (server, failed) in ["nginx", "postgres"].into_iter().zip(1..) {
        stack.run_checked(last, SHORT_TIMEOUT, &["sh", "-c", "kill -9 $(pidof \"$0\")", server])?;
        stack.wait_until(TIMEOUT, &format!("{server} counted as failed"), |stack| {
            let output = stack.run(0, SHORT_TIMEOUT, &["crm_mon", "-1f"]);
            output.is_ok_and(|output| output.stdout.matches("fail-count=").count() == failed)
        })?;
        await_servers(stack, last, &rows)?;
    }
    remove_resources(stack, &[GROUP], "database site")
}
