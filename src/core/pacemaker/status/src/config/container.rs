//! The settings of a bundle's containers, and the parameters that the agents get from them.
//!
//! A changed parameter restarts a container, so they equal the reference's, blank for blank.

use core_cib_model::{
    rules::limits::REPLICAS_MAX,
    values::{parse_boolean, parse_count},
};
use core_messages::executor::REMOTE_PORT;
use core_types::paths;
use core_xml::{Document, Element};
use std::{collections::BTreeMap, fmt::Write as _};

use super::to_map;

/// What a bundle's elements for the technology, the network and the storage say.
#[derive(Debug, Default)]
pub(super) struct Containers {
    /// The bundle's id, with which the names of its replicas begin.
    prefix: String,
    /// `docker`, `podman` or `rkt`.
    pub(super) technology: String,
    pub(super) image: String,
    pub(super) per_host: u32,
    pub(super) replica_count: u32,
    pub(super) promoted_max: u32,
    network: Option<String>,
    options: Option<String>,
    command: Option<String>,
    add_host: bool,
    first_address: Option<String>,
    netmask: Option<String>,
    interface: Option<String>,
    control_port: Option<String>,
    mounts: Vec<Mount>,
    ports: Vec<(String, String)>,
}

/// A path of the host that is mounted in a bundle's containers.
#[derive(Clone, Debug)]
struct Mount {
    source: String,
    target: String,
    options: Option<String>,
    /// Whether each replica has its own folder below the source.
    has_subfolders: bool,
}

/// Returns the IPv4 address after another one, without 255 and 0 as its last part. Returns `None` for
/// invalid text, or if the third part is above 253.
fn next_address(address: &str) -> Option<String> {
    let parts: Vec<u32> = address.split('.').map(str::parse).collect::<Result<_, _>>().ok()?;
    match parts[..] {
        [_, _, three, _] if three > 253 => None,
        [one, two, three, four] if four > 253 => Some(format!("{one}.{two}.{}.1", three + 1)),
        [one, two, three, four] => Some(format!("{one}.{two}.{three}.{}", four + 1)),
        _ => None,
    }
}

impl Containers {
    /// Reads a bundle's container, network and storage settings, without creating replicas. Returns `None` if it has no
    /// `docker`, `rkt` or `podman` element.
    pub(super) fn read(cib: &Document, element: Element) -> Option<Containers> {
        let text = |node: Element, name| cib.attribute(node, name).map(str::to_owned);
        let technology = ["docker", "rkt", "podman"].into_iter().find_map(|name| cib.child(element, Some(name)))?;
        let count = |name| cib.attribute(technology, name).map(parse_count);
        let promoted_max = count("promoted-max").or(count("masters")).unwrap_or(0);
        let replica_count = count("replicas").unwrap_or(promoted_max).clamp(1, REPLICAS_MAX);
        let mut bundle = Containers {
            prefix: text(element, "id")?,
            network: text(technology, "network"),
            options: text(technology, "options"),
            command: text(technology, "run-command"),
            technology: cib.name(technology)?.to_owned(),
            image: text(technology, "image").unwrap_or_default(),
            per_host: count("replicas-per-host").unwrap_or(1).max(1),
            replica_count,
            promoted_max,
            add_host: true,
            ..Containers::default()
        };
        if let Some(network) = cib.child(element, Some("network")) {
            bundle.first_address = text(network, "ip-range-start");
            bundle.netmask = text(network, "host-netmask");
            bundle.interface = text(network, "host-interface");
            bundle.control_port = text(network, "control-port");
            // the reference only accepts "true", which is the default
            bundle.add_host = cib.attribute(network, "add-host").and_then(parse_boolean) != Some(false);
            for port in cib.elements(network) {
                let source = text(port, "port").or_else(|| text(port, "range")).filter(|source| !source.is_empty());
                let target = text(port, "port").and(text(port, "internal-port"));
                bundle.ports.extend(source.map(|source| (source.clone(), target.unwrap_or(source))));
            }
        }
        for mount in cib.child(element, Some("storage")).into_iter().flat_map(|storage| cib.elements(storage)) {
            let source = text(mount, "source-dir");
            let has_subfolders = source.is_none();
            if let (Some(source), Some(target)) =
                (source.or_else(|| text(mount, "source-dir-root")), text(mount, "target-dir"))
            {
                bundle.mounts.push(Mount { source, target, options: text(mount, "options"), has_subfolders });
            }
        }
        Some(bundle)
    }

    /// Adds what `pacemaker-remoted` needs in the containers: mounts for its key and log folder, and its port. Returns
    /// `None` if neither an address range nor a control port leads there. With a port alone, a host has room for one replica.
    pub(super) fn add_executor(&mut self) -> Option<()> {
        if self.first_address.is_none() {
            self.control_port.as_ref()?;
            self.per_host = 1;
        }
        self.command.get_or_insert_with(|| paths::REMOTE_EXECUTOR.to_owned());
        let has_log = self.mounts.iter().any(|mount| mount.target == "/var/log");
        let mount = |source: &str, target: &str, has_subfolders| Mount {
            source: source.to_owned(),
            target: target.to_owned(),
            options: None,
            has_subfolders,
        };
        self.mounts.push(mount(paths::REMOTE_KEY, paths::REMOTE_KEY, false));
        if !has_log {
            self.mounts.push(mount(paths::BUNDLE_LOGS, "/var/log", true));
        }
        let port = self.port();
        self.ports.push((port.clone(), port));
        Some(())
    }

    /// Returns the port of the executors in the containers.
    pub(super) fn port(&self) -> String {
        self.control_port.clone().unwrap_or_else(|| REMOTE_PORT.to_string())
    }

    /// Returns the addresses of `count` replicas. They are `None` without a range, and beyond its end.
    pub(super) fn addresses(&self, count: usize) -> Vec<Option<String>> {
        let range = std::iter::successors(self.first_address.clone(), |address| next_address(address));
        range.map(Some).chain(std::iter::repeat(None)).take(count).collect()
    }

    /// Returns the parameters of the agent that brings up an address.
    pub(super) fn address_parameters(&self, address: &str) -> BTreeMap<String, String> {
        let mut parameters = to_map([("ip", address), ("cidr_netmask", self.netmask.as_deref().unwrap_or("32"))]);
        parameters.extend(self.interface.clone().map(|interface| ("nic".to_owned(), interface)));
        parameters
    }

    /// Returns the parameters of the agent that runs a replica's container. `hosts` is from [`Containers::host_options`].
    pub(super) fn parameters(&self, offset: usize, address: Option<&str>, hosts: &str) -> BTreeMap<String, String> {
        let (hostname, environment) =
            if self.technology == "rkt" { ("--hostname=", "--environment=") } else { ("-h ", "-e ") };
        let (volumes, folders) = self.volume_options(offset, address);
        let options = [
            (self.technology == "docker").then(|| " --restart=no".to_owned()),
            self.first_address.as_ref().map(|_| format!(" {hostname}{}-{offset}", self.prefix)),
            Some(format!(" {environment}PCMK_stderr=1")),
            self.network.as_ref().map(|network| format!(" --net={network}")),
            Some(format!(" {environment}PCMK_remote_port={}{volumes}", self.port())),
            self.options.as_ref().map(|more| format!(" {more}")),
            Some(format!(" {hosts}")),
        ];
        let mut parameters = to_map([
            ("image", &self.image),
            ("allow_pull", "true"),
            ("force_kill", "false"),
            ("reuse", "false"),
            ("run_opts", &options.into_iter().flatten().collect::<String>()),
            ("mount_points", &folders),
            ("monitor_cmd", "/bin/true"),
        ]);
        parameters.extend(self.command.clone().map(|command| ("run_cmd".to_owned(), command)));
        parameters
    }

    /// Returns the options that make all replicas known to each other by name.
    pub(super) fn host_options(&self, addresses: &[Option<String>]) -> String {
        let prefix = &self.prefix;
        let mut options = String::new();
        for (offset, address) in addresses.iter().enumerate() {
            let Some(address) = address else { continue };
            let added = if self.add_host && self.technology != "rkt" {
                write!(options, " --add-host={prefix}-{offset}:{address}")
            } else {
                write!(options, " --hosts-entry={address}={prefix}-{offset}")
            };
            added.expect("writing to a string cannot fail");
        }
        options
    }

    /// Returns the mounts and ports of a replica as options of the container, and the folders that must exist.
    fn volume_options(&self, offset: usize, address: Option<&str>) -> (String, String) {
        let prefix = &self.prefix;
        let is_rkt = self.technology == "rkt";
        let (mut options, mut folders) = (String::new(), Vec::new());
        for (number, mount) in self.mounts.iter().enumerate() {
            let mut source = mount.source.clone();
            if mount.has_subfolders {
                source = format!("{source}/{prefix}-{offset}");
                folders.push(source.clone());
            }
            let (target, extra) = (&mount.target, mount.options.as_deref());
            options += &if is_rkt {
                let extra = extra.map_or_else(String::new, |extra| format!(",{extra}"));
                format!(
                    " --volume vol{number},kind=host,source={source}{extra} --mount volume=vol{number},target={target}"
                )
            } else {
                let extra = extra.map_or_else(String::new, |extra| format!(":{extra}"));
                format!(" -v {source}:{target}{extra}")
            };
        }
        for (source, target) in &self.ports {
            options += &match address {
                Some(address) if is_rkt => format!(" --port={target}:{address}:{source}"),
                None if is_rkt => format!(" --port={target}:{source}"),
                Some(address) => format!(" -p {address}:{source}:{target}"),
                None if self.network.as_deref() != Some("host") => format!(" -p {source}:{target}"),
                None => String::new(),
            };
        }
        (options, folders.join(","))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn addresses_continue_in_the_next_network() {
        for (address, next) in [
            ("192.168.1.10", Some("192.168.1.11")),
            ("192.168.1.253", Some("192.168.1.254")),
            ("192.168.1.254", Some("192.168.2.1")),
            ("192.168.254.1", None),
            ("fe80::1", None),
        ] {
            assert_eq!(next_address(address).as_deref(), next, "{address}");
        }
    }
}
