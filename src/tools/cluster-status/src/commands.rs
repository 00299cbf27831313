//! Runs `check`, `preview`, `why` and `incidents` in a terminal.

use crate::{
    arguments::{Arguments, Question},
    cibs::{self, Upgrader, input_of, recorded_input},
    corosync, fencer,
    incidents::Listing,
    journal::StoredJournal,
    json, preflight,
    questions::{self, Checked, Progress},
    report, surroundings,
    terminal::Terminal,
    verify,
    why::{Explanation, Why},
};
use core_diagnosis::Surroundings;
use core_status::Input;
use core_types::paths;
use std::{
    io::{self, IsTerminal},
    path::Path,
    time::{Duration, Instant},
};

/// Shows the progress of work that takes longer than a second, if standard error is a terminal.
struct Meter {
    next: Instant,
    is_terminal: bool,
    is_shown: bool,
}

impl Meter {
    fn new() -> Meter {
        Meter {
            next: Instant::now() + Duration::from_secs(1),
            is_terminal: io::stderr().is_terminal(),
            is_shown: false,
        }
    }

    fn show(&mut self, what: &str, done: usize, all: usize) {
        if !self.is_terminal || Instant::now() < self.next {
            return;
        }
        sys_os::print_error(format_args!("\r\u{1b}[K{what}: {done} of {all}"));
        self.next = Instant::now() + Duration::from_millis(200);
        self.is_shown = true;
    }
}

impl Drop for Meter {
    fn drop(&mut self) {
        if self.is_shown {
            sys_os::print_error("\r\u{1b}[K");
        }
    }
}

/// Returns the cluster in a file, or else the running one, with its surroundings. A file of the running cluster has those of that.
async fn read_cluster(upgrader: &Upgrader, file: Option<&Path>) -> Result<(Input, Surroundings), String> {
    let saved = file.map(|path| upgrader.accept(cibs::read(path)?, path)).transpose()?;
    let (live, corosync) = tokio::join!(cibs::query(), corosync::read());
    let (input, is_running_here) = match saved {
        Some(cib) => {
            let is_same = live.is_ok_and(|live| Surroundings::are_shared(&live, &cib));
            (recorded_input(cib), is_same)
        }
        None => (input_of(upgrader.upgrade(live?), sys_cib::now()), true),
    };

    let mut found = Surroundings::default();
    if is_running_here {
        found = surroundings::of_cluster(corosync.as_ref(), &Default::default()).await;
    }
    found.accepted = surroundings::read_accepted()?;
    surroundings::add_agents(&mut found, &input.cib).await;
    Ok((input, found))
}

/// Answers `why` with all that this node knows. The daemons are only asked if the journal is not enough.
async fn ask_node(
    why: Why,
    stored: &StoredJournal,
    upgrader: &Upgrader,
    progress: Progress<'_>,
) -> Result<Explanation, String> {
    if let Some(explanation) = why.answer_from_journal(stored) {
        return Ok(explanation);
    }
    let (cib, corosync, fencing) = tokio::join!(cibs::query(), corosync::read(), fencer::read_history());
    let name = corosync::local_name(corosync.as_ref());
    let live = cib.ok().map(|cib| (input_of(upgrader.upgrade(cib), sys_cib::now()), name.as_str()));
    Why { fencing: fencing.unwrap_or_default(), corosync, ..why }.answer(|| Some(stored), live, progress)
}

/// Answers a question. Returns the text and the exit status.
pub(crate) async fn answer(
    question: &Question,
    arguments: &Arguments,
    upgrader: &Upgrader,
    terminal: Terminal,
) -> Result<(String, u8), String> {
    let (mut meter, is_json) = (Meter::new(), arguments.json);
    let progress = &mut |what: &str, done, all| meter.show(what, done, all);
    match question {
        Question::Check { file } => {
            let (input, surroundings) = read_cluster(upgrader, file.as_deref()).await?;
            let checked = Checked::of(&questions::check(input, &surroundings, "Simulating faults", progress));
            let text = if is_json { json::line(&json::check(&checked)) } else { terminal.check(&checked) };
            Ok((text, checked.severity().code()))
        }
        Question::Verify => {
            let _lock = verify::lock()?;
            let (input, surroundings) = read_cluster(upgrader, None).await?;
            let verified = verify::run(input, surroundings).await?;
            let text = if is_json { json::line(&json::verify(&verified)) } else { terminal.verify(&verified) };
            Ok((text, verified.severity().code()))
        }
        Question::Preview { file, standby, max_disruptions, current } => {
            let (input, mut surroundings) = read_cluster(upgrader, current.as_deref()).await?;
            let new = match file {
                Some(path) => questions::read_change(upgrader, &input.cib, path)?,
                None => questions::put_in_standby(&input, standby)?,
            };
            surroundings::add_agents(&mut surroundings, &new.cib).await;
            let previewed = questions::preview(input, new, &surroundings, progress);
            let exceeded = max_disruptions.filter(|limit| previewed.preview.disruptions.len() > *limit);
            let text =
                if is_json { json::line(&json::preview(&previewed)) } else { terminal.preview(&previewed, exceeded) };
            Ok((text, exceeded.is_some().into()))
        }
        Question::Why { resource, at, inputs } => {
            let folder = inputs.clone().unwrap_or_else(|| paths::SCHEDULER_INPUTS.into());
            let why = Why { resource: resource.clone(), until: *at, folder, fencing: Vec::new(), corosync: None };
            let explanation = match inputs {
                Some(_) => why.answer(|| None::<&StoredJournal>, None, progress)?,
                None => ask_node(why, &StoredJournal::read(&arguments.journal), upgrader, progress).await?,
            };
            let text = if is_json {
                json::line(&json::why(resource, &explanation))
            } else {
                terminal.paragraphs(&explanation.paragraphs)
            };
            Ok((text, (!explanation.is_complete).into()))
        }
        Question::Preflight(options) => {
            let found = preflight::run(options, upgrader, progress).await?;
            let text = if is_json { json::line(&json::preflight(&found)) } else { terminal.preflight(&found) };
            Ok((text, found.severity().code()))
        }
        Question::Explain { resource, file } => {
            let cib = match file {
                Some(path) => upgrader.accept(cibs::read(path)?, path)?,
                None => upgrader.upgrade(cibs::query().await?),
            };
            let (summary, scores) = report::explain(recorded_input(cib), resource)
                .ok_or_else(|| format!("The configuration has no resource {resource}"))?;
            let text = if is_json {
                json::line(&serde_json::json!({ "resource": resource, "summary": summary, "text": scores }))
            } else {
                terminal.paragraphs(&summary.lines().chain(scores.lines()).map(str::to_owned).collect::<Vec<_>>())
            };
            Ok((text, 0))
        }
        Question::Incidents { id } => {
            let stored = StoredJournal::read(&arguments.journal);
            let listing = Listing::of(&stored);
            let text = match (id.map(|id| listing.find(id)).transpose()?, is_json) {
                (None, true) => json::line(&json::incidents(&listing)),
                (None, false) => terminal.paragraphs(&listing.lines()),
                (Some(incident), true) => json::line(&json::timeline(incident, listing.now)),
                (Some(incident), false) => terminal.paragraphs(&listing.lines_of(incident)),
            };
            Ok((text, (id.is_none() && !listing.remarks.is_empty()).into()))
        }
    }
}
