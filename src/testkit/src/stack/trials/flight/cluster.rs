//! The cluster of a trial with an operation in flight: its start, its configuration, and what a user does to it.

use super::{
    super::{LONG_TIMEOUT, crm_resource, find_dc, handover::await_calm, members, run_script},
    journal::Journal,
};
use crate::{
    lan::host_name,
    stack::{Stack, power::install_script},
};
use std::{fs, io, thread, time::Duration};

/// The first DC, n1.
pub(super) const DC: usize = 0;
/// The node that runs the operation, n2.
pub(super) const ACTOR: usize = 1;
/// The third node, n3.
pub(super) const THIRD: usize = 2;

/// More than `dc-deadtime`, `cluster-delay` and `shutdown-escalation`, and than any two of them together.
const TIMERS: Duration = Duration::from_secs(12);

/// The agent of Debian's that the trials' own replaces.
const AGENT_PATH: &str = "/usr/lib/ocf/resource.d/pacemaker/Stateful";

/// The fence device `power`.
pub(super) const POWER: &str = include_str!("files/power.xml");
/// The promotable clone of `store`.
pub(super) const STORE: &str = include_str!("files/store.xml");

/// Replaces the placeholders for the shared folder and the power switch in a file's text.
fn fill(stack: &Stack, text: &str) -> String {
    text.replace("@FOLDER@", &stack.folder.to_string_lossy())
        .replace("@IP@", &stack.power.address.ip().to_string())
        .replace("@PORT@", &stack.power.address.port().to_string())
}

/// Gives the members and the remote host their agents, and starts the journal.
fn install_files(stack: &mut Stack) -> io::Result<()> {
    Journal::create(stack)?;
    fs::write(stack.folder.join("cib.xml"), include_str!("files/cib.xml"))?;
    fs::write(stack.folder.join("hold_exit.py"), include_str!("files/hold_exit.py"))?;
    stack.add_script("fence_disk", &fill(stack, include_str!("files/fence_disk")))?;
    install_script(&stack.folder, "agent", &fill(stack, include_str!("files/agent")))?;
    let agent = stack.folder.join("agent");
    for host in members(stack).into_iter().chain([stack.remote()]) {
        stack.restore_power(host)?;
        stack.replace_tool(host, &agent, AGENT_PATH)?;
    }
    Ok(())
}

/// Starts a cluster without resources. The other members join when n1 is the DC. They have no CIB yet, and so wait for its offer
/// as long as the default `dc-deadtime`.
pub(super) fn start(stack: &mut Stack) -> Result<(), String> {
    let all = members(stack);
    install_files(stack).map_err(|error| format!("the agents: {error}"))?;
    run_script(stack, DC, "install --owner=hacluster --mode=600 \"$0/cib.xml\" /var/lib/pacemaker/cib")?;
    all.iter().try_for_each(|host| stack.start_corosync(*host)).map_err(|error| error.to_string())?;
    stack.await_ring(&all)?;
    stack.start_pacemaker(DC).map_err(|error| error.to_string())?;
    stack.await_online(&[DC])?;
    [ACTOR, THIRD].into_iter().try_for_each(|host| stack.start_pacemaker(host)).map_err(|error| error.to_string())?;
    stack.await_online(&all)?;
    // The reference does not read the options of the CIB that it gets at its join until one of them changes.
    run_script(stack, DC, "crm_attribute --type crm_config --name load-threshold --update 0%")?;
    check_dc(stack)
}

/// Fails unless n1 is the DC.
pub(super) fn check_dc(stack: &Stack) -> Result<(), String> {
    match find_dc(stack)? {
        DC => Ok(()),
        other => Err(format!("{} is the DC instead of n1", host_name(other))),
    }
}

/// Adds parts to the configuration, one after the other. Each is the XML of a `configuration` element.
pub(super) fn configure(stack: &Stack, parts: &[&str]) -> Result<(), String> {
    parts.iter().try_for_each(|part| {
        let part = fill(stack, part);
        let command = ["cibadmin", "--modify", "--allow-create", "--scope", "configuration", "--xml-text", &part];
        stack.run_checked(DC, LONG_TIMEOUT, &command).map(drop)
    })
}

/// Adds the resource `service` and further parts of the configuration. It is probed, but does not start yet.
pub(super) fn add_stopped_service(stack: &Stack, parts: &[&str]) -> Result<(), String> {
    configure(stack, &[include_str!("files/service.xml")])?;
    configure(stack, parts)?;
    await_calm(stack, DC)
}

/// Lets the resource `service` start.
pub(super) fn start_service(stack: &Stack) -> Result<(), String> {
    crm_resource(stack, &["--resource", "service", "--meta", "--delete-parameter", "target-role"])
}

/// Adds the resource `service` and further parts of the configuration, and waits until it runs on n2.
pub(super) fn add_service(stack: &Stack, parts: &[&str]) -> Result<(), String> {
    add_stopped_service(stack, parts)?;
    start_service(stack)?;
    Journal::whole(stack).await_line(stack, "end start service n2 0")?;
    await_calm(stack, DC)
}

/// Sets the promotion score of `store` on a node.
pub(super) fn set_promotion_score(stack: &Stack, host: usize, score: u32) -> Result<(), String> {
    run_script(stack, DC, &format!("crm_attribute --node {} --name master-store --update {score}", host_name(host)))
}

/// Lets all timers of the controller expire. A cluster that is going to do something wrong has then had its chance.
pub(super) fn outlast_timers() {
    thread::sleep(TIMERS);
}
