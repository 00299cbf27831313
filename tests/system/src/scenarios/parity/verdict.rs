//! Compares the outcome of a run with upstream's.

use super::outcome::{Counts, Instance, Outcome, Variables};
use std::collections::{BTreeMap, BTreeSet};

/// A downtime is noticeably longer if it exceeds another by these seconds and this share. Clusters compete for the CPUs.
const TOLERATED_SECONDS: f64 = 8.0;
const TOLERATED_SHARE: f64 = 0.15;

/// The ways in which a run differs from another one, each with its measurements.
pub(super) type Findings = BTreeMap<String, String>;

/// What a run must be, compared with upstream's.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Standard {
    /// With the safeguards off.
    Equal,
    /// With the safeguards on: it adds no harm, and omits nothing.
    NoWorse,
}

fn only_in(one: &BTreeSet<String>, other: &BTreeSet<String>, detail: &str) -> Findings {
    one.difference(other).map(|text| (text.clone(), detail.to_owned())).collect()
}

fn more_often(one: &Counts, other: &Counts, side: &str) -> Findings {
    let counts = one.iter().map(|(text, count)| (text, count, other.get(text).unwrap_or(&0)));
    let higher = counts.filter(|(_, count, usual)| count > usual);
    higher.map(|(text, count, usual)| (text.clone(), format!("{count} times {side}, against {usual}"))).collect()
}

/// Returns the harm that only `one` has. `side` is its name.
fn added_harm(one: &Outcome, other: &Outcome, side: &str) -> Findings {
    let mut findings = more_often(&one.harms(), &other.harms(), side);
    findings.extend(only_in(&one.duplicates, &other.duplicates, &format!("only {side}")));
    findings.extend(only_in(&one.violations, &other.violations, &format!("only {side}")));

    for (service, seconds) in &one.downtimes {
        let usual = other.downtimes.get(service).unwrap_or(&0.0);
        if *seconds > usual * (1.0 + TOLERATED_SHARE) + TOLERATED_SECONDS {
            findings.insert(service.clone(), format!("{seconds:.0} s {side}, against {usual:.0} s"));
        }
    }
    findings
}

/// Returns whether a run left a resource alone at a cleanup or refresh. Upstream sometimes restarts healthy resources there. If a
/// call was needed, the state after the phase differs.
fn is_spared(ours: &Outcome, Instance { phase, resource, .. }: &Instance) -> bool {
    let is_called = ours.calls.keys().any(|called| called.phase == *phase && called.resource == *resource);
    (phase.starts_with("cleanup") || phase.starts_with("refresh")) && !is_called
}

/// Returns the calls that are missing, or in another order.
fn omitted_calls(ours: &Outcome, upstream: &Outcome) -> Findings {
    let mut findings = Findings::new();
    for (instance, expected) in upstream.calls.iter().filter(|(instance, _)| !is_spared(ours, instance)) {
        let actual = ours.calls.get(instance).map_or(&[][..], Vec::as_slice);
        let detail = format!("[{}] instead of [{}]", actual.join(" "), expected.join(" "));
        let count = |calls: &[String], action| calls.iter().filter(|call| *call == action).count();
        let missing: Vec<_> =
            expected.iter().filter(|action| count(actual, *action) < count(expected, *action)).collect();

        if missing.is_empty() && actual.len() == expected.len() && actual != expected {
            findings.insert(instance.describe("order of calls for"), detail.clone());
        }
        findings.extend(missing.into_iter().map(|action| (instance.describe(action), detail.clone())));
    }
    findings
}

/// Returns the probes and post-notifications that only `one` has. `side` is its name.
fn omitted_checks(one: &Outcome, other: &Outcome, side: &str) -> Findings {
    let mut findings = only_in(&one.probes, &other.probes, &format!("only {side}"));
    for (key @ (instance, action), expected) in &one.notifications {
        let actual = other.notifications.get(key).map_or(&[][..], Vec::as_slice);
        let mut rest = actual.iter();
        let Some(index) = expected.iter().position(|wanted| !rest.any(|variables| variables == wanted)) else {
            continue;
        };
        if is_spared(other, instance) {
            continue;
        }

        let list = |one: &Variables, other| one.difference(other).cloned().collect::<Vec<_>>().join(" ");
        let detail = if actual.len() == expected.len() {
            format!(
                "[{}] {side}, against [{}]",
                list(&expected[index], &actual[index]),
                list(&actual[index], &expected[index])
            )
        } else {
            format!("{} times {side}, against {}", expected.len(), actual.len())
        };
        findings.insert(instance.describe(&format!("post-{action} for")), detail);
    }
    findings
}

/// Returns in which ways `ours` falls short of a standard.
fn compare(ours: &Outcome, upstream: &Outcome, standard: Standard) -> Findings {
    let mut findings = added_harm(ours, upstream, "here");
    if standard == Standard::Equal {
        findings.extend(added_harm(upstream, ours, "upstream"));
        findings.extend(omitted_checks(ours, upstream, "here"));
    }

    findings.extend(more_often(&upstream.fencings, &ours.fencings, "upstream"));
    findings.extend(omitted_calls(ours, upstream));
    findings.extend(omitted_checks(upstream, ours, "upstream"));
    findings.extend(only_in(&ours.states, &upstream.states, "only here"));
    findings.extend(only_in(&upstream.states, &ours.states, "only upstream"));

    findings.extend(more_often(&ours.alerts, &upstream.alerts, "here"));
    findings.extend(more_often(&upstream.alerts, &ours.alerts, "upstream"));
    findings.extend(only_in(&ours.answers, &upstream.answers, "only here"));
    findings.extend(only_in(&upstream.answers, &ours.answers, "only upstream"));
    findings
}

/// The findings of a run against several runs of upstream.
#[derive(Debug, Default)]
pub(super) struct Verdict {
    /// Those that hold against every run.
    pub(super) certain: Findings,
    /// Those that hold against most runs. Upstream varies there, so they count only if they repeat.
    pub(super) doubtful: Findings,
}

impl Verdict {
    pub(super) fn of(ours: &Outcome, upstream: &[Outcome], standard: Standard) -> Verdict {
        let all: Vec<Findings> = upstream.iter().map(|upstream| compare(ours, upstream, standard)).collect();
        let mut verdict = Verdict::default();
        for (finding, detail) in all.iter().flatten() {
            let count = all.iter().filter(|findings| findings.contains_key(finding)).count();
            if count == all.len() {
                verdict.certain.insert(finding.clone(), detail.clone());
            } else if 2 * count > all.len() {
                verdict.doubtful.insert(finding.clone(), detail.clone());
            }
        }
        verdict
    }
}

#[cfg(test)]
mod tests {
    use super::{
        Standard::{Equal, NoWorse},
        *,
    };
    use crate::scenarios::{
        driver::timeline::events,
        parity::{constraints::Constraints, words},
    };

    /// A run of [`SCENARIO`] on Debian 12's packages, as the suite has recorded it.
    const RECORDED: &str = include_str!("files/failover.timeline");
    const SCENARIO: &str = "pair,database,group,unfencing,power-loss=n2";

    fn outcome(timeline: &str) -> Outcome {
        Outcome::of(timeline, &Constraints::of(&words::parse(SCENARIO).unwrap().configuration.to_xml()).unwrap())
    }

    /// Replaces the first event after the setup that begins with `old`. Each of `new` is an event, and `&` is the old one.
    fn edit(timeline: &str, old: &str, new: &[&str]) -> String {
        let mut lines: Vec<_> =
            events(timeline).map(|event| (event.seconds, format!("{} {}", event.node, event.text))).collect();
        let setup = lines.iter().position(|(_, text)| text.starts_with("- phase power-loss")).unwrap();
        let index = setup + lines[setup..].iter().position(|(_, text)| text.starts_with(old)).expect(old);

        let (seconds, old) = lines[index].clone();
        lines.splice(index..=index, new.iter().map(|text| (seconds, text.replace('&', &old))));
        lines.iter().map(|(seconds, text)| format!("{seconds} {text}")).collect::<Vec<_>>().join("\n")
    }

    fn findings(ours: &str, upstream: &str, standard: Standard) -> Vec<String> {
        let findings = compare(&outcome(ours), &outcome(upstream), standard);
        findings.keys().map(|finding| finding.replace("power-loss=n2: ", "")).collect()
    }

    #[track_caller]
    fn assert_found(ours: &str, expected: &[&str]) {
        assert_eq!(findings(ours, RECORDED, Equal), expected);
        assert_eq!(findings(ours, RECORDED, NoWorse), expected);
    }

    #[test]
    fn whatever_is_removed_from_a_recorded_run_is_missed() {
        assert_found(RECORDED, &[]);
        for (event, finding) in [
            ("n2 fenced from disks", "n2 fenced from disks"),
            ("n1 unfence n2", "n2 unfenced"),
            ("n1 notify db post stop", "post-stop for db on n1"),
            ("n1 notify db pre demote", "post-demote for db on n1"),
            ("n1 attribute master-db", "end: attribute master-db 10 on n1"),
            ("n2 attribute #node-unfenced", "end: attribute #node-unfenced on n2"),
            ("n1 call db demote", "demote db on n1"),
            ("n2 call fs probe", "probe fs on n2"),
            ("n2 role app Started", "end: app Started on n2"),
        ] {
            assert_found(&edit(RECORDED, event, &[]), &[finding]);
        }
        assert_found(&RECORDED.replace("n2 fenced\n", "n2 down\n"), &["n2 fenced"]);
        assert_found(&RECORDED.replace("n2 monitor fs", "n2 -"), &["end: monitor fs 4000 on n2"]);
    }

    #[test]
    fn each_kind_of_added_harm_is_found() {
        for (event, finding) in [
            ("n3 fenced", "n3 fenced"),
            ("n3 reset", "n3 reset"),
            ("n1 call other stop", "stop other on n1"),
            ("- failure fs_start_0 on n1", "failure fs_start_0 on n1"),
        ] {
            assert_found(&edit(RECORDED, "n2 down", &["&", event]), &[finding]);
        }
        assert_found(
            &edit(RECORDED, "n2 down", &["n2 role other Started", "n2 role other Stopped", "&"]),
            &["other runs twice"],
        );
        assert_found(&edit(RECORDED, "n2 cib", &["n2 cib 1"]), &["end: the CIBs differ"]);
    }

    #[test]
    fn the_variables_of_a_post_notification_count() {
        for changed in ["& stop_uname=n3", "& promote_uname=", "& master_uname=", "& active_resource=db:0"] {
            assert_found(&edit(RECORDED, "n1 notify db post stop", &[changed]), &["post-stop for db on n1"]);
        }
    }

    #[test]
    fn alerts_and_answers_must_be_equal() {
        let found = |ours: &[&str], upstream: &[&str]| {
            let [ours, upstream] = [ours, upstream].map(|events| edit(RECORDED, "n2 down", &[&["&"], events].concat()));
            findings(&ours, &upstream, NoWorse)
        };
        let [good, bad] = ["n1 alert fencing desc=OK", "n1 alert fencing desc=error"];
        assert_eq!(found(&[good], &[bad]), ["alert fencing desc=OK on n1", "alert fencing desc=error on n1"]);
        assert_eq!(found(&[good, good], &[good]), ["alert fencing desc=OK on n1"]);
        assert!(found(&["n1 alert attribute node=n2"], &["n2 alert attribute node=n2"]).is_empty());
        assert_eq!(found(&["n2 alert node desc=member"], &[]), ["alert node desc=member on n2"]);
        assert!(found(&["n2 boots", "n2 alert node desc=member"], &[]).is_empty());

        let answer = "n1 answer crm_node --list: 1 n1";
        assert_eq!(found(&[answer], &[]), ["answer crm_node --list: 1 n1 on n1"]);
        assert_eq!(found(&[], &[answer]), ["answer crm_node --list: 1 n1 on n1"]);
    }

    #[test]
    fn variables_are_equal_if_a_transition_was_only_cut_in_two() {
        let notified = |variables| format!("0 n1 notify db post start start_uname=n1 {variables}");
        let whole = notified("stop_uname=n2 active_uname=n2 slave_uname=n2 unpromoted_uname=n2");
        assert!(findings(&notified(""), &whole, Equal).is_empty());
    }

    #[test]
    fn a_required_order_counts() {
        let moved = |event, before| edit(&edit(RECORDED, event, &[]), before, &[event, "&"]);
        assert_found(&moved("n1 call ip start", "n1 role fs Started"), &["start ip on n1 does not wait for fs"]);
        assert_found(&moved("n1 call fs stop", "n1 role ip Stopped"), &["stop fs on n1 does not wait for ip"]);
        let unfenced = edit(RECORDED, "n2 fenced", &["n1 call fs start", "n1 role fs Started", "&"]);
        assert_found(&unfenced, &["fs recovered before n2 was fenced"]);
        assert_found(&moved("n1 call db demote", "n1 call db promote"), &["order of calls for db on n1"]);
        assert_found(&moved("n1 call db promote", "n1 call fs stop"), &[]);
    }

    #[test]
    fn a_repeated_pre_notification_is_ignored() {
        assert_found(&edit(RECORDED, "n1 notify db pre promote", &["&", "&"]), &[]);
    }

    #[test]
    fn only_a_restart_at_a_refresh_may_be_spared_and_only_by_safeguards() {
        let restarting = edit(RECORDED, "n2 down", &["&", "n1 call other stop"]);
        assert_eq!(findings(RECORDED, &restarting, NoWorse), ["stop other on n1"]);

        let [ours, upstream] = [RECORDED, &restarting].map(|timeline| timeline.replace("power-loss=n2", "refresh"));
        assert!(findings(&ours, &upstream, NoWorse).is_empty());
        assert_eq!(findings(&ours, &upstream, Equal), ["refresh: stop other on n1"]);
    }

    #[test]
    fn a_finding_is_doubtful_if_upstream_has_it_sometimes() {
        let down_for = |seconds| outcome(&format!("0 n1 role fs Started\n0 n1 down\n{seconds} n2 role fs Started"));
        let counts = |upstream: [u32; 3]| {
            let verdict = Verdict::of(&down_for(26), &upstream.map(down_for), NoWorse);
            (verdict.certain.len(), verdict.doubtful.len())
        };
        assert_eq!(counts([6, 6, 6]), (1, 0));
        assert_eq!(counts([6, 26, 6]), (0, 1));
        assert_eq!(counts([6, 26, 26]), (0, 0));
    }
}
