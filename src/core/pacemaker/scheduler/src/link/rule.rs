//! What each kind of link does to its two actions, as tables of rules.
//!
//! A rule has a condition and consequences. Rows apply from top to bottom, and each sees what the rows above have changed.
//! A rule that changes an action because of another resource becomes that action's reason, which users see in the summary of a
//! transition and with `--explain`.

use crate::{Action, ActionFlags, ActionId, Draft, LinkId, OrderFlags, Reason, action::Origin};
use Consequence::{Block, Cancel, DropLink, EndMigration, MakeReal, Require, Show};
use Side::{First, Then};
use core_status::{NodeIndex, Resource, Role, RscFlags, Status, Task};
use core_types::Change;

/// The kinds that have an effect on the parts of collectives, in the order in which they apply. `OPTIONAL` has no rules, but
/// orders interleaved instances.
pub(super) const KINDS: [OrderFlags; 10] = [
    OrderFlags::IMPLIES_THEN,
    OrderFlags::RESTART,
    OrderFlags::INVERSE,
    OrderFlags::IMPLIES_FIRST_IF_PROMOTED,
    OrderFlags::PROBE,
    OrderFlags::NEEDS_FIRST,
    OrderFlags::MIGRATION_STEP,
    OrderFlags::REPLACES_PSEUDO,
    OrderFlags::OPTIONAL,
    OrderFlags::ASYMMETRIC,
];

/// The rules that apply before all others.
pub(super) const BEFORE: Table = Table {
    gives_reasons: false,
    rules: &[rule(OrderFlags::THEN_CANCELS_FIRST, |ends| ends.then.is_required(), &[Cancel(First)])],
};

/// The rules for the actions of resources. They also apply to the parts of a collective.
#[rustfmt::skip]
pub(super) const OF_RESOURCES: Table = Table {
    gives_reasons: true,
    rules: &[
        // a migration does not interrupt the resource, so nothing restarts because of it
        rule(OrderFlags::IMPLIES_THEN,    |ends| ends.is_first_wanted() && !migrates(ends.first), &[Require(Then)]),
        rule(OrderFlags::NEEDS_FIRST,     |ends| !ends.is_first_possible() && ends.then.is_runnable(),
                                          &[Block(Then), EndMigration(Then)]),
        rule(OrderFlags::ASYMMETRIC,      |ends| !ends.first.is_runnable() && !ends.is_then_done(), &[Require(Then), Block(Then)]),

        // a resource stops before it starts again, and also if it can no longer start
        rule(OrderFlags::RESTART,         |ends| ends.then.is_required(), &[Require(First)]),
        rule(OrderFlags::RESTART,         |ends| ends.cannot_come_back() && ends.first.is_runnable(), &[Require(First)]),
        rule(OrderFlags::RESTART,         |ends| ends.restarts() && !migrates(ends.then), &[EndMigration(First)]),
        rule(OrderFlags::RESTART,         |ends| ends.restarts() && ends.first.is_required() && !ends.first.is_runnable(),
                                          &[Block(Then)]),
        rule(OrderFlags::IMPLIES_FIRST_IF_PROMOTED, |ends| ends.stops_promoted(), &[Require(First)]),

        // a resource that must not migrate keeps those from migrating that it depends on
        rule(OrderFlags::INVERSE,         |ends| ends.first_flags.contains(ActionFlags::MIGRATABLE)
                                                 && ends.then.is_required() && !migrates(ends.then), &[EndMigration(First)]),
        // a migration takes place as a whole, or is replaced by a stop and a start
        rule(OrderFlags::MIGRATION_STEP,  |ends| !migrates(ends.then) || !ends.then.is_runnable(), &[Block(First)]),
        rule(OrderFlags::MIGRATION_STEP,  |ends| ends.then.is_required(), &[Require(First)]),
        rule(OrderFlags::REPLACES_PSEUDO, |ends| !ends.first.is_runnable(), &[EndMigration(Then), MakeReal(Then)]),

        // a connection is probed when its container runs, whether or not that can start
        rule(OrderFlags::PROBE,           |ends| !ends.is_first_possible() && ends.is_first_active(), &[DropLink]),
        rule(OrderFlags::PROBE,           |ends| !ends.is_first_possible() && !ends.is_first_active(), &[Block(Then)]),
    ],
};

/// The rules for actions without a resource, such as fencing. Those keep the reasons for which they were created.
#[rustfmt::skip]
pub(super) const OF_CLUSTER: Table = Table {
    gives_reasons: false,
    rules: &[
        rule(OrderFlags::IMPLIES_THEN, |ends| ends.is_first_wanted(), &[Require(Then)]),
        rule(OrderFlags::NEEDS_FIRST,  |ends| !ends.is_first_possible(), &[Block(Then)]),
        rule(OrderFlags::INVERSE,      |ends| ends.is_first_wanted(), &[Block(First)]),
    ],
};

/// The rules that apply after all others, to the link's own two actions.
#[rustfmt::skip]
pub(super) const AFTER: Table = Table {
    gives_reasons: false,
    rules: &[
        rule(OrderFlags::SHOWS_THEN,  |ends| ends.is_first_wanted() && ends.first.is_runnable(), &[Show(Then)]),
        rule(OrderFlags::SHOWS_FIRST, |ends| !ends.then_flags.contains(ActionFlags::OPTIONAL), &[Show(First)]),
        rule(OrderFlags::IMPLIES_THEN.union(OrderFlags::INVERSE).union(OrderFlags::RESTART),
                                      |ends| ends.is_first_stuck(), &[Block(Then)]),
    ],
};

#[derive(Clone, Copy, Debug)]
enum Side {
    First,
    Then,
}

#[derive(Clone, Copy, Debug)]
enum Consequence {
    Require(Side),
    /// The action becomes optional.
    Cancel(Side),
    /// The action becomes unrunnable.
    Block(Side),
    /// The action is no longer part of a migration.
    EndMigration(Side),
    /// The action is no pseudo-action any more.
    MakeReal(Side),
    /// The action is in the graph even if it is optional.
    Show(Side),
    DropLink,
}

struct Rule {
    kinds: OrderFlags,
    condition: fn(&Ends<'_>) -> bool,
    consequences: &'static [Consequence],
}

const fn rule(kinds: OrderFlags, condition: fn(&Ends<'_>) -> bool, consequences: &'static [Consequence]) -> Rule {
    Rule { kinds, condition, consequences }
}

/// Rules that apply together.
pub(super) struct Table {
    gives_reasons: bool,
    rules: &'static [Rule],
}

/// Two actions to which a link applies: its own, or those of their resources' parts.
#[derive(Clone, Copy, Debug)]
pub(super) struct Pair {
    pub(super) link: LinkId,
    /// The kinds whose rules apply.
    pub(super) kinds: OrderFlags,
    pub(super) first: ActionId,
    pub(super) then: ActionId,
    /// The flags of the two actions before the link applied. Those of a collective sum up its parts.
    pub(super) first_flags: ActionFlags,
    pub(super) then_flags: ActionFlags,
    /// The node to which the link is limited.
    pub(super) node: Option<NodeIndex>,
}

impl Table {
    /// Applies the rules for the pair's kinds.
    pub(super) fn apply(&self, draft: &mut Draft, pair: Pair) {
        for rule in self.rules.iter().filter(|rule| rule.kinds.intersects(pair.kinds)) {
            let Pair { first_flags, then_flags, .. } = pair;
            let ends = Ends {
                status: &draft.status,
                first: &draft[pair.first],
                then: &draft[pair.then],
                first_flags,
                then_flags,
            };
            if (rule.condition)(&ends) {
                rule.consequences.iter().for_each(|consequence| self.carry_out(draft, pair, *consequence));
            }
        }
    }

    fn carry_out(&self, draft: &mut Draft, pair: Pair, consequence: Consequence) {
        let (side, flag, value) = match consequence {
            Require(side) => (side, ActionFlags::OPTIONAL, false),
            Cancel(side) => (side, ActionFlags::OPTIONAL, true),
            Block(side) => (side, ActionFlags::RUNNABLE, false),
            EndMigration(side) => (side, ActionFlags::MIGRATABLE, false),
            MakeReal(side) => (side, ActionFlags::PSEUDO, false),
            Show(side) => (side, ActionFlags::PRINTED, true),
            DropLink => {
                draft.links[pair.link].disable();
                return;
            }
        };
        let (changed, other) = match side {
            First => (pair.first, pair.then),
            Then => (pair.then, pair.first),
        };
        if draft[changed].is(flag) == value {
            return;
        }
        draft[changed].flags.set(flag, value);
        if !self.gives_reasons || draft[changed].rsc == draft[other].rsc {
            return;
        }
        let origin = Origin { action: other, constraint: draft.links[pair.link].source };
        let is_new = draft.status.has(Change::NewWording);
        let reason = &mut draft[changed].reason;
        match consequence {
            Require(_) if reason.is_none() => *reason = Some(Reason::Required(origin)),
            Block(_) if reason.is_none() => *reason = Some(Reason::Unrunnable(origin)),
            // that a resource restarts instead of migrating matters more than why it moves
            EndMigration(_) if !is_new => *reason = Some(Reason::Unrunnable(origin)),
            EndMigration(_) if reason.is_none() => *reason = Some(Reason::Unmigratable(origin)),
            _ => {}
        }
    }
}

/// What a condition can see.
struct Ends<'a> {
    status: &'a Status,
    first: &'a Action,
    then: &'a Action,
    first_flags: ActionFlags,
    then_flags: ActionFlags,
}

fn migrates(action: &Action) -> bool {
    action.is(ActionFlags::MIGRATABLE)
}

impl Ends<'_> {
    fn resource(&self, action: &Action) -> Option<&Resource> {
        action.rsc.map(|rsc| &self.status[rsc])
    }

    /// Returns whether the first action is required, or for a collective that of any part.
    fn is_first_wanted(&self) -> bool {
        !self.first_flags.contains(ActionFlags::OPTIONAL)
    }

    /// Returns whether the first action can run, or for a collective those of its parts.
    fn is_first_possible(&self) -> bool {
        self.first_flags.contains(ActionFlags::RUNNABLE)
    }

    fn is_first_active(&self) -> bool {
        self.resource(self.first).is_some_and(|resource| !resource.running_on.is_empty())
    }

    /// Returns whether the first action is a stop that cannot run until an administrator has cleared a failure.
    fn is_first_stuck(&self) -> bool {
        let is_blocked = |resource: &Resource| resource.is(RscFlags::BLOCKED) && !resource.is(RscFlags::MANAGED);
        self.first.task == Task::Stop && !self.first.is_runnable() && self.resource(self.first).is_some_and(is_blocked)
    }

    /// Returns whether a managed resource could not start again after its own stop.
    fn cannot_come_back(&self) -> bool {
        let is_managed = self.resource(self.then).is_some_and(|resource| resource.is(RscFlags::MANAGED));
        !self.then.is_runnable() && is_managed && self.first.rsc == self.then.rsc
    }

    fn restarts(&self) -> bool {
        self.then.is_required() || self.cannot_come_back()
    }

    fn stops_promoted(&self) -> bool {
        self.then.is_required() && self.resource(self.then).is_some_and(|resource| resource.role == Role::Promoted)
    }

    /// Returns whether the second action would change nothing, because its resource is stopped or runs there already.
    fn is_then_done(&self) -> bool {
        let Some(rsc) = self.then.rsc else { return true };
        let role = self.status.resources.role(rsc, true);
        let runs_there = self.then.node.is_some_and(|node| self.status[rsc].running_on[..] == [node]);
        match self.then.task {
            Task::Stop => {
                role == Role::Stopped
                    && !(self.then.is_required() && self.status.has(Change::AsymmetricOrdersBlockRequiredStops))
            }
            Task::Start => role >= Role::Started && !self.then.is_required() && runs_there,
            _ => false,
        }
    }
}
