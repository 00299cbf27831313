//! Connections to remote nodes and guests, which are resources as well as nodes.

use super::{create_generated, node::mark_unseen};
use crate::{Definition, Operation, RscId, Status};
use core_xml::{Document, Element};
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
    /// Reads the guest node that a resource's meta-attributes describe; `None` without `remote-node`. The last value of each attribute counts, and rules are ignored.
    fn read(cib: &Document, element: Element) -> Option<Guest> {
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

    /// Returns the guests that an element of the section `resources` describes. Those inside clones do not count.
    pub(crate) fn all_in(cib: &Document, element: Element) -> Vec<Guest> {
        match cib.name(element) {
            Some("primitive") if !is_connection(cib, element) => Guest::read(cib, element).into_iter().collect(),
            Some("group") => cib.elements(element).filter_map(|member| Guest::read(cib, member)).collect(),
            _ => Vec::new(),
        }
    }

    /// Returns the guest's `remote-connect-timeout`, by default 60 s.
    pub(crate) fn start_timeout(&self) -> &str {
        self.connect_timeout.as_deref().unwrap_or(CONNECT_TIMEOUT)
    }
}

/// Returns the definition of a connection that the cluster adds.
pub(super) fn connection_definition(
    id: &str,
    container: &str,
    (address, port): (Option<&str>, Option<&str>),
    start_timeout: Option<&str>,
) -> Definition {
    let owned = |(name, value): (&str, &str)| (name.to_owned(), value.to_owned());
    let fixed_meta: BTreeMap<String, String> =
        [("internal_rsc", "true"), ("container", container)].into_iter().map(owned).collect();
    let mut operations = vec![Operation::generated(id, "monitor", "30s", Some("30s"))];
    operations.extend(start_timeout.map(|timeout| Operation::generated(id, "start", "0", Some(timeout))));
    Definition {
        class: Some("ocf".to_owned()),
        provider: Some("pacemaker".to_owned()),
        agent: Some("remote".to_owned()),
        fixed_meta,
        operations,
        fixed_parameters: [("addr", address), ("port", port)]
            .into_iter()
            .filter_map(|(name, value)| Some(owned((name, value?))))
            .collect(),
        ..Definition::default()
    }
}

/// Returns whether an element names the agent `ocf:pacemaker:remote` itself, without a template.
fn is_connection(cib: &Document, element: Element) -> bool {
    let is = |name, value: &str| cib.attribute(element, name).is_some_and(|own| own.eq_ignore_ascii_case(value));
    is("type", "remote") && is("class", "ocf") && is("provider", "pacemaker")
}

/// Creates the nodes that resources connect to. Returns the guests among them.
pub(super) fn read_remote_nodes(status: &mut Status) -> Vec<Guest> {
    let cib = &status.input.cib;
    let mut guests = Vec::new();
    for element in status.input.section("resources").into_iter().flat_map(|section| cib.elements(section)) {
        if let Some(id) = cib.id(element).filter(|_| is_connection(cib, element)) {
            status.nodes.find_or_add_remote(id);
        }
        for guest in Guest::all_in(cib, element) {
            status.nodes.find_or_add_remote(&guest.name);
            guests.push(guest);
        }
    }
    guests
}

/// Creates the connection to a guest.
pub(super) fn create_guest_connection(status: &mut Status, guest: Guest) {
    let server = (guest.address.as_deref(), guest.port.as_deref());
    let mut definition = connection_definition(&guest.name, &guest.container, server, Some(guest.start_timeout()));
    for (name, value) in [("allow-migrate", guest.allow_migrate), ("is-managed", guest.is_managed)] {
        definition.fixed_meta.extend(value.map(|value| (name.to_owned(), value)));
    }
    if let Some(connection) = create_generated(status, None, guest.name, "primitive", definition, None) {
        status.resources.add_outermost(connection);
    }
}

/// Links each primitive in a resource with the resource that its meta-attribute `container` names.
pub(super) fn link_container(status: &mut Status, rsc: RscId) {
    for rsc in status.resources.primitives(rsc) {
        let Some(name) =
            status.resources.meta_text(rsc, "container").filter(|name| !name.eq_ignore_ascii_case(&status[rsc].id))
        else {
            continue;
        };
        if let Some(container) = status.resources.find(name) {
            status[rsc].container = Some(container);
            status[container].fillers.push(rsc);
        }
    }
}

/// Links a connection with its node. Marks a remote node as unseen, and sets a guest's
/// `#kind`. Does nothing for other resources.
pub(crate) fn link_remote_node(status: &mut Status, rsc: RscId) {
    if !status[rsc].is_connection || status.input.is_configuration_only {
        return;
    }
    let Some(node) = status.nodes.find(&status[rsc].id) else { return };
    status[node].connection = Some(rsc);
    if status[rsc].container.is_none() {
        mark_unseen(status, node);
    } else {
        status[node].attributes.insert("#kind".to_owned(), "container".to_owned());
    }
}
