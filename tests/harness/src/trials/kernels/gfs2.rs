//! GFS2 on a shared volume, with DLM and lvmlockd. All members keep appending to two files, under flock and under a POSIX lock.
//! After each step, all must write again, and every acknowledged record must be in its place.

use super::{
    events::{self, Events},
    members::{on, on_all, rejoin, set_up},
};
use crate::trials::{LONG_TIMEOUT, Step, find_dc};
use testkit::{cluster::Cluster, lan::host_name};

/// The shared files, named after their locks.
const FILES: [&str; 2] = ["flock", "lockf"];

pub(super) const STEPS: &[Step] = &[
    Step { name: "all nodes write to one file system", act: start },
    Step {
        name: "power: a node loses it",
        act: |cluster| {
            lose(cluster, 1, |cluster| {
                cluster.power_off(1);
                Ok(())
            })
        },
    },
    Step { name: "split: the DC is cut off, and its journal is only replayed after its fencing", act: split },
    Step { name: "stop: a node leaves and returns without fencing", act: stop },
    Step { name: "kill-corosync: the node is fenced", act: |cluster| kill(cluster, 2, "corosync") },
    Step { name: "kill-fencer: no node is fenced", act: kill_fencer },
    Step { name: "kill-dlm: the node is fenced", act: |cluster| kill(cluster, 0, "dlm_controld") },
    Step { name: "fsck: all nodes leave, and the file system is clean", act: check_file_system },
];

fn start(cluster: &mut Cluster) -> Result<(), String> {
    set_up(cluster, "configure_lvm; start_cluster")?;
    let events = Events::from_now(cluster);
    on(cluster, 0, "await_online; allow_slow_nodes; add_power_switch; add_locking; add_file_system")?;
    on_all(cluster, "start_writing")?;
    check(cluster, &events, &[])
}

/// Waits for new records in both files from each member but the `absent` one.
fn await_writes(cluster: &Cluster, absent: Option<usize>) -> Result<(), String> {
    let events = Events::from_now(cluster);
    for host in (0..cluster.size()).filter(|host| Some(*host) != absent) {
        for file in FILES {
            events.wait_for(cluster, &format!("wrote {} {file}", host_name(host)))?;
        }
    }
    Ok(())
}

fn check(cluster: &Cluster, events: &Events, lost: &[usize]) -> Result<(), String> {
    await_writes(cluster, None)?;
    check_records(cluster)?;
    events.check(cluster, lost)
}

fn check_records(cluster: &Cluster) -> Result<(), String> {
    let events = events::read(cluster);
    for file in FILES {
        let content = cluster.run_checked(0, LONG_TIMEOUT, &["cat", &format!("/mnt/{file}")])?;
        for line in events.lines() {
            let ["wrote", _, kind, place, record] = line.split(' ').collect::<Vec<_>>()[..] else { continue };
            let found = place.parse().ok().and_then(|place: usize| content.get(place..));
            if kind == file && !found.is_some_and(|found| found.starts_with(record)) {
                return Err(format!("an acknowledged record is lost: {line}"));
            }
        }
    }
    Ok(())
}

/// Causes a fault for which only this member must be fenced, and brings it back once the others write again.
fn lose(
    cluster: &mut Cluster,
    host: usize,
    fault: impl FnOnce(&mut Cluster) -> Result<(), String>,
) -> Result<(), String> {
    let events = Events::from_now(cluster);
    fault(cluster)?;
    events.wait_for(cluster, &format!("cut {}", host_name(host)))?;

    bring_back(cluster, host)?;
    check(cluster, &events, &[host])
}

fn bring_back(cluster: &mut Cluster, host: usize) -> Result<(), String> {
    await_writes(cluster, Some(host))?;
    // DLM and Pacemaker each ask for fencing, and the later request must not hit the next boot.
    on(cluster, (host + 1) % cluster.size(), &format!("await_offline {}", host_name(host)))?;

    rejoin(cluster, host)?;
    on(cluster, host, "start_writing")
}

fn split(cluster: &mut Cluster) -> Result<(), String> {
    let dc = find_dc(cluster)?;
    let replays = count_replays(cluster);
    lose(cluster, dc, |cluster| {
        cluster.power.set_broken(true);
        cluster.lan().split(&[dc]);
        on(cluster, (dc + 1) % cluster.size(), "await_dlm_fencing")?;
        if count_replays(cluster) > replays {
            return Err("a journal was replayed before the fencing".to_owned());
        }

        cluster.power.set_broken(false);
        Ok(())
    })?;
    if count_replays(cluster) > replays { Ok(()) } else { Err("no journal was replayed".to_owned()) }
}

fn count_replays(cluster: &Cluster) -> usize {
    let of = |host| cluster.output(host, "console").matches("Trying to acquire journal").count();
    (0..cluster.size()).map(of).sum()
}

fn stop(cluster: &mut Cluster) -> Result<(), String> {
    let events = Events::from_now(cluster);
    on(cluster, 2, "stop_cluster")?;
    bring_back(cluster, 2)?;
    check(cluster, &events, &[])
}

fn kill(cluster: &mut Cluster, host: usize, daemon: &str) -> Result<(), String> {
    lose(cluster, host, |cluster| on(cluster, host, &format!("soon pkill -KILL -x {daemon}")))
}

fn kill_fencer(cluster: &mut Cluster) -> Result<(), String> {
    let events = Events::from_now(cluster);
    on(cluster, 2, "kill_fencer")?;
    check(cluster, &events, &[])
}

fn check_file_system(cluster: &mut Cluster) -> Result<(), String> {
    let events = Events::from_now(cluster);
    on(cluster, 0, "stop_resources")?;
    on_all(cluster, "stop_cluster")?;
    on(cluster, 0, "check_file_system")?;
    events.check(cluster, &[])
}
