//! Determines the command and environment for an action.

use crate::class::{ARGUMENTS_TOO_LONG, Class, NO_ENTRY};
use crate::codes::ocf;
use crate::outcome::{ExecStatus, Outcome, REASON_PREFIX};
use crate::plugin::plugin_arguments;
use core_types::{
    paths::{INIT_SCRIPTS, NAGIOS_PLUGINS, OCF_AGENTS, OCF_ROOT},
    text::{from_bytes, to_bytes},
};
use std::collections::BTreeMap;

/// The command line and environment of a process.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Invocation {
    /// Path of the agent's file.
    pub path: String,
    /// Arguments: for a resource agent, the action.
    pub arguments: Vec<String>,
    /// Environment variables in addition to those of the executor.
    pub environment: Vec<(String, String)>,
    /// Whether it runs as root instead of the cluster's user.
    pub privileged: bool,
}

/// The mechanism that performs an action.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Backend {
    /// A process for an agent of this class.
    Process(Class, Invocation),
    /// Systemd, with the name of the agent's unit.
    Unit(String),
    /// An init script or a unit, whichever exists. The caller finds out and selects again with that class.
    Service,
}

/// An agent and its resource.
#[derive(Clone, Copy, Debug)]
pub struct Agent<'a> {
    /// Name of the resource.
    pub resource: &'a str,
    /// Name of the agent's class.
    pub class: Option<&'a str>,
    /// Provider of the agent, for classes with providers.
    pub provider: Option<&'a str>,
    /// Name of the agent ("type").
    pub kind: Option<&'a str>,
}

impl Agent<'_> {
    /// Checks that all fields for an action are set. Returns the agent's class.
    ///
    /// # Errors
    /// The result of an action that cannot work on any node.
    pub fn validate(self, action: &str) -> Result<Class, Outcome> {
        let is_filled = |text: Option<&str>| text.is_some_and(|text| !text.is_empty());
        let class = Class::of(self.class.unwrap_or_default());
        let complete =
            is_filled(Some(self.resource)) && is_filled(self.class) && is_filled(self.kind) && is_filled(Some(action));
        if !complete || (class.has_providers() && !is_filled(self.provider)) {
            Err(incomplete_outcome())
        } else {
            Ok(class)
        }
    }

    /// Selects the backend for an action (`services__create_resource_action()`). For Nagios plugins, a monitor that does not
    /// recur is a probe.
    ///
    /// # Errors
    /// The result of an action that cannot be performed.
    pub fn select_backend(
        self,
        action: &str,
        recurs: bool,
        parameters: &BTreeMap<String, String>,
    ) -> Result<Backend, Outcome> {
        let kind = self.kind.unwrap_or_default();
        let class = match self.validate(action)? {
            Class::Service => return Ok(Backend::Service),
            Class::Systemd => return Ok(Backend::Unit(kind.to_owned())),
            class => class,
        };
        let provider = self.provider.unwrap_or_default();
        let path = path(class, provider, kind).ok_or_else(|| missing(kind))?;
        let environment = match class {
            Class::Ocf => ocf_environment(self.resource, provider, kind, parameters),
            _ => Vec::new(),
        };
        let arguments = match class {
            Class::Nagios => {
                let parameters: Vec<_> =
                    parameters.iter().map(|(name, value)| (to_bytes(name), to_bytes(value))).collect();
                let parameters = parameters.iter().map(|(name, value)| (name.as_ref(), value.as_ref()));
                let arguments = plugin_arguments(action.eq_ignore_ascii_case("monitor") && !recurs, parameters);
                let arguments = arguments
                    .ok_or_else(|| class.unavailable(action, kind, ARGUMENTS_TOO_LONG, "Argument list too long"))?;
                arguments.iter().map(|argument| from_bytes(argument).into_owned()).collect()
            }
            _ => vec![class.action(action).to_owned()],
        };
        Ok(Backend::Process(class, Invocation { path, arguments, environment, privileged: true }))
    }
}

/// Returns the path of an agent's file. Init scripts and Nagios plugins may be named by an absolute path. Returns
/// `None` for classes other than these and OCF, and for other names that lead out of the class's directory.
#[must_use]
pub fn path(class: Class, provider: &str, kind: &str) -> Option<String> {
    match class {
        Class::Ocf if is_plain_file_name(provider) && is_plain_file_name(kind) => {
            Some(format!("{OCF_AGENTS}/{provider}/{kind}"))
        }
        Class::Lsb | Class::Nagios if kind.starts_with('/') => Some(kind.to_owned()),
        Class::Lsb if is_plain_file_name(kind) => Some(format!("{INIT_SCRIPTS}/{kind}")),
        Class::Nagios if is_plain_file_name(kind) => Some(format!("{NAGIOS_PLUGINS}/{kind}")),
        _ => None,
    }
}

/// Returns the fatal result for an action whose resource, agent or name is missing.
fn incomplete_outcome() -> Outcome {
    Outcome {
        code: ocf::UNKNOWN_ERROR,
        status: ExecStatus::ErrorFatal,
        reason: Some("Required agent or action information missing".to_owned()),
    }
}

/// Returns the result for a missing agent.
#[must_use]
pub fn missing(name: &str) -> Outcome {
    Class::Other.unavailable("", name, NO_ENTRY, "No such file or directory")
}

/// Returns whether a name stays inside its directory: it has no slash, and is neither `.` nor `..`.
fn is_plain_file_name(text: &str) -> bool {
    !text.contains('/') && !matches!(text, "." | "..")
}

/// Returns the name of the environment variable that passes a parameter to OCF agents. It has the prefix `OCF_RESKEY_`,
/// except for `OCF_CHECK_LEVEL`.
#[must_use]
pub fn ocf_variable(parameter: &str) -> String {
    if parameter == "OCF_CHECK_LEVEL" { parameter.to_owned() } else { format!("OCF_RESKEY_{parameter}") }
}

/// Returns the environment variables that every OCF agent gets.
#[must_use]
pub fn ocf_variables<'a>(resource: &'a str, provider: &'a str, kind: &'a str) -> [(&'static str, &'a str); 7] {
    [
        ("OCF_RA_VERSION_MAJOR", "1"),
        ("OCF_RA_VERSION_MINOR", "1"),
        ("OCF_ROOT", OCF_ROOT),
        ("OCF_EXIT_REASON_PREFIX", REASON_PREFIX),
        ("OCF_RESOURCE_INSTANCE", resource),
        ("OCF_RESOURCE_TYPE", kind),
        ("OCF_RESOURCE_PROVIDER", provider),
    ]
}

/// Returns the environment that OCF's resource agent API defines. Leaves out parameters with a NUL, or with `=` in
/// their name.
fn ocf_environment(
    resource: &str,
    provider: &str,
    kind: &str,
    parameters: &BTreeMap<String, String>,
) -> Vec<(String, String)> {
    let is_variable = |name: &str| !name.contains(['=', '\0']);
    let parameters = parameters.iter().filter(|(name, value)| is_variable(name) && !value.contains('\0'));
    let parameters = parameters.map(|(name, value)| (ocf_variable(name), value.clone()));
    let fixed = ocf_variables(resource, provider, kind);
    parameters.chain(fixed.map(|(name, value)| (name.to_owned(), value.to_owned()))).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn agent<'a>(class: &'a str, provider: Option<&'a str>, kind: &'a str) -> Agent<'a> {
        Agent { resource: "r", class: Some(class), provider, kind: Some(kind) }
    }

    fn run(agent: Agent<'_>, action: &str) -> Result<(Class, Invocation), Outcome> {
        let parameters = [("ip", "::1"), ("OCF_CHECK_LEVEL", "10"), ("a=b", "no")];
        match agent.select_backend(
            action,
            false,
            &parameters.map(|(name, value)| (name.to_owned(), value.to_owned())).into(),
        )? {
            Backend::Process(class, invocation) => Ok((class, invocation)),
            backend => panic!("{backend:?}"),
        }
    }

    #[test]
    fn an_ocf_agent_gets_its_parameters_in_the_environment() {
        let (class, run) = run(agent("OCF", Some("heartbeat"), "IPaddr2"), "monitor").unwrap();
        assert_eq!(class, Class::Ocf);
        assert_eq!(run.arguments.concat().as_str(), "monitor");
        assert_eq!(run.path, "/usr/lib/ocf/resource.d/heartbeat/IPaddr2");
        let variables: Vec<String> = run.environment.iter().map(|(name, value)| format!("{name}={value}")).collect();
        assert_eq!(
            variables,
            [
                "OCF_CHECK_LEVEL=10",
                "OCF_RESKEY_ip=::1",
                "OCF_RA_VERSION_MAJOR=1",
                "OCF_RA_VERSION_MINOR=1",
                "OCF_ROOT=/usr/lib/ocf",
                "OCF_EXIT_REASON_PREFIX=ocf-exit-reason:",
                "OCF_RESOURCE_INSTANCE=r",
                "OCF_RESOURCE_TYPE=IPaddr2",
                "OCF_RESOURCE_PROVIDER=heartbeat",
            ]
        );
    }

    #[test]
    fn init_scripts_are_called_with_status_and_without_parameters() {
        let (class, run) = run(agent("lsb", None, "ssh"), "monitor").unwrap();
        assert_eq!(class, Class::Lsb);
        assert_eq!(run.path.as_str(), "/etc/init.d/ssh");
        assert_eq!(run.arguments.concat().as_str(), "status");
        assert!(run.environment.is_empty());
        assert_eq!(Class::Lsb.unavailable("monitor", "x", NO_ENTRY, "w").code, 150);
        assert_eq!(Class::Lsb.unavailable("start", "x", NO_ENTRY, "w").code, 5);
        assert_eq!(Class::Lsb.unavailable("status", "x", 13, "w").code, 151);
    }

    #[test]
    fn names_with_paths_outside_the_agents_directories_are_refused() {
        for (provider, kind) in [("..", "x"), ("a/../..", "x"), ("heartbeat", ".."), ("heartbeat", "../../../x")] {
            assert_eq!(run(agent("ocf", Some(provider), kind), "start").unwrap_err().status, ExecStatus::NotInstalled);
        }
        assert!(run(agent("lsb", None, "../passwd"), "start").is_err());
        assert_eq!(run(agent("lsb", None, "/opt/x"), "start").unwrap().1.path, "/opt/x");
    }

    #[test]
    fn units_have_no_process() {
        let none = BTreeMap::new();
        assert_eq!(
            agent("systemd", None, "web").select_backend("start", false, &none),
            Ok(Backend::Unit("web".to_owned()))
        );
        assert_eq!(agent("service", None, "web").select_backend("start", false, &none), Ok(Backend::Service));
    }

    #[test]
    fn incomplete_agents_return_a_fatal_error() {
        for (class, provider, kind, action) in [
            ("ocf", None, "x", "start"),
            ("ocf", Some(""), "x", "start"),
            ("lsb", None, "", "start"),
            ("lsb", None, "x", ""),
        ] {
            let outcome = run(agent(class, provider, kind), action).unwrap_err();
            assert_eq!(outcome.code, 1, "{class} {kind} {action}");
            assert_eq!(outcome.status, ExecStatus::ErrorFatal, "{class} {kind} {action}");
        }
    }
}
