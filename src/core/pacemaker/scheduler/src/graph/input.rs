//! Decides which actions and which links are in the graph.

use crate::{ActionFlags, ActionId, OrderFlags, Plan, link::LinkId};
use core_status::{RscFlags, Task};

impl Plan {
    /// Sorts the links to earlier actions by action, and merges those that lead to the same one
    /// (`pcmk__deduplicate_action_inputs()`).
    pub(super) fn merge_links(&mut self, action: ActionId) {
        if self[action].is(ActionFlags::MERGED) {
            return;
        }
        self[action].flags |= ActionFlags::MERGED;
        let mut links = std::mem::take(&mut self[action].before);
        links.reverse();
        links.sort_by_key(|link| self.get_link(*link).first);
        links.dedup_by(|link, kept| {
            let (link, kept_link) = (self.get_link(*link), self.get_link(*kept));
            let is_same = link.first == kept_link.first;
            if is_same {
                self.link_mut(*kept).kinds |= link.kinds;
            }
            is_same
        });
        self[action].before = links;
    }

    /// Returns whether an action should be written to the graph (`should_add_action_to_graph()`). It must be runnable,
    /// required or marked as printed, and possible on its node.
    pub(super) fn belongs_in_graph(&self, action: ActionId) -> bool {
        let action = &self[action];
        let is_wanted = !action.is(ActionFlags::OPTIONAL) || action.is(ActionFlags::PRINTED);
        let is_managed = action.rsc.is_none_or(|rsc| self.status[rsc].is(RscFlags::MANAGED));
        let may_touch = is_managed || action.task == Task::Monitor || action.key.interval() > 0;
        if !action.is(ActionFlags::RUNNABLE) || !is_wanted || !may_touch {
            return false;
        }
        if action.is(ActionFlags::PSEUDO) || matches!(action.task, Task::Fence | Task::Shutdown) {
            return true;
        }
        let Some(node) = action.node else { return false };
        let state = &self.status[node];
        let is_coming_guest = self.status.is_guest(node) && !state.requires_reset;
        action.is(ActionFlags::ON_DC) || is_coming_guest || (state.online && !state.unclean)
    }

    /// Returns whether a link's first action should be an input of `then` in the graph (`should_add_input_to_graph()`).
    /// Disables `LOAD` and `ANTI_COLOCATION` links that turn out to be irrelevant.
    pub(crate) fn is_input(&mut self, then: ActionId, id: LinkId) -> bool {
        let link = self.get_link(id);
        let (first, kinds) = (&self[link.first], link.kinds);
        if link.is_in_graph {
            return true;
        }
        let is_runnable = first.is(ActionFlags::RUNNABLE);
        let migrates = first.is(ActionFlags::MIGRATABLE);
        let can_change = kinds.intersects(!(OrderFlags::SHOWS_FIRST | OrderFlags::SHOWS_THEN | OrderFlags::OPTIONAL));
        let needs_runnable = kinds.intersects(OrderFlags::ONE_OR_MORE | OrderFlags::IMPLIES_FIRST_MIGRATION);
        let is_stop = first.key.is_once(&Task::Stop);
        if kinds.is_empty()
            || (!is_runnable && (!can_change || needs_runnable))
            || (kinds.contains(OrderFlags::NOT_IF_MIGRATING) && migrates)
            || (kinds == OrderFlags::OPTIONAL && migrates && is_stop)
        {
            return false;
        }
        let action = &self[then];
        let is_optional = first.is(ActionFlags::OPTIONAL);
        if kinds == OrderFlags::LOAD || kinds == OrderFlags::ANTI_COLOCATION {
            let is_void = if kinds == OrderFlags::ANTI_COLOCATION {
                is_optional || (first.node.is_some() && action.node.is_some() && first.node != action.node)
            } else if action.task == Task::MigrateTo {
                let target = action.rsc.and_then(|rsc| self.status[rsc].assigned);
                target.is_none() || first.node != target
            } else {
                is_optional || first.node.is_none() || first.node != action.node
            };
            if is_void {
                self.link_mut(id).kinds = OrderFlags::empty();
            }
            return !is_void;
        }
        let is_lost = first.rsc.filter(|rsc| action.rsc != Some(*rsc)).is_some_and(|rsc| {
            let resource = &self.status[rsc];
            resource.is(RscFlags::FAILED) && !resource.is(RscFlags::MANAGED)
        });
        if is_lost && is_stop && action.rsc.is_some_and(|rsc| self.status[rsc].is_clone()) {
            // an unmanaged failed resource cannot keep a clone from stopping
            return false;
        }
        !is_optional
            || first.flags.intersects(ActionFlags::PRINTED | ActionFlags::IN_GRAPH)
            || self.belongs_in_graph(link.first)
    }
}
