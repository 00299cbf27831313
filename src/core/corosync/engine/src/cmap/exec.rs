//! The multicast between the nodes' cmap services (`exec/cmap.c`), with its layout on x86-64.

use core_corosync_config::map::Type;
use core_types::mar::MarName;
use zerocopy::{FromBytes, Immutable, IntoBytes, KnownLayout};

/// The number of the only multicast between daemons (`MESSAGE_REQ_EXEC_CMAP_MCAST`).
pub const MULTICAST: u16 = 0;

/// The reason for a multicast (`cmap_mcast_reason`).
pub mod reason {
    /// A sync.
    pub const SYNC: u8 = 0;
    /// `totem.config_version` changed.
    pub const NEW_CONFIG_VERSION: u8 = 1;
}

/// The start of a multicast after its header. `items` [`Item`]s with their values follow.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, FromBytes, IntoBytes, Immutable, KnownLayout)]
#[repr(C, align(8))]
pub struct Multicast {
    /// One of [`reason`].
    pub reason: u8,
    pad0: [u8; 7],
    /// The number of items that follow.
    pub items: u8,
    pad1: [u8; 7],
    reserved1: u8,
    pad2: [u8; 7],
    reserved2: u8,
    pad3: [u8; 7],
}

impl Multicast {
    /// Returns the start of a multicast.
    pub fn new(reason: u8, items: u8) -> Self {
        Multicast { reason, items, ..Default::default() }
    }
}

/// A key in a multicast. Its value follows, padded to a multiple of 8 bytes.
#[derive(Clone, Copy, FromBytes, IntoBytes, Immutable, KnownLayout)]
#[repr(C, align(8))]
pub struct Item {
    /// The key.
    pub key: MarName,
    /// The value's type, or 0 if the sender does not have the key.
    pub kind: u8,
    pad: [u8; 7],
    /// Length of the value in bytes.
    pub value_len: u64,
}

impl Item {
    /// Returns an item that the bytes of `value` follow.
    pub fn new(key: MarName, kind: u8, value: &[u8]) -> Self {
        Item { key, kind, pad: [0; 7], value_len: value.len() as u64 }
    }
}

/// Returns the `u64` value of `key` in a multicast without its header: 0 if the sender lacks the key or its type is
/// another one. Returns `None` if the key is not in the message or a length is invalid.
pub fn number_in(message: &[u8], key: &str, swapped: bool) -> Option<u64> {
    let (head, mut rest) = Multicast::read_from_prefix(message).ok()?;
    for _ in 0..head.items {
        let (mut item, values) = Item::read_from_prefix(rest).ok()?;
        if swapped {
            item.key.length = item.key.length.swap_bytes();
            item.value_len = item.value_len.swap_bytes();
        }
        let value_len = usize::try_from(item.value_len).ok()?;
        let value = values.get(..value_len)?;
        if item.key.get() == Some(key.as_bytes()) {
            let number = match value.try_into() {
                Ok(bytes) if item.kind == Type::U64.number() => u64::from_ne_bytes(bytes),
                _ => 0,
            };
            return Some(if swapped { number.swap_bytes() } else { number });
        }
        // The sender may omit the last item's padding.
        rest = values.get(value_len.checked_next_multiple_of(8)?..).unwrap_or_default();
    }
    None
}

#[cfg(test)]
mod tests {
    use super::*;
    use core_types::mar::RequestHeader;

    #[test]
    fn layouts_match_the_reference() {
        assert_eq!(size_of::<RequestHeader>() + size_of::<Multicast>(), 48);
        assert_eq!(size_of::<Item>(), 280);
    }

    fn message(items: &[(&str, u8, &[u8])]) -> Vec<u8> {
        let mut message = Multicast { items: items.len() as u8, ..Default::default() }.as_bytes().to_vec();
        for &(key, kind, value) in items {
            let key = MarName::new(key.as_bytes()).unwrap();
            message.extend_from_slice(Item::new(key, kind, value).as_bytes());
            message.extend_from_slice(value);
            message.resize(message.len().next_multiple_of(8), 0);
        }
        message
    }

    #[test]
    fn a_number_is_found_behind_other_items() {
        let good = message(&[("abc", 12, b"xyz"), ("totem.config_version", 8, &7u64.to_ne_bytes())]);
        assert_eq!(number_in(&good, "totem.config_version", false), Some(7));
        assert_eq!(number_in(&good, "abc", false), Some(0));
        assert_eq!(number_in(&good, "abd", false), None);
        assert_eq!(number_in(&message(&[("abc", 0, b"")]), "abc", false), Some(0));
    }

    #[test]
    fn numbers_are_converted_from_the_other_byte_order() {
        let mut foreign = message(&[("abc", 8, &7u64.swap_bytes().to_ne_bytes())]);
        let item = size_of::<Multicast>();
        foreign[item..item + 2].reverse();
        foreign[item + 272..item + 280].reverse();
        assert_eq!(number_in(&foreign, "abc", true), Some(7));
    }

    #[test]
    fn invalid_lengths_return_none() {
        let good = message(&[("abc", 8, &7u64.to_ne_bytes())]);
        for cut in 0..good.len() {
            assert_eq!(number_in(&good[..cut], "abc", false), None);
        }
        for lie in [9, 1 << 31, u64::MAX - 6, u64::MAX] {
            let mut bad = good.clone();
            let at = size_of::<Multicast>() + 272;
            bad[at..at + 8].copy_from_slice(&lie.to_ne_bytes());
            assert_eq!(number_in(&bad, "abc", false), None);
            assert_eq!(number_in(&bad, "abd", false), None);
        }
    }
}
