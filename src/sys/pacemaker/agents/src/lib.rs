//! Resource agents in the file system: their names, meta-data for agents that have none of their own, overrides of systemd
//! units, and secrets.
//!
//! Counterparts (2.1.5): listing and existence in `lib/services` (`services_linux.c`, `services_ocf.c`, `services_lsb.c`,
//! `services_nagios.c`), `lib/common/cib_secrets.c`.

mod catalogue;
pub mod plugins;

pub use catalogue::Catalogue;

use core_agents::{Class, FENCE_PREFIX};
use core_types::{
    Release, paths,
    text::{from_bytes, to_bytes, to_path},
};
use nix::errno::Errno;
use std::ffi::{OsStr, OsString};
use std::fs;
use std::io::Read;
use std::os::unix::ffi::{OsStrExt, OsStringExt};
use std::os::unix::fs::{DirBuilderExt, PermissionsExt};
use std::path::{Path, PathBuf};

/// Maximum number of bytes that are read from an init script or a meta-data file.
const READ_MAX: u64 = 16 << 20;

/// The entries of a folder to list.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum EntryFilter {
    /// All except files.
    Folders,
    /// All except folders.
    Files,
    /// All except folders, and files without execute permission.
    Programs,
}

/// Returns the names in a folder, sorted. Empty if the folder can't be read. Names that begin with a dot are left out.
#[must_use]
pub fn list(folder: &Path, filter: EntryFilter) -> Vec<OsString> {
    let Ok(entries) = fs::read_dir(folder) else { return Vec::new() };
    let names = entries.flatten().map(|entry| entry.file_name()).filter(|name| !name.as_bytes().starts_with(b"."));
    let is_listed = |name: &OsString| {
        fs::metadata(folder.join(name)).is_ok_and(|about| match filter {
            EntryFilter::Folders => !about.is_file(),
            EntryFilter::Files => !about.is_dir(),
            EntryFilter::Programs => !about.is_dir() && (!about.is_file() || about.permissions().mode() & 0o111 != 0),
        })
    };
    let mut found: Vec<OsString> = names.filter(is_listed).collect();
    found.sort();
    found
}

/// Returns the names in all folders of a colon-separated list, folder by folder.
#[must_use]
pub fn list_all(folders: &OsStr, filter: EntryFilter) -> Vec<OsString> {
    let folders = folders.as_bytes().split(|byte| *byte == b':').filter(|folder| !folder.is_empty());
    folders.flat_map(|folder| list(Path::new(OsStr::from_bytes(folder)), filter)).collect()
}

/// Returns the providers of OCF agents.
#[must_use]
pub fn ocf_providers() -> Vec<OsString> {
    list(Path::new(paths::OCF_AGENTS), EntryFilter::Folders)
}

/// Returns the OCF agents of a provider, or of all providers.
#[must_use]
pub fn ocf_agents(provider: Option<&OsStr>) -> Vec<OsString> {
    let agents_of = |provider: &OsStr| list(&Path::new(paths::OCF_AGENTS).join(provider), EntryFilter::Programs);
    match provider {
        Some(provider) if is_file_name(provider) => agents_of(provider),
        Some(_) => Vec::new(),
        None => ocf_providers().iter().flat_map(|provider| agents_of(provider)).collect(),
    }
}

/// Returns the init scripts.
#[must_use]
pub fn init_scripts() -> Vec<OsString> {
    list(Path::new(paths::INIT_SCRIPTS), EntryFilter::Programs)
}

/// Returns the Nagios plugins that have meta-data.
#[must_use]
pub fn nagios_plugins() -> Vec<OsString> {
    let plugins = list(Path::new(paths::NAGIOS_PLUGINS), EntryFilter::Programs);
    plugins.into_iter().filter(|plugin| nagios_metadata_file(plugin).exists()).collect()
}

/// Returns the fence agents.
#[must_use]
pub fn fence_agents() -> Vec<OsString> {
    let programs = list(Path::new(paths::FENCE_AGENTS), EntryFilter::Files);
    programs.into_iter().filter(|name| name.as_bytes().starts_with(FENCE_PREFIX.as_bytes())).collect()
}

/// Returns whether a fence agent exists.
#[must_use]
pub fn fence_agent_exists(name: &str) -> bool {
    let path = [paths::FENCE_AGENTS.as_bytes(), b"/", &to_bytes(name)].concat();
    Path::new(OsStr::from_bytes(&path)).is_file()
}

/// Returns the path of a plugin's meta-data, `PLUGIN.xml` in [`paths::NAGIOS_METADATA`]. The file may not exist.
fn nagios_metadata_file(plugin: &OsStr) -> PathBuf {
    let mut name = plugin.to_owned();
    name.push(".xml");
    Path::new(paths::NAGIOS_METADATA).join(name)
}

/// Returns whether an agent's file exists. False for classes whose agents are not files.
#[must_use]
pub fn exists(class: Class, provider: &str, kind: &str) -> bool {
    agent_path(class, provider, kind).is_some_and(|path| path.exists())
}

/// Returns the path of an agent's file, with the bytes that the name had before it became text. `None` if
/// [`core_agents::path`] has none for this agent.
fn agent_path(class: Class, provider: &str, kind: &str) -> Option<PathBuf> {
    core_agents::path(class, provider, kind).map(|path| to_path(&path))
}

/// Returns the meta-data of an init script.
///
/// # Errors
/// The script can't be read.
pub fn script_metadata(kind: &str, release: Release) -> Result<String, Errno> {
    let script = read_limited(&agent_path(Class::Lsb, "", kind).ok_or(Errno::ENOENT)?)?;
    Ok(core_agents::script_metadata(kind, &from_bytes(&script), release))
}

/// Returns the meta-data of a Nagios plugin.
///
/// # Errors
/// `EIO` if the meta-data can't be read or is empty.
pub fn nagios_metadata(kind: &OsStr) -> Result<Vec<u8>, Errno> {
    let text = if is_file_name(kind) {
        read_limited(&nagios_metadata_file(kind)).map_err(|_| Errno::EIO)?
    } else {
        Vec::new()
    };
    if text.is_empty() { Err(Errno::EIO) } else { Ok(text) }
}

/// The reason why a secret is not available.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SecretError {
    /// The secret or its digest can't be read.
    Unreadable,
    /// The secret does not match its digest.
    Corrupt,
}

/// Returns the value of a resource parameter that is stored outside the configuration.
///
/// # Errors
/// The secret can't be read or does not match its digest.
pub fn secret(resource: &str, parameter: &str, release: Release) -> Result<Vec<u8>, SecretError> {
    if [resource, parameter].iter().any(|name| name.is_empty() || !is_file_name(OsStr::new(name))) {
        return Err(SecretError::Unreadable);
    }
    let folder = Path::new(paths::SECRETS).join(resource);
    let read = |name: &str| {
        let file = read_limited(&folder.join(name)).map_err(|_| SecretError::Unreadable)?;
        let value = core_agents::secret_in(&file, release).to_vec();
        if file.is_empty() { Err(SecretError::Unreadable) } else { Ok(value) }
    };
    let secret = read(parameter)?;
    let digest = read(&format!("{parameter}.sign"))?;
    if core_agents::is_signed(&secret, &digest) { Ok(secret) } else { Err(SecretError::Corrupt) }
}

/// The folder of unit overrides.
const OVERRIDES: &str = "/run/systemd/system";

/// Writes the override of an agent's unit. All users can read it.
///
/// # Errors
/// The path that could not be written, and the reason.
pub fn write_override(agent: &str) -> Result<(), (PathBuf, std::io::Error)> {
    let (folder, name, text) = override_of(agent)?;
    let mut builder = fs::DirBuilder::new();
    builder.recursive(true).mode(0o755).create(&folder).map_err(|error| (folder.clone(), error))?;
    let file = folder.join(name);
    let write = || {
        fs::write(&file, text)?;
        fs::set_permissions(&file, fs::Permissions::from_mode(0o644))
    };
    write().map_err(|error| (file.clone(), error))
}

/// Removes the override of an agent's unit.
///
/// # Errors
/// The path that could not be removed, and the reason. The file may not exist.
pub fn remove_override(agent: &str) -> Result<(), (PathBuf, std::io::Error)> {
    let (folder, name, _) = override_of(agent)?;
    let file = folder.join(name);
    fs::remove_file(&file).map_err(|error| (file, error))
}

/// Returns the folder, file name and text of the override of an agent's unit. `InvalidInput` if the agent's name allows
/// none.
fn override_of(agent: &str) -> Result<(PathBuf, &'static str, String), (PathBuf, std::io::Error)> {
    let found = core_agents::unit_override(agent);
    let (folder, name, text) = found.ok_or_else(|| (agent.into(), std::io::ErrorKind::InvalidInput.into()))?;
    Ok((Path::new(OVERRIDES).join(folder), name, text))
}

/// Returns the first [`READ_MAX`] bytes of a file. The rest is left out without an error.
fn read_limited(path: &Path) -> Result<Vec<u8>, Errno> {
    let errno = |error: std::io::Error| error.raw_os_error().map_or(Errno::EIO, Errno::from_raw);
    let mut text = Vec::new();
    fs::File::open(path).map_err(errno)?.take(READ_MAX).read_to_end(&mut text).map_err(errno)?;
    Ok(text)
}

/// Returns whether a text can't lead out of a folder: it has no slash, and is neither `.` nor `..`.
fn is_file_name(text: &OsStr) -> bool {
    let bytes = text.to_owned().into_vec();
    !bytes.contains(&b'/') && !matches!(&bytes[..], b"." | b"..")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn folders_are_listed_by_filter() {
        let temporary = tempfile::tempdir().expect("a temporary directory");
        let folder = temporary.path().join("agents");
        fs::create_dir_all(folder.join("b-folder")).expect("a folder");
        for (name, mode) in [("c-program", 0o755), ("a-text", 0o644), (".hidden", 0o755)] {
            fs::write(folder.join(name), "").expect("a file");
            fs::set_permissions(folder.join(name), fs::Permissions::from_mode(mode)).expect("its mode");
        }
        std::os::unix::fs::symlink("nowhere", folder.join("dangling")).expect("a link");
        assert_eq!(list(&folder, EntryFilter::Folders), ["b-folder"]);
        assert_eq!(list(&folder, EntryFilter::Files), ["a-text", "c-program"]);
        assert_eq!(list(&folder, EntryFilter::Programs), ["c-program"]);
        let twice = format!("{0}::{0}/nosuch:{0}", folder.display());
        assert_eq!(list_all(OsStr::new(&twice), EntryFilter::Programs), ["c-program", "c-program"]);
    }
}
