//! The clients' requests, and what their replies mean.

use super::Error;
use crate::CallId;
use core_agents::AgentName;
use core_messages::executor::{Command, Execution, Registration, options, rc_of};
use core_xml::Document;
use nix::errno::Errno;
use std::{collections::BTreeMap, time::Duration};

/// The cluster's default timeout for an operation.
const DEFAULT_TIMEOUT: Duration = Duration::from_secs(20);

/// One action of an agent on a registered resource. Only the client that requests it gets its results.
///
/// ```
/// # use pacemaker_client::executor::Operation;
/// # use std::time::Duration;
/// let monitor = Operation::new("vip", "monitor").parameter("ip", "192.0.2.10").interval(Duration::from_secs(10));
/// ```
#[derive(Clone, Debug, PartialEq, Eq)]
#[must_use]
pub struct Operation {
    resource: String,
    action: String,
    parameters: BTreeMap<String, String>,
    timeout: Duration,
    interval: Duration,
    reports_only_changes: bool,
}

impl Operation {
    /// Creates an operation that runs once, without parameters and for at most 20 seconds.
    pub fn new(resource: impl Into<String>, action: impl Into<String>) -> Operation {
        Operation {
            resource: resource.into(),
            action: action.into(),
            parameters: BTreeMap::new(),
            timeout: DEFAULT_TIMEOUT,
            interval: Duration::ZERO,
            reports_only_changes: false,
        }
    }

    /// Sets a parameter. An OCF agent reads it from the variable `OCF_RESKEY_<name>`.
    pub fn parameter(mut self, name: impl Into<String>, value: impl Into<String>) -> Operation {
        self.parameters.insert(name.into(), value.into());
        self
    }

    /// Sets the time after which the executor kills the agent. The maximum is 24 days.
    pub fn timeout(mut self, timeout: Duration) -> Operation {
        self.timeout = timeout;
        self
    }

    /// Makes the operation recurring. It then repeats until it is cancelled, the resource is stopped or removed, or the client
    /// disconnects. The maximum is 24 days.
    pub fn interval(mut self, interval: Duration) -> Operation {
        self.interval = interval;
        self
    }

    /// Makes a recurring operation report only its first result, and those that differ from the one before.
    pub fn only_changes(mut self) -> Operation {
        self.reports_only_changes = true;
        self
    }

    /// Returns the request to run the operation. [`read_call`] reads its reply.
    pub(super) fn request(&self) -> Command {
        let execution = Execution {
            resource: Some(&self.resource),
            action: Some(&self.action),
            interval: milliseconds(self.interval).cast_unsigned(),
            timeout: milliseconds(self.timeout),
            ..Execution::default()
        };

        // The node's controller is a client, too, and must not get results for a resource that it does not know.
        let mut bits = options::NOTIFY_ORIGINATOR;
        if self.reports_only_changes {
            bits |= options::NOTIFY_CHANGES;
        }
        Command::execute(&execution, &self.parameters).with_options(bits.cast_unsigned())
    }

    /// Returns the request to cancel the operation. [`read_cancellation`] reads its reply.
    pub(super) fn cancellation(&self) -> Command {
        Command::cancel(Some(&self.resource), Some(&self.action), milliseconds(self.interval).cast_unsigned())
    }
}

/// Converts a time for a request. Rounds up, because 0 means that there is no timeout or interval.
fn milliseconds(time: Duration) -> i32 {
    i32::try_from(time.as_nanos().div_ceil(1_000_000)).unwrap_or(i32::MAX)
}

/// Returns the request to register a resource with an agent's full name. [`read_result`] reads its reply.
pub(super) fn registration(resource: &str, agent: &str) -> Result<Command, Error> {
    let AgentName { class, provider, kind } =
        AgentName::parse(agent).ok_or_else(|| Error::InvalidAgent(agent.to_owned()))?;
    let registration = Registration { id: Some(resource), class: Some(class), provider, kind: Some(kind) };

    // Nobody would read the results of a monitor that outlives its client.
    Ok(Command::register(&registration).with_options(options::DROP_RECURRING.cast_unsigned()))
}

/// Returns the number in a reply, unless it stands for an error.
pub(super) fn read_result(reply: &Document) -> Result<i32, Error> {
    match rc_of(reply) {
        Some(result @ 0..) => Ok(result),
        Some(result) => Err(Error::of_result(result)),
        None => Err(crate::Error::invalid("the reply has no result").into()),
    }
}

/// Returns the number that the executor has given to an operation.
pub(super) fn read_call(reply: &Document) -> Result<CallId, Error> {
    read_result(reply).map(CallId)
}

/// Returns whether there was an operation to cancel.
pub(super) fn read_cancellation(reply: &Document) -> Result<bool, Error> {
    if has_errno(reply, Errno::EOPNOTSUPP) {
        return Ok(false);
    }
    read_result(reply).map(|_| true)
}

/// Reads the reply to the removal of a resource. The resource is also gone if one of its operations still runs.
pub(super) fn read_removal(reply: &Document) -> Result<(), Error> {
    if has_errno(reply, Errno::EINPROGRESS) {
        return Ok(());
    }
    read_result(reply).map(drop)
}

fn has_errno(reply: &Document, errno: Errno) -> bool {
    rc_of(reply) == Some(-(errno as i32))
}

#[cfg(test)]
mod tests {
    use super::*;
    use core_messages::{
        executor::{Request, reply},
        results::Code,
    };

    #[test]
    fn times_neither_vanish_nor_overflow() {
        let operation = Operation::new("web", "monitor").interval(Duration::from_nanos(1)).timeout(Duration::MAX);
        let message = operation.request().document("token");
        assert_eq!(Request::new(&message).interval(), 1);
        assert_eq!(Request::new(&message).timeout(), i32::MAX);
    }

    #[test]
    fn an_agent_needs_all_parts_that_its_class_has() {
        assert!(registration("web", "systemd:nginx").is_ok());
        assert_eq!(registration("web", "ocf:nginx").err(), Some(Error::InvalidAgent("ocf:nginx".to_owned())));
    }

    #[test]
    fn negative_results_are_errors_unless_the_request_has_reached_its_aim() {
        let with = |errno: Errno| reply("test", -(errno as i32), 1);
        assert_eq!(read_call(&reply("test", 7, 7)), Ok(CallId(7)));
        assert_eq!(read_call(&with(Errno::EACCES)), Err(Error::PermissionDenied));
        assert_eq!(read_call(&with(Errno::EINVAL)), Err(Error::Refused(Code::new(Errno::EINVAL as i32))));
        assert_eq!(read_cancellation(&with(Errno::ENODEV)), Err(Error::UnknownResource));
        assert_eq!(read_cancellation(&with(Errno::EOPNOTSUPP)), Ok(false));
        assert_eq!(read_removal(&with(Errno::EINPROGRESS)), Ok(()));
        assert!(matches!(read_call(&Document::new("nack")), Err(Error::Connection(crate::Error::Invalid(_)))));
    }
}
