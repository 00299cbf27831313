//! What a fence agent can do, according to its metadata.

use core_messages::fencer::Supports;
use core_values::is_true;
use core_xml::{Document, Limits};
use std::collections::BTreeMap;

/// What an agent supports. Nothing, until its metadata is known.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Features {
    /// Whether the metadata is known.
    pub(crate) is_known: bool,
    /// Actions and parameters that requests depend on.
    pub(crate) supports: Supports,
    /// Whether nodes must be unfenced by this device before they run resources.
    pub(crate) unfences: bool,
    /// Actions that only the target itself can run.
    pub(crate) on_target: Vec<String>,
    /// Whether the agent has a parameter for the target's node id.
    pub(crate) takes_node_id: bool,
    /// Old names of parameters, with their new names.
    pub(crate) old_names: BTreeMap<String, String>,
}

impl Features {
    /// Reads an agent's metadata (`read_action_metadata()`, `stonith__device_parameter_flags()`). Returns the reason if it is no
    /// XML.
    pub(crate) fn of(metadata: &str) -> Result<Features, String> {
        let metadata = Document::parse(metadata, Limits::default()).map_err(|error| error.to_string())?;
        let mut features = Features { is_known: true, ..Features::default() };
        for node in metadata.walk(metadata.root()).nodes() {
            let Some(name) = metadata.attribute(node, "name") else { continue };
            let has = |attribute| metadata.attribute(node, attribute).is_some_and(is_true);
            match metadata.name(node) {
                Some("action") => {
                    features.supports |= match name {
                        "list" => Supports::LIST,
                        "status" => Supports::STATUS,
                        "reboot" => Supports::REBOOT,
                        "on" => Supports::ON,
                        _ => Supports::empty(),
                    };
                    features.unfences |= name == "on" && (has("automatic") || has("required"));
                    if has("on_target") {
                        features.on_target.push(name.to_owned());
                    }
                }
                Some("parameter") => {
                    features.takes_node_id |= name == "nodeid";
                    features
                        .old_names
                        .extend(metadata.attribute(node, "obsoletes").map(|old| (old.to_owned(), name.to_owned())));
                    features.supports |= match name.to_ascii_lowercase().as_str() {
                        "port" => Supports::PORT,
                        "plug" => Supports::PLUG,
                        _ => Supports::empty(),
                    };
                }
                _ => {}
            }
        }
        Ok(features)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn actions_and_parameters_are_recognized() {
        let text = "<resource-agent><parameters><parameter name='Plug' obsoletes='old'/><parameter name='nodeid'/></parameters><actions>\
                    <action name='on' automatic='1' on_target='1'/><action name='reboot'/><action name='monitor'/></actions>\
                    </resource-agent>";
        let expected = Features {
            is_known: true,
            supports: Supports::PLUG | Supports::ON | Supports::REBOOT,
            unfences: true,
            on_target: vec!["on".to_owned()],
            takes_node_id: true,
            old_names: [("old".to_owned(), "Plug".to_owned())].into(),
        };
        assert_eq!(Features::of(text), Ok(expected));
        assert!(Features::of("usage: fence_x").is_err());
    }
}
