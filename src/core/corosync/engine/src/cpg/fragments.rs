//! Checks the fragments of large messages.
//!
//! The reference's client library copies them into a buffer whose length is in the first one. Neither the library nor the
//! reference's daemon checks whether they fit, so that invalid ones crash a group's members. Systole therefore checks
//! fragments from clients, and also from other nodes, which may run the reference.

use core_corosync_messages::cpg::partial;

/// The check of one sender's fragments.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct FragmentCheck(Option<Missing>);

/// The length of an unfinished message, and the number of its bytes that are still missing.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Missing {
    msglen: u32,
    bytes: u32,
}

impl FragmentCheck {
    /// Checks the next fragment: its type ([`partial`]), the whole message's length and its own. Returns false and drops the
    /// message if it does not follow the last one.
    pub(crate) fn accept(&mut self, kind: u32, msglen: u32, length: u32) -> bool {
        let last = self.0.take().filter(|missing| missing.msglen == msglen);
        let missing = match kind {
            partial::FIRST => msglen,
            partial::CONTINUED | partial::LAST => last.map_or(0, |missing| missing.bytes),
            _ => return false,
        };
        let Some(bytes) = missing.checked_sub(length) else { return false };
        if kind == partial::LAST {
            return last.is_some() && bytes == 0;
        }
        let follows = kind == partial::FIRST || last.is_some();
        self.0 = follows.then_some(Missing { msglen, bytes });
        follows
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use partial::{CONTINUED, FIRST, LAST};
    use proptest::prelude::*;

    #[test]
    fn complete_messages_are_accepted() {
        let mut fragments = FragmentCheck::default();
        for message in
            [&[(FIRST, 4), (CONTINUED, 0), (CONTINUED, 5), (LAST, 1)][..], &[(FIRST, 0), (FIRST, 7), (LAST, 3)]]
        {
            assert!(message.iter().all(|&(kind, length)| fragments.accept(kind, 10, length)), "{message:?}");
            assert!(!fragments.accept(CONTINUED, 10, 0), "accepted a fragment after the end of the message");
        }
    }

    #[test]
    fn invalid_fragments_are_refused() {
        let refused: [&[(u32, u32, u32)]; 8] = [
            &[(FIRST, 10, 11)],
            &[(CONTINUED, 10, 1)],
            &[(LAST, 10, 10)],
            &[(FIRST, 10, 5), (CONTINUED, 10, 6)],
            &[(FIRST, 10, 5), (LAST, 10, 4)],
            &[(FIRST, 10, 5), (LAST, 4_000_000_000, 5)],
            &[(FIRST, 10, 5), (LAST, 10, u32::MAX)],
            &[(FIRST, 10, 5), (7, 10, 5)],
        ];
        for message in refused {
            let mut fragments = FragmentCheck::default();
            let accepted =
                message.iter().filter(|&&(kind, msglen, length)| fragments.accept(kind, msglen, length)).count();
            assert_eq!(accepted, message.len() - 1, "{message:?}");
        }
    }

    proptest! {
        /// Checks that the reference's library never writes beyond its buffer with accepted fragments.
        #[test]
        fn accepted_fragments_fit_the_buffer(sent in proptest::collection::vec((0u32..4, 8u32..11, 0u32..12), 1..200)) {
            let (mut fragments, mut memory) = (FragmentCheck::default(), None);
            for (kind, msglen, length) in sent {
                if !fragments.accept(kind, msglen, length) {
                    continue;
                }
                if kind == FIRST {
                    memory = Some((msglen, 0));
                }
                let Some((room, filled)) = &mut memory else { continue };
                *filled += length;
                prop_assert!(filled <= room);
                if kind == LAST {
                    prop_assert_eq!(msglen, *room, "delivered length");
                    prop_assert_eq!(*filled, *room, "delivered length");
                    memory = None;
                }
            }
        }
    }
}
