//! Answers `check` and `preview`, for the terminal and for the page. Errors are texts for users.

use crate::{
    cibs::{self, Upgrader},
    stored::{self, LatestCheck},
    surroundings::{self, REFRESH_INTERVAL},
    text::{clock, count},
    verify::output::{describe_tally, tally},
};
use core_diagnosis::{
    Certainty, Check, Fault, Finding, Outlook, Preview, Readiness, Risks, Severity, Surroundings, Survey, Trial,
    Verdict, admission_refusal, group_by, version_refusal, with_configuration, with_standby,
};
use core_scheduler::enumerate;
use core_status::Input;
use core_xml::Document;
use std::{
    panic::resume_unwind,
    path::Path,
    sync::Arc,
    thread,
    time::{Duration, Instant},
};
use tokio::task::spawn_blocking;

/// Maximum number of faults that are simulated at the same time. The node has other work, too.
const THREADS_MAX: usize = 4;

/// Age in seconds from which the service's check is not used. On a large cluster, the service needs many minutes for one.
const CHECK_AGE_MAX: u64 = 3600;
/// Time that a command spends on a check of its own, and that if a user waits for it and the service has none.
const OWN_CHECK_TIME: [Duration; 2] = [Duration::from_millis(150), Duration::from_secs(5)];

/// Gets what is being done, the number of finished steps, and the number of all.
pub(crate) type Progress<'a> = &'a mut dyn FnMut(&str, usize, usize);

/// The result of a check so far.
#[derive(Clone, Debug)]
pub(crate) struct Checked {
    pub(crate) findings: Vec<Finding>,
    pub(crate) outlooks: Vec<Outlook>,
    pub(crate) certainty: Option<Certainty>,
    pub(crate) readiness: Arc<Readiness>,
    pub(crate) risks: Risks,
    /// The number of faults that are still to be simulated.
    pub(crate) left: usize,
}

impl Checked {
    pub(crate) fn of(check: &Check) -> Checked {
        let (done, all) = check.progress();
        Checked {
            findings: check.findings(),
            outlooks: check.outlooks().to_vec(),
            certainty: check.certainty(),
            readiness: check.readiness(),
            risks: check.risks(),
            left: all - done,
        }
    }

    pub(crate) fn survives_any_loss(&self) -> Option<bool> {
        self.certainty.map(|certainty| certainty != Certainty::Broken)
    }

    /// Returns what follows the loss of each node.
    pub(crate) fn losses(&self) -> impl Iterator<Item = &Outlook> {
        self.outlooks.iter().filter(|outlook| matches!(outlook.fault, Fault::Loss { .. }))
    }

    pub(crate) fn severity(&self) -> Severity {
        Severity::of(&self.findings)
    }

    /// Returns the result in a sentence.
    pub(crate) fn headline(&self) -> String {
        let fatal: Vec<&str> = self.losses().filter(|loss| !loss.is_survived()).map(|loss| loss.fault.node()).collect();
        let found = |severity| self.findings.iter().filter(|finding| finding.severity == severity).count();
        let verdict = match self.certainty {
            None => return "The check has not finished yet.".to_owned(),
            Some(Certainty::NoDefect) => "No defect was found in the failover".to_owned(),
            Some(Certainty::NotTested) => "Parts of the failover are not tested".to_owned(),
            Some(Certainty::Broken) if fatal.is_empty() => {
                format!("Failover is not safe because of {}", count(found(Severity::Critical), "critical finding"))
            }
            Some(Certainty::Broken) => format!("The cluster does not survive the loss of {}", fatal.join(" or ")),
        };

        let warnings = match found(Severity::Warning) {
            0 => String::new(),
            number => format!("; {}", count(number, "warning")),
        };
        format!("{verdict} (node losses: {}{warnings}).", describe_tally(tally(self.losses().map(Outlook::certainty))))
    }
}

/// Returns what follows a fault, such as `n1 is fenced; web runs on n2`.
pub(crate) fn describe_outlook(outlook: &Outlook) -> String {
    let down: Vec<String> = outlook.down.iter().flat_map(|down| down.resources.clone()).collect();
    let places = outlook.changed.iter().filter(|(name, _)| !down.contains(name)).map(|(name, instances)| {
        let nodes =
            instances.iter().map(|own| format!("{}{}", own.node, if own.is_promoted { " (promoted)" } else { "" }));
        (name.clone(), enumerate(&nodes.collect::<Vec<_>>()))
    });
    let clause = |names: &[String], one: &str, many: &str| {
        (!names.is_empty()).then(|| format!("{} {}", enumerate(names), if names.len() == 1 { one } else { many }))
    };
    let mut clauses: Vec<String> = (!outlook.has_quorum).then(|| "the quorum is lost".to_owned()).into_iter().collect();
    clauses.extend(clause(&outlook.fenced, "is fenced", "are fenced"));
    clauses.extend(clause(&outlook.unfenced, "is never fenced", "are never fenced"));
    clauses.extend(clause(&down, "stays down", "stay down"));
    clauses.extend(clause(&outlook.restarted, "restarts", "restart"));
    for same in group_by(places, |(_, place)| place.clone()) {
        let (names, places): (Vec<String>, Vec<String>) = same.into_iter().unzip();
        let place = &places[0];
        clauses.extend(clause(&names, &format!("runs on {place}"), &format!("run on {place}")));
    }
    if clauses.is_empty() { "nothing changes".to_owned() } else { clauses.join("; ") }
}

/// Runs each trial in a thread of its own.
fn run_together(trials: Vec<Trial>) -> Vec<Outlook> {
    let threads: Vec<_> = trials.into_iter().map(|trial| thread::spawn(|| trial.run())).collect();
    threads.into_iter().flat_map(|thread| thread.join().unwrap_or_else(|payload| resume_unwind(payload))).collect()
}

/// Continues a check for as long as `goes_on` says so.
fn simulate(mut check: Check, mut goes_on: impl FnMut(&Check) -> bool) -> Check {
    let threads = thread::available_parallelism().map_or(1, usize::from).min(THREADS_MAX);
    while goes_on(&check) && check.step_by(threads, run_together) {}
    check
}

/// Runs a whole check. `what` names it for `progress`.
pub(crate) fn check(input: Input, surroundings: &Surroundings, what: &str, progress: Progress<'_>) -> Check {
    simulate(Check::new(input, surroundings), |check| {
        let (done, all) = check.progress();
        progress(what, done, all);
        true
    })
}

/// Returns the part of a check that the verdict needs: the service's if it is current. Otherwise a short check of its own comes
/// first, and the service's adds the losses that it had no time for. `is_quick` says that no agent may run.
pub(crate) async fn find_risks(input: Input, survey: &Survey, journal: &Path, is_quick: bool) -> Risks {
    let age = |latest: &LatestCheck| latest.at.abs_diff(input.now.timestamp());
    let mut latest = LatestCheck::read(journal).filter(|latest| age(latest) < CHECK_AGE_MAX);
    let checksum = stored::checksum(&input.cib, survey);
    if let Some(current) = latest.take_if(|own| own.checksum == checksum && age(own) < 2 * REFRESH_INTERVAL.as_secs()) {
        return current.risks;
    }

    let mut found = surroundings::of_survey(survey);
    if !is_quick {
        surroundings::add_fence_agents(&mut found, &input.cib).await;
    }
    let end = Instant::now() + OWN_CHECK_TIME[usize::from(latest.is_none() && !is_quick)];
    let check =
        move || simulate(Check::new(input, &found), |check| check.certainty().is_none() && Instant::now() < end);
    let mut risks =
        spawn_blocking(move || check().risks()).await.unwrap_or_else(|error| resume_unwind(error.into_panic()));

    if !risks.is_complete
        && let Some(LatestCheck { at, risks: earlier, .. }) = latest
    {
        risks.complete(earlier);
        risks.gaps.push(format!("the service's check is from {}, and may lack the latest changes", clock(at * 1000)));
    }
    risks
}

/// What a change does.
pub(crate) struct Planned {
    pub(crate) preview: Preview,
    /// See [`Change::caveat`].
    pub(crate) caveat: Option<String>,
    /// The cluster without the change, and with it.
    inputs: [Input; 2],
    is_standby: bool,
}

/// What a check says about a change.
pub(crate) struct Previewed {
    /// The verdict on the change, and on the cluster after it.
    pub(crate) verdict: Verdict,
    /// The findings that the change adds or makes worse.
    pub(crate) worse: Vec<Finding>,
    /// The findings that it removes.
    pub(crate) better: Vec<Finding>,
}

impl Planned {
    pub(crate) fn of(current: Input, change: Change, surroundings: &Surroundings, progress: Progress<'_>) -> Planned {
        let Change { cib, caveat, is_standby } = change;
        let preview =
            Preview::of(current.clone(), &cib, surroundings, &mut |done, all| progress("Trying changes", done, all));
        let new = Input::new(cib, current.now, current.release);
        Planned { preview, caveat, inputs: [current, new], is_standby }
    }

    /// Returns the result in a sentence.
    pub(crate) fn headline(&self) -> String {
        let Preview { edits, disruptions, outages, .. } = &self.preview;
        let down: Vec<&String> = outages.iter().flat_map(|outage| &outage.resources).collect();
        let result = match edits.len() {
            0 => "The configuration has no changed element.".to_owned(),
            edits => format!("{}, {}.", count(edits, "changed element"), count(disruptions.len(), "disruption")),
        };
        let outage = (!down.is_empty()).then(|| format!("{} would stay down.", enumerate(&down)));
        [outage, Some(result), self.caveat.clone()].into_iter().flatten().collect::<Vec<_>>().join(" ")
    }

    /// Checks the cluster before and after the change.
    pub(crate) fn check(&self, surroundings: &Surroundings, progress: Progress<'_>) -> Previewed {
        let [current, new] = self.inputs.clone();
        let known = Surroundings { rejected: [].into(), ..surroundings.clone() };
        let (before, after, better);
        if self.is_standby {
            // A standby repairs nothing, so the earlier losses only matter if a later one is fatal.
            after = simulate(Check::new(new, surroundings), |check| check.certainty().is_none());
            let is_needed = after.survives_any_loss() == Some(false);
            before = simulate(Check::new(current, &known), |check| is_needed && check.certainty().is_none());
            better = Vec::new();
        } else {
            before = check(current, &known, "Checking the current configuration", progress);
            after = check(new, surroundings, "Checking the new configuration", progress);
            // A service that is down has nothing more to lose, which is no improvement.
            better = before.worse_than(&after).into_iter().filter(|own| !self.preview.concerns_outage(own)).collect();
        }

        let worse = after.worse_than(&before);
        Previewed { verdict: self.preview.judge(after.verdict_at_rest(), &worse), worse, better }
    }
}

/// A new configuration that the cluster would accept.
pub(crate) struct Change {
    /// The cluster's CIB with it.
    pub(crate) cib: Document,
    /// Why the cluster would not accept the rest of its file, as a sentence.
    caveat: Option<String>,
    is_standby: bool,
}

/// Reads the configuration in a file. Fails if the cluster would refuse it.
pub(crate) fn read_change(upgrader: &Upgrader, current: &Document, path: &Path) -> Result<Change, String> {
    let file = cibs::read(path)?;
    let missing = || format!("{} has no configuration. Save one with: cibadmin --query > FILE", path.display());
    let cib = upgrader.accept(with_configuration(current, &file).ok_or_else(missing)?, path)?;
    if let Some(reason) = admission_refusal(current, &cib) {
        return Err(format!("Systole's CIB manager would refuse {}: {reason}", path.display()));
    }

    let caveat = version_refusal(current, &file, upgrader.schemas()).map(|reason| {
        format!("Load only its configuration: the cluster would refuse the whole file, because {reason}.")
    });
    Ok(Change { cib, caveat, is_standby: false })
}

/// Returns the change that puts nodes in standby.
pub(crate) fn put_in_standby(current: &Input, nodes: &[String]) -> Result<Change, String> {
    let mut cib = current.cib.clone();
    for node in nodes {
        let cluster = Input::new(cib, current.now, current.release);
        cib = with_standby(cluster, node).ok_or_else(|| format!("The cluster has no node {node}."))?;
    }
    Ok(Change { cib, caveat: None, is_standby: true })
}

#[cfg(test)]
mod tests {
    use super::*;
    use core_xml::Limits;

    #[test]
    fn what_the_cib_manager_would_refuse_gets_no_clean_preview() {
        let cib = "<cib validate-with='pacemaker-3.9' admin_epoch='0' epoch='5' num_updates='0'><configuration>\
                   <crm_config/><nodes/><resources/><constraints/><acls/></configuration><status/></cib>";
        let current = Document::parse(cib, Limits::default()).expect("valid XML");
        let upgrader = Upgrader::open().expect("the schemas");
        let objection = |old, new| {
            let file = tempfile::NamedTempFile::new().expect("a file");
            std::fs::write(&file, cib.replace(old, new)).expect("space");
            read_change(&upgrader, &current, file.path()).map(|change| change.caveat.unwrap_or_default())
        };

        let typo = "<acls><acl_role id='r'><acl_permission id='hide' kind='deny' xpath='//nvpair['/></acl_role></acls>";
        assert!(objection("<acls/>", typo).is_err_and(|error| error.contains("would refuse")));
        assert!(objection("'5'", "'4'").is_ok_and(|caveat| caveat.contains("older")));
        assert!(objection("'5'", "'6' crm_feature_set='9.0'").is_ok_and(|caveat| caveat.contains("crm_feature_set")));
        assert_eq!(objection("'5'", "'6'"), Ok(String::new()));
    }
}
