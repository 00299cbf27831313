//! Restarts a resource, and restores the configuration in any case.

use super::{Job, refused, wait::Waiter};
use crate::{
    base::{Failure, Outcome, Output},
    cluster::cib::Cib,
};
use cluster_client::shared::idle::QUIET_PERIOD;
use core_admin::{
    forecast,
    moves::Backup,
    parameter::{META, Parameter, SECTION, Slot},
    pin::{Pin, StoredPin},
    restart::{Refusal, Restart, Stop},
};
use core_messages::exit;
use core_status::{Role, Task};
use std::time::Instant;

/// The `target-role` during a restart. pcs and crmsh write `Stopped`, so a resource that they disable meanwhile stays so.
const STOPPED: &str = "stopped";

/// What keeps a resource stopped.
enum StopMethod<'a> {
    Ban(Pin<'a>, Box<Backup>),
    /// The places of `target-role`, with their values before.
    Roles(Vec<Slot>),
}

impl<'a> Job<'a> {
    pub(super) fn restart(&mut self, cib: &mut Cib) -> Outcome {
        let (name, release, method) = (self.name()?, self.status.input.release, self.choose_stop_method(cib)?);
        let mut waiter = Waiter::for_change(cib, self.options.timeout, release)?;
        let stopped = self.stop(cib, &method, &mut waiter);
        match &method {
            StopMethod::Ban(ban, backup) => waiter.undo(
                cib,
                &format!("crm_resource --clear --resource {} --node {}", ban.resource, ban.node),
                |cib| backup.restore(cib).map_err(refused),
            ),
            StopMethod::Roles(slots) => waiter.undo(
                cib,
                &format!("crm_resource --resource {name} --meta --delete-parameter target-role"),
                |cib| self.restore_roles(cib, slots),
            ),
        }?;
        self.await_task(cib, &stopped?, &Task::Start, &mut waiter)
    }

    /// Restores the values that this command has set, unless somebody else has changed them since.
    fn restore_roles(&mut self, cib: &mut Cib, slots: &[Slot]) -> Outcome {
        let stored = cib.query(Some(SECTION)).map_err(refused)?;
        let value = |slot: &Slot| stored.attribute(*stored.with_id(&slot.id).first()?, "value");
        let mut changed = slots.iter().filter(|slot| value(slot) == Some(STOPPED));
        changed.try_for_each(|slot| self.store(cib, slot, slot.value.as_deref()))
    }

    fn choose_stop_method(&mut self, cib: &mut Cib) -> Outcome<StopMethod<'a>> {
        let (status, name, node) = (self.status, self.name()?, self.node().map(|node| self.status[node].name.as_str()));
        match Stop::of(status, self.configured_rsc()?, node) {
            Err(Refusal::Inactive) => {
                let place = node.map_or_else(|| "anywhere".to_owned(), |node| format!("on {node}"));
                Err(self.output.refuse(
                    exit::NO_SUCH_OBJECT,
                    format_args!("{name} is not running {place} and so cannot be restarted"),
                ))
            }
            Err(Refusal::Unmanaged) => {
                Err(self.output.refuse(exit::UNSATISFIED, "Unmanaged resources cannot be restarted."))
            }
            Ok(Stop::Ban(whole)) => {
                let ban = Pin { is_promotion: false, ..self.ban(&status[whole].id, self.required_node()?) };
                let mut earlier = StoredPin::all(status).map(|old| old.pin);
                if earlier.any(|old| old.id() == ban.id() && old.end.is_none_or(|end| end > status.input.now)) {
                    return Err(Failure::new(
                        exit::EXISTS,
                        format_args!("A restart would remove the constraint {}; see --clear", ban.id()),
                    ));
                }
                self.output.is_quiet = true;
                Ok(StopMethod::Ban(ban, Box::new(Backup::take(cib, status, &[ban]).map_err(refused)?)))
            }
            Ok(Stop::Disable(rsc)) => {
                let stored = cib.query(Some(SECTION)).map_err(refused)?;
                let parameter =
                    Parameter { status, stored: &stored, kind: Some(META), name: "target-role", set: None, id: None };
                let owners = self.owners(parameter, rsc, "update");
                let mut slots = self.slots(parameter, &owners)?;
                // another restart may have set this role, and restoring it would leave the resource stopped
                slots.retain(|slot| slot.value.as_deref().and_then(Role::parse) != Some(Role::Stopped));
                Ok(StopMethod::Roles(slots))
            }
        }
    }

    fn stop(&mut self, cib: &mut Cib, method: &StopMethod<'_>, waiter: &mut Waiter) -> Outcome<Restart> {
        match method {
            StopMethod::Ban(ban, _) => self.add(cib, &[*ban]),
            StopMethod::Roles(slots) => slots.iter().try_for_each(|slot| self.store(cib, slot, Some(STOPPED))),
        }?;
        let [stopped, untouched] = [&waiter.status(cib)?, self.status].map(|status| forecast::after(status, |_| ()));
        let restart =
            Restart::new(self.status, &stopped, &untouched, self.node().map(|node| self.status[node].name.as_str()));
        if restart.remaining(self.status, &Task::Stop).is_empty() {
            return Err(Failure::new(
                exit::UNSATISFIED,
                format_args!("The cluster cannot stop {}; see crm_simulate --explain", self.name()?),
            ));
        }
        self.await_task(cib, &restart, &Task::Stop, waiter).map(|()| restart)
    }

    /// Waits for all stops or starts. Without `--timeout`, fails if none of them ends within the longest timeout.
    fn await_task(&mut self, cib: &mut Cib, restart: &Restart, task: &Task, waiter: &mut Waiter) -> Outcome {
        let (verb, noun) = if *task == Task::Stop { ("stop", "shutdown") } else { ("start again", "restart") };
        let progress_timeout = self.options.timeout.unwrap_or_else(|| restart.progress_timeout(self.status, task));
        let (mut remaining, mut progress) = (restart.remaining(&waiter.status(cib)?, task), Instant::now());
        let all = if *task == Task::Stop { restart.remaining(self.status, task) } else { remaining.clone() };
        self.show_names(all, |output, count| output.remark(format_args!("Waiting for {count} resources to {verb}:")));
        while !remaining.is_empty() {
            if Instant::now() >= waiter.deadline.min(progress + progress_timeout) {
                let name = self.name()?;
                self.show_names(remaining, |output, count| {
                    output.error(format_args!("Could not complete {noun} of {name}, {count} resources remaining"));
                });
                return Err(Failure::silent(exit::TIMEOUT));
            }
            if waiter.changes(cib, QUIET_PERIOD)? {
                let before = std::mem::replace(&mut remaining, restart.remaining(&waiter.status(cib)?, task));
                if remaining.len() < before.len() {
                    progress = Instant::now();
                }
            }
        }
        Ok(())
    }

    fn show_names(&mut self, mut names: Vec<&str>, heading: impl FnOnce(&mut Output, usize)) {
        names.dedup();
        heading(self.output, names.len());
        names.iter().for_each(|name| self.output.remark(format_args!(" * {name}")));
        self.output.flush();
    }
}
