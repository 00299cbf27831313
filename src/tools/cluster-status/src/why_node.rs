//! Answers `why NODE` from the journal and the fencer's history. Without a journal, the scheduler's saved inputs and Pacemaker's log
//! add what they can.

use crate::{
    cibs::{self, Upgrader, recorded_input},
    corosync::local_name,
    fence_log::FenceLog,
    journal::{self, StoredJournal},
    text::{at_time, clock, seconds},
    why::{Explanation, Why, find_witnesses, saved_inputs},
};
use core_diagnosis::journal::{Absence, Fact, Millis, Presence, Reason, Sign, read_agent_runs, scheduler_reason};
use core_scheduler::enumerate;
use core_status::{Input, Status};
use serde_json::{Value, json};
use std::ops::Range;

/// Time before a fencing in which the scheduler's decision is looked for, in seconds.
const DECISION_AGE_MAX: i64 = 600;
/// Time after a loss or fencing in which the CIB records the node as stopped because of that.
const AFTERMATH: Millis = 10_000;
/// Maximum number of saved inputs that are searched for it.
const INPUTS_MAX: usize = 500;

fn to_json(absence: &Absence<'_>) -> Value {
    let attempts = absence.attempts.iter().map(|attempt| {
        json!({
            "time": seconds(attempt.at),
            "task": attempt.execution.action,
            "error": attempt.failure,
            "client": attempt.client.as_deref().unwrap_or("pacemaker-controld"),
            "origin": attempt.execution.origin,
            "delegate": attempt.execution.delegate,
            "reason": attempt.execution.reason,
        })
    });
    let evidence = absence.evidence.iter().map(|own| json!({ "time": seconds(own.at), "text": own.to_string() }));
    json!({
        "name": absence.node,
        "cause": absence.reason().name(),
        "lost": absence.lost_at.map(seconds),
        "fenced": absence.fencing().map(|done| seconds(done.at)),
        "returned": absence.returned_at.map(seconds),
        "devices": absence.devices(),
        "attempts": attempts.collect::<Vec<_>>(),
        "evidence": evidence.collect::<Vec<_>>(),
    })
}

impl Explanation {
    /// Names the nodes to ask about what this one has missed, after the first paragraph.
    pub(crate) fn refer_to(&mut self, nodes: Vec<String>) {
        if let Some(first) = self.paragraphs.first_mut().filter(|_| !nodes.is_empty()) {
            *first += &format!(" For the cause, ask on {}.", nodes.join(" or "));
            self.ask = Some(nodes);
        }
    }

    /// Adds the facts about a lost or fenced node.
    pub(crate) fn with_absence(self, absence: Option<&Absence<'_>>) -> Explanation {
        Explanation { node: absence.map(to_json), ..self }
    }
}

impl Why {
    /// Tells that a node cannot join because its key or its use of encryption differs, if that is so now.
    fn tell_wrong_key(&self) -> Option<String> {
        const DEFAULTS: &str = "Corosync 3.2 encrypts by default, and earlier releases do not. Set crypto_cipher and \
                                crypto_hash on all nodes, and restart Corosync where they were wrong.";

        let (name, corosync) = (&self.resource, self.corosync.as_ref().filter(|_| self.until.is_none())?);
        let local = local_name(Some(corosync));
        let peers = |kind| {
            let mut others = corosync.peers_with_fault(kind);
            others.retain(|peer| name.eq_ignore_ascii_case(&local) || name.eq_ignore_ascii_case(peer));
            (!others.is_empty()).then(|| enumerate(&others))
        };

        let reason = if let Some(others) = peers("encrypted") {
            format!("encryption is on at {others}, but off at {local}. {DEFAULTS}")
        } else if let Some(others) = peers("unencrypted") {
            format!("encryption is on at {local}, but off at {others}. {DEFAULTS}")
        } else {
            format!(
                "{local} cannot decrypt the packets of {}: their authkey, crypto_cipher or \
                 crypto_hash differs. Make /etc/corosync the same, and restart Corosync where it was wrong.",
                peers("key")?
            )
        };
        Some(format!("{name} is cut off because {reason}"))
    }

    /// Answers from the journal and the fencer's history, the latest event first. Returns `None` if neither they nor the cluster have
    /// such a node.
    pub(crate) fn answer_for_node(&self, stored: &StoredJournal, live: Option<(&Input, &str)>) -> Option<Explanation> {
        let (name, journal) = (&self.resource, &stored.journal);
        let until = self.until_millis();
        let absence = journal.last_absence(name, until, &self.fencing, live);
        let status =
            live.map(|(input, _)| Status::read(input.clone())).filter(|status| status.nodes.find(name).is_some());
        let wrong_key = self.tell_wrong_key();

        // Later departures: a shutdown, and a loss or a restart that this node has not seen.
        let mut later: Vec<(Millis, Explanation)> = Vec::new();
        let tell = |text, is_complete| Explanation { paragraphs: vec![text], is_complete, ..Explanation::default() };
        let witnesses = |period: Range<Millis>| {
            let mut nodes = find_witnesses(journal, &period, live);
            nodes.retain(|node| !node.eq_ignore_ascii_case(name));
            nodes
        };
        let is_local = live.is_some_and(|(_, local)| local.eq_ignore_ascii_case(name));
        let is_offline = status.as_ref().is_some_and(|own| own.nodes.find(name).is_some_and(|node| !own[node].online));
        let since = absence.as_ref().map_or(0, |own| own.returned_at.unwrap_or(own.last_event_at() + AFTERMATH));
        let mut presence = None;
        for entry in journal.entries().iter().take_while(|entry| entry.at <= until) {
            match &entry.fact {
                Fact::Node { node, state, .. } if node.eq_ignore_ascii_case(name) => {
                    // The CIB also records a lost node as stopped once it is fenced.
                    if presence.replace(*state) != Some(Presence::Lost) && *state == Presence::Stopped {
                        later.push((entry.at, tell(format!("{name} shut down cleanly at {}.", clock(entry.at)), true)));
                    } else if let (Presence::Online, Some((_, last))) = (state, later.last_mut()) {
                        last.paragraphs.truncate(1);
                        last.paragraphs.push(format!("{name} rejoined the cluster at {}.", clock(entry.at)));
                    }
                }
                Fact::Observation(own) if matches!(&own.sign, Sign::Lost(node) if node.eq_ignore_ascii_case(name)) => {
                    let mut seen = tell(format!("{own} at {}.", clock(own.at)), false);
                    seen.refer_to(Vec::from_iter(own.node.clone()));
                    later.extend((!journal.has_seen_loss(name, own.at)).then_some((own.at, seen)));
                }
                Fact::Gap(Some(begin)) if is_local && presence == Some(Presence::Stopped) => {
                    presence = Some(Presence::Online);
                }
                Fact::Gap(Some(begin)) if !matches!(presence, Some(Presence::Stopped | Presence::Lost)) => {
                    // No node restarts so quickly.
                    if entry.at.saturating_sub(*begin) < AFTERMATH {
                        continue;
                    }
                    let period = format!("from {} to {}", clock(*begin), clock(entry.at));
                    let mut gap = match (is_local, is_offline) {
                        (true, _) => tell(format!("{name} or its cluster-status service was down {period}."), false),
                        (_, true) => tell(format!("{name} is offline, and may have left in the time {period}."), false),
                        _ => continue,
                    };
                    gap.refer_to(witnesses(*begin..entry.at));
                    later.push((*begin, gap));
                }
                _ => {}
            }
        }
        if absence.is_none() && status.is_none() && presence.is_none() && wrong_key.is_none() {
            return None;
        }

        later.retain(|(at, _)| *at > since);
        let latest =
            later.into_iter().max_by_key(|(at, _)| *at).map(|(at, own)| Explanation { at: Some(at / 1000), ..own });
        let last_absence = absence.as_ref().map(|own| {
            let mut told = Explanation {
                paragraphs: own.tell(&clock),
                is_complete: own.reason() != Reason::Unknown,
                at: Some(own.at / 1000),
                ..Explanation::default()
            };
            if !told.is_complete && !own.lost_at.is_some_and(|at| journal.has_seen_loss(&own.node, at)) {
                told.refer_to(witnesses(own.lost_at.unwrap_or(own.at)..own.last_event_at()));
            }
            told
        });

        let pending = status.filter(|_| self.until.is_none()).and_then(|status| scheduler_reason(status, name));
        let mut explanation = match (latest, last_absence) {
            (Some(mut latest), Some(earlier)) => {
                latest.paragraphs.push(format!("Before that: {}", earlier.paragraphs.join(" ")));
                latest
            }
            (latest, earlier) => latest.or(earlier).unwrap_or_else(|| {
                tell(format!("Neither the journal nor the fencing history has a loss or a fencing of {name}."), false)
            }),
        };
        explanation.is_complete |= wrong_key.is_some();
        let paragraphs = &mut explanation.paragraphs;
        paragraphs.extend(pending.iter().map(|reason| format!("The scheduler now wants {name} fenced: '{reason}'.")));
        paragraphs.splice(0..0, wrong_key);

        if let Some((input, _)) =
            live.filter(|_| absence.is_some() && self.until.is_none() && !stored.covers(journal::now()))
        {
            paragraphs.extend(tell_last_run(name, input));
        }
        paragraphs.extend(stored.remarks(until));

        explanation.awaits_fencing_of = pending.map(|_| name.clone());
        Some(explanation.with_absence(absence.as_ref()))
    }

    /// Adds the scheduler's reason to an answer that has no cause, if this node was the DC.
    pub(crate) fn add_decision(&self, mut explanation: Explanation) -> Explanation {
        let is_lost = explanation.node.as_ref().is_some_and(|node| node["lost"].is_number());
        let at =
            explanation.at.filter(|_| !explanation.is_complete && explanation.awaits_fencing_of.is_none() && !is_lost);
        if let Some(decision) = at.and_then(|at| self.find_decision(at - DECISION_AGE_MAX, at + 5)) {
            explanation.paragraphs.splice(1..1, decision.paragraphs);
            explanation.input = decision.input;
        }
        explanation
    }

    /// Returns the last decision to fence the node in the saved inputs. The times are in seconds since 1970.
    pub(crate) fn find_decision(&self, since: i64, until: i64) -> Option<Explanation> {
        let upgrader = Upgrader::open().ok()?;
        let paths = saved_inputs(&self.folder).ok()?.into_iter().take(INPUTS_MAX);
        let inputs = paths.filter_map(|path| Some((recorded_input(upgrader.upgrade(cibs::read(&path).ok()?)), path)));

        inputs.take_while(|(input, _)| input.now.timestamp() >= since).find_map(|(input, path)| {
            let at = Some(input.now.timestamp()).filter(|at| *at <= until)?;
            let reason = scheduler_reason(Status::read(input), &self.resource)?;
            Some(Explanation {
                paragraphs: vec![format!(
                    "The scheduler decided to fence {} {}: '{reason}'.",
                    self.resource,
                    at_time(at)
                )],
                is_complete: true,
                at: Some(at),
                input: Some(path.to_string_lossy().into_owned()),
                ..Explanation::default()
            })
        })
    }
}

/// Tells the last run of a fence agent against a node, if the local log has one.
fn tell_last_run(node: &str, input: &Input) -> Option<String> {
    let runs = read_agent_runs(&FenceLog::at_start().read().ok()?, &input.cib);
    let last = runs
        .into_iter()
        .rfind(|run| matches!(run, Sign::FenceAgent { target, .. } if target.eq_ignore_ascii_case(node)))?;
    Some(format!("The last attempt in this node's Pacemaker log: {}.", last.noticed_at(0).fact))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::corosync::{Corosync, Peer};
    use core_diagnosis::NetworkFault;

    /// The loss of n1, its fencing, and its return.
    const FENCED: &str = r#"{"at":100000,"fact":{"node":{"node":"n1","state":"lost","unnoticed":6000}}}
        {"at":102000,"fact":{"fencing":{"node":"n1"}}}
        {"at":102100,"fact":{"node":{"node":"n1","state":"stopped"}}}
        {"at":200000,"fact":{"node":{"node":"n1","state":"online"}}}
        "#;

    fn ask(later: &str, bulletin: &str, corosync: Option<Corosync>) -> Explanation {
        let mut stored = StoredJournal::default();
        assert_eq!(stored.journal.read([FENCED, later].concat().as_bytes()), None);
        stored.add(stored.journal.read_bulletin("n3", "n2", bulletin, 400_000));
        let why = Why { resource: "n1".to_owned(), until: None, folder: "".into(), fencing: Vec::new(), corosync };
        why.answer_for_node(&stored, None).expect("a known node")
    }

    #[test]
    fn the_latest_event_comes_first() {
        assert!(ask("", r#"[[100100,{"lost":"n1"}]]"#, None).paragraphs[0].starts_with("n1 was lost at"));

        let told = ask(r#"{"at":300000,"fact":{"node":{"node":"n1","state":"stopped"}}}"#, "", None).paragraphs;
        assert!(told[0].starts_with("n1 shut down cleanly"), "{told:?}");
        assert!(told[1].starts_with("Before that: n1 was lost"), "{told:?}");
    }

    #[test]
    fn a_missed_loss_names_the_node_that_saw_it() {
        let answer = ask("", r#"[[300000,{"lost":"n1"}]]"#, None);
        assert!(answer.paragraphs[0].starts_with("n3 saw n1 leave"), "{answer:?}");
        assert_eq!(answer.ask, Some(vec!["n3".to_owned()]));
    }

    #[test]
    fn a_wrong_key_comes_before_all_events() {
        let peers = vec![Peer { id: 1, name: "n1".to_owned(), links: Vec::new() }];
        let faults = Vec::from_iter(NetworkFault::read("runtime.faults.key.1", ""));
        assert!(ask("", "", Some(Corosync { peers, faults, ..Corosync::default() })).paragraphs[0].contains("authkey"));
    }

    #[test]
    fn encryption_on_one_side_is_named_with_its_side() {
        for (kind, expected) in [("encrypted", "is on at n1,"), ("unencrypted", "but off at n1.")] {
            let peers = vec![Peer { id: 1, name: "n1".to_owned(), links: Vec::new() }];
            let faults = Vec::from_iter(NetworkFault::read(&format!("runtime.faults.{kind}.1"), ""));
            let told = ask("", "", Some(Corosync { peers, faults, ..Corosync::default() })).paragraphs;
            assert!(told[0].contains(expected), "{told:?}");
        }
    }
}
