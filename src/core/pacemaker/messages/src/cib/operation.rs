//! Operations on a CIB and their options (`crm/cib/internal.h`, `crm/cib/cib_types.h`).

use bitflags::bitflags;

bitflags! {
    /// `enum cib_call_options`.
    #[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
    pub struct CallOptions: u32 {
        /// Report errors on standard error, not in the log.
        const VERBOSE = 0x1;
        /// The section is an XPath.
        const XPATH = 0x2;
        /// Use all elements that the XPath finds, not only the first.
        const MULTIPLE = 0x4;
        /// Create elements that a modification does not find.
        const CAN_CREATE = 0x8;
        /// The caller wants no reply.
        const DISCARD_REPLY = 0x10;
        /// Return the element without its children.
        const NO_CHILDREN = 0x20;
        /// Return the paths of the elements that the XPath finds.
        const XPATH_ADDRESS = 0x40;
        /// After a modification, delete elements with an attribute `__delete__`.
        const MIXED_UPDATE = 0x80;
        /// Only the node that receives the request performs it.
        const SCOPE_LOCAL = 0x100;
        /// Return the result without changing the CIB.
        const DRY_RUN = 0x200;
        /// The request is part of a transaction.
        const TRANSACTION = 0x400;
        /// Evaluate increments such as `value++` in a modification (`cib_score_update`, since 2.1.8).
        const SCORE_UPDATE = 0x800;
        /// The caller waits for the reply.
        const SYNC_CALL = 0x1000;
        /// Do not record the origin and time of the change.
        const NO_MTIME = 0x2000;
        /// Change the CIB in place. Systole always does.
        const ZERO_COPY = 0x4000;
        /// Do not notify subscribers.
        const INHIBIT_NOTIFY = 0x1_0000;
        /// Perform the request without quorum, too.
        const QUORUM_OVERRIDE = 0x10_0000;
        /// Do not send the change to peers.
        const INHIBIT_BROADCAST = 0x100_0000;
        /// Apply a patch regardless of its source version.
        const FORCE_DIFF = 0x1000_0000;
    }
}

/// An operation that a request names.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Operation {
    /// Read a section.
    Query,
    /// Merge data into existing elements.
    Modify,
    /// Apply a patchset.
    ApplyPatch,
    /// Replace an element or the whole CIB.
    Replace,
    /// Add an element that does not exist yet.
    Create,
    /// Delete matching elements.
    Delete,
    /// Send the CIB to all nodes.
    SyncToAll,
    /// Increment the epoch.
    Bump,
    /// Empty the CIB.
    Erase,
    /// Do nothing.
    Noop,
    /// Obsolete; always refused.
    AbsoluteDelete,
    /// Upgrade the CIB to the newest schema.
    Upgrade,
    /// Make this manager a secondary.
    Secondary,
    /// Make all managers secondaries.
    AllSecondary,
    /// Send the CIB to one node.
    SyncToOne,
    /// Make this manager the primary.
    Primary,
    /// Check whether this manager is primary.
    IsPrimary,
    /// Announce a node's shutdown.
    Shutdown,
    /// Request the digest of the daemon's CIB.
    Ping,
    /// Perform several changes completely or not at all (since pacemaker 2.1.7).
    CommitTransaction,
    /// Return the schemas that are newer than the caller's (since pacemaker 2.1.8).
    Schemas,
}

/// Each operation with its name, whether it changes the CIB, and whether it needs write privileges.
const OPERATIONS: [(Operation, &str, bool, bool); 21] = [
    (Operation::Query, "cib_query", false, false),
    (Operation::Modify, "cib_modify", true, true),
    (Operation::ApplyPatch, "cib_apply_diff", true, true),
    (Operation::Replace, "cib_replace", true, true),
    (Operation::Create, "cib_create", true, true),
    (Operation::Delete, "cib_delete", true, true),
    (Operation::SyncToAll, "cib_sync", false, true),
    (Operation::Bump, "cib_bump", true, true),
    (Operation::Erase, "cib_erase", true, true),
    (Operation::Noop, "noop", false, false),
    (Operation::AbsoluteDelete, "cib_delete_alt", true, true),
    (Operation::Upgrade, "cib_upgrade", true, true),
    (Operation::Secondary, "cib_slave", false, true),
    (Operation::AllSecondary, "cib_slave_all", false, true),
    (Operation::SyncToOne, "cib_sync_one", false, true),
    (Operation::Primary, "cib_master", true, true),
    (Operation::IsPrimary, "cib_ismaster", false, true),
    (Operation::Shutdown, "cib_shutdown_req", false, true),
    (Operation::Ping, "ping", false, false),
    (Operation::CommitTransaction, "cib_commit_transact", true, true),
    (Operation::Schemas, "cib_schemas", false, false),
];

impl Operation {
    /// Returns the operation with a name, or `None`.
    #[must_use]
    pub fn named(name: &str) -> Option<Operation> {
        OPERATIONS.iter().find(|row| row.1 == name).map(|row| row.0)
    }

    /// Returns the operation's entry in [`OPERATIONS`].
    fn row(self) -> &'static (Operation, &'static str, bool, bool) {
        OPERATIONS.iter().find(|row| row.0 == self).expect("every operation has a row")
    }

    /// Returns the operation's name in messages.
    #[must_use]
    pub fn name(self) -> &'static str {
        self.row().1
    }

    /// Returns whether the operation can change the CIB.
    #[must_use]
    pub fn modifies(self) -> bool {
        self.row().2
    }

    /// Returns whether the operation can be part of a transaction.
    #[must_use]
    pub fn is_transactional(self) -> bool {
        self.modifies()
            && !matches!(self, Operation::AbsoluteDelete | Operation::Primary | Operation::CommitTransaction)
    }

    /// Returns whether the operation needs a privileged client.
    #[must_use]
    pub fn is_privileged(self) -> bool {
        self.row().3
    }
}
