//! The resource's parameters and meta attributes, which pacemaker passes in the environment.

use crate::failure::Failure;
use core_ais_messages::amf::{Definition, HaState};
use core_ais_messages::{Name, Time};
use std::num::NonZeroU32;
use std::time::Duration;

/// The parameters.
pub(crate) struct Settings {
    pub(crate) command: String,
    pub(crate) component: Name,
    pub(crate) definition: Definition,
    /// The state between active and standby.
    pub(crate) handover: HaState,
}

fn variable(name: &str) -> Option<String> {
    sys_os::variable(&format!("OCF_RESKEY_{name}")).filter(|value| !value.is_empty())
}

fn parameter<T>(
    name: &'static str,
    default: &str,
    expected: &'static str,
    parse: fn(&str) -> Option<T>,
) -> Result<T, Failure> {
    parse(variable(name).as_deref().unwrap_or(default)).ok_or(Failure::Parameter { name, expected })
}

fn pairs(text: &str) -> Option<Vec<(String, String)>> {
    text.split_whitespace()
        .map(|pair| pair.split_once('=').map(|(name, value)| (name.to_owned(), value.to_owned())))
        .collect()
}

fn milliseconds(text: &str) -> Option<Time> {
    Some(Time::from(text.parse::<NonZeroU32>().ok()?.get()) * 1_000_000)
}

/// Returns the resource's id. In a globally unique clone, it ends with a colon and the instance's number.
pub(crate) fn resource() -> String {
    sys_os::variable("OCF_RESOURCE_INSTANCE").unwrap_or_else(|| "amf".to_owned())
}

/// Returns the action's timeout.
pub(crate) fn timeout() -> Duration {
    Duration::from_millis(variable("CRM_meta_timeout").and_then(|text| text.parse().ok()).unwrap_or(20_000_u32).into())
}

/// Returns whether a cluster runs the action, and not an administrator.
pub(crate) fn is_in_cluster() -> bool {
    variable("CRM_meta_on_node").is_some()
}

impl Settings {
    pub(crate) fn read() -> Result<Settings, Failure> {
        let name =
            |key, default: String| parameter(key, &default, "a name of at most 256 bytes", |text| Name::new(text).ok());
        let duration = |key| parameter(key, "10000", "a positive number of milliseconds", milliseconds);
        let resource = resource();
        let node = variable("CRM_meta_on_node").or_else(sys_os::node_name).unwrap_or_default();
        let quiesces = parameter("quiescing", "false", "true or false", core_cib_model::values::parse_boolean)?;
        Ok(Settings {
            command: variable("command").ok_or(Failure::Parameter { name: "command", expected: "set" })?,
            component: name("component", format!("safComp={resource},safSu={node}"))?,
            definition: Definition {
                csi: name("csi", format!("safCsi={}", resource.split(':').next().unwrap_or_default()))?,
                attributes: parameter("attributes", "", "a list such as 'port=80 mode=fast'", pairs)?,
                healthcheck_period: duration("healthcheck_period")?,
                healthcheck_timeout: duration("healthcheck_timeout")?,
            },
            handover: if quiesces { HaState::Quiescing } else { HaState::Quiesced },
        })
    }
}
