//! What upstream changed after pacemaker 2.1.5, as far as other nodes or programs can notice it.

/// Declares the changes. Each has the first release with it, or one such release for each series.
macro_rules! changes {
    ($($(#[$doc:meta])+ $name:ident: $($first:expr),+;)+) => {
        /// A difference between releases of pacemaker. See [`super::Release::has`].
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        pub enum Change {
            $($(#[$doc])+ $name,)+
        }

        impl Change {
            pub(super) const fn first_releases(self) -> &'static [[u16; 3]] {
                match self {
                    $(Change::$name => &[$($first),+],)+
                }
            }
        }
    };
}

changes! {
    // the daemons

    /// `in_ccm` and `crmd` of a node's state hold the time at which it joined, or 0.
    TimesInNodeState: [2, 1, 7];

    // the scheduler's options

    /// The option `fence-remote-without-quorum` exists.
    FenceRemoteWithoutQuorum: [2, 1, 10], [3, 0, 1];
    /// `concurrent-fencing` is true by default.
    ConcurrentFencing: [3, 0, 0];
}
