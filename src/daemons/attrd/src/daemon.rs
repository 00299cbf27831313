//! The daemon: passes messages, results and the time to the state machine, and carries out its actions.

use crate::{
    backlog::{Backlog, Request},
    backup::{self, BackupFile},
};
use core_attributes::{
    Action, Attributes, Backup, CallId, Recovered, Reply, delete_own_values, own_values_query, status_queries,
    values_in,
};
use core_ipc::{ClientId, Flags};
use core_messages::{
    attributes::{self, NACK},
    cib::{CibError, Command, Notification},
    is_privileged,
};
use core_pacemaker_daemon::alerts::Event;
use core_peers::{Host, Kind};
use core_types::{Level, Now, paths};
use core_xml::{Document, Limits};
use std::{
    cell::{OnceCell, RefCell},
    collections::BTreeMap,
    rc::Rc,
    time::Duration,
};
use sys_pacemaker_daemon::{
    Alerts, Cib, Cluster, ClusterEvent, Connections, Delivery, Environment, Logger, Service, exit,
};
use tokio::{sync::Notify, task::spawn_local};

/// Maximum number of attempts to connect to the CIB manager, which take 7 minutes, as upstream's do.
const CIB_ATTEMPTS: u32 = 42;
/// Pause after the first attempt. It doubles with each further one.
const CIB_PAUSE: Duration = Duration::from_millis(50);
/// Maximum number of times that the pause doubles.
const CIB_DOUBLINGS: u32 = 8;
/// Pause after a failed query of the CIB.
const RETRY_DELAY: Duration = Duration::from_secs(1);

/// The state of a daemon that has joined the cluster.
struct Joined {
    attributes: RefCell<Attributes>,
    cluster: Cluster,
    /// The connection to the CIB manager, which may have been restarted. `None` with `--stand-alone`.
    cib: RefCell<Option<Cib>>,
}

impl Joined {
    /// Returns a handle to the current connection, which can be held across an `await`.
    fn cib(&self) -> Option<Cib> {
        self.cib.borrow().clone()
    }

    /// Sends a request on the current connection. Without a CIB manager, changes are dropped and queries find nothing.
    fn call_cib(&self, command: Command) -> impl Future<Output = Result<Option<Document>, i32>> + use<> {
        let cib = self.cib();
        async move {
            match cib {
                Some(cib) => cib.call(command).await,
                None => Ok(None),
            }
        }
    }
}

/// The attribute daemon.
pub(crate) struct Daemon {
    connections: Connections,
    logger: Rc<Logger>,
    joined: OnceCell<Joined>,
    backup: RefCell<BackupFile>,
    /// Requests that arrived before the daemon joined the cluster.
    early_requests: RefCell<Backlog>,
    /// Requests that wait for the check of their user's access rules, or for the values of a new member.
    unchecked_requests: RefCell<Backlog>,
    /// Wakes the task that checks them.
    request_queued: Notify,
    /// The clients that wait for their changes, with their requests' ids.
    waiting: RefCell<BTreeMap<CallId, (ClientId, i32)>>,
    alerts: Alerts,
    /// Wakes the timer after each change.
    rescheduled: Notify,
    /// Wakes the task that reads nodes and values from the CIB.
    status_changed: Notify,
    /// Wakes the task that reads alerts from the CIB.
    alerts_changed: Notify,
}

impl Daemon {
    pub(crate) fn new(environment: Environment, logger: Rc<Logger>) -> Daemon {
        Daemon {
            alerts: Alerts::new(attributes::NAME, environment.buffer as usize, logger.clone()),
            connections: Connections::new(environment, logger.clone()),
            logger,
            joined: OnceCell::new(),
            backup: RefCell::default(),
            early_requests: RefCell::default(),
            unchecked_requests: RefCell::default(),
            request_queued: Notify::new(),
            waiting: RefCell::default(),
            rescheduled: Notify::new(),
            status_changed: Notify::new(),
            alerts_changed: Notify::new(),
        }
    }

    /// Calls a function of the state machine and carries out the resulting actions. Returns `None` without calling it
    /// if the daemon has not joined the cluster yet.
    fn with_attributes<T>(self: &Rc<Daemon>, call: impl FnOnce(&mut Attributes, Now) -> T) -> Option<T> {
        let joined = self.joined.get()?;
        let mut attributes = joined.attributes.borrow_mut();
        let result = call(&mut attributes, self.connections.clock().now_with_cpu_time());
        let actions = attributes.take_actions();
        drop(attributes);
        self.carry_out(joined, actions);
        Some(result)
    }

    /// Carries out the state machine's actions, then writes their log lines and wakes the timer. CIB requests and
    /// alerts run in tasks of their own.
    fn carry_out(self: &Rc<Daemon>, joined: &Joined, actions: Vec<Action>) {
        let mut lines = Vec::new();
        for action in actions {
            match action {
                Action::Send(to, message) => {
                    joined.cluster.send(to.as_deref(), &sys_pacemaker_daemon::message_text(&message));
                }
                Action::Reply(call, reply) => {
                    let waiting = self.waiting.borrow_mut().remove(&call);
                    if let Some((client, id)) = waiting {
                        self.connections.send(client, Delivery::Reply(id), &reply);
                    }
                }
                Action::Write(command) => {
                    let (daemon, call) = (self.clone(), joined.call_cib(command));
                    spawn_local(async move {
                        let result = call.await.map(drop);
                        daemon.with_attributes(|attributes, now| {
                            attributes.handle_write_result(result, now);
                        });
                    });
                }
                Action::Delete(command) => {
                    spawn_local(joined.call_cib(command));
                }
                Action::ReadStatus => self.status_changed.notify_one(),
                Action::Backup(change) => self.change_backup(&change),
                Action::Alert(change) => {
                    let daemon = self.clone();
                    spawn_local(async move {
                        let (host, id, name) = (&change.host, change.id.parse().unwrap_or(0), &change.name);
                        let value = change.value.as_deref().unwrap_or_default();
                        daemon.alerts.send(Event::Attribute { host, id, name, value }).await;
                    });
                }
                Action::Log(line) => lines.push(line),
            }
        }
        self.logger.log_all(&lines);
        self.rescheduled.notify_one();
        if self.unchecked_requests.borrow().first().is_some() {
            self.request_queued.notify_one();
        }
    }

    /// Replaces the backup file or appends to it. On an error, logs a warning; the backup is then removed.
    fn change_backup(&self, change: &Backup) {
        if let Err(error) = self.backup.borrow_mut().change(change) {
            let text = format!(
                "Could not write {}: {error}. After a crash, only the values in the CIB are left",
                paths::ATTRIBUTE_BACKUP
            );
            self.logger.log(Level::Warning, "attrd_backup", &text);
        }
    }

    /// Removes the backup, which is for crashes only.
    pub(crate) fn remove_backup(&self) {
        self.backup.borrow_mut().remove();
    }

    /// Joins the cluster and serves it until a connection is lost. Returns the exit code.
    pub(crate) async fn run(self: Rc<Daemon>, has_cib: bool) -> u8 {
        let log = |level, text: &str| self.logger.log(level, "main", text);
        if !sys_pacemaker_daemon::is_respawned() {
            self.change_backup(&Backup::Replace(String::new()));
        }
        let mut cib = None;
        if has_cib {
            let Some(connected) = self.connect_to_cib().await else { return exit::FATAL };
            cib = Some(connected);
            log(Level::Info, "CIB connection active");
        }
        let Some(cluster) = Cluster::join(attributes::NAME, Kind::Attributes, self.logger.clone()) else {
            log(Level::Error, "Cluster connection failed");
            return exit::FATAL;
        };
        log(Level::Info, "Cluster connection active");
        let recovered = loop {
            let Some(cib) = &mut cib else { break None };
            if let Ok(recovered) = self.recover_or_erase_values(cib, &cluster.own()).await
                && self.alerts.read(cib).await
            {
                break recovered;
            }
            // the CIB manager has probably died
            tokio::time::sleep(RETRY_DELAY).await;
            let Some(next) = self.connect_to_cib().await else { return exit::FATAL };
            *cib = next;
        };
        let attributes = RefCell::new(Attributes::new(cluster.own(), sys_pacemaker_daemon::release()));
        let joined = self.joined.get_or_init(|| Joined { attributes, cluster, cib: RefCell::new(cib) });
        self.with_attributes(|attributes, now| attributes.start(recovered, now));
        log(Level::Notice, "Pacemaker node attribute manager successfully started and accepting connections");
        let mut early_requests = self.early_requests.take();
        while let Some(request) = early_requests.pop() {
            self.route_request(request);
        }
        spawn_local(self.clone().check_requests());
        spawn_local(self.clone().follow_status());
        spawn_local(self.clone().follow_alerts());
        spawn_local(self.clone().run_timers());
        let lost = tokio::select! {
            () = joined.cluster.listen(|event| self.handle_cluster_event(event)) => "cluster layer",
            () = self.follow_cib(joined) => "the CIB manager",
        };
        log(Level::Critical, &format!("Lost connection to {lost}, shutting down"));
        exit::DISCONNECT
    }

    /// Receives notifications of the CIB. If the CIB manager dies, connects to the next one, which gets all values
    /// again. Returns only if that fails.
    async fn follow_cib(self: &Rc<Daemon>, joined: &Joined) {
        loop {
            let Some(cib) = joined.cib() else { return std::future::pending().await };
            cib.listen(|event| self.handle_cib_event(&event)).await;
            self.logger.log(Level::Warning, "attrd_cib_destroy_cb", "Lost connection to the CIB manager, reconnecting");
            let Some(cib) = self.connect_to_cib().await else { return };
            joined.cib.replace(Some(cib));
            self.with_attributes(|attributes, _| attributes.handle_cib_connection());
            self.alerts_changed.notify_one();
        }
    }

    /// Connects to the CIB manager and subscribes to changes and replacements. Returns `None` after [`CIB_ATTEMPTS`]
    /// failed attempts.
    async fn connect_to_cib(&self) -> Option<Cib> {
        for attempt in 0..CIB_ATTEMPTS {
            if let Some(cib) = Cib::connect(attributes::NAME, self.environment().buffer as usize).await
                && cib.subscribe(Notification::Diff).await.is_ok()
                && cib.subscribe(Notification::Replace).await.is_ok()
            {
                return Some(cib);
            }
            tokio::time::sleep(CIB_PAUSE * (1 << attempt.min(CIB_DOUBLINGS))).await;
        }
        self.logger.log(Level::Error, "attrd_cib_connect", "Connection to the CIB manager failed");
        None
    }

    /// Returns the local node's values after a respawn, from the backup or else from the CIB. After a regular start,
    /// erases them from the CIB and returns `None`. The error is the result of a failed query.
    async fn recover_or_erase_values(&self, cib: &Cib, own: &Host) -> Result<Option<Recovered>, i32> {
        const FUNCTION: &str = "attrd_erase_attrs";
        if sys_pacemaker_daemon::is_respawned() {
            if let Some(values) = backup::read() {
                return Ok(Some(Recovered::Backup(values)));
            }
            let found = match cib.call(own_values_query(own)).await {
                Err(rc) if rc != CibError::NotFound.rc() => return Err(rc),
                result => result.ok().flatten(),
            };
            let values = found.map(|found| values_in(&found, found.root(), &own.name));
            return Ok(Some(Recovered::Cib(values.unwrap_or_default())));
        }
        self.logger.log(Level::Info, FUNCTION, "Clearing transient attributes from CIB");
        if let Err(rc) = cib.call(delete_own_values(own)).await
            && rc != CibError::NotFound.rc()
        {
            let text = format!("Could not clear transient attributes | rc={rc}");
            self.logger.log(Level::Notice, FUNCTION, &text);
        }
        Ok(None)
    }

    /// Passes a membership change or a peer's message to the state machine. Logs and drops invalid XML.
    fn handle_cluster_event(self: &Rc<Daemon>, event: ClusterEvent) {
        match event {
            ClusterEvent::Members(members) => {
                self.with_attributes(|attributes, now| attributes.handle_members(&members, now));
            }
            ClusterEvent::Message { from, text } => match Document::parse(&text, Limits::default()) {
                Ok(message) => {
                    self.with_attributes(|attributes, now| attributes.handle_peer(&from, &message, now));
                }
                Err(error) => {
                    let text = format!("Invalid XML in message from {from}: {error}");
                    self.logger.log(Level::Error, "attrd_cpg_dispatch", &text);
                }
            },
        }
    }

    /// Passes a CIB notification to the state machine. Wakes the task that reads the alerts if it concerns them.
    fn handle_cib_event(self: &Rc<Daemon>, event: &Document) {
        self.with_attributes(|attributes, now| attributes.handle_cib_notification(event, now));
        if core_pacemaker_daemon::alerts::is_relevant(event) {
            self.alerts_changed.notify_one();
        }
    }

    /// Reads nodes and values from the CIB whenever they have changed there.
    async fn follow_status(self: Rc<Daemon>) {
        let Some(joined) = self.joined.get() else { return };
        loop {
            self.status_changed.notified().await;
            let mut results = Vec::new();
            for query in status_queries() {
                match joined.call_cib(query).await {
                    Ok(result) => results.push(result),
                    // if the values are too long to be read, all are written
                    Err(rc) if rc == CibError::NotFound.rc() || rc == CibError::TooLong.rc() => results.push(None),
                    Err(rc) => {
                        let text = format!("Could not read nodes and attributes from the CIB | rc={rc}");
                        self.logger.log(Level::Warning, "attrd_cib_replaced_cb", &text);
                        tokio::time::sleep(RETRY_DELAY).await;
                        self.status_changed.notify_one();
                        break;
                    }
                }
            }
            if let [values, nodes] = results.as_slice() {
                let (values, nodes) = (values.as_ref(), nodes.as_ref());
                self.with_attributes(|attributes, now| attributes.handle_status(values, nodes, now));
            }
        }
    }

    /// Reads the alerts whenever they have changed.
    async fn follow_alerts(self: Rc<Daemon>) {
        let Some(joined) = self.joined.get() else { return };
        loop {
            self.alerts_changed.notified().await;
            while let Some(cib) = joined.cib()
                && !self.alerts.read(&cib).await
            {
                tokio::time::sleep(RETRY_DELAY).await;
            }
        }
    }

    /// Calls the state machine at its deadlines.
    async fn run_timers(self: Rc<Daemon>) {
        let Some(joined) = self.joined.get() else { return };
        loop {
            let deadline = joined.attributes.borrow().deadline();
            tokio::select! {
                () = self.connections.clock().sleep_until(deadline) => {
                    self.with_attributes(Attributes::tick);
                }
                () = self.rescheduled.notified() => {}
            }
        }
    }

    /// Closes all connections and leaves the cluster.
    pub(crate) fn leave(&self) {
        self.connections.close();
        if let Some(joined) = self.joined.get() {
            joined.cluster.leave();
        }
    }

    /// Handles a request now, unless it has to wait for the start, for other nodes' values or for the check of its user's access rules.
    fn route_request(self: &Rc<Daemon>, request: Rc<Request>) {
        let needs_check = |joined: &Joined| {
            self.unchecked_requests.borrow().has(request.client)
                || !joined.attributes.borrow().is_ready_for(&request.message)
                || joined.attributes.borrow().access_check(&request.user, &request.message).is_some()
        };
        let backlog = match self.joined.get() {
            None => &self.early_requests,
            Some(joined) if needs_check(joined) => &self.unchecked_requests,
            Some(_) => return self.process_request(&request),
        };
        if backlog.borrow_mut().push(request.clone()) {
            self.request_queued.notify_one();
        } else {
            self.log(Level::Error, "attrd_ipc_dispatch", "Refusing a request: too many others are waiting");
            self.connections.disconnect(request.client);
        }
    }

    /// Tries the requests of users with access rules on the CIB, in order, and handles those that it allows.
    async fn check_requests(self: Rc<Daemon>) {
        let Some(joined) = self.joined.get() else { return };
        loop {
            let first = self.unchecked_requests.borrow().first();
            let Some(request) = first.filter(|request| joined.attributes.borrow().is_ready_for(&request.message))
            else {
                self.request_queued.notified().await;
                continue;
            };
            let check = joined.attributes.borrow().access_check(&request.user, &request.message);
            let result = match check {
                Some(command) => joined.call_cib(command).await.map(drop),
                None => Ok(()),
            };
            match result {
                Ok(()) => self.process_request(&request),
                Err(rc) => self.refuse_request(&request, rc),
            }
            self.unchecked_requests.borrow_mut().pop();
        }
    }

    /// Refuses a request whose check has failed with `rc`.
    fn refuse_request(&self, request: &Request, rc: i32) {
        let text = format!("Refusing a request from {}: the CIB manager does not allow it | rc={rc}", request.user);
        self.log(Level::Warning, "attrd_client_update", &text);
        if is_privileged(&request.user) {
            // it may be the reference's controller, acting for a user. It would end together with its connection
            self.reply(request, &NACK.document());
        } else {
            self.connections.disconnect(request.client);
        }
    }

    /// Passes a request to the state machine. Sends the reply, or ends the connection if the request is refused.
    fn process_request(self: &Rc<Daemon>, request: &Request) {
        let reply = self.with_attributes(|attributes, _| attributes.handle_request(&request.user, &request.message));
        match reply.flatten() {
            Some(Reply::Now(reply)) => self.reply(request, &reply),
            Some(Reply::Later(call)) if request.is_awaited => {
                self.waiting.borrow_mut().insert(call, (request.client, request.id));
            }
            Some(Reply::Later(_)) => {}
            None => self.connections.disconnect(request.client),
        }
    }

    /// Sends a reply if the client waits for one. Ends the connection if the reply is too long for it.
    fn reply(&self, request: &Request, reply: &Document) {
        if !request.is_awaited {
            return;
        }
        if let Err(error) = self.connections.try_send(request.client, Delivery::Reply(request.id), reply)
            && self.connections.peer(request.client).is_some()
        {
            self.connections.log_too_long(error);
            self.connections.disconnect(request.client);
        }
    }
}

impl Service for Daemon {
    const ACCEPT_FUNCTION: &'static str = "attrd_ipc_accept";

    fn connections(&self) -> &Connections {
        &self.connections
    }

    fn handle_request(self: &Rc<Daemon>, request: sys_pacemaker_daemon::Request) {
        let sys_pacemaker_daemon::Request { client, header, size, message } = request;
        let (id, flags) = header.unwrap_or((0, Flags::CLIENT_RESPONSE));
        let user = self.connections.peer(client).map_or_default(|peer| peer.user.clone());
        let is_awaited = flags.contains(Flags::CLIENT_RESPONSE);
        let request = |message| Request { client, user, id, is_awaited, message, size };
        if let Ok(message) = message {
            self.route_request(Rc::new(request(message)));
        } else {
            self.log(Level::Error, "attrd_ipc_dispatch", "Refusing an unreadable message");
            self.reply(&request(Document::new("unreadable")), &NACK.document());
        }
    }
}
