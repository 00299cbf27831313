//! No node is lost, but n2 has to join again during a long operation. The operation must succeed as if nothing had happened.

use super::{
    super::{handover::await_calm, kills::kill_and_await_restart, members, move_to, run_script},
    cluster::{ACTOR, DC, POWER, THIRD, add_service, add_stopped_service, check_dc, outlast_timers, start_service},
    journal::{Journal, Order, order, release},
};
use crate::stack::Stack;

/// Replaces the section `nodes` during a migration from n2 to n3 that takes longer than `dc-deadtime`.
pub(super) fn replace_nodes(stack: &mut Stack) -> Result<(), String> {
    add_service(stack, &[POWER, include_str!("files/migration.xml")])?;
    check_dc(stack)?;
    let journal = Journal::from_now(stack)?;
    order(stack, "migrate_to service n2", Order::Wait)?;
    move_to(stack, "service", THIRD)?;
    journal.await_line(stack, "begin migrate_to service n2")?;
    run_script(stack, DC, include_str!("files/replace-nodes.sh"))?;
    outlast_timers();
    outlast_timers();
    release(stack, "migrate_to service n2")?;
    journal.await_line(stack, "end monitor service n3 0")?;
    await_calm(stack, DC)?;
    journal.check_calls("service", &["migrate_to service n2", "migrate_from service n3", "stop service n2"])?;
    journal.check_fenced_at_most(&[])
}

/// Kills the controller of n2 during a start. After the next controller's join, the start takes longer than the probe's timeout
/// and `cluster-delay` together.
pub(super) fn kill_controller(stack: &mut Stack) -> Result<(), String> {
    add_stopped_service(stack, &[POWER, include_str!("files/short-probe.xml")])?;
    check_dc(stack)?;
    let journal = Journal::from_now(stack)?;
    order(stack, "start service n2", Order::Wait)?;
    start_service(stack)?;
    journal.await_line(stack, "begin start service n2")?;
    kill_and_await_restart(stack, ACTOR, "pacemaker-controld")?;
    stack.await_online(&members(stack))?;
    outlast_timers();
    outlast_timers();
    release(stack, "start service n2")?;
    journal.await_line(stack, "end start service n2 0")?;
    await_calm(stack, DC)?;
    journal.check_calls("service", &["start service n2"])?;
    journal.await_line(stack, "end monitor service n2 0")?;
    journal.check_fenced_at_most(&[])
}
