//! Moves and bans resources, and removes the constraints that do so.

use super::{Job, refused, wait::Waiter};
use crate::{
    base::{Failure, Outcome},
    cluster::cib::Cib,
};
use core_admin::{
    element,
    pin::{Pin, Places, are_obeyed, check_temporary},
};
use core_messages::{
    cib::{CibError, Operation},
    exit,
};
use core_status::{NodeId, RscFlags};
use core_types::Change::ResourceToolHasNewWords;
use core_values::Notation;
use core_xml::Document;

const SECTION: &str = "constraints";

pub(super) fn remove(cib: &mut Cib, pin: &Pin<'_>) -> Outcome {
    cib.change(Operation::Delete, SECTION, element("rsc_location", &[("id", &pin.id())])).map_err(refused)
}

impl<'a> Job<'a> {
    /// Returns a ban with the role and the lifetime that the user wants.
    pub(super) fn ban(&self, resource: &'a str, node: NodeId) -> Pin<'a> {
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
        pins.iter().try_for_each(|pin| self.add(cib, pin).map(|()| self.announce(pin)))
    }

    fn pins_for_move(&mut self, node: NodeId) -> Outcome<Vec<Pin<'a>>> {
        let (status, name, mut rsc) = (self.status, self.name()?, self.rsc()?);
        let (top, mut pin) = (status.resources.top_level(rsc), Pin { is_ban: false, ..self.ban(name, node) });
        let content = status[top].bundle().and_then(|bundle| bundle.child);
        if pin.is_promotion && !status[content.unwrap_or(top)].is(RscFlags::PROMOTABLE) {
            self.output.remark(format_args!("Ignoring --promoted option: {name} is not promotable"));
            pin.is_promotion = false;
        } else if pin.is_promotion && top != rsc {
            (rsc, pin.resource) = (top, &status[top].id);
            self.output.remark(format_args!("Using parent '{}' for move instead of '{name}'.", pin.resource));
        }
        match *Places::of(status, rsc).origins(pin.is_promotion) {
            [origin] if origin == node && !self.options.force => Err(Failure::silent(exit::EXISTS)),
            [origin] if origin != node && self.options.force => {
                Ok(vec![pin, Pin { is_ban: true, node: &status[origin].name, ..pin }])
            }
            [_, _, ..] if !status[rsc].is_clone() && !pin.is_promotion => Err(Failure::silent(exit::MULTIPLE)),
            _ => Ok(vec![pin]),
        }
    }

    /// Adds a pin in place of those that contradict it.
    pub(super) fn add(&self, cib: &mut Cib, pin: &Pin<'_>) -> Outcome {
        Pin::all(self.status).filter(|old| old.gives_way_to(pin)).try_for_each(|old| remove(cib, &old))?;
        let is_known = pin.is_ban && Pin::all(self.status).any(|old| old.id() == pin.id());
        let mut send = |promoted| {
            let (mut section, constraint) = (Document::new(SECTION), pin.constraint(promoted));
            section.insert_copy(section.root(), None, &constraint, constraint.root());
            if is_known {
                cib.change(Operation::Replace, SECTION, constraint)
            } else {
                cib.change(Operation::Modify, SECTION, section)
            }
        };
        // schemas before 3.7 have only the old name
        send("Promoted")
            .or_else(|code| if pin.is_promotion && code == CibError::Schema { send("Master") } else { Err(code) })
            .map_err(refused)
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
        let mut waiter = Waiter::for_change(cib, self.options.timeout, self.status.input.release)?;
        self.output.remark(format_args!("Waiting for {name} to move"));
        let moved = pins.iter().try_for_each(|pin| self.add(cib, pin)).and_then(|()| waiter.settle(cib, self.output));
        waiter.undo(cib, &format!("crm_resource --clear --resource {name}"), |cib| {
            pins.iter().try_for_each(|pin| remove(cib, pin))
        })?;
        moved?;
        if !are_obeyed(&waiter.settle(cib, self.output)?, pins) {
            return Err(Failure::new(
                exit::ERROR,
                format_args!("Resource '{name}' is not where it was moved to; see crm_mon"),
            ));
        }
        self.output.remark(format_args!("Moved {name}, and removed the constraint"));
        Ok(())
    }

    pub(super) fn clear(&mut self, cib: &mut Cib) -> Outcome {
        let (options, node) = (self.options, self.node().map(|node| &self.status[node].name));
        if options.resource.is_some() || !options.expired {
            self.configured_rsc()?;
        }
        let is_meant = |pin: &Pin<'_>| {
            let has_expired =
                pin.end.is_some_and(|end| end < self.status.input.now) && (pin.is_promotion || !options.promoted);
            options.resource.as_ref().is_none_or(|name| name == pin.resource)
                && (node.is_none_or(|node| node == pin.node) || (options.force && !pin.is_ban))
                && (has_expired || !options.expired)
        };
        let mut pins: Vec<Pin<'_>> = Pin::all(self.status).filter(is_meant).collect();
        pins.sort_by_cached_key(Pin::id);
        pins.iter().try_for_each(|pin| {
            remove(cib, pin).map(|()| self.output.remark(format_args!("Removing constraint: {}", pin.id())))
        })
    }
}

/// Returns the node that a resource is meant to leave.
fn only_place(name: &str, places: &Places) -> Outcome<NodeId> {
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
