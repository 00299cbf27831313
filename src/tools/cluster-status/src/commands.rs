//! Runs the commands in a terminal.

use crate::{
    arguments::{Arguments, Question},
    cibs::{self, Upgrader, recorded_input},
    corosync,
    fence_log::{logged_runs, recorded_runs},
    incidents::Listing,
    journal::StoredJournal,
    json::{self, forecasts, history},
    preflight,
    questions::{self, Checked, Planned},
    report::{self, Report},
    surroundings::{self, Cluster},
    terminal::Terminal,
    text::clock,
    verify,
    why::Why,
};
use core_diagnosis::{Severity, Surroundings};
use core_messages::fencer::State;
use core_status::Input;
use std::{
    io::{self, IsTerminal},
    path::Path,
    time::{Duration, Instant},
};

/// Shows the progress of work that takes longer than a second, if standard error is a terminal.
struct Meter {
    next: Instant,
    is_shown: bool,
}

impl Meter {
    fn new() -> Meter {
        Meter { next: Instant::now() + Duration::from_secs(1), is_shown: false }
    }

    /// Shows how far some work is. Without any work, it clears the line.
    fn show(&mut self, what: &str, done: usize, all: usize) {
        if all == 0 && std::mem::take(&mut self.is_shown) {
            sys_os::print_error("\r\u{1b}[K");
        }
        if all == 0 || Instant::now() < self.next || !io::stderr().is_terminal() {
            return;
        }
        sys_os::print_error(format_args!("\r\u{1b}[K{what}: {done} of {all}"));
        self.next = Instant::now() + Duration::from_millis(200);
        self.is_shown = true;
    }
}

impl Drop for Meter {
    fn drop(&mut self) {
        self.show("", 0, 0);
    }
}

/// Returns a report of the cluster as it is now.
pub(crate) async fn report_once(upgrader: &Upgrader, arguments: &Arguments) -> Report {
    let Cluster { cib, unsaved, corosync, survey } = Cluster::ask(&arguments.journal).await;
    let cib = match cib {
        Ok(cib) => upgrader.upgrade(cib),
        Err(problem) => return Report::of_problem(&problem, Some(&survey), corosync),
    };

    let mut runs = Vec::new();
    let fencing = &survey.surroundings().fencing;
    if fencing.iter().any(|entry| entry.state == State::Failed) {
        runs = recorded_runs(&StoredJournal::read(&arguments.journal).journal);
        runs.extend(logged_runs(fencing, &cib, &corosync::local_name(corosync.as_ref())));
    }

    // A check of this command's own runs on other threads, while this one makes the report.
    let input = cibs::input_of(cib, sys_cib::now());
    let risks = questions::find_risks(input.clone(), &survey, &arguments.journal, arguments.json && !arguments.plugin);
    let report = async { Report::of(input, &survey, &runs, corosync, unsaved.as_deref()) };
    let (risks, report) = tokio::join!(biased; risks, report);
    report.with_risks(&risks)
}

/// Returns the cluster in a file, or else the running one, with its surroundings. A file of the running cluster has those of that.
async fn read_cluster(
    upgrader: &Upgrader,
    file: Option<&Path>,
    journal: &Path,
) -> Result<(Input, Surroundings), String> {
    let saved = file.map(|path| upgrader.accept(cibs::read(path)?, path)).transpose()?;
    let Cluster { cib: live, survey, .. } = Cluster::ask(journal).await;
    let (input, mut found) = match saved {
        Some(cib) if live.as_ref().is_ok_and(|live| Surroundings::are_shared(live, &cib)) => {
            (recorded_input(cib), surroundings::of_survey(&survey))
        }
        Some(cib) => {
            let accepted = surroundings::read_accepted().map_err(|missing| missing.to_string())?;
            (recorded_input(cib), Surroundings { accepted, ..Surroundings::default() })
        }
        None => (upgrader.live_input(live.map_err(|missing| missing.to_string())?), surroundings::of_survey(&survey)),
    };
    surroundings::add_agents(&mut found, &input.cib).await;
    Ok((input, found))
}

/// Answers a question. Returns the text and the exit status.
pub(crate) async fn answer(
    question: &Question,
    arguments: &Arguments,
    upgrader: &Upgrader,
) -> Result<(String, u8), String> {
    let (mut meter, is_json) = (Meter::new(), arguments.json);
    let (journal, terminal) = (&arguments.journal, Terminal::new());
    let progress = &mut |what: &str, done, all| meter.show(what, done, all);
    match question {
        Question::Check { file } => {
            let (input, surroundings) = read_cluster(upgrader, file.as_deref(), journal).await?;
            let checked = Checked::of(&questions::check(input, &surroundings, "Simulating faults", progress));
            let text = if is_json { json::line(&forecasts::check(&checked)) } else { terminal.check(&checked) };
            Ok((text, checked.severity().code()))
        }
        Question::Verify => {
            let _lock = verify::lock()?;
            let (input, surroundings) = read_cluster(upgrader, None, journal).await?;
            let verified = verify::run(input, surroundings, journal).await?;
            let text = if is_json { json::line(&forecasts::verify(&verified)) } else { terminal.verify(&verified) };
            Ok((text, verified.severity().code()))
        }
        Question::Preview { file, standby, max_disruptions, current } => {
            let (input, mut surroundings) = read_cluster(upgrader, current.as_deref(), journal).await?;
            let new = match file {
                Some(path) => questions::read_change(upgrader, &input.cib, path)?,
                None => questions::put_in_standby(&input, standby)?,
            };
            surroundings::add_agents(&mut surroundings, &new.cib).await;
            if file.is_some() && current.is_none() {
                surroundings.rejected = verify::validate_change(&input, &new.cib, &surroundings).await?;
            }

            let planned = Planned::of(input, new, &surroundings, progress);
            let exceeded = max_disruptions.filter(|limit| planned.preview.disruptions.len() > *limit);
            // The plan is ready long before the checks.
            if !is_json {
                progress("", 0, 0);
                sys_os::print(Terminal::new().plan(&planned, exceeded));
            }
            let previewed = planned.check(&surroundings, progress);
            let text = if is_json {
                json::line(&forecasts::preview(&planned, &previewed))
            } else {
                terminal.preview(&planned, &previewed)
            };
            let own = Severity::of(&planned.preview.findings());
            Ok((text, if own > Severity::Warning { own.code() } else { exceeded.is_some().into() }))
        }
        Question::Why { resource, at, inputs } => {
            let mut why = Why::new(resource, *at, inputs.clone());
            if inputs.is_none() {
                why.add_journal(&StoredJournal::read(journal));
                why.add_cluster().await?;
            }
            why.answer(|found| {
                let text = if is_json {
                    json::line(&history::why(resource, found))
                } else {
                    terminal.paragraphs(&found.tell(&clock))
                };
                (text, (!found.is_complete).into())
            })
        }
        Question::Preflight(options) => {
            let found = preflight::run(options, upgrader, progress).await?;
            let text = if is_json { json::line(&found) } else { terminal.preflight(&found) };
            Ok((text, found.verdict.code()))
        }
        Question::Explain { resource, file } => {
            let cib = match file {
                Some(path) => upgrader.accept(cibs::read(path)?, path)?,
                None => upgrader.upgrade(cibs::query().await.map_err(|missing| missing.to_string())?),
            };
            let scores = report::explain(recorded_input(cib), resource)?;
            let lines: Vec<String> = scores.summary.lines().chain(scores.text.lines()).map(str::to_owned).collect();
            Ok((if is_json { json::line(&scores) } else { terminal.paragraphs(&lines) }, 0))
        }
        Question::Incidents { id } => {
            let stored = StoredJournal::read(journal);
            let listing = Listing::of(&stored);
            let text = match (id.map(|id| listing.find(id)).transpose()?, is_json) {
                (None, true) => json::line(&history::incidents(&listing)),
                (None, false) => terminal.paragraphs(&listing.lines()),
                (Some(incident), true) => json::line(&history::timeline(incident, listing.now)),
                (Some(incident), false) => terminal.paragraphs(&listing.lines_of(incident)),
            };
            Ok((text, (id.is_none() && !listing.remarks.is_empty()).into()))
        }
    }
}
