//! Collects the actions of a state machine.

use crate::Action;
use core_types::{Level, LogLine};
use core_xml::Document;

/// Actions that the daemon has not fetched yet, in order.
#[derive(Clone, Debug, Default)]
pub(crate) struct Output {
    actions: Vec<Action>,
}

impl Output {
    pub(crate) fn push(&mut self, action: Action) {
        self.actions.push(action);
    }

    /// Adds the actions of another state machine.
    pub(crate) fn extend(&mut self, actions: impl IntoIterator<Item = Action>) {
        self.actions.extend(actions);
    }

    /// Sends a message to the fencer of a node, or to all fencers.
    pub(crate) fn send(&mut self, node: Option<&str>, message: Document) {
        self.push(Action::Send { node: node.map(str::to_owned), message });
    }

    /// Logs a line. `function` is the reference's function that logs it.
    pub(crate) fn log(&mut self, level: Level, function: &'static str, text: impl Into<String>) {
        self.push(Action::Log(LogLine::new(level, function, text)));
    }

    /// Removes and returns the actions.
    pub(crate) fn take(&mut self) -> Vec<Action> {
        std::mem::take(&mut self.actions)
    }
}
