//! Defines the queries of a configuration to the local system.

use core_types::CorosyncRelease;
use std::net::IpAddr;

/// The allowed address families of a name, and the preferred one (`totem.ip_version`).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum IpVersion {
    /// IPv4 only (`ipv4`).
    V4,
    /// IPv6 only (`ipv6`).
    V6,
    /// IPv4 before IPv6 (`ipv4-6`).
    V4ThenV6,
    /// IPv6 before IPv4 (`ipv6-4`).
    V6ThenV4,
}

impl IpVersion {
    /// Returns the preferred one of a name's addresses, which are in the resolver's order. Returns `None` if none is
    /// allowed.
    pub(crate) fn choose(self, addresses: &[IpAddr]) -> Option<IpAddr> {
        let v4 = addresses.iter().find(|address| address.is_ipv4()).copied();
        let v6 = addresses.iter().find(|address| address.is_ipv6()).copied();
        match self {
            IpVersion::V4 => v4,
            IpVersion::V6 => v6,
            IpVersion::V4ThenV6 => v4.or(v6),
            IpVersion::V6ThenV4 => v6.or(v4),
        }
    }
}

/// The reason why a key file is unreadable, with the system's error message.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum KeyError {
    /// The file cannot be opened.
    Open(String),
    /// The file cannot be read.
    Read(String),
}

/// Queries that need the local system, such as users, groups, addresses and key files.
pub trait SystemInfo {
    /// Returns the release whose rules and defaults apply.
    fn release(&self) -> CorosyncRelease {
        CorosyncRelease::OLDEST
    }
    /// Returns a user's id (`getpwnam`), or `None` if there is no such user. The error is the system's message.
    fn user_id(&self, name: &str) -> Result<Option<u32>, String>;
    /// Returns a group's id (`getgrnam`), or `None` if there is no such group. The error is the system's message.
    fn group_id(&self, name: &str) -> Result<Option<u32>, String>;
    /// Returns knet's crypto models in knet's order.
    fn crypto_models(&self) -> Vec<String>;
    /// Returns knet's compression models in knet's order.
    fn compression_models(&self) -> Vec<String>;
    /// Returns the node's name (`uname`).
    fn node_name(&self) -> Option<String>;
    /// Returns the addresses of all interfaces in the system's order, or `None` on an error.
    fn local_addresses(&self) -> Option<Vec<IpAddr>>;
    /// Returns the name of an address, or the address as text if it has no name (`getnameinfo`).
    fn name_of(&self, address: IpAddr) -> Option<String>;
    /// Returns the addresses of a name or of an address as text, in the resolver's order (`getaddrinfo`). May leave out
    /// families that `version` excludes.
    fn resolve(&self, name: &str, version: IpVersion) -> Vec<IpAddr>;
    /// Reads at most `max` bytes of a key file.
    fn read_key(&self, path: &str, max: usize) -> Result<Vec<u8>, KeyError>;
}
