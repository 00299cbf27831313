//! What a patchset changes, as types.
//!
//! A [`Change`] is one step of a patchset in format 2. Its path becomes a [`Place`], and what it does to the status section
//! becomes a list of [`StatusChange`]s. All of them borrow the document.
//!
//! Left to others: creating and applying patchsets (`core_xml`), and finding them in notifications (`core_messages`).

mod change;
mod place;
mod status;

pub use change::{Change, ChangeKind};
pub use place::{NodePart, Place};
pub use status::StatusChange;
