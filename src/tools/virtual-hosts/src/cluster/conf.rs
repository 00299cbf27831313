//! A cluster's network (transport, links, crypto) and its corosync.conf.

use crate::{host::Host, lan};
use std::{
    fmt::{self, Write},
    fs::{self, Permissions},
    io,
    os::unix::fs::PermissionsExt,
};

/// A line for the quorum section of corosync.conf: each of two members may go on alone.
pub const TWO_NODES: &str = "\ttwo_node: 1\n";

/// Length of the shared key in bytes: the minimum that corosync accepts.
const KEY_LENGTH: usize = 256;

/// The network below a ring.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct NetworkSettings {
    /// `transport:` of corosync.conf.
    pub transport: &'static str,
    /// Number of networks, with one link on each.
    pub links: usize,
    /// Whether frames are encrypted and signed.
    pub crypto: bool,
    /// `knet_compression_model`.
    pub compression: Option<&'static str>,
    /// Whether the nodes have IPv6 addresses instead of IPv4.
    pub ipv6: bool,
    /// Time without a token after which a ring of two breaks, in milliseconds. Larger rings have more time.
    pub token: u32,
    /// `token_coefficient`, unless it has its default.
    pub token_coefficient: Option<u32>,
    /// Whether the hosts are on the kernel's bridges: fast, but without faults of the network.
    pub is_bridged: bool,
    /// Determines the network's random faults.
    pub seed: u64,
}

impl NetworkSettings {
    /// kronosnet without additional settings.
    pub const KNET: NetworkSettings = NetworkSettings {
        transport: "knet",
        links: 1,
        crypto: false,
        compression: None,
        ipv6: false,
        token: 1000,
        token_coefficient: None,
        is_bridged: false,
        seed: 0,
    };

    /// Returns the corosync.conf of a cluster: node ids from 1, one vote each, and the further lines `quorum` in that section.
    #[must_use]
    pub fn configuration_with(self, hosts: usize, quorum: &str) -> String {
        self.configuration_of((0..hosts).zip(1..), quorum)
    }

    /// Returns the same as [`NetworkSettings::configuration_with`], for these hosts with these node ids.
    #[must_use]
    pub fn configuration_of(self, nodes: impl IntoIterator<Item = (usize, u32)>, quorum: &str) -> String {
        let (cipher, hash) = if self.crypto { ("aes256", "sha256") } else { ("none", "none") };
        let mut text = format!(
            "totem {{\n\tversion: 2\n\tcluster_name: clusters\n\ttransport: {}\n\ttoken: {}\n",
            self.transport, self.token
        );
        // The results of `write!` are ignored: writing to a `String` cannot fail.
        if self.transport == "knet" {
            let _ignored = write!(text, "\tcrypto_cipher: {cipher}\n\tcrypto_hash: {hash}\n");
        }
        if let Some(coefficient) = self.token_coefficient {
            let _ignored = writeln!(text, "\ttoken_coefficient: {coefficient}");
        }
        if let Some(model) = self.compression {
            let _ignored = write!(text, "\tknet_compression_model: {model}\n\tknet_compression_threshold: 100\n");
        }
        text.push_str("}\nnodelist {\n");
        for (host, id) in nodes {
            let _ignored = write!(text, "\tnode {{\n\t\tname: {}\n\t\tnodeid: {id}\n", lan::host_name(host));
            for link in 0..self.links {
                let address: std::net::IpAddr =
                    if self.ipv6 { lan::address6(host, link).into() } else { lan::address(host, link).into() };
                let _ignored = writeln!(text, "\t\tring{link}_addr: {address}");
            }
            text.push_str("\t}\n");
        }
        let _ignored = write!(text, "}}\nquorum {{\n\tprovider: corosync_votequorum\n{quorum}}}\n");
        text.push_str(
            "logging {\n\tto_stderr: yes\n\tto_syslog: no\n\ttimestamp: hires\n}\n\
             system {\n\tallow_knet_handle_fallback: yes\n}\n",
        );
        text
    }

    /// Writes a host's corosync.conf and shared key.
    pub fn install(self, host: &Host, configuration: &str) -> io::Result<()> {
        host.write("/etc/corosync/corosync.conf", configuration)?;
        let key = host.path("/etc/corosync/authkey");
        fs::write(&key, self.key())?;
        fs::set_permissions(key, Permissions::from_mode(0o400))
    }

    /// Returns the shared key. It is always the same, because no other hosts are on these networks.
    fn key(self) -> Vec<u8> {
        (0..KEY_LENGTH).map(|at| (at * 31 % 251) as u8).collect()
    }
}

impl fmt::Display for NetworkSettings {
    fn fmt(&self, f: &mut fmt::Formatter) -> fmt::Result {
        f.write_str(self.transport)?;
        if self.crypto {
            f.write_str(" aes256/sha256")?;
        }
        if let Some(model) = self.compression {
            write!(f, " {model}")?;
        }
        if self.ipv6 {
            f.write_str(" IPv6")?;
        }
        if self.links > 1 {
            write!(f, " {} links", self.links)?;
        }
        Ok(())
    }
}
