//! Answers why a resource has stopped or moved, or why a node was lost or fenced.
//!
//! All evidence becomes facts of a [`Journal`]: what the service has recorded, the fencer's history, and the scheduler's saved
//! inputs. The result is one [`Explanation`].

mod node;
mod replay;

use crate::{
    NetworkFault,
    journal::{Absence, Account, Fact, Journal, Millis, Observation, Origin, Present},
    shell_word,
};
use core_messages::fencer::HistoryEntry;
use core_status::{Input, Status};
use core_types::paths;
use replay::Replay;
use std::{cell::OnceCell, ops::Range};

/// The scheduler's saved inputs, the newest first.
pub struct SavedInputs<'a> {
    /// Their number.
    pub count: usize,
    /// Returns the input at a position, with the time of its transition. The error is a text for users.
    pub read: &'a dyn Fn(usize) -> Result<Input, String>,
    /// Returns the path of the input at a position.
    pub path: &'a dyn Fn(usize) -> String,
}

/// The running cluster.
pub struct Live {
    /// Its CIB.
    pub input: Input,
    /// The name of this node.
    pub node: String,
    /// The fencer's history, the newest first.
    pub fencing: Vec<HistoryEntry>,
    /// The faults that Corosync reports.
    pub faults: Vec<NetworkFault>,
}

/// A question, and all that can answer it.
pub struct Question<'a> {
    /// The id of a resource, or the name of a node.
    pub name: &'a str,
    /// The latest time of interest. `None` is the present.
    pub until: Option<Millis>,
    /// This node's journal. It is empty if there is none.
    pub journal: Journal,
    /// Whether the journal reaches up to that time.
    pub is_journal_current: bool,
    /// `None` if the cluster does not answer, or was not asked.
    pub live: Option<Live>,
    /// See [`SavedInputs`].
    pub inputs: SavedInputs<'a>,
    /// Formats a time.
    pub clock: &'a dyn Fn(Millis) -> String,
}

/// The answer to a [`Question`]. Its parts are told in this order.
#[derive(Debug, Default)]
pub struct Explanation<'a> {
    /// What matters more than the rest, as sentences.
    preface: Vec<String>,
    /// The last time that the resource was active on several nodes.
    pub double_run: Option<&'a Observation>,
    /// The resource's interruption as the journal has it, and as the DC has planned it. The last one has the best known cause.
    pub accounts: Vec<Account<'a>>,
    /// When the node left after its last absence, and how, as sentences.
    departure: Option<(Millis, Vec<String>)>,
    /// The node's last loss or fencing.
    pub absence: Option<Absence<'a>>,
    /// When the scheduler decided to fence the node, and why.
    decision: Option<(Millis, String)>,
    /// The saved input with the decision.
    pub input: Option<String>,
    /// The node whose fencing is awaited.
    pub awaits_fencing_of: Option<String>,
    /// The nodes that know more: those that saw the cause, or may have later inputs.
    pub ask: Vec<String>,
    /// What limits the answer, as sentences.
    pub remarks: Vec<String>,
    /// Whether it has a cause, and no other node is known to have a later one.
    pub is_complete: bool,
}

impl Explanation<'_> {
    /// Returns when the interruption or the absence began.
    #[must_use]
    pub fn at(&self) -> Option<Millis> {
        let of_resource = self.accounts.last().map(|account| account.interruption.at);
        let of_node = self.departure.as_ref().map(|(at, _)| *at).or(self.absence.as_ref().map(|own| own.at));
        of_resource.or(of_node).or(self.decision.as_ref().map(|(at, _)| *at))
    }

    /// Returns the paragraphs. `clock` formats a time.
    #[must_use]
    pub fn tell(&self, clock: &dyn Fn(Millis) -> String) -> Vec<String> {
        let mut told = self.preface.clone();
        told.extend(self.double_run.map(|own| format!("{own} at {}. Check its data for damage.", clock(own.at))));
        told.extend(self.accounts.iter().flat_map(|account| account.tell(clock)));

        let absence = self.absence.as_ref().map_or_default(|absence| absence.tell(clock));
        if let Some((_, departure)) = &self.departure {
            told.extend_from_slice(departure);
            told.extend((!absence.is_empty()).then(|| format!("Before that: {}", absence.join(" "))));
        } else {
            told.extend(absence);
        }
        if let Some((at, reason)) = &self.decision {
            told.push(format!("The scheduler decided to fence it at {}: '{reason}'.", clock(*at)));
        }

        if !self.ask.is_empty()
            && let Some(first) = told.first_mut()
        {
            *first += &format!(" For the cause, ask on {}.", self.ask.join(" or "));
        }
        [told, self.remarks.clone()].concat()
    }
}

/// The search for the answer to a question.
pub struct Inquiry<'a> {
    question: Question<'a>,
    until: Millis,
    status: Option<Status>,
    /// The resource in the running cluster.
    present: Option<Present>,
    replay: OnceCell<Replay>,
}

impl<'a> Inquiry<'a> {
    /// Returns whether a journal has the whole answer: an interruption that has ended, with its cause.
    #[must_use]
    pub fn is_settled(journal: &Journal, name: &str, until: Millis) -> bool {
        let last = journal.account(name, until, None).map(|account| account.interruption);
        last.is_some_and(|own| own.end.is_some() && own.loss.cause.origin != Origin::Unseen)
            && journal.last_absence(name, Millis::MAX, None).is_none()
    }

    /// Adds the fencer's history to the journal's facts.
    #[must_use]
    pub fn new(mut question: Question<'a>) -> Inquiry<'a> {
        let live = question.live.as_ref();
        for entry in question.journal.missed_fencings(live.map_or(&[], |live| &live.fencing)) {
            question.journal.add(entry);
        }
        Inquiry {
            until: question.until.unwrap_or(Millis::MAX),
            status: live.map(|live| Status::read(live.input.clone())),
            present: live.and_then(|live| Present::of(live.input.clone(), question.name)),
            replay: OnceCell::new(),
            question,
        }
    }

    /// Answers the question.
    ///
    /// # Errors
    /// A text for users, if nothing knows the name or no input can be read.
    pub fn explain(&self) -> Result<Explanation<'_>, String> {
        let mut explanation = Explanation::default();
        let has_record = self.add_record(&mut explanation);

        // A remote node has the name of its connection, so it can be both.
        let is_resource = has_record || self.present.is_some();
        let has_absence = self.question.journal.last_absence(self.question.name, self.until, None).is_some();
        if (!is_resource || has_absence) && self.add_node(&mut explanation) {
            return Ok(explanation);
        }
        if !explanation.is_complete {
            let found = self.add_plan(&mut explanation);
            if found.is_err() && !is_resource && self.add_decision(&mut explanation, 0..self.until) {
                return Ok(explanation);
            }
            found.or_else(|error| if has_record { Ok(()) } else { Err(error) })?;
        }

        if let Some(account) = explanation.accounts.last() {
            explanation.awaits_fencing_of = account.awaited_fencing().map(str::to_owned);
        }
        Ok(explanation)
    }

    /// Adds what the journal has about the resource. Returns whether it has anything. One that has ended too early only answers
    /// if the cluster does not.
    fn add_record<'b>(&'b self, explanation: &mut Explanation<'b>) -> bool {
        let Question { name, journal, is_journal_current, live, .. } = &self.question;
        if !is_journal_current && live.is_some() {
            return false;
        }
        let account = journal.account(name, self.until, self.present.as_ref());

        // With `multiple-active=block`, or in maintenance, no interruption follows a double run.
        let since = account.as_ref().map_or(0, |account| account.incident_start);
        explanation.double_run = journal.last_double_run(name, &(since..self.until), self.present.as_ref());
        explanation.is_complete = explanation.double_run.is_some();
        let Some(account) = account else { return explanation.is_complete };

        let own = account.interruption;
        explanation.is_complete |= own.loss.cause.origin != Origin::Unseen;
        if !explanation.is_complete {
            explanation.ask = self.find_witnesses(&(own.at - own.unnoticed().unwrap_or(0)..own.at));
        }
        explanation.accounts.push(account);
        true
    }

    /// Adds what the DC has planned for the resource, unless that is older than the journal's interruption.
    fn add_plan<'b>(&'b self, explanation: &mut Explanation<'b>) -> Result<(), String> {
        let Question { name, until, live, inputs, clock, .. } = &self.question;
        let present = self.present.as_ref();
        let replay = self.replay.get_or_init(|| {
            let awaited = if until.is_none() { present.zip(live.as_ref()) } else { None };
            let awaited = awaited.and_then(|(present, live)| Replay::of_awaited(present, &live.fencing));
            awaited.unwrap_or_else(|| Replay::of(name, self.until, present, inputs))
        });
        let account = replay.story.as_ref().and_then(|story| {
            let mut account = replay.journal.account(&story.end().resource, Millis::MAX, present)?;
            account.planned = Some(story);
            Some(account)
        });
        let others = if replay.unexplained_at.is_some() { self.find_former_dcs() } else { Vec::new() };

        if let Some(seen) = explanation.accounts.first().map(|own| own.interruption) {
            let earliest = seen.unnoticed().map_or(0, |time| seen.at - time - 1000);
            if !others.is_empty() || account.as_ref().is_none_or(|own| own.interruption.at < earliest) {
                return Ok(());
            }
        } else if !replay.is_known {
            let unknown =
                format!("Neither the cluster nor a saved input has a resource {name} or a fenced node of that name");
            return Err(replay.error.clone().unwrap_or(unknown));
        } else if !others.is_empty()
            && let Some(at) = replay.unexplained_at
        {
            let (at, directory) = (clock(at), paths::SCHEDULER_INPUTS);
            explanation.preface.push(format!(
                "Another node was the DC when {name} last started or stopped, at {at}. Its files are in {directory}."
            ));
        } else if account.is_none() {
            explanation.preface.push(format!("{name} neither stops nor moves in the {} saved inputs.", inputs.count));
        }

        explanation.input = replay.source.map(inputs.path);
        if let Some(path) = &explanation.input {
            explanation.remarks.extend([
                "This is what the scheduler planned. Its saved inputs do not show whether all of it was done."
                    .to_owned(),
                format!("For the scores, run: cluster-status explain {} {}", shell_word(name), shell_word(path)),
            ]);
        }
        explanation.remarks.extend(replay.error.iter().map(|error| format!("An input was left out: {error}.")));
        if self.question.is_journal_current && explanation.accounts.is_empty() {
            explanation.remarks.extend(self.tell_journal_limits());
        }
        explanation.is_complete = account.is_some() && others.is_empty();
        explanation.accounts.extend(account);
        explanation.ask = others;
        Ok(())
    }

    /// Tells the times that a current journal does not cover.
    fn tell_journal_limits(&self) -> Option<String> {
        let Question { name, journal, clock, .. } = &self.question;
        let begin = clock(journal.entries().iter().find(|entry| matches!(entry.fact, Fact::Gap(_)))?.at);
        let gap = journal.entries().iter().rev().find_map(|entry| match entry.fact {
            Fact::Gap(Some(since)) if since <= self.until => Some([since, entry.at].map(clock)),
            _ => None,
        });
        let gap = gap.map_or_default(|[from, to]| {
            format!(" But this node saw nothing from {from} to {to}: ask another one about that time.")
        });
        Some(format!("The journal begins at {begin}, and has no such interruption of {name}.{gap}"))
    }

    /// Returns the other cluster nodes that match.
    fn other_members(&self, is_meant: impl Fn(&Status, core_status::NodeIndex) -> bool) -> Vec<String> {
        let Some((status, live)) = self.status.as_ref().zip(self.question.live.as_ref()) else { return Vec::new() };
        let members = status.nodes.ids().filter(|node| !status.is_guest_or_remote(*node) && is_meant(status, *node));
        members.map(|node| status[node].name.clone()).filter(|name| !name.eq_ignore_ascii_case(&live.node)).collect()
    }

    /// Returns the nodes that may have other inputs: the DC, or all others if this one is the DC.
    fn find_former_dcs(&self) -> Vec<String> {
        let dc = self.other_members(|status, node| status.dc == Some(node));
        if dc.is_empty() { self.other_members(|_, _| true) } else { dc }
    }

    /// Returns the other online members, apart from those that have reported an outage of their own within a period.
    fn find_witnesses(&self, period: &Range<Millis>) -> Vec<String> {
        let Question { name, journal, .. } = &self.question;
        let mut online = self.other_members(|status, node| status[node].online);
        online.retain(|node| !node.eq_ignore_ascii_case(name) && journal.was_watching(node, period));
        online
    }
}
