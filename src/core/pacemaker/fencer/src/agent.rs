//! What a fence agent gets: the action, its target and the device's parameters, one per line of its standard input.

use crate::device::Device;
use core_agents::{FenceCall, SECRET, StartError};
use core_cib_model::values::FenceAction;
use core_types::{Level, LogLine, paths::FENCE_AGENTS, text::to_bytes};

/// A run of a fence agent.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Agent {
    /// The agent's file.
    pub path: String,
    /// Id of the device, to which secrets belong.
    pub device: String,
    /// Names and values of parameters. The value of a secret is a placeholder.
    pub parameters: Vec<(String, String)>,
}

impl Agent {
    /// Creates a run that needs no device: `metadata`.
    pub(crate) fn without_device(name: &str, action: &str) -> Agent {
        let parameters = vec![("action".to_owned(), action.to_owned())];
        Agent { path: agent_path(name), device: String::new(), parameters }
    }

    /// Returns the action that the agent runs.
    #[must_use]
    pub fn action(&self) -> &str {
        self.parameters.iter().find(|(name, _)| name == "action").map_or("", |(_, value)| value)
    }

    /// Returns the text for the agent's standard input. `read` returns the secret in a parameter.
    ///
    /// # Errors
    /// A secret is missing.
    pub fn input(&self, mut read: impl FnMut(&str) -> Option<Vec<u8>>) -> Result<Vec<u8>, StartError> {
        let mut input = Vec::new();
        for (name, value) in &self.parameters {
            input.extend_from_slice(&to_bytes(name));
            input.push(b'=');
            match value.as_str() {
                SECRET => input.extend(read(name).ok_or(StartError::NoSecrets)?),
                value => input.extend_from_slice(&to_bytes(value)),
            }
            input.push(b'\n');
        }
        Ok(input)
    }
}

/// Returns the path of an agent in the directory of fence agents. Ignores directories in `name`.
fn agent_path(name: &str) -> String {
    format!("{FENCE_AGENTS}/{}", base_name(name))
}

/// Returns the part of a name after its last `/`.
pub(crate) fn base_name(name: &str) -> &str {
    name.rsplit('/').next().unwrap_or_default()
}

/// Creates the run of a device's agent (`make_args()`). `node_id` is the target's if the agent needs it.
pub(crate) fn agent_for(
    device: &Device,
    action: &FenceAction,
    target: Option<&str>,
    node_id: Option<u32>,
    lines: &mut Vec<LogLine>,
) -> Agent {
    // A client may be allowed to fence, but not to change devices. A line such as `password_script=` would make it root.
    let one_line = |text: &str| text.replace('\n', "\\n");
    let (action, target) = (&one_line(action.name()), target.map(one_line));
    let target = target.as_deref();

    let (own, kind) = (&device.parameters, &device.definition.agent);
    if let (Some(target), Some(id)) = (target, node_id) {
        let action = own.action(&FenceAction::of(action));
        let text = format!("Passing '{id}' as nodeid with fence action '{action}' targeting {target}");
        lines.push(LogLine::new(Level::Info, "make_args", text));
    }
    let host_argument = device.default_host_argument();
    let port = target.and_then(|target| Some((target.to_owned(), device.port(target)?.to_owned())));
    let run = FenceCall { agent: kind, action, target, node_id, host_argument };
    let parameters = run.parameters(own.all(), &port.into_iter().collect(), &device.features.old_names);
    Agent { path: agent_path(kind), device: device.definition.id.clone(), parameters }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::device::testing::{device, device_in};
    use core_messages::fencer::Supports;

    fn input(parameters: &[(&str, &str)], supports: Supports, target: Option<&str>) -> String {
        let mut device = device("fence_x", parameters);
        device.features.supports = supports;
        let agent = agent_for(&device, &FenceAction::Off, target, None, &mut Vec::new());
        let read = |name: &str| (name == "password").then(|| b"se\xffcret".to_vec());
        String::from_utf8_lossy(&agent.input(read).unwrap()).into_owned()
    }

    #[test]
    fn agents_get_their_target_by_the_parameter_that_they_have() {
        let (port, plug) = (Supports::PORT | Supports::PLUG, Supports::PLUG);
        for (parameters, supports, expected) in [
            (vec![], port, "nodename=n1\nport=n1\n"),
            (vec![], plug, "nodename=n1\nplug=n1\n"),
            (vec![], Supports::empty(), "nodename=n1\nport=n1\n"),
            (vec![("pcmk_host_map", "N1:7")], plug, "nodename=n1\nplug=7\n"),
            (vec![("pcmk_host_argument", "uuid"), ("ip", "1")], port, "nodename=n1\nuuid=n1\nip=1\n"),
            (vec![("pcmk_host_argument", "none")], port, "nodename=n1\n"),
            (vec![("port", "5")], port, "nodename=n1\nport=5\n"),
            (vec![("plug", "vm7")], port, "nodename=n1\nport=n1\nplug=vm7\n"),
            (vec![("port", "Dynamic")], port, "nodename=n1\nport=n1\n"),
        ] {
            assert_eq!(input(&parameters, supports, Some("n1")), format!("{expected}action=off\n"), "{parameters:?}");
        }
        assert_eq!(input(&[("port", "5")], port, None), "port=5\naction=off\n");
    }

    #[test]
    fn secrets_replace_their_placeholders() {
        assert_eq!(input(&[("password", SECRET)], Supports::PORT, None), "password=se\u{fffd}cret\naction=off\n");
        let agent = agent_for(&device("fence_x", &[("key", SECRET)]), &FenceAction::Off, None, None, &mut Vec::new());
        assert_eq!(agent.input(|_| None), Err(StartError::NoSecrets));
    }

    #[test]
    fn a_line_break_in_a_parameter_neither_prevents_fencing_nor_changes_the_action() {
        for value in ["1\n", "1\naction=on"] {
            assert_eq!(input(&[("ip", value)], Supports::PORT, None), format!("ip={value}\naction=off\n"));
        }
    }

    #[test]
    fn a_request_cannot_add_parameters() {
        let agent =
            agent_for(&device("fence_x", &[]), &FenceAction::of("off\na=1"), Some("n1\nb=2"), None, &mut Vec::new());
        assert_eq!(agent.input(|_| None).unwrap(), b"nodename=n1\\nb=2\nport=n1\\nb=2\naction=off\\na=1\n");
    }

    #[test]
    fn agents_are_in_one_folder() {
        assert_eq!(Agent::without_device("../../tmp/fence_x", "metadata").path, "/usr/sbin/fence_x");
    }

    #[test]
    fn later_releases_add_fewer_parameters() {
        let device = |release: &str, parameters| device_in(release.parse().unwrap(), "fence_x", parameters);
        let input = |device: Device| {
            let agent = agent_for(&device, &FenceAction::Off, Some("n1"), None, &mut Vec::new());
            String::from_utf8(agent.input(|_| None).unwrap()).unwrap()
        };
        assert_eq!(input(device("2.1.11", &[])), "nodename=n1\nport=n1\naction=off\n");
        assert_eq!(input(device("3.0.0", &[])), "nodename=n1\naction=off\n");
        assert_eq!(input(device("3.0.0", &[("pcmk_host_argument", "vm")])), "nodename=n1\nvm=n1\naction=off\n");
        let wants_id = |release| {
            let mut device = device(release, &[]);
            device.features.takes_node_id = true;
            device.wants_node_id()
        };
        assert_eq!(["3.0.0", "3.0.1"].map(wants_id), [true, false]);
    }

    #[test]
    fn maps_of_later_releases_have_no_escapes() {
        let map = [("pcmk_host_map", "n1:a\\b n2=c:d;n3:")];
        let [old, new] = ["3.0.1", "3.0.2"].map(|release| device_in(release.parse().unwrap(), "fence_x", &map));
        assert_eq!(old.port("n1"), Some("ab"));
        assert_eq!([new.port("n1"), new.port("n2")], [Some("a\\b"), Some("c:d")]);
        assert_ne!(new.port("n3"), Some(""));
    }
}
