//! Answers `check`, `preview` and `why`, for the terminal and for the page. Errors are texts for users.

use crate::{
    cibs::{self, Upgrader, recorded_input},
    text::{at_time, count},
};
use core_diagnosis::{
    Answer, Awaited, Check, Finding, Inquiry, Outlook, Preview, Severity, Surroundings, Trial, with_configuration,
};
use core_messages::fencer::{HistoryEntry, State};
use core_scheduler::{Tense, enumerate};
use core_status::Input;
use core_types::paths;
use core_xml::Document;
use std::{
    cmp::Reverse,
    fs,
    panic::resume_unwind,
    path::{Path, PathBuf},
    thread,
};

/// Maximum number of faults that are simulated at the same time. The node has other work, too.
const THREADS_MAX: usize = 4;

/// Gets what is being done, the number of finished steps, and the number of all.
pub(crate) type Progress<'a> = &'a mut dyn FnMut(&str, usize, usize);

/// The result of a check so far.
#[derive(Clone, Debug)]
pub(crate) struct Checked {
    pub(crate) findings: Vec<Finding>,
    pub(crate) outlooks: Vec<Outlook>,
    pub(crate) survives_any_loss: Option<bool>,
    /// The number of faults that are still to be simulated.
    pub(crate) left: usize,
}

impl Checked {
    pub(crate) fn of(check: &Check) -> Checked {
        let (done, all) = check.progress();
        let (findings, outlooks) = (check.findings(), check.outlooks().to_vec());
        Checked { findings, outlooks, survives_any_loss: check.survives_any_loss(), left: all - done }
    }

    pub(crate) fn severity(&self) -> Severity {
        Severity::of(&self.findings)
    }

    /// Returns the result in a sentence.
    pub(crate) fn headline(&self) -> &'static str {
        match self.survives_any_loss {
            Some(true) => "The cluster survives the loss of any one node.",
            Some(false) => "The cluster does not survive the loss of every node.",
            None => "The check has not ended yet.",
        }
    }
}

/// Returns what follows a fault, such as `n1 is fenced; web runs on n2`.
pub(crate) fn describe_outlook(outlook: &Outlook) -> String {
    let is_down = |name: &String| outlook.down.iter().any(|down| down.resources.contains(name));
    let mut places: Vec<(String, Vec<&str>)> = Vec::new();
    for (name, instances) in outlook.changed.iter().filter(|(name, _)| !is_down(name)) {
        let nodes =
            instances.iter().map(|own| format!("{}{}", own.node, if own.is_promoted { " (promoted)" } else { "" }));
        let place = enumerate(&nodes.collect::<Vec<_>>());
        match places.iter_mut().find(|(known, _)| *known == place) {
            Some((_, names)) => names.push(name),
            None => places.push((place, vec![name])),
        }
    }
    let clause = |names: Vec<&str>, one: &str, many: &str| {
        (!names.is_empty()).then(|| format!("{} {}", enumerate(&names), if names.len() == 1 { one } else { many }))
    };
    fn names(all: &[String]) -> Vec<&str> {
        all.iter().map(String::as_str).collect()
    }
    let mut clauses: Vec<String> = (!outlook.has_quorum).then(|| "the quorum is lost".to_owned()).into_iter().collect();
    clauses.extend(clause(names(&outlook.fenced), "is fenced", "are fenced"));
    clauses.extend(clause(names(&outlook.unfenced), "is never fenced", "are never fenced"));
    clauses.extend(clause(
        outlook.down.iter().flat_map(|down| names(&down.resources)).collect(),
        "stays down",
        "stay down",
    ));
    clauses.extend(clause(names(&outlook.restarted), "restarts", "restart"));
    clauses.extend(
        places
            .into_iter()
            .filter_map(|(place, names)| clause(names, &format!("runs on {place}"), &format!("run on {place}"))),
    );
    if clauses.is_empty() { "nothing changes".to_owned() } else { clauses.join("; ") }
}

/// Runs each trial in a thread of its own.
fn run_together(trials: Vec<Trial>) -> Vec<Outlook> {
    let threads: Vec<_> = trials.into_iter().map(|trial| thread::spawn(|| trial.run())).collect();
    threads.into_iter().map(|thread| thread.join().unwrap_or_else(|payload| resume_unwind(payload))).collect()
}

/// Runs a whole check. `what` names it for `progress`.
pub(crate) fn check(input: Input, surroundings: &Surroundings, what: &str, progress: Progress<'_>) -> Checked {
    let mut check = Check::new(input, surroundings);
    let threads = thread::available_parallelism().map_or(1, usize::from).min(THREADS_MAX);
    while check.step_by(threads, run_together) {
        let (done, all) = check.progress();
        progress(what, done, all);
    }
    Checked::of(&check)
}

/// The result of a preview.
#[derive(Clone, Debug)]
pub(crate) struct Previewed {
    pub(crate) preview: Preview,
    /// The findings of a check that the change adds or makes worse.
    pub(crate) worse: Vec<Finding>,
    /// The findings that it removes.
    pub(crate) better: Vec<Finding>,
}

impl Previewed {
    /// Returns the result in a sentence.
    pub(crate) fn headline(&self) -> String {
        let Preview { edits, disruptions, .. } = &self.preview;
        match edits.len() {
            0 => "The configuration has no changed element.".to_owned(),
            edits => format!("{}, {}.", count(edits, "changed element"), count(disruptions.len(), "disruption")),
        }
    }
}

/// Returns a cluster's CIB with the configuration in a file, if that is valid.
pub(crate) fn read_change(upgrader: &Upgrader, current: &Document, path: &Path) -> Result<Document, String> {
    let changed = with_configuration(current, &cibs::read(path)?);
    let missing = || format!("{} has no configuration. Save one with: cibadmin --query > FILE", path.display());
    upgrader.accept(changed.ok_or_else(missing)?, path)
}

/// Shows the effects of the result of [`read_change`].
pub(crate) fn preview(current: Input, new: Document, surroundings: &Surroundings, progress: Progress<'_>) -> Previewed {
    let preview = Preview::of(current.clone(), &new, &mut |done, all| progress("Trying changes", done, all));
    if preview.edits.is_empty() {
        return Previewed { preview, worse: Vec::new(), better: Vec::new() };
    }
    let new = Input::new(new, current.now, current.release);
    let before = check(current, surroundings, "Checking the current configuration", progress).findings;
    let after = check(new, surroundings, "Checking the new configuration", progress).findings;
    let only =
        |these: &[Finding], those: &[Finding]| these.iter().filter(|own| own.is_worse_than(those)).cloned().collect();
    Previewed { preview, worse: only(&after, &before), better: only(&before, &after) }
}

/// Returns the scheduler's inputs in a folder, the newest first.
fn saved_inputs(folder: &Path) -> Result<Vec<PathBuf>, String> {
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

/// The question why a resource has stopped or moved.
#[derive(Clone, Debug)]
pub(crate) struct Why {
    pub(crate) resource: String,
    /// The latest time of interest, in seconds since 1970.
    pub(crate) until: Option<i64>,
    /// The folder with the inputs.
    pub(crate) folder: PathBuf,
    /// The fencer's history, the newest first.
    pub(crate) fencing: Vec<HistoryEntry>,
}

impl Why {
    /// Searches the inputs. `live` is the running cluster with the name of this node. Inputs that cannot be read are left
    /// out, unless none can.
    pub(crate) fn answer(&self, live: Option<(Input, &str)>, progress: Progress<'_>) -> Result<Answer, String> {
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
            (answer, _) if !answer.is_known => {
                Err(format!("Neither the cluster nor a saved input has a resource {}", self.resource))
            }
            (answer, _) => Ok(answer),
        }
    }

    /// Returns an answer as paragraphs.
    pub(crate) fn tell(&self, answer: &Answer) -> Vec<String> {
        let resource = &self.resource;
        if let Some(Awaited { node, plan }) = &answer.awaited {
            let attempts =
                self.fencing.iter().filter(|entry| entry.target.eq_ignore_ascii_case(node) && entry.action != "on");
            let since = attempts.take_while(|entry| entry.state != State::Done);
            let state = match since.filter(|entry| entry.state == State::Failed).count() {
                0 => String::new(),
                failures => format!(", which has failed {}", count(failures, "time")),
            };
            return vec![
                format!(
                    "{resource} was on {node}, and is not recovered yet: it waits for the fencing of {node}{state}."
                ),
                format!("The cluster's plan: {}", plan.tell(Tense::Present, None)),
            ];
        }
        let mut paragraphs = Vec::new();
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
                paragraphs
                    .push(format!("For the scores, run: crm_simulate -Q -x {} --explain {resource}", tale.source));
            }
            None if answer.elsewhere.is_some() => {}
            None => paragraphs
                .push(format!("{resource} neither stops nor moves in {}.", count(answer.inputs, "saved input"))),
        }
        paragraphs
    }
}
