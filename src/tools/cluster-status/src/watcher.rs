//! Follows the cluster: keeps a copy of the CIB and of the fencing history, writes the journal, and publishes views and events.
//!
//! Reports and checks are made after changes, but no more often than their cost allows. Viewers get the newest view when they
//! are ready for it.

use crate::{
    bulletins,
    cibs::{self, Upgrader, input_of},
    corosync::{self, Corosync},
    daemons::{self, ANSWER_TIMEOUT, BUFFER, NAME},
    disks::Disks,
    events::{Event, Incidents, Notice},
    fence_log::{FenceLog, recorded_runs},
    journal,
    processes::Children,
    questions::Checked,
    report::Report,
    stored::{self, LatestCheck},
    surroundings::{self, REFRESH_INTERVAL},
};
use core_cib::Update;
use core_cib_model::values::to_millis;
use core_diagnosis::{
    Answer, Check, Risks, Silence, Source, Surroundings, Survey, Unanswered,
    journal::{Moment, Observation, Recorder, Sign, read_agent_runs},
};
use core_messages::{cib::Notification, fencer::HistoryEntry};
use core_xml::{Document, Form};
use std::{
    cell::RefCell,
    collections::VecDeque,
    future::ready,
    hash::{BuildHasher, RandomState},
    path::Path,
    sync::{Arc, OnceLock},
    time::{Duration, Instant},
};
use sys_os::thread_time;
use sys_pacemaker_daemon::Cib;
use tokio::{
    sync::{Notify, broadcast, watch},
    task::spawn_blocking,
    time::{sleep, timeout},
};

/// Delay before the next attempt to connect.
const RETRY_DELAY: Duration = Duration::from_secs(1);
/// Interval at which the CIB manager must answer.
const POLL_INTERVAL: Duration = Duration::from_secs(3);
/// Interval at which the other sources are asked. Most of them send no notifications.
const SURVEY_INTERVAL: Duration = Duration::from_secs(5);
/// Ratios of a pause to the CPU time of the work before it, for reports and for checks. Together they use 4 % of a core at most.
const REPORT_PAUSE_FACTOR: u32 = 60;
const CHECK_PAUSE_FACTOR: u32 = 45;
/// Time between a change and the check, because more changes usually follow.
const CHECK_DELAY: Duration = Duration::from_secs(1);
/// Number of events that wait for a slow viewer. It misses older ones. The channel rounds up to a power of two.
const EVENTS_MAX: usize = 1024;
/// Time for the fencer to write its log after it has reported a result.
const LOG_DELAY: Duration = Duration::from_millis(300);
/// Number of events on the page.
const RECENT_MAX: usize = 30;

/// What viewers see at one time.
#[derive(Debug, Default)]
pub(crate) struct View {
    pub(crate) report: Arc<Report>,
    /// The last check, if there is one.
    pub(crate) checked: Option<Arc<Checked>>,
    /// What the sources have last said.
    pub(crate) survey: Option<Arc<Survey>>,
    /// The last events as sentences, the newest first, each with its time in seconds since 1970.
    pub(crate) recent: VecDeque<(i64, String)>,
    /// What is wrong with the journal's files.
    pub(crate) journal_problems: Vec<String>,
    pub(crate) tag: Tag,
    /// The content of the page, once a viewer has needed it.
    pub(crate) html: OnceLock<String>,
}

/// A random number by which a page asks whether it has the newest view, also after a restart of the service.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Tag(pub(crate) u64);

impl Default for Tag {
    fn default() -> Tag {
        Tag(RandomState::new().hash_one(()))
    }
}

/// What viewers use. Clones share the same cluster.
#[derive(Clone, Debug)]
pub(crate) struct Viewer {
    pub(crate) views: watch::Receiver<Arc<View>>,
    pub(crate) disks: Arc<Disks>,
    pub(crate) journal: journal::Shared,
    events: broadcast::Sender<Arc<Notice>>,
}

impl Viewer {
    /// Returns the newest view.
    pub(crate) fn view(&self) -> Arc<View> {
        self.views.borrow().clone()
    }

    /// Returns the events from now on, each as a line of JSON.
    pub(crate) fn events(&self) -> broadcast::Receiver<Arc<Notice>> {
        self.events.subscribe()
    }
}

/// The cluster as far as it is known.
#[derive(Debug, Default)]
struct Known {
    /// Why the copy of the CIB is not current, if it is not. `None` also before the first attempt to connect.
    problem: Option<Unanswered>,
    /// The version of the last CIB.
    version: String,
    /// Why the CIB manager's last write has failed.
    unsaved: Option<String>,
    survey: Option<Arc<Survey>>,
    agent_runs: Vec<Observation>,
    corosync: Option<Corosync>,
    incidents: Incidents,
    recent: VecDeque<(i64, String)>,
}

/// Follows the cluster of this node.
pub(crate) struct Watcher {
    upgrader: Upgrader,
    views: watch::Sender<Arc<View>>,
    events: broadcast::Sender<Arc<Notice>>,
    disks: Arc<Disks>,
    known: RefCell<Known>,
    /// It has the copy of the CIB.
    recorder: RefCell<Recorder>,
    journal: journal::Shared,
    /// Marks each change of what is known.
    changes: watch::Sender<()>,
    /// Notified when the copy of the CIB is missing a change.
    lost: Notify,
    /// Notified when a fencing has ended.
    fenced: Notify,
    /// Notified when the last survey is known to be outdated.
    outdated: Notify,
}

impl Watcher {
    /// Creates a watcher that continues a journal, and what its viewers use.
    pub(crate) fn new(upgrader: Upgrader, journal: journal::Shared) -> (Watcher, Viewer) {
        let report = Arc::new(Report::connecting());
        let (views, receiver) = watch::channel(Arc::new(View { report, ..View::default() }));
        let (events, disks) = (broadcast::channel(EVENTS_MAX).0, Arc::<Disks>::default());
        let viewer = Viewer { views: receiver, disks: disks.clone(), journal: journal.clone(), events: events.clone() };
        let recorder = {
            let stored = journal.lock();
            Recorder::new(&stored.journal, stored.last_seen)
        };
        let watcher = Watcher {
            upgrader,
            views,
            events,
            disks,
            known: RefCell::default(),
            recorder: RefCell::new(recorder),
            journal,
            changes: watch::Sender::new(()),
            lost: Notify::new(),
            fenced: Notify::new(),
            outdated: Notify::new(),
        };
        (watcher, viewer)
    }

    /// Sends events for ever. Connects again if pacemaker is restarted.
    pub(crate) async fn follow(&self) {
        tokio::join!(self.follow_cib(), self.follow_fencing());
    }

    /// Sends events and publishes views for ever. `corosync` has the state of Corosync, and `directory` is the journal's.
    pub(crate) async fn publish(&self, corosync: watch::Receiver<Answer<Corosync>>, directory: &Path) {
        tokio::join!(
            self.publish_reports(),
            self.publish_checks(directory),
            self.follow(),
            self.gather_evidence(),
            self.follow_corosync(corosync.clone()),
            self.repeat_survey(corosync, directory)
        );
    }

    /// Changes what is known.
    fn update<T>(&self, change: impl FnOnce(&mut Known) -> T) -> T {
        self.changes.send_replace(());
        change(&mut self.known.borrow_mut())
    }

    /// Passes something that the cluster has just sent to the recorder, and adds its entries to the journal.
    fn record<T>(&self, pass: impl FnOnce(&mut Recorder, Moment<'_>) -> T) -> T {
        let detection =
            self.known.borrow().corosync.as_ref().map(|corosync| to_millis(corosync.facts.detection).into());
        let read = |cib: &Document| self.upgrader.live_input(cib.clone());
        let (mut recorder, now) = (self.recorder.borrow_mut(), journal::now());
        let result = pass(&mut recorder, Moment { now, detection, read: &read });
        let entries = recorder.take_entries();
        self.known.borrow_mut().incidents.follow(&entries);

        let mut stored = self.journal.lock();
        stored.add(entries);
        if recorder.sees_cluster() {
            stored.last_seen = Some(now);
        }
        result
    }

    /// Keeps the copy of the CIB current for ever.
    async fn follow_cib(&self) {
        loop {
            let connect = async {
                let cib = Cib::connect(NAME, BUFFER).await?;
                cib.subscribe(Notification::Diff).await.ok().map(|()| cib)
            };
            // a manager that hangs keeps this waiting, so that no more threads wait for it
            if let Some(cib) = self.watch_answer(connect).await {
                self.follow_connection(&cib).await;
                if self.known.borrow().problem.is_none() {
                    self.journal.note(Sign::PacemakerExited);
                    self.note_problem(Unanswered(Source::Cib, Silence::NotRunning));
                }
            } else if let Err(problem) = cibs::query().await {
                self.note_problem(problem);
            }
            sleep(RETRY_DELAY).await;
        }
    }

    /// Waits for an answer of the CIB manager. Notes that it hangs if that takes longer than [`ANSWER_TIMEOUT`].
    async fn watch_answer<T>(&self, answer: impl Future<Output = T>) -> T {
        tokio::pin!(answer);
        if let Ok(result) = timeout(ANSWER_TIMEOUT, &mut answer).await {
            return result;
        }
        self.note_problem(Unanswered(Source::Cib, Silence::Timeout));
        answer.await
    }

    /// Drops the copy of the CIB, and reports the end of the connection once.
    fn note_problem(&self, problem: Unanswered) {
        let earlier = self.known.borrow().problem.clone();
        if earlier.as_ref() != Some(&problem) {
            self.update(|known| known.problem = Some(problem));
            self.recorder.borrow_mut().handle_disconnection(self.journal.lock().last_seen.unwrap_or_default());
            // a state that is no longer true must not outlast the pause between reports
            self.publish_view(Some(self.report()), None);
        }
        if earlier.is_none() {
            self.send_events(vec![Event::of_connection(false)]);
        }
    }

    /// Follows the CIB until the connection fails. Requests all of it at first, after a missed change, and after the manager
    /// has hung.
    async fn follow_connection(&self, cib: &Cib) {
        let read = async {
            while let Ok(whole) = self.watch_answer(cib.query_all()).await {
                self.replace_cib(whole);
                while timeout(POLL_INTERVAL, self.lost.notified()).await.is_err() {
                    let Ok(unsaved) = self.watch_answer(cib.write_failure()).await else { break };
                    if self.known.borrow().problem.is_some() {
                        break;
                    }
                    if unsaved != self.known.borrow().unsaved {
                        self.update(|known| known.unsaved = unsaved);
                    }
                    // the answer shows that nothing was missed
                    self.record(Recorder::tick);
                }
            }
        };
        tokio::select! {
            () = cib.listen(|notification| self.handle_change(&notification)) => {}
            () = read => {}
        }
    }

    fn replace_cib(&self, whole: Document) {
        let earlier = self.update(|known| {
            known.version = cibs::version(&whole);
            known.problem.take()
        });
        if self.record(|recorder, moment| recorder.handle_cib(whole, moment)) == Update::Lost {
            self.lost.notify_one();
        }
        self.outdated.notify_one();
        if earlier.is_some() {
            self.send_events(vec![Event::of_connection(true)]);
        }
    }

    /// Applies a notification of the CIB manager, and sends its events.
    fn handle_change(&self, notification: &Document) {
        let (update, found) = self.record(|recorder, moment| recorder.handle_change(notification, moment));
        if update == Update::Lost {
            self.lost.notify_one();
        }
        if let Some(cib) = self.recorder.borrow().cib() {
            self.update(|known| known.version = cibs::version(cib));
        }
        self.send_events(found.into_iter().map(Event::of_change).collect());
    }

    /// Sends events to viewers, with the time and the id of their incident.
    pub(crate) fn send_events(&self, found: Vec<Event>) {
        let Known { incidents, version, recent, .. } = &mut *self.known.borrow_mut();
        for event in found {
            let now = sys_cib::now().timestamp();
            if !event.is_detail() {
                recent.push_front((now, event.to_string()));
                recent.truncate(RECENT_MAX);
            }
            let notice = Notice::new(event, incidents.id(version, Instant::now()), now);
            let _ignored = self.events.send(Arc::new(notice)); // there may be no viewer
        }
    }

    /// Records each fencing and sends its event, for ever.
    async fn follow_fencing(&self) {
        loop {
            let report = |details: &_| {
                self.record(|recorder, moment| recorder.handle_fencing(details, moment));
                self.fenced.notify_one();
                self.send_events(vec![Event::of_fencing(details)]);
            };
            let store = |history: Vec<HistoryEntry>| {
                self.record(|recorder, moment| recorder.handle_fence_history(&history, moment));
                self.outdated.notify_one();
            };
            daemons::follow_fencings(report, store).await;
            sleep(RETRY_DELAY).await;
        }
    }

    /// Adds the runs of fence agents on this node and the observations of other nodes to the journal, for ever.
    async fn gather_evidence(&self) {
        let read_log = async {
            let mut log = FenceLog::at_end();
            loop {
                self.fenced.notified().await;
                let at = journal::now();
                sleep(LOG_DELAY).await;

                // Without a readable log, answers fall back on the configured devices and the agent's exit status.
                if let (Ok(text), Some(cib)) = (log.read(), self.recorder.borrow().cib()) {
                    let runs = read_agent_runs(&text, cib).into_iter().map(|run| run.noticed_at(at));
                    self.journal.lock().add(runs.collect());
                }
            }
        };
        let local_name = || self.known.borrow().corosync.as_ref().map(|state| corosync::local_name(Some(state)));
        let show_runs = async {
            loop {
                let runs = recorded_runs(&self.journal.lock().journal);
                let is_shown = self.journal.lock().problems().eq(&self.views.borrow().journal_problems);
                if runs != self.known.borrow().agent_runs || !is_shown {
                    self.update(|known| known.agent_runs = runs);
                }
                sleep(POLL_INTERVAL).await;
            }
        };
        tokio::join!(read_log, show_runs, bulletins::exchange(&self.journal, local_name));
    }

    /// Asks the sources again and again, and records what only that reveals.
    async fn repeat_survey(&self, corosync: watch::Receiver<Answer<Corosync>>, directory: &Path) {
        let mut children = Children::default();
        loop {
            let has_dc = self.recorder.borrow().cib().is_some_and(surroundings::has_dc);
            let state = corosync.borrow().clone();
            let (answers, _) = surroundings::ask_all(ready(has_dc), ready(state), &self.disks, directory).await;
            let earlier = self.known.borrow().survey.clone();
            let survey = Arc::new(Survey::new(answers, earlier.as_deref()));

            children.find_replaced().into_iter().for_each(|name| self.journal.note(Sign::DaemonReplaced(name)));
            self.journal.add_missed(&survey.surroundings().fencing);
            if earlier.as_ref() != Some(&survey) {
                self.update(|known| known.survey = Some(survey.clone()));
                let directory = directory.to_owned();
                spawn_blocking(move || surroundings::keep_defects(&survey, &directory));
            }
            let _ignored = timeout(SURVEY_INTERVAL, self.outdated.notified()).await; // either is a reason to ask
        }
    }

    /// Takes each new state of Corosync.
    async fn follow_corosync(&self, mut states: watch::Receiver<Answer<Corosync>>) {
        while states.changed().await.is_ok() {
            let new = states.borrow_and_update().clone().ok();
            let old = std::mem::replace(&mut self.known.borrow_mut().corosync, new.clone());
            if old.zip(new.as_ref()).is_none_or(|(old, new)| new.differs_from(&old)) {
                self.changes.send_replace(());
                self.outdated.notify_one();
            } else {
                // New latencies need neither a new verdict nor a new check.
                let report = Report::clone(&self.views.borrow().report);
                self.publish_view(Some(Report { corosync: new, ..report }), None);
            }
        }
    }

    /// Returns a copy of the CIB in the newest schema. Returns `None` while there is no CIB.
    fn upgraded_cib(&self) -> Option<Document> {
        self.recorder.borrow().cib().map(|cib| self.upgrader.upgrade(cib.clone()))
    }

    /// Publishes a view with a new report or a new check. The other one stays.
    fn publish_view(&self, report: Option<Report>, checked: Option<Checked>) {
        let old = self.views.borrow().clone();
        let report = report.unwrap_or_else(|| (*old.report).clone());
        // After a reconnection, the check can end before the next report is due.
        let is_connected = self.known.borrow().problem.is_none();
        let checked = if is_connected { checked.map(Arc::new).or_else(|| old.checked.clone()) } else { None };
        let unchecked = Risks::default();
        let risks = checked.as_ref().map_or(&unchecked, |checked| &checked.risks);
        self.views.send_replace(Arc::new(View {
            report: Arc::new(if report.problem.is_some() { report } else { report.with_risks(risks) }),
            checked,
            survey: self.known.borrow().survey.clone(),
            recent: self.known.borrow().recent.clone(),
            journal_problems: self.journal.lock().problems().cloned().collect(),
            ..View::default()
        }));
    }

    fn report(&self) -> Report {
        let Known { problem, unsaved, survey, agent_runs, corosync, .. } = &*self.known.borrow();
        match (self.upgraded_cib().zip(survey.as_ref()), problem) {
            (Some((cib, survey)), _) => {
                let cib_size = cib.text(cib.root(), Form::Compact).len();
                let input = input_of(cib, sys_cib::now());
                Report { cib_size, ..Report::of(input, survey, agent_runs, corosync.clone(), unsaved.as_deref()) }
            }
            (None, Some(problem)) => Report::of_problem(problem, survey.as_deref(), corosync.clone()),
            (None, None) => Report { corosync: corosync.clone(), ..Report::connecting() },
        }
    }

    /// Makes a new report after changes, with pauses in between.
    async fn publish_reports(&self) {
        let mut changes = self.changes.subscribe();
        while changes.changed().await.is_ok() {
            let (begin, used) = (Instant::now(), thread_time());
            let report = self.report();
            self.publish_view(Some(Report { took: begin.elapsed(), ..report }), None);
            sleep((thread_time() - used) * REPORT_PAUSE_FACTOR).await;
        }
    }

    /// Checks the cluster after changes, with a pause after each fault. Another change ends a check once all losses of nodes
    /// are simulated, so that a busy cluster gets their results, too.
    async fn publish_checks(&self, directory: &Path) {
        let mut changes = self.changes.subscribe();
        let mut found = Surroundings::default();
        let mut refreshed_at = Instant::now();
        loop {
            // Rules, failures and tests expire without any change, and agents are replaced.
            if timeout(REFRESH_INTERVAL.saturating_sub(refreshed_at.elapsed()), changes.changed()).await.is_err()
                || refreshed_at.elapsed() >= REFRESH_INTERVAL
            {
                found.agents.clear();
                refreshed_at = Instant::now();
                self.changes.send_replace(());
            }
            sleep(CHECK_DELAY).await;
            changes.mark_unchanged();
            let Some((cib, survey)) = self.upgraded_cib().zip(self.known.borrow().survey.clone()) else { continue };

            // an agent may have been installed since
            found.agents.retain(|_, description| description.is_some());
            found = Surroundings { agents: found.agents, ..surroundings::of_survey(&survey) };
            surroundings::add_agents(&mut found, &cib).await;
            let (at, checksum) = (sys_cib::now().timestamp(), stored::checksum(&cib, &survey));
            let mut used = thread_time();
            let mut check = Check::new(input_of(cib, sys_cib::now()), &found);
            let mut has_losses = false;
            loop {
                let is_complete = !check.step();
                if is_complete || (!has_losses && check.survives_any_loss().is_some()) {
                    has_losses = true;
                    let (latest, directory) =
                        (LatestCheck { at, checksum, risks: check.risks() }, directory.to_owned());
                    // Without the file, commands say that the check is missing.
                    spawn_blocking(move || latest.write(&directory));
                    self.publish_view(None, Some(Checked::of(&check)));
                }
                // Without any check there is no verdict, so the first one does not pause.
                let factor = if self.views.borrow().checked.is_some() { CHECK_PAUSE_FACTOR } else { 0 };
                sleep((thread_time() - used) * factor).await;
                let is_outdated = changes.has_changed().unwrap_or(true) || refreshed_at.elapsed() >= REFRESH_INTERVAL;
                if is_complete || (has_losses && is_outdated) {
                    break;
                }
                used = thread_time();
            }
        }
    }
}
