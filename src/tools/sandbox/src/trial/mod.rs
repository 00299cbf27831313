//! The standard trial of a resource: `--trial`.
//!
//! The cluster calls an observer in place of the agent, which reports to the [`judge`]. Each step begins with new nodes, because
//! many services need an administrator before a failed node can take over again.

mod judge;
mod report;
mod subject;

use crate::{
    Result,
    cluster::Cluster,
    file_system::HOME,
    logs::open_for_appending,
    nodes::{TIMEOUT, TOOL_TIMEOUT},
    options::Options,
    protocol::Reply,
};
use core_cib_model::values::promotion_attribute;
use core_types::paths::OCF_AGENTS;
use core_xml::{Document, Limits};
use judge::{Judge, Role};
use report::Verdict;
use std::{
    fs::File,
    io::{self, BufRead, BufReader, Seek, SeekFrom, Write},
    os::unix::fs::symlink,
    path::{Path, PathBuf},
    thread,
    time::{Duration, Instant, SystemTime},
};
use subject::Subject;
use virtual_hosts::cluster::power::install_script;

/// The observer's path in [`HOME`], and its provider and type as an agent.
pub(crate) const OBSERVER: &str = "trial/observer";
const PROVIDER: &str = "sandbox-trial";
const TYPE: &str = "observer";

/// The exit status of a trial in which a step has failed.
const HAS_FAILED: u8 = 1;

/// A resource has not recovered if no action has run for this time and for [`QUIET_INTERVALS`] of its monitors. Some agents ask for a
/// promotion only after several of those.
const QUIET: Duration = Duration::from_secs(30);
const QUIET_INTERVALS: u32 = 5;

/// How often the events are read.
const INTERVAL: Duration = Duration::from_millis(20);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Step {
    Start,
    Failure,
    Move,
    Standby,
    PowerLoss,
    Split,
    Switchover,
}

const STEPS: [(Step, &str); 7] = [
    (Step::Start, "start"),
    (Step::Failure, "failure"),
    (Step::Move, "move"),
    (Step::Standby, "standby"),
    (Step::PowerLoss, "power loss"),
    (Step::Split, "split"),
    (Step::Switchover, "switchover"),
];

/// Returns where Pacemaker looks for the observer.
pub(crate) fn observer_path() -> PathBuf {
    Path::new(OCF_AGENTS).join(PROVIDER).join(TYPE)
}

fn locate(name: &str) -> PathBuf {
    Path::new(HOME).join("trial").join(name)
}

#[derive(Debug)]
pub(crate) struct Trial {
    subject: Subject,
}

impl Trial {
    /// Finds a resource, and gives it the observer as its agent. This process must be in its view.
    pub(crate) fn prepare(cib: &mut Document, resource: &str, options: &Options) -> Result<Trial> {
        let describe = |cause: String| format!("can't try the resource {resource}: {cause}");
        if options.size() < 2 {
            return Err(describe("it needs another node to move to; use --nodes 3".to_owned()));
        }
        let (subject, primitive) = Subject::find(cib, resource).map_err(describe)?;
        if !subject.agent.exists() {
            return Err(describe(format!("{} is missing; install it, or use --agent", subject.agent.display())));
        }

        install_script(&locate(""), TYPE, include_str!("../files/observer"))
            .and_then(|()| symlink(&subject.agent, locate("agent")))
            .map_err(|error| describe(error.to_string()))?;
        cib.set_attribute(primitive, "provider", PROVIDER);
        cib.set_attribute(primitive, "type", TYPE);
        Ok(Trial { subject })
    }

    /// Runs all steps on a cluster whose daemons have not started. Writes a table to `output`, and JUnit XML to `junit`.
    pub(crate) fn run(&self, cluster: &Cluster, mut output: &File, junit: Option<File>) -> Reply {
        let describe = |error: io::Error| format!("the trial's files: {error}");
        open_for_appending(&locate("events"))
            .and_then(|file| cluster.nodes.report_power_cuts(file))
            .map_err(describe)?;
        output.write_all(report::HEADING.as_bytes()).map_err(describe)?;

        let mut verdicts: Vec<(&str, Verdict)> = Vec::new();
        for (step, name) in STEPS {
            if step == Step::Switchover && self.subject.promoted_max.is_none() {
                continue;
            }

            // All other steps begin with a start.
            let verdict = match verdicts.first() {
                Some((_, Verdict::Failed(_))) => Verdict::Skipped,
                _ => self.run_step(cluster, step, name)?,
            };
            output.write_all(report::row(name, &verdict).as_bytes()).map_err(describe)?;
            verdicts.push((name, verdict));
        }

        if let Some(mut file) = junit {
            file.write_all(report::junit(&self.subject.id, &verdicts).as_bytes()).map_err(describe)?;
        }
        let has_failed = verdicts.iter().any(|(_, verdict)| matches!(verdict, Verdict::Failed(_)));
        Ok(if has_failed { HAS_FAILED } else { 0 })
    }

    /// Fails only if the cluster itself does not start.
    fn run_step(&self, cluster: &Cluster, step: Step, name: &str) -> Result<Verdict> {
        cluster.nodes.journal().note(SystemTime::now(), &format!("trial: {name}"));
        if step != Step::Start {
            cluster.rewind()?;
        }

        let mut run = Run::begin(cluster, &self.subject).map_err(|error| format!("the trial's events: {error}"))?;
        cluster.launch()?;
        Ok(match run.carry_out(step) {
            Ok((time, remark)) => Verdict::Passed(time, remark),
            Err(flaw) => Verdict::Failed(flaw),
        })
    }
}

/// One step, on nodes that have just booted.
struct Run<'a> {
    cluster: &'a Cluster,
    subject: &'a Subject,
    judge: Judge<'a>,
    events: BufReader<File>,
    /// The part of the next event that has been read.
    line: String,
    last_action: Instant,
}

impl<'a> Run<'a> {
    fn begin(cluster: &'a Cluster, subject: &'a Subject) -> io::Result<Run<'a>> {
        let mut events = BufReader::new(File::open(locate("events"))?);
        events.seek(SeekFrom::End(0))?;
        let judge = Judge::new(subject, cluster.nodes.names());
        Ok(Run { cluster, subject, judge, events, line: String::new(), last_action: Instant::now() })
    }

    /// Returns how long the resource has taken to serve again, and a remark. Fails with the first flaw.
    fn carry_out(&mut self, step: Step) -> Result<(Duration, String)> {
        let is_serving = |judge: &Judge<'_>| judge.serving().next().is_some();
        let time = self.await_goal(Instant::now(), |judge| is_serving(judge) || !judge.failures().is_empty())?;
        let (Some(node), []) = (self.judge.serving().next(), self.judge.failures()) else {
            return Err(self.judge.failures().join("; "));
        };
        if step == Step::Start {
            return Ok((time, format!("on {}", self.describe_serving())));
        }

        self.await_successor()?;
        if let Some(failure) = self.judge.failures().first() {
            return Err(format!("{failure}, before any fault"));
        }
        let name = self.cluster.nodes.names()[node].clone();
        let instances = if self.subject.is_clone { self.judge.serving().count() } else { 1 };
        let begin = self.disturb(step, node)?;
        let time = self.await_goal(begin, |judge| match step {
            Step::Failure => judge.serving().count() >= instances,
            Step::Switchover => judge.claim(node) < Role::Promoted && is_serving(judge),
            _ => judge.claim(node) == Role::Stopped && is_serving(judge),
        })?;
        let route = format!("from {name} to {}", self.describe_serving());

        // The cluster recovers from a failed demotion with a stop. But in these steps, nothing has harmed the primary.
        if matches!(step, Step::Move | Step::Standby | Step::Switchover)
            && let Some(failure) = self.judge.failures().iter().find(|failure| failure.starts_with("demote"))
        {
            return Err(failure.clone());
        }

        // The return of the node must do no harm, either.
        self.undo(step, node)?;
        self.await_goal(Instant::now(), is_serving)?;
        Ok(match self.judge.failures() {
            [] => (time, route),
            [failure] => (time, format!("{route}; {failure}")),
            [failure, others @ ..] => (time, format!("{route}; {failure}, and {} more", others.len())),
        })
    }

    fn describe_serving(&self) -> String {
        self.judge.serving().map(|node| &*self.cluster.nodes.names()[node]).collect::<Vec<_>>().join(" ")
    }

    /// Applies a step's fault to the node on which the resource serves. Returns when the fault has begun.
    fn disturb(&mut self, step: Step, node: usize) -> Result<Instant> {
        let nodes = &self.cluster.nodes;
        let name = &nodes.names()[node];
        let ban = format!("crm_resource --ban --resource {} --node {name}", self.subject.top);
        if matches!(step, Step::PowerLoss | Step::Split) {
            self.judge.allow_loss_of(node);
        }

        let begin = Instant::now();
        match step {
            Step::Start => return Ok(begin),
            Step::Failure => {
                nodes.run(node, TOOL_TIMEOUT, &format!("{HOME}/{OBSERVER} crash"))?;
                nodes.journal().note(SystemTime::now(), &format!("crash of {} on {name}", self.subject.id));
                return Ok(Instant::now());
            }
            Step::Move => self.administer(&ban),
            Step::Switchover => self.administer(&format!("{ban} --promoted")),
            Step::Standby => self.administer(&format!("crm_attribute --node {name} --name standby --update on")),
            Step::PowerLoss => self.cluster.execute(&["off", name]),
            Step::Split => self.cluster.execute(&["cut", name]),
        }?;
        Ok(begin)
    }

    fn undo(&self, step: Step, node: usize) -> Result<()> {
        let nodes = &self.cluster.nodes;
        let name = &nodes.names()[node];
        match step {
            Step::Start | Step::Failure => {}
            Step::Move | Step::Switchover => {
                self.administer(&format!("crm_resource --clear --resource {}", self.subject.top))?;
            }
            Step::Standby => {
                self.administer(&format!("crm_attribute --node {name} --name standby --delete"))?;
            }
            Step::PowerLoss | Step::Split => {
                self.cluster.execute(&["heal"])?;
                if !nodes.has_power(node) {
                    self.cluster.execute(&["on", name])?;
                }
            }
        }
        Ok(())
    }

    fn administer(&self, command: &str) -> Result<String> {
        self.cluster.nodes.journal().note(SystemTime::now(), command);
        self.cluster.nodes.ask(command)
    }

    /// Waits until the agent would let one more node be promoted, as it does when a replica has caught up. Goes on without that.
    fn await_successor(&mut self) -> Result<()> {
        let Some(promoted_max) = self.subject.promoted_max else { return Ok(()) };
        let attribute = promotion_attribute(&self.subject.id);

        let begin = Instant::now();
        while !self.is_quiet() && self.judge.failures().is_empty() && begin.elapsed() < TIMEOUT {
            let text = self.cluster.nodes.ask("cibadmin --query")?;
            let cib = Document::parse(&text, Limits::default()).map_err(|error| error.to_string())?;
            let pairs = cib.walk(cib.root()).nodes().filter(|pair| cib.attribute(*pair, "name") == Some(&attribute));
            let scores = pairs.filter_map(|pair| cib.attribute(pair, "value"));
            if scores.filter(|score| !score.starts_with('-') && *score != "0").count() > promoted_max {
                break;
            }

            thread::sleep(10 * INTERVAL);
            self.read_events()?;
        }
        Ok(())
    }

    /// Waits until a goal holds in an idle cluster. Returns the time from `begin` until it was reached.
    fn await_goal(&mut self, begin: Instant, holds: impl Fn(&Judge<'_>) -> bool) -> Result<Duration> {
        let mut reached = None;
        let mut obstacle = String::new();
        self.last_action = Instant::now();

        while begin.elapsed() < TIMEOUT && (reached.is_some() || !self.is_quiet()) {
            self.read_events()?;
            if holds(&self.judge) {
                let time = *reached.get_or_insert_with(|| begin.elapsed());
                let idle = self.cluster.nodes.check_idle();
                self.read_events()?;
                match idle {
                    Ok(()) if holds(&self.judge) && !self.judge.is_busy() => return Ok(time),
                    Ok(()) => {}
                    Err(reason) => obstacle = reason,
                }
            } else {
                reached = None;
            }
            thread::sleep(INTERVAL);
        }

        let seconds = begin.elapsed().as_secs();
        if reached.is_some() {
            return Err(format!("the cluster is not idle after {seconds} s: {obstacle}"));
        }
        let role = if self.judge.serving_role() == Role::Promoted { "been promoted" } else { "started" };
        let cause = self.judge.failures().last().map_or("see the logs", String::as_str);
        Err(format!("{} has not {role} where it should within {seconds} s; {cause}", self.subject.id))
    }

    /// Returns whether the cluster seems to have given up.
    fn is_quiet(&self) -> bool {
        !self.judge.is_busy() && self.last_action.elapsed() > QUIET + self.subject.interval * QUIET_INTERVALS
    }

    /// Passes all new events to the judge.
    fn read_events(&mut self) -> Result<()> {
        loop {
            self.events.read_line(&mut self.line).map_err(|error| format!("the trial's events: {error}"))?;
            if !self.line.ends_with('\n') {
                return Ok(());
            }

            let line = std::mem::take(&mut self.line);
            if !line.contains(" monitor ") {
                self.last_action = Instant::now();
            }
            self.judge.handle_event(&line)?;
        }
    }
}
