//! What is known about nodes beyond ha.cf, and its file `hostcache`: one line with name, UUID, weight and site for each node.

use core_heartbeat_messages::{NodeName, Uuid};
use std::collections::BTreeMap;

/// Maximum length of a site's name, in bytes.
const SITE_MAX: usize = 99;

/// The stored properties of a node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Host {
    /// Zeros until the node is heard.
    pub(crate) uuid: Uuid,
    pub(crate) weight: i32,
    pub(crate) site: String,
}

impl Default for Host {
    fn default() -> Host {
        Host { uuid: Uuid::default(), weight: 100, site: String::new() }
    }
}

/// The properties of all nodes in ha.cf.
#[derive(Debug)]
pub(crate) struct Hosts(BTreeMap<NodeName, Host>);

impl Hosts {
    /// Reads the file. It is only a cache, so damaged lines and other nodes are ignored.
    pub(crate) fn new(names: &[NodeName], stored: &str) -> Hosts {
        let mut stored: BTreeMap<_, _> = stored.lines().filter_map(read_line).collect();
        Hosts(names.iter().map(|name| (name.clone(), stored.remove(name).unwrap_or_default())).collect())
    }

    pub(crate) fn get(&self, name: &NodeName) -> Option<&Host> {
        self.0.get(name)
    }

    pub(crate) fn name_of(&self, uuid: Uuid) -> Option<&NodeName> {
        self.0.iter().find(|(_, host)| host.uuid == uuid && uuid != Uuid::default()).map(|(name, _)| name)
    }

    /// Changes a node, unless the result would not fit its line. Returns the file's new text if anything has changed.
    pub(crate) fn update(&mut self, name: &NodeName, change: impl FnOnce(&mut Host)) -> Option<String> {
        let host = self.0.get_mut(name)?;
        let mut changed = host.clone();
        change(&mut changed);
        if changed == *host || changed.site.len() > SITE_MAX || changed.site.contains(char::is_control) {
            return None;
        }
        *host = changed;
        Some(self.0.iter().map(|(name, host)| write_line(name, host)).collect())
    }
}

fn read_line(line: &str) -> Option<(NodeName, Host)> {
    let mut columns = line.split('\t');
    let name = NodeName::new(columns.next()?);
    let uuid = uuid::Uuid::try_parse(columns.next()?).ok()?.into_bytes();
    let weight = columns.next().map_or(Ok(Host::default().weight), str::parse).ok()?;
    Some((name, Host { uuid, weight, site: columns.next().unwrap_or_default().to_owned() }))
}

fn write_line(name: &NodeName, host: &Host) -> String {
    format!("{name}\t{}\t{}\t{}\n", uuid::Uuid::from_bytes(host.uuid), host.weight, host.site)
}
