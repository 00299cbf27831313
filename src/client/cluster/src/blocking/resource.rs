//! The operations on a resource.

use super::manager::Manager;
use crate::{
    error::Error,
    shared::cleanup::{Daemons, Failure},
};
use core_admin::{
    cleanup::{Cleanup, Extent, Selection},
    moves::{self, Move, Obstacle},
    parameter::{META, Parameter, SECTION},
    pin::{Pin, StoredPin},
    store,
};
use core_status::{NodeIndex, RscId, Status as State};

/// The operations on one resource.
#[derive(Clone, Debug)]
pub struct ResourceHandle {
    id: String,
}

impl ResourceHandle {
    pub(super) fn new(id: &str) -> ResourceHandle {
        ResourceHandle { id: id.to_owned() }
    }

    /// Lets the cluster start the resource. A group or a clone around it may still be disabled.
    pub fn enable(&self) -> Result<(), Error> {
        self.set_meta_attribute("target-role", Some("Started"))
    }

    /// Stops the resource, and keeps it stopped.
    pub fn disable(&self) -> Result<(), Error> {
        self.set_meta_attribute("target-role", Some("Stopped"))
    }

    /// Makes the cluster leave the resource alone, or manage it again.
    pub fn set_maintenance(&self, is_on: bool) -> Result<(), Error> {
        self.set_meta_attribute("maintenance", is_on.then_some("true"))
    }

    /// Sets a meta-attribute, or removes it with `None`. As with `crm_resource --meta`, a clone and its content share one value,
    /// and the members of a group that have their own change with it.
    pub fn set_meta_attribute(&self, name: &str, value: Option<&str>) -> Result<(), Error> {
        let mut manager = Manager::connect()?;
        let state = manager.state()?;
        let stored = manager.run(|manager| store::query(manager, Some(SECTION)))?;
        let parameter = Parameter { status: &state, stored: &stored, kind: Some(META), name, set: None, id: None };

        let owners = parameter.owners(find_resource(&state, &self.id)?);
        let slots: Option<Vec<_>> = owners.into_iter().map(|owner| parameter.slot(owner)).collect();
        let slots = slots.ok_or_else(|| {
            Error::Impossible(format!("{} has several values for {name}: remove all but one", self.id))
        })?;

        let mut slots = slots.iter().filter(|slot| value.is_some() || slot.value.is_some());
        manager.run(|manager| slots.try_for_each(|slot| slot.store(manager, value)))
    }

    /// Moves the resource to a node, and keeps it there until [`ResourceHandle::clear`]. It may still fail over.
    pub fn move_to(&self, node: &str) -> Result<(), Error> {
        self.pull_to(node, false)
    }

    /// Does the same with the promoted role of a clone: a switchover.
    pub fn promote_on(&self, node: &str) -> Result<(), Error> {
        self.pull_to(node, true)
    }

    /// Keeps the resource away from a node until [`ResourceHandle::clear`], even if that is the last one.
    pub fn ban_from(&self, node: &str) -> Result<(), Error> {
        let mut manager = Manager::connect()?;
        let state = manager.state()?;
        find_resource(&state, &self.id)?;

        let node = &state[find_node(&state, node)?].name;
        let ban = Pin { resource: &self.id, node, is_ban: true, is_promotion: false, end: None };
        self.store_pins(&mut manager, &state, &[ban])
    }

    /// Removes the constraints of all moves and bans, also those that the tools have made.
    pub fn clear(&self) -> Result<(), Error> {
        let mut manager = Manager::connect()?;
        let state = manager.state()?;
        find_resource(&state, &self.id)?;

        let mut own = StoredPin::all(&state).filter(|stored| stored.belongs_to(&state, &self.id));
        manager.run(|manager| own.try_for_each(|stored| moves::remove(manager, &stored.pin)))
    }

    /// Makes the cluster forget the resource's failures, and probe it where it had them. This includes a group or a clone around it.
    pub fn cleanup(&self) -> Result<(), Error> {
        forget(Some(&self.id), Extent::Failures)
    }

    /// Makes the cluster forget what it knows about the resource, and probe it again. This includes a group or a clone around it.
    pub fn refresh(&self) -> Result<(), Error> {
        forget(Some(&self.id), Extent::Histories)
    }

    fn pull_to(&self, node: &str, is_promotion: bool) -> Result<(), Error> {
        let mut manager = Manager::connect()?;
        let state = manager.state()?;
        let rsc = find_resource(&state, &self.id)?;
        let node = find_node(&state, node)?;

        let pin = Pin { resource: &self.id, node: &state[node].name, is_ban: false, is_promotion, end: None };
        let fitted = Move::new(&state, rsc, node, pin);
        if fitted.pin.is_promotion != is_promotion {
            return Err(Error::Impossible(format!("{} is not promotable: use move_to()", self.id)));
        }

        let pins = match fitted.pins(&state, false) {
            Ok(pins) => pins,
            // The pin still has to keep it there.
            Err(Obstacle::AlreadyThere) => vec![fitted.pin],
            Err(Obstacle::MultipleActive) => {
                let advice = "wait until the cluster has recovered it, or ban it from a node";
                return Err(Error::Impossible(format!("{} is active on several nodes: {advice}", self.id)));
            }
        };
        self.store_pins(&mut manager, &state, &pins)
    }

    fn store_pins(&self, manager: &mut Manager, state: &State, pins: &[Pin<'_>]) -> Result<(), Error> {
        let Err(failure) = moves::replace(manager, state, pins, |_| ()) else { return Ok(()) };

        let cause = manager.explain(failure.code);
        if failure.has_lost_pins {
            let loss = format!("earlier bans and moves of {} may be lost, so check its constraints", self.id);
            return Err(Error::Impossible(format!("{cause}; {loss}")));
        }
        Err(cause)
    }
}

/// Finds a resource by its id in the configuration. Neither an instance of a clone nor an orphan has one.
fn find_resource(state: &State, id: &str) -> Result<RscId, Error> {
    let is_configured = !state.input.cib.with_id(id).is_empty();
    match state.resources.find_or_instance(id) {
        Some(rsc) if is_configured => Ok(rsc),
        _ => Err(Error::NoSuchResource(id.to_owned())),
    }
}

fn find_node(state: &State, name: &str) -> Result<NodeIndex, Error> {
    state.nodes.find(name).ok_or_else(|| Error::NoSuchNode(name.to_owned()))
}

/// Cleans up or refreshes one resource, or all.
pub(super) fn forget(id: Option<&str>, extent: Extent) -> Result<(), Error> {
    let state = Manager::connect()?.state()?;
    let mut cleanup = Cleanup::new(&state, extent, Selection::default(), None);

    let mut steps = Vec::new();
    if let Some(id) = id {
        let whole = state.resources.top_level(find_resource(&state, id)?);
        for (rsc, node) in cleanup.places(whole, false) {
            steps.extend(cleanup.step(rsc, node).map_err(Error::Impossible)?);
        }
    } else {
        steps.push(cleanup.step_for_all().map_err(Error::Impossible)?);
    }

    let carry_out = || {
        let mut daemons = Daemons::connect(&state)?;
        steps.into_iter().try_for_each(|step| daemons.carry_out(step))?;
        daemons.histories.await_results(0)
    };
    carry_out().map_err(|failure| match failure {
        Failure::NoAttributeDaemon(cause) | Failure::Counts(cause) => Error::Attributes(cause),
        Failure::NoController(cause) | Failure::Unsent(cause) | Failure::Unanswered(cause) => Error::Controller(cause),
    })
}
