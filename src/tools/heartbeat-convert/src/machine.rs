//! Looks up the facts about this machine that a conversion needs.

use core_heartbeat_engine::convert::{Script, System};
use std::fs::File;
use std::io::Read;
use std::net::{IpAddr, ToSocketAddrs};
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};

/// Maximum size of a file in bytes.
const FILE_MAX: u64 = 16 << 20;

/// This machine.
pub(crate) struct Machine {
    scripts: PathBuf,
}

impl Machine {
    /// Returns the machine with this folder for Heartbeat's configuration.
    pub(crate) fn new(configuration: &Path) -> Machine {
        Machine { scripts: configuration.join("resource.d") }
    }
}

impl System for Machine {
    fn host_name(&self) -> String {
        nix::sys::utsname::uname().map_or_default(|names| names.nodename().to_string_lossy().into())
    }

    fn addresses(&self, interface: &str) -> Vec<IpAddr> {
        let all = nix::ifaddrs::getifaddrs().into_iter().flatten();
        let own = all.filter(|entry| entry.interface_name == interface).filter_map(|entry| entry.address);
        own.filter_map(|address| match address.as_sockaddr_in() {
            Some(address) => Some(address.ip().into()),
            None => Some(address.as_sockaddr_in6()?.ip().into()),
        })
        .collect()
    }

    fn resolve(&self, host: &str) -> Vec<IpAddr> {
        (host, 0).to_socket_addrs().into_iter().flatten().map(|address| address.ip()).collect()
    }

    fn script(&self, name: &str) -> Option<Script> {
        let name = name.trim_start_matches('/'); // Heartbeat appends even such a name to the folder
        let own = self.scripts.join(name);
        if is_executable(&own) {
            return Some(Script::Resource(core_types::text::from_vec(self.read(&own).unwrap_or_default())));
        }
        is_executable(&Path::new("/etc/init.d").join(name)).then_some(Script::Init)
    }

    fn plugin_parameters(&self, plugin: &str) -> Result<Vec<String>, String> {
        sys_heartbeat::plugin_parameters(plugin)
    }

    fn read(&self, file: &Path) -> Result<Vec<u8>, String> {
        let mut content = Vec::new();
        match File::open(file).and_then(|opened| opened.take(FILE_MAX + 1).read_to_end(&mut content)) {
            Ok(size) if size as u64 > FILE_MAX => Err(format!("{} has more than {FILE_MAX} bytes", file.display())),
            Ok(_) => Ok(content),
            Err(error) => Err(format!("cannot read {}: {error}", file.display())),
        }
    }
}

/// Returns whether a path leads to a file that may be executed.
fn is_executable(path: &Path) -> bool {
    path.metadata().is_ok_and(|file| file.is_file() && file.permissions().mode() & 0o111 != 0)
}
