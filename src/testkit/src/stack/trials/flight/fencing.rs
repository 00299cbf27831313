//! A resource on n2 cannot be stopped, or not in time. It must not start elsewhere while n2 can still run it.

use super::{
    super::{SHORT_TIMEOUT, handover::await_calm, members, run_script},
    cluster::{ACTOR, DC, POWER, THIRD, add_service, add_stopped_service, check_dc, outlast_timers, start_service},
    journal::{Journal, Order, order, release},
};
use crate::stack::Stack;
use nix::sys::signal::Signal;

/// How often a node is fenced from its disk. Its pacemaker ends at about the time at which the DC plans again.
const DISK_ROUNDS: usize = 3;

/// Lets a start hang and survive SIGKILL. Its node must be fenced, and the resource must then start on n3.
pub(super) fn hang_agent(stack: &mut Stack) -> Result<(), String> {
    add_stopped_service(stack, &[POWER, include_str!("files/short-timeouts.xml")])?;
    let journal = Journal::from_now(stack)?;
    order(stack, "start service n2", Order::Hang)?;
    start_service(stack)?;
    journal.await_line(stack, "held start service n2")?;
    journal.await_line(stack, "cut n2")?;
    journal.await_line(stack, "end start service n3 0")?;
    journal.check_order(&["cut n2"], "begin start service n3")?;
    journal.check_fenced_at_most(&["n2"])
}

/// Lets a stop fail, so that its node is fenced from a disk while the resource runs on. Only a reboot may unfence the node.
pub(super) fn fence_from_disk(stack: &mut Stack) -> Result<(), String> {
    add_service(stack, &[include_str!("files/disk.xml")])?;
    for _ in 0..DISK_ROUNDS {
        let journal = Journal::from_now(stack)?;
        order(stack, "stop service n2", Order::Fail)?;
        order(stack, "monitor service n2", Order::FailOnce(1))?;
        journal.await_line(stack, "end start service n3 0")?;
        journal.check_order(&["disk off n2"], "begin start service n3")?;
        outlast_timers();
        journal.check_absent("disk on n2")?;

        stack.power_off(ACTOR);
        release(stack, "stop service n2")?;
        stack.await_ring(&[DC, THIRD])?;
        let journal = Journal::from_now(stack)?;
        stack.restore_power(ACTOR).and_then(|()| stack.start_corosync(ACTOR)).map_err(|error| error.to_string())?;
        stack.await_ring(&members(stack))?;
        stack.start_pacemaker(ACTOR).map_err(|error| error.to_string())?;
        journal.await_line(stack, "end start service n2 0")?;
        journal.check_order(&["disk on n2"], "begin start service n2")?;
        await_calm(stack, DC)?;
    }
    Ok(())
}

/// Stops pacemaker on n2, with a stop that takes longer than `shutdown-escalation`. If pacemaker ends meanwhile, corosync is
/// stopped too, as by `pcs cluster stop`. The resource may start on n3 only after its stop or a fencing.
pub(super) fn escalate_shutdown(stack: &mut Stack) -> Result<(), String> {
    add_service(stack, &[POWER, include_str!("files/escalation.xml")])?;
    check_dc(stack)?;
    let journal = Journal::from_now(stack)?;
    order(stack, "stop service n2", Order::Wait)?;
    run_script(stack, ACTOR, "pkill -TERM -x pacemakerd")?;
    journal.await_line(stack, "begin stop service n2")?;
    outlast_timers();
    let has_ended = stack.run(ACTOR, SHORT_TIMEOUT, &["pidof", "pacemakerd"]).is_ok_and(|found| !found.success());
    if has_ended && stack.has_power(ACTOR) {
        // The node may be fenced at this moment.
        let _ignored = stack.signal_corosync(ACTOR, Signal::SIGTERM);
    }
    outlast_timers();
    release(stack, "stop service n2")?;
    journal.await_line(stack, "end start service n3 0")?;
    journal.check_order(&["end stop service n2 0", "cut n2"], "begin start service n3")?;
    journal.check_fenced_at_most(&["n2"])
}
