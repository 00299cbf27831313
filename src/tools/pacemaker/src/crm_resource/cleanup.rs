//! Has the controllers forget failures and histories, or invent a failure.

use super::Job;
use crate::{
    base::{Failure, Outcome},
    cluster::{attributes::explain_loss, cib},
};
use cluster_client::shared::cleanup::{self, Daemons, Histories};
use core_admin::cleanup::{Cleanup, Extent, Selection, change_history};
use core_messages::{controller::task, exit};
use core_status::RscId;
use pacemaker_client::cib::Address;

/// Returns whether the CIB is a file or a shadow. Fails for another host's, whose nodes the local daemons do not manage.
fn is_dry_run() -> Outcome<bool> {
    match (cib::selected_file(), Address::from_environment()) {
        (None, Some(_)) => Err(Failure::usage("This command needs the local daemons, and does not work with CIB_port")),
        (file, _) => Ok(file.is_some()),
    }
}

impl Job<'_> {
    /// Describes a failure of the daemons. `counts` are the fail counts that were to be removed, on `node` or on all.
    fn explain(&self, failure: cleanup::Failure, counts: &str, node: Option<&str>) -> Failure {
        use cleanup::Failure::{Counts, NoAttributeDaemon, NoController, Unanswered, Unsent};
        match failure {
            NoController(error) => Failure::of_request("Error connecting to the controller", error),
            NoAttributeDaemon(error) => Failure::of_request("Could not connect to the attribute daemon", error),
            Counts(error) => Failure::of_request(
                format_args!("Unable to clean up {counts} failures on {}", node.unwrap_or("all nodes")),
                explain_loss(error, node, None, self.status.input.release),
            ),
            Unsent(error) => Failure::of_request("Could not send the request to the controller", error),
            Unanswered(error) => Failure::of_request("No answer from the controller", error),
        }
    }

    /// Does the same for a step that is about no particular resource.
    fn failure(&self, failure: cleanup::Failure) -> Failure {
        self.explain(failure, "all", self.options.node.as_deref())
    }

    /// Waits for all replies, and shows each.
    fn await_replies(&mut self, mut histories: Histories) -> Outcome {
        let total = histories.sent();
        if total > 0 {
            let replies = if total == 1 { "reply" } else { "replies" };
            self.output.remark(format_args!("Waiting for {total} {replies} from the controller"));
            self.output.flush();
        }

        for left in (0..total).rev() {
            histories.await_results(left).map_err(|failure| self.failure(failure))?;
            self.output.remark(if left == 0 { "... got reply (done)" } else { "... got reply" });
        }
        Ok(())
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

        let request = change_history(self.status, task::FAIL, rsc, node, std::process::id())
            .map_err(|reason| Failure::new(exit::DISCONNECT, reason))?;
        let mut histories = Histories::connect(self.status).map_err(|failure| self.failure(failure))?;
        histories.send(request).map_err(|failure| self.failure(failure))?;
        self.await_replies(histories)
    }

    pub(super) fn forget(&mut self, extent: Extent) -> Outcome {
        let selection = Selection {
            operation: self.options.operation.as_deref().filter(|_| extent == Extent::Failures),
            interval: self.options.interval.map_or(0, |time| time.as_millis().try_into().unwrap_or(u32::MAX)),
        };
        let rsc = self.optional_rsc()?.map(|rsc| self.widen(rsc));
        let cleanup = Cleanup::new(self.status, extent, selection, self.node());

        let daemons = if is_dry_run()? { None } else { Some(Daemons::connect(self.status)) };
        let mut daemons = daemons.transpose().map_err(|failure| self.failure(failure))?;
        match rsc {
            Some(rsc) => self.forget_of(rsc, cleanup, daemons.as_mut())?,
            None => self.forget_of_all(extent, &cleanup, daemons.as_mut())?,
        }
        daemons.map_or(Ok(()), |daemons| self.await_replies(daemons.histories))
    }

    /// Has the daemons forget the fail counts and histories of all resources.
    fn forget_of_all(&mut self, extent: Extent, cleanup: &Cleanup<'_>, daemons: Option<&mut Daemons>) -> Outcome {
        let place = self.options.node.as_deref().unwrap_or("all nodes");
        let Some(daemons) = daemons else {
            self.output.remark(format_args!("Dry run: skipping clean-up of {place} due to CIB_file"));
            return Ok(());
        };

        let code = if extent == Extent::Failures { exit::DISCONNECT } else { exit::NO_SUCH_OBJECT };
        let step = cleanup.step_for_all().map_err(|reason| Failure::new(code, reason))?;
        daemons.carry_out(step).map_err(|failure| self.failure(failure))?;

        if extent == Extent::Failures {
            self.output.remark(format_args!("Cleaned up all resources on {place}"));
        }
        Ok(())
    }

    /// Does the same for the primitives of one resource.
    fn forget_of(&mut self, whole: RscId, mut cleanup: Cleanup<'_>, mut daemons: Option<&mut Daemons>) -> Outcome {
        let status = self.status;
        for (rsc, node) in cleanup.places(whole, self.options.force) {
            let (id, host) = (&status[rsc].id, &status[node].name);
            if !status[node].probes_enabled {
                return Err(self.output.refuse(
                    exit::UNIMPLEMENTED,
                    format_args!("Unable to clean up {id} because resource discovery disabled on {host}"),
                ));
            }
            let Some(daemons) = &mut daemons else {
                self.output.error(format_args!("Dry run: skipping clean-up of {id} on {host} due to CIB_file"));
                continue;
            };

            if let Some(step) = cleanup.step(rsc, node).map_err(|reason| Failure::new(exit::DISCONNECT, reason))? {
                daemons.carry_out(step).map_err(|failure| self.explain(failure, id, Some(host)))?;
            }
            self.output.remark(format_args!("Cleaned up {id} on {host}"));
        }

        if !self.output.is_quiet {
            self.show_obstacles(whole);
        }
        Ok(())
    }
}
