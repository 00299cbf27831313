//! What fence devices do.

use super::named::open_enum;

open_enum! {
    /// An action of a fence device.
    pub enum FenceAction {
        /// Turns a node off.
        Off = "off",
        /// An old name of `off`. The fencer passes it to the agent as it is.
        PowerOff = "poweroff",
        /// Turns a node off and on again.
        Reboot = "reboot",
        /// Unfences a node.
        On = "on",
        /// Checks that the device can be reached.
        Monitor = "monitor",
        /// Lists the nodes that the device can fence.
        List = "list",
        /// Reports whether a node is on.
        Status = "status",
    }
}

impl FenceAction {
    /// Returns whether the action fences a node (`pcmk__is_fencing_action()`).
    #[must_use]
    pub fn is_fencing(&self) -> bool {
        matches!(self, FenceAction::Off | FenceAction::PowerOff | FenceAction::Reboot)
    }

    /// Returns whether the action turns a node on, so that its success must not be taken for fencing. Agents ignore case, so a
    /// client's `ON` does that too, although the fencer treats it like any unknown action.
    #[must_use]
    pub fn is_unfencing(&self) -> bool {
        self.name().eq_ignore_ascii_case(FenceAction::On.name())
    }
}

/// The action of a message that names none.
impl Default for FenceAction {
    fn default() -> FenceAction {
        FenceAction::of("")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn unknown_names_keep_their_spelling_and_are_no_fencing() {
        for name in ["diag", "OFF", "ON", ""] {
            let action = FenceAction::of(name);
            assert_eq!(action.name(), name);
            assert!(!action.is_fencing(), "{name}");
            assert_eq!(action.is_unfencing(), name == "ON", "{name}");
        }
    }
}
