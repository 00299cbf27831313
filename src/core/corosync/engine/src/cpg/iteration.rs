//! Iterations over groups and their members.

use crate::cpg::processes::{Process, Processes};
use core_corosync_messages::cpg::GroupName;
use core_corosync_messages::cpg::ipc::iteration;
use core_types::{ConnId, CsError, NodeId};
use std::collections::BTreeMap;

/// Maximum number of iterations of one connection at the same time. Above it, requests fail with CS_ERR_NO_MEMORY.
const ITERATIONS_MAX: usize = 256;

/// A client's snapshot of groups or members, and its position in it.
struct Iteration {
    conn: ConnId,
    items: Vec<Process>,
    next: usize,
}

/// All iterations, by the daemon's handle.
#[derive(Default)]
pub(crate) struct Iterations {
    active: BTreeMap<u64, Iteration>,
    last: u64,
}

impl Iterations {
    /// Starts an iteration of type `kind` over a snapshot of the groups, and returns its handle. Returns `NoMemory` if
    /// the connection has [`ITERATIONS_MAX`] of them.
    pub(crate) fn start(
        &mut self,
        conn: ConnId,
        processes: &Processes,
        kind: u32,
        group: &GroupName,
    ) -> Result<u64, CsError> {
        if self.active.values().filter(|iteration| iteration.conn == conn).count() >= ITERATIONS_MAX {
            return Err(CsError::NoMemory);
        }
        self.last += 1;
        self.active.insert(self.last, Iteration { conn, items: list_items(processes, kind, group), next: 0 });
        Ok(self.last)
    }

    /// Returns the next item, or CS_ERR_NO_SECTIONS after the last one. The iteration then starts again, as in the reference.
    pub(crate) fn next(&mut self, conn: ConnId, handle: u64) -> Result<Process, CsError> {
        let iteration = self.active.get_mut(&handle).filter(|iteration| iteration.conn == conn);
        let iteration = iteration.ok_or(CsError::Library)?;
        let item = iteration.items.get(iteration.next).copied();
        iteration.next = if item.is_some() { iteration.next + 1 } else { 0 };
        item.ok_or(CsError::NoSections)
    }

    /// Ends an iteration. Returns `Library` if the connection has none with this handle.
    pub(crate) fn finish(&mut self, conn: ConnId, handle: u64) -> Result<(), CsError> {
        self.active.get(&handle).filter(|iteration| iteration.conn == conn).ok_or(CsError::Library)?;
        self.active.remove(&handle);
        Ok(())
    }

    /// Ends all iterations of a connection.
    pub(crate) fn finish_all(&mut self, conn: ConnId) {
        self.active.retain(|_, iteration| iteration.conn != conn);
    }
}

/// Returns the items in the reference's order: the newest group first, and in each its first member, then the others in
/// reverse order.
fn list_items(processes: &Processes, kind: u32, group: &GroupName) -> Vec<Process> {
    let mut groups: Vec<(Process, Vec<Process>)> = Vec::new();
    for process in processes.iter() {
        if kind == iteration::ONE_GROUP && !process.group.is(group) {
            continue;
        }
        match groups.iter_mut().find(|(first, _)| first.group.is(&process.group)) {
            Some((_, rest)) if kind != iteration::NAME_ONLY => rest.push(*process),
            Some(_) => {}
            None if kind == iteration::NAME_ONLY => {
                groups.push((Process::new(NodeId(0), 0, process.group), Vec::new()));
            }
            None => groups.push((*process, Vec::new())),
        }
    }
    let in_group = |(first, rest): (Process, Vec<Process>)| std::iter::once(first).chain(rest.into_iter().rev());
    groups.into_iter().rev().flat_map(in_group).collect()
}
