//! Connections to remote nodes and guests, which are resources as well as nodes.

use super::{Definition, Operation, RscFlags};
use crate::{NodeKind, RscId, Status};
use core_xml::NodeId as Element;
use std::collections::BTreeMap;

/// Timeout for the start of a guest's connection, if the configuration has none.
const CONNECT_TIMEOUT: &str = "60s";

/// A guest that a resource's meta-attributes describe.
#[derive(Clone, Debug, Default)]
pub(crate) struct Guest {
    /// Name of the node and of its connection.
    pub(crate) name: String,
    pub(crate) container: String,
    pub(crate) address: Option<String>,
    pub(crate) port: Option<String>,
    connect_timeout: Option<String>,
    pub(crate) allow_migrate: Option<String>,
    pub(crate) is_managed: Option<String>,
}

impl Guest {
    /// Returns the guest's `remote-connect-timeout`, by default 60 s.
    pub(crate) fn start_timeout(&self) -> &str {
        self.connect_timeout.as_deref().unwrap_or(CONNECT_TIMEOUT)
    }
}

/// Returns the definition of a connection that the cluster adds (`pe_create_remote_xml()`).
pub(super) fn connection_definition(
    id: &str,
    container: &str,
    (address, port): (Option<&str>, Option<&str>),
    start_timeout: Option<&str>,
) -> Definition {
    let owned = |(name, value): (&str, &str)| (name.to_owned(), value.to_owned());
    let meta: BTreeMap<String, String> =
        [("internal_rsc", "true"), ("container", container)].into_iter().map(owned).collect();
    let mut operations = vec![Operation::generated(id, "monitor", "30s", Some("30s"))];
    operations.extend(start_timeout.map(|timeout| Operation::generated(id, "start", "0", Some(timeout))));
    Definition {
        class: Some("ocf".to_owned()),
        provider: Some("pacemaker".to_owned()),
        agent: Some("remote".to_owned()),
        meta,
        operations,
        fixed_parameters: [("addr", address), ("port", port)]
            .into_iter()
            .filter_map(|(name, value)| Some(owned((name, value?))))
            .collect(),
        ..Definition::default()
    }
}

impl Status {
    /// Creates the nodes that resources connect to (`unpack_remote_nodes()`).
    pub(crate) fn unpack_remote_nodes(&mut self) {
        let input = self.input.clone();
        let cib = &input.cib;
        let Some(section) = input.section("resources") else { return };
        for element in cib.elements(section) {
            let is = |name: &str, value: &str| {
                cib.attribute(element, name).is_some_and(|own| own.eq_ignore_ascii_case(value))
            };
            if is("type", "remote") && is("class", "ocf") && is("provider", "pacemaker") {
                if let Some(id) = cib.id(element) {
                    self.create_remote_node(id);
                }
                continue;
            }
            let primitives: Vec<Element> = match cib.name(element) {
                Some("primitive") => vec![element],
                Some("group") => cib.elements(element).collect(),
                _ => Vec::new(),
            };
            let guests: Vec<Guest> =
                primitives.into_iter().filter_map(|primitive| self.read_guest(primitive)).collect();
            for guest in guests {
                self.create_remote_node(&guest.name);
                self.guests.push(guest);
            }
        }
    }

    /// Creates a remote node whose id is its name, unless a node has this name.
    fn create_remote_node(&mut self, name: &str) {
        if self.find_node(name).is_none() {
            self.create_node(name, name, NodeKind::Remote, 0);
        }
    }

    /// Reads the guest node that a resource's meta-attributes describe; `None` without `remote-node`
    /// (`expand_remote_rsc_meta()`). The last value of each attribute counts, and rules are ignored.
    fn read_guest(&self, element: Element) -> Option<Guest> {
        let cib = &self.input.cib;
        let mut name = None;
        let mut guest = Guest { container: cib.id(element)?.to_owned(), ..Guest::default() };
        let sets = cib.elements(element).filter(|set| cib.is_named(*set, "meta_attributes"));
        for pair in sets.flat_map(|set| cib.elements(set)) {
            let value = cib.attribute(pair, "value").map(str::to_owned);
            match cib.attribute(pair, "name").map(str::to_ascii_lowercase).as_deref() {
                Some("remote-node") => name = value,
                Some("remote-addr") => guest.address = value,
                Some("remote-port") => guest.port = value,
                Some("remote-connect-timeout") => guest.connect_timeout = value,
                Some("remote-allow-migrate") => guest.allow_migrate = value,
                Some("is-managed") => guest.is_managed = value,
                _ => {}
            }
        }
        Some(Guest { name: name?, ..guest })
    }

    /// Creates the connections to guests. They come after all configured resources.
    pub(super) fn unpack_guest_connections(&mut self) {
        for guest in self.guests.clone() {
            let server = (guest.address.as_deref(), guest.port.as_deref());
            let timeout = Some(guest.start_timeout());
            let mut definition = connection_definition(&guest.name, &guest.container, server, timeout);
            for (name, value) in [("allow-migrate", guest.allow_migrate), ("is-managed", guest.is_managed)] {
                definition.meta.extend(value.map(|value| (name.to_owned(), value)));
            }
            let created = self.create_generated(None, guest.name, "primitive", definition, None);
            self.resource_order.extend(created);
        }
    }

    /// Links each primitive in a resource with the resource that its meta-attribute `container` names
    /// (`setup_container()`).
    pub(super) fn link_container(&mut self, rsc: RscId) {
        for rsc in self.primitives(rsc) {
            let Some(name) = self.meta(rsc, "container").filter(|name| !name.eq_ignore_ascii_case(&self[rsc].id))
            else {
                continue;
            };
            if let Some(container) = self.find_resource(name) {
                self[rsc].container = Some(container);
                self[container].flags |= RscFlags::CONTAINER;
                self[container].fillers.push(rsc);
            }
        }
    }

    /// Links a connection with its node (`link_rsc2remotenode()`). Marks a remote node as unseen, and sets a guest's
    /// `#kind`. Does nothing for other resources.
    pub(crate) fn link_remote_node(&mut self, rsc: RscId) {
        if !self[rsc].is_connection {
            return;
        }
        let Some(node) = self.find_node(&self[rsc].id) else { return };
        self[node].connection = Some(rsc);
        if self[rsc].container.is_none() {
            self.mark_unseen(node);
        } else {
            self[node].attributes.insert("#kind".to_owned(), "container".to_owned());
        }
    }

    /// Returns the connection to the guest that a resource contains (`pe__resource_contains_guest_node()`).
    #[must_use]
    pub fn guest_connection(&self, container: RscId) -> Option<RscId> {
        self[container].fillers.iter().copied().find(|filler| self[*filler].is_connection && self.has_remote_nodes())
    }

    /// Returns whether a resource is the connection to a remote node that is no guest (`pe__resource_is_remote_conn()`).
    #[must_use]
    pub fn is_remote_connection(&self, rsc: RscId) -> bool {
        self[rsc].is_connection && self.find_node(&self[rsc].id).is_some_and(|node| self.is_remote(node))
    }
}
