//! What the history records about an agent's parameters (`controld_metadata.c`, `build_parameter_list()`, 2.1.5). The scheduler
//! reads from it whether changed parameters require a restart, and which parameters `crm_report` must hide.

use core_agents::{AgentDescription, AgentParameter, MetadataError};
use core_cib_model::status::names;
use core_status::{digested_parameters, parameters_digest};
use core_xml::{Escapes, compare_versions};
use std::{cmp::Ordering, collections::BTreeMap};

/// First version of the OCF standard with the action `reload-agent`.
const RELOADS_AGENT: &str = "1.1";
/// Names of private parameters of agents that do not mark any.
const PRIVATE: [&str; 3] = ["password", "passwd", "user"];

/// How an agent can use changed parameters without a restart.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Reload {
    No,
    /// With the action `reload`. Parameters that are not unique can change.
    Legacy,
    /// With the action `reload-agent`. Parameters that the agent marks can change.
    Agent,
}

/// The part of an agent's meta-data that the history needs.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AgentMetadata {
    reload: Reload,
    parameters: Vec<AgentParameter>,
}

impl AgentMetadata {
    /// Reads an agent's meta-data.
    ///
    /// # Errors
    /// The text is not XML.
    pub fn parse(text: &str) -> Result<AgentMetadata, MetadataError> {
        let AgentDescription { standard, mut parameters, actions } = AgentDescription::parse(text)?;
        let is_current = standard.is_some_and(|version| compare_versions(&version, RELOADS_AGENT) != Ordering::Less);
        let has_action = |name| actions.iter().any(|action| action.is_listed && action.name == name);
        let reload = match is_current {
            true if has_action("reload-agent") => Reload::Agent,
            false if has_action("reload") => Reload::Legacy,
            _ => Reload::No,
        };
        parameters.retain(|parameter| parameter.is_listed);
        // the reference writes its lists in this order
        parameters.reverse();
        if !parameters.iter().any(|parameter| parameter.is_private) {
            parameters.iter_mut().for_each(|parameter| parameter.is_private = PRIVATE.contains(&&*parameter.name));
        }
        Ok(AgentMetadata { reload, parameters })
    }

    /// Returns whether the agent expects the old name of the action that reloads parameters.
    #[must_use]
    pub fn has_legacy_reload(&self) -> bool {
        self.reload == Reload::Legacy
    }

    /// Returns the restart and secure parameter lists and their digests for an `lrm_rsc_op`. The restart list is only
    /// for non-recurring operations of agents that can reload; the secure list needs private parameters.
    pub(crate) fn history_attributes(
        &self,
        interval: u32,
        parameters: &BTreeMap<String, String>,
        escapes: Escapes,
    ) -> Vec<(&'static str, String)> {
        let mut attributes = Vec::new();
        let requires_restart = |parameter: &AgentParameter| match self.reload {
            Reload::No => false,
            Reload::Legacy => parameter.is_unique,
            Reload::Agent => !parameter.is_reloadable,
        };
        if interval == 0 && self.reload != Reload::No {
            let (list, names) = self.parameter_names(requires_restart);
            let digested = parameters.iter().filter(|(name, _)| names.contains(&name.as_str()));
            let digested = digested.map(|(name, value)| (name.clone(), value.clone())).collect();
            attributes.push((names::OP_FORCE_RESTART, list));
            attributes.push((names::OP_RESTART_DIGEST, parameters_digest(&digested, escapes).to_string()));
        }
        let (list, names) = self.parameter_names(|parameter| parameter.is_private);
        if !names.is_empty() {
            let mut public = digested_parameters(parameters);
            public.retain(|name, _| !names.contains(&name.as_str()));
            attributes.push((names::OP_SECURE_PARAMS, list));
            attributes.push((names::OP_SECURE_DIGEST, parameters_digest(&public, escapes).to_string()));
        }
        attributes
    }

    /// Returns the names of some parameters, as a text and as a list. The scheduler searches the text for names between spaces.
    fn parameter_names(&self, is_listed: impl Fn(&AgentParameter) -> bool) -> (String, Vec<&str>) {
        let listed = self.parameters.iter().filter(|parameter| is_listed(parameter));
        let names: Vec<&str> = listed.map(|parameter| parameter.name.as_str()).collect();
        let text = if names.is_empty() { String::new() } else { format!("  {}  ", names.join(" ")) };
        (text, names)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn metadata(version: &str, action: &str) -> AgentMetadata {
        let text = format!(
            "\n<resource-agent name='Dummy'><version>{version}</version><parameters>\
             <parameter name='state' unique='1'/><parameter name='level' reloadable='1'/>\
             <parameter name='passwd'/></parameters><actions><action name='{action}'/></actions></resource-agent>"
        );
        AgentMetadata::parse(&text).expect("valid XML")
    }

    fn lists(metadata: &AgentMetadata, interval: u32) -> Vec<(&'static str, String)> {
        let parameters = [("state", "/s"), ("level", "3"), ("passwd", "secret"), ("CRM_meta_timeout", "20000")];
        let parameters = parameters.map(|(name, value)| (name.to_owned(), value.to_owned())).into();
        let mut attributes = metadata.history_attributes(interval, &parameters, Escapes::Legacy);
        attributes.retain(|(name, _)| !name.ends_with("digest"));
        attributes
    }

    #[test]
    fn agents_say_which_parameters_require_a_restart() {
        let (restart, secure) = ("op-force-restart", ("op-secure-params", "  passwd  ".to_owned()));
        let current = metadata("1.1", "reload-agent");
        assert_eq!(lists(&current, 0), [(restart, "  passwd state  ".to_owned()), secure.clone()]);
        assert_eq!(lists(&current, 10_000), std::slice::from_ref(&secure));
        let old = metadata("1.0", "reload");
        assert!(old.has_legacy_reload());
        assert_eq!(lists(&old, 0), [(restart, "  state  ".to_owned()), secure.clone()]);
        assert_eq!(lists(&metadata("1.1", "reload"), 0), std::slice::from_ref(&secure));
    }
}
