//! Has the controllers forget failures and histories, or invent a failure.

use super::Job;
use crate::{
    base::{Explain, Failure, Outcome, Output},
    cluster::{
        attributes::{Attributes, explain_loss},
        cib,
    },
};
use core_admin::cleanup::{Selection, TIMEOUT, change_history, forget_all, nodes_of};
use core_messages::{
    controller::{self, task},
    exit,
};
use core_status::{NodeIndex, RscId};
use core_xml::Document;
use std::{collections::HashSet, time::Duration};
use sys_pacemaker_client::{Address, Daemon};

/// Maximum number of requests whose replies are not read yet. A controller drops a client that has too many.
const UNREAD_MAX: usize = 100;

/// What the cluster forgets beside fail counts.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Extent {
    /// The histories that have a failure.
    Failures,
    /// All histories.
    Histories,
}

/// Sends requests to the local controller, and waits for their replies.
fn ask_controller(requests: &[Document], output: &mut Output) -> Outcome {
    let timeout = Duration::from_millis(TIMEOUT.into());
    let mut daemon =
        Daemon::connect_within(controller::NAME, 0, timeout).or_fail("Error connecting to the controller")?;
    let mut left = requests.len();
    if left > 0 {
        output.remark(format_args!(
            "Waiting for {left} {} from the controller",
            if left == 1 { "reply" } else { "replies" }
        ));
    }
    for batch in requests.chunks(UNREAD_MAX) {
        batch
            .iter()
            .try_for_each(|request| daemon.call(request).map(drop))
            .or_fail("Could not send the request to the controller")?;
        output.flush();
        for _ in batch {
            daemon.event().or_fail("No answer from the controller")?;
            left -= 1;
            output.remark(if left == 0 { "... got reply (done)" } else { "... got reply" });
        }
    }
    Ok(())
}

/// Returns whether the CIB is a file or a shadow. Fails for another host's, whose nodes the local daemons do not manage.
fn is_dry_run() -> Outcome<bool> {
    match (cib::selected_file(), Address::from_environment()) {
        (None, Some(_)) => Err(Failure::usage("This command needs the local daemons, and does not work with CIB_port")),
        (file, _) => Ok(file.is_some()),
    }
}

impl Job<'_> {
    fn history_request(&self, task: &str, rsc: RscId, node: NodeIndex) -> Outcome<Document> {
        change_history(self.status, task, rsc, node, std::process::id())
            .map_err(|reason| Failure::new(exit::DISCONNECT, reason))
    }

    pub(super) fn fail(&mut self) -> Outcome {
        let (rsc, node) = (self.rsc()?, self.required_node()?);
        if !self.status[rsc].is_primitive() {
            return Err(self.output.refuse(
                exit::SOFTWARE,
                format_args!("We can only process primitive resources, not {}", self.status[rsc].id),
            ));
        }
        if is_dry_run()? {
            return Err(Failure::usage("This command needs a running cluster, and not a file or a shadow"));
        }
        ask_controller(&[self.history_request(task::FAIL, rsc, node)?], self.output)
    }

    pub(super) fn forget(&mut self, extent: Extent) -> Outcome {
        let selection = Selection {
            operation: self.options.operation.as_deref().filter(|_| extent == Extent::Failures),
            interval: self.options.interval.map_or(0, |time| time.as_millis().try_into().unwrap_or(u32::MAX)),
        };
        let rsc = self.optional_rsc()?.map(|rsc| self.widen(rsc));
        let mut attributes = if is_dry_run()? {
            None
        } else {
            Some(Attributes::connect().or_fail("Could not connect to the attribute daemon")?)
        };
        let requests = match rsc {
            Some(rsc) => self.forget_of(rsc, extent, selection, attributes.as_mut())?,
            None => self.forget_of_all(extent, selection, attributes.as_mut())?,
        };
        attributes.map_or(Ok(()), |_| ask_controller(&requests, self.output))
    }

    /// Has the attribute daemon forget the fail counts of all resources. Returns the requests for the controller.
    fn forget_of_all(
        &mut self,
        extent: Extent,
        selection: Selection<'_>,
        attributes: Option<&mut Attributes>,
    ) -> Outcome<Vec<Document>> {
        let (status, node, place) = (self.status, self.node(), self.options.node.as_deref().unwrap_or("all nodes"));
        let Some(attributes) = attributes else {
            self.output.remark(format_args!("Dry run: skipping clean-up of {place} due to CIB_file"));
            return Ok(Vec::new());
        };
        let failed = selection.failed(status).into_iter().filter(|(_, place)| node.is_none_or(|node| node == *place));
        let requests = match extent {
            Extent::Failures => {
                failed.map(|(rsc, node)| self.history_request(task::DELETE, rsc, node)).collect::<Outcome<_>>()?
            }
            Extent::Histories => {
                vec![forget_all(status, node).map_err(|reason| Failure::new(exit::NO_SUCH_OBJECT, reason))?]
            }
        };
        attributes
            .command(&selection.forget_counts(status, None, node))
            .map_err(|error| explain_loss(error, self.options.node.as_deref(), None, status.input.release))
            .or_fail(format_args!("Unable to clean up all failures on {place}"))?;
        if extent == Extent::Failures {
            self.output.remark(format_args!("Cleaned up all resources on {place}"));
        }
        Ok(requests)
    }

    /// Does the same for the primitives of one resource.
    fn forget_of(
        &mut self,
        whole: RscId,
        extent: Extent,
        selection: Selection<'_>,
        mut attributes: Option<&mut Attributes>,
    ) -> Outcome<Vec<Document>> {
        let (status, failed, mut requests) = (self.status, selection.failed(self.status), Vec::new());
        // the instances of an anonymous clone share one history on each node
        let (name, mut done) = (|rsc| status.resources.fail_name(rsc), HashSet::new());
        for rsc in status.resources.primitives(whole) {
            for node in self.node().map_or_else(|| nodes_of(status, rsc, self.options.force), |node| vec![node]) {
                let (id, host) = (&status[rsc].id, &status[node].name);
                if !status[node].probes_enabled {
                    return Err(self.output.refuse(
                        exit::UNIMPLEMENTED,
                        format_args!("Unable to clean up {id} because resource discovery disabled on {host}"),
                    ));
                }
                let Some(attributes) = &mut attributes else {
                    self.output.error(format_args!("Dry run: skipping clean-up of {id} on {host} due to CIB_file"));
                    continue;
                };
                if done.insert((name(rsc), node)) {
                    if extent == Extent::Histories
                        || failed.iter().any(|(other, place)| *place == node && name(*other) == name(rsc))
                    {
                        requests.push(self.history_request(task::DELETE, rsc, node)?);
                    }
                    let request = selection.forget_counts(status, Some(rsc), Some(node));
                    attributes
                        .command(&request)
                        .map_err(|error| explain_loss(error, Some(host), None, status.input.release))
                        .or_fail(format_args!("Unable to clean up {id} failures on {host}"))?;
                }
                self.output.remark(format_args!("Cleaned up {id} on {host}"));
            }
        }
        if !self.output.is_quiet {
            self.show_obstacles(whole);
        }
        Ok(requests)
    }
}
