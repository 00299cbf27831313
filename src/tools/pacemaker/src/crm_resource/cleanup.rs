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
use core_status::{NodeIndex, RscId, Status};
use core_xml::Document;
use pacemaker_admin::nodes;
use pacemaker_client::{Daemon, cib::Address};
use std::{collections::HashSet, time::Duration};

/// Maximum number of requests whose replies are not read yet. Upstream's controller drops a client that has too many.
const UNREAD_MAX: usize = 100;

/// What the cluster forgets beside fail counts.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Extent {
    /// The histories that have a failure.
    Failures,
    /// All histories.
    Histories,
}

/// The local controller, and the replies that it owes.
struct Controller {
    daemon: Daemon,
    sent: usize,
    answered: usize,
    /// Maximum number of replies that it may owe when the next request to any daemon is sent.
    unread_max: usize,
}

impl Controller {
    fn connect(status: &Status) -> Outcome<Controller> {
        let timeout = Duration::from_millis(TIMEOUT.into());
        let daemon =
            Daemon::connect_within(controller::NAME, 0, timeout).or_fail("Error connecting to the controller")?;

        // A remote node's requests reach the daemons over the connection on which the controller also deletes that node's histories.
        // Pacemaker 3.0.2 drops those that arrive meanwhile.
        let has_remote_nodes = status.nodes.ids().any(|node| status[node].connection.is_some());
        let is_local_node_remote =
            || nodes::describe(None, timeout, status.input.release).ok().flatten().is_some_and(|node| node.is_remote);
        let unread_max = if has_remote_nodes && is_local_node_remote() { 0 } else { UNREAD_MAX };
        Ok(Controller { daemon, sent: 0, answered: 0, unread_max })
    }

    fn send(&mut self, request: &Document) -> Outcome {
        self.daemon.call(request).or_fail("Could not send the request to the controller")?;
        self.sent += 1;
        self.await_replies(self.sent.saturating_sub(self.unread_max))
    }

    /// Waits until this many requests have their replies.
    fn await_replies(&mut self, count: usize) -> Outcome {
        while self.answered < count {
            self.daemon.event().or_fail("No answer from the controller")?;
            self.answered += 1;
        }
        Ok(())
    }

    /// Waits for all replies, and shows each.
    fn finish(mut self, output: &mut Output) -> Outcome {
        let total = self.sent;
        if total > 0 {
            let replies = if total == 1 { "reply" } else { "replies" };
            output.remark(format_args!("Waiting for {total} {replies} from the controller"));
            output.flush();
        }
        for count in 1..=total {
            self.await_replies(count)?;
            output.remark(if count == total { "... got reply (done)" } else { "... got reply" });
        }
        Ok(())
    }
}

/// The connections for a cleanup. Both are open before it begins, so that a history is deleted right after its fail count.
/// A plan between the two would start the resource without a probe, although the administrator may have started it elsewhere.
struct Daemons {
    controller: Controller,
    attributes: Attributes,
}

impl Daemons {
    fn connect(status: &Status) -> Outcome<Daemons> {
        let controller = Controller::connect(status)?;
        let attributes = Attributes::connect().or_fail("Could not connect to the attribute daemon")?;
        Ok(Daemons { controller, attributes })
    }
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
            if !self.status.has(core_types::Change::ResourceToolChecksOptions) {
                return Err(Failure::usage("This command needs a running cluster, and not a file or a shadow"));
            }
            let (name, host) = (self.name()?, &self.status[node].name);
            self.output.error(format_args!("Dry run: skipping fail of {name} on {host} due to CIB_file"));
            return Ok(());
        }

        let request = self.history_request(task::FAIL, rsc, node)?;
        let mut controller = Controller::connect(self.status)?;
        controller.send(&request)?;
        controller.finish(self.output)
    }

    pub(super) fn forget(&mut self, extent: Extent) -> Outcome {
        let selection = Selection {
            operation: self.options.operation.as_deref().filter(|_| extent == Extent::Failures),
            interval: self.options.interval.map_or(0, |time| time.as_millis().try_into().unwrap_or(u32::MAX)),
        };
        let rsc = self.optional_rsc()?.map(|rsc| self.widen(rsc));
        let mut daemons = if is_dry_run()? { None } else { Some(Daemons::connect(self.status)?) };
        match rsc {
            Some(rsc) => self.forget_of(rsc, extent, selection, daemons.as_mut())?,
            None => self.forget_of_all(extent, selection, daemons.as_mut())?,
        }
        daemons.map_or(Ok(()), |daemons| daemons.controller.finish(self.output))
    }

    /// Has the daemons forget the fail counts and histories of all resources.
    fn forget_of_all(&mut self, extent: Extent, selection: Selection<'_>, daemons: Option<&mut Daemons>) -> Outcome {
        let (status, node, place) = (self.status, self.node(), self.options.node.as_deref().unwrap_or("all nodes"));
        let Some(Daemons { controller, attributes }) = daemons else {
            self.output.remark(format_args!("Dry run: skipping clean-up of {place} due to CIB_file"));
            return Ok(());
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
        requests.iter().try_for_each(|request| controller.send(request))?;
        if extent == Extent::Failures {
            self.output.remark(format_args!("Cleaned up all resources on {place}"));
        }
        Ok(())
    }

    /// Does the same for the primitives of one resource.
    fn forget_of(
        &mut self,
        whole: RscId,
        extent: Extent,
        selection: Selection<'_>,
        mut daemons: Option<&mut Daemons>,
    ) -> Outcome {
        let (status, failed) = (self.status, selection.failed(self.status));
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
                let Some(Daemons { controller, attributes }) = &mut daemons else {
                    self.output.error(format_args!("Dry run: skipping clean-up of {id} on {host} due to CIB_file"));
                    continue;
                };
                if done.insert((name(rsc), node)) {
                    let loses_history = extent == Extent::Histories
                        || failed.iter().any(|(other, place)| *place == node && name(*other) == name(rsc));
                    let deletion = loses_history.then(|| self.history_request(task::DELETE, rsc, node)).transpose()?;

                    let request = selection.forget_counts(status, Some(rsc), Some(node));
                    attributes
                        .command(&request)
                        .map_err(|error| explain_loss(error, Some(host), None, status.input.release))
                        .or_fail(format_args!("Unable to clean up {id} failures on {host}"))?;
                    deletion.iter().try_for_each(|deletion| controller.send(deletion))?;
                }
                self.output.remark(format_args!("Cleaned up {id} on {host}"));
            }
        }
        if !self.output.is_quiet {
            self.show_obstacles(whole);
        }
        Ok(())
    }
}
