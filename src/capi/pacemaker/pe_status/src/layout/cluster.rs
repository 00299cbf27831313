//! Fills what a working set says about the whole cluster: options, tickets, tags, failures and counts.

use super::{Source, WorkingSet};
use capi_ffi::pacemaker::{Owned, OwnedMap, OwnedTable, OwnedText};
use capi_scheduling::objects_2::{Tag, Ticket};
use capi_scheduling::{OwnedTime, OwnedXml, lasting_text};
use core_cib_model::{
    options::{FENCING_TIMEOUT, PLACEMENT_STRATEGY},
    values::{DateTime, to_millis},
};
use core_status::{Counts, Status};
use core_xml::Document;
use std::ffi::c_int;

/// `pe_flag_no_counts`.
const NO_COUNTS: u64 = 1 << 23;

/// Returns a working set without content.
pub(crate) fn empty() -> WorkingSet {
    WorkingSet { order_id: 1, action_id: 1, ..WorkingSet::default() }
}

/// Returns the time for which a status is computed. Sets it to the current time if the caller has set none.
pub(crate) fn time_of(set: &mut WorkingSet) -> DateTime {
    if set.now.get().is_none() {
        set.now = OwnedTime::now();
    }
    set.now.read().unwrap_or(DateTime::EPOCH)
}

/// Adds to the numbers of primitives.
pub(super) fn add_counts(set: &mut WorkingSet, counts: Counts) {
    let add = |field: &mut c_int, count: usize| *field = field.saturating_add(count.try_into().unwrap_or(c_int::MAX));
    add(&mut set.ninstances, counts.all);
    add(&mut set.disabled_resources, counts.disabled);
    add(&mut set.blocked_resources, counts.blocked);
}

/// Fills the fields of a working set. That frees the results of an earlier call.
pub(super) fn fill(source: Source<'_>, set: &mut WorkingSet) {
    let status = &source.snapshot.status;
    let (input, options) = (&status.input, &status.options);
    if set.dc_uuid.get().is_none() {
        set.dc_uuid = input.cib.attribute(input.cib.root(), "dc-uuid").map_or_default(OwnedText::new);
    }
    set.stonith_action = lasting_text(options.fence_action.name());
    set.placement_strategy = lasting_text(options.all.spelling(PLACEMENT_STRATEGY));
    set.stonith_timeout = to_millis(options.all.get(FENCING_TIMEOUT)).cast_signed();
    set.shutdown_lock = options.shutdown_lock_limit.map_or(0, to_millis) / 1000;
    set.priority_fencing_delay = (options.priority_fencing_delay.map_or(0, to_millis) / 1000).cast_signed();
    set.config_hash = OwnedTable::with_pairs(&options.to_table(input.release));
    set.tickets = if input.is_configuration_only { OwnedMap::default() } else { ticket_table(status) };
    set.resources = source.snapshot.resource_list(status.resources.outermost());
    set.failed = OwnedXml::new(&failed_operations(status));
    set.op_defaults = source.xml(input.section("op_defaults"));
    set.rsc_defaults = source.xml(input.section("rsc_defaults"));
    set.template_rsc_sets = tag_table(status, "resources", "template");
    set.tags = tag_table(status, "tags", "tag");
    set.recheck_by = status.recheck.earliest().unwrap_or(0);

    set.ninstances = 0;
    set.disabled_resources = 0;
    set.blocked_resources = 0;
    if set.flags & NO_COUNTS == 0 {
        add_counts(set, status.counts());
    }
}

/// Returns copies of the failed operations, each with its node and its resource.
fn failed_operations(status: &Status) -> Document {
    let mut list = Document::new("failed-ops");
    for failure in &status.failures {
        let copy = list.insert_copy(list.root(), None, &status.input.cib, failure.entry.element);
        list.set_attribute(copy, "uname", &status[failure.node].name);
        list.set_attribute(copy, "rsc-id", &status[failure.rsc].id);
    }
    list
}

/// Creates the table of tickets by name.
fn ticket_table(status: &Status) -> OwnedMap<Option<Owned<Ticket>>> {
    let mut table = OwnedMap::empty();
    for (name, ticket) in &status.tickets {
        let ticket = Owned::new(Ticket {
            id: OwnedText::new(name),
            granted: ticket.is_granted.into(),
            last_granted: ticket.last_granted.unwrap_or(-1),
            standby: ticket.is_standby.into(),
            state: OwnedTable::with_pairs(&ticket.attributes),
        });
        table.insert(name, ticket);
    }
    table
}

/// Creates a table with the members of each tag or template in a section. A template that nothing uses has the value null.
fn tag_table(status: &Status, section: &str, element: &str) -> OwnedMap<Option<Owned<Tag>>> {
    let cib = &status.input.cib;
    let mut table = OwnedMap::empty();
    let children = status.input.section(section).into_iter().flat_map(|section| cib.elements(section));
    for name in children.filter(|child| cib.is_named(*child, element)).filter_map(|child| cib.id(child)) {
        let tag = match status.tags.members(name) {
            Some(members) => Owned::new(Tag {
                id: OwnedText::new(name),
                refs: members.iter().map(|id| OwnedText::new(id)).collect(),
            }),
            None if element == "template" => None,
            None => continue,
        };
        table.insert(name, tag);
    }
    table
}
