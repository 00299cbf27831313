//! Orders that the reference's results depend on.

pub use core_cib_model::values::compare_names;
use std::cmp::Ordering;

/// Sorts a list as GLib does: by merging halves, of which the first is the shorter one. Some of the scheduler's comparisons are
/// no total order, so another algorithm would give other results, and `slice::sort_by()` may panic.
pub fn sort_list<T: Copy>(items: &mut [T], mut compare: impl FnMut(&T, &T) -> Ordering) {
    merge_sort(items, &mut Vec::with_capacity(items.len()), &mut compare);
}

/// Sorts `items` stably, with `merged` as scratch space. The depth of the recursion is the logarithm of the length.
fn merge_sort<T: Copy>(items: &mut [T], merged: &mut Vec<T>, compare: &mut impl FnMut(&T, &T) -> Ordering) {
    if items.len() < 2 {
        return;
    }
    let middle = items.len() / 2;
    merge_sort(&mut items[..middle], merged, compare);
    merge_sort(&mut items[middle..], merged, compare);
    merged.clear();
    let (mut left, mut right) = (&items[..middle], &items[middle..]);
    while let (Some(one), Some(other)) = (left.first(), right.first()) {
        let side = if compare(one, other).is_le() { &mut left } else { &mut right };
        merged.push(side[0]);
        *side = &side[1..];
    }
    merged.extend_from_slice(left);
    merged.extend_from_slice(right);
    items.copy_from_slice(merged);
}

/// Inserts an item before the first that is not less, as GLib does.
pub fn insert_sorted<T>(items: &mut Vec<T>, item: T, mut compare: impl FnMut(&T, &T) -> Ordering) {
    let place = items.iter().position(|other| compare(&item, other).is_le()).unwrap_or(items.len());
    items.insert(place, item);
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_in_names_are_compared_by_value() {
        let mut names = ["node10", "Node2", "node02", "node", "node1"];
        sort_list(&mut names, |one, other| compare_names(one, other));
        assert_eq!(names, ["node", "node1", "Node2", "node02", "node10"]);
    }

    #[test]
    fn comparisons_without_total_order_give_the_order_of_glib() {
        // of the remainders of 3, 0 is less than 1, 1 less than 2, and 2 less than 0; the result is that of g_list_sort()
        let mut numbers = [1, 2, 3, 4, 5, 6, 7];
        sort_list(&mut numbers, |one, other| match (one + 9 - other) % 3 {
            0 => Ordering::Equal,
            1 => Ordering::Greater,
            _ => Ordering::Less,
        });
        assert_eq!(numbers, [6, 1, 4, 7, 2, 5, 3]);
    }

    #[test]
    fn sorted_insertion_puts_new_items_before_equal_ones() {
        let mut items = vec![(1, 'a'), (2, 'b')];
        insert_sorted(&mut items, (2, 'c'), |one, other| one.0.cmp(&other.0));
        assert_eq!(items, [(1, 'a'), (2, 'c'), (2, 'b')]);
    }
}
