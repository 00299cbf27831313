//! The port on which a remote node's executor listens.

use crate::{
    context::Context,
    interface::{Action, RemoteAction},
    operation::Operation,
};
use core_messages::executor::REMOTE_PORT;
use std::time::Duration;

/// How long the port of a node that has shut down is watched. After that, `cluster-recheck-interval` has usually expired.
const WATCH_TIMEOUT: Duration = Duration::from_secs(3600);

/// Returns the address and the port in an operation on a connection.
pub(crate) fn endpoint(operation: &Operation, context: &Context) -> (String, u16) {
    let parameter = |name: &str| operation.parameters.get(name).filter(|value| !value.is_empty()).cloned();
    let address = parameter("server").or_else(|| parameter("addr")).unwrap_or_else(|| operation.resource.clone());

    let parse_port = |text: &str| text.trim().parse().ok().filter(|port| *port > 0);
    let default = context.settings.remote_port.as_deref().and_then(parse_port).unwrap_or(REMOTE_PORT);
    (address, parameter("port").and_then(|port| parse_port(&port)).unwrap_or(default))
}

/// Has the port watched whose connection this operation stops.
pub(crate) fn watch_port(stop: &Operation, context: &mut Context) {
    let (address, port) = endpoint(stop, context);
    context.add_action(Action::Remote(
        stop.resource.clone(),
        RemoteAction::Watch { address, port, timeout: WATCH_TIMEOUT },
    ));
}
