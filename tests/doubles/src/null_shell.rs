//! A shell without clients, network or files.

use core_corosync_config::map::Change;
use core_corosync_engine::service::{Link, NodeStatus, Request};
use core_corosync_engine::statistics::{IpcsConn, IpcsConnStats, IpcsGlobalStats, Schedmiss, Statistics};
use core_corosync_engine::{Destination, Shell};
use core_knet::{HandleStatistics, LinkStatistics};
use core_types::{ConnId, CsError, Level, Nanos, NodeId, RingId, ServiceId};
use std::collections::VecDeque;
use std::fmt;
use std::net::IpAddr;

/// Statistics without any values.
#[derive(Debug, Default)]
pub struct NoStatistics(Schedmiss);

/// A shell that records sent frames, replies and events, and otherwise refuses what it can.
#[derive(Debug, Default)]
pub struct NullShell {
    /// The virtual clock.
    pub now: Nanos,
    /// Replies that the test has not read yet.
    pub answers: Vec<(ConnId, Vec<u8>)>,
    /// Events for clients that the test has not read yet.
    pub events: Vec<(ConnId, Vec<u8>)>,
    /// Frames that were not delivered yet.
    pub frames: VecDeque<(Destination, Vec<u8>)>,
    /// Number of requests to exit at once.
    pub exits: usize,
    statistics: NoStatistics,
}

impl NullShell {
    /// Returns a shell whose clock shows `now`.
    pub fn at(now: Nanos) -> NullShell {
        NullShell { now, ..NullShell::default() }
    }
}

impl Shell for NullShell {
    fn now(&self) -> Nanos {
        self.now
    }
    fn wall_clock(&self) -> u64 {
        1
    }
    fn send(&mut self, destination: Destination, frame: &[u8]) -> bool {
        self.frames.push_back((destination, frame.to_vec()));
        true
    }
    fn discard_received(&mut self) {}
    fn store_ring_id(&mut self, _ring: RingId) -> bool {
        true
    }
    fn reopen_logs(&mut self) -> Result<(), CsError> {
        Ok(())
    }
    fn set_members(&mut self, _members: &[NodeId]) {}
    fn respond(&mut self, conn: ConnId, parts: &[&[u8]]) {
        self.answers.push((conn, parts.concat()));
    }
    fn refused(&mut self, _conn: ConnId, _error: CsError) {}
    fn event(&mut self, conn: ConnId, parts: &[&[u8]]) {
        self.events.push((conn, parts.concat()));
    }
    fn accepts_message(&mut self, _conn: ConnId) -> bool {
        true
    }
    fn disconnect(&mut self, _conn: ConnId) {}
    fn listen(&mut self, _service: ServiceId) -> Result<(), String> {
        Ok(())
    }
    fn remove_socket(&mut self, _service: ServiceId) {}
    fn serve_clients(&mut self, _open: bool) {}
    fn map_changed(&mut self, _change: &Change) {}
    fn request(&mut self, request: Request) {
        self.exits += usize::from(matches!(request, Request::Exit(_)));
    }
    fn log(&mut self, _subsystem: &'static str, _level: Level, line: fmt::Arguments<'_>) {
        let _ignored = line.to_string(); // only to format the line, as a log does
    }
    fn addresses(&self, _node: NodeId) -> Vec<(u8, IpAddr)> {
        Vec::new()
    }
    fn links(&self, _node: NodeId) -> Option<Vec<Link>> {
        None
    }
    fn node_status(&self, _node: NodeId, _heard: bool) -> Result<NodeStatus, CsError> {
        Err(CsError::NotExist)
    }
    fn statistics(&self) -> &dyn Statistics {
        &self.statistics
    }
}

impl Statistics for NoStatistics {
    fn knet_handle(&self) -> Option<HandleStatistics> {
        None
    }
    fn knet_links(&self) -> Vec<(NodeId, u8)> {
        Vec::new()
    }
    fn knet_link(&self, _node: NodeId, _link: u8) -> Option<LinkStatistics> {
        None
    }
    fn ipcs_global(&self) -> IpcsGlobalStats {
        IpcsGlobalStats::default()
    }
    fn ipcs_conns(&self) -> Vec<IpcsConn> {
        Vec::new()
    }
    fn ipcs_conn(&self, _conn: IpcsConn) -> Option<IpcsConnStats> {
        None
    }
    fn schedmiss(&self) -> &Schedmiss {
        &self.0
    }
}
