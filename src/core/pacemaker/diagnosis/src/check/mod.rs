//! Finds out what a cluster would not survive: it simulates each single fault, and looks for well-known mistakes.

mod accepted;
mod causes;
mod disks;
mod fault;
mod mistakes;
mod surroundings;
mod timeouts;

pub use accepted::Accepted;
pub use fault::{Down, Fault, Outlook};
pub use surroundings::{Corosync, Sbd, Surroundings, Votes};

use crate::{
    Finding, Services, Severity,
    forecast::{Forecast, delegates, input_like},
};
use core_fencer::Coverage;
use core_scheduler::{Events, inject};
use core_status::{Input, RscFlags, Status};
use std::{collections::VecDeque, sync::Arc};

/// A cluster at rest, on which faults are tried.
#[derive(Clone, Debug)]
struct Bench {
    status: Status,
    services: Services,
    coverage: Arc<Coverage>,
    votes: Votes,
}

/// A check that is under way or complete.
///
/// [`Check::new`] finds the mistakes. [`Check::step`] then simulates the faults, the losses of nodes first, a few at a time,
/// so that the caller can show progress, pause, or use several threads.
#[derive(Debug)]
pub struct Check {
    bench: Bench,
    mistakes: Vec<Finding>,
    accepted: Accepted,
    faults: VecDeque<Fault>,
    outlooks: Vec<Outlook>,
}

/// The simulation of one fault. It can run in any thread.
#[derive(Debug)]
pub struct Trial {
    bench: Bench,
    fault: Fault,
    /// For the failure of a device: what follows the same loss while it works.
    loss: Option<Outlook>,
}

impl Trial {
    /// Simulates the fault.
    #[must_use]
    pub fn run(self) -> Outlook {
        self.bench.try_fault(self.fault, self.loss)
    }
}

/// Returns the state of a cluster. A CIB without the state of any node stands for a cluster whose nodes have all just started.
pub(crate) fn started(input: Input) -> Status {
    let status = Status::read(input);
    let cib = &status.input.cib;
    if cib.child(cib.root(), Some("status")).is_some_and(|section| cib.child(section, Some("node_state")).is_some()) {
        return status;
    }
    let members = status.nodes.ids().filter(|node| !status.is_guest_or_remote(*node));
    let events = Events {
        quorum: Some("1".to_owned()),
        up: members.map(|node| status[node].name.clone()).collect(),
        ..Events::default()
    };
    after(&status, &events)
}

/// Returns the state after events that only name the cluster's nodes.
fn after(status: &Status, events: &Events) -> Status {
    let input = &status.input;
    match inject(status, input.cib.clone(), events, input.now.timestamp()) {
        Ok((mut cib, _)) => {
            // as the controller does: `no-quorum-policy=suicide` only holds for a partition that has had quorum
            if status.options.has_quorum {
                cib.set_attribute(cib.root(), "no-quorum-panic", "1");
            }
            Status::read(input_like(input, cib))
        }
        Err(_) => status.clone(),
    }
}

/// For the failure of a device, returns what follows the same loss while it works: the first outlook for its node.
fn plain_loss(outlooks: &[Outlook], fault: &Fault) -> Option<Outlook> {
    let is_about_device = matches!(fault, Fault::LossWithoutDevice { .. });
    outlooks.iter().find(|outlook| is_about_device && outlook.fault.node() == fault.node()).cloned()
}

impl Check {
    /// Begins a check. It is about the cluster as it will be when it has done what it has to do now.
    #[must_use]
    pub fn new(input: Input, surroundings: &Surroundings) -> Check {
        let status = started(input);
        let mut coverage = Coverage::read(&status.input, surroundings.sbd_timeout());
        for device in
            status.resources.all_primitives().into_iter().filter(|rsc| status[*rsc].is(RscFlags::FENCE_DEVICE))
        {
            for node in causes::nodes_of_failed_device(&status, device) {
                coverage.remove(&status.resources.definition(device).id, node);
            }
        }
        let members = delegates(&status);
        let forecast = Forecast::of(status.clone(), &|node| coverage.can_fence(node, &members, None));
        let input = &forecast.last.status().input;
        let status =
            if forecast.plans.is_empty() { status } else { Status::read(input_like(input, input.cib.clone())) };
        let votes = surroundings.corosync.as_ref().map_or_else(|| Votes::assume(&status), |own| own.votes.clone());
        let bench = Bench { status, services: forecast.services, coverage: Arc::new(coverage), votes };
        let mistakes = mistakes::find(&bench, surroundings, &forecast.last);
        let accepted = surroundings.accepted.clone();
        Check { faults: bench.faults().into(), mistakes, accepted, bench, outlooks: Vec::new() }
    }

    /// Simulates the next fault. Returns false if none was left.
    pub fn step(&mut self) -> bool {
        let Some(fault) = self.faults.pop_front() else { return false };
        let loss = plain_loss(&self.outlooks, &fault);
        self.outlooks.push(self.bench.try_fault(fault, loss));
        true
    }

    /// Has `run` simulate up to `count` faults of one kind, and return their outlooks in the same order. Returns false if no
    /// fault was left.
    pub fn step_by(&mut self, count: usize, run: impl FnOnce(Vec<Trial>) -> Vec<Outlook>) -> bool {
        let Some(kind) = self.faults.front().map(Fault::kind) else { return false };
        let count = self.faults.iter().take(count).take_while(|fault| fault.kind() == kind).count();
        // threads cannot share a state, because it has caches
        let prepare = |fault| Trial { bench: self.bench.clone(), loss: plain_loss(&self.outlooks, &fault), fault };
        let outlooks = run(self.faults.drain(..count).map(prepare).collect());
        self.outlooks.extend(outlooks);
        true
    }

    /// Returns the number of faults that were simulated, and the number of all.
    #[must_use]
    pub fn progress(&self) -> (usize, usize) {
        (self.outlooks.len(), self.outlooks.len() + self.faults.len())
    }

    /// Returns whether all services come back after the loss of any one node. `None` until all losses were simulated.
    #[must_use]
    pub fn survives_any_loss(&self) -> Option<bool> {
        let mut losses = self.outlooks.iter().filter(|outlook| matches!(outlook.fault, Fault::Loss { .. }));
        (!matches!(self.faults.front(), Some(Fault::Loss { .. }))).then(|| losses.all(Outlook::is_survived))
    }

    /// Returns what happens after each fault that was simulated.
    #[must_use]
    pub fn outlooks(&self) -> &[Outlook] {
        &self.outlooks
    }

    /// Returns the mistakes and the faults that the cluster does not survive, the worst ones first.
    #[must_use]
    pub fn findings(&self) -> Vec<Finding> {
        let all = self.outlooks.iter().flat_map(Outlook::findings).chain(self.mistakes.iter().cloned());
        let mut findings: Vec<Finding> = all.map(|finding| self.accepted.apply(finding)).collect();
        findings.sort_by_key(|finding| std::cmp::Reverse(finding.severity));
        findings
    }

    /// Returns the worst severity of the findings.
    #[must_use]
    pub fn severity(&self) -> Severity {
        Severity::of(&self.findings())
    }
}
