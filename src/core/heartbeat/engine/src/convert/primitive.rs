//! Pacemaker's resources, before they become XML.

use core_heartbeat_messages::NodeName;
use core_types::text::to_bytes;

/// A resource agent.
pub(crate) enum Agent {
    Ocf { provider: &'static str, name: &'static str },
    Lsb(String),
    Stonith(String),
}

/// Names and values.
pub(crate) type Parameters = Vec<(String, String)>;

/// A resource.
pub(crate) struct Primitive {
    pub(crate) id: String,
    pub(crate) agent: Agent,
    pub(crate) parameters: Parameters,
}

/// A group with its preferred node.
pub(crate) struct Group {
    pub(crate) node: NodeName,
    pub(crate) members: Vec<Primitive>,
}

/// A fence device with the nodes that must not use it.
pub(crate) struct Device {
    pub(crate) primitive: Primitive,
    pub(crate) banned: Vec<NodeName>,
}

/// Returns owned parameters.
pub(crate) fn parameters<'a>(pairs: impl IntoIterator<Item = (&'a str, &'a str)>) -> Parameters {
    pairs.into_iter().map(|(name, value)| (name.into(), value.into())).collect()
}

/// Fails if XML cannot hold a text unchanged.
pub(crate) fn check_text(text: &str) -> Result<(), String> {
    let is_forbidden = |c: char| c.is_control() || matches!(c, '\u{fffe}' | '\u{ffff}');
    let is_valid = *to_bytes(text) == *text.as_bytes() && !text.contains(is_forbidden);
    is_valid.then_some(()).ok_or_else(|| "a value is not text in UTF-8, which the CIB needs; change it first".into())
}
