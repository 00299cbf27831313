//! Implements the engine's [`Shell`].

use crate::logger::Logger;
use crate::ring_id::RingIds;
use crate::stats::DaemonIo;
use crate::{blackbox, clock};
use core_corosync_config::map::Change;
use core_corosync_engine::service::{Link, NodeStatus, Request};
use core_corosync_engine::statistics::Statistics;
use core_corosync_engine::{Destination, Shell};
use core_types::{ConnId, CsError, Level, Nanos, NodeId, RingId, ServiceId};
use std::collections::VecDeque;
use std::fmt;
use std::net::IpAddr;
use sys_corosync_config::error_with_errno;
use sys_qb::{Server, TransportType};

/// The knet subsystem that logs which links to a node are up.
const HOSTS: &str = "host";

/// Everything that the engine reaches through [`Shell`].
pub(crate) struct DaemonShell {
    pub(crate) io: DaemonIo,
    pub(crate) logger: Logger,
    pub(crate) ring_ids: RingIds,
    /// The transport between clients and services.
    ipc: TransportType,
    /// The services' sockets, until the main loop takes them.
    pub(crate) servers: Vec<(ServiceId, Server)>,
    pub(crate) serving: bool,
    /// The services' requests that are not handled yet.
    pub(crate) requests: VecDeque<Request>,
    /// Changed settings in the map that the daemon must apply.
    pub(crate) settings: Vec<Change>,
}

impl DaemonShell {
    pub(crate) fn new(io: DaemonIo, logger: Logger, ring_ids: RingIds, ipc: TransportType) -> DaemonShell {
        DaemonShell {
            io,
            logger,
            ring_ids,
            ipc,
            servers: Vec::new(),
            serving: false,
            requests: VecDeque::new(),
            settings: Vec::new(),
        }
    }

    /// Returns whether services' requests or changed settings wait for the main loop.
    pub(crate) fn has_pending_requests(&self) -> bool {
        !self.requests.is_empty() || !self.settings.is_empty()
    }

    pub(crate) fn log(&mut self, subsystem: &'static str, level: Level, line: fmt::Arguments<'_>) {
        self.logger.log(subsystem, level, line);
    }
}

impl DaemonShell {
    /// Logs the new events of links. Returns whether the last unreachable node became reachable.
    pub(crate) fn log_link_events(&mut self) -> bool {
        let mut changed = false;
        while let Some(line) = self.io.network.next_line() {
            changed |= line.subsystem == HOSTS;
            self.logger.log("KNET", line.level, format_args!("{}: {}", line.subsystem, line.text));
        }
        changed && self.io.network.last_node_became_reachable()
    }

    /// Handles the end of a write in the state directory. Exits if the number of the current ring cannot be stored.
    pub(crate) fn handle_written(&mut self, name: &str, result: std::io::Result<()>) {
        let is_safe = self.ring_ids.handle_result(name, result.is_ok());
        let Err(cause) = result.map_err(|error| error_with_errno(&error)) else { return };

        if is_safe {
            self.log("MAIN", Level::Error, format_args!("Couldn't write {name} in the state directory: {cause}"));
        } else {
            let seq = self.ring_ids.last();
            self.log(
                "MAIN",
                Level::Error,
                format_args!("Couldn't store new ring id {seq:x} to stable storage: {cause}"),
            );
            self.requests.push_back(Request::Exit(crate::exit::STORE_RING_ID));
        }
    }

    /// Checks the network interface. Returns whether it went down or came up.
    pub(crate) fn poll_interface(&mut self, token_lost: bool) -> bool {
        let mut lines = Vec::new();
        let changed = self.io.network.check_interface(token_lost, &mut lines);
        for (level, line) in lines {
            self.logger.log("TOTEM", level, format_args!("{line}"));
        }
        changed
    }
}

impl Shell for DaemonShell {
    fn now(&self) -> Nanos {
        clock::monotonic()
    }

    fn wall_clock(&self) -> u64 {
        clock::wall()
    }

    fn send(&mut self, destination: Destination, frame: &[u8]) -> bool {
        self.io.network.send(destination, frame)
    }

    fn check_interface(&mut self) {
        self.poll_interface(true);
    }

    fn discard_received(&mut self) {
        self.io.network.discard_received();
    }

    fn store_ring_id(&mut self, ring: RingId) -> bool {
        self.ring_ids.record_use(ring.seq);
        true
    }

    fn reopen_logs(&mut self) -> Result<(), CsError> {
        self.logger.reopen()
    }

    fn set_members(&mut self, members: &[NodeId]) {
        self.io.network.set_members(members);
    }

    fn respond(&mut self, conn: ConnId, parts: &[&[u8]]) {
        self.io.clients.respond(conn, parts);
    }

    fn refused(&mut self, conn: ConnId, error: CsError) {
        if let Some(client) = self.io.clients.get(conn) {
            match error {
                CsError::TryAgain => client.counts.overload += 1,
                _ => client.counts.invalid_request += 1,
            }
        }
    }

    fn event(&mut self, conn: ConnId, parts: &[&[u8]]) {
        self.io.clients.event(conn, parts);
    }

    fn accepts_message(&mut self, conn: ConnId) -> bool {
        self.io.clients.accepts_message(conn)
    }

    fn disconnect(&mut self, conn: ConnId) {
        self.io.clients.disconnect(conn);
    }

    fn listen(&mut self, service: ServiceId) -> Result<(), String> {
        let name = service.name();
        self.log("QB", Level::Info, format_args!("server name: {name}"));
        match Server::bind(name, self.ipc) {
            Ok(server) => self.servers.push((service, server)),
            Err(error) => {
                let cause = error_with_errno(&error);
                self.log("QB", Level::Error, format_args!("Could not bind AF_UNIX ({name}): {cause}"));
                self.log("MAIN", Level::Error, format_args!("Can't initialize IPC"));
                return Err("qb_ipcs_run error".into());
            }
        }
        Ok(())
    }

    fn remove_socket(&mut self, _service: ServiceId) {
        // The sockets are closed when the main loop ends, which follows.
        self.log("QB", Level::Info, format_args!("withdrawing server sockets"));
    }

    fn serve_clients(&mut self, open: bool) {
        if open && !self.serving {
            sys_os::notify_ready();
        }
        self.serving = open;
    }

    fn map_changed(&mut self, change: &Change) {
        if change.key == blackbox::TRIGGER {
            self.logger.store_flight_data();
        }
        let prefixes = core_corosync_config::log::CHANGED_BY.into_iter().chain(["totem."]);
        if prefixes.into_iter().any(|prefix| change.key.starts_with(prefix)) {
            self.settings.push(change.clone());
        }
    }

    fn request(&mut self, request: Request) {
        self.requests.push_back(request);
    }

    fn log(&mut self, subsystem: &'static str, level: Level, line: fmt::Arguments<'_>) {
        self.logger.log(subsystem, level, line);
    }

    fn addresses(&self, node: NodeId) -> Vec<(u8, IpAddr)> {
        self.io.network.addresses(node)
    }

    fn links(&self, node: NodeId) -> Option<Vec<Link>> {
        self.io.network.links(node)
    }

    fn node_status(&self, node: NodeId, heard: bool) -> Result<NodeStatus, CsError> {
        self.io.network.node_status(node, heard)
    }

    fn statistics(&self) -> &dyn Statistics {
        &self.io
    }
}
