//! Reads corosync.conf and `uidgid.d`, and answers queries about the local system.

use core_corosync_config::map::Map;
use core_corosync_config::{
    Error, Files, IpVersion, KeyError, ProcessOptions, Sources, SystemInfo, TotemConfig, Warning,
};
use core_types::CorosyncRelease;
use std::fs::{self, File};
use std::io::{self, Read};
use std::net::IpAddr;
use std::path::{Path, PathBuf};

/// Maximum number of bytes read from a configuration file.
const FILE_MAX: u64 = 16 << 20;

/// Reads all files of a configuration. The error is the message for the user.
pub fn read_files(main: &Path) -> Result<Files, String> {
    let contents =
        read(main).map_err(|error| format!("Can't read file {}: {}", main.display(), error_without_errno(&error)))?;
    let name = main.display().to_string();
    Ok(Files { main: (name, contents), uidgid: read_uidgid(main) })
}

/// Returns the system's message for an error, without the number that Rust adds.
pub fn error_without_errno(error: &io::Error) -> String {
    let text = error.to_string();
    text.split(" (os error").next().unwrap_or_default().to_owned()
}

/// Returns the system's message and number of an error, in the reference's log format.
pub fn error_with_errno(error: &io::Error) -> String {
    format!("{} ({})", error_without_errno(error), error.raw_os_error().unwrap_or(0))
}

/// Reads a file. Silently ignores everything after [`FILE_MAX`] bytes.
fn read(path: &Path) -> io::Result<Vec<u8>> {
    let mut contents = Vec::new();
    File::open(path)?.take(FILE_MAX).read_to_end(&mut contents)?;
    Ok(contents)
}

/// Reads the regular files in `uidgid.d` beside the main file. Skips unreadable files, like the reference.
fn read_uidgid(main: &Path) -> Vec<(String, Vec<u8>)> {
    let directory = main.parent().unwrap_or(Path::new(".")).join("uidgid.d");
    let Ok(entries) = fs::read_dir(directory) else { return Vec::new() };
    let paths = entries.flatten().map(|entry| entry.path()).filter(|path| path.is_file());
    paths.filter_map(|path| Some((path.display().to_string(), read(&path).ok()?))).collect()
}

/// The local system and the path of the configuration file.
pub struct Machine {
    /// The main file.
    pub file: PathBuf,
    /// The release whose rules and defaults apply.
    pub release: CorosyncRelease,
}

impl SystemInfo for Machine {
    fn release(&self) -> CorosyncRelease {
        self.release
    }

    fn user_id(&self, name: &str) -> Result<Option<u32>, String> {
        sys_os::user_id(name).map_err(|errno| errno.desc().to_owned())
    }

    fn group_id(&self, name: &str) -> Result<Option<u32>, String> {
        sys_os::group_id(name).map_err(|errno| errno.desc().to_owned())
    }

    fn crypto_models(&self) -> Vec<String> {
        sys_knet::crypto_models()
    }

    fn compression_models(&self) -> Vec<String> {
        sys_knet::compression_models()
    }

    fn node_name(&self) -> Option<String> {
        sys_os::node_name()
    }

    fn local_addresses(&self) -> Option<Vec<IpAddr>> {
        sys_os::local_addresses().ok()
    }

    fn name_of(&self, address: IpAddr) -> Option<String> {
        sys_os::name_of(address)
    }

    fn resolve(&self, name: &str, version: IpVersion) -> Vec<IpAddr> {
        let family = match version {
            IpVersion::V4 => sys_os::Family::V4,
            IpVersion::V6 => sys_os::Family::V6,
            IpVersion::V4ThenV6 | IpVersion::V6ThenV4 => sys_os::Family::Any,
        };
        sys_os::resolve(name, family)
    }

    fn read_key(&self, path: &str, max: usize) -> Result<Vec<u8>, KeyError> {
        let file = File::open(path).map_err(|error| KeyError::Open(error_without_errno(&error)))?;
        // A growing buffer would leave parts of the key in freed memory.
        let mut key = Vec::with_capacity(max);
        file.take(max as u64).read_to_end(&mut key).map_err(|error| KeyError::Read(error_without_errno(&error)))?;
        Ok(key)
    }
}

/// Reads the configuration files into `map`. Returns where each key came from, or else the message for the user.
pub fn parse(machine: &Machine, map: &mut Map) -> Result<Sources, String> {
    core_corosync_config::parse(&read_files(&machine.file)?, machine, map).map_err(|error| error.to_string())
}

/// Reads and validates totem's configuration and the process's options. `warn` gets each warning for the log.
pub fn read_totem(
    machine: &Machine,
    map: &mut Map,
    mut warn: impl FnMut(&str),
) -> Result<(TotemConfig, ProcessOptions), Error> {
    let (mut totem, warnings) = TotemConfig::read(map, machine)?;
    let lines = warnings.iter().map(|warning| warning.text());
    lines.chain((!warnings.is_empty()).then_some(Warning::MIGRATE)).for_each(&mut warn);

    totem.validate(map, machine)?;
    totem.advice(map).iter().for_each(|line| warn(line));
    Ok((totem, ProcessOptions::read(map)?))
}
