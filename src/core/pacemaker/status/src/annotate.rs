//! Adds to a CIB what reading it found out, as the reference does in the inputs that it saves.

use crate::{Status, config::Guest};
use core_xml::{Document, Element};

impl Status {
    /// Returns the CIB with the connections to guests as resources, and with the node and resource of each failed operation.
    #[must_use]
    pub fn annotated_cib(&self) -> Document {
        let mut cib = self.input.cib.clone();
        if let Some(resources) = self.input.section("resources") {
            let configured = &self.input.cib;
            let guests = configured.elements(resources).flat_map(|element| Guest::all_in(configured, element));
            guests.for_each(|guest| add_connection(&mut cib, resources, &guest));
        }
        for failure in &self.failures {
            cib.set_attribute(failure.entry.element, "uname", &self[failure.node].name);
            cib.set_attribute(failure.entry.element, "rsc-id", &self[failure.rsc].id);
        }
        cib
    }
}

/// Appends an element with these attributes to `parent` and returns it.
fn add_element(cib: &mut Document, parent: Element, name: &str, attributes: &[(&str, &str)]) -> Element {
    let element = cib.append_element(parent, name);
    attributes.iter().for_each(|(name, value)| cib.set_attribute(element, name, value));
    element
}

/// Appends a set of the element name `kind` with those pairs that have a value, unless there are none. The ids begin
/// with `id`.
fn add_set(cib: &mut Document, parent: Element, (id, kind): (&str, &str), pairs: &[(&str, Option<&str>)]) {
    let pairs: Vec<(&str, &str)> = pairs.iter().filter_map(|(name, value)| Some((*name, (*value)?))).collect();
    if pairs.is_empty() {
        return;
    }
    let id = format!("{id}-{kind}");
    let set = add_element(cib, parent, kind, &[("id", &id)]);
    for (name, value) in pairs {
        add_element(cib, set, "nvpair", &[("id", &format!("{id}-{name}")), ("name", name), ("value", value)]);
    }
}

/// Adds the connection to a guest as a resource (`pe_create_remote_xml()`).
fn add_connection(cib: &mut Document, resources: Element, guest: &Guest) {
    let id = guest.name.as_str();
    let agent = [("id", id), ("class", "ocf"), ("provider", "pacemaker"), ("type", "remote")];
    let connection = add_element(cib, resources, "primitive", &agent);
    let meta = [
        ("internal_rsc", Some("true")),
        ("container", Some(guest.container.as_str())),
        ("allow-migrate", guest.allow_migrate.as_deref()),
        ("is-managed", guest.is_managed.as_deref()),
    ];
    add_set(cib, connection, (id, "meta_attributes"), &meta);
    let server = [("addr", guest.address.as_deref()), ("port", guest.port.as_deref())];
    add_set(cib, connection, (id, "instance_attributes"), &server);
    let operations = add_element(cib, connection, "operations", &[]);
    for (name, interval, timeout) in [("monitor", "30s", "30s"), ("start", "0", guest.start_timeout())] {
        let id = format!("{id}-{name}-{interval}");
        add_element(
            cib,
            operations,
            "op",
            &[("id", &id), ("interval", interval), ("name", name), ("timeout", timeout)],
        );
    }
}
