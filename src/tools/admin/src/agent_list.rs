//! Lists this host's standards, providers and agents.

use crate::agents::{AGENTS, fence_agents, texts};
use core_admin::report::write_list;
use core_agents::Class;
use core_messages::results::{Code, ERR_GENERIC};
use core_status::Markup;
use core_types::{Change::AgentListsAreReworked, Release};
use nix::errno::Errno;
use std::ffi::OsStr;

/// What to list.
#[derive(Clone, Copy)]
pub enum AgentList<'a> {
    /// The standards.
    Standards,
    /// The OCF providers: all, or those with an agent.
    Providers(Option<&'a str>),
    /// The OCF providers with an agent, under another heading.
    Alternatives(&'a str),
    /// The agents of a standard: all, or those of a provider.
    Agents(&'a str, Option<&'a str>),
}

impl AgentList<'_> {
    /// Parses `STANDARD` or `STANDARD:PROVIDER`.
    pub fn agents_of(name: &str) -> AgentList<'_> {
        match name.split_once(':') {
            Some((standard, provider)) => AgentList::Agents(standard, Some(provider)),
            None => AgentList::Agents(name, None),
        }
    }

    /// Returns the names. Fails with a code and a message if there are none.
    pub fn find(self, release: Release) -> Result<Vec<String>, (Code, String)> {
        match self {
            AgentList::Standards => Ok(find_standards(release)),
            AgentList::Providers(agent) => find_providers(agent),
            AgentList::Alternatives(agent) => find_providers(Some(agent)),
            AgentList::Agents(standard, provider) => find_agents(standard, provider),
        }
    }

    /// Adds the names to a document.
    pub fn write(self, names: &[String], markup: &mut Markup) {
        let (element, markup) = match self {
            AgentList::Standards => {
                write_list("standards", None, names, markup);
                return;
            }
            AgentList::Providers(agent) => {
                ("provider", markup.begin("providers").attribute("standard", "ocf").optional("agent", agent))
            }
            AgentList::Alternatives(agent) => ("provider", markup.begin("providers").attribute("for", agent)),
            AgentList::Agents(standard, provider) => {
                ("agent", markup.begin("agents").attribute("standard", standard).optional("provider", provider))
            }
        };

        names.iter().for_each(|name| markup.text_element(element, name));
        markup.end();
    }
}

fn find_standards(release: Release) -> Vec<String> {
    let mut classes = AGENTS.classes();
    if release.has(AgentListsAreReworked) {
        classes.sort_by_key(|class| !matches!(class, Class::Ocf | Class::Service));
    }

    classes.extend((!fence_agents().is_empty()).then_some(Class::Stonith));
    classes.into_iter().map(|class| class.name().to_owned()).collect()
}

fn find_providers(agent: Option<&str>) -> Result<Vec<String>, (Code, String)> {
    let mut found = texts(sys_agents::ocf_providers());
    found.retain(|provider| agent.is_none_or(|agent| sys_agents::exists(Class::Ocf, provider, agent)));

    if found.is_empty() {
        let agent = agent.map_or_default(|agent| format!(" for {agent}"));
        return Err((Code::new(Errno::ENXIO as i32), format!("No OCF providers found{agent}")));
    }
    Ok(found)
}

fn find_agents(standard: &str, provider: Option<&str>) -> Result<Vec<String>, (Code, String)> {
    let found = match Class::of(standard) {
        Class::Stonith => fence_agents(),
        class => texts(AGENTS.agents(Some(class), provider.map(OsStr::new))),
    };

    if found.is_empty() {
        let provider = provider.map_or_default(|provider| format!(" and provider '{provider}'"));
        return Err((Code::new(ERR_GENERIC), format!("No agents found for standard '{standard}'{provider}")));
    }
    Ok(found)
}
