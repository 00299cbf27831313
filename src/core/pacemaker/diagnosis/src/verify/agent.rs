//! The environment that a resource's agent would get on a node. Its validation and the administrator's test run with it.

use super::{Query, Site, messages::NO_SECRET};
use crate::readiness::{report::Tested, subjects::agent_name};
use core_agents::{Agent, Backend};
use core_cib_model::{status::names, values::meta_parameter};
use core_status::{RscFlags, RscId};
use std::{collections::BTreeMap, time::Duration};

pub(super) const VALIDATE: &str = "validate-all";

/// Returns the query that validates a primitive, with the environment of an OCF agent whatever its class.
pub(super) fn agent_query(site: Site<'_>, rsc: RscId, timeout: Duration) -> Result<Query, Tested> {
    let Site { status, host, .. } = site;
    let definition = status.resources.definition(rsc);
    let resource = if status[rsc].is(RscFlags::UNIQUE) { &status[rsc].id } else { &definition.id };
    let provider = if definition.is_of_class("ocf") { &definition.provider } else { &definition.class };
    let agent =
        Agent { resource, class: Some("ocf"), provider: provider.as_deref(), kind: definition.agent.as_deref() };
    let Ok(Backend::Process(_, invocation)) =
        agent.select_backend(VALIDATE, false, &start_parameters(site, rsc, timeout))
    else {
        return Err(Tested::broken("the name of its agent is incomplete"));
    };
    let Some(environment) = invocation.with_secrets(|resource, name| host.secret(resource, name)) else {
        return Err(Tested { is_fatal: true, ..Tested::broken(NO_SECRET) });
    };

    let variables = environment.variables.iter().map(|(name, value)| (name.to_vec(), value.to_vec())).collect();
    Ok(Query { program: invocation.path, arguments: invocation.arguments, variables, timeout, ..Query::default() })
}

/// Returns the parameters and meta-attributes that a start would have. Agents of clones validate the latter, too.
fn start_parameters(site: Site<'_>, rsc: RscId, timeout: Duration) -> BTreeMap<String, String> {
    let Site { status, node, .. } = site;
    let mut meta = status.resources.definition(rsc).meta.clone();
    let mut set = |name: &str, value: &dyn ToString| meta.insert(name.to_owned(), value.to_string());
    set("timeout", &timeout.as_millis());
    set(names::ON_NODE, &status[node].name);
    set("on_node_uuid", &status[node].id);

    let top = &status[status.resources.top_level(rsc)];
    if let Some(clone) = top.clone_kind() {
        set("clone", &status[rsc].instance.unwrap_or(0));
        set("clone-max", &clone.max);
        set("clone-node-max", &clone.node_max);
        set("notify", &top.is(RscFlags::NOTIFY));
        set("globally-unique", &top.is(RscFlags::UNIQUE));
        if top.is(RscFlags::PROMOTABLE) {
            for role in ["promoted", "master"] {
                set(&format!("{role}-max"), &clone.promoted_max);
                set(&format!("{role}-node-max"), &clone.promoted_node_max);
            }
        }
    }

    let mut parameters = status.parameters(rsc, Some(node)).into_owned();
    // A trace would write the secrets to a file.
    parameters.remove("trace_ra");
    if agent_name(status, rsc) == "nginx" {
        // Its validation rejects the agent's own default before it tests the configuration. It does not fetch the URL.
        parameters.insert("status10url".to_owned(), "http://localhost/".to_owned());
    }
    parameters.extend(meta.into_iter().map(|(name, value)| (meta_parameter(&name), value)));
    parameters.insert("crm_feature_set".to_owned(), status.input.release.feature_set().to_string());
    // Since OCF 1.1, only this level validates the host, and not just the parameters.
    parameters.insert("OCF_CHECK_LEVEL".to_owned(), "10".to_owned());
    parameters
}
