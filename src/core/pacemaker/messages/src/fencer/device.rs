//! Definitions of fence devices and of fencing topologies. Elements of the CIB have the same form as those in messages.

use super::{DEVICE, ORIGIN, owned_attribute};
use core_cib_model::values::{append_pairs, pairs_in};
use core_xml::{Document, Element};
use std::collections::BTreeMap;

/// Element with a level of a topology.
pub(super) const LEVEL: &str = "fencing-level";

/// A fence device.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Device {
    /// Id of the device.
    pub id: String,
    /// Name of its agent.
    pub agent: String,
    /// Kind of the agent: `stonith-ng`, `heartbeat` or `internal`.
    pub namespace: Option<String>,
    /// What the resource provides: `unfencing`.
    pub provides: Option<String>,
    /// Parameters of the agent, and those of pacemaker.
    pub parameters: BTreeMap<String, String>,
}

/// Returns the namespace that stands for the provider of an agent, if there is one.
#[must_use]
pub fn provider_namespace(provider: &str) -> Option<&'static str> {
    match provider {
        "redhat" | "stonith-ng" => Some("stonith-ng"),
        "heartbeat" => Some("heartbeat"),
        "internal" => Some("internal"),
        _ => None,
    }
}

impl Device {
    /// Returns a definition. A Linux-HA plugin becomes a parameter of the agent that runs plugins. Of several values for a
    /// parameter, the first one counts.
    pub fn new(
        id: String,
        agent: String,
        namespace: Option<&str>,
        given: impl Iterator<Item = (String, String)>,
    ) -> Device {
        let is_plugin = namespace == Some("heartbeat");
        let mut parameters = BTreeMap::new();
        for (name, value) in is_plugin.then(|| ("plugin".to_owned(), agent.clone())).into_iter().chain(given) {
            parameters.entry(name).or_insert(value);
        }
        let agent = if is_plugin { core_agents::PLUGIN_AGENT.to_owned() } else { agent };
        Device { id, agent, namespace: namespace.map(str::to_owned), provides: None, parameters }
    }

    /// Creates the element that defines the device.
    #[must_use]
    pub fn element(&self) -> Document {
        let mut element = Document::new(DEVICE);
        let attributes = [
            ("id", Some(&*self.id)),
            (ORIGIN, Some("create_device_registration_xml")),
            ("agent", Some(&*self.agent)),
            ("namespace", self.namespace.as_deref()),
            ("rsc_provides", self.provides.as_deref()),
        ];
        crate::set_root_attributes(&mut element, &attributes);
        let root = element.root();
        append_pairs(&mut element, root, &self.parameters);
        element
    }

    /// Reads a device. Returns `None` without an id or agent.
    #[must_use]
    pub fn of(message: &Document, node: Element) -> Option<Device> {
        Some(Device {
            id: owned_attribute(message, node, "id")?,
            agent: owned_attribute(message, node, "agent")?,
            namespace: owned_attribute(message, node, "namespace"),
            provides: owned_attribute(message, node, "rsc_provides"),
            parameters: pairs_in(message, node).map(|(name, value)| (name.to_owned(), value.to_owned())).collect(),
        })
    }
}

/// Which nodes a level is for.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Target {
    /// The node with this name.
    Name(String),
    /// Nodes whose name matches this extended regular expression.
    Pattern(String),
    /// Nodes whose attribute `name` has this value.
    Attribute {
        /// Name of the attribute.
        name: String,
        /// Value of the attribute.
        value: String,
    },
}

impl Target {
    /// Returns the attributes that name this target in a level. The second one has a value only for a node attribute.
    fn attributes(&self) -> [(&'static str, Option<&str>); 2] {
        match self {
            Target::Name(name) => [("target", Some(name)), ("", None)],
            Target::Pattern(pattern) => [("target-pattern", Some(pattern)), ("", None)],
            Target::Attribute { name, value } => [("target-attribute", Some(name)), ("target-value", Some(value))],
        }
    }

    /// Reads the target of a level. A name takes precedence over a pattern, and a pattern over an attribute. Returns
    /// `None` without any of them.
    fn of(message: &Document, node: Element) -> Option<Target> {
        let attribute = |name| owned_attribute(message, node, name);
        let of_attribute = || Some((attribute("target-attribute")?, attribute("target-value")?));
        attribute("target")
            .map(Target::Name)
            .or_else(|| attribute("target-pattern").map(Target::Pattern))
            .or_else(|| of_attribute().map(|(name, value)| Target::Attribute { name, value }))
    }
}

/// A level of a fencing topology: devices that must all succeed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Level {
    /// The nodes that it is for.
    pub target: Target,
    /// Its place in the order, from 1 on. To remove a level: 0 stands for all levels of the target.
    pub index: i32,
    /// Ids of the devices.
    pub devices: Vec<String>,
}

impl Level {
    /// Creates the element that defines the level.
    #[must_use]
    pub fn element(&self) -> Document {
        let devices = self.devices.join(",");
        let mut element = self.element_without_devices("create_level_registration_xml", true);
        crate::set_root_attributes(&mut element, &[("devices", Some(&*devices).filter(|devices| !devices.is_empty()))]);
        element
    }

    /// Creates the element that only names the level, to remove it.
    pub(super) fn removal_element(&self) -> Document {
        self.element_without_devices("stonith_api_remove_level_full", false)
    }

    /// Creates a level's element with its target and index. `origin` is the name of the reference's function. With
    /// `has_id`, the index is also the element's id.
    fn element_without_devices(&self, origin: &str, has_id: bool) -> Document {
        let mut element = Document::new(LEVEL);
        let index = self.index.to_string();
        let attributes = [(ORIGIN, Some(origin)), ("id", has_id.then_some(&*index)), ("index", Some(&*index))];
        crate::set_root_attributes(&mut element, &attributes);
        crate::set_root_attributes(&mut element, &self.target.attributes());
        element
    }

    /// Reads a level. Returns `None` without a target or index.
    #[must_use]
    pub fn of(message: &Document, node: Element) -> Option<Level> {
        let devices = message.attribute(node, "devices").unwrap_or_default().split(',').map(str::trim);
        Some(Level {
            target: Target::of(message, node)?,
            index: message.integer(node, "index")?,
            devices: devices.filter(|device| !device.is_empty()).map(str::to_owned).collect(),
        })
    }
}
