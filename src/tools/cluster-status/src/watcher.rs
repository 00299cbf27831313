//! Follows the cluster: keeps a copy of the CIB and of the fencing history, and publishes reports and events.
//!
//! A report is made after changes, but no more often than its cost allows. Viewers get the newest one when they are ready for it.

use crate::{
    corosync,
    disks::Disks,
    events::{self, Event, Finder, Incidents},
    report::Report,
};
use core_cib::{Follower, Update};
use core_messages::{
    cib::{Notification, patchset_in},
    fencer::{self, Call, HistoryEntry, Notification as Notice, Options, Request},
};
use core_schema::{Acceptance, Schemas};
use core_xml::Document;
use serde_json::Value;
use std::{
    cell::{Cell, RefCell},
    io,
    rc::Rc,
    sync::Arc,
    time::{Duration, Instant},
};
use sys_pcmk::{CALL_TIMEOUT, Cib, Connection};
use sys_xml::Folder;
use tokio::{
    sync::{Notify, broadcast, mpsc, oneshot, watch},
    task::spawn_blocking,
    time::{sleep, timeout},
};

/// Name of the program as a client of pacemaker's daemons.
const NAME: &str = "cluster-status";
/// Size of the IPC buffers in bytes. The one for the CIB is larger.
const BUFFER: usize = 512 << 10;
/// Delay before the next attempt to connect.
const RETRY_DELAY: Duration = Duration::from_secs(1);
/// Ratio of the pause after a report to the time that it took to make.
const REPORT_PAUSE_FACTOR: u32 = 120;
/// Interval at which corosync's state is read.
const COROSYNC_INTERVAL: Duration = Duration::from_secs(2);
/// Number of events that wait for a slow viewer. It misses older ones.
const EVENTS_MAX: usize = 1000;
/// Number of explanations that can be requested at the same time.
const EXPLAIN_REQUESTS_MAX: usize = 16;

/// A request to explain the place of a resource, and the channel for the answer.
type ExplainRequest = (String, oneshot::Sender<Option<String>>);

/// What viewers use. Clones share the same cluster.
#[derive(Clone, Debug)]
pub(crate) struct Viewer {
    pub(crate) reports: watch::Receiver<Arc<Report>>,
    pub(crate) disks: Arc<Disks>,
    events: broadcast::Sender<Arc<str>>,
    explain_requests: mpsc::Sender<ExplainRequest>,
}

impl Viewer {
    /// Returns the events from now on, each as a line of JSON.
    pub(crate) fn events(&self) -> broadcast::Receiver<Arc<str>> {
        self.events.subscribe()
    }

    /// Requests the explanation of a resource's scores from the watcher. Returns `None` if there is no such resource or
    /// no CIB, or if too many requests are waiting.
    pub(crate) async fn explain(&self, resource: &str) -> Option<String> {
        let (answer, explanation) = oneshot::channel();
        self.explain_requests.try_send((resource.to_owned(), answer)).ok()?;
        explanation.await.ok().flatten()
    }
}

/// Follows the cluster of this node.
pub(crate) struct Watcher {
    schemas: Schemas<Folder>,
    reports: watch::Sender<Arc<Report>>,
    events: broadcast::Sender<Arc<str>>,
    explain_requests: RefCell<mpsc::Receiver<ExplainRequest>>,
    cib: RefCell<Follower>,
    fencing: RefCell<Vec<HistoryEntry>>,
    corosync: RefCell<Option<corosync::Corosync>>,
    finder: RefCell<Finder>,
    incidents: RefCell<Incidents>,
    changed: Notify,
    /// Notified when the copy of the CIB is missing a change.
    lost: Notify,
    has_cib: Cell<bool>,
}

impl Watcher {
    /// Creates a watcher and what its viewers use.
    ///
    /// # Errors
    /// Pacemaker's schemas cannot be read.
    pub(crate) fn new() -> io::Result<(Rc<Watcher>, Viewer)> {
        let (reports, receiver) = watch::channel(Arc::new(Report::of_problem("Connecting to the cluster")));
        let (explain_requests, request_receiver) = mpsc::channel(EXPLAIN_REQUESTS_MAX);
        let events = broadcast::channel(EVENTS_MAX).0;
        let viewer = Viewer { reports: receiver, disks: Arc::default(), events: events.clone(), explain_requests };
        let watcher = Watcher {
            schemas: Folder::open(&sys_xml::schema_folder())?,
            reports,
            events,
            explain_requests: RefCell::new(request_receiver),
            cib: RefCell::default(),
            fencing: RefCell::default(),
            corosync: RefCell::default(),
            finder: RefCell::default(),
            incidents: RefCell::default(),
            changed: Notify::new(),
            lost: Notify::new(),
            has_cib: Cell::new(false),
        };
        Ok((Rc::new(watcher), viewer))
    }

    /// Returns a report of the cluster as it is now.
    pub(crate) async fn report_once(&self) -> Report {
        let Some(cib) = Cib::connect(NAME, BUFFER).await else { return Report::of_problem(NOT_RUNNING) };
        let (whole, fencing, corosync) =
            tokio::join!(cib.query_all(), fetch_fencing_history(), spawn_blocking(corosync::read));
        match whole {
            Ok(whole) => {
                self.cib.borrow_mut().replace(whole);
                self.fencing.replace(fencing.unwrap_or_default());
                self.corosync.replace(corosync.ok().flatten());
                self.make_report()
            }
            Err(code) => Report::of_problem(format!("The CIB manager did not send the CIB (error {code})")),
        }
    }

    /// Follows the cluster for ever. Connects again if pacemaker is restarted.
    pub(crate) async fn run(&self) {
        tokio::join!(
            self.follow_cib(),
            self.follow_fencing(),
            self.poll_corosync(),
            self.publish_reports(),
            self.answer_explain_requests()
        );
    }

    /// Keeps the copy of the CIB current for ever. Requests the whole CIB after connecting and after a missed change,
    /// and reconnects after errors.
    async fn follow_cib(&self) {
        loop {
            if let Some(cib) = Cib::connect(NAME, BUFFER).await
                && cib.subscribe(Notification::Diff).await.is_ok()
            {
                let read = async {
                    while let Ok(whole) = cib.query_all().await {
                        self.update_cib(|follower| follower.replace(whole));
                        self.has_cib.set(true);
                        self.lost.notified().await;
                    }
                };
                tokio::select! {
                    () = cib.listen(|notification| self.handle_change(&notification)) => {}
                    () = read => {}
                }
            }
            self.has_cib.set(false);
            self.changed.notify_one();
            sleep(RETRY_DELAY).await;
        }
    }

    /// Changes the copy of the CIB. If it is missing a change, the whole CIB is requested.
    fn update_cib(&self, act: impl FnOnce(&mut Follower) -> Update) {
        if act(&mut self.cib.borrow_mut()) == Update::Lost {
            self.lost.notify_one();
        }
        self.changed.notify_one();
    }

    /// Applies a notification of the CIB manager, and sends its events if there are viewers for them.
    fn handle_change(&self, notification: &Document) {
        self.update_cib(|follower| follower.follow(notification));
        if self.events.receiver_count() == 0 {
            self.finder.take();
            return;
        }
        let follower = self.cib.borrow();
        if let (Some(patchset), Some(cib)) = (patchset_in(notification), follower.cib()) {
            let found = self.finder.borrow_mut().events_in(&patchset, cib);
            self.send_events(found, cib);
        }
    }

    /// Sends events to viewers, with the time and the id of their incident.
    fn send_events(&self, found: Vec<Event>, cib: &Document) {
        for mut event in found {
            let id = self.incidents.borrow_mut().id(&events::version(cib), Instant::now());
            event.insert("incident".to_owned(), id.into());
            event.insert("time".to_owned(), sys_cib::now().timestamp().into());
            let _ignored = self.events.send(Value::Object(event).to_string().into()); // the last viewer has just left
        }
    }

    /// Keeps the fencing history current for ever, and sends an event for each fencing. Reconnects to the fencer after
    /// errors.
    async fn follow_fencing(&self) {
        loop {
            if let Some((connection, token)) = connect_to_fencer().await
                && let Some(history) = query_fencing_history(&connection, &token).await
            {
                self.fencing.replace(history);
                self.changed.notify_one();
                let fenced = Notify::new();
                let listen = connection.listen(|message| {
                    if let Some(Notice::Event(name, details)) = Notice::of(&message)
                        && name == fencer::Event::Fence.name()
                    {
                        if let Some(cib) = self.cib.borrow().cib() {
                            self.send_events(vec![events::fencing_event(&details)], cib);
                        }
                        fenced.notify_one();
                    }
                });
                let refresh = async {
                    loop {
                        fenced.notified().await;
                        let Some(history) = query_fencing_history(&connection, &token).await else { return };
                        self.fencing.replace(history);
                        self.changed.notify_one();
                    }
                };
                tokio::select! {
                    () = listen => {}
                    () = refresh => {}
                }
            }
            sleep(RETRY_DELAY).await;
        }
    }

    /// Reads corosync's state again and again, and reports each change.
    async fn poll_corosync(&self) {
        loop {
            let new = spawn_blocking(corosync::read).await.ok().flatten();
            let old = self.corosync.replace(new.clone());
            let has_changed = match (&old, &new) {
                (Some(old), Some(new)) => new.differs_from(old),
                (old, new) => old.is_some() != new.is_some(),
            };
            if has_changed {
                self.changed.notify_one();
            }
            sleep(COROSYNC_INTERVAL).await;
        }
    }

    /// Makes a new report after changes, with pauses in between.
    async fn publish_reports(&self) {
        loop {
            self.changed.notified().await;
            let begin = Instant::now();
            let report = if self.has_cib.get() { self.make_report() } else { Report::of_problem(NOT_RUNNING) };
            self.reports.send_replace(Arc::new(report));
            sleep(begin.elapsed() * REPORT_PAUSE_FACTOR).await;
        }
    }

    /// Returns a copy of the CIB, upgraded to the newest schema if necessary and possible. Returns `None` while there
    /// is no CIB.
    fn upgraded_cib(&self) -> Option<Document> {
        let follower = self.cib.borrow();
        let cib = follower.cib()?;
        match self.schemas.accept(cib) {
            Ok(Acceptance::Upgraded(upgraded)) => Some(upgraded),
            _ => Some(cib.clone()),
        }
    }

    /// Creates a report from the current CIB, fencing history and state of corosync. Without a CIB, it only says that.
    fn make_report(&self) -> Report {
        let begin = Instant::now();
        let Some(cib) = self.upgraded_cib() else { return Report::of_problem("The CIB is being read") };
        let fencing = self.fencing.borrow().clone();
        let report = Report::of(cib, sys_cib::now());
        Report { fencing, corosync: self.corosync.borrow().clone(), took: begin.elapsed(), ..report }
    }

    /// Explains resources to viewers, one after the other.
    #[expect(clippy::await_holding_refcell_ref, reason = "only this function uses the receiver")]
    async fn answer_explain_requests(&self) {
        let mut explain_requests = self.explain_requests.borrow_mut();
        while let Some((resource, answer)) = explain_requests.recv().await {
            let _ignored = answer.send(self.explain(&resource)); // the viewer is gone
        }
    }

    /// Explains a resource with the current CIB. Returns `None` if there is no such resource or no CIB.
    fn explain(&self, name: &str) -> Option<String> {
        crate::report::explain(self.upgraded_cib()?, sys_cib::now(), name)
    }
}

const NOT_RUNNING: &str = "Pacemaker does not run on this node, or this user may not ask it";

/// Connects to the fencer and subscribes to fencing events. Returns the client's id as well.
async fn connect_to_fencer() -> Option<(Connection, String)> {
    let (connection, reply) = Connection::open(fencer::NAME, BUFFER, &fencer::registration(Some(NAME))).await?;
    let token = fencer::client_id(&reply)?.to_owned();
    let subscription = fencer::subscription(fencer::Event::Fence.name(), true);
    connection.call(2, &subscription, CALL_TIMEOUT).await.ok()?;
    Some((connection, token))
}

/// Requests the fencing history, and sorts it newest first. `token` is the client's id. Returns `None` if the call
/// fails.
async fn query_fencing_history(connection: &Connection, token: &str) -> Option<Vec<HistoryEntry>> {
    let request = Request::History { target: None };
    let call = Call { request, options: Options::SYNCHRONOUS, timeout: 5 };
    let reply = connection.call(3, &call.document(token, 3), CALL_TIMEOUT).await.ok()?;
    let mut history = fencer::history_in(&reply);
    history.sort_by_key(|entry| std::cmp::Reverse(entry.ended));
    Some(history)
}

/// Connects to the fencer and returns its history. Returns `None` if that fails or takes longer than [`RETRY_DELAY`].
async fn fetch_fencing_history() -> Option<Vec<HistoryEntry>> {
    let read = async {
        let (connection, token) = connect_to_fencer().await?;
        query_fencing_history(&connection, &token).await
    };
    timeout(RETRY_DELAY, read).await.ok().flatten()
}
