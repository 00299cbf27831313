//! Moves and bans: chooses the [`Pin`]s, stores them, and restores the earlier ones if that fails.

use crate::{
    element,
    pin::{Pin, Places, StoredPin, replaced_by, restorations},
    store::{change, query},
};
use core_cib::attribute::Store;
use core_messages::{
    cib::{CibError, Operation},
    results::Code,
};
use core_status::{NodeIndex, RscFlags, RscId, Status};
use core_xml::Document;

const SECTION: &str = "constraints";

/// The move of a resource, or of its promoted role, to a node.
#[derive(Clone, Copy, Debug)]
pub struct Move<'a> {
    /// The pin that pulls the resource to its new node.
    pub pin: Pin<'a>,
    rsc: RscId,
    node: NodeIndex,
}

/// The reason why a resource is not moved.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Obstacle {
    /// It is on that node.
    AlreadyThere,
    /// It is active on several nodes, although it is no clone.
    MultipleActive,
}

impl<'a> Move<'a> {
    /// Fits a pin to its resource. The promoted role belongs to the whole clone, and means nothing to other resources.
    #[must_use]
    pub fn new(status: &'a Status, rsc: RscId, node: NodeIndex, pin: Pin<'a>) -> Move<'a> {
        let top = status.resources.top_level(rsc);
        let content = status[top].bundle().and_then(|bundle| bundle.child);
        let is_promotable = status[content.unwrap_or(top)].is(RscFlags::PROMOTABLE);

        if pin.is_promotion && is_promotable && top != rsc {
            return Move { pin: Pin { resource: &status[top].id, ..pin }, rsc: top, node };
        }
        Move { pin: Pin { is_promotion: pin.is_promotion && is_promotable, ..pin }, rsc, node }
    }

    /// Returns the pins to store. A forced move also bans the resource from its present node.
    ///
    /// # Errors
    /// See [`Obstacle`].
    pub fn pins(self, status: &'a Status, is_forced: bool) -> Result<Vec<Pin<'a>>, Obstacle> {
        let Move { pin, rsc, node } = self;
        match *Places::of(status, rsc).origins(pin.is_promotion) {
            [origin] if origin == node && !is_forced => Err(Obstacle::AlreadyThere),
            [origin] if origin != node && is_forced => {
                Ok(vec![pin, Pin { is_ban: true, node: &status[origin].name, ..pin }])
            }
            [_, _, ..] if !status[rsc].is_clone() && !pin.is_promotion => Err(Obstacle::MultipleActive),
            _ => Ok(vec![pin]),
        }
    }
}

/// The constraints that new pins touch, as they were before.
#[derive(Debug)]
pub struct Backup {
    ids: Vec<String>,
    section: Document,
    /// The constraints of the new pins.
    own: Vec<Document>,
}

/// Returns the constraints as they are stored, which may be in an older schema. Access rules may hide all of them.
fn constraints(store: &mut impl Store) -> Result<Document, Code> {
    query(store, Some(SECTION)).or_else(|code| {
        let is_hidden = code == CibError::Denied || code == CibError::NotFound;
        if is_hidden { Ok(Document::new(SECTION)) } else { Err(code) }
    })
}

impl Backup {
    /// Saves what [`add`] would change.
    ///
    /// # Errors
    /// The query has failed.
    pub fn take(store: &mut impl Store, status: &Status, pins: &[Pin<'_>]) -> Result<Backup, Code> {
        let mut ids: Vec<String> = replaced_by(status, pins).chain(pins.iter().copied()).map(|pin| pin.id()).collect();
        ids.sort();
        ids.dedup();

        let own = pins.iter().map(|pin| pin.constraint("Promoted")).collect();
        Ok(Backup { ids, section: constraints(store)?, own })
    }

    /// Undoes the command's own changes, however far it has come.
    ///
    /// # Errors
    /// A request has failed.
    pub fn restore(&self, store: &mut impl Store) -> Result<(), Code> {
        let mut requests = restorations(&self.ids, &self.own, &self.section, &constraints(store)?).into_iter();
        requests.try_for_each(|(operation, data)| change(store, operation, SECTION, data))
    }
}

/// The reason why [`replace`] has stored no pins.
#[derive(Clone, Copy, Debug)]
pub struct Failure {
    /// The result of the request that has failed.
    pub code: Code,
    /// Whether earlier pins of the resource could not be restored.
    pub has_lost_pins: bool,
}

/// Does the same as [`add`], but leaves the earlier pins as they were if it fails.
///
/// # Errors
/// See [`Failure`].
pub fn replace(
    store: &mut impl Store,
    status: &Status,
    pins: &[Pin<'_>],
    on_removal: impl FnMut(&Pin<'_>),
) -> Result<(), Failure> {
    let backup = Backup::take(store, status, pins).map_err(|code| Failure { code, has_lost_pins: false })?;
    add(store, status, pins, on_removal).map_err(|code| Failure { code, has_lost_pins: backup.restore(store).is_err() })
}

/// Adds pins in place of those that contradict them. `on_removal` gets each of those.
///
/// # Errors
/// A request has failed.
pub fn add(
    store: &mut impl Store,
    status: &Status,
    pins: &[Pin<'_>],
    mut on_removal: impl FnMut(&Pin<'_>),
) -> Result<(), Code> {
    for old in replaced_by(status, pins) {
        remove(store, &old)?;
        on_removal(&old);
    }
    pins.iter().try_for_each(|pin| add_one(store, status, pin))
}

fn add_one(store: &mut impl Store, status: &Status, pin: &Pin<'_>) -> Result<(), Code> {
    let is_known = pin.is_ban && StoredPin::all(status).any(|old| old.pin.id() == pin.id());
    let mut send = |promoted| {
        let constraint = pin.constraint(promoted);
        if is_known {
            return change(store, Operation::Replace, SECTION, constraint);
        }

        let mut section = Document::new(SECTION);
        section.insert_copy(section.root(), None, &constraint, constraint.root());
        change(store, Operation::Modify, SECTION, section)
    };

    // Schemas before 3.7 have only the old name.
    match send("Promoted") {
        Err(code) if pin.is_promotion && code == CibError::Schema => send("Master"),
        result => result,
    }
}

/// Removes a pin. Succeeds if there is none.
///
/// # Errors
/// The request has failed.
pub fn remove(store: &mut impl Store, pin: &Pin<'_>) -> Result<(), Code> {
    change(store, Operation::Delete, SECTION, element("rsc_location", &[("id", &pin.id())]))
}
