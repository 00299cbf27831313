//! Makes each source fail in turn. The component tests do that with real daemons.

use crate::{
    check::check_cib,
    input,
    verify::{Hosts, Rule, shop_with},
};
use core_diagnosis::{Accepted, Answers, Severity, Silence, Source, Survey, Unanswered, Verdict};
use core_status::Status;

/// Returns the answers of a healthy node on which `verify` has never run.
pub(crate) fn answers() -> Answers {
    Answers {
        corosync: Ok(None),
        daemons: [const { Ok(()) }; 4],
        fencing: Ok(Vec::new()),
        reports: Ok(Vec::new()),
        defects: [const { Ok(Vec::new()) }; 2],
        sbd: Ok(None),
        accepted: Ok(Accepted::default()),
    }
}

/// Returns the answers after `verify`, with what the service has stored.
fn verified(rules: &[Rule<'_>]) -> Answers {
    let reports = Hosts::default().verify(&shop_with(&[]).running(), rules).0.reports;
    let values = reports.into_iter().map(|(node, report)| (node, Some(report.encode()))).collect();
    let fresh = Answers { reports: Ok(values), ..answers() };
    let stored = Survey::new(fresh.clone(), None).defects().expect("reports");
    Answers { defects: [Ok(stored), Ok(Vec::new())], ..fresh }
}

fn judge(answers: Answers, earlier: Option<&Survey>) -> Verdict {
    let (cib, survey) = (shop_with(&[]).running(), Survey::new(answers, earlier));
    Verdict::of(&Status::read(input(&cib)), &survey, &[]).with_risks(&check_cib(&cib, survey.surroundings()).risks())
}

const BROKEN: [Rule<'static>; 1] = [(&["n2:", "validate-all", "INSTANCE=db"], 5, "no key")];

fn has_defect(verdict: &Verdict) -> bool {
    verdict.findings.iter().any(|finding| finding.text.starts_with("n2 ") && finding.text.contains("not ready for db"))
}

/// Returns the answers once for each way in which a source can fail.
fn spoiled(good: &Answers) -> Vec<Answers> {
    let mut all = Vec::new();
    let mut add = |change: &dyn Fn(&mut Answers)| {
        all.push(good.clone());
        change(all.last_mut().expect("answers"));
    };
    for silence in [Silence::Timeout, Silence::Denied, Silence::NotRunning, Silence::Failed("nonsense".to_owned())] {
        let missing = |source| Unanswered(source, silence.clone());
        add(&|own| own.corosync = Err(missing(Source::Corosync)));
        add(&|own| own.fencing = Err(missing(Source::Fencer)));
        add(&|own| own.reports = Err(missing(Source::Attributes)));
        add(&|own| own.defects[0] = Err(missing(Source::Defects)));
        add(&|own| own.sbd = Err(missing(Source::Sbd)));
        add(&|own| own.accepted = Err(missing(Source::Accepted)));
        for (index, source) in
            [Source::Launcher, Source::Dc, Source::Scheduler, Source::Executor].into_iter().enumerate()
        {
            add(&|own| own.daemons[index] = Err(missing(source)));
        }
    }
    add(&|own| own.reports = Ok(vec![("n2".to_owned(), Some("{".to_owned()))]));
    add(&|own| own.defects[1] = Ok(b"{\"format\":2,\"reports\":{}}".to_vec()));
    all
}

#[test]
fn no_verdict_is_ok_and_no_defect_disappears_while_a_source_fails() {
    let (healthy, broken) = (verified(&[]), verified(&BROKEN));
    assert_eq!(judge(healthy.clone(), None).severity(), Severity::Ok);
    for answers in spoiled(&healthy) {
        assert_eq!(judge(answers.clone(), None).severity(), Severity::Unknown, "{answers:?}");
    }
    for answers in spoiled(&broken) {
        assert!(has_defect(&judge(answers.clone(), None)), "{answers:?}");
    }
    assert!(has_defect(&Verdict::unknown(
        &Unanswered(Source::Cib, Silence::Timeout),
        Some(&Survey::new(broken, None))
    )));
}

#[test]
fn a_defect_outlasts_its_node_s_restart_until_a_test_passes() {
    let broken = verified(&BROKEN);
    let forgotten = Answers { reports: Ok(Vec::new()), ..broken.clone() };
    assert!(has_defect(&judge(forgotten.clone(), None)));
    assert!(has_defect(&judge(answers(), Some(&Survey::new(broken, None)))), "the service remembers it without a disk");

    let repaired = Answers { reports: verified(&[]).reports, ..forgotten };
    assert_eq!(judge(repaired, None).severity(), Severity::Ok);
}
