//! Runs work in parallel.

use std::{
    collections::VecDeque,
    sync::{Mutex, PoisonError, mpsc},
    thread,
};

/// Returns how many processors there are.
pub fn processors() -> usize {
    thread::available_parallelism().map_or(1, usize::from)
}

/// Calls `work` with each item, `width` items at a time, in the items' order. `report` gets each result as soon as it is
/// available, on the caller's thread.
pub fn run<T: Send, R: Send>(items: Vec<T>, width: usize, work: impl Fn(T) -> R + Sync, report: impl FnMut(R)) {
    let waiting = Mutex::new(VecDeque::from(items));
    let next = || waiting.lock().unwrap_or_else(PoisonError::into_inner).pop_front();
    let (sender, results) = mpsc::channel();
    thread::scope(|scope| {
        for _ in 0..width {
            let (sender, next, work) = (sender.clone(), &next, &work);
            scope.spawn(move || {
                while let Some(item) = next() {
                    let _ignored = sender.send(work(item)); // fails only if `report` panicked
                }
            });
        }
        drop(sender);
        results.iter().for_each(report);
    });
}

/// Calls `work` with each item, on all processors. Returns the results in any order.
pub fn map<T: Send, R: Send>(items: impl IntoIterator<Item = T>, work: impl Fn(T) -> R + Sync) -> Vec<R> {
    let mut results = Vec::new();
    run(Vec::from_iter(items), processors(), work, |result| results.push(result));
    results
}

#[cfg(test)]
mod tests {
    use super::run;
    use std::sync::Barrier;

    #[test]
    fn every_item_is_worked_on_once() {
        let mut results = Vec::new();
        run((0..100).collect(), 7, |item| item * 2, |result| results.push(result));
        results.sort_unstable();
        assert_eq!(results, (0..100).map(|item| item * 2).collect::<Vec<_>>());
    }

    #[test]
    fn as_many_items_as_the_width_are_worked_on_at_the_same_time() {
        let all_here = Barrier::new(3);
        let mut leaders = 0;
        run(vec![(); 6], 3, |()| all_here.wait().is_leader(), |leader| leaders += usize::from(leader));
        assert_eq!(leaders, 2);
    }
}
