//! A corosync node as a state machine without I/O: totem, the sync barrier and the services.
//!
//! Counterparts: `main.c`, `service.c`, `ipc_glue.c`, `apidef.c` (3.1.7). The daemon (or a simulation) implements
//! [`Shell`]. It passes events to the engine and then calls [`Engine::run`] once, which carries out their consequences.
//! Clients' requests that are handled before the same `run` share frames and a visit of the token.
//!
//! Invariant: no service is called while another one runs. Map changes, quorum updates and multicasts to this node are
//! queued, and [`Engine::run`] delivers them.
#![forbid(unsafe_code)]

mod admission;
pub mod cfg;
pub mod cmap;
pub mod cpg;
mod faults;
mod members;
pub mod monitor;
pub mod pace;
pub mod quorum;
mod ring;
pub mod service;
mod shell;
mod state;
pub mod statistics;
pub mod sync;
mod timers;
pub mod votequorum;

pub use admission::Admission;
pub use shell::{Destination, Shell};

use crate::service::{Peer, Service, log};
use crate::sync::Sync;
use core_corosync_config::map::Map;
use core_totem::Totem;
use core_types::{ConnId, CsError, MILLIS, Nanos, NodeId, RingId, ServiceId};
use faults::Faults;
use members::set_key;
use state::{Counters, ServiceHost, State, Timer};
use timers::Timers;

/// Interval between updates of totem's statistics.
const STATISTICS_INTERVAL: Nanos = 1500 * MILLIS;

/// A corosync node. Every method that may need I/O has a [`Shell`] parameter.
///
/// The calls, in order:
/// 1. [`Engine::new`], [`Engine::load`] with the services, and [`Engine::start`].
/// 2. Any number of events: [`Engine::handle_frame`], [`Engine::client_connected`], [`Engine::client_request`],
///    [`Engine::client_disconnected`] and others.
/// 3. [`Engine::run`], which carries out their consequences through the shell.
/// 4. Wait for an event or for [`Engine::next_deadline`], and continue with 2.
/// 5. At the end [`Engine::stop`], further rounds while [`Engine::is_sending`], and [`Engine::leave`].
///
/// # Example
/// A node without services forms a ring of one.
/// ```
/// use core_corosync_engine::Engine;
/// use core_corosync_config::map::Map;
/// use core_totem::{Config, Totem};
/// use core_types::{MILLIS, NodeId};
/// # use test_doubles::null_shell::NullShell;
///
/// let mut shell = NullShell::at(MILLIS);
/// let totem = Totem::new(Config::new(NodeId(1)), shell.now);
/// let mut engine = Engine::new(NodeId(1), Map::new(), totem);
/// engine.load(&mut shell, Vec::new()).unwrap();
/// engine.start(&mut shell);
/// for _ in 0..10 {
///     shell.now = shell.now.max(engine.next_deadline().unwrap());
///     engine.run(&mut shell);
/// }
/// assert_eq!(engine.map().text("runtime.members.1.status"), Some("joined"));
/// engine.stop(&mut shell);
/// engine.leave(&mut shell);
/// ```
pub struct Engine {
    services: [Option<Box<dyn Service>>; ServiceId::ALL.len()],
    state: State,
    faults: Faults,
}

impl Engine {
    /// Returns a node with the configuration `map`. Call [`Engine::load`] and [`Engine::start`] next.
    pub fn new(nodeid: NodeId, map: Map, mut totem: Totem) -> Engine {
        let quorate = map.text("quorum.provider").is_none();
        totem.set_quorate(quorate);
        let state = State {
            now: 0,
            nodeid,
            ring: RingId::default(),
            members: Vec::new(),
            quorate,
            quorum_updates: Default::default(),
            map,
            totem,
            sync: Sync::new(&[]),
            halted: false,
            is_stopping: false,
            last_messages: Default::default(),
            syncing: true,
            sync_again: false,
            timers: Timers::new(),
            counters: Counters::default(),
            connections: Default::default(),
        };
        Engine { services: Default::default(), state, faults: Faults::default() }
    }

    /// Loads the services in this order. The error is a log line that names the service and the reason.
    pub fn load(&mut self, shell: &mut dyn Shell, services: Vec<Box<dyn Service>>) -> Result<(), String> {
        self.state.now = shell.now();
        self.state.map.discard_changes();
        let mut services = services.into_iter().peekable();
        while let Some(service) = services.next() {
            let id = service.id();
            self.start_service(shell, service)?;
            while let Some(loaded) = services.next_if(|next| parent_service(next.id()) == Some(id)) {
                let id = loaded.id();
                self.start_service(shell, loaded)?;
                self.listen(shell, id)?;
            }
            self.listen(shell, id)?;
        }
        Ok(())
    }

    /// Starts a service, publishes its keys in the map and adds it to the engine. The error is a log line.
    fn start_service(&mut self, shell: &mut dyn Shell, mut service: Box<dyn Service>) -> Result<(), String> {
        let id = service.id();
        service
            .start(&mut ServiceHost { service: id, state: &mut self.state, shell })
            .map_err(|reason| load_error(id, &reason))?;
        self.publish_service(&*service);
        self.services[id as usize] = Some(service);
        self.deliver_notifications(shell);
        Ok(())
    }

    /// Logs that a started service is loaded, and opens its socket if it has clients. The error is a log line.
    fn listen(&mut self, shell: &mut dyn Shell, id: ServiceId) -> Result<(), String> {
        let Some(service) = &self.services[id as usize] else { return Ok(()) };
        log!(shell, "SERV", Notice, "Service engine loaded: {} [{}]", service.description(), id as u16);
        if service.requests().is_empty() {
            return Ok(());
        }
        shell.listen(id).map_err(|reason| load_error(id, &reason))
    }

    /// Starts totem, after the services are loaded.
    pub fn start(&mut self, shell: &mut dyn Shell) {
        for key in ["runtime.blackbox.dump_flight_data", "runtime.blackbox.dump_state", "runtime.force_gather"] {
            set_key(&mut self.state.map, key, "no");
        }
        // only later changes of these keys have an effect
        self.state.map.discard_changes();
        self.state.timers.arm(Timer::Statistics, self.state.now + STATISTICS_INTERVAL);
        self.state.sync = Sync::new(&self.syncing_services());
        self.state.totem.start(self.state.now);
        self.run(shell);
    }

    /// Writes a service's name, version, id and message counters to the map.
    fn publish_service(&mut self, service: &dyn Service) {
        let (id, name) = (service.id() as u16, service.id().name());
        let map = &mut self.state.map;
        set_key(map, &format!("internal_configuration.service.{id}.name"), format!("corosync_{name}"));
        set_key(map, &format!("internal_configuration.service.{id}.ver"), 0u32);
        set_key(map, &format!("runtime.services.{name}.service_id"), id);
        self.state.counters.start(service.id(), service.messages(), map);
    }

    /// Returns the number and the description of each loaded service that takes part in sync.
    fn syncing_services(&self) -> Vec<(u16, &'static str)> {
        let syncing = self.services.iter().flatten().filter(|service| service.takes_part_in_sync());
        syncing.map(|service| (service.id() as u16, service.description())).collect()
    }

    /// Stops the services in the order of the reference's priorities, which starts with the quorum provider. Their last
    /// messages wait for the token: call [`leave`](Self::leave) when [`is_sending`](Self::is_sending) returns false.
    pub fn stop(&mut self, shell: &mut dyn Shell) {
        log!(shell, "SERV", Notice, "Unloading all Corosync service engines.");
        self.state.is_stopping = true;
        let (first, rest) = ([ServiceId::Votequorum], [ServiceId::Cmap, ServiceId::Cfg, ServiceId::Cpg]);
        let last = [ServiceId::Quorum, ServiceId::Pload, ServiceId::Mon, ServiceId::Wd];
        for id in first.into_iter().chain(rest).chain(last) {
            let Some(mut service) = self.services[id as usize].take() else { continue };
            service.stop(&mut ServiceHost { service: id, state: &mut self.state, shell });
            if !service.requests().is_empty() {
                shell.remove_socket(id);
            }
            log!(shell, "SERV", Notice, "Service engine unloaded: {}", service.description());
        }
    }

    /// Returns whether messages wait for the token in an operational ring.
    pub fn is_sending(&self) -> bool {
        let has_messages = !self.state.totem.is_idle() || !self.state.last_messages.is_empty();
        !self.state.syncing && self.state.totem.state() == core_totem::State::Operational && has_messages
    }

    /// Sends a leave message, so that the other members form a new ring without waiting until the token is lost. The engine
    /// does nothing after this.
    pub fn leave(&mut self, shell: &mut dyn Shell) {
        self.state.now = shell.now();
        self.state.totem.leave(self.state.now);
        self.run(shell);
        self.state.halted = true;
    }

    /// Returns when [`Engine::run`] must be called if there is no event before.
    pub fn next_deadline(&self) -> Option<Nanos> {
        [self.state.timers.next(), self.state.totem.next_timeout()].into_iter().flatten().min()
    }

    /// Returns the configuration map, so that the daemon can read and write it.
    pub fn map(&mut self) -> &mut Map {
        &mut self.state.map
    }

    /// Applies the totem parameters that can change at run time.
    pub fn reconfigure_totem(&mut self, shell: &dyn Shell, config: &core_totem::Config) {
        self.state.now = shell.now();
        self.state.totem.reconfigure(config, self.state.now);
    }

    /// Returns the number of frames that this node has retransmitted.
    pub fn retransmissions(&mut self) -> u64 {
        self.state.totem.srp_stats().mcast_retx
    }

    /// Resets totem's counters.
    pub fn clear_totem_statistics(&mut self) {
        self.state.totem.clear_stats();
    }

    /// Returns whether this node's partition is quorate.
    pub fn is_quorate(&self) -> bool {
        self.state.quorate
    }

    /// Reports an authorised new client to its service. Then notifies all services that the clients have changed.
    pub fn client_connected(&mut self, shell: &mut dyn Shell, conn: ConnId, id: ServiceId, peer: Peer) {
        self.state.connections.insert(conn, id);
        self.with_service(shell, id, |service, local| service.connected(local, conn, peer));
        self.for_each_service(shell, |service, local| service.clients_changed(local));
    }

    /// Reports the end of a client's connection to its service. Then notifies all services that the clients have
    /// changed.
    pub fn client_disconnected(&mut self, shell: &mut dyn Shell, conn: ConnId) {
        if let Some(id) = self.state.connections.remove(&conn) {
            self.with_service(shell, id, |service, local| service.disconnected(local, conn));
            self.for_each_service(shell, |service, local| service.clients_changed(local));
        }
    }

    /// Passes a frame from another node to totem, and calls [`Engine::run`].
    pub fn handle_frame(&mut self, shell: &mut dyn Shell, frame: &[u8]) {
        self.state.now = shell.now();
        self.state.totem.handle_frame(self.state.now, frame);
        self.run(shell);
    }

    /// Forms the ring anew after a network interface went down or came up.
    pub fn interface_changed(&mut self, shell: &mut dyn Shell) {
        self.state.now = shell.now();
        self.state.totem.interface_changed(self.state.now);
        self.run(shell);
    }

    /// Announces this ring to nodes outside it that have just become reachable.
    pub fn nodes_appeared(&mut self, shell: &mut dyn Shell) {
        self.state.now = shell.now();
        self.state.totem.nodes_appeared(self.state.now);
        self.run(shell);
    }

    /// Reports the result of a [`crate::service::Request::Reload`]. If it is `Ok`, the map must contain the new configuration.
    pub fn reloaded(&mut self, shell: &mut dyn Shell, result: Result<(), CsError>) {
        // the client that requested the reload expects its events when it gets the reply
        self.deliver_notifications(shell);
        self.for_each_service(shell, |service, local| service.reloaded(local, result));
        self.run(shell);
    }

    /// Reports new crypto keys during a reload. The services then make all members use them.
    pub fn crypto_loaded(&mut self, shell: &mut dyn Shell) {
        self.for_each_service(shell, |service, local| service.crypto_loaded(local));
    }

    /// Logs every service's state.
    pub fn dump(&mut self, shell: &mut dyn Shell) {
        self.for_each_service(shell, |service, local| service.dump(local));
    }

    /// Handles due timers and carries out all consequences of the previous events.
    pub fn run(&mut self, shell: &mut dyn Shell) {
        self.state.now = shell.now();
        while !self.state.halted {
            self.deliver_notifications(shell);
            self.state.send_last_messages();
            self.state.totem.handle_timeout(self.state.now);
            if let Some(timer) = self.state.timers.pop_expired(self.state.now) {
                self.handle_timer(shell, timer);
            } else if !self.run_sync_step(shell) && !self.run_totem_action(shell) {
                // sync goes first: totem's actions after the last barrier message must wait until the sync has ended
                break;
            }
        }
    }

    /// Calls the service that owns an expired timer, continues a waiting sync, or updates the statistics.
    fn handle_timer(&mut self, shell: &mut dyn Shell, timer: Timer) {
        match timer {
            Timer::Service(id, key) => self.with_service(shell, id, |service, local| service.timer(local, key)),
            Timer::SyncAgain => self.state.totem.notify_token(self.state.now),
            Timer::Statistics => {
                self.update_statistics(shell);
                self.state.timers.arm(Timer::Statistics, self.state.now + STATISTICS_INTERVAL);
            }
        }
    }

    /// Publishes the message counters and the network's faults, and computes totem's averages. Logs a warning if totem keeps
    /// gathering.
    fn update_statistics(&mut self, shell: &mut dyn Shell) {
        self.state.counters.publish(&mut self.state.map);
        self.faults.update(self.state.nodeid, &self.state.totem, &mut self.state.map, shell, self.state.now);
        if self.state.totem.srp_stats().update(self.state.now) {
            log!(
                shell,
                "MAIN",
                Warning,
                "Totem is unable to form a cluster because of an operating system or network fault (reason: totem is \
                 continuously in gather state). The most common cause of this message is that the local firewall is \
                 configured improperly."
            );
        }
    }

    /// Reports map changes and quorum updates to the services until none are left.
    fn deliver_notifications(&mut self, shell: &mut dyn Shell) {
        loop {
            if let Some(update) = self.state.quorum_updates.pop_front() {
                self.for_each_service(shell, |service, local| {
                    service.quorum_changed(local, update.quorate, &update.members, update.ring);
                });
            } else if let Some(change) = self.state.map.next_change() {
                self.handle_command_key(shell, &change);
                shell.map_changed(&change);
                self.for_each_service(shell, |service, local| service.map_changed(local, &change));
            } else {
                return;
            }
        }
    }

    /// Logs the services' state if `runtime.blackbox.dump_state` changes. Starts a gather if `runtime.force_gather` is
    /// set to another value than "no", and resets that key.
    fn handle_command_key(&mut self, shell: &mut dyn Shell, change: &core_corosync_config::map::Change) {
        let is_requested = || change.new.as_ref().is_some_and(|value| *value != "no".into());
        match change.key.as_str() {
            "runtime.blackbox.dump_state" => self.dump(shell),
            "runtime.force_gather" if is_requested() => {
                set_key(&mut self.state.map, "runtime.force_gather", "no");
                log!(shell, "MAIN", Error, "Forcing into GATHER state");
                self.state.totem.force_gather(self.state.now);
            }
            _ => {}
        }
    }

    /// Calls `call` with a service and its host. Does nothing if the service is not loaded.
    fn with_service(
        &mut self,
        shell: &mut dyn Shell,
        id: ServiceId,
        call: impl FnOnce(&mut dyn Service, &mut ServiceHost<'_>),
    ) {
        if let Some(service) = &mut self.services[id as usize] {
            call(&mut **service, &mut ServiceHost { service: id, state: &mut self.state, shell });
        }
    }

    /// Calls `call` with every loaded service and its host, in the order of their ids.
    fn for_each_service(
        &mut self,
        shell: &mut dyn Shell,
        mut call: impl FnMut(&mut dyn Service, &mut ServiceHost<'_>),
    ) {
        for service in self.services.iter_mut().flatten() {
            let id = service.id();
            call(&mut **service, &mut ServiceHost { service: id, state: &mut self.state, shell });
        }
    }
}

/// Returns the log line for a service that does not start.
fn load_error(id: ServiceId, reason: &str) -> String {
    format!(
        "Service engine 'corosync_{}' failed to load for reason '{reason}'",
        parent_service(id).unwrap_or(id).name()
    )
}

/// Returns the service that loads this one as a part of itself, or `None`. The quorum service does so with its provider. Log
/// lines name the loading service if that fails.
fn parent_service(id: ServiceId) -> Option<ServiceId> {
    (id == ServiceId::Votequorum).then_some(ServiceId::Quorum)
}
