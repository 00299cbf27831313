//! Goes through the daemon's start without opening a log, a socket or a state file.
//!
//! Unlike `corosync -t`, it also starts the quorum services, which check their own settings.

use crate::machine::{Machine, parse, read_totem};
use core_corosync_config::log::Logging;
use core_corosync_config::map::{Map, Value};
use core_corosync_engine::quorum::Quorum;
use core_corosync_engine::service::{Host, Link, NodeStatus, Request, Service, StateDirectory, Transport};
use core_corosync_engine::votequorum::Votequorum;
use core_types::{ConnId, CorosyncRelease, CsError, Guarantee, Level, Nanos, NodeId, RingId};
use std::{fmt, path::Path};

/// Returns the warnings with which the daemon would start, or the reason why it would not.
pub fn dry_run(file: &Path, release: CorosyncRelease) -> Result<Vec<String>, String> {
    let machine = Machine { file: file.to_owned(), release };
    let mut map = Map::new();
    let sources = parse(&machine, &mut map)?;

    let mut logging = Logging::new();
    let locate = |error| sources.locate(error).to_string();
    let mut warnings = logging
        .configure(&map)
        .map_err(|error| locate(core_corosync_config::Error::at_key(error.key, error.reason)))?;
    warnings.extend_from_slice(&sources.slips);
    let (totem, options) = read_totem(&machine, &mut map, |line| warnings.push(line.to_owned())).map_err(locate)?;

    let of_logs = logging.files().filter_map(|name| Path::new(name).parent());
    let mut directories = of_logs.chain(options.state_dir.as_deref().map(Path::new));
    if let Some(missing) = directories.find(|directory| directory.is_absolute() && !directory.is_dir()) {
        return Err(format!("the directory {} does not exist", missing.display()));
    }

    let mut host = Isolated { map, nodeid: totem.nodeid };
    Quorum::new().start(&mut host)?;
    if host.map.text("quorum.provider").is_some() {
        Votequorum::new(Nothing).start(&mut host)?;
    }
    Ok(warnings)
}

/// A node without clients, peers and timers.
struct Isolated {
    map: Map,
    nodeid: NodeId,
}

impl Host for Isolated {
    fn now(&self) -> Nanos {
        Nanos::default()
    }
    fn wall_clock(&self) -> u64 {
        0
    }
    fn nodeid(&self) -> NodeId {
        self.nodeid
    }
    fn members(&self) -> &[NodeId] {
        &[]
    }
    fn is_syncing(&self) -> bool {
        false
    }
    fn map(&mut self) -> &mut Map {
        &mut self.map
    }
    fn transport(&self) -> &dyn Transport {
        &Nothing
    }
    fn multicast(&mut self, _: u16, _: Guarantee, _: &[&[u8]]) -> Result<(), CsError> {
        Ok(())
    }
    fn reopen_logs(&mut self) -> Result<(), CsError> {
        Ok(())
    }
    fn set_quorum(&mut self, _: bool, _: &[NodeId], _: RingId) {}
    fn respond(&mut self, _: ConnId, _: &[&[u8]]) {}
    fn event(&mut self, _: ConnId, _: &[&[u8]]) {}
    fn disconnect(&mut self, _: ConnId) {}
    fn arm(&mut self, _: u32, _: Nanos) {}
    fn disarm(&mut self, _: u32) {}
    fn request(&mut self, _: Request) {}
    fn log(&mut self, _: &'static str, _: Level, _: fmt::Arguments<'_>) {}
}

/// Neither links nor files.
struct Nothing;

impl Transport for Nothing {
    fn links(&self, _: NodeId) -> Option<Vec<Link>> {
        None
    }
    fn node_status(&self, _: NodeId) -> Result<NodeStatus, CsError> {
        Err(CsError::NotExist)
    }
    fn stats_keys(&self) -> Vec<String> {
        Vec::new()
    }
    fn stats(&self, _: &str) -> Option<Value> {
        None
    }
}

impl StateDirectory for Nothing {
    fn load(&self, _: &str) -> Option<Vec<u8>> {
        None
    }
    fn save(&mut self, _: &str, _: &[u8]) -> Result<(), String> {
        Ok(())
    }
}
