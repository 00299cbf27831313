//! The steps that wait until a cluster is at rest: `settle`, and the judge's `repair`, `check` and `await-health`.

use super::{
    hosts::Result,
    status::Status,
    timeline::events,
    watch::{Attempt, State, TIMEOUT, Watch, describe},
};
use scenario::{Host, Snapshot, WATCH};
use std::{fs, time::Duration};

/// A settled cluster has run no agent but monitors for this long. It outlasts the scenarios' `transition-delay`.
const QUIET: Duration = Duration::from_millis(2500);
/// Prints the status, and the transition that upstream's scheduler wants. It runs on the DC, whose time of day counts.
const STATUS_AND_PLAN: &str = "crm_mon --output-as=xml
crm_simulate --live-check --quiet --save-graph /run/scenario/graph.xml >/dev/null
cat /run/scenario/graph.xml";

/// Returns what `crm_mon` shows to the administrator, which may be nothing.
pub(super) fn query_status(watch: &mut Watch) -> Result<Status> {
    let Some(console) = watch.console() else { return Ok(Status::default()) };
    Ok(watch
        .query(console, "timeout 10 crm_mon --output-as=xml")?
        .as_deref()
        .and_then(|xml| Status::parse(xml, &watch.scenario.configuration))
        .unwrap_or_default())
}

/// Returns the status if the DC is idle and knows which nodes run. A remote node may run without a connection.
pub(super) fn idle_status(watch: &mut Watch) -> Result<Attempt<Status>> {
    let status = query_status(watch)?;
    let is_known = |host: &Host| match (watch.is_expected(*host), status.online.contains(host)) {
        (true, false) => host.is_remote(),
        (is_expected, is_online) => is_expected == is_online,
    };
    let dc = match status.dc {
        Some(dc) if status.online.contains(&dc) && watch.scenario.hosts().iter().all(is_known) => dc,
        dc => return Ok(Err(format!("{:?} are online, and the DC is {dc:?}", status.online))),
    };

    let state = watch.query(dc, "timeout 5 crmadmin --status $NODE 2>&1")?.unwrap_or_default();
    Ok(if state.contains("S_IDLE") { Ok(status) } else { Err(format!("{dc:?} is not idle")) })
}

/// Returns the number of events that show work, or `None` while an action is under way.
fn activity(watch: &Watch) -> Option<usize> {
    let mut open = Vec::new();
    let mut count = 0;
    for event in events(watch.timeline.text()) {
        match event.text.split(' ').collect::<Vec<_>>()[..] {
            ["monitor" | "found" | "note", ..] => continue,
            ["call", resource, _] => open.push((event.node, resource)),
            ["done", resource, ..] => open.retain(|call| *call != (event.node, resource)),
            ["down" | "reset" | "fenced"] => open.retain(|(node, _)| !node.starts_with(event.node)),
            _ => {}
        }
        count += 1;
    }
    open.is_empty().then_some(count)
}

/// Waits until the DC is idle before and after a quiet time, and returns its status.
pub(super) fn settle(watch: &mut Watch) -> Result<Attempt<Status>> {
    let busy = || Err("agents are at work".to_owned());
    let mut before = None;
    watch.retry(watch.scenario.settle_timeout.unwrap_or(TIMEOUT), |watch| {
        // The tools are expensive, so the timeline is asked first.
        let work = activity(watch);
        if std::mem::replace(&mut before, work) != work || work.is_none() {
            return Ok(busy());
        }
        if watch.console().is_none() {
            return Ok(Ok(Status::default()));
        }
        if let flaw @ Err(_) = idle_status(watch)? {
            return watch.pass(Duration::from_secs(1)).map(|()| flaw);
        }

        watch.pass(QUIET)?;
        let status = idle_status(watch)?;
        Ok(if activity(watch) == work { status } else { busy() })
    })
}

/// Checks that all commands have ended, and that each host runs or stays off.
fn check_hosts(watch: &Watch) -> Attempt {
    watch.check_commands()?;
    watch.scenario.hosts().iter().try_for_each(|&host| match watch.state(host) {
        State::Running | State::Off => Ok(()),
        State::Booting(_) => Err(format!("{host:?} boots")),
        state => Err(format!("{host:?} is {state:?}")),
    })
}

/// Returns the DC if it is idle, all other members with power follow it, and no daemon is frozen.
fn find_idle_dc(watch: &mut Watch) -> Result<Attempt<Host>> {
    if let Err(flaw) = check_hosts(watch) {
        return Ok(Err(flaw));
    }
    // Its daemon first computes a prime, which can take a minute.
    if watch.state(Host::REMOTE).has_power() && watch.query(Host::REMOTE, "listens 3121")?.is_none() {
        return Ok(Err("the remote node does not listen".to_owned()));
    }

    let mut idle = Vec::new();
    for host in watch.members() {
        let text = "pgrep --list-name --runstates T || crmadmin --timeout 5s --quiet --status $NODE 2>&1";
        match watch.query(host, text)?.as_deref().map_or("no answer", str::trim) {
            "S_IDLE" => idle.push(host),
            "S_NOT_DC" => {}
            state => return Ok(Err(format!("{host:?} is not idle: {state}"))),
        }
    }
    Ok(if let [dc] = idle[..] { Ok(dc) } else { Err(format!("the DCs are {idle:?}")) })
}

/// Returns what an idle DC says about the cluster.
fn take_snapshot(watch: &mut Watch) -> Result<Attempt<Snapshot>> {
    let dc = match find_idle_dc(watch)? {
        Ok(dc) => dc,
        Err(flaw) => return Ok(Err(flaw)),
    };
    let Some(output) = watch.query(dc, STATUS_AND_PLAN)? else {
        return Ok(Err(format!("crm_mon or crm_simulate fails on {dc:?}")));
    };

    fs::write(watch.hosts.directory.join("status.xml"), &output)?;
    let status = Status::parse(&output, &watch.scenario.configuration).ok_or("status.xml is invalid")?;
    Ok(check_hosts(watch).map(|()| status.snapshot))
}

/// Starts or reboots the hosts that need it, and checks that all members with power are online.
pub(super) fn repair(watch: &mut Watch) -> Result<Attempt> {
    for &host in watch.scenario.hosts() {
        watch.restart_stopped(host)?;
        if watch.state(host) == State::Broken {
            watch.cut_power(host, "down")?;
        }
    }

    Ok(take_snapshot(watch)?.and_then(|snapshot| {
        // A node with a failed stop is fenced when maintenance ends.
        let is_missing = |host: &Host| !snapshot.online.contains(host) && !snapshot.unclean.contains(host);
        watch.members().into_iter().find(is_missing).map_or(Ok(()), |host| Err(format!("{host:?} is not online")))
    }))
}

/// Lets the judge check the health of an idle cluster.
pub(super) fn check_health(watch: &mut Watch) -> Result<Attempt> {
    let snapshot = take_snapshot(watch)?;
    let judge = watch.judge()?;
    Ok(snapshot.and_then(|snapshot| judge.check_health(&snapshot).map_err(describe)))
}

/// Watches an idle cluster, and lets the judge check it.
pub(super) fn check(watch: &mut Watch, is_complete: bool) -> Result<Attempt> {
    if let Err(flaw) = find_idle_dc(watch)? {
        return Ok(Err(flaw));
    }
    watch.judge()?.begin_watch();
    watch.pass(WATCH)?;
    let snapshot = match take_snapshot(watch)? {
        Ok(snapshot) => snapshot,
        Err(flaw) => return Ok(Err(flaw)),
    };

    if watch.judge()?.allow_recheck(&snapshot)
        && let Ok(dc) = find_idle_dc(watch)?
    {
        watch.query(dc, "recheck")?;
    }
    Ok(watch.judge()?.check_calm(&snapshot, is_complete).map_err(describe))
}
