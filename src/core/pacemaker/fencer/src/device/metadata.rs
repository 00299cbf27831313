//! What a fence agent can do, according to its metadata.

use core_agents::AgentDescription;
use core_cib_model::values::FenceAction;
use core_messages::fencer::Supports;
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
    pub(crate) on_target: Vec<FenceAction>,
    /// Whether the agent has a parameter for the target's node id.
    pub(crate) takes_node_id: bool,
    /// Old names of parameters, with their new names.
    pub(crate) old_names: BTreeMap<String, String>,
}

impl Features {
    /// Reads an agent's metadata. Returns the reason if it is no XML.
    pub(crate) fn of(metadata: &str) -> Result<Features, String> {
        let description = AgentDescription::parse(metadata).map_err(|error| error.to_string())?;
        Ok(Features::described_by(&description))
    }

    /// Reads metadata that is already parsed.
    pub(crate) fn described_by(description: &AgentDescription) -> Features {
        let AgentDescription { parameters, actions, .. } = description;
        let has_action = |wanted: FenceAction| actions.iter().any(|action| action.name == wanted.name());
        let mut supports = Supports::empty();
        supports.set(Supports::LIST, has_action(FenceAction::List));
        supports.set(Supports::STATUS, has_action(FenceAction::Status));
        supports.set(Supports::REBOOT, has_action(FenceAction::Reboot));
        supports.set(Supports::ON, has_action(FenceAction::On));
        supports.set(Supports::PORT, description.has_parameter("port"));
        supports.set(Supports::PLUG, description.has_parameter("plug"));
        Features {
            is_known: true,
            supports,
            unfences: actions.iter().any(|action| action.name == FenceAction::On.name() && action.is_automatic),
            on_target: actions
                .iter()
                .filter(|action| action.is_on_target)
                .map(|action| FenceAction::of(&action.name))
                .collect(),
            takes_node_id: parameters.iter().any(|parameter| parameter.name == "nodeid"),
            old_names: parameters.iter().filter_map(|new| Some((new.obsoletes.clone()?, new.name.clone()))).collect(),
        }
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
            on_target: vec![FenceAction::On],
            takes_node_id: true,
            old_names: [("old".to_owned(), "Plug".to_owned())].into(),
        };
        assert_eq!(Features::of(text), Ok(expected));
        assert!(Features::of("usage: fence_x").is_err());
    }
}
