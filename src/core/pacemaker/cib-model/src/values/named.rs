//! Enums for names of which Pacemaker knows some, and passes on all others as they are.

/// Declares such an enum. Case matters in its names.
macro_rules! open_enum {
    ($(#[$about:meta])* pub enum $type:ident { $($(#[$doc:meta])* $variant:ident = $name:literal,)* }) => {
        $(#[$about])*
        #[derive(Clone, Debug, PartialEq, Eq, Hash)]
        pub enum $type {
            $($(#[$doc])* $variant,)*
            /// Another name, which only an agent may know.
            Other(std::sync::Arc<str>),
        }

        impl $type {
            /// Returns the value with exactly this name.
            #[must_use]
            pub fn of(name: &str) -> $type {
                match name {
                    $($name => $type::$variant,)*
                    _ => $type::Other(name.into()),
                }
            }

            /// Returns the name.
            #[must_use]
            pub fn name(&self) -> &str {
                match self {
                    $($type::$variant => $name,)*
                    $type::Other(name) => name,
                }
            }
        }

        impl std::fmt::Display for $type {
            fn fmt(&self, to: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
                to.write_str(self.name())
            }
        }

        /// The order is alphabetical.
        impl Ord for $type {
            fn cmp(&self, other: &$type) -> std::cmp::Ordering {
                self.name().cmp(other.name())
            }
        }

        impl PartialOrd for $type {
            fn partial_cmp(&self, other: &$type) -> Option<std::cmp::Ordering> {
                Some(self.cmp(other))
            }
        }
    };
}

pub(super) use open_enum;
