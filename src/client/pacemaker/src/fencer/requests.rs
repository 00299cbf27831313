//! The calls that both clients offer as methods.

use core_cib_model::values::NodeName;
use core_messages::fencer::{Call, Options, Request};

/// Timeout of fencing and of a search for devices, in seconds, as in `stonith_admin`.
const DEFAULT_TIMEOUT: i32 = 120;
/// Timeout of a request for the history, in seconds. The fencer answers it from its memory.
const HISTORY_TIMEOUT: i32 = 5;

/// An order to fence or unfence a node.
///
/// ```
/// # use pacemaker_client::fencer::Order;
/// let order = Order { tolerance_seconds: 60, ..Order::off("node2") };
/// ```
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Order {
    /// The node.
    pub target: NodeName,
    /// `off`, `reboot` or `on`.
    pub action: String,
    /// Timeout for each device that has none of its own.
    pub timeout_seconds: i32,
    /// An earlier success of the same action satisfies the order if it is at most this old.
    pub tolerance_seconds: i32,
    /// Delay before the first device, in addition to its own. -1 also turns off the devices' delays.
    pub delay_seconds: i32,
}

impl Order {
    /// Creates an order with a timeout of two minutes, without tolerance and without delay.
    #[must_use]
    pub fn new(target: &str, action: &str) -> Order {
        Order {
            target: target.into(),
            action: action.to_owned(),
            timeout_seconds: DEFAULT_TIMEOUT,
            tolerance_seconds: 0,
            delay_seconds: 0,
        }
    }

    /// Creates an order to turn a node off.
    #[must_use]
    pub fn off(target: &str) -> Order {
        Order::new(target, "off")
    }

    /// Creates an order to reboot a node.
    #[must_use]
    pub fn reboot(target: &str) -> Order {
        Order::new(target, "reboot")
    }

    /// Creates an order to unfence a node.
    #[must_use]
    pub fn on(target: &str) -> Order {
        Order::new(target, "on")
    }

    /// Returns the call, whose result arrives as an event. The target may run the device if no other node can.
    pub(super) fn call(&self) -> Call {
        let request = Request::Fence {
            target: self.target.clone(),
            action: self.action.clone(),
            tolerance: self.tolerance_seconds,
            delay: self.delay_seconds,
        };
        Call { request, options: Options::ALLOW_SELF, timeout: self.timeout_seconds }
    }
}

/// Returns the call for this host's devices that can fence a node, or for all.
pub(super) fn devices(target: Option<&str>) -> Call {
    let request = Request::Query { target: target.map(NodeName::from) };
    Call { request, options: Options::ALLOW_SELF, timeout: DEFAULT_TIMEOUT }
}

/// Returns the call for the history of a node, or of all.
pub(super) fn history(target: Option<&str>) -> Call {
    let request = Request::History { target: target.map(NodeName::from) };
    Call { request, options: Options::empty(), timeout: HISTORY_TIMEOUT }
}
