//! The election of the writer.

use crate::{Action, Attributes, outbox::Need};
use core_messages::{attributes, election::Vote};
use core_peers::election::{Standing, Step};
use core_types::{Level, Now};
use core_xml::Document;
use std::time::Duration;

/// Time in which a member that got the vote of this one must have sent its table. Longer than an election takes.
const WRITER_TIMEOUT: Duration = Duration::from_secs(130);

impl Attributes {
    /// Starts an election unless the writer is known or an election is in progress.
    pub(crate) fn start_election_if_needed(&mut self, now: Now) {
        if self.writer.is_none() && self.election.standing() != Standing::Voting {
            let text = "Starting an election to determine the writer";
            self.log(Level::Info, "attrd_start_election_if_needed", text);
            let step = self.election.start(now);
            self.apply_election_step(Some(step), now);
        }
    }

    /// Sends the vote or no-vote that an election requires. After a win, becomes the writer, sends its table to all and
    /// reads the CIB.
    pub(crate) fn apply_election_step(&mut self, step: Option<Step>, now: Now) {
        match step {
            None => {}
            Some(Step::Vote(vote)) => {
                (self.writer, self.writer_due) = (None, None);
                self.outbox.clear();
                self.add_action(Action::Send(None, vote.document(None, self.release)));
            }
            Some(Step::Concede(host, vote)) => {
                let message = vote.document(Some(&host.name), self.release);
                self.add_action(Action::Send(Some(host.name.into()), message));
                self.writer = self.election.better_member().map(|better| better.name.clone());
                self.writer_due = Some(now.monotonic + WRITER_TIMEOUT);
                self.outbox.clear();
            }
            Some(Step::Won) => {
                self.log(Level::Info, "election_check", "election-attrd won by local node");
                let before = self.writer.replace(self.own.name.clone());
                let text =
                    format!("Recorded local node as attribute writer (was {})", before.as_deref().unwrap_or("unset"));
                self.log(Level::Notice, "attrd_declare_winner", text);
                self.confirm_own_values();
                self.send_table(None);
                self.outbox.take_over();
                // After a merge, the other nodes' CIBs lack values that the local one has.
                self.queue_all(Need::Always);
                self.queue_all_alerts();
            }
        }
    }

    /// Handles a vote or no-vote of a member.
    pub(crate) fn handle_vote(&mut self, from: &str, message: &Document, now: Now) {
        match Vote::of(message) {
            Some(vote) => {
                let step = self.election.receive(from, &vote, now);
                self.apply_election_step(step, now);
            }
            None => {
                let text = format!("Ignoring election op from {from}: it is no valid vote");
                self.log(Level::Info, "attrd_handle_election_op", text);
            }
        }
    }

    /// Returns whether the sender of a table claims to be the writer, and records it as such outside of elections. If
    /// this daemon is the writer as well, starts an election.
    pub(crate) fn check_writer(&mut self, from: &str, message: &Document, now: Now) -> bool {
        const FUNCTION: &str = "attrd_check_for_new_writer";
        if attributes::election_state_of(message) != Some(Standing::Won as i32) {
            return false;
        }
        if self.is_writer() && !self.is_local_node(from) {
            let text = format!("Detected another attribute writer ({from}), starting new election");
            self.log(Level::Notice, FUNCTION, text);
            let step = self.election.start(now);
            self.apply_election_step(Some(step), now);
        } else if self.election.standing() != Standing::Voting {
            self.writer_due = None;
            if self.writer.as_ref().is_none_or(|writer| writer != from) {
                let before = self.writer.replace(from.into());
                let text =
                    format!("Recorded new attribute writer: {from} (was {})", before.as_deref().unwrap_or("unset"));
                self.log(Level::Notice, FUNCTION, text);
            }
        }
        true
    }
}
