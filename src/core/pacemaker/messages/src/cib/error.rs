//! Errors of requests and their numbers in replies (`crm/common/results.h`).

use core_xml::PatchError;

/// An error of a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum CibError {
    /// The request is invalid: an unknown operation or section, or missing data.
    #[error("Invalid argument")]
    Invalid,
    /// The request's target does not exist.
    #[error("No such device or address")]
    NotFound,
    /// The element to be created exists already.
    #[error("File exists")]
    Exists,
    /// The user lacks the permission.
    #[error("Permission denied")]
    Denied,
    /// This node's manager is not the primary.
    #[error("Operation not permitted")]
    NotPrimary,
    /// There is no cluster to send to.
    #[error("Transport endpoint is not connected")]
    NotConnected,
    /// The cluster did not reply in time.
    #[error("Timer expired")]
    TimedOut,
    /// The reply exceeds the client's buffer even when compressed.
    #[error("Message too long")]
    TooLong,
    /// The request's CIB has a newer feature set than Systole's.
    #[error("Protocol not supported")]
    FeatureSet,
    /// The operation cannot be part of a transaction.
    #[error("Operation not supported")]
    Unsupported,
    /// A part of the patchset is missing.
    #[error("No message of desired type")]
    NoMessage,
    /// A patchset changes several trees at once.
    #[error("Name not unique on network")]
    Ambiguous,
    /// The resulting CIB does not match its schema.
    #[error("Update does not conform to the configured schema")]
    Schema,
    /// There is no newer schema.
    #[error("Schema is already the latest available")]
    SchemaUnchanged,
    /// A schema upgrade failed.
    #[error("Schema transform failed")]
    Transform,
    /// The request's data is older than the local CIB.
    #[error("Update was older than existing configuration")]
    OldData,
    /// A patchset cannot be applied.
    #[error("Application of update diff failed")]
    DiffFailed,
    /// A patchset is too new for the local CIB, so the whole CIB is needed.
    #[error("Application of update diff failed, requesting full refresh")]
    DiffResync,
}

/// Each error with its errno or legacy code.
const CODES: [(CibError, i32); 18] = [
    (CibError::NotPrimary, 1),
    (CibError::NotFound, 6),
    (CibError::Denied, 13),
    (CibError::Exists, 17),
    (CibError::Invalid, 22),
    (CibError::NoMessage, 42),
    (CibError::TimedOut, 62),
    (CibError::Ambiguous, 76),
    (CibError::TooLong, 90),
    (CibError::FeatureSet, 93),
    (CibError::Unsupported, 95),
    (CibError::NotConnected, 107),
    (CibError::Schema, 203),
    (CibError::Transform, 204),
    (CibError::OldData, 205),
    (CibError::DiffFailed, 206),
    (CibError::DiffResync, 207),
    (CibError::SchemaUnchanged, 211),
];

impl CibError {
    /// Returns the number for a reply's `cib_rc`. It is negative, as in libcib's functions.
    #[must_use]
    pub fn rc(self) -> i32 {
        -CODES.iter().find(|row| row.0 == self).expect("every error has a row").1
    }

    /// Returns the error with a reply's `cib_rc`; `None` for success and for other errors.
    #[must_use]
    pub fn from_rc(rc: i32) -> Option<CibError> {
        CODES.iter().find(|row| -row.1 == rc).map(|row| row.0)
    }
}

impl From<PatchError> for CibError {
    fn from(error: PatchError) -> CibError {
        match error {
            PatchError::Newer { .. } => CibError::DiffResync,
            PatchError::Older { .. } => CibError::OldData,
            PatchError::Failed(_) | PatchError::Digest { .. } => CibError::DiffFailed,
            PatchError::NoResult(_) => CibError::NoMessage,
            PatchError::Ambiguous(_) => CibError::Ambiguous,
            PatchError::Format(_) => CibError::Invalid,
        }
    }
}
