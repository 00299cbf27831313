//! The order in which GLib goes through a hash table.
//!
//! The reference takes the first of several equally good nodes from such a table, and shows capacities in this order. It depends
//! on the hashes of the keys, on the size that the table had while it grew or shrank, and on how often it was copied.

use crate::NodeIndex;
use std::collections::BTreeMap;

/// Smallest number of buckets.
const BUCKETS_MIN: usize = 8;
/// The prime numbers that GLib uses for tables of 8, 16, 32 and so on buckets.
const PRIMES: [u32; 14] = [7, 13, 31, 61, 127, 251, 509, 1021, 2039, 4093, 8191, 16381, 32749, 65521];

/// A hash table that only knows where its keys are.
struct Table<K> {
    buckets: Vec<Option<(u32, K)>>,
    /// Number of buckets in use. The list is longer while the table shrinks.
    size: usize,
    count: usize,
}

/// Returns the hash of a key. GLib needs 0 and 1 for empty buckets.
fn hash(key: &str) -> u32 {
    core_cib_model::values::hash_name(key.bytes()).max(2)
}

impl<K: Copy> Table<K> {
    /// Creates a table into which keys were inserted one after the other.
    fn of(keys: &[K], hash: &impl Fn(K) -> u32) -> Table<K> {
        let mut table = Table { buckets: vec![None; BUCKETS_MIN], size: BUCKETS_MIN, count: 0 };
        keys.iter().for_each(|key| table.insert(hash(*key), *key));
        table
    }

    /// Returns the bucket in which the search for a hash begins.
    fn first_bucket(&self, hash: u32) -> usize {
        let size = self.size.trailing_zeros() - BUCKETS_MIN.trailing_zeros();
        let prime = PRIMES[(size as usize).min(PRIMES.len() - 1)];
        (hash.wrapping_mul(11) % prime) as usize
    }

    /// Returns the first bucket for a hash that `is_free` accepts, with GLib's quadratic probing.
    fn find_free_bucket(&self, hash: u32, is_free: impl Fn(usize) -> bool) -> usize {
        let mut bucket = self.first_bucket(hash);
        for step in 1.. {
            if is_free(bucket) {
                break;
            }
            bucket = (bucket + step) & (self.size - 1);
        }
        bucket
    }

    /// Puts a new key into its first free bucket, and grows the table if it is almost full.
    fn insert(&mut self, hash: u32, key: K) {
        let bucket = self.find_free_bucket(hash, |bucket| self.buckets[bucket].is_none());
        self.buckets[bucket] = Some((hash, key));
        self.count += 1;
        if self.size <= self.count + self.count / 16 {
            self.resize();
        }
    }

    /// Removes the first key that `is_meant` accepts, and shrinks the table if less than a quarter is in use.
    fn remove(&mut self, is_meant: impl Fn(K) -> bool) {
        let Some(bucket) = self.buckets.iter_mut().find(|bucket| bucket.is_some_and(|(_, key)| is_meant(key))) else {
            return;
        };
        *bucket = None;
        self.count -= 1;
        if self.size > BUCKETS_MIN && self.size > 4 * self.count {
            self.resize();
        }
    }

    /// Adapts the size to the number of keys. Each key moves to its new bucket, and the one that was there moves next.
    fn resize(&mut self) {
        let old_size = self.size;
        let needed = self.count * 1333 / 1000;
        self.size = (needed + 1).next_power_of_two().max(BUCKETS_MIN);
        self.buckets.resize(self.size.max(old_size), None);
        let mut is_placed = vec![false; self.buckets.len()];
        for bucket in 0..old_size {
            if is_placed[bucket] {
                continue;
            }
            let mut moving = self.buckets[bucket].take();
            while let Some((hash, key)) = moving {
                let target = self.find_free_bucket(hash, |bucket| !is_placed[bucket]);
                is_placed[target] = true;
                moving = self.buckets[target].replace((hash, key));
            }
        }
        self.buckets.truncate(self.size);
    }

    /// Returns the keys in the order of their buckets, in which GLib iterates.
    fn keys(&self) -> Vec<K> {
        self.buckets.iter().flatten().map(|(_, key)| *key).collect()
    }
}

/// Returns the keys in the order of a table into which they were inserted one after the other.
fn order_after<K: Copy>(keys: &[K], hash: &impl Fn(K) -> u32) -> Vec<K> {
    Table::of(keys, hash).keys()
}

/// Returns names with their values in the order in which the reference shows them.
#[must_use]
pub fn in_hash_order<V>(values: &BTreeMap<String, V>) -> Vec<(&str, &V)> {
    let pairs: Vec<(&str, &V)> = values.iter().map(|(name, value)| (name.as_str(), value)).collect();
    order_after(&pairs, &|(name, _)| hash(name))
}

/// Returns the nodes in the order of a table. `events` are its insertions, and `None` for each time that it was copied in
/// between. After the last insertion, it was copied `copies` times, and then lost the nodes in `removed`.
pub(crate) fn table_order<'a>(
    events: &[Option<NodeIndex>],
    copies: usize,
    removed: &[NodeIndex],
    id: impl Fn(NodeIndex) -> &'a str,
) -> Vec<NodeIndex> {
    let hash = |node| hash(id(node));
    let mut inserted = Vec::new();
    for event in events {
        match event {
            Some(node) => inserted.push(*node),
            None => inserted = order_after(&inserted, &hash),
        }
    }
    // copies of copies repeat their orders sooner or later
    let (mut orders, mut last) = (vec![inserted], copies);
    while orders.len() <= last {
        let next = order_after(&orders[orders.len() - 1], &hash);
        match orders.iter().position(|order| *order == next) {
            Some(first) => last = first + (copies - first) % (orders.len() - first),
            None => orders.push(next),
        }
    }
    let mut table = Table::of(&orders[last], &hash);
    removed.iter().for_each(|node| table.remove(|key| key == *node));
    table.keys()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn orders_equal_those_of_glib() {
        let ids: Vec<String> = (1..=10).map(|number| format!("pcmk-{number}")).collect();
        let events: Vec<Option<NodeIndex>> = (0..10).map(NodeIndex::new).collect();
        let order = |copies| {
            let order = table_order(&events, copies, &[], |node| &ids[node.index()]);
            order.into_iter().map(|node| node.index() + 1).collect::<Vec<_>>()
        };
        // these orders are from GLib 2.74
        assert_eq!(order(0), [9, 2, 8, 1, 7, 6, 10, 5, 4, 3]);
        assert_eq!(order(1), [9, 10, 2, 8, 7, 6, 5, 1, 4, 3]);
    }
}
