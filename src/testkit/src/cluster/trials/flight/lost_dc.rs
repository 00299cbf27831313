//! The DC loses its power while n2 runs a long operation.

use super::{
    super::{handover::await_calm, move_to, run_script},
    cluster::{
        ACTOR, DC, POWER, STORE, THIRD, add_stopped_service, check_dc, configure, outlast_timers, set_promotion_score,
        start_service,
    },
    journal::{Journal, Order, TIMEOUT, order, release},
};
use crate::{
    cluster::Cluster,
    host::{Host, Outcome},
    machine::Machine,
};

/// The exit code of a monitor for a resource that runs, but may fail soon.
const DEGRADED: u8 = 190;

/// Adds the power switch, and a resource on the DC that depends on nothing.
fn add_unrelated(cluster: &Cluster) -> Result<(), String> {
    configure(cluster, &[POWER, include_str!("files/unrelated.xml")])?;
    Journal::whole(cluster).await_line(cluster, "end start unrelated n1 0")?;
    await_calm(cluster, DC)
}

/// Cuts the DC's power. It must be fenced, and its resource must start on n3, although the operation on n2 has not ended.
fn lose_dc(cluster: &mut Cluster) -> Result<(), String> {
    check_dc(cluster)?;
    let journal = Journal::from_now(cluster)?;
    cluster.power_off(DC);
    journal.await_line(cluster, "end start unrelated n3 0")?;
    journal.check_order(&["cut n1"], "begin start unrelated n3")?;
    outlast_timers();
    Ok(())
}

/// Holds the call `first`, which `cause` brings about, and loses the DC. The call `then` must wait for the end of `first`.
fn lose_dc_between(
    cluster: &mut Cluster,
    cause: impl FnOnce(&Cluster) -> Result<(), String>,
    first: &str,
    then: &str,
) -> Result<(), String> {
    let journal = Journal::from_now(cluster)?;
    order(cluster, first, Order::Wait)?;
    cause(cluster)?;
    journal.await_line(cluster, &format!("begin {first}"))?;
    lose_dc(cluster)?;
    release(cluster, first)?;
    journal.await_line(cluster, &format!("end {then} 0"))?;
    journal.check_order(&[&format!("end {first} 0")], &format!("begin {then}"))?;
    await_calm(cluster, THIRD)?;
    journal.check_fenced_at_most(&["n1"])
}

/// Adds the promotable clone, and waits until it runs unpromoted.
fn add_store(cluster: &Cluster) -> Result<(), String> {
    configure(cluster, &[STORE])?;
    Journal::whole(cluster).await_line(cluster, "end monitor store n2 0")?;
    await_calm(cluster, DC)
}

/// Moves the promoted role from n2 to n3. Before its promotion, the instance on n2 was degraded once.
pub(super) fn during_demotion(cluster: &mut Cluster) -> Result<(), String> {
    add_unrelated(cluster)?;
    add_store(cluster)?;
    let journal = Journal::whole(cluster);
    order(cluster, "monitor store n2", Order::FailOnce(DEGRADED))?;
    journal.await_line(cluster, &format!("end monitor store n2 {DEGRADED}"))?;
    Journal::from_now(cluster)?.await_line(cluster, "end monitor store n2 0")?;
    set_promotion_score(cluster, ACTOR, 10)?;
    journal.await_line(cluster, "end monitor store n2 8")?;
    await_calm(cluster, DC)?;
    lose_dc_between(cluster, |cluster| set_promotion_score(cluster, THIRD, 100), "demote store n2", "promote store n3")
}

/// Starts a resource on n2, and one on n3 that is ordered after it.
pub(super) fn during_start(cluster: &mut Cluster) -> Result<(), String> {
    add_unrelated(cluster)?;
    add_stopped_service(cluster, &[include_str!("files/after-start.xml")])?;
    lose_dc_between(cluster, start_service, "start service n2", "start dependent n3")
}

/// Checks that [`during_start`] has neither repeated nor undone a start.
pub(super) fn check_single_start(cluster: &mut Cluster) -> Result<(), String> {
    let journal = Journal::whole(cluster);
    journal.check_calls("service", &["start service n2"])?;
    journal.check_calls("dependent", &["start dependent n3"])
}

/// Promotes an instance on n2, and starts a resource on n3 that is ordered after that.
pub(super) fn during_promotion(cluster: &mut Cluster) -> Result<(), String> {
    add_unrelated(cluster)?;
    add_store(cluster)?;
    configure(cluster, &[include_str!("files/after-promotion.xml")])?;
    await_calm(cluster, DC)?;
    lose_dc_between(
        cluster,
        |cluster| set_promotion_score(cluster, ACTOR, 10),
        "promote store n2",
        "start dependent n3",
    )
}

/// Checks that [`during_promotion`] has neither repeated nor undone the promotion or the start.
pub(super) fn check_single_promotion(cluster: &mut Cluster) -> Result<(), String> {
    let journal = Journal::whole(cluster);
    journal.check_calls("store n2", &["start store n2", "promote store n2"])?;
    journal.check_calls("dependent", &["start dependent n3"])
}

/// Starts systemd on a member, for its executor.
fn boot_systemd(cluster: &Cluster, member: usize, host: &Host) -> Result<Machine, String> {
    let machine = Machine::boot(host).map_err(|error| error.to_string())?;
    run_script(cluster, member, include_str!("files/use-systemd.sh"))?;
    Ok(machine)
}

/// Runs a program on a system with systemd, and returns its output.
fn run_on(machine: &Machine, program: &str, arguments: &[&str]) -> Result<String, String> {
    let output = machine.command(program).args(arguments).output().map_err(|error| format!("{program}: {error}"))?;
    let outcome = Outcome::of(&output);
    if outcome.success() { Ok(outcome.stdout.trim().to_owned()) } else { Err(format!("{program}: {outcome:?}")) }
}

/// Returns a property of the unit.
fn unit_property(machine: &Machine, name: &str) -> Result<String, String> {
    run_on(machine, "systemctl", &["show", "--value", "--property", name, "flight.service"])
}

/// Waits until the unit has this state on a system. `node` names it in the error.
fn await_unit(cluster: &Cluster, machine: &Machine, node: &str, state: &str) -> Result<(), String> {
    let has_state = |_: &Cluster| unit_property(machine, "ActiveState").is_ok_and(|found| found == state);
    cluster.wait_until(TIMEOUT, &format!("the unit is {state} on {node}"), has_state)
}

/// Moves a unit of a real systemd from n2 to n3. It must start there when its stop has ended, and no earlier.
pub(super) fn during_unit_stop(cluster: &mut Cluster) -> Result<(), String> {
    let view = |member| cluster.lan().host(member).map(Host::view).map_err(|error| error.to_string());
    let (source_host, target_host) = (view(ACTOR)?, view(THIRD)?);
    let source = boot_systemd(cluster, ACTOR, &source_host)?;
    let target = boot_systemd(cluster, THIRD, &target_host)?;
    add_unrelated(cluster)?;
    configure(cluster, &[include_str!("files/unit.xml")])?;
    await_unit(cluster, &source, "n2", "active")?;
    await_calm(cluster, DC)?;
    run_on(&source, "touch", &["/run/hold"])?;
    move_to(cluster, "unit", THIRD)?;
    await_unit(cluster, &source, "n2", "deactivating")?;
    lose_dc(cluster)?;
    if unit_property(&target, "ActiveState")? != "inactive" {
        return Err("the unit started on n3 while it stopped on n2".to_owned());
    }
    run_on(&source, "rm", &["/run/hold"])?;
    await_unit(cluster, &target, "n3", "active")?;
    await_unit(cluster, &source, "n2", "inactive")?;
    await_calm(cluster, THIRD)?;
    Journal::whole(cluster).check_fenced_at_most(&["n1"])
}
