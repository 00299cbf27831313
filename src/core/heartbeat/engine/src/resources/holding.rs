//! Sets of groups. The protocol cannot name single ones.

use std::{fmt, str::FromStr};

/// Groups from one node's point of view: local ones prefer it, and foreign ones prefer its peer.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Holding {
    local: bool,
    foreign: bool,
}

#[allow(missing_docs, reason = "the type describes them")]
impl Holding {
    pub const NONE: Holding = Holding { local: false, foreign: false };
    pub const LOCAL: Holding = Holding { local: true, foreign: false };
    pub const FOREIGN: Holding = Holding { local: false, foreign: true };
    pub const ALL: Holding = Holding { local: true, foreign: true };
}

impl Holding {
    /// Returns the same groups from the other node's point of view.
    pub(crate) fn mirrored(self) -> Holding {
        Holding { local: self.foreign, foreign: self.local }
    }

    pub(crate) fn with(self, other: Holding) -> Holding {
        Holding { local: self.local || other.local, foreign: self.foreign || other.foreign }
    }

    pub(crate) fn without(self, other: Holding) -> Holding {
        Holding { local: self.local && !other.local, foreign: self.foreign && !other.foreign }
    }

    pub(crate) fn overlaps(self, other: Holding) -> bool {
        self.without(other) != self
    }

    /// Returns the word for the set in messages.
    #[must_use]
    pub fn as_str(self) -> &'static str {
        match self {
            Holding::NONE => "none",
            Holding::LOCAL => "local",
            Holding::FOREIGN => "foreign",
            Holding::ALL => "all",
        }
    }
}

impl FromStr for Holding {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Holding, Self::Err> {
        let all = [Holding::NONE, Holding::LOCAL, Holding::FOREIGN, Holding::ALL];
        all.into_iter().find(|set| set.as_str() == text).ok_or("use none, local, foreign or all")
    }
}

impl fmt::Display for Holding {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.write_str(self.as_str())
    }
}
