//! Answers `why`: from the journal, and from the scheduler's saved inputs where the journal cannot. Errors are texts for users.

use crate::{
    cibs::{self, Upgrader, recorded_input},
    corosync::Corosync,
    journal::{self, StoredJournal},
    questions::Progress,
    text::{at_time, clock, count, seconds},
};
use core_diagnosis::{
    Answer, Awaited, Inquiry, Trigger,
    journal::{Account, Fact, Journal, Millis, Origin, Present, Sign, describe_fence_failure},
    shell_word,
};
use core_messages::fencer::{HistoryEntry, State};
use core_scheduler::{Happening, Tense};
use core_status::{Input, Status};
use core_types::paths;
use std::{
    cmp::Reverse,
    fs,
    ops::{Deref, Range},
    path::{Path, PathBuf},
};

/// Returns the scheduler's inputs in a folder, the newest first.
pub(crate) fn saved_inputs(folder: &Path) -> Result<Vec<PathBuf>, String> {
    let entries = fs::read_dir(folder).map_err(|error| format!("{}: {error}", folder.display()))?;
    let inputs = entries.flatten().filter_map(|entry| {
        let name = entry.file_name().into_string().ok()?;
        let number: u64 = name.strip_prefix("pe-")?.strip_suffix(".bz2")?.rsplit_once('-')?.1.parse().ok()?;
        Some((entry.metadata().ok()?.modified().ok()?, number, entry.path()))
    });
    let mut inputs: Vec<_> = inputs.collect();
    inputs.sort_by_key(|(time, number, _)| Reverse((*time, *number)));
    Ok(inputs.into_iter().map(|(.., path)| path).collect())
}

/// The question why a resource has stopped or moved, or why a node was lost or fenced.
#[derive(Clone, Debug)]
pub(crate) struct Why {
    /// The id of the resource, or the name of the node.
    pub(crate) resource: String,
    /// The latest time of interest, in seconds since 1970.
    pub(crate) until: Option<i64>,
    /// The folder with the inputs.
    pub(crate) folder: PathBuf,
    /// The fencer's history, the newest first.
    pub(crate) fencing: Vec<HistoryEntry>,
    pub(crate) corosync: Option<Corosync>,
}

/// An answer.
#[derive(Debug, Default)]
pub(crate) struct Explanation {
    pub(crate) paragraphs: Vec<String>,
    /// Whether it has a cause, and no other node is known to have a later one.
    pub(crate) is_complete: bool,
    /// Whether the journal has the interruption's end.
    pub(crate) has_ended: bool,
    /// When the interruption began, in seconds since 1970.
    pub(crate) at: Option<i64>,
    /// From the journal: for how long before that the resource can have been down, if there is a limit.
    pub(crate) unnoticed: Option<Millis>,
    /// The resources that have passed the cause on, each with what has happened to it and why.
    pub(crate) story: Vec<(String, Option<Happening>, String)>,
    pub(crate) awaits_fencing_of: Option<String>,
    /// From the journal: the kind of the first cause, and the seconds for which the resource was down.
    pub(crate) recorded: Option<(Origin, f64)>,
    /// From the inputs: the one with the decision.
    pub(crate) input: Option<String>,
    /// The nodes that know more: those that saw the cause, or may have later inputs.
    pub(crate) ask: Option<Vec<String>>,
    pub(crate) trigger: Option<Trigger>,
    /// From the journal: whether an administrator has asked for the interruption.
    pub(crate) is_planned: Option<bool>,
    /// From the journal: the nodes on which the resource was active at the same time.
    pub(crate) double_run: Option<Vec<String>>,
    /// The facts about a lost or fenced node, as JSON.
    pub(crate) node: Option<serde_json::Value>,
}

impl Explanation {
    fn of(account: &Account<'_>) -> Explanation {
        let (interruption, now) = (account.interruption, journal::now());
        let (origin, down) = (interruption.fall.cause.origin, interruption.downtime(now));
        Explanation {
            paragraphs: account.tell(&clock),
            is_complete: origin != Origin::Unseen,
            has_ended: interruption.end.is_some(),
            at: Some(interruption.at / 1000),
            unnoticed: interruption.unnoticed(),
            story: account.links().map(|(link, what)| (link.resource.clone(), what, link.reason.clone())).collect(),
            awaits_fencing_of: account.awaited_fencing().map(str::to_owned),
            recorded: Some((origin, seconds(down.end - down.start))),
            trigger: interruption.fall.cause.trigger.as_deref().cloned(),
            is_planned: Some(interruption.is_planned()),
            ..Explanation::default()
        }
        .with_absence(account.absence.as_ref())
    }

    /// Returns whether the interruption can have begun as early as this many seconds since 1970.
    fn may_have_begun(&self, at: i64) -> bool {
        self.at.zip(self.unnoticed).is_none_or(|(noticed, unnoticed)| at >= noticed - unnoticed / 1000 - 1)
    }
}

impl Why {
    /// Answers the question. `open` returns the journal, if it is to be used. `live` is the running cluster with the name of this node.
    pub(crate) fn answer<K: Deref<Target = StoredJournal>>(
        &self,
        open: impl FnOnce() -> Option<K>,
        live: Option<(Input, &str)>,
        progress: Progress<'_>,
    ) -> Result<Explanation, String> {
        let present = live.as_ref().and_then(|(input, _)| Present::of(input.clone(), &self.resource));
        let stored = open();
        let cluster = live.as_ref().map(|(input, name)| (input, *name));
        let of_node = stored.as_ref().and_then(|stored| self.answer_for_node(stored, cluster));
        let ask_journal = |stored: K| {
            let (mut recorded, remarks) = self.ask_journal(&stored, present.as_ref(), live.is_some());
            if let Some(unseen) = recorded.as_mut().filter(|own| !own.is_complete)
                && let Some(at) = unseen.at.map(|at| at * 1000)
            {
                unseen.refer_to(find_witnesses(&stored.journal, &(at - unseen.unnoticed.unwrap_or(0)..at), cluster));
            }
            (recorded, remarks)
        };
        let (recorded, remarks) = stored.map_or_default(ask_journal);

        match (of_node, recorded) {
            (Some(of_node), None) if present.is_none() || of_node.node.is_some() => Ok(self.add_decision(of_node)),
            // A remote node has the name of its connection.
            (Some(of_node), Some(recorded)) if of_node.node.is_some() => Ok(Explanation {
                paragraphs: [recorded.paragraphs, of_node.paragraphs].concat(),
                node: of_node.node,
                ..recorded
            }),
            (_, recorded) if live.is_some() => self.answer_for_resource(recorded, remarks, live, progress),
            (_, recorded) => self
                .answer_for_resource(recorded, remarks, None, progress)
                .or_else(|error| self.find_decision(0, self.until.unwrap_or(i64::MAX)).ok_or(error)),
        }
    }

    /// Returns the latest time of interest.
    pub(crate) fn until_millis(&self) -> Millis {
        let now = journal::now();
        self.until.map_or(now, |until| until.saturating_mul(1000).saturating_add(999).min(now))
    }

    /// Completes the journal's answer and remarks with the saved inputs, if it lacks the cause.
    fn answer_for_resource(
        &self,
        recorded: Option<Explanation>,
        remarks: Vec<String>,
        live: Option<(Input, &str)>,
        progress: Progress<'_>,
    ) -> Result<Explanation, String> {
        let mut explanation = match recorded {
            Some(explanation) if explanation.is_complete => explanation,
            Some(unseen) => match self.search_inputs(live, progress).map(|answer| self.tell(&answer)) {
                Ok(planned) if planned.is_complete && planned.at.is_none_or(|at| unseen.may_have_begun(at)) => {
                    Explanation { paragraphs: [unseen.paragraphs, planned.paragraphs].concat(), ..planned }
                }
                _ => unseen,
            },
            None => self.tell(
                &self
                    .search_inputs(live, progress)
                    .map_err(|error| [vec![error], remarks.clone()].concat().join(". "))?,
            ),
        };
        explanation.paragraphs.extend(remarks);
        Ok(explanation)
    }

    /// Returns the answer if it needs nothing but the journal: a primitive's interruption has ended, and its cause is known.
    pub(crate) fn answer_from_journal(&self, stored: &StoredJournal) -> Option<Explanation> {
        if stored.journal.last_absence(&self.resource, Millis::MAX, &[], None).is_some() {
            return None;
        }
        let (explanation, remarks) = self.ask_journal(stored, None, true);
        let explanation = explanation.filter(|explanation| explanation.is_complete && explanation.has_ended)?;
        Some(Explanation { paragraphs: [explanation.paragraphs, remarks].concat(), ..explanation })
    }

    /// Returns the journal's answer if it has one, and what limits the journal. One that has ended too early only answers if the
    /// cluster does not.
    fn ask_journal(
        &self,
        stored: &StoredJournal,
        present: Option<&Present>,
        is_live: bool,
    ) -> (Option<Explanation>, Vec<String>) {
        let until = self.until_millis();
        let account =
            (stored.covers(until) || !is_live).then(|| stored.journal.account(&self.resource, until, present));
        let (account, mut remarks) = (account.flatten(), stored.remarks(until));
        if let Some(first) = stored.journal.entries().first().filter(|_| account.is_none() && stored.covers(until)) {
            remarks.push(format!(
                "The journal begins at {}, and has no such interruption of {}.",
                clock(first.at),
                self.resource
            ));
            remarks.extend(stored.journal.entries().iter().rev().find_map(|entry| match entry.fact {
                Fact::Gap(Some(since)) if since <= until => Some(format!(
                    "But this node saw nothing from {} to {}: ask another one about that time.",
                    clock(since),
                    clock(entry.at)
                )),
                _ => None,
            }));
        }

        // With `multiple-active=block`, or in maintenance, no interruption follows a double run.
        let since = account.as_ref().map_or(0, |account| account.incident_start);
        let mut explanation = account.as_ref().map(Explanation::of);
        if let Some(double) = stored
            .journal
            .last_double_run(&self.resource, &(since..until), present)
            .filter(|_| account.is_some() || stored.covers(until))
            && let Sign::DoubleRun { nodes, .. } = &double.sign
        {
            let own = explanation.get_or_insert_default();
            own.paragraphs.insert(0, format!("{double} at {}. Check its data for damage.", clock(double.at)));
            own.double_run = Some(nodes.clone());
            own.is_complete = true;
        }
        (explanation, remarks)
    }

    /// Searches the inputs. Those that cannot be read are left out, unless none can.
    fn search_inputs(&self, live: Option<(Input, &str)>, progress: Progress<'_>) -> Result<Answer, String> {
        let (upgrader, paths) = (Upgrader::open()?, saved_inputs(&self.folder)?);
        let mut inquiry = Inquiry::new(&self.resource, self.until, live);
        let mut error = None;
        for (index, path) in paths.iter().enumerate() {
            progress("Reading the scheduler's inputs", index, paths.len());
            let read = |cib| inquiry.read(recorded_input(upgrader.upgrade(cib)), &path.to_string_lossy());
            match cibs::read(path).map(read) {
                Ok(flow) if flow.is_break() => break,
                Ok(_) => {}
                Err(reason) => error = Some(reason),
            }
        }
        match (inquiry.finish(), error) {
            (answer, Some(reason)) if answer.inputs == 0 && answer.awaited.is_none() => Err(reason),
            (answer, _) if !answer.is_known => Err(format!(
                "Neither the cluster nor a saved input has a resource {} or a fenced node of that name",
                self.resource
            )),
            (answer, _) => Ok(answer),
        }
    }

    /// Returns the answer of the inputs.
    fn tell(&self, answer: &Answer) -> Explanation {
        let tale = answer.tale.as_ref();
        let chapters = tale.map_or(&[][..], |tale| tale.story.chapters()).iter();
        Explanation {
            paragraphs: answer
                .awaited
                .as_ref()
                .map_or_else(|| self.tell_tale(answer), |awaited| self.tell_awaited(awaited)),
            is_complete: (tale.is_some() || answer.awaited.is_some()) && answer.elsewhere.is_none(),
            at: tale.map(|tale| tale.at),
            story: chapters
                .map(|own| (own.resource.clone(), Some(own.happening.clone()), own.reasons(Tense::Past)))
                .collect(),
            awaits_fencing_of: answer.awaited.as_ref().map(|awaited| awaited.node.clone()),
            trigger: tale.and_then(|tale| tale.trigger.clone()),
            input: tale.map(|tale| tale.source.clone()),
            ask: answer.elsewhere.as_ref().map(|elsewhere| elsewhere.nodes.clone()),
            ..Explanation::default()
        }
    }

    fn tell_awaited(&self, Awaited { node, is_partial, plan }: &Awaited) -> Vec<String> {
        let attempts =
            self.fencing.iter().filter(|entry| entry.target.eq_ignore_ascii_case(node) && !entry.is_unfencing());
        let since = attempts.take_while(|entry| entry.state != State::Done);
        let mut failed = since.filter(|entry| entry.state == State::Failed);
        let state = failed.next().map_or_else(String::new, |last| {
            let error = describe_fence_failure(&last.result).map_or_default(|error| format!(": '{error}'"));
            format!(", which has failed {}{error}", count(1 + failed.count(), "time"))
        });
        let subject = format!("{}{}", if *is_partial { "An instance of " } else { "" }, self.resource);
        vec![
            format!("{subject} was on {node}, and is not recovered yet: it waits for the fencing of {node}{state}."),
            format!("The cluster's plan: {}", plan.tell(Tense::Present, None)),
        ]
    }

    fn tell_tale(&self, answer: &Answer) -> Vec<String> {
        let (resource, mut paragraphs) = (&self.resource, Vec::new());
        if let Some(elsewhere) = &answer.elsewhere {
            let nodes = elsewhere.nodes.join(" or ");
            paragraphs.push(format!(
                "Another node was the DC when {resource} last started or stopped, {}. The files are in {} on {nodes}: ask there.",
                at_time(elsewhere.at),
                paths::SCHEDULER_INPUTS
            ));
        }
        match &answer.tale {
            Some(tale) => {
                let earlier = if answer.elsewhere.is_some() { "Before that: " } else { "" };
                let end =
                    tale.return_to.as_ref().map(|(at, node)| format!(" It started again on {node} {}.", at_time(*at)));
                let story = tale.story.tell(Tense::Past, Some(&at_time(tale.at)));
                paragraphs.push(format!("{earlier}{story}{}", end.unwrap_or_default()));
                paragraphs.extend(tale.trigger.as_ref().map(|trigger| trigger.tell(&clock)));
                let failures = answer.failures.iter().filter(|(at, _)| *at >= tale.at);
                paragraphs.extend(failures.map(|(at, failure)| format!("Since then, {failure} {}.", at_time(*at))));
                paragraphs.push(
                    "This is what the scheduler planned. Its saved inputs do not show whether all of it was done."
                        .to_owned(),
                );
                paragraphs.push(format!(
                    "For the scores, run: cluster-status explain {} {}",
                    shell_word(resource),
                    shell_word(&tale.source)
                ));
            }
            None if answer.elsewhere.is_some() => {}
            None => paragraphs
                .push(format!("{resource} neither stops nor moves in {}.", count(answer.inputs, "saved input"))),
        }
        paragraphs
    }
}

/// Returns the other online members, apart from those that have reported an outage of their own within a period.
pub(crate) fn find_witnesses(journal: &Journal, period: &Range<Millis>, live: Option<(&Input, &str)>) -> Vec<String> {
    let Some((input, local)) = live else { return Vec::new() };
    let status = Status::read(input.clone());
    let members = status.nodes.ids().filter(|node| status[*node].online && !status.is_guest_or_remote(*node));
    let names = members.map(|node| status[node].name.clone());
    names.filter(|name| !name.eq_ignore_ascii_case(local) && journal.was_watching(name, period)).collect()
}
