//! The arguments of the functions that track nodes, queue groups and protection groups.

use crate::arguments::check_flags;
use crate::buffers::{allocate, fill};
use crate::types::{SA_TRACK_CHANGES, SA_TRACK_CHANGES_ONLY, SA_TRACK_CURRENT};
use core_ais_messages::{Track, Updates};
use core_types::CsError;

/// A C structure for a list of members.
pub trait MemberBuffer {
    /// A member and its change.
    type Item: Copy;

    /// Returns the fields `notification` and `numberOfItems`.
    fn list(&mut self) -> (&mut *mut Self::Item, &mut u32);

    /// Stores the members and their number. Allocates the array if it is null. `NoSpace` if it is too short.
    ///
    /// # Safety
    /// The array is null or has room for `numberOfItems` items.
    unsafe fn store(&mut self, items: &[Self::Item]) -> Result<(), CsError> {
        let (first, count) = self.list();
        let room = std::mem::replace(count, items.len() as u32);
        if first.is_null() {
            *first = allocate(items)?;
            return Ok(());
        }
        // SAFETY: the caller's contract, passed on
        unsafe { fill(*first, room.into(), items) }
    }
}

/// Checked arguments.
pub struct Tracking<'a, B> {
    /// The request for aisd.
    pub track: Track,
    /// The buffer for the current members, if the caller wants them there.
    pub buffer: Option<&'a mut B>,
}

impl<'a, B: MemberBuffer> Tracking<'a, B> {
    /// Checks the flags (`BadFlags`), the buffer (`InvalidParam`), and that a needed callback exists (`Init`).
    pub fn new(flags: u8, buffer: Option<&'a mut B>, has_callback: bool) -> Result<Self, CsError> {
        let [current, all, changed] = check_flags(flags, [SA_TRACK_CURRENT, SA_TRACK_CHANGES, SA_TRACK_CHANGES_ONLY])?;
        let updates = match (all, changed) {
            (true, true) => return Err(CsError::BadFlags),
            (true, false) => Some(Updates::All),
            (false, true) => Some(Updates::ChangedOnly),
            (false, false) => None,
        };
        let mut buffer = buffer.filter(|_| current);
        if buffer.as_deref_mut().map(B::list).is_some_and(|(first, room)| !first.is_null() && *room == 0) {
            return Err(CsError::InvalidParam);
        }
        let current_as_event = current && buffer.is_none();
        if !has_callback && (current_as_event || updates.is_some()) {
            return Err(CsError::Init);
        }
        Ok(Tracking { track: Track { current_as_event, updates }, buffer })
    }
}
