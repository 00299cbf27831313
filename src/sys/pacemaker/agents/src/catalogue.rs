//! The resource agents of all classes.

use core_agents::Class;
use std::ffi::{OsStr, OsString};

/// This host's resource agents. The caller has the connection to systemd.
#[derive(Clone, Copy, Debug)]
pub struct Catalogue {
    /// Returns the units that can be resources.
    pub units: fn() -> Vec<String>,
    /// Returns whether systemd knows a unit.
    pub has_unit: fn(&str) -> bool,
}

impl Catalogue {
    /// Returns the real class of a `service` agent, LSB or systemd, or `None` if it does not exist. Checks init scripts
    /// first, because that needs no call to systemd.
    #[must_use]
    pub fn service_class(&self, agent: &str) -> Option<Class> {
        if crate::exists(Class::Lsb, "", agent) {
            return Some(Class::Lsb);
        }
        (self.has_unit)(agent).then_some(Class::Systemd)
    }

    /// Returns OCF, LSB and `service`, and also systemd and Nagios if this host has such agents. Queries systemd.
    #[must_use]
    pub fn classes(&self) -> Vec<Class> {
        let mut found = vec![Class::Ocf, Class::Lsb, Class::Service];
        if !(self.units)().is_empty() {
            found.push(Class::Systemd);
        }
        if !crate::nagios_plugins().is_empty() {
            found.push(Class::Nagios);
        }
        found
    }

    /// Returns the names of this host's agents of a class. `None` stands for LSB, OCF and systemd. `provider` only counts
    /// for OCF.
    #[must_use]
    pub fn agents(&self, class: Option<Class>, provider: Option<&OsStr>) -> Vec<OsString> {
        let units = || (self.units)().into_iter().map(OsString::from).collect::<Vec<_>>();
        match class {
            None => [crate::init_scripts(), crate::ocf_agents(None), units()].concat(),
            Some(Class::Service) => [crate::init_scripts(), units()].concat(),
            Some(Class::Lsb) => crate::init_scripts(),
            Some(Class::Systemd) => units(),
            Some(Class::Ocf) => crate::ocf_agents(provider),
            Some(Class::Nagios) => crate::nagios_plugins(),
            Some(_) => Vec::new(),
        }
    }

    /// Returns whether this host has the agent. Returns false if `provider` is missing for a class that has providers, or
    /// given for another one.
    #[must_use]
    pub fn contains(&self, standard: &str, provider: Option<&str>, agent: &str) -> bool {
        // unlike elsewhere, class names are case-sensitive here
        let Some(class) = self.classes().into_iter().find(|class| class.name() == standard) else { return false };
        if class.has_providers() != provider.is_some() {
            return false;
        }
        if provider.is_some_and(|provider| !crate::ocf_providers().iter().any(|known| known == provider)) {
            return false;
        }
        match class {
            Class::Service => self.service_class(agent).is_some(),
            Class::Systemd => (self.has_unit)(agent),
            class => crate::exists(class, provider.unwrap_or_default(), agent),
        }
    }
}
