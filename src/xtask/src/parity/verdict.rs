//! Compares the outcome of a run with upstream's.

use super::timeline::Outcome;
use std::collections::BTreeMap;

/// A downtime is noticeably longer if it exceeds upstream's by these seconds and this share. Clusters compete for the CPUs.
const TOLERATED_SECONDS: f64 = 8.0;
const TOLERATED_SHARE: f64 = 0.15;

/// The ways in which a run is worse than another one, each with its measurements.
pub(super) type Findings = BTreeMap<String, String>;

/// Returns in which ways `ours` is worse than `upstream`.
pub(super) fn compare(ours: &Outcome, upstream: &Outcome) -> Findings {
    let mut findings = Findings::new();

    for (harm, count) in &ours.harms {
        let usual = upstream.harms.get(harm).unwrap_or(&0);
        if count > usual {
            findings.insert(harm.clone(), format!("{count} times instead of {usual}"));
        }
    }
    for duplicate in ours.duplicates.difference(&upstream.duplicates) {
        findings.insert(duplicate.clone(), "upstream's does not".to_owned());
    }
    for (notification, change) in &upstream.notifications {
        if ours.role_changes.contains(change) && !ours.notifications.contains_key(notification) {
            findings.insert(notification.clone(), "missing".to_owned());
        }
    }
    for (service, seconds) in &ours.downtimes {
        let usual = upstream.downtimes.get(service).unwrap_or(&0.0);
        if *seconds > usual * (1.0 + TOLERATED_SHARE) + TOLERATED_SECONDS {
            findings.insert(service.clone(), format!("{seconds:.0} s instead of {usual:.0} s"));
        }
    }
    for state in ours.final_state.symmetric_difference(&upstream.final_state) {
        let side = if ours.final_state.contains(state) { "only here" } else { "only upstream" };
        findings.insert(format!("end: {state}"), side.to_owned());
    }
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
    pub(super) fn of(ours: &Outcome, upstream: &[Outcome]) -> Verdict {
        let all: Vec<Findings> = upstream.iter().map(|upstream| compare(ours, upstream)).collect();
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
    use super::*;

    const FAILOVER: &str = "0 - phase setup
1 n2 role db Promoted
10 - phase loss
10 n2 down
14 n2 fenced
15 n1 notify db post stop n2
16 n1 role db Promoted
20 - phase end
21 n1 monitor db 3000
";

    fn changed(old: &str, new: &str) -> Outcome {
        assert!(FAILOVER.contains(old));
        Outcome::of(&FAILOVER.replace(old, new))
    }

    #[test]
    fn each_kind_of_harm_is_found() {
        for (old, new, finding) in [
            ("14 n2 fenced", "14 n2 fenced\n14 n3 fenced", "loss: n3 fenced"),
            ("14 n2 fenced", "14 n3 reset", "loss: n3 reset"),
            ("14 n2 fenced", "14 n1 call web stop", "loss: stop web on n1"),
            ("14 n2 fenced", "14 - failure web_start_0 on n1", "loss: failure web_start_0 on n1"),
            ("15 n1 notify db post stop n2\n", "", "loss: post-stop of n2 for db on n1"),
            ("16 n1", "36 n1", "loss: db down"),
            ("10 n2 down", "10 n1 role db Promoted", "loss: db runs twice"),
            ("21 n1 monitor db 3000\n", "", "end: monitor db 3000 on n1"),
            ("16 n1 role db Promoted\n", "", "end: db Promoted on n1"),
        ] {
            let findings = compare(&changed(old, new), &Outcome::of(FAILOVER));
            assert_eq!(findings.keys().collect::<Vec<_>>(), [finding]);
        }
    }

    #[test]
    fn a_better_run_has_no_findings() {
        assert_eq!(compare(&changed("14 n2 fenced\n", ""), &changed("16 n1", "36 n1")), Findings::new());
    }

    #[test]
    fn a_finding_is_doubtful_if_upstream_has_it_sometimes() {
        let slow = || changed("16 n1", "36 n1");
        let fast = || Outcome::of(FAILOVER);
        let counts = |upstream: &[Outcome]| {
            let verdict = Verdict::of(&slow(), upstream);
            (verdict.certain.len(), verdict.doubtful.len())
        };
        assert_eq!(counts(&[fast(), fast(), fast()]), (1, 0));
        assert_eq!(counts(&[fast(), slow(), fast()]), (0, 1));
        assert_eq!(counts(&[fast(), slow(), slow()]), (0, 0));
    }
}
