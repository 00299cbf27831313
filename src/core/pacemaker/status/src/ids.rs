//! Indexes of nodes and resources in the arenas of a [`crate::Status`].

/// A node of the cluster. Ids count in the order in which nodes were found, not in the order in which they are shown.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct NodeIndex(u16);

/// A resource: also groups, clones, bundles, and each instance of a clone.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct RscId(u32);

/// A resource's definition, which all instances of a clone share.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct DefinitionId(u32);

macro_rules! index {
    ($id:ident, $number:ty) => {
        impl $id {
            /// Converts an index to an id. Returns `None` if there are too many.
            #[must_use]
            pub fn new(index: usize) -> Option<$id> {
                <$number>::try_from(index).ok().map($id)
            }

            /// Returns the index in the arena.
            #[must_use]
            pub fn index(self) -> usize {
                self.0 as usize
            }
        }
    };
}

index!(NodeIndex, u16);
index!(RscId, u32);
index!(DefinitionId, u32);
