//! Roles of resources.

/// The role of a resource (`enum rsc_role_e`), from the least to the most active.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Role {
    /// Not known or not set.
    #[default]
    Unknown,
    /// Stopped.
    Stopped,
    /// Started, for resources without promotion.
    Started,
    /// Started but not promoted.
    Unpromoted,
    /// Promoted.
    Promoted,
}

impl Role {
    /// Parses the name of a role, also an old one. Ignores case.
    #[must_use]
    pub fn parse(text: &str) -> Option<Role> {
        Some(match text.to_ascii_lowercase().as_str() {
            "stopped" => Role::Stopped,
            "started" => Role::Started,
            "unpromoted" | "slave" => Role::Unpromoted,
            "promoted" | "master" => Role::Promoted,
            "unknown" => Role::Unknown,
            _ => return None,
        })
    }

    /// Returns the role's name.
    #[must_use]
    pub fn name(self) -> &'static str {
        match self {
            Role::Unknown => "Unknown",
            Role::Stopped => "Stopped",
            Role::Started => "Started",
            Role::Unpromoted => "Unpromoted",
            Role::Promoted => "Promoted",
        }
    }
}
