//! Tests that a resource could write its data and logs, which validations leave out.
//!
//! It finds those places by the names of parameters, and of settings in the resource's configuration files.

use super::{
    FileState, Site,
    mounts::is_below,
    storage::{Absent, paths_in},
};
use crate::readiness::{report::Tested, subjects::agent_name};
use core_agents::Class;
use core_status::RscId;
use std::{
    collections::{BTreeMap, BTreeSet},
    path::Path,
};

/// Maximum number of configuration files that are read for one resource.
const FILES_MAX: usize = 100;
/// The names of places that a service writes, other than logs. They are in lower case, without `_` and `-`.
const WRITTEN: [&str; 9] = ["data", "datadir", "datadirectory", "dir", "pgdata", "pid", "pidfile", "rundir", "tmpdir"];
/// The parameters that name a configuration file.
const CONFIGURATIONS: [&str; 3] = ["conffile", "config", "configfile"];

fn is_written(name: &str) -> bool {
    let name = name.to_lowercase().replace(['_', '-'], "");
    let is_log =
        ["log", "logfile", "logdir", "logdirectory", "logbin", "logerror"].iter().any(|end| name.ends_with(end));
    WRITTEN.contains(&name.as_str()) || (is_log && !name.ends_with("catalog"))
}

/// Returns the parameters of a primitive, with the defaults of its agent.
fn read_parameters(site: Site<'_>, rsc: RscId) -> BTreeMap<String, String> {
    let mut parameters = site.status.parameters(rsc, Some(site.node)).into_owned();
    let provider = site.status.resources.definition(rsc).provider.as_deref().unwrap_or_default();
    let agent = core_agents::path(Class::Ocf, provider, agent_name(site.status, rsc));
    let mut script = agent.map_or_default(|path| site.read_text(&path));
    if script.contains("/mysql-common.sh") {
        script += &site.read_text(&format!("{}/lib/heartbeat/mysql-common.sh", core_types::paths::OCF_ROOT));
    }

    let lines = script.lines().filter_map(|line| line.trim().strip_prefix("OCF_RESKEY_")?.split_once("_default="));
    let defaults = lines.map(|(name, value)| (name, value.trim_matches('"')));
    let computed = super::needs::default_configuration(agent_name(site.status, rsc)).map(|path| ("configfile", path));
    for (name, value) in defaults.chain(computed).filter(|(_, value)| value.starts_with('/')) {
        if !parameters.contains_key(name) && site.host.inspect(value).is_some() {
            parameters.insert(name.to_owned(), value.to_owned());
        }
    }
    parameters
}

/// Returns the paths that a service writes, each with how a reason names it. A path can be the value of a parameter.
fn find_written(site: Site<'_>, parameters: &BTreeMap<String, String>, shared: &[&str]) -> BTreeMap<String, String> {
    let mut written = BTreeMap::new();
    let mut unread: Vec<String> = CONFIGURATIONS.iter().filter_map(|name| parameters.get(*name)).cloned().collect();
    for (name, path) in parameters.iter().filter(|(name, path)| is_written(name) && path.starts_with('/')) {
        written.insert(path.clone(), format!("its {name}"));
        if name == "pgdata" {
            written.insert(format!("{path}/pg_wal"), "its pg_wal".to_owned());
            unread.push(format!("{path}/postgresql.conf"));
        }
    }

    let mut seen = BTreeSet::new();
    while seen.len() < FILES_MAX
        && let Some(file) = unread.pop()
    {
        // Only a pattern with one star in its last part is understood.
        let (fixed, ending) = file.split_once('*').unwrap_or((&file, ""));
        let place = if file.contains('*') { fixed.rsplit_once('/').unwrap_or_default().0 } else { fixed };
        if !seen.insert(file.clone()) || is_below(place, shared) {
            continue;
        }
        let Some(state) = site.host.inspect(place).filter(|own| !is_below(&own.real_path, shared)) else { continue };
        if let Some(entries) = state.entries {
            unread.extend(entries.into_iter().filter(|entry| entry.starts_with(fixed) && entry.ends_with(ending)));
            continue;
        }

        let text = site.read_text(&file);
        for statement in text.lines().filter_map(|line| line.split('#').next()).flat_map(|line| line.split([';', '{']))
        {
            let mut words = statement.split([' ', '\t', '=', '"', '\'']).filter(|word| !word.is_empty());
            let Some((name, value)) = words.next().zip(words.next()) else { continue };
            if name.trim_start_matches('!').to_lowercase().starts_with("include") {
                unread.push(Path::new(&file).with_file_name(value).display().to_string());
            } else if is_written(name) && value.starts_with('/') && !value.contains('$') {
                written.entry(value.to_owned()).or_insert_with(|| format!("the {name} in its configuration"));
            }
        }
    }
    written
}

/// Tests the places that a primitive writes, and the libraries of its programs. Storage that is on another node is left out.
pub(super) fn test(site: Site<'_>, rsc: RscId, absent: &Absent<'_>) -> Result<(), Tested> {
    let parameters = read_parameters(site, rsc);
    let mut shared = absent.directories(rsc);
    shared.extend(["/dev", "/proc", "/sys"]);
    let inspect = |path: &str| if is_below(path, &shared) { None } else { site.host.inspect(path) };
    let is_local = |state: &FileState| !is_below(&state.real_path, &shared);

    // The sandbox hides the node's network file systems, so that only this test notices one that hangs.
    let hanging = |label: &str| Tested::broken(format!("{label} is on a file system that does not answer"));
    let unread: Vec<&str> = shared.iter().copied().chain(site.mounts.hidden.iter().map(String::as_str)).collect();
    for (path, label) in find_written(site, &parameters, &unread) {
        // A file needs its directory, too. So does a path that the service has yet to create.
        let own = inspect(&path);
        let is_complete = own.as_ref().is_some_and(|own| own.entries.is_some() || own.is_hanging || !is_local(own));
        let parent = if is_complete { None } else { Path::new(&path).parent().and_then(Path::to_str) };
        for state in own.into_iter().chain(parent.and_then(inspect)).filter(is_local) {
            if state.is_hanging {
                return Err(hanging(&label));
            }
            if state.is_read_only {
                return Err(Tested::broken(format!("{label} is read-only")));
            }
            if state.is_full {
                return Err(Tested::broken(format!("{label} is on a full file system")));
            }
        }
    }

    for (name, value) in &parameters {
        for file in paths_in(value).filter_map(inspect).filter(is_local) {
            if file.is_hanging {
                return Err(hanging(&format!("its {name}")));
            }
            // The agent may set a search path, so this is no certain defect.
            let libraries = || site.host.run(&site.confine("ldd", &[&file.real_path]));
            if file.is_program && libraries().is_ok_and(|own| own.stdout.contains("not found")) {
                return Err(Tested::untested(format!("its {name} needs a library that was not found")));
            }
        }
    }
    Ok(())
}
