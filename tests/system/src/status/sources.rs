//! Makes each real daemon hang in turn. The tests of `core-diagnosis` also make each source refuse and answer nonsense.

use super::Lab;
use super::TIMEOUT;
use testkit::cluster::{Member, SYSTOLE};
use xtask::{Result, stage::Stage};

const CONFIGURATION: &str = "primitive power POWER pcmk_host_list='n1 n2 n3'
primitive db NOTED op monitor interval=1000";

/// Each daemon, and how the verdict names it.
const DAEMONS: [(&str, &str); 7] = [
    ("pacemaker-fenced", "fencer"),
    ("pacemaker-attrd", "attribute daemon"),
    ("pacemaker-execd", "executor"),
    ("pacemaker-schedulerd", "scheduler"),
    ("pacemaker-controld", "controller"),
    ("pacemaker-based", "CIB manager"),
    ("pacemakerd", "pacemakerd"),
];

pub(super) fn silence_each(members: &[Member], stage: &Stage) -> Result<()> {
    let lab = Lab::start(&format!("sources {}", members[0]), (members, ""), CONFIGURATION, stage)?;
    let plugin = format!("'{}' --plugin", lab.viewer);
    let is_dc = |host: &usize| lab.shell(*host, "test $(crmadmin -Dq) = $(uname -n)").is_ok();
    let dc = (0..members.len()).find(is_dc).ok_or("no node is the DC")?;
    let other = (dc + 1) % members.len();

    let local = DAEMONS.map(|(daemon, name)| (other, daemon, name));
    for (host, daemon, name) in local.into_iter().chain([(dc, "pacemaker-controld", "The DC")]) {
        lab.shell(other, &plugin)?;
        lab.shell(host, &format!("kill -STOP $(pidof {daemon})"))?;
        let said = lab.shell(other, &format!("{plugin} || [ $? = 3 ]"));
        lab.shell(host, &format!("kill -CONT $(pidof {daemon})"))?;

        let said = said?;
        if !said.starts_with("UNKNOWN") || !said.contains(&format!("{name} does not answer")) {
            return Err(format!("while {daemon} hangs, the verdict is: {said}"));
        }
        lab.settle(dc)?;
    }
    Ok(())
}

/// A new client of a remote node's executor would count as a takeover, and get the node fenced.
pub(super) fn ask_on_remote_node(stage: &Stage) -> Result<()> {
    let mut lab = Lab::start("sources remote", (&[SYSTOLE; 2], "\ttwo_node: 1\n"), CONFIGURATION, stage)?;
    let remote = lab.cluster.remote();
    for host in [0, 1, remote] {
        lab.shell(
            host,
            "mkdir -p /var/log/pacemaker; echo shared | install -g haclient -m 640 /dev/stdin /etc/pacemaker/authkey",
        )?;
    }
    let program = harness::hosts::remote_daemon(&lab.cluster)?;
    lab.cluster.spawn_background(remote, "remoted", &[&program.to_string_lossy()])?;
    let server = testkit::lan::address(remote, 0);
    lab.configure(&format!("primitive far ocf:pacemaker:remote params server={server} op monitor interval=3s"))?;
    lab.cluster
        .wait_until(TIMEOUT.into(), "the remote node is online", |_| lab.shell(remote, "crm_node --name").is_ok())?;

    for host in [remote, 0] {
        let state = lab.ask(host, "")?;
        if state["verdict"] == "unknown" || !super::items(&state["failures"]).is_empty() {
            return Err(format!("host {host} says: {state}"));
        }
        lab.settle(0)?;
    }
    Ok(())
}
