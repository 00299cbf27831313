//! Moves and bans resources, and removes the constraints that do so.

use super::{Job, refused, wait::Waiter};
use crate::{
    base::{Failure, Outcome},
    cluster::cib::Cib,
};
use core_admin::{
    moves::{self, Backup, Move, Obstacle},
    pin::{Pin, Places, StoredPin, are_obeyed, check_temporary},
};
use core_cib_model::values::Notation;
use core_messages::exit;
use core_status::NodeIndex;
use core_types::Change::ResourceToolHasNewWords;

fn remove(cib: &mut Cib, pin: &Pin<'_>) -> Outcome {
    moves::remove(cib, pin).map_err(refused)
}

impl<'a> Job<'a> {
    /// Returns a ban with the role and the lifetime that the user wants.
    pub(super) fn ban(&self, resource: &'a str, node: NodeIndex) -> Pin<'a> {
        let end = self.options.lifetime.map(|lifetime| lifetime.after(self.status.input.now));
        Pin { resource, node: &self.status[node].name, is_ban: true, is_promotion: self.options.promoted, end }
    }

    /// Carries out `--ban` or `--move`.
    pub(super) fn pin(&mut self, cib: &mut Cib, is_ban: bool) -> Outcome {
        let (name, places) = (self.name()?, Places::of(self.status, self.configured_rsc()?));
        let pins = match self.node() {
            None => vec![self.ban(name, only_place(name, &places)?)],
            Some(node) if is_ban => vec![self.ban(name, node)],
            Some(node) => self.pins_for_move(node)?,
        };
        if self.options.temporary {
            return self.move_temporarily(cib, &pins);
        }

        moves::replace(cib, self.status, &pins, |old| self.announce_removal(old, &pins)).map_err(|failure| {
            let loss = "Earlier bans and moves of the resource may be lost; see --constraints";
            Failure::new(failure.code.exit(), if failure.has_lost_pins { loss } else { "" })
        })?;
        pins.iter().for_each(|pin| self.announce(pin));
        Ok(())
    }

    fn pins_for_move(&mut self, node: NodeIndex) -> Outcome<Vec<Pin<'a>>> {
        let (status, name) = (self.status, self.name()?);
        let wanted = Pin { is_ban: false, ..self.ban(name, node) };
        let fitted = Move::new(status, self.rsc()?, node, wanted);
        if fitted.pin.is_promotion != wanted.is_promotion {
            self.output.remark(format_args!("Ignoring --promoted option: {name} is not promotable"));
        } else if fitted.pin.resource != name {
            self.output.remark(format_args!("Using parent '{}' for move instead of '{name}'.", fitted.pin.resource));
        }

        fitted.pins(status, self.options.force).map_err(|obstacle| match obstacle {
            Obstacle::AlreadyThere => Failure::silent(exit::EXISTS),
            Obstacle::MultipleActive => Failure::silent(exit::MULTIPLE),
        })
    }

    /// Adds pins in place of those that contradict them.
    pub(super) fn add(&mut self, cib: &mut Cib, pins: &[Pin<'_>]) -> Outcome {
        moves::add(cib, self.status, pins, |old| self.announce_removal(old, pins)).map_err(refused)
    }

    /// Upstream removes only the pins that are named after the resource, and does so silently.
    fn announce_removal(&mut self, old: &Pin<'_>, pins: &[Pin<'_>]) {
        if !pins.iter().any(|new| old.is_named_after(new.resource)) {
            self.output.error(format_args!("Removing constraint: {}", old.id()));
        }
    }

    fn announce(&mut self, pin: &Pin<'_>) {
        let Pin { resource, node, is_ban, is_promotion, end } = *pin;
        if let Some(end) = end {
            self.output.remark(format_args!("Migration will take effect until: {}", end.text(Notation::Calendar)));
        }
        if is_ban {
            let (id, state) = (pin.id(), if is_promotion { "being promoted" } else { "running" });
            let stop = if self.status.has(ResourceToolHasNewWords) { "." } else { "" };
            self.output.remark(format_args!(
                "WARNING: Creating rsc_location constraint '{id}' with a score of -INFINITY for resource {resource} on {node}.\n\
                 \tThis will prevent {resource} from {state} on {node} until the constraint is removed using the clear option \
                 or by editing the CIB with an appropriate tool{stop}\n\
                 \tThis will be the case even if {node} is the last node in the cluster"
            ));
        }
    }

    fn move_temporarily(&mut self, cib: &mut Cib, pins: &[Pin<'_>]) -> Outcome {
        let name = self.name()?;
        check_temporary(self.status, pins)
            .map_err(|reason| Failure::new(exit::UNSATISFIED, format_args!("Resource '{name}' not moved: {reason}")))?;
        if !self.options.force
            && cib.is_local()
            && let Some(reason) = super::defects::find_objection(self.status, pins)
        {
            let text = format_args!("Resource '{name}' not moved: {reason}. Use --force to move it anyway");
            return Err(Failure::new(exit::UNSATISFIED, text));
        }
        let mut waiter = Waiter::for_change(cib, self.options.timeout, self.status.input.release)?;
        let (backup, remedy) =
            (Backup::take(cib, self.status, pins).map_err(refused)?, format!("crm_resource --clear --resource {name}"));
        self.output.remark(format_args!("Waiting for {name} to move"));
        let moved = self.add(cib, pins).and_then(|()| {
            self.await_move(cib, pins, &mut waiter)?;
            waiter.undo(cib, &remedy, |cib| pins.iter().try_for_each(|pin| remove(cib, pin)))?;
            self.await_move(cib, pins, &mut waiter)
        });
        match moved {
            Ok(()) => self.output.remark(format_args!("Moved {name}, and removed the constraint")),
            Err(_) => waiter.undo(cib, &remedy, |cib| backup.restore(cib).map_err(refused))?,
        }
        moved
    }

    /// Waits until the cluster has settled. Fails unless the resource is where the pins want it.
    fn await_move(&mut self, cib: &mut Cib, pins: &[Pin<'_>], waiter: &mut Waiter) -> Outcome {
        if are_obeyed(&waiter.settle(cib, self.output)?, pins) {
            return Ok(());
        }
        let name = self.name()?;
        Err(Failure::new(exit::ERROR, format_args!("Resource '{name}' is not where it was moved to; see crm_mon")))
    }

    pub(super) fn clear(&mut self, cib: &mut Cib) -> Outcome {
        let (status, options, node) = (self.status, self.options, self.node().map(|node| &self.status[node].name));
        let named = (options.resource.is_some() || !options.expired).then(|| self.configured_rsc()).transpose()?;
        let is_meant = |StoredPin { pin, .. }: &StoredPin<'_>| {
            let has_expired =
                pin.end.is_some_and(|end| end < status.input.now) && (pin.is_promotion || !options.promoted);
            (node.is_none_or(|node| node == pin.node) || (options.force && !pin.is_ban))
                && (has_expired || !options.expired)
        };
        let mut pins: Vec<StoredPin<'_>> = StoredPin::all(status).filter(is_meant).collect();
        pins.sort_by_cached_key(|stored| stored.pin.id());
        let top = |rsc| status.resources.top_level(rsc);
        for stored in pins {
            let (id, target) = (stored.pin.id(), stored.target);
            if options.resource.as_ref().is_none_or(|name| stored.belongs_to(status, name)) {
                remove(cib, &stored.pin)?;
                let line = format!("Removing constraint: {id}");
                let is_expected = options.resource.as_ref().is_none_or(|name| stored.pin.is_named_after(name));
                // --quiet hides only what upstream removes, too
                if self.output.is_quiet && !is_expected { self.output.error(line) } else { self.output.remark(line) }
            } else if status.resources.find_or_instance(target).map(top) == named.map(top) {
                // it holds back the named resource, too
                self.output.remark(format_args!("Keeping constraint {id}; to remove it, use --resource {target}"));
            }
        }
        Ok(())
    }
}

/// Returns the node that a resource is meant to leave.
fn only_place(name: &str, places: &Places) -> Outcome<NodeIndex> {
    let (promoted, advice) = match (&places.active[..], places.promoted.as_deref()) {
        ([node], _) | (_, Some([node])) => return Ok(*node),
        (_, None) => Default::default(),
        (_, Some(nodes)) => (
            format!(" (promoted in {})", nodes.len()),
            format!(
                "To prevent '{name}' from being promoted at a specific location, specify a node and the --promoted option."
            ),
        ),
    };
    Err(Failure::usage(format_args!(
        "Resource '{name}' not moved: active in {} locations{promoted}.\n\
         To prevent '{name}' from running on a specific location, specify a node.{advice}",
        places.active.len()
    )))
}
