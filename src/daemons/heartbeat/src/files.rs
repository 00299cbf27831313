//! Reads the configuration and resolves its names, and keeps the node's identity on disk.

use crate::{arguments::Arguments, children::Command, failure::Failure, media::Plan};
use core_heartbeat_engine::config::{
    Config, GenerationSource, Manager, Problem, Resources, UuidSource, parse_authkeys,
};
use core_heartbeat_engine::messaging::{Identity, Permitted};
use core_heartbeat_messages::{Keys, NodeName, Uuid, paths};
use std::collections::{BTreeMap, BTreeSet};
use std::os::unix::fs::MetadataExt;
use std::time::{SystemTime, UNIX_EPOCH};
use std::{fs, io, path::Path, rc::Rc};
use zeroize::Zeroizing;

/// A configuration that has passed all checks which leave a running daemon undisturbed.
pub(crate) struct Files {
    pub(crate) config: Rc<Config>,
    /// When ha.cf was written.
    pub(crate) modified: Option<SystemTime>,
    pub(crate) node: NodeName,
    pub(crate) keys: Keys,
    /// `None` if this daemon manages no resources.
    pub(crate) resources: Option<Resources>,
    pub(crate) rules: BTreeMap<String, Permitted>,
    pub(crate) commands: Vec<Command>,
    pub(crate) media: Plan,
}

/// Returns the path of a file in `/etc/ha.d`.
pub(crate) fn path_of(name: &str) -> String {
    format!("{}/{name}", paths::CONFIGURATION)
}

fn read(path: &str) -> Result<Vec<u8>, Failure> {
    fs::read(path).map_err(|error| match error.kind() {
        io::ErrorKind::NotFound => Problem::new(path, None, "the file is missing; see heartbeat(8)").into(),
        _ => Failure::of(path)(error),
    })
}

/// Returns the content of a file, or `None` if it does not exist.
pub(crate) fn read_optional(path: &str) -> Result<Option<Vec<u8>>, Failure> {
    match fs::read(path) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
        other => other.map(Some).map_err(Failure::of(path)),
    }
}

/// Returns this node's name: the first word in `nodeinfo`, or else the host's name.
pub(crate) fn node_name() -> NodeName {
    let given = fs::read_to_string(path_of("nodeinfo")).unwrap_or_default();
    let given = given.trim_start_matches('\u{feff}').split_whitespace().next();
    NodeName::new(given.unwrap_or(&sys_os::node_name().unwrap_or_default()))
}

/// Returns the names of the files in `rc.d`.
pub(crate) fn hooks() -> BTreeSet<String> {
    let entries = fs::read_dir(path_of("rc.d")).into_iter().flatten().flatten();
    entries.filter_map(|entry| entry.file_name().into_string().ok()).filter(|name| !name.starts_with('.')).collect()
}

impl Files {
    pub(crate) fn read(arguments: &Arguments) -> Result<Files, Failure> {
        let path = path_of("ha.cf");
        let modified = fs::metadata(&path).and_then(|file| file.modified()).ok();
        let config = Config::parse(&path, &read(&path)?)?;
        let node = config.local_node(node_name().as_str())?.clone();
        let keys = read_keys()?;
        let resources = if arguments.unmanaged { None } else { read_resources(&config)? };
        if resources.is_some() {
            crate::stonith::check(&config, &node)?;
        }
        Ok(Files {
            modified,
            node,
            keys,
            resources,
            rules: resolve_rules(&config),
            commands: Command::all(&config)?,
            media: Plan::resolve(&config)?,
            config: Rc::new(config),
        })
    }

    /// Stores the next generation, and a UUID if the node has none.
    pub(crate) fn next_identity(&self) -> Result<Identity, Failure> {
        let uuid = match self.config.uuidfrom {
            UuidSource::File => stored_uuid()?,
            UuidSource::NodeName => sys_heartbeat::uuid_from_name(self.node.as_str()),
        };
        Ok(Identity { name: self.node.clone(), uuid, generation: next_generation(self.config.hbgenmethod)? })
    }
}

fn read_keys() -> Result<Keys, Failure> {
    let path = path_of("authkeys");
    if fs::metadata(&path).is_ok_and(|file| file.mode() & 0o044 != 0) {
        return Err(Problem::new(&path, None, "other users can read the keys; run chmod 600 on the file").into());
    }
    Ok(parse_authkeys(&path, &Zeroizing::new(read(&path)?))?)
}

fn read_resources(config: &Config) -> Result<Option<Resources>, Failure> {
    if config.manager != Manager::Haresources {
        return Ok(None);
    }
    let path = path_of("haresources");
    let resources = Resources::parse(&path, &read(&path)?, config)?;
    match resources.groups() {
        _ if core_heartbeat_engine::manages_resources(config) => Ok(Some(resources)),
        [] => Ok(None),
        [first, ..] => {
            Err(resources.problem(first, "groups are safe with at most two nodes; see heartbeat-convert(8)").into())
        }
    }
}

/// Resolves the names in `apiauth`. An unknown one admits nobody: the built-in rules name users that a node may lack.
fn resolve_rules(config: &Config) -> BTreeMap<String, Permitted> {
    let ids = |names: &[String], find: fn(&str) -> nix::Result<Option<u32>>| {
        names.iter().filter_map(|name| find(name).ok().flatten()).collect()
    };
    let resolve =
        |users, groups| Permitted { users: ids(users, sys_os::user_id), groups: ids(groups, sys_os::group_id) };
    config.apiauth.iter().map(|(client, rule)| (client.clone(), resolve(&rule.users, &rule.groups))).collect()
}

pub(crate) fn load_state(name: &str) -> Result<Option<Vec<u8>>, Failure> {
    read_optional(&format!("{}/{name}", paths::STATE))
}

fn store_state(name: &str, content: &[u8]) -> Result<(), Failure> {
    sys_os::store_file(Path::new(paths::STATE), name, 0o644, content)
        .map_err(Failure::of(format!("{}/{name}", paths::STATE)))
}

fn stored_uuid() -> Result<Uuid, Failure> {
    if let Some(uuid) = load_state("hb_uuid")?.and_then(|bytes| bytes.first_chunk().copied()) {
        return Ok(uuid);
    }
    let uuid = uuid::Builder::from_random_bytes(sys_os::random().to_ne_bytes()).into_uuid().into_bytes();
    store_state("hb_uuid", &uuid).map(|()| uuid)
}

/// Returns a number above that of all earlier runs. Counters begin at the time of day, so a node that has lost its file is
/// still ahead. With `hbgenmethod time`, the file covers two starts within a second, and may be read-only.
fn next_generation(source: GenerationSource) -> Result<u64, Failure> {
    let stored =
        load_state("hb_generation")?.and_then(|bytes| String::from_utf8(bytes).ok()?.trim().parse::<u64>().ok());
    let time = UNIX_EPOCH.elapsed().unwrap_or_default().as_secs();
    let next = stored.map_or(time, |last| last.saturating_add(1));
    let generation = if source == GenerationSource::Time { next.max(time) } else { next };
    match store_state("hb_generation", format!("{generation:15}\n").as_bytes()) {
        Err(failure) if source == GenerationSource::File => Err(failure),
        _ => Ok(generation),
    }
}
