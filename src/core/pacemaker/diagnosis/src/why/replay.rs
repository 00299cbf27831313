//! Turns the scheduler's saved inputs into the facts of a journal, for the last interruption of one resource.
//!
//! One move can take several transitions, because the DC plans again after each surprise. It begins with the first transition that
//! interrupts the resource for a reason, and ends with the last one that starts it.

use super::SavedInputs;
use crate::{
    Trigger,
    forecast::input_like,
    journal::{Cause, Entry, Fact, Journal, Level, Millis, Place, Present, RoleLoss, shorten},
    plan,
    trigger::{History, Search},
};
use core_agents::ocf;
use core_cib_model::status::{ResourceHistory, names};
use core_messages::fencer::{HistoryEntry as Fencing, State};
use core_scheduler::{Happening, Plan, Story};
use core_status::{HistoryEntry, Input, RscId, Status, Task};

/// The actions and probes in a resource's history. They stay the same while nothing is done with it.
fn operations(input: &Input, names: &[String]) -> Vec<HistoryEntry> {
    let cib = &input.cib;
    let histories = names.iter().flat_map(|name| cib.with_id(name)).filter_map(|own| ResourceHistory::of(cib, *own));
    let entries =
        histories.flat_map(ResourceHistory::entries).filter_map(|own| HistoryEntry::read(input, own.element()));
    entries.filter(|entry| entry.interval == 0).collect()
}

/// Returns what tells an operation from the others. It is the same before and after its result.
fn identify(input: &Input, entry: &HistoryEntry) -> [Option<String>; 3] {
    let fields = [names::TRANSITION_KEY, names::OPERATION_KEY, names::LAST_RC_CHANGE];
    fields.map(|name| entry.view(&input.cib).text(name).map(str::to_owned))
}

/// What the DC has planned for the resource in one input.
struct Transition {
    index: usize,
    at: Millis,
    plan: Plan,
    rsc: RscId,
    story: Story,
}

/// What the saved inputs say about a resource.
#[derive(Default)]
pub(super) struct Replay {
    /// The facts of its last interruption, and the plan that they come from.
    pub(super) journal: Journal,
    pub(super) story: Option<Story>,
    /// The position of the input with that plan.
    pub(super) source: Option<usize>,
    /// When it last started or stopped, unless one of the inputs has planned that.
    pub(super) unexplained_at: Option<Millis>,
    /// Whether the cluster or any input has it.
    pub(super) is_known: bool,
    /// Why an input could not be read.
    pub(super) error: Option<String>,
}

/// A search through the inputs, from the newest to the oldest.
struct Reader<'a> {
    name: &'a str,
    inputs: &'a SavedInputs<'a>,
    next: usize,
    /// The last start or stop in the running cluster, until an input from before it is read.
    last_action: Option<[Option<String>; 3]>,
    replay: Replay,
}

impl Reader<'_> {
    /// Returns the next older transition. If the resource rests in it, those with the same operations are left out later.
    fn next(&mut self) -> Option<Transition> {
        while self.next < self.inputs.count {
            let index = self.next;
            self.next += 1;
            let Ok(input) = (self.inputs.read)(index).map_err(|error| self.replay.error = Some(error)) else {
                continue;
            };
            let Some(Present { names, status, rsc }) = Present::of(input, self.name) else {
                // It has not been created yet, or has been removed already.
                if self.replay.is_known {
                    break;
                }
                continue;
            };
            self.replay.is_known = true;

            let identity = |input: &Input| -> Vec<_> {
                operations(input, &names).iter().map(|entry| (identify(input, entry), entry.call)).collect()
            };
            let own = identity(&status.input);
            let at = status.input.now.timestamp().saturating_mul(1000);
            let (plan, _) = plan(status);
            let story = plan.story(rsc);
            let happening = &story.end().happening;
            let is_at_rest = happening.is_steady() || *happening == Happening::StaysStopped;

            if self.last_action.take_if(|last| own.iter().all(|(known, _)| known != last)).is_some() && !is_at_rest {
                self.replay.unexplained_at = None;
            }
            if is_at_rest {
                self.skip_while(|input| identity(input) == own);
            }
            return Some(Transition { index, at, plan, rsc, story });
        }
        None
    }

    /// Skips a series of inputs. A node keeps thousands, so only a few of them are read.
    fn skip_while(&mut self, is_alike: impl Fn(&Input) -> bool) {
        let (mut stride, mut is_growing) = (1, true);
        while stride > 0 {
            let index = self.next + stride - 1;
            if index < self.inputs.count && (self.inputs.read)(index).is_ok_and(|input| is_alike(&input)) {
                self.next = index + 1;
            } else {
                is_growing = false;
            }
            stride = if is_growing { stride * 2 } else { stride / 2 };
        }
    }

    /// Returns the last transition up to a time that interrupts the resource, and the later one that starts it where it has ended up.
    /// `newer` is what happens to it in the running cluster.
    fn find_interruption(
        &mut self,
        until: Millis,
        mut newer: Option<Happening>,
    ) -> Option<(Transition, Option<Transition>)> {
        let mut start: Option<Transition> = None;
        loop {
            let own = self.next()?;
            let happening = own.story.end().happening.clone();
            let is_revoked = matches!(happening, Happening::Stops(_) | Happening::Moves(..) | Happening::IsStuck(_))
                && !own.plan.status()[own.rsc].has_instances()
                && matches!(&newer, Some(Happening::Stays(node)) if Some(node.as_str()) == happening.interrupted_on());

            match &happening {
                _ if happening.interrupted_on().is_some() && !is_revoked && own.at <= until => {
                    return Some((own, start));
                }
                Happening::Starts(_) if start.as_ref().is_none_or(|later| later.story.end().happening == happening) => {
                    start = Some(own);
                }
                Happening::Starts(_) | Happening::StaysStopped => {}
                _ => start = None,
            }
            newer = Some(happening);
        }
    }

    /// Goes back to the first attempt at the same as a transition or a story. Returns it, and the change that has triggered it.
    fn find_beginning(&mut self, mut first: Transition, story: &Story) -> (Transition, Option<Trigger>) {
        while let Some(earlier) = self.next() {
            if earlier.story != first.story && earlier.story != *story {
                let input = &first.plan.status().input;
                let history = History::between(&earlier.plan.status().input, input);
                let mut search = Search::new(&history, &input.cib, &first.plan, first.at);
                let trigger = search.trigger_of(&first.story, &|cib| input_like(input, cib.clone()));
                return (first, trigger);
            }
            first = earlier;
        }
        (first, None)
    }
}

/// Returns the fact that a story interrupts its resource on a node.
fn interrupt(story: &Story, node: &str, trigger: Option<Trigger>, unnoticed: Millis) -> Fact {
    let is_demotion = matches!(story.end().happening, Happening::Demotes(_) | Happening::Repromotes(_));
    let (from, to) = if is_demotion { (Level::Promoted, Level::Started) } else { (Level::Started, Level::Down) };
    let place = Place { resource: story.end().resource.clone(), node: node.to_owned() };
    let cause = Cause::of_story(story, trigger);
    Fact::RoleLoss(RoleLoss {
        place,
        from,
        to,
        left: to,
        unnoticed: Some(unnoticed),
        is_presumed: unnoticed > 0,
        cause,
    })
}

/// Returns the failed actions of a resource in the running cluster.
fn failed_actions(Present { names, status, .. }: &Present) -> impl Iterator<Item = Entry> {
    status.failures.iter().filter(|failure| failure.entry.interval == 0).filter_map(|failure| {
        let entry = &failure.entry;
        let resource = names.iter().find(|name| *name == status.resources.printable_id(failure.rsc))?.clone();
        let place = Place { resource, node: status[failure.node].name.clone() };
        let reason = if entry.exit_reason.is_empty() { ocf::describe(entry.code) } else { &entry.exit_reason };
        let fact = Fact::End { place, task: entry.task.clone(), took: 0, failure: Some(shorten(reason)) };
        // It follows the plan of the same second.
        Some(Entry { at: entry.changed?.saturating_mul(1000).saturating_add(1), fact })
    })
}

impl Replay {
    /// Returns the facts about a resource that waits for the fencing of its node. The saved plans have not been carried out then.
    pub(super) fn of_awaited(present: &Present, history: &[Fencing]) -> Option<Replay> {
        let status: &Status = &present.status;
        let node =
            &status[status.resources.active_nodes(present.rsc).into_iter().find(|own| status[*own].is_unclean())?];
        let own = history.iter().filter(|entry| entry.target.eq_ignore_ascii_case(&node.name) && !entry.is_unfencing());
        let attempts: Vec<Fencing> = own.take_while(|entry| entry.state != State::Done).cloned().collect();

        let story = present.plan();
        let at = status.input.now.timestamp().saturating_mul(1000);
        let mut journal = Journal::default();
        journal.add(Entry { at, fact: interrupt(&story, &node.name, None, at) });
        journal.missed_fencings(&attempts).into_iter().for_each(|entry| journal.add(entry));
        Some(Replay { journal, story: Some(story), is_known: true, ..Replay::default() })
    }

    /// Searches the inputs for the last interruption up to a time.
    pub(super) fn of(name: &str, until: Millis, present: Option<&Present>, inputs: &SavedInputs<'_>) -> Replay {
        let replay = Replay { is_known: present.is_some(), ..Replay::default() };
        let mut reader = Reader { name, inputs, next: 0, last_action: None, replay };
        if let Some(Present { names, status, .. }) = present {
            let mut actions = operations(&status.input, names);
            actions.retain(|own| !matches!(own.task, Task::Monitor | Task::Notify));
            let last = actions.iter().max_by_key(|entry| entry.changed);
            reader.last_action = last.map(|entry| identify(&status.input, entry));
            reader.replay.unexplained_at =
                last.and_then(|entry| entry.changed?.checked_mul(1000)).filter(|at| *at <= until);
        }

        let intended = present.map(|present| present.plan().end().happening.clone());
        let Some((last, start)) = reader.find_interruption(until, intended) else { return reader.replay };
        // If the resource has started elsewhere than planned, the later plan has the reason.
        let target = last.story.end().happening.started_on();
        let story = match &start {
            Some(later) if target.is_some() && target != later.story.end().happening.started_on() => {
                later.plan.story_after(later.rsc, &last.story)
            }
            _ => last.story.clone(),
        };
        let node = last.story.end().happening.interrupted_on().unwrap_or_default().to_owned();
        let (first, trigger) = reader.find_beginning(last, &story);

        let mut entries = vec![Entry { at: first.at, fact: interrupt(&story, &node, trigger, 0) }];
        entries.extend(present.into_iter().flat_map(failed_actions).filter(|own| (first.at..=until).contains(&own.at)));
        // A failure shows that the planned start has not worked.
        let planned = (entries.len() == 1).then_some((first.at, &story));
        if let Some((at, plan)) = start.as_ref().map(|later| (later.at + 1, &later.story)).or(planned)
            && let Some(node) = plan.end().happening.started_on()
        {
            let place = Place { resource: story.end().resource.clone(), node: node.to_owned() };
            entries
                .push(Entry { at, fact: Fact::RoleGain { place, to: Level::Started, is_found: false, reason: None } });
        }

        entries.sort_by_key(|entry| entry.at);
        let mut replay = Replay { story: Some(story), source: Some(first.index), ..reader.replay };
        entries.into_iter().for_each(|entry| replay.journal.add(entry));
        replay
    }
}
