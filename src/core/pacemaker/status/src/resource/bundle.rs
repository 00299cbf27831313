//! Bundles: containers, their addresses, and a resource that runs inside each.
//!
//! A bundle becomes several resources: a clone of its primitive, and for each replica a container, an address, and the connection
//! to the executor in the container, which is a node of the cluster.

use super::{Definition, Kind, Operation, RscFlags, clone::parse_count};
use crate::{Discovery, Entry, NodeId, NodeKind, RscId, Scores, Status};
use core_messages::executor::{KEY_FILE, REMOTE_PORT};
use core_values::{INFINITY, parse_boolean};
use core_xml::{Document, NodeId as Element, sanitize_id};
use std::{collections::BTreeMap, fmt::Write as _};

const LOG_FOLDER: &str = "/var/log/pacemaker/bundles";
const EXECUTOR: &str = "/usr/sbin/pacemaker-remoted";
/// Preference of a bundle's resource for the node inside its own container.
const OWN_NODE_SCORE: i32 = 500;
/// Maximum number of replicas that the configuration can ask for.
const REPLICAS_MAX: u32 = 1000;

/// Properties of a bundle.
#[derive(Clone, Debug, Default)]
pub struct Bundle {
    /// The technology, which is also the name of the containers' agent: `docker`, `podman` or `rkt`.
    pub technology: String,
    /// The container image.
    pub image: String,
    /// The clone of the resource inside the containers.
    pub child: Option<RscId>,
    /// The replicas.
    pub replicas: Vec<Replica>,
    /// Maximum number of replicas on one node.
    pub per_host: u32,
    replica_count: u32,
    promoted_max: u32,
    add_host: bool,
    first_address: Option<String>,
    control_port: Option<String>,
    mounts: Vec<Mount>,
    ports: Vec<(String, String)>,
}

/// A replica of a bundle.
#[derive(Clone, Debug)]
pub struct Replica {
    /// Number of the replica, from 0.
    pub offset: u32,
    /// Address of the container.
    pub address: Option<String>,
    /// The resource that brings up the address.
    pub ip: Option<RscId>,
    /// The instance of the bundle's resource.
    pub child: Option<RscId>,
    /// The container.
    pub container: RscId,
    /// The connection to the executor in the container.
    pub connection: Option<RscId>,
    /// The node inside the container.
    pub node: Option<NodeId>,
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

/// Returns the IPv4 address after another one, without 255 and 0 as its last part (`next_ip()`). Returns `None` for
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

impl Bundle {
    /// Reads a bundle's container, network and storage settings, without creating replicas. Returns `None` if it has no
    /// `docker`, `rkt` or `podman` element.
    fn read(cib: &Document, element: Element) -> Option<Bundle> {
        let text = |node: Element, name| cib.attribute(node, name).map(str::to_owned);
        let technology = ["docker", "rkt", "podman"].into_iter().find_map(|name| cib.child(element, Some(name)))?;
        let count = |name| cib.attribute(technology, name).map(parse_count);
        let promoted_max = count("promoted-max").or(count("masters")).unwrap_or(0);
        let replica_count = count("replicas").unwrap_or(promoted_max).clamp(1, REPLICAS_MAX);
        let mut bundle = Bundle {
            technology: cib.name(technology)?.to_owned(),
            image: text(technology, "image").unwrap_or_default(),
            per_host: count("replicas-per-host").unwrap_or(1).max(1),
            replica_count,
            promoted_max,
            add_host: true,
            ..Bundle::default()
        };
        if let Some(network) = cib.child(element, Some("network")) {
            bundle.first_address = text(network, "ip-range-start");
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

    /// Returns whether the executor in the containers can be reached by an address range or a control port
    /// (`valid_network()`). With only a control port, limits the replicas to one per host.
    fn validate_network(&mut self) -> bool {
        if self.first_address.is_none() && self.control_port.is_some() {
            self.per_host = 1;
        }
        self.first_address.is_some() || self.control_port.is_some()
    }

    /// Adds what `pacemaker-remoted` needs in the containers: mounts for its key and log folder, and its port.
    fn add_executor_access(&mut self) {
        let has_log = self.mounts.iter().any(|mount| mount.target == "/var/log");
        let mount = |source: &str, target: &str, has_subfolders| Mount {
            source: source.to_owned(),
            target: target.to_owned(),
            options: None,
            has_subfolders,
        };
        self.mounts.push(mount(KEY_FILE, KEY_FILE, false));
        if !has_log {
            self.mounts.push(mount(LOG_FOLDER, "/var/log", true));
        }
        let port = self.port();
        self.ports.push((port.clone(), port));
    }

    /// Returns the port of the executors in the containers.
    fn port(&self) -> String {
        self.control_port.clone().unwrap_or_else(|| REMOTE_PORT.to_string())
    }

    /// Returns the options that make all replicas known to each other by name.
    fn host_options(&self, prefix: &str, addresses: &[Option<String>]) -> String {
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
    fn volume_options(
        &self,
        prefix: &str,
        offset: usize,
        address: Option<&str>,
        network: Option<&str>,
    ) -> (String, String) {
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
                None if network != Some("host") => format!(" -p {source}:{target}"),
                None => String::new(),
            };
        }
        (options, folders.join(","))
    }
}

/// Converts names and values into a map of parameters or meta-attributes.
fn to_map<const N: usize>(pairs: [(&str, &str); N]) -> BTreeMap<String, String> {
    pairs.into_iter().map(|(name, value)| (name.to_owned(), value.to_owned())).collect()
}

impl Status {
    /// Creates the resources of a bundle (`pe__unpack_bundle()`). Returns `None` if it is invalid, such as with a
    /// primitive but no network.
    pub(super) fn unpack_bundle(&mut self, rsc: RscId, element: Element) -> Option<()> {
        let input = self.input.clone();
        let cib = &input.cib;
        let prefix = self[rsc].id.clone();
        let mut bundle = Bundle::read(cib, element)?;
        // its parts must know that they belong to a bundle
        self[rsc].kind = Kind::Bundle(Box::default());
        if bundle.per_host == 1 {
            self[rsc].flags.remove(RscFlags::UNIQUE);
        }
        let primitive = cib.child(element, Some("primitive"));
        if let Some(primitive) = primitive {
            if !bundle.validate_network() {
                return None;
            }
            bundle.child = Some(self.clone_primitive(rsc, &bundle, primitive)?);
            bundle.add_executor_access();
        }
        let children = bundle.child.map_or_else(Vec::new, |child| self[child].children.clone());
        let count = if primitive.is_some() { children.len() } else { bundle.replica_count as usize };
        let mut addresses = vec![bundle.first_address.clone()];
        while addresses.len() < count {
            addresses.push(addresses.last()?.as_deref().and_then(next_address));
        }
        let host_options = bundle.host_options(&prefix, &addresses[..count]);
        for (offset, address) in addresses.into_iter().take(count).enumerate() {
            let child = children.get(offset).copied();
            let run_options = (host_options.as_str(), element);
            let container = self.create_container(rsc, &bundle, offset, address.as_deref(), child, run_options)?;
            let ip = match address.as_deref() {
                Some(address) => Some(self.create_address(rsc, element, address)?),
                None => None,
            };
            let mut replica = Replica {
                offset: u32::try_from(offset).ok()?,
                address,
                ip,
                child,
                container,
                connection: None,
                node: None,
            };
            if let Some(child) = child {
                self.connect_replica(rsc, &mut replica, child, &bundle.port())?;
            }
            bundle.replicas.push(replica);
        }
        if let Some(child) = children.first() {
            // the container needs the capacity that is configured for its content
            let definition = self[*child].definition;
            self.definitions[definition.index()].utilization.clear();
        }
        let clone = bundle.child;
        self[rsc].children.extend(clone);
        self[rsc].kind = Kind::Bundle(Box::new(bundle));
        Some(())
    }

    /// Creates the clone of a bundle's primitive, with one instance for each replica. It is promotable if the bundle
    /// has a `promoted-max`.
    fn clone_primitive(&mut self, rsc: RscId, bundle: &Bundle, primitive: Element) -> Option<RscId> {
        let suffix = if bundle.promoted_max > 0 { "master" } else { "clone" };
        let is_unique = (bundle.per_host > 1).to_string();
        let (max, per_host) = (bundle.replica_count.to_string(), bundle.per_host.to_string());
        let mut meta = to_map([
            ("ordered", "true"),
            ("clone-max", &max),
            ("clone-node-max", &per_host),
            ("globally-unique", &is_unique),
        ]);
        if bundle.promoted_max > 0 {
            meta.append(&mut to_map([("promotable", "true"), ("promoted-max", &bundle.promoted_max.to_string())]));
        }
        let id = format!("{}-{suffix}", self[rsc].id);
        let definition = Definition { inheritable: meta.clone(), meta, ..Definition::default() };
        let clone = self.create_generated(Some(rsc), sanitize_id(&id), "clone", definition, Some(primitive))?;
        let instances = self[clone].children.clone();
        for instance in &instances {
            self[*instance].exclusive_discovery = true;
            if self[*instance].is(RscFlags::NOTIFY) {
                self[clone].flags |= RscFlags::NOTIFY;
            }
        }
        let target = self.meta(*instances.first()?, "container-attribute-target").map(str::to_owned);
        if let Some(target) = target {
            for rsc in [rsc, clone] {
                let definition = self[rsc].definition;
                let meta = &mut self.definitions[definition.index()].meta;
                meta.insert("container-attribute-target".to_owned(), target.clone());
            }
        }
        Some(clone)
    }

    /// Creates a resource that is not in the CIB, with what it inherits from `parent` and the defaults. `element` is
    /// its kind, such as `primitive`. `content` is the element that a clone contains.
    pub(crate) fn create_generated(
        &mut self,
        parent: Option<RscId>,
        id: String,
        element: &str,
        definition: Definition,
        content: Option<Element>,
    ) -> Option<RscId> {
        let mut definition = Definition { id: id.clone(), element: element.to_owned(), ..definition };
        for (name, value) in [
            ("id", Some(&id)),
            ("class", definition.class.as_ref()),
            ("provider", definition.provider.as_ref()),
            ("type", definition.agent.as_ref()),
        ] {
            definition.meta.extend(value.map(|value| (name.to_owned(), value.clone())));
        }
        self.complete_definition(&mut definition, &[], parent.map(|parent| self.definition(parent)));
        let definition = self.add_definition(definition)?;
        self.create_resource(definition, parent, None, content)
    }

    /// Creates the container of a replica, with `host_options` among its run options. `element` is the bundle's.
    fn create_container(
        &mut self,
        rsc: RscId,
        bundle: &Bundle,
        offset: usize,
        address: Option<&str>,
        child: Option<RscId>,
        (host_options, element): (&str, Element),
    ) -> Option<RscId> {
        let input = self.input.clone();
        let settings = input.cib.child(element, Some(&bundle.technology))?;
        let setting = |name| input.cib.attribute(settings, name);
        let prefix = self[rsc].id.clone();
        let (hostname, environment) =
            if bundle.technology == "rkt" { ("--hostname=", "--environment=") } else { ("-h ", "-e ") };
        let mut options = String::new();
        if bundle.technology == "docker" {
            options += " --restart=no";
        }
        if bundle.first_address.is_some() {
            options += &format!(" {hostname}{prefix}-{offset}");
        }
        options += &format!(" {environment}PCMK_stderr=1");
        if let Some(network) = setting("network") {
            options += &format!(" --net={network}");
        }
        options += &format!(" {environment}PCMK_remote_port={}", bundle.port());
        let (volumes, folders) = bundle.volume_options(&prefix, offset, address, setting("network"));
        options += &volumes;
        if let Some(more) = setting("options") {
            options += &format!(" {more}");
        }
        // an empty list of hosts still adds a blank, as in the reference
        options += &format!(" {host_options}");
        let mut parameters = to_map([
            ("image", &bundle.image),
            ("allow_pull", "true"),
            ("force_kill", "false"),
            ("reuse", "false"),
            ("run_opts", &options),
            ("mount_points", &folders),
            ("monitor_cmd", "/bin/true"),
        ]);
        let command = setting("run-command").or(child.map(|_| EXECUTOR));
        parameters.extend(command.map(|command| ("run_cmd".to_owned(), command.to_owned())));
        let id = sanitize_id(&format!("{prefix}-{}-{offset}", bundle.technology));
        let definition = Definition {
            agent: Some(bundle.technology.clone()),
            utilization: child.map_or_else(BTreeMap::new, |child| self.definition(child).utilization.clone()),
            ..heartbeat_agent(&id, parameters)
        };
        let container = self.create_generated(Some(rsc), id, "primitive", definition, None)?;
        self[rsc].children.push(container);
        Some(container)
    }

    /// Creates the `IPaddr2` resource for a replica's address and adds it to the bundle `rsc`. `element` is the
    /// bundle's.
    fn create_address(&mut self, rsc: RscId, element: Element, address: &str) -> Option<RscId> {
        let input = self.input.clone();
        let network = input.cib.child(element, Some("network"))?;
        let setting = |name| input.cib.attribute(network, name);
        let mut parameters = to_map([("ip", address), ("cidr_netmask", setting("host-netmask").unwrap_or("32"))]);
        parameters.extend(setting("host-interface").map(|interface| ("nic".to_owned(), interface.to_owned())));
        let id = sanitize_id(&format!("{}-ip-{address}", self[rsc].id));
        let definition = Definition { agent: Some("IPaddr2".to_owned()), ..heartbeat_agent(&id, parameters) };
        let ip = self.create_generated(Some(rsc), id, "primitive", definition, None)?;
        self[rsc].children.push(ip);
        Some(ip)
    }

    /// Creates the node inside a container and the connection to it (`create_remote_resource()`).
    fn connect_replica(&mut self, rsc: RscId, replica: &mut Replica, child: RscId, port: &str) -> Option<()> {
        let mut id = format!("{}-{}", self[rsc].id, replica.offset);
        if self.find_resource(&id).is_some() {
            id = format!("pcmk-internal-{}-remote-{}", self[child].id, replica.offset);
        }
        let node = match self.find_node(&id) {
            Some(node) => node,
            None => self.create_node(&id, &id, NodeKind::Remote, -INFINITY)?,
        };
        (self[node].score, self[node].discovery) = (-INFINITY, Discovery::Never);
        for top in self.resource_order.clone() {
            for rsc in self.tree(top) {
                if let Some(entry) = self[rsc].allowed.get_mut(node) {
                    (entry.score, entry.discovery) = (-INFINITY, Discovery::Never);
                }
            }
        }
        let entry = Entry { score: OWN_NODE_SCORE, discovery: Discovery::Exclusive, count: 0 };
        self[child].allowed = Scores::default();
        self[child].allowed.insert(node, entry);
        if let Some(clone) = self[child].parent {
            self[clone].allowed.insert(node, Entry { score: -INFINITY, ..entry });
        }
        let container = self[replica.container].id.clone();
        let address = replica.address.as_deref().unwrap_or("#uname");
        let server = (Some(address), Some(port));
        let definition = super::remote::connection_definition(&id, &container, server, None);
        let connection = self.create_generated(Some(rsc), id, "primitive", definition, None)?;
        let remote: Vec<NodeId> = self.nodes().filter(|node| self.is_guest_or_remote(*node)).collect();
        for node in remote {
            if let Some(entry) = self[connection].allowed.get_mut(node) {
                entry.score = -INFINITY;
            }
        }
        self[connection].flags |= RscFlags::REMOTE_ON_REMOTE;
        self[connection].container = Some(replica.container);
        self[node].connection = Some(connection);
        self[node].attributes.insert("#kind".to_owned(), "container".to_owned());
        self[rsc].children.push(connection);
        (replica.connection, replica.node) = (Some(connection), Some(node));
        Some(())
    }

    /// Returns the replica to which a connection belongs (`replica_for_remote()`).
    #[must_use]
    pub fn replica_of(&self, connection: RscId) -> Option<&Replica> {
        let bundle = self[self[connection].parent?].bundle()?;
        bundle.replicas.iter().find(|replica| replica.connection == Some(connection))
    }

    /// Returns the address of the replica that contains a resource.
    #[must_use]
    pub fn external_address(&self, rsc: RscId) -> Option<&str> {
        let bundle = self[self[self[rsc].parent?].parent?].bundle()?;
        bundle.replicas.iter().find(|replica| replica.child == Some(rsc))?.address.as_deref()
    }

    /// Returns whether a connection's address is the name of the node on which its container runs
    /// (`pe__bundle_needs_remote_name()`).
    #[must_use]
    pub fn needs_host_name(&self, rsc: RscId) -> bool {
        self.definition(rsc).is_connection()
            && self.parameters(rsc, None).get("addr").is_some_and(|address| address.eq_ignore_ascii_case("#uname"))
    }
}

/// Returns the definition of an `ocf:heartbeat` resource with a monitor every 60 s. The caller sets the agent's name.
fn heartbeat_agent(id: &str, parameters: BTreeMap<String, String>) -> Definition {
    Definition {
        class: Some("ocf".to_owned()),
        provider: Some("heartbeat".to_owned()),
        operations: vec![Operation::generated(id, "monitor", "60s", None)],
        fixed_parameters: parameters,
        ..Definition::default()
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
