//! Fills and frees what a working set says about the whole cluster: options, tickets, tags, failures and counts.

use super::{Source, WorkingSet, new_xml, on_heap};
use crate::attributes::{free_table, new_table};
use crate::working_set::free_xml;
use capi_ffi::pacemaker::{free, malloc_text};
use capi_scheduling::objects_2::{Tag, Ticket};
use capi_scheduling::{crm_time_free, current_time, lasting_text, list_of, read_time, string_table};
use core_cib_model::values::{DateTime, parse_interval};
use core_status::{Counts, Status};
use core_xml::Document;
use glib_sys::{GHashTable, g_hash_table_insert, g_list_free, gpointer};
use std::ffi::c_int;
use std::mem::take;
use std::ptr::null_mut;

/// `pe_flag_no_counts`.
const NO_COUNTS: u64 = 1 << 23;

/// Returns a working set without content.
pub(crate) fn empty() -> WorkingSet {
    // SAFETY: all fields are numbers or pointers
    WorkingSet { order_id: 1, action_id: 1, ..unsafe { std::mem::zeroed() } }
}

/// Returns the time for which a status is computed. Sets it to the current time if the caller has set none.
///
/// # Safety
/// The field `now` is null or a time.
pub(crate) unsafe fn time_of(set: &mut WorkingSet) -> DateTime {
    if set.now.is_null() {
        set.now = current_time();
    }
    // SAFETY: the caller's contract
    unsafe { read_time(set.now) }.unwrap_or(DateTime::EPOCH)
}

/// Adds to the numbers of primitives.
pub(super) fn add_counts(set: &mut WorkingSet, counts: Counts) {
    let add = |field: &mut c_int, count: usize| *field = field.saturating_add(count.try_into().unwrap_or(c_int::MAX));
    add(&mut set.ninstances, counts.all);
    add(&mut set.disabled_resources, counts.disabled);
    add(&mut set.blocked_resources, counts.blocked);
}

/// Fills the fields of a working set that has no results.
pub(super) fn fill(source: Source<'_>, set: &mut WorkingSet) {
    let status = &source.snapshot.status;
    let (input, options) = (&status.input, &status.options);
    if set.dc_uuid.is_null() {
        set.dc_uuid = input.cib.attribute(input.cib.root(), "dc-uuid").map_or(null_mut(), malloc_text);
    }
    set.stonith_action = lasting_text(&options.fence_action);
    set.placement_strategy = lasting_text(options.text("placement-strategy").unwrap_or_default());
    set.stonith_timeout = options.text("stonith-timeout").and_then(parse_interval).unwrap_or(0).cast_signed();
    set.shutdown_lock = options.shutdown_lock_limit.try_into().unwrap_or(u32::MAX);
    set.priority_fencing_delay = options.priority_fencing_delay;
    set.config_hash = string_table(options.values());
    set.tickets = if input.is_configuration_only { null_mut() } else { ticket_table(status) };
    set.resources = source.snapshot.resource_list(status.resources.outermost());
    set.failed = new_xml(&failed_operations(status));
    set.op_defaults = source.xml(input.section("op_defaults"));
    set.rsc_defaults = source.xml(input.section("rsc_defaults"));
    set.template_rsc_sets = tag_table(status, "resources", "template");
    set.tags = tag_table(status, "tags", "tag");
    set.recheck_by = status.recheck.earliest().unwrap_or(0);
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
fn ticket_table(status: &Status) -> *mut GHashTable {
    let table = new_table(Some(libc::free), Some(free_ticket));
    for (name, ticket) in &status.tickets {
        let ticket = on_heap(Ticket {
            id: malloc_text(name),
            granted: ticket.is_granted.into(),
            last_granted: ticket.last_granted.unwrap_or(-1),
            standby: ticket.is_standby.into(),
            state: string_table(&ticket.attributes),
        });
        // SAFETY: a new table, which frees both
        unsafe { g_hash_table_insert(table, malloc_text(name).cast(), ticket.cast()) };
    }
    table
}

/// Creates a table with the members of each tag or template in a section. A template that nothing uses has the value null.
fn tag_table(status: &Status, section: &str, element: &str) -> *mut GHashTable {
    let (cib, table) = (&status.input.cib, new_table(Some(libc::free), Some(free_tag)));
    let children = status.input.section(section).into_iter().flat_map(|section| cib.elements(section));
    for name in children.filter(|child| cib.is_named(*child, element)).filter_map(|child| cib.id(child)) {
        let tag = match status.tags.members(name) {
            Some(members) => {
                on_heap(Tag { id: malloc_text(name), refs: list_of(members.iter().map(|id| malloc_text(id))) })
            }
            None if element == "template" => null_mut(),
            None => continue,
        };
        // SAFETY: a new table, which frees both
        unsafe { g_hash_table_insert(table, malloc_text(name).cast(), tag.cast()) };
    }
    table
}

/// Frees a ticket.
///
/// # Safety
/// It is a value of [`ticket_table`] that is not used any more.
unsafe extern "C" fn free_ticket(ticket: gpointer) {
    // SAFETY: the caller's contract
    unsafe {
        let Ticket { id, state, .. } = ticket.cast::<Ticket>().read();
        free(id);
        free_table(state.cast());
        libc::free(ticket);
    }
}

/// Frees a tag. Ignores null.
///
/// # Safety
/// It is a value of [`tag_table`] that is not used any more.
unsafe extern "C" fn free_tag(tag: gpointer) {
    // SAFETY: the caller's contract
    unsafe {
        if let Some(Tag { id, refs }) = tag.cast::<Tag>().as_ref() {
            free(*id);
            glib_sys::g_list_free_full(*refs, Some(libc::free));
        }
        libc::free(tag);
    }
}

/// Frees what an earlier call of `cluster_status()` has put into a working set, except its nodes and resources.
///
/// # Safety
/// The fields are null or own their values.
pub(crate) unsafe fn clear_results(set: &mut WorkingSet) {
    // SAFETY: the caller's contract
    unsafe {
        for table in [&mut set.config_hash, &mut set.tickets, &mut set.template_rsc_sets, &mut set.tags] {
            free_table(take(table).cast());
        }
        g_list_free(take(&mut set.nodes));
        g_list_free(take(&mut set.resources));
        free_xml(take(&mut set.failed));
    }
    set.ninstances = 0;
    set.disabled_resources = 0;
    set.blocked_resources = 0;
}

/// Frees what a caller may have put into a working set.
///
/// # Safety
/// As for [`clear_results`].
pub(crate) unsafe fn clear_inputs(set: &mut WorkingSet) {
    // SAFETY: the caller's contract
    unsafe {
        free_xml(take(&mut set.input));
        free_xml(take(&mut set.graph));
        crm_time_free(take(&mut set.now));
        free(take(&mut set.dc_uuid));
    }
}
