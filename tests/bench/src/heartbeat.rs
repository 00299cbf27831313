//! A pair with Debian's Heartbeat, then one with Systole's. Both use Debian's scripts and client library.

use super::table::{Figure, Table};
use std::{fs, path::Path, process::Command, time::SystemTime};
use testkit::{
    heartbeat::{HEARTBEAT, HeartbeatHosts, ha_cf},
    waiting::wait_until,
};
use xtask::{Result, layout, run};

const SETTINGS: &str = "keepalive 1\ndeadtime 6\ninitdead 30\nbcast e0\nauto_failback off\napiauth bench uid=root\n";

/// A resource that runs while the file in its argument exists.
const AGENT: &str =
    "#!/bin/sh\ncase $2 in start) : > $1 ;; stop) rm -f $1 ;; status) [ -e $1 ] && echo running ;; esac\n";
const MARK: &str = "/var/lib/heartbeat/mark";

/// Measures both daemons. Systole's is in the folder `built`.
pub(super) fn measure(built: &Path) -> Result<Table> {
    let client = built.join("bench-heartbeat");
    let compile = "cc -O1 -I/usr/include/heartbeat $(pkg-config --cflags glib-2.0) \"$0\" -o \"$1\" -lhbclient -lplumb";
    run::run(
        Command::new("sh").args(["-c", compile]).arg(layout::root().join("capi-tests/bench/heartbeat.c")).arg(&client),
    )?;
    Table::in_turns("", |side| measure_one(&side.choose(HEARTBEAT.into(), built.join("heartbeat")), &client))
}

fn measure_one(daemon: &Path, client: &Path) -> Result<Vec<Figure>> {
    let cluster = HeartbeatHosts::boot(2, 1).ok_or("no virtual hosts")?;
    cluster.configure(&(ha_cf(2) + SETTINGS), &format!("n1 Mark::{MARK}\n"));
    for host in 0..2 {
        cluster.write(host, "/etc/ha.d/resource.d/Mark", AGENT, 0o755);
        cluster.install(host, daemon, HEARTBEAT, 0o755);
        cluster.install(host, client, "/usr/bin/bench", 0o755);
    }
    let start =
        time_start(&cluster, 0, || (0..2).for_each(|host| cluster.spawn(host, &format!("exec {HEARTBEAT} -f"))))?;
    (0..2).for_each(|host| cluster.await_success(host, "cl_status rscstatus | grep -x local"));
    cluster.spawn(1, "exec bench");
    cluster.await_success(1, "cl_status clientstatus n2 bench 5000 | grep online");
    let mut trips = Figure::parse_all(&cluster.output(0, "bench n2"));
    trips.sort_by(|a, b| a.value.total_cmp(&b.value));
    let trip = trips.get(trips.len() / 2).ok_or("the client printed nothing")?.clone();
    let standby = time_start(&cluster, 1, || cluster.spawn(0, "/usr/share/heartbeat/hb_standby"))?;
    Ok(vec![
        trip,
        Figure::without_size("start of both nodes until the resource runs, s", start),
        Figure::without_size("`hb_standby` until the resource runs on the peer, s", standby),
    ])
}

/// Returns the seconds from a step until the resource runs on a host.
fn time_start(cluster: &HeartbeatHosts, host: usize, step: impl FnOnce()) -> Result<f64> {
    let (mark, begin) = (cluster.lan().disk(host, MARK), SystemTime::now());
    step();
    wait_until("the resource starts", || mark.exists());
    let end =
        fs::metadata(&mark).and_then(|file| file.modified()).map_err(|error| format!("{}: {error}", mark.display()))?;
    end.duration_since(begin).map(|time| time.as_secs_f64()).map_err(|error| error.to_string())
}
