//! The full name of an agent, such as `ocf:heartbeat:Dummy` or `lsb:cron`.

use crate::Class;
use std::fmt;

/// The parts of an agent's full name. None of them is empty.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct AgentName<'a> {
    /// Name of the class.
    pub class: &'a str,
    /// Name of the provider.
    pub provider: Option<&'a str>,
    /// Name of the agent ("type"), which may contain colons.
    pub kind: &'a str,
}

impl<'a> AgentName<'a> {
    /// Creates a name. An empty provider is none. Returns `None` if another part is empty.
    #[must_use]
    pub fn new(class: &'a str, provider: &'a str, kind: &'a str) -> Option<AgentName<'a>> {
        let provider = Some(provider).filter(|provider| !provider.is_empty());
        (!class.is_empty() && !kind.is_empty()).then_some(AgentName { class, provider, kind })
    }

    /// Splits a name. Returns `None` if it lacks a part that its class needs.
    #[must_use]
    pub fn parse(text: &'a str) -> Option<AgentName<'a>> {
        let (class, rest) = text.split_once(':')?;
        if !Class::of(class).has_providers() {
            return AgentName::new(class, "", rest);
        }
        let (provider, kind) = rest.split_once(':')?;
        AgentName::new(class, provider, kind).filter(|name| name.provider.is_some())
    }
}

impl fmt::Display for AgentName<'_> {
    fn fmt(&self, to: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.provider {
            Some(provider) => write!(to, "{}:{provider}:{}", self.class, self.kind),
            None => write!(to, "{}:{}", self.class, self.kind),
        }
    }
}
